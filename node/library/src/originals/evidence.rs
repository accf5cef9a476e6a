//! Gathers the evidence about this computer's folders, and explains why originals are no copy.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::units::{counted, quoted};
use safelight_common::{Failure, Notice, Step, notice};
use safelight_core::safety::{self, Fault, FolderState, Location, Originals, OriginalsFault};
use safelight_engine::Engine;
use safelight_engine::names::{Names, normal_name};
use safelight_engine::workers::drives::recorded_device;
use safelight_proto::id::{ShootId, VolumeId};
use safelight_store::db::folders::{InnerDrive, Place};

use super::log::CheckLog;
use crate::checkout::account::text;
use crate::checkout::folder::Folder;
use crate::checkout::place::UNKNOWN_DEVICE;
use crate::context::Library;

/// The code of the remedy for originals that are missing from their folder.
pub const ORIGINALS_MISSING: &str = "originals-missing";
/// The code of the remedies for all other faults of originals.
pub const ORIGINALS_FAULT: &str = "originals-fault";

const MOUNT_CHECK_TIMEOUT: Duration = Duration::from_secs(1);

/// The working folder, the watched folders and the drives that are mounted inside them, at one time.
pub struct Folders {
    pub evidence: Vec<safety::Folder>,
    /// In the order of `evidence`.
    pub paths: Vec<PathBuf>,
    /// By the normal name of a shoot. Empty unless the library's rule counts originals.
    parts: BTreeMap<String, Vec<Part>>,
}

/// One shoot's files in one folder, with an example of each fault for messages.
struct Part {
    originals: Originals,
    damaged: Option<String>,
    unreadable: Option<String>,
}

impl Part {
    fn new(
        folder: usize,
        files: u64,
        missing: u64,
        damaged: Option<String>,
        unreadable: Option<String>,
    ) -> Self {
        let originals = Originals {
            folder,
            files,
            missing,
            has_damaged: damaged.is_some(),
            has_unreadable: unreadable.is_some(),
        };
        Self { originals, damaged, unreadable }
    }
}

/// Why originals are no copy, and what helps.
pub struct Explanation {
    pub reason: String,
    pub remedy: Notice,
}

impl Folders {
    pub async fn gather(library: &Arc<Library>) -> Result<Self, Failure> {
        let counts_originals = library.engine.core.ask(|node| node.manifest().rule(None).originals).await?;
        let mut all = Self { evidence: Vec::new(), paths: Vec::new(), parts: BTreeMap::new() };
        for folder in Folder::all(library) {
            all.add(&folder, counts_originals).await?;
        }
        Ok(all)
    }

    /// Adds `folder`, and each drive that is mounted inside it as a folder of its own.
    async fn add(&mut self, folder: &Folder, counts_originals: bool) -> Result<(), Failure> {
        let read = folder.with(move |folder| {
            let log = CheckLog::of(&folder.library.engine, &folder.path)?;
            let census = if counts_originals { folder.census()? } else { Arc::default() };
            Ok((folder.state()?, log, census))
        });
        let (stored, log, census) = read.await?;
        let first = self.evidence.len();
        for (shoot, share) in census.iter() {
            let parts = self.parts.entry(normal_name(shoot)).or_default();
            let mut files = share.files;
            let mut inner_parts = Vec::new();
            for (at, inner) in stored.inner_drives.iter().enumerate() {
                if let Some(there) = share.on_inner_drives.get(&inner.point) {
                    files -= there;
                    inner_parts.push(Part::new(first + 1 + at, *there, 0, None, None));
                }
            }
            // Repair commands take the whole folder, so faults on an inner drive are reported for the outer folder.
            let damaged = share.damaged.last().map(|path| text(path));
            let unreadable = log.unread.get(shoot).map(|path| text(path));
            if files > 0 || share.missing > 0 || damaged.is_some() || unreadable.is_some() {
                parts.push(Part::new(first, files, share.missing, damaged, unreadable));
            }
            parts.extend(inner_parts);
        }
        let engine = &folder.library.engine;
        let location = locate_place(engine, stored.place.as_ref());
        let state = match unplugged_since(folder, &location).await? {
            _ if folder.is_gone() => FolderState::Gone,
            Some(last_seen_ms) => FolderState::Unplugged { last_seen_ms },
            None => FolderState::Present,
        };
        let unchecked_ms = log.age_ms();
        let has_unstored_work = folder.has_unstored_work();
        self.evidence.push(safety::Folder { location, state, unchecked_ms, has_unstored_work });
        self.paths.push(folder.now_at());
        for InnerDrive { place, is_mounted, .. } in stored.inner_drives {
            let location = locate_place(engine, Some(&place));
            let state = match state {
                FolderState::Present if !is_mounted => FolderState::Unplugged { last_seen_ms: place.seen_ms },
                state => state,
            };
            self.evidence.push(safety::Folder { location, state, unchecked_ms, has_unstored_work });
            self.paths.push(place.top.as_path().to_owned());
        }
        Ok(())
    }

