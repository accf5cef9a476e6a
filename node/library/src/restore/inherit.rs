//! After a recovery a roll is downloaded once: into the shards that the lost studio had. Restores and repair then read those.

use std::collections::BTreeMap;
use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_core::place::kept_free;
use safelight_engine::fetch::{Source, roll_sources};
use safelight_engine::workers::remake::{Remaking, Watch};
use safelight_platform::device::Space;
use safelight_proto::id::{RollId, VolumeId};

use super::work::Work;

impl Work<'_> {
    /// Brings `roll` onto this computer's drives if it belongs there, and the `wanted` bytes are half of it or more. Where that
    /// does not work, the restore reads from the others as usual.
    pub(super) async fn inherit(&mut self, roll: RollId, wanted: u64) -> Result<(), Failure> {
        if !self.may_inherit || !self.urgent {
            return Ok(());
        }
        let due = self.engine.core.ask(move |node| {
            node.manifest().body(&roll).filter(|_| node.is_inheritable(&roll)).map(|body| body.data_bytes)
        });
        // A recovery goes on to the rest of the roll, or its repair does.
        let is_recovery = self.reporter.outlasts_outages_since.is_some();
        if due.await?.is_none_or(|bytes| wanted < bytes / 2 && !is_recovery) {
            return Ok(());
        }
        let _alone = tokio::select! {
            lock = self.engine.transfers.remaking(roll) => lock,
            () = self.reporter.cancelled() => return self.check_cancelled(),
        };
        let room = self.spare_room().await?;
        let Some(remake) = self.engine.core.ask(move |node| node.inheritance(&roll, room)).await? else {
            return Ok(());
        };
        let (tally, reporter) = (Arc::clone(&self.tally), self.reporter.clone());
        let watch: Watch = Arc::new(move |bytes| {
            tally.downloaded(bytes.min(wanted));
            !reporter.is_cancelled()
        });
        let mut remaking = Remaking::new(self.engine, remake, self.manners(), watch);
        while let Some(known) = self.engine.core.ask(move |node| roll_sources(node, &roll)).await? {
            self.check_cancelled()?;
            let may = |source: &Source| source.within_reach && self.troubles.may(source);
            if known.choose(may).is_none() {
                // What has come of it is kept through an outage.
                let obstacle = self.troubles.obstacle(&known);
                self.tally.waiting(&obstacle);
                if remaking.has_begun() && obstacle.hope && self.pause(obstacle.is_outage).await? {
                    continue;
                } else {
                    break;
                }
            }
            self.tally.note(None);
            let made = remaking.attempt(&known, may).await;
            for (source, bytes, fault) in std::mem::take(&mut remaking.reads) {
                self.note_taken(&source, bytes);
                if let Some(fault) = fault {
                    self.troubles.blame(&source, &fault).await;
                }
            }
            match made {
                Ok(None) => continue,
                Ok(Some(made)) => {
                    self.inherited.insert(roll);
                    self.may_inherit = self.engine.core.settle(Event::Brought(made.shards)).await.is_ok();
                    return Ok(());
                }
                Err(why) => {
                    tracing::warn!(%roll, "what is restored is not kept on the drives for now: {why}");
                    self.may_inherit = false;
                    break;
                }
            }
        }
        self.tally.downloaded(0);
        self.tally.note(None);
        Ok(())
    }

    /// The room on each volume that neither the photos themselves nor the next cards need.
    async fn spare_room(&mut self) -> Result<BTreeMap<VolumeId, u64>, Failure> {
        let library = match self.library_bytes {
            Some(bytes) => bytes,
            None => *self.library_bytes.insert(self.engine.core.ask(library_bytes).await?),
        };
        let (rooms, target, to_come) =
            (self.engine.rooms().await?, Arc::clone(&self.target), library.saturating_sub(self.doc.bytes));
        Ok(blocking(move || {
            let of_target = target.dir().and_then(|dir| Space::of(dir).ok());
            let spare = rooms.iter().filter_map(|(id, (volume, room))| {
                let disk = Space::of(volume.dir()).ok()?;
                // Two drives of one model have the same size, but hardly as much free.
                let is_shared = of_target.is_none_or(|other| {
                    other.total == disk.total && other.free.abs_diff(disk.free) < 1 << 28
                });
                let free = if is_shared {
                    disk.free.saturating_sub(to_come) / rooms.len() as u64
                } else {
                    disk.free
                };
                Some((*id, free.min(*room).saturating_sub(library.min(kept_free(disk.total) / 2))))
            });
            spare.collect()
        })
        .await)
    }
}

/// What all files of the library take, at most.
fn library_bytes(node: &Node) -> u64 {
    let shown = node.manifest().rolls().filter(|(roll, _)| node.manifest().is_shown(roll));
    shown.fold(0, |sum, (roll, _)| sum.saturating_add(roll.bytes))
}
