//! The home: one node's data folder, the lock that keeps a second node out of it, and the names inside.
//!
//! A home is complete when `node.redb` stands in it; that file is renamed into place last, so a home that
//! broke off while it was made can simply be made again.

use std::fs::{File, TryLockError};
use std::io::{Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use safelight_common::clutter::is_clutter;
use safelight_common::failure::as_text;
use safelight_common::notice::terminal;
use safelight_common::units::quoted;
use safelight_common::{ApiPaths, Explain, Notice, Step, as_display_path, notice};
use safelight_platform::fs::reserve::Reserve;
use safelight_platform::fs::{access, dir, file};
use schemars::JsonSchema;
use serde::Serialize;

use crate::keys::place;

/// The node's database: identity, ledger, records.
const DATABASE: &str = "node.redb";
/// Where a running node says how to reach it.
const API: &str = "api.json";
/// The token alone, for programs that read it from a file.
const TOKEN: &str = "api.token";
/// File with the alert channels and their secrets.
pub const WAYS: &str = "notify.json";
/// File with the alerts that were sent.
pub const NOTES: &str = "notified.json";
/// Held by the running node; contains its process id.
const LOCK: &str = "lock";
/// What a studio can make again.
const CACHE: &str = "cache";
/// Files from phones and browsers, until they are taken in.
const LANDING: &str = "landing";
/// Copies of editing programs' catalogs, while they are taken in.
const SCRATCH: &str = "scratch";
/// Copies of edits, until they are taken in together.
const GATHERED: &str = "gathered";
/// The catalog blobs of every roll.
const CATALOGS: &str = "catalogs";

/// A home for the node of each bucket that this computer tends.
const BUCKETS: &str = "buckets";

/// What a home that was begun and never finished may hold.
const LEFTOVERS: [&str; 5] = [API, LOCK, CACHE, CATALOGS, place::FOLDER];

/// A command that only looks whether a node runs takes the lock for a moment; a node that starts waits it out.
const LOCK_ATTEMPTS: u32 = 20;
const LOCK_PAUSE: Duration = Duration::from_millis(50);

/// Longest process id in a lock file, in bytes.
const MAX_PID: u64 = 20;

/// Why a folder cannot be used as a home.
#[derive(Debug, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum HomeError {
    /// There is no such folder.
    #[error("there is no library in {}", .dir.display())]
    HomeMissing {
        /// Where one was looked for.
        #[serde(serialize_with = "as_display_path")]
        dir: PathBuf,
    },
    /// The folder holds something else.
    #[error("{} is not Safelight's folder, and it is not empty", .dir.display())]
    HomeNotOurs {
        /// The folder.
        #[serde(serialize_with = "as_display_path")]
        dir: PathBuf,
    },
    /// A node was made here before.
    #[error("{} already belongs to a library", .dir.display())]
    HomeTaken {
        /// The home.
        #[serde(serialize_with = "as_display_path")]
        dir: PathBuf,
    },
    /// Another process holds the lock.
    #[error("Safelight already runs on {}{}", .dir.display(), .pid.map_or_else(String::new, |pid| format!(" (pid {pid})")))]
    HomeInUse {
        /// The home.
        #[serde(serialize_with = "as_display_path")]
        dir: PathBuf,
        /// The holder, if it wrote its id.
        pid: Option<u32>,
    },
    /// The file system refused.
    #[error("{} cannot be used: {source}", .dir.display())]
    HomeUnusable {
        /// The home.
        #[serde(serialize_with = "as_display_path")]
        dir: PathBuf,
        /// What it said.
        #[serde(serialize_with = "as_text")]
        #[schemars(with = "String")]
        source: io::Error,
    },
}

impl Explain for HomeError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::HomeMissing { dir } => notice!(
                "set one up in your browser with `{}`, create one with `{}`, join one with `{}`, or name the right \
                 folder with --home",
                in_home(dir, "open"),
                in_home(dir, "init"),
                in_home(dir, "join")
            ),
            Self::HomeNotOurs { .. } => {
                notice!("choose another folder with {}", terminal("--home", "the option under Details"))
            }
            Self::HomeTaken { dir } => start_it(dir),
            Self::HomeInUse { dir, .. } => notice!("ask it with: {}", in_home(dir, "status")),
            Self::HomeUnusable { .. } => "check that the folder's drive is there and that it is yours".into(),
        })
    }
}

/// Advises to start the node of a home.
pub fn start_it(dir: &Path) -> Notice {
    notice!("start it with: {}", in_home(dir, "run"))
}

fn in_home(dir: &Path, verb: &str) -> Step {
    Step::InHome { home: quoted(dir), verb: verb.into() }
}

/// A node's data folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Home {
    dir: PathBuf,
}

impl Home {
    /// Makes a new home: a private folder, ready for `init`, `join` or `recover` to fill.
    ///
    /// Fails when a node lives there already, or when the folder holds anything that is not ours.
    pub fn create(dir: &Path) -> Result<Self, HomeError> {
        Self::check_vacant(dir)?;
        let home = Self { dir: dir.to_owned() };
        dir::create_all_private(dir).and_then(|()| dir::close_to_others(dir)).map_err(|e| home.io(e))?;
        Ok(home)
    }

