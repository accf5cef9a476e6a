use ed25519_dalek::SigningKey;
use safelight_core::event::{Brake, Event, Memory};
use safelight_core::node::{Identity as CoreIdentity, Node};
use safelight_core::time::Now;
use safelight_proto::id::{LibraryId, NodeId, RollId, ShootId};
use safelight_proto::record::{Admit, Body, Hlc, NodeInfo, Roll, Trash};
use safelight_proto::vocabulary::{Role, Site};

use super::files::KnownFile;
use super::*;

fn authority() -> SigningKey {
    SigningKey::from_bytes(&[1; 32])
}

pub(super) fn identity() -> Identity {
    Identity {
        secret: [2; 32],
        library: LibraryId(*blake3::hash(authority().verifying_key().as_bytes()).as_bytes()),
        reading_key: Some([3; 32]),
        name: "studio".into(),
        site: Site::new("Studio").expect("a fine name"),
        hints: vec!["/ip4/192.0.2.1/tcp/3210".into(), "/ip4/192.0.2.2/tcp/3210".into()],
    }
}

fn admission() -> Record {
    let node = NodeId(SigningKey::from_bytes(&[2; 32]).verifying_key().to_bytes());
    let admit = Admit { node, role: Role::Studio, site: identity().site.clone() };
    Record::sign(identity().library, Hlc(1), Body::Admit(admit), &authority())
}

#[test]
fn a_home_remembers_who_it_is() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("node.redb");
    let volumes = [(VolumeId([7; 16]), PathBuf::from("/mnt/ssd"))];
    Store::create(&path, &identity(), &[admission()], &volumes).expect("made");
    let store = Store::open(&path).expect("opens");
    assert!(store.identity().expect("there") == identity());
    assert_eq!(store.records().expect("there"), vec![admission()]);
    assert_eq!(store.volumes().expect("there"), volumes.into());
    store.set("quarantine", "30d").expect("set");
    assert_eq!(store.setting("quarantine").as_deref(), Some("30d"));
}

#[test]
fn an_empty_or_overwritten_database_is_called_damaged_and_not_made_anew() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("node.redb");
    Store::create(&path, &identity(), &[admission()], &[]).expect("made");
    let mut zeroed = std::fs::read(&path).expect("there");
    zeroed[4096..].fill(0);
    for bytes in [&[][..], b"red", &[0; 8192], &zeroed[..100], &zeroed] {
        std::fs::write(&path, bytes).expect("written");
        let error = Store::open(&path).err();
        assert!(matches!(error, Some(StoreError::Corrupt(_))), "{error:?}");
        assert_eq!(std::fs::read(&path).expect("there").len(), bytes.len());
    }
}

#[test]
fn a_home_that_was_half_made_is_made_anew() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("node.redb");
    std::fs::write(path.with_extension("new"), b"torn").expect("written");
    assert!(Store::open(&path).is_err());
    Store::create(&path, &identity(), &[], &[]).expect("made");
    assert!(Store::open(&path).is_ok());
}

