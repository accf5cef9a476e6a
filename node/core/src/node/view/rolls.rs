//! Rolls: the rule that holds for each, what is held of it, and whether it is in danger.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{CodingId, Hash, NodeId, RollId, ShootId, VolumeId};
use safelight_proto::record::Roll;
use safelight_proto::shard::StreamShape;
use safelight_proto::vocabulary::Rule;

use crate::event::Want;
use crate::manifest::{Holdings, holds};
use crate::node::state::State;
use crate::node::view::volumes::turns_away;
use crate::place::{Care, CodingView, Holding, Risks, RollView, Topology, evaluate_roll};

impl State {
    /// The rule that holds for `roll`: its shoot's, and the stricter ones of shoots that refer to it.
    pub fn rule_of(&self, roll: &Roll) -> Rule {
        let others = self.shoots_referring_to(&roll.roll).map(|shoot| self.manifest().rule(Some(shoot)));
        self.aim(others.fold(self.manifest().rule(Some(roll.shoot)), Rule::stricter))
    }

    pub(crate) fn shoots_referring_to(&self, roll: &RollId) -> impl Iterator<Item = ShootId> {
        let others = self.manifest().referring_to(roll);
        others.filter(|other| !self.manifest().is_trashed(other)).map(|other| other.shoot)
    }

    /// One roll as the evaluator sees it: the holdings that count, and what is known to be anywhere.
    pub fn roll_view(&self, roll: &Roll) -> RollView {
        let held = self.manifest().holdings(&roll.roll);
        self.view_of(roll, &held, |volume| self.volume_counts(volume))
    }

    /// The same, for who knows already what is held and what `counts`.
    pub(crate) fn view_of(
        &self,
        roll: &Roll,
        held: &Holdings,
        counts: impl Fn(&VolumeId) -> bool,
    ) -> RollView {
        let codings = self.manifest().codings(&roll.roll).into_values().map(|coding| {
            let mut known: BTreeSet<u8> = BTreeSet::new();
            let mut holdings = Vec::new();
            for (volume, indexes) in held.get(&coding.coding).into_iter().flatten() {
                known.extend(indexes);
                if counts(volume) && self.manifest().believed(&roll.roll, volume) {
                    let holding = |index: &u8| Holding { index: (*index).into(), volume: *volume };
                    holdings.extend(indexes.iter().map(holding));
                }
            }
            CodingView { k: coding.k, holdings, known_anywhere: known.len() as u16 }
        });
        let codings = codings.collect();
        let files = self.manifest().files_left(roll);
        RollView { roll: roll.roll, sealed_len: sealed_len(roll), files, needs: Vec::new(), codings }
    }

