//! Work that left a folder before it was stored, as when a job is moved to a photo drive right after an export.
//!
//! A single file that vanishes was culled, unless the search outside the folders finds it. If its folder went with it, the work may be anywhere, so it stays a gap until a protected
//! folder has it, or the owner leaves it out.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::path::Path as FsPath;
use std::sync::Arc;

use safelight_common::{Failure, Notice, blocking, wall_millis};
use safelight_folders::disk::Stat;
use safelight_folders::history::History;
use safelight_folders::scan::{Scan, is_work};
use safelight_folders::tree::{Edits, Path, ancestors, is_within, last_name, package, parent, path_of};
use safelight_proto::journal::FileItem;
use safelight_store::db::backlog::{Gap, Inlet, Sample};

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
        let kept = self.folder.with(|folder| Ok(folder.state()?.pending_samples)).await?;
        let vanished = self.vanished_work(drive, scan, kept);
        if vanished.is_empty() {
            return Ok(());
        }
        let vanished = self.folder.with(move |folder| unrecorded_elsewhere(folder, vanished)).await?;
        let at = drive.clone();
        let moved = self.moved_within(scan);
        let departures = self.folder.with(move |folder| {
            remember_vanished(folder.store(), &vanished, wall_millis())?;
            let mut departures = by_gone_folder(&at, vanished);
            // Such a folder was renamed, so its other files were culled.
            departures.retain(|top, _| !moved.iter().any(|path| is_within(path, top)));
            unstored(&folder.library, departures)
        });
        for (top, samples) in departures.await? {
            report(&self.folder.library.backlog, &drive.at(&top), &drive.top, samples.len() as u64, samples)
                .await;
        }
        Ok(())
    }

    /// The pending photos, sidecars and catalogs that the library has no copy of, with their whole paths.
    fn unstored_work(&self, drive: &Drive, is_wanted: impl Fn(&[u8]) -> bool) -> Vec<Sample> {
        let mut work = Vec::from_iter(self.pending_work().filter(|(path, _)| is_wanted(path)));
        if work.is_empty() {
            return Vec::new();
        }
        let gaps = self.folder.library.backlog.gaps(&self.folder.inlet());
        let held = self.folder.shared.held.lock().clone();
        work.retain(|(path, _)| {
            let is_left_out =
                gaps.get(&drive.at(path).display().to_string()).is_some_and(|gap| gap.is_left_out);
            let has_copy = self.gathered.of(path).is_some()
                || self.settling.reading(path).is_some_and(|read| read.is_stored || read.is_known);
            !(is_left_out || has_copy || held.contains(*path))
        });
        work.into_iter().map(sample).collect()
    }

    /// The pending photos, sidecars and catalogs. An empty one counts until it has settled, because every save begins that way.
    fn pending_work(&self) -> impl Iterator<Item = (&Path, Stat)> {
        let pending = self.settling.0.iter().filter(|(path, _)| is_work(path));
        pending.filter_map(|(path, pending)| {
            Some((path, pending.stat.filter(|stat| stat.bytes > 0 || !pending.is_settled)?))
        })
    }

    /// Persists the pending files, or one of each subfolder if they are many, so that a departure is also noticed if it happens while
    /// Safelight is off.
    pub async fn keep_samples(&self, drive: &Drive) {
        // Files are stored in the order of their paths, so the last one of a subfolder stays pending longest.
        let work = self.unstored_work(drive, |_| true);
        let by_folder = BTreeMap::from_iter(work.iter().map(|sample| (parent(&sample.path), sample)));
        let one_of_each = Vec::from_iter(by_folder.into_values().rev().take(MAX_DEPARTURES).cloned());
        let samples = if work.len() <= MAX_DEPARTURES { work } else { one_of_each };
        let written = self.folder.with(move |folder| {
            let before = folder.state()?.pending_samples;
            if before.iter().map(|sample| &sample.path).ne(samples.iter().map(|sample| &sample.path)) {
                folder.store().change_folder(folder.id, &Edits::new(), |state| {
                    state.pending_samples.clone_from(&samples)
                })?;
            }
            Ok(())
        });
        if let Err(failure) = written.await {
            tracing::debug!(%failure, "samples of a folder's pending files are written with its next scan");
        }
    }

    /// The unstored work that `scan` no longer has, and that was not moved within the folder. `kept` are the persisted samples.
    fn vanished_work(&self, drive: &Drive, scan: &Scan, kept: Vec<Sample>) -> Vec<Sample> {
        let is_gone = |path: &[u8]| !scan.found.contains_key(path) && !scan.is_unseen(path);
        let mut vanished = self.unstored_work(drive, is_gone);
        vanished.extend(
            kept.into_iter()
                .filter(|sample| is_gone(&sample.path) && !self.settling.0.contains_key(&sample.path)),
        );
        if vanished.is_empty() {
            return Vec::new();
        }
        // By name alone, since a file may have been half written at the last scan.
        let arrived = scan.changed.iter().filter(|path| !self.settling.0.contains_key(*path));
        let arrived = arrived.filter(|path| scan.stat(path).is_some());
        let arrived = BTreeSet::from_iter(arrived.map(|path| last_name(path)));
        vanished.retain(|sample| !arrived.contains(last_name(&sample.path)));
        vanished
    }

    /// The old paths of the files that have just turned up elsewhere in this folder, with their name and length.
    fn moved_within(&self, scan: &Scan) -> Vec<Path> {
        let arrived = scan.changed.iter().filter(|path| !self.settling.0.contains_key(*path));
        let arrived =
            BTreeSet::from_iter(arrived.filter_map(|path| Some((last_name(path), scan.stat(path)?.bytes))));
        let pending = self.settling.0.iter().filter_map(|(path, pending)| Some((path, pending.stat?.bytes)));
        let known = pending.chain(scan.gone().map(|(path, file)| (path, file.bytes)));
        let moved = known.filter(|(path, bytes)| {
            !scan.found.contains_key(*path) && arrived.contains(&(last_name(path), *bytes))
        });
        moved.map(|(path, _)| path.clone()).collect()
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
        let mut files = Vec::from_iter(self.pending_work().map(sample));
        let check = move |folder: &Folder| {
            files.extend(folder.state()?.pending_samples);
            let histories = of_other_studios(folder)?;
            for file in files {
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

fn sample((path, stat): (&Path, Stat)) -> Sample {
    Sample { path: path.clone(), bytes: stat.bytes, modified_ns: stat.modified_ns }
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

/// Whether a file with the name of `sample` is a copy of it.
fn is_same(sample: &Sample, bytes: u64, modified_ns: i64) -> bool {
    sample.bytes == bytes && sample.modified_ns.abs_diff(modified_ns) <= TIME_TOLERANCE_NS as u64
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
