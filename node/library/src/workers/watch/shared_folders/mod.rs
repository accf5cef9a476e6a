//! Folders that several studios protect: on a share, or on a drive that goes between them.
//!
//! A studio that cannot reach such a folder relies on the others, by what they publish in their node records. If the folder left it
//! with files that were not stored, it requests a scan, and counts those files until another studio has completed that very
//! request. The two need not be on at the same time, and no clocks are compared.

mod fingerprint;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Signal, timing};
use safelight_core::node::Node;
use safelight_core::safety::has_left;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_engine::workers::housekeeping::{publish_shared_folders, shared_folders};
use safelight_proto::limit;
use safelight_proto::record::{FolderScan, SharedFolders};
use safelight_proto::vocabulary::Role;
use safelight_store::db::backlog::Gap;

pub(super) use self::fingerprint::drive_mark;
use self::fingerprint::{Fingerprints, match_on_share};
use crate::checkout::folder::Folder;
use crate::context::Library;

/// The pause after a run is so many times as long as the run.
const PAUSE_FACTOR: u32 = 100;

pub const DRIVE_LEFT_EARLY: &str =
    "its drive was unplugged before the latest changes were backed up. Plug it in again";
pub const SHARE_LEFT_EARLY: &str = "its share was disconnected before the latest changes were backed up. Connect it again, or keep another computer that protects it turned on";

/// The number of the scan request that `gap` stands for. `None` if no scan elsewhere can close it.
pub fn request_of(gap: &Gap) -> Option<u64> {
    gap.mark.filter(|_| [DRIVE_LEFT_EARLY, SHARE_LEFT_EARLY].contains(&gap.reason.to_string().as_str()))
}

struct Studio {
    name: String,
    /// True for a lost or retired studio. Its scan requests still count, because the drive with its unstored work may still exist.
    has_left: bool,
    is_connected: bool,
    folders: SharedFolders,
}

fn other_studios(node: &Node) -> Vec<Studio> {
    let manifest = node.manifest();
    let others =
        manifest.members().iter().filter(|(id, member)| **id != node.id() && member.role == Role::Studio);
    let studios = others.map(|(id, _)| Studio {
        has_left: has_left(node, id),
        name: node.name_of(id),
        is_connected: node.is_near(id),
        folders: manifest.node(id).map(|info| info.shared_folders.clone()).unwrap_or_default(),
    });
    studios.filter(|studio| !studio.has_left || !studio.folders.requested.is_empty()).collect()
}

/// The other studios' mounts and completed scans of one of this studio's folders.
#[derive(Default)]
pub struct Coverage {
    /// A studio that last reported the folder's share as mounted. One that is connected is preferred.
    pub mounted_on: Option<String>,
    /// Whether the studio in `mounted_on` is connected now.
    pub is_live: bool,
    /// This studio's scan requests that another studio has completed.
    pub completed: BTreeSet<u64>,
    /// The name and the request of a studio that has left with unstored work in this folder, until this studio has scanned it.
    pub orphaned: Option<(String, u64)>,
}

impl Coverage {
    /// Never touches the folder's drive.
    pub async fn of(folder: &Folder) -> Result<Self, Failure> {
        let studios = folder.library.engine.core.ask(other_studios).await?;
        if studios.is_empty() {
            return Ok(Self::default());
        }
        let Fingerprints { own, others: names, .. } = folder.with(Fingerprints::of).await?;
        let (former, studios): (Vec<_>, Vec<_>) = studios.into_iter().partition(|studio| studio.has_left);
        let answered = shared_folders(&folder.library.engine).await?.completed;
        let orphaned = former.into_iter().find_map(|studio| {
            let open = studio.folders.requested.difference(&answered).find(|scan| Some(scan.folder) == own);
            Some((studio.name, open?.request))
        });
        let mounting = studios.iter().filter(|studio| !studio.folders.mounted.is_disjoint(&names));
        let best = mounting.max_by_key(|studio| studio.is_connected);
        let scans = studios.iter().flat_map(|studio| &studio.folders.completed);
        Ok(Self {
            mounted_on: best.map(|studio| studio.name.clone()),
            orphaned,
            is_live: best.is_some_and(|studio| studio.is_connected),
            completed: scans.filter(|scan| names.contains(&scan.folder)).map(|scan| scan.request).collect(),
        })
    }
}

