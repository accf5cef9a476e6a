//! Nodes in a calm world: here the protocols are shown to work at all. Simulations are the place for worse worlds.

use std::ops::{Deref, DerefMut};

use safelight_proto::id::{CodingId, LibraryId, ShootId};
use safelight_proto::message::{Comparison, JoinReply, JoinRequest, Proof, Request};
use safelight_proto::record::{
    self, Admit, Body, Coding, Delegate, Founding, Hlc, Key, Layout, Lost, NodeInfo, Roll, RuleInfo,
    VolumeInfo,
};
use safelight_proto::vocabulary::{Media, Role, Rule, Site};

use super::state::testing::{AUTHORITY, id, key, library, volume, volume_info};
use super::*;
use crate::event::{Committed, Confirmed, Effect, Judgement, Memory, Remake, Token};
use crate::world::machine::Machine;
use crate::world::{self, Observer};

mod absent;
mod admission;
mod advice;
mod audits;
mod buckets;
mod concurrent;
mod consent;
mod cut_off;
mod drill;
mod economy;
mod forecast;
mod forget;
mod hours;
mod idle;
mod inbox;
mod interrupted;
mod join;
mod levelling;
mod line;
mod literal;
mod meetings;
mod pack;
mod passage;
mod recovery;
mod removal;
mod repair;
mod replacement;
mod retiring;
mod safety;
mod spreading;
mod successor;
mod surplus;
mod trash;
mod twin;
mod unreadable;
mod verdict;

const SECRET: [u8; 16] = [42; 16];

fn site(name: &str) -> Site {
    Site::new(name).expect("a fine name")
}

/// What a node asked its shell for that nobody sees from outside.
#[derive(Debug, Default)]
struct Seen {
    replies: Vec<JoinReply>,
    /// What its owner was told.
    told: Vec<String>,
    /// Its process was to end.
    ended: bool,
}

/// What all nodes asked for, and what is wrong with their proofs and codings.
#[derive(Debug, Default)]
struct Watch {
    seen: BTreeMap<usize, Seen>,
    /// Nodes whose volumes lost everything without saying so.
    liars: BTreeSet<NodeId>,
    /// Nodes that give no proof, true or false.
    mute: BTreeSet<NodeId>,
    /// Answers to audits that are held back, when there is such a place.
    late: Option<Vec<(NodeId, Event)>>,
    /// Codings whose shards come out other than their records say.
    made_up: BTreeSet<CodingId>,
    /// Proofs that were asked for: by whom, of which roll on which volume, and when.
    asked: Vec<(NodeId, RollId, VolumeId, u64)>,
    /// Records that were said.
    published: usize,
    /// Who made shards that nobody had.
    made: Vec<NodeId>,
    /// Who was asked for a shard.
    sources: Vec<NodeId>,
}

impl Observer for Watch {
    fn handle(&mut self, node: &mut Node, mut event: Event, now: Now) -> Step {
        if let Event::Audited { volume, outcome, .. } = &mut event {
            let holder = node.manifest().host_of(volume);
            if holder.is_some_and(|holder| self.mute.contains(&holder)) {
                *outcome = Err("no answer".into());
            } else if holder.is_some_and(|holder| self.liars.contains(&holder)) {
                *outcome = Ok(false);
            }
            if let Some(late) = &mut self.late {
                late.push((node.id(), event));
                return Step::default();
            }
        }
        node.handle(event, now)
    }

