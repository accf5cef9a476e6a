//! Keeps this computer's set-up in the journal: each part under a key of its own, sealed once more with the studios' key.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Signal, timing, wall_millis};
use safelight_engine::settings::list::{KEEP_LOCAL, SETTINGS, WORKING_FOLDER};
use safelight_engine::settings::web;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::history::changes;
use safelight_folders::tree::Tree;
use safelight_library::journal::{Log, PREDECESSORS, read_new};
use safelight_library::store::with_store;
use safelight_library::watches::WatchSettings;
use safelight_library::workers::restored;
use safelight_library::{backlog_copy, landing, naming, thinning, watches};
use safelight_proto::id::NodeId;
use safelight_proto::journal::{Change, Item, Moment};
use safelight_store::db::links::{Link, SentFile};
use safelight_store::sealed::{AUTHORITY, Sealed};
use safelight_store::{Store, StoreError};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::oneshot;
use zeroize::Zeroizing;

use super::destination::home_folder;
use super::folders::{self, FormerFolder};
use super::guests::{self, Guest};
use super::handover::{self, Handover};
use super::on_drive::{self, OnDrive};
use super::{forgotten, unsent};
use crate::accounts::Roster;
use crate::alerts::ways::Way;
use crate::app::App;
use crate::links::{self, recall, sent::Sent};
use crate::unreadable;
use crate::withdrawn::{self, Mark, Withdrawn};

/// Keys beside those of the settings. A link has its id behind the last two.
pub const PEOPLE: &str = "people";
pub const WAYS: &str = unreadable::WAYS;
pub const CERTIFICATE_AUTHORITY: &str = "certificate authority";
pub const LINK: &str = "link ";
pub const LINK_FILES: &str = "files of link ";
/// Documents among the settings that belong to the set-up.
const DOCUMENTS: [&str; 10] = [
    naming::KEY,
    watches::KEY,
    landing::folders::KEY,
    PREDECESSORS,
    web::WELCOME,
    web::SENDER,
    withdrawn::KEY,
    recall::KEY,
    restored::LAST_LEFT_EARLY,
    backlog_copy::KEY,
];

/// Each change costs a page of the journal, so those within this time share one.
const MIN_PAUSE: Duration = Duration::from_millis(500);
/// The pause is at least so many times as long as writing took.
const PAUSE_FACTOR: u32 = 2;

/// A set-up, unsealed.
#[derive(Default)]
pub struct Parts(pub BTreeMap<String, Zeroizing<Vec<u8>>>);

impl Parts {
    /// Parts that were not changed from their defaults are left out. Blocks.
    fn of(store: &Arc<Store>, me: NodeId, roster: &Roster, ways: &[Way]) -> Result<Self, StoreError> {
        let mut parts = Self::default();
        let settings = SETTINGS
            .iter()
            .map(|setting| setting.key)
            .filter(|key| web::has(key) || [WORKING_FOLDER, KEEP_LOCAL].contains(key));
        for key in settings.chain(DOCUMENTS) {
            parts.0.extend(store.setting(key).map(|text| (key.to_owned(), text.into_bytes().into())));
        }
        if let Some(keep) = thinning::Chosen::of(store).keep {
            parts.put(thinning::KEY.into(), &keep);
        }
        let awaited = Vec::from_iter(
            FormerFolder::all(store)
                .into_iter()
                .filter(|one| one.now_at.is_none() && one.here(store).is_none()),
        );
        if !awaited.is_empty() {
            parts.put(folders::KEY.into(), &awaited);
        }
        if !roster.people.is_empty() {
            parts.put(PEOPLE.into(), roster);
        }
        if !ways.is_empty() {
            parts.put(WAYS.into(), &ways);
        }
        if let Some(pem) = Sealed::open(store)?.get(AUTHORITY, "") {
            parts.put(CERTIFICATE_AUTHORITY.into(), &(store.authority_founder(me).to_string(), pem.as_str()));
        }
        for link in store.links()? {
            parts.0.insert(
                format!("{LINK_FILES}{}", link.id),
                SentFile::encode(&store.link_files(&link.id)?).into(),
            );
            parts.put(format!("{LINK}{}", link.id), &link);
        }
        Ok(parts)
    }

    fn put(&mut self, key: String, value: &impl Serialize) {
        self.0.insert(key, serde_json::to_vec(value).expect("a set-up is plain JSON").into());
    }

    pub fn get<T: DeserializeOwned>(&self, key: &str) -> Option<T> {
        serde_json::from_slice(self.0.get(key)?).ok()
    }

    pub fn text(&self, key: &str) -> Option<&str> {
        str::from_utf8(self.0.get(key)?).ok()
    }

