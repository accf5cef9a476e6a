//! The few system calls that durability is made of.
//!
//! On tmpfs all of these succeed and none of them makes anything durable: the bytes live in memory, and what
//! is "read back" comes from the same pages. [`super::device::Device::volatile`] says when that is so.

use std::fs::File;
use std::io;
use std::io::{Read, Seek, SeekFrom, Write};
use std::num::NonZeroU64;
use std::ops::Range;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;

use rustix::fs::{Advice, fadvise};

/// A file is searched in parts of this many bytes.
const BLOCK: usize = 1 << 20;

/// Makes the entries of a directory durable: names created, renamed or removed in it.
pub fn sync_dir(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

/// Makes a file's bytes and length durable.
pub fn sync_file(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Asks the system to forget its cached pages of `file`, so that the next read comes from the medium.
///
/// Only clean pages are dropped: call it after an fsync. Network servers and the drive itself may still
/// answer from their own caches; no call can rule that out.
pub fn drop_cache(file: &File) -> io::Result<()> {
    fadvise(file, 0, None, Advice::DontNeed).map_err(io::Error::from)
}

/// Lets the system forget its cached pages of a part of `file` that was read and will not be read again soon.
pub fn forget(file: &File, bytes: Range<u64>) {
    let length = NonZeroU64::new(bytes.end - bytes.start);
    // It is advice: where it is not taken, only room in memory is lost.
    let _ = fadvise(file, bytes.start, length, Advice::DontNeed);
}

/// Writes `bytes` at `path` so that after a power cut either the old or the new content is there.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_as(path, bytes, 0o666)
}

/// Like [`replace`], for a file that only its owner may ever read.
pub fn replace_secret(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_as(path, bytes, 0o600)
}

fn replace_as(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    let dir = path.parent().ok_or_else(|| io::Error::from(io::ErrorKind::InvalidInput))?;
    let temporary = path.with_extension("new");
    let mut file = File::options().write(true).create(true).truncate(true).mode(mode).open(&temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    std::fs::rename(&temporary, path)?;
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
    file.sync_all()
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
