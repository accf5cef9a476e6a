//! What a link shows now. All its visitors share one of these.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use safelight_commands::App;
use safelight_commands::links::sent::Sent;
use safelight_common::{Failure, blocking};
use safelight_library::cache::albums::{Album, AlbumFile, KEPT_FILES};
use safelight_library::cache::recent::Recent;
use safelight_library::listing::date::Date;
use safelight_store::db::links::Link;

use super::zip::Archive;
use crate::files::is_jpeg;

/// Those that were visited last, by the ids of their links.
#[derive(Default)]
pub struct Galleries {
    kept: Recent<String, Gallery, { KEPT_FILES / 2 }>,
    making: tokio::sync::Mutex<()>,
}

/// Files are told by where they stand in the album.
pub struct Gallery {
    /// The versions that were sent, each under the name of its file.
    pub album: Arc<Album>,
    sent: Sent,
    /// That of the library and the link when they last agreed with it.
    version: AtomicU64,
    by_id: HashMap<String, usize>,
    /// In the order in which they were taken; of each its files, first the one that is shown.
    pub photos: Vec<Vec<usize>>,
    /// What belongs to no picture.
    pub others: Vec<usize>,
    pub archive: Arc<Archive>,
    /// Its page without downloads and with them.
    pub pages: [OnceLock<Bytes>; 2],
}

impl Galleries {
    /// Nothing where none of the link's files is left.
    pub async fn of(&self, app: &Arc<App>, link: &Link) -> Result<Option<Arc<Gallery>>, Failure> {
        let version =
            app.core.ask(|node| node.manifest().version()).await? + app.names.version() + link.revision;
        let _making = self.making.lock().await;
        let kept = self.kept.get(&link.id);
        if let Some(gallery) =
            kept.clone().filter(|gallery| gallery.version.load(Ordering::Relaxed) == version)
        {
            return Ok(Some(gallery));
        }
        let Some(sent) = Sent::of(&app.library, link).await? else { return Ok(None) };
        let gallery = match kept.filter(|gallery| gallery.sent.is_same(&sent)) {
            Some(gallery) => gallery,
            None => {
                let weight = sent.album.files.len() + sent.numbers.len();
                let made = blocking(move || Gallery::new(sent));
                self.kept.put(link.id.clone(), made.await, weight)
            }
        };
        gallery.version.store(version, Ordering::Relaxed);
        Ok(Some(gallery))
    }
}

impl Gallery {
    fn new(sent: Sent) -> Self {
        let album = Arc::new(sent.album.of_versions(&sent.numbers));
        let files = &album.files;
        let shown: Vec<usize> = (0..files.len()).collect();
        let mut groups: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        for at in &shown {
            groups.entry(files[*at].photo).or_default().push(*at);
        }
        for group in groups.values_mut() {
            group.sort_by_key(|at| (!files[*at].has_thumbnail(), !is_jpeg(&files[*at])));
        }
        let (mut photos, others): (Vec<_>, Vec<_>) =
            groups.into_values().partition(|group| files[group[0]].has_thumbnail());
        photos.sort_by_cached_key(|group| {
            let date = Date::of(&files[group[0]].entry);
            (!date.is_guessed).then_some(date.clock)
        });
        Self {
            by_id: shown.iter().map(|at| (id_of(&files[*at]), *at)).collect(),
            photos,
            others: others.concat(),
            archive: Arc::new(Archive::new(Arc::clone(&album), &shown)),
            pages: Default::default(),
            sent,
            version: u64::MAX.into(),
            album,
        }
    }

    pub fn file(&self, id: &str) -> Option<&AlbumFile> {
        self.by_id.get(id).map(|at| &self.album.files[*at])
    }

    /// Which of the photos a file belongs to.
    pub fn photo_of(&self, id: &str) -> Option<usize> {
        let at = self.by_id.get(id)?;
        self.photos.iter().position(|photo| photo.contains(at))
    }
}

/// What a file is called in addresses. No path comes from a client.
pub fn id_of(file: &AlbumFile) -> String {
    blake3::keyed_hash(&file.entry.hash.0, file.name.as_bytes()).to_hex()[..16].to_owned()
}
