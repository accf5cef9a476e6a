//! After a theft: ends the links and sign-ins of all studios.

use axum::Router;
use axum::routing::get;
use maud::html;
use safelight_commands::accounts::Role;
use safelight_commands::lockout::{Lockout, LockoutDoc};
use safelight_common::units::counted;
use safelight_engine::rights::studio_only;

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::forms::Form;
use crate::notice::paragraph;
use crate::widgets::{heading, list};

const HERE: &str = "/settings/lockout";
const BACK: &str = "/settings/access";

pub fn routes() -> Routes {
    Router::new().route(HERE, get(ask).merge(act(lock_out)))
}

async fn ask(page: Page) -> Shown {
    page.visitor.must_be(Role::Owner)?;
    studio_only(page.app().engine(), "end links and sessions")?;
    let title = "End all links and sign-ins?";
    let confirm = |_: &Form| {
        html! {
            p { "Every studio knows all of your client links and sign-ins, so a thief who takes one knows them too." }
            p {
                "This ends them on every studio. Clients need new links, everybody signs in again, and phones need a new "
                "certificate. Afterwards, change the passwords of people and alerts."
            }
            p { "Report the computer stolen in " a href="/places" { "Places" } " first, or it can learn the new links too." }
            div.row { button.button.risk { "End them all" } a.button href=(BACK) { "Cancel" } }
        }
    };
    let about = "This cannot be undone. Your photos are not affected.";
    page.show(title, html! { (heading(title, about)) section.card.narrow { (page.form(HERE, &confirm)) } })
}

fn lock_out(_: &Fields) -> Asked {
    let request = Lockout { keep_local_sessions: true };
    Ok(Task::shown("Ending links and sign-ins", BACK, request, |done: &LockoutDoc, _| {
        html! {
            (heading("Links and sign-ins have ended here", html! {
                "Ended " (counted(done.links, "client link", "client links")) " and signed out "
                (counted(done.sessions, "browser", "browsers")) ". Your photos are not affected."
            }))
            (list("Left for you", &done.to_do, |advice| paragraph(advice)))
        }
    }))
}
