//! Takes files out of a folder that are, byte for byte, what the library rebuilds from its pieces now.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use safelight_common::Failure;
use safelight_folders::checkout::Refusal;
use safelight_folders::tree::{bare, files, package, parent};
use safelight_folders::wanted::take_out;
use safelight_platform::fs::tags;
use safelight_platform::path::portable;
use safelight_proto::id::Hash;
use safelight_proto::journal::{Item, Presence};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::back::Chosen;
use crate::checkout::account::text;
use crate::checkout::folder::Folder;
use crate::checkout::writer::CHANGED;
use crate::checkout::{Checkout, Manner};
use crate::sqlite::is_database;

/// What freeing space has removed from the working folder, or would.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FreedDoc {
    /// Files removed.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Files that stay, each with the reason.
    pub kept: Vec<String>,
    /// How many of those could not be rebuilt from their pieces.
    #[serde(default)]
    pub not_rebuilt: u64,
    /// How many of those the drive did not let go.
    #[serde(default)]
    pub failed: u64,
    /// Nothing was removed.
    pub dry_run: bool,
}

/// They keep their paths, and come back to them.
pub async fn free(checkout: &Checkout, chosen: Chosen) -> Result<FreedDoc, Failure> {
    let (folder, drive) = (&checkout.mounted.folder, checkout.mounted.drive.clone());
    let (going, kept) = folder
        .with(move |folder| {
            let (mut going, mut kept) = (folder.recorded(|path, item| chosen(path, item))?, Vec::new());
            going.retain(|path, item| {
                let Some(file) = item.file().filter(|file| file.presence == Presence::There) else {
                    return false;
                };
                let why = if package(path).is_some() || is_database(&drive.at(path)) {
                    "it is a catalog, which its program needs"
                } else if tags::read(&drive.at(path)) != (file.tags.clone(), true)
                    && tags::read(&drive.at(path)) != (Vec::new(), true)
                {
                    "the library does not have all its tags"
                } else {
                    return true;
                };
                kept.push(format!("{}: {why}", text(path)));
                false
            });
            Ok((going, kept))
        })
        .await?;
    let within: BTreeSet<_> = files(&going).map(|(path, _)| parent(path).to_vec()).collect();
    let done = checkout
        .run(
            Some(within),
            Box::new(move |scan, _, _| take_out(scan, &|path, item| going.get(path) == Some(item))),
        )
        .await?;
    if checkout.manner != Manner::Rehearsal {
        let removed = done
            .steps()
            .filter_map(|(path, step)| Some((checkout.mounted.drive.at(path), step.discarded()?.hash)));
        let removed = Vec::from_iter(removed);
        folder.with(move |folder| record_in_nested_folders(folder, &removed)).await?;
    }
    let mut freed = FreedDoc { kept, dry_run: checkout.manner == Manner::Rehearsal, ..FreedDoc::default() };
    for file in done.steps().filter_map(|(_, step)| step.discarded()) {
        (freed.files, freed.bytes) = (freed.files + 1, freed.bytes + file.bytes);
    }
    for (path, why) in &done.troubles {
        let refusal = done.plan.refused.get(path);
        freed.failed += u64::from(refusal.is_none() && why.as_str() != CHANGED);
        freed.not_rebuilt += u64::from(refusal == Some(&Refusal::OnlyCopy));
        freed.kept.push(format!(
            "{}: {}",
            text(path),
            if refusal == Some(&Refusal::Taken) { CHANGED } else { why.as_str() }
        ));
    }
    Ok(freed)
}

/// Marks the `removed` files as freed in the protected folders that contain `folder` or lie in it, which would otherwise miss them. Blocks.
fn record_in_nested_folders(folder: &Folder, removed: &[(PathBuf, Hash)]) -> Result<(), Failure> {
    for other in Folder::all(&folder.library).iter().filter(|other| other.id != folder.id && other.is_here())
    {
        let top = other.last_top();
        let inside = removed
            .iter()
            .filter_map(|(path, hash)| Some((portable(path.strip_prefix(&top).ok()?).into_owned(), *hash)));
        let inside = BTreeMap::from_iter(inside);
        if inside.is_empty() {
            continue;
        }
        let _alone = other.lock();
        let records = other.recorded(|path, item| {
            item.file().is_some_and(|file| inside.get(path) == Some(&file.hash) && file.other.is_none())
        })?;
        let freed =
            files(&records).map(|(path, file)| (path.clone(), Some(Item::File(bare(file, Presence::Freed)))));
        other.record(&freed.collect())?;
    }
    Ok(())
}
