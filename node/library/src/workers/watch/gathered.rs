//! Small edits wait here, as durable copies in the home, until they are taken in together. Else each would be a roll of its own.
//!
//! A save is two files: `N` with its bytes, date and rights, and `N.save` with its times and its name. The second makes it count.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use safelight_common::{blocking, timing};
use safelight_folders::disk::Stat;
use safelight_platform::fs::times::set_modified;
use safelight_platform::fs::{dir, durable, file, rights};
use safelight_proto::catalog::RIGHTS;
use safelight_proto::id::Hash;

use crate::context::Library;

use crate::ingest::survey::Source;
use crate::restore::files::system_time;

/// Larger files are taken in at once.
pub const MAX_FILE_BYTES: u64 = 4 << 20;
/// With this many saves or bytes they are due.
pub const MAX_SAVES: usize = 256;
const MAX_BYTES: u64 = 64 << 20;
/// Editing has paused when nothing was saved for this part of the time that it has been going on.
const PAUSE_DIVISOR: u32 = 20;

/// A file under its path in the folder, as a scan found it.
#[derive(Clone)]
pub struct Seen {
    pub source: Source,
    pub stat: Stat,
}

pub struct Gathered {
    dir: PathBuf,
    /// The oldest first, each with the path of its copy.
    saves: Vec<Seen>,
    next_number: u64,
    /// When the oldest was kept.
    since: Instant,
    /// When the present spell of editing began, and its last save was kept.
    spell: Option<(Instant, Instant)>,
    /// They are due at this time, whatever else holds.
    forced: Option<Instant>,
}

fn dir_of(root: &Path, folder: &str) -> PathBuf {
    root.join(&Hash::of(folder.as_bytes()).to_string()[..32])
}

/// Removes the copies from folders that are not watched any more. The files themselves are still there.
pub async fn keep_only(library: &Library, folders: Vec<String>) {
    library
        .watches
        .gathering
        .send_modify(|all| all.retain(|folder| folders.contains(&folder.display().to_string())));
    let root = library.gathered.clone();
    blocking(move || {
        let all = fs::read_dir(&root).into_iter().flatten().flatten().map(|entry| entry.path());
        for dir in all.filter(|dir| folders.iter().all(|folder| dir_of(&root, folder) != *dir)) {
            if let Err(error) = fs::remove_dir_all(dir) {
                tracing::debug!(%error, "copies of edits in a folder that is not watched any more stay for now");
            }
        }
    })
    .await;
}

impl Gathered {
    /// With the saves from before the last stop, which are due at once. Those that cannot be read are told of.
    pub async fn open(library: &Library, folder: &Path) -> Self {
        let dir = dir_of(&library.gathered, &folder.display().to_string());
        let (gathered, unreadable) = blocking(move || Self::load(dir)).await;
        library.watches.unreadable_saves.lock().extend(unreadable);
        gathered
    }

    /// Blocks. Also gives the paths that cannot be read.
    fn load(dir: PathBuf) -> (Self, Vec<PathBuf>) {
        let (mut saves, mut unreadable) = (Vec::new(), Vec::new());
        let numbers = numbers(&dir).unwrap_or_else(|error| {
            unreadable.extend((error.kind() != io::ErrorKind::NotFound).then(|| dir.clone()));
            BTreeSet::new()
        });
        for copy in numbers.iter().map(|number| dir.join(number.to_string())) {
            match read(copy.clone()) {
                Some(save) => saves.push(save),
                None => unreadable.push(copy.with_extension("save")),
            }
        }
        let (now, next_number) = (Instant::now(), numbers.last().map_or(0, |last| last + 1));
        let forced = saves.first().map(|_| now);
        (Self { dir, saves, next_number, since: now, spell: None, forced }, unreadable)
    }

    pub fn saves(&self) -> &[Seen] {
        &self.saves
    }

    /// The last save of a file.
    pub fn of(&self, path: &[u8]) -> Option<&Seen> {
        self.saves.iter().rfind(|save| save.source.name_bytes() == path)
    }

    /// Notes that files were saved; whether editing has gone on for so long that the next save is worth waiting for.
    pub fn note_editing(&mut self, now: Instant, longest: Duration) -> bool {
        let began = self.spell.filter(|(_, last)| now - *last < longest).map_or(now, |(began, _)| began);
        self.spell = Some((began, now));
        self.pause(longest) > timing().file_settled
    }

    fn pause(&self, longest: Duration) -> Duration {
        self.spell.map_or(Duration::ZERO, |(began, last)| ((last - began) / PAUSE_DIVISOR).min(longest / 2))
    }

