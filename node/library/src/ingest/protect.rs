//! From "stored" to "safe": waiting for the files of an ingest.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::notice::public;
use safelight_common::units::{bytes, counted};
use safelight_common::{CardContents, Failure, Notice, Progress, Reporter, Step, Verdict, blocking, notice};
use safelight_core::node::Node;
use safelight_core::safety::{Intake, Shards, Shoot, ShootAssessor};
use safelight_engine::Engine;
use safelight_proto::id::{NodeId, RollId, ShootId};
use safelight_proto::vocabulary::Rule;

use super::card::{CardVerdict, judge_by_records, judge_files};
use super::error::IngestError;
use super::{Ingest, Wait};
use crate::context::{Library, StoredCard};
use crate::originals::evidence::Folders;
use crate::pending::Motion;
use crate::pending::pending_bytes;
use crate::remedy::{advise, cheapest};
use crate::shoots::strictest;
use crate::timetable::Timetable;
use crate::{ingest, moments};

/// The code of the notices that explain why a card is not safe yet. A later verdict makes them obsolete.
pub const NOT_SAFE_YET: &str = "card-not-safe-yet";

/// The verdict is asked for this often.
const ROUND: Duration = Duration::from_millis(500);

/// The time left depends on all that waits for the line, so working it out takes one part in so many of the time.
const ESTIMATE_REST: u32 = 50;

/// A shoot that nothing can make safe is looked at for this long: a computer that just joined or came back may not have said
/// yet which drives it has.
const HOPELESS_TIMEOUT: Duration = Duration::from_secs(3);

/// The same for files that seem deleted: another studio may have moved them, and its list is not indexed here yet.
const MISSING_FILES_TIMEOUT: Duration = Duration::from_secs(8);

/// A drive that has lost shards fails its check and is closed. It is open again within this time, and then the repair begins.
const DRIVE_REOPEN_TIMEOUT: Duration = Duration::from_secs(15);

/// What the files still wait for.
struct Standing {
    /// Bytes still to be brought to where they are wanted.
    pending: u64,
    /// The nodes that wait for them, by name.
    waiting: Vec<String>,
    /// The same, of those that do not answer now.
    absent: Vec<String>,
    /// Bytes that a vault took in and others take only once a studio has accepted them.
    unaccepted: u64,
    /// Another node answers.
    is_in_touch: bool,
}

/// People are told when the card may be formatted, should they not look here any more.
pub async fn expect_card(
    library: &Arc<Library>,
    shoot: &BTreeSet<ShootId>,
    card: &CardContents,
    files: u64,
    reporter: &Reporter,
) {
    reporter.card.get_or_init(|| card.clone());
    // An incomplete card never becomes safe to format.
    if card.is_complete {
        let library = Arc::clone(library);
        let stored = StoredCard { shoot: shoot.clone(), contents: card.clone(), files };
        blocking(move || (library.on_card_stored)(stored)).await;
    }
}

/// How an ingest ends.
pub struct Protection {
    /// The verdict of the files, or that of the whole shoot if it is worse.
    pub verdict: Verdict,
    /// What was waited for has come.
    pub reached: bool,
    /// The decision on the stored files, as if they were a whole card.
    pub stored: CardVerdict,
}

/// Judges the files of `card` that went to a shoot; with `--wait safe` once they are safe, or as soon as nothing can make them so.
pub async fn protect(
    library: &Arc<Library>,
    shoot: BTreeSet<ShootId>,
    card: &mut CardContents,
    request: &Ingest,
    reporter: &Reporter,
) -> Result<Protection, Failure> {
    let engine = &library.engine;
    loop {
        let judged = wait_for(engine, card, request.wait, reporter).await?;
        let verdict = judged.verdict();
        let has_become_safe = request.wait == Wait::Safe && verdict.is_safe();
        let reached = request.wait == Wait::Stored || has_become_safe;
        if has_become_safe {
            moments::spread(library, reporter).await?;
        }
        if request.by_listing {
            return Ok(Protection { verdict, reached, stored: judged });
        }
        let of_shoot = assess_shoot(library, shoot.clone()).await?;
        // A failed audit or a reconnection can set the files back after they were judged. Then the wait goes on.
        let has_slipped = has_become_safe
            && !judge_by_records(engine, &mut card.places, Intake::WHOLE).await?.verdict().is_safe();
        if !has_slipped {
            return Ok(Protection { verdict: verdict.max(of_shoot), reached, stored: judged });
        }
    }
}

