//! Judges a drive again after it was unplugged.
//!
//! A drive may hold another studio's job that this computer has not heard of yet, so the search does not
//! recognise it. A sample of the drive's recent files is therefore saved, and compared again as the library's records arrive.

use std::collections::BTreeMap;
use std::path::Path;

use parking_lot::Mutex;
use safelight_common::{Notice, notice};
use safelight_store::db::backlog::{Gap, Inlet};
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use super::PREFIX;
use super::fingerprint::Fingerprint;
use super::sample::Sample;
use crate::backlog::{Gaps, file_gap};

const KEY: &str = "undecided-drives";
/// Beyond this, the drive with the oldest sample is forgotten.
const MAX_DRIVES: usize = 16;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Drive {
    mount: String,
    sampled_ms: u64,
    sample: Sample,
}

/// By the names of the drives.
type Drives = BTreeMap<String, Drive>;

pub fn has_samples(store: &Store) -> bool {
    !store.document::<Drives>(KEY).is_empty()
}

/// Replaces the sample of the drive called `name`. One that can never show a job with new work is not kept. Blocks.
pub fn save(store: &Store, name: &str, mount: &Path, sample: Sample, now_ms: u64) -> Result<(), StoreError> {
    change(store, |drives| {
        if sample.pictures.is_empty() || sample.newest.is_empty() {
            drives.remove(name);
        } else if drives.get(name).is_none_or(|drive| drive.sample != sample) {
            drives.insert(
                name.to_owned(),
                Drive { mount: mount.display().to_string(), sampled_ms: now_ms, sample },
            );
        }
        let oldest =
            drives.values().map(|drive| drive.sampled_ms).min().filter(|_| drives.len() > MAX_DRIVES);
        drives.retain(|_, drive| Some(drive.sampled_ms) != oldest);
        Ok(())
    })
}

/// Returns the gaps of the drives that are not `mounted`. A drive has one if it holds a job, and work that the library lacks. Blocks.
pub fn judge(store: &Store, mounted: &[String]) -> Result<Vec<(Inlet, Gaps)>, StoreError> {
    change(store, |drives| {
        let mut all = Vec::new();
        for (name, drive) in drives.clone().into_iter().filter(|(name, _)| !mounted.contains(name)) {
            let Sample { pictures, newest } = &drive.sample;
            let files = count_unknown(store, newest)?;
            let mut gaps = Gaps::new();
            if files == 0 {
                // Otherwise these files would count again once they are thinned out or deleted.
                drives.remove(&name);
            } else if count_unknown(store, pictures)? < pictures.len() as u64 {
                gaps.insert(drive.mount, Gap { files, ..file_gap(advice(), None) });
            }
            all.push((inlet(&name), gaps));
        }
        Ok(all)
    })
}

fn change<T>(
    store: &Store,
    change: impl FnOnce(&mut Drives) -> Result<T, StoreError>,
) -> Result<T, StoreError> {
    // Drives are searched side by side.
    static CHANGING: Mutex<()> = Mutex::new(());
    let _alone = CHANGING.lock();
    let before: Drives = store.document(KEY);
    let mut drives = before.clone();
    let result = change(&mut drives)?;
    if drives != before {
        store.keep_document(KEY, &drives)?;
    }
    Ok(result)
}

pub fn inlet(drive_name: &str) -> Inlet {
    Inlet::Drive(format!("{PREFIX}{drive_name}, undecided"))
}

fn count_unknown(store: &Store, files: &[Fingerprint]) -> Result<u64, StoreError> {
    files.iter().map(|file| Ok(u64::from(!file.is_in_library(store)?))).sum()
}

fn advice() -> Notice {
    notice!(
        "job-on-unplugged-drive",
        "this drive has one of your jobs, and had new or changed work when it was last plugged in here. Plug it in again, so that \
         Safelight can show you what to protect"
    )
}
