//! What it costs to care for a large library: `cargo bench -p safelight-core --bench care [-- ROLLS]`, 10,000 rolls to
//! begin with, over 30 volumes of six nodes.
//!
//! Prints what events cost one of the nodes. It ticks twice a second here, so 5 ms a tick are one per cent of a core.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use ed25519_dalek::SigningKey;
use safelight_core::event::{Event, Shard, Step, Token};
use safelight_core::node::Node;
use safelight_core::place::{LossRates, Verdict, judge};
use safelight_core::time::Now;
use safelight_core::world::machine::Machine;
use safelight_core::world::{Observer, World};
use safelight_proto::id::{CodingId, Hash, LibraryId, NodeId, RollId, ShootId, VolumeId};
use safelight_proto::record::{
    Admit, Audit, Body, Coding, Delegate, Founding, Hlc, Holding, Layout, Lost, Record, Roll, RuleInfo,
    VolumeInfo,
};
use safelight_proto::vocabulary::{Media, Role, Rule, Site};

const NODES: u8 = 6;
const VOLUMES_EACH: u8 = 5;
const K: u8 = 4;
const SHARD: u64 = 1 << 30;
/// Of each drive.
const CAPACITY: u64 = 1 << 46;
/// All rolls have the same list of files.
const CATALOG: Hash = Hash([7; 32]);
/// Rolls of one shoot.
const ROLLS_EACH: u32 = 40;

fn key(n: u8) -> SigningKey {
    SigningKey::from_bytes(&[n; 32])
}

fn id(n: u8) -> NodeId {
    NodeId(key(n).verifying_key().to_bytes())
}

fn library() -> LibraryId {
    LibraryId(*blake3::hash(&id(0).0).as_bytes())
}

/// Node 0 is the authority, 1 is this node, a studio; the others are vaults.
fn volume(node: u8, at: u8) -> VolumeId {
    VolumeId([node * 16 + at; 16])
}

fn roll_id(number: u32) -> RollId {
    let mut roll = *blake3::hash(&number.to_be_bytes()).as_bytes();
    roll[4..8].copy_from_slice(&number.to_be_bytes());
    RollId(roll)
}

fn shoot_id(number: u32) -> ShootId {
    let mut shoot = [0; 16];
    shoot[..4].copy_from_slice(&number.to_be_bytes());
    ShootId(shoot)
}

struct Library {
    clock: u64,
    records: Vec<Record>,
    /// What lies on the volumes of each node.
    shards: BTreeMap<u8, BTreeMap<VolumeId, Vec<Shard>>>,
}

impl Library {
    fn say(&mut self, by: u8, body: Body) -> Record {
        self.clock += 1;
        let record = Record::sign(library(), Hlc(self.clock), body, &key(by));
        self.records.push(record.clone());
        record
    }