/// The verdict that `status` gives the shoot with these ids.
async fn assess_shoot(library: &Arc<Library>, ids: BTreeSet<ShootId>) -> Result<Verdict, Failure> {
    let folders = Folders::gather(library).await?;
    let engine = Arc::clone(&library.engine);
    let assessed = library.engine.core.ask(move |node| {
        let drives = node.visible_drives();
        let rule = strictest(node, &ids);
        let mut rolls = ids.iter().flat_map(|id| node.manifest().rolls_of(*id));
        let name = rolls.find_map(|roll| engine.names.of(node, roll));
        let shards = Shards::evaluate(node, &drives, &rule, None, &node.rolls_with_references(&ids));
        let originals = folders.originals_of(&engine.names, &ids, name.as_deref());
        let shoot = Shoot { ids: &ids, rule, shards: &shards, originals };
        ShootAssessor::new(node, &drives, &folders.evidence, engine.health()).assess(&shoot).verdict()
    });
    Ok(assessed.await?.into())
}

async fn wait_for(
    engine: &Arc<Engine>,
    card: &mut CardContents,
    wait: Wait,
    reporter: &Reporter,
) -> Result<CardVerdict, Failure> {
    let (mut most, mut hopeless_since, mut motion) = (0, None, Motion::default());
    let (mut left, mut next_estimate) = (None, Instant::now());
    let mut failed_check_at = None;
    loop {
        let judged = judge_files(engine, &mut card.places, &card.sources, Intake::WHOLE).await?;
        failed_check_at = failed_check_at.or_else(|| judged.failed_check.then(Instant::now));
        let awaits_drive =
            !judged.may_format() && failed_check_at.is_some_and(|at| at.elapsed() < DRIVE_REOPEN_TIMEOUT);
        let asked = Arc::clone(engine);
        let rolls = judged.rolls.clone();
        let verdict = judged.verdict();
        let now = engine.core.ask(move |node| standing(node, &asked, rolls)).await?;
        // A vault sees only what others have checked, and a studio may better what it laid out.
        let is_moving = !engine.has_reading_key()
            && now.is_in_touch
            && !now.waiting.is_empty()
            && motion.goes_on([now.pending, 0]);
        hopeless_since =
            (verdict == Verdict::AtRisk && !is_moving).then(|| hopeless_since.unwrap_or_else(Instant::now));
        let timeout = if judged.missing() > 0 { MISSING_FILES_TIMEOUT } else { HOPELESS_TIMEOUT };
        let may_change = verdict == Verdict::CatchingUp
            || awaits_drive
            || (verdict == Verdict::AtRisk && is_moving)
            || hopeless_since.is_some_and(|since| since.elapsed() < timeout);
        if wait == Wait::Stored || !may_change {
            let report = |why: Notice| {
                reporter.notice(if why.code().is_empty() { why.coded(NOT_SAFE_YET) } else { why })
            };
            if judged.missing() > 0 {
                let files = counted(judged.missing(), "of these files was", "of these files were");
                let how = if engine.has_reading_key() { "deleted" } else { "moved or deleted" };
                report(format!("{files} {how} meanwhile: keep the card.").into());
            }
            judged.notices().into_iter().for_each(report);
            if let Some(absent) = waits_for(&now.absent).filter(|_| !verdict.is_safe()) {
                report(format!("The shoot is not safe yet: it {absent}.").into());
            }
            if now.unaccepted > 0 && !verdict.is_safe() {
                report(waits_for_a_studio(now.unaccepted, engine.has_reading_key()));
            }
            if wait == Wait::Safe
                && verdict == Verdict::AtRisk
                && now.unaccepted == 0
                && judged.lacks_originals.is_none()
            {
                let (rolls, asked) = (judged.rolls.clone(), Arc::clone(engine));
                if let Some(remedy) = engine.core.ask(move |node| remedy(node, &asked, &rolls)).await? {
                    report(notice!("These photos cannot be fully backed up yet. To fix that, {}", remedy));
                }
            }
            return Ok(judged);
        }
        most = now.pending.max(most);
        if Instant::now() >= next_estimate {
            let (asked, rolls, begun) = (Arc::clone(engine), judged.rolls.clone(), Instant::now());
            left = engine
                .core
                .ask(move |node| Timetable::new(&asked, node, &node.work()).of_rolls(rolls))
                .await?;
            next_estimate = begun + begun.elapsed() * ESTIMATE_REST;
        }
        reporter.progress(Progress {
            seconds_left: left.map(|left| left.as_secs()),
            ..progress(&now, most, engine.gate.delay())
        });
        tokio::select! {
            () = tokio::time::sleep(ROUND) => {}
            () = reporter.cancelled() => {
                return Err(IngestError::WaitInterrupted.into());
            }
        }
    }
}

