//! The table of what a vault sees, in `node/docs/trust.md`, held against all that a vault is ever told, and against what one
//! really has in its records. Whoever adds a field has to say here in which row it stands, and to write the row if there is none.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use redb::{ReadableDatabase, ReadableTable, TableDefinition};
use safelight_proto::record::{Body, Record, Roll};
use safelight_proto::shard::padded;

use crate::support::photos::{bytes, one, wedding};
use crate::support::{Cluster, Tree};
use crate::words;

const PAGE: &str = include_str!("../../node/docs/trust.md");

/// What vaults are told. The third schema is of lists of files, which are sealed.
const SCHEMAS: [&str; 2] =
    [include_str!("../../proto/schema/record.proto"), include_str!("../../proto/schema/wire.proto")];

/// The rows by the words that they begin with, each with the fields that tell something of it.
const ROWS: [(&str, &str); 13] = [
    ("photos", "Chunk.total Chunk.bytes"),
    ("sizes", "Roll.data_bytes Roll.catalog_bytes Roll.bytes Coding.shard_bytes ShardReply.bytes"),
    ("numbers", "Roll.files Drill.of_files Drill.rolls Node.backlog_files Node.backlog_under_way"),
    ("shoots", "Roll.shoot Roll.shoot_name Roll.references Roll.archive_rank Node.first"),
    (
        "deletions",
        "Trash.roll Trash.all Trash.hidden Packed.roll Packed.stands Replaced.roll Replaced.left_out \
         Roll.joins Trash.erased TrashHistory.undeletes TrashHistory.borrowed",
    ),
    ("times", "Claim.hlc Claim.author Drill.newest"),
    (
        "machines",
        "Head.format Process.began Process.twin_seen Admit.node Admit.role Admit.site Delegate.node Node.name Node.addresses Lost.node Lost.lost Retired.node \
         Node.may_have_backlog Node.paused_until Node.hours Node.is_laptop Seeding.node Seeding.at Seeding.travels Seeding.vpn \
         Neighbour.node Neighbour.last_met Neighbour.after_move Neighbour.first_visit Neighbour.ended Remove.node JoinRequest.site JoinRequest.name JoinRequest.comparison \
         Predecessor.node Predecessor.since CutOffVault.node CutOffVault.name JoinReply.refused Confirm.attended Confirm.site Refused.reason",
    ),
    (
        "drives",
        "Volume.media Volume.capacity Volume.free Volume.site Volume.carried_to Volume.device Volume.host Volume.trust_declared \
         Volume.since Volume.absent Volume.refuses Volume.inbox Volume.waits Volume.has_strays Volume.strays_mark Volume.fault Volume.last_seen Volume.same_drive_as Volume.has_distant_server Sighting.volume Sighting.at Node.mounted_shares FolderScan.folder FolderScan.request Erasable.volumes Retired.volume Retired.retired",
    ),
    (
        "buckets",
        "Bucket.address Bucket.tender Bucket.whole Bucket.lock_ms Bucket.locked_until Bucket.problem Bucket.unknown BucketUsage.month \
        BucketUsage.stored BucketUsage.downloaded BucketUsage.checked BucketUsage.budget BucketUsage.reads BucketUsage.writes",
    ),
    (
        "pieces",
        "Coding.k Coding.unit Layout.volumes Layout.levels Holding.roll Holding.volume Held.indexes Prove.volume \
         Prove.hash Prove.groups Promise.roll PromisedShard.volume PromisedShard.hash ShardReply.found ShardReply.reason",
    ),
    (
        "care",
        "Rule.shoot Rule.copies Rule.media Rule.offsite Rule.full Rule.originals Rule.spend Rule.grace_node Rule.grace_site \
         Audit.volume Audit.passed Scrubbed.volume Scrubbed.shards Scrubbed.bad Drill.without Drill.passed Drill.all \
         Drill.files Drill.bytes Drill.failed",
    ),
    ("messages", "Way.target Told.event Told.at Told.times Node.phrase_checked"),
    ("restores", "ShardRequest.hash ShardRequest.urgent ShardRequest.feeders Range.start Range.end"),
];

/// Fields that tell nothing by themselves: random ids, keys, signatures, hashes of what is sealed; and what carries records or
/// sums them up, of which each is in the table by itself.
const SILENT: &str = "Record.signed Record.signature Claim.library Founding.reading_public Volume.volume Roll.roll \
    Roll.sealed_hash Roll.wrapped_key Roll.catalog_hash Coding.roll Coding.coding Coding.shards Layout.roll Layout.coding \
    Held.coding Audit.roll Audit.holding Head.records Head.fingerprint Adopt.records Reconcile.message Fetch.ids \
    Push.records Records.records GetCatalog.hash GetCatalog.offset JoinRequest.library JoinRequest.invite JoinRequest.admit \
    JoinRequest.records JoinReply.records JoinReply.library Process.number Process.beside";

