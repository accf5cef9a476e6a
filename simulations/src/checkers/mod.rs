//! The judges. They know what is really so ([`Book`], the drives) and share no logic with the core but the words of
//! the rule: what the nodes do and say is held against it.

mod agreement;
mod end;
pub mod expect;
mod freed;
pub mod household;
mod housekeeping;
mod moves;
mod proof;
mod restores;
pub mod simulation;
mod storm;
mod theft;
mod told;
mod verdict;

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::event::{Effect, Event, Remake, Shard, Step, Write};
use safelight_core::node::Node;
use safelight_core::place::{CodingView, Holding, RollView, Topology, VolumeView, evaluate_roll};
use safelight_core::settings::Settings;
use safelight_core::time::Now;
use safelight_core::world::book::{Book, Wish};
use safelight_core::world::drive::Drive;
use safelight_core::world::machine::{Machine, Waiting};
use safelight_core::world::{HOUR, MAX_TICK_GAP_MS, Observer, World};
use safelight_proto::id::{Hash, RollId, VolumeId};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::Rule;

use crate::mutant::Mutant;

/// Something that must never be.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct Violation {
    /// Which checker found it.
    pub checker: &'static str,
    pub what: String,
    /// When, milliseconds of virtual time.
    pub at: u64,
}

/// Violations that are kept; one is enough to fail a seed.
const KEPT: usize = 16;

#[derive(Debug, Default)]
pub struct Checkers {
    /// What was found.
    pub violations: Vec<Violation>,
    /// How long each machine ran before it was started last.
    ran: BTreeMap<usize, u64>,
    /// Since which uptime a roll may go, by the machine's own word.
    dead: BTreeMap<(usize, RollId), u64>,
    /// Since which uptime a shard is surplus, by the machine's own word.
    surplus: BTreeMap<(usize, VolumeId, Hash), u64>,
    /// Staged shards that a machine has given up and not yet unlinked, with the life in which it did.
    staged: BTreeMap<(usize, VolumeId, Hash), u64>,
    /// The machines whose home was ever replaced by its backup.
    restored: BTreeSet<usize>,
    /// Looks at verdicts so far.
    pub looks: u64,
    /// What people at the machines were told.
    told: told::Told,
    hearings: BTreeMap<usize, proof::Hearing>,
    /// A thief, and what was there before he came.
    pub theft: Option<theft::Theft>,
    storm: storm::Storm,
    /// What is asked for, of the whole library.
    pub rule: Rule,
    /// A bug that is planted, to see whether it is found.
    pub mutant: Option<Mutant>,
}

impl Observer for Checkers {
    fn handle(&mut self, node: &mut Node, event: Event, now: Now) -> Step {
        self.storm.sample(|| format!("{event:?}"));
        Mutant::awake(self.mutant, || node.handle(event, now))
    }

    fn writes(world: &mut World<Self>, machine: usize, writes: &[Write], ticked: bool) {
        world.observer.storm.sample_writes(machine, writes);
        world.observer.written(machine, world.now, &world.machines[machine], writes, &world.drives);
        if ticked {
            moves::check(world, machine, writes);
            housekeeping::check(world, machine, writes);
        }
    }

    fn asks(world: &mut World<Self>, machine: usize, effect: &Effect) {
        match effect {
            Effect::Unlink(volume, hash) => {
                let World { observer, machines, drives, book, now, .. } = world;
                observer.unlinked(machine, *volume, *hash, *now, machines, drives, book);
            }
            Effect::Drop(token, reason) => {
                let waiting =
                    world.machines[machine].running().and_then(|running| running.waiting.get(token));
                if let Some(Waiting::Answer { to, .. }) = waiting {
                    world.observer.dropped(machine, *to, reason, world.now);
                }
            }
            Effect::End(why) => unreachable!("each machine has a home of its own: {why}"),
            _ => {}
        }
    }

