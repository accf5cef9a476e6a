//! Files that a shoot has by the look of them: name, size and date. Nothing is read, so it is enough to pass a file over, and never
//! to call a card safe.

use std::collections::HashSet;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::Arc;

use crate::commands::failure::Failure;
use crate::commands::ingest::survey::Source;
use crate::commands::shoots::rolls_named;
use crate::commands::trash::readable;
use crate::disk::times::nanoseconds;
use crate::shell::Shell;

/// A file by the look of it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Looks {
    /// Its name in the shoot, as the file system has it.
    name: Vec<u8>,
    bytes: u64,
    /// When it was last changed, in nanoseconds since 1970.
    modified_ns: Option<i64>,
}

impl Looks {
    /// How a file looks that lies at `path` and is called `name` in the shoot.
    pub fn new(name: &OsStr, bytes: u64, path: &Path) -> Self {
        let modified = std::fs::metadata(path).and_then(|meta| meta.modified()).ok();
        Self { name: name.as_bytes().to_vec(), bytes, modified_ns: modified.map(nanoseconds) }
    }

    /// The same where its date is known.
    pub fn dated(source: &Source, modified_ns: i64) -> Self {
        Self { name: source.name_bytes().to_vec(), bytes: source.len, modified_ns: Some(modified_ns) }
    }

    /// How a file looks that is to be taken in.
    pub fn of(source: &Source) -> Self {
        Self::new(OsStr::from_bytes(source.name_bytes()), source.len, &source.path)
    }
}

/// All files of a shoot by their looks.
pub struct Listed(HashSet<Looks>);

impl Listed {
    /// Also what was deleted since: it was taken in, and does not come back by itself. Lists that are not here name none.
    pub async fn of(shell: &Arc<Shell>, shoot: &str) -> Result<Self, Failure> {
        let (asked, name) = (Arc::clone(shell), shoot.to_owned());
        let rolls = shell.core.ask(move |node| rolls_named(node, &asked, &name).cloned().collect::<Vec<_>>());
        let rolls = rolls.await?;
        if rolls.is_empty() || shell.reading_key.is_none() {
            return Ok(Self(HashSet::new()));
        }
        let mut catalogs = readable(shell, &rolls).await?;
        // What was deleted before the shoot got this name is in its old lists alone.
        let moved =
            catalogs.iter().flat_map(|(_, list)| &list.entries).filter_map(|entry| entry.details.moved_from);
        let old: HashSet<_> = moved.map(|(roll, _)| roll).collect();
        let old = shell.core.ask(move |node| {
            old.iter().filter_map(|id| Some(node.manifest().roll(id)?.0.clone())).collect::<Vec<_>>()
        });
        catalogs.extend(readable(shell, &old.await?).await?);
        let entries = catalogs.into_iter().flat_map(|(_, catalog)| catalog.entries);
        Ok(Self(
            entries
                .map(|entry| Looks {
                    name: entry.raw_path.unwrap_or_else(|| entry.path.into_bytes()),
                    bytes: entry.bytes,
                    modified_ns: entry.modified_ns,
                })
                .collect(),
        ))
    }

    /// Whether a file that looks so was taken in.
    pub fn has(&self, looks: &Looks) -> bool {
        self.0.contains(looks)
    }
}
