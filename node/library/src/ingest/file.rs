//! One file: recognised and referred to, or read into the roll being written.

use safelight_common::notice::public;
use safelight_common::{Content, Notice, notice};
use safelight_core::files::{Mismatch, Rank, is_litter};
use safelight_media::Want;
use safelight_proto::catalog::{Details, Entry};
use safelight_proto::id::Hash;
use safelight_proto::limit::THUMBNAIL_BYTES;

use super::batch::TakenFile;
use super::damage::{Damage, Signs};
use super::describe::Description;
use super::document::TakenDoc;
use super::known::Listed;
use super::reading::{Head, ReadError, Reading};
use super::rolls::StopReason;
use super::survey::Source;
use super::suspects::{Suspect, Suspicion, reading_id};
use super::versions::Recipe;
use super::worker::Worker;
use crate::listing::kind::Kind;

/// A file that changes while it is read is read this often.
const TRIES: u32 = 3;

/// Why a file was not taken in.
pub(super) enum Trouble {
    /// It cannot be read.
    File(Notice),
    /// It changed while it was read.
    Changed,
    /// The reason is not the file's.
    StopReason(StopReason),
}

impl From<ReadError> for Trouble {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Changed => Self::Changed,
            other => Self::File(Notice::of_error(&other)),
        }
    }
}

impl<E: Into<StopReason>> From<E> for Trouble {
    fn from(halt: E) -> Self {
        Self::StopReason(halt.into())
    }
}

impl Worker {
    /// One file, with what is to be said of it if it cannot be had.
    pub(super) fn take(&mut self, source: &Source) -> Result<(), StopReason> {
        let mut tries = 0;
        let outcome = loop {
            tries += 1;
            match self.read(source) {
                Err(Trouble::Changed) if tries < TRIES => self.drop_pieces(),
                other => break other,
            }
        };
        let failed = match outcome {
            Ok(()) => None,
            Err(Trouble::File(error)) => Some(error),
            Err(Trouble::Changed) => Some(notice!("it changed while it was read, {} times", public(&TRIES))),
            Err(Trouble::StopReason(StopReason::Room(no_room))) => Some(Notice::of_error(&no_room)),
            Err(Trouble::StopReason(halt)) => return Err(halt),
        };
        if let Some(error) = failed {
            self.drop_pieces();
            self.batch.tally.fail_in(source.root, source.path.display().to_string(), error);
        }
        self.done.files += 1;
        self.done.bytes += source.len;
        self.batch.source_bytes += source.len;
        self.batch.sources.push(source.clone());
        if self.batch.is_empty() {
            self.close_tally();
        }
        self.report(0);
        Ok(())
    }

    fn read(&mut self, source: &Source) -> Result<(), Trouble> {
        if !self.batch.takes(source, self.settings.roll_files) {
            self.commit()?;
        }
        self.meet_card(source)?;
        let opened = Reading::open(&source.path, || self.reporter.is_cancelled());
        self.check_cancelled()?;
        let mut reading = opened?;
        #[cfg(test)]
        {
            reading.between = self.settings.between.clone();
        }
        let mut first = std::mem::take(&mut self.first);
        let outcome = self.read_open(source, &mut reading, &mut first);
        self.first = first;
        outcome
    }

    fn read_open(
        &mut self,
        source: &Source,
        reading: &mut Reading,
        first: &mut Vec<u8>,
    ) -> Result<(), Trouble> {
        let head = reading.first(first)?;
        if self.batch.has_like(reading.len(), head.id) || self.known.has_like(reading.len(), head.id) {
            let digest = reading.hash_ahead(&head, || self.reporter.is_cancelled());
            self.check_cancelled()?;
            let digest = digest?;
            let details = Details { source: Some(self.describer.mark(source)), ..Details::default() };
            if self.refer(source, reading.entry(source, head.id, &digest, details), &digest.signs, first)? {
                return Ok(());
            }
        }
        self.store(source, reading, head, first)
    }