    /// Whether [`Home::create`] would be given the place; changes nothing.
    pub fn check_vacant(dir: &Path) -> Result<(), HomeError> {
        match (Self { dir: dir.to_owned() }).is_vacant()? {
            true => Ok(()),
            false => Err(HomeError::HomeTaken { dir: dir.to_owned() }),
        }
    }

    /// The home in `dir`, which must be complete.
    pub fn open(dir: &Path) -> Result<Self, HomeError> {
        let home = Self { dir: dir.to_owned() };
        match home.is_vacant()? {
            true => Err(HomeError::HomeMissing { dir: home.dir }),
            false => Ok(home),
        }
    }

    /// Takes the home for this process, until the lock is dropped.
    ///
    /// An `api.json` found at this moment is the leftover of a node that was killed, and is removed.
    pub fn lock(&self) -> Result<HomeLock, HomeError> {
        let path = self.dir.join(LOCK);
        let mut file = file::open_private(&path).map_err(|e| self.io(e))?;
        access::hand_over(&path, &self.dir);
        for attempt in 1.. {
            match file::try_lock(&file) {
                Ok(()) => break,
                Err(TryLockError::WouldBlock) if attempt < LOCK_ATTEMPTS => std::thread::sleep(LOCK_PAUSE),
                Err(TryLockError::WouldBlock) => {
                    return Err(HomeError::HomeInUse { dir: self.dir.clone(), pid: self.holder() });
                }
                Err(TryLockError::Error(error)) => return Err(self.io(error)),
            }
        }
        // A node starts on a full disk, too.
        Reserve::of(&self.database()).spend(0, || self.sign(&mut file)).map_err(|e| self.io(e))?;
        Ok(HomeLock { file })
    }

    /// Whether a process holds the lock now: a node that runs, or is just starting or stopping.
    pub fn is_locked(&self) -> Result<bool, HomeError> {
        match File::open(self.dir.join(LOCK)).and_then(|lock| file::is_locked(&lock)) {
            Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(false),
            locked => locked.map_err(|e| self.io(e)),
        }
    }

    /// The id of the process that holds the lock, if one does and has written it.
    pub fn holder(&self) -> Option<u32> {
        let mut text = String::new();
        File::open(self.dir.join(LOCK)).ok()?.take(MAX_PID).read_to_string(&mut text).ok()?;
        text.trim().parse().ok().filter(|_| self.is_locked().unwrap_or(false))
    }

    /// The folder itself.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// The node's database.
    pub fn database(&self) -> PathBuf {
        self.dir.join(DATABASE)
    }

    pub fn api_paths(&self) -> ApiPaths {
        ApiPaths { api: self.api(), token: self.token(), database: self.database() }
    }

    /// Where a running node says how to reach it.
    pub fn api(&self) -> PathBuf {
        self.dir.join(API)
    }

    /// Where it says its token alone.
    pub fn token(&self) -> PathBuf {
        self.dir.join(TOKEN)
    }

    /// A home for each library that this computer is a vault for, beside its own.
    pub fn guests(&self) -> PathBuf {
        self.dir.join("guests")
    }

    /// Deliveries that studios have left at this gateway.
    pub fn deposits(&self) -> PathBuf {
        self.dir.join("deposits")
    }

    /// Whether the node keeps the file at `path` in its home beside its database, whole or half written.
    pub fn has_written(&self, path: &Path) -> bool {
        let mut files = [API, TOKEN, WAYS, NOTES, LOCK].into_iter().map(|name| self.dir.join(name));
        files.any(|file| {
            path == file || path == file.with_extension("new") || path == file.with_extension("json.new")
        })
    }

    /// The folder of what a studio can make again: indexes and thumbnails.
    pub fn cache(&self) -> PathBuf {
        self.dir.join(CACHE)
    }

    /// The folder of received files.
    pub fn landing(&self) -> PathBuf {
        self.dir.join(LANDING)
    }

    /// The folder of files that are needed for a moment.
    pub fn scratch(&self) -> PathBuf {
        self.dir.join(SCRATCH)
    }

    /// The folder of edits that wait to be taken in.
    pub fn gathered(&self) -> PathBuf {
        self.dir.join(GATHERED)
    }

    /// The folder of catalog blobs.
    pub fn catalogs(&self) -> PathBuf {
        self.dir.join(CATALOGS)
    }

    /// The folder with the homes of the buckets' nodes.
    pub fn buckets(&self) -> PathBuf {
        self.dir.join(BUCKETS)
    }

