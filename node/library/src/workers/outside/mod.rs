//! Finds new work in jobs that were moved or copied out of the protected folders, as to a photo drive.
//!
//! The owner takes such a job for backed up, but no watcher sees her later edits. It counts as a gap while it has files that the
//! library lacks. The gap is filed under its drive, so it lasts while that is unplugged.

mod search;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use parking_lot::Mutex;
use safelight_common::{Failure, Notice, Signal, Step, notice, timing};
use safelight_drive::volumes::timeout::Line;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::exclude::Exclusions;
use safelight_platform::device::{file_system_id, mounted};
use safelight_platform::fs::access::GUARDS_HOME_FOLDERS;
use safelight_platform::path::real;
use safelight_store::db::backlog::{Gap, Inlet};
use safelight_store::db::folders::FolderId;
use safelight_store::{Store, StoreError};
use tokio::sync::watch;

use self::search::{Readings, Search, ShootNames};
use crate::backlog::{Gaps, file_gap};
use crate::camera_folders::made_by_cameras;
use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::shoots::all_shoots;
use crate::watches::WatchSettings;

/// Precedes the drive's id in the name of its inlet.
const PREFIX: &str = "jobs on ";
/// The pause after a search is so many times as long as the search, up to [`LONGEST_PAUSE`].
const PAUSE_FACTOR: u32 = 100;
/// A drive without jobs is searched so many times less often, unless a protected folder changes.
const QUIET_FACTOR: u32 = 20;
const LONGEST_PAUSE: Duration = Duration::from_secs(600);

pub struct OutsideJobs {
    library: Arc<Library>,
    mount_table: Line,
    roots: BTreeMap<PathBuf, Root>,
    /// With the sum of the versions of the manifest and the names, which both only grow.
    shoots: Option<(u64, Arc<ShootNames>)>,
    covered: Vec<PathBuf>,
    /// A job that leaves a protected folder changes that folder's records.
    recorded: watch::Receiver<u64>,
}

/// A drive, a share or the home folder.
#[derive(Default)]
struct Root {
    /// Its own queue, so that a share which hangs does not hide a drive that works.
    line: Line,
    readings: Arc<Mutex<Readings>>,
    /// Where its gaps were last reported.
    inlet: Option<Inlet>,
    /// No search begins before this time.
    earliest: Option<Instant>,
    /// When the next one is due. `None` for as soon as possible.
    due: Option<Instant>,
}

impl OutsideJobs {
    pub fn new(library: &Arc<Library>) -> Self {
        Self {
            library: Arc::clone(library),
            mount_table: Line::default(),
            roots: BTreeMap::new(),
            shoots: None,
            covered: Vec::new(),
            recorded: library.watches.recorded.subscribe(),
        }
    }

    async fn shoot_names(&mut self) -> Result<Arc<ShootNames>, Failure> {
        let engine = Arc::clone(&self.library.engine);
        let version = engine.core.ask(|node| node.manifest().version()).await? + engine.names.version();
        if let Some((_, names)) = self.shoots.as_ref().filter(|(known, _)| *known == version) {
            return Ok(Arc::clone(names));
        }
        let asked = self.library.engine.core.ask(move |node| {
            ShootNames::from_iter(all_shoots(node, &engine.names).into_iter().filter_map(|shoot| shoot.name))
        });
        let names = Arc::new(asked.await?);
        self.shoots = Some((version, Arc::clone(&names)));
        Ok(names)
    }

    /// The folders that something else accounts for: a watcher here or on another studio, or another gap.
    fn covered(&self) -> Vec<PathBuf> {
        let Library { backlog, watches, .. } = &*self.library;
        let is_ours = |inlet: &Inlet| matches!(inlet, Inlet::Drive(name) if name.starts_with(PREFIX));
        let mut inlets = backlog.inlets();
        inlets.retain(|inlet| !is_ours(inlet) && !matches!(inlet, Inlet::Folder(_) | Inlet::Suspect(_)));
        let gaps = inlets.iter().flat_map(|inlet| backlog.gaps(inlet).into_keys()).map(PathBuf::from);
        let protected = Folder::all(&self.library).into_iter().map(|folder| folder.now_at());
        protected.chain(watches.of_other_studios.lock().iter().cloned()).chain(gaps).collect()
    }
}

impl Worker for OutsideJobs {
    const JOB: Job =
        Job { name: "outside-jobs", activity: "looking for jobs outside your protected folders" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.library.watches.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let roots = self.mount_table.ask(roots).await;
        let roots = roots.ok_or_else(|| Failure::new("the system does not list its drives in time"))?;
        let gone = self.roots.extract_if(.., |path, _| !roots.contains(path));
        for inlet in Vec::from_iter(gone.filter_map(|(_, root)| root.inlet)) {
            // Nothing on an unplugged drive comes in by itself.
            let mut gaps = self.library.backlog.gaps(&inlet);
            gaps.values_mut().for_each(|gap| gap.is_under_way = false);
            self.library.backlog.report(vec![(inlet, gaps)]).await;
        }
        let covered = self.covered();
        let has_changed = covered != self.covered || self.recorded.has_changed().unwrap_or(false);
        self.recorded.mark_unchanged();
        self.covered = covered;
        for path in roots {
            let root = self.roots.entry(path).or_default();
            root.due = root.due.filter(|_| !has_changed);
        }
        // No signal reports that a drive was plugged in.
        let next = Next::Within(timing().drive_check.active);
        let now = Some(Instant::now());
        let is_due = |root: &Root| root.due <= now && root.earliest <= now;
        if !self.roots.values().any(is_due) {
            return Ok(next);
        }
        crate::index::catch_up(&self.library.engine).await?;
        let shoots = self.shoot_names().await?;
        let due = self.roots.iter_mut().filter(|(_, root)| is_due(root));
        let searches = due.map(|(path, root)| root.search(&self.library, path, &shoots, &self.covered));
        join_all(searches).await.into_iter().collect::<Result<(), _>>()?;
        Ok(next)
    }
}

