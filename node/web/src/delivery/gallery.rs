//! What a link shows of its shoot now. All its visitors share one of these.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use safelight_commands::App;
use safelight_commands::links::{shows, with_store};
use safelight_common::Failure;
use safelight_library::browse::album;
use safelight_library::cache::albums::{Album, AlbumFile, KEPT_FILES};
use safelight_library::cache::recent::Recent;
use safelight_library::listing::date::Date;
use safelight_store::db::links::{FileMark, Link};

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
    /// The whole shoot, of which the link may show a part only.
    pub album: Arc<Album>,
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
        let Some(album) = album::find(&app.library, &link.shoot).await? else { return Ok(None) };
        let _making = self.making.lock().await;
        let gallery = match self.kept.get(&link.id).filter(|gallery| Arc::ptr_eq(&gallery.album, &album)) {
            Some(gallery) => gallery,
            None => {
                let (id, weight) = (link.id.clone(), album.files.len());
                let made = with_store(app, move |store| Ok(Gallery::new(album, &store.link_files(&id)?)));
                self.kept.put(link.id.clone(), made.await?, weight)
            }
        };
        Ok(Some(gallery).filter(|gallery| !gallery.by_id.is_empty()))
    }
}

impl Gallery {
    fn new(album: Arc<Album>, marks: &HashSet<FileMark>) -> Self {
        let files = &album.files;
        let shown: Vec<usize> = (0..files.len()).filter(|at| shows(marks, &files[*at])).collect();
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
