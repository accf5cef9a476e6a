//! `history` and `files --folder`: the folders that the library remembers, their moments, and what lay in them.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::units::rfc3339;
use safelight_common::{Failure, Outcome, Reporter, blocking};
use safelight_folders::history::{History, Mark};
use safelight_library::folders::{self, FolderChoice, FolderError, Studios, left_out};
use safelight_library::listing::as_of::AsOf;
use safelight_proto::journal::{FileItem, Subject};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

/// Moments of one folder that are listed. `as_of` reaches earlier ones.
const MAX_MOMENTS: usize = 200;

/// Lists the folders with a history, each with its latest moments.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FolderHistory {
    /// Which folders, and up to which time.
    #[serde(flatten)]
    pub choice: FolderChoice,
}

/// `history`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct HistoriesDoc {
    /// The one that changed last comes first.
    pub folders: Vec<HistoryDoc>,
}

/// The history of one folder.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct HistoryDoc {
    /// Its path on its computer.
    pub folder: String,
    /// `working`, `watched` or `imported`.
    pub kind: String,
    /// The name of that computer.
    pub computer: String,
    /// Its id.
    pub node: String,
    /// It is this computer, or one that this replaces.
    pub is_own: bool,
    /// When the history began.
    pub since: AsOf,
    /// The latest moments, and all that are pinned; the latest first.
    pub moments: Vec<MomentDoc>,
}

/// A state in which a folder had come to rest.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct MomentDoc {
    /// Names it as `as_of`.
    pub time: AsOf,
    /// Files and folders that had changed since the one before.
    pub changes: u64,
    /// It is the last good one before an alarm.
    pub pinned: bool,
}

impl Action for FolderHistory {
    type Document = HistoriesDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<HistoriesDoc>, Failure> {
        let (all, studios) = folders::all(&app.engine).await?;
        let meant = all.iter().filter(|history| self.choice.means(history, &studios));
        let mut folders: Vec<_> =
            meant.map(|history| document(history, &studios, self.choice.as_of)).collect();
        if folders.is_empty() && self.choice.folder.is_some() {
            return Err(FolderError::NoHistory.into());
        }
        folders.retain(|folder| !folder.moments.is_empty());
        folders.sort_by_key(|folder| std::cmp::Reverse(folder.moments[0].time));
        Ok(Outcome::done(HistoriesDoc { folders }))
    }
}

fn document(history: &History, studios: &Studios, until: Option<AsOf>) -> HistoryDoc {
    let pinned: BTreeSet<u64> = history.moments.iter().map(|mark| mark.pins).collect();
    let marks: Vec<Mark> = history
        .moments
        .iter()
        .filter(|mark| mark.time_ms <= AsOf::millis(until) && mark.pins == 0)
        .copied()
        .collect();
    let moment = |parts: &[Mark]| MomentDoc {
        time: AsOf(parts[parts.len() - 1].time_ms),
        changes: parts.iter().map(|part| part.changes).sum(),
        pinned: parts.iter().any(|part| pinned.contains(&part.number())),
    };
    let moments = marks.chunk_by(|part, _| part.continued).rev().map(moment).enumerate();
    let kind = match history.subject {
        Subject::Working => "working",
        Subject::Watched => "watched",
        _ => "imported",
    };
    HistoryDoc {
        folder: String::from_utf8_lossy(&history.folder).into_owned(),
        kind: kind.into(),
        computer: studios.name(history.studio),
        node: history.studio.to_string(),
        is_own: studios.own.contains(&history.studio),
        since: AsOf(history.began_ms),
        moments: moments
            .filter(|(at, moment)| *at < MAX_MOMENTS || moment.pinned)
            .map(|(_, moment)| moment)
            .collect(),
    }
}

/// Lists what lay in a folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FolderFiles {
    /// Which folder, at which time.
    #[serde(flatten)]
    pub choice: FolderChoice,
}

/// `files --folder`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FolderFilesDoc {
    /// Its path on its computer.
    pub folder: String,
    /// The time of the moment.
    pub moment: AsOf,
    /// By path.
    pub files: Vec<FolderFileDoc>,
    /// Caches and litter that lay there, too, and were never kept.
    pub left_out: Vec<String>,
}

/// One file of a folder.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FolderFileDoc {
    /// Below the folder.
    pub path: String,
    /// Its size.
    pub bytes: u64,
    /// BLAKE3, in hex.
    pub hash: String,
    /// Its date: RFC 3339, UTC.
    pub modified: String,
    /// Its shoot at that time.
    pub shoot: String,
}

impl Action for FolderFiles {
    type Document = FolderFilesDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<FolderFilesDoc>, Failure> {
        let (all, studios) = folders::all(&app.engine).await?;
        let at = self.choice.among(&all, &studios)?.swap_remove(0);
        at.announce(&studios, reporter);
        let tree = at.tree(&app.engine).await?;
        let line = |(path, file): (&Vec<u8>, &FileItem)| FolderFileDoc {
            path: String::from_utf8_lossy(path).into_owned(),
            bytes: file.bytes,
            hash: file.hash.to_string(),
            modified: rfc3339(file.modified_ns.max(0) as u64 / 1_000_000),
            shoot: file.shoot.clone(),
        };
        let document = blocking(move || FolderFilesDoc {
            folder: at.path(),
            moment: AsOf(at.mark.time_ms),
            files: at.files(&tree).map(line).collect(),
            left_out: left_out(&tree).collect(),
        });
        Ok(Outcome::done(document.await))
    }
}
