//! Condenses a status into a headline and one item for each cause. The overview and `status` both show this.
//!
//! Nothing is assessed here. The summary may be more cautious than the verdict, and is never green unless the verdict is safe.

mod absent;
mod headline;
mod progress;
mod sentence;
mod shoots;
#[cfg(test)]
mod tests;
mod warnings;

use safelight_common::notice::{public, terminal};
use safelight_common::units::{counted, sample};
use safelight_common::{Notice, Step, Verdict, notice, wall_millis};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::headline::of_concern as headline_of;
pub use self::sentence::split_first;
pub use self::warnings::RECOVERY;
use super::concerns::BACKLOG;
use super::document::StatusDoc;

pub const PAUSED: &str = "paused";
pub const TEST_FAILED: &str = "restore-test-failed";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Summary {
    pub tone: Tone,
    /// The start of the headline, such as "Every shoot is".
    pub subject: String,
    /// The end of the headline, such as "safe".
    pub state: String,
    /// The time of the last backup, as a sentence.
    pub last_backup: String,
    /// The most important first.
    pub items: Vec<Item>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Tone {
    Safe,
    /// Work is under way.
    Busy,
    /// The owner has to act now.
    Risk,
    Quiet,
}

/// One cause of concern.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Item {
    /// The code of the cause, or of the warning that describes it.
    pub cause: String,
    pub urgency: Urgency,
    /// Says what happened.
    pub line: Notice,
    /// Says what that means and what to do. May be empty.
    pub advice: Notice,
    /// Further messages about the same cause.
    pub related: Vec<Notice>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Urgency {
    /// Photos are at risk until the owner acts.
    Urgent,
    /// Safelight is waiting for the owner.
    NextStep,
    Progress,
    /// Worth doing some day soon.
    Advice,
    /// Part of normal life.
    Note,
}

/// The facts that a summary needs besides the status.
#[derive(Debug, Clone)]
pub struct Circumstances {
    pub now_ms: u64,
    /// The status is about one shoot that was asked for by name.
    pub is_one_shoot: bool,
    /// The ids of the studios that this computer was recovered in place of.
    pub former_studios: Vec<String>,
    /// A recovered computer has just started, and has not checked yet whether the old one's folders are back.
    pub may_lack_folders: bool,
}

impl Circumstances {
    pub fn now() -> Self {
        Self {
            now_ms: wall_millis(),
            is_one_shoot: false,
            former_studios: Vec::new(),
            may_lack_folders: false,
        }
    }
}

impl Summary {
    pub fn of(status: &StatusDoc, circumstances: &Circumstances) -> Self {
        // The sort below is stable, so this order decides among items of the same urgency.
        let mut items = shoots::unreadable(status);
        items.extend(warnings::items(status, circumstances));
        items.extend(shoots::unprotected(status));
        items.extend(backlog(status));
        items.extend(failed_tests(status));
        items.extend(pause(status));
        items.extend(progress::item(status, &items));
        items.extend(omissions(status));
        warnings::merge_duplicates(&mut items);
        absent::add(status, circumstances, &mut items);
        items.extend(unexplained_risk(status, &items));
        items.sort_by_key(|item| (item.urgency, !warnings::comes_first(&item.cause)));

        let (tone, subject, state) = headline::choose(status, circumstances, &items);
        if let Some(first) = items.first_mut().filter(|first| *first.line == format!("{subject} {state}.")) {
            // The headline has said that, so the advice moves up.
            (first.line, first.advice) = split_first(&first.advice);
        }
        Self {
            tone,
            subject,
            state: state.into(),
            last_backup: headline::last_backup(status, circumstances),
            items,
        }
    }

    pub fn headline(&self) -> String {
        format!("{} {}.", self.subject, self.state)
    }

    pub fn item(&self, cause: &str) -> Option<&Item> {
        self.items.iter().find(|item| item.cause == cause)
    }
}

impl Item {
    fn new(cause: &str, urgency: Urgency, line: impl Into<Notice>, advice: &Notice) -> Self {
        Self {
            cause: cause.into(),
            urgency,
            line: line.into(),
            advice: sentence::complete(advice),
            related: Vec::new(),
        }
    }

    /// The first sentence of `notice` becomes the line.
    fn of_notice(cause: &str, urgency: Urgency, notice: &Notice) -> Self {
        let (line, advice) = split_first(notice);
        Self::new(cause, urgency, sentence::complete(&line), &advice)
    }

    /// The line and the advice together.
    pub fn text(&self) -> Notice {
        let gap = if self.advice.is_empty() { "" } else { " " };
        self.line.clone().then(&public(&gap)).then(&self.advice)
    }

    /// Whether it is about the state of shoots, which a vault's owner cannot change.
    pub fn is_about_shoots(&self) -> bool {
        shoots::is_cause(&self.cause) || self.cause == TEST_FAILED
    }

    fn absorb(&mut self, other: Self) {
        self.related.push(other.text());
        self.related.extend(other.related);
    }
}

/// Names the first file that needs the owner. The headline counts all of them.
fn backlog(status: &StatusDoc) -> Option<Item> {
    let backlog = &status.not_backed_up;
    let first = backlog.named.first().filter(|_| backlog.files > backlog.under_way)?;
    let name = first.path.rsplit(['/', '\\']).find(|name| !name.is_empty()).unwrap_or(&first.path);
    let line = match backlog.files - backlog.under_way {
        files if files > first.files => {
            notice!(
                "{} and {} need your attention.",
                name,
                public(&counted(files - first.files, "more file", "more files"))
            )
        }
        _ => notice!("{} needs your attention.", name),
    };
    Some(Item::new(BACKLOG, Urgency::Urgent, line, &first.reason))
}

fn failed_tests(status: &StatusDoc) -> Option<Item> {
    let mut failed = status.drills.iter().filter(|drill| !drill.passed).map(|drill| {
        let notice = notice!(
            "The last restore test without {} failed. {} damaged or missing. To see whether that is repaired: {}",
            public(&drill.without),
            public(&counted(drill.failed, "file or piece was", "files or pieces were")),
            Step::Drill { without: drill.without.clone() }
        );
        Item::of_notice(TEST_FAILED, Urgency::Urgent, &notice)
    });
    let mut first = failed.next()?;
    failed.for_each(|other| first.absorb(other));
    Some(first)
}

fn pause(status: &StatusDoc) -> Option<Item> {
    let line = format!("Copying is paused {}.", status.paused.as_ref()?.text);
    let advice = notice!(
        "New photos stay on this computer{}",
        terminal(". To resume: safelight config pause off", "")
    );
    Some(Item::new(PAUSED, Urgency::NextStep, line, &advice))
}

/// A new cause of risk must be visible even before it has a warning of its own.
fn unexplained_risk(status: &StatusDoc, items: &[Item]) -> Option<Item> {
    let concern = status.concerns.first().filter(|concern| concern.verdict >= Verdict::AtRisk)?;
    let is_explained = items.iter().any(|item| item.urgency == Urgency::Urgent);
    (!is_explained)
        .then(|| Item::of_notice(&concern.cause, Urgency::Urgent, &concern.summary.as_str().into()))
}

/// Everything that the verdict does not cover.
fn omissions(status: &StatusDoc) -> Vec<Item> {
    let mut items = shoots::limits(status);
    if !status.excluded.is_empty() {
        let line = format!("You excluded these from the backup: {}.", sample(&status.excluded));
        items.push(Item::new("excluded", Urgency::Note, line, &Notice::default()));
    }
    if status.not_backed_up.left_out > 0 {
        let files = counted(status.not_backed_up.left_out, "file or folder is", "files or folders are");
        items.push(Item::new(
            "left-out",
            Urgency::Note,
            format!("{files} not backed up, as you chose."),
            &Notice::default(),
        ));
    }
    items
}
