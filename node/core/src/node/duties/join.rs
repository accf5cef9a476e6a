//! Joining: a roll that carries on the files of several small ones takes their place once it meets its rule.
//!
//! Its record names them, so a crash only delays this. Only its author acts: a thief's roll never gets its turn from an honest
//! studio, and no two studios delete, one the new roll and one the old.

use std::collections::BTreeSet;

use safelight_proto::id::RollId;
use safelight_proto::record::{Body, Packed, Roll, Trash};

use crate::node::state::{Context, State};

const SCAN_INTERVAL_MS: u64 = 1_000;
/// The brake is asked again after this: it takes a look at every roll.
const BRAKE_RETRY_MS: u64 = 600_000;

#[derive(Debug, Default)]
pub(crate) struct Joins {
    due: u64,
    /// The manifest's version when no roll waited.
    idle_at: Option<u64>,
}

impl Joins {
    /// Ends one join at a time, so that the brake has counted it before the next.
    pub(crate) fn tick(&mut self, cx: &mut Context<Self>) {
        let (now, version) = (cx.now().steady, cx.manifest().version());
        if self.due > now
            || self.idle_at == Some(version)
            || !cx.am_studio()
            || cx.is_blind()
            || cx.is_behind()
        {
            return;
        }
        self.due = now + SCAN_INTERVAL_MS;
        let waiting: Vec<Roll> = cx
            .waiting_joins()
            .filter(|(_, author)| *author == cx.id())
            .map(|(roll, _)| roll.clone())
            .collect();
        self.idle_at = waiting.is_empty().then_some(version);
        if let Some(outdated) = waiting.iter().find(|new| !new.joins.iter().all(|old| cx.shows_all(old))) {
            return cx.publish(vec![delete(&outdated.roll)]);
        }
        let Some(new) = waiting.iter().find(|new| is_safe(cx, new)) else { return };
        if !cx.is_gentle(&new.joins) {
            self.due = now + BRAKE_RETRY_MS.min(cx.settings().quarantine);
            return;
        }
        let turn = Body::Packed(Packed { roll: new.roll, stands: true });
        cx.publish([turn].into_iter().chain(new.joins.iter().map(delete)).collect());
    }
}

fn is_safe(state: &State, new: &Roll) -> bool {
    state.meets(&new.roll, &state.answering())
}

fn delete(roll: &RollId) -> Body {
    Body::Trash(Trash::new(*roll, true, BTreeSet::new()))
}
