//! Files from bare shard files: the folders they lie in, and the phrase, are all there is.
//!
//! Every file below the folders is looked at; what is a shard is known by its header or footer, whatever its name.
//! Damage is expected: see [`safelight_core::restore::salvage`]. One roll is read at a time, through few open files.

pub mod adopt;
mod error;
mod files;
mod journal;
mod rework;
mod saves;
pub mod strays;
pub(crate) mod vault_strays;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use safelight_common::units::counted;
use safelight_common::{Failure, Notice, Outcome, Reporter};
use safelight_core::restore::salvage::{FileError, NotOurs, Salvage, SalvageError, examine};
use safelight_core::seal::RecoveryPhrase;
use safelight_engine::names::normal_name;
use safelight_proto::catalog::{Catalog, Entry, Extent};
use safelight_proto::id::{CodingId, Hash, LibraryId, RollId};
use safelight_proto::journal::is_journal;
use walkdir::WalkDir;

use self::error::SalvagingError;
use self::files::{Reads, ShardFile};
use self::journal::Journal;
use crate::destination::{RestoreError, RestoreTarget, Restored};
use crate::folders::FolderChoice;
use crate::listing::as_of::AsOf;
use crate::listing::{Lists, Place};
use crate::naming::template::Template;
use crate::restore::document::{FailedFileDoc, RestoreDoc};
use crate::restore::files::{Folders, WantedFile, named_files};
use crate::restore::filter::Filter;
use crate::restore::outcome::count;
use crate::restore::tally::Tally;
use crate::restore::together::find_places;

/// What is to come back.
#[derive(Debug, Clone)]
pub enum Wanted {
    /// Each shoot in a folder of its own, named by a template if there is one. With a time, only the latest versions of then.
    Shoots(Option<Template>, Option<AsOf>),
    /// Working, watched and imported folders.
    Folders(FolderChoice),
}

/// Rebuilds below `to` what the shard files below `dirs` and the phrase can give. Blocks.
pub fn salvage(
    dirs: &[PathBuf],
    phrase: &RecoveryPhrase,
    to: &Path,
    wanted: &Wanted,
    reporter: &Reporter,
) -> Result<Outcome<RestoreDoc>, Failure> {
    let began = Instant::now();
    let mut found = find(dirs, phrase, reporter)?;
    let target = RestoreTarget::new(to)
        .map_err(|error| Failure::caused(error, |reason| SalvagingError::Target { reason }))?;
    let mut doc = RestoreDoc::default();
    let tally = Tally::new(reporter.clone(), "restoring");
    // Finding is over: what is read from now on is for files.
    found.reads.forget();
    let shoots = found.shoots(&mut doc, reporter)?;
    match wanted {
        Wanted::Shoots(template, as_of) => {
            let mut folders = Folders::default();
            for (name, rolls) in shoots {
                let listing = Lists::bare(found.lists(rolls, &mut doc)).until(*as_of).listing();
                let moved: BTreeSet<_> = listing
                    .lines()
                    .filter(|line| found.was_moved(line))
                    .map(|line| (line.roll, line.number))
                    .collect();
                let files = named_files(
                    &Vec::from_iter(listing.files(|roll, place| !moved.contains(&(*roll, place)))),
                    as_of.is_some(),
                    (&name, template.as_ref()),
                    Some(&folders.name(&name)),
                    &mut Filter::default(),
                );
                drop(listing);
                found.bring_all(files, &target, &tally, &mut doc, reporter)?;
            }
        }
        Wanted::Folders(choice) => {
            let (files, exports) = found.folders(choice, shoots, &target, &mut doc, reporter)?;
            found.bring_all(files, &target, &tally, &mut doc, reporter)?;
            exports.iter().for_each(|export| {
                export.add_links_and_tags(&target, &mut Filter::default(), &mut doc, reporter)
            });
        }
    }
    target.finish().map_err(|error| Failure::caused(error, |reason| SalvagingError::Target { reason }))?;
    doc.sources = found.reads.take();
    doc.files_failed.sort_by(|a, b| a.path.cmp(&b.path));
    doc.seconds = began.elapsed().as_secs_f64();
    Ok(match doc.files_failed.is_empty() {
        true => Outcome::done(doc),
        false => Outcome::attention(doc),
    })
}

fn cancelled(reporter: &Reporter) -> Result<(), Failure> {
    match reporter.is_cancelled() {
        true => Err(SalvagingError::Interrupted.into()),
        false => Ok(()),
    }
}

