//! From a scan to records: read what has settled, store what the snapshot lists, and record the snapshot after that.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io::{self, Read};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use safelight_common::{Content, Failure, Notice, blocking, notice, wall_millis};
use safelight_core::files::{Rank, is_photo, split};
use safelight_folders::disk::Stat;
use safelight_folders::jobs::guests::mark_guests;
use safelight_folders::jobs::regrouping::Disturbed;
use safelight_folders::scan::Scan;
use safelight_folders::settling::{Reading, Settling};
use safelight_folders::snapshot::{Context, Snapshot, rotten, snapshot};
use safelight_folders::tree::{Path, files, is_frame, parent, sound};
use safelight_platform::fs::durable::sync_many;
use safelight_platform::fs::file::open_without_waiting;
use safelight_proto::catalog::Entry;
use safelight_proto::id::Hash;
use safelight_proto::journal::{Item, Presence};
use safelight_proto::limit::SEGMENT;

use super::catalogs::{Snapshots, last_kept};
use crate::checkout::contents::locate;
use crate::checkout::drive::{Drive, stat};
use crate::checkout::folder::{Folder, author};
use crate::folders::import::item_at;
use crate::ingest::damage::{Damage, Structure};
use crate::ingest::flaws::FlawFinder;
use crate::lookup::custody::{Custody, custody, is_recoverable};
use crate::originals::check::differs_on_drive;
use crate::sqlite::{self, SnapshotError};
use crate::walk::why_unreadable;
use crate::watches::{WatchState, WatchedFolder};

/// Files are read in tasks of so many, so that a node can stop between them.
const READ_AT_ONCE: usize = 16;
/// A sidecar below this length has to be UTF-8.
const SHORT_BYTES: usize = 512;

pub struct Round<'a> {
    pub folder: &'a Folder,
    pub drive: &'a Drive,
    /// `None` for the working folder.
    pub watched: Option<&'a WatchedFolder>,
    pub scan: Arc<Scan>,
    pub settling: Settling,
    /// Where files are read that are not read as they lie.
    pub copies: HashMap<Path, PathBuf>,
    /// Recorded files and frames in the whole folder.
    pub totals: (usize, usize),
    /// Why files were not taken in.
    pub failed: BTreeMap<Path, Notice>,
    pub course: WatchState,
}

