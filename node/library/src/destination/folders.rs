//! The folders below a target: each is opened from its parent's handle without following links, and made if it is missing.
//!
//! One that is made belongs to its owner alone until a file comes into it that others may read: they have to get there.

use std::collections::{BTreeSet, HashMap};
use std::ffi::{OsStr, OsString};
use std::fs::{DirBuilder, File};
use std::os::fd::OwnedFd;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::{fs, io};

use rustix::fs::{AtFlags, Mode, OFlags};
use rustix::io::Errno;

use super::names::{beside, tame_name};
use super::{MAX_ATTEMPTS, PART_END, PART_START, RestoreError};

/// Folders kept open at a time; beyond it they are opened again.
const MAX_OPEN: usize = 64;
/// Rights of a folder that is for its owner alone.
const PRIVATE: u32 = 0o700;
/// Of a file's rights, those of others to read it.
const READERS: u32 = 0o044;

/// An open folder and its path below the target as it really is.
#[derive(Debug, Clone)]
pub struct Folder {
    /// The folder itself, whatever its name is by now.
    pub handle: Arc<OwnedFd>,
    /// Below the target.
    pub path: PathBuf,
    /// Files may be made in it: what killed restores left there was removed, and others have these rights to it.
    ready: Option<u32>,
}

#[derive(Debug)]
pub struct Folders {
    target: Folder,
    known: Mutex<Known>,
}

#[derive(Debug)]
struct Known {
    /// By the path that was asked for.
    open: HashMap<PathBuf, Folder>,
    /// Paths of those that were made here. All others keep the rights that they have.
    made: BTreeSet<PathBuf>,
}

impl Folders {
    /// Opens the target, creating it if it is not there.
    pub fn new(target: &Path) -> io::Result<Self> {
        if let Some(parent) = target.parent() {
            fs::create_dir_all(parent)?;
        }
        let is_made = match DirBuilder::new().mode(PRIVATE).create(target) {
            Err(_) if target.is_dir() => false,
            made => made.map(|()| true)?,
        };
        let handle = rustix::fs::open(target, OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())?;
        let made = is_made.then(PathBuf::new).into_iter().collect();
        Ok(Self {
            target: Folder { handle: Arc::new(handle), path: PathBuf::new(), ready: None },
            known: Mutex::new(Known { open: HashMap::new(), made }),
        })
    }

    /// The target itself.
    pub fn target(&self) -> &OwnedFd {
        &self.target.handle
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

    /// With `others`, folders are made on the way, and others have these rights to them.
    fn open(&self, names: &[OsString], others: Option<u32>) -> Result<Folder, RestoreError> {
        let asked: PathBuf = names.iter().collect();
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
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
        let given = rustix::fs::fstat(&folder.handle).and_then(|stat| {
            let rights = Mode::from_raw_mode(stat.st_mode) | Mode::from_raw_mode(others);
            rustix::fs::fchmod(&folder.handle, rights)
        });
        // Many a drive and share has no rights; that is not worth a photograph.
        if let Err(error) = given {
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
    let flags = OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let fail = |error: Errno| RestoreError::io(&here.path.join(name), error);
    let (mut base, mut attempt) = (name.to_owned(), 0);
    while attempt < MAX_ATTEMPTS {
        let name = beside(&base, attempt);
        if let Some(made) = &mut made {
            match rustix::fs::mkdirat(&*here.handle, &name, Mode::from_raw_mode(PRIVATE)) {
                Ok(()) => {
                    made.insert(here.path.join(&name));
                }
                Err(Errno::EXIST) => {}
                Err(Errno::INVAL | Errno::ILSEQ | Errno::NAMETOOLONG) if tame_name(&base) != base => {
                    base = tame_name(&base);
                    continue;
                }
                Err(error) => return Err(fail(error)),
            }
        }
        match rustix::fs::openat(&*here.handle, &name, flags, Mode::empty()) {
            Ok(handle) => {
                return Ok(Folder { handle: Arc::new(handle), path: here.path.join(name), ready: None });
            }
            Err(Errno::NOTDIR | Errno::LOOP) => attempt += 1,
            Err(error) => return Err(fail(error)),
        }
    }
    Err(RestoreError::NoName(here.path.join(name)))
}

/// Removes what restores that were killed have left in a folder. A file that one still writes is locked.
fn sweep(folder: &OwnedFd) {
    let Ok(entries) = rustix::fs::Dir::read_from(folder) else { return };
    for entry in entries.flatten() {
        let name = entry.file_name();
        let between = name.to_bytes().strip_prefix(PART_START.as_bytes());
        if between.and_then(|rest| rest.strip_suffix(PART_END.as_bytes())).is_none_or(|id| id.len() != 16) {
            continue;
        }
        let flags = OFlags::WRONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let abandoned = rustix::fs::openat(folder, name, flags, Mode::empty())
            .is_ok_and(|file| File::from(file).try_lock().is_ok());
        if abandoned {
            let _ = rustix::fs::unlinkat(folder, name, AtFlags::empty());
        }
    }
}
