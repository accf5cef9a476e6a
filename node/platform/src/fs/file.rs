//! File operations for which the standard library has no portable form.

use std::fs::{File, Metadata, TryLockError};
use std::path::Path;
use std::time::Duration;
use std::{fs, io, thread};

use safelight_proto::vocabulary::Media;

use super::sys;
use crate::device::{Device, is_mount_point};
use crate::path::existing;

/// Pauses between tries at a file that another program holds, 2.5 s in all. A virus scanner is done by then.
const PAUSES_MS: [u64; 8] = [10, 20, 40, 80, 160, 320, 640, 1280];

const IN_THE_CLOUD: &str = "it is stored only in the cloud. Download it, or set it to stay on this computer, \
 then try again";
const UNREACHABLE: &str = "Windows cannot open a file or folder of such a name. Rename it, then try again";

/// Reads and writes at an offset. Where the file's cursor is afterwards differs between systems.
pub trait PositionedIo {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize>;
    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
}

impl PositionedIo for File {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        sys::read_at(self, buffer, offset)
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let len = buffer.len();
        let read = |done| sys::read_at(self, &mut buffer[done..], offset + done as u64);
        until_done(len, io::ErrorKind::UnexpectedEof, read)
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let write = |done| sys::write_at(self, &bytes[done..], offset + done as u64);
        until_done(bytes.len(), io::ErrorKind::WriteZero, write)
    }
}

