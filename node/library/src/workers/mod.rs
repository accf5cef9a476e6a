//! Background work with photos: watched and landing folders, packing, pending moves, search indexes.

mod browse;
mod journal;
pub mod landing;
mod lists;
mod pack;
mod watch;

use std::sync::Arc;

use safelight_engine::tasks::Tasks;

pub use self::watch::settling::USUAL_WAIT;
use crate::context::Library;
use crate::drill::schedule;
use crate::index;
use crate::ingest::pieces;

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
}