    /// When they are to be taken in. While other files `are_settling`, editing has not paused.
    pub fn due(&self, longest: Duration, are_settling: bool) -> Option<Instant> {
        let bytes: u64 = self.saves.iter().map(|save| save.source.len).sum();
        let is_full = self.saves.len() >= MAX_SAVES || bytes >= MAX_BYTES;
        // Each has been seen to stand still for a while before it came here.
        let latest = self.since + longest.saturating_sub(2 * timing().file_settled);
        let paused = self
            .spell
            .filter(|_| !are_settling)
            .map(|(_, last)| last + self.pause(longest).saturating_sub(timing().file_settled));
        let usual = if is_full { self.since } else { paused.map_or(latest, |paused| paused.min(latest)) };
        self.saves.first().map(|_| self.forced.unwrap_or(usual))
    }

    pub fn force(&mut self, at: Instant) {
        self.forced = self.saves.first().map(|_| at);
    }

    /// Keeps a copy of each file, durably, where that can be done.
    pub async fn keep(&mut self, files: Vec<Seen>) {
        let (dir, first) = (self.dir.clone(), self.next_number);
        self.next_number += files.len() as u64;
        let copy = move |(number, file): (u64, Seen)| (write(&dir, number, &file), file);

        for (copy, file) in blocking(move || (first..).zip(files).map(copy).collect::<Vec<_>>()).await {
            self.since = if self.saves.is_empty() { Instant::now() } else { self.since };
            self.saves.extend(copy.map(|path| Seen { source: Source { path, ..file.source }, ..file }));
        }
    }

    /// The oldest save of each file. One roll has one version of a file.
    pub fn oldest(&self) -> Vec<Seen> {
        let mut names = BTreeSet::new();
        let mut oldest: Vec<Seen> =
            self.saves.iter().filter(|save| names.insert(save.source.name_bytes())).cloned().collect();
        oldest.sort_by(|a, b| a.source.name_bytes().cmp(b.source.name_bytes()));
        oldest
    }

    /// Lets go of saves that the library has now.
    pub async fn release(&mut self, copies: Vec<PathBuf>) -> io::Result<()> {
        self.saves.retain(|save| !copies.contains(&save.source.path));
        self.forced = self.forced.filter(|_| !self.saves.is_empty());
        let dir = self.dir.clone();
        blocking(move || {
            copies.iter().try_for_each(|copy| {
                file::remove(copy.with_extension("save")).and_then(|()| file::remove(copy))
            })?;
            // Else a power cut could bring an earlier save back, as the latest.
            durable::sync_dir(&dir)
        })
        .await
    }
}

/// Blocks.
fn write(dir: &Path, number: u64, seen: &Seen) -> io::Result<PathBuf> {
    let bytes = fs::read(&seen.source.path)?;
    if crate::checkout::drive::stat(&seen.source.path)? != seen.stat || bytes.len() as u64 != seen.source.len
    {
        return Err(io::Error::other("it has changed again"));
    }
    if !dir.is_dir() {
        dir::create_all_private(dir)?;
        dir.ancestors().skip(1).take(2).try_for_each(durable::sync_dir)?;
    }
    let path = dir.join(number.to_string());
    let mut copy = file::open_private(&path)?;
    copy.set_len(0)?;
    copy.write_all(&bytes)?;
    system_time(seen.stat.modified_ns).map_or(Ok(()), |time| set_modified(&copy, time))?;
    rights::give(&copy, Some(seen.stat.rights));
    durable::sync(&copy)?;
    let times = [seen.stat.modified_ns, seen.stat.changed_ns].map(i64::to_le_bytes);
    durable::replace(
        &path.with_extension("save"),
        &[times.as_flattened(), seen.source.name_bytes()].concat(),
    )?;
    Ok(path)
}

/// The numbers of the saves in `dir`. Blocks.
fn numbers(dir: &Path) -> io::Result<BTreeSet<u64>> {
    let names = fs::read_dir(dir)?.map(|entry| Ok(entry?.file_name())).collect::<io::Result<Vec<_>>>()?;
    Ok(names.iter().filter_map(|name| name.to_str()?.strip_suffix(".save")?.parse().ok()).collect())
}

/// Blocks.
fn read(path: PathBuf) -> Option<Seen> {
    let (note, copy) = (fs::read(path.with_extension("save")).ok()?, path.metadata().ok()?);
    let (modified, rest) = note.split_first_chunk()?;
    let (changed, name) = rest.split_first_chunk()?;
    let stat = Stat {
        bytes: copy.len(),
        modified_ns: i64::from_le_bytes(*modified),
        changed_ns: i64::from_le_bytes(*changed),
        rights: rights::mode(&copy) & RIGHTS,
        has_log: false,
    };
    Some(Seen { source: Source::new(path, name, stat.bytes), stat })
}
