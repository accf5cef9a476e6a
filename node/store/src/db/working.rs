//! Which file of the library each file in the working folder or a watched one is. Should this be lost, photos are recognised by their content.

use std::collections::BTreeSet;
use std::path::Path;

use redb::{ReadableTable, TableDefinition};
use safelight_common::Content;
use safelight_platform::fs::times::Times;
use safelight_proto::id::Hash;
pub use safelight_proto::journal::Presence;

use super::{Result, Store, optional};

/// Length, head, hash, times, presence with flags, shoot, name.
type Columns<'a> = (u64, &'a [u8; 16], &'a [u8; 32], (i64, i64), u8, &'a str, &'a [u8]);
/// By the path below the folder.
type Table<'a> = TableDefinition<'a, &'static [u8], Columns<'static>>;
/// The table of the working folder. Each watched folder has one of its own.
const WORKING: &str = "working";

/// Flags beside the presence. Rows of `b70e840` have neither.
const AT_HOME: u8 = 0x40;
const GUEST: u8 = 0x80;

/// A file of a folder as it was when the library last had it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WorkingFile {
    /// Below the folder.
    pub path: Vec<u8>,
    pub content: Content,
    pub times: Times,
    pub presence: Presence,
    /// Its shoot at that time.
    pub shoot: String,
    /// Its path in that shoot.
    pub name: Vec<u8>,
    /// People copied or moved it here from elsewhere, so it does not show whose folder this is.
    pub is_guest: bool,
}

fn table_of(watched: &Path) -> String {
    format!("watched {}", Hash::of(watched.as_os_str().as_encoded_bytes()))
}

fn file_of(path: &[u8], (bytes, head, hash, times, presence, shoot, name): Columns<'_>) -> WorkingFile {
    WorkingFile {
        path: path.to_vec(),
        content: Content { bytes, head: *head, hash: Hash(*hash) },
        times: Times { modified_ns: times.0, changed_ns: times.1 },
        presence: Presence::from_number((presence & !(AT_HOME | GUEST)).into()),
        shoot: shoot.to_owned(),
        name: name.to_vec(),
        // Without a flag: a photo that was only recognised got its path for a name.
        is_guest: presence & GUEST != 0 || (presence & AT_HOME == 0 && name == path),
    }
}

impl Store {
    /// The files that are `wanted`, by path.
    pub fn working_files(&self, wanted: impl Fn(&WorkingFile) -> bool) -> Result<Vec<WorkingFile>> {
        self.folder_files(WORKING, None, wanted)
    }

    /// The files of the working folder, or those of a watched one that went to a shoot, by path. With `within`, only those right
    /// in these folders below it.
    pub fn files_within(
        &self,
        watched: Option<(&Path, &str)>,
        within: Option<&BTreeSet<Vec<u8>>>,
    ) -> Result<Vec<WorkingFile>> {
        match watched {
            Some((folder, shoot)) => self.folder_files(&table_of(folder), within, |file| file.shoot == shoot),
            None => self.folder_files(WORKING, within, |_| true),
        }
    }

    fn folder_files(
        &self,
        table: &str,
        within: Option<&BTreeSet<Vec<u8>>>,
        wanted: impl Fn(&WorkingFile) -> bool,
    ) -> Result<Vec<WorkingFile>> {
        self.db.read(|read| {
            let Some(table) = optional(read, Table::new(table))? else { return Ok(Vec::new()) };
            let mut files = Vec::new();
            let Some(within) = within else {
                for row in table.iter()? {
                    let (path, columns) = row?;
                    files.extend(Some(file_of(path.value(), columns.value())).filter(&wanted));
                }
                return Ok(files);
            };
            for folder in within {
                let start = if folder.is_empty() { Vec::new() } else { [folder, &b"/"[..]].concat() };
                let mut rows = table.range(start.as_slice()..)?;
                while let Some((path, columns)) = rows.next().transpose()? {
                    let Some(name) = path.value().strip_prefix(start.as_slice()) else { break };
                    match name.iter().position(|byte| *byte == b'/') {
                        // Skips a folder inside: '0' comes right after '/'.
                        Some(end) => {
                            rows = table.range([&start, &name[..end], b"0"].concat().as_slice()..)?
                        }
                        None => files.extend(Some(file_of(path.value(), columns.value())).filter(&wanted)),
                    }
                }
            }
            files.sort_by(|a, b| a.path.cmp(&b.path));
            Ok(files)
        })
    }

    /// Notes files, durably, and forgets the paths of those that have `moved`.
    pub fn note_working_files(&self, files: &[WorkingFile], moved: &[Vec<u8>]) -> Result<()> {
        self.note_folder_files(WORKING, files, moved)
    }

    /// The same for a watched folder.
    pub fn note_watched_files(&self, folder: &Path, files: &[WorkingFile], gone: &[Vec<u8>]) -> Result<()> {
        self.note_folder_files(&table_of(folder), files, gone)
    }

    pub fn forget_watched_files(&self, folder: &Path) -> Result<()> {
        self.db.write(|write| Ok(write.delete_table(Table::new(&table_of(folder))).map(drop)?))
    }

    fn note_folder_files(&self, table: &str, files: &[WorkingFile], moved: &[Vec<u8>]) -> Result<()> {
        if files.is_empty() && moved.is_empty() {
            return Ok(());
        }
        self.db.write(|write| {
            let mut table = write.open_table(Table::new(table))?;
            moved.iter().try_for_each(|path| table.remove(path.as_slice()).map(drop))?;
            for WorkingFile { path, content, times, presence, shoot, name, is_guest } in files {
                let columns = (
                    content.bytes,
                    &content.head,
                    &content.hash.0,
                    (times.modified_ns, times.changed_ns),
                    *presence as u8 | if *is_guest { GUEST } else { AT_HOME },
                    shoot.as_str(),
                    name.as_slice(),
                );
                table.insert(path.as_slice(), columns)?;
            }
            Ok(())
        })
    }
}
