//! Watched folders: what appears in them is taken in.
//!
//! A folder is looked through now and then rather than listened to: shares tell nobody of changes, and what came while this node was
//! off is found all the same. One that looks as it did when all of it was in costs no more than that look.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use safelight_proto::id::Hash;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use crate::blobs::blocking;
use crate::commands::failure::Failure;
use crate::commands::ingest::listed::{Listed, Looks};
use crate::commands::ingest::{Choose, Ingest, Wait, ingest_chosen};
use crate::commands::reporter::Reporter;
use crate::commands::typed::RawPath;
use crate::disk::walk::{Kind, walk};
use crate::shell::Shell;
use crate::store::{Store, StoreError};

/// Most folders that one node watches.
pub const MAX_WATCHED: usize = 64;

/// Under which the folders stand in the store.
const KEY: &str = "watched";

/// Between two looks at the folders; longer where a look takes long.
const LOOK: Duration = Duration::from_secs(10);
/// Looks take at most this share of the time.
const SHARE: u32 = 50;
/// A file that changed within this time may still be written.
const SETTLED: Duration = Duration::from_secs(5);
/// After a failure a folder is left alone for so long.
const PAUSE: Duration = Duration::from_secs(600);

/// How names of files begin and end that programs have not finished.
const UNFINISHED: [&str; 6] = [".tmp", ".part", ".partial", ".crdownload", ".download", "~"];

/// A folder that is watched.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watched {
    pub path: RawPath,
    /// The shoot that its files go to.
    pub shoot: String,
}

/// How a folder fares, since this node started.
#[derive(Debug, Clone, Default)]
pub struct Course {
    /// Files taken in.
    pub taken: u64,
    /// What keeps the rest from it.
    pub problem: Option<String>,
}

/// What is known of the watched folders while the node runs.
#[derive(Default)]
pub struct Watches {
    courses: Mutex<BTreeMap<PathBuf, Course>>,
    /// Rung when folders come or go.
    pub bell: Notify,
}

impl Watches {
    pub fn course(&self, folder: &Path) -> Course {
        self.courses.lock().unwrap_or_else(PoisonError::into_inner).get(folder).cloned().unwrap_or_default()
    }

    /// One sentence for each folder that something is wrong with.
    pub fn warnings(&self) -> Vec<String> {
        let courses = self.courses.lock().unwrap_or_else(PoisonError::into_inner);
        let troubled = courses.iter().filter_map(|(folder, course)| Some((folder, course.problem.as_ref()?)));
        troubled.map(|(folder, why)| format!("the watched folder {}: {why}", folder.display())).collect()
    }

    fn note(&self, folder: &Path, taken: u64, problem: Option<String>) {
        let mut courses = self.courses.lock().unwrap_or_else(PoisonError::into_inner);
        let course = courses.entry(folder.to_owned()).or_default();
        *course = Course { taken: course.taken + taken, problem };
    }

    fn keep_only(&self, folders: &[Watched]) {
        let mut courses = self.courses.lock().unwrap_or_else(PoisonError::into_inner);
        courses.retain(|known, _| folders.iter().any(|folder| folder.path.as_path() == known));
    }
}

/// The folders that this node watches.
pub fn watched(store: &Store) -> Vec<Watched> {
    store.setting(KEY).and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
}

/// Changes which folders are watched, durably. Blocks.
pub fn watch(store: &Store, folders: &[Watched]) -> Result<(), StoreError> {
    store.set(KEY, &serde_json::to_string(folders).expect("folders are plain JSON"))
}

/// What a folder was like at some moment.
#[derive(Default)]
struct Seen {
    /// When all that was in it had been taken in.
    all_in: Option<Hash>,
    /// Not before.
    again: Option<Instant>,
}

/// Takes in what appears in the watched folders, until the node stops.
pub async fn keep(shell: Arc<Shell>) {
    let mut seen: BTreeMap<PathBuf, Seen> = BTreeMap::new();
    let mut pause = LOOK;
    loop {
        tokio::select! {
            () = tokio::time::sleep(pause) => {}
            () = shell.watches.bell.notified() => {}
        }
        let (begun, folders) = (Instant::now(), watched(&shell.store));
        seen.retain(|known, _| folders.iter().any(|folder| folder.path.as_path() == known));
        shell.watches.keep_only(&folders);
        for folder in folders {
            let path = folder.path.as_path().to_owned();
            let seen = seen.entry(path.clone()).or_default();
            if seen.again.is_some_and(|again| Instant::now() < again) {
                continue;
            }
            match look_at(&shell, &folder, seen).await {
                Ok((taken, None)) => shell.watches.note(&path, taken, None),
                Ok((taken, problem)) => {
                    seen.again = Some(Instant::now() + PAUSE);
                    shell.watches.note(&path, taken, problem);
                }
                Err(failure) => {
                    seen.again = Some(Instant::now() + PAUSE);
                    shell.watches.note(&path, 0, Some(failure.message));
                }
            }
        }
        pause = LOOK.max(begun.elapsed() * SHARE);
    }
}

