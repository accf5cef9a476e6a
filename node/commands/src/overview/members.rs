//! What people are told of nodes that do not belong to the library any more, and of those whose key two computers have.

use safelight_common::notice::public;
use safelight_common::units::{moment, plain, rfc3339};
use safelight_common::{Notice, Step, notice, wall_millis};
use safelight_core::node::{Condition, Node};
use safelight_engine::hosting::NOTICE_MS;
use safelight_proto::id::NodeId;
use safelight_proto::vocabulary::Role;

/// The warning about a vault that only a removed studio had admitted. The command has the whole id: a member may have the same
/// name or short id.
pub fn cut_off(node: &Node, id: &NodeId) -> Notice {
    let name = node.manifest().cut_off().remove(id).unwrap_or_default();
    notice!(
        "member-cut-off",
        "{} is locked out, because the computer that invited it was removed. If it is yours, its drives may have \
         photos that your library lacks. Do not import cards there. Add its drives on a studio: {}. Or read \
         them directly: {}. When that is done, or if it is not yours, remove it on a studio: {}",
        public(&plain(name)),
        Step::AddVolume,
        Step::Salvage,
        Step::RemoveNode { node: id.to_string() }
    )
}

/// A sentence for each node of whose home a copy ran lately.
pub fn twins(node: &Node) -> impl Iterator<Item = Notice> {
    node.manifest().members().iter().filter_map(|(id, member)| {
        let seen = rfc3339(node.twin_seen(id)?);
        let name = node.name_of(id);
        let (whose, place) = match *id == node.id() {
            true => ("this computer", "here"),
            false => (name.as_str(), "there"),
        };
        let (can, next) = match member.role {
            Role::Studio => (
                "can read your photos",
                notice!(
                    "stop Safelight {}, give it a new key with `{}`, and \
                         start it again",
                    public(&place),
                    Step::RekeyWithPhrase
                ),
            ),
            Role::Vault => (
                "can impersonate that computer, but cannot read your photos",
                notice!(
                    "remove it on a studio with `{}`, then invite it again with a new data folder",
                    Step::RemoveNode { node: name.clone() }
                ),
            ),
        };
        Some(notice!(
            "home-copied",
            "A copy of Safelight's data folder from {} was started elsewhere, last at {}. No photos are lost, \
             and the copy stops automatically. But whoever has it {}. If you do not know who that is, {}",
            public(&whose),
            public(&seen),
            public(&can),
            next
        ))
    })
}

/// The vaults whose owners have given notice, for as long as that runs or the library needs them.
pub fn notices_given(node: &Node) -> Vec<Notice> {
    let (manifest, now) = (node.manifest(), wall_millis());
    let is_bucket = |id| manifest.each_volume().any(|(host, info)| host == id && info.bucket.is_some());
    let vaults =
        manifest.members().iter().filter(|(_, member)| member.role == Role::Vault && node.can_read());
    let has_successor = |id: &NodeId| {
        let is_at_its_site = |other: &NodeId| manifest.stands_at(other) == manifest.stands_at(id);
        manifest.each_volume().any(|(host, info)| {
            is_at_its_site(&host) && node.volume_counts(&info.volume) && !node.is_leaving(&info.volume)
        })
    };
    let told = vaults.filter_map(|(id, _)| {
        let end = manifest.gave_notice_at(id).filter(|_| node.counts(id) && !is_bucket(*id))?.millis().saturating_add(NOTICE_MS);
        let name = public(&plain(&node.name_of(id)));
        let has_lost_folder = manifest.each_volume().any(|(host, info)| host == *id && node.is_given_up(&info.volume));
        match node.condition(id)? {
            Condition::Retired if has_lost_folder => (now < end).then(|| notice!(
                "host-gave-notice",
                "{} has given notice, and your backup there is gone. If any photos are missing, ask its owner to \
                 look for that folder",
                name
            )),
            Condition::Retired => (now < end && !has_successor(id)).then(|| notice!("host-gave-notice", "{} has given notice, and no longer holds anything that you need. If you still need that place, ask its owner to withdraw the notice", name)),
            _ if now >= end => Some(notice!(
                "host-gave-notice",
                "{} gave notice, which ended on {}. It may delete your photos at any time. If you need another place, add one: {}. If it no longer has them: {}",
                name, public(&moment(&rfc3339(end))), Step::Invite, Step::LostNode { node: id.short() }
            )),
            _ => Some(notice!(
                "host-gave-notice",
                "{} has given notice, and may stop keeping your photos on {}. New cards and edits are no longer \
                 backed up there. Safelight moves the backup automatically if your other drives and places are \
                 enough. If they are not, add a place now: {}",
                name, public(&moment(&rfc3339(end))), Step::Invite
            )),
        }
    });
    told.collect()
}
