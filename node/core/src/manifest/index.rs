//! Indexes for the frequent queries on rolls and holdings.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use safelight_proto::id::{NodeId, RollId, ShootId, VolumeId};
use safelight_proto::record::{Body, Hlc, Key, Leaver, Roll};

use super::view::{HIGH_NODE, HIGH_ROLL, LOW_NODE, LOW_ROLL};
use super::{Entry, Manifest};

/// See the module's documentation. It follows from the standing records, and what was proven from those that stood.
#[derive(Debug, Clone, Default)]
pub(super) struct Index {
    /// The node that each volume hangs on.
    pub(super) hosts: BTreeMap<VolumeId, NodeId>,
    /// When each volume last passed an audit, by who asked.
    pub(super) proven: BTreeMap<(VolumeId, NodeId), Hlc>,
    /// Grows with every change that bears on which volumes there are, and how they are.
    pub(super) volumes_version: u64,
    /// What somebody has declared, by the first key under which it may be said: of most nodes, volumes and rolls nothing,
    /// and that is asked about all of them at every tick.
    pub(super) declared: BTreeSet<Key>,
    /// Nodes and volumes of which anybody ever said whether they leave: asked most of all, and mostly empty.
    pub(super) leavers: BTreeSet<Leaver>,
    /// Rolls of which several authors speak: forgeries, so almost always none.
    pub(super) contested: BTreeSet<RollId>,
    /// Each shoot's rolls, by author.
    of_shoot: BTreeSet<(ShootId, RollId, NodeId)>,
    /// Each roll that is referred to, with the rolls that do so, by author.
    referring: BTreeSet<(RollId, RollId, NodeId)>,
    /// Rolls that say that they join others.
    pub(super) joining: BTreeSet<RollId>,
}

impl Index {
    /// Whether anybody ever said something under one of `keys`, which are of one matter that several may speak of.
    pub(super) fn is_declared(&self, keys: &RangeInclusive<Key>) -> bool {
        self.declared.contains(keys.start())
    }

    /// Of what matters among `keys` somebody ever said something.
    pub(super) fn declared(&self, keys: RangeInclusive<Key>) -> impl Iterator<Item = &Key> {
        self.declared.range(keys)
    }

    fn note_roll(&mut self, roll: &Roll, author: NodeId, stands: bool) {
        let of_shoot = (roll.shoot, roll.roll, author);
        let referring = roll.references.iter().map(|referred| (*referred, roll.roll, author));
        if stands {
            self.of_shoot.insert(of_shoot);
            self.referring.extend(referring);
            self.joining.extend((!roll.joins.is_empty()).then_some(roll.roll));
        } else {
            self.of_shoot.remove(&of_shoot);
            referring.for_each(|item| {
                self.referring.remove(&item);
            });
        }
    }
}

impl Manifest {
    /// The record of `key` is another now, or none, where it was `old`.
    pub(super) fn note(&mut self, key: &Key, old: Option<&Entry>) {
        if let Some(Entry { body: Body::Roll(roll), author, .. }) = old {
            self.index.note_roll(roll, *author, false);
        }
        match self.entries.get(key) {
            Some(Entry { body: Body::Roll(roll), author, .. }) => self.index.note_roll(roll, *author, true),
            Some(Entry { body: Body::Audit(audit), author, hlc, .. }) if audit.passed => {
                let last = self.index.proven.entry((audit.volume, *author)).or_default();
                *last = (*hlc).max(*last);
            }
            _ => {}
        }
        self.index.volumes_version += u64::from(bears_on_volumes(key));
        self.note_tombstones(key, old);
        if let Key::Retired(what, _) = key {
            self.index.leavers.insert(*what);
        }
        match key {
            Key::Volume(volume, _) => self.note_host(*volume),
            Key::Roll(roll, _) => {
                if self.of_roll(roll, |key| matches!(key, Key::Roll(..))).count() > 1 {
                    self.index.contested.insert(*roll);
                    self.lineages.note_contested(*roll);
                } else {
                    self.index.contested.remove(roll);
                }
            }
            Key::Rule(..)
            | Key::Lost(..)
            | Key::Trash(..)
            | Key::Retired(..)
            | Key::Seeding(..)
            | Key::Packed(..) => {
                self.index.declared.insert(key.rivals().into_inner().0);
            }
            _ => {}
        }
    }

