//! The files of one shoot, put together from its lists.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::catalog::{Counts, Entry, Identity, Repeat, Taken};
use safelight_proto::id::{FileId, Hash};

use super::endings::{Rank, split, with_mark};
use super::traits::Traits;
use super::{Clock, Place};

/// The writer of versions that nobody recorded.
pub(super) const UNRECORDED: u64 = 0;

/// An entry or a repeat on its way onto the shelf.
#[derive(Debug, Clone)]
pub(super) struct Arrival<'a> {
    /// As on its card.
    pub path: &'a [u8],
    /// The name that it asks for.
    pub name: Vec<u8>,
    /// That name is the shoot's, and no card's.
    pub is_explicit: bool,
    pub hash: Hash,
    pub traits: Traits,
    /// Nothing for a repeat.
    pub place: Option<Place>,
    pub is_hidden: bool,
    pub identity: Option<&'a Identity>,
    /// When its ingest began.
    pub ingested_ms: u64,
}

#[derive(Debug, Clone)]
pub(super) struct Version {
    pub hash: Hash,
    pub counts: Counts,
    /// The separate counts under which computers recorded this content without knowing of each other. Usually empty.
    pub parallel: Vec<Counts>,
    /// The latest first.
    pub places: Vec<Place>,
    pub traits: Traits,
    pub is_hidden: bool,
    /// It was put back after a later version.
    pub has_returned: bool,
    /// Its name for when it is not the latest. It gets one as soon as another version comes, and keeps it.
    pub earlier_name: Option<Vec<u8>>,
    /// When it was last taken in.
    pub ingested_ms: u64,
}

#[derive(Debug, Clone)]
pub(super) struct File {
    pub id: FileId,
    pub name: Vec<u8>,
    /// The stem that it came in under.
    pub card_stem: Vec<u8>,
    /// Among the shelf's photos.
    pub photo: usize,
    /// In the order in which they came.
    pub versions: Vec<Version>,
    pub is_recorded: bool,
}

/// Files that were taken together.
#[derive(Debug, Clone)]
pub(super) struct Photo {
    pub id: FileId,
    /// 0 while it has none.
    pub number: u32,
    pub files: Vec<usize>,
}

/// The files of one shoot, deleted ones included.
#[derive(Debug, Clone, Default)]
pub struct Shelf {
    pub(super) files: Vec<File>,
    pub(super) photos: Vec<Photo>,
    pub(super) by_id: BTreeMap<FileId, usize>,
    pub(super) photo_by_id: BTreeMap<FileId, usize>,
    /// The file that has each name, or whose earlier version has it.
    pub(super) by_name: BTreeMap<Vec<u8>, usize>,
    /// Files whose names differ in their endings only are a *set*.
    pub(super) sets: BTreeMap<Vec<u8>, Vec<usize>>,
    /// The other stems that files got which came in under one stem.
    pub(super) further: BTreeMap<Vec<u8>, Vec<Vec<u8>>>,
    pub(super) numbers: BTreeSet<u32>,
    /// Numbers that are kept for photos of the ingest under way, by source and stem.
    pub(super) reserved: BTreeMap<(Option<u64>, Vec<u8>), u32>,
    pub(super) highest_number: u32,
    /// The shoot has further files, in other folders. See [`super::sections`].
    pub(super) is_section: bool,
}

impl<'a> Arrival<'a> {
    pub fn of_entry(entry: &'a Entry, place: Place, ingested_ms: u64, clock: Clock<'_>) -> Self {
        let details = &entry.details;
        let traits = Traits {
            bytes: entry.bytes,
            head: entry.head,
            taken: details.taken,
            camera: details.camera.clone(),
            source: details.source,
            card: details.card.clone(),
            modified_ns: entry.modified_ns,
            is_edit: details.is_edit,
            is_from_card: details.is_from_card,
            is_damaged: details.is_damaged,
            line: details.line,
            clock_ms: clock(entry),
        };
        let arrival = Self::new(entry.path_bytes(), entry.hash, details.identity.as_ref(), ingested_ms);
        Self { traits, place: Some(place), is_explicit: details.is_edit, ..arrival }
    }

    pub fn of_repeat(repeat: &'a Repeat, ingested_ms: u64) -> Self {
        let arrival = Self::new(repeat.path_bytes(), repeat.hash, repeat.identity.as_ref(), ingested_ms);
        Self { traits: Traits { source: repeat.source, ..Traits::default() }, ..arrival }
    }

