//! Background work with photos: watched and landing folders, packing, pending moves, search indexes.

mod browse;
mod catalogs;
mod journal;
pub mod landing;
mod lists;
mod outside;
mod pack;
pub(crate) mod publish;
mod vanished;
mod watch;

pub use self::watch::restored;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use safelight_common::{Failure, Signal, blocking};
use safelight_engine::tasks::{Job, Next, Tasks, Worker};
use safelight_platform::memory;

use crate::backlog_copy::BacklogCopier;
use crate::checkout::folder::Folder;
use crate::checkout::unfinished::CopyFinisher;
use crate::context::Library;
use crate::drill::schedule;
use crate::index;
use crate::ingest::pieces;
use crate::salvage::{strays, vault_strays};

const TRIM_INTERVAL: Duration = Duration::from_secs(50);

/// Starts the library's background work.
pub fn spawn(tasks: &mut Tasks, library: &Arc<Library>) {
    let engine = &library.engine;
    let unfinished = pieces::noted(engine);
    if !unfinished.is_empty() {
        let job = Job { name: "unfinished-files", activity: "deleting unfinished files" };
        let engine = Arc::clone(engine);
        tasks.spawn(job, async move { pieces::release(&engine, &unfinished).await });
    }
    tasks.start(watch::Supervisor::new(library));
    tasks.start(watch::LossAlert::new(library));
    tasks.start(watch::MovedJobs::new(library));
    tasks.start(landing::Uploads(Arc::clone(library)));
    tasks.start(landing::account::UploadAccount(Arc::clone(library)));
    tasks.start(MemoryTrim);
    // The others read catalogs, which a vault cannot.
    if engine.has_reading_key() {
        tasks.start(catalogs::CatalogRebuilder::new(engine));
        tasks.start(index::Indexer::new(engine));
        tasks.start(journal::JournalReader::new(engine));
        tasks.start(restored::RestoreCheck(Arc::clone(library)));
        tasks.start(watch::SharedFolderReport::new(library));
        tasks.start(BacklogCopier::new(library));
        tasks.start(publish::Publisher(Arc::clone(library)));
        tasks.start(CopyFinisher(Arc::clone(library)));
        tasks.start(schedule::Drills::new(engine));
        tasks.start(crate::originals::check::Checker(Arc::clone(library)));
        crate::originals::find::offer(library);
        tasks.start(lists::Mender::new(engine));
        tasks.start(pack::Packer::new(engine));
        tasks.start(browse::CacheFiller::new(library));
        tasks.start(strays::StraySearch::new(library));
        tasks.start(vault_strays::VaultStrays(Arc::clone(library)));
        // With `SAFELIGHT_TRUST_DECLARED`, plain folders act as drives, and the real ones are not the library's.
        if !engine.trust_declared {
            tasks.start(outside::OutsideJobs::new(library));
        }
    }
}

/// Whether files were handed to this computer that the library does not have yet.
pub fn has_backlog(library: &Arc<Library>) -> bool {
    Folder::all(library).iter().any(Folder::has_unstored_work)
        || !library.watches.gathering.borrow().is_empty()
        || library.landing.waiting(|_| true) > 0
        || library.backlog.document(None).files > 0
}

/// A start reads all records at once, and forgetting lets go of many.
struct MemoryTrim;

impl Worker for MemoryTrim {
    const JOB: Job = Job { name: "memory", activity: "returning free memory" };

    fn signals(&self) -> Vec<&Signal> {
        Vec::new()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        blocking(memory::release_free_memory).await;
        Ok(Next::After(TRIM_INTERVAL))
    }
}

/// Has the folders scanned whose changes the system does not report, and waits until their new files have settled and are read.
/// Another studio may have stored them already, and then they do not count.
pub async fn scan_polled_folders(library: &Arc<Library>) {
    let mut folders = Folder::all(library);
    folders.retain(|folder| folder.is_here() && folder.shared.is_polled.load(Ordering::Relaxed));
    let requests = Vec::from_iter(folders.iter().map(|folder| folder.shared.rescan()));
    for (folder, request) in folders.iter().zip(requests) {
        // This cannot fail, since the folder keeps the sender.
        let _ = folder.shared.caught_up.subscribe().wait_for(|last| *last >= request).await;
    }
}
