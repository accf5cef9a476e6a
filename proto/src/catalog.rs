//! The catalog of a roll: which files it brought in, and where their bytes lie.
//!
//! A catalog comes out of a sealed segment, so only a member of the library can have written it. All the same
//! every bound is checked before memory is taken for what it promises.

mod details;
mod extent;
mod identity;

pub use details::{Details, Flaws, Marks, Position, Sums, Taken};
pub use extent::{Extent, Inflated};
pub use identity::{Counts, Identity};
use prost::Message as _;
use prost::bytes::Buf as _;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};

use crate::id::{Hash, RollId, ShootId};
use crate::limit::{
    CATALOG_BYTES_MAX, ENTRIES_MAX, ENTRY_BYTES_MAX, EXTENTS_MAX, PART_BYTES_MAX, PATH_MAX, SEGMENT,
    SHOOT_NAME_MAX,
};
use crate::schema;
use crate::shard::{StreamShape, padded};

/// The bits of [`Entry::rights`]: what owner, group and others may do, and none that has a program run as another user.
pub const RIGHTS: u32 = 0o777;

/// Why bytes are no catalog, or a catalog cannot be written.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CatalogError {
    /// The bytes break off, or are no protobuf.
    #[error("the catalog cannot be read: {0}")]
    Malformed(String),
    /// A count or a length is over its bound.
    #[error("the catalog has {what} of {got}; at most {most} are allowed")]
    TooLarge {
        /// What is too large.
        what: &'static str,
        /// How large it is.
        got: u64,
        /// How large it may be.
        most: u64,
    },
    /// Extents that do not add up to the file or lie outside their roll.
    #[error("the catalog's entry {entry} has extents that cannot be")]
    Extents {
        /// Position of the entry in the catalog.
        entry: usize,
    },
}

/// The file list of one roll.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Catalog {
    /// Shoot that the files belong to.
    pub shoot: ShootId,
    /// Name of that shoot at ingest.
    pub shoot_name: String,
    /// When the ingest began, in milliseconds since 1970 (UTC).
    pub ingested_ms: u64,
    /// The files, in an order that tells nothing of them: places are what everybody is told of a deletion. Of one stem and
    /// several cards they are in the order of ingest.
    pub entries: Vec<Entry>,
    /// Files that came in with them and were in the shoot already.
    pub repeats: Vec<Repeat>,
    /// An encoded [`Page`](crate::journal::Page); empty in a roll of photos.
    pub journal: Vec<u8>,
}

/// One file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// Path as named at ingest, relative to the ingested path, parts divided by `/`. Not to be trusted as a
    /// path to write to.
    pub path: String,
    /// The path's own bytes, where they are not UTF-8.
    pub raw_path: Option<Vec<u8>>,
    /// Length in bytes.
    pub bytes: u64,
    /// BLAKE3 of the file.
    pub hash: Hash,
    /// By which an ingest finds out cheaply that it may be known: [`Entry::head_of`].
    pub head: [u8; 16],
    /// Time of last change in nanoseconds since 1970 (UTC), where known.
    pub modified_ns: Option<i64>,
    /// Who may read and write it, of [`RIGHTS`]; nothing where nobody chose that, as on a memory card.
    pub rights: Option<u32>,
    /// Where the bytes lie, in order. Empty for an empty file.
    pub extents: Vec<Extent>,
    /// Date, camera, thumbnail and the like. Empty where an earlier version took it in.
    pub details: Details,
}

/// A file that came in again, under the name that it came in under before. It is no further file: it tells what the files
/// beside it belong to, and which version has the name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Repeat {
    /// How many of the entries stand before it.
    pub after: u32,
    /// See [`Entry::path`].
    pub path: String,
    /// See [`Entry::raw_path`].
    pub raw_path: Option<Vec<u8>>,
    /// BLAKE3 of the file.
    pub hash: Hash,
    /// See [`Details::source`].
    pub source: Option<u64>,
    /// See [`Details::identity`].
    pub identity: Option<Identity>,
}

