//! The deposits on a gateway's disk: a folder for each link, with the sealed parts and a record.
//!
//! Parts are synced before their record says that they are whole, and a download is counted durably before its first byte.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Seek, SeekFrom, Write};
use std::path::PathBuf;

use parking_lot::Mutex;
use safelight_common::wall_millis;
use safelight_platform::fs::durable;
use safelight_proto::id::NodeId;
use serde::{Deserialize, Serialize};

use super::sealed::{Reader, SEALED_CHUNK, Seal};
use super::{Part, Reply, Request, Tally, Version};

/// Their list has to fit into one frame.
const MAX_DEPOSITS: usize = 256;
/// The index is read into memory. That of 100,000 files has half as many bytes.
const MAX_INDEX_BYTES: u64 = 64 << 20;
const RECORD: &str = "record.json";

/// All that a gateway knows of a deposit without its secret.
#[derive(Clone, Serialize, Deserialize)]
pub struct Record {
    pub version: Version,
    /// The id of the studio that left it.
    pub studio: String,
    made_ms: u64,
    expires_ms: u64,
    /// Room that is reserved for it, at least what its parts take.
    bytes: u64,
    is_whole: bool,
    pub tally: Tally,
}

/// What deposits may take.
#[derive(Clone, Copy)]
pub struct Limit {
    /// All together, as the owner said.
    pub bytes: u64,
    /// What the disk can spare now.
    pub disk_bytes: u64,
}

pub struct Shelf {
    folder: PathBuf,
    /// By the ids of their links.
    records: Mutex<BTreeMap<String, Record>>,
    /// Held during every change. True once the records are read from the folder.
    writer: Mutex<bool>,
}

impl Shelf {
    pub fn new(folder: PathBuf) -> Self {
        Self { folder, records: Mutex::default(), writer: Mutex::default() }
    }

    /// The deposit of a link, if it is whole and the link has not expired.
    pub fn served(&self, id: &str) -> Option<Record> {
        self.records
            .lock()
            .get(id)
            .filter(|record| record.is_whole && wall_millis() < record.expires_ms)
            .cloned()
    }

    /// False as long as that is not known.
    pub fn is_empty(&self) -> bool {
        self.writer.try_lock().is_some_and(|is_loaded| *is_loaded) && self.records.lock().is_empty()
    }

    pub fn reader(&self, version: Version, secret: &str) -> Reader {
        Reader { folder: self.folder.join(&version.id), seal: Seal::new(secret, version) }
    }

    pub fn free_bytes(&self, limit: Limit) -> u64 {
        let taken: u64 = self.records.lock().values().map(|record| record.bytes).sum();
        limit.bytes.saturating_sub(taken).min(limit.disk_bytes)
    }

    /// Does what a studio asks. `sealed` is what followed the request. Blocks.
    pub fn handle(&self, studio: NodeId, request: Request, sealed: &[u8], limit: Limit) -> io::Result<Reply> {
        let _writer = self.writer()?;
        match request {
            Request::List => {
                let line = |record: &Record| (record.version.id.clone(), record.studio.clone());
                Ok(Reply::Listed { deposits: self.records.lock().values().map(line).collect() })
            }
            Request::Begin { version, bytes, expires_ms } => {
                let (studio, made_ms, tally) = (studio.to_string(), wall_millis(), Tally::default());
                self.begin(
                    Record { version, studio, made_ms, expires_ms, bytes, is_whole: false, tally },
                    limit,
                )
            }
            Request::Put { version, part, at, .. } => {
                self.put(self.unfinished(&version)?, part, at, sealed, limit)
            }
            Request::Finish { version, tally } => self
                .save(Record { is_whole: true, tally, ..self.unfinished(&version)? })
                .map(|()| Reply::Done),
            Request::Remove { id } => self.remove(&id).map(|()| Reply::Done),
        }
    }

    /// Changes a deposit's tally durably, if it is served and `change` says yes; whether it did. Blocks.
    pub fn count(&self, id: &str, change: impl FnOnce(&mut Tally) -> bool) -> io::Result<bool> {
        let _writer = self.writer()?;
        let Some(mut record) = self.served(id) else { return Ok(false) };
        if change(&mut record.tally) { self.save(record).map(|()| true) } else { Ok(false) }
    }

    /// Removes deposits that have expired or that `stays` turns down, and the newest of those beyond `most_bytes`. Blocks.
    pub fn sweep(&self, most_bytes: u64, stays: impl Fn(&Record) -> bool) -> io::Result<()> {
        let _writer = self.writer()?;
        let mut records: Vec<Record> = self.records.lock().values().cloned().collect();
        records.sort_by_key(|record| record.made_ms);
        let mut left = most_bytes;
        for record in records {
            match left
                .checked_sub(record.bytes)
                .filter(|_| wall_millis() < record.expires_ms && stays(&record))
            {
                Some(rest) => left = rest,
                None => self.remove(&record.version.id)?,
            }
        }
        Ok(())
    }