    fn asks(world: &mut world::World<Self>, machine: usize, effect: &Effect) {
        let (id, watch) = (world.machines[machine].id, &mut world.observer);
        let seen = watch.seen.entry(machine).or_default();
        match effect {
            Effect::Publish(_) => watch.published += 1,
            Effect::Audit { roll, volume, .. } => watch.asked.push((id, *roll, *volume, world.now)),
            Effect::Pull(pull) => watch.sources.push(pull.from),
            Effect::Remake(remake) if remake.within.is_none() => watch.made.push(id),
            Effect::Welcome(_, reply) => seen.replies.push(reply.clone()),
            Effect::Tell(text) => seen.told.push(text.clone()),
            Effect::End(_) => seen.ended = true,
            Effect::DropCatalog(hash) => {
                let node = world.machines[machine].node().expect("it asks");
                assert!(!node.router.catalogs.kept.contains(hash), "the core knows that it is gone");
            }
            Effect::Unlink(volume, hash) => {
                let file = world.drives.get(volume).and_then(|drive| drive.file(hash));
                assert!(file.is_some(), "only what is there is unlinked");
            }
            _ => {}
        }
    }

    fn spoils(world: &world::World<Self>, _roll: &Roll, what: &Remake) -> bool {
        world.observer.made_up.contains(&what.coding)
    }
}

/// The calm world by the numbers that these tests go by: node `n` has key `n`, and runs on machine `n`.
#[derive(Debug)]
struct World(world::World<Watch>);

