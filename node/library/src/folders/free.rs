//! Takes files out of a folder that are, byte for byte, what the library rebuilds from its pieces now.

use std::collections::BTreeSet;

use safelight_common::Failure;
use safelight_folders::checkout::Refusal;
use safelight_folders::tree::{files, package, parent};
use safelight_folders::wanted::take_out;
use safelight_platform::fs::tags;
use safelight_proto::journal::Presence;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::back::Chosen;
use crate::checkout::account::text;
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
