//! Settings: a page for each subject, and one with every setting as `config` lists it.

mod access;
pub(crate) mod alerts;
mod control;
mod folders;
mod lockout;
mod phrase;

use axum::http::header::CONTENT_DISPOSITION;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use maud::{Markup, html};
use safelight_commands::config::{ConfigDoc, ConfigGet, ConfigSet, SettingDoc};
use safelight_commands::overview::nodes::NodeDoc;
use safelight_commands::rule::{RuleSet, RuleShow};
use safelight_commands::support_bundle::SupportBundle;
use safelight_common::units::odds;
use safelight_engine::settings::list::WORKING_FOLDER;
use safelight_proto::vocabulary::Rule;

use self::alerts::no_alerts;
use self::control::control;
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::{Fields, wrong};
use crate::files::attachment;
use crate::forms::Form;
use crate::frame::Refusal;
use crate::labels;
use crate::notice::sentence;
use crate::text::in_url;
use crate::widgets::heading;

pub const NAMING_HINT: &str = "Such as {date:%Y-%m-%d} {shoot}/{stem}{ext}";

/// Address, title, what it is about, and whether a vault has it.
const SUBJECTS: [(&str, &str, &str, bool); 7] = [
    ("access", "People and devices", "Who can sign in, and access for phones and clients.", true),
    ("folders", "Folders, cards and phones", "What is added automatically, and where you edit.", false),
    ("alerts", "Alerts", "How Safelight tells you about problems.", true),
    ("rule", "Protection", "How many drives and places your backup can survive losing.", false),
    ("room", "Make room", "Take finished jobs off this computer, and keep fewer old versions.", false),
    ("phrase", "Recovery phrase", "Check your 24 words, and print the recovery kit.", false),
    ("all", "All settings", "Speed limits, hours, and how often things are checked.", true),
];

/// The settings that photographers change. The others are folded.
const USUAL: [&str; 5] = ["pause", "limit.up", "limit.hours", "keep.local", "quarantine"];

pub fn routes() -> Routes {
    Router::new()
        .route("/settings", get(subjects).merge(act(set)))
        .route("/settings/all", get(all))
        .route("/settings/rule", get(rule).merge(act(set_rule)))
        .route("/settings/support", get(support))
        .merge(access::routes())
        .merge(lockout::routes())
        .merge(alerts::routes())
        .merge(folders::routes())
        .merge(phrase::routes())
}

async fn subjects(page: Page) -> Shown {
    let body = html! {
        (heading("Settings", format!("Safelight {} at {}.", env!("CARGO_PKG_VERSION"), page.app().site())))
        (no_alerts(&page))
        section.cards {
            @for (path, title, about, on_vaults) in SUBJECTS {
                @if on_vaults || !page.is_vault() { a.card.stack href={ "/settings/" (path) } { h2 { (title) } small { (about) } } }
            }
        }
        small { "For technical support: " a href="/settings/support" { "a report" } " without names of shoots or photos." }
    };
    page.show("Settings", body)
}

async fn support(page: Page) -> Result<Response, Refusal> {
    let bundle = page.ask(SupportBundle {}).await?;
    Ok(([(CONTENT_DISPOSITION, attachment("safelight-support.json"))], Json(bundle)).into_response())
}

async fn all(page: Page) -> Shown {
    let mut settings = page.ask(ConfigGet { key: None }).await?.settings;
    // The page of folders has it, with what belongs to it.
    settings.retain(|one| one.key != WORKING_FOLDER);
    settings.sort_by_key(|one| labels::position(&one.key));
    let glance = page.glance().await?;
    let me = page.app().me().to_string();
    let members: Vec<_> = glance.status.nodes.iter().filter(|node| node.id != me).collect();
    let cards = |is_usual: bool| {
        html! {
            div.cards {
                @for one in settings.iter().filter(|one| (USUAL.contains(&&*one.key) || !one.default) == is_usual) {
                    div.card { (setting_form(&page, one, "all", labels::label(&one.key).unwrap_or(&one.key), &members)) }
                }
            }
        }
    };
    let body = html! {
        (heading("All settings", "These apply to this computer, and take effect at once."))
        (cards(true))
        (page.fold("more", "Settings that few people need", &|| cards(false)))
    };
    page.show("All settings", body)
}

