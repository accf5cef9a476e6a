//! Places: their computers and drives.

mod bucket;
pub mod guests;
mod invite;
mod leaving;
mod member;
pub mod own;
mod questions;

use std::collections::BTreeSet;
use std::path::Path;

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::doctor::Doctor;
use safelight_commands::doctor::document::{DoctorDoc, Severity};
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::{NodeDoc, NodeState, WayDoc};
use safelight_commands::overview::volumes::{VolumeDoc, VolumeState};
use safelight_commands::plan::{Plan, Supposed};
use safelight_commands::serving::facts;
use safelight_commands::verify::Verify;
use safelight_commands::verify::document::VerifyDoc;
use safelight_commands::volume::add::VolumeAdd;
use safelight_common::units::{age, bytes, counted, number};
use safelight_library::remedy::drive_label;

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::forms::drive_options;
use crate::notice::{advised, noted, paragraph};
use crate::picker;
use crate::text::in_url;
use crate::widgets::{Tone, answer, badge, bar, fold, heading, item, list};

pub fn routes() -> Routes {
    let verify =
        act(|_| Ok(Task::shown("Checking the drives", "/places", Verify { volume: None }, verified)));
    let doctor = act(|_| Ok(Task::shown("Checking the connections", "/places", Doctor {}, diagnosed)));
    Router::new()
        .route("/places", get(places))
        .route("/places/drives", act(add_drive))
        .route(own::LIMIT, act(own::set_limit))
        .route("/places/verify", verify)
        .route("/places/doctor", doctor)
        .merge(bucket::routes())
        .merge(guests::routes())
        .merge(invite::routes())
        .merge(member::routes())
        .merge(questions::routes())
        .merge(leaving::routes())
}

pub fn computers_in_use(status: &StatusDoc) -> impl Iterator<Item = &NodeDoc> {
    let is_in_use = |state| matches!(state, NodeState::Online | NodeState::Away | NodeState::Unseen);
    status.nodes.iter().filter(move |node| is_in_use(node.state) && status.bucket_of(node).is_none())
}

pub fn drives_in_use(status: &StatusDoc) -> impl Iterator<Item = &VolumeDoc> {
    status.volumes.iter().filter(|drive| !matches!(drive.state, VolumeState::Lost | VolumeState::Retired))
}

/// The places in use, those with a studio first.
pub fn names(status: &StatusDoc) -> Vec<&str> {
    let sites =
        computers_in_use(status).map(|node| &node.site).chain(drives_in_use(status).map(|drive| &drive.site));
    let mut names = Vec::from_iter(sites.map(String::as_str).collect::<BTreeSet<_>>());
    names.sort_by_key(|name| {
        !computers_in_use(status).any(|node| node.site == *name && node.role == "studio")
    });
    names
}

pub fn drive_name(drive: &VolumeDoc) -> String {
    if let (Some(name), Some(_)) = (&drive.node_name, &drive.bucket) {
        return format!("Bucket {name}");
    }
    // The name of a drive with a label is that label.
    if drive.path.as_ref().and_then(|path| drive_label(Path::new(path))).as_ref() == Some(&drive.name) {
        return drive.name.clone();
    }
    let kind = match drive.media.as_str() {
        "ssd" => "SSD",
        "hdd" => "Hard disk",
        "usb" => "USB drive",
        "nas" => "NAS",
        "cloud" => "Cloud disk",
        _ => "Drive",
    };
    format!("{kind} of {}", drive.node_name.as_ref().unwrap_or(&drive.site))
}

fn drive_state(drive: &VolumeDoc) -> (Tone, &'static str) {
    match drive.state {
        VolumeState::Ok | VolumeState::Full | VolumeState::Unavailable if drive.problem.is_some() => {
            (Tone::Risk, "cannot be read")
        }
        VolumeState::Ok => (Tone::Safe, "working"),
        VolumeState::Full => (Tone::Risk, "full"),
        VolumeState::ReadOnly => (Tone::Risk, "read-only"),
        VolumeState::Unavailable if drive.bucket.is_some() => (Tone::Quiet, "offline"),
        VolumeState::Unavailable => (Tone::Quiet, "unplugged"),
        VolumeState::Lost => (Tone::Quiet, "lost"),
        VolumeState::Leaving => (Tone::Busy, "being emptied"),
        VolumeState::Retired => (Tone::Quiet, "no longer needed"),
    }
}

