//! The brake: when too much is to go, nothing goes until this node's owner has looked.
//!
//! It counts what was deleted, and what is wanted here no longer though its rolls would survive less without it: a thief at a
//! studio can say either, and an honest hand can slip. Sizes and rules are a studio's word, too. So a vault also looks at what
//! lies on its own drives, which nobody can talk it out of.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use safelight_proto::id::NodeId;
use safelight_proto::id::RollId;

use crate::event::{MassDeletion, Memory, Shard};
use crate::node::facts::memory::DAY_MS;
use crate::node::state::State;

/// The long span that the brake looks at, for who takes his time; and how much of the library may go within it, in percent.
const MONTH_MS: u64 = 30 * DAY_MS;

const MONTHS_PERCENT: u64 = 25;

/// How much of what lies on a vault's own drives may go within that span, in percent, whatever it is called.
const OWN_PERCENT: u64 = 50;

/// Fewer files than this are never a mass, unless they are a third of the library.
const MANY_FILES: u64 = 500;

impl State {
    /// Why this node gives up nothing, until its owner says so.
    pub fn braked(&self) -> Option<MassDeletion> {
        self.memory().brake.held
    }

    /// The mass deletion for which the brake must engage now, if any.
    pub(crate) fn reason_to_brake(&self) -> Option<MassDeletion> {
        let Memory { dead, surplus, weakened, brake, .. } = self.memory();
        let mut since = dead.values().chain(surplus.values()).chain(weakened.values());
        let is_armed = self.settings().brake_percent != 0 && brake.held.is_none();
        (is_armed && since.any(|since| self.is_late(*since, MONTH_MS))).then(|| self.mass_beside(&[]))?
    }

    /// Whether the brake holds, or would if these rolls died now, too.
    pub(crate) fn would_brake(&self, rolls: &[RollId]) -> bool {
        self.settings().brake_percent != 0 && (self.braked().is_some() || self.mass_beside(rolls).is_some())
    }

    /// Whether `rolls` may die for housekeeping's sake: with them, every node's brake stays below half of what engages it. The other
    /// half is left to people.
    pub fn is_gentle(&self, rolls: &[RollId]) -> bool {
        let percent = u64::from(self.settings().brake_percent);
        if percent == 0 || self.braked().is_some() {
            return percent == 0;
        }
        // A node that comes back sees all at once what happened meanwhile.
        let away = self
            .silent()
            .filter(|id| self.counts(id))
            .map(|id| self.presence().away_for(&id, self.now()))
            .max();
        let spans = [(DAY_MS + away.unwrap_or(0), percent), (MONTH_MS, percent.max(MONTHS_PERCENT))];
        let of_library = spans.into_iter().map(|(span, percent)| (self.gone_within(span, rolls), percent));
        let of_vaults = self.gone_from_vaults(rolls).into_values().map(|mass| (mass, OWN_PERCENT));
        let twice = |mass: MassDeletion| MassDeletion {
            files: mass.files.saturating_mul(2),
            bytes: mass.bytes.saturating_mul(2),
            ..mass
        };
        !of_library.chain(of_vaults).any(|(mass, percent)| is_mass(&twice(mass), percent))
    }

    /// What [`Self::gone_from_here`] will come to on each vault if `more` rolls die, by its holdings.
    fn gone_from_vaults(&self, more: &[RollId]) -> BTreeMap<NodeId, MassDeletion> {
        let (manifest, mut masses) = (self.manifest(), BTreeMap::new());
        for (roll, _) in manifest.rolls() {
            let died = self.memory().dead.get(&roll.roll);
            let goes = more.contains(&roll.roll) || died.is_some_and(|since| self.is_late(*since, MONTH_MS));
            for (volume, bytes) in self.held_bytes(&roll.roll) {
                if let Some(vault) = manifest.host_of(&volume).filter(|host| !self.is_studio(host)) {
                    add(masses.entry(vault).or_default(), (roll.files, bytes), goes);
                }
            }
        }
        masses
    }

