//! Collects the input of the [recovery plan](safelight_core::recovery), and keeps the room that the plan reserves free of shards.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::{Failure, RawPath, blocking};
use safelight_core::node::Node;
use safelight_core::recovery::{
    self, Choices, Computer, Disk, Plan, Predecessor, Situation, find_predecessor,
};
use safelight_drive::FsVolume;
use safelight_drive::volumes::mounts::drive_of;
use safelight_engine::fetch::roll_sources;
use safelight_folders::history::{History, Mark, folders_at};
use safelight_folders::tree::{files, package, parent};
use safelight_folders::view::latest;
use safelight_library::Library;
use safelight_library::checkout::drive::as_path;
use safelight_library::checkout::folder::Folder;
use safelight_library::checkout::origins::Bequest;
use safelight_library::checkout::room_for_files;
use safelight_library::journal::{histories, lineage};
use safelight_platform::device::Space;
use safelight_platform::path::{existing, real};
use safelight_proto::id::NodeId;
use safelight_proto::journal::{FileItem, Presence, Subject};
use safelight_proto::vocabulary::Media;
use safelight_store::Store;
use serde::{Deserialize, Serialize};

use super::TakeoverDoc;
use super::candidates::Candidates;
use super::destination::{Destinations, below};
use super::folders::{FormerFolder, names};
use crate::recovery_state;

/// Nothing is measured before the first download, so times are estimated for 100 Mbit/s.
pub(crate) const ASSUMED_BYTES_PER_SECOND: u64 = 12_500_000;
/// Files take whole blocks, so a thirty-second more than their bytes is reserved.
const FILE_SYSTEM_OVERHEAD_DIVISOR: u64 = 32;
const CONFIRMED: &str = "recovery-plan";

/// The owner's answers. Once she has confirmed them they are stored, and a restart continues with them.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Answers {
    pub replaces: Option<[u8; 32]>,
    /// The computers that are still to be declared lost.
    pub gone: BTreeSet<[u8; 32]>,
    /// The destination of each folder, by its old path.
    pub destinations: BTreeMap<String, RawPath>,
    /// The old paths of the folders that are not to come back now.
    pub skipped: BTreeSet<String>,
    /// The old paths of the folders whose restore has begun, each with the number of drives that answered then.
    pub started: BTreeMap<String, usize>,
}

impl Answers {
    pub fn confirmed(store: &Store) -> Option<Self> {
        store.document(CONFIRMED)
    }

    /// Blocks.
    pub fn change(
        store: &Store,
        change: impl FnOnce(&mut Option<Self>),
    ) -> Result<(), safelight_store::StoreError> {
        crate::withdrawn::change_document(store, CONFIRMED, change)
    }
}

/// A folder of the replaced studio, and how it stands here.
#[derive(Debug, Clone)]
pub(crate) struct Located {
    pub former: FormerFolder,
    pub destination: Option<PathBuf>,
    /// True if the folder at the destination is protected, and continues the old one's history.
    pub is_linked: bool,
    pub files: u64,
    pub bytes: u64,
    pub missing_files: u64,
    pub missing_bytes: u64,
    has_catalog: bool,
    changed_ms: u64,
}

/// The plan, with the facts that it was made from.
pub(crate) struct Survey {
    pub situation: Situation,
    pub plan: Plan,
    /// In the order of [`Situation::folders`].
    pub folders: Vec<Located>,
    volumes: Vec<(Arc<FsVolume>, Disk)>,
}

