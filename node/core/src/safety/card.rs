//! Whether a card may be formatted.
//!
//! The checks of drives and originals are costly, so the caller first asks without them. A check that is needed shows as
//! [`Cause::DrivesUnchecked`] or [`Cause::OriginalsUnchecked`]; the caller then runs it and asks again.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, RollId};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::Rule;

use super::concern::{Cause, Concern, Severity, Verdict};
use super::evidence::DriveCheck;
use super::shoot::is_arriving;
use crate::node::{Node, VisibleDrives};
use crate::place::{RollView, Topology, evaluate};

#[derive(Debug)]
pub struct Card<'a> {
    /// The catalog entries that the card's ingest wrote or recognised, by roll.
    pub files: &'a BTreeMap<RollId, BTreeSet<u32>>,
    pub intake: Intake,
    /// A check of the drives that began after the question was asked.
    pub check: Option<&'a DriveCheck>,
    /// Whether every file lies in a folder that counts as a copy; `None` until that is checked.
    pub has_originals: Option<bool>,
}

/// Whether all of a card is in the library, and was read correctly.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Intake {
    /// Every file was read and stored, and the card holds nothing else of value.
    pub is_complete: bool,
    /// Stored files that look damaged, and that the owner has not accepted.
    pub damaged_files: u64,
}

impl Intake {
    pub const WHOLE: Self = Self { is_complete: true, damaged_files: 0 };

    /// These concerns are minor, because they do not make the stored files less safe.
    fn concerns(self) -> impl Iterator<Item = Concern> {
        let incomplete = (!self.is_complete).then_some(Cause::CardIncomplete);
        let damaged = (self.damaged_files > 0).then_some(Cause::DamagedFiles(self.damaged_files));
        incomplete.into_iter().chain(damaged).map(|cause| cause.is(Severity::Minor))
    }
}

/// The card's files as the library shows them now.
struct Stored {
    /// The rolls that hold the files, grouped by their shoots' rule.
    by_rule: BTreeMap<Rule, Vec<RollView>>,
    /// Files that no shoot shows any more. A vault cannot follow a move, so there it counts moved files, too.
    deleted: u64,
}

/// The rolls that the files of a card need.
pub fn card_rolls(node: &Node, files: &BTreeMap<RollId, BTreeSet<u32>>) -> BTreeSet<RollId> {
    Stored::of(node, files).rolls().collect()
}

/// The drives that a card's originals are judged beside: those that have passed the `check`, or without one those that are expected.
pub fn drives_beside_originals(node: &Node, check: Option<&DriveCheck>) -> Topology {
    match check {
        Some(check) => node.doubting(node.staying_drives(), &check.unconfirmed).lately,
        None => node.staying_drives().judged,
    }
}

pub(super) fn concerns(node: &Node, card: &Card) -> Vec<Concern> {
    let stored = Stored::of(node, card.files);
    let mut concerns = stored.shard_concerns(node);
    if stored.deleted > 0 {
        concerns.push(Cause::DeletedFiles(stored.deleted).is(Severity::AtRisk));
    } else if stored.by_rule.is_empty() {
        concerns.push(Cause::NothingStored.is(Severity::Minor));
    }
    if concerns.is_empty() {
        concerns.extend(stored.drives_concern(node, card));
    }
    // A minor concern blocks formatting but leaves the verdict safe, so the originals must be checked in that case, too.
    if Verdict::of(&concerns).is_safe() {
        concerns.extend(stored.originals_concern(node, card));
    }
    concerns.extend(card.intake.concerns());
    concerns
}

