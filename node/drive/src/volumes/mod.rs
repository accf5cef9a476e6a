//! This node's volumes: those that are open, and those that are not available now.

mod intake;
pub mod mounts;
pub mod timeout;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use futures::future::join_all;
use parking_lot::{Mutex, RwLock, RwLockReadGuard, RwLockWriteGuard};
use safelight_common::VolumeName;
use safelight_common::{Notice, Signal};
use safelight_proto::id::VolumeId;
use tokio::sync::OwnedMutexGuard;

use self::intake::Intake;
use self::mounts::MountedVolumes;
use self::timeout::Line;
use crate::folder::closing::FilesInUse;
use crate::folder::volume::FsVolume;

/// Availability of a volume on this node.
#[derive(Clone)]
pub enum State {
    Open(Arc<FsVolume>),
    /// Present and being opened, which takes a while with many shards.
    Opening,
    /// Unavailable, with the reason. Its shards still count.
    Unavailable(Notice),
}

/// What is known of a volume that belongs to this node.
struct Known {
    /// The folder where it was added: there it is looked for first.
    home: PathBuf,
    /// The folder where it is open, or was looked for last.
    at: PathBuf,
    state: State,
    /// It was let go of on purpose, and has not been unplugged since.
    ejected: bool,
    /// It has left for good: nobody is told of it any more.
    left: bool,
    /// What may still be open of it since it was closed last.
    remains: Option<FilesInUse>,
    intake: Arc<Intake>,
    /// The way to ask its drive something.
    line: Line,
    /// Whoever opens and closes it has it, one at a time.
    turn: Arc<tokio::sync::Mutex<()>>,
    /// Nothing on it could be read, and when that is to be tried again.
    dead: Option<Instant>,
}

/// Registry of this node's volumes.
pub struct Volumes {
    /// Start time of the node.
    pub started: Instant,
    known: RwLock<BTreeMap<VolumeId, Known>>,
    /// Raised when a volume is added, opened or closed, or a read from it has failed.
    pub changed: Signal,
    /// Serialises searches of the mount points, so that a hung mount blocks only those.
    pub mounts: Line,
    mounted: Arc<Mutex<MountedVolumes>>,
    /// What people are doing with the drives now, and how often.
    jobs: Mutex<BTreeMap<&'static str, usize>>,
}

/// Guard returned by [`Volumes::begin`].
pub struct Job<'a>(&'a Volumes, &'static str);

impl Default for Volumes {
    fn default() -> Self {
        Self {
            started: Instant::now(),
            known: RwLock::default(),
            changed: Signal::default(),
            mounts: Line::default(),
            mounted: Arc::default(),
            jobs: Mutex::default(),
        }
    }
}

impl Volumes {
    /// Registers a volume of this node, with the folder where it was added.
    pub fn expect(&self, volume: VolumeId, home: PathBuf) {
        let unavailable = State::Unavailable("it has not been opened yet".into());
        let mut all = self.write();
        let known = all.entry(volume).or_insert_with(|| Known {
            home: home.clone(),
            at: home.clone(),
            state: State::Unavailable(Notice::default()),
            ejected: false,
            left: false,
            remains: None,
            intake: Arc::default(),
            line: Line::default(),
            turn: Arc::default(),
            dead: None,
        });
        (known.at, known.home, known.state) = (home.clone(), home, unavailable);
        (known.ejected, known.left, known.dead) = (false, false, None);
        self.changed.raise();
    }

    /// Marks a volume as open.
    pub fn set_open(&self, volume: VolumeId, open: Arc<FsVolume>) {
        if let Some(known) = self.write().get_mut(&volume) {
            known.at = open.dir().to_owned();
            (known.state, known.ejected, known.left, known.dead) = (State::Open(open), false, false, None);
            known.intake.look_soon();
            self.changed.raise();
        }
    }

    /// Marks a volume as unavailable. Returns whether that is a change.
    pub fn set_unavailable(&self, volume: VolumeId, why: Notice) -> bool {
        let mut all = self.write();
        let Some(known) = all.get_mut(&volume) else { return false };
        let news = !matches!(&known.state, State::Unavailable(old) if *old == why);
        if let State::Open(open) = &known.state {
            known.remains = Some(open.remains());
            self.changed.raise();
        }
        known.at.clone_from(&known.home);
        known.state = State::Unavailable(why);
        news
    }

    /// Marks a volume as being opened.
    pub fn set_opening(&self, volume: VolumeId) {
        if let Some(known) = self.write().get_mut(&volume) {
            known.state = State::Opening;
        }
    }

    /// Marks a volume as unreadable, to be retried at `again`.
    pub fn set_dead(&self, volume: VolumeId, again: Instant) {
        if let Some(known) = self.write().get_mut(&volume) {
            known.dead = Some(again);
        }
    }

    /// Whether nothing on a volume could be read when it was tried last.
    pub fn has_failed(&self, volume: &VolumeId) -> bool {
        self.read().get(volume).is_some_and(|known| known.dead.is_some())
    }

    /// Whether a volume is not to be opened yet, since nothing on it could be read a moment ago.
    pub fn is_dead(&self, volume: &VolumeId) -> bool {
        self.read().get(volume).and_then(|known| known.dead).is_some_and(|again| again > Instant::now())
    }

    /// The volumes that belong to this node.
    pub fn ids(&self) -> Vec<VolumeId> {
        self.read().keys().copied().collect()
    }

