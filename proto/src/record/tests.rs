use std::collections::BTreeSet;

use proptest::prelude::*;

use super::*;
use crate::id::{CodingId, Hash, RollId, ShootId, VolumeId};
use crate::vocabulary::{Media, Role, Rule, Site};

const LIBRARY: LibraryId = LibraryId([7; 32]);

fn key() -> SigningKey {
    SigningKey::from_bytes(&[9; 32])
}

/// One body of each kind, every field filled.
fn bodies() -> Vec<Body> {
    let (roll, coding) = (RollId([1; 32]), CodingId([2; 16]));
    let (volume, node) = (VolumeId([3; 16]), NodeId([4; 32]));
    let site = Site::new("Tom's house").expect("a fine name");
    let drive = VolumeInfo {
        volume,
        media: Media::Nas,
        capacity: 4_000_000_000_000,
        free: 1,
        site: Some(site.clone()),
        device: "8:16".into(),
        host: "h".into(),
        trust_declared: true,
        since: 0,
        absent: 0,
        refuses: 0,
        inbox: 0,
        bucket: None,
        waits: 0,
        has_strays: false,
        strays_mark: 0,
        has_distant_server: false,
        fault: None,
        last_seen: 0,
        same_drive_as: Default::default(),
        carried_to: None,
    };
    vec![
        Body::Founding(Founding { reading_public: [5; 32] }),
        Body::Admit(Admit { node, role: Role::Vault, site }),
        Body::Delegate(Delegate { node }),
        Body::from(NodeInfo {
            name: "tom-nas".into(),
            addresses: vec!["/ip4/192.0.2.1/tcp/3210".into()],
            ..NodeInfo::default()
        }),
        Body::from(drive.clone()),
        Body::from(Roll {
            roll,
            shoot: ShootId([6; 16]),
            shoot_name: vec![1, 2, 3],
            references: [RollId([8; 32])].into(),
            data_bytes: 1 << 32,
            catalog_bytes: 4096,
            sealed_hash: Hash([10; 32]),
            wrapped_key: [11; 80],
            catalog_hash: Hash([12; 32]),
            files: 2412,
            bytes: 61_200_000_000,
            replaces: None,
            joins: Vec::new(),
            archive_rank: 0,
        }),
        Body::Coding(Coding {
            roll,
            coding,
            k: 2,
            unit: 262_144,
            shard_bytes: 99,
            shards: vec![Hash([13; 32]); 4],
        }),
        Body::Layout(Layout { roll, coding, volumes: vec![volume; 4], levels: false }),
        Body::Holding(Holding { roll, volume, held: [(coding, [0, 3].into())].into() }),
        Body::Audit(Audit { roll, volume, holding: RecordId([15; 32]), passed: true }),
        Body::Rule(RuleInfo {
            shoot: Some(ShootId([6; 16])),
            rule: Rule { spend: Some(200), ..Rule::default() },
        }),
        Body::Lost(Lost { node, lost: true }),
        Body::Head(Head { records: 12, fingerprint: [14; 32], format: 0 }),
        Body::Trash(Trash::new(roll, false, [0, 9, 4711].into())),
        Body::Scrubbed(Scrubbed { volume, shards: 812, bad: 1 }),
        Body::Retired(Retired { what: Leaver::Node(node), retired: true }),
        Body::Retired(Retired { what: Leaver::Volume(volume), retired: true }),
        Body::Seeding(Seeding::new(node, Site::new("studio"))),
        Body::from(VolumeInfo {
            since: 1_700_000_000_000,
            absent: 1_800_000_000_000,
            refuses: 1 << 30,
            ..drive.clone()
        }),
        Body::Layout(Layout { roll, coding, volumes: vec![volume; 2], levels: true }),
        Body::Drill(Drill {
            without: Site::new("Tom's house").expect("a fine name"),
            passed: false,
            all: true,
            files: 2412,
            of_files: 2413,
            bytes: 61_200_000_000,
            failed: 2,
            rolls: 16,
            newest: Hlc::at(1_700_000_000_000),
        }),
        Body::Remove(Remove { node }),
        Body::Adopt(Adopt {
            records: vec![
                Record::sign(
                    LIBRARY,
                    Hlc(3),
                    Body::Layout(Layout { roll, coding, volumes: vec![volume; 4], levels: false }),
                    &key(),
                ),
                Record::sign(LIBRARY, Hlc(4), Body::Remove(Remove { node }), &key()),
            ],
        }),
        Body::from(Roll {
            roll: RollId([16; 32]),
            shoot: ShootId([6; 16]),
            shoot_name: vec![1, 2, 3],
            references: BTreeSet::new(),
            data_bytes: 1 << 31,
            catalog_bytes: 4096,
            sealed_hash: Hash([17; 32]),
            wrapped_key: [18; 80],
            catalog_hash: Hash([19; 32]),
            files: 2409,
            bytes: 31_200_000_000,
            replaces: Some(Replaced { roll, left_out: [0, 9, 2411].into() }),
            joins: Vec::new(),
            archive_rank: 0,
        }),
        Body::Packed(Packed { roll: RollId([16; 32]), stands: true }),
        Body::Grace(Grace { node: 3_600_000, site: 86_400_000 }),
        Body::from(NodeInfo {
            name: "tom-nas".into(),
            addresses: vec!["/ip4/192.0.2.1/tcp/3210".into()],
            process: Some(Process {
                number: 4711,
                began: Hlc::at(1_700_000_000_000),
                beside: 815,
                twin_seen: 1_700_000_000_001,
            }),
            ..NodeInfo::default()
        }),
        Body::from(VolumeInfo { bucket: Some(bucket()), ..drive.clone() }),
        Body::from(VolumeInfo { inbox: 1 << 40, waits: 1 << 20, ..drive }),
        Body::from(NodeInfo {
            name: "studio".into(),
            ways: vec![Way { target: 7, told: vec![Told { event: 8, at: 1_700_000_000_000, times: 3 }] }],
            phrase_checked: 1_700_000_000_001,
            ..NodeInfo::default()
        }),
    ]
}