    /// Those that have not expired.
    pub fn links(&self) -> Vec<Link> {
        let links = self.0.keys().filter(|key| key.starts_with(LINK)).filter_map(|key| self.get::<Link>(key));
        links.filter(|link| link.expires_ms > wall_millis()).collect()
    }

    pub fn link_files(&self, id: &str) -> Vec<SentFile> {
        self.0.get(&format!("{LINK_FILES}{id}")).map(|bytes| SentFile::decode(bytes)).unwrap_or_default()
    }

    pub fn roster(&self) -> Roster {
        self.get(PEOPLE).unwrap_or_default()
    }

    /// The id of its founder, and its PEM.
    pub fn authority(&self) -> Option<(String, Zeroizing<String>)> {
        self.get::<(String, String)>(CERTIFICATE_AUTHORITY)
            .map(|(founder, pem)| (founder, Zeroizing::new(pem)))
    }

    pub fn gateway(&self) -> Option<NodeId> {
        self.text(web::GATEWAY)?.parse().ok()
    }

    /// The marks of what works without a password: links, sessions and the certificate authority.
    pub fn token_marks(&self) -> BTreeSet<Mark> {
        let links = self.links().into_iter().map(|link| Mark::of(&link.id));
        links
            .chain(self.roster().session_marks())
            .chain(self.authority().map(|(_, pem)| Mark::of(&pem)))
            .collect()
    }

    /// Those, and the marks of the passwords.
    pub fn marks(&self) -> BTreeSet<Mark> {
        &self.token_marks() | &self.roster().marks()
    }

    fn seal(&self, store: &Store) -> Result<Tree, StoreError> {
        let secret = store.studio_key()?;
        Ok(self
            .0
            .iter()
            .map(|(key, plain)| (key.clone().into_bytes(), Item::Value(secret.seal(key.as_bytes(), plain))))
            .collect())
    }

    /// Blocks.
    pub fn open(store: &Store, tree: Tree) -> Result<Self, StoreError> {
        let secret = store.studio_key()?;
        let open = |(key, item): (Vec<u8>, Item)| match item {
            Item::Value(sealed) => {
                secret.open(&key, &sealed).and_then(|plain| Some((String::from_utf8(key).ok()?, plain)))
            }
            _ => None,
        };
        Ok(Self(tree.into_iter().filter_map(open).collect()))
    }

    /// Unseals only the parts with these `keys`. Blocks.
    pub(super) fn open_only(store: &Store, tree: &Tree, keys: &[&str]) -> Result<Self, StoreError> {
        let parts = keys.iter().filter_map(|key| tree.get_key_value(key.as_bytes()));
        Self::open(store, parts.map(|(key, item)| (key.clone(), item.clone())).collect())
    }
}

/// Writes the set-up into the journal whenever it has changed.
pub struct SetupBackup {
    app: Arc<App>,
    has_upgraded_links: bool,
}

impl SetupBackup {
    pub fn new(app: &Arc<App>) -> Self {
        Self { app: Arc::clone(app), has_upgraded_links: false }
    }
}

impl Worker for SetupBackup {
    const JOB: Job = Job { name: "setup", activity: "backing up the settings" };