/// The form for one setting, on the page of `subject`.
fn setting(page: &Page, config: &ConfigDoc, subject: &str, key: &str, label: &str) -> Markup {
    html! { @for one in config.settings.iter().filter(|one| one.key == key) { (setting_form(page, one, subject, label, &[])) } }
}

fn setting_form(page: &Page, one: &SettingDoc, subject: &str, label: &str, members: &[&NodeDoc]) -> Markup {
    let body = |form: &Form| {
        html! {
            (form.hidden("subject", subject)) (form.hidden("key", &one.key))
            div.row { (control(form, one, label, members)) button.button aria-label={ "Save " (label) } { "Save" } }
            small {
                (sentence(labels::hint(&one.key).unwrap_or(&one.about)))
                @if let Some(meaning) = one.meaning.as_ref().filter(|_| !one.default) { " Now: " (meaning) "." }
            }
            @if let Some(warning) = &one.warning { p { strong { "Warning: " } (warning) } }
        }
    };
    page.form("/settings", &body)
}

fn set(fields: &Fields) -> Asked {
    let value = match fields.exact("value").starts_with("~/") {
        true => fields.path("value")?.as_path().display().to_string(),
        false => fields.required("value")?,
    };
    let (key, back): (String, _) =
        (fields.required("key")?, format!("/settings/{}", in_url(fields.exact("subject"))));
    Ok(Task::new(
        format!("Changing “{}”", labels::label(&key).unwrap_or("a setting")),
        &back,
        ConfigSet { key, value },
    ))
}

async fn rule(page: Page) -> Shown {
    let now = page.ask(RuleShow { shoot: None }).await?;
    let rule = Rule { spend: now.spend_percent, ..now.rule.parse().unwrap_or_default() };
    let about = html! {
        "A shoot is safe when its backup meets this rule: " (now.rule) ". "
        @if let Some(chance) = now.yearly_loss {
            "With this rule met, the yearly chance of losing a shoot to failed drives and places is " (odds(chance)) ". "
            "Software faults, ransomware and a lost phrase are not counted. "
        }
        @if let Some(advice) = &now.advice { (sentence(advice)) }
    };
    let body = html! { (heading("Protection", about)) section.card.narrow { (rule_form(&page, &rule, "")) } };
    page.show("Protection", body)
}

/// For one shoot, or without a name for the library.
pub fn rule_form(page: &Page, rule: &Rule, shoot: &str) -> Markup {
    // A rule counts copies and kinds; one less of them may be lost.
    let choice = |form: &Form, label, name, least: u8, now: u8| {
        let options: Vec<_> = (least..=Rule::MAX).map(|count| (count.to_string(), count - least)).collect();
        form.select(label, name, &options, &now.to_string())
    };
    let spend = rule.spend.map(|percent| percent.to_string()).unwrap_or_default();
    let body = |form: &Form| {
        html! {
            (form.hidden("shoot", shoot))
            (choice(form, "Drives that may fail at once", "copies", 1, rule.whole().copies))
            (choice(form, "Types of storage that may fail", "media", 1, rule.media))
            (choice(form, "Places that may be lost", "offsite", 0, rule.offsite))
            (form.input("Maximum storage, in percent of your photos' size", "room").kind("number").value(&spend).optional()
                .hint("Leave it empty to use as little as possible."))
            (form.checkbox("Keep whole copies, not only pieces", "full", " full", rule.full))
            (form.checkbox("Count the originals in my protected folders as one copy", "originals", " originals", rule.originals))
            button.button.main { "Save the rule" }
        }
    };
    page.form("/settings/rule", &body)
}

fn set_rule(fields: &Fields) -> Asked {
    let text = ["copies", "media", "offsite"].map(|name| fields.exact(name)).join("-")
        + fields.exact("full")
        + fields.exact("originals");
    let (rule, spend_percent) =
        (text.parse().map_err(|error| wrong("rule", error))?, fields.optional("room")?);
    if spend_percent.is_some_and(|percent| !(100..=1200).contains(&percent)) {
        return Err(wrong("room", "it must be between 100 and 1200 percent"));
    }
    Ok(Task::new("Changing the rule", "/", RuleSet { rule, spend_percent, shoot: fields.text("shoot") }))
}
