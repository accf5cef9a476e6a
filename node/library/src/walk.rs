//! The files under an ingested path, sorted, each with the name it is kept under.

use std::collections::BTreeSet;
use std::fs::Metadata;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use safelight_common::clutter::{bin, litter};
use safelight_common::notice::public;
use safelight_common::{Notice, notice};
pub use safelight_folders::exclude::SYSTEM;
use safelight_platform::fs::access::explain_unreadable;
use safelight_platform::fs::file::why_not_to_read;
use safelight_store::home::Home;
use safelight_store::keys::place;
use walkdir::{DirEntry, WalkDir};

/// The folders of a volume that have too many files to be searched for photos.
pub(crate) const LARGE_VOLUME_FOLDERS: [&str; 2] = ["shards", "store"];

/// Deepest folder that is entered; deeper ones are listed as failed.
pub(crate) const MAX_DEPTH: usize = 200;

static NOTHING: BTreeSet<PathBuf> = BTreeSet::new();

/// One thing found under an ingested path.
#[derive(Debug)]
pub struct Entry {
    /// Which of the ingested paths it lies under, or is: their places in the order given, from 0.
    pub root: usize,
    /// It is that very path, not something inside.
    pub is_root: bool,
    /// Where it lies, to be opened.
    pub path: PathBuf,
    /// Its name in the shoot: relative to the ingested path, or the file name where that path is one file.
    /// Bytes as the file system has them; not always UTF-8.
    pub name: PathBuf,
    pub kind: Kind,
}

/// The kind of entry that a walk found.
#[derive(Debug)]
pub enum Kind {
    /// A file to take in.
    File {
        /// Bytes, as of now.
        len: u64,
    },
    /// Left out on purpose.
    Skipped(Skip),
    /// Could not be looked at; it counts as a failed file.
    Failed(Notice),
}

/// Why something was left out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Skip {
    /// Following it could leave the path or go round in circles.
    #[error("a symbolic link; links are not followed")]
    Link,
    /// A pipe, socket or device.
    #[error("not a regular file")]
    Special,
    /// Safelight's own shards.
    #[error("it is a Safelight backup drive, not a card")]
    Volume,
    /// Database, keys and lists of a Safelight node. Other files in the same folder are not left out.
    #[error("Safelight's own data, not photos")]
    Home,
    /// What systems put on every card, by its name, with the number of its files.
    #[error("{0} belongs to the system")]
    Litter(&'static str, u64),
}

impl Skip {
    /// The rule, as a tally prints it.
    pub fn rule(self) -> &'static str {
        match self {
            Self::Link | Self::Special => "that hold no data, such as pipes",
            Self::Volume | Self::Home => "with Safelight's own data",
            Self::Litter(..) => SYSTEM,
        }
    }

    /// The files that it stands for in a tally.
    pub fn files(self) -> u64 {
        if let Self::Litter(_, files) = self { files } else { 1 }
    }
}

/// Walks `paths` in the given order, each sorted by name, folders in place.
///
/// A path that is itself a symbolic link is followed, because somebody typed it; links inside are not.
/// Nothing ends the walk: what cannot be read comes as [`Kind::Failed`].
pub fn walk(paths: &[PathBuf]) -> impl Iterator<Item = Entry> {
    walk_except(paths, &NOTHING)
}

/// The same without some folders, which the caller accounts for.
pub(crate) fn walk_except(paths: &[PathBuf], except: &BTreeSet<PathBuf>) -> impl Iterator<Item = Entry> {
    paths.iter().enumerate().flat_map(|(number, path)| Walk::new(number, path.clone(), except))
}

/// The walk through one ingested path.
struct Walk<'a> {
    number: usize,
    root: PathBuf,
    except: &'a BTreeSet<PathBuf>,
    /// None when there is nothing to look at, or nothing more.
    tree: Option<walkdir::IntoIter>,
    /// The path is Safelight's own: the one thing to tell.
    own: Option<Skip>,
    /// Homes of nodes that were met on the way.
    homes: Vec<Home>,
}