    fn volume(&mut self, node: u8, at: u8, free: u64) -> Record {
        let media = [Media::Ssd, Media::Hdd, Media::Nas, Media::Cloud, Media::Usb][usize::from(at)];
        let info = VolumeInfo {
            volume: volume(node, at),
            media,
            capacity: CAPACITY,
            free,
            site: None,
            device: format!("{node}/{at}"),
            host: format!("{node}"),
            trust_declared: false,
            since: 1,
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
        self.say(node, Body::from(info))
    }

    fn found(nodes: u8, volumes_each: u8) -> Self {
        let mut library = Self { clock: 1 << 30, records: vec![], shards: BTreeMap::new() };
        library.say(0, Body::Founding(Founding { reading_public: [1; 32] }));
        for node in 1..=nodes {
            let role = if node == 1 { Role::Studio } else { Role::Vault };
            let site = Site::new(&format!("site {node}")).expect("a name");
            library.say(0, Body::Admit(Admit { node: id(node), role, site }));
            (0..volumes_each).for_each(|at| drop(library.volume(node, at, 1 << 45)));
        }
        library.say(0, Body::Delegate(Delegate { node: id(1) }));
        library
    }

    /// One roll of a studio that stands alone: two copies, and no layout that could do better.
    fn lonely_roll(&mut self, number: u32) {
        let volumes = vec![volume(1, 0), volume(1, 1)];
        self.coded_roll(number, BTreeSet::new(), 1, volumes);
    }

    /// One roll, 4 of 6: a shard at each site, on one of its drives. Some refer to the one before.
    fn roll(&mut self, number: u32) {
        let references = if number % 10 == 9 { [roll_id(number - 1)].into() } else { BTreeSet::new() };
        // No medium has more than two of them: the rule is met.
        let step = 1 + number / 5 % 4;
        let drive = |node: u8| ((number + u32::from(node) * step) % u32::from(VOLUMES_EACH)) as u8;
        let volumes = (0..NODES).map(|node| volume(node + 1, drive(node))).collect();
        self.coded_roll(number, references, K, volumes);
    }

    fn coded_roll(&mut self, number: u32, references: BTreeSet<RollId>, k: u8, volumes: Vec<VolumeId>) {
        let (roll, coding) = (roll_id(number), CodingId([1; 16]));
        let hash = |index: u8| Hash::of(&[&roll.0[..], &[index]].concat());
        let said = [
            Body::from(Roll {
                roll,
                shoot: shoot_id(number / ROLLS_EACH),
                shoot_name: vec![0; 40],
                references,
                data_bytes: SHARD * 4,
                catalog_bytes: 20_000,
                sealed_hash: hash(100),
                wrapped_key: [0; 80],
                catalog_hash: CATALOG,
                files: 100,
                bytes: SHARD * 4,
                replaces: None,
                joins: Vec::new(),
                archive_rank: 0,
            }),
            Body::Coding(Coding {
                roll,
                coding,
                k,
                unit: 262_144,
                shard_bytes: SHARD,
                shards: (0u8..).zip(&volumes).map(|(index, _)| hash(index)).collect(),
            }),
            Body::Layout(Layout { roll, coding, volumes: volumes.clone(), levels: false }),
        ];
        said.into_iter().for_each(|body| drop(self.say(1, body)));
        for (index, volume) in (0u8..).zip(volumes) {
            let (host, held) = (volume.0[0] / 16, [(coding, [index].into())].into());
            let claim = self.say(host, Body::Holding(Holding { roll, volume, held }));
            let shard = Shard { hash: hash(index), bytes: SHARD, roll, coding, index, staged: false };
            self.shards.entry(host).or_default().entry(volume).or_default().push(shard);
            if host != 1 {
                self.say(1, Body::Audit(Audit { roll, volume, holding: claim.id, passed: true }));
            }
        }
    }
}

/// Times what node 1 does.
#[derive(Debug, Default)]
struct Stopwatch {
    events: u32,
    all: Duration,
    worst: Duration,
}

impl Observer for Stopwatch {
    fn handle(&mut self, node: &mut Node, event: Event, now: Now) -> Step {
        let begun = Instant::now();
        let step = node.handle(event, now);
        if node.id() == id(1) {
            let took = begun.elapsed();
            (self.events, self.all, self.worst) = (self.events + 1, self.all + took, self.worst.max(took));
        }
        step
    }
}

/// All nodes start with all that `library` knows, and open their volumes.
fn start(library: &mut Library, nodes: u8) -> World<Stopwatch> {
    let records = std::mem::take(&mut library.records);
    println!("\n{} records", records.len());
    let mut world = World::calm(key(0), Stopwatch::default());
    for n in 0..=nodes {
        let site = Site::new(&format!("site {n}")).expect("a name");
        world.add_machine(Machine::new(key(n), String::new(), site, Role::Vault));
    }
    for n in 1..=nodes {
        let (begun, before) = (Instant::now(), resident());
        world.start(n.into(), records.clone());
        if n == 1 {
            println!("{:<44}              {:>10.3?}", "start", begun.elapsed());
            println!("{:<44}              {:>6} MiB", "takes", resident().saturating_sub(before) >> 10);
        }
        world.tell(n.into(), Event::Catalog { hash: CATALOG, kept: true });
        for (volume, shards) in library.shards.remove(&n).unwrap_or_default() {
            shards.iter().for_each(|shard| world.put(n.into(), volume, shard));
            world.tell(n.into(), Event::VolumeOpened { volume, shards });
        }
    }
    world.drives.values_mut().for_each(|drive| drive.capacity = CAPACITY);
    measure(&mut world, "volumes are opened", |_| {});
    world
}

/// Does something, and prints what it has cost node 1 since the last time.
fn measure(world: &mut World<Stopwatch>, what: &str, work: impl FnOnce(&mut World<Stopwatch>)) {
    work(world);
    let Stopwatch { events, all, worst } = std::mem::take(&mut world.observer);
    println!("{what:<44} {events:>6} events {all:>10.3?}, {worst:>10.3?} at most");
}

/// What `status` asks of the core about all shoots.
fn status(node: &Node, rolls: u32) {
    let begun = Instant::now();
    let (topology, rates) = (node.topology(), LossRates::default());
    for shoot in (0..rolls.div_ceil(ROLLS_EACH)).map(shoot_id) {
        let views = node.rolls_with_references(&[shoot].into());
        let rule = node.manifest().rule(Some(shoot));
        assert_eq!(judge(&topology, &rule, &rates, None, &views).verdict, Verdict::Safe);
        node.pending(views.iter().map(|view| view.roll));
        assert!(!views.iter().any(|view| node.falls_short(&view.roll)));
    }
    println!("{:<44}             {:>10.3?}", "status: all shoots are judged", begun.elapsed());
    let begun = Instant::now();
    assert!(node.work().is_empty());
    println!("{:<44}             {:>10.3?}", "status: what is to be done", begun.elapsed());
}

/// KiB that the process takes now, on Linux.
fn resident() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap_or_default();
    line.split_whitespace().next().and_then(|kib| kib.parse().ok()).unwrap_or_default()
}

