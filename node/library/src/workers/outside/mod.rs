//! Finds new work in jobs that were moved or copied out of the protected folders, as to a photo drive.
//!
//! The owner takes such a job for backed up, but no watcher sees her later edits. It counts as a gap while it has files that the
//! library lacks. The gap is filed under its drive, so it lasts while that is unplugged.

mod fingerprint;
mod sample;
mod search;
mod undecided;

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use parking_lot::Mutex;
use safelight_common::notice::public;
use safelight_common::{Failure, Notice, Signal, Step, notice, timing, wall_millis};
use safelight_core::node::Node;
use safelight_drive::volumes::timeout::Line;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::exclude::Exclusions;
use safelight_platform::device::{file_system_id, mounted};
use safelight_platform::fs::access::GUARDS_HOME_FOLDERS;
use safelight_platform::path::real;
use safelight_proto::vocabulary::Role;
use safelight_store::db::backlog::{Gap, Inlet};
use safelight_store::db::folders::FolderId;
use safelight_store::{Store, StoreError};
use tokio::sync::watch;

use self::fingerprint::Readings;
use self::sample::Sample;
use self::search::{Search, ShootNames, is_catalog};
use super::vanished::VanishedPhotos;
use super::watch::departed::report_outside_job;
use crate::backlog::{Gaps, file_gap};
use crate::camera_folders::made_by_cameras;
use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::shoots::all_shoots;
use crate::store::with_store;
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
    /// The manifest's version and the number of missing file lists when the unplugged drives were last judged.
    judged_at: Option<(u64, usize)>,
}

/// A drive, a share or the home folder.
#[derive(Default)]
struct Root {
    /// Its own queue, so that a share which hangs does not hide a drive that works.
    line: Line,
    readings: Arc<Mutex<Readings>>,
    /// The name that its gaps were last filed under: its file system's id, or else its path.
    name: Option<String>,
    last_cost: Option<Duration>,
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
            judged_at: None,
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

    async fn search_due_roots(&mut self) -> Result<(), Failure> {
        let now = Some(Instant::now());
        let is_due = |root: &Root| root.due <= now && root.earliest <= now;
        if !self.roots.values().any(is_due) {
            return Ok(());
        }
        let has_other_studio = self.library.engine.core.ask(may_lack_jobs).await?;
        crate::index::catch_up(&self.library.engine).await?;
        let known =
            Known { shoots: self.shoot_names().await?, covered: self.covered.clone(), has_other_studio };
        let due = self.roots.iter_mut().filter(|(_, root)| is_due(root));
        let searches = due.map(|(path, root)| root.search(&self.library, path, known.clone()));
        join_all(searches).await.into_iter().collect()
    }