impl<'a> Walk<'a> {
    fn new(number: usize, root: PathBuf, except: &'a BTreeSet<PathBuf>) -> Self {
        // Whatever name or link leads there.
        let own = root.canonicalize().ok().and_then(|real| real.ancestors().find_map(own_data));
        let tree = WalkDir::new(&root).follow_links(false).max_depth(MAX_DEPTH).sort_by_file_name();
        Self { number, tree: own.is_none().then(|| tree.into_iter()), root, except, own, homes: Vec::new() }
    }

    fn found(&self, path: &Path, kind: Kind) -> Entry {
        let below = path.strip_prefix(&self.root).unwrap_or(path);
        let is_root = below.as_os_str().is_empty();
        let name = match is_root {
            true => PathBuf::from(self.root.file_name().unwrap_or(self.root.as_os_str())),
            false => below.to_owned(),
        };
        Entry { root: self.number, is_root, path: path.to_owned(), name, kind }
    }
}

impl Iterator for Walk<'_> {
    type Item = Entry;

    fn next(&mut self) -> Option<Entry> {
        if let Some(skip) = self.own.take() {
            return Some(self.found(&self.root, Kind::Skipped(skip)));
        }
        loop {
            let tree = self.tree.as_mut()?;
            let entry = match tree.next()? {
                Ok(entry) => entry,
                Err(error) => {
                    return Some(self.found(error.path().unwrap_or(&self.root), failed(&error, &self.root)));
                }
            };
            let path = entry.path();
            // A root that is a link to a folder is walked through like that folder.
            let is_dir = entry.file_type().is_dir() || (entry.depth() == 0 && path.is_dir());
            if is_dir && self.except.contains(path) {
                tree.skip_current_dir();
                continue;
            }
            let in_home = self.homes.iter().any(|home| is_of_home(home, path));
            let is_volume = is_dir && is_volume(path);
            let litter = litter(entry.file_name()).filter(|_| entry.depth() > 0);
            if is_dir && (in_home || is_volume || litter.is_some()) {
                tree.skip_current_dir();
            }
            if let Some(name) = litter {
                let inside = WalkDir::new(path).follow_root_links(false).into_iter().flatten();
                let files = inside.filter(|entry| !entry.file_type().is_dir()).count() as u64;
                return Some(self.found(path, Kind::Skipped(Skip::Litter(name, files))));
            }
            match is_dir {
                _ if in_home => {}
                _ if is_volume => return Some(self.found(path, Kind::Skipped(Skip::Volume))),
                false => return Some(self.found(path, classify(&entry))),
                true if entry.depth() == MAX_DEPTH => {
                    let deep = Kind::Failed(notice!("folders are nested deeper than {}", public(&MAX_DEPTH)));
                    return Some(self.found(path, deep));
                }
                true => {
                    if let Ok(home) = Home::open(path) {
                        self.homes.push(home);
                        return Some(self.found(path, Kind::Skipped(Skip::Home)));
                    }
                }
            }
        }
    }
}

fn classify(entry: &DirEntry) -> Kind {
    // A root that is a link was typed by a person: look at what it points to.
    let metadata: Result<Metadata, Notice> = if entry.depth() == 0 {
        std::fs::metadata(entry.path()).map_err(|error| why_unreadable(&error))
    } else {
        entry.metadata().map_err(|error| why(&error))
    };
    match metadata {
        Err(error) => Kind::Failed(error),
        Ok(meta) if meta.is_file() => match why_not_to_read(entry.path(), &meta) {
            Some(why) => Kind::Failed(why.into()),
            None => Kind::File { len: meta.len() },
        },
        Ok(meta) if meta.is_symlink() => Kind::Skipped(Skip::Link),
        Ok(_) => Kind::Skipped(Skip::Special),
    }
}

fn failed(error: &walkdir::Error, root: &Path) -> Kind {
    // A bin that opens is taken in. One that the system keeps closed would hold the card up for ever.
    let is_closed = error.io_error().is_some_and(|error| error.kind() == ErrorKind::PermissionDenied);
    let below = error.path().and_then(|path| path.strip_prefix(root).ok());
    if is_closed && let Some(name) = below.and_then(|below| below.iter().find_map(bin)) {
        return Kind::Skipped(Skip::Litter(name, 0));
    }
    match error.path().is_some_and(Path::is_dir) {
        true => Kind::Failed(notice!("this folder cannot be read. {}", why(error))),
        false => Kind::Failed(why(error)),
    }
}