    /// The yearly risks of a library of `rolls`, cared for as this node's settings say.
    pub fn risks<'a>(&self, topology: &'a Topology, rolls: &[RollView]) -> Risks<'a> {
        Risks::new(topology, self.care(), rolls)
    }

    /// How soon losses are noticed, by this node's settings.
    pub fn care(&self) -> Care {
        const DAY: f64 = 86_400_000.0;
        let days = |millis: u64| millis as f64 / DAY;
        Care {
            notice_drive: days(self.grace().node),
            notice_site: days(self.grace().site),
            scrub: days(self.settings().scrub_period),
        }
    }

    /// The rolls of `shoots` that show files, and every roll that they refer to.
    pub fn rolls_with_references(&self, shoots: &BTreeSet<ShootId>) -> Vec<RollView> {
        let rolls = shoots.iter().flat_map(|shoot| self.manifest().rolls_of(*shoot));
        let own: Vec<&Roll> = rolls.filter(|roll| self.manifest().is_shown(roll)).collect();
        self.with_references(&own)
    }

    /// These rolls, and every roll that they refer to.
    pub fn with_references(&self, own: &[&Roll]) -> Vec<RollView> {
        let mut wanted: BTreeSet<RollId> = own.iter().map(|roll| roll.roll).collect();
        wanted.extend(own.iter().flat_map(|roll| &roll.references));
        let shown: BTreeSet<RollId> = own.iter().map(|roll| roll.roll).collect();
        let view = |id: &RollId| match self.manifest().roll(id) {
            Some((roll, _)) => {
                // Which of these count is for the topology to say that they are held against.
                let view = self.view_of(roll, &self.manifest().holdings(id), |_| true);
                match shown.contains(id) {
                    true => RollView { needs: roll.references.iter().copied().collect(), ..view },
                    false => RollView { files: 0, ..view },
                }
            }
            // A roll that is referred to and not known yet cannot be counted on.
            None => RollView { roll: *id, sealed_len: 0, files: 0, needs: Vec::new(), codings: Vec::new() },
        };
        wanted.iter().map(view).collect()
    }

    /// Bytes still to be transferred, by destination node. A shard that nobody
    /// holds any more is not on its way, nor is one whose drive no longer counts or has no room, nor one that waits until a
    /// studio accepts its roll.
    pub fn pending(&self, rolls: impl IntoIterator<Item = RollId>) -> BTreeMap<NodeId, u64> {
        let mut pending = BTreeMap::new();
        for roll in rolls {
            let Some((layout, coding)) = self.manifest().laid_out(&roll) else { continue };
            let held = self.manifest().holdings(&roll);
            let held = held.get(&layout.coding);
            for (index, volume) in (0u8..).zip(&layout.volumes) {
                let known = self.manifest().volume(volume).filter(|_| self.volume_counts(volume));
                let Some((host, info)) = known else { continue };
                let there = holds(held, volume, index);
                let held_by = |(holder, indexes): (&VolumeId, &BTreeSet<u8>)| {
                    self.volume_counts(holder) && indexes.contains(&index)
                };
                let somewhere = held.is_some_and(|held| held.iter().any(held_by));
                let waits = turns_away(info, coding.shard_bytes)
                    || self.inbox_stops(&roll, volume)
                    || self.is_leaving(volume);
                if somewhere && (there || !waits) && !(there && self.manifest().believed(&roll, volume)) {
                    *pending.entry(host).or_default() += coding.shard_bytes;
                }
            }
        }
        pending
    }

    /// Whether `roll` goes when its time is up: it is deleted, and no roll that stands refers to it.
    pub fn is_dead(&self, roll: &RollId) -> bool {
        self.memory().dead.contains_key(roll)
    }

    /// How much longer this node has to run until it gives up what it holds of `roll`, milliseconds; nothing for a roll
    /// that stays.
    pub fn time_left(&self, roll: &RollId) -> Option<u64> {
        let since = self.memory().dead.get(roll)?;
        Some((since + self.settings().quarantine).saturating_sub(self.memory().running))
    }

    /// Bytes of shards of deleted rolls on all volumes.
    pub fn trash_bytes(&self) -> u64 {
        self.memory().dead.keys().map(|roll| self.stored_bytes(roll)).fold(0, u64::saturating_add)
    }

    /// Bytes of the shards of `roll` on all volumes, by their hosts' word.
    pub fn stored_bytes(&self, roll: &RollId) -> u64 {
        self.held_bytes(roll).into_iter().map(|(_, bytes)| bytes).fold(0, u64::saturating_add)
    }

    /// The same for each volume and coding.
    pub fn held_bytes(&self, roll: &RollId) -> Vec<(VolumeId, u64)> {
        let mut bytes = Vec::new();
        for (coding, held) in self.manifest().holdings(roll) {
            let each = self.manifest().coding(roll, &coding).map_or(0, |coding| coding.shard_bytes);
            bytes.extend(
                held.into_iter().map(|(volume, shards)| (volume, each.saturating_mul(shards.len() as u64))),
            );
        }
        bytes
    }

    /// Bytes of `roll`: at least what its shards make, for its size is the word of whoever took it in.
    pub fn real_bytes(&self, roll: &Roll) -> u64 {
        let codings = self.manifest().codings(&roll.roll).into_values();
        let sealed = codings.map(|coding| coding.shard_bytes.saturating_mul(coding.k.into()));
        sealed.fold(roll.bytes, u64::max)
    }

    /// Whether the shard lies where its roll's layout wants it; nothing when it is not wanted any more.
    pub fn stands(&self, roll: &RollId, coding: &CodingId, index: u8) -> Option<bool> {
        let layout = self.manifest().layout(roll).filter(|layout| layout.coding == *coding)?;
        let volume = layout.volumes.get(usize::from(index))?;
        self.manifest().host_of(volume)?;
        Some(holds(self.manifest().holdings(roll).get(coding), volume, index))
    }

    /// Whether some of `roll` is held on a volume that is `gone`.
    pub(crate) fn has_lost(&self, roll: &RollId, gone: impl Fn(&VolumeId) -> bool) -> bool {
        let held = self.manifest().holdings(roll);
        held.values().flatten().any(|(volume, indexes)| !indexes.is_empty() && gone(volume))
    }

    /// Whether what is held of `roll` on `topology` would not survive the loss of one more drive. What a layout wishes by now
    /// is no matter: a wish that waits protects nothing.
    pub(crate) fn is_last_line(&self, roll: &RollId, topology: &Topology) -> bool {
        let Some(body) = self.manifest().body(roll) else { return false };
        let standing = evaluate_roll(topology, &Rule::default(), &self.roll_view(body));
        standing.readable && standing.copies.survives_volumes == 0
    }

    /// Whether `roll` has lost a volume that held some of it, and would not survive the loss of one more drive.
    pub fn is_endangered(&self, roll: &RollId) -> bool {
        // Giving a drive up withdraws its claims. A carrier is meant to go away.
        let has_lost = self
            .has_lost(roll, |volume| !self.volume_counts(volume) && self.carried_to(volume).is_none())
            || self.manifest().claims_to(roll).any(|claim| self.is_given_up(&claim.volume));
        let is_left = |volume: &VolumeId| self.volume_counts(volume) && !self.may_be_wiped(volume);
        has_lost && self.is_last_line(roll, &self.topology_of(|_, info| is_left(&info.volume)))
    }

    /// Whether shards of `roll` may go between nodes now.
    pub(crate) fn may_move(&self, roll: &RollId) -> bool {
        self.settings().within_hours || self.is_endangered(roll)
    }

    /// Returns `rolls` as if every claim of a vault that nobody has put to the proof yet were
    /// proven. A vault's own shards are among them for a moment after it took photos in.
    pub fn assuming_audits_pass(&self, rolls: Vec<RollView>) -> Vec<RollView> {
        self.with_unaudited(rolls, |volume| self.volume_counts(volume))
    }

    /// The same, for the volumes that `counts` chooses.
    pub(super) fn with_unaudited(
        &self,
        mut rolls: Vec<RollView>,
        counts: impl Fn(&VolumeId) -> bool,
    ) -> Vec<RollView> {
        for view in &mut rolls {
            let held = self.manifest().holdings(&view.roll);
            for (coding, id) in view.codings.iter_mut().zip(self.manifest().codings(&view.roll).keys()) {
                let unproven = held.get(id).into_iter().flatten().filter(|(volume, _)| {
                    counts(volume) && self.manifest().audited(&view.roll, volume).is_none()
                });
                for (volume, indexes) in unproven {
                    let claimed =
                        indexes.iter().map(|index| Holding { index: (*index).into(), volume: *volume });
                    let new: Vec<Holding> = claimed.filter(|one| !coding.holdings.contains(one)).collect();
                    coding.holdings.extend(new);
                }
            }
        }
        rolls
    }

    /// Hash and length of a wanted shard, by its coding.
    pub(crate) fn shard_of(&self, want: &Want) -> Option<(Hash, u64)> {
        let coding = self.manifest().coding(&want.roll, &want.coding)?;
        Some((*coding.shards.get(usize::from(want.index))?, coding.shard_bytes))
    }
}

/// Bytes of a roll's sealed stream.
pub(crate) fn sealed_len(roll: &Roll) -> u64 {
    StreamShape { data_bytes: roll.data_bytes, catalog_bytes: roll.catalog_bytes }.sealed_len()
}