impl Survey {
    pub async fn take(library: &Arc<Library>, answers: &Answers) -> Result<Self, Failure> {
        let engine = &library.engine;
        let me = engine.me;
        let all = histories(engine, move |history| history.studio != me && history.subject != Subject::Names)
            .await?;
        let Candidates { computers, mut folders } = Candidates::of(engine, &all).await?;
        let replaces = answers.replaces.map(NodeId).or_else(|| last_taken_over(library));
        let own = lineage(&engine.store, me);
        let computers = Vec::from_iter(computers.into_iter().filter(|computer| {
            // Those that this computer replaced long ago are no candidates again.
            replaces.is_some() || !own.contains(&computer.id)
        }));
        let studio = replaces.or_else(|| find_predecessor(&engine.name, &engine.site, &computers).id());
        let formers = studio.and_then(|studio| folders.remove(&studio)).unwrap_or_default();
        let snapshots = last_snapshots(&all, &computers, studio);
        let download_bytes = engine.core.ask(download_bytes).await?;

        let library = Arc::clone(library);
        let answers = answers.clone();
        blocking(move || {
            let folders = locate_all(&library, formers, &snapshots, &answers)?;
            let mut disks = Disks::default();
            let open = library.engine.volumes.open();
            let volumes = Vec::from_iter(open.into_iter().map(|volume| (disks.of(volume.dir()), volume)));
            let built_in =
                volumes.iter().filter(|(_, volume)| matches!(volume.marker().media, Media::Ssd | Media::Hdd));
            let shared_disks = built_in.map(|(disk, _)| *disk).collect();
            let describe = |folder: &Located| recovery::Folder {
                studio: studio.unwrap_or(me),
                missing_bytes: folder.missing_bytes,
                has_catalog: folder.has_catalog,
                changed_ms: folder.changed_ms,
                disk: folder.destination.as_deref().map(|path| disks.of(path)),
                is_filling: folder
                    .destination
                    .as_deref()
                    .is_some_and(|path| recovery_state::is_filling(&library.engine.store, path)),
                is_placed: folder.is_linked
                    || answers.destinations.contains_key(&folder.former.path)
                    || answers.started.contains_key(&folder.former.path)
                    || (Answers::confirmed(&library.engine.store).is_some() && folder.destination.is_none()),
            };
            let situation = Situation {
                name: library.engine.name.clone(),
                site: library.engine.site.clone(),
                computers,
                folders: folders.iter().map(describe).collect(),
                free_bytes: disks.free_bytes(),
                shared_disks,
                download_bytes,
                download_bytes_per_second: ASSUMED_BYTES_PER_SECOND,
            };
            let choices = Choices { replaces, also_gone: answers.gone.iter().copied().map(NodeId).collect() };
            let plan = recovery::plan(&situation, &choices);
            let volumes = volumes.into_iter().map(|(disk, volume)| (volume, disk)).collect();
            Ok(Self { situation, plan, folders, volumes })
        })
        .await
    }

    pub fn computer(&self, id: NodeId) -> Option<&Computer> {
        self.situation.computers.iter().find(|computer| computer.id == id)
    }

    pub fn predecessor(&self) -> Option<&Computer> {
        match self.plan.replaces {
            Predecessor::Known(id) => self.computer(id),
            _ => None,
        }
    }

    /// Keeps shards out of the room that the folders need. Returns the bytes that this holds back from backup volumes.
    pub fn reserve_room(&self) -> u64 {
        let reserved = |disk: &Disk| self.plan.reserved_bytes.get(disk).copied().unwrap_or(0);
        for (volume, disk) in &self.volumes {
            volume.set_aside(reserved(disk) + reserved(disk) / FILE_SYSTEM_OVERHEAD_DIVISOR);
        }
        BTreeSet::from_iter(self.volumes.iter().map(|(_, disk)| disk)).into_iter().map(reserved).sum()
    }
}

/// The studio that this computer took over within the last month.
pub(crate) fn last_taken_over(library: &Library) -> Option<NodeId> {
    let engine = &library.engine;
    TakeoverDoc::last(&engine.store)?;
    lineage(&engine.store, engine.me).get(1).copied()
}

/// Updates the room that is kept for the folders of a studio that was taken over.
pub(crate) async fn reserve_room(library: &Arc<Library>) -> Result<(), Failure> {
    if last_taken_over(library).is_some() {
        let answers = Answers::confirmed(&library.engine.store).unwrap_or_default();
        Survey::take(library, &answers).await?.reserve_room();
    }
    Ok(())
}

/// The latest snapshot of each folder of `studio`, and of the studios that it had replaced. The latest comes first.
fn last_snapshots(all: &[History], computers: &[Computer], studio: Option<NodeId>) -> Vec<(History, Mark)> {
    let Some(computer) = computers.iter().find(|computer| Some(computer.id) == studio) else {
        return Vec::new();
    };
    let is_its = |history: &&History| {
        history.studio == computer.id || computer.replaced.iter().any(|(id, _)| *id == history.studio)
    };
    folders_at(all.iter().filter(is_its), u64::MAX)
        .into_iter()
        .map(|(history, mark)| (history.clone(), mark))
        .collect()
}

