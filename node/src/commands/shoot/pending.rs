//! Moves whose new lists are written, and whose old entries stay until those lists are as safe. They survive a restart.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_proto::id::RollId;
use safelight_proto::record::Body;
use serde::{Deserialize, Serialize};

use crate::blobs::blocking;
use crate::browse::places::Places;
use crate::commands::failure::Failure;
use crate::commands::trash::ONE;
use crate::commands::trash::delete::whole;
use crate::shell::Shell;
use crate::store::Store;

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
    pub async fn begin(&self, shell: &Shell) -> Result<(), Failure> {
        let _one = ONE.lock().await;
        let mut all = Self::all(&shell.store);
        all.push(self.clone());
        keep(shell, all).await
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
        let pieces = self.pieces.iter().filter(|_| !handovers.is_empty()).map(|piece| whole(RollId(*piece)));
        Some(manifest.deleting(&leaving.0).into_iter().map(Body::Trash).chain(pieces).collect())
    }
}

/// Entries that their shoots still show, though they were moved.
pub fn leaving(store: &Store) -> Places {
    PendingMove::all(store).iter().flat_map(PendingMove::old_entries).collect()
}

/// Finishes the moves that can be finished, and returns the others.
pub async fn finish(shell: &Shell) -> Result<Vec<PendingMove>, Failure> {
    let _one = ONE.lock().await;
    let all = PendingMove::all(&shell.store);
    let mut left = Vec::new();
    for pending in &all {
        let asked = pending.clone();
        match shell.core.ask(move |node| asked.finishing(node)).await? {
            Some(records) => shell.core.settle(Event::Say(records)).await?,
            None => left.push(pending.clone()),
        }
    }
    if left.len() < all.len() {
        keep(shell, left.clone()).await?;
    }
    Ok(left)
}

async fn keep(shell: &Shell, all: Vec<PendingMove>) -> Result<(), Failure> {
    let store = Arc::clone(&shell.store);
    Ok(blocking(move || store.keep_document(KEY, &all)).await?)
}
