//! Add a place: an invite with its QR code, and the news that it was used.

use axum::Router;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::invite::document::InviteDoc;
use safelight_commands::invite::{InviteAnswer, MakeInvite, Newcomers};
use safelight_commands::nodes::call::NodeCall;
use safelight_commands::overview::newcomers::NewcomerDoc;
use safelight_commands::serving::facts;
use safelight_proto::limit::INVITE_MILLIS;
use safelight_proto::vocabulary::Role;

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;
use crate::text::qr;
use crate::widgets::{Tone, answer, heading, to_copy};

pub fn routes() -> Routes {
    Router::new()
        .route("/places/add", get(add).merge(act(make)))
        .route("/places/answer", act(let_in))
        .route("/places/call", act(call))
}

fn call(fields: &Fields) -> Asked {
    Ok(Task::new("Calling a computer", "/places", NodeCall { at: fields.required("address")? }))
}

async fn add(mut page: Page) -> Shown {
    let waiting = page.ask(Newcomers {}).await?.newcomers;
    // The invite takes the place of the line that says "done".
    let made = std::mem::take(&mut page.query);
    let made = page.job(made.exact("done")).ok().and_then(|begun| begun.job.now().done);
    let made = made.as_ref().and_then(|done| done.document.get::<InviteDoc>());
    let story = match (waiting.first(), &made) {
        (Some(newcomer), _) => question(&page, newcomer),
        (None, None) => choice(&page),
        (None, Some(invite)) => match facts::joined_with(page.app().engine(), &invite.code).await? {
            None => steps(&page, invite),
            Some(place) => html! {
                (answer(Tone::Safe, &place, "has joined", "Photos are copied there automatically while both computers are on."))
                a.button.main href="/" { "See the overview" }
            },
        },
    };
    page.show("Add a place", html! { div #invite .parts data-live[made.is_some()] { (story) } })
}

fn choice(page: &Page) -> Markup {
    html! {
        (heading("Add a place", "An off-site place protects your photos from fire and theft."))
        section.cards {
            div.card { (page.form("/places/add", &|_| html! {
                h2 { "A friend's computer, a NAS or a server" }
                p.soft { "It stores encrypted data and cannot see your photos. Use this for friends and cloud servers." }
                button.button.main { "Invite a friend" }
            })) }
            (super::bucket::offer())
            div.card { (page.form("/places/add", &|form| html! {
                h2 { "Another studio" }
                p.soft { "It can see and restore every photo. Use this only for your own computers." }
                (form.phrase(""))
                button.button { "Invite a studio" }
            })) }
        }
    }
}

fn make(fields: &Fields) -> Asked {
    let phrase = fields.has("phrase").then(|| fields.secret("phrase"));
    let (role, attended) = if phrase.is_some() { (Role::Studio, true) } else { (Role::Vault, false) };
    let expires_seconds = INVITE_MILLIS / 1000;
    let request = MakeInvite { role, expires_seconds, phrase, attended, watched: false, expect: None };
    Ok(Task::new("Making an invite", "/places/add", request))
}

fn steps(page: &Page, invite: &InviteDoc) -> Markup {
    let code = invite.short_code.as_ref().map_or_else(|| invite.code.clone(), |code| code.to_uppercase());
    html! {
        (answer(Tone::Busy, "Waiting for", "the other computer", "Open Safelight there, and join your library with this code. If they have their own library, they enter the code on their Places page."))
        section.card.stack.narrow {
            (qr(&code, "The invite as a QR code"))
            (to_copy(&code))
            small { "The code adds one computer, and works for 24 hours. Keep this computer on until it has joined." }
            @if invite.only_near {
                (page.fold("call", "If the other computer is outside this home or office", &|| page.form("/places/call", &|form| html! {
                    p.soft { "Your router blocks incoming connections, so your friend cannot reach this computer. If the other computer has a public address, you can connect to it while it is joining." }
                    (form.input("Its address", "address"))
                    button.button { "Call it" }
                })))
            }
        }
    }
}

/// The short code is not shown: it has to come from the other screen.
fn question(page: &Page, newcomer: &NewcomerDoc) -> Markup {
    let who = [("invite", newcomer.invite.as_str()), ("newcomer", &newcomer.node)];
    html! {
        (heading(format!("{} asks to become a studio", newcomer.name), format!("It says that it is at {}. It will see every photo.", newcomer.site)))
        section.card.stack.narrow {
            (page.form("/places/answer", &|form| html! { (form.input("The six digits on its screen", "digits")) button.button.main { "Let it in" } }))
            (page.button("Refuse it", "/places/answer", &who))
        }
    }
}

fn let_in(fields: &Fields) -> Asked {
    let (invite, newcomer, same) =
        (fields.exact("invite").into(), fields.exact("newcomer").into(), fields.has("digits"));
    let title = if same { "Approving a studio" } else { "Refusing a studio" };
    let request = InviteAnswer { invite, newcomer, same, short_code: fields.text("digits") };
    Ok(Task::new(title, "/places", request))
}