fn computer_state(node: &NodeDoc) -> (Tone, &'static str) {
    match node.state {
        NodeState::Online if node.leaving => (Tone::Busy, "being emptied"),
        NodeState::Online => (Tone::Safe, "online"),
        NodeState::Away | NodeState::Unseen => (Tone::Quiet, "offline"),
        NodeState::Lost => (Tone::Quiet, "lost"),
        NodeState::Retired => (Tone::Quiet, "no longer needed"),
        NodeState::Removed => (Tone::Quiet, "removed"),
    }
}

fn about_computer(page: &Page, node: &NodeDoc) -> String {
    let way = match node.way {
        _ if node.id == page.app().me().to_string() => "This computer. ",
        Some(WayDoc::Near) => "Connected on the same network. ",
        Some(WayDoc::Direct | WayDoc::Punched) => "Connected directly over the internet. ",
        Some(WayDoc::Relayed) => "Connected through another of your computers. ",
        None => "",
    };
    let sees = if node.role == "studio" { "It can see the photos." } else { "It cannot see the photos." };
    format!("{way}{sees}")
}

fn about_drive(drive: &VolumeDoc) -> Markup {
    html! {
        @if let Some(path) = &drive.path { (path) } @else { (drive.name) } " · "
        @match drive.age_days {
            Some(0) => { "Added today" }
            Some(days) => { "In use for " (age(days)) }
            None => { "Its age is not known" }
        }
        @if drive.replace { " · " strong { "Time to replace it" } }
    }
}

fn room(drive: &VolumeDoc, below: Markup) -> Markup {
    html! {
        div.drive.tight[drive.used_bytes > drive.capacity_bytes / 10 * 9] {
            div.row {
                (drive_name(drive))
                @if drive.state != VolumeState::Ok { (badge(drive_state(drive))) }
                small.end { (bytes(drive.used_bytes)) " of " (bytes(drive.capacity_bytes)) }
            }
            (bar("Room used", drive.used_bytes, drive.capacity_bytes))
            (below)
        }
    }
}

/// Each place in short, for the overview.
pub fn cards(status: &StatusDoc) -> Markup {
    html! {
        section.cards aria-label="Places" {
            @for place in names(status) {
                @let worst = computers_in_use(status).filter(|node| node.site == place).min_by_key(|node| node.state == NodeState::Online);
                a.card.stack href="/places" {
                    div.row { h2 { (place) } @if let Some(node) = worst { span.end { (badge(computer_state(node))) } } }
                    @for drive in drives_in_use(status).filter(|drive| drive.site == place) { (room(drive, html! {})) }
                }
            }
        }
    }
}

async fn places(page: Page) -> Shown {
    let status = &page.glance().await?.status;
    let computers = status
        .nodes
        .iter()
        .filter(|node| status.bucket_of(node).is_none())
        .filter(|node| matches!(node.state, NodeState::Lost | NodeState::Retired | NodeState::Removed))
        .map(|node| (node.name.clone(), computer_state(node), "computer", &node.id));
    let kind = |drive: &VolumeDoc| {
        if status.buckets.iter().any(|bucket| bucket.volume == drive.id) { "bucket" } else { "drive" }
    };
    let drives = status
        .volumes
        .iter()
        .filter(|drive| matches!(drive.state, VolumeState::Lost | VolumeState::Retired))
        .map(|drive| (drive_name(drive), drive_state(drive), kind(drive), &drive.id));
    let gone: Vec<_> = computers.chain(drives).collect();
    let offered = if page.is_owner() { Some(own::offered(&page, status).await) } else { None };
    let open_questions = facts::questions(page.app().engine(), status.verdict).await?;
    let body = html! {
        section.verdict {
            h1 { "Places" }
            p { "A place is one building: a single fire or theft could take everything in it." }
            div.row {
                @if page.may_decide() { a.button.main href="/places/add" { "Add a place" } }
                @else if page.is_owner() { a.button href="/places/bucket" { "Add a bucket" } }
                @if page.is_owner() { a.button href=(guests::HERE) { "Room for others" } }
            }
        }
        div #places .stack data-live {
            @if page.may_decide() { (questions::cards(&page, &open_questions)) }
            @for name in names(status) { (place(&page, status, name)) }
            (list("No longer in use", &gone, |(name, state, kind, id)| html! { p { (name) " " (badge(*state)) } (manage(&page, kind, id)) }))
            @if status.volumes.iter().any(|drive| drive.state == VolumeState::Retired) {
                p.soft { "Before you erase a drive or computer, look for other files on it, and for work that was saved there later. Safelight cannot tell whether you need those." }
            }
        }
        @if let Some(offered) = offered { (tools(&page, status, offered)) }
    };
    page.show("Places", body)
}