    fn begin(&self, new: Record, limit: Limit) -> io::Result<Reply> {
        let id = new.version.id.clone();
        if id.is_empty() || id.len() > 32 || !id.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Err(io::Error::other("a studio named a link wrongly"));
        }
        let known = self.records.lock().get(&id).cloned();
        let record = match known {
            Some(known) if known.version == new.version && known.studio == new.studio => known,
            Some(known) if known.version == new.version => {
                let record = Record { studio: new.studio, ..known };
                self.save(record.clone()).map(|()| record)?
            }
            known => {
                let record = Record { tally: known.map(|known| known.tally).unwrap_or_default(), ..new };
                self.remove(&id)?;
                if record.bytes > self.free_bytes(limit) || self.records.lock().len() >= MAX_DEPOSITS {
                    return Ok(Reply::NoRoom { tally: record.tally });
                }
                fs::create_dir_all(self.folder.join(&id))?;
                self.folder.ancestors().take(2).try_for_each(durable::sync_dir)?;
                self.save(record.clone()).map(|()| record)?
            }
        };
        Ok(Reply::Held {
            zip_bytes: self.len(&id, Part::Zip),
            is_whole: record.is_whole,
            tally: record.tally,
        })
    }

    fn put(&self, record: Record, part: Part, at: u64, sealed: &[u8], limit: Limit) -> io::Result<Reply> {
        let id = record.version.id.clone();
        if at > self.len(&id, part) || !at.is_multiple_of(SEALED_CHUNK as u64) {
            return Err(io::Error::other("a studio left a gap"));
        }
        let end = at + sealed.len() as u64;
        let bytes: u64 =
            Part::ALL.iter().map(|one| if *one == part { end } else { self.len(&id, *one) }).sum();
        if bytes.saturating_sub(record.bytes) > self.free_bytes(limit)
            || sealed.len() as u64 > limit.disk_bytes
            || (part == Part::Index && end > MAX_INDEX_BYTES)
        {
            return Ok(Reply::NoRoom { tally: record.tally });
        }
        if bytes > record.bytes {
            self.save(Record { bytes, ..record })?;
        }
        let path = self.folder.join(&id).join(part.name());
        let mut file = fs::OpenOptions::new().write(true).create(true).truncate(false).open(path)?;
        file.set_len(at)?;
        file.seek(SeekFrom::Start(at))?;
        file.write_all(sealed)?;
        durable::sync(&file).map(|()| Reply::Done)
    }

    fn unfinished(&self, version: &Version) -> io::Result<Record> {
        let found = self.records.lock().get(&version.id).cloned();
        found
            .filter(|record| record.version == *version && !record.is_whole)
            .ok_or(io::ErrorKind::NotFound.into())
    }

    fn len(&self, id: &str, part: Part) -> u64 {
        fs::metadata(self.folder.join(id).join(part.name())).map_or(0, |found| found.len())
    }

    /// This also syncs the folder, and so the names of the parts.
    fn save(&self, record: Record) -> io::Result<()> {
        durable::replace(&self.folder.join(&record.version.id).join(RECORD), &serde_json::to_vec(&record)?)?;
        self.records.lock().insert(record.version.id.clone(), record);
        Ok(())
    }

    fn remove(&self, id: &str) -> io::Result<()> {
        if !self.records.lock().contains_key(id) {
            return Ok(());
        }
        // The record goes first: a folder without one is removed at the next start.
        let folder = self.folder.join(id);
        for removed in [fs::remove_file(folder.join(RECORD)), fs::remove_dir_all(&folder)] {
            removed
                .or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })?;
        }
        self.records.lock().remove(id);
        durable::sync_dir(&self.folder)
    }

    fn writer(&self) -> io::Result<parking_lot::MutexGuard<'_, bool>> {
        let mut is_loaded = self.writer.lock();
        if !*is_loaded && self.folder.exists() {
            for entry in fs::read_dir(&self.folder)? {
                let folder = entry?.path();
                let record = fs::read(folder.join(RECORD))
                    .ok()
                    .and_then(|json| serde_json::from_slice::<Record>(&json).ok());
                match record.filter(|record| self.folder.join(&record.version.id) == folder) {
                    Some(record) => drop(self.records.lock().insert(record.version.id.clone(), record)),
                    None if folder.is_dir() => fs::remove_dir_all(folder)?,
                    None => {}
                }
            }
        }
        *is_loaded = true;
        Ok(is_loaded)
    }
}
