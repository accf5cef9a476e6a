//! Settings, documents and pages of the journal that this computer cannot read. They count in its verdict until the owner accepts.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::notice::{public, terminal};
use safelight_common::units::{counted, plain};
use safelight_common::{Failure, NodeError, Notice, blocking, notice};
use safelight_engine::settings::{self, web};
use safelight_engine::tending;
use safelight_library::checkout::origins::Bequest;
use safelight_library::deletions::pending::PendingMove;
use safelight_library::folders::alarm::{self, Alarm};
use safelight_library::journal::{self, PREDECESSORS};
use safelight_library::store::with_store;
use safelight_library::thinning::{self, Chosen};
use safelight_library::watches::{self, WatchSettings};
use safelight_library::workers::restored;
use safelight_library::{Library, backlog_copy, landing, naming};

use crate::accounts;
use crate::app::App;
use crate::links::recall::{self, Recall};
use crate::withdrawn::{self, Withdrawn};

/// Notes that are made again, or only shown for a while. The log tells of them.
const DISPOSABLE: [&str; 18] = [
    "last-recovery",
    "arrivals",
    "deleted-doubles",
    "thinning-rescue",
    "last-shrinking",
    "recovery-folders",
    "recovery-plan",
    "plain-copy",
    "retired-here",
    "recovery-result",
    "recovery-notes",
    "recovery-notices",
    "takeover",
    "folders-in-setup",
    "unlisted-guests",
    restored::LAST_LEFT_EARLY,
    backlog_copy::KEY,
    web::WELCOME,
];

/// Stands for the file of the alerts, here and in the library's copy of the set-up.
pub const WAYS: &str = "alerts";

pub(crate) fn describe(key: &str) -> Notice {
    let known = match key {
        watches::KEY => "the list of watched folders",
        alarm::KEY => "the ransomware alarms",
        naming::KEY => "the naming rules",
        landing::folders::KEY => "the list of landing folders",
        thinning::KEY => "the choice of old versions to keep",
        tending::SETUPS => "the list of buckets",
        PREDECESSORS => "the list of replaced computers",
        withdrawn::KEY => "the list of links and sign-ins that you have ended",
        recall::KEY => "the list of deliveries to take back from the gateway",
        accounts::KEY => "the list of people who can sign in",
        WAYS => "the list of alerts",
        _ => return notice!("the setting {}", terminal(&format!("'{}'", plain(key)), "under Details")),
    };
    Notice::filled(known, &[])
}

/// Reads the documents that may not be needed for days: damage shows only then.
pub(crate) fn read_all(library: &Library) {
    let store = &library.engine.store;
    settings::check_stored(store);
    WatchSettings::of(store);
    Alarm::all(store);
    Chosen::of(store);
    Bequest::of(store, None);
    Withdrawn::here(store);
    Recall::all(store);
    PendingMove::all(store);
    naming::Rules::of(store, None);
    journal::lineage(store, library.engine.me);
    library.landing.folders();
}

/// The unreadable settings and documents. A part of the set-up has the same key in the library's copy.
pub(crate) fn keys(app: &App) -> BTreeSet<String> {
    let mut keys = app.engine.store.unreadable();
    keys.retain(|key| !DISPOSABLE.contains(&key.as_str()));
    keys.extend(app.notifier.has_unreadable_ways().then(|| WAYS.to_owned()));
    keys
}

/// All that cannot be read, in words.
pub(crate) fn all(app: &App) -> Vec<Notice> {
    let pages = journal::unreadable::count(&app.engine.store) as u64;
    let mut all: Vec<Notice> = keys(app).iter().map(|key| describe(key)).collect();
    if pages > 0 {
        let parts = counted(pages, "part", "parts");
        all.push(notice!(
            "{} of the history of folders and set-ups (a newer Safelight may read more)",
            public(&parts)
        ));
    }
    all
}

/// Goes on without [`all`] that cannot be read. The damaged bytes stay in the home.
pub(crate) async fn accept(app: &App) -> Result<(), Failure> {
    let notifier = Arc::clone(&app.notifier);
    let moved = blocking(move || notifier.accept_unreadable_ways()).await;
    moved.map_err(|error| Failure::caused(error, |reason| NodeError::Database { reason }))?;
    with_store(&app.engine, |store| {
        journal::unreadable::accept(store).and_then(|()| store.accept_unreadable())
    })
    .await?;
    settings::apply(&app.engine).await;
    app.library.watches.changed.raise();
    Ok(())
}
