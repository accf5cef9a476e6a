//! `watch`: folders whose new files are taken in by themselves. The work is done in `safelight_library::workers`.

use safelight_folders::tree::files;
use safelight_library::checkout::folder::Folder;
use safelight_library::folders::alarm::Alarm;
use safelight_library::folders::refill::{forget, tell_of_held_damage};
use safelight_library::listing::as_of::AsOf;
use safelight_proto::journal::{FileItem, Item, Presence};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use safelight_common::{Explain, Failure, Notice, Outcome, RawPath, Reporter, Step, blocking, notice};
use safelight_engine::rights::studio_only;
use safelight_engine::settings::working_folder;
use safelight_library::Library;
use safelight_library::backlog::BacklogDoc;
use safelight_library::checkout::error::WorkingError;
use safelight_library::tally::FileTally;
use safelight_library::watches::{CardWatch, MAX_WATCHED, WatchSettings, WatchedFolder};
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
        studio_only(&app.engine, "watch folders, because it cannot read photos")?;
        let folder = self.folder.path.as_path().to_owned();
        let path = folder.display().to_string();
        if !blocking(move || folder.is_dir()).await {
            return Err(WatchError::NoFolder { path }.into());
        }
        if self.folder.name_template.is_some() && working_folder(&app.engine.store).is_none() {
            return Err(WorkingError::NoWorkingFolder.into());
        }
        self.folder.name_template.iter().for_each(|template| reporter.notice(template.explained()));
        let before =
            WatchSettings::of(&app.engine.store).folders.into_iter().find(|one| one.path == self.folder.path);
        let shoot = Some(self.folder.shoot.clone()).filter(|shoot| {
            !self.folder.shoot_per_folder && before.is_none_or(|before| before.shoot != *shoot)
        });
        let added = Folder::at(&app.library, self.folder.path.as_path());
        added.with(move |folder| prepare(folder, shoot)).await?;
        let outcome = change(&app.library, |WatchSettings { folders, .. }| {
            folders.retain(|folder| folder.path != self.folder.path);
            folders.push(self.folder);
            if folders.len() > MAX_WATCHED {
                return Err(WatchError::TooMany { most: MAX_WATCHED }.into());
            }
            Ok(())
        })
        .await?;
        added.expect_scan();
        Ok(outcome)
    }
}

/// What lies at the path is the folder from now on. Files that went to another shoot than its one `shoot` are taken in again. Blocks.
fn prepare(folder: &Folder, shoot: Option<String>) -> Result<(), Failure> {
    // Its watcher tells if it cannot be read.
    let _ = folder.mount(true);
    let Some(shoot) = shoot.filter(|_| !folder.is_working()) else { return Ok(()) };
    let _alone = folder.lock();
    let others = folder.recorded(|_, item| {
        item.file().is_some_and(|file| file.presence == Presence::There && file.shoot != shoot)
    })?;
    let unlabelled =
        |file: &FileItem| Item::File(FileItem { shoot: String::new(), changed_ns: None, ..file.clone() });
    folder.record(&files(&others).map(|(path, file)| (path.clone(), Some(unlabelled(file)))).collect())
}

