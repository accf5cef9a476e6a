//! The field for one setting: a choice where the values are few.

use crate::forms::Form;
use maud::{Markup, Render};
use safelight_commands::config::SettingDoc;
use safelight_commands::overview::nodes::NodeDoc;
use safelight_engine::settings::list::{GATHER, KEEP_LOCAL, Kind, NONE, SETTINGS};
use safelight_engine::settings::parse_span;

type Options = Vec<(String, String)>;

const SPANS: [(&str, &str); 14] = [
    ("1m", "1 minute"),
    ("10m", "10 minutes"),
    ("1h", "1 hour"),
    ("6h", "6 hours"),
    ("24h", "1 day"),
    ("48h", "2 days"),
    ("7d", "1 week"),
    ("14d", "2 weeks"),
    ("30d", "30 days"),
    ("90d", "3 months"),
    ("182d", "6 months"),
    ("365d", "1 year"),
    ("1460d", "4 years"),
    ("2190d", "6 years"),
];
/// Spans are offered from the default divided by this to the default multiplied by it.
const SPAN_RANGE: u32 = 15;

/// `members` are the computers to choose from; without them a name is typed.
pub fn control(form: &Form, setting: &SettingDoc, label: &str, members: &[&NodeDoc]) -> Markup {
    let mut options =
        match SETTINGS.iter().find(|known| known.key == setting.key).map(|known| (known.kind, known.default))
        {
            Some((Kind::Switch | Kind::Acme, _)) => vec![option("on", "On"), option("off", "Off")],
            Some((Kind::Pause, _)) => vec![
                option("off", "Not paused"),
                option("1h", "For an hour"),
                option("1d", "For a day"),
                option("on", "Until I resume"),
            ],
            Some((Kind::Span, default)) => spans(&setting.key, default),
            Some((Kind::Member, _)) if !members.is_empty() => {
                let members = members.iter().map(|member| option(&member.id, &member.name));
                std::iter::once(option(NONE, "None")).chain(members).collect()
            }
            _ => return form.input(label, "value").value(&setting.value).render(),
        };
    // The command line takes any value.
    if options.iter().all(|(value, _)| *value != setting.value) {
        options.push(option(&setting.value, setting.meaning.as_ref().unwrap_or(&setting.value)));
    }
    form.select(label, "value", &options, &setting.value)
}

fn option(value: &str, words: &str) -> (String, String) {
    (value.to_owned(), words.to_owned())
}

fn spans(key: &str, default: &str) -> Options {
    let (usual, zero) = match key {
        KEEP_LOCAL => ("90d", Some("None")),
        GATHER => (default, Some("Send each at once")),
        "drill.period" | "phrase.period" => (default, Some("Never")),
        _ => (default, None),
    };
    let usual = parse_span(usual).unwrap_or_default();
    let range = usual / SPAN_RANGE..=usual * SPAN_RANGE;
    let near =
        SPANS.into_iter().filter(|(value, _)| parse_span(value).is_ok_and(|span| range.contains(&span)));
    zero.map(|words| ("0s", words))
        .into_iter()
        .chain(near)
        .map(|(value, words)| option(value, words))
        .collect()
}