impl Round<'_> {
    /// Gives what was recorded; nothing if a checkout came between.
    pub async fn take(&mut self, mut due: Vec<Path>) -> Result<Option<Snapshot>, Failure> {
        let snapshots = Arc::new(Snapshots::new(&self.folder.library.scratch));
        // Until they are recorded, `keep.local` would take them for missing here.
        let _busy = (!due.is_empty()).then(|| self.folder.library.engine.scrubs.busy());
        self.adopt(&mut due).await?;
        // A new photo that can be no move, damage or guest is read once, as it is stored.
        let has_only_arrivals = self.watched.is_some()
            && self.scan.changed.iter().all(|path| self.scan.record(path).is_none())
            && files(&self.scan.recorded).all(|(_, file)| file.doubt.is_none());
        let arrivals = Vec::from_iter(due.extract_if(.., |path| {
            has_only_arrivals && is_frame(path) && self.scan.stat(path).is_some_and(|stat| stat.bytes > 0)
        }));
        let (familiar, unread) = self.split_off_familiar(arrivals).await?;
        due.extend(familiar);
        self.read(&due, &snapshots).await?;
        self.compare_photos(&due).await?;
        let sound = Arc::new(self.sound_contents().await?);
        let mut next = self.snapshot(&sound).await?;
        if self.adopt_labels(&next).await? {
            next = self.snapshot(&sound).await?;
        }
        next.to_store.extend(unread.into_iter().map(|path| (path, None)));
        if self.store(&next).await? {
            next = self.snapshot(&sound).await?;
        }
        // The copies go with this round.
        for path in self.copies.keys().filter(|path| !next.held.contains(*path)) {
            self.settling
                .0
                .entry(path.clone())
                .and_modify(|pending| _ = pending.reading.take_if(|read| !read.is_stored));
        }
        self.sync_originals(&mut next).await?;
        let scan = Arc::clone(&self.scan);
        let recorded = self
            .folder
            .with(move |folder| {
                drop(snapshots);
                let _alone = folder.lock();
                let mut now = BTreeMap::new();
                for within in BTreeSet::from_iter(next.edits.keys().map(|path| parent(path))) {
                    now.extend(folder.store().recorded_in(folder.id, within)?.0);
                }
                let is_kept = |item: &&Item| **item != Item::LeftOut;
                if next
                    .edits
                    .keys()
                    .any(|path| now.get(path).filter(is_kept) != scan.recorded.get(path).filter(is_kept))
                {
                    return Ok(None);
                }
                folder.record_disturbing(&next.edits, &Disturbed::by(&scan, &next))?;
                Ok(Some(next))
            })
            .await?;
        recorded.iter().for_each(|next| self.settling.0.retain(|path, _| !next.done.contains(path)));
        Ok(recorded)
    }

    /// Divides new photos into those that the library may have, as after a job was moved here, and the others. The first are read
    /// before they are stored, because their content decides their shoot.
    async fn split_off_familiar(&self, photos: Vec<Path>) -> Result<(Vec<Path>, Vec<Path>), Failure> {
        if photos.is_empty() || self.one_shoot().is_some() {
            return Ok((Vec::new(), photos));
        }
        let drive = self.drive.clone();
        let scan = Arc::clone(&self.scan);
        let split = move |folder: &Folder| {
            let mut familiar = Vec::new();
            let mut others = Vec::new();
            for path in photos {
                let bytes = scan.stat(&path).unwrap_or_default().bytes;
                let may_be_known = folder.store().has_file_of_length(bytes)?;
                match may_be_known.then(|| Content::read_head(&drive.at(&path))) {
                    Some(Ok(head)) if folder.store().has_file_like(bytes, head)? => familiar.push(path),
                    _ => others.push(path),
                }
            }
            Ok((familiar, others))
        };
        self.folder.with(split).await
    }

    pub fn fail(&mut self, path: &[u8], why: Notice) {
        self.settling.note(path, None);
        self.failed.insert(path.to_vec(), why);
    }

    /// Originals count as a copy once they are recorded, but the program that wrote them may have left them in the page cache.
    /// Files that do not reach their drive are recorded as damaged.
    async fn sync_originals(&self, next: &mut Snapshot) -> Result<(), Failure> {
        let recorded = next.edits.iter().filter_map(|(path, item)| Some((path, item.as_ref()?.file()?)));
        // Gathered saves are read from copies, and must be recorded even while their drive is away.
        let in_place = recorded
            .filter(|(path, file)| file.presence == Presence::There && !self.copies.contains_key(*path));
        let mut files = Vec::from_iter(in_place.map(|(path, file)| (path.clone(), file.clone())));
        let core = &self.folder.library.engine.core;
        if files.is_empty() || !core.ask(|node| node.manifest().rule(None).originals).await? {
            return Ok(());
        }
        let drive = self.drive.clone();
        let unwritten = self.folder.with(move |folder| {
            match sync_many(&drive.top, files.iter().map(|(path, _)| drive.at(path))) {
                Ok(()) => files.clear(),
                // The error names no file, and on Windows a read-only or open one causes it, too.
                Err(error) => {
                    tracing::warn!(%error, "new originals were not flushed, and are read back from their drive");
                    files.retain(|(path, file)| differs_on_drive(&drive.at(path), file));
                }
            }
            folder.as_last_found().map(|_| files)
        });
        for (path, file) in unwritten.await? {
            next.edits.insert(path, Some(Item::File(rotten(&file, wall_millis()))));
        }
        Ok(())
    }

    async fn read(&mut self, due: &[Path], snapshots: &Arc<Snapshots>) -> Result<(), Failure> {
        let mut all = Vec::new();
        for paths in due.chunks(READ_AT_ONCE) {
            let files =
                Vec::from_iter(paths.iter().map(|path| (path.clone(), self.copies.get(path).cloned())));
            let (drive, scan, snapshots) =
                (self.drive.clone(), Arc::clone(&self.scan), Arc::clone(snapshots));
            let each = move |(path, copy): (Path, _)| read_file(&drive, &scan, &snapshots, &path, copy);
            for (path, read) in
                paths.iter().zip(blocking(move || Vec::from_iter(files.into_iter().map(each))).await)
            {
                match read {
                    Ok(Some((reading, copy))) => {
                        self.copies.extend(copy.map(|copy| (path.clone(), copy)));
                        all.push((path, reading));
                    }
                    Ok(None) => {}
                    Err(why) => self.fail(path, why),
                }
            }
        }
        if !all.is_empty() {
            let known = custody(
                &self.folder.library.engine,
                all.iter().map(|(_, read)| Content::of_item(&read.file)).collect(),
                is_recoverable,
            )
            .await?;
            all.into_iter().for_each(|(path, read)| {
                self.settling
                    .note(path, Some(Reading { is_known: known[&read.file.hash] == Custody::Kept, ..read }))
            });
        }
        Ok(())
    }

    /// See [`Context::sound`].
    async fn sound_contents(&self) -> Result<BTreeSet<Hash>, Failure> {
        let flawed = self
            .scan
            .changed
            .iter()
            .filter(|path| self.settling.reading(path).is_some_and(|read| read.is_flawed));
        let folders: BTreeSet<_> = flawed.map(|path| parent(path)).collect();
        let near = files(&self.scan.recorded).filter(|(path, file)| {
            folders.contains(parent(path))
                && (file.presence == Presence::Missing || self.scan.changed.contains(*path))
        });
        let contents = Vec::from_iter(near.map(|(_, file)| Content::of_item(sound(file))));
        if contents.is_empty() {
            return Ok(BTreeSet::new());
        }
        Ok(locate(&self.folder.library.engine, contents)
            .await?
            .into_iter()
            .filter(|(_, found)| found.is_sound)
            .map(|(hash, _)| hash)
            .collect())
    }

    async fn snapshot(&mut self, sound: &Arc<BTreeSet<Hash>>) -> Result<Snapshot, Failure> {
        let (author, shared, (files, frames)) = (author()?, Arc::clone(&self.folder.shared), self.totals);
        let (scan, settling, sound) =
            (Arc::clone(&self.scan), std::mem::take(&mut self.settling), Arc::clone(sound));
        let has_guests = self.one_shoot().is_none();
        let next;
        (next, self.settling) = blocking(move || {
            let (lacking, is_trusted) =
                (shared.lacking.lock().clone(), shared.is_trusted.load(Ordering::Relaxed));
            let cx = Context {
                author,
                now_ms: wall_millis(),
                files,
                frames,
                sound: &sound,
                lost: &lacking.lost,
                is_trusted,
            };
            let mut next = snapshot(&scan, &settling, &cx);
            if has_guests && !next.moved.is_empty() {
                mark_guests(&scan, &settling, &mut next);
            }
            (next, settling)
        })
        .await;
        Ok(next)
    }
}

