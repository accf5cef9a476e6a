//! Background work with photos: watched and landing folders, packing, pending moves, search indexes.

mod browse;
pub mod landing;
mod lists;
mod pack;
mod watch;

use std::sync::Arc;

use tokio::task::JoinSet;

use crate::context::Library;
use crate::drill::schedule;
use crate::index;

/// Starts the library's background work.
pub fn spawn(tasks: &mut JoinSet<()>, library: &Arc<Library>) {
    tasks.spawn(index::run(Arc::clone(&library.engine)));
    tasks.spawn(schedule::run(Arc::clone(&library.engine)));
    tasks.spawn(lists::run(Arc::clone(&library.engine)));
    tasks.spawn(pack::run(Arc::clone(&library.engine)));
    tasks.spawn(watch::run(Arc::clone(library)));
    tasks.spawn(landing::run(Arc::clone(library)));
    tasks.spawn(browse::run(Arc::clone(library)));
}
