//! Add photos: cards, uploads, folders, an old archive, and what vaults took in.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::response::Redirect;
use axum::routing::{get, post};
use axum::{Extension, Router};
use maud::{Markup, html};
use safelight_commands::archive::import::{ArchiveImport, ArchiveTakenDoc};
use safelight_commands::archive::{Archive, ArchiveDoc};
use safelight_commands::cards::Cards;
use safelight_commands::eject::{CardEject, Ejected};
use safelight_commands::inbox::{Decided, Decision, Inbox};
use safelight_common::RawPath;
use safelight_common::units::{counted, moment, rfc3339};
use safelight_library::cards::CardDoc;
use safelight_library::ingest::card_jobs::{CardJob, EarlierJob};
use safelight_library::ingest::options::Options;
use safelight_library::ingest::{Ingest, Wait};
use safelight_library::restore::Selection;
use safelight_platform::device::label;

use super::{card, protect, shoots, working};
use crate::caller::{Caller, Via};
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::reader::Card;
use crate::dashboard::task::{Asked, Task, View, act};
use crate::fields::{Fields, wrong};
use crate::forms::Form;
use crate::frame::Refusal;
use crate::notice::sentence;
use crate::picker;
use crate::upload;
use crate::widgets::{Tone, answer, files_and_bytes, fold, heading, item, list, setback};

/// A card reader that hangs must not hold up the page.
const CARDS_TIME: Duration = Duration::from_secs(15);

const ONCE: &str = "This is a one-time copy: later changes in the folder are not backed up.";

pub fn routes() -> Routes {
    Router::new()
        .route("/add", get(add))
        .route("/add/card", post(take_in))
        .route("/add/eject", act(eject))
        .route("/add/again", post(again))
        .route("/add/archive", act(look_at_archive))
        .route("/add/folders", act(take_folders))
        .route("/add/inbox", act(decide))
}

async fn add(page: Page, Extension(caller): Extension<Caller>) -> Shown {
    let cards = tokio::time::timeout(CARDS_TIME, page.ask(Cards {})).await.ok().transpose()?;
    let (glance, inbox, shoot) = (page.glance().await?, inbox(&page).await?, page.query.exact("shoot"));
    let about = match &cards {
        None => "A card reader is not responding. Plug it in again, then",
        Some(found) if found.cards.is_empty() => "No card is in the studio computer. Insert one, then",
        Some(_) => "Safelight never changes a card. To add another card,",
    };
    let mut taken = page.jobs();
    taken.retain(|begun| matches!(begun.view, View::Card(_)));
    let is_trusted = caller.via == Via::Loopback || page.app().web().addresses().public_certificate;
    let body = html! {
        (heading("Add photos", html! { (about) " " a href=(page.query.with("done", "")) { "look again" } "." }))
        @for card in cards.iter().flat_map(|found| &found.cards) { (plugged_in(&page, card)) }
        (inbox)
        (upload::form(page.csrf(), shoot, is_trusted))
        @if page.is_owner() { (from_folders(&page, shoot)) }
        (list("Latest cards and folders", &taken, |begun| html! {
            (item(&begun.title, moment(&rfc3339(begun.at_ms)))) a.button href=(begun.url()) { "Is it backed up?" }
        }))
        (shoots::suggestions(&glance))
    };
    page.show("Add photos", body)
}

fn plugged_in(page: &Page, card: &CardDoc) -> Markup {
    let shoot = page.query.text("shoot").or(card.looks_like.clone()).or(card.day.clone()).unwrap_or_default();
    let content = |form: &Form| {
        html! {
            h2 { (label(card.path.as_path())) }
            small { (files_and_bytes(card.files, card.bytes)) @for camera in &card.cameras { " · " (camera) } }
            (form.hidden("card", &serde_json::json!(card.path).to_string()))
            (earlier_jobs(form, &card.jobs))
            (options(form, &shoot))
            (working::offer(form, page))
            div.row {
                button.button.main { "Add this card" }
                button.button formaction="/add/eject" formnovalidate { "Eject" }
            }
        }
    };
    html! { section.card { (page.form("/add/card", &content)) } }
}

