//! What a form asks for: a command, and how its outcome is shown.

use std::sync::Arc;
use std::time::Duration;

use axum::response::Redirect;
use axum::routing::{MethodRouter, post};
use maud::Markup;
use safelight_commands::{Action, Command};
use safelight_common::{DEFAULT_TIMEOUT, Document, Exit};

use super::Dashboard;
use super::page::Page;
use super::reader::Card;
use crate::fields::Fields;
use crate::frame::Refusal;

/// What ends within this time is shown without its progress.
const QUICK: Duration = Duration::from_secs(1);

pub struct Task {
    /// What is being done: "Restoring Smith wedding".
    pub title: String,
    /// The page that it belongs to.
    pub back: String,
    pub command: Command,
    pub view: View,
}

type Show = dyn Fn(&Document, &Page) -> Option<Markup> + Send + Sync;

/// What people see when it is done.
pub enum View {
    /// The page that they came from, which shows what has changed.
    Back,
    /// A page about its document.
    Document(Box<Show>),
    /// The two lights of a card.
    Card(Box<Card>),
}

impl Task {
    pub fn new(title: impl Into<String>, back: &str, command: impl Into<Command>) -> Self {
        Self { title: title.into(), back: back.into(), command: command.into(), view: View::Back }
    }

    pub fn shown<A: Action + Into<Command>>(
        title: impl Into<String>,
        back: &str,
        command: A,
        show: impl Fn(&A::Document, &Page) -> Markup + Send + Sync + 'static,
    ) -> Self {
        let view = View::Document(Box::new(move |document, page| Some(show(document.get()?, page))));
        Self { view, ..Self::new(title, back, command) }
    }

    /// Begins it, and leads to the page that tells how it goes.
    pub async fn begin(self, page: &Page) -> Result<Redirect, Refusal> {
        self.begin_and_wait(page, QUICK).await
    }

    /// The same, but shows the progress only if it takes longer than `wait`.
    pub async fn begin_and_wait(self, page: &Page, wait: Duration) -> Result<Redirect, Refusal> {
        let begun = page.dashboard.jobs.start(page, self, DEFAULT_TIMEOUT).await?;
        let is_done = begun.job.exit_within(wait).await == Some(Exit::Done);
        let goes_back = is_done && matches!(begun.view, View::Back);
        Ok(Redirect::to(&if goes_back { begun.way_back() } else { begun.url() }))
    }
}

pub type Asked = Result<Task, Refusal>;

/// The route of a form.
pub fn act(read: fn(&Fields) -> Asked) -> MethodRouter<Arc<Dashboard>> {
    post(move |page: Page, fields: Fields| async move { read(&fields)?.begin(&page).await })
}
