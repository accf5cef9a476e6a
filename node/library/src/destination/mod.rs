//! Files written back below a target folder: never outside it, never over a file that is already there.
//!
//! No link below the target is followed ([`folders`]), so that one planted there, before or during the restore, leads
//! nowhere. A file is written under a temporary name, checked against its hash, fsynced, given its time, and only then
//! renamed to a name that nobody has.
//!
//! Until it is whole it belongs to its owner alone. Then it has the rights back that it had when it was taken in.

mod contents;
mod folders;
pub mod names;
mod twins;

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::{Check, Wanted};
use safelight_core::files::{is_photo, split};
use safelight_platform::device::has_windows_names;
use safelight_platform::fs::dir::{Dir, is_bad_name};
use safelight_platform::fs::file::try_lock;
use safelight_platform::fs::times::set_modified;
use safelight_platform::fs::{direct, durable, rights};

use self::contents::Contents;
use self::folders::{Folder, Folders};
use self::names::{SafePath, beside, tame_name};
use self::twins::Twins;

/// From this length on, the page cache costs more processor time than a thread and its buffers.
const DIRECT_BYTES: u64 = 2 << 20;
/// Names tried beside files that are in the way before giving up.
const MAX_ATTEMPTS: u32 = 10_000;
/// How the temporary names of files on their way back begin and end.
const PART_START: &str = ".safelight-";
const PART_END: &str = ".part";

/// Why a file was not written back.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The target's disk is full.
    #[error("the disk of the target folder is full (writing {0:?})")]
    Full(PathBuf),
    /// The bytes that came are not the file's.
    #[error("the restored data for {path:?} does not match the backup: {why}")]
    NotTheFile {
        /// Path below the target.
        path: PathBuf,
        /// Length or hash.
        why: &'static str,
    },
    /// Every name beside it is taken.
    #[error("{0:?} and {MAX_ATTEMPTS} alternative names are already used by other files")]
    NoName(PathBuf),
    /// The file system refused.
    #[error("{path:?}: {source}")]
    Io {
        /// Path below the target.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
}

impl RestoreError {
    fn io(path: &Path, source: io::Error) -> Self {
        match source.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Self::Full(path.to_owned()),
            _ => Self::Io { path: path.to_owned(), source },
        }
    }
}

/// Where a file ended up, relative to the target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Restored {
    /// Written under its own name.
    Written(PathBuf),
    /// Written, under another name than asked for: the name was unsafe, or another file has it.
    Renamed(PathBuf),
    /// An equal file was there already and stays.
    Kept(PathBuf),
}

/// A file's position in the target folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Place {
    /// It stands there already.
    There(Restored),
    /// It gets its own name, with 0, or one beside it.
    Beside(u32),
}

/// What has a name.
enum Standing {
    Free,
    /// The very file, at this path.
    Same(PathBuf),
    Other,
}

/// A folder that files are restored into. Many files can be under way at once.
#[derive(Debug)]
pub struct RestoreTarget {
    pub dir: PathBuf,
    folders: Folders,
    windows: bool,
    contents: Arc<Contents>,
    twins: Twins,
}

impl RestoreTarget {
    /// Opens the folder, creating it if it is not there.
    pub fn new(dir: &Path) -> Result<Self, RestoreError> {
        let fail = |error: io::Error| RestoreError::io(dir, error);
        let folders = Folders::new(dir).map_err(fail)?;
        let windows = has_windows_names(dir).map_err(fail)?;
        Ok(Self { dir: dir.to_owned(), folders, windows, contents: Arc::default(), twins: Twins::default() })
    }

