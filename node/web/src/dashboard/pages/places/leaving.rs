//! A drive, computer or place leaves: retired, lost or stolen. People see what that means before they confirm it.

use std::time::Duration;

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::Command;
use safelight_commands::lost::DeclareLost;
use safelight_commands::plan::document::PlanDoc;
use safelight_commands::plan::{Plan, Supposed, Target};
use safelight_commands::remove::Remove;
use safelight_commands::remove::document::{RemovalDoc, SetRuleDoc};
use safelight_commands::retire::Retire;
use safelight_commands::volume::{VolumeLost, VolumeRetire};
use safelight_common::Notice;
use safelight_common::units::{about, bytes, counted};
use safelight_engine::resolve::LostSubject;
use safelight_engine::rights::studio_only;

use super::member::by_id;
use super::{about_drive, drive_name, room};
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::forms::Form;
use crate::notice::{paragraph, sentence};
use crate::widgets::{badge, heading, item, list, verdict_words};

pub fn routes() -> Routes {
    Router::new()
        .route("/places/plan", get(plan).merge(act(leave)))
        .route("/places/stolen", get(stolen).merge(act(shut_out)))
}

async fn plan(page: Page) -> Shown {
    studio_only(page.app().engine(), "plan for the library")?;
    let (query, status) = (&page.query, &page.glance().await?.status);
    let computer = status.nodes.iter().find(|node| node.id == query.exact("computer"));
    let drive = status.volumes.iter().find(|drive| drive.id == query.exact("drive"));
    let (field, name, target) = match (computer, drive) {
        (Some(node), _) => ("computer", node.name.clone(), Target::One(by_id(node.id.clone()))),
        (_, Some(drive)) => ("drive", drive_name(drive), Target::One(by_id(drive.id.clone()))),
        _ => ("place", query.required("place")?, Target::Site(query.required("place")?)),
    };
    let (title, label, event) = match query.has("retire") && field != "place" {
        true => (format!("Stop using {name}?"), "Yes, stop using it", Supposed::Retire(target)),
        false => (format!("Is {name} gone for good?"), "Yes, it is gone", Supposed::Lose(target)),
    };
    let plan = page.ask(Plan { event }).await?;
    let confirm = |form: &Form| {
        html! {
            @if let Some(drive) = drive { div.card { (room(drive, html! { small { (about_drive(drive)) } })) } }
            (form.hidden(field, query.exact(field))) (form.hidden("retire", query.exact("retire")))
            @if query.has("retire") { p.soft { "Leave it on until the Places page shows that it is no longer needed." } }
            div.row { button.button.risk { (label) } a.button href="/places" { "Cancel" } }
        }
    };
    page.show(&title, html! { (outlook(&title, &plan)) (page.form("/places/plan", &confirm)) })
}

pub fn outlook(title: &str, plan: &PlanDoc) -> Markup {
    let short: Vec<_> =
        plan.shoots.iter().filter(|shoot| !shoot.after.is_safe() && shoot.name.is_some()).collect();
    let time = plan.days.and_then(|days| Duration::try_from_secs_f64(days * 86_400.0).ok());
    html! {
        (heading(title, "Nothing has changed yet. This is what would happen."))
        section.card.stack {
            h2 { "Afterwards your library is " (badge(verdict_words(plan.after))) }
            @if let Some(lowest) = &plan.lowest {
                @if lowest.files_lost > 0 {
                    p { strong { (counted(lowest.files_lost, "file", "files")) " would be lost for good." } }
                } @else if !lowest.fatal_sites.is_empty() {
                    p { "Until it is repaired, losing " (lowest.fatal_sites.join(" or ")) " would cost photos." }
                }
            }
            p.soft {
                @if plan.bytes == 0 { "Nothing" } @else { (bytes(plan.bytes)) } " would be copied"
                @if let Some(time) = time { ", in " (about(time)) } "."
            }
            @if let Some(remedy) = short.iter().find_map(|shoot| shoot.remedy.as_ref()) { (paragraph(remedy)) }
        }
        (list("What would be copied", &plan.links, |link| html! {
            p { @if link.from == link.to { "Within " } @else { "From " (link.from.name) " to " } (link.to.name) }
            small { (bytes(link.bytes)) }
        }))
        (list("Shoots that would not be safe", &short, |shoot| {
            item(shoot.name.as_deref().unwrap_or_default(), shoot.reason.as_deref().map(sentence).unwrap_or_default())
        }))
    }
}