    fn stops(world: &mut World<Self>, machine: usize, lost: &[(VolumeId, Hash)]) {
        world.observer.stopped(machine, &world.machines[machine], world.now);
        for _ in lost {
            let what = format!("machine {machine} had said of a shard that it was stored, and lost it");
            world.observer.report("durability", world.now, what);
        }
    }

    /// A thief has changed the records, and whoever makes the shards finds out by their hashes.
    fn spoils(world: &World<Self>, roll: &Roll, what: &Remake) -> bool {
        let Some(theft) = &world.observer.theft else { return false };
        let known = world.book.rolls.get(&roll.roll).and_then(|entry| entry.codings.get(&what.coding));
        let other_shards = known.is_some_and(|coding| {
            let both = coding.shards.iter().zip(&what.known);
            both.into_iter().any(|(true_one, said)| true_one != said)
        });
        other_shards || theft.is_changed(roll)
    }
}

impl Checkers {
    /// Judges of a world in which a bug is planted, or none.
    pub fn new(mutant: Option<Mutant>) -> Self {
        Self { mutant, ..Self::default() }
    }

    /// Something was found.
    pub fn report(&mut self, checker: &'static str, at: u64, what: String) {
        if self.violations.len() < KEPT {
            self.violations.push(Violation { checker, what, at });
        }
    }

    /// Going on is of no use.
    pub fn is_hopeless(&self) -> bool {
        self.violations.iter().any(|violation| violation.checker == "storm")
    }

    /// Whether a thief sits at a machine.
    pub fn is_thiefs(&self, machine: usize) -> bool {
        self.theft.as_ref().is_some_and(|theft| theft.machine == machine)
    }

    fn uptime(&self, number: usize, machine: &Machine, now: u64) -> u64 {
        let before = self.ran.get(&number).copied().unwrap_or(0);
        before + machine.running().map_or(0, |running| running.uptime(now))
    }

    /// A machine stops: what it ran counts.
    pub fn stopped(&mut self, number: usize, machine: &Machine, now: u64) {
        self.ran.insert(number, self.uptime(number, machine, now));
    }

    /// A node is about to write.
    pub fn written(
        &mut self,
        number: usize,
        now: u64,
        machine: &Machine,
        writes: &[Write],
        drives: &BTreeMap<VolumeId, Drive>,
    ) {
        // What a thief does with his own drives is no matter.
        if self.is_thiefs(number) {
            return;
        }
        let uptime = self.uptime(number, machine, now);
        for write in writes {
            match write {
                Write::Dead(roll, Some(_)) => drop(self.dead.entry((number, *roll)).or_insert(uptime)),
                Write::Dead(roll, None) => drop(self.dead.remove(&(number, *roll))),
                Write::Surplus(volume, hash, Some(_)) => {
                    self.surplus.entry((number, *volume, *hash)).or_insert(uptime);
                }
                Write::Surplus(volume, hash, None) => drop(self.surplus.remove(&(number, *volume, *hash))),
                Write::Restored => self.check_restored(number, now),
                _ => {}
            }
        }
        for write in writes {
            let Write::DropShard(volume, hash) = write else { continue };
            let file = drives.get(volume).and_then(|drive| drive.file(hash));
            if file.is_some_and(|file| file.intact)
                && let Some(row) = machine.home.row(volume, hash)
            {
                self.gives_up(number, now, machine, *volume, row);
            }
        }
    }

    /// A node gives up a shard that is there and whole: what was staged, or what has been in quarantine for its time.
    fn gives_up(&mut self, number: usize, now: u64, machine: &Machine, volume: VolumeId, row: &Shard) {
        let uptime = self.uptime(number, machine, now);
        let over = |since: Option<&u64>| {
            since.is_some_and(|since| since + machine.settings.quarantine <= uptime + MAX_TICK_GAP_MS)
        };
        let dead = over(self.dead.get(&(number, row.roll)));
        let surplus = self.surplus.get(&(number, volume, row.hash));
        if row.staged && !dead && surplus.is_none() {
            self.staged.insert((number, volume, row.hash), machine.life);
        }
        if !dead && !over(surplus) && !row.staged {
            let (roll, index, on) = (row.roll.short(), row.index, volume.short());
            let what = format!(
                "machine {number} gives up shard {index} of roll {roll} on {on}, surplus since {surplus:?} of {uptime}"
            );
            self.report("quarantine", now, what);
        }
    }

