//! The one way by which files get into, or leave, a folder that is watched. `safelight-folders` decides; this acts.
//!
//! ```text
//! scan ─▶ plan ─▶ rebuild what leaves, stage what comes ─▶ under the folder's lock: scan, plan, intents, writes, records
//! ```

pub mod absence;
pub mod account;
mod census;
pub mod contents;
pub mod copier;
pub mod deferral;
pub mod drive;
pub mod error;
pub mod folder;
pub(crate) mod inherit;
pub mod job;
pub mod origins;
pub(crate) mod place;
mod records;
mod run;
pub mod staging;
pub(crate) mod timelines;
pub(crate) mod unfinished;
pub mod writer;

use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::{Failure, Reporter, blocking};
use safelight_folders::checkout::{Facts, Wanted};
use safelight_folders::names::NameRules;
use safelight_folders::scan::Scan;
use safelight_platform::device::Space;
use safelight_proto::journal::FileItem;

use self::account::Done;
use self::error::{WorkingError, unwritable};
use self::folder::{Folder, Mounted, Within};
use self::run::Run;
use self::staging::{HANG_TIMEOUT, Staging};

/// So much of the folder's drive stays free; a fiftieth of a small one.
const LEFT_FREE_BYTES: u64 = 2_000_000_000;

/// The bytes that a checkout may write to a drive.
pub fn room_for_files(space: Space) -> u64 {
    space.free.saturating_sub(LEFT_FREE_BYTES.min(space.total / 50))
}

/// Gives the wanted tree. It is asked more than once, since people go on working while files are fetched.
pub type Want = Box<dyn Fn(&Scan, NameRules, &dyn Facts) -> Wanted + Send + Sync>;

/// See [`Keep::Needed`](safelight_folders::scan::Keep::Needed).
type Needs = Box<dyn Fn(&[u8], &FileItem) -> bool + Send + Sync>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Manner {
    /// Nobody waits for it, so it keeps to the limits of the connection.
    Background,
    /// An earlier version stands in for a file that cannot be read.
    Asked,
    /// It was asked for earlier. Nothing stands in, since nobody is there to be told.
    Resumed,
    /// Nothing is changed, and what would leave is rebuilt.
    Rehearsal,
    /// Nothing is changed, and it goes by the records.
    Preview,
}

#[derive(Clone)]
pub struct Checkout {
    pub mounted: Mounted,
    /// Made when it is first needed, unless an ingest has filled it.
    staging: Option<Arc<Staging>>,
    pub manner: Manner,
    pub reporter: Reporter,
}

impl Checkout {
    pub async fn begin(folder: &Folder, manner: Manner, reporter: &Reporter) -> Result<Self, Failure> {
        let mounted = unless_it_hangs(folder.path.clone(), folder.with(|folder| folder.mount(false))).await?;
        Ok(Self { mounted, staging: None, manner, reporter: reporter.clone() })
    }

    /// Where an ingest may put what it reads.
    pub async fn staging(&mut self) -> Result<Arc<Staging>, Failure> {
        if let Some(staging) = &self.staging {
            return if staging.hangs() {
                Err(WorkingError::FolderHangs.into())
            } else {
                Ok(Arc::clone(staging))
            };
        }
        let mounted = self.mounted.clone();
        // Without this check, the copies could fill the drive below an empty mount point.
        let make = move || mounted.still_there().map(|()| Staging::new(&mounted.drive.top));
        let made = tokio::time::timeout(HANG_TIMEOUT, blocking(make)).await;
        Ok(Arc::clone(
            self.staging.insert(made.map_err(|_| WorkingError::FolderHangs)??.map_err(unwritable)?.into()),
        ))
    }

    /// `within` are the folders that `want` has to see. Those that it has wishes for are added.
    pub async fn run(&self, within: Within, want: Want) -> Result<Done, Failure> {
        self.run_with(within, None, want).await
    }

    async fn run_with(&self, within: Within, needs: Option<Needs>, want: Want) -> Result<Done, Failure> {
        let run = Run::new(self.clone(), within, needs, want);
        unless_it_hangs(self.mounted.drive.top.clone(), Box::pin(run.finish())).await
    }
}

/// Gives up once the drive of a folder keeps a question for too long.
async fn unless_it_hangs<T>(
    folder: PathBuf,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    let stops_answering = async {
        loop {
            tokio::time::sleep(HANG_TIMEOUT / 10).await;
            let folder = folder.clone();
            if tokio::time::timeout(HANG_TIMEOUT, blocking(move || Space::of(&folder))).await.is_err() {
                return;
            }
        }
    };
    tokio::select! {
        done = work => done,
        () = stops_answering => Err(WorkingError::FolderHangs.into()),
    }
}
