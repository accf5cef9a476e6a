//! One look through a folder, and the rules by which files in it are left out.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::time::Duration;

use safelight_common::clutter::{INCOMING, is_clutter, is_system_folder, is_unfinished};
use safelight_common::{Content, Notice};
use safelight_core::files::database_of;
use safelight_platform::fs::file::is_icloud_stub;
use safelight_platform::fs::rights;
use safelight_platform::fs::times::Times;
use safelight_platform::path::portable;
use safelight_store::db::working::{Presence, WorkingFile};

use crate::ingest::survey::{Found, Source, found};
use crate::listing::kind::Kind;
use crate::sqlite;
use crate::tally::{Fate, FileTally};
use crate::walk::{Entry, SYSTEM, VANISHED, walk_folder, why_unreadable};
use crate::working::as_path;

/// Folders below the one that is looked through; the empty path for that itself.
pub type Within = BTreeSet<Vec<u8>>;

/// A catalog that has been locked for longer than a working day was left open, or its program has crashed.
const STALE_AFTER: Duration = Duration::from_secs(12 * 3600);

const IN_HIDDEN_FOLDER: &str =
    "this photo lies in a hidden folder. Take the dot off the beginning of that folder's name";

/// A file that may be taken in.
#[derive(Debug, Clone)]
pub struct Seen {
    pub source: Source,
    /// Of a catalog: those of its last write, also to its log.
    pub times: Times,
    pub mode: u32,
    /// It is a catalog, and a part of it is in its log.
    pub has_log: bool,
    /// Changes with every write, also where the writer sets the file's length and date beforehand.
    pub mark: u64,
    /// It is part of a catalog that Lightroom has open: a copy would not open.
    pub lock: Option<Lock>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Lock {
    Fresh,
    Stale,
}

#[derive(Default)]
pub struct Look {
    pub folder: PathBuf,
    pub files: Vec<Seen>,
    /// Paths that cannot be taken in, and why.
    pub failed: Vec<(String, Notice)>,
    pub left_out: FileTally,
    /// The topmost paths of what is left out or has failed, below the folder.
    pub skipped: BTreeSet<PathBuf>,
    /// The folders below it and itself, with their modes.
    pub folders: BTreeMap<PathBuf, u32>,
    /// For each folder a number that is the same as long as nothing right in it changes.
    pub marks: BTreeMap<Vec<u8>, u64>,
    /// It took in only what lies right in these.
    pub within: Option<Within>,
}

#[derive(Clone, Default)]
pub struct Scope {
    /// The working folder, for a look through a watched one. Else copies would come in as new files, and be copied again.
    pub working: Option<PathBuf>,
    /// Folders that hold working copies. Edits there come in even if their names are hidden.
    own: BTreeSet<PathBuf>,
    /// Nothing is left out by its name, as in an import.
    pub takes_all: bool,
}

impl Scope {
    pub fn with_folders_of(known: &[WorkingFile]) -> Self {
        let hidden =
            known.iter().filter_map(|file| as_path(&file.path).parent()).filter(|folder| is_hidden(folder));
        Self { own: hidden.map(Path::to_owned).collect(), ..Self::default() }
    }

    /// What becomes of `path` in `folder` by its name alone, unless it is to be taken in.
    fn fate(&self, folder: &Path, path: &Path) -> Option<Fate<'static>> {
        if self.working.as_ref().is_some_and(|working| path.starts_with(working)) {
            return Some(Fate::LeftOut("in the working folder, which has its own count"));
        }
        let name = path.strip_prefix(folder).ok().filter(|_| !self.takes_all)?;
        let own = name.ancestors().find(|above| self.own.contains(*above));
        let name = own.and_then(|own| name.strip_prefix(own).ok()).unwrap_or(name);
        let text = String::from_utf8_lossy(&portable(name)).to_ascii_lowercase();
        if text.split('/').any(|name| name.ends_with(".lrdata")) {
            Some(Fate::LeftOut("among Lightroom's previews"))
        } else if is_unfinished(&text) {
            Some(Fate::LeftOut("temporary, such as .part, .tmp or .lock"))
        } else if is_hidden(name) && !is_icloud_stub(name) {
            let is_photo = Kind::of(text.as_bytes()).is_frame() && !is_hidden(Path::new(name.file_name()?));
            Some(if is_photo && !name.iter().any(is_system_folder) {
                Fate::Failed
            } else {
                Fate::LeftOut("hidden")
            })
        } else {
            None
        }
    }
}