impl Deref for World {
    type Target = world::World<Watch>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for World {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl Default for World {
    fn default() -> Self {
        Self(world::World::calm(key(AUTHORITY), Watch::default()))
    }
}

impl World {
    fn add(&mut self, n: u8, records: Vec<Record>) {
        for next in self.machines.len() as u8..=n {
            self.0.add_machine(Machine::new(key(next), String::new(), site("here"), Role::Vault));
        }
        self.observer.seen.insert(n.into(), Seen::default());
        self.start(n.into(), records);
    }

    fn node(&self, n: u8) -> &Node {
        self.0.node(n.into()).expect("it runs")
    }

    fn node_mut(&mut self, n: u8) -> &mut Node {
        &mut self.machines[usize::from(n)].running_mut().expect("it runs").node
    }

    /// Nodes that run.
    fn running(&self) -> Vec<u8> {
        (0..self.machines.len() as u8).filter(|n| self.0.node((*n).into()).is_some()).collect()
    }

    /// Those that run, but for `n`.
    fn others(&self, n: u8) -> Vec<u8> {
        self.running().into_iter().filter(|other| *other != n).collect()
    }

    fn tell(&mut self, n: u8, event: Event) {
        self.0.tell(n.into(), event);
    }

    fn meet(&mut self, a: u8, b: u8) {
        self.0.meet(a.into(), b.into());
    }

    fn part(&mut self, a: u8, b: u8) {
        self.0.part(a.into(), b.into());
    }

    /// Node `n` and all others do not reach each other any more.
    fn part_from_all(&mut self, n: u8) {
        self.others(n).into_iter().for_each(|other| self.part(n, other));
    }

    fn meet_all(&mut self, n: u8) {
        self.others(n).into_iter().for_each(|other| self.meet(n, other));
    }

    fn restart(&mut self, n: u8) {
        self.observer.seen.insert(n.into(), Seen::default());
        self.0.restart(n.into());
    }

    /// Node `n` is off, and nobody has noticed.
    fn switch_off(&mut self, n: u8) {
        self.power_off(n.into(), false);
    }

    fn clocks(&self, n: u8) -> Now {
        self.machines[usize::from(n)].clocks(self.now)
    }

    fn seen(&self, n: u8) -> &Seen {
        &self.observer.seen[&n.into()]
    }

    fn memory(&self, n: u8) -> Memory {
        self.machines[usize::from(n)].home.memory()
    }

    /// What the home of node `n` has.
    fn records(&self, n: u8) -> Vec<Record> {
        self.machines[usize::from(n)].home.records().collect()
    }

    fn record_bytes(&self, n: u8) -> Vec<Vec<u8>> {
        self.records(n).iter().map(|record| record.bytes.to_vec()).collect()
    }

    /// What lies on the drives of node `n`.
    fn disk(&self, n: u8) -> BTreeSet<(VolumeId, Hash)> {
        self.files(n.into())
    }

    /// What lies on all drives of nodes that run.
    fn disks(&self) -> Vec<(VolumeId, Hash)> {
        self.running().into_iter().flat_map(|n| self.disk(n)).collect()
    }

    /// A file goes from a drive, and its node does not know.
    fn lose_file(&mut self, (volume, hash): (VolumeId, Hash)) -> bool {
        self.drives.get_mut(&volume).is_some_and(|drive| drive.remove(&hash))
    }

    /// A file lies on a drive, and its node does not know.
    fn leave_file(&mut self, (volume, hash): (VolumeId, Hash)) {
        let (roll, coding) = (RollId([0; 32]), CodingId([0; 16]));
        let at = self.drives[&volume].home;
        self.put(at, volume, &Shard { hash, bytes: 600_000, roll, coding, index: 0, staged: false });
    }

    /// Answers that were held back come in.
    fn hear_late(&mut self, late: Vec<(NodeId, Event)>) {
        for (node, event) in late {
            let machine = self.machine_of(&node).expect("it asked");
            self.0.tell(machine, event);
        }
    }
}

fn founding(studio: u8) -> Vec<Record> {
    let say = |body| Record::sign(library(), Hlc(1), body, &key(AUTHORITY));
    vec![
        say(Body::Founding(Founding { reading_public: [1; 32] })),
        say(Body::Admit(Admit { node: id(studio), role: Role::Studio, site: site("studio") })),
        say(Body::Delegate(Delegate { node: id(studio) })),
    ]
}

/// Node `n` says that its volume `v` is away since `absent`.
fn unplug(world: &mut World, n: u8, v: u8, media: Media, absent: u64) {
    let Body::Volume(info) = volume_info(v, media) else { unreachable!("a volume") };
    world.tell(n, Event::Say(vec![Body::from(VolumeInfo { absent, ..*info })]));
}

fn invite() -> Event {
    Event::Invite(Hash::of(&SECRET), InviteState::new(Role::Vault, 2_000_000))
}

fn join(n: u8, secret: [u8; 16]) -> Event {
    join_as(n, secret, "nas", Comparison::Open)
}

fn join_as(n: u8, secret: [u8; 16], name: &str, comparison: Comparison) -> Event {
    let request = JoinRequest {
        library: library(),
        proof: Proof::Invite(secret),
        site: site(if n == 3 { "cloud" } else { "friend" }),
        name: name.into(),
        comparison,
        records: vec![],
    };
    Event::Join { from: id(n), request, token: Token(1) }
}

/// The world of [`just_met`], a while later.
fn three_sites() -> World {
    let mut world = just_met();
    world.pass(2_000);
    world
}

/// Studio 1 with volumes 1 and 2; vaults 2 and 3 with volumes 3 and 4, joined and met.
fn just_met() -> World {
    let mut world = World::default();
    world.add(1, founding(1));
    world.tell(1, Event::Say(vec![volume_info(1, Media::Ssd), volume_info(2, Media::Hdd)]));
    for v in [1, 2] {
        world.tell(1, Event::VolumeOpened { volume: volume(v), shards: vec![] });
    }
    for (n, v, media) in [(2u8, 3u8, Media::Nas), (3, 4, Media::Cloud)] {
        let secret = [n; 16];
        world.tell(1, Event::Invite(Hash::of(&secret), InviteState::new(Role::Vault, 2_000_000)));
        world.tell(1, join(n, secret));
        let Some(JoinReply::Welcome { records, .. }) = world.seen(1).replies.last().cloned() else {
            panic!("node {n} was not let in")
        };
        let records = records.iter().map(|r| Record::parse(library(), r).expect("valid")).collect();
        world.add(n, records);
        world.tell(n, Event::Say(vec![volume_info(v, media)]));
        world.tell(n, Event::VolumeOpened { volume: volume(v), shards: vec![] });
        // It has looked around before it met anybody.
        world.tell(n, Event::Tick);
        world.meet(1, n);
    }
    world.meet(2, 3);
    world
}

fn ingested_body(roll: RollId, seed: u8) -> Body {
    Body::from(Roll {
        roll,
        shoot: ShootId([seed; 16]),
        shoot_name: vec![],
        references: BTreeSet::new(),
        data_bytes: 1 << 20,
        catalog_bytes: 4096,
        sealed_hash: Hash([seed; 32]),
        wrapped_key: [0; 80],
        catalog_hash: Hash::of(&[seed]),
        files: 10,
        bytes: 1 << 20,
        replaces: None,
        joins: Vec::new(),
        archive_rank: 0,
    })
}

/// The record that an effect spreads, if it does.
fn published(effect: Effect) -> Option<Vec<u8>> {
    match effect {
        Effect::Publish(bytes) => Some(bytes),
        _ => None,
    }
}

/// What an ingest tells: four shards, all staged on `staged`, wanted on volumes 1 to 4.
fn stored(seed: u8, staged: u8) -> Event {
    let (roll, coding) = (RollId([seed; 32]), CodingId([seed; 16]));
    let hashes: Vec<Hash> = (0..4u8).map(|index| Hash::of(&[seed, index])).collect();
    let bodies = vec![
        ingested_body(roll, seed),
        Body::Coding(Coding { roll, coding, k: 2, unit: 4096, shard_bytes: 600_000, shards: hashes.clone() }),
        Body::Layout(Layout { roll, coding, volumes: (1..=4).map(volume).collect(), levels: false }),
    ];
    let shards = (0u8..)
        .zip(&hashes)
        .map(|(index, hash)| {
            (volume(staged), Shard { hash: *hash, bytes: 600_000, roll, coding, index, staged: false })
        })
        .collect();
    Event::Stored { bodies, shards, catalog: Hash::of(&[seed]) }
}

/// An ingest at node `n`, as [`stored`] tells of it.
fn ingested(world: &mut World, n: u8, seed: u8, staged: u8) -> RollId {
    world.tell(n, stored(seed, staged));
    RollId([seed; 32])
}

fn same_records(world: &World) -> bool {
    let mut sets = world.running().into_iter().map(|n| world.node(n).manifest().ids());
    let first = sets.next().expect("somebody runs");
    sets.all(|ids| ids == first)
}

#[test]
fn an_invite_lets_one_node_in() {
    let mut world = World::default();
    world.add(1, founding(1));
    world.tell(1, invite());
    let last = |world: &World| world.seen(1).replies.last().cloned().expect("an answer");
    world.tell(1, join(9, [0; 16]));
    assert!(matches!(last(&world), JoinReply::Refused(why) if why.contains("not known")));
    world.tell(1, join(2, SECRET));
    assert!(matches!(last(&world), JoinReply::Welcome { reading_key: None, .. }));
    world.tell(1, join(3, SECRET));
    assert!(matches!(last(&world), JoinReply::Refused(why) if why.contains("used already")));
    world.tell(1, join(2, SECRET));
    assert!(matches!(last(&world), JoinReply::Welcome { .. }), "the same node may come again after a crash");
    assert!(world.node(1).manifest().members().get(&id(2)).is_some());
    assert!(world.node(1).manifest().members().get(&id(3)).is_none());
}

#[test]
fn an_expired_or_foreign_invite_is_refused() {
    let mut world = World::default();
    world.add(1, founding(1));
    world.tell(1, invite());
    world.now = 2_000_000;
    world.tell(1, join(2, SECRET));
    assert!(matches!(&world.seen(1).replies[0], JoinReply::Refused(why) if why.contains("expired")));
    let request = JoinRequest {
        library: LibraryId([9; 32]),
        proof: Proof::Invite(SECRET),
        site: site("x"),
        name: "nas".into(),
        comparison: Comparison::Open,
        records: vec![],
    };
    world.tell(1, Event::Join { from: id(2), request, token: Token(1) });
    assert!(matches!(&world.seen(1).replies[1], JoinReply::Refused(why) if why.contains("another library")));
}

#[test]
fn the_authoritys_word_for_the_peer_itself_opens_a_vaults_gate() {
    let mut world = three_sites();
    let admit = |node| {
        let body = Body::Admit(Admit { node, role: Role::Studio, site: site("new studio") });
        Record::sign(library(), Hlc(9), body, &key(AUTHORITY)).bytes.to_vec()
    };
    let ask = |from: u8, record| Event::Join {
        from: id(from),
        request: JoinRequest {
            library: library(),
            proof: Proof::Admit(record),
            site: site("new studio"),
            name: "rescue".into(),
            comparison: Comparison::Open,
            records: vec![],
        },
        token: Token(1),
    };
    world.tell(3, ask(7, admit(id(8))));
    world.tell(3, ask(8, admit(id(8))));
    let replies = &world.seen(3).replies;
    assert!(matches!(&replies[0], JoinReply::Refused(_)), "another's admission is no use");
    assert!(matches!(&replies[1], JoinReply::Welcome { .. }));
    assert_eq!(world.node(1).manifest().members().get(&id(8)).map(|m| m.role), Some(Role::Studio));
}

#[test]
fn a_newcomer_whose_inviter_was_lost_at_once_is_let_in_by_its_admission() {
    let mut world = three_sites();
    let admit = |n: u8, by: u8| {
        let body = Body::Admit(Admit { node: id(n), role: Role::Vault, site: site("attic") });
        Record::sign(library(), Hlc(9), body, &key(by)).bytes.to_vec()
    };
    let ask = |from: u8, record| Event::Join {
        from: id(from),
        request: JoinRequest {
            library: library(),
            proof: Proof::Admit(record),
            site: site("attic"),
            name: "attic".into(),
            comparison: Comparison::Open,
            records: vec![],
        },
        token: Token(1),
    };
    world.tell(3, ask(8, admit(8, 2)));
    assert!(matches!(world.seen(3).replies[0], JoinReply::Refused(_)), "a vault lets nobody in");
    world.tell(3, ask(8, admit(8, 1)));
    assert!(matches!(world.seen(3).replies[1], JoinReply::Welcome { .. }));
    assert_eq!(world.node(1).manifest().members().get(&id(8)).map(|m| m.role), Some(Role::Vault));
}

#[test]
fn shards_reach_their_volumes_and_staging_is_freed() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 50, 1);
    world.pass(10_000);
    for (host, v, index) in [(1, 1, 0u8), (1, 2, 1), (2, 3, 2), (3, 4, 3)] {
        let hash = Hash::of(&[50, index]);
        assert!(world.disk(host).contains(&(volume(v), hash)), "shard {index} is where it is wanted");
    }
    let on_first = world.disk(1).iter().filter(|(v, _)| *v == volume(1)).count();
    assert_eq!(on_first, 1, "what was staged is freed");
    assert!(same_records(&world));
    for n in 1..=3 {
        assert!(world.node(n).manifest().believed(&roll, &volume(3)), "the first audit is in");
        assert_eq!(world.node(n).missing_catalogs(), 0);
        assert_eq!(world.node(n).wants().count(), 0);
    }
}

