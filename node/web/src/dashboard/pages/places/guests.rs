//! Room for others: the libraries of colleagues and friends that this computer keeps a backup for.

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::guests::document::GuestDoc;
use safelight_commands::guests::{GuestAdd, GuestChange, Guests};
use safelight_commands::kit::{ONLY_LOCAL, typable_addresses};
use safelight_common::units::bytes;

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::{Fields, wrong};
use crate::forms::drive_options;
use crate::picker;
use crate::widgets::{bar, heading, item, list};

pub const HERE: &str = "/places/guests";
const CHANGE: &str = "/places/guests/change";

pub fn routes() -> Routes {
    Router::new().route(HERE, get(guests).merge(act(add))).route(CHANGE, act(change))
}

/// For the overview.
pub async fn in_short(page: &Page) -> Shown {
    let guests = if page.is_owner() { page.ask(Guests::default()).await?.guests } else { Vec::new() };
    Ok(list("Backups that you keep for others", &guests, |guest| {
        html! {
            (item(&guest.name, format!("{} of {}. {}", bytes(guest.used_bytes), bytes(guest.limit_bytes), guest.state))) a.button href=(HERE) { "Manage" }
        }
    }))
}

async fn guests(page: Page) -> Shown {
    let guests = page.ask(Guests::default()).await?.guests;
    let body = html! {
        (heading("Room for others", "Keep the backup of a colleague or friend. You cannot see their photos, and they cannot see yours."))
        div #guests .stack data-live { @for guest in &guests { (card(&page, guest)) } }
        section.card.narrow { (page.form(HERE, &|form| html! {
            h2 { "Give somebody room" }
            (form.input("Their code", "code").hint("They create an invite for a friend on their Places page."))
            div.row { (form.input("Their name", "guest")) (form.input("Your name, as they will see it", "name")) }
            (picker::folder(form.input("A folder for their backup", "folder").hint("Safelight fills it up to the limit, and changes nothing else.")))
            (drive_options(form, &Fields::default()))
            button.button.main { "Keep their backup" }
        })) }
    };
    page.show("Room for others", body)
}

fn card(page: &Page, guest: &GuestDoc) -> Markup {
    let button = |label, change| page.button(label, CHANGE, &[("guest", &guest.name), ("change", change)]);
    html! {
        section.card.stack {
            div.row { h2 { (guest.name) } small.end { (bytes(guest.used_bytes)) " of " (bytes(guest.limit_bytes)) } }
            (bar("Room used", guest.used_bytes, guest.limit_bytes))
            p { (guest.state) }
            small { "In " (guest.folder) ". If they lose their computer, tell them this address:" }
            @for (address, is_near) in typable_addresses(&guest.addresses) { p { strong translate="no" { (address) } @if is_near { " " small { (ONLY_LOCAL) } } } }
            (page.form(CHANGE, &|form| html! {
                (form.hidden("guest", &guest.name))
                div.row { (form.input("New limit, such as 2TB", "capacity")) button.button { "Change the limit" } }
            }))
            div.row {
                @if guest.is_leaving { (button("Keep it after all", "keep")) } @else { (button("Give notice", "notice")) }
                @if guest.held_bytes > 0 { (button("They meant it, so erase", "release")) }
                @if guest.may_go { (button("Remove it", "remove")) }
            }
        }
    }
}

fn add(fields: &Fields) -> Asked {
    fields.size("capacity")?.ok_or_else(|| wrong("capacity", "it is empty"))?;
    let (guest, name): (String, String) = (fields.required("guest")?, fields.required("name")?);
    let request = GuestAdd {
        guest,
        code: fields.secret("code"),
        name: format!("{name}'s computer"),
        site: name,
        volume: fields.drive("folder")?,
    };
    Ok(Task::new(format!("Making room for {}", request.guest), HERE, request))
}

fn change(fields: &Fields) -> Asked {
    let change = fields
        .size("capacity")?
        .map_or_else(|| fields.value("change"), |bytes| Ok(GuestChange::Limit(bytes)))?;
    Ok(Task::new("Your change", HERE, Guests { change: Some((fields.exact("guest").into(), change)) }))
}
