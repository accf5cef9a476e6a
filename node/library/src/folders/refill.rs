//! Puts the files that are missing in the working folder back at their paths. After a recovery that is all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::sample;
use safelight_common::{Content, Failure, Notice, Reporter, Step, blocking, notice};
use safelight_core::files::history::Tree;
use safelight_engine::settings::working_folder;
use safelight_platform::fs::rights;
use safelight_proto::id::{Hash, HistoryId};
use safelight_proto::journal::Item;
use safelight_proto::journal::Subject;
use safelight_store::Store;
use safelight_store::db::working::{Presence, WorkingFile};
use serde::{Deserialize, Serialize};

use super::contents::{NOT_IN_LIBRARY, Sources};
use super::fit::{fit_records, fitted};
use super::look::record_of;
use super::record::{item_of, log_of, record_from};
use super::{TOP, confined, files, left_out, stand_ins};
use crate::context::Library;
use crate::store::with_store;
use crate::working::fill::{CopiedDoc, WorkingCopy};
use crate::working::plan::Placing;
use crate::working::{WorkingError, as_path};

const KEY: &str = "working-goal";

/// The moment that the missing files are from. It also has their rights, and the empty folders.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Goal {
    history: [u8; 16],
    moment: u64,
    /// It is another computer's, and its files have no records here yet.
    is_bequest: bool,
}

impl Goal {
    pub fn of(store: &Store) -> Option<Self> {
        store.document(KEY)
    }

    pub fn new(history: HistoryId, moment: u64, is_bequest: bool) -> Self {
        Self { history: history.0, moment, is_bequest }
    }

    /// Keeps a goal or none, durably.
    pub async fn keep(library: &Library, goal: Option<Self>) -> Result<(), Failure> {
        with_store(&library.engine, move |store| store.keep_document(KEY, &goal)).await
    }

    /// With the files that get other paths here.
    async fn tree(self, library: &Library) -> Result<(Tree, Vec<String>), Failure> {
        let tree = with_store(&library.engine, move |store| store.tree(HistoryId(self.history), self.moment))
            .await?;
        Ok(fitted(library, confined(tree)).await)
    }
}

/// Notes the files of the working folder that this computer has taken over as missing, once.
pub async fn inherit(library: &Library) -> Result<(), Failure> {
    if !Goal::of(&library.engine.store).is_some_and(|goal| goal.is_bequest) {
        return Ok(());
    }
    let mut fillings = library.working.lock().await;
    let Some(goal) = Goal::of(&library.engine.store).filter(|goal| goal.is_bequest) else { return Ok(()) };
    let (tree, _) = goal.tree(library).await?;
    *fillings += 1;
    with_store(&library.engine, move |store| {
        let own = store.working_files(|_| true)?;
        let new = files(&tree).filter(|(path, _)| record_of(&own, path).is_none());
        let mut new: Vec<WorkingFile> = new.map(|(path, file)| record_from(path, file)).collect();
        new.iter_mut()
            .filter(|file| file.presence == Presence::There)
            .for_each(|file| file.presence = Presence::Missing);
        store.note_working_files(&new, &[])
    })
    .await?;
    Goal::keep(library, Some(Goal { is_bequest: false, ..goal })).await
}

/// What came back.
#[derive(Debug, Default)]
pub struct Refilled {
    /// Shoot by shoot.
    pub copied: Vec<CopiedDoc>,
    /// Caches and litter that the folder had.
    pub left_out: Vec<String>,
    /// Files whose names this drive cannot hold, each with its new path.
    pub renamed: Vec<String>,
}

/// A file to put there, and the content that it may replace.
pub(super) type Wish = (WorkingFile, Option<Hash>);

/// Gives the turn of a file, the lowest first; nothing where it is not to come now.
pub type Turn<'a> = &'a (dyn Fn(&WorkingFile) -> Option<usize> + Sync);

