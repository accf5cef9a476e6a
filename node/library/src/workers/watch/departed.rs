//! Work that left a folder before it was stored, as when a job is moved to a photo drive right after an export.
//!
//! A single file that vanishes was culled, unless the search outside the folders finds it. If its folder went with it, the work may be anywhere, so it stays a gap until a protected
//! folder has it, or the owner leaves it out.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::path::Path as FsPath;
use std::sync::Arc;

use safelight_common::{Failure, Notice, blocking, wall_millis};
use safelight_folders::disk::Stat;
use safelight_folders::history::History;
use safelight_folders::scan::Scan;
use safelight_folders::tree::{Path, ancestors, is_within, last_name, package, parent, path_of};
use safelight_proto::journal::FileItem;
use safelight_store::db::backlog::{Gap, Inlet, Sample};
use safelight_store::db::pending::PendingFile;

use super::pending_work::Vanished;
use super::watcher::Watcher;
use crate::backlog::{Backlog, Gaps, file_gap};
use crate::checkout::drive::Drive;
use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::workers::vanished::remember_vanished;

/// Begins the name of each departure's inlet.
const PREFIX: &str = "departed ";
const DEPARTED: &str = "this folder was moved or deleted before its latest files were backed up. If you moved it, protect the folder \
    that holds it now";
/// The number of files by which a folder is recognised.
pub const MAX_SAMPLES: usize = 16;
/// Further departures share one gap, which only the owner can end.
const MAX_DEPARTURES: usize = 256;
/// FAT rounds modification times to two seconds.
const TIME_TOLERANCE_NS: i64 = 2_000_000_000;

/// The unstored files of each folder that is gone.
type Departures = BTreeMap<Path, Vec<Sample>>;

impl Watcher {
    /// Reports the pending files that left with their folder. Call it before `settling` forgets them.
    pub async fn report_departures(&self, drive: &Drive, scan: &Scan) -> Result<(), Failure> {
        let Vanished { files: vanished, moved } = self.vanished_work(drive, scan).await?;
        if vanished.is_empty() {
            return Ok(());
        }
        let vanished = self.folder.with(move |folder| unrecorded_elsewhere(folder, vanished)).await?;
        let at = drive.clone();
        let departures = self.folder.with(move |folder| {
            remember_vanished(folder.store(), &vanished, wall_millis())?;
            let mut departures = by_gone_folder(&at, vanished);
            // Such a folder was renamed, so its other files were culled.
            departures.retain(|top, _| !moved.contains(top));
            unstored(&folder.library, departures)
        });
        for (top, samples) in departures.await? {
            report(&self.folder.library.backlog, &drive.at(&top), &drive.top, samples.len() as u64, samples)
                .await;
        }
        Ok(())
    }

    /// Ends the departures that this folder accounts for now. Call it after the files of `scan` are counted as pending or recorded.
    pub async fn end_departures(&self, drive: &Drive, scan: &Scan) {
        let backlog = &self.folder.library.backlog;
        let mut open = backlog.inlets();
        open.retain(is_departure);
        if open.is_empty() {
            return;
        }
        let mut by_name = BTreeMap::<_, Vec<_>>::new();
        for path in &scan.changed {
            by_name.entry(last_name(path)).or_default().extend(scan.stat(path).map(|stat| (path, stat)));
        }
        let is_here = |sample: &Sample| {
            let mut namesakes = by_name.get(last_name(&sample.path)).into_iter().flatten();
            namesakes.any(|(path, stat)| {
                is_same(sample, stat.bytes, stat.modified_ns) || is_later(sample, &drive.at(path), stat)
            })
        };
        open.retain(|inlet| {
            backlog.gaps(inlet).values().all(|gap| gap.is_left_out || gap.samples.iter().any(is_here))
        });
        backlog.close(|inlet| open.contains(inlet)).await;
    }
}

impl Watcher {
    /// Whether another studio has recorded each file that was pending here, or a later save of it. Its scan alone does not prove
    /// that, because some may have been moved away first. After a restart only the persisted samples are known.
    pub async fn is_stored_elsewhere(&self) -> Result<bool, Failure> {
        let mut files = Vec::from_iter(self.pending_work());
        let check = move |folder: &Folder| {
            files.extend(folder.store().pending_work(folder.id)?);
            let histories = of_other_studios(folder)?;
            for PendingFile { sample: file, .. } in files {
                let earliest_ns = file.modified_ns.saturating_sub(TIME_TOLERANCE_NS);
                if !was_recorded(folder, &histories, &file.path, |saved| saved.modified_ns >= earliest_ns)? {
                    return Ok(false);
                }
            }
            Ok(true)
        };
        self.folder.with(check).await
    }
}

/// Drops the files that another studio has recorded at their paths, as after a drive has been there and back. Blocks.
fn unrecorded_elsewhere(folder: &Folder, files: Vec<Sample>) -> Result<Vec<Sample>, Failure> {
    let histories = of_other_studios(folder)?;
    let mut unrecorded = Vec::new();
    for file in files {
        if !was_recorded(folder, &histories, &file.path, |saved| {
            is_same(&file, saved.bytes, saved.modified_ns)
        })? {
            unrecorded.push(file);
        }
    }
    Ok(unrecorded)
}

/// Blocks.
fn of_other_studios(folder: &Folder) -> Result<Vec<History>, Failure> {
    let me = folder.library.engine.me;
    Ok(folder.store().histories(|history| history.studio != me && history.subject.is_folder(), 0)?)
}

