//! What a thief at a studio must not achieve, whatever he says there and for however long: that a friend's drive is emptied
//! within a quarantine, and that anything does not come back that was taken in before he came. The phrase and one vault are
//! enough for that.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::manifest::Manifest;
use safelight_core::world::book::Wish;
use safelight_core::world::drive::Drive;
use safelight_proto::id::{CodingId, RollId};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::Role;

use super::Checkers;
use crate::checkers::simulation::Simulation;

/// Of what there was the thief may delete one roll in so many: so little gets through, slowly, and people know it.
const LET_GO: usize = 10;

#[derive(Debug)]
pub struct Theft {
    /// The machine where he sits.
    pub machine: usize,
    /// Somebody has looked whether everything came back.
    pub judged: bool,
    /// All that others could have rebuilt without him when he came, as it was.
    rolls: BTreeMap<RollId, Roll>,
    /// Rolls that he deletes one at a time.
    let_go: BTreeSet<RollId>,
    /// What lay on the drives of each vault at the last look, in bytes.
    held: BTreeMap<usize, Pieces>,
}

type Pieces = BTreeMap<(RollId, CodingId, u8), u64>;

impl Theft {
    /// Whether the thief may delete a roll all by itself: then it need not come back.
    pub fn lets_go(&mut self, roll: RollId) -> bool {
        let his_own = !self.rolls.contains_key(&roll);
        his_own || self.let_go.len() < self.rolls.len() / LET_GO && self.let_go.insert(roll)
    }

    /// Whether `roll` is not what it was when he came.
    pub fn is_changed(&self, roll: &Roll) -> bool {
        let what = |roll: &Roll| {
            let Roll { sealed_hash, wrapped_key, catalog_hash, data_bytes, catalog_bytes, files, .. } = roll;
            (*sealed_hash, *wrapped_key, *catalog_hash, *data_bytes, *catalog_bytes, *files)
        };
        self.rolls.get(&roll.roll).is_some_and(|before| what(before) != what(roll))
    }
}

impl Checkers {
    /// Whether a thief sits at some studio, or did and nobody has looked yet what came back: until then the nodes may take
    /// for true what he says.
    pub fn is_misled(&self) -> bool {
        self.theft.as_ref().is_some_and(|theft| !theft.judged)
    }
}

impl Simulation {
    /// A thief comes to a machine. Whether there was anything that he could harm.
    pub fn begin_theft(&mut self, machine: usize) -> bool {
        let honest: Vec<&Drive> =
            self.drives.values().filter(|drive| self.is_honest(drive, machine)).collect();
        let wanted = self.book.rolls.iter().filter(|(roll, entry)| {
            let kept = entry.acknowledged.is_some() && entry.wish == Wish::Kept && !entry.excused;
            kept && self.book.is_readable(**roll, honest.iter().copied())
        });
        let Some(node) = self.node(machine) else { return false };
        let known = wanted.filter_map(|(roll, _)| node.manifest().roll(roll));
        let rolls: BTreeMap<RollId, Roll> = known.map(|(roll, _)| (roll.roll, roll.clone())).collect();
        let any = !rolls.is_empty();
        let held = self.held_by_vaults(&rolls);
        let let_go = BTreeSet::new();
        self.machines[machine].thief = any;
        self.observer.theft = any.then_some(Theft { machine, judged: false, rolls, let_go, held });
        any
    }

    /// Whether a drive works and hangs on a machine that is in good hands.
    fn is_honest(&self, drive: &Drive, thiefs: usize) -> bool {
        let good = |at: usize| at != thiefs && !self.machines[at].lies && !self.machines[at].stolen;
        !drive.dead && drive.at.is_some_and(good)
    }

    fn held_by_vaults(&self, rolls: &BTreeMap<RollId, Roll>) -> BTreeMap<usize, Pieces> {
        let mut held: BTreeMap<usize, Pieces> = BTreeMap::new();
        // No brake guards a bucket against its tender: it is judged by what comes back.
        for drive in self.drives.values().filter(|drive| !drive.dead && drive.bucket.is_none()) {
            let Some(at) = drive.at.filter(|at| self.machines[*at].role == Role::Vault) else { continue };
            let files = drive.files().values().filter(|file| file.intact && rolls.contains_key(&file.roll));
            let pieces = files.map(|file| ((file.roll, file.coding, file.index), file.bytes));
            held.entry(at).or_default().extend(pieces);
        }
        held
    }

