//! Client links: the one that was just made, and all that work.

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::Reach;
use safelight_commands::links::{ClientLinkDoc, LinkEnd, LinkList, LinkUpdate};
use safelight_common::units::{counted, moment};

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Task, act};
use crate::text::qr;
use crate::widgets::{Tone, answer, files_and_bytes, heading, to_copy};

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

pub fn made(link: &ClientLinkDoc, _: &Page) -> Markup {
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