fn why(error: &walkdir::Error) -> Notice {
    error.io_error().map_or_else(|| Notice::of_error(error), why_unreadable)
}

/// What of Safelight's own `path` is, if it is.
pub(crate) fn own_data(path: &Path) -> Option<Skip> {
    if is_volume(path) {
        return Some(Skip::Volume);
    }
    // Keys may lie outside of the home.
    if path.ends_with("safelight/keys") {
        return Some(Skip::Home);
    }
    let home = Home::open(path.parent()?).ok()?;
    is_of_home(&home, path).then_some(Skip::Home)
}

/// A folder that holds a volume's marker, and its shards if it goes by another name.
pub(crate) fn is_volume(dir: &Path) -> bool {
    let named = dir.file_name().is_some_and(|name| name == "safelight");
    dir.join("volume.json").is_file() && (named || dir.join("shards").is_dir())
}

/// Whether the node keeps `path` in its home, half-made databases included.
pub(crate) fn is_of_home(home: &Home, path: &Path) -> bool {
    let database = home.database();
    home.has_written(path)
        || path == home.catalogs()
        || path == home.cache()
        || path == home.landing()
        || path == home.scratch()
        || path == home.gathered()
        || path == home.guests()
        || path == home.dir().join(place::FOLDER)
        || path.as_os_str().as_encoded_bytes().starts_with(database.as_os_str().as_encoded_bytes())
}

/// The code of the notice about a file that is no longer there.
pub(crate) const VANISHED: &str = "vanished";

pub(crate) fn why_unreadable(error: &std::io::Error) -> Notice {
    let code = if error.kind() == ErrorKind::NotFound { VANISHED } else { "unreadable" };
    Notice::quoting(&explain_unreadable(error), &Notice::of_error(error)).disclosed().coded(code)
}

#[cfg(test)]
mod tests {
    use std::fs;
    #[cfg(target_os = "linux")]
    use std::os::unix::ffi::OsStrExt;
    #[cfg(target_os = "linux")]
    use std::os::unix::fs::symlink;

    use super::*;

    fn names(entries: &[Entry]) -> Vec<String> {
        entries.iter().map(|e| e.name.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/")).collect()
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn sorted_with_links_pipes_and_volumes_left_out() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("card");
        fs::create_dir_all(root.join("DCIM/100")).unwrap();
        fs::create_dir_all(root.join("disk/safelight/shards")).unwrap();
        fs::write(root.join("disk/safelight/volume.json"), "{}").unwrap();
        fs::write(root.join("disk/safelight/shards/x.shard"), "x").unwrap();
        fs::write(root.join("DCIM/100/b.NEF"), "bb").unwrap();
        fs::write(root.join("DCIM/100/a.NEF"), "a").unwrap();
        fs::write(root.join("z.txt"), "").unwrap();
        symlink("/etc", root.join("DCIM/etc")).unwrap();
        symlink(&root, root.join("loop")).unwrap();
        let odd = std::ffi::OsStr::from_bytes(b"caf\xe9.jpg");
        fs::write(root.join(odd), "odd").unwrap();
        rustix::fs::mknodat(
            rustix::fs::CWD,
            root.join("pipe"),
            rustix::fs::FileType::Fifo,
            rustix::fs::Mode::RUSR,
            0,
        )
        .unwrap();

        let found: Vec<Entry> = walk(std::slice::from_ref(&root)).collect();
        let want = [
            "DCIM/100/a.NEF",
            "DCIM/100/b.NEF",
            "DCIM/etc",
            "caf\u{fffd}.jpg",
            "disk/safelight",
            "loop",
            "pipe",
            "z.txt",
        ];
        assert_eq!(names(&found), want);
        assert_eq!(found[3].name.as_os_str(), odd);
        assert!(matches!(found[1].kind, Kind::File { len: 2 }));
        assert!(matches!(found[2].kind, Kind::Skipped(Skip::Link)));
        assert!(matches!(found[4].kind, Kind::Skipped(Skip::Volume)));
        assert!(matches!(found[5].kind, Kind::Skipped(Skip::Link)));
        assert!(matches!(found[6].kind, Kind::Skipped(Skip::Special)));
    }

    /// A folder with a node's home, photos in it, and a volume.
    fn disk() -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::create(&dir.path().join("home")).unwrap();
        fs::create_dir_all(home.catalogs()).unwrap();
        fs::create_dir_all(dir.path().join("disk/safelight/shards")).unwrap();
        for name in ["api.json", "catalogs/77", "lock", "node.redb", "node.redb.new", "wedding.NEF"] {
            fs::write(home.dir().join(name), "x").unwrap();
        }
        // Secrets are among these.
        for name in ["api.token", "api.new", "api.json.new", "notify.json", "notify.new", "notified.json"] {
            fs::write(home.dir().join(name), "x").unwrap();
        }
        for name in ["safelight/volume.json", "safelight/shards/1.shard", "lock"] {
            fs::write(dir.path().join("disk").join(name), "x").unwrap();
        }
        dir
    }

