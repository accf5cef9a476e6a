//! Groups the shoots that are at risk by cause and remedy.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::notice::public;
use safelight_common::units::{counted, number, sample};
use safelight_common::{Notice, Step, Verdict, notice};
use safelight_library::originals::evidence::{ORIGINALS_FAULT, ORIGINALS_MISSING};
use safelight_library::remedy::ADD_STORAGE;
use safelight_library::shoots::ShootDoc;

use super::{Item, Urgency};
use crate::overview::document::StatusDoc;

pub(super) const UNREADABLE: &str = "shoots-unreadable";
pub(super) const NO_ORIGINALS: &str = "no-originals";
pub(super) const UNPROTECTED: &str = "shoots-unprotected";
const NO_OFF_SITE_RULE: &str = "no-off-site-rule";

/// In order of importance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Trouble {
    Lost,
    Unreadable,
    Originals,
    NoOffSiteCopy,
    TooFewCopies,
}

impl Trouble {
    fn of(shoot: &ShootDoc) -> Self {
        if shoot.verdict == Verdict::Lost {
            Self::Lost
        } else if !shoot.readable_now {
            Self::Unreadable
        } else if [ORIGINALS_MISSING, ORIGINALS_FAULT].contains(&remedy_code(shoot)) {
            Self::Originals
        } else if !shoot.rule.offsite.met {
            Self::NoOffSiteCopy
        } else {
            Self::TooFewCopies
        }
    }
}

pub(super) fn is_cause(cause: &str) -> bool {
    [UNREADABLE, UNPROTECTED, ADD_STORAGE, ORIGINALS_MISSING, ORIGINALS_FAULT, NO_OFF_SITE_RULE]
        .contains(&cause)
}

/// Shoots that cannot be restored now.
pub(super) fn unreadable(status: &StatusDoc) -> Vec<Item> {
    items(status, |trouble| trouble <= Trouble::Unreadable)
}

/// Shoots that can be restored, but lack a backup.
pub(super) fn unprotected(status: &StatusDoc) -> Vec<Item> {
    items(status, |trouble| trouble > Trouble::Unreadable)
}

fn items(status: &StatusDoc, is_wanted: impl Fn(Trouble) -> bool) -> Vec<Item> {
    let mut groups: BTreeMap<_, Vec<&ShootDoc>> = BTreeMap::new();
    for shoot in status.shoots.iter().filter(|shoot| shoot.verdict >= Verdict::AtRisk) {
        let trouble = Trouble::of(shoot);
        if is_wanted(trouble) {
            // One new drive or place helps all shoots that lack one, whichever copy each of them lacks.
            let is_shared = remedy_code(shoot) == ADD_STORAGE && trouble > Trouble::Originals;
            let key = if is_shared { Trouble::NoOffSiteCopy } else { trouble };
            groups.entry((key, shoot.remedy.as_deref())).or_default().push(shoot);
        }
    }
    groups.values().map(|group| item(status, group)).collect()
}

fn item(status: &StatusDoc, group: &[&ShootDoc]) -> Item {
    let first = group[0];
    let trouble = group.iter().map(|shoot| Trouble::of(shoot)).max().unwrap_or(Trouble::TooFewCopies);
    let names = names(group);
    let files: u64 = group.iter().map(|shoot| shoot.files).sum();
    let line = match trouble {
        Trouble::Lost => format!("Some photos of {names} are not on any known drive."),
        Trouble::Unreadable => format!("Some photos of {names} cannot be read right now."),
        Trouble::Originals => match &first.reason {
            Some(reason) if group.len() == 1 || remedy_code(first) == ORIGINALS_FAULT => {
                format!("{} ({names}).", reason.trim_end_matches('.'))
            }
            _ => format!("Originals of {names} are missing, changed or damaged."),
        },
        Trouble::NoOffSiteCopy if has_one_place(status) => match files {
            1 => "Your file is in one building. A fire or theft would take it.".into(),
            _ if group.len() == status.shoots.len() => {
                format!("All {} files are in one building. A fire or theft would take them.", number(files))
            }
            _ => format!(
                "The {} files of {names} are in one building. A fire or theft would take them.",
                number(files)
            ),
        },
        Trouble::NoOffSiteCopy => {
            format!("The off-site backup of {names} ({}) is incomplete.", counted(files, "file", "files"))
        }
        Trouble::TooFewCopies => {
            format!("There are too few backups of {names} ({}).", counted(files, "file", "files"))
        }
    };
    let cause = match remedy_code(first) {
        _ if trouble <= Trouble::Unreadable => UNREADABLE,
        code @ (ADD_STORAGE | ORIGINALS_MISSING | ORIGINALS_FAULT) => code,
        _ => UNPROTECTED,
    };
    let advice = first.remedy.clone().or_else(|| first.reason.as_ref().map(Notice::from));
    Item::new(cause, Urgency::Urgent, line, &advice.unwrap_or_default())
}

fn remedy_code(shoot: &ShootDoc) -> &str {
    shoot.remedy.as_ref().map_or("", Notice::code)
}

fn names(group: &[&ShootDoc]) -> String {
    match (&group[0].name, group.len() as u64) {
        (Some(name), 1) => name.clone(),
        (Some(name), count) => format!("{name} and {}", counted(count - 1, "more shoot", "more shoots")),
        (None, count) => counted(count, "shoot", "shoots"),
    }
}

fn has_one_place(status: &StatusDoc) -> bool {
    BTreeSet::from_iter(status.volumes.iter().map(|volume| &volume.site)).len() <= 1
}

/// Ways in which safe shoots are less protected than the owner may think.
pub(super) fn limits(status: &StatusDoc) -> Vec<Item> {
    let mut items = Vec::new();
    let is_exposed =
        |shoot: &ShootDoc| shoot.verdict.is_safe() && shoot.sites.iter().any(|site| !site.survives);
    if status.shoots.iter().any(|shoot| is_exposed(shoot)) {
        let line = "Your rule does not protect against losing a whole place.";
        items.push(Item::new(NO_OFF_SITE_RULE, Urgency::Note, line, &Notice::default()));
    }
    items.extend(without_originals(status));
    items
}

/// Where originals count as a copy, counts the files that have none, and names the shoots without any.
fn without_originals(status: &StatusDoc) -> Option<Item> {
    let files: u64 = status.shoots.iter().filter_map(|shoot| shoot.files_without_original).sum();
    let lacking_all = status
        .shoots
        .iter()
        .filter(|shoot| shoot.files > 0 && shoot.files_without_original == Some(shoot.files));
    let names = Vec::from_iter(lacking_all.filter_map(|shoot| shoot.name.clone()));
    if !names.is_empty() {
        let line = format!("No originals of {} are on this computer.", sample(&names));
        let advice = notice!(
            "In all, {} one copy less, so keep any cards that you still have. To put the files into a folder: {}",
            public(&counted(files, "file has", "files have")),
            Step::RestoreShoot
        );
        return Some(Item::new(NO_ORIGINALS, Urgency::Advice, line, &advice));
    }
    (files > 0).then(|| {
        let line = format!("{} only in your backup.", counted(files, "file is", "files are"));
        let advice =
            notice!("That is normal for earlier versions, and for photos that you culled or deleted. They have one copy less.").offering(Step::Restore);
        Item::new(NO_ORIGINALS, Urgency::Note, line, &advice)
    })
}
