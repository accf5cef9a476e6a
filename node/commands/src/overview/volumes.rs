//! The drives of the library, as `status` and `volumes` show them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use safelight_common::units::{rfc3339, short};
use safelight_common::{Notice, notice, wall_millis};
use safelight_core::node::Node;
use safelight_drive::volumes::State;
use safelight_library::remedy::{drive_label, explain_fault};
use safelight_platform::fs::access::user;
use safelight_proto::id::VolumeId;
use safelight_proto::record::VolumeFault;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::local::Local;

/// How a volume stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum VolumeState {
    /// Mounted and written to.
    Ok,
    /// Mounted, and no room left.
    Full,
    /// Mounted, and takes no writes.
    ReadOnly,
    /// Not there now: unmounted, another volume in its place, or its node is away. Never "deleted".
    Unavailable,
    /// Declared lost, or on a lost node.
    Lost,
    /// To be emptied; some shoots still need what is on it.
    Leaving,
    /// Emptied: nothing on it is needed any more.
    Retired,
}

/// One volume, in `status` and `volumes`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct VolumeDoc {
    /// Volume id.
    pub id: String,
    /// What sentences call it. Empty from older nodes.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Id of its node.
    pub node: String,
    /// What people call that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_name: Option<String>,
    /// Where it is.
    pub site: String,
    /// What it is.
    pub media: String,
    /// Room on it that Safelight may use.
    pub capacity_bytes: u64,
    /// Room that shards, staging and trash take.
    pub used_bytes: u64,
    /// How it stands.
    pub state: VolumeState,
    /// When every shard on it was last read and verified: RFC 3339, UTC; null when it never was.
    #[serde(default)]
    pub scrubbed: Option<String>,
    /// Shards that were found bad then.
    #[serde(default)]
    pub scrubbed_bad: u64,
    /// Bytes on it that moves and repairs left over, and that go after their quarantine; known on its own node only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub surplus_bytes: Option<u64>,
    /// When it was made: RFC 3339, UTC; null where that is not known.
    #[serde(default)]
    pub since: Option<String>,
    /// How old it is since then.
    #[serde(default)]
    pub age_days: Option<u64>,
    /// It is as old as `volume.age` or older: its replacement is to be planned.
    #[serde(default)]
    pub replace: bool,
    /// Its folder, known on its own node only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// Its address, if it is a storage bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bucket: Option<String>,
    /// Why it cannot be used in full although it is plugged in, and how to fix that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<Notice>,
    /// While it is leaving: the folders and guests on the same drive that keep it from being retired.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept_for: Vec<Notice>,
}

/// Whether the drive of a leaving volume may be erased.
pub enum Erasure {
    Cleared,
    Refused(Vec<Notice>),
}

impl Erasure {
    pub fn reasons(&self) -> &[Notice] {
        match self {
            Self::Cleared => &[],
            Self::Refused(reasons) => reasons,
        }
    }
}

impl VolumeDoc {
    /// Its name, or what an older node tells of it.
    pub fn title(&self) -> String {
        if self.name.is_empty() {
            format!("{} drive {}", self.media, short(&self.id))
        } else {
            self.name.clone()
        }
    }
}

const DAY_SECONDS: u64 = 86_400;

