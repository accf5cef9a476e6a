//! How much may wait on the disk of the home.

use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;
use safelight_common::{Failure, units};
use safelight_platform::fs::reserve::Reserve;

use super::TOLD_FOR;
use super::error::{ReceiveError, unwritten};

/// Longest file that is received: hours of film.
pub const MAX_FILE_BYTES: u64 = 250_000_000_000;
/// Most files that are unfinished or wait.
const MAX_FILES: usize = 10_000;
/// So much of the disk stays free, or this part of a small one: twice what `status` warns at.
const LEFT_FREE_BYTES: u64 = 2_000_000_000;
const LEFT_FREE_PART: u64 = 50;

pub(super) struct Room {
    disk: Arc<Reserve>,
    claimed: Mutex<Claimed>,
}

#[derive(Default)]
struct Claimed {
    files: usize,
    bytes: u64,
    /// When a file last found no room, and its length; until one as long has found some.
    refused: Option<(Instant, u64)>,
}

/// The room of one file, until this is dropped.
pub(super) struct Claim {
    room: Arc<Room>,
    bytes: u64,
}

impl Room {
    pub fn new(disk: Arc<Reserve>) -> Self {
        Self { disk, claimed: Mutex::default() }
    }

    /// Counts a file that was admitted before.
    pub fn occupy(self: &Arc<Self>, bytes: u64) -> Claim {
        let mut claimed = self.claimed.lock();
        claimed.files += 1;
        claimed.bytes += bytes;
        Claim { room: Arc::clone(self), bytes }
    }

    /// Room for a new file. Blocks.
    pub fn admit(self: &Arc<Self>, bytes: u64) -> Result<Claim, Failure> {
        let mut claim = self.occupy(0);
        if self.claimed.lock().files > MAX_FILES {
            return Err(ReceiveError::TooManyArrivals.into());
        }
        claim.grow_to(bytes)?;
        Ok(claim)
    }

    /// Bytes that may be written now. Blocks.
    fn spare(&self) -> Result<u64, Failure> {
        let space = self.disk.space().map_err(unwritten)?;
        Ok(space.free.saturating_sub(LEFT_FREE_BYTES.min(space.total / LEFT_FREE_PART)))
    }

    /// Others fill the disk, too, whatever was claimed. Blocks.
    pub fn check(&self, bytes: u64) -> Result<(), Failure> {
        if bytes > self.spare()? { Err(self.claimed.lock().refuse(bytes)) } else { Ok(()) }
    }

    pub fn trouble(&self) -> Option<String> {
        self.claimed.lock().refused.filter(|(at, _)| at.elapsed() < TOLD_FOR)?;
        Some(String::from(
            "A file from a phone or browser was refused, and is not in the library. Free some space on the disk \
             with Safelight's data folder, and send it again",
        ))
    }
}

impl Claimed {
    fn refuse(&mut self, bytes: u64) -> Failure {
        self.refused = Some((Instant::now(), bytes));
        ReceiveError::NoRoomToReceive.into()
    }
}

impl Claim {
    /// All claims get half of what is spare: the drive that their files are to be stored on may be this very disk. Blocks.
    pub fn grow_to(&mut self, bytes: u64) -> Result<(), Failure> {
        if bytes > MAX_FILE_BYTES {
            return Err(ReceiveError::FileTooLarge { most: units::bytes(MAX_FILE_BYTES) }.into());
        }
        let more = bytes.saturating_sub(self.bytes);
        if more == 0 {
            return Ok(());
        }
        let (spare, mut claimed) = (self.room.spare()?, self.room.claimed.lock());
        if claimed.bytes + more >= spare / 2 {
            return Err(claimed.refuse(bytes));
        }
        claimed.refused.take_if(|(_, refused)| *refused <= bytes);
        claimed.bytes += more;
        self.bytes = bytes;
        Ok(())
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        let mut claimed = self.room.claimed.lock();
        claimed.files -= 1;
        claimed.bytes -= self.bytes;
    }
}
