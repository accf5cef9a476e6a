//! A job: how far it is, and then what came of it.

use axum::Router;
use axum::extract::Path;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use maud::{Markup, html};
use safelight_common::Exit;

use super::card;
use crate::dashboard::Routes;
use crate::dashboard::jobs::Begun;
use crate::dashboard::page::Page;
use crate::dashboard::task::View;
use crate::frame::{Refusal, failed};
use crate::job::JobDoc;
use crate::notice::paragraph;
use crate::widgets::{Tone, answer, heading, how_far, list, reloading};

pub fn routes() -> Routes {
    Router::new().route("/jobs/{id}", get(job).post(stop))
}

async fn job(page: Page, Path(id): Path<String>) -> Result<Response, Refusal> {
    let begun = page.job(&id)?;
    let now = begun.job.now();
    // A job that failed before it moved any data has most likely been given a wrong value.
    if let Some(failure) =
        now.failure().filter(|_| now.progress.as_ref().is_none_or(|progress| progress.bytes_done == 0))
        && begun.by.name == page.visitor.name
        && let Some(sent) = begun.form.lock().take()
    {
        return Ok(page.dashboard.retries.lead_back(sent, failure).into_response());
    }
    let story = match (&begun.view, &now.done, now.failure()) {
        (View::Card(card), ..) => card::story(&page, &begun, card, &now).await?,
        (.., Some(failure)) => failed(&failure, page.may_decide()),
        (_, None, _) => under_way(&page, &begun, &now),
        (View::Document(show), Some(done), _) => show(&done.document, &page).unwrap_or_default(),
        (View::Back, Some(done), _) if done.exit == Exit::Done => {
            return Ok(Redirect::to(&begun.way_back()).into_response());
        }
        (View::Back, ..) => {
            let about = html! { "The " a href="/" { "overview" } " has the details." };
            answer(Tone::Risk, "Done, but something", "needs you", about)
        }
    };
    // A card's lights go on changing after its job has ended.
    let (runs, is_card) = (!now.has_ended(), matches!(begun.view, View::Card(_)));
    let notices: Vec<_> = now
        .notices
        .iter()
        .filter(|notice| !(is_card && card::is_superseded(notice, !runs)))
        .cloned()
        .collect();
    let body = html! {
        div #job .parts data-live[runs || is_card]
            data-events=[runs.then(|| format!("/api/v1{}/events", begun.url()))] {
            (story)
            (list("Notes", &notices, |notice| html! { div.soft { (paragraph(notice)) } }))
            @if runs { (page.button("Stop", &begun.url(), &[])) } @else { a.button href=(begun.back) { "Close" } }
        }
    };
    let head = html! { @if runs { (reloading(3)) } @else if is_card { (reloading(60)) } };
    Ok(page.show_with(&begun.title, head, body)?.into_response())
}

fn under_way(page: &Page, begun: &Begun, now: &JobDoc) -> Markup {
    let about = html! {
        "This continues if you leave the page."
        @if !page.is_vault() { " Meanwhile you can " a href="/shoots" { "look through your shoots" } "." }
    };
    html! { (heading(&begun.title, about)) section.card.stack { (how_far(now)) } }
}

async fn stop(page: Page, Path(id): Path<String>) -> Result<Redirect, Refusal> {
    let begun = page.job(&id)?;
    // Being stopped is no error of its form.
    begun.form.lock().take();
    begun.job.stop();
    Ok(Redirect::to(&begun.url()))
}

/// The jobs that run now, each leading to its page.
pub fn running(page: &Page) -> Markup {
    html! {
        @for begun in page.jobs().iter().filter(|begun| begun.job.exit().is_none()) {
            a.card.stack href=(begun.url()) { h2 { (begun.title) } (how_far(&begun.job.now())) }
        }
    }
}