/// What was found, and how many shards there are of each coding.
struct Found {
    salvage: Salvage<ShardFile>,
    /// By roll and coding: shards needed, and the indexes that are there.
    counts: BTreeMap<RollId, BTreeMap<CodingId, (u8, BTreeSet<u8>)>>,
    reads: Arc<Reads>,
    /// Entries that those of another shoot stand in for, with what these say of the file.
    moved: BTreeMap<(RollId, u32), (Hash, Vec<Extent>)>,
    journal: Journal,
}

/// Looks at every file below the folders.
fn find(dirs: &[PathBuf], phrase: &RecoveryPhrase, reporter: &Reporter) -> Result<Found, Failure> {
    let library = phrase.library();
    let reads = Arc::new(Reads::new(dirs));
    let salvage = Salvage::new(library, phrase.reading_key());
    let mut found = Found {
        salvage,
        counts: BTreeMap::new(),
        reads,
        moved: BTreeMap::new(),
        journal: Journal::default(),
    };
    let mut foreign: BTreeMap<LibraryId, usize> = BTreeMap::new();
    let (mut shards, mut unreadable) = (0_usize, 0_usize);
    for (dir, path) in dirs.iter().enumerate() {
        if !path.is_dir() {
            return Err(SalvagingError::NotAFolder { path: path.display().to_string() }.into());
        }
        for entry in WalkDir::new(path) {
            cancelled(reporter)?;
            let Ok(entry) = entry else {
                unreadable += 1;
                continue;
            };
            let Ok(meta) = entry.metadata() else { continue };
            if !meta.is_file() {
                continue;
            }
            let path = entry.into_path();
            let file = ShardFile { path, len: meta.len(), dir, reads: Arc::clone(&found.reads) };
            let Ok(shard) = examine(&file) else { continue };
            match found.salvage.add(file) {
                Ok(roll) => {
                    shards += 1;
                    let codings = found.counts.entry(roll).or_default();
                    let (_, there) = codings.entry(shard.id.coding).or_insert((shard.id.k, BTreeSet::new()));
                    there.insert(shard.id.index);
                }
                Err(NotOurs::OtherLibrary(other)) => *foreign.entry(other).or_default() += 1,
                Err(NotOurs::NotAShard(_)) => {}
            }
        }
    }
    if unreadable > 0 {
        reporter.notice(format!("{unreadable} files or folders could not be read"));
    }
    let others: Vec<String> =
        foreign.iter().map(|(library, count)| format!("{count} of library {}", library.short())).collect();
    match (shards, foreign.is_empty()) {
        (0, true) => Err(SalvagingError::NothingFound.into()),
        (0, false) => {
            Err(SalvagingError::OtherLibrary { library: library.short(), others: others.join(", ") }.into())
        }
        (_, all_ours) => {
            let (pieces, batches) = (
                counted(shards as u64, "piece", "pieces"),
                counted(found.counts.len() as u64, "batch", "batches"),
            );
            reporter.notice(format!("{pieces} found, of {batches} of photos"));
            if !all_ours {
                reporter.notice(format!("data of other libraries was skipped: {}", others.join(", ")));
            }
            Ok(found)
        }
    }
}

impl Found {
    /// The rolls by the names of their shoots, as their catalogs have them. Rolls without a readable catalog are listed as
    /// failed.
    fn shoots(
        &mut self,
        doc: &mut RestoreDoc,
        reporter: &Reporter,
    ) -> Result<BTreeMap<String, Vec<RollId>>, Failure> {
        let mut named = Vec::new();
        let rolls: Vec<RollId> = self.salvage.rolls().map(|(roll, _)| roll).collect();
        for roll in rolls {
            cancelled(reporter)?;
            match self.salvage.catalog(roll) {
                Ok(catalog) if is_journal(catalog.shoot) => self.journal.add(&catalog.journal, reporter),
                Ok(catalog) => {
                    named.push((catalog.shoot, name_of(&catalog), roll));
                    let moved = |entry: Entry| Some((entry.details.moved_from?, (entry.hash, entry.extents)));
                    self.moved.extend(catalog.entries.into_iter().filter_map(moved));
                }
                Err(error) => self.lose_roll(roll, &error, doc),
            }
        }
        let (renamed, mut shoots) = (self.journal.names(), BTreeMap::<String, Vec<RollId>>::new());
        for (shoot, name, roll) in named {
            shoots.entry(renamed.get(&shoot).map_or(name, |new| new.name.clone())).or_default().push(roll);
        }
        Ok(shoots)
    }

