//! The manifest: the set of valid records, and what it says.
//!
//! Merge laws. For each [`Key`] the record of highest rank (time, author, id) among the *valid* ones stands. What is
//! valid follows from the membership records and adoptions of the set alone, in layers of which none looks at a later
//! one: what the authority says of members; which adoptions count; what delegates say of vaults; all else. But for what
//! the authority says, the author is part of the key, so that a record only ever gives way to one of its author's own,
//! and with an author all of its words go at once, except those that were adopted; and an adoption carries what it
//! adopts. So the outcome depends on the set and on nothing else: merging is commutative, associative and idempotent,
//! whatever the order of arrival (property-tested in `tests.rs`).
//!
//! What is not valid and may be so later is kept: what stood before it fell with [`Manifest::settle`] in its place, what
//! never stood in a waiting room with bounds. What a node said that was removed for good is let go.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use safelight_proto::id::{LibraryId, NodeId, RecordId, RollId};
use safelight_proto::record::{Body, Hlc, Key, Record};

use crate::members::{Members, Permission};
use crate::sync::Ids;
use entries::Entries;
use index::Index;

mod archived;
mod change;
mod codings;
mod concurrent;
mod cut_off;
mod drill;
mod entries;
mod erased;
mod files;
mod firsthand;
mod index;
mod joins;
mod legacy;
mod lineage;
mod places;
mod sites;
mod trash;
mod view;

pub use change::{Change, Merged};
pub(crate) use codings::{completes, is_same_roll};
pub use drill::*;
pub use erased::receipt;
pub use lineage::*;
pub use trash::*;
pub use view::*;

/// Most bytes of records that wait for their author's admission. Those beyond are dropped; reconciliation brings them
/// again.
pub const WAITING_BYTES: usize = 16 * 1024 * 1024;

/// The value of `VolumeInfo::absent` for a volume that was given up or has died. It is so long ago that no node trusts the volume,
/// and no real clock produces it.
pub(crate) const GIVEN_UP: u64 = 1;

/// A record as the core keeps it: without its bytes, which the store has, but for kinds that may have to be adopted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    pub id: RecordId,
    /// When it was said.
    pub hlc: Hlc,
    pub author: NodeId,
    pub body: Body,
    /// The very bytes; nothing for what is never adopted.
    pub bytes: Option<Arc<[u8]>>,
}

impl Entry {
    /// `record`, in the form in which it is kept.
    fn of(record: &Record) -> Box<Self> {
        let Record { id, hlc, author, body, bytes } = record;
        let bytes = body.is_adoptable().then(|| Arc::clone(bytes));
        Box::new(Self { id: *id, hlc: *hlc, author: *author, body: body.clone(), bytes })
    }

    /// The record, of a kind that can be adopted.
    pub fn adoptable(&self) -> Option<Record> {
        let Self { id, hlc, author, body, bytes } = self;
        let bytes = Arc::clone(bytes.as_ref()?);
        Some(Record { id: *id, hlc: *hlc, author: *author, body: body.clone(), bytes })
    }

    fn rank(&self) -> (Hlc, NodeId, RecordId) {
        (self.hlc, self.author, self.id)
    }
}

#[derive(Debug, Clone)]
pub struct Manifest {
    members: Members,
    entries: Entries,
    ids: Ids,
    index: Index,
    /// Records that stood, and may again: their author is no member as things are, but can be one.
    resting: Entries,
    waiting: BTreeMap<RecordId, Record>,
    waiting_bytes: usize,
    /// Vaults whose admission by a removed studio was seen since the start, with their sites. See [`Self::cut_off`].
    void_admissions: BTreeMap<NodeId, String>,
    lineages: Lineages,
    tombstones: erased::Tombstones,
    version: u64,
}

impl Manifest {
    /// An empty manifest of `library`.
    pub fn new(library: LibraryId) -> Self {
        Self {
            members: Members::new(library),
            entries: Entries::default(),
            ids: Ids::default(),
            index: Index::default(),
            resting: Entries::default(),
            waiting: BTreeMap::new(),
            waiting_bytes: 0,
            void_admissions: BTreeMap::new(),
            lineages: Lineages::default(),
            tombstones: Default::default(),
            version: 0,
        }
    }

    pub fn library(&self) -> LibraryId {
        self.members.library()
    }

    /// The library's members.
    pub fn members(&self) -> &Members {
        &self.members
    }