#[test]
fn shared_folders_round_trip() {
    let shared_folders = SharedFolders {
        mounted: [1, 2].into(),
        requested: [FolderScan { folder: 3, request: 4 }].into(),
        completed: [FolderScan { folder: 5, request: 6 }].into(),
    };
    let info = NodeInfo { name: "laptop".into(), shared_folders, ..NodeInfo::default() };
    assert_eq!(node::from_schema(node::to_schema(&info)).unwrap(), info);
}

#[test]
fn meetings_and_their_explanations_round_trip() {
    let met = |(n, visit)| (NodeId([n; 32]), Neighbour { last_met: 7, after_move: Hlc(8), visit });
    let neighbours = [(1, Visit::First), (2, Visit::Ended), (3, Visit::Regular)].map(met).into();
    let node =
        Body::from(NodeInfo { name: "laptop".into(), neighbours, is_laptop: true, ..NodeInfo::default() });
    let explained = |why| Body::Seeding(Seeding { node: NodeId([1; 32]), at: None, explanation: Some(why) });
    for body in [node, explained(Explanation::Travels), explained(Explanation::Vpn)] {
        let record = Record::sign(LIBRARY, Hlc::at(1_000), body, &key());
        assert_eq!(Record::parse(LIBRARY, &record.bytes), Ok(record));
    }
}

#[test]
fn every_kind_there_and_back() {
    for body in bodies() {
        let record = Record::sign(LIBRARY, Hlc::at(1_000), body, &key());
        assert_eq!(Record::parse(LIBRARY, &record.bytes), Ok(record.clone()));
        assert_eq!(Record::trusted(&record.bytes), Ok(record));
    }
}

/// The bytes of each kind, frozen: whoever changes them changes the format.
#[test]
fn golden() {
    let frozen = include_str!("../../golden/records.txt");
    let found: String = bodies()
        .into_iter()
        .map(|body| {
            data_encoding::HEXLOWER.encode(&Record::sign(LIBRARY, Hlc(77), body, &key()).bytes) + "\n"
        })
        .collect();
    assert_eq!(found, frozen);
}

#[test]
fn a_drill_did_not_pass_when_something_failed() {
    let drills = bodies()
        .into_iter()
        .filter_map(|body| if let Body::Drill(drill) = body { Some(drill) } else { None });
    for drill in drills {
        let both = Body::Drill(Drill { passed: true, ..drill });
        let record = Record::sign(LIBRARY, Hlc(1), both, &key());
        assert_eq!(Record::parse(LIBRARY, &record.bytes), Err(RecordError::Bounds("drill")));
    }
}

#[test]
fn records_of_another_library_are_foreign() {
    let record = Record::sign(LIBRARY, Hlc(1), bodies().remove(2), &key());
    assert_eq!(Record::parse(LibraryId([8; 32]), &record.bytes), Err(RecordError::Foreign));
}

