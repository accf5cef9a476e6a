//! The way from async code to the store.

use std::sync::Arc;

use safelight_common::Failure;
use safelight_common::blocking;
use safelight_engine::Engine;
use safelight_store::Store;
use safelight_store::StoreError;

/// Works with the store on a thread that may block.
pub async fn with_store<T: Send + 'static>(
    engine: &Engine,
    work: impl FnOnce(&Store) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, Failure> {
    let store = Arc::clone(&engine.store);
    Ok(blocking(move || work(&store)).await?)
}
