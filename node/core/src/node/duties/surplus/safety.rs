//! Which surplus shards may go.

use std::collections::BTreeSet;

use safelight_proto::id::{CodingId, Hash, RollId, VolumeId};
use safelight_proto::record::{Layout, Roll};
use safelight_proto::vocabulary::Rule;

use crate::event::Shard;
use crate::node::state::State;
use crate::place::{RollStanding, RollView, Topology, evaluate, evaluate_roll};
use crate::repair::NOWHERE;

/// Whether the layout wants `shard` where it lies, or it waits there for the volume that the layout wants it on.
pub(super) fn wants(layout: &Layout, volume: &VolumeId, shard: &Shard) -> bool {
    let place = layout.volumes.get(usize::from(shard.index)).filter(|place| **place != NOWHERE);
    layout.coding == shard.coding && place.is_some_and(|place| shard.staged || place == volume)
}

/// Whether a shard's quarantine as surplus is over, and nobody was promised that it stays.
pub(super) fn may_be_dropped(state: &State, place: &(VolumeId, Hash)) -> bool {
    let memory = state.memory();
    let over = |since: &u64| since.saturating_add(state.settings().quarantine) <= memory.running;
    memory.surplus.get(place).is_some_and(over)
        && memory.promised.get(place).is_none_or(|until| *until <= memory.running)
}

/// Whether `roll` does as well with what is promised and what the layout wants here as it does with everything.
pub(super) fn is_enough(state: &State, roll: &RollId, promised: &BTreeSet<(VolumeId, Hash)>) -> bool {
    let Some(body) = state.manifest().body(roll) else { return false };
    let Some((layout, _)) = state.manifest().laid_out(roll).filter(|_| !state.is_dead(roll)) else {
        return false;
    };
    let mut kept: BTreeSet<(VolumeId, CodingId, u8)> = BTreeSet::new();
    for (id, coding) in state.manifest().codings(roll) {
        for (index, hash) in (0u8..).zip(&coding.shards) {
            let of_this = promised.iter().filter(|(_, of)| of == hash);
            kept.extend(of_this.map(|(volume, _)| (*volume, id, index)));
        }
    }
    let own =
        state.shards().of_roll(roll).filter(|(volume, shard)| wants(layout, volume, shard) && !shard.staged);
    kept.extend(own.map(|(volume, shard)| (volume, shard.coding, shard.index)));

    let all = state.roll_view(body);
    let mut rest = all.clone();
    let mut stands: BTreeSet<(u16, VolumeId)> = BTreeSet::new();
    // Who says that fewer shards are enough may be a thief.
    let needed = state.manifest().shards_needed(roll);
    for (coding, id) in rest.codings.iter_mut().zip(state.manifest().codings(roll).keys()) {
        coding.holdings.retain(|held| {
            u8::try_from(held.index).is_ok_and(|index| kept.contains(&(held.volume, *id, index)))
        });
        coding.k = needed.get(id).map_or(coding.k, |needed| *needed.end());
        if *id == layout.coding {
            stands.extend(coding.holdings.iter().map(|held| (held.index, held.volume)));
        }
    }
    let topology = state.staying().with_sites_apart();
    if state.rule_of(body).full && !shoot_is_no_worse(state, body, &topology, &rest) {
        return false;
    }
    // Literal copies are a matter of whole shoots.
    let rule = Rule { full: false, ..state.rule_of_surplus(body) };
    let present = state.topology().with_sites_apart();
    let before = evaluate_roll(&present, &rule, &all);
    let after = evaluate_roll(&topology, &rule, &rest);
    // Where the rule cannot be met, only what is all that is wanted may stand for it, and no vault's promise of what it
    // does not prove.
    let mut wanted = (0u16..).zip(&layout.volumes).filter(|(_, volume)| **volume != NOWHERE);
    let complete = wanted.all(|(index, volume)| stands.contains(&(index, *volume)));
    let is_no_worse_if_apart = || {
        let before = evaluate_roll(&present.with_shares_apart(), &rule, &all);
        is_no_worse(&before, &evaluate_roll(&topology.with_shares_apart(), &rule, &rest))
    };
    let is_the_best_possible = || {
        complete
            && is_no_worse(&before, &after)
            && is_no_worse_if_apart()
            && !is_met_once_all_answer(state, body, &rule)
    };
    (after.met() || is_the_best_possible()) && state.spares_places(body, &rest)
}

/// Whether `roll` meets `rule` again when its silent holders come back. Surplus that adds nothing while they are away may be
/// needed together with their shards.
fn is_met_once_all_answer(state: &State, roll: &Roll, rule: &Rule) -> bool {
    let manifest = state.manifest();
    let may_return = |volume: &VolumeId| {
        manifest.host_of(volume).is_some_and(|host| !manifest.is_lost(&host))
            && !state.is_given_up(volume)
            && !state.is_leaving(volume)
    };
    let held = manifest.holdings(&roll.roll);
    let mut holders = held.values().flat_map(|by_volume| by_volume.keys());
    if !holders.any(|volume| may_return(volume) && !state.volume_counts(volume)) {
        return false;
    }
    let topology = state.topology_of(|_, info| may_return(&info.volume)).with_sites_apart();
    evaluate_roll(&topology, rule, &state.view_of(roll, &held, may_return)).met()
}

fn is_no_worse(before: &RollStanding, after: &RollStanding) -> bool {
    after.readable
        && after.copies.survives_volumes >= before.copies.survives_volumes
        && after.media >= before.media
        && after.offsite >= before.offsite
        && before.sites.iter().filter(|(_, survives)| *survives).all(|site| after.sites.contains(site))
}

/// Like [`is_enough`], for literal copies, which are judged by whole shoots.
fn shoot_is_no_worse(state: &State, roll: &Roll, topology: &Topology, rest: &RollView) -> bool {
    state.copied_for(roll).into_iter().all(|(ids, rule)| {
        let before = state.rolls_with_references(&ids);
        let swap = |view: &RollView| if view.roll == rest.roll { rest.clone() } else { view.clone() };
        let after: Vec<RollView> = before.iter().map(swap).collect();
        let is_no_worse_on = |present: &Topology, staying: &Topology| {
            let before = evaluate(present, &rule, &before);
            let after = evaluate(staying, &rule, &after);
            after.met()
                || !before.met()
                    && after.readable
                    && after.full_copies >= before.full_copies
                    && after.copies.survives_volumes >= before.copies.survives_volumes
                    && after.media >= before.media
                    && after.offsite >= before.offsite
        };
        let present = state.topology();
        is_no_worse_on(&present, topology)
            && is_no_worse_on(&present.with_shares_apart(), &topology.with_shares_apart())
    })
}
