//! A verdict never claims more than is so: what a node counts lies where it says, whole, or was taken so lately that it
//! cannot know yet.

use safelight_core::place::evaluate_roll;
use safelight_core::world::book::Missing;
use safelight_core::world::machine::Running;
use safelight_proto::id::{Hash, RollId, VolumeId};

use super::{LAG, tolerance};
use crate::checkers::simulation::Simulation;
use crate::mutant::Mutant;

impl Simulation {
    /// Holds what every settled node says of some rolls against what is so.
    pub fn look_at_verdicts(&mut self, rolls: &[RollId]) {
        let (mut found, mut looks) = (Vec::new(), 0);
        if self.observer.is_misled() {
            return;
        }
        for number in 0..self.machines.len() {
            if let Some(running) = self.machines[number].running()
                && self.is_settled(number, running)
            {
                looks += 1;
                found.extend(rolls.iter().filter_map(|roll| self.overstated(number, running, *roll)));
            }
        }
        self.observer.looks += looks;
        for what in found {
            self.report("verdict", what);
        }
    }

    /// Whether a node has had the time to know: it has run for long, talks to all others that run, and has heard one of them:
    /// its home may have been restored from an old backup.
    fn is_settled(&self, number: usize, running: &Running) -> bool {
        let machine = &self.machines[number];
        let runs = |other: usize| self.machines[other].is_awake(self.now);
        let talks = |other: usize| other == number || !runs(other) || running.near.get(&other) == Some(&None);
        let calm = self.last_trouble + LAG < self.now;
        let others = || running.node.manifest().members().iter().filter(|(id, _)| **id != machine.id);
        let heard = others().any(|(id, _)| running.node.has_synced_with(id)) || others().next().is_none();
        !machine.stolen
            && !machine.lies
            && calm
            && heard
            && running.awake_since() + LAG < self.now
            && (0..self.machines.len()).all(talks)
    }

    /// What a node says of a roll beyond what is so.
    fn overstated(&self, number: usize, running: &Running, id: RollId) -> Option<String> {
        let node = &running.node;
        let (roll, _) = node.manifest().roll(&id)?;
        let view = Mutant::awake(self.observer.mutant, || {
            let view = node.roll_view(roll);
            evaluate_roll(&node.topology(), &node.rule_of(roll), &view).met().then_some(view)
        })?;
        let codings = node.manifest().codings(&id);
        for (coding, seen) in codings.values().zip(&view.codings) {
            for holding in &seen.holdings {
                let hash = coding.shards.get(usize::from(holding.index))?;
                let missing = self.book.missing(self.drives.get(&holding.volume), holding.volume, hash);
                let travels = self.drives.get(&holding.volume).is_some_and(|d| d.dead && d.is_removable());
                if let Some(missing) = missing
                    .filter(|_| !travels && !self.is_unread_on_unplugged_drive(&holding.volume, hash))
                    .filter(|missing| self.must_know(number, running, &holding.volume, *missing))
                    && !self.is_lied_about(&holding.volume)
                {
                    let (index, roll, on) = (holding.index, id.short(), holding.volume.short());
                    return Some(format!(
                        "machine {number} counts shard {index} of roll {roll} on volume {on}: {missing:?}"
                    ));
                }
            }
        }
        None
    }

    /// Whether a settled node has had the time to learn that a shard is not there.
    fn must_know(&self, number: usize, running: &Running, volume: &VolumeId, missing: Missing) -> bool {
        // A holder may have been cut off when it gave a shard up, and off ever since.
        let can_tell =
            self.drives.get(volume).is_some_and(|drive| self.machines[drive.home].is_awake(self.now));
        // A machine that was off finds its drive dead when it starts, and the drive's grace begins then.
        let dead = self.drives.get(volume).filter(|drive| drive.dead);
        let is_in_grace = dead.and_then(|drive| self.machines[drive.home].running()).is_some_and(|holder| {
            self.now <= holder.awake_since() + self.machines[number].settings.grace_node + LAG
        });
        match missing {
            Missing::Never => true,
            Missing::Taken(_) if is_in_grace => false,
            Missing::Dropped(at) if can_tell => at + LAG < self.now,
            Missing::Dropped(at) | Missing::Taken(at) => {
                at.max(running.awake_since()).max(self.last_trouble)
                    + tolerance(&self.machines[number].settings)
                    < self.now
            }
        }
    }

    /// Whether a shard was on a removable drive when that was unplugged, with no damage found until then. No scrub can
    /// read it before the drive is back, and such a drive counts for months.
    fn is_unread_on_unplugged_drive(&self, volume: &VolumeId, hash: &Hash) -> bool {
        self.drives.get(volume).is_some_and(|drive| {
            let is_unplugged = drive.is_removable() && drive.at.is_none();
            is_unplugged && self.machines[drive.home].home.row(volume, hash).is_some()
        })
    }

    /// Whether a volume hangs on a machine that claims what it has not got: that is for audits to find out.
    fn is_lied_about(&self, volume: &VolumeId) -> bool {
        let at = self.drives.get(volume).and_then(|drive| drive.at);
        at.is_some_and(|machine| self.machines[machine].lies || self.machines[machine].stolen)
    }
}
