//! One computer or one drive, and what can be said of it.

use axum::Router;
use axum::extract::Path;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::nodes::address::NodeAddress;
use safelight_commands::serving::facts;
use safelight_commands::volume::{VolumeEject, VolumeGoneDoc};
use safelight_common::VolumeName;
use safelight_common::units::{counted, moment};

use super::{about_computer, about_drive, computer_state, drive_name, drive_state, own, room};
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::error::WebError;
use crate::fields::Fields;
use crate::widgets::{Tone, answer, badge, heading};

pub fn routes() -> Routes {
    Router::new()
        .route("/places/computer/{id}", get(computer))
        .route("/places/drive/{id}", get(drive))
        .route("/places/address", act(new_address))
        .route("/places/eject", act(eject))
}

/// A computer or drive by its id alone: no drive is in that folder.
pub fn by_id(id: String) -> VolumeName {
    VolumeName { path: std::path::Path::new("/").join(&id).into(), text: id }
}

pub(super) fn case(path: String, title: &str, about: &str) -> Markup {
    html! { a.card.stack href=(path) { h2 { (title) } small { (about) } } }
}

pub(super) fn retire(query: &str) -> Markup {
    let about = "Its backup moves elsewhere first. You see the plan before anything happens.";
    case(format!("/places/plan?retire=yes&{query}"), "Stop using it", about)
}

fn lose(query: &str) -> Markup {
    let about = "If it is broken or destroyed, its backup is rebuilt from your other drives.";
    case(format!("/places/plan?{query}"), "Report it lost", about)
}

async fn computer(page: Page, Path(id): Path<String>) -> Shown {
    let status = &page.glance().await?.status;
    let node = status.nodes.iter().find(|node| node.id == id).ok_or(WebError::NoSuchPage)?;
    let query = format!("computer={id}");
    let is_other = id != page.app().me().to_string();
    let node_id = id.parse().map_err(|_| WebError::NoSuchPage)?;
    let stands_at = facts::seeding_at(page.app().engine(), node_id).await?;
    let also_at = facts::also_at(page.app().engine(), node_id).await?;
    let body = html! {
        (heading(&node.name, html! { (badge(computer_state(node))) " At " (node.site) ". " (about_computer(&page, node)) }))
        @if page.may_decide() {
            @if let Some(place) = stands_at {
                section.card.stack.hint {
                    p { "It is being filled at " (place) ", and counts as being there until it has moved." }
                    (page.button("It has moved to its place", "/places/moved", &[("computer", &id)]))
                }
            } @else if !also_at.is_empty() {
                section.card.stack.hint {
                    p { "It also counts as being at " (also_at.join(" and ")) ", because it is a laptop or has been on the network there." }
                    (page.button("It stays at its own place", "/places/moved", &[("computer", &id)]))
                }
            }
            @if is_other && node.role == "studio" { (super::super::moving::replace_button(&page, node)) }
            section.cards {
                (retire(&query))
                @if is_other {
                    (lose(&query))
                    (case(format!("/places/stolen?{query}"), "Report it stolen", "Remove it from your library, and block it for good."))
                }
            }
        }
        @if is_other && page.is_owner() {
            section.card { (page.form("/places/address", &|form| html! {
                h2 { "If it is on, but not found" }
                (form.hidden("computer", &id))
                div.row { (form.input("Its new address", "address")) button.button { "Try there" } }
            })) }
        }
    };
    page.show(&node.name, body)
}

fn new_address(fields: &Fields) -> Asked {
    let request = NodeAddress { node: fields.required("computer")?, at: fields.required("address")? };
    Ok(Task::new("Noting the address", "/places", request))
}

async fn drive(page: Page, Path(id): Path<String>) -> Shown {
    let status = &page.glance().await?.status;
    let drive = status.volumes.iter().find(|drive| drive.id == id).ok_or(WebError::NoSuchPage)?;
    let (name, query) = (drive_name(drive), format!("drive={id}"));
    let body = html! {
        (heading(&name, html! { (badge(drive_state(drive))) " " (about_drive(drive)) }))
        section.card.stack {
            (room(drive, html! { small { "Last read and checked: " (drive.scrubbed.as_deref().map_or("not yet".into(), moment)) } }))
            @if drive.scrubbed_bad > 0 {
                p {
                    "That check found " (counted(drive.scrubbed_bad, "damaged piece", "damaged pieces"))
                    ". Safelight repairs damage automatically. If it happens again, replace this drive."
                }
            }
            (own::limit(&page, drive))
            @if drive.path.is_some() && page.is_owner() { (page.button("Get it ready to unplug", "/places/eject", &[("drive", &id)])) }
        }
        @if page.may_decide() { section.cards { (retire(&query)) (lose(&query)) } }
    };
    page.show(&name, body)
}

fn eject(fields: &Fields) -> Asked {
    let request = VolumeEject { volume: by_id(fields.required("drive")?) };
    Ok(Task::shown("Closing a drive", "/places", request, |done: &VolumeGoneDoc, _| match done.unplug {
        true if !done.verdict.is_safe() => {
            let about = "Without it, not every shoot is safe. The overview says why.";
            answer(Tone::Risk, "You can unplug it, but", "keep it", about)
        }
        true => {
            let about = "Eject it in your file manager first, as with any drive.";
            answer(Tone::Safe, "You can", "unplug it", about)
        }
        false => answer(Tone::Risk, "Leave it", "plugged in", "It is still in use. Try again in a moment."),
    }))
}
