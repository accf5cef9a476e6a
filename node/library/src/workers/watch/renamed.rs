//! Finds a protected folder that was renamed. If a new folder gets its old name, that one is watched, and the owner's later work in
//! the renamed one would go unnoticed.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use safelight_common::clutter::is_system_folder;
use safelight_common::{Failure, Notice, Step, notice};
use safelight_folders::tree::{Tree, is_missing};
use safelight_platform::fs::file::is_mount;
use safelight_proto::id::Hash;
use safelight_proto::journal::Presence;
use safelight_store::db::backlog::{Gap, Inlet};
use safelight_store::db::folders::Place;
use walkdir::{DirEntry, WalkDir};

use super::other_drives;
use crate::backlog::{Gaps, file_gap, mark_of};
use crate::checkout::drive::as_path;
use crate::checkout::folder::Folder;
use crate::checkout::place::{describe, is_at};
use crate::watches::WatchSettings;

const RENAMED: &str = "folder-renamed";
const NOT_FOUND: &str = "this is a new folder, and Safelight cannot find the one that had this name. If you moved that one, protect it \
    where it is now: new work in it is not backed up. Then answer the question about the missing files";
/// Precedes the folder's path in the name of its inlet.
pub const NOT_FOUND_PREFIX: &str = "moved from ";
/// The number of files by which a folder is recognised.
const SAMPLE_FILES: usize = 32;
/// The number of parent folders that are searched, nearest first. A parent may be what was renamed.
const SEARCH_LEVELS: usize = 3;
/// The number of levels that are searched below the folder's old depth. Two find `Jobs` at `Archive/2026/Jobs`.
const EXTRA_DEPTH: usize = 2;
const MAX_SEARCHED_FOLDERS: usize = 2048;
/// A copy looks like the folder, so several matches are reported.
const MAX_MATCHES: usize = 4;

/// Reports the renamed folder as a gap, which ends when it is protected or left out. Call it before a scan records the absent files.
pub async fn report(folder: &Folder) {
    // With `SAFELIGHT_TRUST_DECLARED`, plain folders act as drives, and a rename simulates unplugging.
    if folder.library.engine.trust_declared {
        return;
    }
    match folder.with(news).await {
        Ok(news) if news.is_empty() => {}
        Ok(news) => folder.library.backlog.report(news).await,
        Err(failure) => tracing::debug!(%failure, "a renamed folder is looked for at the next scan"),
    }
}

/// Returns the gaps to add or end. Blocks.
fn news(folder: &Folder) -> Result<Vec<(Inlet, Gaps)>, Failure> {
    let is_in_reach = |place: &Place| place.top != place.drive && is_mount(place.drive.as_path());
    let Some(place) = folder.state()?.place.filter(is_in_reach) else { return Ok(Vec::new()) };
    let top = place.top.as_path();
    let sample = sample(folder)?;
    let is_all_absent = !sample.is_empty() && sample.keys().all(|path| !top.join(as_path(path)).exists());
    let sought = folder.shared.sought.lock().clone();
    let is_back = has_most(top, &sought);
    if is_back {
        folder.shared.sought.lock().clear();
    }

    let mut news = Vec::new();
    for (inlet, path) in reported(folder) {
        let is_over = if inlet == not_found(folder) {
            !is_all_absent && !has_missing(folder)?
        } else {
            // The folder was renamed back or restored. If `path` has only vanished, it may have been moved again.
            is_back || has_most(top, &sample) && has_most(&path, &sample)
        };
        if is_over {
            news.push((inlet, Gaps::new()));
        }
    }
    let was_replaced = folder.shared.was_replaced.swap(false, Ordering::Relaxed);
    if !is_all_absent || !was_replaced && is_cleared_out(folder, &place) {
        return Ok(news);
    }
    let gap_at = |path: &Path, why: Notice| {
        let gap = Gap { mark: Some(mark(folder)), ..file_gap(why.coded(RENAMED), None) };
        Gaps::from([(path.display().to_string(), gap)])
    };
    let mut is_found = !reported(folder).is_empty();
    // The search is costly, so it is not repeated while the same files stay away.
    if !sample.keys().eq(sought.keys()) {
        folder.shared.sought.lock().clone_from(&sample);
        for path in search(folder, &place, &sample) {
            news.push((other_drives::inlet_or_by_path(&describe(&path)), gap_at(&path, advice(&path))));
            is_found = true;
        }
    }
    if was_replaced && !is_found {
        news.push((not_found(folder), gap_at(top, NOT_FOUND.into())));
    }
    Ok(news)
}