/// Takes in what is new in a folder; gives the number of files, and what is wrong.
async fn look_at(
    shell: &Arc<Shell>,
    folder: &Watched,
    seen: &mut Seen,
) -> Result<(u64, Option<String>), Failure> {
    let path = folder.path.as_path().to_owned();
    let Some((now, settled)) = blocking(move || look(&path)).await else {
        seen.all_in = None;
        return Ok((0, Some("it is not there".into())));
    };
    if seen.all_in == Some(now) {
        return Ok((0, None));
    }
    // Whoever asked has no part in it: nothing is shown, and only the node's end breaks it off.
    let (reporter, _reports) = Reporter::new(PAUSE);
    let listed = Arc::new(Listed::of(shell, &folder.shoot, &reporter).await?);
    let (path, known) = (folder.path.as_path().to_owned(), Arc::clone(&listed));
    let is_new = blocking(move || {
        walk(&[path]).any(|entry| match entry.kind {
            Kind::File { len } => {
                let looks = Looks::new(entry.name.as_os_str(), len, &entry.path);
                is_finished(&entry.path) && !known.has(&looks)
            }
            _ => false,
        })
    });
    let (mut taken, mut problem) = (0, None);
    if is_new.await {
        let choose: Choose =
            Arc::new(move |source| is_finished(&source.path) && !listed.has(&Looks::of(source)));
        let paths = vec![folder.path.clone()];
        let request = Ingest {
            paths,
            shoot: folder.shoot.clone(),
            wait: Wait::Stored,
            by_listing: true,
            verify_source: false,
        };
        let done = ingest_chosen(shell, request, choose, &reporter).await?.document;
        taken = done.files_new + done.files_known;
        problem = done.files_failed.first().map(|failed| format!("{}: {}", failed.path, failed.error));
        tracing::info!(folder = %folder.path.as_path().display(), taken, "new files in a watched folder");
    }
    if settled && problem.is_none() {
        seen.all_in = Some(now);
    }
    Ok((taken, problem))
}

/// The names, sizes and dates in a folder as one hash, and whether nothing in it is still being written; nothing where it is not
/// there.
fn look(folder: &Path) -> Option<(Hash, bool)> {
    if !folder.is_dir() {
        return None;
    }
    let (mut hasher, mut settled) = (blake3::Hasher::new(), true);
    for entry in walk(&[folder.to_owned()]) {
        let Kind::File { len } = entry.kind else { continue };
        settled &= is_settled(&entry.path);
        let looks = Looks::new(entry.name.as_os_str(), len, &entry.path);
        hasher.update(format!("{looks:?}").as_bytes());
    }
    Some((hasher.finalize().into(), settled))
}

/// Whether a file is to be taken in now.
fn is_finished(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    !name.starts_with('.') && !UNFINISHED.iter().any(|ending| name.ends_with(ending)) && is_settled(path)
}

/// Whether nobody has written to a file for a while. One from the future comes from a computer whose clock is ahead.
fn is_settled(path: &Path) -> bool {
    let modified = std::fs::metadata(path).and_then(|meta| meta.modified());
    modified.is_ok_and(|time| SystemTime::now().duration_since(time).is_ok_and(|age| age >= SETTLED))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn what_is_still_being_written_waits() {
        let dir = tempfile::tempdir().unwrap();
        let put = |name: &str, seconds_ago: u64| {
            let path = dir.path().join(name);
            fs::write(&path, "photo").unwrap();
            let time = SystemTime::now() - Duration::from_secs(seconds_ago);
            fs::File::options().write(true).open(&path).unwrap().set_modified(time).unwrap();
            path
        };
        assert!(is_finished(&put("IMG_1.CR3", 60)));
        let (all, settled) = look(dir.path()).unwrap();
        assert!(settled);
        assert_eq!(look(dir.path()), Some((all, true)), "nothing has changed");
        assert!(!is_finished(&put("IMG_2.CR3", 1)), "it may still grow");
        for name in [".syncthing.IMG_3.CR3.tmp", "IMG_3.CR3.part", "film.mov.crdownload", ".DS_Store"] {
            assert!(!is_finished(&put(name, 60)), "{name}");
        }
        let (more, settled) = look(dir.path()).unwrap();
        assert!(more != all && !settled);
        assert_eq!(look(&dir.path().join("gone")), None);
    }
}