    #[test]
    fn a_nodes_home_is_left_out_and_photos_in_it_are_not() {
        let dir = disk();
        let found: Vec<Entry> = walk(&[dir.path().to_owned()]).collect();
        assert_eq!(names(&found), ["disk/lock", "disk/safelight", "home", "home/wedding.NEF"]);
        assert!(matches!(found[2].kind, Kind::Skipped(Skip::Home)));
        assert!(matches!(found[3].kind, Kind::File { .. }));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn safelights_own_data_is_known_by_whatever_path_it_is_named() {
        let dir = disk();
        let link = |to: &str, name: &str| symlink(dir.path().join(to), dir.path().join(name)).unwrap();
        link("home", "a");
        link("disk/safelight", "b");
        link("disk/safelight/shards", "c");
        link("home/catalogs", "d");
        let copy = dir.path().join("copy of safelight");
        fs::rename(dir.path().join("disk/safelight"), &copy).unwrap();
        symlink(&copy, dir.path().join("disk/safelight")).unwrap();
        let of = |name: &str| names(&walk(&[dir.path().join(name)]).collect::<Vec<_>>());
        assert_eq!(of("a"), ["a", "wedding.NEF"]);
        for name in ["b", "c", "d", "home/node.redb", "copy of safelight", "copy of safelight/shards/1.shard"]
        {
            let found: Vec<Entry> = walk(&[dir.path().join(name)]).collect();
            assert!(
                matches!(found[..], [Entry { is_root: true, kind: Kind::Skipped(_), .. }]),
                "{name}: {found:?}"
            );
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_single_file_keeps_its_name_and_a_typed_link_is_followed() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("IMG_1.CR3");
        fs::write(&file, "raw").unwrap();
        let link = dir.path().join("today");
        symlink(&file, &link).unwrap();
        let found: Vec<Entry> = walk(&[file, link, dir.path().join("gone")]).collect();
        assert_eq!(names(&found), ["IMG_1.CR3", "today", "gone"]);
        assert!(matches!(found[0].kind, Kind::File { len: 3 }));
        assert!(matches!(found[1].kind, Kind::File { len: 3 }));
        assert!(matches!(found[2].kind, Kind::Failed(_)));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn an_unreadable_folder_is_listed_and_the_rest_goes_on() {
        use std::os::unix::fs::PermissionsExt;
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("a-closed")).unwrap();
        fs::write(dir.path().join("b.jpg"), "b").unwrap();
        let closed = fs::Permissions::from_mode(0o000);
        fs::set_permissions(dir.path().join("a-closed"), closed).unwrap();
        let found: Vec<Entry> = walk(&[dir.path().to_owned()]).collect();
        fs::set_permissions(dir.path().join("a-closed"), fs::Permissions::from_mode(0o700)).unwrap();
        if rustix::process::geteuid().is_root() {
            crate::skip::skip(&["non-root"], "root may read every folder");
            return;
        }
        assert!(matches!(found[0].kind, Kind::Failed(_)));
        assert_eq!(names(&found), ["a-closed", "b.jpg"]);
    }
}