/// `volumes`, with the bytes of shards that each has.
pub fn volumes(
    node: &Node,
    local: &Local,
    used: &BTreeMap<VolumeId, u64>,
    leaving: &BTreeMap<VolumeId, Erasure>,
) -> Vec<VolumeDoc> {
    let manifest = node.manifest();
    let now = wall_millis();
    let present =
        manifest.volumes().into_iter().filter(|(id, _)| leaving.contains_key(id) || !node.drive_has_left(id));
    let documents = present.map(|(id, (host, info))| {
        let here = local.volumes.get(&id).filter(|_| host == node.id());
        let scrubbed = manifest.scrubbed(&id);
        let unavailable = matches!(here, Some((_, State::Unavailable(_))));
        let state = match () {
            () if !node.counts(&host) => VolumeState::Lost,
            () if unavailable || info.absent > 0 => VolumeState::Unavailable,
            () if matches!(leaving.get(&id), Some(Erasure::Cleared)) => VolumeState::Retired,
            () if node.is_leaving(&id) => VolumeState::Leaving,
            () if info.bucket.as_ref().is_some_and(|bucket| bucket.problem.is_some()) => {
                VolumeState::ReadOnly
            }
            () if matches!(here, Some((_, State::Open(open))) if open.is_read_only()) => {
                VolumeState::ReadOnly
            }
            () if info.fault == Some(VolumeFault::WriteDenied) => VolumeState::ReadOnly,
            () if info.free == 0 || info.refuses > 0 => VolumeState::Full,
            () => VolumeState::Ok,
        };
        let age = (info.since > 0).then(|| Duration::from_millis(now.saturating_sub(info.since)));
        let stays = !matches!(state, VolumeState::Lost | VolumeState::Leaving | VolumeState::Retired);
        let old = age.is_some_and(|age| age >= local.volume_age);
        VolumeDoc {
            id: id.to_string(),
            name: drive_name(node, local, &id),
            node: host.to_string(),
            node_name: manifest.node(&host).map(|said| said.name.clone()),
            site: manifest.site_of(info, &host).map(|site| site.name().to_owned()).unwrap_or_default(),
            media: info.media.to_string(),
            capacity_bytes: info.capacity,
            used_bytes: used.get(&id).copied().unwrap_or_default(),
            state,
            since: age.map(|_| rfc3339(info.since)),
            age_days: age.map(|age| age.as_secs() / DAY_SECONDS),
            replace: old && stays && info.bucket.is_none(),
            bucket: info.bucket.as_ref().map(|bucket| bucket.address.clone()),
            problem: drive_problem(node, local, &id).filter(|_| state != VolumeState::Lost),
            scrubbed: scrubbed.map(|(at, _)| rfc3339(at.millis())),
            scrubbed_bad: scrubbed.map_or(0, |(_, scrubbed)| scrubbed.bad),
            surplus_bytes: here.map(|_| node.surplus_on(&id)),
            kept_for: leaving.get(&id).map(Erasure::reasons).unwrap_or_default().to_vec(),
            path: here.map(|(path, _)| path.display().to_string()),
        }
    });
    documents.collect()
}

/// Explains a drive's fault. Its own computer adds the user that runs Safelight, or the system's error.
pub(super) fn drive_problem(node: &Node, local: &Local, id: &VolumeId) -> Option<Notice> {
    let (host, info) = node.manifest().volume(id)?;
    let fault = info.fault?;
    let text = explain_fault(&drive_name(node, local, id), fault);
    let detail = match local.volumes.get(id).filter(|_| host == node.id()) {
        None => None,
        Some(_) if fault != VolumeFault::ReadFailed => Some(notice!(" Safelight runs as user {}.", user())),
        Some((_, State::Open(open))) => {
            open.unreadable().map(|found| notice!(" The error is: {}", found.reason))
        }
        Some(_) => None,
    };
    Some(detail.iter().fold(text, Notice::then))
}

/// The name that its owner knows a drive by: its label, or else its computer and type, and on this computer its folder.
pub(crate) fn drive_name(node: &Node, local: &Local, id: &VolumeId) -> String {
    match (node.manifest().volume(id), local.volumes.get(id)) {
        (Some((host, info)), Some((path, _))) if host == node.id() => {
            let label = drive_label(path).filter(|label| {
                let has_it = |(other, _): &&(PathBuf, State)| drive_label(other).as_ref() == Some(label);
                local.volumes.values().filter(has_it).count() == 1
            });
            label.unwrap_or_else(|| {
                format!("{}'s {} drive ({})", node.name_of(&host), info.media, path.display())
            })
        }
        _ => node.drive_name(id),
    }
}