    /// Counts a file that is known, with an entry that refers to its bytes where it needs one.
    fn refer(&mut self, source: &Source, file: Entry, signs: &Signs, first: &[u8]) -> Result<bool, Trouble> {
        let hash = file.hash;
        let known = match self.batch.find(hash, source) {
            Some(here) => Some(here),
            None => self.known.find(file.bytes, file.head, hash, source)?,
        };
        // Of empty files there is nothing to refer to: they are new unless they are there already.
        let Some(known) = known.filter(|known| known.listed > Listed::Elsewhere || file.bytes > 0) else {
            return Ok(false);
        };
        let listed = if self.beside.is_anothers(source) || self.is_of_further_card(source, &hash)? {
            Listed::Elsewhere
        } else {
            known.listed
        };
        // A vault knows that it has the file, but not where its bytes lie.
        if listed == Listed::Elsewhere && known.extents.is_empty() && file.bytes > 0 {
            return Ok(false);
        }
        let mut structure = None;
        match listed {
            Listed::Here => self.tell_of(source, hash),
            Listed::Edited => {}
            Listed::Earlier => {
                self.tell_beside(source);
                self.tell_of(source, hash);
            }
            Listed::Elsewhere if self.batch.may_refer(&known.extents) => {
                self.describer.begin(&source.path, first, Want::Facts);
                let Description { details: described, structure: found } = self.describer.finish(source);
                let details = Details {
                    sums: file.details.sums,
                    flaws: file.details.flaws.or_cut_short(described.flaws),
                    thumbnail: known.thumbnail,
                    is_damaged: signs.damage(source.name_bytes(), &found).is_some(),
                    ..described
                };
                structure = Some(found);
                let roll = known.extents.first().and_then(|extent| extent.roll);
                if let Some(roll) = roll.filter(|_| Kind::of(source.name_bytes()).is_frame()) {
                    self.batch.tally.from_elsewhere.insert(roll, Content::of(&file));
                }
                self.copier.copy(&source.path, file.bytes, hash);
                self.add(Entry { extents: known.extents, details, ..file.clone() }, source);
            }
            Listed::Elsewhere => {
                self.commit()?;
                // What was in the batch is in a recorded roll now.
                return self.refer(source, file, signs, first);
            }
        }
        // A known file is examined again, since the entries of earlier releases do not record damage.
        if structure.is_none() && Rank::of(source.name_bytes()) < Rank::Sidecar {
            self.describer.begin(&source.path, first, Want::Facts);
            structure = Some(self.describer.finish_structure());
        }
        self.inspect(source, &file, signs.damage(source.name_bytes(), &structure.unwrap_or_default()))?;
        self.batch.tally.known += 1;
        self.count(source, &file);
        Ok(true)
    }

