//! `watch`: folders whose new files are taken in by themselves. The work is done in `safelight_library::workers`.

use safelight_library::folders::alarm::Alarm;
use std::path::Path;
use std::sync::Arc;

use safelight_common::{Explain, Failure, Notice, Outcome, RawPath, Reporter, Step, blocking, notice};
use safelight_engine::rights::studio_only;
use safelight_engine::settings::working_folder;
use safelight_library::Library;
use safelight_library::backlog::BacklogDoc;
use safelight_library::tally::FileTally;
use safelight_library::watches::{
    CardWatch, MAX_WATCHED, WatchSettings, WatchState, WatchTarget, WatchedFolder,
};
use safelight_library::working::WorkingError;
use safelight_store::db::backlog::Inlet;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::unreadable;

/// Watches a folder, or has its files go to another shoot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchAdd {
    /// The folder, and what becomes of its files.
    #[serde(flatten)]
    pub folder: WatchedFolder,
}

impl Action for WatchAdd {
    type Document = WatchDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<WatchDoc>, Failure> {
        studio_only(&app.engine, "watch folders: it cannot see what it has taken in")?;
        let folder = self.folder.path.as_path().to_owned();
        let path = folder.display().to_string();
        if !blocking(move || folder.is_dir()).await {
            return Err(WatchError::NoFolder { path }.into());
        }
        if self.folder.name_template.is_some() && working_folder(&app.engine.store).is_none() {
            return Err(WorkingError::NoWorkingFolder.into());
        }
        self.folder.name_template.iter().for_each(|template| reporter.notice(template.explained()));
        change(&app.library, |WatchSettings { folders, .. }| {
            folders.retain(|folder| folder.path != self.folder.path);
            folders.push(self.folder);
            if folders.len() > MAX_WATCHED {
                return Err(WatchError::TooMany { most: MAX_WATCHED }.into());
            }
            Ok(())
        })
        .await
    }
}

/// Has memory cards taken in when they are plugged in, or not any more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchCards {
    /// Null ends it.
    pub cards: Option<CardWatch>,
}

impl Action for WatchCards {
    type Document = WatchDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<WatchDoc>, Failure> {
        studio_only(&app.engine, "watch for cards: it cannot see what it has taken in")?;
        change(&app.library, |watching| {
            watching.cards = self.cards;
            Ok(())
        })
        .await
    }
}

/// Says that the changes which raised an alarm were meant, so that they are taken in.
///
/// Without a folder, and while `status` has something `unreadable`, it accepts the loss of that instead.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchAccept {
    /// The folder; null for all.
    #[serde(default)]
    pub folder: Option<String>,
    /// Accepts only what is unreadable, and no alarm even if there is nothing.
    #[serde(default)]
    pub unreadable: bool,
}

/// `watch accept`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct AcceptedDoc {
    /// The folders whose changes are taken in again.
    pub folders: Vec<String>,
    /// What could not be read, and counts no more.
    #[serde(default)]
    pub unreadable: Vec<Notice>,
}

impl Action for WatchAccept {
    type Document = AcceptedDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<AcceptedDoc>, Failure> {
        let unreadable = unreadable::all(app);
        // Never both at once: who goes on without a setting has not said that damaged photos were meant.
        if self.unreadable || (self.folder.is_none() && !unreadable.is_empty()) {
            unreadable::accept(app).await?;
            return Ok(Outcome::done(AcceptedDoc { folders: Vec::new(), unreadable }));
        }
        let all = Alarm::all(&app.engine.store).into_iter().map(|alarm| alarm.folder);
        let folders: Vec<String> = all
            .filter(|path| self.folder.as_ref().is_none_or(|meant| Path::new(path) == Path::new(meant)))
            .collect();
        let accepted = folders.clone();
        Alarm::change(&app.engine, move |all| {
            all.iter_mut().for_each(|alarm| alarm.is_accepted |= accepted.contains(&alarm.folder))
        })
        .await?;
        Ok(Outcome::done(AcceptedDoc { folders, unreadable: Vec::new() }))
    }
}

/// Lists the watched folders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchList {}

impl Action for WatchList {
    type Document = WatchDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<WatchDoc>, Failure> {
        Ok(Outcome::done(list(&app.library)))
    }
}