/// Puts the missing files back, and some that were `freed`.
pub async fn refill(
    library: &Arc<Library>,
    freed: Vec<WorkingFile>,
    turn: Turn<'_>,
    reporter: &Reporter,
) -> Result<Refilled, Failure> {
    let copy = WorkingCopy::begin(library, &[]).await.ok_or(WorkingError::NoWorkingFolder)?;
    if let Err(failure) = copy.folder() {
        return Ok(Refilled { copied: vec![CopiedDoc::failed(failure)], ..Refilled::default() });
    }
    let coming = missing(library).await?.into_iter().chain(freed).filter(|file| turn(file).is_some());
    let (coming, renamed) = fit_records(library, coming.collect()).await?;
    let mut wanted = coming.clone();
    if let Some(goal) = Goal::of(&library.engine.store) {
        // A path that was taken early has the record of what lies there, so it is not missing.
        let (tree, _) = goal.tree(library).await?;
        let then = files(&tree).map(|(path, file)| record_from(path, file));
        wanted.extend(then.filter(|file| file.presence == Presence::There && turn(file).is_some()));
    }
    let freed = coming.into_iter().filter(|file| file.presence != Presence::Missing).map(|file| (file, None));
    let replacing = stand_ins::wishes(library).await?.into_iter().chain(freed).collect();
    let mut refilled = refill_with(library, &copy, replacing, turn, reporter).await?;
    refilled.renamed.extend(renamed);
    if !reporter.is_cancelled() {
        tell_taken_paths(library, copy.folder()?, wanted, reporter).await?;
    }
    Ok(refilled)
}

/// Names the `wanted` files that did not come back because something else lies at their paths.
async fn tell_taken_paths(
    library: &Library,
    folder: PathBuf,
    wanted: Vec<WorkingFile>,
    reporter: &Reporter,
) -> Result<(), Failure> {
    let told: BTreeSet<_> =
        stand_ins::wishes(library).await?.into_iter().map(|(file, _)| file.path).collect();
    let taken: BTreeSet<String> = with_store(&library.engine, move |store| {
        let there = store.working_files(|file| file.presence == Presence::There)?;
        let is_taken = |file: &&WorkingFile| {
            record_of(&there, &file.path).is_none_or(|record| record.content.hash != file.content.hash)
                && !told.contains(&file.path)
                && folder.join(as_path(&file.path)).symlink_metadata().is_ok()
        };
        Ok(wanted
            .iter()
            .filter(is_taken)
            .map(|file| String::from_utf8_lossy(&file.path).into_owned())
            .collect())
    })
    .await?;
    if !taken.is_empty() {
        let advice = notice!(
            "Not put back, because the folder has different files under these names: {}. Nothing was overwritten. To \
             get the backed-up ones as well: {}",
            sample(&Vec::from_iter(taken)),
            Step::RestoreAll
        );
        reporter.notice(advice);
    }
    Ok(())
}

async fn missing(library: &Library) -> Result<Vec<WorkingFile>, Failure> {
    with_store(&library.engine, |store| store.working_files(|file| file.presence == Presence::Missing)).await
}

