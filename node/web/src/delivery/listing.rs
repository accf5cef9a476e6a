//! What a gallery's pages show, without the bytes. A deposit carries it to the gateway.

use std::collections::BTreeMap;
use std::ops::Range;

use safelight_library::browse::preview::has_preview;
use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_library::listing::date::Date;
use safelight_proto::id::Hash;
use serde::{Deserialize, Serialize};

use super::zip::Archive;
use crate::files::{self, Offer};

/// Files are told by their place in `files`.
#[derive(Clone, Serialize, Deserialize)]
pub struct Listing {
    /// In the order of the album.
    pub files: Vec<Item>,
    /// In the order in which they were taken; of each its files, first the one that is shown.
    pub photos: Vec<Vec<usize>>,
    /// What belongs to no picture.
    pub others: Vec<usize>,
    pub cover: Option<usize>,
    pub zip_bytes: u64,
    pub zip_tag: [u8; 32],
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Item {
    /// What it is called in addresses. No path comes from a client.
    pub id: String,
    /// Without its folders.
    pub name: String,
    pub bytes: u64,
    hash: [u8; 32],
    modified_ms: u64,
    /// Where its bytes begin in the ZIP.
    pub zip_offset: u64,
    pub has_thumbnail: bool,
    pub has_preview: bool,
    /// In a deposit: where it lies among the pictures, in each [`Size`].
    pub pictures: [Range<u64>; 3],
}

#[derive(Clone, Copy)]
pub enum Size {
    Small = 0,
    Large = 1,
    /// The cover on a phone, whose first screen has to be light.
    Medium = 2,
}

impl Listing {
    /// `archive` has all files of `album`, in their order.
    pub fn new(album: &Album, archive: &Archive, cover: Option<[u8; 16]>) -> Self {
        let all = &album.files;
        let files: Vec<Item> = all.iter().zip(archive.offsets()).map(Item::new).collect();
        let mut groups: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        for (at, file) in all.iter().enumerate() {
            groups.entry(file.photo).or_default().push(at);
        }
        for group in groups.values_mut() {
            group.sort_by_key(|at| (!files[*at].is_shown(), !files::is_jpeg(&all[*at].name)));
        }
        let (mut photos, others): (Vec<_>, Vec<_>) =
            groups.into_values().partition(|group| files[group[0]].is_shown());
        photos.sort_by_cached_key(|group| {
            let date = Date::of(&all[group[0]].entry);
            (!date.is_guessed).then_some(date.clock)
        });
        let mut pictured = photos.iter().filter(|group| files[group[0]].has_thumbnail);
        let chosen = pictured.clone().find(|group| group.iter().any(|at| Some(all[*at].file.0) == cover));
        let cover = chosen.or_else(|| pictured.next()).map(|group| group[0]);
        Self {
            files,
            photos,
            others: others.concat(),
            cover,
            zip_bytes: archive.bytes,
            zip_tag: archive.tag.0,
        }
    }

    /// Whether every number names a file, and every range can be. That of a deposit comes from another computer.
    pub fn is_sound(&self) -> bool {
        let mut numbers = self.photos.iter().flatten().chain(&self.others).chain(&self.cover);
        numbers.all(|at| *at < self.files.len())
            && self.photos.iter().all(|photo| !photo.is_empty())
            && self.zip_bytes < u64::MAX / 4
            && self.files.iter().all(|file| {
                file.zip_offset.saturating_add(file.bytes) <= self.zip_bytes
                    && file.pictures.iter().all(|range| range.end < u64::MAX / 4)
            })
    }
}

impl Item {
    fn new((file, zip_offset): (&AlbumFile, u64)) -> Self {
        Self {
            id: blake3::keyed_hash(&file.entry.hash.0, file.name.as_bytes()).to_hex()[..16].to_owned(),
            name: file.short_name().to_owned(),
            bytes: file.entry.bytes,
            hash: file.entry.hash.0,
            modified_ms: files::modified_ms(file),
            zip_offset,
            has_thumbnail: file.has_thumbnail(),
            has_preview: has_preview(file),
            pictures: Default::default(),
        }
    }

    /// Whether it gets a tile: a picture, or a film that browsers play.
    fn is_shown(&self) -> bool {
        self.has_thumbnail || self.film_type().is_some()
    }

    pub fn film_type(&self) -> Option<&'static str> {
        files::film_type(&self.name)
    }

    pub fn offer(&self) -> Offer<'_> {
        let (media_type, tag) = (files::download_type(&self.name), Hash(self.hash));
        Offer { name: &self.name, media_type, bytes: self.bytes, tag, modified_ms: Some(self.modified_ms) }
    }
}
