//! Recovery phrase: the check that people still have it, and the kit for the drawer.

use axum::Router;
use axum::routing::{get, post};
use maud::html;
use safelight_commands::kit::{
    BUCKET_BLANKS, BUCKET_INSTRUCTIONS, Block, INSTRUCTIONS, KitMade, ONLY_LOCAL, WARNING, WHAT_MUST_SURVIVE,
    addresses, computers,
};
use safelight_commands::phrase::phrase_of;
use safelight_commands::phrase_check::{PhraseCheck, PhraseQuestion};
use safelight_commands::status::{Shoots, snapshot};

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Task, act};
use crate::fields::Fields;
use crate::widgets::{fold, heading, item, list, words};

const HERE: &str = "/settings/phrase";

pub fn routes() -> Routes {
    let check = act(|fields| {
        Ok(Task::new("Checking your words", HERE, PhraseCheck { words: fields.secret("phrase") }))
    });
    Router::new().route(HERE, get(phrase).merge(check)).route("/settings/kit", post(kit))
}

async fn phrase(page: Page) -> Shown {
    let places: Vec<String> = page.ask(PhraseQuestion {}).await?.places.iter().map(u64::to_string).collect();
    let body = html! {
        (heading("Recovery phrase", "Your 24 words unlock your photos after a loss. Safelight does not keep them, and nothing can replace them."))
        section.cards {
            div.card { (page.form(HERE, &|form| html! {
                h2 { "Do you still have the sheet?" }
                @if places.is_empty() { (form.phrase("")) } @else {
                    (form.input(&format!("Words {}", places.join(", ")), "phrase").hint("With spaces between them."))
                }
                button.button.main { "Check the words" }
            })) }
            div #kit .card { (page.form("/settings/kit", &|form| html! {
                h2 { "A page to print and keep" } (form.phrase("")) button.button { "Make the recovery kit" }
            })) }
        }
    };
    page.show("Recovery phrase", body)
}

/// It is no job, so that the words are remembered nowhere.
async fn kit(page: Page, fields: Fields) -> Shown {
    phrase_of(&fields.secret("phrase"), page.app().engine())?;
    let status = snapshot(page.app(), Shoots::None).await?;
    page.ask(KitMade {}).await?;
    let body = html! {
        (heading("Safelight recovery kit", WARNING))
        section.card.stack { (words(&fields.secret("phrase"))) }
        (list("Your computers", &computers(&status), |node| item(format!("{} at {}", node.name, node.site), html! {
            @for (address, is_near) in addresses(node) {
                (address) @if is_near { " " (ONLY_LOCAL) } br;
            }
        })))
        (list("Your buckets", &status.buckets, |bucket| item(&bucket.address, html! {
            (bucket.about_alone()) @for blank in BUCKET_BLANKS { br; br; (blank) }
        })))
        section.stack {
            h2 { "If the studio is gone" }
            p { "Install Safelight on a new computer, open it and start a recovery. Enter your 24 words and one of the addresses." }
            p { (WHAT_MUST_SURVIVE) }
            @if !status.buckets.is_empty() {
                p { "You can also recover from a bucket, with its address and keys. Write down keys with read access, or how you sign in at the provider. After a theft, first delete the old keys there." }
            }
            h2 { "If no computer runs any more, but drives are left" }
            p { "Plug them into a computer with a new installation of Safelight. Its first page offers to rescue the photos." }
        }
        (fold("commands", "Details", html! {
            @for block in BUCKET_INSTRUCTIONS.into_iter().filter(|_| !status.buckets.is_empty()).chain(INSTRUCTIONS) { @match block {
                Block::Heading(text) => h2 { (text) },
                Block::Text(text) => p { (text) },
                Block::Command(text) => p { code { (text.replace("\\\n", "")) } },
            } }
        }))
    };
    page.show("Recovery kit", body)
}
