//! Links for clients. Their rows are sealed, so a copy of the database opens none of them.

use std::cell::Cell;
use std::collections::BTreeMap;

use redb::{ReadableTable, TableDefinition};
use safelight_common::{Content, SecretKey};
use safelight_proto::id::{FileId, Hash};
use serde::{Deserialize, Serialize};

use super::{Result, Store, StoreError, optional};

/// By id, as sealed JSON.
const LINKS: TableDefinition<&str, &[u8]> = TableDefinition::new("sealed links");
/// The same in plain, as versions before 0.3.0 kept it. The table stands until its secrets are wiped from the file.
const PLAIN_LINKS: TableDefinition<&str, &[u8]> = TableDefinition::new("links");
/// The files of each link, one after the other.
const LINK_FILES: TableDefinition<&str, &[u8]> = TableDefinition::new("link versions");
/// Only their marks, as versions before 0.3.0 kept them.
const LINK_MARKS: TableDefinition<&str, &[u8]> = TableDefinition::new("link files");
/// The CRC-32 of files whose lists have none, by their hash.
const CRCS: TableDefinition<&[u8; 32], u32> = TableDefinition::new("crcs");

/// Stands for one version of one file.
pub type FileMark = [u8; 16];

/// The version of a file that a link shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SentFile {
    pub mark: FileMark,
    /// Nothing in a link of an earlier version, until its shoot was opened.
    pub version: Option<(FileId, Content)>,
}

const SENT_BYTES: usize = 88;

impl SentFile {
    pub fn encode(files: &[Self]) -> Vec<u8> {
        let row = |file: &Self| match file.version {
            Some((id, Content { bytes, head, hash })) => {
                [&file.mark[..], &id.0, &head, &hash.0, &bytes.to_le_bytes()].concat()
            }
            None => [&file.mark[..], &[0; SENT_BYTES - 16]].concat(),
        };
        files.iter().flat_map(row).collect()
    }

    pub fn decode(bytes: &[u8]) -> Vec<Self> {
        fn part<const N: usize>(row: &[u8; SENT_BYTES], start: usize) -> [u8; N] {
            std::array::from_fn(|at| row[start + at])
        }
        let file = |row| {
            let content = Content {
                head: part(row, 32),
                hash: Hash(part(row, 48)),
                bytes: u64::from_le_bytes(part(row, 80)),
            };
            Self {
                mark: part(row, 0),
                version: (content.hash.0 != [0; 32]).then_some((FileId(part(row, 16)), content)),
            }
        };
        bytes.as_chunks().0.iter().map(file).collect()
    }
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Link {
    pub id: String,
    /// What stands behind the `#`.
    pub secret: String,
    /// Signs its cookies.
    pub key: [u8; 32],
    pub password_hash: Option<String>,
    /// What its shoot is called now.
    pub shoot: String,
    /// What it was called when the link was made. Clients see no other name.
    pub title: String,
    /// Its files and their bytes, as long as the shoot's index has the name `measured_at`.
    pub size: (u64, u64),
    pub measured_at: String,
    /// How many of these had a later version then.
    #[serde(default)]
    pub outdated: u64,
    /// Grows when it is given other versions of its files.
    #[serde(default)]
    pub revision: u64,
    /// What files were called in their folder when it was made, by their ids, where the shoot has other names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub names: BTreeMap<String, String>,
    pub made_ms: u64,
    pub expires_ms: u64,
    pub downloads: u64,
    pub max_downloads: Option<u64>,
    /// The browsers whose downloads were counted, the latest first.
    pub counted: Vec<u64>,
    /// The studio's name, as the gallery shows it.
    #[serde(default)]
    pub from: Option<String>,
    #[serde(default)]
    pub message: Option<String>,
    /// The id of the file whose picture heads the gallery.
    #[serde(default)]
    pub cover: Option<[u8; 16]>,
    /// Its files are to be left at the gateway.
    #[serde(default)]
    pub leave: bool,
    /// The gateway serves it, and counts its downloads.
    #[serde(default)]
    pub is_left: bool,
    /// The fingerprint of the files that the gateway may serve.
    #[serde(default)]
    pub left_as: Option<[u8; 16]>,
    /// The link shows other files than those by now.
    #[serde(default)]
    pub is_stale: bool,
}

impl Link {
    /// Notes that the gateway serves the files with this fingerprint, or none.
    pub fn set_left(&mut self, fingerprint: Option<[u8; 16]>) {
        self.is_left = fingerprint.is_some();
        self.left_as = fingerprint;
        self.is_stale = false;
    }
}

impl Store {
    /// All, also those that have expired.
    pub fn links(&self) -> Result<Vec<Link>> {
        let key = self.studio_key()?;
        self.db.read(|read| {
            let mut links = Vec::new();
            for row in
                optional(read, LINKS)?.map(|table| table.range::<&str>(..)).transpose()?.into_iter().flatten()
            {
                let (id, row) = row?;
                links.push(open(key, id.value(), row.value())?);
            }
            Ok(links)
        })
    }

    pub fn link(&self, id: &str) -> Result<Option<Link>> {
        let key = self.studio_key()?;
        self.db.read(|read| {
            let Some(table) = optional(read, LINKS)? else { return Ok(None) };
            table.get(id)?.map(|row| open(key, id, row.value())).transpose()
        })
    }

    pub fn link_files(&self, id: &str) -> Result<Vec<SentFile>> {
        self.db.read(|read| {
            let row = |table| {
                Ok::<_, StoreError>(optional(read, table)?.map(|table| table.get(id)).transpose()?.flatten())
            };
            if let Some(files) = row(LINK_FILES)? {
                return Ok(SentFile::decode(files.value()));
            }
            let marks = row(LINK_MARKS)?;
            Ok(marks
                .iter()
                .flat_map(|row| row.value().as_chunks().0)
                .map(|mark| SentFile { mark: *mark, version: None })
                .collect())
        })
    }

