//! Advice on pages: a step is a button, or plain words where no page can do it or the visitor may not.

use maud::{Markup, html};
use safelight_common::Advice;

pub use crate::steps::page_of;
use crate::steps::words_of;
use crate::text::sentence;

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
    let is_button = may_decide && is_bare(advice) && advice.steps.iter().any(|step| page_of(step).is_some());
    html! {
        @if !is_button { p { @if is_bare(advice) { "Next: " } (sentence(&worded(advice, may_decide))) } }
        (buttons(advice, may_decide, is_urgent))
    }
}

/// Whether the advice is a command and nothing else.
pub fn is_bare(advice: &Advice) -> bool {
    advice.steps.iter().any(|step| step.to_string() == advice.text)
}

/// Renders each button of the advice once.
pub fn buttons(advice: &Advice, may_decide: bool, is_urgent: bool) -> Markup {
    let mut pages: Vec<_> = advice.steps.iter().filter(|_| may_decide).filter_map(page_of).collect();
    pages.dedup();
    html! { @for (label, path) in pages { a.button.main[is_urgent] href=(path) { (label) } } }
}

#[cfg(test)]
mod tests {
    use safelight_common::{Step, advice};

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
