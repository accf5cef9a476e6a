//! Moves whose new lists are written, and whose old entries stay until those lists are as safe. They survive a restart.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::{Explain, Failure, Notice, Places, Step, blocking, notice};
use safelight_core::event::Event;
use safelight_core::manifest::trash_whole_roll;
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_proto::id::RollId;
use safelight_proto::record::Body;
use safelight_store::Store;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::CHANGE_LOCK;

const KEY: &str = "pending-moves";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingMove {
    /// Each new list with the old entries that it stands for, in the same order.
    pub lists: Vec<([u8; 32], Places)>,
    /// Rolls without files of their own that leave the old shoot, too.
    pub pieces: Vec<[u8; 32]>,
}

impl PendingMove {
    pub fn all(store: &Store) -> Vec<Self> {
        store.document(KEY)
    }

    pub fn new_lists(&self) -> impl Iterator<Item = RollId> {
        self.lists.iter().map(|(list, _)| RollId(*list))
    }

    pub fn old_entries(&self) -> impl Iterator<Item = (RollId, u32)> {
        self.lists.iter().flat_map(|(_, old)| old.iter())
    }

    /// Stores it durably.
    pub async fn begin(&self, engine: &Engine) -> Result<(), Failure> {
        let _one = CHANGE_LOCK.lock().await;
        let mut all = Self::all(&engine.store);
        all.push(self.clone());
        keep(engine, all).await
    }

    /// The records that give up the old entries; None while that would make a file less safe. A file that was deleted in the new
    /// shoot meanwhile stays in the old one.
    fn finishing(&self, node: &Node) -> Option<Vec<Body>> {
        let (manifest, mut leaving, mut handovers) = (node.manifest(), Places::default(), BTreeSet::new());
        for (list, old) in &self.lists {
            for (at, (roll, place)) in (0..).zip(old.iter()) {
                if let Some(handover) =
                    manifest.shown_by(&RollId(*list), at).zip(manifest.shown_by(&roll, place))
                {
                    handovers.insert(handover);
                    leaving.add(roll, [place]);
                }
            }
        }
        if node.is_behind() || !handovers.iter().all(|(new, old)| node.can_take_over(new, old)) {
            return None;
        }
        let pieces = self.pieces.iter().filter(|_| !handovers.is_empty());
        let pieces = pieces.map(|piece| trash_whole_roll(RollId(*piece)));
        Some(manifest.deleting(&leaving.0).into_iter().map(Body::Trash).chain(pieces).collect())
    }
}

/// Entries that their shoots still show, though they were moved.
pub fn leaving(store: &Store) -> Places {
    PendingMove::all(store).iter().flat_map(PendingMove::old_entries).collect()
}

/// Finishes the moves that can be finished, and returns the others.
pub async fn finish(engine: &Engine) -> Result<Vec<PendingMove>, Failure> {
    let _one = CHANGE_LOCK.lock().await;
    let all = PendingMove::all(&engine.store);
    let mut left = Vec::new();
    for pending in &all {
        let asked = pending.clone();
        match engine.core.ask(move |node| asked.finishing(node)).await? {
            Some(records) => engine.core.settle(Event::Say(records)).await?,
            None => left.push(pending.clone()),
        }
    }
    if left.len() < all.len() {
        keep(engine, left.clone()).await?;
    }
    Ok(left)
}

async fn keep(engine: &Engine, all: Vec<PendingMove>) -> Result<(), Failure> {
    let store = Arc::clone(&engine.store);
    Ok(blocking(move || store.keep_document(KEY, &all)).await?)
}

/// Why files are not moved.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum MoveError {
    #[error("that is the same shoot; nothing was changed")]
    SameShoot,
    #[error("there is a shoot '{name}' already; nothing was changed")]
    NameTaken { name: String },
    #[error("no file of the shoot matches {what}; nothing was changed")]
    NothingFits { what: String },
    #[error("the new list of files cannot be stored: {reason}. No stored photo is affected")]
    ListNotStored { reason: String },
    #[error("'{into}' cannot be fully backed up now, so the photos also stay in '{shoot}'")]
    InBoth { shoot: String, into: String },
    #[error("an earlier move of these photos is still waiting for your other places; nothing was changed")]
    StillMoving,
}

impl Explain for MoveError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::SameShoot => return None,
            Self::NameTaken { .. } => notice!("to merge the two shoots: {}", Step::MergeShoots),
            Self::NothingFits { .. } => Step::FilesOfShoot.into(),
            Self::ListNotStored { .. } => Step::Status.into(),
            Self::InBoth { .. } => {
                notice!("follow the advice in `{}`. The move then finishes automatically", Step::Status)
            }
            Self::StillMoving => notice!("try again when `{}` says that both shoots are safe", Step::Status),
        })
    }
}