/// The same, and replaces some files.
pub(super) async fn refill_with(
    library: &Arc<Library>,
    copy: &WorkingCopy,
    replacing: Vec<Wish>,
    turn: Turn<'_>,
    reporter: &Reporter,
) -> Result<Refilled, Failure> {
    let (_busy, _reading) = (library.engine.scrubs.busy(), library.engine.volumes.begin("a restore"));
    let (mut by_shoot, mut is_all) = (BTreeMap::<_, Vec<Wish>>::new(), true);
    for (file, found) in missing(library).await?.into_iter().map(|file| (file, None)).chain(replacing) {
        match turn(&file) {
            Some(turn) => by_shoot.entry((turn, file.shoot.clone())).or_default().push((file, found)),
            None => is_all = false,
        }
    }
    let goal = Goal::of(&library.engine.store);
    let paths = by_shoot.values().flatten().map(|(file, _)| file.path.clone());
    let (tree, renamed) = match goal {
        Some(goal) => goal.tree(library).await?,
        None => (as_last_seen(library, paths.collect()).await?, Vec::new()),
    };
    let tree = Arc::new(tree);
    let items: Vec<_> = by_shoot.values().flatten().map(|(file, _)| item_of(file.clone())).collect();
    let sources = Arc::new(Sources::of(&library.engine, items.iter().collect()).await?);
    let folder = copy.folder()?;
    let mut copied = Vec::new();
    for wishes in by_shoot.into_values().take_while(|_| !reporter.is_cancelled()) {
        let lacking = wishes.iter().find(|(file, _)| !sources.located.contains_key(&file.content.hash));
        let problem =
            lacking.map(|(file, _)| notice!("{}: {}", as_path(&file.path), public(&NOT_IN_LIBRARY)));
        let (folder, sources, tree) = (folder.clone(), Arc::clone(&sources), Arc::clone(&tree));
        let plan =
            move || Ok(wishes.iter().filter_map(|wish| placing(&folder, wish, &sources, &tree)).collect());
        let mut done = copy.put(library, Box::new(plan), reporter).await;
        stand_ins::note(library, std::mem::take(&mut done.stand_ins)).await?;
        copied.push(CopiedDoc { problem: done.problem.or(problem), ..done });
    }
    if goal.is_none() || !is_all || reporter.is_cancelled() {
        return Ok(Refilled { copied, renamed, ..Refilled::default() });
    }
    let (left_out, shown) = (left_out(&tree).collect::<Vec<_>>(), folder.clone());
    let (made, left_out) = blocking(move || {
        let gone = left_out.into_iter().filter(|path| folder.join(path).symlink_metadata().is_err());
        (make_folders(&folder, &tree), gone.collect())
    })
    .await;
    copied.extend(made.err().map(|error| {
        CopiedDoc::failed(Failure::new(notice!(
            "a folder in {} cannot be made: {}",
            shown,
            Notice::of_error(&error)
        )))
    }));
    if copied.iter().all(|copy| copy.problem.is_none()) {
        Goal::keep(library, None).await?;
    }
    Ok(Refilled { copied, left_out, renamed })
}

/// What the history of the working folder says of some paths.
async fn as_last_seen(library: &Library, paths: Vec<Vec<u8>>) -> Result<Tree, Failure> {
    let Some(folder) = working_folder(&library.engine.store) else { return Ok(Tree::new()) };
    let Some(history) = log_of(Subject::Working, &folder).history(&library.engine).await? else {
        return Ok(Tree::new());
    };
    with_store(&library.engine, move |store| store.items(history.id, &paths)).await
}

/// Nothing where something else lies at the path: that is somebody's work, and stays. Blocks.
fn placing(folder: &Path, (file, replaces): &Wish, sources: &Sources, tree: &Tree) -> Option<Placing> {
    let path = folder.join(as_path(&file.path));
    let found = match path.symlink_metadata() {
        Ok(_) => Some(
            Content::read(&path)
                .ok()
                .map(|found| found.hash)
                .filter(|hash| *hash == file.content.hash || Some(*hash) == *replaces)?,
        ),
        Err(_) => None,
    };
    let rights = if let Some(Item::File(then)) = tree.get(&file.path) { then.rights } else { None };
    Some(Placing {
        record: WorkingFile { presence: Presence::There, ..file.clone() },
        places: sources.places(file.content.hash),
        rights,
        has_date: true,
        found,
        earlier: sources.earlier.of(file.content.hash, &file.name),
        stands_in_for: None,
    })
}

/// Makes the folders of a moment, also the empty ones, with their modes. Links are not followed. Blocks.
fn make_folders(top: &Path, tree: &Tree) -> std::io::Result<()> {
    for (path, item) in tree.iter().filter(|(path, _)| *path != TOP) {
        let Item::Folder(mode) = item else { continue };
        let (below, path) = (as_path(path), top.join(as_path(path)));
        let is_blocked = |above: &Path| {
            above.parent().is_some() && top.join(above).symlink_metadata().is_ok_and(|found| !found.is_dir())
        };
        if !below.ancestors().any(is_blocked) {
            fs::create_dir_all(&path)?;
            // Whoever restores it can go on working in it. Not every drive has modes.
            let _ = rights::set_mode(&path, mode | 0o700);
        }
    }
    Ok(())
}
