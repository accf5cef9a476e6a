//! The verdict of a shoot, with the reason and the remedy a person can act on.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use safelight_proto::id::VolumeId;
use safelight_proto::vocabulary::{Rule, Site};

use super::remedy::{Remedy, remedy};
use super::{
    FatalLoss, Files, LossRates, Planner, RollView, Standing, Topology, Whole, evaluate, literal_copies,
    shard_room,
};

/// The state of a shoot's shards under its rule. This is evidence for [`safety`](crate::safety), and is never shown by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    /// The rule is met by counting holdings.
    Safe,
    /// Not met, but some layout over the known volumes can meet it.
    CatchingUp,
    /// Not lost, but no layout can meet the rule, or it cannot be read as things are.
    AtRisk,
    /// Some roll has no coding with k shards known anywhere.
    Lost,
}

impl Verdict {
    /// The word people and scripts read.
    pub fn word(self) -> &'static str {
        match self {
            Self::Safe => "safe",
            Self::CatchingUp => "catching-up",
            Self::AtRisk => "at-risk",
            Self::Lost => "lost",
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.word())
    }
}

/// A shoot, judged.
#[derive(Debug, Clone, PartialEq)]
pub struct Judgement {
    /// The clauses, one by one.
    pub standing: Standing,
    pub verdict: Verdict,
    /// Why, as a sentence with a counterexample.
    pub reason: String,
    /// The owner's next step, if one is needed. For readable shoots at risk, see [`what_helps`].
    pub remedy: Option<Remedy>,
}

/// Judges the shoot `name` (none where names cannot be read) by its rolls and all they reference.
pub fn judge(
    topology: &Topology,
    rule: &Rule,
    rates: &LossRates,
    name: Option<&str>,
    rolls: &[RollView],
) -> Judgement {
    let standing = evaluate(topology, rule, rolls);
    let verdict = if !standing.known {
        Verdict::Lost
    } else if standing.met() {
        Verdict::Safe
    } else if standing.readable && can_meet(topology, rule, rates, rolls, &standing) {
        Verdict::CatchingUp
    } else {
        Verdict::AtRisk
    };
    let is_missing = verdict == Verdict::Lost || verdict == Verdict::AtRisk && !standing.readable;
    let remedy = is_missing.then_some(Remedy::BringBack);
    let reason = reason(topology, rule, &standing, verdict, name.unwrap_or("this shoot"));
    Judgement { standing, verdict, reason, remedy }
}

/// Finds a remedy for all shoots at risk together, by their rolls: one drive for all of them, rather than one for each.
pub fn what_helps(topology: &Topology, rule: &Rule, rates: &LossRates, rolls: &[RollView]) -> Option<Remedy> {
    let standing = evaluate(topology, rule, rolls);
    remedy(topology, rule, rates, rolls, &standing)
}

/// Judges a shoot as it stands when all is done that can be: what falls short then is at risk. The remedy is left to who
/// knows of all shoots.
pub fn judge_at_rest(topology: &Topology, rule: &Rule, name: Option<&str>, rolls: &[RollView]) -> Judgement {
    let standing = evaluate(topology, rule, rolls);
    let verdict = match (standing.known, standing.met()) {
        (false, _) => Verdict::Lost,
        (true, true) => Verdict::Safe,
        (true, false) => Verdict::AtRisk,
    };
    let reason = reason(topology, rule, &standing, verdict, name.unwrap_or("this shoot"));
    Judgement { standing, verdict, reason, remedy: None }
}

/// Whether some layout over the volumes can meet the rule for every roll that does not: with the room there is, and
/// that of the shards that already stand.
pub fn can_meet(
    topology: &Topology,
    rule: &Rule,
    rates: &LossRates,
    rolls: &[RollView],
    standing: &Standing,
) -> bool {
    if rule.full {
        // Repair leaves every copy where it is, so what is there makes no room.
        return literal_copies(topology, rule, &rolls.iter().map(whole).collect::<Vec<_>>()).is_some();
    }
    let lacking = lacking(rule, rolls, standing);
    let topology = topology.with_room(&standing_room(&lacking));
    plan_all(&topology, rule, rates, lacking.iter().map(|roll| roll.sealed_len)).is_some()
}

/// A roll with the volumes that hold all of it.
fn whole(roll: &RollView) -> Whole {
    let copies = roll.codings.iter().filter(|coding| coding.k == 1).flat_map(|coding| &coding.holdings);
    Whole { sealed_len: roll.sealed_len, on: copies.map(|holding| holding.volume).collect() }
}

/// The rolls to be planned: those that lack a clause; all of them when the sets of a `full` rule are missing.
pub(super) fn lacking<'a>(rule: &Rule, rolls: &'a [RollView], standing: &Standing) -> Vec<&'a RollView> {
    let named: BTreeSet<_> = standing.lacking.iter().collect();
    let all = rule.full && !standing.copies.met;
    rolls.iter().filter(|roll| all || named.contains(&roll.roll)).collect()
}

