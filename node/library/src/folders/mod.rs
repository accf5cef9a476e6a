//! What people ask of working, watched and imported folders, and of their histories.
//!
//! - Into the folder itself, by a checkout: [`refill`], [`back`], [`free`].
//! - Into the folder: [`export`], [`everything`].
//!
//! A moment names each file by its content, so it holds whatever becomes of shoots.

pub mod alarm;
pub mod back;
pub mod everything;
pub mod export;
pub mod free;
pub mod import;
pub mod namesakes;
pub mod other_jobs;
pub mod refill;
pub mod regrouping;
pub mod removed_catalogs;
pub mod sorting;
pub mod stored_shoots;
pub mod succession;
pub mod twins;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use safelight_common::{Explain, Failure, Notice, Reporter, Step, notice};
use safelight_engine::Engine;
use safelight_engine::rights::RightsError;
use safelight_folders::history::{History, Mark, folders_at};
use safelight_folders::tree::{Tree, files};
use safelight_folders::view::{as_it_lay, confined, latest};
use safelight_proto::id::NodeId;
use safelight_proto::journal::{FileItem, Item, Presence, Subject};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::checkout::origins::{history_path, inherited_damage};
use crate::journal::{checked_histories, lineage};
use crate::listing::as_of::AsOf;
use crate::store::with_store;
use crate::thinning::Chosen;
use crate::watches::WatchSettings;

/// Which folders, at which time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct FolderChoice {
    /// The path that `history` lists, or its last name; null for all folders.
    pub folder: Option<String>,
    /// The computer that had it, by name or id.
    pub from: Option<String>,
    /// Null for as it last was.
    pub as_of: Option<AsOf>,
}

/// One moment of a folder.
#[derive(Debug, Clone)]
pub struct FolderAt {
    pub history: History,
    pub mark: Mark,
    /// It is wanted as it last was: with the files that went many at once, of which nobody has said that it was meant.
    pub has_missing: bool,
}

/// Names of computers, and this one with those that it replaces.
#[derive(Debug, Default)]
pub struct Studios {
    pub names: BTreeMap<NodeId, String>,
    pub own: Vec<NodeId>,
    /// Some of their pages are missing or unreadable. A history shows no gap where these are its last.
    pub has_unread_pages: bool,
}

impl Studios {
    pub async fn of(engine: &Engine, histories: &[History]) -> Result<Self, Failure> {
        let ids: Vec<NodeId> = histories.iter().map(|history| history.studio).collect();
        let names =
            engine.core.ask(move |node| ids.into_iter().map(|id| (id, node.name_of(&id))).collect()).await?;
        Ok(Self { names, own: lineage(&engine.store, engine.me), has_unread_pages: false })
    }

    pub fn name(&self, studio: NodeId) -> String {
        self.names.get(&studio).cloned().unwrap_or_else(|| studio.short())
    }

    /// Whether people mean this studio by a name, or by the first digits of an id.
    pub fn is_called(&self, studio: NodeId, typed: &str) -> bool {
        self.name(studio).to_lowercase() == typed.to_lowercase()
            || (typed.len() >= 4 && studio.to_string().starts_with(typed))
    }
}

/// The histories of all folders of all studios.
pub async fn all(engine: &Arc<Engine>) -> Result<(Vec<History>, Studios), Failure> {
    if !engine.has_reading_key() {
        return Err(RightsError::VaultCannotRead.into());
    }
    let (mut all, is_whole) = checked_histories(engine, |history| history.subject.is_folder()).await?;
    let chosen = Chosen::of(&engine.store);
    all.iter_mut().for_each(|history| chosen.merge_thinned(history));
    let studios = Studios::of(engine, &all).await?;
    Ok((all, Studios { has_unread_pages: !is_whole, ..studios }))
}

impl FolderChoice {
    /// Whether a history is among those meant, at any time.
    pub fn means(&self, history: &History, studios: &Studios) -> bool {
        let path = String::from_utf8_lossy(&history.folder);
        self.folder.as_ref().is_none_or(|typed| Path::new(&*path).ends_with(typed))
            && self.from.as_ref().is_none_or(|typed| studios.is_called(history.studio, typed))
    }

    /// The moments that are meant, one at least. Of several folders that fit a name it is this computer's, else the latest.
    pub fn among(&self, histories: &[History], studios: &Studios) -> Result<Vec<FolderAt>, FolderError> {
        let meant: Vec<&History> = histories.iter().filter(|history| self.means(history, studios)).collect();
        let mut found = folders_at(meant.iter().copied(), AsOf::millis(self.as_of));
        if self.folder.is_some() {
            found.sort_by_key(|(history, _)| !studios.own.contains(&history.studio));
            found.truncate(1);
        }
        match (found.is_empty(), meant.iter().map(|history| history.began_ms).min()) {
            (true, None) => Err(FolderError::NoHistory),
            (true, Some(first_ms)) => Err(FolderError::HistoryBeginsLater { first: AsOf(first_ms).local() }),
            (false, _) => Ok(found
                .into_iter()
                .map(|(history, mark)| FolderAt {
                    history: history.clone(),
                    mark,
                    has_missing: self.as_of.is_none(),
                })
                .collect()),
        }
    }