impl Catalog {
    /// The plaintext of the catalog part: a length, the message, zeros. Its length is the part's padded length.
    pub fn to_plain(&self, data_bytes: u64) -> Result<Vec<u8>, CatalogError> {
        self.check(data_bytes)?;
        let message = schema::Catalog {
            shoot: self.shoot.as_bytes().to_vec(),
            shoot_name: self.shoot_name.clone(),
            ingested_ms: self.ingested_ms,
            entries: self.entries.iter().map(Entry::to_message).collect(),
            repeats: self.repeats.iter().map(Repeat::to_message).collect(),
            journal: self.journal.clone(),
        };
        let len = message.encoded_len() as u64;
        bounded("a length", len, CATALOG_BYTES_MAX)?;
        let mut plain = Vec::with_capacity(padded(len + 8) as usize);
        plain.extend_from_slice(&len.to_le_bytes());
        plain.append(&mut message.encode_to_vec());
        plain.resize(padded(len + 8) as usize, 0);
        Ok(plain)
    }

    /// The catalog in the plaintext of the catalog part of a roll of that shape.
    pub fn from_plain(plain: &[u8], shape: StreamShape) -> Result<Self, CatalogError> {
        let (len, rest) = plain.split_first_chunk().ok_or_else(|| malformed("no length"))?;
        let len = u64::from_le_bytes(*len);
        bounded("a length", len, CATALOG_BYTES_MAX)?;
        let message = rest.get(..len as usize).ok_or_else(|| malformed("it breaks off"))?;
        let mut catalog = Self::decode(message)?;
        catalog.check(shape.data_bytes)?;
        for entry in &mut catalog.entries {
            entry.details.thumbnail.take_if(|at| at.roll.is_none() && at.range().end > shape.data_bytes);
        }
        Ok(catalog)
    }

    /// Every roll that an entry refers to, in order of first mention.
    pub fn references(&self) -> Vec<RollId> {
        let mut seen = std::collections::BTreeSet::new();
        let rolls = self.entries.iter().flat_map(|entry| &entry.extents).filter_map(|extent| extent.roll);
        rolls.filter(|roll| seen.insert(*roll)).collect()
    }

    /// The same without the entries at some places.
    pub fn without(mut self, left_out: &std::collections::BTreeSet<u32>) -> Self {
        let mut places = 0u32..;
        self.entries.retain(|_| places.next().is_some_and(|place| !left_out.contains(&place)));
        let left_out: Vec<u32> = left_out.iter().copied().collect();
        for repeat in &mut self.repeats {
            repeat.after -= left_out.partition_point(|place| *place < repeat.after) as u32;
        }
        self
    }

    /// Walks the message field by field, so that a file takes memory only once it is known to be in bounds.
    fn decode(mut bytes: &[u8]) -> Result<Self, CatalogError> {
        let mut head = schema::Catalog::default();
        let (mut entries, mut repeats) = (Vec::new(), Vec::new());
        let whole = bytes;
        while bytes.has_remaining() {
            let start = whole.len() - bytes.len();
            let (tag, wire) = decode_key(&mut bytes).map_err(malformed)?;
            if !matches!((tag, wire), (4 | 5, WireType::LengthDelimited)) {
                skip_field(wire, tag, &mut bytes, DecodeContext::default()).map_err(malformed)?;
                let field = &whole[start..whole.len() - bytes.len()];
                // A field of the head, or one of a later version: it takes no more memory than it has bytes.
                head.merge(field).map_err(malformed)?;
                continue;
            }
            let len = decode_varint(&mut bytes).map_err(malformed)?;
            bounded("an entry", len, ENTRY_BYTES_MAX as u64)?;
            bounded("a number of files", (entries.len() + repeats.len()) as u64 + 1, ENTRIES_MAX as u64)?;
            let (message, rest) =
                bytes.split_at_checked(len as usize).ok_or_else(|| malformed("it breaks off"))?;
            bytes = rest;
            match tag {
                4 => entries.push(Entry::from_message(decoded(message)?)?),
                _ => repeats.push(Repeat::from_message(decoded(message)?)?),
            }
        }
        let shoot = ShootId::from_slice(&head.shoot).map_err(malformed)?;
        Ok(Self {
            shoot,
            shoot_name: head.shoot_name,
            ingested_ms: head.ingested_ms,
            entries,
            repeats,
            journal: head.journal,
        })
    }