/// The inlet of the gap that stands for a folder which may have been moved anywhere.
fn not_found(folder: &Folder) -> Inlet {
    Inlet::Drive(format!("{NOT_FOUND_PREFIX}{}", folder.path.display()))
}

/// Whether the owner has yet to answer the question about missing files. Blocks.
fn has_missing(folder: &Folder) -> Result<bool, Failure> {
    let mut is_found = false;
    folder.store().each_record(folder.id, |_, item| {
        is_found = is_missing(&item);
        if is_found { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })?;
    Ok(is_found)
}

/// People empty a folder that sends everything to one shoot, such as one for tethering. Blocks.
fn is_cleared_out(folder: &Folder, place: &Place) -> bool {
    let watched = WatchSettings::of(folder.store()).folders;
    watched.iter().any(|one| one.path.as_path() == folder.path && !one.shoot_per_folder) && is_at(place)
}

/// Tells this folder's gaps from those of others.
fn mark(folder: &Folder) -> u64 {
    mark_of(Hash::of(folder.path.as_os_str().as_encoded_bytes()))
}

/// The paths that were reported earlier as this folder's new ones.
fn reported(folder: &Folder) -> Vec<(Inlet, PathBuf)> {
    let backlog = &folder.library.backlog;
    let mut all = Vec::new();
    for inlet in backlog.inlets().into_iter().filter(|inlet| matches!(inlet, Inlet::Drive(_))) {
        let mut gaps = backlog.gaps(&inlet);
        gaps.retain(|_, gap| gap.reason.code() == RENAMED && gap.mark == Some(mark(folder)));
        all.extend(gaps.into_keys().map(|path| (inlet.clone(), path.into())));
    }
    all
}

/// The first files that the folder should have. Blocks.
fn sample(folder: &Folder) -> Result<Tree, Failure> {
    let mut sample = Tree::new();
    folder.store().each_record(folder.id, |path, item| {
        if item.file().is_some_and(|file| matches!(file.presence, Presence::There | Presence::Missing)) {
            sample.insert(path.to_vec(), item);
        }
        if sample.len() < SAMPLE_FILES { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(sample)
}

/// Finds the nearest unprotected folders that have most of `sample`. Blocks.
fn search(folder: &Folder, place: &Place, sample: &Tree) -> Vec<PathBuf> {
    let protected = Vec::from_iter(Folder::all(&folder.library).iter().map(Folder::last_top));
    let is_candidate = |entry: &DirEntry| {
        entry.file_type().is_dir()
            && !is_system_folder(entry.file_name())
            && !protected.iter().any(|top| entry.path().starts_with(top))
    };
    let matches_below = |(level, above): (usize, &Path)| {
        let walk = WalkDir::new(above).min_depth(1).max_depth(level + EXTRA_DEPTH).same_file_system(true);
        let candidates = walk.into_iter().filter_entry(is_candidate).flatten().take(MAX_SEARCHED_FOLDERS);
        let paths = candidates.map(DirEntry::into_path);
        Vec::from_iter(paths.filter(|path| has_most(path, sample)).take(MAX_MATCHES))
    };
    let levels = place.top.as_path().ancestors().enumerate().skip(1).take(SEARCH_LEVELS);
    let on_its_drive =
        levels.filter(|(_, above)| above.starts_with(place.drive.as_path()) && *above != Path::new("/"));
    on_its_drive.map(matches_below).find(|found| !found.is_empty()).unwrap_or_default()
}

/// Goes by names alone, since the files may have been edited. Blocks.
fn has_most(top: &Path, sample: &Tree) -> bool {
    2 * sample.keys().filter(|path| top.join(as_path(path)).exists()).count() > sample.len()
}

fn advice(found: &Path) -> Notice {
    let step = Step::WatchJobs { folder: found.display().to_string() };
    notice!(
        "this folder was protected under another name, and new work in it is not backed up. Protect it again: `{}`",
        step
    )
}
