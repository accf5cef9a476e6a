//! What is left until a studio's set-up is whole, and the question that follows a recovery.

use maud::{Markup, html};
use safelight_commands::kit::{KitState, state_of_kit};
use safelight_commands::notify::NotifyList;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::{NodeDoc, NodeState};
use safelight_commands::overview::volumes::VolumeState;
use safelight_commands::recover::former::former_studios;
use safelight_commands::serving::facts;
use safelight_commands::serving::folders::protected;
use safelight_common::blocking;
use safelight_platform::service::{STARTS_AT_LOGIN, login};
use safelight_proto::vocabulary::Rule;

use super::settings::alerts;
use super::{places, working};
use crate::dashboard::page::{Page, Shown};
use crate::frame::Refusal;
use crate::widgets::item;

/// The steps of every set-up, done or not.
const STEPS: usize = 5;

pub async fn checklist(page: &Page, status: &StatusDoc) -> Shown {
    if !page.may_decide() {
        return Ok(html! {});
    }
    let steps: [_; STEPS] = [
        another_place(status),
        second_drive(page, status),
        working(page),
        alert(page).await?,
        kit(page, status),
    ];
    let watcher = is_alone(status).then(|| watcher(page));
    let all = STEPS + watcher.iter().len();
    let left: Vec<Markup> = steps.into_iter().chain(watcher).flatten().collect();
    let lacks_login_item = STARTS_AT_LOGIN && blocking(login::find).await.is_none();
    Ok(html! {
        @if lacks_login_item {
            div.card.hint {
                "Safelight does not start by itself, so nothing is backed up after a restart. On a Mac, move it into Applications and open it there. "
                details { summary { "Details" } "If this note stays, type " code { "safelight service install" } "." }
            }
        }
        @if !left.is_empty() {
            section #checklist .card.stack.hint {
                div.row { h2 { "Finish setting up" } small.end { (all - left.len()) " of " (all) " done" } }
                ul.list { @for step in left { li { (step) } } }
            }
        }
    })
}

fn step(name: &str, about: &str, label: &str, path: &str) -> Markup {
    html! { (item(name, about)) a.button href=(path) { (label) } }
}

fn working(page: &Page) -> Option<Markup> {
    const NAME: &str = "A working folder";
    const ABOUT: &str = "Cards are also copied there as plain files, for Lightroom or any other editor.";
    facts::working_folder(page.app().engine()).is_none().then(|| match working::proposed() {
        Some(folder) => html! {
            (item(NAME, html! { (ABOUT) " Proposed: " (folder) ", or " a href=(working::HERE) { "choose another" } "." }))
            (page.button("Use this working folder", working::HERE, &[("working", &folder)]))
        },
        None => step(NAME, ABOUT, "Choose a working folder", working::HERE),
    })
}

/// A laptop with one drive needs no second where the library has three, as the usual rule asks.
fn second_drive(page: &Page, status: &StatusDoc) -> Option<Markup> {
    let staying = || places::drives_in_use(status).filter(|drive| drive.state != VolumeState::Leaving);
    let here = staying().filter(|drive| drive.site == page.app().site().name()).count();
    let about = "Then one drive can fail, and your photos are still at hand.";
    let rule: Rule = status.rule.parse().unwrap_or_default();
    let counted = rule.with_originals().filter(|_| !protected(page.app()).is_empty());
    (here < 2 && staying().count() < 3 && !rule.originals).then(|| {
        html! {
            (step("A second drive", about, "Add a drive", "/places#drive"))
            @if counted.is_some() { a.button href="/settings/rule" { "Count my originals instead" } }
        }
    })
}

fn another_place(status: &StatusDoc) -> Option<Markup> {
    let about = "A friend's computer or a storage bucket keeps your photos through a fire or a burglary.";
    (places::names(status).len() < 2).then(|| step("Another place", about, "Add a place", "/places/add"))
}

async fn alert(page: &Page) -> Result<Option<Markup>, Refusal> {
    const NAME: &str = "An alert that arrives";
    let ways = page.ask(NotifyList {}).await?.ways;
    let speaking: Vec<_> =
        page.app().notifier().ways().into_iter().filter(|way| way.how.carries_messages()).collect();
    let has_arrived =
        ways.iter().any(|way| way.arrived.is_some() && speaking.iter().any(|one| one.name == way.name));
    Ok((!has_arrived).then(|| match speaking.first() {
        None => step(NAME, alerts::lack(page).unwrap_or_default(), "Set up an alert", "/settings/alerts"),
        Some(way) => html! {
            (item(NAME, "An alert is set, but no message has arrived by it yet."))
            (page.button("Send a test", "/settings/alerts/test", &[("name", &way.name)]))
        },
    }))
}

/// No other computer would miss this one.
fn is_alone(status: &StatusDoc) -> bool {
    places::computers_in_use(status).count() == 1
}

fn watcher(page: &Page) -> Option<Markup> {
    let about = "This is your only computer. If Safelight stops here, nobody would notice. A service such as healthchecks.io can write to you then.";
    page.app()
        .notifier()
        .ways()
        .iter()
        .all(|way| way.how.carries_messages())
        .then(|| step("Somebody who notices", about, "Set that up", "/settings/alerts#ping"))
}

fn kit(page: &Page, status: &StatusDoc) -> Option<Markup> {
    let (name, about) = match state_of_kit(page.app(), status) {
        KitState::Current => return None,
        KitState::NeverMade => (
            "The recovery kit",
            "One page with your words and the addresses that a recovery asks for.".into(),
        ),
        KitState::Lacks(names) => (
            "A new recovery kit",
            format!("Yours lacks the present address or keys of {}.", names.join(", ")),
        ),
    };
    Some(step(name, &about, "Make the recovery kit", "/settings/phrase#kit"))
}

/// Repairs wait for a studio that is only silent, so the owner is asked about the one that this computer replaced.
pub fn old_studio(page: &Page, status: &StatusDoc) -> Markup {
    let former = former_studios(page.app().engine());
    let is_asked = |node: &&NodeDoc| {
        matches!(node.state, NodeState::Away | NodeState::Unseen) && former.contains(&node.id)
    };
    html! {
        @if let Some(node) = status.nodes.iter().find(is_asked).filter(|_| page.may_decide()) {
            section.card.stack.risk {
                h2 { "Is the old studio gone for good?" }
                p.soft {
                    "“" (node.name) "” at " (node.site) " does not answer. Once you say yes, what its drives kept is rebuilt from the others. "
                    "If it still exists, turn it on instead."
                }
                div.row {
                    (page.button("Yes, start the repair", "/places/plan", &[("computer", &node.id)]))
                    a.button href={ "/places/stolen?computer=" (node.id) } { "It was stolen" }
                }
            }
        }
    }
}