fn manage(page: &Page, kind: &str, id: &str) -> Markup {
    html! { @if page.is_owner() { a.button href={ "/places/" (kind) "/" (id) } { "Manage" } } }
}

fn place(page: &Page, status: &StatusDoc, name: &str) -> Markup {
    html! {
        section.card.stack {
            div.row {
                h2 { (name) }
                @if page.may_decide() && name != page.app().site().name() && computers_in_use(status).any(|node| node.site == name) {
                    a.end.soft href={ "/places/plan?place=" (in_url(name)) } { "Lost this place?" }
                }
            }
            ul.list {
                @for node in computers_in_use(status).filter(|node| node.site == name) {
                    li {
                        (item(html! { (node.name) " " (badge(computer_state(node))) }, about_computer(page, node)))
                        (manage(page, "computer", &node.id))
                    }
                }
                @for drive in drives_in_use(status).filter(|drive| drive.site == name) {
                    @if let Some(bucket) = status.buckets.iter().find(|bucket| bucket.volume == drive.id) {
                        li { (room(drive, html! { small { (bucket.about_alone()) " " (bucket.about_lock()) } })) (manage(page, "bucket", &drive.id)) }
                    } @else {
                        li { (room(drive, html! { small { (about_drive(drive)) } })) (manage(page, "drive", &drive.id)) }
                    }
                }
            }
        }
    }
}

fn tools(page: &Page, status: &StatusDoc, offered: Markup) -> Markup {
    let others = names(status).into_iter().filter(|name| *name != page.app().site().name());
    let places =
        Vec::from_iter([("", "Nowhere, it stays here")].into_iter().chain(others.map(|name| (name, name))));
    html! {
        section.card {
            (page.fold("drive", "Add a drive to this computer", &|| html! { (offered) (page.form("/places/drives", &|form| html! {
                (picker::folder(form.input("A folder on it", "folder").hint("Use this for a drive that is not listed, or to set a limit. Safelight changes nothing outside this folder.")))
                (drive_options(form, &Fields::default()))
                @if places.len() > 1 { (form.select("Fill it to carry to", "carried_to", &places, "")) }
                div.row {
                    button.button.main { "Add the drive" }
                    @if page.may_decide() { button.button name="plan" value="yes" { "What would it change?" } }
                }
            })) }))
            (fold("connections", "Check drives and connections", html! {
                div.row {
                    (page.button("Read and check this computer's drives", "/places/verify", &[]))
                    (page.button("Check the connections", "/places/doctor", &[]))
                }
            }))
        }
    }
}

fn add_drive(fields: &Fields) -> Asked {
    let volume = fields.drive("folder")?
        + &fields.text("carried_to").map(|site| format!(",site={site}")).unwrap_or_default();
    if !fields.has("plan") {
        return Ok(Task::new("Adding a drive", "/places", VolumeAdd { volume }));
    }
    let request = Plan { event: Supposed::Add { volumes: vec![volume], site: None } };
    Ok(Task::shown("Planning one more drive", "/places", request, |plan, _| {
        leaving::outlook("With one more drive", plan)
    }))
}

fn verified(done: &VerifyDoc, _: &Page) -> Markup {
    let is_well = done.bad.is_empty() && done.missing == 0 && done.unverified.is_empty();
    let (tone, state) = if is_well { (Tone::Safe, "are healthy") } else { (Tone::Risk, "need attention") };
    let about = html! {
        "Read: " (counted(done.shards, "piece", "pieces")) ", " (bytes(done.bytes)) "."
        @if !is_well { " Damaged: " (done.bad.len()) ". Repaired: " (number(done.repaired)) ". Still missing: " (number(done.missing)) "." }
    };
    html! {
        (answer(tone, "The drives", state, about))
        (list("Not checked", &done.unverified, |drive| noted(&drive.path, &drive.reason)))
    }
}

fn diagnosed(done: &DoctorDoc, page: &Page) -> Markup {
    html! {
        (heading("Connections", "The most important findings come first."))
        (list("Findings", &done.findings, |finding| html! {
            div.stack { (paragraph(&finding.text)) @if let Some(next) = &finding.next { (advised(next, page.may_decide(), false)) } }
            (badge(match finding.severity {
                Severity::Problem => (Tone::Risk, "problem"),
                Severity::Note => (Tone::Quiet, "note"),
                Severity::Fine => (Tone::Safe, "fine"),
            }))
        }))
    }
}
