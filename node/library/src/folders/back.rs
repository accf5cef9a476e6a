//! Takes the working folder back to an earlier moment.
//!
//! A file is removed or replaced only while the library can read what is in it. Any other file in the way is set aside. The present
//! state stays in the history, so going back can be undone, and after a crash it can be run again.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use safelight_common::clutter::SET_ASIDE;
use safelight_common::{Content, Failure, Reporter, blocking, wall_millis};
use safelight_core::files::history::Tree;
use safelight_engine::settings::working_folder;
use safelight_platform::fs::durable::sync_many;
use safelight_platform::fs::file;
use safelight_platform::fs::times::Times;
use safelight_platform::path::{portable, real};
use safelight_proto::id::Hash;
use safelight_proto::journal::{Item, Subject};
use safelight_store::db::working::{Presence, WorkingFile};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::alarm::Alarm;
use super::contents::{locate, rebuildable};
use super::fit::fitted;
use super::look::{Look, Scope, Seen, look, record_of};
use super::record::{log_of, record, record_from};
use super::refill::{Goal, Refilled, Turn, Wish, refill_with};
use super::{FolderAt, FolderError, files, stand_ins};
use crate::context::Library;
use crate::listing::as_of::AsOf;
use crate::lookup::custody::{Custody, custody, is_readable};
use crate::restore::target::Target;
use crate::restore::work::Work;
use crate::sqlite;
use crate::store::with_store;
use crate::working::fill::{WorkingCopy, unwritable};
use crate::working::staging::{Staging, is_marked};
use crate::working::{WorkingError, as_path};

/// What going back changes, by paths below the folder.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ChangesDoc {
    /// The time of the moment.
    pub moment: Option<AsOf>,
    /// Files that come back.
    pub added: Vec<String>,
    /// Files that get their earlier content or date.
    pub replaced: Vec<String>,
    /// Files that were not there then. The library keeps them.
    pub removed: Vec<String>,
    /// Files that the library does not have, or cannot read now. They go to `.safelight-set-aside` in the folder.
    pub set_aside: Vec<String>,
    /// Files that cannot come back, since they were deleted from the library. What lies at their paths stays.
    pub unavailable: Vec<String>,
}

/// The folder as it is, beside the moment that it is to become.
struct Comparison {
    look: Look,
    known: Vec<WorkingFile>,
    tree: Tree,
    /// Files that leave their paths, with their content where the library can read it.
    leaving: Vec<(Seen, Option<Content>)>,
    /// The records of the files that come to a free path.
    coming: Vec<WorkingFile>,
    replacing: Vec<Wish>,
    changes: ChangesDoc,
}

/// What going back to a moment would change.
pub async fn preview(library: &Arc<Library>, at: &FolderAt) -> Result<ChangesDoc, Failure> {
    Ok(Comparison::of(library, at, None).await?.changes)
}

pub async fn go_back(
    library: &Arc<Library>,
    at: &FolderAt,
    turn: Turn<'_>,
    reporter: &Reporter,
) -> Result<(ChangesDoc, Refilled), Failure> {
    let copy = WorkingCopy::begin(library, &[]).await.ok_or(WorkingError::NoWorkingFolder)?;
    let (folder, staging) = (copy.folder()?, copy.staging().ok_or(WorkingError::NoWorkingFolder)?);
    let no_round = library.watches.working_round.lock().await;
    let mut plan = Comparison::of(library, at, Some(reporter)).await?;
    if Alarm::of(&library.engine.store, &folder).is_none() {
        record(&library.engine, &log_of(Subject::Working, &folder), &plan.look, plan.known.clone()).await?;
    }
    Goal::keep(library, Some(Goal::new(at.history.id, at.mark.number, false))).await?;
    stand_ins::forget(library).await?;
    let (changes, replacing, undone) =
        (plan.changes.clone(), std::mem::take(&mut plan.replacing), plan.undone());
    let mut fillings = library.working.lock().await;
    *fillings += 1;
    let store = Arc::clone(&library.engine.store);
    blocking(move || {
        plan.clear(&staging).map_err(unwritable)?;
        let (noted, forgotten) = plan.records();
        Ok::<_, Failure>(store.note_working_files(&noted, &forgotten)?)
    })
    .await?;

    drop((fillings, no_round));
    let refilled = refill_with(library, &copy, replacing, turn, reporter).await?;
    as_edits(library, undone).await?;
    // Until then a restore goes back once more.
    if !reporter.is_cancelled() && refilled.copied.iter().all(|copy| copy.problem.is_none()) {
        Alarm::end(&library.engine, &folder).await?;
    }
    Ok((changes, refilled))
}

