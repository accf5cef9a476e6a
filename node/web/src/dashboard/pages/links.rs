//! Client links: the form for a new one, the one that was just made, and all that work.

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use percent_encoding::percent_decode_str;
use safelight_commands::config::ConfigSet;
use safelight_commands::links::{
    ClientLinkDoc, ClientLinksDoc, LinkAdd, LinkEnd, LinkList, LinkUpdate, MAX_MESSAGE_CHARS,
};
use safelight_commands::serving::deliveries;
use safelight_commands::{GATEWAY_SEES, LeftDoc, Reach, WayDoc};
use safelight_common::units::{bytes, counted, moment};
use safelight_engine::settings::web::GATEWAY;

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::forms::Form;
use crate::notice::{advised, paragraph};
use crate::text::qr;
use crate::widgets::{Tone, answer, badge, bar, files_and_bytes, heading, to_copy};

const HERE: &str = "/links";
const DAY_SECONDS: u64 = 86_400;

pub fn routes() -> Routes {
    let end = act(|fields| Ok(Task::new("Ending a link", HERE, LinkEnd { id: fields.required("link")? })));
    let update =
        act(|fields| Ok(Task::new("Updating a link", HERE, LinkUpdate { id: fields.required("link")? })));
    let gateway = act(|fields| {
        let request = ConfigSet { key: GATEWAY.into(), value: fields.required("computer")? };
        Ok(Task::new("Setting up client access", HERE, request))
    });
    Router::new()
        .route(HERE, get(links))
        .route("/links/update", update)
        .route("/links/end", end)
        .route("/links/gateway", gateway)
}

async fn links(page: Page) -> Shown {
    let ClientLinksDoc { links, warnings } = page.ask(LinkList {}).await?;
    page.app().web().find_gateways().await;
    let about = match links.is_empty() {
        true => "You have no links yet. To create one, open a shoot.",
        false => "Share a link once it is ready.",
    };
    let body = html! {
        (heading("Client links", about))
        div #links .parts data-live {
            @for warning in &warnings { section.card.stack.risk { (advised(warning, page.may_decide(), false)) } }
            (way_in(&page, links.iter().any(|link| link.way.reach != Reach::Anywhere)))
            @for link in &links {
                section.card.stack {
                    div.row { h2 { (link.shoot) } (badge(state(&link.way))) }
                    small { (terms(link)) " " (counted(link.downloads, "download", "downloads")) " so far." }
                    (way(&link.way))
                    @if link.outdated > 0 {
                        div.row {
                            p { (counted(link.outdated, "file has", "files have")) " a newer version than your client sees." }
                            (page.button("Show the newer versions", "/links/update", &[("link", &link.id)]))
                        }
                    }
                    div.row { (to_copy(&link.way.url)) (page.button("End this link", "/links/end", &[("link", &link.id)])) }
                }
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

fn state(way: &WayDoc) -> (Tone, &'static str) {
    match way.reach {
        _ if way.is_ready() => (Tone::Safe, "ready"),
        Reach::Anywhere if way.problem.is_none() && way.caveat.is_none() => (Tone::Busy, "being tried"),
        _ => (Tone::Risk, "not ready for your client"),
    }
}

fn way(way: &WayDoc) -> Markup {
    html! {
        @for told in way.told() { (paragraph(&told)) }
        @if let Some(LeftDoc::Copying { bytes_done, bytes_total }) = way.left { (bar("Copied to the gateway", bytes_done, bytes_total)) }
    }
}

/// A button for each computer that offers itself as a gateway; else the way to the settings, if that `is_needed`.
pub fn way_in(page: &Page, is_needed: bool) -> Markup {
    let offers = page.app().web().gateway_offers();
    html! {
        @for offer in &offers {
            section.card.hint { (page.form("/links/gateway", &|form| html! {
                p {
                    strong { (offer.name) } " can forward your clients to this computer. "
                    @if offer.is_secure {
                        "It can then see the photos of a link while it serves them, and nothing else of your library."
                    } @else {
                        "It has no certificate yet, so their browsers would show a warning."
                    }
                }
                (form.hidden("computer", &offer.node.to_string()))
                button.button.main { "Reach clients through " (offer.name) }
            })) }
        }
        @if offers.is_empty() && is_needed {
            section.card.stack.hint {
                p { "To reach clients anywhere, your library needs a computer with a public address, such as a small cloud server." }
                a.button href="/settings/access#clients" { "Reach clients anywhere" }
            }
        }
    }
}

/// The fields of a new link that do not depend on its files, and the button; read by [`making`].
pub fn terms_fields(form: &Form, page: &Page) -> Markup {
    let times = [("7", "A week"), ("30", "A month"), ("90", "Three months"), ("365", "A year")];
    let from = deliveries::last_sender(page.app().engine()).unwrap_or_default();
    html! {
        (form.input("Your studio's name", "from").value(from).optional().hint("It appears above the gallery, and is saved for next time."))
        (form.input("Message", "message").message(MAX_MESSAGE_CHARS).optional().hint("Optional."))
        (form.select("The link works for", "days", &times, "30"))
        (form.input("Password", "password").optional().hint("Optional. Send it separately from the link."))
        (form.input("Most downloads", "downloads").kind("number").optional().hint("Optional."))
        @if let Ok(free) = page.app().web().gateway_room() {
            (form.checkbox(html! {
                "Keep it open while this computer is off"
                small { "It is stored on your gateway, which has room for " (bytes(free)) ". " (GATEWAY_SEES) }
            }, "leave", "yes", false))
        }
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
        from: Some(fields.exact("from").to_owned()),
        message: fields.text("message").map(|message| message.replace("\r\n", "\n")),
        cover: fields.text("cover").map(|name| percent_decode_str(&name).decode_utf8_lossy().into_owned()),
        leave: fields.has("leave"),
    };
    Ok(Task::shown(title, back, request, made))
}

fn made(link: &ClientLinkDoc, page: &Page) -> Markup {
    let (tone, words) = state(&link.way);
    html! {
        (answer(tone, "The link is", words, html! { (link.shoot) ": " (terms(link)) }))
        div.parts.narrow {
            (way_in(page, link.way.reach != Reach::Anywhere))
            section.card.stack {
                (way(&link.way))
                @if link.way.left.is_some() || !link.way.is_ready() { a href=(HERE) { "See its current state" } }
                (qr(&link.way.url, "The link as a QR code"))
                (to_copy(&link.way.url))
            }
        }
    }
}
