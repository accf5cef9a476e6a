//! Where rolls begin and end: room found, batches recorded, and given up when a volume fails.

use rand_chacha::rand_core::Rng;
use safelight_common::{Failure, notice};
use safelight_drive::DriveError;
use safelight_engine::writer::VolumeFault;
use safelight_proto::catalog::{Catalog, Extent};
use safelight_proto::limit::{EXTENTS_MAX, THUMBNAIL_BYTES};

use super::batch::Batch;
use super::document::RollDoc;
use super::pieces;
use super::place::{NoRoom, Size};
use super::shuffle::shuffle;
use super::stream::{Fault, Stream, Written};
use super::survey::Source;
use super::worker::Worker;
use crate::index;

/// How often in a row a batch is planned again on a drive whose room another writer has taken.
const MAX_LOST_RACES: u32 = 3;

/// Why no file can be taken in as things are.
#[derive(Debug)]
pub enum StopReason {
    /// A volume failed: the batch starts again without it.
    Volume(VolumeFault),
    Room(NoRoom),
    /// The ingest is over.
    Stop(Failure),
}

impl From<Fault> for StopReason {
    fn from(fault: Fault) -> Self {
        match fault {
            Fault::Volume(fault) => Self::Volume(fault),
            Fault::Stop(failure) => Self::Stop(failure),
        }
    }
}

impl From<Failure> for StopReason {
    fn from(failure: Failure) -> Self {
        Self::Stop(failure)
    }
}

impl Worker {
    /// A stream that takes a file of `len` bytes whole if any roll does; else one that begins with it. The file has `shared` bytes more,
    /// which lie in other rolls.
    pub(super) fn make_room(&mut self, len: u64, shared: u64) -> Result<(), StopReason> {
        let fits = |batch: &Batch| {
            batch
                .stream
                .as_ref()
                .is_some_and(|stream| stream.room() >= len + batch.thumbnails.reserved_bytes())
        };
        if !fits(&self.batch) {
            // Thumbnails are mostly smaller than the room that is reserved for them.
            self.collect_thumbnails(0)?;
        }
        if fits(&self.batch) {
            return Ok(());
        }
        let spans = len > self.settings.roll_bytes && !self.batch.entries.is_empty();
        if self.batch.stream.is_some() || spans {
            self.commit()?;
        }
        self.check_room(len)?;
        self.start(len, shared)?;
        let short = self.batch.stream.as_ref().is_some_and(|stream| stream.room() < len);
        if short && !self.batch.entries.is_empty() {
            // The file spans rolls after all, for want of room: what goes before it is recorded first.
            self.batch.stream = None;
            self.commit()?;
            self.start(len, shared)?;
        }
        Ok(())
    }

    /// Ends a roll in the middle of a file and begins another.
    pub(super) fn next_roll(&mut self, extents: &mut [Extent], rest: u64) -> Result<(), StopReason> {
        if extents.len() >= EXTENTS_MAX {
            return Err(StopReason::Room(NoRoom { needed: rest, room: 0 }));
        }
        if let Some(stream) = self.batch.stream.take() {
            let roll = stream.roll();
            let catalog = self.catalog()?;
            let written = stream.finish(&self.shoot, &catalog, &self.runtime)?;
            self.batch.full.push(written);
            extents.iter_mut().filter(|extent| extent.roll.is_none()).for_each(|e| e.roll = Some(roll));
        }
        self.start(rest, 0)
    }

    fn start(&mut self, len: u64, shared: u64) -> Result<(), StopReason> {
        let left = self.expected.bytes.saturating_sub(self.done.bytes + shared);
        let files = self.expected.files.saturating_sub(self.done.files);
        let thumbnails = self.expected.thumbnail_bytes.min(files * THUMBNAIL_BYTES) + THUMBNAIL_BYTES;
        let left = if self.has_met_photos { left + thumbnails } else { left };
        let size = Size {
            data: left.max(len).min(self.settings.roll_bytes),
            catalog: self.batch.catalog_bytes(files, self.settings.roll_files),
        };
        let placement = self.place(size, len, left.saturating_sub(size.data))?;
        self.batch.stream =
            Some(Stream::start(&self.library.engine, &self.shoot, placement, &mut self.random)?);
        Ok(())
    }

