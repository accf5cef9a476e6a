//! Single shards: what they are, who has them, and whether one that was staged may go.

use std::collections::BTreeSet;

use safelight_proto::id::{Hash, NodeId, RollId, VolumeId};
use safelight_proto::record::Roll;

use crate::event::{Shard, Want};
use crate::node::state::State;
use crate::place::{self, RollView, evaluate_roll};

impl State {
    /// Whether something of `roll` lies here only until others have it.
    pub(crate) fn has_staged(&self, roll: &RollId) -> bool {
        self.ledger.of_roll(roll).any(|(_, shard)| shard.staged)
    }

    /// Hash and length of a wanted shard, by its coding.
    pub(crate) fn shard_of(&self, want: &Want) -> Option<(Hash, u64)> {
        let coding = self.manifest.coding(&want.roll, &want.coding)?;
        Some((*coding.shards.get(usize::from(want.index))?, coding.shard_bytes))
    }

    /// The nodes within reach that hold the wanted shard on another volume. Drives that are away and claims that did not
    /// prove true are left out.
    pub(crate) fn holders_near(&self, want: &Want) -> Vec<NodeId> {
        let holdings = self.manifest.holdings(&want.roll);
        let holders = holdings.get(&want.coding).into_iter().flatten().filter(|(volume, indexes)| {
            **volume != want.volume
                && indexes.contains(&want.index)
                && !self.manifest.is_disproved(&want.roll, volume)
        });
        let there = |(volume, _): (&VolumeId, _)| {
            let (host, info) = self.manifest.volume(volume)?;
            (info.absent == 0 && self.is_near(&host)).then_some(host)
        };
        holders.filter_map(there).collect::<BTreeSet<NodeId>>().into_iter().collect()
    }

    /// The roll with this node's own shards that still wait for an audit. A vault's do after every change of its holding, and
    /// if they were left out, freeing one would seem to cost nothing.
    fn view_with_own_shards(&self, roll: &Roll) -> RollView {
        let mut view = self.roll_view(roll);
        for (id, coding) in self.manifest.codings(&roll.roll).keys().zip(&mut view.codings) {
            for (volume, shard) in self.ledger.of_roll(&roll.roll) {
                let waits = !self.manifest.believed(&roll.roll, &volume)
                    && !self.manifest.is_disproved(&roll.roll, &volume);
                if shard.coding == *id && waits && self.volume_counts(&volume) {
                    coding.holdings.push(place::Holding { index: shard.index.into(), volume });
                }
            }
        }
        view
    }

    /// Whether the roll keeps its rule without this shard: by what lies where the layout wants it and by what else is here.
    /// What others have beside that they may free in this very moment, counting on this one. Where the rule is not met
    /// anyhow, it may go once the layout is `complete`, if the roll survives as much without it: until then nobody here knows
    /// how much of it is there already. And what a vault wishes is no reason to give anything up.
    pub(crate) fn may_go(&self, volume: &VolumeId, shard: &Shard, complete: bool) -> bool {
        let Some((roll, author)) = self.manifest.roll(&shard.roll) else { return false };
        let (topology, rule) = (self.topology(), self.rule_of(roll));
        let (believed, known) = (self.roll_view(roll), self.view_with_own_shards(roll));
        let layout = self.manifest.layout(&shard.roll);
        let only = |all: &RollView, stays: &dyn Fn(bool, &place::Holding) -> bool| {
            let mut view = all.clone();
            for (coding, view) in self.manifest.codings(&shard.roll).keys().zip(&mut view.codings) {
                let wanted = layout.filter(|layout| layout.coding == *coding);
                view.holdings.retain(|held| {
                    let place = wanted.and_then(|layout| layout.volumes.get(usize::from(held.index)));
                    stays(place == Some(&held.volume), held)
                });
            }
            view
        };
        let is_here = |held: &place::Holding| self.ledger.is_open(&held.volume);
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
            standing(view).met() && (!rule.full || self.keeps_literal_copies(roll, &topology, view))
        };
        if place::meets(&topology, &rule, &believed) {
            return keeps_rule(&only(&believed, &remains));
        }
        let wished_by = self.manifest.layout_author(&shard.roll);
        complete
            && (after.is_no_worse(&before) || keeps_rule(&without))
            && wished_by.is_some_and(|by| by == author || self.is_studio(&by))
    }
}