    /// The moment of a folder of this computer, or of one that it goes on from. With `from`, that of another computer.
    pub async fn of_own(
        &self,
        engine: &Arc<Engine>,
        path: &Path,
        is_working: bool,
    ) -> Result<(FolderAt, Studios), Failure> {
        let (mut all, studios) = all(engine).await?;
        // A former working folder that is still watched has its own past.
        let others = Vec::from_iter(
            WatchSettings::of(&engine.store).folders.iter().map(|one| history_path(one.path.as_path())),
        );
        all.retain(|history| {
            let is_own = studios.own.contains(&history.studio);
            let is_former = is_working
                && history.subject == Subject::Working
                && !(is_own && others.contains(&history.folder));
            (history.folder == history_path(path) || is_former) && (self.from.is_some() || is_own)
        });
        Ok((self.among(&all, &studios)?.swap_remove(0), studios))
    }
}

impl FolderAt {
    pub fn path(&self) -> String {
        String::from_utf8_lossy(&self.history.folder).into_owned()
    }

    /// The last name of its path.
    fn name(&self) -> String {
        Path::new(&self.path()).file_name().unwrap_or_default().to_string_lossy().into_owned()
    }

    pub async fn tree(&self, engine: &Engine) -> Result<Tree, Failure> {
        self.part_of_tree(engine, |_| true).await
    }

    /// The same, but only the keys that are `wanted`.
    pub async fn part_of_tree(
        &self,
        engine: &Engine,
        wanted: impl Fn(&[u8]) -> bool + Send + 'static,
    ) -> Result<Tree, Failure> {
        let at = self.clone();
        with_store(engine, move |store| {
            Ok(at.view(store.part_of_tree(at.history.id, at.mark.id, wanted, |_| true)?))
        })
        .await
    }

    /// The paths that were empty then only because their files were missing.
    pub async fn gaps(&self, engine: &Engine) -> Result<Tree, Failure> {
        if self.has_missing {
            return Ok(Tree::new());
        }
        let history = self.history.id;
        let moment = self.mark.id;
        let is_gap = |item: &Item| {
            item.file().is_some_and(|file| file.presence == Presence::Missing && file.other.is_none())
        };
        with_store(engine, move |store| store.part_of_tree(history, moment, |_| true, is_gap)).await
    }

    async fn inherited_damage(&self, engine: &Engine) -> Result<Tree, Failure> {
        let follows = self.history.follows;
        with_store(engine, move |store| inherited_damage(store, follows)).await
    }

    /// What people mean by its recorded tree.
    pub(crate) fn view(&self, recorded: Tree) -> Tree {
        if self.has_missing { latest(confined(recorded)) } else { as_it_lay(confined(recorded)) }
    }

    /// The files of its tree that lay there.
    pub fn files<'a>(&self, tree: &'a Tree) -> impl Iterator<Item = (&'a Vec<u8>, &'a FileItem)> + use<'a> {
        let has_missing = self.has_missing;
        files(tree).filter(move |(_, file)| {
            file.presence == Presence::There || (has_missing && file.presence == Presence::Missing)
        })
    }

    /// Says which moment it is, and if it cannot be trusted.
    pub fn announce(&self, studios: &Studios, reporter: &Reporter) {
        let (studio, time) = (studios.name(self.history.studio), AsOf(self.mark.time_ms).local());
        reporter.notice(format!("{} on {studio}, as it was on {time}.", self.path()));
        if self.history.line(self.mark.id).has_gaps || studios.has_unread_pages {
            reporter.notice(notice!(
                "Part of the history is missing here, so some files may be skipped or restored to older paths. \
                 To restore every photo: {}",
                Step::RestoreAll
            ));
        }
    }
}

/// What lay in a folder and was never kept.
pub fn left_out(tree: &Tree) -> impl Iterator<Item = String> {
    tree.iter()
        .filter(|(_, item)| **item == Item::LeftOut)
        .map(|(path, _)| String::from_utf8_lossy(path).into_owned())
}

/// Why a folder cannot be had as it was.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum FolderError {
    #[error("the library has no history of such a folder; nothing was changed")]
    NoHistory,
    #[error("the history of that folder begins on {first}; nothing was changed")]
    HistoryBeginsLater { first: String },
    #[error("the catalog {path} is open in its program; nothing was changed")]
    CatalogIsOpen { path: String },
}

impl Explain for FolderError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::CatalogIsOpen { .. } => {
                "close that program. If it is not running, delete the .lock, -shm or writelock file beside the catalog"
                    .into()
            }
            _ => notice!(
                "`{}` lists the folders and their snapshots. To restore photos by shoot: {}",
                Step::History,
                Step::RestoreAll
            ),
        })
    }
}