    async fn judge_unplugged_drives(&mut self) -> Result<(), Failure> {
        let engine = &self.library.engine;
        if !undecided::has_samples(&engine.store) {
            return Ok(());
        }
        let knowledge = engine.core.ask(|node| (node.manifest().version(), node.missing_catalogs())).await?;
        if self.judged_at == Some(knowledge) {
            return Ok(());
        }
        crate::index::catch_up(engine).await?;
        let mounted = Vec::from_iter(self.roots.values().filter_map(|root| root.name.clone()));
        let gaps = with_store(engine, move |store| undecided::judge(store, &mounted)).await?;
        self.library.backlog.report(gaps).await;
        self.judged_at = Some(knowledge);
        Ok(())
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
        let roots = roots.ok_or_else(|| Failure::new("the system did not list its drives in time"))?;
        let gone = self.roots.extract_if(.., |path, _| !roots.contains(path));
        for inlet in Vec::from_iter(gone.filter_map(|(_, root)| root.name.as_deref().map(inlet))) {
            self.judged_at = None;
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
        self.search_due_roots().await?;
        self.judge_unplugged_drives().await?;
        // No signal reports that a drive was plugged in.
        Ok(Next::Within(timing().drive_check.active))
    }
}

/// The library's side of a search.
#[derive(Clone)]
struct Known {
    shoots: Arc<ShootNames>,
    covered: Vec<PathBuf>,
    has_other_studio: bool,
}

/// Whether another studio may have stored jobs that this one has not heard of. One that seems connected may have just lost its network.
fn may_lack_jobs(node: &Node) -> bool {
    let manifest = node.manifest();
    let mut others = manifest.members().iter().filter(|(id, _)| **id != node.id());
    others.any(|(id, member)| member.role == Role::Studio && !manifest.is_lost(id))
}

impl Root {
    async fn search(&mut self, library: &Arc<Library>, path: &Path, known: Known) -> Result<(), Failure> {
        let begun = Instant::now();
        let searching = {
            let library = Arc::clone(library);
            let readings = Arc::clone(&self.readings);
            let top = path.to_owned();
            self.line.ask(move || survey(&library, &top, &known, &mut readings.lock()))
        };
        // Nobody can edit on a mount that does not answer, so its gaps stay as they are.
        let survey = searching.await.transpose()?.flatten();
        // One search that a busy computer has held up must not delay the next for minutes.
        let elapsed = begun.elapsed();
        let cost = self.last_cost.replace(elapsed).map_or(elapsed, |last| last.min(elapsed));
        let has_jobs = survey.as_ref().is_some_and(|survey| survey.has_jobs);
        if let Some(Survey { name, gaps, departed, .. }) = survey {
            for (job, gap) in departed {
                report_outside_job(library, Path::new(&job), path, gap).await?;
            }
            library.backlog.report(vec![(inlet(&name), gaps), (undecided::inlet(&name), Gaps::new())]).await;
            self.name = Some(name);
        }
        // The first search reads from a cold cache, and says little about the cost of the next.
        let longest = if self.earliest.is_none() { timing().folder_rescan } else { LONGEST_PAUSE };
        let pause = longest.min(cost * PAUSE_FACTOR);
        let period =
            if has_jobs { pause } else { longest.min(pause * QUIET_FACTOR).max(timing().folder_rescan) };
        let now = Instant::now();
        self.earliest = Some(now + pause);
        self.due = Some(now + period);
        Ok(())
    }
}

fn inlet(drive_name: &str) -> Inlet {
    Inlet::Drive(format!("{PREFIX}{drive_name}"))
}

struct Survey {
    name: String,
    gaps: Gaps,
    /// The gaps of the jobs that were moved or deleted since the last search.
    departed: Gaps,
    has_jobs: bool,
}

/// Returns `None` for a drive that left during the search. Blocks.
fn survey(
    library: &Library,
    top: &Path,
    known: &Known,
    readings: &mut Readings,
) -> Result<Option<Survey>, Failure> {
    let Known { shoots, covered, has_other_studio } = known;
    let store = &library.engine.store;
    let drive_id = file_system_id(top);
    let name = drive_id.clone().unwrap_or_else(|| top.display().to_string());
    let mut gaps = library.backlog.gaps(&inlet(&name));
    let is_home = home().is_some_and(|home| home == top);
    let mut protected = recorded_tops(store)?;
    protected.extend(library.watches.of_other_studios.lock().iter().cloned());
    // A card's own verdict accounts for its camera folders. A drive with a protected folder is no card, though it may have a copy of one.
    let mut of_card = Vec::from_iter(made_by_cameras(top));
    let has_protected_folder = protected.iter().any(|folder| folder.starts_with(top));
    of_card.retain(|_| !has_protected_folder);
    let has_volume = library.engine.volumes.all().values().any(|(folder, _)| folder.starts_with(top));
    let search = Search {
        is_home,
        // The home folder is never unplugged.
        takes_sample: *has_other_studio && !is_home,
        store,
        shoots,
        vanished: VanishedPhotos::recent(store, wall_millis()),
        covered: covered.iter().chain(&protected).cloned().chain(of_card).collect(),
        is_in_use: has_protected_folder || has_volume,
        reported: gaps.keys().map(PathBuf::from).collect(),
        exclusions: Exclusions::new(&WatchSettings::of(store).patterns_of(top)).unwrap_or_default(),
    };
    let jobs = search.run(top, readings)?;
    if !roots().contains(top) || file_system_id(top) != drive_id {
        return Ok(None);
    }
    let has_left = |job: &String, gap: &mut Gap| {
        let is_gone =
            Path::new(job).symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound);
        is_gone && !gap.is_left_out && !gap.samples.is_empty()
    };
    let departed = gaps.extract_if(.., has_left).collect();
    // A search that ran out of time proves nothing about the jobs that it did not reach.
    gaps.retain(|path, _| !jobs.is_complete && !jobs.found.contains_key(Path::new(path)));
    for (job, new_work) in jobs.found.iter().filter(|(_, new_work)| new_work.files > 0) {
        let advice = match new_work.folder_to_protect.as_deref() {
            folder if is_catalog(job) => catalog_advice(folder),
            Some(folder) => advice(folder),
            None => loose_files_advice(),
        };
        let gap = Gap {
            files: new_work.files,
            is_under_way: !new_work.is_settled,
            mark: Some(new_work.mark),
            samples: new_work.samples.clone(),
            ..file_gap(advice, None)
        };
        gaps.insert(job.display().to_string(), gap);
    }
    // A drive that may hold a job is searched as often as one that does.
    let has_jobs = !jobs.found.is_empty() || jobs.sample != Sample::default();
    undecided::save(store, &name, top, jobs.sample, wall_millis())?;
    Ok(Some(Survey { name, gaps, departed, has_jobs }))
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
        "this folder is outside your protected folders, and has new or changed photos of a job. Move them into a \
         protected folder"
    )
}

fn catalog_advice(folder_to_protect: Option<&Path>) -> Notice {
    const CHANGED: &str =
        "this catalog is outside your protected folders, and has changes that are not backed up";
    match folder_to_protect.map(|folder| Step::WatchJobs { folder: folder.display().to_string() }) {
        Some(step) => {
            notice!("job-outside", "{}. If you work in it, protect it: `{}`", public(&CHANGED), step)
        }
        None => notice!("job-outside", "{}. Move it into a protected folder", public(&CHANGED)),
    }
}

fn advice(folder_to_protect: &Path) -> Notice {
    let step = Step::WatchJobs { folder: folder_to_protect.display().to_string() };
    notice!(
        "job-outside",
        "this folder is outside your protected folders, and has new or changed work. If you work on it here, \
         protect it: `{}`",
        step
    )
}
