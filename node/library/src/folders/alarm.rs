//! What people are told when many files of a folder are damaged. The recorded tree has the facts, so they outlive this computer.

use std::path::Path;

use safelight_common::notice::public;
use safelight_common::units::{counted, plain};
use safelight_common::{Failure, Notice, Step, notice};
use safelight_core::shown::quoted;
use safelight_engine::Engine;
use safelight_store::Store;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::listing::as_of::AsOf;
use crate::store::with_store;

pub const KEY: &str = "damaged-folders";

/// A folder in which many photos were damaged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Alarm {
    /// Its path.
    pub folder: String,
    /// It is the working folder.
    pub is_working: bool,
    /// Damaged photos, when it was noticed.
    pub photos: u64,
    /// The last moment before the first of them.
    pub last_good: AsOf,
    /// People have said that it was meant, and the changes are being taken in.
    #[serde(default)]
    pub is_accepted: bool,
}

impl Alarm {
    pub fn all(store: &Store) -> Vec<Self> {
        store.document(KEY)
    }

    pub fn of(store: &Store, folder: &Path) -> Option<Self> {
        Self::all(store).into_iter().find(|alarm| alarm.folder == folder.display().to_string())
    }

    /// Changes the alarms, durably.
    pub async fn change(
        engine: &Engine,
        change: impl FnOnce(&mut Vec<Self>) + Send + 'static,
    ) -> Result<(), Failure> {
        static CHANGING: parking_lot::Mutex<()> = parking_lot::Mutex::new(());
        with_store(engine, |store| {
            let (_alone, before) = (CHANGING.lock(), Self::all(store));
            let mut all = before.clone();
            change(&mut all);
            if all == before { Ok(()) } else { store.keep_document(KEY, &all) }
        })
        .await
    }

    pub async fn end(engine: &Engine, folder: &Path) -> Result<(), Failure> {
        let folder = folder.display().to_string();
        Self::change(engine, move |all| all.retain(|alarm| alarm.folder != folder)).await
    }

    pub fn advice(&self) -> Notice {
        let back = match self.is_working {
            true => Step::RestoreWorking,
            false => Step::RefillFolder { path: quoted(&self.folder) },
        };
        notice!(
            "ransomware",
            "{} or more in {} are damaged. The cause may be ransomware or a failing drive. Your backup has them \
             as they were on {}, and is not affected. Disconnect the computer that did it, then restore them: \
             {}. If you changed them yourself: {}",
            public(&counted(self.photos, "photo", "photos")),
            plain(&self.folder),
            public(&self.last_good.local()),
            back,
            Step::AcceptInFolder { path: quoted(&self.folder) }
        )
    }
}