/// Looks through all of a folder, or only at what lies right in some folders `within` it. Blocks.
pub fn look(folder: &Path, scope: &Scope, within: Option<Within>) -> Look {
    let mut look = Look { folder: folder.to_owned(), ..Look::default() };
    for below in within.clone().unwrap_or_else(|| [Vec::new()].into()) {
        let top: PathBuf = folder.join(as_path(&below)).components().collect();
        let mut walk = walk_folder(&top, within.is_none());
        look.marks.entry(below.clone()).or_default();
        for entry in &mut walk {
            let name =
                if entry.is_root { as_path(&below).to_owned() } else { as_path(&below).join(&entry.name) };
            look.add(Entry { name, ..entry }, scope);
        }
        walk.folders
            .into_iter()
            .flatten()
            .filter(|path| below.is_empty() || *path != top)
            .for_each(|path| look.add_folder(&path, scope));
    }
    // What was moved or removed during the walk has not failed.
    look.failed.retain(|(_, why)| why.code() != VANISHED);
    if !scope.takes_all {
        look.join_logs();
    }
    let all = std::mem::take(&mut look.skipped);
    let is_topmost = |path: &&PathBuf| !path.ancestors().skip(1).any(|above| all.contains(above));
    Look { skipped: all.iter().filter(is_topmost).cloned().collect(), within, ..look }
}

impl Look {
    fn add(&mut self, entry: Entry, scope: &Scope) {
        let (name, fate) = (entry.name.clone(), scope.fate(&self.folder, &entry.path));
        let failures = self.failed.len();
        match (found(entry), fate) {
            (Found::File(source), None) => return self.add_file(source),
            (Found::File(source), Some(Fate::Failed)) => {
                self.failed.push((source.path.display().to_string(), IN_HIDDEN_FOLDER.into()))
            }
            (Found::File(_), Some(fate)) | (Found::Failed(..), Some(fate @ Fate::LeftOut(_))) => {
                self.left_out.count(fate, 1)
            }
            // Only root may read `lost+found`.
            (Found::Failed(..), _) if name.file_name().is_some_and(is_clutter) => {
                self.left_out.count(Fate::LeftOut(SYSTEM), 1)
            }
            (Found::Failed(path, why), _) => self.failed.push((path, why)),
            (Found::LeftOut(_, skip), _) => self.left_out.count(Fate::LeftOut(skip.rule()), skip.files()),
            (Found::Nothing(why), _) => self.failed.push((self.folder.display().to_string(), why)),
        }
        self.note(&name, mark((&name, self.failed.get(failures).map(|(path, why)| (path, why.as_str())))));
        self.skipped.extend(Some(name).filter(|name| name != Path::new(INCOMING) && name.parent().is_some()));
    }

    fn add_file(&mut self, source: Source) {
        match source.path.metadata() {
            Ok(meta) => {
                let (times, lock) = (Times::at(&source.path, &meta), lock_on(&self.folder, &source.name));
                let mark = mark((&source.path, meta.len(), times, lock));
                self.note(as_path(source.name_bytes()), mark);
                self.files.push(Seen {
                    source,
                    times,
                    mode: rights::mode(&meta),
                    has_log: false,
                    mark,
                    lock,
                });
            }
            Err(error) => self.failed.push((source.path.display().to_string(), why_unreadable(&error))),
        }
    }

    fn add_folder(&mut self, path: &Path, scope: &Scope) {
        let (Ok(name), Ok(meta)) = (path.strip_prefix(&self.folder), path.metadata()) else { return };
        self.note(name, mark((name, rights::mode(&meta))));
        match scope.fate(&self.folder, &path.join("file")) {
            Some(_) => drop(self.skipped.insert(name.to_owned())),
            None => drop(self.folders.insert(name.to_owned(), rights::mode(&meta))),
        }
    }

    fn note(&mut self, name: &Path, mark: u64) {
        let sum = self.marks.entry(portable(name.parent().unwrap_or(name)).into_owned()).or_default();
        *sum = sum.wrapping_add(mark);
    }