    /// The originals of the shoot with these ids and this name.
    pub fn originals_of(&self, names: &Names, ids: &BTreeSet<ShootId>, name: Option<&str>) -> Vec<Originals> {
        self.parts_of(names, ids, name).into_iter().map(|part| part.originals).collect()
    }

    /// Folders record a shoot under the name that it had then, so former names count, too.
    fn parts_of(&self, names: &Names, ids: &BTreeSet<ShootId>, name: Option<&str>) -> Vec<&Part> {
        if self.parts.is_empty() {
            return Vec::new();
        }
        let former = ids.iter().filter_map(|id| names.renamed(*id)).flat_map(|renamed| renamed.former);
        let all: BTreeSet<String> =
            former.map(|name| normal_name(&name)).chain(name.map(normal_name)).collect();
        all.iter().filter_map(|name| self.parts.get(name)).flatten().collect()
    }

    /// Puts a fault in the originals of the shoot with these ids and this name into words.
    pub fn explain(
        &self,
        OriginalsFault { folder, fault }: OriginalsFault,
        names: &Names,
        ids: &BTreeSet<ShootId>,
        name: Option<&str>,
    ) -> Explanation {
        let path = &self.paths[folder];
        let all = self.parts_of(names, ids, name);
        let mut parts = all.iter().filter(|part| part.originals.folder == folder);
        let (why, remedy) = match fault {
            Fault::FolderGone => (
                "The folder with the originals is missing".into(),
                notice!(
                    "plug in the drive with {}, or put its files back from the overview. If you no longer use \
                     that folder, stop protecting it: {}",
                    path,
                    Step::Watches
                ),
            ),
            Fault::Missing(files) => (
                format!(
                    "{} missing, changed or damaged",
                    counted(files, "original is", "originals are")
                ),
                notice!(
                    "they are still in your backup. Put the files back into {}: {}. If that folder has your \
                     newest work, keep it as it is instead: {}",
                    path,
                    Step::RefillFolder { path: quoted(path) },
                    Step::ForgetInFolder { path: quoted(path) }
                ),
            ),
            Fault::Damaged => {
                let file = parts.find_map(|part| part.damaged.clone()).unwrap_or_default();
                (
                    "At least one original looks damaged".into(),
                    notice!(
                        "check {} in {}. If it does not open, restore the previous version: {}. If it is fine: {}",
                        file,
                        path,
                        Step::RefillFile { path: quoted(path), file: file.clone() },
                        Step::ForgetInFolder { path: quoted(path) }
                    ),
                )
            }
            Fault::Unreadable => (
                "Some originals cannot be read".into(),
                notice!(
                    "check {} in {}. If it does not open, delete it there and restore it. Then check your drives \
                     again: {}",
                    parts.find_map(|part| part.unreadable.clone()).unwrap_or_default(),
                    path,
                    Step::Verify
                ),
            ),
            Fault::Unchecked => (
                "The originals have not been checked for six months".into(),
                notice!("plug in the drive with {}, and leave it connected until Safelight has checked it", path),
            ),
            Fault::MayShareDrive => (
                "The originals are on an unplugged drive, which may be another computer's new backup drive".into(),
                notice!("plug the drive with {} into this computer once, so that Safelight can identify it", path),
            ),
            Fault::SharesDrive if self.evidence[folder].location.device.contains('?') => (
                "Safelight cannot tell whether the originals and their backup are on different drives".into(),
                notice!(
                    "add another backup drive or place, so that you have enough copies without the originals in {}",
                    path
                )
                .offering(Step::AddVolume),
            ),
            Fault::SharesDrive => (
                "The originals and their backup share a drive".into(),
                notice!("plug in your backup drive, make room on it, or add one that does not hold {}", path)
                    .offering(Step::AddVolume),
            ),
        };
        Explanation {
            reason: format!("{why}."),
            remedy: remedy.coded(if matches!(fault, Fault::Missing(_)) {
                ORIGINALS_MISSING
            } else {
                ORIGINALS_FAULT
            }),
        }
    }
}

