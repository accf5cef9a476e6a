//! Folders, cards and phones: what is added by itself, and the working folder.

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::landing::{LandingAdd, LandingList, LandingRemove, LandingsDoc};
use safelight_commands::naming::{NamingSet, NamingShow};
use safelight_commands::watch::{WatchAdd, WatchCards, WatchDoc, WatchList, WatchRemove};
use safelight_commands::working::{Working, WorkingDoc};
use safelight_common::units::counted;
use safelight_library::naming::Rules;
use safelight_library::naming::template::TOKENS;
use safelight_library::watches::{CardWatch, WatchedFolder};

use super::super::working;
use super::NAMING_HINT;
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::forms::Form;
use crate::notice::{details, paragraph, sentence};
use crate::picker;
use crate::text::in_url;
use crate::widgets::{heading, item};

const HERE: &str = "/settings/folders";

pub fn routes() -> Routes {
    Router::new()
        .route(HERE, get(folders))
        .route("/settings/folders/landing", act(change_landing))
        .route("/settings/folders/watch", act(change_watch))
        .route("/settings/folders/cards", act(change_cards))
        .route("/settings/folders/naming", act(change_naming))
}

async fn folders(page: Page) -> Shown {
    let (landings, watches) = (page.ask(LandingList {}).await?, page.ask(WatchList {}).await?);
    let rules = page.ask(NamingShow {}).await?;
    // It is refused while there is no working folder.
    let state = page.ask(Working::default()).await.ok();
    let body = html! {
        (heading("Folders, cards and phones", "Photos that arrive in these ways are added automatically."))
        section.card.stack { (phones(&page, &landings)) }
        section.card.stack { (watched(&page, &watches)) }
        section.card.stack { (working(&page, &rules, state.as_ref())) }
    };
    page.show("Folders, cards and phones", body)
}

fn shoot_and_naming(form: &Form) -> Markup {
    html! { (form.input("Shoot", "shoot")) (form.input("Naming rule", "naming_rule").optional().hint(NAMING_HINT)) }
}

fn phones(page: &Page, all: &LandingsDoc) -> Markup {
    let web = page.app().web().addresses();
    let action = "/settings/folders/landing";
    let (is_closed, base) = (web.network.is_none(), web.network.unwrap_or(web.local));
    html! {
        h2 { "A phone's camera roll" }
        p.soft {
            "Give an app like PhotoSync or FolderSync the WebDAV address of a phone folder, and the password of an "
            a href="/settings/access" { "assistant" } ". Finder and Explorer show all shoots at " code { (base) "/dav/library" } "."
        }
        @if is_closed { p { "Phones cannot reach these addresses yet. " a href="/settings/access" { "Let other devices in" } " first." } }
        @if let Some(trouble) = &all.trouble { (paragraph(trouble)) }
        ul.list {
            @for landing in &all.landings {
                li {
                    (item(format!("{base}/dav/drop/{}", in_url(&landing.folder)), format!("Goes to {}", landing.shoot)))
                    (page.button("Remove", action, &[("remove", &landing.folder)]))
                }
            }
        }
        (page.fold("landing", "New phone folder", &|| page.form(action, &|form| html! {
            (form.input("Its name", "name")) (shoot_and_naming(form)) button.button.main { "Make the folder" }
        })))
    }
}

fn change_landing(fields: &Fields) -> Asked {
    if let Some(folder) = fields.name("remove") {
        return Ok(Task::new("Removing a phone folder", HERE, LandingRemove { folder }));
    }
    let (folder, shoot) = (fields.required("name")?, fields.required("shoot")?);
    let request = LandingAdd { folder, shoot, naming: fields.optional("naming_rule")? };
    Ok(Task::new("Making a phone folder", HERE, request))
}

fn watched(page: &Page, all: &WatchDoc) -> Markup {
    let action = "/settings/folders/watch";
    let (state, label, on) = match all.cards {
        Some(_) => ("Added as soon as they are plugged in", "Ask me first", ""),
        None => ("Added only when you ask", "Add cards automatically", "yes"),
    };
    html! {
        h2 { "On this computer" }
        ul.list {
            li { (item("Memory cards", state)) (page.button(label, "/settings/folders/cards", &[("on", on)])) }
            @for one in &all.folders {
                @let path = one.now_at.clone();
                li {
                    (item(&path, html! {
                        @if one.folder.shoot_per_folder { "Each job in it is a shoot" } @else { "Goes to " (one.folder.shoot) }
                        @if let Some(time) = one.last_seen { ". Unplugged, and last seen on " (time.local()) }
                        @if let Some(problem) = &one.problem { ". " (sentence(problem)) } }))
                    @if let Some(problem) = &one.problem { (details(problem, false)) }
                    (page.button("Stop watching", action, &[("remove", &path)]))
                }
            }
        }
        (page.fold("watch", "Watch a folder", &|| page.form(action, &|form| html! {
            (picker::folder(form.input("Folder", "folder")))
            (form.input("Shoot", "shoot").optional().hint("Leave it empty, and each job in the folder is a shoot."))
            (form.input("Naming rule", "naming_rule").optional().hint(NAMING_HINT))
            button.button.main { "Watch it" }
        })))
    }
}

fn change_watch(fields: &Fields) -> Asked {
    if fields.has("remove") {
        let path = fields.path("remove")?;
        return Ok(Task::new("Removing a watched folder", HERE, WatchRemove { path }));
    }
    let (jobs, name_template) =
        (WatchedFolder::of_jobs(fields.path("folder")?.as_path()), fields.optional("naming_rule")?);
    let folder = match fields.has("shoot") || fields.has("naming_rule") {
        true => {
            WatchedFolder { shoot: fields.required("shoot")?, shoot_per_folder: false, name_template, ..jobs }
        }
        false => jobs,
    };
    Ok(Task::new("Adding a watched folder", HERE, WatchAdd { folder }))
}

fn change_cards(fields: &Fields) -> Asked {
    let cards = fields.has("on").then_some(CardWatch { shoot: None });
    Ok(Task::new("Changing how cards are added", HERE, WatchCards { cards }))
}

fn working(page: &Page, rules: &Rules, state: Option<&WorkingDoc>) -> Markup {
    let step = |label, step| page.button(label, working::HERE, &[("step", step)]);
    html! {
        h2 { "Plain files for editing" }
        (working::form(page, ""))
        @if let Some(state) = state.filter(|state| state.missing > 0) {
            p { (counted(state.missing, "file", "files")) " disappeared from there at once. Your library still has them." }
            div.row { (step("Put them back", "restore-missing")) (step("I meant that", "forget-missing")) }
        }
        @if state.is_some() { div.row { a.button href=(working::HERE) { "Put shoots there" } a.button href="/recover/history" { "Go back to…" } } }
        (page.fold("naming", "How files are named there", &|| page.form("/settings/folders/naming", &|form| html! {
            @for (camera, template) in &rules.cameras { (item(camera, template.to_string())) }
            (form.input("Naming rule", "naming_rule").value(&rules.template).optional()
                .hint(&format!("Placeholders go in braces: {TOKENS}. Leave it empty for the default rule.")))
            small { (rules.template.explained()) }
            (form.input("For this camera alone", "camera").optional())
            button.button.main { "Save the naming rule" }
        })))
    }
}

fn change_naming(fields: &Fields) -> Asked {
    let request = NamingSet { template: fields.optional("naming_rule")?, camera: fields.text("camera") };
    Ok(Task::new("Changing the naming rule", HERE, request))
}
