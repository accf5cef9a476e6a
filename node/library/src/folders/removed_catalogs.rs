//! Brings back a catalog that the owner has deleted. Its files open only together, so they come from the snapshot of its last save.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Failure, Step};
use safelight_folders::history::History;
use safelight_folders::tree::{Path, files, is_tombstone, is_within, package, path_of};
use safelight_proto::id::Hash;
use safelight_proto::journal::{Item, Presence};

use super::FolderChoice;
use super::back::{Refilled, go_back};
use crate::checkout::Checkout;
use crate::checkout::account::{CopiedDoc, text};
use crate::checkout::folder::Folder;
use crate::checkout::origins::history_path;
use crate::journal::lineage;
use crate::listing::as_of::AsOf;
use crate::moments;

/// Restores the deleted catalogs at or below `paths`.
pub async fn restore_removed_catalogs(checkout: &Checkout, paths: Vec<Path>) -> Result<Refilled, Failure> {
    let folder = &checkout.mounted.folder;
    let mut refilled = Refilled::default();
    for (catalog, contents) in folder.with(move |folder| removed_catalogs(folder, &paths)).await? {
        match restore(checkout, catalog, contents).await {
            Ok(done) => refilled.append(done),
            Err(failure) => refilled.copied.push(CopiedDoc::failed(failure)),
        }
    }
    Ok(refilled)
}

async fn restore(checkout: &Checkout, catalog: Path, contents: BTreeSet<Hash>) -> Result<Refilled, Failure> {
    let folder = &checkout.mounted.folder;
    let engine = &folder.library.engine;
    moments::written(&folder.library).await;
    let path = catalog.clone();
    let saved_ms = folder.with(move |folder| last_save_ms(folder, &path, &contents)).await?;
    let as_of = AsOf(saved_ms.ok_or_else(|| needs_a_time(&catalog))?);
    let choice = FolderChoice { as_of: Some(as_of), ..FolderChoice::default() };
    let (at, _) = choice.of_own(engine, &folder.path, folder.is_working()).await?;
    let then = at.tree(engine).await?;
    // The snapshots with it may have been thinned out.
    if !then.contains_key(&catalog) {
        return Err(needs_a_time(&catalog));
    }
    go_back(checkout, &at, then, Arc::new(move |path, _| package(path) == Some(&catalog))).await
}

/// The catalogs that are gone, each with the contents of its files. Blocks.
fn removed_catalogs(folder: &Folder, paths: &[Path]) -> Result<BTreeMap<Path, BTreeSet<Hash>>, Failure> {
    let mut removed = BTreeMap::<_, BTreeSet<_>>::new();
    if paths.is_empty() {
        return Ok(removed);
    }
    let is_meant = |catalog: &[u8]| {
        paths.iter().any(|meant| is_within(catalog, meant) || package(meant) == Some(catalog))
    };
    let records = folder.recorded(|key, _| package(path_of(key)).is_some_and(is_meant))?;
    let parts =
        Vec::from_iter(paths.iter().filter(|path| package(path).is_some() && !records.contains_key(*path)));
    // A data folder may also be left over from a catalog that was moved.
    let deleted = records.keys().filter(|key| is_tombstone(key)).map(|key| path_of(key));
    let deleted = BTreeSet::from_iter(
        deleted.filter_map(|path| package(path).filter(|catalog| is_within(path, catalog))),
    );
    for (key, file) in files(&records) {
        let Some(catalog) = package(path_of(key)) else { continue };
        if !records.contains_key(catalog) && deleted.contains(catalog) {
            removed.entry(catalog.to_vec()).or_default().insert(file.hash);
        } else if is_tombstone(key) && parts.iter().any(|part| is_within(path_of(key), part)) {
            // Its editor has worked on without this part, and that work must not be undone unasked.
            return Err(needs_a_time(catalog));
        }
    }
    Ok(removed)
}

/// The time of the last snapshot that added or changed a file of the catalog. Later ones may have only a part of it, if the owner
/// deleted it in several steps. Blocks.
fn last_save_ms(folder: &Folder, catalog: &[u8], contents: &BTreeSet<Hash>) -> Result<Option<u64>, Failure> {
    let store = folder.store();
    let keys = store.keys_with(contents)?;
    let me = folder.library.engine.me;
    let replaced = lineage(store, me);
    let path = history_path(&folder.path);
    let is_own =
        |one: &History| if one.studio == me { one.folder == path } else { replaced.contains(&one.studio) };
    let is_there = |item: &Option<Item>| {
        item.as_ref().and_then(Item::file).is_some_and(|file| file.presence == Presence::There)
    };
    let mut latest = None;
    for history in store.histories(|one| is_own(one) && keys.contains_key(&one.id), usize::MAX)? {
        let parts = keys[&history.id].iter().filter(|(key, _)| package(key) == Some(catalog));
        let saves = parts.flat_map(|(_, past)| past).filter(|(_, item)| is_there(item));
        let moments = BTreeSet::from_iter(saves.map(|(moment, _)| *moment));
        let times = history.moments.iter().filter(|mark| moments.contains(&mark.id)).map(|mark| mark.time_ms);
        latest = latest.max(times.max());
    }
    Ok(latest)
}

fn needs_a_time(catalog: &[u8]) -> Failure {
    Failure::usage(format!(
        "the files of the catalog '{}' can only be restored together. Restore it as it was at an earlier time, \
         with --as-of",
        text(catalog)
    ))
    .next(Step::History)
}