    /// Takes in what a store kept, in an order in which nothing has to be judged twice.
    pub fn load(&mut self, records: impl IntoIterator<Item = Record>) {
        let mut layers: [Vec<Record>; 5] = Default::default();
        for record in records {
            let membership = record.body.is_membership();
            let layer = match &record.body {
                _ if membership && self.members.is_authority(&record.author) => 0,
                Body::Adopt(_) => 1,
                _ if membership => 2,
                // Last, so that no roll has to be looked up in all of them.
                Body::Tombstone(_) => 4,
                _ => 3,
            };
            layers[layer].push(record);
        }
        for layer in layers {
            let mut bears = false;
            for record in layer {
                bears |= record.body.is_membership();
                let adopted = adopted_by(&record);
                bears |= !adopted.is_empty();
                for record in [record].into_iter().chain(adopted) {
                    self.merge_one(record, &mut Change::default());
                }
            }
            if bears {
                self.settle(&mut Change::default());
            }
        }
        self.trace();
        // What does not stand now did so once: a store keeps nothing else.
        self.waiting_bytes = 0;
        for record in std::mem::take(&mut self.waiting).into_values() {
            let (key, entry) = (record.key(), Entry::of(&record));
            if self.resting.get(&key).is_none_or(|resting| resting.rank() < entry.rank()) {
                self.resting.insert(key, entry);
            }
        }
    }

    /// Takes in one record. Everything that changed, by it or because of what it made of others, is added to `change`.
    pub fn merge(&mut self, record: Record, change: &mut Change) -> Merged {
        let membership = record.body.is_membership();
        let adopted = adopted_by(&record);
        let merged = self.merge_one(record, change);
        if merged == Merged::New && membership {
            self.settle(change);
        }
        // Whatever an adoption is worth: what it carries is there now, as if it had come by itself.
        for record in adopted {
            self.merge(record, change);
        }
        self.trace();
        merged
    }

    fn merge_one(&mut self, record: Record, change: &mut Change) -> Merged {
        let key = record.key();
        if let Some(standing) = self.entries.get(&key) {
            if standing.id == record.id {
                return Merged::Known;
            }
            if standing.rank() > record.rank() {
                return Merged::Stale;
            }
        }
        match self.members.may(&record.id, &record.author, &record.body) {
            Permission::Yes => {}
            Permission::No(reason) => return Merged::Refused(reason),
            Permission::Void => {
                self.note_void(&record.body);
                return Merged::Void;
            }
            Permission::Unknown => {
                let rests = self.resting.get(&key).is_some_and(|resting| resting.id == record.id);
                let fits = self.waiting_bytes + record.bytes.len() <= WAITING_BYTES;
                if fits && !rests && !self.waiting.contains_key(&record.id) {
                    self.waiting_bytes += record.bytes.len();
                    self.waiting.insert(record.id, record);
                }
                return Merged::Waiting;
            }
        }
        self.stand(key, Entry::of(&record), change);
        change.members |= self.members.learn(&record);
        change.added.push(record);
        Merged::New
    }

    /// Puts a valid record in its place. It outranks what stands there.
    fn stand(&mut self, key: Key, entry: Box<Entry>, change: &mut Change) {
        self.version += 1;
        self.ids.insert((entry.hlc, entry.id));
        // It rests no more, should it have done so.
        if self.resting.get(&key).is_some_and(|resting| resting.id == entry.id) {
            self.resting.remove(&key);
        }
        change.fallen.retain(|fallen| fallen.id != entry.id);
        change.superseded.retain(|gone| *gone != entry.id);
        self.lineages.note(&key, &entry.body);
        let old = self.entries.insert(key.clone(), entry);
        self.note(&key, old.as_deref());
        if let Some(old) = old {
            self.ids.remove(&(old.hlc, old.id));
            self.members.forget(&old.id, &old.author, &old.body);
            change.drop(&old);
        }
    }