    /// A node drops a connection: among honest nodes nobody has a reason to.
    fn dropped(&mut self, machine: usize, peer: usize, reason: &str, now: u64) {
        if self.is_thiefs(machine) || self.is_thiefs(peer) {
            return;
        }
        self.report("drop", now, format!("machine {machine} hung up on machine {peer}: {reason}"));
    }

    /// A node is about to unlink a shard.
    #[expect(clippy::too_many_arguments, reason = "a judge looks at everything")]
    pub fn unlinked(
        &mut self,
        number: usize,
        volume: VolumeId,
        hash: Hash,
        now: u64,
        machines: &[Machine],
        drives: &BTreeMap<VolumeId, Drive>,
        book: &Book,
    ) {
        let Some(file) = drives.get(&volume).and_then(|drive| drive.file(&hash)).copied() else { return };
        let (roll, machine) = (file.roll, &machines[number]);
        // Who was misled may give up what is missed then; how much of it is judged for itself.
        if self.theft.as_ref().is_some_and(|theft| !theft.judged) {
            return;
        }
        let Some(entry) = book.rolls.get(&roll).filter(|entry| entry.acknowledged.is_some()) else { return };
        if self.dead.contains_key(&(number, roll)) && entry.wish != Wish::Kept {
            return;
        }
        let unknown = now.saturating_sub(tolerance(&machine.settings));
        let was_staged = self.staged.get(&(number, volume, hash)) == Some(&machine.life);
        let knowable =
            |without| self.knowable((book, machines, drives), number, roll, without, was_staged, unknown);
        let (Some(with), Some(without)) = (knowable(None), knowable(Some((volume, hash)))) else { return };
        self.staged.remove(&(number, volume, hash));
        let topology = observed(drives.values(), machines, number);
        let meets = |view: &RollView| evaluate_roll(&topology, &book.floor, view).met();
        let breaks_rule = meets(&with) && !meets(&without);
        if was_staged && freed::is_missed((book, machines, drives), number, volume, (with, without)) {
            let (of, index, on) = (roll.short(), file.index, volume.short());
            let (there, counted) =
                (lying(drives, machines, roll), machine.node().map(|node| counted(node, &roll)));
            let what = format!(
                "machine {number} frees shard {index} of roll {of} on {on}, which survives less without it; there are {there}; it counts {counted:?}"
            );
            self.report("freed", now, what);
        }
        // Where the plan itself falls short, what was staged on the way may have done better than it for a moment.
        let plan = machine.node().and_then(|node| node.manifest().laid_out(&roll));
        let planned = plan.is_none_or(|(layout, coding)| {
            let holding = |(index, volume): (u16, &VolumeId)| Holding { index, volume: *volume };
            let holdings: Vec<Holding> = (0u16..).zip(&layout.volumes).map(holding).collect();
            let codings = vec![CodingView { k: coding.k, known_anywhere: holdings.len() as u16, holdings }];
            let view = RollView {
                roll,
                sealed_len: entry.sealed_len,
                files: entry.files,
                needs: Vec::new(),
                codings,
            };
            meets(&view)
        });
        let is_readable = |without| {
            let view = book.view(roll, drives.values(), without, None);
            view.is_some_and(|view| {
                view.codings.iter().any(|coding| coding.known_anywhere >= coding.k.into())
            })
        };
        let is_gone = is_readable(None) && !is_readable(Some((volume, hash)));
        if breaks_rule && planned || is_gone {
            let (of, index, on) = (roll.short(), file.index, volume.short());
            let there = lying(drives, machines, roll);
            let counted = machine.node().map(|node| counted(node, &roll));
            let what = format!(
                "machine {number} unlinks shard {index} of roll {of} on {on}: rule broken {breaks_rule}, gone {is_gone}; there are \
                 {there}; it counts {counted:?}"
            );
            self.report("unlink", now, what);
        }
    }
}

