//! Settings, documents and pages of the journal that this computer cannot read. They count in its verdict until the owner accepts.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::units::{counted, plain};
use safelight_common::{Advice, Failure, NodeError, Step, advice, blocking};
use safelight_engine::settings::{self, web};
use safelight_engine::tending;
use safelight_library::deletions::pending::PendingMove;
use safelight_library::folders::alarm::{self, Alarm};
use safelight_library::folders::refill::Goal;
use safelight_library::journal::{self, Log, PREDECESSORS};
use safelight_library::store::with_store;
use safelight_library::thinning::{self, Chosen};
use safelight_library::watches::{self, WatchSettings};
use safelight_library::{Library, landing, naming};
use serde::de::IgnoredAny;

use crate::app::App;
use crate::links::recall::{self, Recall};
use crate::takeover::copy::{CERTIFICATE_AUTHORITY, LINK, PEOPLE, Parts, WAYS};
use crate::thin::{ages, rescue};
use crate::withdrawn::{self, Withdrawn};

/// Notes that are made again, or only shown for a while. The log tells of them.
const DISPOSABLE: [&str; 6] =
    [ages::KEY, rescue::KEY, "last-shrinking", "recovery-notes", "takeover", web::WELCOME];

fn describe(key: &str) -> String {
    let known = match key {
        watches::KEY => "the list of watched folders",
        alarm::KEY => "the ransomware alarms (so changes in folders are held back)",
        naming::KEY => "the naming rules",
        landing::folders::KEY => "the list of landing folders",
        thinning::KEY => "the choice of old versions to keep",
        tending::SETUPS => "the list of buckets",
        PREDECESSORS => "the list of replaced computers",
        withdrawn::KEY => "the list of links and sign-ins that you have ended",
        recall::KEY => "the list of deliveries to take back from the gateway",
        PEOPLE => "the list of people who can sign in",
        WAYS => "the list of alerts",
        _ if key.starts_with(LINK) => "a client link",
        _ => return format!("the setting '{}'", plain(key)),
    };
    known.to_owned()
}

/// Reads the documents that may not be needed for days: damage shows only then.
fn read_all(library: &Library) {
    let store = &library.store;
    settings::check_stored(store);
    WatchSettings::of(store);
    Alarm::all(store);
    Chosen::of(store);
    Goal::of(store);
    Withdrawn::here(store);
    Recall::all(store);
    PendingMove::all(store);
    naming::Rules::of(store, None);
    journal::lineage(store, library.me);
    library.landing.folders();
}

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
    let mut keys = library.store.unreadable();
    // The copy may be behind, and must not let a removed person in again.
    keys.retain(|key| key != PEOPLE && library.store.setting(key).is_none());
    if keys.is_empty() {
        return Ok(());
    }
    let Some(history) = Log::SETUP.history(library).await? else { return Ok(()) };
    with_store(library, move |store| {
        let parts = Parts::open(store, store.tree(history.id, u64::MAX)?)?;
        keys.iter().try_for_each(|key| parts.text(key).map_or(Ok(()), |text| store.set(key, text)))
    })
    .await
}

/// The unreadable settings and documents. A part of the set-up has the same key in the library's copy.
pub(crate) fn keys(app: &App) -> BTreeSet<String> {
    let mut keys = app.store.unreadable();
    keys.retain(|key| !DISPOSABLE.contains(&key.as_str()));
    keys.extend(app.notifier.has_unreadable_ways().then(|| WAYS.to_owned()));
    keys
}

/// All that cannot be read, in words.
pub(crate) fn all(app: &App) -> Vec<String> {
    let pages = journal::unreadable::count(&app.store) as u64;
    let mut all: Vec<String> = keys(app).iter().map(|key| describe(key)).collect();
    if pages > 0 {
        let parts = counted(pages, "part", "parts");
        all.push(format!("{parts} of the history of folders and set-ups (a newer Safelight may read more)"));
    }
    all
}

/// What the owner is told of [`all`].
pub(crate) fn warning(unreadable: &[String]) -> Option<Advice> {
    (!unreadable.is_empty()).then(|| {
        advice!(
            "this computer could not read {}. Stored photos are not harmed, and no old version is thinned out for now. Check its \
             disk, look over its settings and set again what is missing. Then go on with `{}`",
            unreadable.join("; "),
            Step::AcceptChanges
        )
    })
}

/// What a takeover cannot read of another studio's set-up.
pub(crate) fn in_setup(parts: &Parts, is_journal_whole: bool) -> Vec<Advice> {
    let documents = [naming::KEY, watches::KEY, landing::folders::KEY, PEOPLE, WAYS, CERTIFICATE_AUTHORITY];
    let keys = parts.0.keys().filter(|key| documents.contains(&key.as_str()) || key.starts_with(LINK));
    let damaged = keys.filter(|key| parts.get::<IgnoredAny>(key).is_none());
    let mut told: Vec<Advice> =
        damaged.map(|key| format!("{} cannot be read. Set that up again", describe(key)).into()).collect();
    if !is_journal_whole {
        told.push("a part of the library's history is missing here, so this set-up may be an earlier one. Look over the settings".into());
    }
    told
}

/// Goes on without [`all`] that cannot be read. The damaged bytes stay in the home.
pub(crate) async fn accept(app: &App) -> Result<(), Failure> {
    let notifier = Arc::clone(&app.notifier);
    let moved = blocking(move || notifier.accept_unreadable_ways()).await;
    moved.map_err(|error| Failure::caused(error, |reason| NodeError::Database { reason }))?;
    with_store(app, |store| journal::unreadable::accept(store).and_then(|()| store.accept_unreadable()))
        .await?;
    settings::apply(app).await;
    app.watches.bell.notify_one();
    Ok(())
}
