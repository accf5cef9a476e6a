//! What goes to other places, and the owner's say in it: a pause, and the shoot that goes first.

use std::time::Duration;

use axum::Router;
use maud::{Markup, html};
use safelight_commands::config::ConfigSet;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::NodeState;
use safelight_commands::serving::facts;
use safelight_common::units::{about, bytes};
use safelight_engine::settings::list::{PAUSE, SEND_FIRST};
use safelight_library::shoots::ShootDoc;

use crate::dashboard::Routes;
use crate::dashboard::page::Page;
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::widgets::{Tone, badge, bar};

const PAUSES: [(&str, &str); 3] =
    [("Pause for an hour", "1h"), ("Pause for a day", "1d"), ("Pause until I resume", "on")];

pub fn routes() -> Routes {
    Router::new().route("/line/pause", act(pause)).route("/line/first", act(put_first))
}

fn pause(fields: &Fields) -> Asked {
    Ok(Task::new("Changing the pause", "/", ConfigSet { key: PAUSE.into(), value: fields.required("time")? }))
}

fn put_first(fields: &Fields) -> Asked {
    Ok(Task::new(
        "Moving a shoot to the front",
        "/",
        ConfigSet { key: SEND_FIRST.into(), value: fields.required("shoot")? },
    ))
}

pub fn resume(page: &Page) -> Markup {
    page.button("Resume", "/line/pause", &[("time", "off")])
}

/// When a shoot that is on its way will have gone up.
pub fn turn(page: &Page, shoot: &ShootDoc) -> Markup {
    let is_first = shoot.name.is_some() && facts::first_shoot(page.app().engine()) == shoot.name;
    html! {
        @if shoot.pending_bytes > 0 {
            p {
                (bytes(shoot.pending_bytes)) " to go"
                @if let Some(seconds) = shoot.eta_seconds { ", sent in " (about(Duration::from_secs(seconds))) } "."
                @if is_first { " It is uploaded before all other shoots." }
            }
            @if page.may_decide() && !is_first { (page.button("Send this shoot first", "/line/first", &[("shoot", &shoot.id)])) }
        }
    }
}

pub fn transfers(page: &Page, status: &StatusDoc) -> Markup {
    let begins = status.hours.as_ref().and_then(|hours| hours.begins.as_ref());
    html! {
        @for transfer in &status.transfers {
            @let node = status.nodes.iter().find(|node| node.id == transfer.peer);
            @let is_there = node.is_some_and(|node| node.state == NodeState::Online);
            section.card.stack {
                div.row {
                    h2 { "To " (node.map_or("another computer", |node| &node.name)) }
                    (badge((Tone::Busy, if is_there && begins.is_none() && status.paused.is_none() { "copying" } else { "waiting" })))
                    small.end {
                        (bytes(transfer.bytes_done)) " of " (bytes(transfer.bytes_total)) " · "
                        @match (is_there, begins, transfer.eta_seconds) {
                            (false, ..) => { "continues when it is online" }
                            _ if status.paused.is_some() => { "paused" }
                            (_, Some(time), Some(seconds)) => { "continues at " (time) ", done in " (about(Duration::from_secs(seconds))) }
                            (_, Some(time), _) => { "continues at " (time) }
                            (.., Some(seconds)) => { (about(Duration::from_secs(seconds))) }
                            _ => { "no estimate yet" }
                        }
                    }
                }
                (bar("Copied", transfer.bytes_done, transfer.bytes_total))
            }
        }
        @if !status.transfers.is_empty() && status.paused.is_none() && page.may_decide() {
            div.row { @for (label, time) in PAUSES { (page.button(label, "/line/pause", &[("time", time)])) } }
        }
    }
}
