//! Recovery phrase: the check that people still have it, and the kit for the drawer.

use axum::Router;
use axum::routing::{get, post};
use maud::html;
use safelight_commands::kit::{
    BUCKET_BLANKS, BUCKET_INSTRUCTIONS, Block, INSTRUCTIONS, ONLY_LOCAL, WARNING, addresses, computers,
};
use safelight_commands::phrase::phrase_of;
use safelight_commands::phrase_check::{PhraseCheck, PhraseQuestion};
use safelight_commands::status::{Shoots, snapshot};

use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Task, act};
use crate::fields::Fields;
use crate::forms::{self, input};
use crate::widgets::{heading, item, list, words};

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
            div.card { (page.form(HERE, html! {
                h2 { "Do you still have the sheet?" }
                @if places.is_empty() { (forms::phrase("")) } @else {
                    (input(&format!("Words {}", places.join(", ")), "phrase").hint("With spaces between them."))
                }
                button.button.main { "Check the words" }
            })) }
            div.card { (page.form("/settings/kit", html! {
                h2 { "One page for the drawer" } (forms::phrase("")) button.button { "Make the recovery kit" }
            })) }
        }
    };
    page.show("Recovery phrase", body)
}

/// It is no job, so that the words are remembered nowhere.
async fn kit(page: Page, fields: Fields) -> Shown {
    phrase_of(&fields.secret("phrase"), page.app())?;
    let status = snapshot(page.app(), Shoots::None).await?;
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
            @for block in BUCKET_INSTRUCTIONS.into_iter().filter(|_| !status.buckets.is_empty()).chain(INSTRUCTIONS) { @match block {
                Block::Heading(text) => h2 { (text) },
                Block::Text(text) => p { (text) },
                Block::Command(text) => p { code { (text.replace("\\\n", "")) } },
            } }
        }
    };
    page.show("Recovery kit", body)
}
