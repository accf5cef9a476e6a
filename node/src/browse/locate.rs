//! In which shoots the library has a file, whatever it is called outside.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;

use safelight_proto::catalog::Entry;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::limit::SEGMENT;

use crate::blobs::blocking;
use crate::commands::failure::Failure;
use crate::shell::Shell;
use crate::store::files::KnownFile;

/// Of many equal files so many are looked at.
const LOOKED_AT: usize = 32;

/// What is in a file, as catalogs tell it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Content {
    pub bytes: u64,
    pub head: [u8; 16],
    pub hash: Hash,
}

impl Content {
    pub fn of(entry: &Entry) -> Self {
        Self { bytes: entry.bytes, head: entry.head, hash: entry.hash }
    }

    /// Reads all of a file. Blocks.
    pub fn read(path: &Path) -> io::Result<Self> {
        if !path.symlink_metadata()?.is_file() {
            return Err(io::Error::other("not a regular file"));
        }
        let (file, mut first, mut hasher) = (File::open(path)?, Vec::new(), blake3::Hasher::new());
        (&file).take(SEGMENT as u64).read_to_end(&mut first)?;
        hasher.update(&first).update_reader(file)?;
        Ok(Self { bytes: hasher.count(), head: Entry::head_of(&first), hash: hasher.finalize().into() })
    }

    /// The names of shoots that show such a file, each with whether it can be rebuilt now.
    pub async fn shoots(self, shell: &Arc<Shell>) -> Result<Vec<(String, bool)>, Failure> {
        let first = KnownFile {
            bytes: self.bytes,
            head: self.head,
            hash: self.hash,
            roll: RollId([0; 32]),
            place: 0,
        };
        let (store, asked) = (Arc::clone(&shell.store), Arc::clone(shell));
        let equal = blocking(move || store.files_equal_to(&first, LOOKED_AT)).await?;
        let names = shell.core.ask(move |node| {
            let manifest = node.manifest();
            let name = |file: &KnownFile| {
                let (roll, _) = manifest.roll(&file.roll)?;
                let is_shown = manifest.is_shown(roll) && !manifest.hidden(roll).contains(&file.place);
                let name =
                    asked.names.of(asked.library, roll, asked.reading_key.as_ref()).filter(|_| is_shown)?;
                Some((
                    name,
                    roll.references.iter().chain([&roll.roll]).all(|roll| node.is_readable_now(roll)),
                ))
            };
            equal.iter().filter_map(name).collect()
        });
        Ok(names.await?)
    }
}
