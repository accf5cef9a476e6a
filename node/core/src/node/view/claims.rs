//! What vaults claim to hold, which of it is proven, and whose turn it is to ask.

use std::collections::BTreeMap;

use safelight_proto::id::{CodingId, Hash, NodeId, RecordId, RollId, VolumeId};
use safelight_proto::record::{self, Body, Hlc};
use safelight_proto::vocabulary::Role;

use crate::manifest::Held;
use crate::node::facts::memory::DAY_MS;
use crate::node::state::State;
use crate::place::{Holding, RollView};
use crate::time::FAR_AHEAD_MS;

/// Shortest period, milliseconds, whatever is set.
const SHORTEST_PERIOD_MS: u64 = 1_000;

/// The hand goes round in so many steps at least.
const LEAST_STEPS: u64 = 7;

/// A claim: what a volume holds of a roll.
pub(crate) type Place = (RollId, VolumeId);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    /// It was never proven, or the last proof failed.
    First,
    Again,
}

impl State {
    /// What other vaults claim of `roll`.
    pub(crate) fn claims_of_vaults(
        &self,
        roll: RollId,
        holdings: &BTreeMap<CodingId, Held>,
    ) -> BTreeMap<Place, (Stage, RecordId)> {
        let mut claims = BTreeMap::new();
        if self.manifest.roll(&roll).is_none() {
            return claims;
        }
        for volume in holdings.values().flat_map(|held| held.keys()) {
            if let Some(host) = self.manifest.host_of(volume)
                && let Some(claim) = self.manifest.claim(&roll, volume)
                && self.role_of(&host) == Some(Role::Vault)
                && host != self.me
            {
                let proven = self.is_known(&(roll, *volume), true);
                let stage = if proven { Stage::Again } else { Stage::First };
                claims.insert((roll, *volume), (stage, claim));
            }
        }
        claims
    }

    /// Whether it stands already that the present claim to a place has `passed`, or not, and this node cannot better that: a
    /// studio repeats what only a vault has found, and nobody what cannot stand while a thief belongs here.
    pub(crate) fn is_known(&self, (roll, volume): &Place, passed: bool) -> bool {
        let (roll, volume, better) = (*roll, *volume, self.is_studio(&self.me));
        let stands = self.manifest.audited(&roll, &volume);
        stands.is_some_and(|audit| audit.passed == passed && (audit.by_studio || !better))
            || self.manifest.claim(&roll, &volume).is_some_and(|holding| {
                let found = Body::Audit(record::Audit { roll, volume, holding, passed });
                self.is_said_in_vain(&found, self.me)
            })
    }

    /// Whether this node is the one to audit `host` about `roll`: of those within reach a studio before a vault (two vaults
    /// could vouch for each other), then the author, then the first. Two that think so do no harm.
    pub(crate) fn is_auditor(&self, host: NodeId, roll: &RollId) -> bool {
        let Some((_, author)) = self.manifest.roll(roll) else { return false };
        let near = self.connected.iter().chain([&self.me]).filter(|node| **node != host);
        let first = near.min_by_key(|node| (!self.is_studio(node), **node != author, **node));
        first == Some(&self.me)
    }

    pub(crate) fn audit_period(&self) -> u64 {
        self.settings.audit_period.max(SHORTEST_PERIOD_MS)
    }

    /// How long until the hand passes `roll`, from one millisecond to a period. It moves once a day, at midnight UTC for all
    /// nodes: then a vault's drives have all their questions at once, and may sleep for the rest of the day.
    pub(crate) fn until_hand(&self, roll: &RollId) -> u64 {
        let (period, [a, b, c, d, ..]) = (self.audit_period(), roll.0);
        let place = (u128::from(u32::from_be_bytes([a, b, c, d])) * u128::from(period)) >> 32;
        let step = DAY_MS.min(period / LEAST_STEPS).max(1);
        let place = place as u64 / step * step;
        period - (self.now.wall % period + period - place) % period
    }

    /// How long a claim may wait that was proven before, and that this node has not audited since it started: not at all when
    /// the hand has passed its roll since anybody said that the volume proves what it holds.
    pub(crate) fn missed_or_next(&self, (roll, volume): &Place) -> u64 {
        let until = self.until_hand(roll);
        let missed = self.audit_period() - until < self.unheard_of(volume);
        if missed { 0 } else { until }
    }

    /// How long ago it was last said that `volume` proves what it holds. A broken clock or a thief may have said so of years to
    /// come: nobody knows when that was.
    pub(crate) fn unheard_of(&self, volume: &VolumeId) -> u64 {
        let proven = self.manifest.last_proven(volume).map(Hlc::millis);
        let credible = proven.filter(|at| *at <= self.now.wall.saturating_add(FAR_AHEAD_MS));
        credible.map_or(u64::MAX, |at| self.now.wall.saturating_sub(at))
    }

    /// The shards that a volume says it holds of a roll; nothing as long as one of them means nothing here.
    pub(crate) fn shards_on(&self, (roll, volume): &Place) -> Option<Vec<(Hash, u64)>> {
        let (_, claimed) = self.manifest.claimed(roll, volume)?;
        let mut shards = Vec::new();
        for (coding, held) in &claimed.held {
            let coding = self.manifest.coding(roll, coding)?;
            for index in held {
                shards.push((*coding.shards.get(usize::from(*index))?, coding.shard_bytes));
            }
        }
        Some(shards)
    }

    /// The same rolls as if every claim of a vault that nobody has put to the proof yet were
    /// proven. A vault's own shards are among them for a moment after it took photos in.
    pub fn once_proven(&self, mut rolls: Vec<RollView>) -> Vec<RollView> {
        for view in &mut rolls {
            let held = self.manifest.holdings(&view.roll);
            for (coding, id) in view.codings.iter_mut().zip(self.manifest.codings(&view.roll).keys()) {
                let unproven = held.get(id).into_iter().flatten().filter(|(volume, _)| {
                    self.volume_counts(volume) && self.manifest.audited(&view.roll, volume).is_none()
                });
                for (volume, indexes) in unproven {
                    let known: Vec<u16> = coding
                        .holdings
                        .iter()
                        .filter(|one| one.volume == *volume)
                        .map(|one| one.index)
                        .collect();
                    let new = indexes.iter().map(|index| u16::from(*index)).filter(|at| !known.contains(at));
                    coding.holdings.extend(new.map(|index| Holding { index, volume: *volume }));
                }
            }
        }
        rolls
    }
}