/// Fields that a vault never gets.
const FOR_STUDIOS: &str = "JoinReply.reading_key";

/// The fields of each message by their numbers: type and name.
type Schema = BTreeMap<&'static str, BTreeMap<usize, (&'static str, &'static str)>>;

fn schema() -> Schema {
    let (mut schema, mut message) = (Schema::new(), "");
    for line in SCHEMAS.iter().flat_map(|schema| schema.lines()).map(str::trim) {
        if let Some(begun) = line.strip_prefix("message ") {
            message = begun.split([' ', '{']).next().expect("a name");
            schema.entry(message).or_default();
        }
        let said = line.split("//").next().unwrap_or_default();
        let Some((field, number)) = said.split_once(" = ") else { continue };
        // The values of an enum and the syntax have no type before them.
        if let [.., kind, name] = field.split(' ').collect::<Vec<_>>()[..] {
            let number = number.trim().trim_end_matches(';').parse().expect("a number");
            schema.entry(message).or_default().insert(number, (kind, name));
        }
    }
    schema
}

/// All fields as `Message.field`. One that is a message itself is told by the fields of that.
fn fields(schema: &Schema) -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    for (message, fields) in schema {
        let plain = fields.values().filter(|(kind, _)| !schema.contains_key(*kind));
        all.extend(plain.map(|(_, name)| format!("{message}.{name}")));
    }
    all
}

/// The first cells of the table.
fn table() -> BTreeSet<&'static str> {
    let (_, block) = PAGE.split_once("<!-- a vault sees -->").expect("the table's beginning");
    let (block, _) = block.split_once("<!-- end -->").expect("the table's end");
    let rows = block.lines().filter_map(|line| line.strip_prefix("| ")).skip(1);
    let cells = rows.map(|row| row.trim_end_matches(" |").split(" | ").collect::<Vec<_>>());
    let first = |cells: Vec<&'static str>| {
        assert_eq!(cells.len(), 3, "what, what a vault sees, what it does not: {cells:?}");
        cells[0]
    };
    cells.map(first).collect()
}

#[test]
fn the_table_has_a_row_for_all_that_a_vault_is_told() {
    let rows: BTreeSet<&str> = ROWS.iter().map(|(row, _)| *row).collect();
    assert_eq!(table(), rows, "the rows of the page, and those that fields are assigned to");
    let mut said: BTreeMap<String, usize> = BTreeMap::new();
    let assigned = ROWS.iter().map(|(_, fields)| *fields).chain([SILENT, FOR_STUDIOS]);
    for field in assigned.flat_map(str::split_whitespace) {
        *said.entry(field.to_owned()).or_default() += 1;
    }
    let twice: Vec<_> = said.iter().filter(|(_, times)| **times > 1).collect();
    assert!(twice.is_empty(), "assigned twice: {twice:?}");
    let (fields, said) = (fields(&schema()), said.into_keys().collect::<BTreeSet<String>>());
    let unsaid: Vec<_> = fields.difference(&said).collect();
    assert!(
        unsaid.is_empty(),
        "what do these tell a vault? Add them to a row here and in trust.md: {unsaid:?}"
    );
    let gone: Vec<_> = said.difference(&fields).collect();
    assert!(gone.is_empty(), "no such field: {gone:?}");
}

#[test]
fn a_vault_has_no_more_in_its_records() {
    let mut cluster = Cluster::three_sites();
    let cards = ["card", "second card", "card at the friend's"].map(|card| cluster.place(card));
    let went = [
        wedding(&cards[0], 43),
        one(&cards[1], "Cake.jpg", 44, 50_001),
        one(&cards[2], "Best man under the table.jpg", 45, 60_001),
    ];
    for (node, card) in ["studio", "studio", "friend"].iter().zip(&cards) {
        cluster.ingest(node, card, "Smith");
    }
    cluster.until_safe("studio", "Smith");
    cluster.ask("studio", &words!["delete", "Smith", "*.CR3"]).done();
    let all: usize = went.iter().map(Tree::len).sum();
    let left = (all - went[0].keys().filter(is_raw).count()) as u64;
    cluster.until("friend", "the vault knows how many files are left", |status| {
        let shoots = status["shoots"].as_array().expect("shoots");
        shoots.iter().filter_map(|shoot| shoot["files"].as_u64()).sum::<u64>() == left
    });
    cluster.stop("friend");

    let records = records(&cluster.home("friend"));
    let (schema, mut seen) = (schema(), BTreeSet::new());
    records.iter().for_each(|record| look_into("Record", record, &schema, &mut seen));
    let named: BTreeSet<&str> = ROWS.iter().flat_map(|(_, fields)| fields.split(' ')).collect();
    let silent: BTreeSet<&str> = SILENT.split(' ').collect();
    let is_known = |field: &str| named.contains(field) || silent.contains(field);
    let unnamed: Vec<_> = seen.iter().filter(|field| !is_known(field)).collect();
    assert!(unnamed.is_empty(), "the table has no row for these: {unnamed:?}");
    for field in ["Roll.files", "Trash.hidden", "Node.addresses", "Volume.free", "Held.indexes"] {
        assert!(seen.contains(field), "{field} was looked for: {seen:?}");
    }
    let bodies: Vec<Body> =
        records.iter().map(|record| Record::trusted(record).expect("a record").body).collect();
    tell_no_exact_sizes(&bodies, &went);
    tell_no_shoots_and_no_places(&bodies, &went);
}