    fn lists(&mut self, rolls: Vec<RollId>, doc: &mut RestoreDoc) -> Vec<(RollId, Catalog)> {
        let list = |roll| {
            self.salvage
                .catalog(roll)
                .inspect_err(|error| self.lose_roll(roll, error, doc))
                .ok()
                .map(|list| (roll, list))
        };
        rolls.into_iter().filter_map(list).collect()
    }

    fn bring_all(
        &mut self,
        mut files: Vec<WantedFile>,
        target: &RestoreTarget,
        tally: &Tally,
        doc: &mut RestoreDoc,
        reporter: &Reporter,
    ) -> Result<(), Failure> {
        tally.expect(files.len() as u64, files.iter().map(|file| file.wanted.len).sum());
        let mut there = BTreeSet::new();
        find_places(
            &mut files,
            |set| target.places(set),
            |number, file, kept| {
                tally.written(file.wanted.len);
                came(file, kept, tally, doc);
                there.insert(number);
                !reporter.is_cancelled()
            },
        );
        for (_, file) in files.into_iter().enumerate().filter(|(number, _)| !there.contains(number)) {
            cancelled(reporter)?;
            self.bring(file, target, tally, doc)?;
        }
        Ok(())
    }

    /// Whether the very same bytes come back with another shoot, to which the file was moved.
    fn was_moved(&self, line: &Place<'_>) -> bool {
        let moved =
            self.moved.get(&(line.roll, line.number)).filter(|_| line.entry.details.moved_from.is_none());
        moved.is_some_and(|moved| *moved == (line.entry.hash, line.entry.referred_to(line.roll).extents))
    }

    fn lose_roll(&self, roll: RollId, error: &SalvageError, doc: &mut RestoreDoc) {
        let path = format!("some files ({})", roll.short());
        let error = format!("its list of files cannot be rebuilt: {}", self.explain(roll, error));
        doc.files_failed.push(FailedFileDoc { path, error: error.into() });
    }

    /// Writes one file, in the newest version that can be rebuilt; what cannot is listed. Only a full disk ends the salvage.
    fn bring(
        &mut self,
        file: WantedFile,
        target: &RestoreTarget,
        tally: &Tally,
        doc: &mut RestoreDoc,
    ) -> Result<(), Failure> {
        let mut next = Some(file);
        while let Some(file) = next.take() {
            match self.rebuild(&file, target, tally) {
                Ok(restored) => came(&file, restored, tally, doc),
                Err(Lost::Target(RestoreError::Full(_))) => return Err(SalvagingError::TargetFull.into()),
                Err(lost) => {
                    if file.stands_in.is_none() {
                        doc.files_failed
                            .push(FailedFileDoc { path: file.shown.clone(), error: Notice::of_error(&lost) });
                    }
                    next = file.stand_in().filter(|_| matches!(lost, Lost::Bytes(_)));
                }
            }
        }
        Ok(())
    }

    /// From where the file lies, or from where else it lies.
    fn rebuild(
        &mut self,
        file: &WantedFile,
        target: &RestoreTarget,
        tally: &Tally,
    ) -> Result<Restored, Lost> {
        let mut first = None;
        for parts in std::iter::once(&file.parts).chain(&file.elsewhere) {
            let extents = parts.iter().map(|part| part.extent());
            let entry = Entry {
                extents: extents.collect(),
                ..Entry::new(String::new(), file.wanted.len, file.wanted.hash)
            };
            let mut out = target.create(&file.path, file.beside, file.wanted).map_err(Lost::Target)?;
            let mut written = 0;
            // Every extent names its roll.
            let roll = parts.first().map_or(RollId([0; 32]), |part| part.roll);
            let read = self.salvage.file(roll, &entry, |bytes| {
                written += bytes.len() as u64;
                tally.written(bytes.len() as u64);
                out.write(bytes)
            });
            let lost = match read {
                Ok(()) => return out.finish().map_err(Lost::Target),
                Err(FileError::Sink(error)) => return Err(Lost::Target(error)),
                Err(FileError::Salvage(error)) => Lost::Bytes(self.explain(roll_of(&error, roll), &error)),
                Err(FileError::Hash) => Lost::Bytes("it does not match the imported file".into()),
            };
            tally.unwritten(written);
            first.get_or_insert(lost);
        }
        Err(first.unwrap_or_else(|| Lost::Bytes("no data of it was found".into())))
    }

