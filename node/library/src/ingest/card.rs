//! Gathers the evidence about a card, and asks whether it may be formatted. The command, the alert and the page all ask here.
//!
//! A card is the catalog entries that its ingest wrote or recognised. Packing is followed by the records. An entry that its shoot
//! no longer shows is followed by its content, to whichever shoot has the file now.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::units::sample;
use safelight_common::{CardContents, Content, Failure, Notice, Places, Sources, Verdict, notice};
use safelight_core::node::Node;
use safelight_core::safety::{self, Action, Card, Cause, Clearance, DriveCheck, Intake, Refusal, card_rolls};
use safelight_engine::Engine;
use safelight_engine::workers::drives;
use safelight_proto::id::{NodeId, RollId, ShootId};
use safelight_proto::vocabulary::Rule;

use super::suspects::is_accepted;
use crate::backlog::Backlog;
use crate::catalogs::local_catalogs_by_id;
use crate::context::Library;
use crate::lookup::twins::twins;
use crate::originals;

/// The decision on the files of a card.
pub struct CardVerdict {
    pub decision: Result<Clearance, Refusal>,
    /// The records allowed formatting, but the fresh check of the drives did not.
    pub failed_check: bool,
    /// The rolls that the card's files need.
    pub rolls: BTreeSet<RollId>,
    /// Why its originals are not the copy that the rule counts on.
    pub lacks_originals: Option<Notice>,
    /// The offline computers that the clearance depends on. They answered within the last ten minutes.
    relies_on: Vec<String>,
    checks: Checks,
}

/// The results of the costly checks, as far as they were run.
#[derive(Clone, Default)]
struct Checks {
    drives: Option<DriveCheck>,
    has_originals: Option<bool>,
}

impl CardVerdict {
    pub fn may_format(&self) -> bool {
        self.decision.is_ok()
    }

    pub fn verdict(&self) -> Verdict {
        self.decision.as_ref().map_or_else(Refusal::verdict, Clearance::verdict).into()
    }

    /// Files that no shoot shows any more. A vault cannot follow a move, so there these count, too.
    pub fn missing(&self) -> u64 {
        self.causes().map(|cause| if let Cause::DeletedFiles(files) = cause { files } else { 0 }).sum()
    }

    pub fn is_complete(&self) -> bool {
        self.causes().all(|cause| cause != Cause::CardIncomplete)
    }

    /// Files that look damaged, and that the owner has not accepted.
    pub fn damaged(&self) -> u64 {
        self.causes().map(|cause| if let Cause::DamagedFiles(files) = cause { files } else { 0 }).sum()
    }

    /// Decides on one card among the judged `files`, without repeating the checks. A refusal of the files holds for every card.
    pub(super) async fn clear_for(
        &self,
        engine: &Arc<Engine>,
        files: &Places,
        intake: Intake,
    ) -> Result<Option<Clearance>, Failure> {
        if !self.may_format() {
            return Ok(None);
        }
        Ok(ask(engine, files, intake, self.checks.clone()).await?.decision.ok())
    }

    /// The reasons to keep the card that the shoot's own verdict does not show.
    pub fn notices(&self) -> Vec<Notice> {
        let of_causes = self.causes().filter_map(|cause| match cause {
            Cause::OnLeavingDrive => Some(notice!(
                "A drive that is being retired does not count as a backup of this card. Keep the card until your \
                 other drives have its photos."
            )),
            Cause::StoppedWorker => {
                Some(notice!("Part of Safelight has stopped. Keep the card, restart Safelight, and add the card again."))
            }
            _ => None,
        });
        self.lacks_originals.iter().cloned().chain(of_causes).chain(reliance(&self.relies_on)).collect()
    }

    fn causes(&self) -> impl Iterator<Item = Cause> {
        self.decision.as_ref().err().into_iter().flat_map(Refusal::causes)
    }

    fn causes_besides_originals(&self) -> impl Iterator<Item = Cause> {
        self.causes().filter(|cause| !matches!(cause, Cause::OriginalsUnchecked(_)))
    }

    fn rule_of_unchecked_originals(&self) -> Option<Rule> {
        self.causes()
            .find_map(|cause| if let Cause::OriginalsUnchecked(rule) = cause { Some(rule) } else { None })
    }
}

/// The names of the silent computers, if an action that `check` has cleared would be refused without them.
pub fn needed_silent(
    node: &Node,
    check: &DriveCheck,
    is_cleared: impl Fn(&DriveCheck) -> bool,
) -> Vec<String> {
    let is_needed = |silent: &[NodeId]| {
        let mut without = check.clone();
        without.unconfirmed.extend(silent);
        !silent.is_empty() && !is_cleared(&without)
    };
    let mut silent = Vec::from_iter(node.silent());
    if !is_needed(&silent) {
        return Vec::new();
    }
    // If no single one is needed, then some of them together are.
    if silent.iter().any(|id| is_needed(&[*id])) {
        silent.retain(|id| is_needed(&[*id]));
    }
    silent.iter().map(|id| node.name_of(id)).collect()
}

/// Tells the owner of the result of [`needed_silent`].
pub fn reliance(names: &[String]) -> Option<Notice> {
    (!names.is_empty()).then(|| {
        notice!(
            "relies-on-silent",
            "These photos depend on {}, which was online in the last ten minutes but is offline now.",
            sample(names)
        )
    })
}

/// Judges a card as it is now.
pub async fn judge(library: &Library, mut card: CardContents) -> Result<CardVerdict, Failure> {
    let intake = intake(&card, &library.backlog);
    judge_files(&library.engine, &mut card.places, &card.sources, intake).await
}

pub(super) fn intake(card: &CardContents, backlog: &Backlog) -> Intake {
    let damaged = card.suspects.iter().filter(|id| !is_accepted(**id, backlog));
    Intake { is_complete: card.is_complete, damaged_files: damaged.count() as u64 }
}