impl Stored {
    fn of(node: &Node, files: &BTreeMap<RollId, BTreeSet<u32>>) -> Self {
        let manifest = node.manifest();
        let mut lists = BTreeSet::new();
        let mut deleted = 0;
        for (roll, entries) in files {
            // A list that only repeats known files has no entries of its own, but it decides which version has the name.
            if entries.is_empty() {
                lists.insert(*roll);
            }
            for entry in entries {
                match manifest.shown_by(roll, *entry) {
                    Some(list) => _ = lists.insert(list),
                    None => deleted += 1,
                }
            }
        }
        let mut by_rule: BTreeMap<Rule, Vec<&Roll>> = BTreeMap::new();
        for (list, _) in lists.iter().filter_map(|list| manifest.roll(list)) {
            if manifest.is_shown(list) {
                by_rule.entry(manifest.rule(Some(list.shoot))).or_default().push(list);
            }
        }
        let by_rule = by_rule.into_iter().map(|(rule, lists)| (rule, node.with_references(&lists))).collect();
        Self { by_rule, deleted }
    }

    fn rolls(&self) -> impl Iterator<Item = RollId> {
        self.by_rule.values().flatten().map(|roll| roll.roll)
    }

    /// Judges by the records alone, without drives that are leaving.
    fn shard_concerns(&self, node: &Node) -> Vec<Concern> {
        let drives = node.staying_drives();
        let mut concerns = Vec::new();
        for (rule, rolls) in &self.by_rule {
            let found = node.find(&drives, rule, None, rolls);
            match Severity::of_shards(found.judgement.verdict) {
                Some(Severity::AtRisk) => {
                    let is_being_audited = is_waiting_for_audits(node, &drives, rule, rolls);
                    concerns.push(Cause::Shards.is(Severity::unless_temporary(is_being_audited)));
                }
                Some(severity) => concerns.push(Cause::Shards.is(severity)),
                None if !found.may_format => concerns.push(Cause::NoRecentAnswer.is(Severity::Minor)),
                None => {}
            }
        }
        let falls_short = concerns.iter().any(|concern| concern.cause == Cause::Shards);
        if falls_short && self.rolls().any(|roll| is_on_leaving_drive(node, &roll)) {
            concerns.push(Cause::OnLeavingDrive.is(Severity::Minor));
        }
        concerns
    }

    /// Judges by the check of the drives, once the records have no objection.
    fn drives_concern(&self, node: &Node, card: &Card) -> Option<Concern> {
        let Some(check) = card.check else { return Some(Cause::DrivesUnchecked.is(Severity::Minor)) };
        if check.unconfirmed.is_empty() || self.is_protected_without(node, &check.unconfirmed) {
            return None;
        }
        // A late answer may still come, so whoever waits for the card should ask again.
        let is_only_late = self.is_protected_without(node, &check.unable);
        Some(Cause::DrivesUnconfirmed.is(Severity::unless_temporary(is_only_late)))
    }

    fn originals_concern(&self, node: &Node, card: &Card) -> Option<Concern> {
        let drives = drives_beside_originals(node, card.check);
        let (rule, _) = self
            .by_rule
            .iter()
            .find(|(rule, rolls)| rule.originals && !evaluate(&drives, &rule.whole(), rolls).met())?;
        match card.has_originals {
            None => Some(Cause::OriginalsUnchecked(*rule).is(Severity::Minor)),
            Some(false) => {
                Some(Cause::OriginalsAbsent.is(Severity::unless_temporary(is_arriving(node, self.rolls()))))
            }
            Some(true) => None,
        }
    }

    fn is_protected_without(&self, node: &Node, computers: &BTreeSet<NodeId>) -> bool {
        let drives = node.doubting(node.staying_drives(), computers);
        self.by_rule.iter().all(|(rule, rolls)| node.find(&drives, rule, None, rolls).may_format)
    }
}

/// Shards that a vault took in count only after another node has audited them. Returns whether nothing worse is wrong.
fn is_waiting_for_audits(node: &Node, drives: &VisibleDrives, rule: &Rule, rolls: &[RollView]) -> bool {
    let audited = node.find(drives, rule, None, &node.assuming_audits_pass(rolls.to_vec()));
    Severity::of_shards(audited.judgement.verdict) <= Some(Severity::CatchingUp)
}

fn is_on_leaving_drive(node: &Node, roll: &RollId) -> bool {
    let holdings = node.manifest().holdings(roll);
    let mut holders = holdings.values().flat_map(|held| held.keys());
    holders.any(|volume| node.is_leaving(volume) && node.volume_counts(volume))
}