    /// An error, and what would help.
    fn explain(&self, roll: RollId, error: &SalvageError) -> String {
        let Some(codings) = self.counts.get(&roll) else { return error.to_string() };
        let missing = |(k, there): &(u8, BTreeSet<u8>)| usize::from(*k).saturating_sub(there.len());
        match codings.values().map(missing).min() {
            Some(missing) if missing > 0 => {
                let shards = if missing == 1 { "1 more piece" } else { &format!("{missing} more pieces") };
                format!("{shards} must be found ({})", roll.short())
            }
            _ => format!("{error}; another drive would help ({})", roll.short()),
        }
    }
}

/// Counts a file that is back.
fn came(file: &WantedFile, restored: Restored, tally: &Tally, doc: &mut RestoreDoc) {
    tally.file();
    count(doc, file, Some(restored));
}

/// Why a file did not come back.
#[derive(Debug, thiserror::Error)]
pub enum Lost {
    #[error("{0}")]
    Bytes(String),
    #[error(transparent)]
    Target(RestoreError),
}

fn roll_of(error: &SalvageError, first: RollId) -> RollId {
    match error {
        SalvageError::Missing { roll }
        | SalvageError::Key { roll }
        | SalvageError::NoFooter { roll }
        | SalvageError::Extent { roll } => *roll,
        SalvageError::Segment(bad) => bad.roll,
        SalvageError::Catalog(_) => first,
    }
}

fn name_of(catalog: &Catalog) -> String {
    match normal_name(&catalog.shoot_name) {
        empty if empty.is_empty() => format!("shoot {}", catalog.shoot.short()),
        name => name,
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::time::Duration;

    use safelight_proto::record::Coding;

    use super::*;
    use crate::restore::tests::Studio;
    use crate::restore::tests::photo;
    use crate::restore::tests::phrase;
    use safelight_common::Exit;

    fn run(dirs: &[PathBuf], phrase: &RecoveryPhrase, to: &Path) -> Result<(Exit, RestoreDoc), Failure> {
        let (reporter, _reports) = Reporter::new(Duration::ZERO);
        let outcome = salvage(dirs, phrase, to, &Wanted::Shoots(None, None), &reporter)?;
        Ok((outcome.exit, outcome.document))
    }

    /// Copies shards of a coding under names that say nothing, with a bit flipped here and there.
    fn copy(studio: &Studio, coding: &Coding, indexes: &[usize], to: &Path, flips: &[usize]) {
        fs::create_dir_all(to).unwrap();
        for index in indexes {
            let mut bytes = fs::read(studio.shard(coding, *index)).unwrap();
            flips.iter().for_each(|at| bytes[*at] ^= 4);
            fs::write(to.join(format!("{}-{index}.bin", coding.roll.short())), bytes).unwrap();
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn bare_shards_and_the_phrase_are_enough() {
        let studio = Studio::new().await;
        let photos = [photo(1, 1_500_000), photo(2, 10), photo(3, 300_000)];
        let whole = studio.files(1, "Smith", 2, &photos).await;
        let short = studio.files(2, "Jones", 3, &photos[..2]).await;
        let (a, b) = (studio.dir.path().join("drive a"), studio.dir.path().join("drive b/deep"));
        // One shard with a flipped bit in its header and in a unit, one that only fills the gap.
        copy(&studio, &whole, &[1], &a, &[3, 500_000]);
        copy(&studio, &whole, &[2, 3], &b, &[]);
        copy(&studio, &short, &[0, 4], &b, &[]);
        fs::write(b.join("notes.txt"), "no shard").unwrap();
        studio.running.stop(|| ()).await;

        let (dirs, to) = ([a.clone(), b.parent().unwrap().to_owned()], studio.dir.path().join("out"));
        let (exit, doc) = run(&dirs, &phrase(), &to).unwrap();
        assert_eq!((exit, doc.files), (Exit::Attention, 3));
        for (number, photo) in photos.iter().enumerate() {
            assert!(fs::read(to.join(format!("Smith/card/{number}.NEF"))).unwrap() == *photo);
        }
        assert_eq!(doc.files_failed.len(), 1);
        assert!(doc.files_failed[0].error.contains("1 more piece"), "{:?}", doc.files_failed);
        assert_eq!(doc.sources.len(), 2);

        let other = RecoveryPhrase::from_entropy([8; 32]);
        let error = run(&dirs, &other, &to).unwrap_err();
        assert!(error.message.contains(&phrase().library().short()), "{error}");
        let empty = studio.dir.path().join("empty");
        fs::create_dir(&empty).unwrap();
        assert!(run(&[empty], &phrase(), &to).unwrap_err().code == "nothing-found");
        let (_, again) = run(&dirs, &phrase(), &to).unwrap();
        assert_eq!((again.files, again.files_kept), (3, 3));
    }
}
