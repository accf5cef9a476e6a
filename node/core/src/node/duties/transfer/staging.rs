//! Frees staged shards once the volume that they were made for has them.

use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::record::{Body, Key, Layout, Roll};

use crate::event::{Effect, Shard};
use crate::manifest::holds;
use crate::node::duties::transfer::Transfer;
use crate::node::state::{Context, State};
use crate::place::{self, RollView, evaluate_roll};

/// Frees what was staged here for a volume that has it now, durably and believed; never what would leave the roll
/// below its rule when it met that before.
pub(super) fn review_staging(cx: &mut Context<Transfer>, roll: RollId) {
    // Cargo is staged, too, until the site that it is for has it. That for a recovery stays while it is loaded.
    let is_cargo = |volume: &VolumeId| {
        cx.carried_to(volume).is_some()
            && cx.manifest().host_of(volume) == Some(cx.id())
            && !cx.carries_everything(volume)
    };
    if !cx.shards().of_roll(&roll).any(|(volume, shard)| shard.staged || is_cargo(&volume)) {
        return;
    }
    let Some((layout, _)) = cx.manifest().laid_out(&roll) else { return };
    let holdings = cx.manifest().holdings(&roll);
    let Some(held) = holdings.get(&layout.coding) else { return };
    if layout.volumes.iter().any(|volume| held.contains_key(volume) && is_doubtful(cx, volume)) {
        return;
    }
    if relies_on_silent_stager(cx, layout) {
        return;
    }
    let arrived = |index: u8| {
        layout.volumes.get(usize::from(index)).is_some_and(|wanted| {
            holds(Some(held), wanted, index)
                && cx.manifest().believed(&roll, wanted)
                && cx.volume_counts(wanted)
        })
    };
    let is_delivered = |on: &VolumeId, shard: &Shard| {
        let site = |to| cx.manifest().stands_at(&cx.manifest().host_of(to)?);
        let is_destination = |to| to != on && cx.answers(to) && site(to).as_ref() == cx.carried_to(on);
        is_cargo(on) && layout.volumes.get(usize::from(shard.index)).is_some_and(is_destination)
    };
    let staged = cx.shards().of_roll(&roll).filter(|(on, shard)| {
        (shard.staged || is_delivered(on, shard)) && shard.coding == layout.coding && arrived(shard.index)
    });
    let staged: Vec<(VolumeId, Shard)> = staged.map(|(volume, shard)| (volume, *shard)).collect();
    let complete = (0u8..).take(layout.volumes.len()).all(arrived);
    for (volume, shard) in staged {
        if may_go(cx, &volume, &shard, complete) {
            cx.drop_shard(volume, shard.hash);
            cx.emit(Effect::Unlink(volume, shard.hash));
        }
    }
}

/// Whether `volume` may well be gone: it counts only because its grace period is not over, or its computer has just connected
/// and has yet to tell what happened to its drives meanwhile.
fn is_doubtful(state: &State, volume: &VolumeId) -> bool {
    let Some((host, info)) = state.manifest().volume(volume) else { return false };
    let is_silent = !state.has_answered(&host) || state.is_overdue(state.care_grace(), &host);
    let is_missing = info.absent != 0 && !info.media.is_removable();
    let is_outdated = state.presence().awaited().contains(&host);
    (is_silent || is_missing || is_outdated) && state.volume_counts(volume)
}

/// Whether `layout` wants a shard where a computer that is out of reach had only staged it. That computer still goes by its own
/// layout, and may have freed the shard.
fn relies_on_silent_stager(state: &State, layout: &Layout) -> bool {
    let manifest = state.manifest();
    (0u8..).zip(&layout.volumes).any(|(index, volume)| {
        let Some(host) = manifest.host_of(volume).filter(|host| !state.is_near(host)) else { return false };
        let Some(Body::Layout(theirs)) =
            manifest.get(&Key::Layout(layout.roll, host)).map(|entry| &entry.body)
        else {
            return false;
        };
        let is_claimed = || holds(manifest.holdings(&layout.roll).get(&layout.coding), volume, index);
        theirs.coding == layout.coding
            && theirs.volumes.get(usize::from(index)).is_some_and(|wanted| wanted != volume)
            && state.volume_counts(volume)
            && is_claimed()
    })
}

