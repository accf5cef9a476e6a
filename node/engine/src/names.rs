//! New names of shoots and sizes of files, which records do not tell.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use safelight_common::Signal;
use safelight_core::manifest::Manifest;
use safelight_core::node::Node;
pub use safelight_folders::names::normal_name;
use safelight_proto::id::{Hash, RollId, ShootId};
use safelight_proto::journal::{Item, is_journal};
use safelight_proto::record::Roll;
use safelight_proto::shard::padded;
use serde::{Deserialize, Serialize};

#[derive(Debug, Default)]
pub struct Names {
    /// What the journal says, which goes before what rolls say.
    renamed: Mutex<BTreeMap<ShootId, Renamed>>,
    renames: Signal,
    /// Bytes of the files that a roll does not show, with the mark of what it shows.
    hidden: Mutex<BTreeMap<RollId, (Hash, u64)>>,
    /// Bytes of all files of a catalog, by its hash.
    sizes: Mutex<BTreeMap<Hash, u64>>,
}

/// A shoot's name as the journal has it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Renamed {
    /// Of two studios' names the later one counts.
    pub at_ms: u64,
    pub name: String,
    /// Its names before, the oldest first.
    pub former: Vec<String>,
}

impl Renamed {
    /// Reads an item of the journal's history of names.
    pub fn read(key: &[u8], item: &Item) -> Option<(ShootId, Self)> {
        let Item::Value(json) = item else { return None };
        Some((ShootId::from_slice(key).ok()?, serde_json::from_slice(json).ok()?))
    }
}

impl Names {
    /// Notes new names, and gives those that are news.
    pub fn rename(&self, mut names: Vec<(ShootId, Renamed)>) -> Vec<(ShootId, Renamed)> {
        let mut known = self.renamed.lock();
        names.sort();
        names.retain(|(shoot, new)| known.get(shoot).is_none_or(|old| old < new));
        known.extend(names.iter().cloned());
        if !names.is_empty() {
            self.renames.raise();
        }
        names
    }

    pub fn renamed(&self, shoot: ShootId) -> Option<Renamed> {
        self.renamed.lock().get(&shoot).cloned()
    }

    /// Grows with every new name. Added to the manifest's version, it tells whether a shoot may have changed.
    pub fn version(&self) -> u64 {
        self.renames.count()
    }

    /// Raised when shoots were renamed.
    pub fn changed(&self) -> &Signal {
        &self.renames
    }

    /// No name is known yet, and of these catalogs the bytes of all files.
    pub fn new(sizes: BTreeMap<Hash, u64>) -> Self {
        Self { sizes: Mutex::new(sizes), ..Self::default() }
    }

    /// Bytes of the files of `roll`: exact where its catalog was read, else as everybody is told.
    pub fn bytes(&self, roll: &Roll) -> u64 {
        self.size(roll).unwrap_or(roll.bytes)
    }

    /// Whether these are exact. What earlier versions recorded is.
    pub fn is_exact(&self, roll: &Roll) -> bool {
        roll.bytes == 0 || roll.bytes != padded(roll.bytes) || self.size(roll).is_some()
    }

    fn size(&self, roll: &Roll) -> Option<u64> {
        self.sizes.lock().get(&roll.catalog_hash).copied()
    }

    /// Notes how many bytes all files of a catalog have.
    pub fn measured(&self, catalog: Hash, bytes: u64) {
        self.sizes.lock().insert(catalog, bytes);
    }

    /// The name of the shoot that `roll` belongs to, where this node can read it.
    pub fn of(&self, node: &Node, roll: &Roll) -> Option<String> {
        self.with_name(node, roll, str::to_owned)
    }

    /// The rolls of the shoot of this name, deleted ones too, by id. It looks at no others.
    pub fn rolls<'a>(&self, node: &'a Node, name: &str) -> Vec<&'a Roll> {
        let (name, mut ids) = (normal_name(name), node.rolls_saying(name));
        for (shoot, _) in self.renamed.lock().iter().filter(|(_, new)| new.name == name) {
            ids.extend(node.manifest().rolls_of(*shoot).map(|roll| roll.roll));
        }
        let rolls = ids.iter().filter_map(|id| Some(node.manifest().roll(id)?.0));
        rolls.filter(|roll| self.is_named(node, roll, &name)).collect()
    }

    /// Whether `roll` belongs to the shoot of this [normal name](normal_name).
    pub fn is_named(&self, node: &Node, roll: &Roll, name: &str) -> bool {
        // Few names need to be made normal first.
        let is_normal = |own: &str| own.is_ascii() && own.trim().len() == own.len();
        self.with_name(node, roll, |own| own == name || !is_normal(own) && normal_name(own) == name)
            == Some(true)
    }

    fn with_name<T>(&self, node: &Node, roll: &Roll, read: impl FnOnce(&str) -> T) -> Option<T> {
        if is_journal(roll.shoot) || !node.can_read() {
            return None;
        }
        let renamed = self.renamed.lock();
        renamed
            .get(&roll.shoot)
            .map(|new| new.name.as_str())
            .or_else(|| node.shoot_name(&roll.roll))
            .map(read)
    }

    /// Bytes of the files that `roll` does not show, as far as its catalog was read.
    pub fn hidden_bytes(&self, roll: &RollId, mark: Option<&Hash>) -> u64 {
        let hidden = self.hidden.lock();
        hidden.get(roll).filter(|(of, _)| Some(of) == mark).map_or(0, |(_, bytes)| *bytes)
    }

    /// The rolls that show some of their files and not all, and whose catalogs were not read for it.
    pub fn unread(&self, manifest: &Manifest) -> BTreeMap<RollId, Hash> {
        let mut partly = manifest.partly_hidden();
        let mut hidden = self.hidden.lock();
        hidden.retain(|roll, (mark, _)| partly.get(roll) == Some(mark));
        partly.retain(|roll, _| !hidden.contains_key(roll));
        partly
    }

    /// Notes how much `roll` does not show.
    pub fn read(&self, roll: RollId, mark: Hash, bytes: u64) {
        self.hidden.lock().insert(roll, (mark, bytes));
    }
}
