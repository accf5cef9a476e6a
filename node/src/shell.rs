//! What every part of the running node works with: the way to the core, the store, the network, the open volumes and the
//! catalogs. Workers get an `Arc` of it.

use std::sync::Arc;

use safelight_core::seal::ReadingKey;
use safelight_proto::id::{LibraryId, NodeId};
use safelight_proto::vocabulary::Site;

use crate::backlog::Backlog;
use crate::browse::cache::Cache;
use crate::catalogs::Catalogs;
use crate::driver::Core;
use crate::hints::Hints;
use crate::home_disk::HomeDisk;
use crate::hours::Gate;
use crate::landing::Landing;
use crate::meter::Meter;
use crate::names::Names;
use crate::net::NetHandle;
use crate::notify::desk::Desk;
use crate::pace::Pace;
use crate::people::People;
use crate::store::Store;
use crate::volumes::Volumes;
use crate::web::addresses::Addresses;
use crate::workers::scrub::Scrubs;
use crate::workers::watch::Watches;

pub struct Shell {
    pub me: NodeId,
    pub library: LibraryId,
    pub site: Site,
    /// Opens rolls, on a studio.
    pub reading_key: Option<ReadingKey>,
    /// The way to the core.
    pub core: Core,
    /// What must not be forgotten.
    pub store: Arc<Store>,
    /// The disk that the home is on.
    pub home: HomeDisk,
    /// What its owner has to know of the folder that the home is in, as it was at the start.
    pub notice: Option<String>,
    /// The network.
    pub net: NetHandle,
    /// Where others are found, beside what they say.
    pub hints: Hints,
    /// This node's volumes.
    pub volumes: Volumes,
    /// Every roll's catalog.
    pub catalogs: Catalogs,
    /// Indexes and thumbnails.
    pub cache: Cache,
    /// Names of shoots, opened once.
    pub names: Names,
    /// What went to whom.
    pub meter: Meter,
    /// How fast shards may go.
    pub pace: Pace,
    /// When shards may go.
    pub gate: Gate,
    /// How far the verification of each volume is, and who works meanwhile.
    pub scrubs: Scrubs,
    /// Whom this node tells what.
    pub desk: Desk,
    /// How its watched folders fare.
    pub watches: Watches,
    /// What was handed over and is not in the library.
    pub backlog: Arc<Backlog>,
    /// What phones and browsers have sent.
    pub landing: Arc<Landing>,
    /// Who may use its dashboard.
    pub people: People,
    /// Where that is found.
    pub web: Addresses,
    /// Held by whoever changes the working folder, or what is noted of it. Counts how often it was filled.
    pub working: tokio::sync::Mutex<u64>,
}
