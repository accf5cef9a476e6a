//! The marker of a volume, `safelight/volume.json`: how a drive is known again, wherever it is mounted.

use std::path::{Path, PathBuf};
use std::time::SystemTime;
use std::{fs, io};

use safelight_common::Notice;
use safelight_platform::device::DriveName;
use safelight_platform::fs::access::{explain_unreadable, is_closed_for_privacy};
use safelight_platform::fs::dir::check_writable;
use safelight_platform::fs::{durable, file};
use safelight_proto::id::{Hash, LibraryId, VolumeId};
use safelight_proto::vocabulary::{Media, Site};
use serde::{Deserialize, Serialize};

use crate::error::{DriveError, Unavailable};

/// Format of the marker and of the folders beside it.
const FORMAT: u32 = 1;

/// Identity and settings of a volume.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Marker {
    pub volume: VolumeId,
    /// The library whose shards it holds.
    pub library: LibraryId,
    /// The medium, as declared or detected at creation.
    pub media: Media,
    /// Most bytes Safelight may use on it; `None` leaves it to the file system.
    pub capacity: Option<u64>,
    /// Creation time in milliseconds since 1970; zero in older markers.
    pub made: u64,
    /// The site of the drive while it travels unmounted, if it has its own.
    pub site: Option<Site>,
    /// The site that it only carries shards to.
    pub carried_to: Option<Site>,
    /// The owner's name for the underlying drive.
    pub drive: Option<DriveName>,
}

/// The marker as it is written.
#[derive(Serialize, Deserialize)]
struct Text {
    format: u32,
    volume: String,
    library: String,
    media: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    capacity: Option<u64>,
    #[serde(default)]
    made: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    site: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    carried_to: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    drive: Option<String>,
}

impl Marker {
    /// Reads the marker of the volume in `dir`; `None` where there is none.
    pub fn read(dir: &Path) -> Result<Option<Self>, Unavailable> {
        match fs::metadata(dir) {
            Err(error) => return Err(why(dir, &error)),
            Ok(meta) if !meta.is_dir() => return Err(Unavailable::NotADirectory(dir.to_owned())),
            Ok(_) => {}
        }
        let path = file(dir);
        let bytes = match fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) if error.kind() == io::ErrorKind::NotADirectory => return Ok(None),
            Err(error) => return Err(why(&path, &error)),
        };
        Self::parse(&path, &bytes).map(Some)
    }

    /// Writes the marker durably.
    pub(super) fn write(&self, dir: &Path) -> Result<(), DriveError> {
        let path = file(dir);
        let text = Text {
            format: FORMAT,
            volume: self.volume.to_string(),
            library: self.library.to_string(),
            media: self.media.to_string(),
            capacity: self.capacity,
            made: self.made,
            site: self.site.as_ref().map(|site| site.name().to_owned()),
            carried_to: self.carried_to.as_ref().map(|site| site.name().to_owned()),
            drive: self.drive.as_ref().map(|drive| drive.name().to_owned()),
        };
        let bytes = serde_json::to_vec_pretty(&text).map_err(|e| DriveError::io(&path, e.into()))?;
        durable::replace(&path, &bytes).map_err(|e| DriveError::io(&path, e))
    }

    /// Records where the volume in `dir` is taken: to be plugged in if that site `has_computer`, or else to stand there. Naming the same
    /// site again changes nothing.
    pub fn set_site(dir: &Path, site: &Site, has_computer: bool) -> Result<(), DriveError> {
        Self::change(dir, |marker| {
            if marker.site.as_ref().or(marker.carried_to.as_ref()) != Some(site) {
                (marker.site, marker.carried_to) =
                    ((!has_computer).then(|| site.clone()), has_computer.then(|| site.clone()));
            }
        })
    }

    /// Makes the carrier in `dir` an ordinary volume.
    pub fn end_carrying(dir: &Path) -> Result<(), DriveError> {
        Self::change(dir, |marker| marker.carried_to = None)
    }

    /// Records the medium and capacity of the volume in `dir`, where given. They apply when it is next opened.
    pub fn set_terms(dir: &Path, media: Option<Media>, capacity: Option<u64>) -> Result<(), DriveError> {
        let changed = |marker: &Self| (media.unwrap_or(marker.media), capacity.or(marker.capacity));
        // A drive that can only be read is still welcome where nothing changes.
        if Self::read(dir)?.is_some_and(|marker| changed(&marker) == (marker.media, marker.capacity)) {
            return Ok(());
        }
        Self::change(dir, |marker| (marker.media, marker.capacity) = changed(marker))
    }

    /// Records the name of the drive below the volume in `dir`; `None` removes it.
    pub fn set_drive(dir: &Path, drive: Option<&DriveName>) -> Result<(), DriveError> {
        Self::change(dir, |marker| marker.drive = drive.cloned())
    }

    fn change(dir: &Path, change: impl FnOnce(&mut Self)) -> Result<(), DriveError> {
        let mut marker = Self::read(dir)?.ok_or_else(|| Unavailable::Missing(base(dir)))?;
        change(&mut marker);
        marker.write(dir)
    }

    /// Removes the marker durably; the directory holds no volume then.
    pub(super) fn remove(dir: &Path) -> Result<(), DriveError> {
        let path = file(dir);
        let removed = file::remove(&path).and_then(|()| durable::sync_dir(&base(dir)));
        removed.map_err(|e| DriveError::io(&path, e))
    }

    fn parse(path: &Path, bytes: &[u8]) -> Result<Self, Unavailable> {
        let bad = |why: String| Unavailable::Marker { path: path.to_owned(), why: why.into() };
        let text: Text = serde_json::from_slice(bytes).map_err(|e| bad(e.to_string()))?;
        if text.format > FORMAT {
            return Err(Unavailable::Newer { path: path.to_owned(), format: text.format });
        }
        Ok(Self {
            volume: text.volume.parse().map_err(|e| bad(format!("{e}")))?,
            library: text.library.parse().map_err(|e| bad(format!("{e}")))?,
            media: text.media.parse().map_err(|e| bad(format!("{e}")))?,
            capacity: text.capacity,
            made: text.made,
            site: text.site.as_deref().and_then(Site::new),
            carried_to: text.carried_to.as_deref().and_then(Site::new),
            drive: text.drive.as_deref().and_then(DriveName::new),
        })
    }
}