impl Root {
    async fn search(
        &mut self,
        library: &Arc<Library>,
        path: &Path,
        shoots: &Arc<ShootNames>,
        covered: &[PathBuf],
    ) -> Result<(), Failure> {
        let begun = Instant::now();
        let searching = {
            let library = Arc::clone(library);
            let shoots = Arc::clone(shoots);
            let readings = Arc::clone(&self.readings);
            let top = path.to_owned();
            let covered = covered.to_vec();
            self.line.ask(move || survey(&library, &top, &shoots, &covered, &mut readings.lock()))
        };
        // Nobody can edit on a mount that does not answer, so its gaps stay as they are.
        let survey = searching.await.transpose()?.flatten();
        let has_jobs = survey.as_ref().is_some_and(|survey| survey.has_jobs);
        if let Some(Survey { inlet, gaps, .. }) = survey {
            self.inlet = Some(inlet.clone());
            library.backlog.report(vec![(inlet, gaps)]).await;
        }
        // The first search reads from a cold cache, and says little about the cost of the next.
        let longest = if self.earliest.is_none() { timing().folder_rescan } else { LONGEST_PAUSE };
        let pause = longest.min(begun.elapsed() * PAUSE_FACTOR);
        let period =
            if has_jobs { pause } else { longest.min(pause * QUIET_FACTOR).max(timing().folder_rescan) };
        let now = Instant::now();
        self.earliest = Some(now + pause);
        self.due = Some(now + period);
        Ok(())
    }
}

struct Survey {
    inlet: Inlet,
    gaps: Gaps,
    has_jobs: bool,
}

/// Returns `None` for a drive that left during the search. Blocks.
fn survey(
    library: &Library,
    top: &Path,
    shoots: &ShootNames,
    covered: &[PathBuf],
    readings: &mut Readings,
) -> Result<Option<Survey>, Failure> {
    let store = &library.engine.store;
    let drive_id = file_system_id(top);
    let name = drive_id.clone().unwrap_or_else(|| top.display().to_string());
    let inlet = Inlet::Drive(format!("{PREFIX}{name}"));
    let mut gaps = library.backlog.gaps(&inlet);
    let is_home = home().is_some_and(|home| home == top);
    let search = Search {
        is_home,
        store,
        shoots,
        // A card's own verdict accounts for its camera folders. A photo drive can have those, too, so the rest is searched.
        covered: covered.iter().cloned().chain(recorded_tops(store)?).chain(made_by_cameras(top)).collect(),
        reported: gaps.keys().map(PathBuf::from).collect(),
        exclusions: Exclusions::new(&WatchSettings::of(store).patterns_of(top)).unwrap_or_default(),
    };
    let jobs = search.run(top, readings)?;
    if !roots().contains(top) || file_system_id(top) != drive_id {
        return Ok(None);
    }
    // A search that ran out of time proves nothing about the jobs that it did not reach.
    gaps.retain(|path, _| !jobs.is_complete && !jobs.found.contains_key(Path::new(path)));
    for (job, new_work) in jobs.found.iter().filter(|(_, new_work)| new_work.files > 0) {
        let advice = if is_home && job == top { loose_files_advice() } else { advice(job, top) };
        let gap = Gap {
            files: new_work.files,
            is_under_way: !new_work.is_settled,
            mark: Some(new_work.mark),
            ..file_gap(advice, None)
        };
        gaps.insert(job.display().to_string(), gap);
    }
    Ok(Some(Survey { inlet, gaps, has_jobs: !jobs.found.is_empty() }))
}

/// The protected folders without links in their paths. Resolving those now could hang on a share. Blocks.
fn recorded_tops(store: &Store) -> Result<Vec<PathBuf>, StoreError> {
    let mut tops = Vec::new();
    for path in WatchSettings::protected(store) {
        let place = store.folder(FolderId::of(&path))?.and_then(|state| state.place);
        tops.extend(place.map(|place| place.top.as_path().to_owned()));
    }
    Ok(tops)
}

/// Blocks.
fn home() -> Option<PathBuf> {
    std::env::home_dir().map(|home| real(&home))
}

/// Blocks.
fn roots() -> BTreeSet<PathBuf> {
    let home = home();
    let is_system_drive = |mount: &PathBuf| home.as_ref().is_some_and(|home| home.starts_with(mount));
    let drives = mounted().into_iter().filter(|mount| !is_system_drive(mount));
    drives.chain(home.clone().filter(|home| home.parent().is_some() && !GUARDS_HOME_FOLDERS)).collect()
}

fn loose_files_advice() -> Notice {
    notice!(
        "job-outside",
        "this folder is outside your protected folders, and has loose photos of a job, with new or changed work. Move them into a protected folder"
    )
}

fn advice(job: &Path, top: &Path) -> Notice {
    let above = job.parent().filter(|_| job != top);
    let step = Step::WatchJobs { folder: above.unwrap_or(job).display().to_string() };
    notice!(
        "job-outside",
        "this folder is outside your protected folders, and has new or changed work among your jobs. If you work on it here, protect it: `{}`",
        step
    )
}