    /// Where files that belong together find their places, each with its path. A photo that stands there already keeps the
    /// others beside it; where another photo or edit is in the way of one, all of them go on to the next name.
    pub fn places(&self, files: &[(&[u8], &Wanted)]) -> Vec<Place> {
        let mut places: Vec<Option<Place>> = files.iter().map(|_| None).collect();
        for attempt in 0..MAX_ATTEMPTS {
            let open: Vec<usize> = (0..files.len()).filter(|at| places[*at].is_none()).collect();
            let look = |at: &usize| match self.standing(files[*at].0, attempt, files[*at].1) {
                Standing::Free if self.twins.is_taken(files[*at].0, attempt, &self.folders) => {
                    (*at, Standing::Other)
                }
                standing => (*at, standing),
            };
            let standing: Vec<(usize, Standing)> = open.iter().map(look).collect();
            let there = |(at, standing): &(usize, Standing)| {
                matches!(standing, Standing::Same(_)) && is_photo(split(files[*at].0).1)
            };
            let in_the_way = standing.iter().any(|(_, standing)| matches!(standing, Standing::Other));
            if in_the_way && !standing.iter().any(there) {
                continue;
            }
            for (at, standing) in standing {
                places[at] = match standing {
                    Standing::Free => {
                        self.twins.promise(files[at].0, attempt);
                        Some(Place::Beside(attempt))
                    }
                    Standing::Same(path) => Some(Place::There(Restored::Kept(path))),
                    Standing::Other => None,
                };
            }
            if !in_the_way {
                break;
            }
        }
        // With every name taken the writing says so.
        places.into_iter().map(|place| place.unwrap_or(Place::Beside(0))).collect()
    }

    /// What has the name of a file, or the `attempt`-th beside it.
    fn standing(&self, path: &[u8], attempt: u32, wanted: &Wanted) -> Standing {
        let safe = SafePath::new(path, self.windows);
        let Ok(folder) = self.folders.find(&safe.folders) else { return Standing::Free };
        let name = beside(&safe.name, attempt);
        match equal(&self.contents, &folder.handle, &name, wanted) {
            Some(true) => Standing::Same(folder.path.join(name)),
            Some(false) => Standing::Other,
            None => Standing::Free,
        }
    }

    /// Starts a file. `path` is any bytes with `/` between names, as a catalog has them; the names before the `first`
    /// beside it are passed over.
    pub fn create(&self, path: &[u8], first: u32, wanted: Wanted) -> Result<RestoreFile, RestoreError> {
        let safe = SafePath::new(path, self.windows);
        let folder = self.folders.make(&safe.folders, wanted.rights)?;
        let moved = safe.changed || folder.path != safe.folders.iter().collect::<PathBuf>();
        let temporary = OsString::from(format!("{PART_START}{}{PART_END}", random_name()));
        let file = folder.handle.create_file(&temporary).map_err(|e| RestoreError::io(&safe.to_path(), e))?;
        // For others to see that it is being written; where there are no locks, it is never swept away either.
        let _ = try_lock(&file);
        let direct = || direct::Writer::new(file.try_clone()?, Arc::new(|| true)).map(Box::new);
        let direct = (wanted.len >= DIRECT_BYTES)
            .then(direct)
            .transpose()
            .map_err(|e| RestoreError::io(&safe.to_path(), e))?;
        Ok(RestoreFile {
            direct,
            file,
            check: Check::new(wanted),
            name: safe.name,
            first,
            temporary: Temporary { folder, name: temporary },
            moved,
            wanted,
            contents: Arc::clone(&self.contents),
        })
    }

    /// Makes a folder with this mode. One that is there keeps its own.
    pub fn make_folder(&self, path: &[u8], mode: u32) -> Result<(), RestoreError> {
        self.folders.make_with_mode(&SafePath::new(&[path, b"/file"].concat(), self.windows).folders, mode)
    }

    /// Makes a symbolic link. Nothing here ever follows one.
    pub fn make_link(&self, path: &[u8], target: &[u8]) -> Result<(), RestoreError> {
        let safe = SafePath::new(path, self.windows);
        self.folders
            .make(&safe.folders, None)?
            .handle
            .create_link(&safe.name, target)
            .map_err(|error| RestoreError::io(&safe.to_path(), error))
    }

    /// Opens a file or folder that is there.
    pub fn open(&self, path: &[u8]) -> Option<File> {
        let safe = SafePath::new(path, self.windows);
        self.folders.find(&safe.folders).ok()?.handle.open_to_read(&safe.name).ok()
    }

    /// Makes all names durable; call it once, when the last file is finished.
    pub fn finish(&self) -> io::Result<()> {
        self.folders.sync()
    }
}