#[test]
fn nothing_is_freed_for_a_vault_that_cannot_prove_what_it_holds() {
    let mut world = three_sites();
    world.observer.liars.insert(id(2));
    let roll = ingested(&mut world, 1, 51, 1);
    world.pass(30_000);
    assert!(!world.node(1).manifest().believed(&roll, &volume(3)));
    assert!(world.disk(1).contains(&(volume(1), Hash::of(&[51, 2]))), "the staged shard is kept");
    assert!(world.disk(1).contains(&(volume(1), Hash::of(&[51, 3]))), "as is what it may be needed with");
    world.observer.liars.remove(&id(2));
    world.pass(90_000);
    assert!(world.node(1).manifest().believed(&roll, &volume(3)));
    assert!(!world.disk(1).contains(&(volume(1), Hash::of(&[51, 2]))), "then it is freed");
}

#[test]
fn an_answer_about_an_older_claim_says_nothing_of_the_present_one() {
    let mut world = three_sites();
    // A vault's ingest: it holds all four shards, and is asked to prove so; the answers take their time.
    world.observer.late = Some(vec![]);
    let roll = ingested(&mut world, 2, 62, 3);
    world.pass(1_000);
    let late = world.observer.late.take().expect("just put there");
    let of_vault: Vec<_> = late
        .iter()
        .filter_map(|(at, event)| match event {
            Event::Audited { roll, volume: on, claim, hash, .. } if *on == volume(3) => {
                Some((*at, *roll, *on, *claim, *hash))
            }
            _ => None,
        })
        .collect();
    assert!(!of_vault.is_empty(), "a proof was asked for");
    // Once both vaults are believed, the first frees what it had staged for others, and says so.
    let claim = world.node(1).manifest().claim(&roll, &volume(3));
    world.hear_late(late);
    world.pass(5_000);
    assert_ne!(world.node(1).manifest().claim(&roll, &volume(3)), claim, "the claim has changed");
    // Then a "no" about what it gave up comes in.
    let no = |(at, roll, volume, claim, hash)| {
        (at, Event::Audited { roll, volume, claim, hash, outcome: Ok(false) })
    };
    world.hear_late(of_vault.into_iter().map(no).collect());
    world.pass(5_000);
    assert!(world.node(1).manifest().believed(&roll, &volume(3)), "the present claim was proven");
}

