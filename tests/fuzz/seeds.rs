//! Writes the first inputs of every target to `FOLDER/TARGET/`, using the product's encoders and test samples.

#[allow(dead_code)]
#[path = "../../node/media/tests/it/samples.rs"]
mod samples;

use std::net::{Ipv4Addr, Ipv6Addr};
use std::path::PathBuf;
use std::{env, fs};

use data_encoding::{BASE32_NOPAD, HEXLOWER};
// Defines the symbols that the coverage counters call.
use libfuzzer_sys as _;
use prost::Message;
use safelight_proto::catalog::{
    Catalog, Counts, Details, Entry, Extent, Identity, Position, Repeat, Sums, Taken,
};
use safelight_proto::id::{CodingId, FileId, Hash, LibraryId, NodeId, RecordId, RollId, ShootId, VolumeId};
use safelight_proto::invite::{Door, Invite, ShortInvite};
use safelight_proto::message::{Comparison, JoinReply, JoinRequest, Proof, Request, Response, ShardRequest};
use safelight_proto::schema;
use safelight_proto::shard::{Footer, Geometry, ShardId, StreamShape};
use safelight_proto::vocabulary::{Role, Site};

const LIBRARY: LibraryId = LibraryId([7; 32]);
const HASH: Hash = Hash([1; 32]);
const ROLL: RollId = RollId([2; 32]);
const NODE: NodeId = NodeId([3; 32]);
const SHAPE: StreamShape = StreamShape { data_bytes: 1 << 20, catalog_bytes: 4096 };

fn main() {
    let corpus = PathBuf::from(env::args_os().nth(1).expect("usage: seeds FOLDER"));
    for (target, seeds) in [
        ("media", media()),
        ("thumbnail", media()),
        ("catalog", catalogs()),
        ("journal", pages()),
        ("record", claims()),
        ("message", messages()),
        ("shard", blocks()),
        ("invite", invites()),
        ("bucket", bucket()),
    ] {
        let folder = corpus.join(target);
        fs::create_dir_all(&folder).expect("a folder for the corpus");
        for (number, seed) in seeds.iter().enumerate() {
            fs::write(folder.join(format!("seed-{number}")), seed).expect("a seed is written");
        }
    }
}

fn media() -> Vec<Vec<u8>> {
    samples::all().into_iter().map(|(_, file)| file).chain(samples::with_resources()).collect()
}

