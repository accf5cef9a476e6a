//! What can be done with a shoot, or with the photos that were chosen of it: send, restore, move, delete.
//!
//! Each has a page that asks, and a route behind it that does it. The choice travels with the forms.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::Router;
use axum::extract::Path;
use axum::routing::{MethodFilter, MethodRouter, on, post};
use maud::{Markup, html};
use safelight_commands::accounts::Role;
use safelight_commands::shoot::{Move, Part, ShootMove};
use safelight_commands::trash::delete::Delete;
use safelight_common::units::counted;
use safelight_library::cache::albums::AlbumFile;
use safelight_library::restore::{Restore, Selection};

use super::search::Search;
use super::{Opened, send, style};
use crate::dashboard::page::Page;
use crate::dashboard::pages::{recover, settings, shoots};
use crate::dashboard::task::{Asked, Task};
use crate::dashboard::{Dashboard, Routes};
use crate::fields::{Fields, RETRY, wrong};
use crate::forms::Form;
use crate::frame::Refusal;
use crate::text::in_url;
use crate::widgets::{files_and_bytes, fold, heading};

pub fn routes() -> Routes {
    Router::new()
        .route("/shoots/{id}/send", asking("Send to client", send::form))
        .route("/shoots/{id}/restore", asking("Restore", restore_form))
        .route("/shoots/{id}/change", asking("Organize", change_forms))
        .route("/shoots/{id}/do/send", doing(send::send))
        .route("/shoots/{id}/do/restore", doing(restore))
        .route("/shoots/{id}/do/move", doing(move_to))
        .route("/shoots/{id}/do/delete", doing(delete))
}

pub(super) struct Choice {
    pub shoot: Opened,
    /// Places of photos in the album; none for the whole shoot.
    photos: BTreeSet<usize>,
    pub fields: Fields,
}

impl Choice {
    async fn of(page: &Page, id: &str, fields: Fields) -> Result<Self, Refusal> {
        page.visitor.must_be(Role::Owner)?;
        let shoot = Opened::of(page, id).await?;
        // Encoded, since browsers change line ends in what they send.
        let ticked = BTreeSet::from_iter(fields.all("photo"));
        let photos = shoot.album.files.iter().filter(|file| ticked.contains(&in_url(&file.name)));
        let mut photos: BTreeSet<usize> = photos.map(|file| file.photo).collect();
        if fields.has("results") {
            let (groups, search) = (shoot.groups(), Search::of(&fields));
            photos.extend(groups.iter().filter(|group| search.fits(group)).map(|group| group.files[0].photo));
        }
        // An empty choice must never come to mean everything.
        if photos.is_empty() && (fields.has("chosen") || fields.has("results") || !ticked.is_empty()) {
            return Err(wrong("choice", "no photo of this shoot is ticked"));
        }
        Ok(Self { shoot, photos, fields })
    }

    pub fn includes(&self, file: &AlbumFile) -> bool {
        self.is_all() || self.photos.contains(&file.photo)
    }

    pub fn is_all(&self) -> bool {
        self.photos.is_empty()
    }

    fn files(&self) -> impl Iterator<Item = &AlbumFile> {
        self.shoot.album.files.iter().filter(|file| self.includes(file))
    }

    /// As commands take them: none for the whole shoot.
    fn paths(&self) -> Vec<String> {
        self.files().filter(|_| !self.is_all()).map(|file| file.name.clone()).collect()
    }

    pub fn title(&self, doing: &str) -> String {
        format!("{doing} {}{}", if self.is_all() { "" } else { "photos of " }, self.shoot.name)
    }

    pub fn form(&self, page: &Page, action: &str, body: &dyn Fn(&Form) -> Markup) -> Markup {
        let photos = |form: &Form| html! { @for at in &self.photos { (form.hidden("photo", &in_url(&self.shoot.album.files[*at].name))) } };
        page.form(&format!("{}/do/{action}", self.shoot.url()), &|form| html! { (photos(form)) (body(form)) })
    }
}

