//! This computer as its owner looks after it: its address, its limits, and drives that could be added.

use std::path::PathBuf;

use maud::{Markup, html};
use safelight_commands::kit::{ONLY_LOCAL, addresses};
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::NodeState;
use safelight_commands::overview::volumes::{VolumeDoc, VolumeState};
use safelight_commands::volume::add::VolumeAdd;
use safelight_common::units::bytes;

use super::{drives_in_use, room};
use crate::dashboard::page::Page;
use crate::dashboard::task::{Asked, Task};
use crate::fields::{Fields, wrong};
use crate::setup::choices;
use crate::widgets::item;

pub const LIMIT: &str = "/places/limit";

/// What the owner of a vault tells somebody who recovers, and how much room they give.
pub fn vault(page: &Page, status: &StatusDoc) -> Markup {
    let me = page.app().me().to_string();
    let addresses = status.nodes.iter().find(|node| node.id == me).map(addresses).unwrap_or_default();
    html! {
        section #address .card.stack data-live {
            h2 { "If the studio is ever gone" }
            p.soft { "Leave this computer on, and give the photographer its address. A recovery needs that address and their 24 words." }
            @for (address, is_near) in &addresses { p { strong translate="no" { (address) } @if *is_near { " " small { (ONLY_LOCAL) } } } }
            @if addresses.iter().all(|(_, is_near)| *is_near) {
                p.soft { "This computer has no address that works from elsewhere. The photographer can bring the new computer here, or use the address of another place." }
            }
        }
        @if page.is_owner() {
            section.card.stack {
                h2 { "The space that you share" }
                @for drive in drives_in_use(status).filter(|drive| drive.node == me && drive.bucket.is_none()) {
                    (room(drive, html! {})) (limit(page, drive))
                }
                @match status.nodes.iter().find(|node| node.id == me) {
                    Some(node) if node.state == NodeState::Retired => { p { "The photos no longer need this computer. You can switch it off." } }
                    Some(node) if node.leaving => { p { "The photos are moving elsewhere. Please leave this computer on until then, or for 30 days." } }
                    _ => (page.fold("notice", "Stop hosting", &|| html! {
                        p.soft { "The photographer is notified, and has 30 days to find another place. Nothing is deleted now." }
                        (page.button("Give notice", "/places/plan", &[("computer", &me), ("retire", "yes")]))
                    })),
                }
            }
        }
    }
}

/// The form for the limit of a drive that is plugged in here.
pub fn limit(page: &Page, drive: &VolumeDoc) -> Markup {
    let is_open = matches!(drive.state, VolumeState::Ok | VolumeState::Full) && drive.bucket.is_none();
    html! {
        @if let Some(path) = drive.path.as_ref().filter(|_| is_open && page.is_owner()) {
            (page.form(LIMIT, &|form| html! {
                (form.hidden("folder", path))
                div.row { (form.input("New limit", "capacity")) button.button { "Change the limit" } }
                small { "Such as 2TB. Lowering the limit does not delete anything." }
            }))
        }
    }
}

pub fn set_limit(fields: &Fields) -> Asked {
    if !fields.has("capacity") {
        return Err(wrong("capacity", "it is empty"));
    }
    Ok(Task::new("Changing the limit", "/places", VolumeAdd { volume: fields.drive("folder")? }))
}

/// The drives that are plugged in and not in use, each with its button.
pub async fn offered(page: &Page, status: &StatusDoc) -> Markup {
    let in_use: Vec<PathBuf> =
        drives_in_use(status).filter_map(|drive| Some(drive.path.as_ref()?.into())).collect();
    let found = choices::offered(&in_use).await;
    html! {
        div #offered data-live {
            @if found.is_empty() { p.soft { "No other drive is plugged in. When you plug one in, it appears here." } }
            ul.list {
                @for drive in found {
                    @let folder = drive.folder.display().to_string();
                    li {
                        (item(drive.name(), format!("{} free. Safelight uses only {folder}.", bytes(drive.space.free))))
                        (page.button(&format!("Add {}", drive.name()), "/places/drives", &[("folder", &folder)]))
                    }
                }
            }
        }
    }
}