#[test]
fn a_claim_that_comes_before_its_coding_is_put_to_the_proof_all_the_same() {
    let mut world = three_sites();
    let (roll, coding, hash) = (RollId([64; 32]), CodingId([64; 16]), Hash::of(&[64]));
    let mut stored = stored(64, 3);
    let Event::Stored { bodies, shards, .. } = &mut stored else { panic!("an ingest") };
    // One whole copy, where it is wanted: nothing moves, so the vault has no reason ever to make another claim.
    bodies[1] =
        Body::Coding(Coding { roll, coding, k: 1, unit: 4096, shard_bytes: 600_000, shards: vec![hash] });
    bodies[2] = Body::Layout(Layout { roll, coding, volumes: vec![volume(3)], levels: false });
    *shards = vec![(volume(3), Shard { hash, bytes: 600_000, roll, coding, index: 0, staged: false })];
    let now = world.clocks(2);
    world.leave_file((volume(3), hash));
    let effects = world.node_mut(2).handle(stored, now).release(Committed::after_fsync());
    let mut said: Vec<_> = effects.into_iter().filter_map(published).collect();
    // Gossip keeps no order: the coding comes last.
    let is_coding =
        |bytes: &Vec<u8>| matches!(Record::parse(library(), bytes).expect("valid").body, Body::Coding(_));
    said.sort_by_key(is_coding);
    assert!(said.len() == 4 && is_coding(&said[3]));
    for bytes in said {
        world.tell(1, Event::Gossip { bytes, token: Token(0) });
    }
    world.pass(5_000);
    assert!(world.node(1).manifest().believed(&roll, &volume(3)));
}

