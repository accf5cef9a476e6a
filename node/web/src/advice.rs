//! Advice on pages: a step is a button, or plain words where no page can do it or the visitor may not.

use maud::{Markup, html};
use safelight_common::{Advice, Step};

use crate::labels::label;
use crate::text::sentence;

/// Returns the label of a step's button and the page that it opens.
pub fn page_of(step: &Step) -> Option<(&'static str, &'static str)> {
    use Step::*;
    Some(match step {
        Status => ("See the overview", "/"),
        Shoots | Files | FilesOfShoot | MergeShoots => ("See your shoots", "/shoots"),
        Ingest | IngestCard | IngestFolder => ("Add photos", "/add"),
        Inbox | AcceptInbox | DecideInbox { .. } => ("Review the photos", "/add"),
        Nodes
        | NodeAddress
        | AddressOf { .. }
        | Lost
        | LostNode { .. }
        | LostSite { .. }
        | Moved { .. }
        | Remove
        | RemoveNode { .. }
        | RemoveStudio
        | RemoveWithPhrase { .. }
        | RemoveStolen { .. }
        | Retire => ("See your places", "/places"),
        Volumes | RetireVolume | EjectVolume | LostVolume { .. } | ReplaceVolume { .. } | Verify => {
            ("See your drives", "/places")
        }
        AddVolume | AddFolder { .. } | PlanAdd | PlanDrive { .. } => ("Add a drive", "/places#drive"),
        Buckets | CheckBucket | GrowBucket { .. } => ("See your buckets", "/places"),
        AddBucket | TakeBucket { .. } => ("Add the bucket", "/places/bucket"),
        Doctor => ("Check the connections", "/places#connections"),
        Invite | InviteStudio => ("Add a place", "/places/add"),
        AnswerInvite | ConfirmInvite { .. } => ("Answer it", "/places/add"),
        RefuseInvite => ("Refuse it", "/places/add"),
        Trash => ("See the trash", "/trash"),
        ReleaseBrake => ("Confirm it", "/trash"),
        Undelete => ("Take photos back", "/trash"),
        Restore | RestoreAll => ("Bring photos back", "/recover"),
        Drill { .. } => ("Run a drill", "/recover"),
        SupportBundle => ("Get a report", "/settings"),
        Links | EndLink => ("See your links", "/links"),
        History | RestoreFolder { .. } | RestoreWorking => ("Bring files back", "/recover/history"),
        AcceptChanges => ("Accept the changes", "/recover/history"),
        Versions { .. } => ("See your shoots", "/shoots"),
        Setting { key } if key.starts_with("web.") || key.starts_with("gateway.") => {
            ("Change the setting", "/settings/access")
        }
        Config | Setting { .. } | Announce | AnnouncePort => ("Change the setting", "/settings/all"),
        People => ("See who has access", "/settings/access"),
        CheckPhrase => ("Check the words", "/settings/phrase"),
        Alerts | AddAlert | RemoveAlert | TestAlerts => ("See your alerts", "/settings/alerts"),
        NamingHelp | Landing | AddLanding | RemoveLanding | Watches | WorkingFolder | WatchFolder { .. } => {
            ("See the folders", "/settings/folders")
        }
        _ => return None,
    })
}

/// What a sentence on a page says in place of a step's command.
pub fn words_of(step: &Step) -> String {
    use Step::*;
    let setting = |key| label(key).map(|label| format!("the setting “{label}”"));
    let words = match step {
        Setting { key } => setting(key.as_str()),
        Announce | AnnouncePort => setting("announce"),
        WorkingFolder => setting("working.folder"),
        Remote { there } => Some(words_of(there)),
        _ => None,
    };
    words.or_else(|| page_of(step).map(|(label, _)| format!("“{label}”"))).unwrap_or_else(|| {
        String::from(match step {
            Run => "Safelight",
            Open => "opening Safelight from the menu",
            Join | JoinSeeding => "joining with an invite",
            Recover | RecoverFromPeer => "a recovery on a new computer",
            Salvage | SalvageDrives => "salvaging the drives on a new computer",
            Rekey | RekeyWithPhrase => "a change of keys (see Details)",
            CallNode => "calling the other computer (see Details)",
            _ => "the command under Details",
        })
    })
}

/// Rewords advice for a page: a button's label replaces its command. Other commands get backticks, and
/// [`sentence`] folds them away.
pub fn worded(advice: &Advice, may_decide: bool) -> String {
    let (mut text, mut rest) = (String::new(), advice.text.as_str());
    for step in &advice.steps {
        let Some((before, after)) = rest.split_once(&step.to_string()) else { continue };
        // A command that goes on within its backticks is left whole, for `sentence`.
        if before.ends_with('`') && !after.starts_with('`') {
            continue;
        }
        let before = before.trim_end_matches('`');
        text += &match (page_of(step).filter(|_| may_decide), before.strip_suffix("type: ")) {
            (Some(_), Some(before)) => format!("{before}choose {}", words_of(step)),
            (Some(_), None) => format!("{before}{}", words_of(step)),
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
    fn no_step_shows_its_command_outside_details() {
        for step in Step::examples("limit.up").into_iter().flat_map(|step| [step.clone().there(), step]) {
            for may_decide in [true, false] {
                for advice in [advice!("first `{}`, then wait", step.clone()), step.clone().into()] {
                    let page = advised(&advice, may_decide, false).into_string();
                    let shown = page.split("<details").next().unwrap();
                    assert!(!shown.contains("safelight ") && !shown.contains("limit.up"), "{page}");
                    assert!(page.contains("href") || page.contains("<code>safelight "), "{page}");
                }
            }
        }
    }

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