#[test]
fn what_a_step_writes_is_there_after_a_restart() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("node.redb");
    Store::create(&path, &identity(), &[admission()], &[]).expect("made");
    let shard = Shard {
        hash: Hash([4; 32]),
        bytes: 99,
        roll: RollId([5; 32]),
        coding: safelight_proto::id::CodingId([6; 16]),
        index: 3,
        staged: true,
    };
    let volume = VolumeId([7; 16]);
    let said;
    {
        let store = Store::open(&path).expect("opens");
        let core = CoreIdentity {
            key: SigningKey::from_bytes(&[2; 32]),
            library: identity().library,
            reading_key: None,
        };
        let records = store.records().expect("there");
        let (mut node, _) = Node::new(core, records, BTreeMap::new(), Default::default(), [0; 32]);
        let now = Now { wall: 5, steady: 5 };
        let steps = [
            node.handle(Event::VolumeOpened { volume, shards: vec![] }, now),
            node.handle(
                Event::Stored { bodies: vec![], shards: vec![(volume, shard)], catalog: Hash([0; 32]) },
                now,
            ),
            node.handle(
                Event::Say(vec![Body::from(NodeInfo {
                    name: "a".into(),
                    addresses: vec![],
                    ..NodeInfo::default()
                })]),
                now,
            ),
            node.handle(
                Event::Say(vec![Body::from(NodeInfo {
                    name: "b".into(),
                    addresses: vec![],
                    ..NodeInfo::default()
                })]),
                now,
            ),
        ];
        assert_eq!(store.commit(&steps).expect("durable").len(), steps.len());
        said = node.manifest().ids().iter().map(|(_, id)| *id).collect::<Vec<_>>();
    }
    let store = Store::open(&path).expect("opens");
    let mut kept: Vec<_> = store.records().expect("there").iter().map(|r| (r.hlc, r.id)).collect();
    kept.sort();
    assert_eq!(kept.into_iter().map(|(_, id)| id).collect::<Vec<_>>(), said, "superseded records are gone");
    assert_eq!(store.shards(&volume).expect("there"), vec![shard]);
    assert_eq!(store.record_bytes(&said, 1).expect("there").len(), 1, "at least one, whatever the bound");
}

#[test]
fn since_when_a_roll_may_go_outlives_a_restart() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("node.redb");
    Store::create(&path, &identity(), &[admission()], &[]).expect("made");
    let store = Store::open(&path).expect("opens");
    assert_eq!(store.memory().expect("read"), Memory::default());
    let secret = SigningKey::from_bytes(&[2; 32]);
    let core = CoreIdentity { key: secret, library: identity().library, reading_key: None };
    let (mut node, _) =
        Node::new(core, store.records().expect("there"), BTreeMap::new(), Default::default(), [0; 32]);
    let roll = RollId([5; 32]);
    let body = Body::from(Roll {
        roll,
        shoot: ShootId([6; 16]),
        shoot_name: vec![],
        references: Default::default(),
        data_bytes: 1,
        catalog_bytes: 1,
        sealed_hash: Hash([0; 32]),
        wrapped_key: [0; 80],
        catalog_hash: Hash([1; 32]),
        files: 2,
        bytes: 1,
        replaces: None,
        joins: Vec::new(),
        archive_rank: 0,
    });
    let trash = |all| Event::Say(vec![Body::Trash(Trash::new(roll, all, Default::default()))]);
    let mut at = |event, steady| node.handle(event, Now { wall: 5 + steady, steady });
    let steps =
        [at(Event::Tick, 0), at(Event::Say(vec![body]), 100), at(Event::Tick, 500), at(trash(true), 700)];
    assert_eq!(store.commit(&steps).expect("durable").len(), steps.len());
    let memory = store.memory().expect("read");
    assert_eq!((memory.running, memory.dead), (700, [(roll, 700)].into()));
    assert_eq!(memory.brake, Brake::default());
    assert_eq!(memory.met.len(), 1, "the one member is known from now on");
    let hide = Event::Say(vec![Body::Trash(Trash::new(roll, false, [1].into()))]);
    assert_eq!(store.commit(&[at(hide, 900)]).expect("durable").len(), 1);
    let memory = store.memory().expect("read");
    assert_eq!(memory.dead, BTreeMap::new());
    let since: Vec<_> = memory.sparse.into_iter().map(|(roll, (_, since))| (roll, since)).collect();
    assert_eq!(since, [(roll, 900)], "it shows one of two files");
    assert_eq!(store.commit(&[at(trash(false), 950)]).expect("durable").len(), 1);
    assert_eq!(store.memory().expect("read").sparse, BTreeMap::new());
}

