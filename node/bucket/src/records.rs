//! The manifest in a bucket: batches of signed records, sealed to the library. They merge in any order, so nothing is overwritten.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, TryStreamExt, stream};
use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::SeedableRng;
use safelight_common::{Progress, Reporter, blocking, random};
use safelight_core::manifest::Manifest;
use safelight_core::seal::{ReadingKey, ReadingPublic, open_records, seal_records};
use safelight_proto::id::{Hash, LibraryId};
use safelight_proto::limit;
use safelight_proto::record::Record;
use safelight_store::catalogs::Catalogs;

use crate::error::{BucketError, Result};
use crate::names::Name;
use crate::s3::{Client, Listed};

/// A batch is closed once it has so many bytes. A larger object than twice that is no batch.
pub const BATCH_BYTES: usize = 4 << 20;
/// Ten years take some 30 MB. Batches are read oldest first, so what a thief adds cannot push out what was there.
const MAX_BYTES: u64 = 1 << 30;
const DOWNLOADS_AT_ONCE: usize = 8;

pub(crate) fn seal(reader: &ReadingPublic, library: LibraryId, records: &[Vec<u8>]) -> Result<Vec<u8>> {
    let mut batch = Vec::new();
    for record in records {
        batch.extend((record.len() as u32).to_le_bytes());
        batch.extend(record);
    }
    let mut random = ChaCha20Rng::from_seed(random().map_err(BucketError::interrupted)?);
    seal_records(reader, library, &batch, &mut random).map_err(BucketError::interrupted)
}

/// The records in an opened batch whose signatures hold.
pub fn split(library: LibraryId, mut batch: &[u8]) -> Vec<Record> {
    let mut records = Vec::new();
    while let Some((length, rest)) = batch.split_first_chunk()
        && let Some((record, rest)) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)
    {
        records.extend(Record::parse(library, record));
        batch = rest;
    }
    records
}

/// A library as a bucket tells it.
pub struct Found {
    /// The latest of each member on each subject.
    pub records: Vec<Record>,
    pub manifest: Manifest,
    /// Batches that are damaged, not ours, or beyond the bound.
    pub skipped_batches: usize,
    /// Shards that no record names.
    pub unknown_shards: usize,
    /// When the last batch was written, milliseconds since 1970.
    pub written: u64,
}

/// The versions of our objects, in the order in which the objects were first written.
fn by_name(
    listed: &[Listed],
    most_bytes: u64,
    hash_of: impl Fn(Name) -> Option<Hash>,
) -> Vec<(Hash, Vec<Listed>)> {
    let mut objects = BTreeMap::<Hash, Vec<Listed>>::new();
    for object in listed.iter().filter(|object| (1..=most_bytes).contains(&object.bytes)) {
        if let Some(hash) = Name::parse(&object.key).and_then(&hash_of) {
            objects.entry(hash).or_default().push(object.clone());
        }
    }
    let mut objects = Vec::from_iter(objects);
    objects.sort_by_key(|(_, versions)| versions[0].written);
    objects
}

/// The first version that has the hash, with its time.
async fn first_right(
    client: &Client,
    (hash, versions): (Hash, Vec<Listed>),
) -> Result<Option<(Vec<u8>, u64)>> {
    for version in versions {
        if let Some(bytes) = client.get_checked(&version, |bytes| Hash::of(bytes) == hash).await? {
            return Ok(Some((bytes, version.written)));
        }
    }
    Ok(None)
}

fn report(reporter: &Reporter, phase: &str, done: usize, all: usize) -> Result<()> {
    reporter.progress(Progress {
        phase: phase.into(),
        note: Some(format!("{done} of {all}")),
        ..Progress::default()
    });
    if reporter.is_cancelled() {
        Err(BucketError::interrupted("it was interrupted; nothing was changed"))
    } else {
        Ok(())
    }
}

/// The records of some batches. Only their signatures are checked.
pub struct Batches {
    /// The latest of each author on each subject.
    pub records: Vec<Record>,
    pub opened: Vec<Hash>,
    /// Batches that are damaged, not ours, or beyond the bound.
    pub skipped: usize,
    written: u64,
}