fn leave(fields: &Fields) -> Asked {
    let command: Command =
        match (fields.text("computer"), fields.text("drive").map(by_id), fields.has("retire")) {
            (Some(node), _, true) => Retire { node }.into(),
            (Some(node), _, false) => DeclareLost { what: LostSubject::Node(node) }.into(),
            (_, Some(volume), true) => VolumeRetire { volume }.into(),
            (_, Some(volume), false) => VolumeLost { volume }.into(),
            _ => DeclareLost { what: LostSubject::Site(fields.required("place")?) }.into(),
        };
    let title = if fields.has("retire") { "Beginning to empty it" } else { "Noting the loss" };
    Ok(Task::new(title, "/places", command))
}

async fn stolen(page: Page) -> Shown {
    let node: String = page.query.required("computer")?;
    let request =
        Remove { node: node.clone(), phrase: None, preview: true, strangers: vec![], keep_deleted: false };
    let mut removal = page.ask(request).await?;
    // A preview's verdict is that of the library with the computer.
    removal.verdict = page.ask(Plan { event: Supposed::Lose(Target::One(by_id(node.clone()))) }).await?.after;
    let title = format!("Shut out {}?", removal.removed.name);
    let confirm = |form: &Form| {
        html! {
            (form.hidden("computer", &node))
            @for name in removal.let_in.iter().chain(&removal.back) {
                (form.checkbox(format!("I do not know {name}. Remove it too"), "stranger", name, false))
            }
            @if removal.undeleted > 0 { (form.checkbox("I deleted photos there myself. Keep them deleted", "deleted", "yes", false)) }
            @if removal.needs_phrase { (form.phrase("")) }
            div.row { button.button.risk { "Remove it for good" } a.button href="/places" { "Cancel" } }
        }
    };
    page.show(&title, html! { (consequences(&title, &removal)) (page.form("/places/stolen", &confirm)) })
}

fn consequences(title: &str, removal: &RemovalDoc) -> Markup {
    let line = |text: &Notice| paragraph(text);
    let rule = |set: &SetRuleDoc| item(&set.rule, set.name.as_deref().unwrap_or("The library"));
    html! {
        (heading(title, html! {
            "This cannot be undone. Without it" @if removal.preview { ", after repairs," } " your library is "
            (badge(verdict_words(removal.verdict)))
        }))
        @for text in removal.unheard() { p { (text) } }
        @if removal.removed.role == "studio" && !removal.preview {
            section.card.stack.risk {
                h2 { "One step is left" }
                p { "It knows the client links and sign-ins of all your studios, and they still work." }
                a.button.main href="/settings/lockout" { "End all links and sign-ins" }
            }
        }
        @if let Some(warning) = removal.warning() { section.card.risk { p { (warning) } } }
        (list("Whoever has it can still", &removal.can, line))
        (list("It can no longer", &removal.cannot, line))
        (list("It had set these rules, which still apply", &removal.rules, rule))
        (list("These weaker rules are cancelled. If they were yours, set them again", &removal.rules_undone, rule))
        (list("It had reported these as lost, which still applies", &removal.had_lost, |name| html! { p { (name) } }))
    }
}

fn shut_out(fields: &Fields) -> Asked {
    let request = Remove {
        node: fields.required("computer")?,
        phrase: fields.has("phrase").then(|| fields.secret("phrase")),
        preview: false,
        strangers: fields.all("stranger"),
        keep_deleted: fields.has("deleted"),
    };
    Ok(Task::shown("Removing a computer", "/places", request, |done: &RemovalDoc, _| {
        consequences(&format!("{} was removed", done.removed.name), done)
    }))
}
