//! What a form asks for: a command, and how its outcome is shown.

use std::collections::{BTreeSet, HashSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::response::Redirect;
use axum::routing::{MethodRouter, post};
use maud::Markup;
use safelight_commands::{Action, Command};
use safelight_common::{DEFAULT_TIMEOUT, Document, Exit, blocking};
use safelight_library::ingest::Ingest;
use safelight_library::ingest::survey::{Found, sources};
use safelight_platform::device::removable;

use super::Dashboard;
use super::page::Page;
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

/// An ingest, and the very cards that it reads. All cards of one camera are mounted under the same name.
pub struct Card {
    pub request: Ingest,
    /// Whole cards are read, not folders.
    pub is_whole: bool,
    marks: BTreeSet<String>,
    /// What whole cards held before the ingest began.
    files: HashSet<u64>,
}

impl Card {
    pub async fn of(request: Ingest) -> Self {
        let mounted = mounts_of(&request).await;
        let is_whole =
            request.paths.iter().all(|path| mounted.iter().any(|(mount, _)| mount == path.as_path()));
        let files = if is_whole { files_of(&request).await } else { HashSet::new() };
        Self { request, is_whole, marks: mounted.into_iter().map(|(_, mark)| mark).collect(), files }
    }

    /// Whether a card was put in since, where this one was.
    pub async fn was_swapped(&self) -> bool {
        mounts_of(&self.request).await.iter().any(|(_, mark)| !self.marks.contains(mark))
    }

    /// Counts the files that were written to whole cards since the ingest began.
    pub async fn new_files(&self) -> u64 {
        if !self.is_whole {
            return 0;
        }
        files_of(&self.request).await.difference(&self.files).count() as u64
    }
}

/// The removable drives that `request` reads from, each with its mark.
async fn mounts_of(request: &Ingest) -> Vec<(PathBuf, String)> {
    let is_read = |mount: &PathBuf| request.paths.iter().any(|path| path.as_path().starts_with(mount));
    blocking(removable).await.into_iter().filter(|(mount, _)| is_read(mount)).collect()
}

/// A digest of the path and size of each file that `request` would import now.
async fn files_of(request: &Ingest) -> HashSet<u64> {
    let paths = Vec::from_iter(request.paths.iter().map(|path| path.as_path().to_owned()));
    let hasher = BuildHasherDefault::<DefaultHasher>::default();
    let digest = move |(_, found)| match found {
        Found::File(file) => Some(hasher.hash_one((file.path, file.len))),
        _ => None,
    };
    blocking(move || sources(&paths).filter_map(digest).collect()).await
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
