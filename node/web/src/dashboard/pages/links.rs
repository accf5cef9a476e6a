//! Client links: the one that was just made, and all that work.

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::Reach;
use safelight_commands::links::{ClientLinkDoc, LinkAdd, LinkEnd, LinkList, LinkUpdate};
use safelight_common::units::{counted, moment};

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::forms::{input, select};
use crate::text::qr;
use crate::widgets::{Tone, answer, files_and_bytes, heading, to_copy};

const DAY_SECONDS: u64 = 86_400;

pub fn routes() -> Routes {
    let end =
        act(|fields| Ok(Task::new("Ending a link", "/links", LinkEnd { id: fields.required("link")? })));
    let update =
        act(|fields| Ok(Task::new("Updating a link", "/links", LinkUpdate { id: fields.required("link")? })));
    Router::new().route("/links", get(links)).route("/links/update", update).route("/links/end", end)
}

async fn links(page: Page) -> Shown {
    let links = page.ask(LinkList {}).await?.links;
    let about = match links.is_empty() {
        true => "There is none. Open a shoot and choose “Send to client”.",
        false => "They work while this computer is on.",
    };
    let body = html! {
        (heading("Client links", about))
        @for link in &links {
            section.card.stack {
                h2 { (link.shoot) }
                small { (terms(link)) " " (counted(link.downloads, "download", "downloads")) " so far." }
                @if link.outdated > 0 {
                    div.row {
                        p { (counted(link.outdated, "file has", "files have")) " a newer version than your client sees." }
                        (page.button("Show the newer versions", "/links/update", &[("link", &link.id)]))
                    }
                }
                div.row { (to_copy(&link.url)) (page.button("End this link", "/links/end", &[("link", &link.id)])) }
            }
        }
    };
    page.show("Client links", body)
}

fn terms(link: &ClientLinkDoc) -> Markup {
    html! {
        (files_and_bytes(link.files, link.bytes)) ". It works until " (moment(&link.expires))
        @if let Some(most) = link.max_downloads { ", for " (counted(most, "download", "downloads")) }
        @if link.has_password { ", with its password" } "."
    }
}

/// The fields of a new link that do not depend on its files, and the button; read by [`making`].
pub fn terms_fields(_: &Page) -> Markup {
    let times = [("7", "A week"), ("30", "A month"), ("90", "Three months"), ("365", "A year")];
    html! {
        (select("The link works for", "days", &times, "30"))
        (input("Password", "password").optional().hint("Optional. Tell it in another way than the link."))
        (input("Most downloads", "downloads").kind("number").optional().hint("Optional."))
        button.button.main { "Make the link" }
    }
}

/// Makes a link to these files of a shoot; to all of it without any.
pub fn making(title: String, back: &str, shoot: &str, files: Vec<String>, fields: &Fields) -> Asked {
    let request = LinkAdd {
        shoot: shoot.to_owned(),
        files,
        password: fields.has("password").then(|| fields.secret("password")),
        expires_seconds: DAY_SECONDS.saturating_mul(fields.required("days")?),
        max_downloads: fields.optional("downloads")?,
    };
    Ok(Task::shown(title, back, request, made))
}

fn made(link: &ClientLinkDoc, _: &Page) -> Markup {
    let only = match link.reach {
        Reach::ThisComputer => Some("on this computer"),
        Reach::ThisNetwork => Some("in this home or office"),
        Reach::Anywhere => None,
    };
    html! {
        (answer(Tone::Safe, "The link is", "ready", html! { (link.shoot) ": " (terms(link)) }))
        @if let Some(only) = only {
            section.card.stack.hint.narrow {
                p { "It opens only " (only) ". Open the way for clients first, then copy it from Client links." }
                a.button href="/settings/access#clients" { "Reach clients anywhere" }
            }
        }
        @if let Some(caveat) = &link.caveat { p.card.hint.narrow { (caveat) } }
        section.card.stack.narrow { (qr(&link.url, "The link as a QR code")) (to_copy(&link.url)) }
    }
}
