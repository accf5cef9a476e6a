//! Notices on pages. Each part is worded by its type, and the terminal's wording is folded away under "Details".

use maud::{Markup, Render, html};
use safelight_commands::kit::typable_address;
use safelight_common::notice::Kind;
use safelight_common::{Notice, Step, notice};

use crate::steps::{Reference, page_of, reference};

fn words(notice: &Notice) -> String {
    let mut all = String::new();
    for (kind, text) in notice.parts() {
        match kind {
            // Backticks set off commands, which pages do not show.
            Kind::Words => all += &text.replace('`', ""),
            Kind::Text | Kind::Private | Kind::Public => all += text,
            Kind::Address => {
                all += &typable_address(text)
                    .map_or_else(|| "the address under Details".into(), |(host, _)| host);
            }
            Kind::Trace => all += "see Details",
            Kind::Terminal(instead) => all += instead,
            Kind::Step(step) if !text.is_empty() => append_step(&mut all, step),
            Kind::Step(_) | Kind::ErrorNumber => {}
        }
    }
    all
}

/// Continues a sentence with the place where `step` is taken. "Add a drive: COMMAND" becomes "Add a drive on the Places page", and
/// "To check it: COMMAND" becomes "To check it, go to the Places page".
fn append_step(text: &mut String, step: &Step) {
    let (noun, preposition, verb) = match reference(step) {
        Reference::Page(page) => (page.to_owned(), "on", "go to"),
        Reference::Means(means) => (means, "with", "use"),
    };
    *text = if text.is_empty() || text.ends_with(". ") {
        format!("{text}{}", capitalized(&noun))
    } else if text.ends_with("Next: ") || text.ends_with("then ") {
        format!("{text}{verb} {noun}")
    } else if let Some(clause) = text.strip_suffix(": ") {
        if lacks_main_clause(clause) {
            format!("{clause}, {verb} {noun}")
        } else {
            format!("{clause} {preposition} {noun}")
        }
    } else if let Some(start) = text.strip_suffix(" with ") {
        format!("{start} {preposition} {noun}")
    } else {
        format!("{text}{noun}")
    };
}

/// Whether the last sentence of `text` is only a purpose or a condition so far.
fn lacks_main_clause(text: &str) -> bool {
    let last =
        text.rsplit(". ").next().unwrap_or_default().rsplit("; ").next().unwrap_or_default().to_lowercase();
    let starts_with = |words: &[&str]| words.iter().any(|word| last.starts_with(word));
    let has_order = last.contains(", ") && !last.contains(", or ") && !last.contains(", and ");
    starts_with(&["to ", "for ", "if ", "once ", "when "]) && !has_order
}

fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_uppercase().chain(letters).collect()).unwrap_or_default()
}

/// A notice within a line: with a full stop, and a capital unless it begins with a name.
pub fn sentence(notice: impl Into<Notice>) -> String {
    let notice = notice.into();
    let mut text = words(&notice).trim_end().to_owned();
    if !matches!(notice.parts(), [(Kind::Private | Kind::Public, _), ..]) {
        text = capitalized(&text);
    }
    if text.is_empty() || text.ends_with(['?', '.']) { text } else { text + "." }
}

/// The terminal's wording, if it says more than the sentence and its buttons. HTML allows it in no paragraph.
pub fn details(notice: &Notice, has_buttons: bool) -> Markup {
    let is_hidden = |(kind, text): &(Kind, String)| match kind {
        Kind::Words | Kind::Text | Kind::Private | Kind::Public => false,
        Kind::Step(step) => !text.is_empty() && (!has_buttons || page_of(step).is_none()),
        Kind::Address | Kind::ErrorNumber | Kind::Trace | Kind::Terminal(_) => true,
    };
    html! {
        @if notice.parts().iter().any(is_hidden) {
            details.technical {
                summary { "Details" }
                @for (kind, text) in notice.parts() {
                    @match kind {
                        Kind::Words => (text.replace('`', "")),
                        Kind::Step(_) if !text.is_empty() => code { (text) },
                        _ => (text),
                    }
                }
            }
        }
    }
}

/// A notice as a paragraph, without buttons.
pub fn paragraph(notice: impl Into<Notice>) -> Markup {
    advised(&notice.into(), false, false)
}

/// A line of a list: a name, and the notice about it.
pub fn noted(name: impl Render, notice: &Notice) -> Markup {
    html! { div { strong { (name) } small { (sentence(notice)) } (details(notice, false)) } }
}