/// Judges the `files` of a card, and updates the places of those that were moved. Drives are checked only when nothing else blocks
/// the card, and originals only when the files would otherwise be safe.
pub(super) async fn judge_files(
    engine: &Arc<Engine>,
    files: &mut Places,
    sources: &Sources,
    intake: Intake,
) -> Result<CardVerdict, Failure> {
    let mut judged = judge_by_records(engine, files, intake).await?;
    // A concern can pass during one check, so that the other becomes due. The drives are checked at most once, and the originals at
    // most once before that and once after.
    loop {
        judged = if judged.causes_besides_originals().eq([Cause::DrivesUnchecked]) {
            check_drives(engine, files, intake).await?
        } else if let Some(rule) = judged.rule_of_unchecked_originals() {
            check_originals(engine, files, sources, intake, rule, judged).await?
        } else {
            return Ok(judged);
        };
    }
}

async fn check_drives(engine: &Arc<Engine>, files: &Places, intake: Intake) -> Result<CardVerdict, Failure> {
    let drives = Some(drives::refresh_fully(engine).await);
    let judged = ask(engine, files, intake, Checks { drives, has_originals: None }).await?;
    let failed_check = judged.causes_besides_originals().next().is_some();
    Ok(CardVerdict { failed_check, ..judged })
}

async fn check_originals(
    engine: &Arc<Engine>,
    files: &Places,
    sources: &Sources,
    intake: Intake,
    rule: Rule,
    before: CardVerdict,
) -> Result<CardVerdict, Failure> {
    let check = before.checks.drives.clone();
    let drives = engine.core.ask(move |node| safety::drives_beside_originals(node, check.as_ref())).await?;
    let lacks_originals = originals::card::lack(engine, files, sources, before.rolls, rule, drives).await?;
    let checks = Checks { has_originals: Some(lacks_originals.is_none()), ..before.checks };
    let judged = ask(engine, files, intake, checks).await?;
    Ok(CardVerdict { lacks_originals, failed_check: before.failed_check, ..judged })
}

/// Judges without any check, so it never clears the card.
pub(super) async fn judge_by_records(
    engine: &Arc<Engine>,
    files: &mut Places,
    intake: Intake,
) -> Result<CardVerdict, Failure> {
    follow_moves(engine, files).await?;
    ask(engine, files, intake, Checks::default()).await
}

async fn ask(
    engine: &Arc<Engine>,
    files: &Places,
    intake: Intake,
    checks: Checks,
) -> Result<CardVerdict, Failure> {
    let shared = Arc::clone(engine);
    let files = files.0.clone();
    let judged = engine.core.ask(move |node| {
        let card = Card {
            files: &files,
            intake,
            check: checks.drives.as_ref(),
            has_originals: checks.has_originals,
        };
        let clear = |card: &Card| safety::clear(node, shared.health(), Action::FormatCard(card));
        let decision = clear(&card);
        let relies_on = card.check.filter(|_| decision.is_ok()).map_or_else(Vec::new, |check| {
            needed_silent(node, check, |check| clear(&Card { check: Some(check), ..card }).is_ok())
        });
        CardVerdict {
            decision,
            relies_on,
            failed_check: false,
            rolls: card_rolls(node, &files),
            lacks_originals: None,
            checks,
        }
    });
    Ok(judged.await?)
}

async fn follow_moves(engine: &Arc<Engine>, files: &mut Places) -> Result<(), Failure> {
    let all = files.clone();
    let hidden = engine.core.ask(move |node| {
        let manifest = node.manifest();
        let hidden = all.iter().filter(|(roll, place)| manifest.shown_by(roll, *place).is_none());
        hidden.map(|file| (file, manifest.carriers(&file.0, file.1))).collect::<Vec<_>>()
    });
    let hidden = hidden.await?;
    if hidden.is_empty() {
        return Ok(());
    }
    // After packing, only the catalog of a later roll may be left.
    let rolls = hidden.iter().flat_map(|(_, carriers)| carriers).map(|(roll, _)| *roll).collect();
    let lists = local_catalogs_by_id(engine, rolls).await?;
    let entry = |(roll, place): &(RollId, u32)| lists.get(roll)?.entries.get(*place as usize);
    let (places, entries): (Vec<_>, Vec<_>) =
        hidden.iter().filter_map(|(file, carriers)| Some((*file, carriers.iter().find_map(entry)?))).unzip();
    let twins = twins(engine, entries.iter().copied().map(Content::of).collect(), |_, _| true).await?;
    let moved: BTreeMap<_, _> = places
        .into_iter()
        .zip(entries)
        .filter_map(|(file, entry)| Some((file, *twins.get(&entry.hash)?)))
        .collect();
    *files = files.iter().map(|file| moved.get(&file).copied().unwrap_or(file)).collect();
    Ok(())
}

/// All files that these shoots show, and those that may have left them `since_ms`. It stands in for files that nobody noted one
/// by one.
pub async fn files_of(engine: &Engine, shoots: BTreeSet<ShootId>, since_ms: u64) -> Result<Places, Failure> {
    let found = engine.core.ask(move |node| {
        let (manifest, mut files) = (node.manifest(), Places::default());
        for roll in shoots.iter().flat_map(|shoot| manifest.rolls_of(*shoot)) {
            let has_changed = manifest.deletion(&roll.roll).is_some_and(|said| said.at.millis() >= since_ms);
            let hidden = if has_changed { BTreeSet::new() } else { manifest.hidden(roll) };
            files.add(roll.roll, (0..roll.files as u32).filter(|place| !hidden.contains(place)));
        }
        files
    });
    Ok(found.await?)
}