/// Stands for the time of change in a record whose file has gone back, until that is taken in. It matches no file.
const GONE_BACK_NS: i64 = i64::MIN + 1;

/// Whether `file` was saved over an earlier content than its `record` names.
pub(crate) fn was_saved_after_going_back(record: &WorkingFile, file: &WorkingFile) -> bool {
    record.times.changed_ns == GONE_BACK_NS && record.times.modified_ns != file.times.modified_ns
}

/// Has the files that got an earlier content taken in as edits, so that their shoots go back, too. `before` are their later records.
async fn as_edits(library: &Library, mut before: Vec<WorkingFile>) -> Result<(), Failure> {
    let mut fillings = library.working.lock().await;
    *fillings += 1;
    with_store(&library.engine, move |store| {
        let now = store.working_files(|file| file.presence == Presence::There)?;
        before.retain(|file| record_of(&now, &file.path).is_some_and(|now| now.content != file.content));
        for file in &mut before {
            let restored = record_of(&now, &file.path).map_or(file.times, |now| now.times);
            file.presence = Presence::There;
            file.times = Times { changed_ns: GONE_BACK_NS, ..restored };
        }
        store.note_working_files(&before, &[])
    })
    .await
}

/// Those of the contents that the library can give back. A preview goes by the records; in earnest each is rebuilt.
async fn kept_of(
    library: &Library,
    contents: Vec<Content>,
    in_earnest: Option<&Reporter>,
) -> Result<HashSet<Hash>, Failure> {
    let Some(reporter) = in_earnest else {
        let all = custody(&library.engine, contents, is_readable).await?;
        return Ok(all
            .into_iter()
            .filter(|(_, custody)| *custody == Custody::Kept)
            .map(|(hash, _)| hash)
            .collect());
    };
    let mut work =
        Work::new(&library.engine, Target::Nowhere, Vec::new(), reporter, "checking what leaves the folder");
    work.tally.expect(contents.len() as u64, contents.iter().map(|content| content.bytes).sum());
    rebuildable(&library.engine, &mut work, contents).await
}

impl Comparison {
    async fn of(
        library: &Arc<Library>,
        at: &FolderAt,
        in_earnest: Option<&Reporter>,
    ) -> Result<Self, Failure> {
        let folder = working_folder(&library.engine.store).ok_or(WorkingError::NoWorkingFolder)?;
        let ((tree, _), known) = (
            fitted(library, at.tree(&library.engine).await?).await,
            with_store(&library.engine, |store| store.working_files(|_| true)).await?,
        );
        let (scope, path) = (Scope::with_folders_of(&known), folder.display().to_string());
        let look = blocking(move || is_marked(&folder).then(|| look(&real(&folder), &scope, None)))
            .await
            .ok_or(WorkingError::FolderGone { path })?;
        let wanted: Vec<WorkingFile> = at.files(&tree).map(|(path, file)| record_from(path, file)).collect();
        let available = locate(&library.engine, wanted.iter().map(|file| file.content).collect()).await?;
        let recorded =
            |file: &Seen| record_of(&known, file.source.name_bytes()).filter(|record| file.matches(record));
        let is_as_then = |file: &Seen| {
            let state = |record: &WorkingFile| (record.content, record.times.modified_ns);
            recorded(file).is_some_and(|now| record_of(&wanted, &now.path).map(state) == Some(state(now)))
        };
        let (staying, differing): (Vec<&Seen>, Vec<&Seen>) =
            look.files.iter().partition(|file| is_as_then(file));
        let contents = differing.iter().filter_map(|file| Some(recorded(file)?.content)).collect();
        let kept = kept_of(library, contents, in_earnest).await?;
        let staying: HashSet<&[u8]> = staying.iter().map(|file| file.source.name_bytes()).collect();
        let mut changes = ChangesDoc { moment: Some(AsOf(at.mark.time_ms)), ..ChangesDoc::default() };
        let (mut leaving, mut replaced, mut replacing, mut coming) =
            (Vec::new(), HashMap::new(), Vec::new(), Vec::new());
        for file in differing {
            let (then, name) = (record_of(&wanted, file.source.name_bytes()), file.source.name.clone());
            let content =
                recorded(file).map(|now| now.content).filter(|now| kept.contains(&now.hash) && !file.has_log);
            if file.lock.is_some()
                || look.skipped.contains(&sqlite::beside(as_path(file.source.name_bytes()), ".lock"))
                || (!file.has_log
                    && look.skipped.contains(&sqlite::beside(as_path(file.source.name_bytes()), "-shm")))
            {
                return Err(FolderError::CatalogIsOpen { path: name }.into());
            }
            match (then, content) {
                (Some(then), _) if !available.contains_key(&then.content.hash) => continue,
                (Some(then), Some(now)) if then.content != now => {
                    replaced.insert(&then.path, Some(now.hash));
                    continue;
                }
                (Some(then), Some(_)) => replaced.extend([(&then.path, None)]),
                (None, Some(_)) => changes.removed.push(name),
                (_, None) => changes.set_aside.push(name),
            }
            leaving.push((file.clone(), content));
        }
        for then in wanted.iter().filter(|then| !staying.contains(then.path.as_slice())) {
            let (name, found) = (String::from_utf8_lossy(&then.path).into_owned(), replaced.get(&then.path));
            match found {
                _ if !available.contains_key(&then.content.hash) => {
                    changes.unavailable.push(name);
                    continue;
                }
                Some(Some(now)) => replacing.push((then.clone(), Some(*now))),
                _ => coming.push(WorkingFile { presence: Presence::Missing, ..then.clone() }),
            }
            if found.is_some() { changes.replaced.push(name) } else { changes.added.push(name) }
        }
        Ok(Self { look, known, tree, leaving, coming, replacing, changes })
    }