/// Reads the batches among `listed`, hidden ones included.
pub async fn read_batches(
    client: &Client,
    listed: &[Listed],
    library: LibraryId,
    key: &ReadingKey,
    reporter: &Reporter,
) -> Result<Batches> {
    let mut batches = by_name(listed, 2 * BATCH_BYTES as u64, |name| {
        if let Name::Records(hash) = name { Some(hash) } else { None }
    });
    let (all, mut bytes) = (batches.len(), 0);
    batches.retain(|(_, versions)| {
        bytes += versions[0].bytes;
        bytes <= MAX_BYTES
    });
    let mut downloads =
        stream::iter(batches).map(|batch| first_right(client, batch)).buffered(DOWNLOADS_AT_ONCE);
    let (mut latest, mut opened, mut written) = (BTreeMap::new(), Vec::new(), 0);
    while let Some(download) = downloads.try_next().await? {
        report(reporter, "reading the library's records from the bucket", opened.len(), all)?;
        let Some((sealed, at)) = download else { continue };
        let Ok(batch) = open_records(key, library, &sealed) else { continue };
        opened.push(Hash::of(&sealed));
        written = at;
        for record in blocking(move || split(library, &batch)).await {
            let subject = (record.key(), record.author);
            if latest.get(&subject).is_none_or(|known: &Record| known.rank() < record.rank()) {
                latest.insert(subject, record);
            }
        }
    }
    Ok(Batches { records: latest.into_values().collect(), skipped: all - opened.len(), opened, written })
}

/// Reads the batches among `listed`, and keeps the records that lead back to the library's authority.
pub async fn read(
    client: &Client,
    listed: &[Listed],
    library: LibraryId,
    key: &ReadingKey,
    reporter: &Reporter,
) -> Result<Found> {
    let Batches { mut records, skipped, written, .. } =
        read_batches(client, listed, library, key, reporter).await?;
    let (manifest, records) = blocking(move || {
        let mut manifest = Manifest::new(library);
        manifest.load(records.iter().cloned());
        let members = manifest.members();
        records
            .retain(|Record { author, .. }| members.is_authority(author) || members.ever(author).is_some());
        (manifest, records)
    })
    .await;
    manifest.members().reading_public().ok_or(BucketError::NoLibrary)?;
    let codings = manifest.rolls().flat_map(|(roll, _)| manifest.codings(&roll.roll).into_values());
    let known: BTreeSet<&Hash> = codings.flat_map(|coding| &coding.shards).collect();
    let unknown = by_name(listed, u64::MAX, |name| {
        if let Name::Shard(hash) = name { Some(hash).filter(|hash| !known.contains(hash)) } else { None }
    });
    Ok(Found { records, manifest, skipped_batches: skipped, unknown_shards: unknown.len(), written })
}

/// Downloads the `named` catalogs. One that is not there is read from its roll's shards when it is needed.
pub async fn read_catalogs(
    client: &Client,
    listed: &[Listed],
    named: &BTreeSet<Hash>,
    into: &Catalogs,
    reporter: &Reporter,
) -> Result<()> {
    let most_bytes = limit::CATALOG_BYTES_MAX + limit::SEGMENT as u64;
    let catalogs = by_name(listed, most_bytes, |name| {
        if let Name::Catalog(hash) = name { named.get(&hash).copied() } else { None }
    });
    let all = catalogs.len();
    let mut downloads = stream::iter(catalogs)
        .map(|catalog| first_right(client, catalog))
        .buffer_unordered(DOWNLOADS_AT_ONCE)
        .enumerate();
    while let Some((done, download)) = downloads.next().await {
        report(reporter, "reading the lists of files from the bucket", done, all)?;
        if let Some((blob, _)) = download? {
            let into = into.clone();
            blocking(move || into.keep(&Hash::of(&blob), &blob)).await.map_err(BucketError::interrupted)?;
        }
    }
    Ok(())
}
