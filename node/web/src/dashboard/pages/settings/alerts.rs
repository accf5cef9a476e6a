//! Alerts: the ways in which people are told.

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::alerts::ways::{Encryption, How, Secret};
use safelight_commands::notify::{NotifyAdd, NotifyList, NotifyRemove, NotifyTest, NotifyTestDoc};
use safelight_common::Notice;

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::{Fields, wrong};
use crate::forms::Form;
use crate::notice::{details, sentence};
use crate::widgets::{Tone, answer, heading, item, list, setback};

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
    let ways = page.app().notifier().ways();
    if ways.is_empty() {
        return Some("No alerts are set up on this computer, so you will not hear when photos are at risk.");
    }
    let only_pings =
        "Only a monitoring service is set up. This computer sends no alerts that say what is wrong.";
    (!ways.iter().any(|way| way.how.carries_messages())).then_some(only_pings)
}

/// For other pages: says so while no alert is set, and leads here.
pub fn no_alerts(page: &Page) -> Markup {
    html! { @if let Some(lack) = lack(page) { p.soft { (lack) " " a href=(HERE) { "Set one up" } "." } } }
}

async fn alerts(page: Page) -> Shown {
    let ways = page.ask(NotifyList {}).await?.ways;
    let way = |kind, title, fields: &dyn Fn(&Form) -> Markup| {
        let content = |form: &Form| {
            html! {
                (form.hidden("kind", kind)) (fields(form))
                @if kind != "desktop" { (own_certificate(form, kind))}
                button.button.main { "Add this alert"}
            }
        };
        page.fold(kind, title, &|| page.form(HERE, &content))
    };
    let about = lack(&page)
        .unwrap_or("Safelight tells you when a shoot is at risk, a drive fails, or a card may be formatted.");
    let body = html! {
        (heading("Alerts", about))
        (list("Your alerts", &ways, |way| html! {
            (item(&way.name, html! { (way.to) @if let Some(reason) = &way.reason { ". Nothing arrives. " (sentence(reason)) } }))
            @if let Some(reason) = &way.reason { (details(reason, false)) }
            (page.button("Send a test", "/settings/alerts/test", &[("name", &way.name)]))
            (page.button("Remove", "/settings/alerts/remove", &[("name", &way.name)]))
        }))
        section.card {
            (way("desktop", "On this computer's screen", &|_| html! {}))
            (way("ntfy", "On your phone, with the app ntfy", &|form| html! {
                (form.input("Server", "server").value("https://ntfy.sh"))
                (form.input("Topic", "secret").hint("Make it long and hard to guess. Anybody who knows it can read your alerts."))
                (form.input("Token, if the server asks for one", "token").kind("password").optional())
            }))
            (way("mail", "By e-mail", &|form| html! {
                div.row { (form.input("To", "to").kind("email")) (form.input("From", "from").kind("email")) }
                div.row { (form.input("Mail server", "server")) (form.input("Port", "port").kind("number").value(587)) }
                div.row { (form.input("User name", "user")) (form.input("Password", "secret").kind("password")) }
            }))
            (way("ping", "Get an email if Safelight stops", &|form| html! {
                (form.input("Its address", "secret").kind("url").hint("Safelight contacts a monitoring service while all is safe. The service alerts you when that stops."))
                (form.input("Minutes between calls", "minutes").kind("number").value(60))
            }))
            (way("webhook", "To a program of your own", &|form| html! {
                (form.input("Its address", "address").kind("url")) (form.input("Key that signs the messages", "secret").kind("password"))
            }))
        }
    };
    page.show("Alerts", body)
}

fn own_certificate(form: &Form, kind: &str) -> Markup {
    let hint = "Paste the text that begins with BEGIN CERTIFICATE. This is needed only for a self-signed certificate.";
    form.fold(
        &format!("{kind}-certificate"),
        "The server is my own",
        &|| html! { (form.input("Its certificate", "certificate").rows(4).optional().hint(hint)) },
    )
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
        Some(test) => setback(
            "The test",
            "did not arrive",
            &test.reason.clone().unwrap_or_else(|| Notice::from(&test.to)),
        ),
    }
}
