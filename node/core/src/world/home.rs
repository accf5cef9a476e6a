//! A node's home: its database and what it keeps beside it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};

use safelight_proto::id::{Hash, RecordId, VolumeId};
use safelight_proto::record::Record;

use crate::event::{InviteState, Memory, Shard, Write};

/// What the node finds when it starts: all that was committed.
#[derive(Debug, Clone, Default)]
pub struct Home {
    records: BTreeMap<RecordId, Arc<[u8]>>,
    ledger: BTreeMap<VolumeId, BTreeMap<Hash, Shard>>,
    invites: BTreeMap<Hash, InviteState>,
    memory: Memory,
    /// Catalog blobs.
    pub catalogs: BTreeSet<Hash>,
    /// Volumes that belong to the node.
    pub volumes: BTreeSet<VolumeId>,
    /// Writes that were not synced. Empty in a shell that keeps its word.
    pub unsynced: Vec<Write>,
}

/// What the homes of a world have in common: a record that a thousand nodes keep is there once.
#[derive(Debug, Default)]
pub struct SharedRecords {
    records: BTreeMap<RecordId, Weak<[u8]>>,
    /// With so many it is tidied.
    full: usize,
}

impl SharedRecords {
    fn keep(&mut self, id: RecordId, bytes: &Arc<[u8]>) -> Arc<[u8]> {
        if let Some(kept) = self.records.get(&id).and_then(Weak::upgrade).filter(|kept| kept == bytes) {
            return kept;
        }
        if self.records.len() >= self.full {
            // Lets go of what no home has any more.
            self.records.retain(|_, kept| kept.strong_count() > 0);
            self.full = 2 * self.records.len().max(1_024);
        }
        self.records.insert(id, Arc::downgrade(bytes));
        Arc::clone(bytes)
    }
}

impl Home {
    /// A home of a node with these volumes that begins with these records.
    pub fn new(
        volumes: BTreeSet<VolumeId>,
        records: impl IntoIterator<Item = Record>,
        shared_records: &mut SharedRecords,
    ) -> Self {
        let mut home = Self { volumes, ..Self::default() };
        home.take_in(records, shared_records);
        home
    }

    /// Takes in what others have shown, before its node starts for the first time.
    pub fn take_in(&mut self, records: impl IntoIterator<Item = Record>, shared_records: &mut SharedRecords) {
        let records =
            records.into_iter().map(|record| (record.id, shared_records.keep(record.id, &record.bytes)));
        self.records.extend(records);
    }

    /// Makes writes durable.
    pub fn commit(&mut self, writes: &[Write], shared_records: &mut SharedRecords) {
        writes.iter().for_each(|write| self.put(write, shared_records));
    }

    fn put(&mut self, write: &Write, shared_records: &mut SharedRecords) {
        let memory = &mut self.memory;
        match write {
            Write::PutRecord(id, bytes) => drop(self.records.insert(*id, shared_records.keep(*id, bytes))),
            Write::DropRecord(id) => drop(self.records.remove(id)),
            Write::PutShard(volume, shard) => {
                self.ledger.entry(*volume).or_default().insert(shard.hash, *shard);
            }
            Write::DropShard(volume, hash) => {
                if let Some(shards) = self.ledger.get_mut(volume) {
                    shards.remove(hash);
                }
            }
            Write::Running(millis) => memory.running = *millis,
            Write::Dead(roll, since) => set(&mut memory.dead, *roll, *since),
            Write::Sparse(roll, since) => set(&mut memory.sparse, *roll, *since),
            Write::Brake(brake) => memory.brake = *brake,
            Write::Weakened(roll, since) => set(&mut memory.weakened, *roll, *since),
            Write::FormerRule(shoot, rule, ended) => {
                memory.former_rules.insert(*shoot, (*rule, *ended));
            }
            Write::Surplus(volume, hash, since) => set(&mut memory.surplus, (*volume, *hash), *since),
            Write::Promise(volume, hash, until) => set(&mut memory.promised, (*volume, *hash), *until),
            Write::Met(node, since) => drop(memory.met.insert(*node, *since)),
            Write::Heard(node, heard) => drop(memory.heard.insert(*node, *heard)),
            // Only folder watchers read this flag, and they are not simulated.
            Write::Restored => {}
            Write::PutInvite { hash, role, expires, used_by } => {
                let state = InviteState { used_by: *used_by, ..InviteState::new(*role, *expires) };
                self.invites.insert(*hash, state);
            }
        }
    }

    pub fn records(&self) -> impl Iterator<Item = Record> {
        self.chosen_records(|_| true)
    }

    pub(super) fn chosen_records(&self, chosen: impl Fn(&RecordId) -> bool) -> impl Iterator<Item = Record> {
        let records = self.records.iter().filter(move |(id, _)| chosen(id));
        // What this node wrote itself is as it was, or the simulator is wrong.
        records.map(|(_, bytes)| Record::trusted(bytes).expect("a home keeps what was put into it"))
    }

    pub(super) fn record_ids(&self) -> impl Iterator<Item = RecordId> {
        self.records.keys().copied()
    }

    /// The bytes of those of the named records that are here, up to a limit.
    pub fn bytes_of(&self, ids: &[RecordId], most: usize) -> Vec<Vec<u8>> {
        let (mut found, mut length) = (Vec::new(), 0);
        for bytes in ids.iter().filter_map(|id| self.records.get(id)) {
            length += bytes.len();
            if length > most && !found.is_empty() {
                break;
            }
            found.push(bytes.to_vec());
        }
        found
    }

    /// What the ledger says of a volume.
    pub fn shards(&self, volume: &VolumeId) -> Vec<Shard> {
        self.ledger.get(volume).into_iter().flatten().map(|(_, shard)| *shard).collect()
    }

    /// The ledger's row of a shard.
    pub fn row(&self, volume: &VolumeId, hash: &Hash) -> Option<&Shard> {
        self.ledger.get(volume)?.get(hash)
    }

    /// Invites that were given out.
    pub fn invites(&self) -> BTreeMap<Hash, InviteState> {
        self.invites.clone()
    }

    /// What the core remembers.
    pub fn memory(&self) -> Memory {
        self.memory.clone()
    }
}

fn set<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: Option<V>) {
    match value {
        Some(value) => drop(map.insert(key, value)),
        None => drop(map.remove(&key)),
    }
}
