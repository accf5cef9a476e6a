//! Facts about this node that the core does not have.

use std::collections::BTreeMap;
use std::time::Duration;

use safelight_drive::volumes::State;
use safelight_engine::{Engine, settings};
use safelight_net::Connection;
use safelight_net::meter::Sent;
use safelight_proto::id::{NodeId, VolumeId};

use super::links::Speeds;

/// Connections, volumes and settings of this node.
#[derive(Default)]
pub struct Local {
    /// Its addresses, as it announces them.
    pub addresses: Vec<String>,
    /// Who is connected.
    pub connections: BTreeMap<NodeId, Connection>,
    pub volumes: BTreeMap<VolumeId, (std::path::PathBuf, State)>,
    /// What was sent to each peer lately.
    pub sent: BTreeMap<NodeId, Sent>,
    /// How fast bytes go, and at what hours.
    pub speeds: Speeds,
    pub opens_at: Option<String>,
    /// Older drives are to be replaced.
    pub volume_age: Duration,
}

pub fn local_state(engine: &Engine) -> Local {
    Local {
        addresses: engine.net.addresses().iter().map(ToString::to_string).collect(),
        connections: engine.net.connected(),
        volumes: engine.volumes.all(),
        sent: engine.meter.read(),
        speeds: Speeds::measured(engine),
        opens_at: engine.gate.opens_at(),
        volume_age: settings::volume_age(&engine.store),
    }
}