/// Whether the roll keeps its rule without this shard: by what lies where the layout wants it and by what else is here.
/// What others have beside that they may free in this very moment, counting on this one. Where the rule is not met
/// anyhow, it may go once the layout is `complete`, if the roll survives as much without it: until then nobody here knows
/// how much of it is there already. And what a vault wishes is no reason to give anything up.
fn may_go(state: &State, volume: &VolumeId, shard: &Shard, complete: bool) -> bool {
    let Some((roll, author)) = state.manifest().roll(&shard.roll) else { return false };
    let topology = state.topology().with_sites_apart();
    let rule = state.rule_of(roll);
    let (believed, known) = (state.roll_view(roll), view_with_own_shards(state, roll, volume));
    let layout = state.manifest().layout(&shard.roll);
    let only = |all: &RollView, stays: &dyn Fn(bool, &place::Holding) -> bool| {
        let mut view = all.clone();
        for (coding, view) in state.manifest().codings(&shard.roll).keys().zip(&mut view.codings) {
            let wanted = layout.filter(|layout| layout.coding == *coding);
            view.holdings.retain(|held| {
                let place = wanted.and_then(|layout| layout.volumes.get(usize::from(held.index)));
                stays(place == Some(&held.volume), held)
            });
        }
        view
    };
    let is_here = |held: &place::Holding| {
        state.shards().is_open(&held.volume)
            && (held.volume == *volume || state.carried_to(&held.volume).is_none())
    };
    let is_it = |held: &place::Holding| held.volume == *volume && held.index == u16::from(shard.index);
    let kept = only(&known, &|wanted, held| wanted || is_here(held));
    let remains = |wanted: bool, held: &place::Holding| (wanted || is_here(held)) && !is_it(held);
    let without = only(&known, &remains);
    let standing = |view: &RollView| evaluate_roll(&topology, &rule, view);
    let (before, after) = (standing(&kept), standing(&without));
    // A roll that is cut in two halves is not to need two sites where it needed one.
    let here = standing(&only(&known, &|_, held| is_here(held)));
    if after.fatal_sites() > before.fatal_sites().max(here.fatal_sites()) {
        return false;
    }
    let keeps_rule = |view: &RollView| {
        standing(view).met() && (!rule.full || state.keeps_literal_copies(roll, &topology, view))
    };
    if place::meets(&topology, &rule, &believed) {
        return keeps_rule(&only(&believed, &remains));
    }
    // A carrier needs its room for the next trip, long before the other sites have their parts.
    if state.carried_to(volume).is_some() && after.readable {
        return true;
    }
    let wished_by = state.manifest().layout_author(&shard.roll);
    let is_no_worse_if_apart = || {
        let apart = topology.with_shares_apart();
        evaluate_roll(&apart, &rule, &without).is_no_worse(&evaluate_roll(&apart, &rule, &kept))
    };
    complete
        && (after.is_no_worse(&before) && is_no_worse_if_apart() || keeps_rule(&without))
        && wished_by.is_some_and(|by| by == author || state.is_studio(&by))
}

/// The roll with this node's own shards that still wait for an audit. A vault's do after every change of its holding, and
/// if they were left out, freeing one would seem to cost nothing. On the volume that one is `freed_from`, that includes those
/// that failed an audit: it may only have been unplugged, and if they are bad, nothing is lost either way.
fn view_with_own_shards(state: &State, roll: &Roll, freed_from: &VolumeId) -> RollView {
    let mut view = state.roll_view(roll);
    for (id, coding) in state.manifest().codings(&roll.roll).keys().zip(&mut view.codings) {
        for (volume, shard) in state.shards().of_roll(&roll.roll) {
            let waits = !state.manifest().believed(&roll.roll, &volume)
                && (volume == *freed_from || !state.manifest().is_disproved(&roll.roll, &volume));
            if shard.coding == *id && waits && state.volume_counts(&volume) {
                coding.holdings.push(place::Holding { index: shard.index.into(), volume });
            }
        }
    }
    view
}