/// Reads a file, or its `copy`. A catalog gets one. Nothing if the file has changed again. Blocks.
fn read_file(
    drive: &Drive,
    scan: &Scan,
    snapshots: &Snapshots,
    path: &[u8],
    mut copy: Option<PathBuf>,
) -> Result<Option<(Reading, Option<PathBuf>)>, Notice> {
    let (at, seen) = (drive.at(path), scan.stat(path).unwrap_or_default());
    let failure = |error| notice!("{}. {}", Notice::of_error(&error), last_kept(scan.record(path)));
    if copy.is_none() && !is_frame(path) && sqlite::is_database(&at) {
        copy = match snapshots.take(&at, seen) {
            Err(SnapshotError::Changed) => return Ok(None),
            taken => taken.map_err(failure)?,
        };
    } else if scan.locks.contains(path) && is_unchanged(&at, seen) {
        return Err(failure(SnapshotError::Unreadable));
    }
    let examined =
        examine(copy.as_ref().unwrap_or(&at), path).map(|(content, is_flawed, is_blank)| Reading {
            file: item_at(&at, content, seen),
            is_flawed,
            is_blank,
            is_known: false,
            is_stored: false,
            likeness: None,
        });
    if copy.is_none() && !is_unchanged(&at, seen) {
        return Ok(None);
    }
    examined.map(|reading| Some((reading, copy))).map_err(|error| why_unreadable(&error))
}

/// Blocks.
pub fn is_unchanged(path: &std::path::Path, seen: Stat) -> bool {
    stat(path).is_ok_and(|now| now == seen)
}

/// The content of a file, whether it is flawed, and whether it is blank. Blocks.
pub(super) fn examine(path: &std::path::Path, name: &[u8]) -> io::Result<(Content, bool, bool)> {
    let (file, mut bytes, mut hasher) = (open_without_waiting(path)?, Vec::new(), blake3::Hasher::new());
    (&file).take(SEGMENT as u64).read_to_end(&mut bytes)?;
    let (head, mut finder) = (Entry::head_of(&bytes), FlawFinder::new(&bytes));
    // Little noise may have none of the bytes that no text has.
    let is_garbled =
        Rank::of(name) == Rank::Sidecar && bytes.len() < SHORT_BYTES && str::from_utf8(&bytes).is_err();
    while !bytes.is_empty() {
        hasher.update(&bytes);
        finder.update(&bytes);
        bytes.clear();
        (&file).take(SEGMENT as u64).read_to_end(&mut bytes)?;
    }
    let (flaws, signs) = finder.finish();
    let bytes = hasher.count();
    let is_zeroed = flaws.zeroed_bytes > bytes / 2 && is_photo(split(name).1);
    Ok((
        Content { bytes, head, hash: hasher.finalize().into() },
        bytes == 0
            || is_garbled
            || is_zeroed
            || flaws.is_malformed
            || flaws.is_cut_short
            || (is_frame(name) && flaws.lacks_end),
        matches!(signs.damage(name, &Structure::default()), Some(Damage::Empty | Damage::Zeroed)),
    ))
}
