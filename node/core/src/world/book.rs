//! What is really so, in the eyes of an observer who sees all: which rolls were acknowledged, which shards ever were
//! where, and what became of them. The checkers judge the nodes by it; the nodes never see it.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{CodingId, Hash, RollId, ShootId, VolumeId};
use safelight_proto::record::{Body, Coding};
use safelight_proto::vocabulary::Rule;

use super::drive::Drive;
use crate::place::{CodingView, Holding, RollView};

#[derive(Debug, Default)]
pub struct Book {
    /// Every roll that was ever stored.
    pub rolls: BTreeMap<RollId, Entry>,
    /// Shards that were once whole and durable on a volume.
    ever: BTreeSet<(VolumeId, Hash)>,
    /// When a fault took a shard from a volume, or spoiled it.
    taken: BTreeMap<(VolumeId, Hash), u64>,
    /// When its holder gave a shard up.
    dropped: BTreeMap<(VolumeId, Hash), u64>,
    /// The least that shards have to meet: less than 3-2-1 once originals count.
    pub floor: Rule,
    /// The roll that was stored last.
    pub newest: Option<RollId>,
    /// When somebody last asked a volume to prove what it says that it holds of a roll.
    pub asked: BTreeMap<(RollId, VolumeId), u64>,
    /// Machines that have discovered another on their local network, where both still stand: the observer first.
    pub met: BTreeSet<(usize, usize)>,
}

/// One roll.
#[derive(Debug, Clone)]
pub struct Entry {
    pub shoot: ShootId,
    /// When its node said "stored"; nothing when that never came.
    pub acknowledged: Option<u64>,
    /// Its codings, by the records that were made of them.
    pub codings: BTreeMap<CodingId, Coding>,
    /// What people last asked for, and when.
    pub wish: Wish,
    /// Bytes of its sealed stream.
    pub sealed_len: u64,
    pub files: u64,
    /// Somebody deleted it who had no right to; its people will take it back.
    pub ransomed: bool,
    /// It is not looked at any more: its loss was reported.
    pub excused: bool,
}

impl Entry {
    /// The roll, with these shards of its codings.
    fn view(&self, roll: RollId, mut held: BTreeMap<CodingId, Vec<Holding>>) -> RollView {
        let codings = self.codings.values().map(|coding| {
            let holdings = held.remove(&coding.coding).unwrap_or_default();
            let distinct: BTreeSet<u16> = holdings.iter().map(|holding| holding.index).collect();
            CodingView { k: coding.k, holdings, known_anywhere: distinct.len() as u16 }
        });
        let codings = codings.collect();
        RollView { roll, sealed_len: self.sealed_len, files: self.files, needs: Vec::new(), codings }
    }
}

/// What people want of a roll.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wish {
    /// It stays.
    Kept,
    /// It was deleted then, as far as they know.
    Deleted(u64),
    /// They said both, out of each other's sight.
    Unclear,
}

/// Why a shard is not where it is said to be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Missing {
    Never,
    /// A fault took it then.
    Taken(u64),
    /// Its holder gave it up then.
    Dropped(u64),
}

impl Book {
    /// A roll was stored, or a coding of it made.
    pub fn enter(&mut self, bodies: &[Body]) {
        for body in bodies {
            match body {
                Body::Roll(roll) => {
                    let shape = safelight_proto::shard::StreamShape {
                        data_bytes: roll.data_bytes,
                        catalog_bytes: roll.catalog_bytes,
                    };
                    let entry = Entry {
                        shoot: roll.shoot,
                        acknowledged: None,
                        codings: BTreeMap::new(),
                        wish: Wish::Kept,
                        sealed_len: shape.sealed_len(),
                        files: roll.files,
                        ransomed: false,
                        excused: false,
                    };
                    self.rolls.entry(roll.roll).or_insert(entry);
                }
                Body::Coding(coding) => {
                    if let Some(entry) = self.rolls.get_mut(&coding.roll) {
                        entry.codings.insert(coding.coding, coding.clone());
                    }
                }
                _ => {}
            }
        }
    }

    /// A shard is whole and durable on a volume.
    pub fn placed(&mut self, volume: VolumeId, hash: Hash) {
        self.ever.insert((volume, hash));
        self.taken.remove(&(volume, hash));
        self.dropped.remove(&(volume, hash));
    }

