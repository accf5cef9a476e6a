//! Shoots of one name. Nodes that met a name apart gave it several ids; for people it is one shoot, with one rule.
//!
//! Only studios can read names. So a studio says the rule of a shoot also for an id that comes later, and vaults need not know
//! why.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, RollId, ShootId};
use unicode_normalization::UnicodeNormalization;

/// The names of shoots as far as this node can read them, each opened once.
#[derive(Debug, Default)]
pub(crate) struct Names {
    /// What each roll says. Opening one costs a key exchange.
    pub(crate) said: BTreeMap<RollId, Option<Box<str>>>,
    /// The same rolls, by the hashes of their normal names.
    by_name: BTreeSet<(Hash, RollId)>,
    of: BTreeMap<ShootId, Option<String>>,
    ids: BTreeMap<String, BTreeSet<ShootId>>,
}

fn key(name: &str) -> Hash {
    Hash::of(name.trim().nfc().collect::<String>().as_bytes())
}

impl Names {
    pub(crate) fn hear(&mut self, roll: RollId, name: Option<Box<str>>) {
        self.by_name.extend(name.as_deref().map(|name| (key(name), roll)));
        self.said.insert(roll, name);
    }

    pub(crate) fn forget(&mut self, roll: RollId) {
        if let Some(Some(name)) = self.said.remove(&roll) {
            self.by_name.remove(&(key(&name), roll));
        }
    }

    pub(crate) fn rolls_saying(&self, name: &str) -> BTreeSet<RollId> {
        self.by_name
            .range((key(name), RollId([0; 32]))..=(key(name), RollId([0xff; 32])))
            .map(|(_, roll)| *roll)
            .collect()
    }

    pub(crate) fn knows(&self, shoot: &ShootId) -> bool {
        self.of.contains_key(shoot)
    }

    /// All known ids of the shoot that `shoot` is an id of.
    pub(crate) fn aliases(&self, shoot: ShootId) -> BTreeSet<ShootId> {
        let ids = self.of.get(&shoot).and_then(Option::as_ref).and_then(|name| self.ids.get(name));
        ids.cloned().unwrap_or_else(|| [shoot].into())
    }

    /// `name` is `None` if it could not be decrypted.
    pub(crate) fn insert(&mut self, shoot: ShootId, name: Option<String>) {
        if let Some(Some(before)) = self.of.insert(shoot, name.clone()) {
            self.ids.entry(before).or_default().remove(&shoot);
        }
        if let Some(name) = name {
            self.ids.entry(name).or_default().insert(shoot);
        }
    }
}