    /// Whether no node lives here yet; an error when something else does.
    fn is_vacant(&self) -> Result<bool, HomeError> {
        match fs::metadata(self.database()) {
            Ok(_) => return Ok(false),
            Err(e) if e.kind() == io::ErrorKind::NotFound => {}
            Err(e) => return Err(self.io(e)),
        }
        let entries = match fs::read_dir(&self.dir) {
            Ok(entries) => entries,
            Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(true),
            Err(e) => return Err(self.io(e)),
        };
        for entry in entries {
            let name = entry.map_err(|e| self.io(e))?.file_name();
            // A database under a temporary name is one whose making broke off.
            let ours = name.to_str().is_some_and(|n| LEFTOVERS.contains(&n) || n.starts_with(DATABASE));
            if !ours && !is_clutter(&name) {
                return Err(HomeError::HomeNotOurs { dir: self.dir.clone() });
            }
        }
        Ok(true)
    }

    fn sign(&self, file: &mut File) -> io::Result<()> {
        match file::remove(self.api()) {
            Err(e) if e.kind() != io::ErrorKind::NotFound => return Err(e),
            _ => {}
        }
        file.set_len(0)?;
        file.rewind()?;
        write!(file, "{}", std::process::id())
    }

    fn io(&self, source: io::Error) -> HomeError {
        HomeError::HomeUnusable { dir: self.dir.clone(), source }
    }
}

/// The right to run on a home; the kernel takes it back when the process ends, however it ends.
#[derive(Debug)]
pub struct HomeLock {
    file: File,
}

impl Drop for HomeLock {
    fn drop(&mut self) {
        // Closing the file lets go of the lock; the id in it would only mislead a reader after that.
        if let Err(error) = self.file.set_len(0) {
            tracing::debug!(%error, "the lock file keeps an old process id");
        }
    }
}

#[cfg(test)]
mod tests {
    use safelight_platform::fs::rights::mode;

    use super::*;

    fn finished(dir: &Path) -> Home {
        let home = Home::create(dir).expect("an empty place");
        fs::write(home.database(), b"redb").expect("writable");
        home
    }

    #[test]
    fn a_home_is_private_and_made_once() {
        let temp = tempfile::tempdir().expect("temp");
        let dir = temp.path().join("a/b");
        assert!(matches!(Home::open(&dir), Err(HomeError::HomeMissing { .. })));
        let home = finished(&dir);
        assert_eq!(mode(&dir.metadata().expect("made")) & 0o777, 0o700);
        assert!(matches!(Home::create(&dir), Err(HomeError::HomeTaken { .. })));
        assert_eq!(Home::open(&dir).expect("complete"), home);
    }

    #[test]
    fn a_home_that_broke_off_is_made_again() {
        let temp = tempfile::tempdir().expect("temp");
        let home = Home::create(temp.path()).expect("empty");
        drop(home.lock().expect("free"));
        fs::write(temp.path().join("node.redb.new"), b"half").expect("writable");
        assert!(matches!(Home::open(temp.path()), Err(HomeError::HomeMissing { .. })));
        Home::create(temp.path()).expect("leftovers are ours");
    }

    #[test]
    fn a_folder_of_something_else_is_left_alone() {
        let temp = tempfile::tempdir().expect("temp");
        fs::write(temp.path().join("IMG_0001.CR3"), b"raw").expect("writable");
        assert!(matches!(Home::create(temp.path()), Err(HomeError::HomeNotOurs { .. })));
        assert!(matches!(Home::open(temp.path()), Err(HomeError::HomeNotOurs { .. })));
    }

    #[test]
    fn what_a_nas_puts_into_every_folder_is_in_nobodys_way() {
        let temp = tempfile::tempdir().expect("temp");
        for folder in ["@eaDir", "#recycle", "lost+found"] {
            fs::create_dir(temp.path().join(folder)).expect("made");
        }
        fs::write(temp.path().join(".DS_Store"), b"x").expect("writable");
        Home::create(temp.path()).expect("as good as empty");
        assert!(temp.path().join("@eaDir").is_dir(), "it stays");
    }

    #[test]
    fn the_second_node_is_told_of_the_first() {
        let temp = tempfile::tempdir().expect("temp");
        let home = finished(temp.path());
        assert!(!home.is_locked().expect("readable"));
        fs::write(home.api(), b"{}").expect("writable");
        let lock = home.lock().expect("free");
        assert!(!home.api().exists(), "a leftover address misleads commands");
        assert!(home.is_locked().expect("readable"));
        let refused = home.lock().expect_err("held").to_string();
        assert!(refused.contains(&format!("pid {}", std::process::id())), "{refused}");
        drop(lock);
        assert!(!home.is_locked().expect("readable"));
        home.lock().expect("free again");
    }

    #[test]
    fn a_look_at_the_lock_does_not_keep_a_node_from_starting() {
        let temp = tempfile::tempdir().expect("temp");
        let home = finished(temp.path());
        let looks = home.clone();
        let looker = std::thread::spawn(move || {
            for _ in 0..2_000 {
                looks.is_locked().expect("readable");
            }
        });
        for _ in 0..50 {
            drop(home.lock().expect("only looked at"));
        }
        looker.join().expect("looker");
    }
}
