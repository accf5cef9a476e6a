//! What pages ask about folders: which are protected, which were declined, which have yet to come back, and what lay in them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Notice, blocking};
use safelight_folders::tree::{Tree, ancestors, files, last_name, package, path_of};
use safelight_library::checkout::folder::Folder;
use safelight_library::folders::{self, FolderChoice};
use safelight_library::spelling::contains_loosely;
use safelight_library::store::with_store;
use safelight_library::watches::{Census, WatchSettings, WatchState};
use safelight_proto::journal::Presence;
use safelight_proto::vocabulary::Role;

use crate::app::App;
use crate::archive::{NeedDoc, needs};
use crate::overview::links::Speeds;
use crate::recover::job::LOOKING;
use crate::takeover::TakeoverDoc;
use crate::takeover::folders::FormerFolder;
use crate::takeover::survey::{ASSUMED_BYTES_PER_SECOND, Answers};
use crate::watch::folder_named;
use crate::withdrawn::change_document;

/// Under which the store has the folders that were proposed, and are not to be protected.
pub(crate) const DECLINED: &str = "declined-folders";

pub struct Protected {
    /// As it was added.
    pub path: PathBuf,
    pub now_at: PathBuf,
    pub state: WatchState,
    pub holds_damage: bool,
    pub is_gone: bool,
}

pub fn protected(app: &App) -> Vec<Protected> {
    let describe = |folder: Folder| Protected {
        now_at: folder.now_at(),
        state: app.library.watches.course(&folder.target()),
        holds_damage: folder.holds_damage(),
        is_gone: folder.is_gone(),
        path: folder.path,
    };
    Folder::all(&app.library).into_iter().map(describe).collect()
}

pub async fn census(app: &App, folder: &Path) -> Result<Arc<Census>, Failure> {
    Folder::at(&app.library, folder).with(Folder::census).await
}

/// See [`Folder::make_anew`].
pub async fn make_anew(app: &App, folder: &str) -> Result<(), Failure> {
    folder_named(&app.library, folder)?.with(Folder::make_anew).await
}

pub fn declined(app: &App) -> BTreeSet<String> {
    app.engine.store.document(DECLINED)
}

pub async fn decline(app: &App, folders: Vec<String>) -> Result<(), Failure> {
    with_store(&app.engine, |store| {
        change_document(store, DECLINED, |all: &mut BTreeSet<String>| all.extend(folders))
    })
    .await
}

/// What so many more bytes take at each place, or what would make room for them.
pub async fn outlook(app: &App, bytes: u64) -> Result<(Vec<NeedDoc>, Option<Notice>), Failure> {
    let speeds = Speeds::measured(&app.engine);
    Ok(app.engine.core.ask(move |node| needs(node, &speeds, bytes)).await?)
}

/// The paths of the replaced computer's folders that have no place here yet.
pub fn awaited(app: &App) -> Vec<String> {
    let store = &app.engine.store;
    let is_recent = TakeoverDoc::last(store).is_some();
    let all = FormerFolder::all(store).into_iter();
    all.filter(|former| is_recent && former.here(store).is_none()).map(|former| former.path).collect()
}

/// Whether a recovery plan may have something to do: a studio was taken over lately, or one is gone.
pub async fn may_need_recovery(app: &App) -> Result<bool, Failure> {
    let store = &app.engine.store;
    let has_lost_studio = app.engine.core.ask(|node| {
        node.manifest()
            .members()
            .iter()
            .any(|(id, member)| member.role == Role::Studio && node.manifest().is_lost(id))
    });
    Ok(TakeoverDoc::last(store).is_some()
        || Answers::confirmed(store).is_some()
        || crate::recover::is_recent(store)
        || (has_lost_studio.await? && !app.recovery.lock().steps.is_empty()))
}

/// How far the restore of the old computer's folders has come.
pub struct RecoveryProgress {
    /// The owner has confirmed a plan that is not finished.
    pub is_confirmed: bool,
    pub bytes_left: u64,
    pub time_left: Duration,
    /// Set while no data is moving, with the reason.
    pub note: Option<String>,
    pub notices: Vec<Notice>,
}

/// `missing_bytes` is what the running restores lack according to their records, which change only after each job.
pub fn recovery_progress(app: &App, missing_bytes: u64) -> RecoveryProgress {
    let is_confirmed = Answers::confirmed(&app.engine.store).is_some();
    let mut state = app.recovery.lock();
    let progress = state.progress();
    let bytes_left = missing_bytes.saturating_sub(progress.bytes_done);
    let measured = (missing_bytes > 0).then(|| state.bytes_per_second(bytes_left, Instant::now())).flatten();
    RecoveryProgress {
        is_confirmed,
        bytes_left,
        time_left: Duration::from_secs(bytes_left / measured.unwrap_or(ASSUMED_BYTES_PER_SECOND)),
        note: progress.note.filter(|note| note != LOOKING),
        notices: state.notices.iter().cloned().collect(),
    }
}

/// A file or a job that lies in a folder, or once did.
pub struct Hit {
    /// The path of that folder, and the id of its computer.
    pub folder: String,
    pub node: String,
    /// That folder is protected here.
    pub is_here: bool,
    pub path: String,
    pub is_folder: bool,
    pub is_gone: bool,
}

/// All whose last names have each of the `words`, in the folders of all studios. What is gone comes first.
pub async fn search(app: &App, words: &str) -> Result<Vec<Hit>, Failure> {
    let ((all, studios), mut hits) = (folders::all(&app.engine).await?, Vec::new());
    let (own, mut seen) = (WatchSettings::protected(&app.engine.store), BTreeSet::new());
    for at in FolderChoice::default().among(&all, &studios).unwrap_or_default() {
        let sought = words.to_owned();
        // A name can have all the words only if its whole path has them.
        let may_match = move |key: &[u8]| has_all_words(path_of(key), &sought);
        let tree = at.part_of_tree(&app.engine, may_match).await?;
        let words = words.to_owned();
        let is_own = studios.own.contains(&at.history.studio);
        let is_here = is_own && own.contains(&at.path().into());
        for (path, (is_folder, is_gone)) in blocking(move || matches(&tree, &words)).await {
            if !is_own || seen.insert((at.path(), path.clone())) {
                hits.push(Hit {
                    folder: at.path(),
                    node: at.history.studio.to_string(),
                    is_here,
                    path,
                    is_folder,
                    is_gone,
                });
            }
        }
    }
    hits.sort_by_key(|hit| (!hit.is_gone, !hit.is_here, !hit.is_folder));
    Ok(hits)
}

/// For each path: whether it is a folder, and whether all of it is gone. A catalog counts as one file.
fn matches(tree: &Tree, words: &str) -> BTreeMap<String, (bool, bool)> {
    let mut found = BTreeMap::new();
    for (key, file) in files(tree) {
        let path = package(path_of(key)).unwrap_or(path_of(key));
        for part in ancestors(path).chain([path]) {
            if has_all_words(last_name(part), words) {
                found.entry(String::from_utf8_lossy(part).into_owned()).or_insert((part != path, true)).1 &=
                    file.presence != Presence::There;
            }
        }
    }
    found
}

fn has_all_words(text: &[u8], words: &str) -> bool {
    let text = String::from_utf8_lossy(text);
    words.split_whitespace().all(|word| contains_loosely(&text, word))
}