/// The working folder or a watched one, by its path or its last name. A path means what lies there now.
pub(crate) fn folder_named(library: &Arc<Library>, typed: &str) -> Result<Folder, Failure> {
    let (here, others): (Vec<_>, Vec<_>) =
        Folder::all(library).into_iter().partition(|folder| folder.now_at().ends_with(typed));
    let named = if here.is_empty() {
        others.into_iter().filter(|folder| folder.path.ends_with(typed)).collect()
    } else {
        here
    };
    match &named[..] {
        [folder] => Ok(folder.clone()),
        [] => Err(WatchError::NotWatched { path: typed.to_owned() }.into()),
        _ => Err(Failure::usage(format!("several folders are called {typed}; give the whole path"))
            .next(Step::Watches)),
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
        studio_only(&app.engine, "watch for cards, because it cannot read photos")?;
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

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<AcceptedDoc>, Failure> {
        let unreadable = unreadable::all(app);
        // Never both at once: who goes on without a setting has not said that damaged photos were meant.
        if self.unreadable || (self.folder.is_none() && !unreadable.is_empty()) {
            unreadable::accept(app).await?;
            return Ok(Outcome::done(AcceptedDoc { folders: Vec::new(), unreadable }));
        }
        let all = Alarm::all(&app.engine.store).into_iter().map(|alarm| alarm.folder);
        let rotten = Folder::all(&app.library)
            .into_iter()
            .filter(|folder| self.folder.is_some() && folder.holds_damage());
        let all = BTreeSet::from_iter(all.chain(rotten.map(|folder| folder.path.display().to_string())));
        let folders: Vec<String> = all
            .into_iter()
            .filter(|path| self.folder.as_ref().is_none_or(|meant| Path::new(path) == Path::new(meant)))
            .collect();
        for path in &folders {
            forget(&Folder::at(&app.library, Path::new(path)), true).await?;
        }
        let others = Folder::all(&app.library)
            .into_iter()
            .filter(|one| !folders.contains(&one.path.display().to_string()));
        others.for_each(|folder| tell_of_held_damage(&folder, reporter));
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

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<WatchDoc>, Failure> {
        let typed = self.path.as_path();
        let meant = folder_named(&app.library, &typed.to_string_lossy())
            .map_or(typed.to_owned(), |folder| folder.path);
        let path = meant.display().to_string();
        let unstored = Folder::at(&app.library, &meant).last_work().await?;
        let left = change(&app.library, |WatchSettings { folders, .. }| {
            let at = folders.iter().position(|folder| folder.path.as_path() == meant);
            folders.remove(at.ok_or(WatchError::NotWatched { path: path.clone() })?);
            Ok(())
        })
        .await?;

        if let Some(unstored) = unstored {
            app.library.backlog.report(vec![unstored]).await;
            reporter.notice(notice!("Some work in {} was never backed up. Next: {}", path, Step::Status));
        }
        let removed = Inlet::of_folder(&meant);
        app.library.backlog.close(|inlet| *inlet == removed).await;
        Ok(left)
    }
}

/// Stops counting files that `status` names as not backed up. They are still taken in should that become possible.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchLeaveOut {
    /// Paths as `status` names them, or folders that they lie in; none for all.
    #[serde(default)]
    pub paths: Vec<String>,
    /// Which card's damaged files to accept, if several were mounted at these paths. The default is the last one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub card_import: Option<u64>,
}

/// `watch leave-out`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LeftOutDoc {
    /// Files that were left out now.
    pub files: u64,
    /// Stored files that looked damaged, and were accepted now.
    #[serde(default)]
    pub accepted: u64,
    /// What remains.
    pub not_backed_up: BacklogDoc,
}

impl Action for WatchLeaveOut {
    type Document = LeftOutDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<LeftOutDoc>, Failure> {
        let backlog = &app.library.backlog;
        let is_named = |path: &Path| self.paths.iter().any(|named| path.starts_with(named));
        let files = backlog.leave_out(|path| self.paths.is_empty() || is_named(path)).await?;
        // Accepting damage lets a card be formatted, so "all of them" does not include it.
        let accepted = backlog.accept_suspects(self.card_import, is_named).await?;
        if files + accepted == 0 && !self.paths.is_empty() {
            return Err(WatchError::NothingToLeaveOut { paths: self.paths.join(", ") }.into());
        }
        Ok(Outcome::done(LeftOutDoc { files, accepted, not_backed_up: backlog.document(None) }))
    }
}

async fn change(
    library: &Arc<Library>,
    change: impl FnOnce(&mut WatchSettings) -> Result<(), Failure>,
) -> Result<Outcome<WatchDoc>, Failure> {
    WatchSettings::change(&library.watches, &library.engine.store, change).await?;
    Ok(Outcome::done(list(library)))
}

fn list(library: &Arc<Library>) -> WatchDoc {
    let document = |folder: WatchedFolder| {
        let course = Folder::at(library, folder.path.as_path()).watch_state();
        WatchedDoc {
            now_at: library.watches.now_at(folder.path.as_path()).display().to_string(),
            folder,
            files: course.taken,
            problem: course.problem,
            tally: course.tally,
            missing: course.missing,
            last_seen: course.unplugged_since_ms.map(AsOf),
        }
    };
    let WatchSettings { folders, cards, .. } = WatchSettings::of(&library.engine.store);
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
    /// Where it is: at its path, unless its drive has another name.
    #[serde(default)]
    pub now_at: String,
    /// Files taken in since this node started.
    pub files: u64,
    /// What keeps files from being taken in; null when nothing does.
    pub problem: Option<Notice>,
    /// Its files, as of the last look.
    #[serde(default)]
    pub tally: FileTally,
    /// Files that went many at once.
    #[serde(default)]
    pub missing: u64,
    /// When it was last seen, while its drive is unplugged.
    #[serde(default)]
    pub last_seen: Option<AsOf>,
}

/// Why a folder is not watched.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum WatchError {
    #[error("there is no folder {path} on this computer")]
    NoFolder { path: String },
    #[error("{path} is not watched")]
    NotWatched { path: String },
    #[error("a computer can watch up to {most} folders")]
    TooMany { most: usize },
    #[error("nothing at {paths} is waiting to be backed up, so nothing was left out")]
    NothingToLeaveOut { paths: String },
}

impl Explain for WatchError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoFolder { .. } => "create the folder first, or plug in its drive".into(),
            Self::NotWatched { .. } => notice!("`{}` lists the folders", Step::Watches),
            Self::NothingToLeaveOut { .. } => notice!("`{}` names what is not backed up", Step::Status),
            Self::TooMany { .. } => "watch a parent folder that contains the others".into(),
        })
    }
}