    /// A catalog and its log are one file.
    fn join_logs(&mut self) {
        let named: HashSet<_> = self
            .files
            .iter()
            .filter_map(|file| database_of(file.source.name_bytes()))
            .map(<[u8]>::to_vec)
            .collect();
        let mut catalogs = HashSet::new();
        for file in self.files.iter_mut().filter(|file| named.contains(file.source.name_bytes())) {
            let Some(meta) =
                file.source.path.metadata().ok().filter(|_| sqlite::is_database(&file.source.path))
            else {
                continue;
            };
            let logs = sqlite::logs(&file.source.path);
            (file.times, file.has_log) = (sqlite::times(&file.source.path, &meta, &logs), !logs.is_empty());
            file.mark = mark((file.mark, file.times));
            catalogs.insert(file.source.name_bytes().to_vec());
        }
        let is_log = |file: &mut Seen| {
            database_of(file.source.name_bytes()).is_some_and(|name| catalogs.contains(name))
        };
        for log in self.files.extract_if(.., is_log) {
            self.left_out.count(Fate::LeftOut("kept as part of a catalog"), 1);
            self.skipped.insert(as_path(log.source.name_bytes()).to_owned());
        }
    }
}

impl Seen {
    /// Its record, under the name that it has in the folder.
    pub fn record(&self, content: Content, shoot: &str) -> WorkingFile {
        let (path, shoot) = (self.source.name_bytes().to_vec(), shoot.to_owned());
        WorkingFile {
            name: path.clone(),
            path,
            content,
            times: self.times,
            presence: Presence::There,
            shoot,
            is_guest: false,
        }
    }

    /// Whether it is as it was recorded.
    pub fn matches(&self, record: &WorkingFile) -> bool {
        (record.presence, record.times) == (Presence::There, self.times)
            && (self.has_log || record.content.bytes == self.source.len)
    }
}

/// The record of a path among records that are sorted by path.
pub fn record_of<'a>(known: &'a [WorkingFile], path: &[u8]) -> Option<&'a WorkingFile> {
    known.binary_search_by(|known| known.path.as_slice().cmp(path)).ok().map(|at| &known[at])
}

fn mark(of: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    of.hash(&mut hasher);
    hasher.finish()
}

fn is_hidden(path: &Path) -> bool {
    path.iter().any(|name| name.as_encoded_bytes().starts_with(b"."))
}

fn lock_on(folder: &Path, name: &str) -> Option<Lock> {
    let catalog = &name[..name.to_ascii_lowercase().find(".lrcat")?];
    let locked = folder.join(format!("{catalog}.lrcat.lock")).metadata().ok()?.modified().ok()?;
    // A date far ahead must not keep it fresh for ever.
    let age = locked.elapsed().unwrap_or_else(|ahead| ahead.duration());
    Some(if age < STALE_AFTER { Lock::Fresh } else { Lock::Stale })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn what_programs_are_working_on_is_left_alone() {
        let dir = tempfile::tempdir().unwrap();
        let kept = [".NET Conf/a.xmp", "Backups/2026-11-21 1830/Open.lrcat.zip", "Closed.lrcat"];
        let locked = ["Open.lrcat", "Open.lrcat-data/1.sst"];
        let left =
            ["Open.lrcat.lock", "Open Previews.lrdata/a", "a.CR3.part", "._a.CR3", ".Trash-1000/a.CR3"];
        for path in
            kept.iter().chain(&locked).chain(&left).chain(&[".yes/a.CR3"]).map(|name| dir.path().join(name))
        {
            fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, "")).unwrap();
        }
        let look = look(dir.path(), &Scope { own: [".NET Conf".into()].into(), ..Scope::default() }, None);
        let names =
            |lock| look.files.iter().filter(move |file| file.lock == lock).map(|file| &file.source.name);
        assert!(names(None).eq(kept) && names(Some(Lock::Fresh)).eq(locked), "{:?}", look.files);
        assert_eq!((look.left_out.left_out, look.failed.len()), (left.len() as u64, 1));
        let skipped =
            ["._a.CR3", ".Trash-1000", ".yes", "Open Previews.lrdata", "Open.lrcat.lock", "a.CR3.part"];
        assert_eq!(look.skipped, skipped.map(PathBuf::from).into());
        let part = super::look(
            dir.path(),
            &Scope::default(),
            Some([Vec::new(), b"Open.lrcat-data".to_vec()].into()),
        );
        assert!(part.marks.len() == 2 && part.marks.iter().all(|(folder, mark)| look.marks[folder] == *mark));
    }
}
