//! A volume on a file system: made, opened, reconciled with the ledger, accounted for, closed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Instant, SystemTime};
use std::{fs, io};

use parking_lot::{Mutex, MutexGuard};
use safelight_common::{blocking, wall_millis};
use safelight_platform::device::{Device, Space};
use safelight_platform::fs::direct::{StillInUse, wait_for};
use safelight_platform::fs::durable::sync_dir;
use safelight_proto::id::{Hash, LibraryId, VolumeId};
use safelight_proto::vocabulary::{Media, Site};
use tokio_util::sync::CancellationToken;

use super::condition::{Reconciled, Usage, reconcile, size_of};
use super::durable::{LedgerRow, Reservation, ShardDraft};
use super::lock::lock;
use super::marker::{Access, Folders, Marker, base, why};
use super::outboard::remove_legacy_database;
use super::unreadable::FailedRead;
use crate::bao::MAX_SHARD;
use crate::error::{DriveError, Result, Unavailable};
use crate::groups::Groups;

/// Room that is never used, so that databases, logs and the owner can still breathe: this much, or 2 % of a
/// small disk.
const RESERVE: u64 = 2_000_000_000;

/// Parameters of a new volume.
#[derive(Debug, Clone)]
pub struct VolumeSpec {
    /// The library whose shards it will hold.
    pub library: LibraryId,
    /// The declared medium. Without one it is detected, with `hdd` as the fallback.
    pub media: Option<Media>,
    /// Most bytes to use on it; `None` leaves it to the file system.
    pub capacity: Option<u64>,
    /// The site of the drive while it travels unmounted, if it has its own.
    pub site: Option<Site>,
}

/// A volume on a file system. Cheap to clone; all clones are the same volume. It is locked against other
/// processes until the last one is gone.
#[derive(Debug, Clone)]
pub struct FsVolume(pub(super) Arc<Inner>);

#[derive(Debug)]
pub(super) struct Inner {
    pub(super) dir: PathBuf,
    pub(super) folders: Folders,
    pub(super) marker: Marker,
    pub(super) device: Device,
    device_with_addresses: OnceLock<Device>,
    pub(super) state: Mutex<State>,
    /// One shard or batch takes its place at a time: a spinning disk would gain nothing by more.
    pub(super) placing: tokio::sync::Mutex<()>,
    /// The volume is being closed: whoever works with it breaks off.
    pub(super) closing: CancellationToken,
    /// Something could not be read.
    pub(super) suspect: AtomicBool,
    pub(super) probed_at: Mutex<Instant>,
    access: Mutex<Access>,
    /// Calls under way.
    pub(super) calls: AtomicUsize,
    /// The most that shards may take, in bytes.
    capacity: AtomicU64,
    reserved: Arc<AtomicU64>,
    /// Free bytes of the disk that shards must leave to the owner's files.
    set_aside: AtomicU64,
    pub(super) reserving: Mutex<()>,
    drafts: AtomicU64,
    _lock: File,
}

/// What is known of the files.
#[derive(Debug, Default)]
pub(super) struct State {
    /// Shards the ledger counts, or is about to, and their lengths.
    pub(super) held: BTreeMap<Hash, u64>,
    /// Shards that have their names and are being read back, and their lengths.
    pub(super) unproven: BTreeMap<Hash, u64>,
    /// What has come of shards being received, once it was verified in this process.
    pub(super) partial: BTreeMap<Hash, Groups>,
    /// Shards being received at this moment.
    pub(super) receiving: BTreeSet<Hash>,
    /// Shards that were given up, or withdrawn as bad, and whose files may still be there for a moment.
    pub(super) released: BTreeSet<Hash>,
    /// Shards whose files are there and could not be read.
    pub(super) unreadable: BTreeMap<Hash, FailedRead>,
    /// Unreadable shards for which a new copy has arrived since the volume was opened.
    pub(super) replaced: BTreeSet<Hash>,
    /// Bytes in `bad/`.
    pub(super) bad: u64,
    /// The modification time of the shards' folder when it was last checked or written to.
    pub(super) modified: Option<SystemTime>,
}

