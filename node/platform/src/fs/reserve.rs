//! Room on the disk of the home that nobody else can take, for the day on which that disk is full.
//!
//! It is a file beside the database, of blocks that are really taken. What must be written then gets its room piece by
//! piece from there, and the file is made whole again when the disk has room to spare.

use std::fs::{File, OpenOptions};
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use super::file::{PositionedIo, open_private};
use super::sys;
use crate::device::Space;

/// Bytes that are kept: years of small records.
const WHOLE: u64 = 32 << 20;
/// A small disk keeps this part of it, if that is less.
const PART: u64 = 16;
/// It is given up in pieces of this size, so that another program gets little of what is meant for ours.
const PIECE: u64 = 1 << 20;
/// The end of it is for opening the database and for starting: without that a full disk would end the reading, too.
pub const LAST_RESERVE: u64 = 2 * PIECE;
/// What is unlike itself enough that no file system makes it smaller.
const NOISE: &[u8] = b"safelight reserve";

/// Whether an error says that the disk is full, or the share of it that its owner gave.
pub fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// Disk space that is set aside for when the disk is full. Its methods block.
#[derive(Debug)]
pub struct Reserve {
    path: PathBuf,
    turn: Mutex<()>,
}

impl Reserve {
    /// The reserve of a database. Its name begins as the database's does: by that it is known as ours.
    pub fn of(database: &Path) -> Self {
        Self { path: database.with_extension("redb.reserve"), turn: Mutex::default() }
    }

    /// The room on its disk.
    pub fn space(&self) -> io::Result<Space> {
        Space::of(self.path.parent().unwrap_or(Path::new(".")))
    }

    /// Bytes that it keeps now.
    pub fn kept(&self) -> u64 {
        std::fs::metadata(&self.path).map_or(0, |file| file.len())
    }

    /// Takes what it lacks, where that leaves `spare` bytes to others.
    pub fn fill(&self, spare: u64) -> io::Result<()> {
        let _turn = self.turn.lock();
        let (space, kept) = (self.space()?, self.kept());
        let whole = WHOLE.min(space.total / PART);
        if kept >= whole || space.free < spare.saturating_add(whole - kept) {
            return Ok(());
        }
        let file = open_private(&self.path)?;
        take(&file, kept..whole).inspect_err(|_| {
            // What could not be taken whole is worth less than what is known to be there.
            let _ = file.set_len(kept);
        })
    }

    /// Does `work`. As long as it finds the disk full, a piece of the reserve is given up for it, until `keep` bytes are left.
    pub fn spend<T>(&self, keep: u64, mut work: impl FnMut() -> io::Result<T>) -> io::Result<T> {
        loop {
            match work() {
                Err(error) if is_full(&error) && self.give(keep) => {}
                done => return done,
            }
        }
    }

    /// Gives up a piece, unless no more than `keep` bytes would be left. Whether it did.
    pub fn give(&self, keep: u64) -> bool {
        let _turn = self.turn.lock();
        let left = self.kept().saturating_sub(PIECE);
        let given = left >= keep
            && self.kept() > 0
            && OpenOptions::new().write(true).open(&self.path).is_ok_and(|file| {
                // Some file systems give room back only with the next fsync.
                file.set_len(left).and_then(|()| sys::sync(&file)).is_ok()
            });
        if given {
            tracing::warn!(left, "the disk of the node's home is full; it lives on what it kept for that");
        }
        given
    }
}

/// Takes blocks for a part of `file`.
fn take(file: &File, part: Range<u64>) -> io::Result<()> {
    match sys::allocate(file, part.clone()) {
        Ok(true) => return Ok(()),
        Err(error) if is_full(&error) => return Err(error),
        // Some file systems cannot promise room, and some only say that they do.
        _ => {}
    }
    let mut noise = blake3::Hasher::new().update(NOISE).finalize_xof();
    let mut piece = vec![0; PIECE as usize];
    let mut at = part.start;
    while at < part.end {
        noise.fill(&mut piece);
        let length = PIECE.min(part.end - at);
        file.write_all_at(&piece[..length as usize], at)?;
        at += length;
    }
    sys::sync(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn full() -> io::Error {
        io::ErrorKind::StorageFull.into()
    }

    #[test]
    fn given_up_piece_by_piece_and_made_whole_again() {
        let folder = tempfile::tempdir().expect("a folder");
        let reserve = Reserve::of(&folder.path().join("node.redb"));
        reserve.fill(u64::MAX).expect("nothing to do");
        assert_eq!(reserve.kept(), 0, "others have the first right to what little there is");
        reserve.fill(0).expect("filled");
        let whole = reserve.kept();
        assert!(whole > LAST_RESERVE + 3 * PIECE, "{whole}");
        #[cfg(unix)]
        {
            let blocks = std::os::unix::fs::MetadataExt::blocks(&reserve.path.metadata().expect("there"));
            assert!(blocks * 512 >= whole, "the room is really taken");
        }

        let mut fails = 3;
        let done = reserve.spend(LAST_RESERVE, || match fails {
            0 => Ok("written"),
            _ => {
                fails -= 1;
                Err(full())
            }
        });
        assert_eq!((done.expect("there was room"), reserve.kept()), ("written", whole - 3 * PIECE));
        assert!(reserve.spend(LAST_RESERVE, || Err::<(), _>(full())).is_err());
        assert_eq!(reserve.kept(), LAST_RESERVE, "the end of it is for opening the database");
        assert!(reserve.spend(0, || Err::<(), _>(full())).is_err());
        assert_eq!(reserve.kept(), 0);
        reserve.fill(0).expect("filled");
        assert_eq!(reserve.kept(), whole);
    }

    #[test]
    fn other_errors_cost_nothing() {
        let folder = tempfile::tempdir().expect("a folder");
        let reserve = Reserve::of(&folder.path().join("node.redb"));
        reserve.fill(0).expect("filled");
        let whole = reserve.kept();
        let failed = reserve.spend(0, || Err::<(), _>(io::Error::from(io::ErrorKind::PermissionDenied)));
        assert!(failed.is_err() && reserve.kept() == whole);
    }
}