    /// A fault took or spoiled a shard.
    pub fn taken(&mut self, volume: VolumeId, hash: Hash, now: u64) {
        self.taken.entry((volume, hash)).or_insert(now);
    }

    /// Its holder gave a shard up.
    pub fn dropped(&mut self, volume: VolumeId, hash: Hash, now: u64) {
        self.dropped.insert((volume, hash), now);
    }

    /// What became of a shard that a volume is said to have; nothing when it is there and whole.
    pub fn missing(&self, drive: Option<&Drive>, volume: VolumeId, hash: &Hash) -> Option<Missing> {
        if drive.is_some_and(|drive| !drive.dead && drive.file(hash).is_some_and(|file| file.intact)) {
            return None;
        }
        let key = (volume, *hash);
        Some(match (self.taken.get(&key), self.dropped.get(&key)) {
            _ if !self.ever.contains(&key) => Missing::Never,
            (Some(at), _) => Missing::Taken(*at),
            (None, Some(at)) => Missing::Dropped(*at),
            (None, None) => Missing::Never,
        })
    }

    /// A roll as it really stands, but for one shard: whole shards on drives that live. With `unknown`, also what was
    /// taken by a fault since then, so that nobody may know it yet.
    pub fn view<'a>(
        &self,
        roll: RollId,
        drives: impl Iterator<Item = &'a Drive>,
        without: Option<(VolumeId, Hash)>,
        unknown: Option<u64>,
    ) -> Option<RollView> {
        let entry = self.rolls.get(&roll)?;
        let mut held: BTreeMap<CodingId, Vec<Holding>> = BTreeMap::new();
        for drive in drives.filter(|drive| !drive.dead || unknown.is_some()) {
            for (hash, file) in drive.of_roll(roll) {
                let late = |since| self.taken.get(&(drive.id, *hash)).is_some_and(|taken| *taken >= since);
                let travels = || unknown.is_some() && drive.dead && drive.is_removable();
                let there = file.intact && !drive.dead || unknown.is_some_and(late) || travels();
                if there && without != Some((drive.id, *hash)) {
                    let holding = Holding { index: file.index.into(), volume: drive.id };
                    held.entry(file.coding).or_default().push(holding);
                }
            }
        }
        Some(entry.view(roll, held))
    }

    /// A roll as somebody may take it to stand who sees these drives: whole shards, and those that were spoiled since `unread`.
    /// Of a drive that was last seen at some moment, also what went from it after that.
    pub fn seen<'a>(
        &self,
        roll: RollId,
        drives: impl Iterator<Item = (&'a Drive, Option<u64>)>,
        unread: u64,
    ) -> Option<RollView> {
        let entry = self.rolls.get(&roll)?;
        let mut held: BTreeMap<CodingId, Vec<Holding>> = BTreeMap::new();
        for (drive, last_seen) in drives {
            let mut hold = |coding, index: u8| {
                held.entry(coding).or_default().push(Holding { index: index.into(), volume: drive.id });
            };
            for (hash, file) in drive.of_roll(roll) {
                let taken = self.taken.get(&(drive.id, *hash));
                let is_unread =
                    taken.is_some_and(|taken| *taken >= unread) && !drive.has_failed_to_read(hash);
                if file.intact || last_seen.is_some() || is_unread {
                    hold(file.coding, file.index);
                }
            }
            let Some(last_seen) = last_seen else { continue };
            for coding in entry.codings.values() {
                for (index, hash) in (0u8..).zip(&coding.shards) {
                    let key = (drive.id, *hash);
                    let dropped = self.dropped.get(&key).is_some_and(|at| *at >= last_seen);
                    let went = dropped || self.taken.contains_key(&key);
                    if went && drive.file(hash).is_none() {
                        hold(coding.coding, index);
                    }
                }
            }
        }
        Some(entry.view(roll, held))
    }

    /// Whether a roll can be rebuilt from what lies on `drives`.
    pub fn is_readable<'a>(&self, roll: RollId, drives: impl Iterator<Item = &'a Drive>) -> bool {
        let view = self.view(roll, drives, None, None);
        view.is_some_and(|view| view.codings.iter().any(|c| c.known_anywhere >= u16::from(c.k)))
    }
}
