//! The handle that the engine's workers, and the layers above, share.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, RwLock};
use safelight_bucket::{Bucket, BucketError};
use safelight_common::{Gate, Notice, Period, Signal};
use safelight_core::safety;
use safelight_core::seal::ReadingKey;
use safelight_drive::FsVolume;
use safelight_drive::volumes::Volumes;
use safelight_net::NetHandle;
use safelight_net::meter::Meter;
use safelight_net::pace::Pace;
use safelight_proto::id::{Hash, LibraryId, NodeId, VolumeId};
use safelight_proto::record::{BacklogCounts, SharedFolders, Way};
use safelight_proto::vocabulary::Site;
use safelight_store::Store;
use safelight_store::catalogs::Catalogs;

use crate::driver::{Core, Stopped};
use crate::hints::Hints;
use crate::home_disk::HomeDisk;
use crate::names::Names;
use crate::probes::{CardSurvey, Depth, Doubt, Probes};
use crate::scrubs::Scrubs;
use crate::tasks::Health;
use crate::transfers::Transfers;

/// A running node below the level of photos: its core, store, network and volumes.
pub struct Engine {
    pub me: NodeId,
    /// This computer's name.
    pub name: String,
    pub library_id: LibraryId,
    pub site: Site,
    /// Opens rolls; only a studio has it.
    pub reading_key: Option<ReadingKey>,
    /// Whether declarations of drives and machines are taken as they are.
    pub trust_declared: bool,
    /// This computer has a battery. Never set while declarations are trusted.
    pub(crate) is_laptop: bool,
    /// Sends events and queries to the core.
    pub core: Core,
    pub store: Arc<Store>,
    /// Free space on the disk of the data folder.
    pub home: HomeDisk,
    /// A warning about the data folder, found at the start.
    pub notice: Option<Notice>,
    pub net: NetHandle,
    /// Addresses of peers, beside those that they announce.
    pub hints: Hints,
    pub volumes: Volumes,
    /// The free bytes that each of them has beyond its limit.
    pub headroom: Mutex<BTreeMap<VolumeId, u64>>,
    /// When each volume last answered a check since this process started, milliseconds since 1970.
    pub(crate) last_checked: Mutex<BTreeMap<VolumeId, u64>>,
    /// The sealed catalog of every roll.
    pub catalogs: Catalogs,
    /// Decrypted shoot names and exact sizes.
    pub names: Names,
    /// Bytes sent to each peer.
    pub meter: Meter,
    pub transfers: Transfers,
    /// Rate limits for shards, which all nodes of this process share.
    pub pace: Arc<Pace>,
    /// The hours in which shards may move.
    pub gate: Gate,
    pub scrubs: Scrubs,
    /// How the background work fares, that of the tended buckets included.
    pub workers: Health,
    /// Set by the library, which knows the folders.
    pub find_originals: OnceLock<FindOriginals>,
    pub(crate) probes: Probes,
    /// The peers whose last check of this depth failed.
    pub(crate) doubts: Mutex<BTreeMap<(NodeId, Depth), Doubt>>,
    /// When the last full check that each peer passed began, in milliseconds since 1970.
    pub(crate) confirmed: Mutex<BTreeMap<NodeId, u64>>,
    /// Whether this computer has files that the library lacks. Known only while it is being retired.
    pub(crate) has_backlog: Mutex<Option<bool>>,
    /// See [`NodeInfo::erasable`](safelight_proto::record::NodeInfo::erasable). After a start it names no drive until they are checked again.
    pub(crate) erasable: Mutex<Option<BTreeSet<VolumeId>>>,
    /// `None` until the library has counted. So long the node record keeps what it said before the start.
    pub(crate) studio_report: Mutex<Option<StudioReport>>,
    /// See [`NodeInfo::sightings`](safelight_proto::record::NodeInfo::sightings). `None` while the recorded ones hold.
    pub(crate) sightings: Mutex<Option<BTreeMap<VolumeId, u64>>>,
    /// `None` while the recorded ones hold.
    pub(crate) shared_folders: Mutex<Option<SharedFolders>>,
    /// Held while the node record is put together and published. Otherwise a slow caller could publish older parts after newer ones.
    pub(crate) publishing: tokio::sync::Mutex<()>,
    /// For each open volume whose drive was searched, the folders of the other volumes on it.
    pub(crate) found_beside: Mutex<BTreeMap<VolumeId, BTreeMap<VolumeId, PathBuf>>>,
    pub(crate) alert_channels: AlertChannels,
    /// Set on the node of a bucket.
    pub(crate) tended: Option<Arc<Tended>>,
    /// The nodes of the buckets that this one tends.
    pub(crate) bucket_nodes: RwLock<BTreeMap<NodeId, Arc<Engine>>>,
}

/// Returns the paths of those of some files that lie in this computer's folders. Blocks.
pub type FindOriginals = Box<dyn Fn(&BTreeSet<Hash>) -> BTreeMap<Hash, PathBuf> + Send + Sync>;

/// The parts of a studio's node record that the layers above supply.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StudioReport {
    pub backlog: BacklogCounts,
    pub predecessors: Vec<(NodeId, u64)>,
}

