//! Describes the other computers from the manifest, as input for a [recovery plan](crate::recovery).

use std::collections::BTreeMap;

use safelight_proto::id::NodeId;
use safelight_proto::record::{Key, Leaver};
use safelight_proto::vocabulary::Role;

use crate::node::state::State;
use crate::recovery::Computer;

impl State {
    /// All other computers, including removed studios. Their folders are in the journal, so the caller fills those fields in.
    pub fn other_computers(&self) -> Vec<Computer> {
        let manifest = self.manifest();
        let members = manifest.members();
        let last_used = self.last_used();
        let buckets = manifest.each_volume().filter(|(_, info)| info.bucket.is_some()).map(|(host, _)| host);
        let buckets = Vec::from_iter(buckets.chain(self.replaced_bucket_nodes()));
        let ids = members.iter().map(|(id, _)| id).chain(members.removed());
        let describe = |id: &NodeId| {
            let member = members.ever(id)?;
            Some(Computer {
                id: *id,
                name: self.name_of(id),
                site: member.site.clone(),
                is_studio: member.role == Role::Studio,
                answers: self.is_near(id),
                is_lost: manifest.is_lost(id),
                has_left: members.is_removed(id) || manifest.is_retired(&Leaver::Node(*id)),
                last_used_ms: last_used.get(id).copied(),
                has_folders: false,
                has_folder_here: false,
                replaced: manifest.node(id).map(|info| info.predecessors.clone()).unwrap_or_default(),
            })
        };
        ids.filter(|id| **id != self.id() && !buckets.contains(id)).filter_map(describe).collect()
    }

    /// The time of each member's latest roll. Packed rolls are left out, because an idle computer makes those, too.
    fn last_used(&self) -> BTreeMap<NodeId, u64> {
        let manifest = self.manifest();
        let mut latest = BTreeMap::new();
        for (roll, author) in
            manifest.rolls().filter(|(roll, _)| roll.replaces.is_none() && roll.joins.is_empty())
        {
            let stored_ms = manifest.get(&Key::Roll(roll.roll, author)).map_or(0, |entry| entry.hlc.millis());
            let slot = latest.entry(author).or_default();
            *slot = stored_ms.max(*slot);
        }
        latest
    }
}
