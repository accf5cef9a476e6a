//! Dirty tracking: the rolls and topics that a change has invalidated.

use std::collections::BTreeSet;

use safelight_proto::id::RollId;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Topic {
    /// The set of dead rolls; recomputed before the step ends.
    Deletions,
    /// The volumes to plan with; recomputed at the next tick.
    Volumes,
    /// The member list; sent to the gate before the step ends.
    Members,
    /// This node's own records; peers are synced with soon.
    Published,
}

#[derive(Debug, Default)]
pub(crate) struct Dirty {
    topics: [bool; 4],
    /// Rolls to review before the step ends.
    rolls: BTreeSet<RollId>,
    /// Rolls with shards still to be made, pulled, moved, dropped or audited, on any node.
    unsettled: BTreeSet<RollId>,
}

impl Dirty {
    pub(crate) fn mark(&mut self, topic: Topic) {
        self.topics[topic as usize] = true;
    }

    pub(crate) fn is_marked(&self, topic: Topic) -> bool {
        self.topics[topic as usize]
    }

    /// Clears the mark; returns whether it was set.
    pub(crate) fn take(&mut self, topic: Topic) -> bool {
        std::mem::take(&mut self.topics[topic as usize])
    }

    pub(crate) fn mark_rolls(&mut self, rolls: impl IntoIterator<Item = RollId>) {
        self.rolls.extend(rolls);
    }

    /// Marks the volumes and every unsettled roll: a change in reachability may give those another caretaker.
    pub(crate) fn mark_unsettled(&mut self) {
        self.mark(Topic::Volumes);
        self.rolls.extend(&self.unsettled);
    }

    pub(crate) fn next_roll(&mut self) -> Option<RollId> {
        self.rolls.pop_first()
    }

    pub(crate) fn set_settled(&mut self, roll: RollId, settled: bool) {
        _ = if settled { self.unsettled.remove(&roll) } else { self.unsettled.insert(roll) };
    }
}
