//! Aligned memory for direct transfers. Full blocks are reused, because zeroing a new one costs as much as a copy.

use std::ops::{Deref, DerefMut};

use parking_lot::Mutex;

/// Offsets, lengths and addresses of a direct transfer are multiples of this. No drive is known to need more.
pub(super) const ALIGN: usize = 4096;
/// Bytes of one transfer.
pub const BLOCK: usize = 1 << 20;
/// Further blocks are freed.
const MAX_SPARE: usize = 16;

static POOL: Mutex<Pool> = Mutex::new(Pool { in_use: 0, spare: Vec::new() });

/// Spare memory is kept only while some block is in use, so an idle node holds none.
struct Pool {
    in_use: usize,
    spare: Vec<Vec<u8>>,
}

/// Memory for one transfer. It may hold the bytes of an earlier one.
pub struct Block {
    bytes: Vec<u8>,
    start: usize,
    len: usize,
}

impl Block {
    /// A block of [`BLOCK`] bytes.
    pub fn take() -> Self {
        Self::for_file(BLOCK as u64)
    }

    /// A block that is no longer than a file of this length needs. The system zeroes the rest of a block at each read.
    pub(super) fn for_file(bytes: u64) -> Self {
        let len = (bytes.clamp(1, BLOCK as u64) as usize).next_multiple_of(ALIGN);
        let mut spare = None;
        if len == BLOCK {
            let mut pool = POOL.lock();
            pool.in_use += 1;
            spare = pool.spare.pop();
        }
        let bytes = spare.unwrap_or_else(|| vec![0; len + ALIGN]);
        // The vector is never resized, so its memory stays where it is.
        let start = bytes.as_ptr().align_offset(ALIGN).min(ALIGN);
        Self { bytes, start, len }
    }
}

impl Drop for Block {
    fn drop(&mut self) {
        if self.len < BLOCK {
            return;
        }
        let mut pool = POOL.lock();
        pool.in_use -= 1;
        if pool.in_use == 0 {
            pool.spare.clear();
        } else if pool.spare.len() < MAX_SPARE {
            pool.spare.push(std::mem::take(&mut self.bytes));
        }
    }
}

impl Deref for Block {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes[self.start..self.start + self.len]
    }
}

impl AsRef<[u8]> for Block {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

impl DerefMut for Block {
    fn deref_mut(&mut self) -> &mut [u8] {
        &mut self.bytes[self.start..self.start + self.len]
    }
}
