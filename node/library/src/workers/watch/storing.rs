//! Gives the files of a round their shoots and names, and stores them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::atomic::Ordering;

use safelight_common::{Content, Failure, blocking, notice};
use safelight_folders::jobs::arrivals::{Arrivals, Label, Labels};
use safelight_folders::jobs::guests::labelled_elsewhere;
use safelight_folders::jobs::records::in_jobs;
use safelight_folders::settling::{Likeness, Reading};
use safelight_folders::snapshot::Snapshot;
use safelight_folders::tree::{Edits, Path, files, group, is_frame, on_disk};
use safelight_platform::fs::times::Times;
use safelight_platform::path::portable;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};
use safelight_proto::limit::ROLL_BYTES;

use super::round::{Round, is_unchanged};
use super::shared_folders::drive_mark;
use crate::archive;
use crate::checkout::folder::Folder;
use crate::folders::import::stored;
use crate::folders::stored_shoots::StoredShoots;
use crate::ingest::ingest_files;
use crate::ingest::listed::Listed;
use crate::ingest::options::Options;
use crate::ingest::survey::Source;
use crate::lookup::custody::Custody;
use crate::watches::WatchedFolder;

/// A roll, less room for its thumbnails.
const PART_BYTES: u64 = ROLL_BYTES - ROLL_BYTES / 32;

/// A file on its way into a shoot.
struct Arrival {
    path: Path,
    source: Source,
    is_guest: bool,
}

struct Labelled {
    labels: Labels,
    /// The contents that are recorded around the new files.
    here: BTreeSet<Hash>,
}

