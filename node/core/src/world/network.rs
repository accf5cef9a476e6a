//! The simulated network: which machines have a line between them, and what happens to what is sent on it.

use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub struct Network {
    /// Nothing goes from the first to the second until then.
    cuts: BTreeMap<(usize, usize), u64>,
    /// Lines by the two machines, each with a number of its own.
    lines: BTreeMap<(usize, usize), u64>,
    /// Who is at the other ends of a machine's lines.
    near: BTreeMap<usize, BTreeSet<usize>>,
    /// When the last line between two machines ended.
    ended: BTreeMap<(usize, usize), u64>,
    numbers: u64,
    /// Machines keep lines to a few others, not to all.
    pub sparse: bool,
    /// Computers at one real place discover each other.
    pub has_discovery: bool,
    /// The chance that a gossip message is lost.
    pub loss: f64,
    /// The chance that a gossip message comes twice.
    pub doubling: f64,
    /// Longest delay of a message, milliseconds.
    pub delay: u64,
}

impl Network {
    /// The number of the line between two machines.
    pub fn line(&self, a: usize, b: usize) -> Option<u64> {
        self.lines.get(&pair(a, b)).copied()
    }

    /// All lines of a machine: who is at the other end.
    pub fn of(&self, machine: usize) -> Vec<usize> {
        self.near.get(&machine).into_iter().flatten().copied().collect()
    }

    /// Makes a line.
    pub fn connect(&mut self, a: usize, b: usize) {
        self.numbers += 1;
        self.lines.insert(pair(a, b), self.numbers);
        self.near.entry(a).or_default().insert(b);
        self.near.entry(b).or_default().insert(a);
    }

    /// Ends a line. Whether there was one.
    pub fn disconnect(&mut self, a: usize, b: usize, now: u64) -> bool {
        for (machine, other) in [(a, b), (b, a)] {
            if let Some(near) = self.near.get_mut(&machine) {
                near.remove(&other);
            }
        }
        let ended = self.lines.remove(&pair(a, b)).is_some();
        if ended {
            self.ended.insert(pair(a, b), now);
        }
        ended
    }

    /// When two machines last had a line: now, if they have one; nothing if they never did.
    pub fn last_line(&self, a: usize, b: usize, now: u64) -> Option<u64> {
        self.line(a, b).map(|_| now).or_else(|| self.ended.get(&pair(a, b)).copied())
    }

    /// Whether two of `count` machines may have a line: in a sparse network those whose numbers are a power of two
    /// apart, around a ring, so that each has about 2 log n lines and everybody is log n away.
    pub fn may_connect(&self, a: usize, b: usize, count: usize) -> bool {
        let apart = a.abs_diff(b);
        !self.sparse || apart.is_power_of_two() || (count - apart).is_power_of_two()
    }

    /// Nothing goes one way until a moment.
    pub fn cut(&mut self, from: usize, to: usize, until: u64) {
        let end = self.cuts.entry((from, to)).or_default();
        *end = (*end).max(until);
    }

    /// All ways are open again.
    pub fn heal(&mut self) {
        self.cuts.clear();
    }

    /// Whether what is sent one way gets lost.
    pub fn is_cut(&self, from: usize, to: usize, now: u64) -> bool {
        self.cuts.get(&(from, to)).is_some_and(|until| now < *until)
    }

    /// Whether two machines cannot talk both ways.
    pub fn is_parted(&self, a: usize, b: usize, now: u64) -> bool {
        self.is_cut(a, b, now) || self.is_cut(b, a, now)
    }
}

fn pair(a: usize, b: usize) -> (usize, usize) {
    (a.min(b), a.max(b))
}