/// When the folder was last seen, if its drive is unplugged. A large folder is scanned seldom, so its watcher can learn of that long
/// after a volume on the same drive was missed.
async fn unplugged_since(folder: &Folder, location: &Location) -> Result<Option<u64>, Failure> {
    let known = folder.library.watches.course(&folder.target()).unplugged_since_ms;
    let location = location.clone();
    let core = &folder.library.engine.core;
    if known.is_some() || core.ask(move |node| location.absent_volumes(node).next().is_none()).await? {
        return Ok(known);
    }
    // The drive may hang instead.
    let away = tokio::time::timeout(MOUNT_CHECK_TIMEOUT, folder.with(Folder::away)).await;
    Ok(away.unwrap_or(Ok(None))?.map(|away| away.seen_ms))
}

/// The identity by which a folder's drive is compared with those of volumes. A disk without a serial number gets a new one whenever it
/// is plugged in, so a volume on the same file system lends its own.
pub(super) fn device_of(engine: &Engine, place: &Place) -> Option<String> {
    let file_system = place.drive_id.as_ref().and_then(|id| id.as_text());
    file_system.and_then(|id| recorded_device(engine, id)).or_else(|| place.device.clone())
}

fn locate_place(engine: &Engine, place: Option<&Place>) -> Location {
    let device = place.and_then(|place| device_of(engine, place));
    let location = locate(engine, device, place.map(|place| place.drive.as_path()));
    Location { found_volumes: place.map(found_volumes).unwrap_or_default(), ..location }
}

pub(super) fn found_volumes(place: &Place) -> BTreeSet<VolumeId> {
    place.volumes.iter().copied().map(VolumeId).collect()
}

/// Describes the drive with this `device` identity that is, or was, mounted at `mount`. Compares paths only, because the drive may
/// be unplugged or hang. A drive of which nothing is known may be any of this computer's.
pub fn locate(engine: &Engine, device: Option<String>, mount: Option<&Path>) -> Location {
    let is_system_drive = mount.is_some_and(|mount| mount == engine.home.mount());
    // Every other drive is mounted below `/`, so that prefix proves nothing.
    let own_mount = mount.filter(|mount| !is_system_drive && *mount != Path::new("/"));
    let volumes = engine.volumes.all().into_iter();
    Location {
        device: device.unwrap_or_else(|| UNKNOWN_DEVICE.into()),
        volumes: volumes
            .filter(|(_, (path, _))| own_mount.is_some_and(|mount| path.starts_with(mount)))
            .map(|(id, _)| id)
            .collect(),
        found_volumes: BTreeSet::new(),
        is_system_drive,
    }
}
