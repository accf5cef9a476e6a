//! A checkout's writes in a real folder. Each file gets its name only when it is durable and was read back.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use safelight_common::clutter::SET_ASIDE;
use safelight_common::{Content, Reporter, wall_millis};
use safelight_folders::disk::{Stat, Writer};
use safelight_folders::tree::{ancestors, last_name, parent};
use safelight_platform::device::keeps_change_times;
use safelight_platform::fs::dir::{Dir, rename_new};
use safelight_platform::fs::durable::sync_many;
use safelight_platform::fs::times::{modified_ns, set_modified};
use safelight_platform::fs::{file, rights, tags};
use safelight_platform::path::from_bytes;
use safelight_proto::journal::{FileItem, FolderItem, Tags};

use super::copier::hash_on_drive;
use super::drive::{Drive, as_path, folder_item, stat};
use super::staging::Staging;
use crate::listing::as_of::AsOf;
use crate::restore::files::system_time;
use crate::restore::tally::Tally;
use crate::sqlite;

/// Files this small on average are read back by several threads, as each mostly waits. Large ones would make a hard disk seek.
const SMALL_BYTES: u64 = 1 << 20;
const READERS: usize = 8;
/// More than the two seconds to which FAT rounds dates.
const SET_ASIDE_SHIFT: Duration = Duration::from_secs(4);

pub const CHANGED: &str = "it has changed since it was backed up";

pub struct FolderWriter<'a> {
    drive: &'a Drive,
    /// None where nothing is written, so that a full drive can be freed.
    staging: Option<&'a Staging>,
    reporter: &'a Reporter,
    /// Of the folder: whoever may work in it may work with what comes into it.
    mode: u32,
    aside: PathBuf,
    prepared: HashMap<Vec<u8>, io::Result<PathBuf>>,
    /// The folders whose names have changed.
    changed: BTreeSet<PathBuf>,
    untagged: Vec<Vec<u8>>,
}

impl<'a> FolderWriter<'a> {
    pub fn new(drive: &'a Drive, staging: Option<&'a Staging>, reporter: &'a Reporter) -> io::Result<Self> {
        let aside = drive.top.join(SET_ASIDE).join(AsOf(wall_millis()).to_string().replace(':', "."));
        let (prepared, changed, untagged) = Default::default();
        Ok(Self {
            drive,
            staging,
            reporter,
            mode: rights::mode(&drive.top.metadata()?),
            aside,
            prepared,
            changed,
            untagged,
        })
    }

    /// Makes all names durable. Gives the paths whose tags the drive did not take.
    pub fn finish(self) -> io::Result<Vec<Vec<u8>>> {
        sync_many(&self.drive.top, self.changed).map(|()| self.untagged)
    }

    /// The whole path of something that is about to change.
    fn at(&mut self, path: &[u8]) -> io::Result<PathBuf> {
        if ancestors(path).any(|folder| self.drive.at(folder).is_symlink()) {
            return Err(io::Error::other("one of its folders is a link, and links are not followed"));
        }
        self.changed.insert(self.drive.at(parent(path)));
        Ok(self.drive.at(path))
    }

    fn staged(&self, file: &FileItem) -> io::Result<PathBuf> {
        Ok(self.staging.ok_or(io::ErrorKind::NotFound)?.path(file.hash))
    }

    fn tag(&mut self, path: &[u8], at: &Path, wanted: &Tags) {
        let (present, _) = tags::read(at);
        if present != *wanted && File::open(at).and_then(|open| tags::write(&open, wanted, &present)).is_err()
        {
            self.untagged.push(path.to_vec());
        }
    }

    /// Gives the file `at` some place the date, rights and tags that it is to have at `path`.
    fn dress(&mut self, path: &[u8], at: &Path, like: &FileItem) -> io::Result<()> {
        let open = file::open_to_change_metadata(at)?;
        self.tag(path, at, &like.tags);
        rights::give(&open, like.rights.or(Some(self.mode & 0o666)));
        // A card's file without a date has neither that nor rights.
        let time = system_time(like.modified_ns).filter(|_| like.modified_ns != 0 || like.rights.is_some());
        if let Some(Err(error)) = time.map(|time| set_modified(&open, time)) {
            tracing::debug!(%error, "the time of a working copy was not set");
        }
        Ok(())
    }