    /// Adds a link, durably.
    pub fn add_link(&self, link: &Link, files: &[SentFile]) -> Result<()> {
        let row = seal(self.studio_key()?, link);
        self.db.write(|write| {
            write.open_table(LINKS)?.insert(link.id.as_str(), row.as_slice())?;
            write.open_table(LINK_FILES)?.insert(link.id.as_str(), SentFile::encode(files).as_slice())?;
            Ok(())
        })?;
        self.settings_changed.raise();
        Ok(())
    }

    /// Changes a link durably, if it is there and `change` says yes; whether it did.
    pub fn change_link(&self, id: &str, change: impl Fn(&mut Link) -> bool) -> Result<bool> {
        self.change_link_with(id, None, change)
    }

    /// The same, and gives it other `files`.
    pub fn change_link_with(
        &self,
        id: &str,
        files: Option<&[SentFile]>,
        change: impl Fn(&mut Link) -> bool,
    ) -> Result<bool> {
        let (key, is_changed) = (self.studio_key()?, Cell::new(false));
        self.db.write(|write| {
            let mut table = write.open_table(LINKS)?;
            let mut link = table.get(id)?.map(|row| open(key, id, row.value())).transpose()?;
            is_changed.set(link.as_mut().is_some_and(&change));
            if let Some(link) = link.filter(|_| is_changed.get()) {
                table.insert(id, seal(key, &link).as_slice())?;
                if let Some(files) = files {
                    write.open_table(LINK_FILES)?.insert(id, SentFile::encode(files).as_slice())?;
                }
            }
            Ok(())
        })?;
        self.settings_changed.raise();
        Ok(is_changed.get())
    }

    /// Forgets the links that are over, durably.
    pub fn remove_links(&self, is_over: impl Fn(&Link) -> bool) -> Result<()> {
        let over: Vec<Link> = self.links()?.into_iter().filter(is_over).collect();
        self.db.write(|write| {
            for table in [LINKS, LINK_FILES, LINK_MARKS] {
                let mut table = write.open_table(table)?;
                over.iter().try_for_each(|link| table.remove(link.id.as_str()).map(drop))?;
            }
            Ok(())
        })?;
        self.settings_changed.raise();
        Ok(())
    }

    /// Seals the links of an earlier version, and wipes their secrets from the file. After a crash it goes on.
    pub fn seal_plain_links(&self) -> Result<()> {
        if !self.db.read(|read| Ok(optional(read, PLAIN_LINKS)?.is_some()))? {
            return Ok(());
        }
        // Twice, for the database may go back to the commit before its last.
        self.move_plain_links().and_then(|()| self.move_plain_links())?;
        let mut secrets = Vec::new();
        for link in self.links()? {
            for text in
                [format!("\"secret\":\"{}\",", link.secret), format!("{:?}", link.key).replace(' ', "")]
            {
                secrets.extend(text.as_bytes().as_chunks::<32>().0);
            }
        }
        self.db.wipe(&secrets)?;
        self.db.write(|write| Ok(write.delete_table(PLAIN_LINKS).map(drop)?))
    }

    fn move_plain_links(&self) -> Result<()> {
        let key = self.studio_key()?;
        self.db.write(|write| {
            let (mut plain, mut sealed) = (write.open_table(PLAIN_LINKS)?, write.open_table(LINKS)?);
            while let Some((id, row)) = plain.pop_first()? {
                sealed.insert(id.value(), key.seal(id.value().as_bytes(), row.value()).as_slice())?;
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

fn seal(key: &SecretKey, link: &Link) -> Vec<u8> {
    key.seal(link.id.as_bytes(), &serde_json::to_vec(link).expect("a link is plain JSON"))
}

fn open(key: &SecretKey, id: &str, row: &[u8]) -> Result<Link> {
    let json = key.open(id.as_bytes(), row);
    json.and_then(|json| serde_json::from_slice(&json).ok()).ok_or(StoreError::Damaged("link"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::db::tests::identity;

    #[test]
    fn the_plain_links_of_an_earlier_version_are_sealed_and_wiped_also_after_a_crash() {
        let folder = tempfile::tempdir().unwrap();
        let (path, secret) = (folder.path().join("node.redb"), "VSbwX3TsWsBdqjtGXfJsds");
        let row = format!(
            r#"{{"id":"a","secret":"{secret}","key":{:?},"password_hash":null,"shoot":"S","title":"S","size":[1,2],"measured_at":"","made_ms":1,"expires_ms":2,"downloads":3,"max_downloads":null,"counted":[]}}"#,
            [200u8; 32]
        ).replace(' ', "");
        let is_in_the_file =
            || std::fs::read(&path).unwrap().windows(secret.len()).any(|bytes| bytes == secret.as_bytes());
        Store::create(&path, &identity(), &[], &[]).unwrap();
        let store = Store::open(&path).unwrap();
        store
            .db
            .write(|write| Ok(write.open_table(PLAIN_LINKS)?.insert("a", row.as_bytes()).map(drop)?))
            .unwrap();
        // The first step is done, and no more.
        store.move_plain_links().unwrap();
        drop(store);
        let store = Store::open(&path).unwrap();
        store.seal_plain_links().unwrap();
        assert!(!is_in_the_file());
        assert_eq!(
            store.link("a").unwrap().map(|link| (link.secret, link.downloads)),
            Some((secret.into(), 3))
        );
    }
}
