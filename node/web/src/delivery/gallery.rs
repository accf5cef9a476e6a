//! What a link shows now, and where its bytes come from. All its visitors share one of these.

use std::collections::HashMap;
use std::io;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use futures::TryStreamExt;
use safelight_commands::App;
use safelight_commands::links::sent::Sent;
use safelight_commands::serving::deliveries;
use safelight_commands::serving::deliveries::Link;
use safelight_common::{Failure, blocking};
use safelight_library::browse::preview::PREVIEW_PIXELS;
use safelight_library::browse::stream::{ByteStream, bytes};
use safelight_library::cache::albums::{Album, KEPT_FILES};
use safelight_library::cache::recent::Recent;
use serde::{Deserialize, Serialize};

use super::listing::{Listing, Size};
use super::zip::Archive;
use crate::deposit::sealed::{Reader, broke_off};
use crate::deposit::shelf::Shelf;
use crate::deposit::{Part, Version};
use crate::files::{self, begun};
use crate::frame::Refusal;

/// Those that were visited last, by the ids of their links.
#[derive(Default)]
pub struct Galleries {
    kept: Recent<String, Gallery, { KEPT_FILES / 2 }>,
    making: tokio::sync::Mutex<()>,
}

pub struct Gallery {
    pub listing: Listing,
    by_id: HashMap<String, usize>,
    source: Source,
    /// Its page without downloads and with them.
    pub pages: [OnceLock<Bytes>; 2],
}

enum Source {
    Library {
        /// The versions that were sent, each under the name of its file.
        album: Arc<Album>,
        archive: Arc<Archive>,
        sent: Sent,
        /// That of the library and the link when they last agreed with it.
        version: AtomicU64,
    },
    Deposit {
        reader: Arc<Reader>,
        version: Version,
        link: Box<Link>,
    },
}

/// The index of a deposit.
#[derive(Serialize, Deserialize)]
pub struct Index {
    pub link: Link,
    pub listing: Listing,
}

impl Galleries {
    /// Nothing where none of the link's files is left.
    pub async fn of(&self, app: &Arc<App>, link: &Link) -> Result<Option<Arc<Gallery>>, Failure> {
        let now = deliveries::library_version(app.engine()).await? + link.revision;
        let _making = self.making.lock().await;
        let kept = self.kept.get(&link.id);
        let from_library = kept.as_ref().and_then(|gallery| match &gallery.source {
            Source::Library { sent, version, .. } => Some((sent, version)),
            Source::Deposit { .. } => None,
        });
        if from_library.is_some_and(|(_, version)| version.load(Ordering::Relaxed) == now) {
            return Ok(kept);
        }
        let Some(sent) = Sent::of(app.library(), link).await? else { return Ok(None) };
        if let Some((_, version)) = from_library.filter(|(known, _)| known.is_same(&sent)) {
            version.store(now, Ordering::Relaxed);
            return Ok(kept);
        }
        let (weight, cover) = (sent.album.files.len() + sent.numbers.len(), link.cover);
        let names = link.names.clone();
        let made = blocking(move || {
            let album = Arc::new(sent.album.of_versions(&sent.numbers, &names));
            let archive = Arc::new(Archive::new(Arc::clone(&album), &Vec::from_iter(0..album.files.len())));
            let listing = Listing::new(&album, &archive, cover);
            Gallery::new(listing, Source::Library { album, archive, sent, version: now.into() })
        });
        Ok(Some(self.kept.put(link.id.clone(), made.await, weight)))
    }

    /// Opens a deposit; nothing where the secret is another.
    pub async fn deposited(
        &self,
        shelf: &Shelf,
        wanted: Version,
        secret: &str,
    ) -> Result<Option<(Link, Arc<Gallery>)>, Failure> {
        let _making = self.making.lock().await;
        if let Some(kept) = self.kept.get(&wanted.id)
            && let Source::Deposit { version, link, .. } = &kept.source
            && *version == wanted
        {
            return Ok(is_secret_of(link, secret).then(|| (Link::clone(link), Arc::clone(&kept))));
        }
        let reader = Arc::new(shelf.reader(wanted.clone(), secret));
        let opened = blocking(move || {
            let Index { link, listing } =
                serde_json::from_slice(&reader.index()?).map_err(io::Error::other)?;
            if !listing.is_sound() || link.id != wanted.id {
                return Err(io::Error::other("its list of files is invalid"));
            }
            let source = Source::Deposit { reader, version: wanted, link: Box::new(link.clone()) };
            Ok((link, Gallery::new(listing, source)))
        });
        match opened.await {
            Ok((link, gallery)) => {
                let (id, weight) = (link.id.clone(), gallery.listing.files.len());
                Ok(Some((link, self.kept.put(id, gallery, weight))))
            }
            Err(error) if error.kind() == io::ErrorKind::InvalidData => Ok(None),
            Err(error) => Err(broke_off(error)),
        }
    }
}

/// Hashes are compared in constant time.
pub fn is_secret_of(link: &Link, secret: &str) -> bool {
    blake3::hash(link.secret.as_bytes()) == blake3::hash(secret.as_bytes())
}

impl Gallery {
    /// That of its files in the library; a deposit has none.
    pub fn fingerprint(&self) -> Option<[u8; 16]> {
        match &self.source {
            Source::Library { sent, .. } => Some(sent.fingerprint()),
            Source::Deposit { .. } => None,
        }
    }

    fn new(listing: Listing, source: Source) -> Self {
        let by_id = listing.files.iter().enumerate().map(|(at, file)| (file.id.clone(), at)).collect();
        Self { listing, by_id, source, pages: Default::default() }
    }

    pub fn is_deposit(&self) -> bool {
        matches!(self.source, Source::Deposit { .. })
    }

    /// The number of the file with this id.
    pub fn find(&self, id: &str) -> Option<usize> {
        self.by_id.get(id).copied()
    }

    pub async fn file(&self, app: &Arc<App>, at: usize, range: Range<u64>) -> Result<ByteStream, Refusal> {
        match &self.source {
            Source::Library { album, .. } => begun(bytes(app.library(), &album.files[at], range)).await,
            Source::Deposit { .. } => {
                let offset = self.listing.files[at].zip_offset;
                self.zip(app, offset + range.start..offset + range.end).await
            }
        }
    }

    pub async fn zip(&self, app: &Arc<App>, range: Range<u64>) -> Result<ByteStream, Refusal> {
        match &self.source {
            Source::Library { archive, .. } => archive.stream(app, range).await,
            Source::Deposit { reader, .. } => begun(reader.stream(Part::Zip, range)).await,
        }
    }

    /// A JPEG of a file, if it has one.
    pub async fn picture(&self, app: &Arc<App>, at: usize, size: Size) -> Result<Option<Bytes>, Failure> {
        match (&self.source, size) {
            (Source::Library { album, .. }, Size::Small) => {
                album.thumbnail(app.library(), &album.files[at]).await
            }
            (Source::Library { album, .. }, size) => {
                let longer_side = if let Size::Medium = size { PREVIEW_PIXELS / 2 } else { PREVIEW_PIXELS };
                files::preview_jpeg(app, album, &album.files[at], longer_side).await
            }
            (Source::Deposit { reader, .. }, size) => {
                let range = self.listing.files[at].pictures[size as usize].clone();
                let chunks: Vec<Bytes> = reader.stream(Part::Pictures, range).try_collect().await?;
                Ok((!chunks.is_empty()).then(|| chunks.concat().into()))
            }
        }
    }
}
