//! The steps that are left until a studio is fully set up.

use maud::{Markup, html};
use safelight_commands::kit::{KitState, state_of_kit};
use safelight_commands::notify::NotifyList;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::summary::{Summary, Urgency};
use safelight_commands::overview::volumes::VolumeState;
use safelight_commands::serving::facts;
use safelight_commands::serving::folders::protected;
use safelight_common::blocking;
use safelight_library::remedy::ADD_STORAGE;
use safelight_platform::service::{STARTS_AT_LOGIN, login};
use safelight_proto::vocabulary::Rule;

use super::top::{Checklist, Entry};
use crate::dashboard::page::Page;
use crate::dashboard::pages::{places, working};
use crate::frame::Refusal;

struct Step {
    /// One short sentence.
    about: String,
    action: Markup,
    /// Another way to take the step. It is folded away.
    alternative: Markup,
}

impl Step {
    fn link(about: impl Into<String>, label: &str, path: &str) -> Self {
        Self {
            about: about.into(),
            action: html! { a.button href=(path) { (label) } },
            alternative: html! {},
        }
    }
}

/// `None` once all steps are done, and while the most important concern already asks for the next one.
pub async fn checklist(
    page: &Page,
    status: &StatusDoc,
    summary: &Summary,
) -> Result<Option<Checklist>, Refusal> {
    if !page.may_decide() || summary.item(ADD_STORAGE).is_some() {
        return Ok(None);
    }
    // The kit lists all places, so it comes after them.
    let mut steps = vec![
        off_site(status),
        second_drive(page, status),
        kit(page, status),
        alert(page).await?,
        working(page),
    ];
    // No other computer would notice if this one stopped.
    if places::computers_in_use(status).count() == 1 {
        steps.push(monitoring(page));
    }
    let all = steps.len();
    let left = Vec::from_iter(steps.into_iter().flatten());
    let Some((next, later)) = left.split_first() else { return Ok(None) };
    Ok(Some(Checklist {
        next_step: next.about.clone(),
        action: next.action.clone(),
        count: format!("{} of {all} done", all - left.len()),
        later_steps: html! {
            div.stack {
                (next.alternative)
                ul.list { @for step in later { li { p { (step.about) } (step.action) (step.alternative) } } }
                @if later.is_empty() { p.soft { "This is the last step." } }
            }
        },
    }))
}

pub async fn login_item(page: &Page) -> Option<Entry> {
    let is_missing = STARTS_AT_LOGIN && page.may_decide() && blocking(login::find).await.is_none();
    is_missing.then(|| Entry {
        urgency: Urgency::Advice,
        line: "Safelight does not start automatically.".into(),
        hint: Some("Nothing is backed up after a restart.".into()),
        action: html! {},
        more: html! {
            p { "On a Mac, move Safelight into Applications and open it there." }
            details.technical { summary { "Details" } "If this message stays, type " code { "safelight service install" } "." }
        },
    })
}

fn off_site(status: &StatusDoc) -> Option<Step> {
    let about = "Protect your photos from fire and theft.";
    (places::names(status).len() < 2).then(|| Step::link(about, "Add an off-site copy", "/places/add"))
}

/// A laptop with one drive needs no second where the library has three, as the usual rule asks.
fn second_drive(page: &Page, status: &StatusDoc) -> Option<Step> {
    let staying = || places::drives_in_use(status).filter(|drive| drive.state != VolumeState::Leaving);
    let here = staying().filter(|drive| drive.site == page.app().site().name()).count();
    let rule: Rule = status.rule.parse().unwrap_or_default();
    let may_count_originals = rule.with_originals().is_some() && !protected(page.app()).is_empty();
    (here < 2 && staying().count() < 3 && !rule.originals).then(|| Step {
        alternative: html! { @if may_count_originals { a.button href="/settings/rule" { "Count my originals instead" } } },
        ..Step::link("Keep a second backup here, in case one drive fails.", "Add a drive", "/places#drive")
    })
}

fn kit(page: &Page, status: &StatusDoc) -> Option<Step> {
    let about = match state_of_kit(page.app(), status) {
        KitState::Current => return None,
        KitState::NeverMade => "Print the page that you need after a fire.".into(),
        KitState::Lacks(names) => format!("Your recovery kit is out of date for {}.", names.join(", ")),
    };
    Some(Step::link(about, "Make the recovery kit", "/settings/phrase#kit"))
}

async fn alert(page: &Page) -> Result<Option<Step>, Refusal> {
    let listed = page.ask(NotifyList {}).await?.ways;
    let alerts: Vec<_> =
        page.app().notifier().ways().into_iter().filter(|way| way.how.carries_messages()).collect();
    let has_arrived =
        listed.iter().any(|way| way.arrived.is_some() && alerts.iter().any(|one| one.name == way.name));
    Ok((!has_arrived).then(|| match alerts.first() {
        None => {
            Step::link("Get a message when your photos are at risk.", "Set up alerts", "/settings/alerts")
        }
        Some(alert) => Step {
            about: "Check that your alerts reach you.".into(),
            action: page.button("Send a test", "/settings/alerts/test", &[("name", &alert.name)]),
            alternative: html! {},
        },
    }))
}

fn working(page: &Page) -> Option<Step> {
    facts::working_folder(page.app().engine()).is_none().then(|| match working::proposed() {
        Some(folder) => Step {
            about: format!("Have your cards copied to {folder} for editing."),
            action: page.button("Use this working folder", working::HERE, &[("working", &folder)]),
            alternative: html! { a.button href=(working::HERE) { "Choose another folder" } },
        },
        None => Step::link(
            "Have your cards copied to a folder for editing.",
            "Choose a working folder",
            working::HERE,
        ),
    })
}

fn monitoring(page: &Page) -> Option<Step> {
    let is_missing = page.app().notifier().ways().iter().all(|way| way.how.carries_messages());
    is_missing
        .then(|| Step::link("Get an email if Safelight stops.", "Set up monitoring", "/settings/alerts#ping"))
}
