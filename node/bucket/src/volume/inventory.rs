//! Every version of our objects, and what this node makes of it. No I/O.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::names::Name;
use crate::s3::{Listed, NO_VERSION};

/// By then a probe is over, and so is its lock.
const PROBE_LIFE_MS: u64 = 300_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Role {
    /// Only a listing knows of it. It is left alone.
    Found,
    /// The one version that is read and locked.
    Kept,
    /// It was read wrong: in this block, where that is known.
    Damaged(Option<u64>),
    /// It is deleted after this time, and after its lock.
    Released(u64),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Version {
    pub id: String,
    pub bytes: u64,
    pub role: Role,
    /// Milliseconds since 1970; zero if no lock is known.
    pub locked_until: u64,
    /// As the first listing gave it.
    pub etag: Option<String>,
    /// Of a batch: the first 8 bytes of the id of each record in it. A vault cannot open what it sealed.
    pub records: Vec<u64>,
    /// Of a found batch or shard: it has nothing more to tell the library.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_settled: bool,
    /// Its deletion was refused when its lock was long over.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_undeletable: bool,
    /// It was written after the last listing began.
    #[serde(skip)]
    pub is_new: bool,
}

impl Version {
    pub(super) fn kept(id: String, bytes: u64, locked_until: u64) -> Self {
        Self {
            id,
            bytes,
            role: Role::Kept,
            locked_until,
            etag: None,
            records: Vec::new(),
            is_settled: false,
            is_undeletable: false,
            is_new: true,
        }
    }

    pub(super) fn listed(&self, name: Name) -> Listed {
        Listed { key: name.to_string(), version: self.id.clone(), bytes: self.bytes, ..Listed::default() }
    }

    /// What a listing makes of the `known` version with the same id.
    fn after(name: Name, listed: &Listed, known: Option<&Self>) -> Self {
        let etag = Some(listed.etag.clone());
        let was_overwritten = |known: &Self| {
            known.bytes != listed.bytes
                || known.id == NO_VERSION && known.etag.is_some() && known.etag != etag
        };
        let role = match (known, name) {
            (Some(known), _) if known.is_new => return known.clone(),
            (Some(known), _) if !was_overwritten(known) => return Self { etag, ..known.clone() },
            (Some(_), _) => Role::Damaged(None),
            // Deleting a delete marker shows the object again, to rclone too.
            _ if listed.is_delete_marker => Role::Released(0),
            (_, Name::Probe(_)) => Role::Released(listed.written + PROBE_LIFE_MS),
            _ => Role::Found,
        };
        Self { role, etag, is_new: false, ..Self::kept(listed.version.clone(), listed.bytes, 0) }
    }

    pub(super) fn may_be_deleted(&self, now: u64) -> bool {
        matches!(self.role, Role::Released(after) if after.max(self.locked_until) < now)
    }
}

#[derive(Default)]
pub(super) struct Inventory {
    /// The oldest version first.
    objects: BTreeMap<Name, Vec<Version>>,
    unsaved: BTreeSet<Name>,
    pub changes: u64,
}

impl Inventory {
    /// A row that cannot be read is found again by the first listing.
    pub(super) fn from_rows(rows: Vec<(String, Vec<u8>)>) -> Self {
        let objects =
            rows.iter().filter_map(|(key, row)| Some((Name::parse(key)?, serde_json::from_slice(row).ok()?)));
        Self { objects: objects.collect(), ..Self::default() }
    }

    pub(super) fn take_changed_rows(&mut self) -> Vec<(String, Option<Vec<u8>>)> {
        let row = |name: Name| {
            (
                name.to_string(),
                self.objects.get(&name).map(|versions| serde_json::to_vec(versions).expect("plain JSON")),
            )
        };
        std::mem::take(&mut self.unsaved).into_iter().map(row).collect()
    }

    pub(super) fn mark_changed(&mut self, names: impl Iterator<Item = Name>) {
        self.unsaved.extend(names);
    }

    pub(super) fn all(&self) -> impl Iterator<Item = (Name, &Version)> {
        self.objects.iter().flat_map(|(name, versions)| versions.iter().map(|version| (*name, version)))
    }

    pub(super) fn all_kept(&self) -> impl Iterator<Item = (Name, &Version)> {
        self.all().filter(|(_, version)| version.role == Role::Kept)
    }

    pub(super) fn versions(&self, name: Name) -> &[Version] {
        self.objects.get(&name).map_or(&[], Vec::as_slice)
    }

    pub(super) fn kept(&self, name: Name) -> Option<&Version> {
        self.versions(name).iter().find(|version| version.role == Role::Kept)
    }

    fn edit(&mut self, name: Name, change: impl FnOnce(&mut Vec<Version>)) {
        let versions = self.objects.entry(name).or_default();
        change(versions);
        if versions.is_empty() {
            self.objects.remove(&name);
        }
        self.unsaved.insert(name);
        self.changes += 1;
    }

    pub(super) fn change(&mut self, name: Name, id: &str, change: impl FnMut(&mut Version)) {
        self.edit(name, |versions| versions.iter_mut().filter(|version| version.id == id).for_each(change));
    }

    /// Makes `version` the one that is kept. Those that it replaces may go.
    pub(super) fn keep(&mut self, name: Name, version: Version) {
        self.edit(name, |versions| {
            versions.retain(|other| other.id != version.id);
            let replaced =
                versions.iter_mut().filter(|other| matches!(other.role, Role::Kept | Role::Damaged(_)));
            replaced.for_each(|other| other.role = Role::Released(0));
            versions.push(Version { role: Role::Kept, ..version });
        });
    }

    pub(super) fn release(&mut self, name: Name, after: u64) {
        self.edit(name, |versions| {
            versions.iter_mut().for_each(|version| version.role = Role::Released(after))
        });
    }

    pub(super) fn forget(&mut self, name: Name, id: &str) {
        self.edit(name, |versions| versions.retain(|version| version.id != id));
    }

    pub(super) fn begin_listing(&mut self) {
        self.changes += 1;
        self.objects.values_mut().flatten().for_each(|version| version.is_new = false);
    }

    /// Takes a listing for the truth about the objects that it `covers`, but for what was written since it began.
    pub(super) fn reconcile(&mut self, listed: &[Listed], covers: impl Fn(Name) -> bool) {
        let mut after: BTreeMap<Name, Vec<Version>> =
            self.objects.keys().filter(|name| covers(**name)).map(|name| (*name, Vec::new())).collect();
        let mut known: BTreeMap<(Name, &str), &Version> = self
            .all()
            .filter(|(name, _)| covers(*name))
            .map(|(name, version)| ((name, &*version.id), version))
            .collect();
        for (name, object) in listed.iter().filter_map(|object| Some((Name::parse(&object.key)?, object))) {
            after.entry(name).or_default().push(Version::after(
                name,
                object,
                known.remove(&(name, &*object.version)),
            ));
        }
        for ((name, _), version) in known.into_iter().filter(|(_, version)| version.is_new) {
            after.entry(name).or_default().push(version.clone());
        }
        for (name, versions) in after {
            if self.versions(name) != versions {
                self.edit(name, |old| *old = versions);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAME: Name = Name::Marker;

    fn list(inventory: &mut Inventory, versions: &[(&str, &str)]) -> Vec<Role> {
        let listed = |(id, etag): &(&str, &str)| Listed {
            etag: etag.to_string(),
            ..Version::kept(id.to_string(), 5, 0).listed(NAME)
        };
        inventory.reconcile(&versions.iter().map(listed).collect::<Vec<_>>(), |_| true);
        inventory.begin_listing();
        inventory.versions(NAME).iter().map(|version| version.role).collect()
    }

    #[test]
    fn only_a_listing_that_began_later_can_miss_an_object() {
        let mut inventory = Inventory::default();
        inventory.keep(NAME, Version::kept("ours".into(), 5, 0));
        assert_eq!(list(&mut inventory, &[]), [Role::Kept]);
        assert_eq!(list(&mut inventory, &[("ours", "a"), ("junk", "b")]), [Role::Kept, Role::Found]);
        assert_eq!(list(&mut inventory, &[("junk", "b")]), [Role::Found]);
    }

    #[test]
    fn without_versions_another_etag_is_damage() {
        let mut inventory = Inventory::default();
        inventory.keep(NAME, Version::kept(NO_VERSION.into(), 5, 0));
        inventory.begin_listing();
        assert_eq!(list(&mut inventory, &[(NO_VERSION, "a")]), [Role::Kept]);
        assert_eq!(list(&mut inventory, &[(NO_VERSION, "b")]), [Role::Damaged(None)]);
    }
}