    fn check(&self, data_bytes: u64) -> Result<(), CatalogError> {
        bounded("a shoot name", self.shoot_name.len() as u64, SHOOT_NAME_MAX as u64)?;
        bounded("a number of files", (self.entries.len() + self.repeats.len()) as u64, ENTRIES_MAX as u64)?;
        let entries = self.entries.iter().map(|entry| (&entry.path, &entry.raw_path));
        let repeats = self.repeats.iter().map(|repeat| (&repeat.path, &repeat.raw_path));
        for (path, raw) in entries.chain(repeats) {
            let raw = raw.as_ref().map_or(0, Vec::len);
            bounded("a path", path.len().max(raw) as u64, PATH_MAX as u64)?;
        }
        for (position, entry) in self.entries.iter().enumerate() {
            bounded("a number of extents", entry.extents.len() as u64, EXTENTS_MAX as u64)?;
            if !entry.extents_add_up(data_bytes) {
                return Err(CatalogError::Extents { entry: position });
            }
        }
        Ok(())
    }
}

impl Entry {
    /// A file of which nothing more is known.
    pub fn new(path: impl Into<String>, bytes: u64, hash: Hash) -> Self {
        let (raw_path, head, modified_ns, rights, extents, details) = Default::default();
        Self { path: path.into(), raw_path, bytes, hash, head, modified_ns, rights, extents, details }
    }

    /// Its path as the file system had it.
    pub fn path_bytes(&self) -> &[u8] {
        self.raw_path.as_deref().unwrap_or(self.path.as_bytes())
    }

    /// When it was taken in, in milliseconds since 1970; `catalog` is the one that lists it.
    pub fn ingested_ms(&self, catalog: &Catalog) -> u64 {
        self.details.ingested_ms.unwrap_or(catalog.ingested_ms)
    }

    /// The same file for another catalog than that of `roll`, where it stands.
    pub fn referred_to(&self, roll: RollId) -> Self {
        let mut entry = self.clone();
        for extent in entry.extents.iter_mut().chain(&mut entry.details.thumbnail) {
            extent.roll.get_or_insert(roll);
        }
        entry
    }

    /// The first half of the BLAKE3 of a file's first MiB, or of all of it where it is shorter.
    pub fn head_of(first: &[u8]) -> [u8; 16] {
        let hash = Hash::of(&first[..first.len().min(SEGMENT)]);
        std::array::from_fn(|at| hash.0[at])
    }

    /// Whether the extents lie within their rolls and come to the file's length.
    fn extents_add_up(&self, data_bytes: u64) -> bool {
        let mut total = 0u64;
        for extent in &self.extents {
            let most = if extent.roll.is_none() { data_bytes } else { PART_BYTES_MAX };
            let inside = extent.offset.checked_add(extent.len).is_some_and(|end| end <= most);
            if !extent.is_bounded() || !inside {
                return false;
            }
            // No overflow: the count of extents and the length of each are bounded.
            total += extent.file_bytes();
        }
        total == self.bytes
    }

    fn to_message(&self) -> schema::CatalogEntry {
        schema::CatalogEntry {
            path: self.path.clone(),
            raw_path: self.raw_path.clone().unwrap_or_default(),
            bytes: self.bytes,
            hash: self.hash.as_bytes().to_vec(),
            head: self.head.to_vec(),
            modified_ns: self.modified_ns,
            rights: self.rights,
            extents: self.extents.iter().copied().map(Extent::to_message).collect(),
            details: self.details.encode(),
        }
    }

