//! Thumbnails on their way into a roll. Child processes make them side by side, while the next files are read. They are written many
//! at once, so that a studio fetches them without their photos.

use std::collections::HashMap;

use safelight_media::Examiner;
use safelight_proto::catalog::{Entry, Extent};
use safelight_proto::id::Hash;
use safelight_proto::limit::THUMBNAIL_BYTES;

use super::reading::Reading;
use super::stream::{Fault, Stream};
use super::worker::Worker;
use crate::browse::thumbnails::SHEET_BYTES;

/// Those of the roll being written, each by the hash of its photo.
#[derive(Default)]
pub struct Thumbnails {
    /// The oldest first.
    jobs: Vec<Job>,
    waiting: Vec<(Hash, Vec<u8>)>,
    waiting_bytes: u64,
    written: HashMap<Hash, Extent>,
}

/// A thumbnail that is being made.
struct Job {
    photo: Hash,
    examiner: Examiner,
    reading: Reading,
}

impl Worker {
    /// Takes the finished thumbnails, and waits for more until at most `most_left` are being made. Call it between two files.
    pub(super) fn collect_thumbnails(&mut self, most_left: usize) -> Result<(), Fault> {
        loop {
            let jobs = &mut self.batch.thumbnails.jobs;
            let finished = jobs.iter_mut().position(|job| job.examiner.has_thumbnail());
            let Some(next) = finished.or((jobs.len() > most_left).then_some(0)) else { return Ok(()) };
            let Job { photo, mut examiner, mut reading } = jobs.remove(next);
            // The child reads the file itself, so it may have seen a later content than the one that was stored.
            let jpeg = examiner.thumbnail().filter(|_| reading.unchanged().is_ok());
            reading.let_go();
            self.describer.reuse(examiner);
            if let Some((jpeg, stream)) = jpeg.zip(self.batch.stream.as_mut()) {
                self.batch.thumbnails.add(photo, jpeg, stream)?;
            }
        }
    }
}

impl Thumbnails {
    /// `examiner` is making the thumbnail of the photo that was read by `reading`.
    pub fn expect(&mut self, photo: Hash, examiner: Examiner, reading: Reading) {
        self.jobs.push(Job { photo, examiner, reading });
    }

    /// The room that the roll has to keep for those that are not written yet.
    pub fn reserved_bytes(&self) -> u64 {
        self.waiting_bytes + self.jobs.len() as u64 * THUMBNAIL_BYTES
    }

    /// Takes one, between two files. Where the drives are so full that the roll has no room for it, the photo does without.
    fn add(&mut self, photo: Hash, jpeg: Vec<u8>, stream: &mut Stream) -> Result<(), Fault> {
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
