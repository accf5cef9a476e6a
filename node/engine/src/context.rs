//! The handle that the engine's workers, and the layers above, share.

use std::sync::Arc;

use safelight_common::Gate;
use safelight_core::seal::ReadingKey;
use safelight_drive::volumes::Volumes;
use safelight_net::NetHandle;
use safelight_net::meter::Meter;
use safelight_net::pace::Pace;
use safelight_proto::id::{LibraryId, NodeId};
use safelight_proto::record::Way;
use safelight_proto::vocabulary::Site;
use safelight_store::Store;
use safelight_store::catalogs::Catalogs;

use crate::driver::Core;
use crate::hints::Hints;
use crate::home_disk::HomeDisk;
use crate::names::Names;
use crate::scrubs::Scrubs;
use crate::tasks::Crashes;

/// A running node below the level of photos: its core, store, network and volumes.
pub struct Engine {
    pub me: NodeId,
    /// This computer's name.
    pub name: String,
    pub library_id: LibraryId,
    pub site: Site,
    /// Opens rolls; only a studio has it.
    pub reading_key: Option<ReadingKey>,
    /// Sends events and queries to the core.
    pub core: Core,
    pub store: Arc<Store>,
    /// Free space on the disk of the data folder.
    pub home: HomeDisk,
    /// A warning about the data folder, found at the start.
    pub notice: Option<String>,
    pub net: NetHandle,
    /// Addresses of peers, beside those that they announce.
    pub hints: Hints,
    pub volumes: Volumes,
    /// The sealed catalog of every roll.
    pub catalogs: Catalogs,
    /// Decrypted shoot names and exact sizes.
    pub names: Names,
    /// Bytes sent to each peer.
    pub meter: Meter,
    /// Rate limits for shards.
    pub pace: Pace,
    /// The hours in which shards may move.
    pub gate: Gate,
    pub scrubs: Scrubs,
    /// Background tasks that a bug has ended.
    pub crashes: Crashes,
    pub(crate) alert_channels: AlertChannels,
}

/// Returns the alert channels of this node and what it sent on them, for its node record.
pub type AlertChannels = Box<dyn Fn() -> Vec<Way> + Send + Sync>;
