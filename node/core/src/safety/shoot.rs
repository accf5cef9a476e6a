//! The assessment of one shoot: its shards, and its originals where the rule counts them.

use safelight_proto::id::RollId;

use super::concern::{Cause, Concern, Severity, Verdict};
use super::evidence::{Evidence, Folder, FolderState, Health, Shoot};
use super::originals::{OriginalsFault, OriginalsJudge};
use crate::node::{Node, VisibleDrives};
use crate::place;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShootAssessment {
    concern: Option<Concern>,
    /// The number of its originals on this computer, if they count as one of its copies.
    pub originals: Option<u64>,
    /// The shoot would be safe even if no silent computer or drive came back.
    pub safe_without_silent: bool,
    /// No other computer answers, and the shoot was safe when one last did.
    pub was_safe: bool,
}

impl ShootAssessment {
    pub fn verdict(&self) -> Verdict {
        Verdict::of(&self.concern)
    }

    /// The main reason why the shoot is not safe.
    pub fn concern(&self) -> Option<Concern> {
        self.concern
    }
}

/// Assesses every shoot, in the order of the evidence.
pub(super) fn assess_shoots(node: &Node, evidence: &Evidence) -> Vec<ShootAssessment> {
    let assessor =
        ShootAssessor::new(node, evidence.drives, &evidence.computer.folders, evidence.computer.health);
    evidence.shoots.iter().map(|shoot| assessor.assess(shoot)).collect()
}

/// Assesses single shoots, exactly as the assessment of the library does.
pub struct ShootAssessor<'a> {
    node: &'a Node,
    drives: &'a VisibleDrives,
    folders: &'a [Folder],
    health: Health,
    /// Judges originals beside the drives that answer or are expected back.
    expected: OriginalsJudge<'a>,
    /// Judges originals beside the drives that answer now.
    answering: OriginalsJudge<'a>,
    all_answer: bool,
}

impl<'a> ShootAssessor<'a> {
    pub fn new(node: &'a Node, drives: &'a VisibleDrives, folders: &'a [Folder], health: Health) -> Self {
        Self {
            node,
            drives,
            folders,
            health,
            expected: OriginalsJudge::new(node, folders, &drives.judged),
            answering: OriginalsJudge::new(node, folders, &drives.answering),
            all_answer: drives.judged.volumes().iter().all(|view| drives.answering.volume(view.id).is_some()),
        }
    }

    pub fn assess(&self, shoot: &Shoot) -> ShootAssessment {
        let finding = &shoot.shards.finding;
        let of_shards = Severity::of_shards(finding.judgement.verdict);
        // Only a studio knows its folders. Their state matters once the shards have done their part.
        let judges_originals =
            shoot.rule.originals && self.node.can_read() && (of_shards.is_none() || finding.was_safe);
        let shards_suffice = finding.judgement.standing.copies.survives_volumes >= shoot.rule.copies.into();
        let counted = (judges_originals && !shards_suffice).then(|| {
            self.expected.count(&shoot.originals, &shoot.rule, || self.node.rolls_with_references(shoot.ids))
        });
        let fault = counted.and_then(Result::err);

        let concern = match (of_shards, fault) {
            (Some(severity), _) if severity >= Severity::AtRisk => Some(Cause::Shards.is(severity)),
            (_, Some(fault)) => {
                let rolls = self.node.rolls_with_references(shoot.ids);
                let is_arriving = is_arriving(self.node, rolls.iter().map(|roll| roll.roll));
                Some(Cause::Originals(fault).is(Severity::unless_temporary(is_arriving)))
            }
            (Some(severity), None) => Some(Cause::Shards.is(severity)),
            (None, None) => self.health.cannot_write.then_some(Cause::CannotWrite.is(Severity::CatchingUp)),
        };
        ShootAssessment {
            concern,
            originals: counted.and_then(Result::ok).filter(|_| of_shards < Some(Severity::AtRisk)),
            safe_without_silent: finding.safe_without_silent
                && fault.is_none()
                && (!judges_originals || self.has_all_copies_within_reach(shoot)),
            was_safe: finding.was_safe && fault.is_none(),
        }
    }

    fn has_all_copies_within_reach(&self, shoot: &Shoot) -> bool {
        let rolls = || self.node.rolls_with_references(shoot.ids);
        // An unplugged folder is as silent as an unplugged backup drive, so it cannot stand in for one.
        let are_present =
            shoot.originals.iter().all(|part| self.folders[part.folder].state == FolderState::Present);
        self.all_answer
            || are_present && self.answering.count(&shoot.originals, &shoot.rule, rolls).is_ok()
            || self.node.completes_originals(&self.drives.answering, &shoot.rule.whole(), &rolls())
    }
}

/// Whether waiting helps any of `rolls`: its shards are on their way, and none of its drives has to be plugged in first.
pub(super) fn is_arriving(node: &Node, rolls: impl IntoIterator<Item = RollId>) -> bool {
    let manifest = node.manifest();
    let is_there = |volume| manifest.volume(volume).is_some_and(|(_, info)| info.absent == 0);
    let has_its_drives = |roll: &RollId| {
        manifest.laid_out(roll).is_some_and(|(layout, _)| layout.volumes.iter().all(is_there))
    };
    !node.pending(rolls.into_iter().filter(has_its_drives)).is_empty()
}

/// The verdict of some shoots in a world that `plan` only supposes, from the state of each one's shards and originals there.
pub fn forecast(shoots: impl IntoIterator<Item = (place::Verdict, Option<OriginalsFault>)>) -> Verdict {
    let mut concerns = Vec::new();
    for (shards, fault) in shoots {
        concerns.extend(Severity::of_shards(shards).map(|severity| Cause::Shards.is(severity)));
        concerns.extend(fault.map(|fault| Cause::Originals(fault).is(Severity::AtRisk)));
    }
    Verdict::of(&concerns)
}
