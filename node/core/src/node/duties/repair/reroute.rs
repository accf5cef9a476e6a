//! Changes of a layout that spare the line. A studio makes them for its own volumes, and they need no new shards.

use std::collections::BTreeSet;

use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::record::{Body, Layout};

use crate::manifest::holds;
use crate::node::duties::repair::Repairs;
use crate::node::state::{Context, State};
use crate::place::kept_free;
use crate::repair::{NOWHERE, layout_meets};

impl Repairs {
    /// Publishes a better layout for `roll`, whose present one is `fine` or not.
    pub(crate) fn reroute(&mut self, cx: &mut Context<Self>, roll: RollId, fine: bool) {
        if fine && !cx.shards().has_staged(&roll) || !cx.am_studio() || cx.is_dead(&roll) {
            return;
        }
        let Some((old, coding)) = cx.manifest().laid_out(&roll) else { return };
        let volumes = if fine { shortened(cx, old) } else { Some(with_stand_ins(cx, old)) };
        let Some(volumes) = volumes.filter(|volumes| *volumes != old.volumes && !cx.is_blind()) else {
            return;
        };
        let tried = self.rerouted.len();
        let changed = (0u8..).zip(volumes.iter().zip(&old.volumes)).filter(|(_, (new, old))| new != old);
        self.rerouted.extend(changed.map(|(index, (volume, _))| (roll, old.coding, index, *volume)));
        if self.rerouted.len() == tried {
            return;
        }
        let added =
            Vec::from_iter(volumes.iter().copied().filter(|volume| fine && !old.volumes.contains(volume)));
        let (layout, bytes) = (Layout { volumes, levels: false, ..old.clone() }, coding.shard_bytes);
        cx.pool_mut().take_room(&added, bytes);
        cx.publish(vec![Body::Layout(layout)]);
    }
}

/// The layout with this node's volumes in place of a lost studio's, where they have the same shards since a recovery.
fn with_stand_ins(state: &State, layout: &Layout) -> Vec<VolumeId> {
    let mut volumes = layout.volumes.clone();
    let is_lost = |volume: &VolumeId| {
        state.manifest().host_of(volume).is_none_or(|host| state.is_studio(&host) && !state.counts(&host))
    };
    for (volume, shard) in state.shards().of_roll(&layout.roll) {
        if let Some(place) = volumes.get_mut(usize::from(shard.index))
            && shard.coding == layout.coding
            && !shard.staged
            && *place != NOWHERE
            && is_lost(place)
            && state.takes(&volume)
        {
            *place = volume;
        }
    }
    volumes
}

/// The layout without the shards that still wait for other sites, if a drive that was added here since meets the rule instead.
fn shortened(state: &State, layout: &Layout) -> Option<Vec<VolumeId>> {
    let (manifest, topology) = (state.manifest(), state.pool().all());
    let laid_out_ms = manifest.layout_timestamp(&layout.roll)?.millis();
    let own = state
        .ledger()
        .keys()
        .filter_map(|volume| Some((manifest.volume(volume)?.1, topology.volume(*volume)?)));
    let (info, view) = own
        .filter(|(info, _)| {
            info.since > laid_out_ms && info.site.is_none() && !layout.volumes.contains(&info.volume)
        })
        .max_by_key(|(_, view)| view.free)?;
    // Literal copies and what was paid for are asked for as they are.
    let rule = Some(state.rule_of(manifest.body(&layout.roll)?))
        .filter(|rule| !rule.full && rule.spend.is_none())?;
    let (coding, held) = (manifest.coding(&layout.roll, &layout.coding)?, manifest.holdings(&layout.roll));
    let unsent = Vec::from_iter((0u8..).zip(&layout.volumes).filter(|(index, volume)| {
        !holds(held.get(&layout.coding), volume, *index)
            && manifest.host_of(volume).is_some_and(|host| state.is_off_site(&host))
    }));
    let fitting = (view.free.saturating_sub(kept_free(info.capacity)) / coding.shard_bytes.max(1)) as usize;
    let awaiting = BTreeSet::from_iter(unsent.iter().map(|(_, volume)| Some(*volume)));
    // All of them, or else those for one volume.
    [None].into_iter().chain(awaiting).find_map(|only| {
        let spared =
            Vec::from_iter(unsent.iter().filter(|(_, volume)| only.is_none_or(|only| only == *volume)));
        let with_shards_here = |count| {
            let mut volumes = layout.volumes.clone();
            for (number, (index, _)) in spared.iter().enumerate() {
                volumes[usize::from(*index)] = if number < count { info.volume } else { NOWHERE };
            }
            volumes
        };
        (1..=spared.len().min(fitting))
            .map(with_shards_here)
            .find(|volumes| layout_meets(topology, &rule, coding.k, volumes))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::state::testing::{CODING, Fixture, ROLL, STUDIO, VAULT, shard, volume};
    use crate::settings::Settings;

    #[test]
    fn a_stand_in_that_another_node_undoes_is_not_published_again() {
        let (mut node, mut repairs) = (Fixture::new(Settings::default()), Repairs::default());
        node.add_roll(STUDIO);
        node.change(|state| state.open_volume(volume(STUDIO), vec![shard(0)]));
        let lost = volume(9);
        for expected in [volume(STUDIO), lost] {
            let volumes = vec![lost, volume(VAULT)];
            node.receive(VAULT, Body::Layout(Layout { roll: ROLL, coding: CODING, volumes, levels: false }));
            node.run(|cx| repairs.reroute(cx, ROLL, false));
            assert_eq!(node.state.manifest().layout(&ROLL).map(|layout| layout.volumes[0]), Some(expected));
        }
    }
}
