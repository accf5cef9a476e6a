//! Gives the files of a round their shoots and names, and stores them.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::atomic::Ordering;

use safelight_common::{Content, Failure, blocking, notice};
use safelight_core::files::{Rank, split};
use safelight_folders::settling::{Likeness, Reading};
use safelight_folders::snapshot::Snapshot;
use safelight_folders::tree::{Edits, Path, Tree, apply, files, is_frame, on_disk, package, parent, path_of};
use safelight_platform::fs::times::Times;
use safelight_platform::path::portable;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::new_jobs::{NewFile, NewJobs};
use super::origin::{Label, Neighbour, Origins};
use super::round::{Round, is_unchanged};
use super::shared_folders::drive_mark;
use crate::archive;
use crate::checkout::folder::Folder;
use crate::folders::import::stored;
use crate::folders::other_jobs::{is_year_or_month, job_of};
use crate::ingest::ingest_files;
use crate::ingest::listed::Listed;
use crate::ingest::options::Options;
use crate::ingest::survey::Source;
use crate::lookup::custody::Custody;
use crate::lookup::locate::shoots_with;
use crate::watches::WatchedFolder;

/// A file on its way into a shoot.
struct Arrival {
    path: Path,
    source: Source,
    is_guest: bool,
}

/// The records that tell where a round's files belong.
struct Surroundings {
    neighbours: Vec<Neighbour>,
    /// The new photos whose content lies elsewhere in this folder. Each is a file of its own, with edits of its own.
    copies: HashSet<Path>,
    /// The folders in which that content is recorded.
    copied_from: BTreeSet<Path>,
    /// Some of the files belong to no recorded photo.
    has_new_stems: bool,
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
        self.ingest(&watched.shoot, arrivals.collect(), options).await;
        Ok(true)
    }

    async fn store_by_job(&mut self, next: &Snapshot) -> Result<bool, Failure> {
        if next.to_store.is_empty() {
            return Ok(false);
        }
        let Surroundings { neighbours, copies, copied_from, has_new_stems } = self.surroundings(next).await?;
        if self.folder.shared.hides_edits.load(Ordering::Relaxed) && !copied_from.is_empty() {
            self.folder.with(move |folder| read_again(folder, &copied_from)).await?;
        }
        let engine = &self.folder.library.engine;
        let new_jobs = NewJobs::recognise(engine, self.new_files(next)).await?;
        let mut origins = Origins::new(engine, neighbours.iter(), new_jobs);
        origins.reserve(neighbours.iter().filter(|file| file.presence != Presence::Removed));
        if self.watched.is_some() && has_new_stems {
            let top = self.drive.top.clone();
            origins.jobs = blocking(move || {
                archive::folders(&[top])
                    .into_iter()
                    .map(|job| (portable(&job.below).into_owned(), job.shoot))
                    .collect()
            })
            .await;
        }
        self.label_known(next, &copies, &mut origins).await?;
        // A photo or catalog that was moved and edited at once is a version of what it was.
        let gone = HashMap::<_, _>::from_iter(self.scan.gone().map(|(_, file)| (file.hash, file)));
        for (path, saved_over) in
            next.to_store.iter().filter(|(path, _)| is_frame(path) || package(path).is_some())
        {
            if let Some(before) = saved_over.and_then(|content| gone.get(&content)) {
                origins.note_recognised(Neighbour::new(path, before));
            }
        }
        let drive_mark = self.folder.with(drive_mark).await?;
        let mut by_shoot: BTreeMap<String, (Vec<Arrival>, Options)> = BTreeMap::new();
        for (path, saved_over) in &next.to_store {
            let read = self.settling.reading(path);
            if read.is_some_and(|read| read.is_stored) {
                continue;
            }
            let Label { shoot, name, is_guest } = origins.of(path).await?;
            let (arrivals, options) = by_shoot.entry(shoot).or_default();
            let parent = saved_over.or_else(|| self.earlier_at(path));
            options.parents.extend(parent.map(|before| (name.clone(), before)));
            options
                .saved_over
                .extend(read.zip(*saved_over).map(|(read, before)| ((name.clone(), read.file.hash), before)));
            if read.is_some_and(|read| matches!(read.likeness, Some(Likeness::Image(_)))) {
                options.retagged.insert(name.clone());
            }
            arrivals.push(Arrival { path: path.clone(), source: self.source(path, &name), is_guest });
        }
        let here = HashSet::from_iter(
            neighbours.iter().filter(|file| file.presence != Presence::Removed).map(Neighbour::hash),
        );
        let is_accepted = self.folder.shared.is_trusted.load(Ordering::Relaxed);
        for (shoot, (mut arrivals, options)) in by_shoot {
            let is_new_photo = |file: &&Arrival| {
                let is_new = !options.parents.contains_key(file.source.name_bytes())
                    && self.known(&file.path).is_none();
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
            self.ingest(
                &shoot,
                arrivals,
                Options { no_working_copy: true, are_edits: true, drive_mark, ..options },
            )
            .await;
        }
        Ok(true)
    }

    /// The content of a file that is or was recorded at `path`.
    fn earlier_at(&self, path: &Path) -> Option<Hash> {
        let mut records =
            self.scan.recorded.range(path.clone()..).take_while(|(key, _)| path_of(key) == &path[..]);
        records.find_map(|(_, item)| Some(item.file()?.hash))
    }

    /// The files to store that are no edits.
    fn added<'n>(&self, next: &'n Snapshot) -> impl Iterator<Item = &'n Path> {
        let added = next
            .to_store
            .iter()
            .filter(|(path, before)| before.is_none() && self.scan.record(path).is_none());
        added.map(|(path, _)| path)
    }

    /// The reading of a file whose content the library has.
    fn known(&self, path: &[u8]) -> Option<&Reading> {
        self.settling.reading(path).filter(|read| read.is_known && read.file.bytes > 0)
    }

    fn new_files(&self, next: &Snapshot) -> Vec<NewFile> {
        let new_file = |path: &Path| NewFile {
            path: path.clone(),
            source: self.source(path, path),
            known: self.known(path).map(|read| Content::of_item(&read.file)),
        };
        self.added(next).map(new_file).collect()
    }

    async fn surroundings(&self, next: &Snapshot) -> Result<Surroundings, Failure> {
        let mut tree = self.scan.recorded.clone();
        let is_live = |(_, file): &(&Path, &FileItem)| file.presence != Presence::Removed;
        let stems: HashSet<_> = files(&tree).filter(is_live).map(|(path, _)| split(path).0).collect();
        let with_new_stems = next.to_store.iter().filter(|(path, _)| !stems.contains(split(path).0));
        let jobs: HashSet<Path> = with_new_stems.map(|(path, _)| job_of(path).to_vec()).collect();
        let has_new_stems = !jobs.is_empty();
        let photos = Vec::from_iter(self.added(next).filter(|path| is_frame(path)));
        let known =
            Vec::from_iter(photos.iter().filter_map(|path| Some((*path, self.known(path)?.file.hash))));
        let contents: HashSet<Hash> = known.iter().map(|(_, content)| *content).collect();
        let wanted = contents.clone();
        tree.extend(self.folder.with(move |folder| records_of(folder, &jobs, &wanted)).await?);
        apply(&mut tree, next.edits.clone());

        // Once a whole job has left, new photos at its path may be another client's. Accepting damage removes a job's records, too,
        // but then the photos are its own.
        let is_accepted = self.folder.shared.is_trusted.load(Ordering::Relaxed);
        let live_jobs: HashSet<_> = files(&tree).filter(is_live).map(|(path, _)| job_of(path)).collect();
        let mut ended_jobs: HashSet<_> = photos.iter().map(|path| job_of(path)).collect();
        ended_jobs.retain(|job| !is_accepted && !live_jobs.contains(job) && !is_year_or_month(job));
        let neighbours = files(&tree)
            .filter(|(key, _)| !ended_jobs.contains(job_of(path_of(key))))
            .map(|(key, file)| Neighbour::new(path_of(key), on_disk(file).unwrap_or(file)));
        let mut here: HashSet<Hash> =
            files(&tree).filter_map(|(_, file)| Some(on_disk(file)?.hash)).collect();
        let originals = files(&tree)
            .filter(|(_, file)| file.presence == Presence::There && contents.contains(&file.hash));
        let copies = known.into_iter().filter(|(_, content)| !here.insert(*content));
        Ok(Surroundings {
            neighbours: neighbours.collect(),
            copies: copies.map(|(path, _)| path.clone()).collect(),
            copied_from: originals.map(|(path, _)| parent(path).to_vec()).collect(),
            has_new_stems,
        })
    }

    /// Notes the new files that need no storing: those that their job's shoot lists, and the working folder's guests.
    async fn label_known(
        &mut self,
        next: &Snapshot,
        copies: &HashSet<Path>,
        origins: &mut Origins<'_>,
    ) -> Result<(), Failure> {
        // A sidecar that is put back by hand is stored, so that it becomes the latest version again.
        let is_put_back = |path: &Path| !is_frame(path) && self.earlier_at(path).is_some();
        let added = self.added(next).filter(|path| !copies.contains(*path) && !is_put_back(path));
        let mut known = Vec::from_iter(added.filter_map(|path| Some((path, self.known(path)?.clone()))));
        known.sort_by_key(|(path, _)| Rank::of(path));
        for (path, read) in known {
            let mut label = origins.listed(path, read.file.hash).await?;
            if label.is_none() && self.watched.is_none() && is_frame(path) {
                let shoots = shoots_with(&self.folder.library.engine, Content::of_item(&read.file)).await?;
                let readable = shoots.into_iter().filter(|(_, is_readable)| *is_readable).min();
                label = readable.map(|(shoot, _)| Label { shoot, name: path.clone(), is_guest: true });
            }
            let Some(Label { shoot, name, is_guest }) = label else { continue };
            let file = FileItem { shoot, name, is_guest, ..read.file };
            origins.note_recognised(Neighbour::new(path, &file));
            self.settling.note(path, Some(Reading { file, is_stored: true, ..read }));
        }
        Ok(())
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

/// The records in these jobs, and those of these contents anywhere. Blocks.
fn records_of(folder: &Folder, jobs: &HashSet<Path>, contents: &HashSet<Hash>) -> Result<Tree, Failure> {
    let mut tree = Tree::new();
    if !contents.is_empty() {
        tree = folder.recorded(|_, item| item.file().is_some_and(|file| contents.contains(&file.hash)))?;
    }
    let mut queue = Vec::from_iter(jobs.iter().cloned());
    while let Some(within) = queue.pop() {
        let (recorded, below) = folder.store().recorded_in(folder.id, &within)?;
        tree.extend(recorded);
        // The folders in a year are other jobs.
        queue.extend(below.into_iter().filter(|path| !is_year_or_month(job_of(path))));
    }
    Ok(tree)
}