/// A provider that has reported a download cap is not asked for shards for this long.
const DOWNLOAD_CAP_PAUSE: Duration = Duration::from_secs(15);

/// What the node of a bucket has in place of drives.
pub struct Tended {
    pub bucket: Arc<Bucket>,
    pub volume: VolumeId,
    pub(crate) tender: Arc<Engine>,
    /// Why the bucket could not be read at the last look.
    pub(crate) read_problem: Mutex<Option<BucketError>>,
    /// When the provider last refused a download because of a cap.
    pub(crate) capped_at: Mutex<Option<Instant>>,
    pub(crate) unmerged: Mutex<Unmerged>,
    /// Asks for a survey, after a read has failed.
    pub(crate) suspicion: Signal,
    pub(crate) surveying: tokio::sync::Mutex<()>,
    pub(crate) card_survey: tokio::sync::Mutex<Option<CardSurvey>>,
    pub(crate) archiving: tokio::sync::Mutex<()>,
}

/// What the last survey found in a bucket and could not bring into the library.
#[derive(Debug, Clone, Copy, Default)]
pub struct Unmerged {
    /// Batches of records that cannot be read.
    pub damaged_batches: usize,
    /// Bytes of shards whose rolls the library does not know.
    pub unknown_bytes: u64,
}

impl Tended {
    pub(crate) fn new(bucket: Bucket, tender: Arc<Engine>) -> Self {
        let (read_problem, suspicion, surveying, archiving) = Default::default();
        Self {
            volume: bucket.marker().volume,
            bucket: Arc::new(bucket),
            tender,
            read_problem,
            capped_at: Mutex::default(),
            unmerged: Mutex::default(),
            suspicion,
            surveying,
            card_survey: None.into(),
            archiving,
        }
    }

    pub fn unmerged(&self) -> Unmerged {
        *self.unmerged.lock()
    }

    pub fn read_problem(&self) -> Option<BucketError> {
        self.read_problem.lock().clone()
    }

    /// Whether the provider refuses downloads because of a cap, as far as the last attempt showed.
    pub(crate) fn is_capped(&self) -> bool {
        self.capped_at.lock().is_some_and(|at| at.elapsed() < DOWNLOAD_CAP_PAUSE)
            || matches!(self.read_problem(), Some(BucketError::SpendingCap { .. }))
    }

    /// Whether the bucket is being listed. Shards that are new to this node count only afterwards.
    pub fn is_surveying(&self) -> bool {
        self.surveying.try_lock().is_err()
    }

    pub fn problem(&self) -> Option<BucketError> {
        self.read_problem().or_else(|| self.bucket.write_problem())
    }
}

impl Engine {
    /// The evidence that every assessment and every clearance needs.
    pub fn health(&self) -> safety::Health {
        safety::Health {
            has_stopped_worker: self.workers.has_stopped(),
            cannot_write: self.core.is_held_up(),
        }
    }

    /// Whether this node can open photos, as only a studio can.
    pub fn has_reading_key(&self) -> bool {
        self.reading_key.is_some()
    }

    /// The length of `period` as things are. A worker that goes by it also listens to [`Self::activity`].
    pub fn period(&self, period: Period) -> Duration {
        if self.core.is_quiet() && !self.scrubs.is_busy() { period.idle } else { period.active }
    }

    /// The signals that end an idle time.
    pub fn activity(&self) -> Vec<&Signal> {
        vec![self.core.changed(), &self.scrubs.busy_changed]
    }

    /// The open volumes that new shards may be written to, with their room. A leaving one or a carrier takes none, not even for a while.
    pub async fn rooms(&self) -> Result<BTreeMap<VolumeId, (Arc<FsVolume>, u64)>, Stopped> {
        let rooms = self.volumes.rooms().await;
        self.core
            .ask(move |node| {
                rooms
                    .into_iter()
                    .filter(|(id, _)| !node.is_leaving(id) && node.carried_to(id).is_none())
                    .collect()
            })
            .await
    }

    /// The buckets that this node tends, each with its own node.
    pub fn buckets(&self) -> Vec<(Arc<Self>, Arc<Tended>)> {
        self.bucket_nodes
            .read()
            .values()
            .filter_map(|node| Some((Arc::clone(node), node.tended.clone()?)))
            .collect()
    }

    /// The node of this computer: this one, or its tender.
    pub(crate) fn computer(&self) -> &Self {
        self.tended.as_ref().map_or(self, |tended| &tended.tender)
    }

    /// The engine of `node` if it is this one's tender, or a bucket's node in this process. Shards reach it without the network.
    pub(crate) fn in_process(&self, node: &NodeId) -> Option<Arc<Self>> {
        let tender = self.tended.as_ref().map(|tended| &tended.tender).filter(|tender| tender.me == *node);
        tender.cloned().or_else(|| self.computer().bucket_nodes.read().get(node).cloned())
    }
}

/// Returns the alert channels of this node and what it sent on them, for its node record.
pub type AlertChannels = Box<dyn Fn() -> Vec<Way> + Send + Sync>;