    /// The author of the latest record of `volume`, who need not be its host.
    pub(crate) fn last_to_report(&self, volume: VolumeId) -> Option<NodeId> {
        self.volume_records(volume).max_by_key(|entry| entry.rank()).map(|entry| entry.author)
    }

    /// The latest time at which the host of `volume` is known to have had it, milliseconds since 1970.
    pub(crate) fn last_had(&self, volume: VolumeId) -> u64 {
        self.volume_records(volume).map(had_it_at).max().unwrap_or(0)
    }

    fn volume_records(&self, volume: VolumeId) -> impl Iterator<Item = &Entry> {
        self.range(Key::Volume(volume, LOW_NODE)..=Key::Volume(volume, HIGH_NODE)).map(|(_, entry)| entry)
    }

    /// Recomputes the host of a volume: the node that had it last. Missing a drive is no claim to it, or a laptop that wakes up
    /// without one would take it back from the computer, and the place, where it has been since.
    fn note_host(&mut self, volume: VolumeId) {
        match self
            .volume_records(volume)
            .max_by_key(|entry| (had_it_at(entry), entry.rank()))
            .map(|entry| entry.author)
        {
            Some(host) => drop(self.index.hosts.insert(volume, host)),
            None => drop(self.index.hosts.remove(&volume)),
        }
    }

    /// The rolls of `shoot`, by id.
    pub fn rolls_of(&self, shoot: ShootId) -> impl Iterator<Item = &Roll> {
        let rolls = self.index.of_shoot.range((shoot, LOW_ROLL, LOW_NODE)..=(shoot, HIGH_ROLL, HIGH_NODE));
        rolls.filter_map(move |(_, roll, author)| {
            let (standing, by) = self.roll(roll)?;
            (by == *author).then_some(standing)
        })
    }

    /// The rolls that refer to `roll`.
    pub fn referring_to(&self, roll: &RollId) -> impl Iterator<Item = &Roll> {
        self.ever_referring_to(roll).filter_map(|(referring, author)| {
            let (standing, by) = self.roll(&referring.roll)?;
            (by == author).then_some(standing)
        })
    }

    /// The same, with those that are forged: another roll of their id goes before them.
    pub(super) fn ever_referring_to(&self, roll: &RollId) -> impl Iterator<Item = (&Roll, NodeId)> {
        let of_it = (*roll, LOW_ROLL, LOW_NODE)..=(*roll, HIGH_ROLL, HIGH_NODE);
        self.index.referring.range(of_it).filter_map(|(_, referring, author)| {
            match &self.get(&Key::Roll(*referring, *author))?.body {
                Body::Roll(roll) => Some((roll.as_ref(), *author)),
                _ => None,
            }
        })
    }
}

/// The time at which the author of a volume's record had the drive, milliseconds since 1970.
fn had_it_at(entry: &Entry) -> u64 {
    match &entry.body {
        Body::Volume(info) if info.absent != 0 && info.last_seen != 0 => {
            info.last_seen.min(entry.hlc.millis())
        }
        _ => entry.hlc.millis(),
    }
}

/// Whether what is said under `key` can change which volumes there are, where they are, and whether they count.
fn bears_on_volumes(key: &Key) -> bool {
    match key {
        Key::Founding
        | Key::Admit(..)
        | Key::Delegate(_)
        | Key::Remove(..)
        | Key::Adopt(..)
        | Key::Node(_)
        | Key::Volume(..)
        | Key::Lost(..)
        | Key::Scrubbed(..)
        | Key::Retired(..)
        | Key::Seeding(..) => true,
        Key::Roll(..)
        | Key::Coding(..)
        | Key::Layout(..)
        | Key::Holding(..)
        | Key::Audit(..)
        | Key::Rule(..)
        | Key::Head(_)
        | Key::Trash(..)
        | Key::Drill(..)
        | Key::Packed(..) => false,
    }
}
