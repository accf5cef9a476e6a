//! The claims of vaults, their audit schedule, and the choice of auditor.

use std::collections::BTreeMap;

use safelight_proto::id::{Hash, NodeId, RecordId, RollId, VolumeId};
use safelight_proto::record::{self, Body, Hlc};
use safelight_proto::vocabulary::Role;

use crate::manifest::Holdings;
use crate::node::facts::memory::DAY_MS;
use crate::node::state::State;

const MIN_PERIOD_MS: u64 = 1_000;
const MIN_STEPS_PER_PERIOD: u64 = 7;

/// A claim: what a volume holds of a roll.
pub(super) type Place = (RollId, VolumeId);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    /// Never proven, or the last proof failed.
    First,
    Again,
}

pub(super) fn claims_of_vaults(
    state: &State,
    roll: RollId,
    holdings: &Holdings,
) -> BTreeMap<Place, (Stage, RecordId)> {
    let mut claims = BTreeMap::new();
    if state.manifest().roll(&roll).is_none() {
        return claims;
    }
    for volume in holdings.values().flat_map(|held| held.keys()) {
        if let Some(host) = state.manifest().host_of(volume)
            && let Some(claim) = state.manifest().claim(&roll, volume)
            && state.role_of(&host) == Some(Role::Vault)
            && host != state.id()
        {
            let proven = is_known(state, &(roll, *volume), true);
            let stage = if proven { Stage::Again } else { Stage::First };
            claims.insert((roll, *volume), (stage, claim));
        }
    }
    claims
}

/// Whether it stands already that the present claim to a place has `passed`, or not, and this node cannot better that: a
/// studio repeats what only a vault has found, and nobody what cannot stand while a thief belongs here.
pub(super) fn is_known(state: &State, (roll, volume): &Place, passed: bool) -> bool {
    let (roll, volume, better) = (*roll, *volume, state.am_studio());
    let stands = state.manifest().audited(&roll, &volume);
    stands.is_some_and(|audit| audit.passed == passed && (audit.by_studio || !better))
        || state.manifest().claim(&roll, &volume).is_some_and(|holding| {
            let found = Body::Audit(record::Audit { roll, volume, holding, passed });
            state.is_said_in_vain(&found, state.id())
        })
}

/// Whether this node is the one to audit `host` about `roll`: of those within reach a studio before a vault (two vaults
/// could vouch for each other), then the author, then the first. Two that think so do no harm.
pub(super) fn is_auditor(state: &State, host: NodeId, roll: &RollId) -> bool {
    let Some((_, author)) = state.manifest().roll(roll) else { return false };
    let near = state.near().filter(|node| **node != host);
    let first = near.min_by_key(|node| (!state.is_studio(node), **node != author, **node));
    first == Some(&state.id())
}

pub(super) fn audit_period(state: &State) -> u64 {
    state.settings().audit_period.max(MIN_PERIOD_MS)
}

/// How long until the hand passes `roll`, from one millisecond to a period. It moves once a day, at midnight UTC for all
/// nodes: then a vault's drives have all their questions at once, and may sleep for the rest of the day.
pub(super) fn until_hand(state: &State, roll: &RollId) -> u64 {
    let (period, [a, b, c, d, ..]) = (audit_period(state), roll.0);
    let place = (u128::from(u32::from_be_bytes([a, b, c, d])) * u128::from(period)) >> 32;
    let step = DAY_MS.min(period / MIN_STEPS_PER_PERIOD).max(1);
    let place = place as u64 / step * step;
    period - (state.now().wall % period + period - place) % period
}

/// How long a claim may wait that was proven before, and that this node has not audited since it started: not at all when
/// the hand has passed its roll since anybody said that the volume proves what it holds.
pub(super) fn missed_or_next(state: &State, (roll, volume): &Place) -> u64 {
    let until = until_hand(state, roll);
    let missed = audit_period(state) - until < unheard_of(state, volume);
    if missed { 0 } else { until }
}

/// How long ago it was last said that `volume` proves what it holds. A broken clock or a thief may have said so of years to
/// come: nobody knows when that was.
pub(super) fn unheard_of(state: &State, volume: &VolumeId) -> u64 {
    let proven = state.manifest().last_proven(volume).map(Hlc::millis);
    let credible = proven.filter(|at| state.now().is_credible(*at));
    credible.map_or(u64::MAX, |at| state.now().wall.saturating_sub(at))
}

/// The shards that a volume says it holds of a roll; nothing as long as one of them means nothing here.
pub(super) fn shards_on(state: &State, (roll, volume): &Place) -> Option<Vec<(Hash, u64)>> {
    let (_, claimed) = state.manifest().claimed(roll, volume)?;
    let mut shards = Vec::new();
    for (coding, held) in &claimed.held {
        let coding = state.manifest().coding(roll, coding)?;
        for index in held {
            shards.push((*coding.shards.get(usize::from(*index))?, coding.shard_bytes));
        }
    }
    Some(shards)
}