    /// Reads the copies back from their drive. One that is not what it should be becomes an error.
    fn read_back(&self, files: &[(&[u8], &FileItem)], copies: &mut [io::Result<PathBuf>]) {
        let bytes: u64 = files.iter().map(|(_, file)| file.bytes).sum();
        let tally = &Tally::new(self.reporter.clone(), "checking the working copy");
        tally.expect(files.len() as u64, bytes);
        let each = files.len().div_ceil(if bytes < SMALL_BYTES * files.len() as u64 { READERS } else { 1 });
        std::thread::scope(|threads| {
            for (files, copies) in files.chunks(each).zip(copies.chunks_mut(each)) {
                threads.spawn(move || {
                    for ((_, file), copy) in files.iter().zip(copies) {
                        if let Ok(Err(error)) = copy.as_ref().map(|path| self.check(path, file)) {
                            *copy = Err(error);
                        }
                        tally.written(file.bytes);
                        tally.file();
                    }
                });
            }
        });
    }

    fn check(&self, path: &Path, file: &FileItem) -> io::Result<()> {
        self.go_on()?;
        let is_verified =
            |staging: &Staging| path == staging.path(file.hash) && staging.verified.lock().remove(&file.hash);
        if self.staging.is_some_and(is_verified) || hash_on_drive(path)? == file.hash {
            Ok(())
        } else {
            Err(io::Error::other(
                "it reads back differently than it was written, so that drive may be failing",
            ))
        }
    }

    fn go_on(&self) -> io::Result<()> {
        if self.reporter.is_cancelled() { Err(io::ErrorKind::Interrupted.into()) } else { Ok(()) }
    }
}

fn shift_date(path: &Path) -> io::Result<()> {
    let open = file::open_to_change_metadata(path)?;
    set_modified(&open, open.metadata()?.modified()? + SET_ASIDE_SHIFT)
}