    fn new(path: &'a [u8], hash: Hash, identity: Option<&'a Identity>, ingested_ms: u64) -> Self {
        let name = identity
            .map(|identity| identity.name.as_slice())
            .filter(|name| !name.is_empty())
            .unwrap_or(path)
            .to_vec();
        Self {
            path,
            name,
            is_explicit: false,
            hash,
            traits: Traits::default(),
            place: None,
            is_hidden: false,
            identity,
            ingested_ms,
        }
    }

    /// An id that every studio finds alike, and that packing and moving keep.
    pub fn derived_id(&self) -> FileId {
        let mut hasher = blake3::Hasher::new_derive_key("safelight file id v1");
        hasher.update(&self.ingested_ms.to_le_bytes()).update(&self.traits.source.unwrap_or(0).to_le_bytes());
        let hash = hasher.update(&self.hash.0).update(self.path).finalize();
        FileId(std::array::from_fn(|at| hash.as_bytes()[at]))
    }
}

impl File {
    /// The versions that no other replaces: more than one after edits that knew nothing of each other.
    pub fn heads(&self) -> Vec<usize> {
        let mut heads: Vec<usize> = Vec::new();
        for (at, version) in self.versions.iter().enumerate() {
            heads.retain(|head| !version.counts.replaces(&self.versions[*head].counts));
            if !heads.iter().any(|head| self.versions[*head].counts.replaces(&version.counts)) {
                heads.push(at);
            }
        }
        heads
    }

    /// The version that has the name. Its date only chooses the name: all heads are kept.
    pub fn latest(&self) -> &Version {
        let heads = self.heads().into_iter().map(|at| &self.versions[at]);
        heads.max_by_key(|head| (!head.is_hidden, head.traits.modified_ns)).expect("a file has a version")
    }

    pub fn version(&self, hash: &Hash) -> Option<&Version> {
        self.versions.iter().find(|version| version.hash == *hash)
    }

    pub fn is_hidden(&self) -> bool {
        self.versions.iter().all(|version| version.is_hidden)
    }

    /// The counts of what `writer` makes of `parent`, or else of all that there is.
    pub fn counts_after(&self, parent: Option<&Version>, writer: u64) -> Counts {
        let mut all = Counts::default();
        self.versions.iter().for_each(|version| all.join(&version.counts));
        let count = all.of(writer).saturating_add(1);
        parent.map_or(all, |parent| parent.counts.clone()).with(writer, count)
    }
}

impl Shelf {
    /// The most original file of a photo, or its first.
    pub(super) fn leader(&self, photo: usize) -> &File {
        &self.files[self.photos[photo].files[0]]
    }

    pub(super) fn alias(&mut self, id: FileId, file: usize) {
        self.by_id.entry(id).or_insert(file);
        self.photo_by_id.entry(id).or_insert(self.files[file].photo);
    }

    /// Adds a file without any version yet. Without a `photo` it joins the one of its set that it was taken with, or is one.
    pub(super) fn add_file(
        &mut self,
        arrival: &Arrival<'_>,
        name: Vec<u8>,
        id: FileId,
        photo: Option<usize>,
    ) -> usize {
        let (file, stem, card_stem) =
            (self.files.len(), split(&name).0.to_vec(), split(arrival.path).0.to_vec());
        let photo = photo
            .or_else(|| self.photo_beside(&name, arrival.traits.taken))
            .unwrap_or_else(|| self.add_photo(id));
        self.photos[photo].files.push(file);
        if stem != card_stem && !self.sets.contains_key(&stem) {
            self.further.entry(card_stem.clone()).or_default().push(stem.clone());
        }
        self.sets.entry(stem).or_default().push(file);
        self.by_name.insert(name.clone(), file);
        self.files.push(File {
            id,
            name,
            card_stem,
            photo,
            // Most files never get a second version, and a first push would make room for four.
            versions: Vec::with_capacity(1),
            is_recorded: arrival.identity.is_some(),
        });
        self.alias(id, file);
        file
    }

    pub(super) fn add_photo(&mut self, id: FileId) -> usize {
        self.photo_by_id.entry(id).or_insert(self.photos.len());
        self.photos.push(Photo { id, number: 0, files: Vec::new() });
        self.photos.len() - 1
    }

