//! The handle that ingest, browsing and the library's workers share.

use crate::chunks::RecentChunks;
use crate::shoots::load_names;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::{CardContents, blocking};
use safelight_core::seal::ReadingKey;
use safelight_engine::Engine;
use safelight_proto::id::{RollId, ShootId};
use safelight_store::StoreError;
use safelight_store::home::Home;

use crate::backlog::Backlog;
use crate::cache::Cache;
use crate::landing::Landing;
use crate::watches::Watches;

/// The engine, and the state that only work with photos needs.
pub struct Library {
    pub engine: Arc<Engine>,
    /// Search indexes and thumbnails.
    pub cache: Cache,
    /// The state of each watched folder.
    pub watches: Watches,

    /// Files that were handed over and are not in the library.
    pub backlog: Arc<Backlog>,
    /// Files from phones and browsers that wait for their ingest.
    pub landing: Arc<Landing>,
    pub(crate) conflicts: parking_lot::Mutex<BTreeMap<String, Vec<String>>>,
    /// For files that are needed for a moment.
    pub(crate) scratch: PathBuf,
    /// For edits that wait to go into one roll.
    pub(crate) gathered: PathBuf,
    pub(crate) recent_chunks: RecentChunks,
    /// The unknown rolls that could not be adopted, and the number of drives that were open then.
    pub(crate) unadoptable: parking_lot::Mutex<(BTreeSet<RollId>, usize)>,
    pub(crate) on_card_stored: Box<dyn Fn(StoredCard) + Send + Sync>,
}

/// A card that an ingest stored whole.
pub struct StoredCard {
    pub shoot: BTreeSet<ShootId>,
    pub contents: CardContents,
    pub files: u64,
}

impl Library {
    /// Opens the library's state in `home`. `on_card_stored` is called on a thread that may block.
    pub async fn open(
        engine: &Arc<Engine>,
        home: &Home,
        on_card_stored: impl Fn(StoredCard) + Send + Sync + 'static,
    ) -> Result<Arc<Self>, StoreError> {
        let (store, key) = (&engine.store, engine.reading_key.as_ref());
        let scratch = home.scratch();
        let (left, upgraded) = (scratch.clone(), Arc::clone(store));
        blocking(move || {
            // Mostly there is none.
            let _ = std::fs::remove_dir_all(left);
            upgraded.seal_plain_links()
        })
        .await?;
        load_names(engine).await?;
        Ok(Arc::new(Self {
            engine: Arc::clone(engine),
            cache: Cache::new(home.cache(), key.map(ReadingKey::to_secret).as_deref()),
            watches: Watches::default(),
            backlog: Backlog::open(key.map(|_| Arc::clone(store))).await?,
            landing: Landing::open(home.landing(), Arc::clone(store)).await?,

            conflicts: Default::default(),
            scratch,
            gathered: home.gathered(),
            recent_chunks: RecentChunks::default(),
            unadoptable: Default::default(),
            on_card_stored: Box::new(on_card_stored),
        }))
    }

    /// Files with two edits that knew nothing of each other, by the name of their shoot, for at most `max_shoots`.
    pub fn conflicts(&self, max_shoots: usize) -> BTreeMap<String, Vec<String>> {
        let conflicts = self.conflicts.lock();
        conflicts.iter().take(max_shoots).map(|(shoot, files)| (shoot.clone(), files.clone())).collect()
    }
}