    fn signals(&self) -> Vec<&Signal> {
        // After the data folder was restored from a backup, the journal brings this computer's later set-ups.
        let store = &self.app.engine.store;
        vec![store.settings_changed(), store.journal_changed(), &self.app.notifier.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let app = &self.app;
        if !std::mem::replace(&mut self.has_upgraded_links, true) {
            upgrade_links(app).await;
        }
        if app.engine.home.is_full() {
            return Ok(Next::soon());
        }
        let written = write(app).await;
        let is_done = matches!(written, Ok(true));
        let problem = written.err().map(|failure| failure.message);
        unsent::account(app, problem.is_none()).await;
        // This is reported at once, and not only when it lasts.
        *app.setup_problem.lock() = problem;
        Ok(Next::unless(is_done && with_store(&app.engine, Store::later_setups).await?.is_empty()))
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(MIN_PAUSE, cost * PAUSE_FACTOR)
    }
}

/// Links of earlier versions get the ids of their files.
async fn upgrade_links(app: &App) {
    for link in links::working(&app.engine).await.unwrap_or_default() {
        let id = link.id.clone();
        let files = with_store(&app.engine, move |store| store.link_files(&id)).await;
        if files.is_ok_and(|files| files.iter().any(|file| file.version.is_none())) {
            drop(Sent::of(&app.library, &link).await);
        }
    }
}

/// Returns `false` if only the copy of the backlog has changed, and cannot be stored now.
pub(crate) async fn write(app: &Arc<App>) -> Result<bool, Failure> {
    if !app.engine.core.ask(|node| node.belongs()).await? {
        return Ok(true);
    }
    let is_journal_whole = read_new(&app.engine).await?;
    // While pages are missing, the last of these may be outdated. The verdict is not safe until they have arrived.
    let later =
        if is_journal_whole { with_store(&app.engine, Store::later_setups).await? } else { Vec::new() };
    forgotten::merge(&app.library, &later).await?;
    let store = Arc::clone(&app.engine.store);
    let me = app.engine.me;
    let roster = app.people.now().await.portable();
    let ways = app.notifier.ways();
    let given = Handover::of(app);
    let hosted = Guest::all(&app.hosting).await;
    let system_drive = app.engine.home.mount().to_owned();
    let now = with_store(&app.engine, move |_| {
        let mut parts = Parts::of(&store, me, &roster, &ways)?;
        let on_drives = OnDrive::all(&store, &system_drive)?;
        if !on_drives.is_empty() {
            parts.put(on_drive::KEY.into(), &on_drives);
        }
        if let Some(home) = home_folder().filter(|_| !WatchSettings::protected(&store).is_empty()) {
            parts.put(folders::HOME.into(), &home.to_string_lossy());
        }
        if !hosted.is_empty() {
            parts.put(guests::KEY.into(), &hosted);
        }
        given.iter().for_each(|given| parts.put(handover::KEY.into(), given));
        parts.seal(&store)
    })
    .await?;
    // What cannot be read here stays as the library has it.
    let held = unreadable::keys(app);
    let is_sound = move |key: &[u8]| held.iter().all(|held| held.as_bytes() != key);
    let store = Arc::clone(&app.engine.store);
    let (sender, mut outcome) = oneshot::channel();
    let merged = later.clone();
    let decide = move |before: Tree| {
        let recalled = recall_forgotten(&store, me, &before, &now, is_journal_whole, &is_sound);
        let mut all = match recalled {
            Ok(false) if merged.is_empty() => changes(before, now),
            Ok(false) => restated(before, &merged, now),
            // If the store has changed, that triggers another round with the complete set-up.
            _ => Vec::new(),
        };
        all.retain(|(key, _)| is_sound(key));
        let is_only_backlog = matches!(&all[..], [(key, _)] if key == backlog_copy::KEY.as_bytes());
        let _ = sender.send((recalled, is_only_backlog));
        all
    };
    let written = Log::SETUP.record(&app.engine, None, decide).await;
    let (recalled, is_only_backlog) = outcome.try_recv().unwrap_or((Ok(true), false));
    // The backlog counts in the verdict by itself. A computer whose drives are full or leaving must be able to clear it.
    if written.is_err() && is_only_backlog {
        return Ok(false);
    }
    written?;
    if !recalled? && !later.is_empty() {
        with_store(&app.engine, move |store| store.mark_setups_known(&later)).await?;
    }
    Ok(true)
}

/// Changes that give every key its `current` value. Other studios may have indexed the `later` moments in place of this store's own,
/// so the differences from `before` are not enough.
fn restated(before: Tree, later: &[Moment], current: Tree) -> Vec<Change> {
    let later_keys = later.iter().flat_map(|moment| &moment.changes).map(|(key, _)| key.clone());
    let mut all = BTreeMap::from_iter(before.into_keys().chain(later_keys).map(|key| (key, None)));
    all.extend(current.into_iter().map(|(key, item)| (key, Some(item))));
    all.into_iter().collect()
}

/// Copies into the store what the library's `recorded` set-up has and a restored data folder has forgotten, before `current`
/// replaces that set-up. Returns whether there was anything. Blocks.
fn recall_forgotten(
    store: &Store,
    me: NodeId,
    recorded: &Tree,
    current: &Tree,
    is_journal_whole: bool,
    is_sound: impl Fn(&[u8]) -> bool,
) -> Result<bool, StoreError> {
    let withdrawals = withdrawn_in(store, recorded);
    if is_sound(withdrawn::KEY.as_bytes()) && withdrawn_in(store, current).has_forgotten(&withdrawals) {
        withdrawn::record_again(store, withdrawals)?;
        return Ok(true);
    }
    forgotten::remember(store, me, recorded, current, is_journal_whole)
}

/// Blocks.
fn withdrawn_in(store: &Store, setup: &Tree) -> Withdrawn {
    let parts = Parts::open_only(store, setup, &[withdrawn::KEY]);
    parts.ok().and_then(|parts| parts.get(withdrawn::KEY)).unwrap_or_default()
}