/// A field for each job on a card but the last.
fn earlier_jobs(form: &Form, jobs: &[CardJob]) -> Markup {
    let Some((last, earlier)) = jobs.split_last() else { return html! {} };
    let described =
        |job: &CardJob| format!("{}, {} ({})", job.day, job.hours, counted(job.photos, "photo", "photos"));
    html! {
        p {
            "The new photos on this card were taken hours apart. The latest are from " (described(last)) ". "
            "To keep earlier ones in a separate shoot, give them a name."
        }
        @for job in earlier {
            (form.hidden("job", &job.until_ms.to_string()))
            (form.input(&format!("Shoot for {}", described(job)), &job_field(job.until_ms)).optional().of_shoots())
        }
    }
}

fn job_field(until_ms: i64) -> String {
    format!("shoot-until-{until_ms}")
}

fn options(form: &Form, shoot: &str) -> Markup {
    html! {
        (form.input("Into the shoot", "shoot").value(shoot).of_shoots())
        (form.fold("", "More options", &|| html! {
            div.row { (form.input("Client", "client").optional()) (form.input("Photographer", "photographer").optional()) }
                div.row {
                    (form.input("Camera with a wrong clock", "camera").optional())
                    (form.input("Minutes to add", "minutes").kind("number").optional())
                }
            (form.checkbox("Leave out photos that are already in another shoot", "only-new", "yes", true))
            (form.checkbox("Read every file twice, if you doubt the card reader", "twice", "yes",false))
        }))
    }
}

fn from_folders(page: &Page, shoot: &str) -> Markup {
    html! {
        section.card {
            (page.fold("folder", "A folder on the studio computer", &|| page.form("/add/card", &|form| html! {
                (picker::folder(form.input("Folder", "folder"))) (options(form, shoot))
                small { (ONCE) }
                button.button.main { "Add this folder" }
            })))
            (page.fold("archive", "An old archive, with one shoot for each folder", &|| page.form("/add/archive", &|form| html! {
                (picker::folder(form.input("The archive's folder", "folder"))) button.button.main { "See what is in it" }
            })))
            (fold("automatic", "Add from phones and cards automatically", html! {
                a.button href="/settings/folders" { "Set that up" }
            }))
        }
    }
}

async fn take_in(page: Page, fields: Fields) -> Result<Redirect, Refusal> {
    let path = match fields.text("card") {
        Some(path) => serde_json::from_str(&path).map_err(|error| wrong("card", error))?,
        None => fields.path("folder")?,
    };
    let mut options = Options {
        only_new: fields.has("only-new"),
        verify_source: fields.has("twice"),
        client: fields.text("client"),
        photographer: fields.text("photographer"),
        ..Options::default()
    };
    if let Some(minutes) = fields.optional::<i32>("minutes")? {
        options.clocks.insert(fields.required("camera")?, i64::from(minutes) * 60);
    }
    for job in fields.all("job") {
        let until_ms = job.parse().map_err(|error| wrong("job", error))?;
        options
            .earlier_jobs
            .extend(fields.text(&job_field(until_ms)).map(|shoot| EarlierJob { shoot, until_ms }));
    }
    let shoot = fields.required("shoot")?;
    working::set(&page, &fields).await?;
    with_lights(&page, Ingest { paths: vec![path], shoot, wait: Wait::Safe, by_listing: false, options })
        .await
}

async fn with_lights(page: &Page, request: Ingest) -> Result<Redirect, Refusal> {
    let view = View::Card(Box::new(Card::of(request.clone()).await));
    let task = Task::new(format!("Adding photos to {}", request.shoot), "/add", request);
    Task { view, ..task }.begin(page).await
}

async fn again(page: Page, fields: Fields) -> Result<Redirect, Refusal> {
    match &page.job(fields.exact("job"))?.view {
        View::Card(card) if !card.was_swapped().await => with_lights(&page, card.request.clone()).await,
        _ => Ok(Redirect::to("/add")),
    }
}

fn eject(fields: &Fields) -> Asked {
    let path = serde_json::from_str(fields.exact("card")).map_err(|error| wrong("card", error))?;
    let about = "Open it to see whether you can format it.";
    let show = move |done: &Ejected, _: &Page| match &done.problem {
        None => answer(Tone::Quiet, "You can", "pull it out", about),
        Some(problem) => setback("Leave it", "in the reader", &problem.into()),
    };
    Ok(Task::shown("Ejecting a card", "/add", CardEject { path }, show))
}