    /// Puts a file's bytes into the stream, and its entry into the catalog.
    fn store(
        &mut self,
        source: &Source,
        reading: &mut Reading,
        head: Head,
        first: &[u8],
    ) -> Result<(), Trouble> {
        let len = reading.len();
        let Head { id, mut hasher } = head;
        let recipe = self.recipe(source, reading, first)?;
        if recipe.as_ref().is_some_and(|recipe| !self.batch.may_refer(&recipe.shared())) {
            self.commit()?;
        }
        let new = recipe.as_ref().map_or(len, Recipe::new_bytes);
        let want = if is_litter(source.name_bytes()) { Want::Facts } else { Want::FactsAndThumbnail };
        self.collect_thumbnails(self.describer.max_thumbnails() - 1)?;
        let is_photo = self.describer.begin(&source.path, first, want);
        self.has_met_photos |= is_photo;
        if len > 0 {
            self.make_room(if is_photo { new + THUMBNAIL_BYTES } else { new }, len - new)?;
        }
        self.copier.begin(len);
        let extents = match &recipe {
            Some(recipe) => self.write_by(recipe, reading, &mut hasher, first)?,
            None => self.write(reading, &mut hasher, first)?,
        };
        let Description { mut details, structure } = self.describer.finish(source);
        let thumbnail = self.describer.take_thumbnail_job();
        if thumbnail.is_none() {
            reading.let_go();
        }
        reading.unchanged()?;
        let digest = hasher.finish();
        let damage = digest.signs.damage(source.name_bytes(), &structure);
        details.is_damaged = damage.is_some();
        let file = Entry { extents, ..reading.entry(source, id, &digest, details) };
        if recipe.and_then(|recipe| recipe.hash).is_some_and(|compared| compared != file.hash) {
            return Err(Trouble::Changed);
        }
        if self.options.verify_source {
            let checked = reading.check_again(file.hash, || self.reporter.is_cancelled());
            self.check_cancelled()?;
            checked?;
        }
        self.copier.end(file.hash);
        if let Some(examiner) = thumbnail {
            self.batch.thumbnails.expect(file.hash, examiner, reading.clone());
        }
        self.inspect(source, &file, damage)?;
        self.count(source, &file);
        self.add(file, source);
        self.batch.tally.new += 1;
        self.batch.tally.bytes += len;
        if self.batch.has_pieces() {
            // A file of several rolls is recorded as soon as it is whole.
            self.commit()?;
        }
        Ok(())
    }

    /// Notes whether the reading of a photo, film or sidecar is suspect.
    fn inspect(&mut self, source: &Source, file: &Entry, damage: Option<Damage>) -> Result<(), Trouble> {
        if Rank::of(source.name_bytes()) == Rank::Other {
            return Ok(());
        }
        let is_card = self.options.is_card;
        let id = reading_id(source, file, is_card);
        let mismatch = if is_card {
            self.shelf(source.name_bytes())?.and_then(|shelf| shelf.mismatch(file))
        } else {
            None
        };
        let differs = (mismatch == Some(Mismatch::OtherReading)).then_some(Suspicion::Differs);
        let tally = &mut self.batch.tally;
        match damage.map(Suspicion::Damaged).or(differs) {
            Some(suspicion) => {
                let path = source.path.display().to_string();
                // A watcher itself reports damage to a file that it has recorded. If a new file was only still growing, its next
                // reading ends the suspicion.
                if is_card
                    || self.options.is_archive
                    || self.options.is_saved_over_nothing(source.name_bytes(), file.hash)
                {
                    tally.suspects.push(Suspect {
                        root: source.root,
                        path,
                        id,
                        suspicion,
                        is_on_card: is_card,
                    });
                }
            }
            None => {
                tally.whole.push(id.file);
                tally.other_copies += u64::from(mismatch.is_some());
            }
        }
        Ok(())
    }

    /// Notes that the library has a file, once the batch is recorded.
    fn count(&mut self, source: &Source, file: &Entry) {
        self.batch.tally.took(source.root);
        self.batch.tally.files.push(TakenFile {
            root: source.root,
            hash: file.hash,
            is_frame: Kind::of(source.name_bytes()).is_frame(),
            line: self.options.list_files.then(|| Box::new(TakenDoc::of(file))),
        });
    }

    /// Adds a file to the list.
    fn add(&mut self, entry: Entry, source: &Source) {
        self.tell_beside(source);
        self.batch.push(entry, source);
    }

    /// Tells of the known files that a new one belongs to.
    fn tell_beside(&mut self, new: &Source) {
        self.beside.fresh(new).into_iter().for_each(|known| self.batch.tell_of(known));
    }

    /// Tells of a file that the shoot has, if others depend on it.
    fn tell_of(&mut self, source: &Source, hash: Hash) {
        self.beside
            .known(source, self.describer.mark(source), hash)
            .into_iter()
            .for_each(|known| self.batch.tell_of(known));
    }
}
