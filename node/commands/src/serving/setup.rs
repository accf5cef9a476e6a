//! From the first pages to the node that follows them.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::{Failure, Notice, Token, blocking};
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_engine::settings::web::keep_setup;
use safelight_library::store::with_store;
use safelight_library::watches::{self, WatchSettings, WatchedFolder};
use safelight_proto::record::{Body, RuleInfo};
use safelight_proto::vocabulary::Rule;
use safelight_store::home::Home;
use safelight_store::{Store, StoreError};

use super::folders::DECLINED;
use crate::accounts::{People, Person};
use crate::recover::notes;

/// In the store from the first pages until the node has set its rule.
const COUNTS_ORIGINALS: &str = "counts-originals";

pub fn has_home(dir: &Path) -> bool {
    Home::open(dir).is_ok()
}

/// What the first pages leave for the node.
pub struct Handover {
    /// Who signs in from another computer.
    pub owner: Option<Person>,
    /// What a recovery said.
    pub notes: Vec<Notice>,
    /// Where the pages listened for another computer.
    pub listen: Option<SocketAddr>,
    /// What the browser calls this computer.
    pub host: Option<String>,
    pub protection: Protection,
}

/// The answer to "What should be protected?"
#[derive(Clone, Default)]
pub struct Protection {
    pub folders: Vec<PathBuf>,
    pub declined: Vec<String>,
    /// They are one of the three copies.
    pub counts_originals: bool,
}

impl Protection {
    /// Blocks.
    fn keep(self, store: &Store) -> Result<(), StoreError> {
        if !self.folders.is_empty() {
            let folders = self.folders.iter().map(|path| WatchedFolder::of_jobs(path)).collect();
            store.keep_document(watches::KEY, &WatchSettings { folders, ..WatchSettings::default() })?;
            store.keep_document(COUNTS_ORIGINALS, &self.counts_originals)?;
        }
        if self.declined.is_empty() { Ok(()) } else { store.keep_document(DECLINED, &self.declined) }
    }

    /// Sets the rule that the first pages were asked for, before the first photo is laid out.
    pub(crate) async fn set_rule(engine: &Engine) -> Result<(), Failure> {
        let Some(rule) = Rule::default().with_originals().filter(|_| engine.store.document(COUNTS_ORIGINALS))
        else {
            return Ok(());
        };
        engine.core.settle(Event::Say(vec![Body::Rule(RuleInfo { shoot: None, rule })])).await?;
        with_store(engine, |store| store.keep_document(COUNTS_ORIGINALS, &false)).await
    }
}

impl Handover {
    /// Writes it into the home, and signs in the browser that has `cookie`.
    pub async fn keep(self, dir: &Path, cookie: &Token) -> Result<(), Failure> {
        let Self { owner, notes, listen, host, protection } = self;
        let database = Home::open(dir)?.database();
        let store = blocking(move || {
            let store = Store::open(&database)?;
            notes::keep(&store, notes)?;
            protection.keep(&store)?;
            listen.map_or(Ok(()), |address| keep_setup(&store, address, host.as_deref())).map(|()| store)
        });
        let people = People::new(Arc::new(store.await?));
        let signed_in = people.change(|roster| {
            if let Some(owner) = &owner {
                roster.remove(&owner.name);
            }
            roster.sign_in(cookie.as_str(), owner.as_ref().map(|owner| owner.name.clone()));
            roster.people.extend(owner);
            Ok(())
        });
        signed_in.await
    }
}