fn asking(title: &'static str, forms: fn(&Page, &Choice) -> Markup) -> MethodRouter<Arc<Dashboard>> {
    on(
        MethodFilter::GET.or(MethodFilter::POST),
        move |page: Page, Path(id): Path<String>, fields: Fields| async move {
            // A refused form leads back here without its ticks, which must not come to mean the whole shoot.
            let fields = match page.dashboard.retries.find(&page.visitor, &page.query) {
                Some(retry) => retry.sent.fields.without_secrets(),
                None if page.query.has(RETRY) => {
                    return Err(wrong("choice", "the selection has expired. Select the photos again"));
                }
                None => fields,
            };
            let (choice, glance) = (Choice::of(&page, &id, fields).await?, page.glance().await?);
            let bytes = choice.files().map(|file| file.entry.bytes).sum();
            let size = files_and_bytes(choice.files().count() as u64, bytes);
            let about = html! {
                @if choice.is_all() { "All of " } @else { (counted(choice.photos.len() as u64, "photo", "photos")) " of " }
                a href=(choice.shoot.url()) { (choice.shoot.name) } ": " (size) "."
            };
            let forms =
                html! { section.card.narrow { (forms(&page, &choice)) } (shoots::suggestions(&glance)) };
            page.show_with(title, style(), html! { (heading(title, about)) (forms) })
        },
    )
}

fn doing(read: fn(&Choice) -> Asked) -> MethodRouter<Arc<Dashboard>> {
    post(move |page: Page, Path(id): Path<String>, fields: Fields| async move {
        let task = read(&Choice::of(&page, &id, fields).await?)?;
        task.begin(&page).await
    })
}

fn restore_form(page: &Page, choice: &Choice) -> Markup {
    let body = |form: &Form| html! { (recover::target(form, Some(&choice.shoot.name))) button.button.main { "Restore" } };
    choice.form(page, "restore", &body)
}

fn restore(choice: &Choice) -> Asked {
    let what = Selection::Shoot(choice.shoot.name.clone());
    // Who names files may name earlier versions.
    let request = Restore {
        what,
        latest: choice.paths().is_empty(),
        include: choice.paths(),
        ..recover::everything(&choice.fields)?
    };
    Ok(recover::restoring(choice.title("Restoring"), &choice.shoot.url(), request))
}

fn change_forms(page: &Page, choice: &Choice) -> Markup {
    let Opened { name, album, .. } = &choice.shoot;
    let moving = |how, field: &dyn Fn(&Form) -> Markup, label| {
        choice.form(
            page,
            "move",
            &|form| html! { (form.hidden("how", how)) (field(form)) button.button { (label) } },
        )
    };
    let other = |form: &Form| html! { (form.input("The other shoot", "name").of_shoots()) };
    html! {
        @if choice.is_all() {
            (page.fold("rename", "Rename", &|| moving("rename", &|form| html! { (form.input("New name", "name").value(name)) }, "Save the name")))
            (page.fold("merge", "Merge into another shoot", &|| moving("merge", &other, "Merge")))
            (page.fold("rule", "Give it a rule of its own", &|| settings::rule_form(page, &album.shoot.rule, name)))
            (fold("export", "Export", html! {
                (page.button("Put it into the working folder", "/settings/folders/working", &[("shoot", name)]))
                a.button href={ (choice.shoot.url()) "/files.csv" } { "Download the list of files" }
            }))
        } @else {
            (page.fold("split", "Move to a new or existing shoot", &|| moving("split", &other, "Move")))
        }
        (page.fold("delete", "Delete", &|| choice.form(page, "delete", &|form| html! {
            p.soft { "This deletes the photos at every place. You can restore them from the trash for a limited time." }
            (form.checkbox(html! { "Also remove the copies in this computer's folders" }, "with_copies", "yes", false))
            button.button.risk { "Move to the trash" }
        })))
    }
}

fn move_to(choice: &Choice) -> Asked {
    let how = match choice.is_all() {
        true => choice.fields.value("how")?,
        false => Move::Split(Part { paths: choice.paths(), date: None, camera: None }),
    };
    let title = choice.title(if how == Move::Rename { "Renaming" } else { "Moving" });
    let request = ShootMove { shoot: choice.shoot.name.clone(), into: choice.fields.required("name")?, how };
    Ok(Task::new(title, "/shoots", request))
}

fn delete(choice: &Choice) -> Asked {
    let request = Delete {
        shoot: choice.shoot.name.clone(),
        paths: choice.paths(),
        with_copies: choice.fields.has("with_copies"),
    };
    Ok(Task::new(choice.title("Deleting"), "/trash", request))
}