/// Publishes this studio's [`SharedFolders`], and carries out the scans that others request.
pub struct SharedFolderReport {
    library: Arc<Library>,
    scans: BTreeMap<FolderScan, Progress>,
}

#[derive(Clone, Copy)]
enum Progress {
    /// A share may still answer from its cache, which lacks the other studio's last saves.
    WaitingSince(Instant),
    /// A whole scan is running. Holds the request number from [`Shared::rescan`](crate::watches::Shared::rescan).
    Scanning(u64),
}

impl SharedFolderReport {
    pub fn new(library: &Arc<Library>) -> Self {
        Self { library: Arc::clone(library), scans: BTreeMap::new() }
    }
}

impl Worker for SharedFolderReport {
    const JOB: Job = Job { name: "shared-folders", activity: "checking folders for your other computers" };

    fn signals(&self) -> Vec<&Signal> {
        let Library { engine, backlog, watches, .. } = &*self.library;
        vec![engine.core.changed(), engine.store.journal_changed(), &backlog.changed, &watches.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let library = Arc::clone(&self.library);
        let studios = library.engine.core.ask(other_studios).await?;
        let folders = if studios.is_empty() { Vec::new() } else { Folder::all(&library) };
        let requests = BTreeSet::from_iter(studios.into_iter().flat_map(|studio| studio.folders.requested));
        let published = shared_folders(&library.engine).await?;
        // An answer stays until its request is withdrawn, because the other studio may be off for days.
        let mut report =
            SharedFolders { completed: &published.completed & &requests, ..SharedFolders::default() };
        let earlier = std::mem::take(&mut self.scans);
        let mut has_shares = false;
        for folder in folders {
            let is_scanned = library.watches.course(&folder.target()).is_scanned();
            let names = folder.with(move |folder| {
                match_on_share(folder, is_scanned && folder.is_here())?;
                Fingerprints::of(folder)
            });
            let Fingerprints { own, others, is_share } = names.await?;
            has_shares |= is_share;
            let gaps = library.backlog.gaps(&folder.inlet());
            if let Some(request) = gaps.get(&folder.path.display().to_string()).and_then(request_of) {
                report.requested.extend(others.into_iter().map(|folder| FolderScan { folder, request }));
            }
            if !is_scanned {
                continue;
            }
            report.mounted.extend(own.filter(|_| is_share));
            for scan in (&requests - &report.completed).into_iter().filter(|scan| Some(scan.folder) == own) {
                match advance(&folder, is_share, earlier.get(&scan).copied()) {
                    Some(progress) => _ = self.scans.insert(scan, progress),
                    None => {
                        tracing::info!(request = scan.request, "a folder was scanned for another studio");
                        report.completed.insert(scan);
                    }
                }
            }
        }
        // Whatever exceeds the limit is not published, so its warning stays.
        report.mounted = report.mounted.into_iter().take(limit::SHARED_FOLDERS).collect();
        report.requested = report.requested.into_iter().take(limit::SHARED_FOLDERS).collect();
        report.completed = report.completed.into_iter().take(limit::SHARED_FOLDERS).collect();
        if report != published {
            publish_shared_folders(&library.engine, report).await?;
        }
        // No signal reports the end of a scan, or that a share has come or gone.
        let must_poll = has_shares || !requests.is_empty();
        Ok(if must_poll { Next::Within(timing().drive_check.active) } else { Next::OnChange })
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(timing().folder_pause, cost * PAUSE_FACTOR)
    }
}

/// Takes a requested scan one step further. Returns `None` once all that it found is stored.
fn advance(folder: &Folder, is_share: bool, progress: Option<Progress>) -> Option<Progress> {
    match progress.unwrap_or_else(|| Progress::WaitingSince(Instant::now())) {
        Progress::WaitingSince(since) if is_share && since.elapsed() < timing().share_cache => {
            Some(Progress::WaitingSince(since))
        }
        Progress::WaitingSince(_) => Some(Progress::Scanning(folder.shared.rescan())),
        Progress::Scanning(number) => {
            // A failed scan also counts as caught up, so the folder's state has to be read after that number.
            let has_ended = *folder.shared.caught_up.borrow() >= number;
            let state = folder.library.watches.course(&folder.target());
            let is_stored = state.is_scanned()
                && state.new_files == 0
                && !folder.library.backlog.is_open(&folder.inlet());
            (!has_ended || !is_stored).then_some(Progress::Scanning(number))
        }
    }
}
