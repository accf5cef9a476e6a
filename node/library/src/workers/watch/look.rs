//! One look through a folder, and the rules by which files in it are left out.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use safelight_common::clutter::{is_clutter, is_system_folder, is_unfinished};
use safelight_platform::fs::access::explain_unreadable;
use safelight_platform::fs::times::Times;
use safelight_store::db::working::WorkingFile;

use crate::ingest::survey::{Found, Source, sources};
use crate::listing::kind::Kind;
use crate::tally::{Fate, FileTally};
use crate::walk::SYSTEM;
use crate::working::as_path;

/// A catalog that has been locked for longer than a working day was left open, or its program has crashed.
const STALE_AFTER: Duration = Duration::from_secs(12 * 3600);

const IN_HIDDEN_FOLDER: &str =
    "this photo lies in a hidden folder. Take the dot off the beginning of that folder's name";

/// A file that may be taken in.
#[derive(Debug, Clone)]
pub struct Seen {
    pub source: Source,
    pub times: Times,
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
    pub failed: Vec<(String, String)>,
    pub left_out: FileTally,
    /// The same as long as nothing changes.
    pub mark: u64,
}

#[derive(Clone, Default)]
pub struct Scope {
    /// The working folder, for a look through a watched one. Else copies would come in as new files, and be copied again.
    pub working: Option<PathBuf>,
    /// Folders that hold working copies. Edits there come in even if their names are hidden.
    own: BTreeSet<PathBuf>,
}

impl Scope {
    pub fn with_folders_of(known: &[WorkingFile]) -> Self {
        let hidden =
            known.iter().filter_map(|file| as_path(&file.path).parent()).filter(|folder| is_hidden(folder));
        Self { working: None, own: hidden.map(Path::to_owned).collect() }
    }

    /// What becomes of `path` in `folder` by its name alone, unless it is to be taken in.
    fn fate(&self, folder: &Path, path: &Path) -> Option<Fate<'static>> {
        if self.working.as_ref().is_some_and(|working| path.starts_with(working)) {
            return Some(Fate::LeftOut("in the working folder, which has its own count"));
        }
        let name = path.strip_prefix(folder).ok()?;
        let own = name.ancestors().find(|above| self.own.contains(*above));
        let name = own.and_then(|own| name.strip_prefix(own).ok()).unwrap_or(name);
        let text = name.to_string_lossy().to_ascii_lowercase();
        if text.split('/').any(|name| name.ends_with(".lrdata")) {
            Some(Fate::LeftOut("among Lightroom's previews"))
        } else if is_unfinished(&text) {
            Some(Fate::LeftOut("temporary, such as .part, .tmp or .lock"))
        } else if is_hidden(name) {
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

/// Blocks.
pub fn look(folder: &Path, scope: &Scope) -> Look {
    let mut look = Look { folder: folder.to_owned(), ..Look::default() };
    for (_, found) in sources(&[folder.to_owned()]) {
        match found {
            Found::File(source) => match scope.fate(folder, &source.path) {
                None => look.add(source),
                Some(Fate::Failed) => {
                    look.failed.push((source.path.display().to_string(), IN_HIDDEN_FOLDER.into()))
                }
                Some(fate) => look.left_out.count(fate, 1),
            },
            Found::Failed(path, why) => match scope.fate(folder, Path::new(&path)) {
                Some(fate @ Fate::LeftOut(_)) => look.left_out.count(fate, 1),
                // Only root may read `lost+found`.
                _ if Path::new(&path).file_name().is_some_and(is_clutter) => {
                    look.left_out.count(Fate::LeftOut(SYSTEM), 1)
                }
                _ => look.failed.push((path, why)),
            },
            Found::LeftOut(_, skip) => look.left_out.count(Fate::LeftOut(skip.rule()), skip.files()),
            Found::Nothing(why) => look.failed.push((folder.display().to_string(), why)),
        }
    }
    // What was moved or removed during the walk has not failed.
    let vanished = explain_unreadable(&ErrorKind::NotFound.into());
    look.failed.retain(|(_, why)| *why != vanished);
    look.mark = mark((look.mark, &look.failed, look.left_out.found));
    look
}

impl Look {
    fn add(&mut self, source: Source) {
        match source.path.metadata() {
            Ok(meta) => {
                let (times, lock) = (Times::of(&meta), lock_on(&self.folder, &source.name));
                let mark = mark((&source.path, meta.len(), times, lock));
                self.mark = self.mark.wrapping_add(mark);
                self.files.push(Seen { source, times, mark, lock });
            }
            Err(error) => self.failed.push((source.path.display().to_string(), explain_unreadable(&error))),
        }
    }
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
        let look = look(dir.path(), &Scope { working: None, own: [".NET Conf".into()].into() });
        let names =
            |lock| look.files.iter().filter(move |file| file.lock == lock).map(|file| &file.source.name);
        assert!(names(None).eq(kept) && names(Some(Lock::Fresh)).eq(locked), "{:?}", look.files);
        assert_eq!((look.left_out.left_out, look.failed.len()), (left.len() as u64, 1));
    }
}