impl<'a> Round<'a> {
    /// The folder's settings, if all of it goes to one shoot.
    pub fn one_shoot(&self) -> Option<&'a WatchedFolder> {
        self.watched.filter(|watched| !watched.shoot_per_folder)
    }

    fn source(&self, path: &[u8], name: &[u8]) -> Source {
        let bytes = self
            .settling
            .reading(path)
            .map_or(self.scan.stat(path).unwrap_or_default().bytes, |read| read.file.bytes);
        Source::new(self.copies.get(path).cloned().unwrap_or_else(|| self.drive.at(path)), name, bytes)
    }

    /// Notes the files that the shoot has or had by name, size and date, from before the folder had records. Deleted ones stay deleted.
    pub async fn adopt(&mut self, due: &mut Vec<Path>) -> Result<(), Failure> {
        let Some(watched) = self.one_shoot().filter(|_| self.totals.0 == 0 && !due.is_empty()) else {
            return Ok(());
        };
        let (listed, shoot) =
            (Listed::of(&self.folder.library.engine, &watched.shoot).await?, watched.shoot.clone());
        let all = Vec::from_iter(
            self.scan
                .changed
                .iter()
                .filter_map(|path| Some((self.source(path, path), self.scan.stat(path)?))),
        );
        let known = move |(source, stat): (Source, safelight_folders::disk::Stat)| {
            let like = listed
                .like_or_deleted(&source, stat.modified_ns)
                .filter(|like| like.custody != Custody::Lost)?;
            let is_same = like
                .is_newer_than(Times { modified_ns: stat.modified_ns, changed_ns: stat.changed_ns })
                || Content::read(&source.path).is_ok_and(|now| now == like.content);
            is_same.then(|| stored(&source, &shoot, like.content, stat))
        };
        for reading in blocking(move || Vec::from_iter(all.into_iter().filter_map(known))).await {
            self.settling.note(&reading.file.name.clone(), Some(reading));
        }
        due.retain(|path| self.settling.reading(path).is_none());
        Ok(())
    }

    /// Gives moved files the labels that another studio has given them at their new paths. Returns whether there were any.
    pub async fn adopt_labels(&mut self, next: &Snapshot) -> Result<bool, Failure> {
        if self.one_shoot().is_some() {
            return Ok(false);
        }
        let library = StoredShoots { engine: &self.folder.library.engine, drive: None };
        let labelled = labelled_elsewhere(&self.scan, &self.settling, next, &library).await?;
        let has_any = !labelled.is_empty();
        for (path, reading) in labelled {
            self.settling.note(&path, Some(reading));
        }
        Ok(has_any)
    }

    /// Returns whether there was anything to store.
    pub async fn store(&mut self, next: &Snapshot) -> Result<bool, Failure> {
        let Some(watched) = self.one_shoot() else { return self.store_by_job(next).await };
        // Its shoot lists each file under every path that it has had.
        let unlabelled =
            next.done.iter().filter(|path| self.scan.record(path).is_some_and(|file| file.shoot.is_empty()));
        let again = next
            .moved
            .iter()
            .map(|(_, to)| to)
            .chain(unlabelled)
            .filter(|path| self.settling.reading(path).is_some_and(|read| !read.is_stored));
        let paths: BTreeSet<&Path> = next.to_store.iter().map(|(path, _)| path).chain(again).collect();
        if paths.is_empty() {
            return Ok(false);
        }
        let new_names = paths
            .iter()
            .filter(|path| self.scan.record(path).and_then(on_disk).is_none())
            .map(|path| (*path).clone())
            .collect();
        let name_template = watched.name_template.clone();
        let options = Options {
            no_working_copy: name_template.is_none(),
            name_template,
            new_names,
            ..Options::default()
        };
        let arrivals = paths.into_iter().map(|path| Arrival {
            path: path.clone(),
            source: self.source(path, path),
            is_guest: false,
        });
        self.ingest_in_parts(&watched.shoot, arrivals.collect(), options, true).await;
        Ok(true)
    }

    async fn store_by_job(&mut self, next: &Snapshot) -> Result<bool, Failure> {
        if next.to_store.is_empty() {
            return Ok(false);
        }
        let Labelled { labels, here } = self.label(next).await?;
        for (path, reading) in labels.listed {
            self.settling.note(&path, Some(reading));
        }
        let drive_mark = self.folder.with(drive_mark).await?;
        let mut by_shoot: BTreeMap<String, (Vec<Arrival>, Options)> = BTreeMap::new();
        for (path, saved_over) in &next.to_store {
            let Some(Label { shoot, name, is_guest }) = labels.to_store.get(path).cloned() else { continue };
            let read = self.settling.reading(path);
            let (arrivals, options) = by_shoot.entry(shoot).or_default();
            let parent = saved_over.or_else(|| self.arrivals(next).earlier_at(path));
            options.parents.extend(parent.map(|before| (name.clone(), before)));
            options
                .saved_over
                .extend(read.zip(*saved_over).map(|(read, before)| ((name.clone(), read.file.hash), before)));
            if read.is_some_and(|read| matches!(read.likeness, Some(Likeness::Image(_)))) {
                options.retagged.insert(name.clone());
            }
            arrivals.push(Arrival { path: path.clone(), source: self.source(path, &name), is_guest });
        }
        let is_accepted = self.folder.shared.is_trusted.load(Ordering::Relaxed);
        let mut shoots = Vec::from_iter(by_shoot);
        let modified_ns = |file: &Arrival| self.scan.stat(&file.path).map(|stat| stat.modified_ns);
        shoots.sort_by_cached_key(|(_, (arrivals, _))| Reverse(arrivals.iter().map(modified_ns).max()));
        let count = shoots.len();
        for (number, (shoot, (mut arrivals, options))) in shoots.into_iter().enumerate() {
            let is_new_photo = |file: &&Arrival| {
                let is_new = !options.parents.contains_key(file.source.name_bytes())
                    && self.arrivals(next).known(&file.path).is_none();
                is_new && is_frame(&file.path) && !is_accepted
            };
            let new = arrivals.iter().filter(is_new_photo).map(|file| file.path.clone()).collect();
            let postponed = self.record_originals(&shoot, new, &here).await?;
            arrivals.retain(|file| !postponed.contains(&file.path));
            if arrivals.is_empty() {
                continue;
            }
            arrivals.sort_by(|a, b| a.source.name_bytes().cmp(b.source.name_bytes()));
            // One ingest has one file of a name. Another comes in the next round.
            arrivals.dedup_by(|a, b| a.source.name_bytes() == b.source.name_bytes());
            let options = Options { no_working_copy: true, are_edits: true, drive_mark, ..options };
            self.ingest_in_parts(&shoot, arrivals, options, number + 1 == count).await;
        }
        Ok(true)
    }

    fn arrivals<'r>(&'r self, next: &'r Snapshot) -> Arrivals<'r> {
        Arrivals {
            scan: &self.scan,
            settling: &self.settling,
            next,
            is_working_folder: self.watched.is_none(),
            is_accepted: self.folder.shared.is_trusted.load(Ordering::Relaxed),
        }
    }

    async fn label(&self, next: &Snapshot) -> Result<Labelled, Failure> {
        let arrivals = self.arrivals(next);
        let jobs = arrivals.jobs_with_new_stems();
        let contents = arrivals.known_contents();
        let mut imported = BTreeMap::new();
        if self.watched.is_some() && !jobs.is_empty() {
            let top = self.drive.top.clone();
            let found = blocking(move || archive::folders(&[top])).await;
            imported.extend(found.into_iter().map(|job| (portable(&job.below).into_owned(), job.shoot)));
        }
        let records = self.folder.with(move |folder| {
            let mut records = folder.recorded_with(&contents)?;
            records.extend(in_jobs(&jobs, &|within| folder.recorded_in(within))?);
            Ok(records)
        });
        let around = arrivals.surroundings(records.await?);
        if self.folder.shared.hides_edits.load(Ordering::Relaxed) && !around.copied_from.is_empty() {
            let copied_from = around.copied_from.clone();
            self.folder.with(move |folder| read_again(folder, &copied_from)).await?;
        }
        let library = StoredShoots { engine: &self.folder.library.engine, drive: Some(self.drive) };
        Ok(Labelled { labels: arrivals.label(&around, imported, &library).await?, here: around.contents() })
    }

    /// Ingests about a roll at a time, and notes the progress after each. That is needless after the last one of a round.
    async fn ingest_in_parts(
        &mut self,
        shoot: &str,
        mut arrivals: Vec<Arrival>,
        options: Options,
        is_last: bool,
    ) {
        while !arrivals.is_empty() {
            // A working copy numbers the photos of one ingest by their times.
            let len = if options.no_working_copy { first_part(&arrivals) } else { arrivals.len() };
            let part = Vec::from_iter(arrivals.drain(..len));
            let paths = Vec::from_iter(part.iter().map(|file| file.path.clone()));
            self.ingest(shoot, part, options.clone()).await;
            if !(is_last && arrivals.is_empty()) {
                self.note_progress(&paths).await;
            }
        }
    }

    /// Notes of each file that it is stored, or why it is not.
    async fn ingest(&mut self, shoot: &str, arrivals: Vec<Arrival>, options: Options) {
        let (sources, options) = (
            arrivals.iter().map(|file| file.source.clone()).collect(),
            Options { list_files: true, ..options },
        );
        let done = match ingest_files(&self.folder.library, &self.drive.top, shoot, sources, options).await {
            Ok(done) => done,
            Err(failure) => {
                return arrivals.iter().for_each(|file| self.fail(&file.path, failure.message.clone()));
            }
        };
        self.course.taken += done.files_new + done.files_known;
        self.course.problem = done.working_copy.and_then(|copy| copy.problem).or(self.course.problem.take());
        let failed: HashMap<_, _> =
            done.files_failed.into_iter().map(|file| (file.path, file.error)).collect();
        let contents: HashMap<_, _> =
            done.sources.into_iter().flat_map(|source| source.taken).filter_map(|file| file.exact).collect();
        let mut unread = Vec::new();
        for Arrival { path, source, is_guest } in arrivals {
            let why = failed.get(&source.path.display().to_string());
            match (
                contents.get(source.name_bytes()).filter(|_| why.is_none()),
                self.settling.reading(&path).cloned(),
            ) {
                (Some(content), None) => {
                    unread.push((self.scan.stat(&path).unwrap_or_default(), path, source, *content))
                }
                (Some(content), Some(read)) if read.file.hash == content.hash => {
                    let file = FileItem {
                        shoot: shoot.to_owned(),
                        name: source.name_bytes().to_vec(),
                        is_guest,
                        ..read.file
                    };
                    self.settling.note(&path, Some(Reading { file, is_stored: true, ..read }));
                }
                _ => {
                    self.fail(&path, why.cloned().unwrap_or_else(|| notice!("it changed while it was read")))
                }
            }
        }
        let shoot = shoot.to_owned();
        let unchanged = unread.into_iter().filter(|(stat, _, source, _)| is_unchanged(&source.path, *stat));
        let readings = blocking(move || {
            Vec::from_iter(
                unchanged.map(|(stat, path, source, content)| (path, stored(&source, &shoot, content, stat))),
            )
        });
        readings.await.into_iter().for_each(|(path, reading)| self.settling.note(&path, Some(reading)));
    }
}

/// The number of files that fill about one roll. A photo is not parted from its sidecars, nor a package from its files.
fn first_part(arrivals: &[Arrival]) -> usize {
    let mut bytes = 0;
    let mut len = 0;
    for files in arrivals.chunk_by(|one, next| group(&one.path) == group(&next.path)) {
        bytes += files.iter().map(|file| file.source.len).sum::<u64>();
        if bytes > PART_BYTES && len > 0 {
            break;
        }
        len += files.len();
    }
    len
}

/// Has the next scan read the files in these folders. Without times of change, a copied job looks like one that was renamed, and
/// replaced at its old path by another with the same names, lengths and dates. Blocks.
fn read_again(folder: &Folder, within: &BTreeSet<Path>) -> Result<(), Failure> {
    let _alone = folder.lock();
    let mut edits = Edits::new();
    for path in within {
        let (records, _) = folder.store().recorded_in(folder.id, path)?;
        for (path, file) in
            files(&records).filter(|(_, file)| file.presence == Presence::There && file.changed_ns.is_some())
        {
            edits.insert(path.clone(), Some(Item::File(FileItem { changed_ns: None, ..file.clone() })));
        }
    }
    folder.record(&edits)
}
