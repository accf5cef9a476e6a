//! Keeps the index and the thumbnails of every shoot in a studio's cache, and nothing else.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Reporter, Signal, blocking, timing};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_platform::memory;
use safelight_proto::id::RollId;

use crate::browse::{index, old_sidecars, thumbnails};
use crate::context::Library;
use crate::listing::sections::Sections;
use crate::listing::shown;
use crate::restore::target::Target;
use crate::restore::work::Work;
use crate::shoots::{ShootView, list_shoots};

/// What could not be had is tried again after this many times as long as the try took, and within an hour.
const REST_FACTOR: u32 = 20;
const LONGEST_REST: Duration = Duration::from_secs(3600);
/// Behind the name of an index: an empty item which says that all thumbnails of that shoot are here.
const WHOLE: &str = "-whole";

/// Waits while photos move.
pub struct CacheFiller {
    library: Arc<Library>,
    /// The versions of manifest, names and cache when the cache was whole.
    done: Option<[u64; 3]>,
    conflicts: BTreeMap<String, Vec<String>>,
}

impl CacheFiller {
    pub fn new(library: &Arc<Library>) -> Self {
        Self { library: Arc::clone(library), done: None, conflicts: BTreeMap::new() }
    }
}

impl Worker for CacheFiller {
    const JOB: Job = Job { name: "cache", activity: "keeping search and thumbnails up to date" };

    fn signals(&self) -> Vec<&Signal> {
        let engine = &self.library.engine;
        [engine.activity(), vec![engine.names.changed(), self.library.cache.discarded()]].concat()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.library.engine;
        let manifest = engine.core.ask(|node| node.manifest().version()).await?;
        let versions = Some([manifest, engine.names.version(), self.library.cache.generation()]);
        if self.done == versions || engine.scrubs.is_busy() {
            return Ok(Next::OnChange);
        }
        let outcome = round(&self.library, &mut self.conflicts).await;
        blocking(memory::release_free_memory).await;
        let in_vain = outcome?;
        if !in_vain.is_zero() {
            return Ok(Next::After((in_vain * REST_FACTOR).clamp(timing().batch, LONGEST_REST)));
        }
        self.done = versions;
        Ok(Next::OnChange)
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}

/// Brings the cache up to date; gives the time spent on shoots that are not whole yet.
async fn round(
    library: &Arc<Library>,
    conflicts: &mut BTreeMap<String, Vec<String>>,
) -> Result<Duration, Failure> {
    let shoots = list_shoots(&library.engine).await?;
    let indexes: BTreeSet<String> = shoots.iter().map(index::name).collect();
    note_conflicts(library, &shoots, &indexes, conflicts).await?;
    let rolls = shoots.iter().flat_map(|shoot| &shoot.rolls);
    let rolls: BTreeSet<RollId> =
        rolls.flat_map(|roll| roll.references.iter().copied().chain([roll.roll])).collect();
    let wanted = move |name: &str| match thumbnails::roll_of(name).or_else(|| old_sidecars::roll_of(name)) {
        Some(roll) => rolls.contains(&roll),
        None => indexes.contains(name.trim_end_matches(WHOLE)),
    };
    let keeper = Arc::clone(library);
    let kept = blocking(move || keeper.cache.keep_only(wanted)).await;
    let mut in_vain = Duration::ZERO;
    for shoot in shoots.iter().rev() {
        let (name, begun) = (index::name(shoot), Instant::now());
        if !kept.contains(&format!("{name}{WHOLE}")) && !fetch(library, shoot, kept.contains(&name)).await? {
            in_vain += begun.elapsed();
        }
    }
    Ok(in_vain)
}

/// Tells `status` of files with two edits. `known` has them by the name of each index that was read.
async fn note_conflicts(
    library: &Arc<Library>,
    shoots: &[ShootView],
    indexes: &BTreeSet<String>,
    known: &mut BTreeMap<String, Vec<String>>,
) -> Result<(), Failure> {
    known.retain(|name, _| indexes.contains(name));
    // One ingest cannot be at odds with itself.
    let unread =
        shoots.iter().filter(|shoot| shoot.rolls.len() > 1 && !known.contains_key(&index::name(shoot)));
    let read = index::summaries(library, unread.cloned().collect()).await?;
    known.extend(read.into_iter().map(|(shoot, summary)| (index::name(&shoot), summary.conflicts)));
    let of = |shoot: &ShootView| {
        Some((shoot.name.clone()?, known.get(&index::name(shoot)).filter(|files| !files.is_empty())?.clone()))
    };
    *library.conflicts.lock() = shoots.iter().filter_map(of).collect();
    Ok(())
}

/// Caches a shoot's index and thumbnails. Returns whether all of them are cached now.
async fn fetch(library: &Arc<Library>, shoot: &ShootView, has_index: bool) -> Result<bool, Failure> {
    let (keeper, generation) = (Arc::clone(library), library.cache.generation());
    if !blocking(move || keeper.cache.has_room()).await {
        return Ok(false);
    }
    let mut sections = Sections::of(&library.engine, shoot).await?;
    if !sections.is_complete {
        return Ok(false);
    }
    let mut builder = (!has_index).then(index::Builder::default);
    let mut sheets = Vec::new();
    let mut sidecars = Vec::new();
    while let Some(lists) = sections.next().await? {
        let listing = index::with_old_marks(library, lists).await;
        sheets.extend(thumbnails::sheets(listing.files(shown(shoot))));
        sidecars.extend(old_sidecars::unread(listing.files(shown(shoot))));
        if let Some(so_far) = builder {
            builder = Some(so_far.add(library, shoot, listing).await);
        }
    }
    if let Some(builder) = builder {
        builder.keep(library, shoot).await;
    }
    let (reporter, _reports) = Reporter::new(Duration::ZERO);
    let mut work = Work::new(&library.engine, Target::Nowhere, Vec::new(), &reporter, "fetching thumbnails");
    work.polite = true;
    for sheet in sheets {
        if sheet.read(library, &mut work).await.is_err() {
            return Ok(false);
        }
    }
    for (roll, sidecars) in sidecars {
        match old_sidecars::read(library, roll, sidecars, &mut work).await {
            Ok(true) => show_new_marks(library, shoot).await?,
            Ok(false) => {}
            Err(_) => return Ok(false),
        }
    }
    let (keeper, name) = (Arc::clone(library), index::name(shoot) + WHOLE);
    // A cache that started anew meanwhile has lost the first sheets.
    Ok(library.cache.generation() == generation && blocking(move || keeper.cache.put(&name, &[])).await)
}

/// Replaces the index and the albums that were made before a shoot's old sidecars were read.
async fn show_new_marks(library: &Arc<Library>, shoot: &ShootView) -> Result<(), Failure> {
    index::make(library, shoot).await?;
    let _making = library.cache.albums.making.lock().await;
    library.cache.albums.kept.clear();
    Ok(())
}
