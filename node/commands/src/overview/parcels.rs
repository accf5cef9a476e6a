//! What vaults took in and no studio has accepted, as people see it.

use std::collections::BTreeMap;

use safelight_common::notice::public;
use safelight_common::units::{self, format_time};
use safelight_common::{Notice, Step, notice};
use safelight_core::node::{Backlog, Node};
use safelight_engine::names::Names;
use safelight_library::shoots::{ShootView, shoots_of};
use safelight_proto::id::NodeId;
use safelight_proto::record::Roll;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// `inbox`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct InboxDoc {
    /// What no studio has accepted: a line for each shoot and each vault that took some of it in, the latest first.
    pub inbox: Vec<ParcelDoc>,
    /// What was accepted just now.
    pub accepted: Vec<ParcelDoc>,
    /// This node is a studio, and may accept or refuse it.
    pub may_decide: bool,
}

/// What one vault took into one shoot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ParcelDoc {
    /// Name of the shoot; null where it cannot be read, as on a vault.
    pub shoot: Option<String>,
    /// Shoot id.
    pub id: String,
    /// Name of the vault.
    pub taken_in_by: String,
    /// When the last of it was taken in: RFC 3339, UTC.
    pub taken_in: String,
    /// Files of it.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Some of it is over what others take unasked, and waits until a studio accepts it.
    pub waits: bool,
}

/// The shoots that vaults took something into, each with the rolls of it that no studio has accepted.
pub fn inbox(node: &Node, names: &Names) -> Vec<ShootView> {
    let manifest = node.manifest();
    let waits = |roll: &Roll| manifest.is_shown(roll) && manifest.unaccepted_from(&roll.roll).is_some();
    shoots_of(node, names, waits)
}

/// Describes parcels: a line for each shoot and vault, the latest first.
pub fn lines(node: &Node, shoots: &[ShootView]) -> Vec<ParcelDoc> {
    let mut lines: Vec<ParcelDoc> = shoots.iter().flat_map(|shoot| lines_of(node, shoot)).collect();
    lines.sort_by(|one, other| other.taken_in.cmp(&one.taken_in));
    lines
}

fn lines_of(node: &Node, shoot: &ShootView) -> Vec<ParcelDoc> {
    let manifest = node.manifest();
    let mut by_vault: BTreeMap<NodeId, Vec<&Roll>> = BTreeMap::new();
    for roll in &shoot.rolls {
        if let Some(by) = manifest.unaccepted_from(&roll.roll) {
            by_vault.entry(by).or_default().push(roll);
        }
    }
    let latest = |rolls: &[&Roll]| rolls.iter().filter_map(|roll| manifest.roll_timestamp(&roll.roll)).max();
    let line = |(by, rolls): (NodeId, Vec<&Roll>)| ParcelDoc {
        shoot: shoot.name.clone(),
        id: shoot.ids.first().map(ToString::to_string).unwrap_or_default(),
        taken_in_by: node.name_of(&by),
        taken_in: format_time(latest(&rolls).unwrap_or_default()),
        files: rolls.iter().map(|roll| manifest.files_left(roll)).sum(),
        bytes: rolls.iter().map(|roll| node.real_bytes(roll)).fold(0, u64::saturating_add),
        waits: rolls.iter().any(|roll| node.waits_in_inbox(&roll.roll)),
    };
    by_vault.into_iter().map(line).collect()
}

/// What there is to decide about what vaults took in, one sentence for each of them where it is pressing.
pub(crate) fn pressing(node: &Node) -> Vec<Notice> {
    let sentence = |(by, Backlog { waiting, .. }): (NodeId, Backlog)| {
        let site = node.manifest().members().ever(&by).map(|member| format!(" at {}", member.site));
        let who = node.name_of(&by) + &site.unwrap_or_default();
        match waiting {
            0 => notice!(
                "inbox-filling",
                "Photos imported on {} are waiting for your approval. They have used half of the space for \
                 unapproved photos. Review them on a studio: {}",
                public(&who),
                Step::Inbox
            ),
            _ => notice!(
                "inbox-full",
                "{} imported on {} are not protected until you accept them. Keep those cards, and review the \
                 photos on a studio: {}",
                public(&units::bytes(waiting)),
                public(&who),
                Step::Inbox
            ),
        }
    };
    node.backlogs().into_iter().map(sentence).collect()
}