    /// Makes the batch durable and has it recorded: only now do its files count as stored.
    pub(super) fn commit(&mut self) -> Result<(), StopReason> {
        if self.batch.tells_nothing() {
            // Dead bytes at most.
            self.drop_pieces();
            self.batch.stream = None;
            self.close_tally();
            return Ok(());
        }
        self.check_cancelled()?;
        if self.batch.stream.is_none() {
            // Its placement is that of a catalog alone.
            let size = Size { data: 0, catalog: self.batch.catalog_bytes(0, self.settings.roll_files) };
            let placement = self.place(size, 0, 0)?;
            self.batch.stream =
                Some(Stream::start(&self.library.engine, &self.shoot, placement, &mut self.random)?);
        }
        self.collect_thumbnails(0)?;
        let Some(mut stream) = self.batch.stream.take() else { return Ok(()) };
        self.batch.thumbnails.write(&mut stream)?;
        let catalog = self.catalog()?;
        let last = stream.finish(&self.shoot, &catalog, &self.runtime)?;
        let (roll, hash) = (last.roll.roll, last.roll.catalog_hash);
        for written in std::mem::take(&mut self.batch.full).into_iter().chain([last]) {
            self.record(&written)?;
        }
        if !std::mem::take(&mut self.batch.early).is_empty() {
            self.runtime.block_on(pieces::release(&self.library.engine, &catalog.references()));
        }
        index::enter(&self.library.engine, roll, hash, &catalog.entries);
        self.known.note(roll, hash, &catalog.entries);
        self.crowded.clear();
        self.lost_races = 0;
        self.age.begin_roll();
        self.has_waited_in_vain &=
            catalog.entries.iter().all(|entry| entry.extents.iter().all(|extent| extent.roll.is_some()));
        self.known.look_again();
        self.close_tally();
        Ok(())
    }

    /// The list of the files in the batch, each at a place that tells nothing.
    fn catalog(&mut self) -> Result<Catalog, Failure> {
        let mut catalog = self.batch.catalog(&self.shoot, self.ingested_ms);
        self.identify(&mut catalog)?;
        shuffle(&mut catalog, self.several, &mut |end| self.random.next_u64() % end);
        Ok(catalog)
    }

    pub(super) fn record(&mut self, written: &Written) -> Result<(), Failure> {
        self.runtime.block_on(written.record(&self.library.engine))?;
        let (k, n) = written.code();
        let id = written.roll.roll.to_string();
        self.batch.tally.rolls.push(RollDoc { id, k: k.into(), n: n as u32 });
        Ok(())
    }

    /// What the batch came to counts from now on; the next one is empty.
    pub(super) fn close_tally(&mut self) {
        let batch = self.begin_batch();
        self.total.add(batch.tally);
    }

    /// Begins an empty batch, and gives the one before it.
    fn begin_batch(&mut self) -> Batch {
        std::mem::replace(&mut self.batch, Batch::new(self.beside.clone()))
    }

    /// Rolls that carry pieces of a file that will not be whole are removed, with the one being written.
    pub(super) fn drop_pieces(&mut self) {
        if self.batch.has_pieces() {
            self.batch.stream = None;
        }
        let early = std::mem::take(&mut self.batch.early);
        if !early.is_empty() {
            self.runtime.block_on(pieces::release(&self.library.engine, &early));
        }
        for written in std::mem::take(&mut self.batch.full) {
            written.undo(&self.runtime);
        }
    }

    /// Drops the batch because a volume failed. Its files are to be read again.
    pub(super) fn give_up(&mut self, fault: VolumeFault) -> Result<Vec<Source>, Failure> {
        let VolumeFault { volume, error } = fault;
        self.last_fault = error.notice();
        if matches!(error, DriveError::Full { .. }) && self.lost_races < MAX_LOST_RACES {
            // Another writer took room between the plan and the write. The next plan measures the room again, so the drive
            // stays in use. It may be the only one.
            self.lost_races += 1;
        } else {
            self.reporter.notice(notice!(
                "A drive failed, so its photos are being imported again onto your other drives: {}",
                error.notice()
            ));
            let avoided = if error.is_full() { &mut self.crowded } else { &mut self.broken };
            avoided.insert(volume);
        }
        self.drop_pieces();
        self.forget_identities();
        self.beside = self.batch.before.clone();
        let batch = self.begin_batch();
        self.done.files -= batch.sources.len() as u64;
        self.done.bytes -= batch.source_bytes;
        Ok(batch.sources)
    }

    /// A batch that found no room for its catalog: its files are not taken in.
    pub(super) fn out_of_room(&mut self, no_room: &NoRoom) {
        self.drop_pieces();
        let batch = self.begin_batch();
        for source in batch.sources {
            self.total.fail(source.path.display().to_string(), no_room.to_string());
        }
    }
}
