//! Links for clients. They are no settings, so nothing that lists settings shows their secrets.

use std::cell::Cell;
use std::collections::HashSet;

use redb::{ReadableTable, TableDefinition};
use safelight_proto::id::Hash;
use serde::{Deserialize, Serialize};

use super::{Result, Store, StoreError, optional};

/// By id, as JSON.
const LINKS: TableDefinition<&str, &[u8]> = TableDefinition::new("links");
/// The marks of each link's files, one after the other.
const LINK_FILES: TableDefinition<&str, &[u8]> = TableDefinition::new("link files");
/// The CRC-32 of files whose lists have none, by their hash.
const CRCS: TableDefinition<&[u8; 32], u32> = TableDefinition::new("crcs");

/// Stands for one version of one file.
pub type FileMark = [u8; 16];

#[derive(Clone, Serialize, Deserialize)]
pub struct Link {
    pub id: String,
    /// What stands behind the `#`.
    pub secret: String,
    /// Signs its cookies, and never leaves this computer.
    pub key: [u8; 32],
    pub password_hash: Option<String>,
    /// What its shoot is called now.
    pub shoot: String,
    /// What it was called when the link was made. Clients see no other name.
    pub title: String,
    /// Its files and their bytes, as long as the shoot's index has the name `measured_at`.
    pub size: (u64, u64),
    pub measured_at: String,
    pub made_ms: u64,
    pub expires_ms: u64,
    pub downloads: u64,
    pub max_downloads: Option<u64>,
    /// The browsers whose downloads were counted, the latest first.
    pub counted: Vec<u64>,
}

impl Store {
    /// All, also those that have expired.
    pub fn links(&self) -> Result<Vec<Link>> {
        self.db.read(|read| {
            let Some(table) = optional(read, LINKS)? else { return Ok(Vec::new()) };
            table.iter()?.map(|row| decode(row?.1.value())).collect()
        })
    }

    pub fn link(&self, id: &str) -> Result<Option<Link>> {
        self.db.read(|read| {
            let Some(table) = optional(read, LINKS)? else { return Ok(None) };
            table.get(id)?.map(|row| decode(row.value())).transpose()
        })
    }

    pub fn link_files(&self, id: &str) -> Result<HashSet<FileMark>> {
        self.db.read(|read| {
            let Some(table) = optional(read, LINK_FILES)? else { return Ok(HashSet::new()) };
            let row = table.get(id)?;
            Ok(row.iter().flat_map(|row| row.value().as_chunks().0).copied().collect())
        })
    }

    /// Adds a link, durably.
    pub fn add_link(&self, link: &Link, files: &[FileMark]) -> Result<()> {
        self.db.write(|write| {
            write.open_table(LINKS)?.insert(link.id.as_str(), encode(link).as_slice())?;
            write.open_table(LINK_FILES)?.insert(link.id.as_str(), files.as_flattened())?;
            Ok(())
        })
    }

    /// Changes a link durably, if it is there and `change` says yes; whether it did.
    pub fn change_link(&self, id: &str, change: impl Fn(&mut Link) -> bool) -> Result<bool> {
        let is_changed = Cell::new(false);
        self.db.write(|write| {
            let mut table = write.open_table(LINKS)?;
            let mut link = table.get(id)?.map(|row| decode(row.value())).transpose()?;
            is_changed.set(link.as_mut().is_some_and(&change));
            if let Some(link) = link.filter(|_| is_changed.get()) {
                table.insert(id, encode(&link).as_slice())?;
            }
            Ok(())
        })?;
        Ok(is_changed.get())
    }

    /// Forgets the links that are over, durably.
    pub fn remove_links(&self, is_over: impl Fn(&Link) -> bool) -> Result<()> {
        let over: Vec<Link> = self.links()?.into_iter().filter(is_over).collect();
        self.db.write(|write| {
            for link in &over {
                write.open_table(LINKS)?.remove(link.id.as_str())?;
                write.open_table(LINK_FILES)?.remove(link.id.as_str())?;
            }
            Ok(())
        })
    }

    /// The CRC-32 that was noted for a file.
    pub fn crc(&self, file: &Hash) -> Result<Option<u32>> {
        self.db.read(|read| {
            let Some(table) = optional(read, CRCS)? else { return Ok(None) };
            Ok(table.get(&file.0)?.map(|row| row.value()))
        })
    }

    pub fn note_crcs(&self, crcs: &[(Hash, u32)]) -> Result<()> {
        self.db.write(|write| {
            let mut table = write.open_table(CRCS)?;
            Ok(crcs.iter().try_for_each(|(file, crc)| table.insert(&file.0, crc).map(drop))?)
        })
    }
}

fn encode(link: &Link) -> Vec<u8> {
    serde_json::to_vec(link).expect("a link is plain JSON")
}

fn decode(row: &[u8]) -> Result<Link> {
    serde_json::from_slice(row).map_err(|_| StoreError::Damaged("link"))
}
