//! A new computer takes the place of an old one: the question on each of the two.

use axum::Router;
use axum::response::Redirect;
use axum::routing::post;
use maud::{Markup, html};
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::{NodeDoc, NodeState};
use safelight_commands::retire::Retire;
use safelight_commands::serving::{facts, folders};
use safelight_commands::status::MAY_WIPE;
use safelight_commands::takeover::Takeover;
use safelight_common::Notice;

use super::recovery_plan;
use crate::dashboard::Routes;
use crate::dashboard::page::Page;
use crate::dashboard::task::{Task, act};
use crate::fields::Fields;
use crate::frame::Refusal;
use crate::notice::{advised, paragraph};
use crate::widgets::{item, list};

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

pub fn is_step(notice: &Notice) -> bool {
    ["moving", "hand-over", MAY_WIPE].contains(&notice.code())
}

/// The next steps of a move. A studio without folders is asked whether it makes one.
pub fn steps(page: &Page, status: &StatusDoc) -> Markup {
    let (app, steps) = (page.app(), Vec::from_iter(status.warnings.iter().filter(|notice| is_step(notice))));
    let is_new =
        steps.is_empty() && facts::lineage(app.engine()).len() == 1 && folders::protected(app).is_empty();
    let is_old = |node: &&NodeDoc| {
        node.role == "studio"
            && node.id != app.me().to_string()
            && matches!(node.state, NodeState::Online | NodeState::Retired)
    };
    let old = Vec::from_iter(status.nodes.iter().filter(|_| is_new).filter(is_old));
    html! {
        @if page.may_decide() {
            (list("Does this computer replace another?", &old, |node| html! {
                (item(&node.name, "Take over its folders, drives, buckets, alerts and links.")) (replace_button(page, node))
            }))
            (list("Your move to a new computer", &steps, |step| match step.code() {
                "hand-over" => html! { (paragraph(*step)) (page.button("Hand over", HAND_OVER, &[])) },
                _ => advised(step, true, false),
            }))
        }
    }
}

async fn hand_over(page: Page, _fields: Fields) -> Result<Redirect, Refusal> {
    Task::new("Handing over", "/", Retire { node: page.app().me().to_string() }).begin(&page).await
}