pub(super) fn file(dir: &Path) -> PathBuf {
    base(dir).join("volume.json")
}

/// The folder that holds everything of ours in a volume's directory.
pub(super) fn base(dir: &Path) -> PathBuf {
    dir.join("safelight")
}

/// An error at the volume's own folders, in its words.
pub(super) fn why(path: &Path, error: &io::Error) -> Unavailable {
    let path = path.to_owned();
    match error.kind() {
        io::ErrorKind::NotFound => Unavailable::Missing(path),
        io::ErrorKind::NotADirectory => Unavailable::NotADirectory(path),
        io::ErrorKind::ReadOnlyFilesystem => Unavailable::ReadOnly(path),
        _ if is_closed_for_privacy(error) => {
            Unavailable::Gone { path, why: explain_unreadable(error).into() }
        }
        io::ErrorKind::PermissionDenied => Unavailable::Denied(path),
        _ => Unavailable::Gone { path, why: Notice::of_error(error) },
    }
}

/// Whether a volume's folders take writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    Writable,
    ReadOnlyFileSystem,
    WriteDenied,
}

/// The files and folders of a volume.
#[derive(Debug, Clone)]
pub(super) struct Folders {
    base: PathBuf,
}

impl Folders {
    pub(super) fn of(dir: &Path) -> Self {
        Self { base: base(dir) }
    }

    fn all(&self) -> [PathBuf; 4] {
        [self.shards(), self.drafts(), self.bad(), self.outboards()]
    }

    pub(super) fn are_there(&self) -> bool {
        self.all().iter().all(|dir| dir.is_dir())
    }

    pub(super) fn access(&self) -> Access {
        for dir in self.all().into_iter().filter(|dir| dir.is_dir()) {
            match check_writable(&dir).map_err(|error| error.kind()) {
                Err(io::ErrorKind::ReadOnlyFilesystem) => return Access::ReadOnlyFileSystem,
                Err(io::ErrorKind::PermissionDenied) => return Access::WriteDenied,
                _ => {}
            }
        }
        Access::Writable
    }

    pub(super) fn make(&self) -> io::Result<()> {
        for dir in self.all() {
            fs::create_dir_all(dir)?;
        }
        // Their own names too: a power cut must not take the folder with everything in it.
        durable::sync_dir(&self.store())?;
        durable::sync_dir(&self.base)?;
        self.base.parent().map_or(Ok(()), durable::sync_dir)
    }

    /// Finished shards.
    pub(super) fn shards(&self) -> PathBuf {
        self.base.join("shards")
    }

    /// Unfinished files.
    pub(super) fn drafts(&self) -> PathBuf {
        self.base.join("drafts")
    }

    /// Damaged shards, moved aside.
    pub(super) fn bad(&self) -> PathBuf {
        self.base.join("bad")
    }

    /// Parent of the outboards' folder.
    pub(super) fn store(&self) -> PathBuf {
        self.base.join("store")
    }

    pub(super) fn outboards(&self) -> PathBuf {
        self.store().join("data")
    }

    pub(super) fn outboard(&self, hash: Hash) -> PathBuf {
        self.outboards().join(format!("{hash}.obao4"))
    }

    pub(super) fn lock(&self) -> PathBuf {
        self.base.join("lock")
    }

    pub(super) fn shard(&self, hash: Hash) -> PathBuf {
        self.shards().join(format!("{hash}.shard"))
    }

    /// A shard being received.
    pub(super) fn partial(&self, hash: Hash) -> PathBuf {
        self.drafts().join(format!("{hash}.part"))
    }

    /// The outboard of a shard being received.
    pub(super) fn partial_outboard(&self, hash: Hash) -> PathBuf {
        self.drafts().join(format!("{hash}.tree"))
    }

    /// Blocks.
    pub(super) fn shards_modified(&self) -> Option<SystemTime> {
        self.shards().metadata().ok()?.modified().ok()
    }
}

/// The hash in a file name such as `<hash>.shard`.
pub(super) fn hash_of(path: &Path, ending: &str) -> Option<Hash> {
    path.file_name()?.to_str()?.strip_suffix(ending)?.parse().ok()
}
