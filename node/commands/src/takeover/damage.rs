//! Damaged parts of a set-up: this computer's are taken from the library's copy, and another's are told.

use safelight_common::{Failure, Notice, notice};
use safelight_library::journal::Log;
use safelight_library::store::with_store;
use safelight_library::{Library, landing, naming, watches};
use serde::de::IgnoredAny;

use super::copy::{CERTIFICATE_AUTHORITY, LINK, PEOPLE, Parts, WAYS};
use crate::unreadable::{describe, read_all};

/// Finds what is damaged, before any work rests on it, and puts in what the library's copy of the set-up has of it.
pub(crate) async fn find_and_mend(library: &Library) {
    read_all(library);
    if let Err(failure) = mend(library).await {
        tracing::warn!("damaged settings are not taken from the library's copy: {failure}");
    }
    // An earlier version may have copied the damage.
    read_all(library);
}

async fn mend(library: &Library) -> Result<(), Failure> {
    let mut keys = library.engine.store.unreadable();
    // The copy may be behind, and must not let a removed person in again.
    keys.retain(|key| key != PEOPLE && library.engine.store.setting(key).is_none());
    if keys.is_empty() {
        return Ok(());
    }
    let Some(history) = Log::SETUP.history(&library.engine).await? else { return Ok(()) };
    with_store(&library.engine, move |store| {
        let parts = Parts::open(store, store.tree(history.id, u64::MAX)?)?;
        keys.iter().try_for_each(|key| parts.text(key).map_or(Ok(()), |text| store.set(key, text)))
    })
    .await
}

/// What a takeover cannot read of another studio's set-up.
pub(crate) fn in_setup(parts: &Parts, is_journal_whole: bool) -> Vec<Notice> {
    let documents = [naming::KEY, watches::KEY, landing::folders::KEY, PEOPLE, WAYS, CERTIFICATE_AUTHORITY];
    let keys = parts.0.keys().filter(|key| documents.contains(&key.as_str()) || key.starts_with(LINK));
    let damaged = keys.filter(|key| parts.get::<IgnoredAny>(key).is_none());
    let name = |key: &str| if key.starts_with(LINK) { "a client link".into() } else { describe(key) };
    let mut told: Vec<Notice> =
        damaged.map(|key| notice!("{} cannot be read. Set that up again", name(key))).collect();
    if !is_journal_whole {
        told.push("part of the library's history is missing here, so these settings may be out of date. Please review them".into());
    }
    told
}