/// Watches a folder no more. What was taken in stays.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchRemove {
    /// The folder.
    pub path: RawPath,
}

impl Action for WatchRemove {
    type Document = WatchDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<WatchDoc>, Failure> {
        let path = self.path.as_path().display().to_string();
        let left = change(&app.library, |WatchSettings { folders, .. }| {
            let at = folders.iter().position(|folder| folder.path == self.path);
            folders.remove(at.ok_or(WatchError::NotWatched { path: path.clone() })?);
            Ok(())
        })
        .await?;
        let store = Arc::clone(&app.engine.store);
        let removed = Inlet::Watched(path);
        app.library.backlog.close(|inlet| *inlet == removed).await;
        blocking(move || store.forget_watched_files(self.path.as_path())).await?;
        Ok(left)
    }
}

/// Stops counting files that `status` names as not backed up. They are still taken in should that become possible.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchLeaveOut {
    /// Paths as `status` names them, or folders that they lie in; none for all.
    #[serde(default)]
    pub paths: Vec<String>,
}

/// `watch leave-out`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LeftOutDoc {
    /// Files that were left out now.
    pub files: u64,
    /// What remains.
    pub not_backed_up: BacklogDoc,
}

impl Action for WatchLeaveOut {
    type Document = LeftOutDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<LeftOutDoc>, Failure> {
        let is_chosen =
            |path: &Path| self.paths.is_empty() || self.paths.iter().any(|named| path.starts_with(named));
        match app.library.backlog.leave_out(is_chosen).await? {
            0 if !self.paths.is_empty() => {
                Err(WatchError::NothingToLeaveOut { paths: self.paths.join(", ") }.into())
            }
            files => {
                Ok(Outcome::done(LeftOutDoc { files, not_backed_up: app.library.backlog.document(None) }))
            }
        }
    }
}

async fn change(
    library: &Library,
    change: impl FnOnce(&mut WatchSettings) -> Result<(), Failure>,
) -> Result<Outcome<WatchDoc>, Failure> {
    WatchSettings::change(&library.watches, &library.engine.store, change).await?;
    Ok(Outcome::done(list(library)))
}

fn list(library: &Library) -> WatchDoc {
    let document = |folder: WatchedFolder| {
        let target = WatchTarget::Folder(folder.path.as_path().to_owned());
        let course = WatchState::of_folder(&library.watches, &library.backlog, &target);
        WatchedDoc { folder, files: course.taken, problem: course.problem, tally: course.tally }
    };
    let WatchSettings { folders, cards } = WatchSettings::of(&library.engine.store);
    WatchDoc { folders: folders.into_iter().map(document).collect(), cards }
}

/// `watch`: all watched folders, as they are now.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct WatchDoc {
    /// The folders.
    pub folders: Vec<WatchedDoc>,
    /// Null unless memory cards are taken in when they are plugged in.
    pub cards: Option<CardWatch>,
}

/// One watched folder.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct WatchedDoc {
    /// The folder, and what becomes of its files.
    #[serde(flatten)]
    pub folder: WatchedFolder,
    /// Files taken in since this node started.
    pub files: u64,
    /// What keeps files from being taken in; null when nothing does.
    pub problem: Option<Notice>,
    /// Its files, as of the last look.
    #[serde(default)]
    pub tally: FileTally,
}

/// Why a folder is not watched.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum WatchError {
    #[error("there is no folder {path} on this computer")]
    NoFolder { path: String },
    #[error("{path} is not watched")]
    NotWatched { path: String },
    #[error("one computer watches at most {most} folders")]
    TooMany { most: usize },
    #[error("nothing at {paths} is waiting to be backed up, so nothing was left out")]
    NothingToLeaveOut { paths: String },
}

impl Explain for WatchError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoFolder { .. } => "make it first, or mount its drive".into(),
            Self::NotWatched { .. } => notice!("`{}` lists the folders", Step::Watches),
            Self::NothingToLeaveOut { .. } => notice!("`{}` names what is not backed up", Step::Status),
            Self::TooMany { .. } => "watch a folder that the others lie in".into(),
        })
    }
}
