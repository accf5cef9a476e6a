//! Shards that are made out of others.

use std::collections::BTreeMap;

use safelight_proto::id::{Hash, VolumeId};
use safelight_proto::record::{Coding, Roll};
use safelight_proto::shard::{Geometry, StreamShape};

use super::carry::{Job, Task};
use super::drive::File;
use super::{Observer, World};
use crate::code::unit_for;
use crate::event::{Distance, Event, Made, Remake, Shard};
use crate::place::stage;

impl<O: Observer> World<O> {
    /// The caretaker reads k shards, from here and from others, and takes as long as their lines do.
    pub(super) fn begin_remake(&mut self, machine: usize, what: Remake) {
        let mut at = self.now + 1;
        let mut peers = Vec::new();
        if let Some((_, sources)) = self.sources(machine, &what) {
            for (from, bytes) in sources {
                if from != machine {
                    at = at.max(self.send(from, bytes));
                    peers.push(from);
                }
            }
        }
        self.enter(Job::new(machine, peers, Task::Remake(Box::new(what))), at);
    }

    /// A coding of which enough shards are within reach, and where they are; the nearest first.
    fn sources(&self, machine: usize, what: &Remake) -> Option<(Coding, Vec<(usize, u64)>)> {
        let node = self.node(machine)?;
        let mut near = self.network.of(machine);
        near.retain(|peer| self.talks(machine, *peer) && !self.machines[*peer].lies);
        near.insert(0, machine);
        let view = node.viewpoint(node.id());
        let distance = |peer: &usize| match self.machines[*peer].tender {
            Some(_) => Distance::Bucket,
            None => view.distance(&self.machines[*peer].id),
        };
        near.retain(|peer| what.within.is_none_or(|within| distance(peer) <= within));
        near.sort_by_key(distance);
        let has = |peer: usize, hash: &Hash| {
            let open = self.machines[peer].running().map(|running| &running.open);
            open.is_some_and(|open| {
                open.iter().any(|volume| {
                    self.is_writable(peer, volume)
                        && self.drives.get(volume).is_some_and(|drive| drive.file(hash).is_some())
                })
            })
        };
        let codings = node.manifest().codings(&what.roll);
        codings.into_values().find_map(|coding| {
            let at = |hash: &Hash| near.iter().copied().find(|peer| has(*peer, hash));
            let mut found: Vec<(usize, u64)> =
                coding.shards.iter().filter_map(at).map(|peer| (peer, coding.shard_bytes)).collect();
            found.sort_by_key(|(peer, _)| distance(peer));
            let enough = found.len() >= usize::from(coding.k);
            enough.then(|| (coding.clone(), found.into_iter().take(coding.k.into()).collect()))
        })
    }

    /// The shards are made: of k others, each checked as it is read.
    pub(super) fn remake(&mut self, machine: usize, what: &Remake) -> Result<Made, String> {
        let node = self.node(machine).ok_or("it stopped")?;
        let roll = node.manifest().roll(&what.roll).map(|(roll, _)| roll.clone()).ok_or("an unknown roll")?;
        if O::spoils(self, &roll, what) {
            return Err("what comes of the shards is not what the records say".into());
        }
        let intact = self.gather(machine, what).ok_or("too few shards are within reach")?;
        let known_bytes = self
            .node(machine)
            .and_then(|n| n.manifest().coding(&what.roll, &what.coding))
            .map(|c| c.shard_bytes);
        let (unit, computed) = shape_of(&roll, what);
        let bytes = known_bytes.unwrap_or(computed);
        let hash = |index: u8| {
            let known = what.known.get(usize::from(index)).copied();
            known.unwrap_or_else(|| Hash::of(&[&what.coding.0[..], &[index]].concat()))
        };
        let mut room: BTreeMap<VolumeId, u64> = BTreeMap::new();
        let open = self.machines[machine].running().map(|running| running.open.clone()).unwrap_or_default();
        for volume in open.iter().filter(|volume| self.is_writable(machine, volume)) {
            room.insert(*volume, self.drives.get(volume).map_or(0, |drive| drive.room()));
        }
        room.retain(|volume, _| {
            self.machines[machine].running().is_some_and(|it| !it.node.is_leaving(volume))
        });
        let wanted: Vec<VolumeId> = what.make.iter().map(|(_, volume)| *volume).collect();
        let shard = |index: u8| Shard {
            hash: hash(index),
            bytes,
            roll: what.roll,
            coding: what.coding,
            index,
            staged: false,
        };
        let staged = what.make.iter().zip(stage(&wanted, bytes, room, 0, 0));
        let shards: Vec<_> = staged.filter_map(|((index, _), on)| Some((on?, shard(*index)))).collect();
        if shards.is_empty() && !what.lists_new_shards() {
            return Err("no volume of this node has room for the shards to be made".into());
        }
        // They are read back before they count.
        if !shards.iter().all(|(volume, _)| self.can_read(machine, *volume)) {
            return Err("a drive failed".into());
        }
        let hashes = (0..what.known.len().max(what.layout.len())).map(|index| hash(index as u8));
        if let Some(coding) = what.new_coding(unit, bytes, hashes.collect()) {
            let life = self.machines[machine].life;
            self.book.enter(std::slice::from_ref(&coding));
            self.hear(machine, Event::Say(vec![coding]));
            if self.machines[machine].life != life {
                return Err("it stopped".into());
            }
        }
        for (volume, shard) in &shards {
            let file = File {
                roll: what.roll,
                coding: what.coding,
                index: shard.index,
                bytes,
                intact,
                synced: true,
            };
            self.place(*volume, shard.hash, file);
        }
        Ok(Made { bodies: Vec::from_iter(what.new_layout()), shards })
    }

    /// Reads k shards of some coding; whether what comes of them is right. Bad ones are moved aside where they lie.
    fn gather(&mut self, machine: usize, what: &Remake) -> Option<bool> {
        let codings: Vec<Coding> =
            self.node(machine)?.manifest().codings(&what.roll).into_values().cloned().collect();
        let mut near = self.network.of(machine);
        near.retain(|peer| self.talks(machine, *peer));
        near.insert(0, machine);
        for coding in codings {
            let (mut found, mut intact) = (0, true);
            for hash in &coding.shards {
                if let Some(file) = near.clone().into_iter().find_map(|peer| self.read(peer, hash)) {
                    (found, intact) = (found + 1, intact && file.intact);
                }
                if found == coding.k {
                    return Some(intact);
                }
            }
        }
        None
    }
}

/// Unit and length of a new coding's shards.
fn shape_of(roll: &Roll, what: &Remake) -> (u32, u64) {
    let shape = StreamShape { data_bytes: roll.data_bytes, catalog_bytes: roll.catalog_bytes };
    let unit = if what.unit == 0 { unit_for(shape.sealed_len(), what.k) } else { what.unit };
    (unit, Geometry { shape, k: what.k, unit }.shard_len())
}