#[test]
fn two_vaults_cannot_vouch_for_each_other() {
    let mut world = three_sites();
    world.observer.liars.insert(id(2));
    let roll = ingested(&mut world, 1, 63, 1);
    world.pass(10_000);
    let claim = world.node(3).manifest().claim(&roll, &volume(3)).expect("the liar says it holds its shard");
    let vouch = record::Audit { roll, volume: volume(3), holding: claim, passed: true };
    world.tell(3, Event::Say(vec![Body::Audit(vouch)]));
    world.pass(30_000);
    for n in [1, 3] {
        assert!(!world.node(n).manifest().believed(&roll, &volume(3)), "a studio has found otherwise");
    }
}

#[test]
fn a_vault_that_draws_shards_to_itself_takes_them_from_nobody() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 52, 1);
    world.pass(10_000);
    let before = world.disk(1).clone();
    let greedy = Layout { roll, coding: CodingId([52; 16]), volumes: vec![volume(3); 4], levels: false };
    world.tell(2, Event::Say(vec![Body::Layout(greedy)]));
    world.pass(30_000);
    assert_eq!(world.disk(1), before, "the studio gives up nothing for it");
    assert!(world.node(1).ledger().values().flat_map(BTreeMap::values).all(|shard| !shard.staged));
}

#[test]
fn two_that_were_cut_off_find_the_same_truth() {
    let mut world = three_sites();
    world.pass(1_000);
    world.part_from_all(1);
    let ours = ingested(&mut world, 1, 60, 1);
    let theirs = ingested(&mut world, 2, 61, 3);
    world.pass(5_000);
    assert!(world.node(2).manifest().roll(&ours).is_none());
    world.meet(1, 2);
    world.meet(1, 3);
    world.pass(40_000);
    assert!(same_records(&world));
    for n in 1..=3 {
        assert!(
            world.node(n).manifest().roll(&ours).is_some()
                && world.node(n).manifest().roll(&theirs).is_some()
        );
        assert_eq!(world.node(n).wants().count(), 0);
    }
    assert_eq!(world.disk(2).iter().filter(|(v, _)| *v == volume(3)).count(), 2);
}