fn is_raw(path: &&PathBuf) -> bool {
    path.extension().is_some_and(|ending| ending == "CR3")
}

/// All records of a node that was stopped.
fn records(home: &Path) -> Vec<Vec<u8>> {
    const RECORDS: TableDefinition<'_, &[u8; 32], &[u8]> = TableDefinition::new("records");
    let database = redb::Database::open(home.join("node.redb")).expect("nobody else has it open");
    let table = database.begin_read().expect("readable").open_table(RECORDS).expect("its records");
    let rows = table.iter().expect("readable");
    rows.map(|row| row.expect("readable").1.value().to_vec()).collect()
}

/// Notes every field that an encoded message has, and those of the messages in it.
fn look_into(message: &str, mut bytes: &[u8], schema: &Schema, seen: &mut BTreeSet<String>) {
    while !bytes.is_empty() {
        let mut number = || prost::decode_length_delimiter(&mut bytes).expect("a number");
        let tag = number();
        let len = match tag & 7 {
            0 => {
                number();
                0
            }
            1 => 8,
            2 => number(),
            other => panic!("{message} has a field of a kind that no schema has: {other}"),
        };
        let (value, rest) = bytes.split_at(len);
        bytes = rest;
        let Some((kind, name)) = schema[message].get(&(tag >> 3)) else {
            panic!("{message} has a field that the schema does not name: {}", tag >> 3)
        };
        let field = format!("{message}.{name}");
        match field.as_str() {
            "Record.signed" => look_into("Claim", value, schema, seen),
            "Adopt.records" => look_into("Record", value, schema, seen),
            _ if schema.contains_key(*kind) => {
                look_into(kind, value, schema, seen);
                continue;
            }
            _ => {}
        }
        seen.insert(field);
    }
}

fn tell_no_exact_sizes(bodies: &[Body], went: &[Tree]) {
    // A port may be any number.
    let others = bodies.iter().filter(|body| !matches!(body, Body::Node(_)));
    let told: BTreeSet<u64> = others.flat_map(numbers).collect();
    for tree in went {
        let sizes = tree.values().map(|(bytes, _)| *bytes);
        let exact = sizes.chain([bytes(tree)]).filter(|bytes| *bytes > 1000);
        let found: Vec<u64> = exact.filter(|bytes| told.contains(bytes)).collect();
        assert!(found.is_empty(), "exact sizes are told: {found:?}");
        assert!(told.contains(&padded(bytes(tree))), "the search works, and finds them rounded up: {told:?}");
    }
}

/// Every number that a record tells, wherever it stands.
fn numbers(body: &Body) -> Vec<u64> {
    let text = format!("{body:?}");
    text.split(|c: char| !c.is_alphanumeric()).filter_map(|word| word.parse().ok()).collect()
}

/// Three ingests went into one shoot, and the RAWs of the first were deleted.
fn tell_no_shoots_and_no_places(bodies: &[Body], went: &[Tree]) {
    let rolls = bodies.iter().filter_map(|body| match body {
        Body::Roll(roll) => Some(&**roll),
        _ => None,
    });
    let rolls: Vec<&Roll> = rolls.collect();
    let shoots: BTreeSet<_> = rolls.iter().map(|roll| roll.shoot).collect();
    assert_eq!((rolls.len(), shoots.len()), (3, 3), "which ingests belong together is told: {rolls:?}");

    let places = bodies.iter().find_map(|body| match body {
        Body::Trash(trash) => Some(&trash.hidden),
        _ => None,
    });
    let in_order = (0u32..).zip(went[0].keys()).filter(|(_, path)| is_raw(path)).map(|(place, _)| place);
    let (places, in_order) = (places.expect("it is told"), in_order.collect::<BTreeSet<u32>>());
    assert_eq!(places.len(), in_order.len());
    assert_ne!(*places, in_order, "places tell which files were deleted");
}
