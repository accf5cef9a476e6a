//! The folders below a target: each is opened from its parent's handle without following links, and made if it is missing.
//!
//! One that is made belongs to its owner alone until a file comes into it that others may read: they have to get there.

use std::collections::{BTreeSet, HashMap};
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use parking_lot::Mutex;
use safelight_platform::fs::dir::{self, Dir, is_bad_name};
use safelight_platform::fs::durable::sync_many;
use safelight_platform::fs::file::try_lock;

use super::names::{beside, tame_name};
use super::{MAX_ATTEMPTS, PART_END, PART_START, RestoreError, random_name};

/// Folders kept open at a time; beyond it they are opened again.
const MAX_OPEN: usize = 64;
/// Of a file's rights, those of others to read it.
const READERS: u32 = 0o044;

/// An open folder and its path below the target as it really is.
#[derive(Debug, Clone)]
pub struct Folder {
    /// The folder itself, whatever its name is by now.
    pub handle: Arc<Dir>,
    /// Below the target.
    pub path: PathBuf,
    /// Files may be made in it: what killed restores left there was removed, and others have these rights to it.
    ready: Option<u32>,
}

#[derive(Debug)]
pub struct Folders {
    path: PathBuf,
    target: Folder,
    known: Mutex<Known>,
}

#[derive(Debug)]
struct Known {
    /// By the path that was asked for.
    open: HashMap<PathBuf, Folder>,
    /// Paths of those that were made here. All others keep the rights that they have.
    made: BTreeSet<PathBuf>,
    /// Paths of those that were to get files or folders.
    written: BTreeSet<PathBuf>,
}

impl Folders {
    /// Opens the target, creating it if it is not there.
    pub fn new(target: &Path) -> io::Result<Self> {
        if let Some(parent) = target.parent() {
            fs::create_dir_all(parent)?;
        }
        let is_made = match dir::create_for_photos(target) {
            Err(_) if target.is_dir() => false,
            made => made.map(|()| true)?,
        };
        let handle = Dir::open(target)?;
        let made = is_made.then(PathBuf::new).into_iter().collect();
        Ok(Self {
            path: std::path::absolute(target)?,
            target: Folder { handle: Arc::new(handle), path: PathBuf::new(), ready: None },
            known: Mutex::new(Known { open: HashMap::new(), made, written: BTreeSet::new() }),
        })
    }

    /// Whether the target takes names that differ in case for one. It is tried with an empty file.
    pub fn folds_case(&self) -> bool {
        let (target, name) = (&self.target.handle, format!("{PART_START}{}{PART_END}", random_name()));
        let folds = target.create_file(name.as_ref()).is_ok()
            && target.open_to_read(name.to_uppercase().as_ref()).is_ok();
        // One that stays is swept away by the next restore.
        let _ = target.remove_file(name.as_ref());
        folds
    }

    /// Makes the names in all folders durable.
    pub fn sync(&self) -> io::Result<()> {
        let known = self.known.lock();
        let above = self.path.parent().filter(|_| known.made.contains(Path::new(""))).map(Path::to_owned);
        sync_many(&self.path, known.written.iter().map(|folder| self.path.join(folder)).chain(above))
    }

    /// The folder below the target, if it is there.
    pub fn find(&self, names: &[OsString]) -> Result<Folder, RestoreError> {
        self.open(names, None)
    }

    /// The folder below the target, made on the way, for a file that will have these rights. Where something else has a
    /// folder's name, a folder beside it is used.
    pub fn make(&self, names: &[OsString], rights: Option<u32>) -> Result<Folder, RestoreError> {
        let readers = rights.unwrap_or_default() & READERS;
        // Who may read a file has to see its folder, and to get through.
        self.open(names, Some(readers | readers >> 2))
    }

    /// Makes a folder, and gives it this mode if it is new.
    pub fn make_with_mode(&self, names: &[OsString], mode: u32) -> Result<(), RestoreError> {
        let folder = self.make(names, None)?;
        self.known.lock().let_in(&folder, Some(mode));
        Ok(())
    }

    /// With `others`, folders are made on the way, and others have these rights to them.
    fn open(&self, names: &[OsString], others: Option<u32>) -> Result<Folder, RestoreError> {
        let asked: PathBuf = names.iter().collect();
        let mut known = self.known.lock();
        let before = known.open.get(&asked);
        let will_do = |folder: &&Folder| match others {
            Some(others) => folder.ready.is_some_and(|ready| ready & others == others),
            None => true,
        };
        if let Some(folder) = before.filter(will_do) {
            return Ok(folder.clone());
        }
        let ready = before.and_then(|folder| folder.ready);
        let mut here = self.target.clone();
        known.let_in(&here, others);
        for name in names {
            here = step(&here, name, others.is_some().then_some(&mut known.made))?;
            known.let_in(&here, others);
            known.written.extend(others.map(|_| here.path.clone()));
        }
        if let Some(others) = others {
            if ready.is_none() {
                sweep(&here.handle);
            }
            here.ready = Some(ready.unwrap_or_default() | others);
        }
        if known.open.len() >= MAX_OPEN {
            known.open.clear();
        }
        known.open.insert(asked, here.clone());
        Ok(here)
    }
}

impl Known {
    /// Gives others rights to a folder, if it was made here.
    fn let_in(&self, folder: &Folder, others: Option<u32>) {
        let Some(others) = others.filter(|others| *others != 0 && self.made.contains(&folder.path)) else {
            return;
        };
        // Many a drive and share has no rights; that is not worth a photograph.
        if let Err(error) = folder.handle.add_mode(others) {
            tracing::debug!(%error, "the rights of a restored folder were not set");
        }
    }
}

/// One folder down, links refused. It is made if there is a list to note that in.
fn step(
    here: &Folder,
    name: &OsStr,
    mut made: Option<&mut BTreeSet<PathBuf>>,
) -> Result<Folder, RestoreError> {
    let fail = |error| RestoreError::io(&here.path.join(name), error);
    let (mut base, mut attempt) = (name.to_owned(), 0);
    while attempt < MAX_ATTEMPTS {
        let name = beside(&base, attempt);
        if let Some(made) = &mut made {
            match here.handle.create_dir(&name) {
                Ok(()) => {
                    made.insert(here.path.join(&name));
                }
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                Err(error) if is_bad_name(&error) && tame_name(&base) != base => {
                    base = tame_name(&base);
                    continue;
                }
                Err(error) => return Err(fail(error)),
            }
        }
        match here.handle.open_dir(&name).map_err(fail)? {
            Some(handle) => {
                return Ok(Folder { handle: Arc::new(handle), path: here.path.join(name), ready: None });
            }
            None => attempt += 1,
        }
    }
    Err(RestoreError::NoName(here.path.join(name)))
}

/// Removes what restores that were killed have left in a folder. A file that one still writes is locked.
fn sweep(folder: &Dir) {
    for name in folder.names() {
        let between = name.as_encoded_bytes().strip_prefix(PART_START.as_bytes());
        if between.and_then(|rest| rest.strip_suffix(PART_END.as_bytes())).is_none_or(|id| id.len() != 16) {
            continue;
        }
        if folder.open_to_write(&name).is_ok_and(|file| try_lock(&file).is_ok()) {
            let _ = folder.remove_file(&name);
        }
    }
}
