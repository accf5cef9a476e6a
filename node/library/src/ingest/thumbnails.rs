//! Thumbnails on their way into a roll. They are written many at once, so that a studio fetches them without their photos.

use std::collections::HashMap;

use safelight_proto::catalog::{Entry, Extent};
use safelight_proto::id::Hash;

use super::stream::{Fault, Stream};
use crate::browse::thumbnails::SHEET_BYTES;

/// Those of the roll being written, each by the hash of its photo.
#[derive(Default)]
pub struct Thumbnails {
    waiting: Vec<(Hash, Vec<u8>)>,
    /// The roll has to keep this much room.
    pub waiting_bytes: u64,
    written: HashMap<Hash, Extent>,
}

impl Thumbnails {
    /// Takes one, between two files. Where the drives are so full that the roll has no room for it, the photo does without.
    pub fn add(&mut self, photo: Hash, jpeg: Vec<u8>, stream: &mut Stream) -> Result<(), Fault> {
        if self.waiting_bytes + jpeg.len() as u64 <= stream.room() {
            self.waiting_bytes += jpeg.len() as u64;
            self.waiting.push((photo, jpeg));
        }
        if self.waiting_bytes >= SHEET_BYTES { self.write(stream) } else { Ok(()) }
    }

    /// Writes all that wait.
    pub fn write(&mut self, stream: &mut Stream) -> Result<(), Fault> {
        self.waiting_bytes = 0;
        for (photo, jpeg) in self.waiting.drain(..) {
            self.written.insert(photo, Extent::plain(None, stream.position(), jpeg.len() as u64));
            stream.write(&jpeg)?;
        }
        Ok(())
    }

    /// Notes in the entries where theirs lie.
    pub fn note_in(&self, entries: &mut [Entry]) {
        for entry in entries {
            entry.details.thumbnail = entry.details.thumbnail.or(self.written.get(&entry.hash).copied());
        }
    }
}