/// Repeats a transfer, which is told how many bytes are done, until `len` are. One of no bytes is the error `stuck`.
pub(super) fn until_done(
    len: usize,
    stuck: io::ErrorKind,
    mut transfer: impl FnMut(usize) -> io::Result<usize>,
) -> io::Result<()> {
    let mut done = 0;
    while done < len {
        match transfer(done) {
            Ok(0) => return Err(stuck.into()),
            Ok(more) => done += more,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

/// Identity of a file or folder, the same under each of its names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct FileId((u64, u64));

impl FileId {
    pub fn of(file: &File) -> io::Result<Self> {
        sys::id_of(file).map(Self)
    }

    pub fn at(path: &Path) -> io::Result<Self> {
        sys::id_at(path).map(Self)
    }
}

/// Why the file at `path` must not be read, if so: that would download it, or give another file.
pub fn why_not_to_read(path: &Path, meta: &Metadata) -> Option<&'static str> {
    if is_placeholder(path, meta) || is_icloud_stub(path) {
        return Some(IN_THE_CLOUD);
    }
    (!sys::is_reachable(path)).then_some(UNREACHABLE)
}

/// Up to macOS 13, a small hidden file stands in for one that is in iCloud.
pub fn is_icloud_stub(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().as_encoded_bytes();
    name.strip_prefix(b".").is_some_and(|name| name.ends_with(b".icloud"))
}

/// Opens a file for reading. If it is a named pipe, this does not wait for a writer.
pub fn open_without_waiting(path: &Path) -> io::Result<File> {
    patiently(sys::is_held, || sys::open_without_waiting(path))
}

/// Opens a file so that its date and rights can be set.
pub fn open_to_change_metadata(path: &Path) -> io::Result<File> {
    sys::open_to_change_metadata(path)
}

/// Asks the system to read a file into its cache.
pub fn prefetch(path: &Path) -> io::Result<()> {
    sys::prefetch(path)
}

/// Creates a new file that only its owner can read.
pub fn create_private(path: &Path) -> io::Result<File> {
    sys::open_private(path, true)
}

/// The same for a file that has to outlive this computer. Windows would refuse its owner on the next one, so on a USB drive
/// it gets the access of its folder there.
pub fn create_private_to_carry(path: &Path) -> io::Result<File> {
    let device = || Device::of(existing(&std::path::absolute(path)?));
    let is_carried = cfg!(windows) && device().is_ok_and(|device| device.media == Some(Media::Usb));
    if is_carried { File::create_new(path) } else { create_private(path) }
}

/// Opens a file to read and write. If it has to be created, only its owner can read it.
pub fn open_private(path: &Path) -> io::Result<File> {
    sys::open_private(path, false)
}

/// Renames a file, and replaces one that has the name.
pub fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    patiently(sys::may_be_held, || fs::rename(&from, &to))
}

pub fn remove(path: impl AsRef<Path>) -> io::Result<()> {
    // Windows refuses a folder in the same words as a file that is held.
    patiently(|error| sys::may_be_held(error) && !path.as_ref().is_dir(), || fs::remove_file(&path))
}

/// Does `work`, again and again for a while as long as its file `is_held` by another program.
pub(super) fn patiently<T>(
    is_held: impl Fn(&io::Error) -> bool,
    mut work: impl FnMut() -> io::Result<T>,
) -> io::Result<T> {
    for pause in PAUSES_MS {
        match work() {
            Err(error) if is_held(&error) => thread::sleep(Duration::from_millis(pause)),
            done => return done,
        }
    }
    work()
}

/// Locks a file until it is closed. That keeps others from locking it, and from nothing else.
pub fn try_lock(file: &File) -> Result<(), TryLockError> {
    sys::try_lock(file, false)
}

/// Whether somebody has locked the file through another handle. Until this one is closed, nobody can.
pub fn is_locked(file: &File) -> io::Result<bool> {
    match sys::try_lock(file, true) {
        Ok(()) => Ok(false),
        Err(TryLockError::WouldBlock) => Ok(true),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// What to lock so that others see that a folder is in use.
pub fn lock_of_folder(folder: &Path) -> io::Result<File> {
    sys::lock_of_folder(folder)
}

/// Whether a cloud has taken the content of this file away, and left its name and date. Dropbox's placeholders have no length.
pub fn is_placeholder(path: &Path, meta: &Metadata) -> bool {
    sys::is_placeholder(meta) || (meta.len() == 0 && has_dropbox_mark(path))
}

/// Outside of Apple's File Provider, Dropbox marks an online-only file with an extended attribute alone. Linux prefixes `user.`.
fn has_dropbox_mark(path: &Path) -> bool {
    let (tags, _) = super::tags::read(path);
    tags.iter().any(|(name, _)| name.strip_prefix(b"user.").unwrap_or(name) == b"com.dropbox.placeholder")
}

/// Whether a folder, by a path without links, is the top of a mounted drive or share.
pub fn is_mount(folder: &Path) -> bool {
    let Ok(device) = sys::device_at(folder) else { return false };
    // Scans ask this of every folder, so the slower table of mounts is only read where the device changes.
    folder.parent().is_none_or(|parent| sys::device_at(parent).ok() != Some(device) && is_mount_point(folder))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_held_file_is_tried_again_for_a_while_and_no_other() {
        let tries = |kind: io::ErrorKind, failures: usize| {
            let mut tries = 0;
            let done = patiently(
                |error| error.kind() == io::ErrorKind::ResourceBusy,
                || {
                    tries += 1;
                    if tries > failures { Ok(()) } else { Err(kind.into()) }
                },
            );
            (done.is_ok(), tries)
        };
        assert_eq!(tries(io::ErrorKind::ResourceBusy, 3), (true, 4));
        assert_eq!(tries(io::ErrorKind::ResourceBusy, usize::MAX), (false, PAUSES_MS.len() + 1));
        assert_eq!(tries(io::ErrorKind::NotFound, 3), (false, 1));
    }

    #[cfg(windows)]
    #[test]
    fn a_file_that_a_scanner_holds_is_read_renamed_and_removed_when_it_lets_go() {
        use std::os::windows::fs::OpenOptionsExt;
        let folder = tempfile::tempdir().expect("a folder");
        let (one, other) = (folder.path().join("one"), folder.path().join("other"));
        fs::write(&one, "raw").expect("written");
        let hold = |path: &Path| {
            let held = File::options().read(true).share_mode(0).open(path).expect("nobody has it");
            assert!(File::open(path).is_err_and(|error| sys::is_held(&error)));
            thread::spawn(move || (thread::sleep(Duration::from_millis(200)), drop(held)));
        };
        hold(&one);
        drop(open_without_waiting(&one).expect("opened"));
        hold(&one);
        rename(&one, &other).expect("renamed");
        hold(&other);
        remove(&other).expect("removed");
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn an_empty_file_with_the_mark_of_dropbox_is_a_placeholder() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let why = || why_not_to_read(file.path(), &file.path().metadata().expect("there"));
        assert_eq!(why(), None);
        let mark = vec![(b"user.com.dropbox.placeholder".to_vec(), vec![1])];
        crate::fs::tags::write(file.as_file(), &mark, &Vec::new()).expect("marked");
        assert_eq!(why(), Some(IN_THE_CLOUD));
        fs::write(&file, "downloaded").expect("written");
        assert_eq!(why(), None);
    }

    #[test]
    fn what_is_only_in_a_cloud_or_would_open_another_file_is_not_read() {
        let meta = tempfile::tempfile().and_then(|file| file.metadata()).expect("a file");
        let why = |path: &str| why_not_to_read(Path::new(path), &meta);
        assert_eq!(why("Smith/.IMG_1.CR3.icloud"), Some(IN_THE_CLOUD));
        assert_eq!([why("Smith/IMG_1.CR3"), why("../notes.icloud"), why("./.icloud")], [None; 3]);
        for path in ["Smith/IMG_1.", "Inc./IMG_1.CR3", "Smith/NUL"] {
            assert_eq!(why(path), cfg!(windows).then_some(UNREACHABLE), "{path}");
        }
    }
}