impl FsVolume {
    /// Makes a new volume in `dir` and opens it. The directory is created if its parent is there; its other
    /// content is left alone.
    pub async fn create(dir: &Path, spec: VolumeSpec) -> Result<Self> {
        let (at, library) = (dir.to_owned(), spec.library);
        let made = blocking(move || Self::make(&at, spec)).await?;
        Ok(Self::open(dir, made, library, &[]).await?.0)
    }

    fn make(dir: &Path, spec: VolumeSpec) -> Result<VolumeId> {
        let dir = &absolute(dir)?;
        match fs::create_dir(dir) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(why(dir, &error).into()),
            Err(_) => {}
            Ok(()) => dir.parent().map_or(Ok(()), sync_dir).map_err(|e| why(dir, &e))?,
        }
        match Marker::read(dir)? {
            Some(marker) if marker.library != spec.library => {
                return Err(Unavailable::OtherLibrary { path: dir.to_owned(), found: marker.library }.into());
            }
            Some(marker) => {
                return Err(Unavailable::Taken { path: dir.to_owned(), found: marker.volume }.into());
            }
            None => {}
        }
        let device = Device::of(dir).map_err(|e| why(dir, &e))?;
        let mut id = [0; VolumeId::LEN];
        getrandom::fill(&mut id).map_err(|e| DriveError::io(dir, io::Error::other(e)))?;
        let media = spec.media.or(device.media).unwrap_or(Media::Hdd);
        let marker = Marker {
            carried_to: None,
            volume: VolumeId(id),
            library: spec.library,
            media,
            capacity: spec.capacity,
            made: wall_millis(),
            site: spec.site,
            drive: None,
        };
        Folders::of(dir).make().map_err(|e| DriveError::from(why(&base(dir), &e)))?;
        marker.write(dir)?;
        Ok(marker.volume)
    }

    /// Unmakes a volume that was made for `library` and never held anything; one of another library, or with
    /// shards on it, is left as it is.
    pub async fn unmake(dir: &Path, library: LibraryId) -> Result<()> {
        let dir = absolute(dir)?;
        let at = dir.clone();
        let marker = blocking(move || Marker::read(&at)).await?;
        let Some(marker) = marker.filter(|marker| marker.library == library) else {
            return Ok(());
        };
        let (open, found) = Self::open(&dir, marker.volume, library, &[]).await?;
        open.shutdown().await;
        if found.unrecorded.is_empty() && found.partial.is_empty() && found.aside.is_empty() {
            blocking(move || Marker::remove(&dir)).await?;
        }
        Ok(())
    }

    /// Opens the volume expected in `dir` and reconciles its files with the ledger's rows. Unfinished drafts are
    /// removed: their roll starts again.
    pub async fn open(
        dir: &Path,
        expected: VolumeId,
        library: LibraryId,
        rows: &[LedgerRow],
    ) -> Result<(Self, Reconciled)> {
        let (dir, rows) = (absolute(dir)?, rows.to_vec());
        blocking(move || Self::load(dir, expected, library, &rows)).await
    }

    fn load(
        dir: PathBuf,
        expected: VolumeId,
        library: LibraryId,
        rows: &[LedgerRow],
    ) -> Result<(Self, Reconciled)> {
        let marker = Self::identify(&dir, expected)?;
        if marker.library != library {
            return Err(Unavailable::OtherLibrary { path: dir, found: marker.library }.into());
        }
        let folders = Folders::of(&dir);
        let device = Device::of(&dir).map_err(|e| why(&dir, &e))?;
        // A system makes a failing drive read-only, or the folder belongs to another user. A recovery may need what is on it.
        let access = folders.access();
        let read_only = access != Access::Writable;
        let lock = lock(&dir, &device, !read_only)?;
        remove_legacy_database(&folders);
        // A folder that is gone is made again: what was in it is then missing, by the ledger's rows.
        if !read_only || !folders.are_there() {
            folders.make().map_err(|e| why(&dir, &e))?;
        }
        let (mut state, reconciled) = reconcile(&folders, rows).map_err(|e| DriveError::io(&dir, e))?;
        state.bad = size_of(&folders.bad(), ".shard");
        state.modified = folders.shards_modified();
        let inner = Inner {
            dir,
            folders,
            capacity: AtomicU64::new(marker.capacity.unwrap_or(u64::MAX)),
            marker,
            device,
            device_with_addresses: OnceLock::new(),
            state: Mutex::new(state),
            placing: tokio::sync::Mutex::new(()),
            closing: CancellationToken::new(),
            // Nothing was read past the memory yet.
            suspect: AtomicBool::new(true),
            probed_at: Mutex::new(Instant::now()),
            access: Mutex::new(access),
            calls: AtomicUsize::new(0),
            reserved: Arc::default(),
            set_aside: AtomicU64::new(0),
            reserving: Mutex::default(),
            drafts: AtomicU64::new(0),
            _lock: lock,
        };
        Ok((Self(Arc::new(inner)), reconciled))
    }

    /// Reads the marker in `dir` and checks that it is that of the `expected` volume. Blocks.
    pub fn identify(dir: &Path, expected: VolumeId) -> std::result::Result<Marker, Unavailable> {
        let marker = Marker::read(dir)?.ok_or_else(|| Unavailable::NotMounted(dir.to_owned()))?;
        if marker.volume != expected {
            let (path, found) = (dir.to_owned(), marker.volume);
            return Err(Unavailable::OtherVolume { path, expected, found });
        }
        Ok(marker)
    }

    pub fn id(&self) -> VolumeId {
        self.0.marker.volume
    }

    /// The marker as it was when the volume was opened.
    pub fn marker(&self) -> &Marker {
        &self.0.marker
    }

    /// The device it was on when it was opened.
    pub fn device(&self) -> &Device {
        &self.0.device
    }

    /// See [`Device::with_server_addresses`]. The first call blocks.
    pub fn device_with_addresses(&self) -> &Device {
        self.0.device_with_addresses.get_or_init(|| self.0.device.with_server_addresses())
    }

    /// The volume's directory.
    pub fn dir(&self) -> &Path {
        &self.0.dir
    }

    /// Whether it holds a shard.
    pub fn holds(&self, hash: &Hash) -> bool {
        self.0.state().held.contains_key(hash)
    }

    /// Whether the volume is still where it was. Cheap; asked again whenever a file is unexpectedly gone. Blocks, as everything
    /// here does that looks at files and is not async.
    pub fn check(&self) -> Result<()> {
        self.0.check()
    }

    /// The limit that holds now, in bytes.
    pub fn capacity(&self) -> Option<u64> {
        Some(self.0.capacity.load(Ordering::Relaxed)).filter(|capacity| *capacity != u64::MAX)
    }

    /// Applies a new limit, in bytes, while the volume is open. [`Marker::set_terms`] makes it last.
    pub fn set_capacity(&self, capacity: u64) {
        self.0.capacity.store(capacity, Ordering::Relaxed);
    }

    /// Keeps `bytes` of the disk's free space from shards, for files that are being restored to it.
    pub fn set_aside(&self, bytes: u64) {
        self.0.set_aside.store(bytes, Ordering::Relaxed);
    }

    /// Whether it took no writes when its [usage](Self::usage) was last measured.
    pub fn is_read_only(&self) -> bool {
        *self.0.access.lock() != Access::Writable
    }

    /// Whether it is read-only for lack of permission, and not because of its file system.
    pub fn is_write_denied(&self) -> bool {
        *self.0.access.lock() == Access::WriteDenied
    }

    /// Returns the used and free space. A read-only volume has no room.
    pub fn usage(&self) -> Result<Usage> {
        let mut space = Space::of(&self.0.dir).map_err(|e| why(&self.0.dir, &e))?;
        let access = self.0.folders.access();
        *self.0.access.lock() = access;
        if self.is_read_only() {
            space.free = 0;
        }
        let (shards, unproven, bad) = {
            let state = self.0.state();
            (state.held.values().sum::<u64>(), state.unproven.values().sum::<u64>(), state.bad)
        };
        // A shard being received has its full length from the start.
        let receiving = size_of(&self.0.folders.drafts(), ".part");
        let reserved = self.0.reserved.load(Ordering::Relaxed) + receiving;
        let kept_free =
            RESERVE.min(space.total / 50).saturating_add(self.0.set_aside.load(Ordering::Relaxed));
        let by_disk = space.free.saturating_sub(kept_free);
        let by_capacity = self.0.capacity.load(Ordering::Relaxed).saturating_sub(shards + unproven + bad);
        let room = by_disk.min(by_capacity).saturating_sub(reserved);
        Ok(Usage { shards, bad, reserved, room, space })
    }

    /// Reserves `len` bytes and starts a shard, to be written from a blocking thread.
    pub fn draft(&self, len: u64) -> Result<ShardDraft> {
        self.0.goes_on()?;
        let (volume, inner) = (self.clone(), Arc::clone(&self.0));
        let make = move || {
            let number = volume.0.drafts.fetch_add(1, Ordering::Relaxed);
            let path = volume.0.folders.drafts().join(format!("{number}.draft"));
            let reserved = volume.reserve(len)?;
            ShardDraft::create(path, reserved, volume.0.clone()).map_err(|e| volume.0.judge(e))
        };
        let goes_on: StillInUse = Arc::new(move || inner.goes_on().is_ok());
        wait_for(&goes_on, make).unwrap_or_else(|error| Err(DriveError::io(self.dir(), error)))
    }

    /// Checks that a shard of `len` bytes can be received. A partial download has its space already.
    pub async fn has_room(&self, hash: Hash, len: u64) -> Result<()> {
        let volume = self.clone();
        let room = move |inner: &Arc<Inner>| {
            if inner.begun(hash) == len { Ok(()) } else { volume.reserve(len).map(drop) }
        };
        self.0.work(room).await
    }

    /// Sets room aside, or says how much there is.
    pub(super) fn reserve(&self, len: u64) -> Result<Reservation> {
        if len == 0 || len > MAX_SHARD {
            return Err(DriveError::Refused("a shard has at least one byte, and at most 64 GiB"));
        }
        // One at a time, so that two shards are never promised the same room.
        let _one = self.0.reserving.lock();
        let room = self.usage()?.room;
        if room < len {
            return Err(DriveError::Full { path: self.0.dir.clone(), needed: len, room });
        }
        Ok(Reservation::take(&self.0.reserved, len))
    }
}

impl Inner {
    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        // The state is a set of facts, each true by itself: a panic elsewhere does not make it wrong.
        self.state.lock()
    }

    /// The length of a held shard.
    pub(super) fn held(&self, hash: Hash) -> Result<u64> {
        self.state().held.get(&hash).copied().ok_or(DriveError::NotHere(hash))
    }

    /// Whether our marker is still at the path.
    pub(super) fn check(&self) -> Result<()> {
        Ok(FsVolume::identify(&self.dir, self.marker.volume).map(drop)?)
    }

    /// Replaces an I/O error by "unavailable" if the whole volume is gone. Blocks.
    pub(super) fn judge(&self, error: DriveError) -> DriveError {
        match error {
            DriveError::Io { .. } => {
                self.suspect();
                self.check().err().unwrap_or(error)
            }
            other => other,
        }
    }
}

/// Makes `dir` absolute, since the working directory may change.
fn absolute(dir: &Path) -> std::result::Result<PathBuf, Unavailable> {
    std::path::absolute(dir).map_err(|e| why(dir, &e))
}