/// Blocks.
fn locate_all(
    library: &Arc<Library>,
    formers: Vec<FormerFolder>,
    snapshots: &[(History, Mark)],
    answers: &Answers,
) -> Result<Vec<Located>, Failure> {
    let store = &library.engine.store;
    let stored = FormerFolder::all(store);
    let destinations = Destinations::find(library.engine.home.mount().to_owned());
    let mut all = Vec::new();
    for former in formers {
        let is_taken_over = stored.iter().find(|one| one.path == former.path);
        let former = FormerFolder { now_at: is_taken_over.and_then(|one| one.now_at.clone()), ..former };
        let here = former.here(store);
        let is_linked =
            is_taken_over.is_some() && here.as_ref().is_some_and(|here| former.is_linked_to(store, here));
        // A folder inside another one goes where that goes.
        let outer =
            answers.destinations.iter().rev().find_map(|(old, to)| below(&former.path, old, to.as_path()));
        let destination = match here {
            Some(here) if is_linked || former.shoot.is_none() => Some(here),
            here => outer.or(here).or_else(|| destinations.propose(&former)),
        };
        let snapshot = snapshots.iter().find(|(history, _)| match former.shoot {
            None => history.subject == Subject::Working,
            Some(_) => names(&String::from_utf8_lossy(&history.folder)) == names(&former.path),
        });
        let mut folder = Located {
            former,
            destination,
            is_linked,
            files: 0,
            bytes: 0,
            missing_files: 0,
            missing_bytes: 0,
            has_catalog: false,
            changed_ms: snapshot.map_or(0, |(_, mark)| mark.time_ms),
        };
        // A folder inherits the old one's records at its next scan.
        let watched = folder.destination.as_deref().filter(|_| folder.former.shoot.is_some());
        let has_inherited = is_linked && Bequest::of(store, watched).is_none();
        if let Some(here) = folder.destination.clone().filter(|_| has_inherited) {
            folder.measure_records(&Folder::at(library, &here))?;
        } else if let Some((history, mark)) = snapshot {
            folder.measure_snapshot(store, history, *mark)?;
        }
        all.push(folder);
    }
    Ok(all)
}

impl Located {
    fn count(&mut self, path: &[u8], bytes: u64, is_missing: bool) {
        self.files += 1;
        self.bytes += bytes;
        self.missing_files += u64::from(is_missing);
        self.missing_bytes += if is_missing { bytes } else { 0 };
        self.has_catalog |= package(path).is_some();
    }

    /// Blocks.
    fn measure_records(&mut self, here: &Folder) -> Result<(), Failure> {
        here.recorded(|path, item| {
            if let Some(file) = item.file().filter(|file| belongs_in_the_folder(file)) {
                self.count(path, file.bytes, file.presence == Presence::Missing);
            }
            false
        })?;
        Ok(())
    }

    /// Estimates what is missing by the subfolders that exist at the destination. A check of every file would take minutes on a
    /// photo drive that survived. Blocks.
    fn measure_snapshot(&mut self, store: &Store, history: &History, mark: Mark) -> Result<(), Failure> {
        let tree = latest(store.tree(history.id, mark.id)?);
        let top = self.destination.clone().filter(|top| top.is_dir());
        let mut exists: BTreeMap<&[u8], bool> = BTreeMap::new();
        for (path, file) in files(&tree).filter(|(_, file)| belongs_in_the_folder(file)) {
            let is_at = || top.as_ref().is_some_and(|top| top.join(as_path(path)).exists());
            let is_there = *exists.entry(parent(path)).or_insert_with(is_at);
            self.count(path, file.bytes, !is_there);
        }
        Ok(())
    }
}

/// A missing file counts, too: its computer may have been lost during its own recovery.
fn belongs_in_the_folder(file: &FileItem) -> bool {
    matches!(file.presence, Presence::There | Presence::Missing)
}

/// Numbers the file systems that paths are on.
#[derive(Default)]
struct Disks(Vec<PathBuf>);

impl Disks {
    /// `path` need not exist. Blocks.
    fn of(&mut self, path: &Path) -> Disk {
        let mount = drive_of(&real(existing(path))).to_owned();
        let known = self.0.iter().position(|other| *other == mount);
        Disk(known.unwrap_or_else(|| {
            self.0.push(mount);
            self.0.len() - 1
        }))
    }

    /// Blocks.
    fn free_bytes(&self) -> BTreeMap<Disk, u64> {
        let free = |mount: &PathBuf| Space::of(mount).map_or(0, room_for_files);
        self.0.iter().enumerate().map(|(at, mount)| (Disk(at), free(mount))).collect()
    }
}

/// The bytes that come from other places when every roll is read once.
pub(crate) fn download_bytes(node: &Node) -> u64 {
    let live = node.manifest().rolls().filter(|(roll, _)| !node.is_dead(&roll.roll));
    let far = live.filter_map(|(roll, _)| {
        let known = roll_sources(node, &roll.roll)?;
        let (coding, chosen) =
            known.choose(|source| source.within_reach).or_else(|| known.choose(|_| true))?;
        // A silent computer at this place may be the one that burned. Its shards would then come from elsewhere.
        let downloaded = chosen.iter().filter(|source| source.distance.is_far() || !source.within_reach);
        coding.geometry.shard_len().checked_mul(downloaded.count() as u64)
    });
    far.fold(0, u64::saturating_add)
}
