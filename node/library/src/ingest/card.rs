//! Whether a card may be formatted. [`judge`] decides it for the command, the alert and the page.
//!
//! A card is the catalog entries that its ingest wrote or recognised. Packing is followed by the records. An entry that its shoot
//! no longer shows is followed by its content, to whichever shoot has the file now.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Content, Failure, Notice, Places, Verdict};
use safelight_core::node::Node;
use safelight_core::place::{Topology, evaluate};
use safelight_engine::Engine;
use safelight_engine::workers::drives::{self, Unconfirmed};
use safelight_proto::id::{NodeId, RollId, ShootId};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::Rule;

use crate::catalogs::local_catalogs_by_id;
use crate::lookup::twins::twins;
use crate::originals;
use crate::pending::is_arriving;

/// Why a card may have to wait although its shoot is safe.
pub const ON_A_LEAVING_DRIVE: &str = "A drive that is being retired does not count for a card. Keep the card until your other drives protect it.";

/// The verdict on the files of a card.
pub struct CardVerdict {
    pub verdict: Verdict,
    /// Every file is in the library, and drives that stay and answered lately keep it by its shoot's rule.
    pub may_format: bool,
    /// The records allowed formatting, but the fresh check of the drives did not.
    pub failed_check: bool,
    /// It is not safe, and a drive that is leaving holds some of it.
    pub needs_leaving_drive: bool,
    /// Files that no shoot shows any more. A vault cannot follow a move, so there these count, too.
    pub missing: u64,
    /// The rolls that the other files need.
    pub rolls: BTreeSet<RollId>,
    /// Why its originals are not the copy that the rule counts on.
    pub lacks_originals: Option<Notice>,
    /// The rule counts originals, and shards alone do not meet the whole of it.
    leans_on_originals: Option<(Rule, Topology)>,
}

/// Judges the `files` of a card, and updates the places of those that were moved. A green light rests on a fresh check of the drives.
pub async fn judge(engine: &Arc<Engine>, files: &mut Places) -> Result<CardVerdict, Failure> {
    let mut judged = judge_shards(engine, files).await?;
    if let Some((rule, drives)) = judged.leans_on_originals.take().filter(|_| judged.may_format) {
        judged.lacks_originals =
            originals::card::lack(engine, files, judged.rolls.clone(), rule, drives).await?;
    }
    if judged.lacks_originals.is_some() {
        let rolls = judged.rolls.clone();
        let is_moving = engine.core.ask(move |node| is_arriving(node, rolls)).await?;
        (judged.may_format, judged.verdict) =
            (false, if is_moving { Verdict::CatchingUp } else { Verdict::AtRisk });
    }
    Ok(judged)
}

/// The same without a look at originals.
pub(super) async fn judge_shards(engine: &Arc<Engine>, files: &mut Places) -> Result<CardVerdict, Failure> {
    follow_moves(engine, files).await?;
    let ask = |unconfirmed: Unconfirmed| {
        let shared = Arc::clone(engine);
        let files = files.clone();
        engine.core.ask(move |node| decide_despite(node, &shared, &files, &unconfirmed))
    };
    let verdict = ask(Unconfirmed::default()).await?;
    if !verdict.may_format {
        return Ok(verdict);
    }
    let unconfirmed = drives::refresh_fully(engine).await;
    let checked = ask(unconfirmed).await?;
    Ok(CardVerdict { failed_check: !checked.may_format, ..checked })
}

/// A card that lacks only a late answer is catching up, so that whoever waits for it asks again.
fn decide_despite(node: &Node, engine: &Engine, files: &Places, unconfirmed: &Unconfirmed) -> CardVerdict {
    let mut judged = decide(node, engine, files, &unconfirmed.all);
    if !judged.may_format && !unconfirmed.all.is_empty() {
        if decide(node, engine, files, &unconfirmed.unable).may_format {
            judged.verdict = Verdict::CatchingUp;
        } else if decide(node, engine, files, &BTreeSet::new()).may_format {
            judged.verdict = Verdict::AtRisk;
        }
    }
    judged
}

fn decide(node: &Node, engine: &Engine, files: &Places, doubted: &BTreeSet<NodeId>) -> CardVerdict {
    let manifest = node.manifest();
    // A list that only repeats known files has no places, but decides which version has the name.
    let mut lists: BTreeSet<RollId> =
        files.0.iter().filter(|(_, places)| places.is_empty()).map(|(roll, _)| *roll).collect();
    let mut missing = 0;
    for (roll, place) in files.iter() {
        match manifest.shown_by(&roll, place) {
            Some(list) => drop(lists.insert(list)),
            None => missing += 1,
        }
    }
    let mut by_rule: BTreeMap<Rule, Vec<&Roll>> = BTreeMap::new();
    for (list, _) in
        lists.iter().filter_map(|list| manifest.roll(list)).filter(|(list, _)| manifest.is_shown(list))
    {
        by_rule.entry(manifest.rule(Some(list.shoot))).or_default().push(list);
    }
    let mut verdict = match missing {
        1.. => Verdict::AtRisk,
        // Records that are not written down yet, or not heard yet, may change the answer.
        0 if engine.core.is_held_up() || node.is_behind() => Verdict::CatchingUp,
        0 => Verdict::Safe,
    };
    let (sight, mut rolls) = (node.doubting(node.staying_drives(), doubted), BTreeSet::new());
    let mut may_format = verdict == Verdict::Safe && !by_rule.is_empty();
    let mut leans_on_originals = None;
    for (rule, lists) in by_rule {
        let views = node.with_references(&lists);
        rolls.extend(views.iter().map(|view| view.roll));
        let found = node.find(&sight, &rule, None, &views);
        may_format &= found.may_format;
        if rule.originals && !evaluate(&sight.lately, &rule.whole(), &views).met() {
            leans_on_originals = Some((rule, sight.lately.clone()));
        }
        // What a vault took in counts only once another node has checked it.
        let once_proven = || {
            Verdict::from(node.find(&sight, &rule, None, &node.assuming_audits_pass(views)).judgement.verdict)
        };
        let now = Verdict::from(found.judgement.verdict);
        let is_being_checked = now == Verdict::AtRisk && once_proven() <= Verdict::CatchingUp;
        verdict = verdict.max(if is_being_checked { Verdict::CatchingUp } else { now });
    }
    let is_on_leaving = |roll: &RollId| {
        manifest
            .holdings(roll)
            .values()
            .flat_map(|held| held.keys())
            .any(|id| node.is_leaving(id) && node.volume_counts(id))
    };
    let needs_leaving_drive = verdict != Verdict::Safe && rolls.iter().any(is_on_leaving);
    CardVerdict {
        verdict,
        may_format,
        failed_check: false,
        needs_leaving_drive,
        missing,
        rolls,
        lacks_originals: None,
        leans_on_originals,
    }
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
