//! A new computer takes the place of an old one: the question on each of the two.

use axum::Router;
use axum::response::Redirect;
use axum::routing::post;
use maud::{Markup, html};
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::{NodeDoc, NodeState};
use safelight_commands::overview::summary::Urgency;
use safelight_commands::retire::Retire;
use safelight_commands::serving::{facts, folders};
use safelight_commands::status::MAY_WIPE;
use safelight_commands::takeover::Takeover;

use super::overview::top::Entry;
use super::recovery_plan;
use crate::dashboard::Routes;
use crate::dashboard::page::Page;
use crate::dashboard::task::{Task, act};
use crate::fields::Fields;
use crate::frame::Refusal;

/// The code of the warning that asks the old computer to hand over.
pub const HAND_OVER_STEP: &str = "hand-over";
const REPLACE: &str = "/recover/replace";
const HAND_OVER: &str = "/recover/hand-over";

pub fn routes() -> Routes {
    let replace = act(|fields| {
        Ok(Task::new(
            "Taking over the settings",
            "/",
            Takeover { studio: Some(fields.required("computer")?), ..Takeover::default() },
        ))
    });
    Router::new().route(REPLACE, replace).route(HAND_OVER, post(hand_over))
}

/// Starts a move from a computer that still works, or leads to the recovery plan for one that does not answer.
pub fn replace_button(page: &Page, old: &NodeDoc) -> Markup {
    match old.state {
        NodeState::Away | NodeState::Unseen | NodeState::Lost => recovery_plan::link(&old.id, &old.name),
        _ => page.button(&format!("This replaces {}", old.name), REPLACE, &[("computer", &old.id)]),
    }
}

pub fn hand_over_button(page: &Page) -> Markup {
    page.button("Hand over", HAND_OVER, &[])
}

/// Asks a studio without folders whether it replaces another.
pub async fn question(page: &Page, status: &StatusDoc) -> Result<Option<Entry>, Refusal> {
    let app = page.app();
    let is_moving =
        status.warnings.iter().any(|notice| ["moving", HAND_OVER_STEP, MAY_WIPE].contains(&notice.code()));
    let is_new = !is_moving && facts::lineage(app.engine()).len() == 1 && folders::protected(app).is_empty();
    let is_old = |node: &&NodeDoc| {
        node.role == "studio"
            && node.id != app.me().to_string()
            && matches!(node.state, NodeState::Online | NodeState::Retired)
    };
    let old = Vec::from_iter(status.nodes.iter().filter(|_| is_new && page.may_decide()).filter(is_old));
    if old.is_empty() {
        return Ok(None);
    }
    // A studio that has simply joined usually replaces nothing, so there the question gets no large button.
    let is_expected = folders::may_need_recovery(app).await?;
    let (action, others) = match old.as_slice() {
        [only] => (replace_button(page, only), &[][..]),
        several => (html! {}, several),
    };
    Ok(Some(Entry {
        urgency: if is_expected { Urgency::NextStep } else { Urgency::Note },
        line: "Does this computer replace another?".into(),
        hint: Some("It then takes over that computer's folders, drives, buckets, alerts and links.".into()),
        action,
        more: html! { @for node in others { (replace_button(page, node)) } },
    }))
}

async fn hand_over(page: Page, _fields: Fields) -> Result<Redirect, Refusal> {
    Task::new("Handing over", "/", Retire { node: page.app().me().to_string() }).begin(&page).await
}
