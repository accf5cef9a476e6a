//! What is in the files of a target folder, so that none is read for each of a thousand versions of its name.

use std::collections::HashMap;
use std::fs::File;
use std::io;

use parking_lot::Mutex;
use safelight_platform::fs::file::FileId;
use safelight_platform::fs::times::Times;
use safelight_proto::id::Hash;

/// A file as it was at some moment: one that was written to since has other times.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Identity {
    file: FileId,
    len: u64,
    times: Times,
}

/// The hashes of files that were in the way of others, or stand beside them.
#[derive(Debug, Default)]
pub struct Contents(Mutex<HashMap<Identity, Hash>>);

impl Contents {
    /// The hash of a file, which is read at most once.
    pub fn hash(&self, file: &mut File) -> io::Result<Hash> {
        // Some shares do not tell their files apart.
        let before = identity(file).ok();
        let known = before.and_then(|before| self.0.lock().get(&before).copied());
        if let Some(hash) = known {
            return Ok(hash);
        }
        let hash = blake3::Hasher::new().update_reader(&mut *file)?.finalize().into();
        if let Some(before) = before.filter(|before| identity(file).is_ok_and(|now| now == *before)) {
            self.0.lock().insert(before, hash);
        }
        Ok(hash)
    }

    /// Notes a file that was just written.
    pub fn note(&self, file: &File, hash: Hash) {
        if let Ok(identity) = identity(file) {
            self.0.lock().insert(identity, hash);
        }
    }
}

fn identity(file: &File) -> io::Result<Identity> {
    let meta = file.metadata()?;
    Ok(Identity { file: FileId::of(file)?, len: meta.len(), times: Times::of(file, &meta) })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_file_is_read_once_until_it_changes() {
        let dir = tempfile::tempdir().expect("a folder");
        let path = dir.path().join("a");
        fs::write(&path, "old").expect("written");
        let (contents, open) = (Contents::default(), || File::open(&path).expect("it is there"));
        // What was noted is believed, so the file was not read.
        contents.note(&open(), Hash::of(b"noted"));
        assert_eq!(contents.hash(&mut open()).expect("known"), Hash::of(b"noted"));
        fs::write(&path, "new!").expect("written");
        assert_eq!(contents.hash(&mut open()).expect("read"), Hash::of(b"new!"));
    }
}
