//! Reads the originals once in each `scrub.period`, and compares them with their records. A check goes on where it was interrupted.
//!
//! Folders on FAT and exFAT are read under any rule: there, nothing else finds an edit that keeps a file's length and date.

use std::io;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use safelight_common::units::{counted, plain};
use safelight_common::{Failure, Progress, Reporter, Signal, timing, wall_millis};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::snapshot::rotten;
use safelight_folders::tree::{Edits, Path, file_at, is_frame, looks_damaged, package, parent};
use safelight_platform::fs::direct::read_through;
use safelight_platform::fs::file::{open_without_waiting, why_not_to_read};
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::log::CheckLog;
use crate::checkout::drive::{Drive, stat};
use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::sqlite::is_database;

/// Records that are held in memory at a time.
const BATCH_FILES: usize = 10_000;
/// How far a check has come is written down this often.
const SAVE_EVERY: Duration = Duration::from_secs(60);

pub struct Checker(pub Arc<Library>);

impl Worker for Checker {
    const JOB: Job = Job { name: "originals", activity: "checking your originals" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.engine.core.changed(), &self.0.watches.recorded]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let folders = folders_to_check(&self.0).await?;
        if folders.is_empty() {
            return Ok(Next::OnChange);
        }
        let period_ms = self.0.engine.core.ask(|node| node.settings().scrub_period).await?;
        for folder in folders.into_iter().filter(Folder::is_here) {
            if folder.with(move |folder| is_due(folder, period_ms)).await? {
                check(&folder, None).await?;
            }
        }
        Ok(Next::After(timing().max_pause))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}

/// Checks the originals that are there now. Returns whether all were sound.
pub async fn check_now(library: &Arc<Library>, reporter: &Reporter) -> Result<bool, Failure> {
    let mut is_sound = true;
    for folder in folders_to_check(library).await? {
        let name = plain(&folder.now_at().display().to_string());
        match check(&folder, Some(reporter)).await? {
            None => {
                is_sound &= !folder.is_gone();
                reporter
                    .notice(format!("The originals in {name} were not all read. Is their drive plugged in?"))
            }
            Some(0) if !folder.holds_damage() => {
                reporter.notice(format!("The originals in {name} are intact."))
            }
            Some(bad) => {
                is_sound = false;
                reporter.notice(format!(
                    "In {name}, {} damaged or unreadable.",
                    counted(bad.max(1), "original is", "originals are")
                ));
                folder.shared.catch_up().await;
            }
        }
    }
    Ok(is_sound)
}

/// Includes those whose drives are away.
async fn folders_to_check(library: &Arc<Library>) -> Result<Vec<Folder>, Failure> {
    let counts_originals = library.engine.core.ask(|node| node.manifest().rule(None).originals).await?;
    let mut folders = Folder::all(library);
    folders.retain(|folder| counts_originals || folder.shared.hides_edits.load(Ordering::Relaxed));
    Ok(folders)
}

pub(super) fn present(library: &Arc<Library>) -> Vec<Folder> {
    Folder::all(library).into_iter().filter(|folder| folder.shared.is_here.load(Ordering::Relaxed)).collect()
}

/// Blocks.
fn is_due(folder: &Folder, period_ms: u64) -> Result<bool, Failure> {
    let log = CheckLog::of(&folder.library.engine, &folder.path)?;
    log.keep(&folder.library.engine, &folder.path)?;
    Ok(log.under_way.is_some() || log.age_ms() >= period_ms)
}

