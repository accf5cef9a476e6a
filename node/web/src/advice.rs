//! Advice on pages: a step is a button, or a command set apart where no page can do it or the visitor may not.

use maud::{Markup, html};
use safelight_common::{Advice, Step};

use crate::text::sentence;

/// Returns the label of a step's button and the page that it opens.
pub fn page_of(step: &Step) -> Option<(&'static str, &'static str)> {
    use Step::*;
    Some(match step {
        Status => ("See the overview", "/"),
        Shoots | Files | FilesOfShoot | MergeShoots => ("See your shoots", "/shoots"),
        Ingest | IngestCard | IngestFolder => ("Add photos", "/add"),
        Inbox | DecideInbox { .. } => ("Review the photos", "/add"),
        Nodes
        | NodeAddress
        | AddressOf { .. }
        | Lost
        | LostNode { .. }
        | LostSite { .. }
        | Moved { .. }
        | Remove
        | RemoveNode { .. }
        | Retire => ("See your places", "/places"),
        Volumes | RetireVolume | EjectVolume | LostVolume { .. } => ("See your drives", "/places"),
        AddVolume | PlanAdd => ("Add a drive", "/places#drive"),
        Buckets | CheckBucket | GrowBucket { .. } => ("See your buckets", "/places"),
        AddBucket | TakeBucket { .. } => ("Add the bucket", "/places/bucket"),
        Doctor => ("Check the connections", "/places#connections"),
        Invite | InviteStudio => ("Add a place", "/places/add"),
        AnswerInvite => ("Answer it", "/places/add"),
        RefuseInvite => ("Refuse it", "/places/add"),
        Trash => ("See the trash", "/trash"),
        ReleaseBrake => ("Confirm it", "/trash"),
        Undelete => ("Take photos back", "/trash"),
        Restore | RestoreAll => ("Bring photos back", "/recover"),
        EndLink => ("See your links", "/links"),
        History | RestoreFolder { .. } | RestoreWorking => ("Bring files back", "/recover/history"),
        AcceptChanges => ("Accept the changes", "/recover/history"),
        Versions { .. } => ("See your shoots", "/shoots"),
        Config | Setting { .. } | Announce | AnnouncePort => ("Change the setting", "/settings/all"),
        People => ("See who has access", "/settings/access"),
        CheckPhrase => ("Check the words", "/settings/phrase"),
        Alerts | AddAlert | RemoveAlert | TestAlerts => ("See your alerts", "/settings/alerts"),
        Landing | AddLanding | RemoveLanding | Watches | WorkingFolder | WatchFolder { .. } => {
            ("See the folders", "/settings/folders")
        }
        _ => return None,
    })
}

/// Rewords advice for a page: a button's label replaces its command, and other commands get backticks.
pub fn worded(advice: &Advice, may_decide: bool) -> String {
    let (mut text, mut rest) = (String::new(), advice.text.as_str());
    for step in &advice.steps {
        let Some((before, after)) = rest.split_once(&step.to_string()) else { continue };
        let before = before.trim_end_matches('`');
        text += &match (page_of(step).filter(|_| may_decide), before.strip_suffix("type: ")) {
            (Some((label, _)), Some(before)) => format!("{before}choose “{label}”"),
            (Some((label, _)), None) => format!("{before}“{label}”"),
            (None, _) => format!("{before}`{step}`"),
        };
        rest = after.trim_start_matches('`');
    }
    text + rest
}

/// Renders advice as a sentence with its buttons. A bare command is its button alone.
pub fn advised(advice: &Advice, may_decide: bool, is_urgent: bool) -> Markup {
    let is_bare = may_decide
        && advice.steps.iter().any(|step| page_of(step).is_some() && step.to_string() == advice.text);
    html! { @if !is_bare { p { (sentence(&worded(advice, may_decide))) } } (buttons(advice, may_decide, is_urgent)) }
}

/// Renders each button of the advice once.
pub fn buttons(advice: &Advice, may_decide: bool, is_urgent: bool) -> Markup {
    let mut pages: Vec<_> = advice.steps.iter().filter(|_| may_decide).filter_map(page_of).collect();
    pages.dedup();
    html! { @for (label, path) in pages { a.button.main[is_urgent] href=(path) { (label) } } }
}

#[cfg(test)]
mod tests {
    use safelight_common::advice;

    use super::*;

    #[test]
    fn a_step_is_a_button_only_here_and_for_who_may_decide() {
        let advice = advice!(
            "type: {}. `{}` lists it; there: {}",
            Step::CheckPhrase,
            Step::Nodes,
            Step::Trash.there()
        );
        let there = "lists it; there: `safelight trash`";
        assert_eq!(worded(&advice, true), format!("choose “Check the words”. “See your places” {there}"));
        assert_eq!(
            worded(&advice, false),
            format!("type: `safelight phrase check`. `safelight nodes` {there}")
        );
        assert_eq!(buttons(&advice, true, false).into_string().matches("href").count(), 2);
        assert_eq!(buttons(&advice, false, false).into_string(), "");
    }
}
