//! A file in a folder is not safe before the journal's record of its path is.

use safelight_proto::id::RollId;
use safelight_proto::journal::{HISTORY_SHOOT, SETUP_SHOOT};

use super::concern::{Cause, Concern, Severity};
use super::evidence::Evidence;
use crate::node::{Finding, Node};
use crate::place::Verdict;

/// Evaluates the `chosen` pages of the journal by the library's rule; `None` if there are none. Pages that are lost for good
/// are left out, because their studio writes them anew.
pub fn find_pages(node: &Node, chosen: impl Fn(&RollId) -> bool) -> Option<Finding> {
    let mut rolls = node.rolls_with_references(&[HISTORY_SHOOT, SETUP_SHOOT].into());
    rolls.retain(|roll| chosen(&roll.roll) && !node.is_beyond_repair(&roll.roll));
    if rolls.is_empty() {
        return None;
    }
    let rule = node.manifest().rule(None);
    Some(node.find(&node.visible_drives(), &rule, None, &node.assuming_audits_pass(rolls)))
}

/// Checks that the journal has reached the other places. Call it only while all shoots are safe: until then their remedy is
/// the journal's, too.
pub(super) fn concern(node: &Node, evidence: &Evidence) -> Option<Concern> {
    let history = &evidence.computer.history;
    if evidence.shoots.is_empty() || !node.can_read() {
        return None;
    }
    let is_overdue = |roll: &RollId| {
        node.manifest().roll_timestamp(roll).is_some_and(|time| time.millis() < history.overdue_before_ms)
    };
    let recent = if history.recent_pages.is_empty() {
        None
    } else {
        find_pages(node, |roll| history.recent_pages.contains(roll))
    };
    let overdue = find_pages(node, is_overdue);
    let recent_verdict = recent.as_ref().map(|found| found.judgement.verdict);
    let overdue_verdict = overdue.as_ref().map(|found| found.judgement.verdict);

    let should_survive_a_fire = evidence.shoots.iter().any(|shoot| shoot.rule.offsite > 0);
    let would_burn = [&recent, &overdue]
        .into_iter()
        .flatten()
        .any(|found| found.judgement.verdict >= Verdict::AtRisk && !found.judgement.standing.offsite);
    if should_survive_a_fire && would_burn {
        Some(Cause::HistoryBelowRule.is(Severity::AtRisk))
    } else if history.has_unwritten_changes || recent_verdict == Some(Verdict::CatchingUp) {
        Some(Cause::HistoryUnderWay.is(Severity::CatchingUp))
    } else if overdue_verdict >= Some(Verdict::AtRisk) {
        // The pages survive the loss of any place. A copy short is normal while the backup drive is unplugged.
        Some(Cause::HistoryBelowRule.is(Severity::Minor))
    } else if overdue_verdict == Some(Verdict::CatchingUp) {
        Some(Cause::HistoryUnderWay.is(Severity::Minor))
    } else {
        None
    }
}
