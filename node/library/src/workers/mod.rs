//! Background work with photos: watched and landing folders, packing, pending moves, search indexes.

mod browse;
mod journal;
pub mod landing;
mod lists;
mod pack;
mod watch;

use std::sync::Arc;
use std::time::Duration;

use safelight_common::blocking;
use safelight_engine::tasks::Tasks;
use safelight_platform::memory;

pub use self::watch::settling::USUAL_WAIT;
use crate::context::Library;
use crate::drill::schedule;
use crate::index;
use crate::ingest::pieces;
use crate::salvage::strays;

const MEMORY_ROUND: Duration = Duration::from_secs(50);

/// Starts the library's background work.
pub fn spawn(tasks: &mut Tasks, library: &Arc<Library>) {
    tasks.spawn("noting which photos the library has", index::run(Arc::clone(&library.engine)));
    tasks.spawn("reading the history of folders", journal::run(Arc::clone(&library.engine)));
    let (engine, unfinished) = (Arc::clone(&library.engine), pieces::noted(library));
    if !unfinished.is_empty() {
        tasks.spawn("deleting unfinished files", async move { pieces::release(&engine, &unfinished).await });
    }
    tasks.spawn("running drills", schedule::run(Arc::clone(&library.engine)));
    tasks.spawn("finishing moves of photos between shoots", lists::run(Arc::clone(&library.engine)));
    tasks.spawn("freeing the room of deleted photos", pack::run(Arc::clone(&library.engine)));
    tasks.spawn("backing up watched and working folders", watch::run(Arc::clone(library)));
    tasks.spawn("storing photos from phones and browsers", landing::run(Arc::clone(library)));
    tasks.spawn("keeping search and thumbnails up to date", browse::run(Arc::clone(library)));
    tasks.spawn("looking for unknown work on drives", strays::run(Arc::clone(library)));
    tasks.spawn("returning free memory", return_memory());
}

/// Whether files were handed to this computer that the library does not have yet.
pub fn has_backlog(library: &Library) -> bool {
    watch::is_busy(library)
        || library.landing.waiting(|_| true) > 0
        || library.backlog.document(None).files > 0
}

/// A start reads all records at once, and forgetting lets go of many.
async fn return_memory() {
    loop {
        blocking(memory::release_free_memory).await;
        tokio::time::sleep(MEMORY_ROUND).await;
    }
}
