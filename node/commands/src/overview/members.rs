//! What people are told of nodes that do not belong to the library any more, and of those whose key two computers have.

use safelight_common::notice::public;
use safelight_common::units::rfc3339;
use safelight_common::{Notice, Step, notice};
use safelight_core::node::Node;
use safelight_proto::vocabulary::Role;

/// Nodes that nobody who counts has let in any more: whether they are known is for the owner to say.
pub fn cut_off(node: &Node) -> impl Iterator<Item = Notice> {
    let cut_off = node.manifest().cut_off();
    let others = cut_off.into_iter().filter(|(id, _)| *id != node.id() && node.belongs());
    others.filter(|(id, _)| !node.manifest().members().is_removed(id)).map(|(id, name)| {
        notice!(
            "member-cut-off",
            "{} ({}) does not belong to your library any more: a computer that was removed had let it in. \
             What is on its drives does not count. If you know it, invite it again, with a new data folder, \
             and add its drives there: {}",
            public(&name),
            public(&id.short()),
            Step::AddVolume.there()
        )
    })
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
                "can pass for that computer, though not read your photos",
                notice!(
                    "`{}` on a studio shuts both out; then invite it again, with a new \
                         data folder",
                    Step::RemoveNode { node: name.clone() }
                ),
            ),
        };
        Some(notice!(
            "home-copied",
            "A COPY OF SAFELIGHT'S DATA FOLDER of {} was started elsewhere, last at {}. No photos are \
             lost, and the copy stops by itself. But whoever has it {}. If you do not know who that is: {}",
            public(&whose),
            public(&seen),
            public(&can),
            next
        ))
    })
}
