//! Notices ransomware: many photos of a folder stop being photos, or give way to files of their size or name that are none.
//!
//! From then on nothing of that folder is taken in and its history stands still, until people go back or accept the changes.

use std::collections::{BTreeMap, HashSet};
use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::{counted, plain};
use safelight_common::{Content, Failure, Notice, Step, blocking, notice};
use safelight_core::shown::quoted;
use safelight_engine::Engine;
use safelight_store::Store;
use safelight_store::db::working::{Presence, WorkingFile};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::contents::locate;
use super::look::{Look, Seen, record_of};
use crate::listing::as_of::AsOf;
use crate::listing::kind::Kind;
use crate::store::with_store;
use crate::working::as_path;

pub const KEY: &str = "damaged-folders";
/// So many damaged photos raise the alarm: half of a folder's, within these bounds.
const FEW_PHOTOS: usize = 5;
const MANY_PHOTOS: usize = 20;
/// What encryption adds to a file at most: padding, and a sealed key.
const ADDED_BYTES: u64 = 4096;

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
            false => Step::RestoreFolder { path: quoted(&self.folder), time: self.last_good.to_string() },
        };
        notice!(
            "ransomware",
            "{} or more in {} stopped being photos, as after ransomware. The library has the folder as it was on {}, and takes in \
             nothing from there for now. Disconnect the computer that did it, then go back with `{}`. If you did this yourself: `{}`",
            public(&counted(self.photos, "photo", "photos")),
            plain(&self.folder),
            public(&self.last_good.local()),
            back,
            Step::AcceptChanges
        )
    }
}

/// How many damaged photos raise the alarm in a folder with these records.
pub fn threshold(known: &[WorkingFile]) -> usize {
    (photos(known).count() / 2).clamp(FEW_PHOTOS, MANY_PHOTOS)
}

fn photos(known: &[WorkingFile]) -> impl Iterator<Item = &WorkingFile> {
    known.iter().filter(|file| file.presence == Presence::There && Kind::of(&file.path).is_frame())
}

/// The paths of the photos that the `settled` files have damaged or replaced.
pub async fn damaged<'a>(
    engine: &Arc<Engine>,
    look: &Look,
    known: &'a [WorkingFile],
    settled: &'a [Seen],
) -> Result<Vec<Vec<u8>>, Failure> {
    let seen: HashSet<&[u8]> = look.files.iter().map(|file| file.source.name_bytes()).collect();
    let gone = photos(known).filter(|photo| !seen.contains(photo.path.as_slice()));
    // Uncompressed RAW files all have one size.
    let mut by_size: BTreeMap<_, &WorkingFile> = gone
        .map(|photo| ((as_path(&photo.path).parent(), photo.content.bytes, Some(&photo.path)), photo))
        .collect();
    let victim = |file: &'a Seen| {
        let (path, len) = (file.source.name_bytes(), file.source.len);
        let is_photo =
            |photo: &&WorkingFile| photo.presence == Presence::There && Kind::of(&photo.path).is_frame();
        let begins = (1..path.len()).filter_map(|end| record_of(known, &path[..end])).filter(is_photo);
        let mut named =
            begins.filter(|photo| !seen.contains(photo.path.as_slice()) && 2 * len >= photo.content.bytes);
        let folder = as_path(path).parent();
        let has_gone = !by_size.is_empty();
        let sized = || {
            let (key, _) = by_size
                .range((folder, len.saturating_sub(ADDED_BYTES), None)..(folder, len + 1, None))
                .next_back()?;
            by_size.remove(&{ *key })
        };
        let photo = match record_of(known, path) {
            Some(before) => Some(before).filter(is_photo),
            None if !has_gone => None,
            None => named.next().or_else(sized),
        };
        photo.map(|photo| (file.source.path.clone(), photo.path.clone(), photo.content))
    };
    let mut found: Vec<_> = settled.iter().filter_map(victim).collect();
    let found = blocking(move || {
        found.retain(|(path, ..)| is_no_media(path));
        found
    })
    .await;
    if found.is_empty() {
        return Ok(Vec::new());
    }
    // A format that Safelight never could read tells nothing.
    let before = locate(engine, found.iter().map(|(.., content)| *content).collect()).await?;
    let was_media = |content: &Content| before.get(&content.hash).is_some_and(|before| before.is_media);
    Ok(found.into_iter().filter(|(.., content)| was_media(content)).map(|(_, path, _)| path).collect())
}

fn is_no_media(path: &Path) -> bool {
    let mut first = Vec::new();
    File::open(path).and_then(|file| file.take(1024).read_to_end(&mut first)).is_ok()
        && !safelight_media::is_media(&first)
}
