//! Which file of the library each file in the working folder is. Should this be lost, photos are recognised by their content.

use redb::{ReadableTable, TableDefinition, TableError};
use safelight_proto::id::Hash;

use super::{Result, Store};
use crate::disk::content::Content;
use crate::disk::times::Times;

/// Length, head, hash, times, presence, shoot, name.
type Columns<'a> = (u64, &'a [u8; 16], &'a [u8; 32], (i64, i64), u8, &'a str, &'a [u8]);
/// By the path below the working folder.
const WORKING: TableDefinition<&[u8], Columns<'static>> = TableDefinition::new("working");

/// A file of the working folder as it was when the library last had it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WorkingFile {
    /// Below the working folder.
    pub path: Vec<u8>,
    pub content: Content,
    pub times: Times,
    pub presence: Presence,
    /// Its shoot at that time.
    pub shoot: String,
    /// Its path in that shoot.
    pub name: Vec<u8>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    There = 0,
    /// It went with many others, and people have not said whether that was meant.
    Missing = 1,
    /// People removed it, so it is not put back.
    Removed = 2,
}

impl Store {
    /// The files that are `wanted`, by path.
    pub fn working_files(&self, wanted: impl Fn(&WorkingFile) -> bool) -> Result<Vec<WorkingFile>> {
        self.db.read(|read| {
            let table = match read.open_table(WORKING) {
                Err(TableError::TableDoesNotExist(_)) => return Ok(Vec::new()),
                other => other?,
            };
            let mut files = Vec::new();
            for row in table.iter()? {
                let (path, columns) = row?;
                let (bytes, head, hash, times, presence, shoot, name) = columns.value();
                let file = WorkingFile {
                    path: path.value().to_vec(),
                    content: Content { bytes, head: *head, hash: Hash(*hash) },
                    times: Times { modified_ns: times.0, changed_ns: times.1 },
                    presence: match presence {
                        0 => Presence::There,
                        1 => Presence::Missing,
                        _ => Presence::Removed,
                    },
                    shoot: shoot.to_owned(),
                    name: name.to_vec(),
                };
                files.extend(Some(file).filter(&wanted));
            }
            Ok(files)
        })
    }

    /// Notes files, durably, and forgets the paths of those that have `moved`.
    pub fn note_working_files(&self, files: &[WorkingFile], moved: &[Vec<u8>]) -> Result<()> {
        if files.is_empty() && moved.is_empty() {
            return Ok(());
        }
        self.db.write(|write| {
            let mut table = write.open_table(WORKING)?;
            moved.iter().try_for_each(|path| table.remove(path.as_slice()).map(drop))?;
            for WorkingFile { path, content, times, presence, shoot, name } in files {
                let columns = (
                    content.bytes,
                    &content.head,
                    &content.hash.0,
                    (times.modified_ns, times.changed_ns),
                    *presence as u8,
                    shoot.as_str(),
                    name.as_slice(),
                );
                table.insert(path.as_slice(), columns)?;
            }
            Ok(())
        })
    }
}
