//! Dirty tracking: the rolls and topics that a change has invalidated.

use std::collections::{BTreeSet, VecDeque};

use safelight_proto::id::RollId;

const LOGGED_ROLLS: usize = 16_384;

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
    /// The latest rolls that were marked, and how many were in all.
    log: VecDeque<RollId>,
    logged: u64,
}

impl Dirty {
    pub(crate) fn mark(&mut self, topic: Topic) {
        self.topics[topic as usize] = true;
    }

    pub(crate) fn rolls(&self) -> impl Iterator<Item = &RollId> {
        self.rolls.iter()
    }

    pub(crate) fn is_marked(&self, topic: Topic) -> bool {
        self.topics[topic as usize]
    }

    /// Clears the mark; returns whether it was set.
    pub(crate) fn take(&mut self, topic: Topic) -> bool {
        std::mem::take(&mut self.topics[topic as usize])
    }

    pub(crate) fn mark_rolls(&mut self, rolls: impl IntoIterator<Item = RollId>) {
        for roll in rolls {
            if self.log.len() == LOGGED_ROLLS {
                self.log.pop_front();
            }
            self.log.push_back(roll);
            self.logged += 1;
            self.rolls.insert(roll);
        }
    }

    pub(crate) fn serial(&self) -> u64 {
        self.logged
    }

    /// The rolls that were marked since [`Self::serial`] was so; nothing where those are too many to tell.
    pub(crate) fn marked_since(&self, serial: u64) -> Option<BTreeSet<RollId>> {
        let first = self.log.len().checked_sub(usize::try_from(self.logged.checked_sub(serial)?).ok()?)?;
        Some(self.log.range(first..).copied().collect())
    }

    /// The rolls for which something is to be done; nothing while that is not known of all.
    pub(crate) fn unsettled(&self) -> Option<&BTreeSet<RollId>> {
        self.rolls.is_empty().then_some(&self.unsettled)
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