#[test]
fn surplus_and_promises_outlive_a_restart() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("node.redb");
    Store::create(&path, &identity(), &[], &[]).expect("made");
    let (volume, hash) = (VolumeId([3; 16]), Hash([4; 32]));
    for (since, until) in [(Some(5), Some(6)), (None, None)] {
        {
            let store = Store::open(&path).expect("opens");
            let written = store.db.write(|write| {
                trash::keep(write, &Write::Surplus(volume, hash, since))?;
                trash::keep(write, &Write::Promise(volume, hash, until))
            });
            written.expect("durable");
        }
        let memory = Store::open(&path).expect("opens").memory().expect("read");
        assert_eq!(memory.surplus.get(&(volume, hash)).copied(), since);
        assert_eq!(memory.promised.get(&(volume, hash)).copied(), until);
    }
}

#[test]
fn files_are_found_by_length_and_head() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("node.redb");
    Store::create(&path, &identity(), &[], &[]).expect("made");
    let store = Store::open(&path).expect("opens");
    let file = |bytes, head, hash, place| KnownFile {
        bytes,
        head: [head; 16],
        hash: Hash([hash; 32]),
        roll: RollId([9; 32]),
        place,
    };
    let files = [file(10, 1, 1, 0), file(10, 1, 1, 1), file(10, 1, 1, 2), file(11, 1, 4, 3)];
    store.index_files(Hash([8; 32]), &files).expect("durable");
    let has_like = |bytes, head| store.has_file_like(bytes, [head; 16]).expect("read");
    assert_eq!(
        (has_like(10, 1), has_like(11, 1), has_like(10, 2), has_like(12, 1)),
        (true, true, false, false)
    );
    let equal_to = |file, most| store.files_equal_to(file, most).expect("read");
    assert_eq!(equal_to(&files[0], 9), files[1..3]);
    assert_eq!(equal_to(&files[0], 1), files[1..2]);
    assert_eq!(equal_to(&files[3], 9), []);
    assert_eq!(store.indexed_catalogs().expect("read"), [Hash([8; 32])].into());
    assert_eq!(store.sizes().expect("read"), [(Hash([8; 32]), 41)].into());
    assert!(store.is_indexed(&Hash([8; 32])).expect("read"));
    assert!(!store.is_indexed(&Hash([9; 32])).expect("read"));
}

#[test]
fn a_full_disk_costs_no_more_than_what_found_no_room() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("node.redb");
    Store::create(&path, &identity(), &[admission()], &[]).expect("made");
    let store = Store::open(&path).expect("opens");
    store.set("quarantine", "30d").expect("set");
    for round in 0..3 {
        store.set_full(true);
        let refused = store.set("quarantine", "1d").expect_err("there is no room");
        assert!(refused.is_full(), "{refused}");
        store.set_full(false);
        assert_eq!(store.setting("quarantine").as_deref(), Some("30d"), "round {round}");
        assert_eq!(store.records().expect("readable"), vec![admission()]);
        store.set("limit.up", &round.to_string()).expect("there is room again");
    }
    drop(store);
    let store = Store::open(&path).expect("opens");
    assert_eq!(store.setting("limit.up").as_deref(), Some("2"));
}

#[test]
fn room_that_is_no_longer_needed_is_given_back() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("node.redb");
    Store::create(&path, &identity(), &[admission()], &[]).expect("made");
    let store = Store::open(&path).expect("opens");
    let rows = |work: fn(&mut redb::Table<'_, &str, &str>, &str) -> Result<()>| {
        for at in 0..24 {
            let write = |write: &WriteTransaction| work(&mut write.open_table(SETTINGS)?, &at.to_string());
            store.db.write(write).expect("written");
        }
    };
    rows(|table, key| {
        table.insert(key, "x".repeat(1 << 20).as_str())?;
        Ok(())
    });
    let length = || std::fs::metadata(&path).expect("there").len();
    let full = length();
    store.shrink_if_changed().expect("nothing to do");
    assert_eq!(length(), full, "all of it is needed");
    rows(|table, key| {
        table.remove(key)?;
        Ok(())
    });
    store.shrink_if_changed().expect("not looked at");
    assert!(length() > full / 2, "no record has gone");
    store.shrink().expect("shrunk");
    assert!(length() < full / 4, "{full}, then {}", length());
    assert_eq!(store.records().expect("there"), vec![admission()]);
    store.set("quarantine", "30d").expect("it can be written");
}