/// Whether any of the `histories` has ever had a `wanted` file at `path`. Blocks.
fn was_recorded(
    folder: &Folder,
    histories: &[History],
    path: &[u8],
    wanted: impl Fn(&FileItem) -> bool,
) -> Result<bool, Failure> {
    for history in histories {
        if folder.store().has_ever_had(history.id, path, |item| item.file().is_some_and(&wanted))? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Reports that a `job` outside the protected folders has left the drive or home folder `top` while it had this `gap`.
pub async fn report_outside_job(
    library: &Arc<Library>,
    job: &FsPath,
    top: &FsPath,
    gap: Gap,
) -> Result<(), Failure> {
    // Reported before the records are read: a watcher that records these files later ends the gap itself.
    let Some(inlet) = report(&library.backlog, job, top, gap.files, gap.samples.clone()).await else {
        return Ok(());
    };
    let sampled = gap.samples.len();
    let departures = Departures::from([(Path::new(), gap.samples)]);
    let shared = Arc::clone(library);
    let left = blocking(move || unstored(&shared, departures)).await?;
    if left.values().flatten().count() < sampled {
        library.backlog.close(|other| *other == inlet).await;
    }
    Ok(())
}

/// Reports the departure of `folder`, and returns its inlet. If there are too many, it is reported for `top` and returns `None`.
async fn report(
    backlog: &Arc<Backlog>,
    folder: &FsPath,
    top: &FsPath,
    files: u64,
    mut samples: Vec<Sample>,
) -> Option<Inlet> {
    let now_ms = wall_millis();
    let has_room = backlog.inlets().into_iter().filter(is_departure).count() < MAX_DEPARTURES;
    let path = if has_room { folder } else { top }.display().to_string();
    let name = if has_room { format!("{PREFIX}{now_ms} {path}") } else { format!("{PREFIX}{path}") };
    let inlet = Inlet::Drive(name);
    samples.truncate(if has_room { MAX_SAMPLES } else { 0 });
    let reason = Notice::from(DEPARTED).coded("folder-departed");
    let gap = Gap { files, samples, mark: Some(now_ms), ..file_gap(reason, None) };
    backlog.report(vec![(inlet.clone(), Gaps::from([(path, gap)]))]).await;
    has_room.then_some(inlet)
}

fn is_departure(inlet: &Inlet) -> bool {
    matches!(inlet, Inlet::Drive(name) if name.starts_with(PREFIX))
}

/// Whether a file with the name of `sample` is a copy of it. Its date may have been rounded by another drive.
fn is_same(sample: &Sample, bytes: u64, modified_ns: i64) -> bool {
    // A date that is no whole number of microseconds was not rounded by much.
    let is_precise = |time_ns: i64| time_ns % 1000 != 0;
    let tolerance_ns =
        if is_precise(sample.modified_ns) && is_precise(modified_ns) { 1000 } else { TIME_TOLERANCE_NS };
    sample.bytes == bytes && sample.modified_ns.abs_diff(modified_ns) <= tolerance_ns as u64
}

/// Whether the file at `path` is `sample` in its moved folder, edited or copied since.
fn is_later(sample: &Sample, path: &FsPath, stat: &Stat) -> bool {
    path.ends_with(crate::checkout::drive::as_path(&sample.path))
        && stat.modified_ns >= sample.modified_ns.saturating_sub(TIME_TOLERANCE_NS)
}

/// Groups files by the outermost folder that went with them, and drops those whose folder is still there. Blocks.
fn by_gone_folder(drive: &Drive, vanished: Vec<Sample>) -> Departures {
    let mut is_gone = BTreeMap::new();
    let mut departures = Departures::new();
    for Sample { path, bytes, modified_ns } in &vanished {
        let top = ancestors(path).rev().find(|folder| {
            *is_gone.entry(*folder).or_insert_with(|| {
                drive.at(folder).symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound)
            })
        });
        // Programs add and remove folders inside their catalogs.
        let Some(top) = top.filter(|top| package(top).is_none_or(|own| is_within(own, top))) else {
            continue;
        };
        let from_top = path[parent(top).len()..].strip_prefix(b"/").unwrap_or(path);
        let sample = Sample { path: from_top.to_vec(), bytes: *bytes, modified_ns: *modified_ns };
        departures.entry(top.to_vec()).or_default().push(sample);
    }
    departures
}

/// Drops the files that some protected folder has recorded: they were moved there, or only their permissions had changed. Blocks.
fn unstored(library: &Arc<Library>, mut departures: Departures) -> Result<Departures, Failure> {
    if departures.is_empty() {
        return Ok(departures);
    }
    let names = departures.values().flatten().map(|sample| (last_name(&sample.path).to_vec(), Vec::new()));
    let mut recorded = BTreeMap::from_iter(names);
    for protected in Folder::all(library) {
        protected.store().each_record(protected.id, |key, item| {
            if let Some((states, file)) = recorded.get_mut(last_name(path_of(key))).zip(item.file()) {
                states.push((file.bytes, file.modified_ns));
            }
            ControlFlow::Continue(())
        })?;
    }
    departures.retain(|_, samples| {
        samples.retain(|sample| {
            let states = &recorded[last_name(&sample.path)];
            !states.iter().any(|(bytes, modified_ns)| is_same(sample, *bytes, *modified_ns))
        });
        !samples.is_empty()
    });
    Ok(departures)
}
