//! Keeps a restored data folder from bringing back settings that omit work: exclusions and the thinning of versions.
//!
//! The store remembers which of these settings it has written to the library or found there. Any others in this computer's set-ups
//! were made after the backup. Branches of a set-up have no order, so the merge keeps only the omissions that both sides agree on.

use std::collections::BTreeSet;

use safelight_common::Failure;
use safelight_folders::tree::Tree;
use safelight_library::checkout::folder::Folder;
use safelight_library::store::with_store;
use safelight_library::thinning::{self, Chosen, Keep};
use safelight_library::watches::{self, Excluded, WatchSettings};
use safelight_proto::id::{Hash, NodeId};
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use super::copy::{Parts, own_branches};
use crate::app::App;
use crate::withdrawn::change_document;

/// The store's key for the [digests](Omissions::digest) that it knows.
const KEY: &str = "omissions-in-setup";

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Omissions {
    excluded: Vec<Excluded>,
    keep: Option<Keep>,
}

impl Omissions {
    /// Blocks.
    fn in_setup(store: &Store, setup: &Tree) -> Result<Self, StoreError> {
        let parts = Parts::open_only(store, setup, &[watches::KEY, thinning::KEY])?;
        Ok(Self { keep: parts.get(thinning::KEY), ..parts.get(watches::KEY).unwrap_or_default() })
    }

    fn digest(&self) -> String {
        Hash::of(serde_json::json!(self).to_string().as_bytes()).to_string()
    }
}

/// The omissions in this computer's set-ups that the store does not know. If there are none, `current` may be written. Blocks.
pub(super) fn unknown(store: &Store, me: NodeId, current: &Tree) -> Result<Vec<Omissions>, StoreError> {
    let mut recorded = Vec::new();
    for setup in own_branches(store, me)? {
        recorded.push(Omissions::in_setup(store, &setup)?);
    }
    let current = Omissions::in_setup(store, current)?.digest();
    let all: BTreeSet<String> = recorded.iter().map(Omissions::digest).chain([current.clone()]).collect();
    let known: BTreeSet<String> = store.document(KEY);
    // The first comparison has nothing to go by, and earlier versions did not record all of these settings.
    recorded.retain(|one| !known.is_empty() && !known.contains(&one.digest()) && one.digest() != current);
    if recorded.is_empty() {
        change_document(store, KEY, |known| *known = all)?;
    }
    Ok(recorded)
}

/// Stops omitting whatever `other` does not omit.
pub(super) async fn merge(app: &App, other: Omissions) -> Result<(), Failure> {
    let mut has_widened = false;
    WatchSettings::change(&app.library.watches, &app.engine.store, |settings| {
        let merged = widest(&settings.excluded, &other.excluded);
        has_widened = merged != settings.excluded;
        settings.excluded = merged;
        Ok(())
    })
    .await?;
    if has_widened {
        tracing::warn!(
            "the data folder was restored, and the exclusions that were removed since are removed again"
        );
        for folder in Folder::all(&app.library) {
            app.library.backlog.add_unscanned(&folder.path);
            folder.expect_more().await?;
            folder.shared.rescan();
        }
    }
    with_store(&app.engine, move |store| {
        let chosen = Chosen::of(store);
        if chosen.keep.is_some() && chosen.keep != other.keep {
            tracing::warn!(
                "the data folder was restored, and thinning is off because its policy has changed since"
            );
            store.keep_document(thinning::KEY, &Chosen { keep: None, ..chosen })?;
        }
        change_document(store, KEY, |known: &mut BTreeSet<String>| _ = known.insert(other.digest()))
    })
    .await
}

/// Patterns that leave out only what both lists leave out. The last match wins, so those that ask for files go last.
fn widest(own: &[Excluded], other: &[Excluded]) -> Vec<Excluded> {
    if own == other {
        return own.to_vec();
    }
    let includes = |one: &&Excluded| one.pattern.starts_with('!');
    let shared = own.iter().filter(|one| !includes(one) && other.contains(one));
    let new = other.iter().filter(|one| !own.contains(one));
    shared.chain(own.iter().chain(new).filter(includes)).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(patterns: &[&str]) -> Vec<Excluded> {
        patterns.iter().map(|pattern| Excluded { pattern: (*pattern).into(), folder: None }).collect()
    }

    #[test]
    fn a_merge_keeps_shared_exclusions_and_every_inclusion() {
        let own = list(&["!keep.tif", "*.tif", "Exports"]);
        let other = list(&["*.tif", "Private", "!*.lrdata", "!keep.tif"]);
        assert_eq!(widest(&own, &other), list(&["*.tif", "!keep.tif", "!*.lrdata"]));
        assert_eq!(widest(&own, &own), own);
    }
}
