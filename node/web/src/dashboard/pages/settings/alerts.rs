//! Alerts: the ways in which people are told.

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::alerts::ways::{Encryption, How, Secret};
use safelight_commands::notify::{NotifyAdd, NotifyList, NotifyRemove, NotifyTest, NotifyTestDoc};

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::{Fields, wrong};
use crate::forms::{hidden, input};
use crate::text::sentence;
use crate::widgets::{Tone, answer, fold, heading, item, list};

const HERE: &str = "/settings/alerts";

pub fn routes() -> Routes {
    let remove = act(|fields| {
        Ok(Task::new("Removing an alert", HERE, NotifyRemove { name: fields.required("name")? }))
    });
    let test = act(|fields| {
        Ok(Task::shown("Sending a test", HERE, NotifyTest { name: fields.text("name") }, tested))
    });
    Router::new()
        .route(HERE, get(alerts).merge(act(add)))
        .route("/settings/alerts/remove", remove)
        .route("/settings/alerts/test", test)
}

/// What pages say while this computer has no way to send a message.
pub fn lack(page: &Page) -> Option<&'static str> {
    let ways = page.app().notifier.ways();
    if ways.is_empty() {
        return Some("No alerts are set on this computer, so it tells nobody when photos are at risk.");
    }
    let only_pings =
        "Only a service that notices silence is set. This computer sends no alerts that say what is wrong.";
    (!ways.iter().any(|way| way.how.carries_messages())).then_some(only_pings)
}

/// For other pages: says so while no alert is set, and leads here.
pub fn no_alerts(page: &Page) -> Markup {
    html! { @if let Some(lack) = lack(page) { p.soft { (lack) " " a href=(HERE) { "Set one up" } "." } } }
}

async fn alerts(page: Page) -> Shown {
    let ways = page.ask(NotifyList {}).await?.ways;
    let way = |kind, title, fields: Markup| {
        let form = html! { (hidden("kind", kind)) (fields) @if kind != "desktop" { (own_certificate(kind)) } button.button.main { "Add this alert" } };
        fold(kind, title, page.form(HERE, form))
    };
    let about = lack(&page)
        .unwrap_or("Safelight tells you when a shoot is at risk, a drive fails, or a card may be formatted.");
    let body = html! {
        (heading("Alerts", about))
        (list("Your alerts", &ways, |way| html! {
            (item(&way.name, html! { (way.to) @if let Some(reason) = &way.reason { ". Nothing arrives. " (sentence(reason)) } }))
            (page.button("Send a test", "/settings/alerts/test", &[("name", &way.name)]))
            (page.button("Remove", "/settings/alerts/remove", &[("name", &way.name)]))
        }))
        section.card {
            (way("desktop", "On this computer's screen", html! {}))
            (way("ntfy", "On your phone, with the app ntfy", html! {
                (input("Server", "server").value("https://ntfy.sh"))
                (input("Topic", "secret").hint("Long and hard to guess: whoever knows it can read along."))
                (input("Token, if the server asks for one", "token").kind("password").optional())
            }))
            (way("mail", "By e-mail", html! {
                div.row { (input("To", "to").kind("email")) (input("From", "from").kind("email")) }
                div.row { (input("Mail server", "server")) (input("Port", "port").kind("number").value(587)) }
                div.row { (input("User name", "user")) (input("Password", "secret").kind("password")) }
            }))
            (way("ping", "By a service that notices silence", html! {
                (input("Its address", "secret").kind("url").hint("It is called while all is safe, and raises the alarm when that stops."))
                (input("Minutes between calls", "minutes").kind("number").value(60))
            }))
            (way("webhook", "To a program of your own", html! {
                (input("Its address", "address").kind("url")) (input("Key that signs the messages", "secret").kind("password"))
            }))
        }
    };
    page.show("Alerts", body)
}

fn own_certificate(kind: &str) -> Markup {
    let field = html! {
        label.field {
            "Its certificate"
            textarea name="certificate" rows="4" spellcheck="false" {}
            small { "Paste the text that begins with BEGIN CERTIFICATE. Only a server that signed it itself needs this." }
        }
    };
    fold(&format!("{kind}-certificate"), "The server is my own", field)
}

fn add(fields: &Fields) -> Asked {
    let (secret, certificate) = (Secret::new(fields.exact("secret").trim()), fields.text("certificate"));
    let how = match fields.exact("kind") {
        "desktop" => How::Desktop,
        "ntfy" => {
            let token = fields.has("token").then(|| Secret::new(fields.exact("token").trim()));
            How::Ntfy { server: fields.required("server")?, topic: secret, token, certificate }
        }
        "mail" => How::Mail {
            to: fields.required("to")?,
            from: fields.required("from")?,
            server: fields.required("server")?,
            port: fields.required("port")?,
            encryption: Encryption::on_port(fields.required("port")?),
            user: fields.required("user")?,
            password: secret,
            certificate,
        },
        "ping" => {
            let every_seconds = u64::from(fields.required::<u32>("minutes")?) * 60;
            How::Ping { url: secret, every_seconds, certificate }
        }
        "webhook" => How::Webhook { url: fields.required("address")?, key: secret, certificate },
        _ => return Err(wrong("kind", "there is no such alert")),
    };
    Ok(Task::new("Adding an alert", HERE, NotifyAdd { name: None, how }))
}

fn tested(done: &NotifyTestDoc, _: &Page) -> Markup {
    match done.tests.iter().find(|test| !test.arrived) {
        None => answer(Tone::Safe, "The test was", "sent", "Check that it has reached you."),
        Some(test) => {
            let why = sentence(test.reason.as_deref().unwrap_or(&test.to));
            answer(Tone::Risk, "The test", "did not arrive", why)
        }
    }
}