    /// The present records of the files that get an earlier content.
    fn undone(&self) -> Vec<WorkingFile> {
        let pairs = files(&self.tree).filter_map(|(path, then)| Some((record_of(&self.known, path)?, then)));
        pairs
            .filter(|(now, then)| now.name == then.name && now.content.hash != then.hash)
            .map(|(now, _)| now.clone())
            .collect()
    }

    /// Takes the leaving files and the later folders away. What is needed at another path goes to the staging folder. Blocks.
    fn clear(&self, staging: &Staging) -> io::Result<()> {
        let needed: HashSet<Hash> = self.coming.iter().map(|file| file.content.hash).collect();
        let aside = self.look.folder.join(SET_ASIDE).join(AsOf(wall_millis()).to_string().replace(':', "."));
        for (file, content) in &self.leaving {
            let Ok(now) = file.source.path.symlink_metadata() else { continue };
            match content.filter(|_| Times::at(&file.source.path, &now) == file.times) {
                Some(content) if needed.contains(&content.hash) => {
                    file::rename(&file.source.path, staging.path(content.hash))?
                }
                Some(_) => file::remove(&file.source.path)?,
                None => set_aside(
                    &file.source.path,
                    &aside.join(as_path(file.source.name_bytes())),
                    file.has_log,
                )?,
            }
        }
        let is_later = |path: &&PathBuf| {
            path.parent().is_some() && !matches!(self.tree.get(&*portable(path)), Some(Item::Folder(_)))
        };
        for folder in self.look.folders.keys().rev().filter(is_later) {
            // One with caches or litter in it stays.
            let _ = fs::remove_dir(self.look.folder.join(folder));
        }
        let left =
            self.leaving.iter().flat_map(|(file, _)| as_path(file.source.name_bytes()).ancestors().skip(1));
        let changed = BTreeSet::from_iter(left)
            .into_iter()
            .flat_map(|folder| [self.look.folder.join(folder), aside.join(folder)]);
        sync_many(&self.look.folder, changed.chain([self.look.folder.join(SET_ASIDE), staging.dir.clone()]))
    }

    /// The records to note, and the paths to forget. What is not to come back counts as removed by people.
    fn records(&self) -> (Vec<WorkingFile>, Vec<Vec<u8>>) {
        let mut there: HashSet<&[u8]> = self.look.files.iter().map(|file| file.source.name_bytes()).collect();
        for (file, _) in &self.leaving {
            there.remove(file.source.name_bytes());
        }
        let moved: BTreeSet<_> = self.coming.iter().map(|file| (&file.shoot, &file.name)).collect();
        let gone = self.known.iter().filter(|file| !there.contains(file.path.as_slice()));
        let (moved, gone): (Vec<_>, Vec<_>) =
            gone.partition(|file| moved.contains(&(&file.shoot, &file.name)));
        let removed = gone
            .into_iter()
            .filter(|file| file.presence != Presence::Freed)
            .map(|file| WorkingFile { presence: Presence::Removed, ..file.clone() });
        (
            removed.chain(self.coming.iter().cloned()).collect(),
            moved.into_iter().map(|file| file.path.clone()).collect(),
        )
    }
}

/// Moves a file, and a catalog's logs with it.
fn set_aside(path: &Path, to: &Path, has_log: bool) -> io::Result<()> {
    fs::create_dir_all(to.parent().unwrap_or(to))?;
    file::rename(path, to)?;
    let logs = if has_log { sqlite::logs(path) } else { Vec::new() };
    logs.into_iter()
        .try_for_each(|(ending, _)| file::rename(sqlite::beside(path, ending), sqlite::beside(to, ending)))
}