    /// Acquires the lock for opening or closing a volume.
    pub async fn turn(&self, volume: &VolumeId) -> Option<OwnedMutexGuard<()>> {
        let turn = Arc::clone(&self.read().get(volume)?.turn);
        Some(turn.lock_owned().await)
    }

    /// Runs a blocking call on a volume's drive. Returns `None` on timeout.
    pub async fn ask<T: Send + 'static>(
        &self,
        volume: &VolumeId,
        question: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        let line = self.read().get(volume)?.line.clone();
        line.ask(question).await
    }

    /// The volumes of any node on the drives in the usual places, with their folders. `None` if a mount hangs.
    pub async fn on_mounted_drives(&self) -> Option<BTreeMap<VolumeId, PathBuf>> {
        let mounted = Arc::clone(&self.mounted);
        self.mounts.ask(move || mounted.lock().list()).await
    }

    /// Resolves a folder that the user typed to the path under which this node knows the volume.
    pub async fn resolve(&self, name: VolumeName) -> VolumeName {
        let (here, path) = (self.all(), name.path.as_path().to_owned());
        let known = move || here.into_values().map(|(at, _)| at).find(|at| is_same_folder(at, &path));
        match self.mounts.ask(known).await.flatten() {
            Some(path) => VolumeName { path: path.into(), ..name },
            None => name,
        }
    }

    /// Whether a volume that is there is being opened.
    pub fn is_opening(&self) -> bool {
        self.read().values().any(|known| matches!(known.state, State::Opening))
    }

    /// Sets whether a volume is ejected and still plugged in.
    pub fn set_ejected(&self, volume: VolumeId, ejected: bool) {
        if let Some(known) = self.write().get_mut(&volume) {
            known.ejected = ejected;
        }
    }

    /// Sets whether a closed volume has left for good.
    pub fn set_left(&self, volume: VolumeId, left: bool) {
        if let Some(known) = self.write().get_mut(&volume) {
            known.left = left;
        }
    }

    /// An open volume.
    pub fn get(&self, volume: &VolumeId) -> Option<Arc<FsVolume>> {
        match &self.read().get(volume)?.state {
            State::Open(open) => Some(Arc::clone(open)),
            State::Opening | State::Unavailable(_) => None,
        }
    }

    /// All open volumes, by id.
    pub fn open(&self) -> Vec<Arc<FsVolume>> {
        let open = |known: &Known| match &known.state {
            State::Open(open) => Some(Arc::clone(open)),
            State::Opening | State::Unavailable(_) => None,
        };
        self.read().values().filter_map(open).collect()
    }

    /// The open volumes that answer, with the bytes that each of them takes.
    pub async fn rooms(&self) -> BTreeMap<VolumeId, (Arc<FsVolume>, u64)> {
        let room = async |volume: Arc<FsVolume>| {
            let measured = Arc::clone(&volume);
            let room =
                self.ask(&volume.id(), move || measured.usage().map(|usage| usage.room)).await?.ok()?;
            Some((volume.id(), (volume, room)))
        };
        join_all(self.open().into_iter().map(room)).await.into_iter().flatten().collect()
    }

    /// Returns the folder and state of every volume that has not left.
    pub fn all(&self) -> BTreeMap<VolumeId, (PathBuf, State)> {
        let there = |(id, known): (&VolumeId, &Known)| (*id, (known.at.clone(), known.state.clone()));
        self.read().iter().filter(|(_, known)| !known.left).map(there).collect()
    }

    /// Whether a volume was ejected and has not been unplugged since.
    pub fn is_ejected(&self, volume: &VolumeId) -> bool {
        self.read().get(volume).is_some_and(|known| known.ejected)
    }

    /// Whether all files on a volume are closed.
    pub fn is_let_go(&self, volume: &VolumeId) -> bool {
        self.read().get(volume).is_none_or(|known| {
            matches!(known.state, State::Unavailable(_))
                && known.remains.as_ref().is_none_or(FilesInUse::are_gone)
        })
    }

    /// The folder where a volume was added.
    pub fn home(&self, volume: &VolumeId) -> Option<PathBuf> {
        self.read().get(volume).map(|known| known.home.clone())
    }

    /// Returns the state of an open volume's scans for unrecorded shards.
    pub fn intake(&self, volume: &VolumeId) -> Option<Arc<Intake>> {
        self.read().get(volume).map(|known| Arc::clone(&known.intake))
    }

    /// Registers a user's job, such as "a restore". No volume is ejected until the guard is dropped.
    pub fn begin(&self, what: &'static str) -> Job<'_> {
        *self.jobs.lock().entry(what).or_default() += 1;
        Job(self, what)
    }

    /// Returns the name of a running job, if any.
    pub fn job(&self) -> Option<&'static str> {
        self.jobs.lock().keys().next().copied()
    }

    fn read(&self) -> RwLockReadGuard<'_, BTreeMap<VolumeId, Known>> {
        self.known.read()
    }

    fn write(&self) -> RwLockWriteGuard<'_, BTreeMap<VolumeId, Known>> {
        self.known.write()
    }
}

impl Drop for Job<'_> {
    fn drop(&mut self) {
        let mut jobs = self.0.jobs.lock();
        if let Some(count) = jobs.get_mut(self.1) {
            *count -= 1;
            if *count == 0 {
                jobs.remove(self.1);
            }
        }
    }
}

/// Whether two paths lead to one folder. Blocks.
pub fn is_same_folder(a: &Path, b: &Path) -> bool {
    a == b || matches!((a.canonicalize(), b.canonicalize()), (Ok(a), Ok(b)) if a == b)
}
