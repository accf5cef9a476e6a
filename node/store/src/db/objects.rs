//! What the node of a bucket knows of each object there, by the object's key. The `bucket` crate encodes the rows.

use redb::TableDefinition;

use super::{Result, Store, collect, optional};

const OBJECTS: TableDefinition<&str, &[u8]> = TableDefinition::new("objects");

impl Store {
    pub fn objects(&self) -> Result<Vec<(String, Vec<u8>)>> {
        self.db.read(|read| match optional(read, OBJECTS)? {
            Some(table) => collect(&table, |key, row| Ok((key.to_owned(), row.to_vec()))),
            None => Ok(Vec::new()),
        })
    }

    /// Replaces or removes rows, durably.
    pub fn keep_objects(&self, rows: &[(String, Option<Vec<u8>>)]) -> Result<()> {
        self.db.write(|write| {
            let mut table = write.open_table(OBJECTS)?;
            for (key, row) in rows {
                match row {
                    Some(row) => table.insert(key.as_str(), row.as_slice())?,
                    None => table.remove(key.as_str())?,
                };
            }
            Ok(())
        })
    }
}