/// Bytes that the shards of `rolls` take now, by volume.
pub(super) fn standing_room(rolls: &[&RollView]) -> BTreeMap<VolumeId, u64> {
    let mut room: BTreeMap<VolumeId, u64> = BTreeMap::new();
    for roll in rolls {
        for coding in &roll.codings {
            for holding in &coding.holdings {
                let bytes = room.entry(holding.volume).or_default();
                *bytes = bytes.saturating_add(shard_room(roll.sealed_len, coding.k));
            }
        }
    }
    room
}

/// Bytes used on each volume when every roll gets a layout that meets the rule; `None` when one cannot.
pub(super) fn plan_all(
    topology: &Topology,
    rule: &Rule,
    rates: &LossRates,
    lengths: impl IntoIterator<Item = u64>,
) -> Option<BTreeMap<VolumeId, u64>> {
    let mut planner = Planner::new(topology, Rule { spend: None, ..*rule }, rates, None).strictly();
    let mut used: BTreeMap<VolumeId, u64> = BTreeMap::new();
    for length in lengths {
        let plan = planner.plan(length).ok()?;
        planner.take(&plan);
        for volume in &plan.assignment {
            let bytes = used.entry(*volume).or_default();
            *bytes = bytes.saturating_add(plan.shard_bytes);
        }
    }
    Some(used)
}

fn reason(topology: &Topology, rule: &Rule, standing: &Standing, verdict: Verdict, shoot: &str) -> String {
    if verdict == Verdict::Lost {
        return format!(
            "{} of {shoot} {} lost, because no known drives have enough of the backup.",
            files(standing.files_lost),
            are(standing.files_lost.most)
        );
    }
    if verdict == Verdict::Safe {
        return format!(
            "{} of {shoot} {}.",
            files(Files { most: standing.files, exact: true }),
            what_may_be_lost(rule)
        );
    }
    let on_the_way = if verdict == Verdict::CatchingUp { "The backup is not finished. " } else { "" };
    let sentence = match &standing.culprit {
        Some((FatalLoss::Unreadable, hit)) => {
            let unreadable = "cannot be read now, because too many drives are offline.";
            format!("{} of {shoot} {unreadable}", files(*hit))
        }
        Some((culprit, Files { most: 0, .. })) => {
            format!("If you lost {}, part of {shoot} would be gone.", lost(topology, culprit))
        }
        Some((culprit, hit)) => {
            format!("If you lost {}, {} of {shoot} would be gone.", lost(topology, culprit), files(*hit))
        }
        None => match standing.full_copies {
            Some(there) if standing.lacking.is_empty() => {
                format!(
                    "{shoot} has {there} full copies, and needs {} on separate drives and places.",
                    rule.copies
                )
            }
            _ => format!("Safelight cannot confirm that {shoot} has enough backups."),
        },
    };
    format!("{on_the_way}{sentence}").trim_start().to_owned()
}

fn what_may_be_lost(rule: &Rule) -> String {
    let mut losses = Vec::new();
    match rule.copies {
        0 | 1 => {}
        2 => losses.push("any drive".to_owned()),
        copies => losses.push(format!("any {} drives", copies.saturating_sub(1))),
    }
    match rule.media {
        0 | 1 => {}
        2 => losses.push("any type of storage".to_owned()),
        media => losses.push(format!("any {} types of storage", media.saturating_sub(1))),
    }
    match rule.offsite {
        0 => {}
        1 => losses.push("any place".to_owned()),
        sites => losses.push(format!("any {sites} places")),
    }
    if losses.is_empty() {
        "can be read".to_owned()
    } else {
        format!("would survive the loss of {}", losses.join(" or "))
    }
}

fn lost(topology: &Topology, culprit: &FatalLoss) -> String {
    match culprit {
        FatalLoss::Unreadable => "nothing".to_owned(),
        FatalLoss::Sites(sites) => list(sites.iter().map(Site::name)),
        FatalLoss::Media(media) => format!("every {} drive", list(media.iter().map(|media| media.word()))),
        FatalLoss::Volumes(ids) => {
            list(ids.iter().filter_map(|id| topology.volume(*id)).map(|v| v.name.as_str()))
        }
    }
}

/// "a", "a and b", "a, b and c".
pub fn list<'a>(words: impl Iterator<Item = &'a str>) -> String {
    let words: Vec<&str> = words.collect();
    match words.split_last() {
        None => String::new(),
        Some((last, [])) => (*last).to_owned(),
        Some((last, rest)) => format!("{} and {last}", rest.join(", ")),
    }
}

fn are(count: u64) -> &'static str {
    if count == 1 { "is" } else { "are" }
}

/// "1 file", "2,412 files", "up to 40 files".
fn files(count: Files) -> String {
    let digits = count.most.to_string();
    let mut text = if count.exact { String::new() } else { "up to ".to_owned() };
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text + if count.most == 1 { " file" } else { " files" }
}
