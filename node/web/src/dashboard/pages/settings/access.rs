//! People and devices: who may sign in, and from where.

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::WebDoc;
use safelight_commands::config::{ConfigDoc, ConfigGet};
use safelight_commands::people::{MIN_PASSWORD_CHARS, PeopleAdd, PeopleList, PeopleRemove};

use super::setting;
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::pages::links::way_in;
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::notice::advised;
use crate::text::qr;
use crate::widgets::{fold, heading, item, list, to_copy};

const HERE: &str = "/settings/access";

pub fn routes() -> Routes {
    let remove = act(|fields| {
        Ok(Task::new("Removing a person", HERE, PeopleRemove { name: fields.required("name")? }))
    });
    Router::new().route(HERE, get(access).merge(act(add))).route("/settings/access/remove", remove)
}

async fn access(page: Page) -> Shown {
    let (people, config) = (page.ask(PeopleList {}).await?.people, page.ask(ConfigGet { key: None }).await?);
    page.app().web().find_gateways().await;
    let web = page.app().web().addresses();
    let roles = [
        ("", "Choose one"),
        ("viewer", "Viewer: looks and downloads"),
        ("assistant", "Assistant: also adds photos"),
        ("owner", "Owner: does everything"),
    ];
    let body = html! {
        (heading("People and devices", "On other devices, everybody signs in with a name and a password."))
        @if let Some(trouble) = &web.trouble { div.card.stack.risk { (advised(trouble, page.may_decide(), false)) } }
        (list("People", &people, |person| html! {
            (item(&person.name, person.role.word()))
            @if person.name != page.visitor.name { (page.button("Remove", "/settings/access/remove", &[("name", &person.name)])) }
        }))
        section.cards {
            div.card { (page.form(HERE, &|form| html! {
                h2 { "Add a person, or change a password" }
                (form.input("Name", "name"))
                (form.input("Password", "password").kind("password").hint(&format!("{MIN_PASSWORD_CHARS} characters or more.")))
                (form.select("Role", "role", &roles, ""))
                button.button.main { "Save this person" }
            })) }
            div.card.stack { h2 { "Phones and other computers" } (devices(&page, &web)) }
        }
        (way_in(&page, false))
        section.card { (beyond(&page, &config, &web)) }
        @if !page.is_vault() { p.soft { "Was a studio stolen? " a href="/settings/lockout" { "End all links and sign-ins" } "." } }
    };
    page.show("People and devices", body)
}

fn devices(page: &Page, web: &WebDoc) -> Markup {
    let switch = |label, value| {
        page.button(label, "/settings", &[("subject", "access"), ("key", "web.listen"), ("value", value)])
    };
    let Some(address) = &web.network else {
        return html! { p.soft { "These pages open only on this computer." } (switch("Let other devices in", "0.0.0.0:3212")) };
    };
    html! {
        @if let Some(install) = web.certificate_page.as_ref().filter(|_| !web.public_certificate) {
            p.soft {
                "Scan this, and " a href=(install) { "install the certificate" } ". Until then browsers show a warning and refuse "
                "uploads in the background, and most WebDAV apps do not connect."
            }
            (qr(install, "The certificate's page as a QR code"))
            @if let Some(fingerprint) = &web.fingerprint { small { "The device has to show this fingerprint: " code { (fingerprint) } } }
        } @else {
            (qr(address, "The address as a QR code"))
        }
        div.row { (to_copy(address)) (switch("Shut other devices out", "none")) }
    }
}

fn beyond(page: &Page, config: &ConfigDoc, web: &WebDoc) -> Markup {
    let setting = |key, label| setting(page, config, "access", key, label);
    html! {
        (fold("clients", "Reach clients anywhere", html! {
            p.soft {
                "A gateway is a computer of yours with a public address that forwards clients to the studio. A \
                 cloud server that "
                "was set up with Safelight's cloud-init file appears here automatically. For any other server, \
                 open this page there."
            }
            @if let Some(address) = &web.gateway {
                p { "Links lead through " (address) "." }
                @if !page.is_vault() {
                    (page.button("Stop using the gateway", "/settings", &[("subject", "access"), ("key", "web.gateway"), ("value", "none")]))
                }
            }
        }))
        (page.fold("gateway", "Make this computer a gateway", &|| html! {
            (setting("gateway.listen", "Where it listens"))
            (setting("web.acme", "Get its certificate"))
            (setting("gateway.room", "Space for deliveries stored here"))
        }))
        (page.fold("name", "A domain or a reverse proxy", &|| html! {
            (setting("web.name", "Domain name"))
            (setting("web.acme", "Get the domain's certificate"))
            (setting("web.proxy", "Reverse proxy in front of this computer"))
        }))
    }
}

fn add(fields: &Fields) -> Asked {
    let (name, role) = (fields.required("name")?, fields.value("role")?);
    let request = PeopleAdd { name, role, password: fields.secret("password") };
    Ok(Task::new(format!("Saving {}", request.name), HERE, request))
}
