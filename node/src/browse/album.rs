//! The files of a shoot in memory, for whoever asks for them one by one: pages, links, WebDAV.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use safelight_proto::catalog::Entry;
use safelight_proto::id::{RollId, ShootId};

use crate::blobs::blocking;
use crate::browse::groups::groups;
use crate::browse::index;
use crate::browse::listing::{Listed, Listing, shown};
use crate::browse::recent::Recent;
use crate::browse::thumbnails::{self, Sheet};
use crate::commands::failure::Failure;
use crate::commands::files::ListsError;
use crate::commands::restore::files::{Part, parts};
use crate::commands::rights::RightsError;
use crate::commands::shoots::{ShootView, shoot_called};
use crate::commands::who::NameError;
use crate::shell::Shell;

/// Files of all albums that are kept; each takes nearly a kilobyte.
pub const KEPT_FILES: usize = 16_000;
/// How long a list of files that is on its way here is waited for, and how often it is looked for.
const LIST_PATIENCE: Duration = Duration::from_secs(5);
const LIST_PAUSE: Duration = Duration::from_millis(500);

/// The albums that were opened last, by what they were asked for.
#[derive(Default)]
pub struct Albums {
    kept: Recent<String, Album, KEPT_FILES>,
    /// One is made at a time, and once for all who wait for it.
    making: tokio::sync::Mutex<()>,
}

pub struct Album {
    pub shoot: ShootView,
    /// By name.
    pub files: Vec<AlbumFile>,
    sheets: Vec<Sheet>,
    /// The version of the records that it was last found to agree with.
    version: AtomicU64,
}

#[derive(Debug, Clone)]
pub struct AlbumFile {
    /// Its path, as `files` lists it.
    pub name: String,
    pub entry: Entry,
    /// A later version has the name that it came in under.
    pub is_earlier: bool,
    pub ingested_ms: u64,
    /// Which of the album's files is the photo that it belongs to; itself where it is that photo.
    pub photo: usize,
    /// Where its bytes lie, for each time that it was taken in.
    pub(super) places: Arc<[Vec<Part>]>,
    thumbnail: Option<(RollId, u64)>,
}

impl AlbumFile {
    pub fn has_thumbnail(&self) -> bool {
        self.thumbnail.is_some()
    }

    /// Its name without its folders.
    pub fn short_name(&self) -> &str {
        self.name.rsplit('/').next().unwrap_or_default()
    }
}

/// What the shoot with this whole id or exact name shows now.
pub async fn open(shell: &Arc<Shell>, shoot: &str) -> Result<Arc<Album>, Failure> {
    find(shell, shoot).await?.ok_or_else(|| NameError::NoShoot { shoot: shoot.to_owned() }.into())
}

/// The same; nothing where there is no such shoot.
pub async fn find(shell: &Arc<Shell>, shoot: &str) -> Result<Option<Arc<Album>>, Failure> {
    if shell.reading_key.is_none() {
        return Err(RightsError::VaultCannotRead.into());
    }
    let (albums, key, began) = (&shell.cache.albums, shoot.to_owned(), Instant::now());
    while began.elapsed() < LIST_PATIENCE {
        let version = shell.core.ask(|node| node.manifest().version()).await?;
        let is_fresh = |album: &Arc<Album>| album.version.load(Ordering::Relaxed) == version;
        if let Some(album) = albums.kept.get(&key).filter(is_fresh) {
            return Ok(Some(album));
        }
        let Some(shoot) = view(shell, &key).await? else { return Ok(None) };
        let making = albums.making.lock().await;
        if let Some(album) = albums.kept.get(&key).filter(|album| album.is_of(&shoot)) {
            album.version.store(version, Ordering::Relaxed);
            return Ok(Some(album));
        }
        if let Some(listing) = index::listing(shell, &shoot).await? {
            let album = blocking(move || Album::new(shoot, &listing, version)).await;
            let weight = album.files.len();
            return Ok(Some(albums.kept.put(key, album, weight)));
        }
        drop(making);
        tokio::time::sleep(LIST_PAUSE).await;
    }
    Err(ListsError::Incomplete { reason: "a part of it is still on its way here".into() }.into())
}

async fn view(shell: &Arc<Shell>, text: &str) -> Result<Option<ShootView>, Failure> {
    let Ok(id) = text.parse::<ShootId>() else { return shoot_called(shell, text).await };
    let asked = Arc::clone(shell);
    let name = shell.core.ask(move |node| {
        let mut rolls = node.manifest().rolls_of(id);
        rolls.find_map(|roll| asked.names.of(asked.library, roll, asked.reading_key.as_ref()))
    });
    let name = name.await?;
    shoot_called(shell, name.as_deref().unwrap_or(text)).await
}

impl Album {
    fn new(shoot: ShootView, listing: &Listing, version: u64) -> Self {
        let mut listed: Vec<Listed<'_>> = listing.files(shown(&shoot)).collect();
        listed.sort_by(|a, b| (&a.name, a.path).cmp(&(&b.name, b.path)));
        let file = |file: &Listed<'_>| AlbumFile {
            name: file.name.clone(),
            entry: file.entry().clone(),
            is_earlier: file.is_earlier,
            ingested_ms: file.places[0].ingested_ms,
            photo: 0,
            places: file.places.iter().map(|place| parts(place.roll, place.entry)).collect(),
            thumbnail: thumbnails::place_of(file).map(|(roll, at)| (roll, at.start)),
        };
        let mut files: Vec<AlbumFile> = listed.iter().map(file).collect();
        for group in groups(&listed) {
            group.iter().for_each(|at| files[*at].photo = group[0]);
        }
        for (at, file) in listed.iter().enumerate().filter(|(_, file)| file.is_earlier) {
            let name = listing.latest_name(file);
            if let Ok(latest) = files.binary_search_by(|file| file.name.cmp(&name)) {
                files[at].photo = files[latest].photo;
            }
        }
        Self { shoot, files, sheets: thumbnails::sheets(listed.into_iter()), version: version.into() }
    }

    fn is_of(&self, shoot: &ShootView) -> bool {
        let own = &self.shoot;
        (&own.rolls, &own.hidden, &own.deleted, own.hidden_bytes, own.rule)
            == (&shoot.rolls, &shoot.hidden, &shoot.deleted, shoot.hidden_bytes, shoot.rule)
    }

    pub fn file(&self, name: &str) -> Option<&AlbumFile> {
        self.files.binary_search_by(|file| file.name.as_str().cmp(name)).ok().map(|at| &self.files[at])
    }

    /// The small JPEG of one of its files, if that has one.
    pub async fn thumbnail(&self, shell: &Arc<Shell>, file: &AlbumFile) -> Result<Option<Bytes>, Failure> {
        let Some((roll, offset)) = file.thumbnail else { return Ok(None) };
        match self.sheets.iter().find(|sheet| sheet.holds(roll, offset)) {
            Some(sheet) => sheet.one(shell, offset).await,
            None => Ok(None),
        }
    }
}