fn bucket() -> Vec<Vec<u8>> {
    let ids = format!(
        r#""library":"{LIBRARY}","volume":"{}","node":"{NODE}","replaces":"{NODE}""#,
        "ab".repeat(16)
    );
    let terms = r#""capacity":5,"lock_ms":0,"whole":true,"checks_percent":1"#;
    let texts = [
        "https://photos.s3.eu-west-1.amazonaws.com/a%20b",
        "http://[::1]:9000/photos/2026",
        "[default]\naws_access_key_id = ID\nSecret: S",
        "Access key,Secret key\nID,S",
        "<?xml version='1.0'?><a><b><Key>&lt;</Key></b><LastModified>2026-01-01T00:00:00Z</LastModified></a>",
        &format!("shards/{HASH}.shard"),
        &format!(r#"{{"format":1,"name":"a","site":"b",{ids},{terms}}}"#),
    ];
    texts.map(Vec::from).into()
}

fn catalogs() -> Vec<Vec<u8>> {
    let extent = |roll, offset| Extent::plain(roll, offset, 500);
    let (file, counts) = (FileId([6; 16]), Counts::default().with(1, 2));
    let identity =
        Identity { file, photo: file, name: b"1.CR3".to_vec(), number: 1, counts, displaces: true };
    let details = Details {
        identity: Some(identity.clone()),
        sums: Some(Sums { crc32: 1, xxh64: 2 }),
        taken: Some(Taken { clock_ms: 1 << 40, offset_minutes: Some(120), is_utc: false, shift_seconds: 60 }),
        camera: "Canon EOS R6".into(),
        pixels: Some((6000, 4000)),
        orientation: Some(6),
        position: Position::from_degrees(48.1, 11.6),
        embedded: Some((10, 100)),
        thumbnail: Some(extent(None, 1000)),
        moved_from: Some((ROLL, 3)),
        ..Details::default()
    };
    let entry = Entry {
        path: "DCIM/é 1.CR3".into(),
        raw_path: Some(b"DCIM/\xe9 1.CR3".to_vec()),
        bytes: 1000,
        hash: HASH,
        head: [4; 16],
        modified_ns: Some(-5),
        rights: Some(0o640),
        extents: vec![extent(None, 0), extent(Some(ROLL), 4096)],
        details,
    };
    let catalog = Catalog {
        shoot: ShootId([5; 16]),
        shoot_name: "Smith wedding".into(),
        ingested_ms: 1 << 40,
        entries: vec![entry; 2],
        repeats: vec![Repeat {
            after: 1,
            path: "notes.txt".into(),
            raw_path: None,
            hash: HASH,
            source: Some(7),
            identity: Some(identity),
        }],
        journal: pages().concat(),
    };
    let plain = catalog.to_plain(SHAPE.data_bytes).expect("within bounds");
    let (length, message) = plain.split_first_chunk().expect("a length");
    vec![message[..u64::from_le_bytes(*length) as usize].to_vec()]
}

fn pages() -> Vec<Vec<u8>> {
    let golden = include_str!("../../proto/golden/journal.txt").lines().take(1);
    golden.map(|line| HEXLOWER.decode(line.as_bytes()).expect("hex")).collect()
}

fn claims() -> Vec<Vec<u8>> {
    let golden = include_str!("../../proto/golden/records.txt").lines();
    let records = golden.map(|line| HEXLOWER.decode(line.as_bytes()).expect("hex"));
    records.map(|record| schema::Record::decode(&record[..]).expect("a record").signed).collect()
}

fn messages() -> Vec<Vec<u8>> {
    let (volume, site) = (VolumeId([6; 16]), Site::new("studio").expect("a name"));
    let join = JoinRequest {
        library: LIBRARY,
        proof: Proof::Invite([8; 16]),
        site: site.clone(),
        name: "nas".into(),
        comparison: Comparison::Equal,
        records: vec![vec![1, 2]],
    };
    vec![
        Request::Fetch(vec![RecordId([9; 32])]).encode(),
        Request::GetCatalog { hash: HASH, offset: 7 }.encode(),
        Request::Prove { volume, hash: HASH, groups: vec![0, 9] }.encode(),
        Request::Promise(ROLL).encode(),
        Response::Chunk { total: 9, bytes: vec![1, 2] }.encode(),
        Response::Promised(vec![(volume, HASH)]).encode(),
        ShardRequest { hash: HASH, groups: vec![0..2, 5..9], urgent: true, feeders: vec![] }.encode(),
        join.encode(),
        JoinReply::Welcome { records: vec![vec![1, 2]], reading_key: Some([8; 32]) }.encode(),
        JoinReply::Confirm { attended: true, site }.encode(),
    ]
}

fn blocks() -> Vec<Vec<u8>> {
    let (k, unit, coding) = (2, 16384, CodingId([6; 16]));
    let id = ShardId { library: LIBRARY, roll: ROLL, coding, k, index: 1, unit, wrapped_key: [0; 80] };
    let units = Geometry { shape: SHAPE, k, unit }.stripes();
    let footer = Footer { id, shape: SHAPE, units, sealed_hash: HASH, table_hash: HASH };
    vec![id.to_block().to_vec(), footer.to_block().to_vec()]
}

fn invites() -> Vec<Vec<u8>> {
    let (role, expires) = (Role::Vault, 1 << 40);
    let addresses = vec!["/ip4/192.0.2.1/tcp/3210".into(), "/dns/nas.example/tcp/3210".into()];
    let long = Invite { library: LIBRARY, inviter: NODE, addresses, secret: [8; 16], role, expires };
    let doors = vec![
        Door::V4(Ipv4Addr::LOCALHOST, 3210),
        Door::V6(Ipv6Addr::LOCALHOST, 3210),
        Door::Name("nas.example".into(), 3210),
        Door::Relay(Ipv4Addr::LOCALHOST, 3210, [3; 16]),
    ];
    let short = ShortInvite { inviter: [3; 16], doors, seed: [8; 10], role, expires };
    let mut seeds = vec![b"482 913".to_vec()];
    for text in [long.to_string(), short.to_string()] {
        let bytes = BASE32_NOPAD.decode(&text.as_bytes()["SAFELIGHT-".len()..]).expect("base32");
        seeds.extend([bytes[..bytes.len() - 4].to_vec(), text.into_bytes()]);
    }
    seeds
}