    /// After a change of who belongs to the library: lets go of what stands no more, and takes in what stands now. What
    /// that changes about members is looked at again; there are few layers, so that it ends.
    fn settle(&mut self, change: &mut Change) {
        self.lineages.note_all();
        loop {
            let mut again = false;
            for (key, permission) in self.misplaced(&self.entries, |permission| permission != Permission::Yes)
            {
                again |= self.fall(key, permission, change);
            }
            for (key, _) in self.misplaced(&self.resting, |permission| permission != Permission::Unknown) {
                again |= self.rise(key, change);
            }
            self.waiting_bytes = 0;
            for waiting in std::mem::take(&mut self.waiting).into_values() {
                let bears = waiting.body.is_membership() || matches!(waiting.body, Body::Adopt(_));
                again |= self.merge_one(waiting, change) == Merged::New && bears;
            }
            for adopted in self.adopted() {
                let bears = adopted.body.is_membership();
                again |= self.merge_one(adopted, change) == Merged::New && bears;
            }
            if !again {
                break;
            }
        }
    }

    fn misplaced(&self, entries: &Entries, is: impl Fn(Permission) -> bool) -> Vec<(Key, Permission)> {
        let judged = entries.iter().map(|(key, entry)| (key, self.permission(entry)));
        judged.filter(|(_, permission)| is(*permission)).map(|(key, p)| (key.clone(), p)).collect()
    }

    fn permission(&self, entry: &Entry) -> Permission {
        self.members.may(&entry.id, &entry.author, &entry.body)
    }

    /// A record stands no more. Whether that bears on others.
    fn fall(&mut self, key: Key, permission: Permission, change: &mut Change) -> bool {
        let Some(entry) = self.entries.remove(&key) else { return false };
        self.note(&key, Some(&entry));
        self.lineages.note(&key, &entry.body);
        self.version += 1;
        self.ids.remove(&(entry.hlc, entry.id));
        if self.members.get(&entry.author).is_none() {
            change.fallen.push((*entry).clone());
        }
        let bears = self.members.forget(&entry.id, &entry.author, &entry.body);
        if permission == Permission::Unknown {
            // Of one author's words on one matter the last will stand, should the author be let in again.
            match self.resting.get(&key) {
                Some(resting) if resting.rank() > entry.rank() => change.drop(&entry),
                _ => {
                    if let Some(old) = self.resting.insert(key, entry) {
                        change.drop(&old);
                    }
                }
            }
        } else {
            self.note_void(&entry.body);
            change.drop(&entry);
        }
        change.members |= bears;
        bears
    }

    /// A record that rested stands again, or is let go. Whether that bears on others.
    fn rise(&mut self, key: Key, change: &mut Change) -> bool {
        let Some(entry) = self.resting.remove(&key) else { return false };
        let outranked = self.entries.get(&key).is_some_and(|standing| standing.rank() >= entry.rank());
        if outranked || self.permission(&entry) != Permission::Yes {
            change.drop(&entry);
            return false;
        }
        let record = entry.adoptable();
        self.stand(key, entry, change);
        let bears = record.is_some_and(|record| self.members.learn(&record));
        change.members |= bears;
        bears
    }

    /// The standing record of `key`.
    pub fn get(&self, key: &Key) -> Option<&Entry> {
        self.entries.get(key)
    }

    /// The standing records of a range of keys, in order; not of several rolls.
    pub fn range(&self, keys: RangeInclusive<Key>) -> impl Iterator<Item = (&Key, &Entry)> {
        self.entries.range(keys)
    }

    /// All standing records: those of rolls, roll by roll, then the others.
    pub fn entries(&self) -> impl Iterator<Item = (&Key, &Entry)> {
        self.entries.iter()
    }

    /// The standing records of a roll whose keys are `chosen`, in order.
    fn of_roll(&self, roll: &RollId, chosen: impl Fn(&Key) -> bool) -> impl Iterator<Item = &Entry> {
        let chosen = move |(key, _): &&(Key, Box<Entry>)| chosen(key);
        self.entries.of_roll(roll).iter().filter(chosen).map(|(_, entry)| entry.as_ref())
    }

    /// The set that reconciliation compares: all standing records by time and id.
    pub fn ids(&self) -> &Ids {
        &self.ids
    }

    /// Grows with every change; equal numbers of one manifest mean equal sets.
    pub fn version(&self) -> u64 {
        self.version
    }

    /// Like [`Self::version`], but counts only changes that bear on the set of volumes.
    pub fn volumes_version(&self) -> u64 {
        self.index.volumes_version
    }
}

/// What an adoption carries.
fn adopted_by(record: &Record) -> Vec<Record> {
    match &record.body {
        Body::Adopt(adopt) => adopt.records.clone(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests;