fn look_at_archive(fields: &Fields) -> Asked {
    let path = fields.path("folder")?;
    let request = Archive { paths: vec![path.clone()] };
    Ok(Task::shown("Scanning an archive", "/add", request, move |found, page| archive(&path, found, page)))
}

fn archive(path: &RawPath, found: &ArchiveDoc, page: &Page) -> Markup {
    let about = html! {
        "Nothing is stored yet. Shoots that you added before are not ticked. "
        @if let Some(remedy) = &found.remedy { "Your drives are not enough to back up all of it. " (sentence(remedy)) }
    };
    let content = |form: &Form| {
        html! {
            (form.hidden("archive", &serde_json::json!(path).to_string()))
            @for folder in found.shoots() {
                @let value = serde_json::json!([folder.path, folder.shoot]).to_string();
                (form.checkbox(item(&folder.shoot, files_and_bytes(folder.files, folder.bytes)), "folder", &value, !folder.taken_in))
            }
            small { (ONCE) }
            button.button.main { "Add these shoots" }
        }
    };
    let shoots = found.shoots().count() as u64;
    html! {
        (heading(format!("Found {}", counted(shoots, "shoot", "shoots")), about))
        (card::failed_files("These cannot be read", &found.files_failed))
        section.card.stack.hint {
            p { "Do you still work in this folder? Then protect it instead, and your later changes are backed up too." }
            (page.button("Protect this folder", protect::PROTECT, &[("folder", &path.as_path().display().to_string())]))
        }
        @if shoots > 0 { section.card { (page.form("/add/folders", &content)) } }
    }
}

fn take_folders(fields: &Fields) -> Asked {
    let mut only: Vec<(RawPath, String)> = Vec::new();
    for folder in fields.all("folder") {
        only.push(serde_json::from_str(&folder).map_err(|error| wrong("folder", error))?);
    }
    let paths = match fields.text("archive") {
        Some(path) => vec![serde_json::from_str(&path).map_err(|error| wrong("archive", error))?],
        None => {
            let around: BTreeSet<_> = only.iter().filter_map(|(path, _)| path.as_path().parent()).collect();
            around.into_iter().map(|path| path.to_owned().into()).collect()
        }
    };
    let request = ArchiveImport { paths, only: Some(only), ..ArchiveImport::default() };
    Ok(Task::shown("Adding an archive", "/shoots", request, |taken: &ArchiveTakenDoc, _| {
        let is_whole = taken.files_failed.is_empty();
        let (tone, state) =
            if is_whole { (Tone::Busy, "stored here") } else { (Tone::Risk, "stored in part") };
        let lead = counted(taken.shoots.len() as u64, "shoot is", "shoots are");
        html! {
            (answer(tone, &lead, state, format!("{} Keep the archive. {ONCE}", taken.tally)))
            (card::failed_files("Not taken in", &taken.files_failed))
        }
    }))
}

async fn inbox(page: &Page) -> Shown {
    let listed = if page.is_owner() { Some(page.ask(Inbox { decision: None }).await?) } else { None };
    let Some(Decided::Listed(listed)) = listed else { return Ok(html! {}) };
    Ok(list("Added at a friend's, and not accepted yet", &listed.inbox, |parcel| {
        let about = format!("{} from {}", files_and_bytes(parcel.files, parcel.bytes), parcel.taken_in_by);
        let button = |label, accept| {
            let fields = [("shoot", parcel.id.as_str()), ("from", &parcel.taken_in_by), ("accept", accept)];
            page.button(label, "/add/inbox", &fields)
        };
        html! { (item(parcel.shoot.as_deref().unwrap_or_default(), about)) (button("Accept", "yes")) (button("Move to the trash", "")) }
    }))
}

fn decide(fields: &Fields) -> Asked {
    let (shoot, from) = (fields.required("shoot")?, fields.text("from"));
    let (title, decision) = match fields.has("accept") {
        true => ("Accepting photos", Decision::Accept { what: Selection::Shoot(shoot), from }),
        false => ("Refusing photos", Decision::Refuse { shoot, from }),
    };
    Ok(Task::new(title, "/add", Inbox { decision: Some(decision) }))
}