/// Returns how many files were bad; nothing if it did not get to the end. A person who asks has all of them read anew.
async fn check(folder: &Folder, asked: Option<&Reporter>) -> Result<Option<u64>, Failure> {
    let _alone = folder.shared.checking.lock().await;
    let Ok(mounted) = folder.with(Folder::as_last_found).await else { return Ok(None) };
    let mut log = folder.with(|folder| Ok(CheckLog::of(&folder.library.engine, &folder.path)?)).await?;
    let (began_ms, mut last) =
        log.under_way.take().filter(|_| asked.is_none()).unwrap_or((wall_millis(), Path::new()));
    let total = folder.with(Folder::census).await?.values().map(|share| share.bytes).sum();
    let mut progress =
        Progress { phase: "reading your originals".into(), bytes_total: Some(total), ..Progress::default() };
    let (mut bad, mut saved) = (0, Instant::now());
    log.unread.retain(|_, path| *path <= last);
    loop {
        let after = last.clone();
        let batch = folder.with(move |folder| next_batch(folder, &after)).await?;
        if batch.is_empty() {
            return save(folder, CheckLog { checked_ms: began_ms, ..log }).await.map(|()| Some(bad));
        }
        for (path, file) in batch {
            // An ingest or a restore has the drive first.
            if asked.map_or_else(|| folder.library.engine.scrubs.is_busy(), Reporter::is_cancelled) {
                return Ok(None);
            }
            let (drive, shoot) = (mounted.drive.clone(), file.shoot.clone());
            progress.bytes_done += file.bytes;
            last.clone_from(&path);
            match folder.with(move |folder| examine(folder, &drive, path, &file)).await? {
                Finding::Away => return Ok(None),
                Finding::Sound => {}
                Finding::Rotten => bad += 1,
                Finding::Unreadable => {
                    bad += 1;
                    log.unread.entry(shoot).or_insert(last.clone());
                }
            }
            asked.inspect(|reporter| reporter.progress(progress.clone()));
            if saved.elapsed() >= SAVE_EVERY {
                saved = Instant::now();
                save(folder, CheckLog { under_way: Some((began_ms, last.clone())), ..log.clone() }).await?;
            }
        }
    }
}

async fn save(folder: &Folder, log: CheckLog) -> Result<(), Failure> {
    folder.with(move |folder| Ok(log.keep(&folder.library.engine, &folder.path)?)).await
}

/// Blocks.
fn next_batch(folder: &Folder, after: &[u8]) -> Result<Vec<(Path, FileItem)>, Failure> {
    let mut batch = Vec::new();
    folder.store().each_record(folder.id, |path, item| {
        if let Item::File(file) = item
            && file.presence == Presence::There
            && path > after
        {
            batch.push((path.to_vec(), file));
        }
        if batch.len() < BATCH_FILES { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(batch)
}

enum Finding {
    /// Or it was saved, moved or removed meanwhile, which is the watcher's business.
    Sound,
    Rotten,
    Unreadable,
    /// Its drive has left.
    Away,
}

/// Records a rotten file as missing, so that its good state stays the latest. Blocks.
fn examine(folder: &Folder, drive: &Drive, path: Path, file: &FileItem) -> Result<Finding, Failure> {
    if is_frame(&path) && looks_damaged(file) {
        return Ok(Finding::Rotten);
    }
    let at = drive.at(&path);
    let read = hash_from_drive(&at);
    // A catalog's record is of a copy with its log applied.
    if read.as_ref().is_ok_and(|hash| *hash == file.hash || package(&path).is_some() || is_database(&at)) {
        return Ok(Finding::Sound);
    }
    if !folder.as_last_found().is_ok_and(|now| now.drive.top == drive.top) {
        return Ok(Finding::Away);
    }
    let _alone = folder.lock();
    let is_recorded = file_at(&folder.store().recorded_in(folder.id, parent(&path))?.0, &path) == Some(file);
    Ok(match read {
        Err(error) if is_recorded && error.kind() != io::ErrorKind::NotFound => Finding::Unreadable,
        Ok(_) if is_recorded && stat(&at).is_ok_and(|now| now.matches(file)) => {
            folder.record(&Edits::from([(path, Some(Item::File(rotten(file, wall_millis()))))]))?;
            Finding::Rotten
        }
        _ => Finding::Sound,
    })
}

/// Whether the file at `at` was left alone since it was read as `file`, and yet its drive does not have these bytes. Blocks.
pub fn differs_on_drive(at: &std::path::Path, file: &FileItem) -> bool {
    !hash_from_drive(at).is_ok_and(|hash| hash == file.hash) && stat(at).is_ok_and(|now| now.matches(file))
}

/// Reads past the page cache, and downloads nothing that a cloud has evicted.
fn hash_from_drive(path: &std::path::Path) -> io::Result<Hash> {
    if let Some(why) = why_not_to_read(path, &path.symlink_metadata()?) {
        return Err(io::Error::other(why));
    }
    let mut hasher = blake3::Hasher::new();
    read_through(&open_without_waiting(path)?, |bytes| _ = hasher.update(bytes))?;
    Ok(hasher.finalize().into())
}