fn standing(node: &Node, engine: &Engine, rolls: BTreeSet<RollId>) -> Standing {
    let unaccepted = rolls.iter().filter(|roll| node.waits_in_inbox(roll));
    let unaccepted =
        unaccepted.filter_map(|roll| node.manifest().roll(roll)).map(|(roll, _)| node.real_bytes(roll));
    let unaccepted = unaccepted.sum();
    let left = pending_bytes(node, &engine.meter.read(), rolls);
    let name = |id: &NodeId| node.manifest().node(id).map_or_else(|| id.short(), |info| info.name.clone());
    let waiting = left.iter().filter(|(_, bytes)| **bytes > 0).map(|(id, _)| id);
    let (near, absent): (Vec<&NodeId>, Vec<&NodeId>) = waiting.partition(|id| node.is_near(id));
    Standing {
        pending: left.values().sum(),
        waiting: near.into_iter().map(name).collect(),
        absent: absent.into_iter().map(name).collect(),
        unaccepted,
        is_in_touch: node.manifest().members().iter().any(|(id, _)| *id != node.id() && node.is_near(id)),
    }
}

/// The cheapest way to make `rolls` safe.
fn remedy(node: &Node, engine: &Engine, rolls: &BTreeSet<RollId>) -> Option<Notice> {
    let rolls: Vec<_> = rolls.iter().filter_map(|roll| node.manifest().body(roll)).collect();
    let rule = rolls.iter().map(|roll| node.manifest().rule(Some(roll.shoot))).reduce(Rule::stricter)?;
    let (sight, views) = (node.staying_drives(), node.assuming_audits_pass(node.with_references(&rolls)));
    let found = node.find(&sight, &rule, None, &views);
    if found.lacks_room() {
        cheapest(node, engine, &sight, &rule, views)
    } else {
        found.judgement.remedy.as_ref().map(advise)
    }
}

fn progress(now: &Standing, most: u64, delay: Option<String>) -> Progress {
    let hours = delay.map(|delay| format!(" {delay}")).unwrap_or_default();
    let on_the_way =
        (!now.waiting.is_empty()).then(|| format!("copying to {}{hours}", now.waiting.join(", ")));
    let notes: Vec<String> = on_the_way.into_iter().chain(waits_for(&now.absent)).collect();
    Progress {
        phase: ingest::PROTECTING.into(),
        bytes_done: most - now.pending,
        // Nobody knows when somebody comes back: without a total no time is worked out.
        bytes_total: (now.absent.is_empty() && hours.is_empty()).then_some(most),
        note: Some(if notes.is_empty() { "being checked".to_owned() } else { notes.join("; ") }),
        ..Progress::default()
    }
}

/// For whom the shoot waits who does not answer; nothing when all do.
fn waits_for(absent: &[String]) -> Option<String> {
    let (last, rest) = absent.split_last()?;
    Some(match rest {
        [] => format!("is waiting for {last}, which is offline"),
        _ => format!("is waiting for {} and {last}, which are offline", rest.join(", ")),
    })
}

/// What is to be done about so many bytes that a vault took in and others do not take yet.
fn waits_for_a_studio(unaccepted: u64, is_studio: bool) -> Notice {
    let size = bytes(unaccepted);
    match is_studio {
        true => notice!(
            "{} of this shoot were imported on a vault, and are not protected until you accept them: {}. Keep \
             the cards.",
            public(&size),
            Step::Inbox
        ),
        false => notice!(
            "{} of this shoot are not protected yet, because this computer has reached its limit for unapproved \
             photos. Keep the card, and ask the owner to run `{}` on a studio.",
            public(&size),
            Step::AcceptInbox
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn standing(waiting: &[&str], absent: &[&str]) -> Standing {
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        Standing {
            pending: 60,
            waiting: names(waiting),
            absent: names(absent),
            unaccepted: 0,
            is_in_touch: true,
        }
    }

    #[test]
    fn who_is_away_is_named_and_no_time_is_worked_out() {
        let shown = progress(&standing(&["vm"], &["friend"]), 100, None);
        assert_eq!(shown.note.as_deref(), Some("copying to vm; is waiting for friend, which is offline"));
        assert_eq!((shown.bytes_done, shown.bytes_total), (40, None));
        let two = progress(&standing(&[], &["friend", "nas"]), 100, None);
        assert_eq!(two.note.as_deref(), Some("is waiting for friend and nas, which are offline"));
        let all_there = progress(&standing(&["vm"], &[]), 100, None);
        assert_eq!((all_there.note.as_deref(), all_there.bytes_total), (Some("copying to vm"), Some(100)));
        assert_eq!(progress(&standing(&[], &[]), 100, None).note.as_deref(), Some("being checked"));
    }
}