impl Writer for FolderWriter<'_> {
    fn verify(&mut self, path: &[u8], file: &FileItem, seen: Stat) -> io::Result<()> {
        self.go_on()?;
        let path = self.drive.at(path);
        sqlite::check_closed(&path)?;
        // Removing another hard link of it moves its time of change.
        let before = stat(&path)?;
        let is_same = Stat { changed_ns: seen.changed_ns, ..before } == seen
            && Content::read(&path)?.hash == file.hash
            && stat(&path)? == before;
        if is_same { Ok(()) } else { Err(io::Error::new(io::ErrorKind::InvalidData, CHANGED)) }
    }

    fn remove(&mut self, path: &[u8]) -> io::Result<()> {
        file::remove(self.at(path)?)
    }

    fn recycle(&mut self, path: &[u8], file: &FileItem) -> io::Result<()> {
        if let Some(staging) = self.staging {
            staging.verified.lock().remove(&file.hash);
        }
        file::rename(self.at(path)?, self.staged(file)?)
    }

    fn set_aside(&mut self, path: &[u8]) -> io::Result<()> {
        let (from, to) = (self.at(path)?, self.aside.join(as_path(path)));
        let logs = if stat(&from)?.has_log { sqlite::logs(&from) } else { Vec::new() };
        fs::create_dir_all(to.parent().unwrap_or(&to))?;
        self.changed.extend(
            to.ancestors().skip(1).take_while(|above| above.starts_with(&self.drive.top)).map(Path::to_owned),
        );
        let mut endings = [""].into_iter().chain(logs.into_iter().map(|(ending, _)| ending));
        endings.try_for_each(|ending| {
            rename_new(&sqlite::beside(&from, ending), &sqlite::beside(&to, ending))
        })?;
        // Its replacement may have the same length and date. Without a time of change, no scan would notice if it were moved back.
        if !to.is_symlink()
            && !keeps_change_times(&to).unwrap_or(false)
            && let Err(error) = shift_date(&to)
        {
            tracing::warn!(%error, "the date of a file that was set aside was not changed");
        }
        Ok(())
    }

    fn remove_folder(&mut self, path: &[u8]) -> io::Result<()> {
        fs::remove_dir(self.at(path)?)
    }

    fn remove_link(&mut self, path: &[u8]) -> io::Result<()> {
        let path = self.at(path)?;
        fs::read_link(&path).and_then(|_| file::remove(&path))
    }

    fn make_folder(&mut self, path: &[u8], like: Option<&FolderItem>) -> io::Result<FolderItem> {
        let folder = self.at(&[path, b"/file"].concat()).and_then(|_| self.at(path))?;
        let is_new = !folder.is_dir();
        if is_new {
            fs::create_dir(&folder)?;
        }
        // Whoever restores it can go on working in it. Not every drive has modes.
        let mode = like.map(|like| like.mode | 0o700).or(is_new.then_some(self.mode & 0o2777));
        if let Some(Err(error)) = mode.map(|mode| rights::set_mode(&folder, mode)) {
            tracing::debug!(%error, "the rights of a working folder were not set");
        }
        like.into_iter().for_each(|like| self.tag(path, &folder, &like.tags));
        Ok(folder_item(&folder, &folder.metadata()?))
    }

    fn make_link(&mut self, path: &[u8], target: &[u8]) -> io::Result<()> {
        self.at(path)?;
        let made = Dir::open(&self.drive.at(parent(path)))?.create_link(from_bytes(last_name(path)), target);
        made.map_err(|error| {
            io::Error::other(format!("this symbolic link cannot be made here ({})", error.kind()))
        })
    }

    fn prepare(&mut self, files: &[(&[u8], &FileItem)]) {
        if files.is_empty() {
            return;
        }
        let mut met = HashSet::new();
        let copy = |(number, (path, file)): (usize, &(&[u8], &FileItem))| {
            let mut copy = self.staged(file)?;
            if !met.insert(file.hash) {
                copy.set_extension(number.to_string());
                fs::copy(self.staged(file)?, &copy)?;
            }
            self.dress(path, &copy, file).map(|()| copy)
        };
        let mut copies: Vec<_> = files.iter().enumerate().map(copy).collect();
        match sync_many(&self.drive.top, copies.iter().flatten().cloned()) {
            Ok(()) => {
                let has_verified = self.staging.is_some_and(|staging| !staging.verified.lock().is_empty());
                self.read_back(files, &mut copies);
                // A drive that has damaged one copy may have damaged others since they were verified. Now all are read.
                if has_verified && copies.iter().any(Result::is_err) {
                    self.read_back(files, &mut copies);
                }
            }
            Err(error) => copies.fill_with(|| Err(io::Error::new(error.kind(), error.to_string()))),
        }
        self.prepared = files.iter().map(|(path, _)| path.to_vec()).zip(copies).collect();
    }

    fn put(&mut self, path: &[u8], replaces: bool) -> io::Result<Stat> {
        let (copy, to) = (self.prepared.remove(path).ok_or(io::ErrorKind::NotFound)??, self.at(path)?);
        if !sqlite::logs(&to).is_empty() && sqlite::is_database(&copy) {
            return Err(io::Error::other(
                "a log file from another version of this catalog is next to it. Close its program",
            ));
        }
        // A save right after the rename has another date, and so does not pass for this file.
        let modified_ns = modified_ns(&copy.metadata()?);
        if replaces {
            file::rename(&copy, &to)?
        } else {
            rename_new(&copy, &to)?
        }
        Ok(Stat { modified_ns, ..stat(&to)? })
    }

    fn touch(&mut self, path: &[u8], like: &FileItem) -> io::Result<Stat> {
        let at = self.at(path)?;
        self.dress(path, &at, like).and_then(|()| stat(&at))
    }
}
