//! Destructive actions, and which concerns block which.

use std::collections::BTreeSet;

use safelight_proto::id::{NodeId, ShootId, VolumeId};
use safelight_proto::vocabulary::Rule;

use super::card::{self, Card};
use super::concern::{Cause, Concern, Severity, Verdict};
use super::evidence::{DriveCheck, Evidence, Health};
use super::inventory::{self, Succession};
use crate::node::Node;

/// An action that destroys a copy of something, with the evidence that it is judged by.
#[derive(Debug, Clone, Copy)]
pub enum Action<'a> {
    FormatCard(&'a Card<'a>),
    /// Removes a shoot's files from a folder.
    Free(&'a Release<'a>),
    /// Deletes outdated versions of a shoot's files.
    Thin {
        ids: &'a BTreeSet<ShootId>,
        rule: Rule,
    },
    /// Moves a shoot, or some of its files, to the trash.
    DeleteShoot,
    EraseDrive {
        volume: VolumeId,
        evidence: &'a Evidence<'a>,
    },
    /// With a `succession`, this computer replaces the one that is wiped.
    WipeComputer {
        computer: NodeId,
        evidence: &'a Evidence<'a>,
        succession: Option<&'a Succession>,
    },
}

/// A shoot whose files are to be removed from a folder.
#[derive(Debug)]
pub struct Release<'a> {
    pub ids: &'a BTreeSet<ShootId>,
    pub rule: Rule,
    pub check: &'a DriveCheck,
    pub accepts_fewer_copies: bool,
}

/// Permission for one [`Action`]. Only [`clear`] constructs it.
#[derive(Debug, Clone)]
pub struct Clearance(());

impl Clearance {
    /// The verdict on the photos that the action concerns.
    pub fn verdict(&self) -> Verdict {
        Verdict::of([])
    }
}

/// The concerns that block an [`Action`]. There is at least one.
#[derive(Debug, Clone)]
pub struct Refusal(Vec<Concern>);

impl Refusal {
    pub fn concerns(&self) -> &[Concern] {
        &self.0
    }

    pub fn causes(&self) -> impl Iterator<Item = Cause> {
        self.0.iter().map(|concern| concern.cause)
    }

    pub fn has(&self, cause: Cause) -> bool {
        self.causes().any(|other| other == cause)
    }

    /// The verdict on the photos that the action concerns. They can be safe although the action has to wait.
    pub fn verdict(&self) -> Verdict {
        Verdict::of(&self.0)
    }
}

/// Assesses the world without what `action` destroys.
pub fn clear(node: &Node, health: Health, action: Action) -> Result<Clearance, Refusal> {
    let mut concerns = Vec::from_iter(health.concerns(node));
    concerns.extend(match action {
        Action::FormatCard(card) => card::concerns(node, card),
        Action::Free(release) => of_release(node, release),
        Action::Thin { ids, rule } => {
            let found = node.find(&node.visible_drives(), &rule, None, &node.rolls_with_references(ids));
            Vec::from_iter(Severity::of_shards(found.judgement.verdict).map(|worst| Cause::Shards.is(worst)))
        }
        // The owner wants these files gone, so their own protection does not matter.
        Action::DeleteShoot => Vec::new(),
        Action::EraseDrive { volume, evidence } => inventory::of_drive(node, evidence, volume),
        Action::WipeComputer { computer, evidence, succession } => {
            inventory::of_computer(node, evidence, computer, succession)
        }
    });
    concerns.retain(|concern| concern.blocks(&action));
    if concerns.is_empty() { Ok(Clearance(())) } else { Err(Refusal(concerns)) }
}

fn of_release(node: &Node, release: &Release) -> Vec<Concern> {
    let drives = node.doubting(node.visible_drives(), &release.check.unconfirmed);
    let rolls = node.rolls_with_references(release.ids);
    let found = node.find(&drives, &release.rule, None, &rolls);
    let concern = if let Some(severity) = Severity::of_shards(found.judgement.verdict) {
        Cause::Shards.is(severity)
    } else if !found.may_format {
        Cause::NoRecentAnswer.is(Severity::Minor)
    } else if release.accepts_fewer_copies
        || node.find(&drives, &release.rule.whole(), None, &rolls).may_format
    {
        return Vec::new();
    } else {
        Cause::OriginalsAreACopy.is(Severity::Minor)
    };
    vec![concern]
}

impl Concern {
    /// Neither match has a wildcard, so a new cause or action does not compile until it is decided here.
    pub fn blocks(&self, action: &Action) -> bool {
        let rests_on_other_copies = match action {
            Action::FormatCard(_)
            | Action::Free(_)
            | Action::Thin { .. }
            | Action::EraseDrive { .. }
            | Action::WipeComputer { .. } => true,
            Action::DeleteShoot => false,
        };
        match self.cause {
            // A dead worker may be the one that notices which folder a photo was moved to.
            Cause::StoppedWorker => true,
            // Deleting has to work on a full disk and offline, and the trash allows it to be undone.
            Cause::CannotWrite | Cause::Behind => rests_on_other_copies,
            // Minor trouble with the journal does not make the library unsafe, so it holds up no move either.
            Cause::HistoryUnderWay | Cause::HistoryBelowRule => {
                rests_on_other_copies && self.severity > Severity::Minor
            }
            Cause::ListsMissing
            | Cause::UnreadableSettings
            | Cause::Shards
            | Cause::Originals(_)
            | Cause::Backlog
            | Cause::NewFiles
            | Cause::BacklogElsewhere(_)
            | Cause::Uploads
            | Cause::DamagedFolder
            | Cause::UnreadDrive(_)
            | Cause::UnknownWorkInBucket(_)
            | Cause::UnreadBucket(_)
            | Cause::OrphanedBucket
            | Cause::UnknownWorkOnCarrier(_)
            | Cause::CutOffVault(_)
            | Cause::HistoryUnwritable => rests_on_other_copies,
            // These are found only for the action that they are about.
            Cause::NothingStored
            | Cause::CardIncomplete
            | Cause::DamagedFiles(_)
            | Cause::DeletedFiles(_)
            | Cause::NoRecentAnswer
            | Cause::OnLeavingDrive
            | Cause::DrivesUnchecked
            | Cause::DrivesUnconfirmed
            | Cause::OriginalsUnchecked(_)
            | Cause::OriginalsAbsent
            | Cause::OriginalsAreACopy
            | Cause::NotRetired
            | Cause::ShardsNeeded(_)
            | Cause::StandsInForOriginals(_)
            | Cause::HoldsOriginals { .. }
            | Cause::HoldsUnstoredWork { .. }
            | Cause::HoldsBacklog(_)
            | Cause::HoldsGuest { .. }
            | Cause::HoldsOtherVolume { .. }
            | Cause::MayHoldOtherVolume { .. }
            | Cause::MayHoldWorkOf { .. }
            | Cause::InventoryUnknown { .. }
            | Cause::LeaverUnconfirmed
            | Cause::ProtectsOriginals { .. }
            | Cause::HostsGuests
            | Cause::FoldersNotMoved
            | Cause::ChangesNotMoved => true,
        }
    }
}