#[test]
fn the_largest_record_fits() {
    let references =
        (0..limit::REFERENCES as u32).map(|n| RollId(*blake3::hash(&n.to_be_bytes()).as_bytes())).collect();
    let Body::Roll(roll) = bodies().remove(5) else { unreachable!("the sixth is a roll") };
    Record::sign(LIBRARY, Hlc(1), Body::from(Roll { references, ..largest(*roll) }), &key());
}

fn largest(roll: Roll) -> Roll {
    let left_out = [limit::PACKED_FILES as u32 - 1].into();
    Roll { replaces: Some(Replaced { roll: RollId([1; 32]), left_out }), ..roll }
}

#[test]
fn the_largest_record_can_be_adopted() {
    let references =
        (0..limit::REFERENCES as u32).map(|n| RollId(*blake3::hash(&n.to_be_bytes()).as_bytes())).collect();
    let Body::Roll(roll) = bodies().remove(5) else { unreachable!("the sixth is a roll") };
    let roll = Record::sign(LIBRARY, Hlc(1), Body::from(Roll { references, ..largest(*roll) }), &key());
    let small = Record::sign(LIBRARY, Hlc(2), bodies().remove(7), &key());
    let all = [vec![small.clone(); 900], vec![roll; 3]].concat();
    let adoptions = Adopt::of(all.clone());
    assert!(adoptions.len() < 10, "they are packed");
    let adopted = adoptions.into_iter().flat_map(|adopt| {
        let record = Record::sign(LIBRARY, Hlc(5), Body::Adopt(adopt), &key());
        let Body::Adopt(adopt) = Record::parse(LIBRARY, &record.bytes).expect("within every bound").body
        else {
            unreachable!("it is an adoption")
        };
        adopt.records
    });
    assert_eq!(adopted.collect::<Vec<_>>(), all);
}

#[test]
fn what_a_node_holds_cannot_be_adopted() {
    for body in bodies().into_iter().filter(|body| !body.is_adoptable()) {
        let records = vec![Record::sign(LIBRARY, Hlc(1), body, &key())];
        let record = Record::sign(LIBRARY, Hlc(2), Body::Adopt(Adopt { records }), &key());
        assert_eq!(Record::parse(LIBRARY, &record.bytes), Err(RecordError::Bounds("adopted record")));
    }
}

#[test]
fn forged_and_foreign_records_are_not_adopted() {
    let adopt = |adopted: Record| {
        Record::sign(LIBRARY, Hlc(2), Body::Adopt(Adopt { records: vec![adopted] }), &key())
    };
    let foreign = Record::sign(LibraryId([8; 32]), Hlc(1), bodies().remove(7), &key());
    assert_eq!(Record::parse(LIBRARY, &adopt(foreign).bytes), Err(RecordError::Foreign));
    let mut forged = Record::sign(LIBRARY, Hlc(1), bodies().remove(7), &key());
    *Arc::make_mut(&mut forged.bytes).last_mut().expect("it has a signature") ^= 1;
    assert_eq!(Record::parse(LIBRARY, &adopt(forged).bytes), Err(RecordError::Forged));
}

proptest! {
    /// No byte of a record can be changed without notice.
    #[test]
    fn forgeries_are_refused(kind in 0usize..bodies().len(), at: prop::sample::Index, flip in 1u8..) {
        let record = Record::sign(LIBRARY, Hlc(5), bodies().remove(kind), &key());
        let mut bytes = record.bytes.to_vec();
        let at = at.index(bytes.len());
        bytes[at] ^= flip;
        // A changed byte may still parse when it falls into framing that decodes to the same claim; never to another.
        if let Ok(other) = Record::parse(LIBRARY, &bytes) {
            prop_assert_eq!((other.id, other.body), (record.id, record.body));
        }
    }

    #[test]
    fn noise_is_no_record(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
        prop_assert!(Record::parse(LIBRARY, &bytes).is_err());
    }
}

fn bucket() -> BucketInfo {
    BucketInfo {
        address: "https://s3.example.org/photos".into(),
        tender: NodeId([7; 32]),
        whole: true,
        lock_ms: 1,
        locked_until: 2,
        problem: Some("it does not answer".into()),
        unknown_bytes: 0,
        usage: BucketUsage {
            month: 3,
            stored_bytes: 4,
            downloaded_bytes: 5,
            checked_bytes: 6,
            budget_bytes: 7,
            reads: 8,
            writes: 9,
        },
    }
}
