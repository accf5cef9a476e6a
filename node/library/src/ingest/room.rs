//! Finds room for the next roll. Where there is none, it waits while shards leave for other nodes.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use safelight_common::Failure;
use safelight_core::node::Node;
use safelight_proto::id::VolumeId;
use safelight_proto::limit::EXTENTS_MAX;

use super::error::IngestError;
use super::pieces;
use super::place::{NoRoom, Placement, PlacementContext, Size};
use super::rolls::StopReason;
use super::worker::Worker;
use crate::pending::{Motion, pending_bytes};

const ROUND: Duration = Duration::from_millis(250);
/// The room of a shard is free a moment after the ledger has let go of it.
const FREEING: Duration = Duration::from_secs(2);
/// While room is coming, a roll waits for this part of the drives, so that an archive does not end in small rolls.
const PASSING_DIVISOR: u64 = 8;

/// What can leave this node.
struct Outflow {
    /// Of its own volumes.
    capacity: u64,
    staged_bytes: u64,
    /// Bytes of the staged rolls that nodes within reach wait for.
    pending_bytes: u64,
    /// Room on those nodes.
    free_elsewhere: u64,
}

impl Worker {
    fn outflow(&self) -> Result<Outflow, Failure> {
        let sent = self.library.engine.meter.read();
        let look = move |node: &Node| {
            let (topology, own) = (node.staying(), || node.ledger().keys());
            let others =
                topology.volumes().iter().filter(|view| view.node != node.id() && node.is_near(&view.node));
            let staged =
                || node.ledger().values().flat_map(|shards| shards.values()).filter(|shard| shard.staged);
            let pending = pending_bytes(node, &sent, staged().map(|shard| shard.roll));
            Outflow {
                capacity: own()
                    .filter_map(|id| node.manifest().volume(id))
                    .map(|(_, info)| info.capacity)
                    .sum(),
                staged_bytes: staged().map(|shard| shard.bytes).sum(),
                pending_bytes: pending
                    .into_iter()
                    .filter(|(peer, _)| node.is_near(peer))
                    .map(|(_, bytes)| bytes)
                    .sum(),
                free_elsewhere: others.fold(0, |sum, view| view.free.saturating_add(sum)),
            }
        };
        Ok(self.runtime.block_on(self.library.engine.core.ask(look))?)
    }

    fn avoided(&self) -> BTreeSet<VolumeId> {
        self.broken.union(&self.crowded).copied().collect()
    }

    /// Retired and unplugged drives may have plenty of room, so "no room" would mislead.
    fn check_some_drive_takes(&self) -> Result<(), Failure> {
        let volumes = &self.library.engine.volumes;
        let ids = volumes.ids();
        let are_all_leaving =
            |node: &Node| !node.ledger().is_empty() && node.ledger().keys().all(|id| node.is_leaving(id));
        match self.runtime.block_on(self.library.engine.core.ask(are_all_leaving))? {
            true => Err(IngestError::DrivesRetired.into()),
            false if !ids.is_empty() && ids.iter().all(|id| volumes.get(id).is_none()) => {
                Err(IngestError::DrivesAway.into())
            }
            false => Ok(()),
        }
    }

    /// A file takes its own length at least, here or where it can go. Where there is less, that is said before hours are spent on
    /// filling the drives.
    pub(super) fn check_room(&self, len: u64) -> Result<(), StopReason> {
        let rooms = self.runtime.block_on(self.library.engine.rooms()).map_err(Failure::from)?;
        let avoided = self.avoided();
        let room =
            rooms.iter().filter(|(volume, _)| !avoided.contains(volume)).map(|(_, (_, room))| room).sum();
        if len <= room {
            return Ok(());
        }
        self.check_some_drive_takes()?;
        let Outflow { staged_bytes, free_elsewhere, .. } = self.outflow()?;
        // A vault cannot delete the beginning of a file that does not get whole.
        let coming = if self.library.engine.has_reading_key() {
            free_elsewhere
        } else {
            staged_bytes.min(free_elsewhere)
        };
        if len - room > coming { Err(StopReason::Room(NoRoom { needed: len, room })) } else { Ok(()) }
    }

    /// The place of a roll that begins with the `rest` of a file, and after which so many bytes are `coming`.
    pub(super) fn place(&mut self, size: Size, rest: u64, coming: u64) -> Result<Placement, StopReason> {
        let (mut motion, mut last_leaving) = (Motion::default(), Instant::now());
        loop {
            let ground = self.ground(size, coming)?;
            let whole = ground.place(size, size.data);
            if let Ok(placement) = whole
                && (placement.meets || size.data <= self.settings.least_bytes)
            {
                return Ok(placement);
            }
            let outflow = self.outflow()?;
            let passing = (outflow.capacity / PASSING_DIVISOR).max(1);
            let can_leave = outflow.free_elsewhere > 0 && !self.has_waited_in_vain;
            let is_leaving = can_leave
                && outflow.staged_bytes > 0
                && (motion.goes_on([outflow.staged_bytes, outflow.pending_bytes])
                    || !self.library.engine.gate.is_open());
            if is_leaving {
                last_leaving = Instant::now();
            }
            let least = if is_leaving { passing } else { self.settings.least_bytes.min(passing) };
            match ground.place(size, least.max(2 * rest / EXTENTS_MAX as u64)) {
                Ok(placement) => return Ok(placement),
                Err(_)
                    if can_leave && self.library.engine.has_reading_key() && !self.batch.full.is_empty() =>
                {
                    self.record_early()?
                }
                Err(_) if can_leave && last_leaving.elapsed() < FREEING => self.wait_for_room()?,
                Err(no_room) => {
                    self.has_waited_in_vain = true;
                    return Err(StopReason::Room(no_room));
                }
            }
        }
    }

    fn ground(&self, size: Size, coming: u64) -> Result<PlacementContext, Failure> {
        let (library, avoided) = (&self.library, self.avoided());
        let ground = async {
            PlacementContext::now(&library.engine, self.shoot.rule, &avoided)
                .await?
                .with_absent(self.shoot.archive_rank > 0 && library.engine.has_reading_key())
                .after_seeding(&library.engine, self.shoot.archive_rank > 0)
                .await?
                .beside(&library.engine, self.shoot.id)
                .await?
                .sparing(&library.engine, size)
                .await
        };
        let mut ground = self.runtime.block_on(ground)?;
        if ground.is_empty() && !self.broken.is_empty() {
            return Err(Failure::caused(self.last_fault.clone(), |reason| IngestError::NoDriveLeft {
                reason,
            }));
        }
        if ground.is_empty() {
            self.check_some_drive_takes()?;
        }
        ground.coming = coming;
        Ok(ground)
    }

    /// Records the rolls with the beginning of the file in work, so that their shards can leave.
    fn record_early(&mut self) -> Result<(), Failure> {
        while let Some(written) = self.batch.full.last() {
            let roll = written.roll.roll;
            self.runtime.block_on(pieces::note(&self.library.engine, roll))?;
            self.batch.early.push(roll);
            self.batch.full.pop().into_iter().try_for_each(|written| self.record(&written))?;
        }
        Ok(())
    }

    fn wait_for_room(&self) -> Result<(), Failure> {
        let hours = self.library.engine.gate.delay().map(|delay| format!(" {delay}")).unwrap_or_default();
        self.report_with(
            0,
            Some(format!("waiting for free space while photos are copied to your other places{hours}")),
        );
        std::thread::sleep(ROUND);
        self.check_cancelled()
    }
}