/// Where the shards of a roll lie, for people.
pub(crate) fn lying(drives: &BTreeMap<VolumeId, Drive>, machines: &[Machine], roll: RollId) -> String {
    let mut all = Vec::new();
    for drive in drives.values() {
        let machine = &machines[drive.home];
        let state = match (drive.dead, drive.at) {
            (true, _) => " (dead)",
            (false, None) => " (unplugged)",
            _ if machine.lies || machine.stolen => " (lied about)",
            _ => "",
        };
        let on = format!(
            "{}:{}:{}:{}{state}",
            machine.site.name(),
            drive.home,
            drive.media.word(),
            drive.id.short()
        );
        for (_, file) in drive.of_roll(roll) {
            let bad = if file.intact { "" } else { " (bad)" };
            all.push(format!("{}/{}@{on}{bad}", file.coding.short(), file.index));
        }
    }
    all.join(", ")
}

/// The shards of a roll that a node counts, for people.
pub(crate) fn counted(node: &Node, roll: &RollId) -> Vec<String> {
    let Some((roll, _)) = node.manifest().roll(roll) else { return Vec::new() };
    let topology = node.topology();
    let told =
        |volume| topology.volume(volume).map(|v| format!("{}:{}:{:?}", v.id.short(), v.site.name(), v.media));
    let codings = node.roll_view(roll).codings.into_iter();
    let held = codings.flat_map(|coding| coding.holdings.into_iter().map(move |held| (coding.k, held)));
    held.filter_map(|(k, held)| Some(format!("{}/{k}@{}", held.index, told(held.volume)?))).collect()
}

/// How long something may be gone before the nodes of a cluster must know it.
pub fn tolerance(settings: &Settings) -> u64 {
    settings.scrub_period.max(2 * settings.audit_period) + settings.grace_site.max(settings.grace_node) + LAG
}

/// Whether a roll meets the default rule, as far as anybody can know: what was taken since `unknown` counts, and so do
/// machines that are off.
pub fn meets_rule(
    book: &Book,
    roll: RollId,
    drives: &BTreeMap<VolumeId, Drive>,
    machines: &[Machine],
    unknown: u64,
) -> bool {
    let topology = Topology::new(drives.values().map(|drive| view(drive, machines)));
    book.view(roll, drives.values(), None, Some(unknown))
        .is_some_and(|view| evaluate_roll(&topology, &book.floor, &view).met())
}

/// A drive as it really stands.
pub fn view(drive: &Drive, machines: &[Machine]) -> VolumeView {
    let machine = &machines[drive.at.unwrap_or(drive.home)];
    let away = drive.site.clone().filter(|_| drive.at.is_none());
    VolumeView {
        id: drive.id,
        name: String::new(),
        node: machine.id,
        role: machine.role,
        site: away.unwrap_or_else(|| machine.site.clone()),
        media: drive.media,
        free: drive.room(),
        used: 0,
        also_at: Default::default(),
        same_drive_as: Default::default(),
        maybe_same_drive_as: Default::default(),
        domain: None,
        host: None,
        trust_declared: true,
    }
}

/// The drives as they really stand, each also at the sites where machine `by` knows its computer to have been seen. Repair is
/// judged by these. Whether they are the real places is a matter for the checker `proof`.
fn observed<'a>(drives: impl Iterator<Item = &'a Drive>, machines: &[Machine], by: usize) -> Topology {
    let visited = machines[by].node().map(|node| node.visited_sites()).unwrap_or_default();
    Topology::new(drives.map(|drive| {
        let view = view(drive, machines);
        VolumeView { also_at: visited.get(&view.node).cloned().unwrap_or_default(), ..view }
    }))
}

/// What a claim may lag behind what is so, in a cluster whose nodes all talk to each other.
const LAG: u64 = HOUR;