#[test]
fn both_sides_know_soon_that_they_heard_each_other() {
    let mut world = World::default();
    world.add(1, founding(1));
    world.add(2, founding(2));
    world.meet(1, 2);
    world.pass(3_000);
    assert!(world.node(1).has_synced_with(&id(2)) && world.node(2).has_synced_with(&id(1)));
}

#[test]
fn forged_gossip_is_blamed_on_its_sender() {
    let mut world = three_sites();
    let rule = Body::Rule(RuleInfo { shoot: None, rule: Rule { copies: 1, ..Rule::default() } });
    let stranger = Record::sign(library(), Hlc(5), rule.clone(), &key(77));
    let foreign = Record::sign(LibraryId([3; 32]), Hlc(5), rule, &key(1));
    let founding = Body::Founding(Founding { reading_public: [9; 32] });
    let usurper = Record::sign(library(), Hlc(5), founding, &key(2));
    let now = world.clocks(1);
    for (bytes, judgement) in [
        (stranger.bytes.to_vec(), Judgement::Ignore),
        (foreign.bytes.to_vec(), Judgement::Reject),
        (usurper.bytes.to_vec(), Judgement::Reject),
        (vec![1, 2, 3], Judgement::Reject),
    ] {
        let step = world.node_mut(1).handle(Event::Gossip { bytes, token: Token(3) }, now);
        assert!(step.writes().is_empty(), "state is unchanged");
        let effects = step.release(Committed::after_fsync());
        assert!(effects.contains(&Effect::Judge(Token(3), judgement)));
    }
}

#[test]
fn a_restart_goes_on_where_it_was() {
    let mut world = three_sites();
    ingested(&mut world, 1, 70, 1);
    let told = Body::from(NodeInfo { name: "one".into(), addresses: vec![], ..NodeInfo::default() });
    world.tell(1, Event::Say(vec![told.clone()]));
    let before = world.node(1).manifest().ids().clone();
    world.restart(1);
    assert_eq!(world.node(1).manifest().ids(), &before, "the store has what the manifest had");
    for peer in [2, 3] {
        world.meet(1, peer);
    }
    world.tell(1, Event::Say(vec![told]));
    world.pass(30_000);
    assert!(same_records(&world));
    assert_eq!(world.node(1).wants().count(), 0);
}
