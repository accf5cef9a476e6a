//! Finds the files of a shoot in the histories of folders, at a cost that grows with the shoot alone.

use std::collections::{BTreeMap, BTreeSet};

use redb::{ReadableTable, Table, TableDefinition, WriteTransaction};
use safelight_folders::history::{Keys, order};
use safelight_folders::tree::path_of;
use safelight_proto::id::{Hash, HistoryId};
use safelight_proto::journal::Item;

use super::journal::{CHANGES, item};
use super::{Result, Store, collect, optional};

/// Each key that has ever had a content: the first half of its hash, the history's id and the key, in a row.
const CONTENTS: TableDefinition<&[u8], ()> = TableDefinition::new("journal contents");
/// How many changes have named each shoot.
const SHOOTS: TableDefinition<&str, u64> = TableDefinition::new("journal shoots");

pub(super) struct JobIndex<'a> {
    contents: Table<'a, &'static [u8], ()>,
    shoots: Table<'a, &'static str, u64>,
}

impl<'a> JobIndex<'a> {
    /// The first time, it takes in what versions before 0.7.0 have indexed.
    pub fn open(write: &'a WriteTransaction) -> Result<Self> {
        let mut index = Self { contents: write.open_table(CONTENTS)?, shoots: write.open_table(SHOOTS)? };
        if index.shoots.insert("", 0)?.is_none() {
            for row in write.open_table(CHANGES)?.iter()? {
                let (key, value) = row?;
                index.add(key.value().0, key.value().1, &item(value.value())?)?;
            }
        }
        Ok(index)
    }

    pub fn add(&mut self, history: &[u8; 16], key: &[u8], item: &Option<Item>) -> Result<()> {
        for file in std::iter::successors(item.as_ref().and_then(Item::file), |file| file.other.as_deref()) {
            self.contents.insert(&[&file.hash.0[..16], history, key].concat()[..], ())?;
            let count = self.shoots.get(&*file.shoot)?.map_or(0, |row| row.value());
            self.shoots.insert(&*file.shoot, count + 1)?;
        }
        Ok(())
    }
}

impl Store {
    /// For each name that folders have recorded as a shoot, a number that grows with each change of its files.
    pub fn shoot_changes(&self) -> Result<BTreeMap<String, u64>> {
        self.with_job_index(|read| {
            collect(&read.open_table(SHOOTS)?, |shoot, count| Ok((shoot.to_owned(), count)))
        })
    }

    /// The keys that have ever had one of these contents, by history.
    pub fn keys_with(&self, contents: &BTreeSet<Hash>) -> Result<Keys> {
        self.with_job_index(|read| {
            let (index, changes) = (read.open_table(CONTENTS)?, read.open_table(CHANGES)?);
            let mut found = Keys::new();
            for hash in contents {
                for (history, key) in keys_of(&index, hash)? {
                    found.entry(history).or_default().entry(key).or_default();
                }
            }
            for (history, keys) in &mut found {
                for (key, past) in keys {
                    for row in changes.range((&history.0, &key[..], 0)..=(&history.0, &key[..], u64::MAX))? {
                        let (row, value) = row?;
                        past.push((row.value().2, item(value.value())?));
                    }
                    past.sort_by_key(|(id, _)| order(*id));
                }
            }
            Ok(found)
        })
    }

    /// The paths at which any folder has ever had this content.
    pub fn paths_with(&self, content: &Hash) -> Result<Vec<Vec<u8>>> {
        self.with_job_index(|read| {
            let keys = keys_of(&read.open_table(CONTENTS)?, content)?;
            Ok(keys.iter().map(|(_, key)| path_of(key).to_vec()).collect())
        })
    }

    fn with_job_index<T: Default>(&self, work: impl Fn(&redb::ReadTransaction) -> Result<T>) -> Result<T> {
        if self.read_journal(|read| Ok(optional(read, SHOOTS)?.is_none()))? {
            self.db.write(|write| JobIndex::open(write).map(drop))?;
        }
        self.read_journal(work)
    }
}

fn keys_of(
    index: &impl ReadableTable<&'static [u8], ()>,
    content: &Hash,
) -> Result<Vec<(HistoryId, Vec<u8>)>> {
    let start = &content.0[..16];
    let mut keys = Vec::new();
    for row in index.range(start..)? {
        let (row, _) = row?;
        let Some((history, key)) = row.value().strip_prefix(start).and_then(<[u8]>::split_first_chunk) else {
            break;
        };
        keys.push((HistoryId(*history), key.to_vec()));
    }
    Ok(keys)
}