    /// What was too much, with `more` rolls.
    fn mass_beside(&self, more: &[RollId]) -> Option<MassDeletion> {
        let percent = u64::from(self.settings().brake_percent);
        let spans = [(DAY_MS, percent), (MONTH_MS, percent.max(MONTHS_PERCENT))];
        let of_library = spans.into_iter().map(|(span, percent)| (self.gone_within(span, more), percent));
        let own = (!self.am_studio()).then(|| (self.gone_from_here(), percent.max(OWN_PERCENT)));
        of_library.chain(own).find(|(mass, percent)| is_mass(mass, *percent)).map(|(mass, _)| mass)
    }

    /// Whether what began at this running time did so within `span`, and its owner has not looked at it.
    fn is_late(&self, since: u64, span: u64) -> bool {
        let memory = self.memory();
        since >= memory.brake.released && since.saturating_add(span) > memory.running
    }

    /// What was deleted or weakened within `span` of running time and is still held by anybody, and `more`, against the library
    /// as it was. What was gone before this node came counts on neither side.
    fn gone_within(&self, span: u64, more: &[RollId]) -> MassDeletion {
        let Memory { dead, weakened, .. } = self.memory();
        let mut mass = MassDeletion::default();
        for (roll, _) in self.manifest().rolls() {
            let died = dead.get(&roll.roll);
            let late = |since: &u64| self.is_late(*since, span);
            let goes = died.is_some_and(late) || weakened.get(&roll.roll).is_some_and(late);
            // A roll that nobody holds anything of may be anybody's invention.
            if died.is_some() && !goes || !self.manifest().is_held(&roll.roll) {
                continue;
            }
            // A list that was written anew takes no photo with it, and nothing of it is to be erased here.
            let is_replaced =
                || self.manifest().relative(&roll.roll).is_some_and(|old| !old.owners.is_empty());
            let is_here = || self.shards().of_roll(&roll.roll).next().is_some();
            if goes && roll.data_bytes == 0 && is_replaced() && !is_here() {
                continue;
            }
            // Its photos were lost already, so deleting it loses nothing more.
            if goes && self.is_stranded(&roll.roll) {
                continue;
            }
            add(&mut mass, (roll.files, roll.data_bytes), goes || more.contains(&roll.roll));
        }
        mass
    }

    /// What of all that lies on this node's own drives was deleted or wanted elsewhere within the long span. What this node
    /// laid out itself it knows to be right.
    fn gone_from_here(&self) -> MassDeletion {
        let Memory { dead, surplus, .. } = self.memory();
        let (mut mass, mut counted) = (MassDeletion::default(), BTreeSet::new());
        for (volume, shards) in self.ledger() {
            for Shard { hash, roll, bytes, .. } in shards.values() {
                let by_others = || self.manifest().layout_author(roll) != Some(self.id());
                let unwanted = surplus.get(&(*volume, *hash)).filter(|_| by_others());
                let goes = [dead.get(roll), unwanted].into_iter().flatten();
                let goes = goes.into_iter().any(|since| self.is_late(*since, MONTH_MS));
                let Some(body) = self.manifest().body(roll) else { continue };
                let files = if counted.insert((*roll, goes)) { body.files } else { 0 };
                add(&mut mass, (files, *bytes), goes);
            }
        }
        mass
    }
}

fn add(mass: &mut MassDeletion, (files, bytes): (u64, u64), goes: bool) {
    mass.of_files = mass.of_files.saturating_add(files);
    mass.of_bytes = mass.of_bytes.saturating_add(bytes);
    if goes {
        mass.files = mass.files.saturating_add(files);
        mass.bytes = mass.bytes.saturating_add(bytes);
    }
}

/// Whether so much at once is a mistake or a theft, as far as anyone can tell.
fn is_mass(mass: &MassDeletion, percent: u64) -> bool {
    let over = |part: u64, whole: u64| u128::from(part) * 100 > u128::from(whole) * u128::from(percent);
    let over_percent = over(mass.files, mass.of_files) || over(mass.bytes, mass.of_bytes);
    let third = |part: u64, whole: u64| part.saturating_mul(3) > whole;
    let many =
        mass.files > MANY_FILES || third(mass.files, mass.of_files) || third(mass.bytes, mass.of_bytes);
    over_percent && many
}