    fn from_message(message: schema::CatalogEntry) -> Result<Self, CatalogError> {
        Ok(Self {
            path: message.path,
            raw_path: Some(message.raw_path).filter(|raw| !raw.is_empty()),
            bytes: message.bytes,
            hash: Hash::from_slice(&message.hash).map_err(malformed)?,
            head: message.head.try_into().map_err(|_| malformed("a head that has not 16 bytes"))?,
            modified_ns: message.modified_ns,
            rights: message.rights.map(|rights| rights & RIGHTS),
            extents: message.extents.into_iter().map(Extent::from_message).collect::<Result<_, _>>()?,
            details: Details::decode(&message.details, message.bytes),
        })
    }
}

impl Repeat {
    /// Of a file that is told of without more.
    pub fn new(path: String, raw_path: Option<Vec<u8>>, hash: Hash) -> Self {
        Self { after: 0, path, raw_path, hash, source: None, identity: None }
    }

    /// Its path as the file system had it.
    pub fn path_bytes(&self) -> &[u8] {
        self.raw_path.as_deref().unwrap_or(self.path.as_bytes())
    }

    fn to_message(&self) -> schema::CatalogRepeat {
        schema::CatalogRepeat {
            after: self.after,
            path: self.path.clone(),
            raw_path: self.raw_path.clone().unwrap_or_default(),
            hash: self.hash.as_bytes().to_vec(),
            source: self.source,
            identity: self.identity.as_ref().map(Identity::to_message),
        }
    }

    fn from_message(message: schema::CatalogRepeat) -> Result<Self, CatalogError> {
        Ok(Self {
            after: message.after,
            path: message.path,
            raw_path: Some(message.raw_path).filter(|raw| !raw.is_empty()),
            hash: Hash::from_slice(&message.hash).map_err(malformed)?,
            source: message.source,
            identity: message.identity.and_then(Identity::from_message),
        })
    }
}

fn decoded<M: prost::Message + Default>(message: &[u8]) -> Result<M, CatalogError> {
    M::decode(message).map_err(malformed)
}

fn bounded(what: &'static str, got: u64, most: u64) -> Result<(), CatalogError> {
    if got > most { Err(CatalogError::TooLarge { what, got, most }) } else { Ok(()) }
}