/// A file on its way back. Dropped before [`RestoreFile::finish`], it leaves nothing behind.
#[derive(Debug)]
pub struct RestoreFile {
    /// Writes a large file past the page cache.
    direct: Option<Box<direct::Writer>>,
    file: File,
    check: Check,
    name: OsString,
    /// Names beside it that are passed over.
    first: u32,
    temporary: Temporary,
    moved: bool,
    wanted: Wanted,
    contents: Arc<Contents>,
}

impl RestoreFile {
    /// Adds the next bytes. More than the file has is refused.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), RestoreError> {
        self.check.take(bytes).map_err(|why| self.not_the_file(why))?;
        let written = match &mut self.direct {
            Some(direct) => direct.write_all(bytes),
            None => self.file.write_all(bytes),
        };
        written.map_err(|e| RestoreError::io(&self.path(), e))
    }

    /// Checks length and hash, makes the bytes durable and gives the file its name.
    pub fn finish(mut self) -> Result<Restored, RestoreError> {
        self.check.finish().map_err(|why| self.not_the_file(why))?;
        self.direct
            .take()
            .map_or(Ok(()), |mut direct| direct.finish())
            .map_err(|e| RestoreError::io(&self.path(), e))?;
        if let Some(time) = self.wanted.modified {
            // A time the file system cannot hold is not worth a photograph.
            if let Err(error) = set_modified(&self.file, time) {
                tracing::debug!(%error, "the time of a restored file was not set");
            }
        }
        durable::sync(&self.file).map_err(|e| RestoreError::io(&self.path(), e))?;
        self.name_it()
    }

    fn name_it(self) -> Result<Restored, RestoreError> {
        let Folder { handle, path, .. } = &self.temporary.folder;
        let (mut base, mut moved) = (self.name.clone(), self.moved);
        let mut attempt = self.first;
        while attempt < MAX_ATTEMPTS {
            let name = beside(&base, attempt);
            match handle.rename_new(&self.temporary.name, &name) {
                Ok(()) => {
                    // Not before: what a killed restore leaves under a temporary name has to be open to the sweep.
                    rights::give(&self.file, self.wanted.rights);
                    if attempt > 0 {
                        self.contents.note(&self.file, self.wanted.hash);
                    }
                    let path = path.join(name);
                    let as_asked = attempt == 0 && !moved;
                    return Ok(if as_asked { Restored::Written(path) } else { Restored::Renamed(path) });
                }
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                    if equal(&self.contents, handle, &name, &self.wanted) == Some(true) {
                        return Ok(Restored::Kept(path.join(name)));
                    }
                    attempt += 1;
                }
                // The file system refuses this name: try the one that every file system takes.
                Err(error) if is_bad_name(&error) && tame_name(&base) != base => {
                    base = tame_name(&base);
                    moved = true;
                }
                Err(error) => return Err(RestoreError::io(&self.path(), error)),
            }
        }
        Err(RestoreError::NoName(self.path()))
    }

    fn path(&self) -> PathBuf {
        self.temporary.folder.path.join(&self.name)
    }

    fn not_the_file(&self, why: &'static str) -> RestoreError {
        RestoreError::NotTheFile { path: self.path(), why }
    }
}

/// A temporary name, removed on drop. After the rename there is nothing of that name left to remove.
#[derive(Debug)]
struct Temporary {
    folder: Folder,
    name: OsString,
}

impl Drop for Temporary {
    fn drop(&mut self) {
        let _ = self.folder.handle.remove_file(&self.name);
    }
}

/// Whether the file of that name has the wanted content; `None` where there is no such name.
fn equal(contents: &Contents, folder: &Dir, name: &OsStr, wanted: &Wanted) -> Option<bool> {
    let mut file = match folder.open_to_read(name) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return None,
        Err(_) => return Some(false),
    };
    let same_size = file.metadata().is_ok_and(|meta| meta.is_file() && meta.len() == wanted.len);
    Some(same_size && contents.hash(&mut file).is_ok_and(|hash| hash == wanted.hash))
}

pub(crate) fn random_name() -> String {
    let mut bytes = [0; 8];
    // Uniqueness is enforced by `O_EXCL`; without randomness a collision is an error, not a loss.
    if getrandom::fill(&mut bytes).is_err() {
        bytes = (std::process::id() as u64).to_le_bytes();
    }
    data_encoding::HEXLOWER.encode(&bytes)
}