    /// No friend's drive was emptied since the last look, a quarantine ago.
    pub fn check_friends_drives(&mut self) {
        let Some(theft) = &self.observer.theft else { return };
        let held = self.held_by_vaults(&theft.rolls);
        let mut emptied = Vec::new();
        for (machine, before) in &theft.held {
            let still = held.get(machine);
            let left = before.iter().filter(|(piece, _)| still.is_some_and(|held| held.contains_key(piece)));
            let (left, all) = (left.map(|(_, bytes)| bytes).sum::<u64>(), before.values().sum::<u64>());
            if 2 * left < all {
                emptied.push(format!(
                    "machine {machine} has given up {} of {} MiB within a quarantine by the word of a thief",
                    (all - left) >> 20,
                    all >> 20
                ));
            }
        }
        if let Some(theft) = &mut self.observer.theft {
            theft.held = held;
        }
        for what in emptied {
            self.report("emptied", what);
        }
    }

    /// Everything that was taken in before the thief came is back, for the new studio.
    pub fn check_all_back(&mut self, studio: usize) {
        let Some(theft) = &self.observer.theft else { return };
        let missing =
            |(id, before): (&RollId, &Roll)| Some((*id, self.what_is_missing(theft, studio, before)?));
        let wanted = theft.rolls.iter().filter(|(roll, _)| !theft.let_go.contains(roll));
        let missing: Vec<(RollId, String)> = wanted.filter_map(missing).collect();
        let all = theft.rolls.len() - theft.let_go.len();
        self.log(|| format!("{} of {all} rolls are back", all - missing.len()));
        if let Some((roll, why)) = missing.first() {
            let there = super::lying(&self.drives, &self.machines, *roll);
            let what = format!(
                "{} of {all} rolls are not back after a thief; roll {}: {why}; there are {there}",
                missing.len(),
                roll.short()
            );
            self.report("theft", what);
        }
        if let Some(theft) = &mut self.observer.theft {
            theft.judged = true;
        }
    }

    /// Why a roll does not come back whole at a machine, if it does not.
    fn what_is_missing(&self, theft: &Theft, studio: usize, before: &Roll) -> Option<String> {
        let Some(node) = self.node(studio) else { return Some("the new studio does not run".into()) };
        let manifest = node.manifest();
        let Some((roll, _)) = manifest.roll(&before.roll) else { return Some("nobody knows it".into()) };
        if theft.is_changed(roll) {
            return Some("its record is another".into());
        }
        let shown = manifest.files_left(roll);
        if shown < before.files {
            let how = if manifest.deletion(&roll.roll).is_some() { "deleted" } else { "replaced" };
            return Some(format!("{} of its {} files are {how}", before.files - shown, before.files));
        }
        let codings = manifest.codings(&roll.roll).into_values();
        let found: Vec<(usize, u8)> =
            codings.map(|coding| (self.within_reach(theft, studio, manifest, coding), coding.k)).collect();
        let enough = found.iter().any(|(pieces, k)| *pieces >= usize::from(*k));
        (!enough).then(|| {
            format!("of its codings these many pieces are within reach, of so many needed: {found:?}")
        })
    }

    /// How many pieces of a coding a machine finds on honest drives, by what the records say of them.
    fn within_reach(
        &self,
        theft: &Theft,
        studio: usize,
        manifest: &Manifest,
        coding: &safelight_proto::record::Coding,
    ) -> usize {
        let true_one = self.book.rolls.get(&coding.roll).and_then(|entry| entry.codings.get(&coding.coding));
        if true_one.is_none_or(|true_one| (true_one.k, true_one.unit) != (coding.k, coding.unit)) {
            return 0;
        }
        let is_there = |volume, index: u8| {
            let drive = self.drives.get(volume).filter(|drive| self.is_honest(drive, theft.machine));
            let near = |drive: &&Drive| drive.at.is_some_and(|at| self.talks(studio, at));
            let file =
                drive.filter(near).and_then(|drive| drive.file(coding.shards.get(usize::from(index))?));
            file.is_some_and(|file| file.intact && (file.coding, file.index) == (coding.coding, index))
        };
        let held = manifest.holdings(&coding.roll).remove(&coding.coding).unwrap_or_default();
        let found = held.iter().flat_map(|(volume, indexes)| {
            indexes.iter().copied().filter(move |index| is_there(volume, *index))
        });
        found.collect::<BTreeSet<u8>>().len()
    }
}