/// A notice as a paragraph, with a button for each step if the visitor may take it. A bare step is its button alone.
pub fn advised(notice: &Notice, may_decide: bool, is_urgent: bool) -> Markup {
    let pages = if may_decide { pages_of(notice) } else { Vec::new() };
    html! {
        @if !is_bare(notice) { p { (sentence(notice)) } }
        @else if pages.is_empty() { p { (sentence(notice!("Next: {}", notice))) } }
        (details(notice, may_decide))
        @for (index, (label, path)) in pages.into_iter().enumerate() { a.button.main[is_urgent && index == 0] href=(path) { (label) } }
    }
}

/// The label and the address of each page that a notice's steps lead to. One page gets one button.
pub fn pages_of(notice: &Notice) -> Vec<(&'static str, &'static str)> {
    let mut pages: Vec<(&str, &str)> = Vec::new();
    for (label, path) in notice.steps().filter_map(page_of) {
        if pages.iter().all(|(_, other)| *other != path) {
            pages.push((label, path));
        }
    }
    pages
}

/// Whether the notice is a step and nothing else.
pub fn is_bare(notice: &Notice) -> bool {
    matches!(notice.parts(), [(Kind::Step(_), _)])
}

#[cfg(test)]
mod tests {
    use safelight_common::notice::{public, terminal};
    use safelight_common::{Failure, NodeError};

    use super::*;

    #[test]
    fn no_step_shows_its_command_outside_details() {
        for step in Step::examples("limit.up").into_iter().flat_map(|step| [step.clone().there(), step]) {
            for may_decide in [true, false] {
                for notice in [notice!("first `{}`, then wait", step), step.clone().into()] {
                    let page = advised(&notice, may_decide, false).into_string();
                    let shown = page.split("<details").next().unwrap();
                    assert!(!shown.contains("safelight ") && !shown.contains("limit.up"), "{page}");
                    assert!(page.contains("href") || page.contains("<code>safelight "), "{page}");
                }
            }
        }
    }

    #[test]
    fn a_step_is_a_button_only_here_and_for_who_may_decide() {
        let notice = notice!("`{}` lists it. Check there: {}", Step::Nodes, Step::Trash.there())
            .offering(Step::CheckPhrase);
        assert_eq!(sentence(&notice), "The Places page lists it. Check there on the Trash page.");
        assert_eq!([true, false].map(|may| advised(&notice, may, false).0.matches("href").count()), [2, 0]);
    }

    #[test]
    fn a_command_becomes_the_page_where_it_is_done() {
        for (notice, text) in [
            (notice!("add a drive: {}", Step::AddVolume), "Add a drive on the Places page."),
            (
                notice!("It is full. To make room: {}", Step::Trash),
                "It is full. To make room, go to the Trash page.",
            ),
            (
                notice!("if it is gone, report it: {}", Step::Lost),
                "If it is gone, report it on the Places page.",
            ),
            (notice!("read them with `{}`", Step::Salvage), "Read them with the command under Details."),
        ] {
            assert_eq!(sentence(&notice), text);
        }
    }

    #[test]
    fn technical_parts_are_worded_by_type_and_kept_under_details() {
        let address = Notice::part(Kind::Address, "/ip4/10.0.0.1/udp/4000/quic-v1");
        let failure =
            Failure::caused(std::io::Error::from_raw_os_error(2), |reason| NodeError::System { reason });
        for (notice, start, hidden) in [
            (notice!("at {}", address), "At 10.0.0.1:4000.", "/ip4"),
            (
                notice!("no answer: {}", Notice::part(Kind::Trace, "/p2p/x")),
                "No answer: see Details.",
                "/p2p",
            ),
            (notice!("name one{}", terminal(" with --site", "")), "Name one.", "--site"),
            (failure.message, "The system refused: ", "os error"),
        ] {
            let shown = sentence(&notice);
            assert!(shown.starts_with(start) && !shown.contains(hidden), "{shown}");
            assert!(details(&notice, true).0.contains(hidden));
        }
    }

    #[test]
    fn names_and_the_text_of_other_nodes_are_shown_as_they_are() {
        for name in
            ["exports --final", "safelight status", "a `b`", "web.name", "x (os error 2)", "/ip4/a/tcp/1"]
        {
            for notice in [notice!("{} is gone", name), notice!("{} is gone", public(&name))] {
                assert_eq!(paragraph(notice).0, format!("<p>{name} is gone.</p>"));
            }
            assert_eq!(paragraph(format!("See {name}.")).0, format!("<p>See {name}.</p>"));
        }
    }
}
