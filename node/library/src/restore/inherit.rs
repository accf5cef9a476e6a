//! After a recovery a roll is downloaded once. Its stripes go both into the shards that the lost studio had and into the files.
//!
//! ```text
//! a thread for each source ─┬─▶ recoder ─▶ drafts ─▶ their read-back
//!                           └─▶ decoder ─▶ writer ─▶ the files' fsyncs
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, sync_channel};

use safelight_common::{Failure, blocking};
use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_core::place::kept_free;
use safelight_core::restore::RollReader;
use safelight_core::seal::Opener;
use safelight_engine::fetch::{Source, roll_sources};
use safelight_engine::workers::remake::{Remaking, Stripe, Watch};
use safelight_platform::device::Space;
use safelight_proto::id::{RollId, VolumeId};

use super::passes::{Piece, runs};
use super::spread::Spread;
use super::work::Work;
use super::writer::Writer;

/// Stripes that wait to be decoded. They share their memory with the sources' buffers.
const QUEUED_STRIPES: usize = 4;

impl Work<'_> {
    /// Brings `roll` onto this computer's drives if it belongs there and the `pieces` are half of it or more, and writes those meanwhile.
    /// Returns what was written. The restore reads the rest as usual.
    pub(super) async fn inherit(
        &mut self,
        roll: RollId,
        pieces: &[Piece],
        writer: &Writer,
    ) -> Result<Option<Spread>, Failure> {
        if !self.may_inherit || !self.urgent {
            return Ok(None);
        }
        let wanted: u64 = pieces.iter().map(|piece| piece.plain.end - piece.plain.start).sum();
        let due = self
            .engine
            .core
            .ask(move |node| node.manifest().body(&roll).filter(|_| node.is_inheritable(&roll)).cloned());
        // A recovery goes on to the rest of the roll, or its repair does.
        let is_recovery = self.reporter.outlasts_outages_since.is_some();
        let Some(record) = due.await?.filter(|record| wanted >= record.data_bytes / 2 || is_recovery) else {
            return Ok(None);
        };
        let _alone = tokio::select! {
            lock = self.engine.transfers.remaking(roll) => lock,
            () = self.reporter.cancelled() => return self.check_cancelled().map(|()| None),
        };
        let room = self.spare_room().await?;
        let Some(remake) = self.engine.core.ask(move |node| node.inheritance(&roll, room)).await? else {
            return Ok(None);
        };
        let reporter = self.reporter.clone();
        let watch: Watch = Arc::new(move |_| !reporter.is_cancelled());
        let mut remaking = Remaking::new(self.engine, remake, self.manners(), watch);
        let (tap, stripes) = sync_channel(QUEUED_STRIPES);
        remaking.tap = Some(tap);
        let opener = self.opener(&record).ok();
        let pieces = pieces.to_vec();
        let writer = writer.clone();
        let writing = blocking(move || write_pieces(stripes, opener?, pieces, &writer));
        let (downloaded, written) = tokio::join!(Box::pin(self.download(roll, remaking)), writing);
        downloaded.map(|()| written)
    }

    async fn download(&mut self, roll: RollId, mut remaking: Remaking<'_>) -> Result<(), Failure> {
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

/// Decodes the stripes that have `pieces`, until those are written or the stripes end. A stripe that does not decode ends it too:
/// the usual read finds out why. Blocks.
fn write_pieces(
    stripes: Receiver<Stripe>,
    opener: Opener,
    pieces: Vec<Piece>,
    writer: &Writer,
) -> Option<Spread> {
    let mut stripes = stripes.into_iter().peekable();
    let geometry = stripes.peek()?.geometry;
    let reader = RollReader::new(geometry, opener).ok()?;
    let (runs, pieces) = runs(&reader, pieces);
    let mut spread = Spread::new(pieces);
    // After a source has failed, the download may begin again with another coding.
    let mut stripes = stripes.take_while(|stripe| stripe.geometry == geometry);
    for plan in runs {
        let mut decoder = reader.read(plan);
        while let Some(wanted) = decoder.wants() {
            let Some(stripe) = stripes.find(|stripe| stripe.number == wanted) else { return Some(spread) };
            let units = Vec::from_iter(stripe.units.iter().map(|(index, unit)| (*index, &unit[..])));
            let mut is_taken = true;
            let decoded = decoder.stripe(&units, |offset, bytes| {
                is_taken = is_taken && spread.write(offset, bytes, writer);
            });
            if decoded.is_err() || !is_taken {
                return Some(spread);
            }
        }
    }
    Some(spread)
}

/// What all files of the library take, at most.
fn library_bytes(node: &Node) -> u64 {
    let shown = node.manifest().rolls().filter(|(roll, _)| node.manifest().is_shown(roll));
    shown.fold(0, |sum, (roll, _)| sum.saturating_add(roll.bytes))
}