fn hear(world: &mut World<Stopwatch>, records: &[Record]) {
    for record in records {
        world.tell(1, Event::Gossip { bytes: record.bytes.to_vec(), token: Token(0) });
    }
}

/// A studio without any other place: all of its rolls fall short, and nothing can be done for them.
fn alone(rolls: u32) {
    let mut library = Library::found(1, 2);
    (0..rolls).for_each(|number| library.lonely_roll(number));
    let mut world = start(&mut library, 1);
    measure(&mut world, "at first", |world| world.pass(100_000));
    measure(&mut world, "idle", |world| world.pass(100_000));
}

fn main() {
    let rolls = std::env::args().filter_map(|arg| arg.parse().ok()).next().unwrap_or(10_000u32);
    alone(rolls);
    let mut library = Library::found(NODES, VOLUMES_EACH);
    (0..rolls).for_each(|number| library.roll(number));
    let mut world = start(&mut library, NODES);
    measure(&mut world, "all members connect", |world| {
        let pairs = (1..=NODES).flat_map(|a| (1..a).map(move |b| (a, b)));
        pairs.for_each(|(a, b)| world.meet(a.into(), b.into()));
    });
    measure(&mut world, "at first", |world| world.pass(2_000));
    measure(&mut world, "idle", |world| world.pass(100_000));
    status(world.node(1).expect("it runs"), rolls);
    let rule = Body::Rule(RuleInfo { shoot: Some(shoot_id(3)), rule: Rule { copies: 2, ..Rule::default() } });
    measure(&mut world, "a shoot gets a rule of its own", |world| world.tell(1, Event::Say(vec![rule])));
    measure(&mut world, "after that", |world| world.pass(2_000));
    status(world.node(1).expect("it runs"), rolls);
    let news: Vec<Record> =
        (0..20).map(|n| library.volume(2 + n % 5, n % 5, (1 << 45) + u64::from(n))).collect();
    measure(&mut world, "a volume has other room", |world| hear(world, &news));
    measure(&mut world, "after that", |world| world.pass(10_000));
    let begun = library.records.len();
    (rolls..rolls + 20).for_each(|number| library.roll(number));
    measure(&mut world, "a record of a new roll", |world| hear(world, &library.records[begun..]));
    measure(&mut world, "after that", |world| world.pass(10_000));
    measure(&mut world, "a member is gone", |world| {
        world.power_off(3, false);
        [1, 2, 4, 5, 6].into_iter().for_each(|other| world.tell(other, Event::Disconnected(id(3))));
    });
    measure(&mut world, "after that", |world| world.pass(10_000));
    let lost = Body::Lost(Lost { node: id(3), lost: true });
    measure(&mut world, "it is declared lost", |world| world.tell(1, Event::Say(vec![lost])));
    // The rolls that came last are records alone: nobody has anything to make their shards of.
    let only_told: BTreeSet<RollId> = (rolls..rolls + 20).map(roll_id).collect();
    let waits = |world: &World<Stopwatch>| {
        let waiting = world.node(1).expect("it runs").repairs_waiting();
        waiting.filter(|roll| !only_told.contains(roll)).count()
    };
    let begun = Instant::now();
    while waits(&world) > 0 && begun.elapsed() < Duration::from_secs(60) {
        world.pass(500);
    }
    measure(&mut world, "all is planned anew", |_| {});
    println!("{} rolls wait", waits(&world));
}