fn malformed(why: impl ToString) -> CatalogError {
    CatalogError::Malformed(why.to_string())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const SHAPE: StreamShape = StreamShape { data_bytes: 1 << 20, catalog_bytes: 4096 };

    fn entry(bytes: u64, extents: Vec<Extent>) -> Entry {
        let hash = Hash([7; 32]);
        let path = "DCIM/é 1.NEF".into();
        let (modified_ns, rights) = (Some(-5), Some(0o640));
        Entry {
            path,
            raw_path: None,
            bytes,
            hash,
            head: [9; 16],
            modified_ns,
            rights,
            extents,
            details: Details::default(),
        }
    }

    fn catalog(entries: Vec<Entry>) -> Catalog {
        let repeats = vec![];
        Catalog {
            shoot: ShootId([1; 16]),
            shoot_name: "Smith".into(),
            ingested_ms: 12,
            entries,
            repeats,
            journal: vec![],
        }
    }

    fn extents() -> impl Strategy<Value = Vec<Extent>> {
        let extent = (proptest::option::of(any::<[u8; 32]>()), 0u64..1000, 1u64..1000);
        let extent = extent.prop_map(|(roll, offset, len)| Extent::plain(roll.map(RollId), offset, len));
        proptest::collection::vec(extent, 0..5)
    }

    proptest! {
        #[test]
        fn there_and_back(files in proptest::collection::vec(extents(), 0..20), raw: Option<[u8; 3]>) {
            let file = |extents: Vec<Extent>| {
                let raw_path = raw.map(|raw| raw.to_vec());
                Entry { raw_path, ..entry(extents.iter().map(|e| e.len).sum(), extents) }
            };
            let repeats = files.iter().map(|extents| Repeat {
                after: extents.len() as u32,
                path: "é 1.NEF".into(),
                raw_path: raw.map(|raw| raw.to_vec()),
                hash: Hash([8; 32]), source: Some(3), identity: None });
            let repeats = repeats.collect();
            let catalog = Catalog { repeats, ..catalog(files.into_iter().map(file).collect()) };
            let plain = catalog.to_plain(SHAPE.data_bytes).expect("in bounds");
            prop_assert!(plain.len().is_multiple_of(4096));
            prop_assert_eq!(Catalog::from_plain(&plain, SHAPE), Ok(catalog));
        }

        #[test]
        fn any_bytes_are_read_without_a_panic(mut bytes in proptest::collection::vec(any::<u8>(), 8..300)) {
            bytes[..8].copy_from_slice(&200u64.to_le_bytes());
            drop(Catalog::from_plain(&bytes, SHAPE));
        }
    }

    #[test]
    fn rights_are_rights_and_may_be_missing() {
        let read = |rights| {
            let file = Entry { rights, ..entry(0, vec![]) };
            let plain = catalog(vec![file]).to_plain(SHAPE.data_bytes).expect("in bounds");
            Catalog::from_plain(&plain, SHAPE).expect("ours").entries[0].rights
        };
        assert_eq!(
            [None, Some(0), Some(0o644), Some(0o104755)].map(read),
            [None, Some(0), Some(0o644), Some(0o755)]
        );
        // A version that knows nothing of them wrote, and reads, the same bytes but for this field.
        let bytes = |rights| Entry { rights, ..entry(0, vec![]) }.to_message().encode_to_vec();
        assert_eq!(bytes(Some(0o644)), [bytes(None), vec![8 << 3, 0xa4, 0x03]].concat());
    }

    #[test]
    fn extents_must_add_up() {
        let extent = |offset, len| Extent::plain(None, offset, len);
        for (bytes, extents) in [
            (1, vec![]),
            (0, vec![extent(0, 0)]),
            (3, vec![extent(0, 1), extent(1, 1)]),
            (2, vec![extent((1 << 20) - 1, 2)]),
            (2, vec![extent(u64::MAX, 2)]),
            (2, vec![Extent::plain(Some(RollId([0; 32])), PART_BYTES_MAX, 2)]),
        ] {
            let error = catalog(vec![entry(bytes, extents)]).to_plain(SHAPE.data_bytes);
            assert_eq!(error, Err(CatalogError::Extents { entry: 0 }));
        }
    }

    #[test]
    fn bounds_are_kept() {
        let long = Entry { path: "x".repeat(PATH_MAX + 1), ..entry(0, vec![]) };
        assert!(matches!(catalog(vec![long]).to_plain(0), Err(CatalogError::TooLarge { .. })));

        let mut plain = catalog(vec![]).to_plain(0).expect("in bounds");
        plain[..8].copy_from_slice(&u64::MAX.to_le_bytes());
        assert!(matches!(Catalog::from_plain(&plain, SHAPE), Err(CatalogError::TooLarge { .. })));
        plain[..8].copy_from_slice(&4090u64.to_le_bytes());
        assert!(matches!(Catalog::from_plain(&plain, SHAPE), Err(CatalogError::Malformed(_))));

        // An entry that says it is huge is refused by what it says.
        let mut plain = vec![0; 4096];
        plain[..8].copy_from_slice(&20u64.to_le_bytes());
        plain[8..13].copy_from_slice(&[0x22, 0xff, 0xff, 0xff, 0x7f]);
        assert!(matches!(Catalog::from_plain(&plain, SHAPE), Err(CatalogError::TooLarge { .. })));
    }
}