    /// Of the photos with the stem of `name`, the one that such a file belongs to. Those that tell another moment are other photos.
    pub(super) fn photo_beside(&self, name: &[u8], taken: Option<Taken>) -> Option<usize> {
        let ending = |name: &[u8]| split(name).1.to_ascii_lowercase();
        let endings =
            |photo: usize| self.photos[photo].files.iter().map(move |file| ending(&self.files[*file].name));
        let fits = |photo: &usize| {
            let theirs = self.leader(*photo).versions.first().and_then(|first| first.traits.taken);
            let agrees = taken.zip(theirs).is_none_or(|(own, theirs)| own.agrees_with(&theirs));
            (agrees || Rank::of(name) >= Rank::Sidecar) && endings(*photo).all(|other| other != ending(name))
        };
        let mut fitting =
            self.sets.get(split(name).0)?.iter().map(|file| self.files[*file].photo).filter(fits);
        // IMG_1.JPG.xmp says whose it is.
        let named =
            fitting.clone().find(|photo| endings(*photo).any(|other| ending(name).starts_with(&other)));
        named.or_else(|| fitting.next())
    }

    /// Adds a version, or one more place of the version that has this content.
    pub(super) fn add_version(&mut self, file: usize, arrival: &Arrival<'_>, counts: &Counts) {
        let versions = &mut self.files[file].versions;
        match (versions.iter_mut().find(|version| version.hash == arrival.hash), arrival.place) {
            (Some(same), place) => {
                let is_news = counts.replaces(&same.counts);
                same.has_returned |= is_news || same.counts.replaces(counts);
                same.note_parallel(counts);
                same.counts.join(counts);
                same.ingested_ms = same.ingested_ms.max(arrival.ingested_ms);
                if let Some(place) = place {
                    // The first place gives the file its date, so a mere double goes behind it.
                    same.places.insert(if is_news || same.is_hidden { 0 } else { same.places.len() }, place);
                    same.is_hidden &= arrival.is_hidden;
                    if is_news {
                        same.traits = arrival.traits.clone();
                    }
                }
            }
            (None, Some(place)) => versions.push(Version {
                hash: arrival.hash,
                counts: counts.clone(),
                parallel: Vec::new(),
                places: vec![place],
                traits: arrival.traits.clone(),
                is_hidden: arrival.is_hidden,
                has_returned: false,
                earlier_name: None,
                ingested_ms: arrival.ingested_ms,
            }),
            (None, None) => {}
        }
        self.name_earlier(file);
        self.files[file].follow_parallel(arrival.hash);
    }

    /// Keeps a name for each version of a file that has several.
    fn name_earlier(&mut self, file: usize) {
        let count = self.files[file].versions.len();
        for at in (0..count).filter(|_| count > 1) {
            let File { name, versions, .. } = &self.files[file];
            if versions[at].earlier_name.is_none() {
                let name = self.free_name(name, versions[at].counts.total().max(1), |number| {
                    format!(" (earlier {number})")
                });
                self.by_name.insert(name.clone(), file);
                self.files[file].versions[at].earlier_name = Some(name);
            }
        }
    }

    /// The first name with a mark, from that of `first` on, that nobody has.
    pub(super) fn free_name(&self, name: &[u8], first: u64, mark: impl Fn(u64) -> String) -> Vec<u8> {
        let (stem, ending) = split(name);
        let mut marked = (first..).map(|number| [&with_mark(stem, &mark(number)), ending].concat());
        marked.find(|name| !self.by_name.contains_key(name)).unwrap_or_default()
    }

    /// A shoot of which all was deleted counts from 1 again.
    pub(super) fn restart_numbers(&mut self) {
        if !self.is_section && self.reserved.is_empty() && self.files.iter().all(File::is_hidden) {
            (self.numbers, self.highest_number) = Default::default();
        }
    }

    /// Gives a photo the number that is `wanted` if that is free, else the next.
    pub(super) fn give_number(&mut self, photo: usize, wanted: u32) {
        let number = if wanted == 0 || self.numbers.contains(&wanted) {
            self.highest_number.saturating_add(1)
        } else {
            wanted
        };
        self.numbers.insert(number);
        (self.photos[photo].number, self.highest_number) = (number, self.highest_number.max(number));
    }

    /// What an entry at `path` records of a file.
    pub(super) fn identity(&self, file: usize, path: &[u8], counts: Counts, displaces: bool) -> Identity {
        let File { id, name, photo, .. } = &self.files[file];
        let Photo { id: photo, number, .. } = self.photos[*photo];
        Identity {
            file: *id,
            photo,
            name: if name == path { Vec::new() } else { name.clone() },
            number,
            counts,
            displaces,
        }
    }
}
