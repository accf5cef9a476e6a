//! The few system calls that durability is made of.
//!
//! On tmpfs all of these succeed and none of them makes anything durable: the bytes live in memory, and what
//! is "read back" comes from the same pages. [`crate::device::Device::volatile`] says when that is so.

use std::fs::File;
use std::io;
use std::io::{Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use super::file::{self, PositionedIo, patiently};
use super::sys;

/// A file is searched in parts of this many bytes.
const BLOCK: usize = 1 << 20;

/// Makes the bytes and length of a file durable, which is open for writing.
pub fn sync(file: &File) -> io::Result<()> {
    sys::sync(file)
}

/// Like [`sync`], and says whether the drive was also told to empty its own cache. Some refuse that on macOS.
pub fn sync_and_tell(file: &File) -> io::Result<bool> {
    sys::flushes_drive(file)
}

/// Makes the entries of a directory durable: names created, renamed or removed in it.
pub fn sync_dir(dir: &Path) -> io::Result<()> {
    sys::sync_path(dir)
}

/// Makes a file's bytes and length durable.
pub fn sync_file(path: &Path) -> io::Result<()> {
    patiently(sys::is_held, || sys::sync_path(path))
}

/// Makes many files and folders durable that lie in the folder `top`, and that too, as cheaply as the system can. Those that are
/// gone are passed over.
pub fn sync_many(top: &Path, paths: impl IntoIterator<Item = PathBuf>) -> io::Result<()> {
    sys::sync_many(top, paths.into_iter())
}

/// Writes `bytes` at `path` so that after a power cut either the old or the new content is there.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_with(path, bytes, |draft| File::create(draft))
}

/// Like [`replace`], for a file that only its owner may ever read.
pub fn replace_secret(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_with(path, bytes, |draft| {
        file::open_private(draft).and_then(|file| file.set_len(0).map(|()| file))
    })
}

fn replace_with(path: &Path, bytes: &[u8], create: fn(&Path) -> io::Result<File>) -> io::Result<()> {
    let dir = path.parent().ok_or_else(|| io::Error::from(io::ErrorKind::InvalidInput))?;
    let draft = path.with_extension("new");
    create(&draft).and_then(|mut file| file.write_all(bytes).and_then(|()| sync(&file)))?;
    file::rename(&draft, path)?;
    sync_dir(dir)
}

/// Overwrites every one of `secrets` in the file at `path` with zeros, wherever it stands. File systems that never write in
/// place, and drives that wear out, may keep the old bytes where no file has them.
pub fn wipe(path: &Path, secrets: &[[u8; 32]]) -> io::Result<()> {
    let mut file = File::options().read(true).write(true).open(path)?;
    let length = file.metadata()?.len();
    let mut block = Vec::with_capacity(BLOCK + 31);
    let mut firsts = [false; 256];
    secrets.iter().for_each(|secret| firsts[usize::from(secret[0])] = true);
    let secrets: std::collections::BTreeSet<&[u8]> = secrets.iter().map(|secret| &secret[..]).collect();
    for at in (0..length).step_by(BLOCK) {
        block.clear();
        file.seek(SeekFrom::Start(at))?;
        // One may begin in this part and end in the next.
        (&file).take(BLOCK as u64 + 31).read_to_end(&mut block)?;
        for (offset, found) in (at..).zip(block.windows(32)) {
            if firsts[usize::from(found[0])] && secrets.contains(found) {
                file.write_all_at(&[0; 32], offset)?;
            }
        }
    }
    sync(&file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_wiped_wherever_they_stand_and_nothing_else_is() {
        let temp = tempfile::tempdir().expect("temp");
        let path = temp.path().join("file");
        let (secret, other) = ([7; 32], [8; 32]);
        let mut bytes = vec![1; 2 * BLOCK + 100];
        let mut expected = bytes.clone();
        for at in [0, BLOCK - 31, BLOCK + 100, 2 * BLOCK - 1, 2 * BLOCK + 68] {
            bytes[at..at + 32].copy_from_slice(&secret);
            expected[at..at + 32].fill(0);
        }
        for bytes in [&mut bytes, &mut expected] {
            bytes[500..532].copy_from_slice(&other);
            bytes[600..631].fill(7);
        }
        std::fs::write(&path, &bytes).expect("written");
        wipe(&path, &[[9; 32], secret]).expect("wiped");
        assert!(std::fs::read(&path).expect("readable") == expected);
    }
}
