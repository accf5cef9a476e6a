//! What a studio gives the one that replaces it, once its owner has said so there: the buckets' keys, and where its drives were.
//!
//! Another studio cannot ask for that, so whoever steals one gets no bucket's keys.

use std::collections::BTreeMap;

use safelight_bucket::access::Access;
use safelight_core::node::Node;
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::vocabulary::{Media, Role};
use serde::{Deserialize, Serialize};

use super::unlisted;
use crate::app::App;

/// In the store, the id of the heir. In the set-up, a [`Handover`].
pub const KEY: &str = "handover";

#[derive(Clone, Serialize, Deserialize)]
pub struct Handover {
    pub heir: [u8; 32],
    pub buckets: Vec<Access>,
    /// The folder of each volume, by its id.
    pub drives: BTreeMap<String, String>,
    /// It keeps other people's backups, which stay behind.
    pub has_guests: bool,
}

impl Handover {
    pub fn of(app: &App) -> Option<Self> {
        let engine = &app.engine;
        Some(Self {
            has_guests: !app.hosting.guests().is_empty() || !unlisted::last_found(&engine.store).is_empty(),
            heir: engine.store.document::<Option<_>>(KEY)?,
            buckets: engine.buckets().iter().map(|(_, tended)| tended.bucket.client.access()).collect(),
            drives: engine
                .volumes
                .all()
                .iter()
                .map(|(id, (path, _))| (id.to_string(), path.display().to_string()))
                .collect(),
        })
    }
}

/// The studio that says it replaces this one, and since when, milliseconds since 1970.
pub fn heir(node: &Node) -> Option<(NodeId, u64)> {
    let studios = node
        .manifest()
        .members()
        .iter()
        .filter(|(id, member)| member.role == Role::Studio && node.counts(id));
    let claim = |id: &NodeId| {
        Some((*id, node.manifest().node(id)?.predecessors.iter().find(|(old, _)| *old == node.id())?.1))
    };
    studios.filter_map(|(id, _)| claim(id)).max_by_key(|(_, since)| *since)
}

/// The volumes of `studio` that can move to another computer as they are, each with its address if it is a bucket.
pub fn movable(node: &Node, studio: NodeId) -> Vec<(VolumeId, Option<String>)> {
    let staying = node.manifest().each_volume().filter(|(_, info)| !node.is_leaving(&info.volume));
    staying
        .filter_map(|(host, info)| match &info.bucket {
            Some(bucket) => (bucket.tender == studio).then(|| (info.volume, Some(bucket.address.clone()))),
            None => (host == studio && matches!(info.media, Media::Usb | Media::Nas))
                .then_some((info.volume, None)),
        })
        .collect()
}
