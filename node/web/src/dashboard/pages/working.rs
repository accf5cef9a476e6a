//! The working folder: choosing it, and putting shoots there that were added before.

use std::path::Path;

use axum::Router;
use axum::response::Redirect;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::config::ConfigSet;
use safelight_commands::serving::facts;
use safelight_commands::working::{Working, WorkingStep};

use safelight_engine::rights::studio_only;
use safelight_engine::settings::list::{NONE, WORKING_FOLDER};

use super::history;
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::Task;
use crate::fields::Fields;
use crate::forms::Form;
use crate::frame::Refusal;
use crate::picker;
use crate::text::in_url;
use crate::widgets::{files_and_bytes, heading, item, list};

pub const HERE: &str = "/settings/folders/working";

pub fn routes() -> Routes {
    Router::new().route(HERE, get(working).post(change))
}

/// A folder of its own, since whatever is in a working folder is taken in.
pub fn proposed() -> Option<String> {
    Some(picker::proposals::own_folder()?.join("Pictures").join("Safelight Shoots").display().to_string())
}

/// Whether the visitor can be asked to choose a working folder.
pub fn is_lacking(page: &Page) -> bool {
    page.may_decide() && facts::working_folder(page.app().engine()).is_none()
}

/// For the form of a card while there is no working folder; read by [`set`].
pub fn offer(form: &Form, page: &Page) -> Markup {
    html! {
        @if let Some(folder) = proposed().filter(|_| is_lacking(page)) {
            (form.checkbox(item("Also copy the photos to a folder for editing", format!("For this card and later ones, in {folder}")), "working", &folder, true))
        }
    }
}

/// Offers to go on working in a restored copy of the working folder.
pub fn adopt(page: &Page, folder: &str) -> Markup {
    let is_working = facts::working_folder(page.app().engine()).is_some_and(|own| own == Path::new(folder));
    html! {
        @if !is_working {
            section.card.stack.hint {
                h2 { "Before you edit" }
                p { "Point your editing program to " (folder) ". What you change there is not backed up until it is your working folder." }
                p { "Other folders that came back, such as a catalog's, are backed up only once you watch them again." }
                (page.button("Make it my working folder", HERE, &[("working", folder)]))
            }
        }
    }
}

/// Sets the working folder, if the form names one.
pub async fn set(page: &Page, fields: &Fields) -> Result<(), Refusal> {
    if fields.has("working") {
        let value = fields.path("working")?.as_path().display().to_string();
        page.ask(ConfigSet { key: WORKING_FOLDER.into(), value }).await?;
    }
    Ok(())
}

/// Chooses the folder, and then puts `shoot` there if it names one.
pub fn form(page: &Page, shoot: &str) -> Markup {
    let folder = facts::working_folder(page.app().engine())
        .map(|folder| folder.display().to_string())
        .or_else(proposed);
    let folder = folder.unwrap_or_default();
    page.form(HERE, &|form| html! {
        (form.hidden("shoot", shoot))
        (picker::folder(form.input("Working folder", "working").value(&folder).hint("Cards are also copied there. What you edit or add there is backed up.")))
        button.button.main { "Save the working folder" }
    })
}

async fn working(page: Page) -> Shown {
    studio_only(page.app().engine(), "keep a working folder")?;
    let Some(folder) = facts::working_folder(page.app().engine()) else {
        let about = "It holds plain files for Lightroom or any other editor.";
        let body = html! { (heading("Choose a working folder", about)) section.card.narrow { (form(&page, page.query.exact("shoot"))) } };
        return page.show("Working folder", body);
    };
    let glance = page.glance().await?;
    let named: Vec<_> = glance.shoots.iter().filter(|shoot| shoot.doc.name.is_some()).collect();
    let body = html! {
        (heading("Working folder", format!("New cards are also copied to {}. Open that folder in your editor.", folder.display())))
        (list("Shoots that you have added", &named, |shoot| html! {
            (item(shoot.name(), files_and_bytes(shoot.doc.files, shoot.doc.bytes)))
            (page.button("Put it into the working folder", HERE, &[("shoot", shoot.name())]))
        }))
        div.row {
            a.button.main href="/" { "Back to the overview" }
            (page.button("Do without a working folder", "/settings", &[("subject", "folders"), ("key", WORKING_FOLDER), ("value", NONE)]))
        }
    };
    page.show("Working folder", body)
}

async fn change(page: Page, fields: Fields) -> Result<Redirect, Refusal> {
    set(&page, &fields).await?;
    let step = match fields.text("shoot") {
        Some(shoot) if is_lacking(&page) => {
            return Ok(Redirect::to(&format!("{HERE}?shoot={}", in_url(&shoot))));
        }
        Some(shoot) => WorkingStep::Shoot(shoot),
        None if fields.has("working") => return Ok(Redirect::to(HERE)),
        None => fields.value("step")?,
    };
    Task::shown(
        "Updating the working folder",
        HERE,
        Working { folder: None, first: Some(step) },
        history::filled,
    )
    .begin(&page)
    .await
}
