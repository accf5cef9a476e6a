//! What serving a client's link reads and writes.

use safelight_common::Failure;
use safelight_engine::Engine;
use safelight_engine::settings::web::SENDER;
use safelight_library::store::with_store;
use safelight_proto::id::Hash;
pub use safelight_store::db::links::Link;

/// The studio's name above its last gallery.
pub fn last_sender(engine: &Engine) -> Option<String> {
    engine.store.setting(SENDER)
}

/// Keeps what `change` makes of a link if it returns true, and tells whether it did.
pub async fn change_link(
    engine: &Engine,
    id: String,
    change: impl Fn(&mut Link) -> bool + Send + 'static,
) -> Result<bool, Failure> {
    with_store(engine, move |store| store.change_link(&id, change)).await
}

/// Grows whenever the files or names of shoots may have changed.
pub async fn library_version(engine: &Engine) -> Result<u64, Failure> {
    Ok(engine.core.ask(|node| node.manifest().version()).await? + engine.names.version())
}

/// The checksum that an earlier ZIP worked out for a file.
pub async fn known_crc(engine: &Engine, file: Hash) -> Result<Option<u32>, Failure> {
    with_store(engine, move |store| store.crc(&file)).await
}

pub async fn note_crcs(engine: &Engine, crcs: Vec<(Hash, u32)>) -> Result<(), Failure> {
    with_store(engine, move |store| store.note_crcs(&crcs)).await
}
