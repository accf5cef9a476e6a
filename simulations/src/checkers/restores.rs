//! Homes that are replaced by their backups.

use safelight_core::event::Memory;

use super::Checkers;

impl Checkers {
    /// A machine's home is an old one again: what it has written since is forgotten, and what stands there goes on where it
    /// was.
    pub fn rolled_back(&mut self, number: usize, memory: &Memory) {
        self.restored.insert(number);
        self.dead.retain(|(machine, _), _| *machine != number);
        self.surplus.retain(|(machine, ..), _| *machine != number);
        let ran = self.ran.get(&number).copied().unwrap_or(0);
        let since = |then: &u64| ran.saturating_sub(memory.running.saturating_sub(*then));
        self.dead.extend(memory.dead.iter().map(|(roll, then)| ((number, *roll), since(then))));
        let surplus = memory.surplus.iter();
        self.surplus.extend(surplus.map(|((volume, hash), then)| ((number, *volume, *hash), since(then))));
    }

    /// A node that takes its home for restored asks for every photo drive, so no crash or pruned record may cause that.
    pub(super) fn check_restored(&mut self, number: usize, now: u64) {
        if !self.restored.contains(&number) {
            self.report("restores", now, format!("machine {number} wrongly takes its home for restored"));
        }
    }
}