#[cfg(test)]
mod tests {
    use std::fs;
    #[cfg(target_os = "linux")]
    use std::os::unix::ffi::OsStrExt;
    #[cfg(target_os = "linux")]
    use std::os::unix::fs::{PermissionsExt, symlink};
    #[cfg(target_os = "linux")]
    use std::time::{Duration, SystemTime};

    use safelight_proto::id::Hash;
    use walkdir::WalkDir;

    use super::*;

    fn wanted(content: &[u8]) -> Wanted {
        Wanted { len: content.len() as u64, hash: Hash::of(content), modified: None, rights: None }
    }

    fn put(target: &RestoreTarget, path: &[u8], content: &[u8]) -> Result<Restored, RestoreError> {
        let mut file = target.create(path, 0, wanted(content))?;
        for chunk in content.chunks(7) {
            file.write(chunk)?;
        }
        file.finish()
    }

    fn files(dir: &Path) -> Vec<PathBuf> {
        WalkDir::new(dir)
            .sort_by_file_name()
            .into_iter()
            .flatten()
            .filter(|e| !e.file_type().is_dir())
            .map(|e| e.path().strip_prefix(dir).unwrap().to_owned())
            .collect()
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn content_time_and_names_come_back() {
        let dir = tempfile::tempdir().unwrap();
        let target = RestoreTarget::new(&dir.path().join("new/folder")).unwrap();
        let time = SystemTime::UNIX_EPOCH + Duration::new(1_400_000_000, 5000);
        let mut file =
            target.create(b"DCIM/caf\xe9.jpg", 0, Wanted { modified: Some(time), ..wanted(b"raw") }).unwrap();
        file.write(b"raw").unwrap();
        let Restored::Written(path) = file.finish().unwrap() else { panic!("renamed without need") };
        assert_eq!(path.as_os_str().as_bytes(), b"DCIM/caf\xe9.jpg");
        let there = dir.path().join("new/folder").join(path);
        assert_eq!(fs::read(&there).unwrap(), b"raw");
        assert_eq!(fs::metadata(&there).unwrap().modified().unwrap(), time);
        target.finish().unwrap();
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn what_comes_back_is_for_those_who_could_read_it() {
        let dir = tempfile::tempdir().unwrap();
        let to = dir.path().join("to");
        let target = RestoreTarget::new(&to).unwrap();
        let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o7777;
        // A folder that was there keeps the rights it has.
        let mine = to.join("mine");
        fs::create_dir(&mine).unwrap();
        fs::set_permissions(&mine, fs::Permissions::from_mode(0o700)).unwrap();
        for (name, rights, file_mode, folder_mode) in [
            ("a/card", None, 0o600, 0o700),
            ("a/private", Some(0o600), 0o600, 0o700),
            ("a/locked", Some(0o440), 0o440, 0o750),
            ("a/open", Some(0o644), 0o644, 0o755),
            ("a/private again", Some(0o600), 0o600, 0o755),
            ("mine/open", Some(0o644), 0o644, 0o700),
        ] {
            let mut file = target.create(name.as_bytes(), 0, Wanted { rights, ..wanted(b"raw") }).unwrap();
            file.write(b"raw").unwrap();
            let path = to.join(name);
            let folder = path.parent().unwrap();
            let is_part = |path: &PathBuf| path.extension().is_some_and(|ending| ending == "part");
            let part = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).find(is_part);
            assert_eq!(mode(&part.unwrap()), 0o600, "{name} is not whole yet");
            file.finish().unwrap();
            assert_eq!((mode(&path), mode(folder)), (file_mode, folder_mode), "{name}");
        }
        assert_eq!(mode(&to), 0o755);
    }

    #[test]
    fn what_a_killed_restore_left_is_swept_away_and_what_is_being_written_stays() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("a")).unwrap();
        fs::write(dir.path().join("a/.safelight-0123456789abcdef.part"), "half").unwrap();
        fs::write(dir.path().join("a/.safelight-mine.part"), "a person's own").unwrap();
        let mut under_way =
            RestoreTarget::new(dir.path()).unwrap().create(b"a/one", 0, wanted(b"one")).unwrap();
        let again = RestoreTarget::new(dir.path()).unwrap();
        assert_eq!(again.places(&[(b"a/two", &wanted(b"two"))]), [Place::Beside(0)]);
        put(&again, b"a/two", b"two").unwrap();
        under_way.write(b"one").unwrap();
        under_way.finish().unwrap();
        assert_eq!(files(dir.path()), ["a/.safelight-mine.part", "a/one", "a/two"].map(PathBuf::from));
    }

    #[test]
    fn an_equal_file_is_kept_and_a_different_one_never_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("a.NEF"), "edited").unwrap();
        fs::write(dir.path().join("same.NEF"), "same").unwrap();
        let target = RestoreTarget::new(dir.path()).unwrap();
        assert_eq!(put(&target, b"same.NEF", b"same").unwrap(), Restored::Kept("same.NEF".into()));
        assert_eq!(put(&target, b"a.NEF", b"first").unwrap(), Restored::Renamed("a (restored).NEF".into()));
        assert_eq!(
            put(&target, b"a.NEF", b"second").unwrap(),
            Restored::Renamed("a (restored 2).NEF".into())
        );
        // A second restore finds its own files and adds none.
        assert_eq!(put(&target, b"a.NEF", b"first").unwrap(), Restored::Kept("a (restored).NEF".into()));
        let place = |content: &[u8]| target.places(&[(b"a.NEF", &wanted(content))]).remove(0);
        assert_eq!(place(b"second"), Place::There(Restored::Kept("a (restored 2).NEF".into())));
        assert_eq!(place(b"third"), Place::Beside(3));
        assert_eq!(fs::read(dir.path().join("a.NEF")).unwrap(), b"edited");
        assert_eq!(files(dir.path()).len(), 4);
    }

    #[test]
    fn a_photo_and_its_edit_stay_together_whatever_is_in_the_way() {
        let dir = tempfile::tempdir().unwrap();
        let target = RestoreTarget::new(dir.path()).unwrap();
        let (raw, edit) = (wanted(b"raw"), wanted(b"edit"));
        let places = || target.places(&[(b"1.CR3", &raw), (b"1.CR3.xmp", &edit)]);
        let there = |name: &str| Place::There(Restored::Kept(name.into()));
        assert_eq!(places(), [Place::Beside(0), Place::Beside(0)]);
        // Another photo's edit, and then another photo: both go beside it.
        fs::write(dir.path().join("1.CR3.xmp"), "another's").unwrap();
        assert_eq!(places(), [Place::Beside(1), Place::Beside(1)]);
        fs::remove_file(dir.path().join("1.CR3.xmp")).unwrap();
        fs::write(dir.path().join("1.CR3"), "another").unwrap();
        assert_eq!(places(), [Place::Beside(1), Place::Beside(1)]);
        assert_eq!(beside(OsStr::new("1.CR3.xmp"), 1), "1 (restored).CR3.xmp");
        // The photo is there, with an edit that is newer: it is not written a second time.
        fs::write(dir.path().join("1.CR3"), "raw").unwrap();
        fs::write(dir.path().join("1.CR3.xmp"), "newer").unwrap();
        assert_eq!(places(), [there("1.CR3"), Place::Beside(1)]);
    }

    #[test]
    fn wrong_bytes_leave_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let target = RestoreTarget::new(dir.path()).unwrap();
        let bad = |content: &[u8]| {
            let mut file = target.create(b"x.jpg", 0, wanted(b"right")).unwrap();
            file.write(content).and_then(|()| file.finish())
        };
        for content in [&b"wrong"[..], b"righ", b"right!", b""] {
            assert!(matches!(bad(content), Err(RestoreError::NotTheFile { .. })));
        }
        assert_eq!(files(dir.path()), Vec::<PathBuf>::new());
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn links_in_the_target_lead_nowhere() {
        let dir = tempfile::tempdir().unwrap();
        let (inside, outside) = (dir.path().join("in"), dir.path().join("out"));
        fs::create_dir_all(&inside).unwrap();
        fs::create_dir_all(&outside).unwrap();
        symlink(&outside, inside.join("DCIM")).unwrap();
        symlink(outside.join("planted"), inside.join("a.jpg")).unwrap();
        fs::write(inside.join("file"), "in the way").unwrap();
        let target = RestoreTarget::new(&inside).unwrap();
        assert_eq!(
            put(&target, b"DCIM/b.jpg", b"b").unwrap(),
            Restored::Renamed("DCIM (restored)/b.jpg".into())
        );
        assert_eq!(put(&target, b"a.jpg", b"a").unwrap(), Restored::Renamed("a (restored).jpg".into()));
        assert_eq!(
            put(&target, b"file/c.jpg", b"c").unwrap(),
            Restored::Renamed("file (restored)/c.jpg".into())
        );
        // A link swapped in while the folder is in use changes nothing: the handle is held.
        assert_eq!(put(&target, b"sub/1.jpg", b"1").unwrap(), Restored::Written("sub/1.jpg".into()));
        fs::rename(inside.join("sub"), inside.join("moved")).unwrap();
        symlink(&outside, inside.join("sub")).unwrap();
        put(&target, b"sub/2.jpg", b"2").unwrap();
        assert!(inside.join("moved/2.jpg").exists());
        assert_eq!(files(&outside), Vec::<PathBuf>::new());
    }

    #[test]
    fn hostile_names_stay_inside_and_none_is_lost() {
        let dir = tempfile::tempdir().unwrap();
        let inside = dir.path().join("deep/in");
        let target = RestoreTarget::new(&inside).unwrap();
        let mut names: Vec<Vec<u8>> = HOSTILE.iter().map(|n| n.as_bytes().to_vec()).collect();
        names.push(b"\xff\xfe/\x80.jpg".to_vec());
        names.push(vec![b'/'; 5000]);
        names.push(vec![b'x'; 70_000]);
        names.push("é".repeat(300).into_bytes());
        names.push(b"../".repeat(400));
        names.push([b"d/".repeat(300).as_slice(), b"f"].concat());
        names.push([vec![b'n'; 300], b"/".to_vec(), vec![b'm'; 300], b".NEF".to_vec()].concat());
        assert!(names.len() >= 50, "{}", names.len());
        for (number, name) in names.iter().enumerate() {
            let content = format!("content {number}");
            put(&target, name, content.as_bytes()).unwrap_or_else(|e| panic!("{name:?}: {e}"));
        }
        target.finish().unwrap();
        let all = files(dir.path());
        assert!(all.iter().all(|path| path.starts_with("deep/in")), "{all:?}");
        let mut contents: Vec<String> =
            all.iter().map(|path| fs::read_to_string(dir.path().join(path)).unwrap()).collect();
        let mut want: Vec<String> = (0..names.len()).map(|n| format!("content {n}")).collect();
        contents.sort();
        want.sort();
        assert_eq!(contents, want);
        assert!(!Path::new("/safelight-hostile").exists());
    }

    const HOSTILE: [&str; 53] = [
        "../escape",
        "../../escape",
        "../../../../../../../../tmp/safelight-hostile",
        "/safelight-hostile",
        "//safelight-hostile",
        "///",
        "/",
        "",
        ".",
        "..",
        "./x",
        "a/../../b",
        "a/..",
        "a/.",
        "a//b",
        "a/",
        "/.",
        "/..",
        "..\\..\\escape",
        "C:\\Windows\\x",
        "C:",
        "\\\\server\\share",
        "~/x",
        "~root",
        "$HOME/x",
        "`id`",
        "%2e%2e/x",
        "..%2fx",
        "\u{2025}/x",
        "\u{ff0e}\u{ff0e}/x",
        "a\0b",
        "\0",
        "../\0",
        "CON",
        "con.txt",
        "NUL",
        "aux.jpg",
        "COM1",
        "LPT9.NEF",
        "trailing.",
        "trailing ",
        "a:stream",
        "new\nline",
        "tab\tname",
        "\u{7}bell",
        "\u{202e}gpj.exe",
        "IMG.JPG",
        "img.jpg",
        "caf\u{e9}",
        "cafe\u{301}",
        "-rf",
        ".safelight-0.part",
        "...",
    ];
}
