//! Files that phones and browsers send, from their first byte until the library has them.
//!
//! ```text
//! draft (written, fsynced) ─▶ arrival (a row in the store) ─▶ the sender is answered ─▶ worker: ingest ─▶ row and file go
//! ```
//!
//! Each lies in one folder of the home under a random id: no name of a sender's reaches the file system, and no file replaces
//! another. A file without a row was never acknowledged, or is in the library, and is removed at the next start.

pub mod draft;
pub mod error;
pub mod folders;
pub mod room;
pub mod uploads;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{Failure, Notice, Signal, blocking, notice};
use safelight_platform::fs::file;
use safelight_proto::id::RollId;
use safelight_store::db::landing::Change;
// What the operations of this module take and return.
pub use safelight_store::db::landing::{Arrival, Dropped, DroppedFile, Origin, Route, Stage};
use safelight_store::{Store, StoreError};
use tokio::sync::Semaphore;

use self::room::{Claim, Room};

/// Files that are written at a time, each with a buffer.
const MAX_RECEIVING: usize = 32;
/// Trouble that is not tried again from here is told of for so long: phones send at night.
const TOLD_FOR: Duration = Duration::from_secs(24 * 3600);

/// Holds received files until they are ingested.
pub struct Landing {
    pub(crate) dir: PathBuf,
    pub(crate) store: Arc<Store>,
    room: Arc<Room>,
    receiving: Arc<Semaphore>,
    pub(crate) state: Mutex<State>,
    /// Held from looking at rows until they are changed.
    changing: Arc<tokio::sync::Mutex<()>>,
    /// Raised when files have come or gone.
    pub(crate) changed: Signal,
    pub(crate) swept: tokio::sync::Mutex<Swept>,
}

#[derive(Default)]
pub(crate) struct State {
    /// As in the store.
    pub(crate) arrivals: BTreeMap<u128, Staged>,
    /// The last uploads that became whole, for senders who missed the answer.
    finished: VecDeque<(u128, Arrival)>,
    /// When anybody last sent anything.
    pub(crate) last_heard: Option<Instant>,
    /// What went wrong for good, and when.
    pub(crate) mishap: Option<(Instant, Notice)>,
}

pub(crate) struct Staged {
    pub(crate) arrival: Arrival,
    /// Why it was not taken in, and when it is tried again.
    pub(crate) failed: Option<(Notice, Instant)>,
    turn: Arc<uploads::Turn>,
    _claim: Claim,
}

impl Staged {
    fn new(arrival: Arrival, room: &Arc<Room>) -> Self {
        Self { _claim: room.occupy(arrival.bytes), arrival, failed: None, turn: Arc::default() }
    }
}

impl Landing {
    /// What was received before.
    pub async fn open(dir: PathBuf, store: Arc<Store>) -> Result<Arc<Self>, StoreError> {
        blocking(|| Self::load(std::path::absolute(&dir).unwrap_or(dir), store)).await
    }

    fn load(dir: PathBuf, store: Arc<Store>) -> Result<Arc<Self>, StoreError> {
        let room = Arc::new(Room::new(Arc::clone(store.reserve())));
        let arrivals = store.arrivals()?.into_iter().map(|(id, arrival)| (id, Staged::new(arrival, &room)));
        let landing = Self {
            state: Mutex::new(State { arrivals: arrivals.collect(), ..State::default() }),
            dir,
            store,
            room,
            receiving: Arc::new(Semaphore::new(MAX_RECEIVING)),
            changing: Arc::default(),
            changed: Signal::default(),
            swept: Default::default(),
        };
        let files = std::fs::read_dir(&landing.dir).into_iter().flatten().flatten();
        let ids = files.filter_map(|file| u128::from_str_radix(file.file_name().to_str()?, 16).ok());
        ids.filter(|id| landing.arrival(*id).is_none()).for_each(|id| landing.unlink(id));
        Ok(Arc::new(landing))
    }

    /// Where a file lies until it is taken in.
    pub fn path(&self, id: u128) -> PathBuf {
        self.dir.join(format!("{id:032x}"))
    }

    /// Files of the `wanted` routes that are received and not in the library yet.
    pub fn waiting(&self, wanted: impl Fn(&Route) -> bool) -> u64 {
        let waits = |Staged { arrival, .. }: &&Staged| {
            matches!(arrival.stage, Stage::Whole | Stage::Unnamed) && wanted(&arrival.route)
        };
        self.state.lock().arrivals.values().filter(waits).count() as u64
    }

    /// What keeps files from the library, or kept some lately. It may name files.
    pub fn trouble(&self) -> Option<Notice> {
        let state = self.state.lock();
        let failed = state.arrivals.values().find_map(|staged| staged.failed.as_ref());
        let failed =
            failed.map(|(why, _)| notice!("Received files cannot be stored yet. The reason is: {}", why));
        let mishap = state.mishap.clone().filter(|(at, _)| at.elapsed() < TOLD_FOR).map(|(_, what)| what);
        [mishap, failed, self.room.trouble().map(Notice::from)]
            .into_iter()
            .flatten()
            .reduce(|all, next| notice!("{}; {}", all, next))
    }

    /// For `status`, whose verdict counts the files that wait here only once they are late.
    pub fn warnings(&self) -> Vec<Notice> {
        let waiting = Some(self.waiting(|_| true)).filter(|files| *files > 0).map(|files| {
            let files =
                counted(files, "file from a phone or browser is", "files from phones or browsers are");
            notice!(
                "uploads-waiting",
                "{} received, but not in the library yet. Keep the originals",
                public(&files)
            )
        });
        waiting.into_iter().chain(self.trouble().map(|trouble| trouble.coded("uploads-failing"))).collect()
    }

    pub(crate) fn arrival(&self, id: u128) -> Option<Arrival> {
        self.state.lock().arrivals.get(&id).map(|staged| staged.arrival.clone())
    }

    /// Does `work` while nobody else changes anything, and to its end even if the sender goes away.
    pub(crate) async fn alone<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> Result<T, Failure> + Send + 'static,
    ) -> Result<T, Failure> {
        let (landing, alone) = (Arc::clone(self), Arc::clone(&self.changing).lock_owned().await);
        blocking(move || {
            let _alone = alone;
            work(&landing)
        })
        .await
    }

    /// Makes changes durable, and only then removes the files that they forget. For work that is done [`Self::alone`].
    pub(crate) fn apply(&self, changes: Vec<Change>) -> Result<(), Failure> {
        if changes.is_empty() {
            return Ok(());
        }
        self.store.change_landing(&changes)?;
        for change in changes {
            match change {
                Change::Keep(id, arrival) => {
                    let arrivals = &mut self.state.lock().arrivals;
                    match arrivals.get_mut(&id) {
                        Some(staged) => staged.arrival = *arrival,
                        None => drop(arrivals.insert(id, Staged::new(*arrival, &self.room))),
                    }
                }
                Change::Forget(id) => {
                    self.unlink(id);
                    self.state.lock().arrivals.remove(&id);
                }
                Change::List(..) | Change::Unlist(_) => {}
            }
        }
        self.changed.raise();
        Ok(())
    }

    fn unlink(&self, id: u128) {
        if let Err(error) = file::remove(self.path(id)) {
            tracing::debug!(%error, "a received file was not removed; the next start tries again");
        }
    }
}

/// The library as it was when lost files were last taken off the lists.
#[derive(Default)]
pub struct Swept {
    pub(crate) version: Option<u64>,
    pub(crate) lost: BTreeSet<RollId>,
}
