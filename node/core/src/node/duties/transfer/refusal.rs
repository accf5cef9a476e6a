//! Volumes of this node that turn shards away for want of room.
//!
//! How much is free says little by itself: a shard that is being received has its room set aside already, and a file system
//! may be full before it says so. So the truth is what happens: a shard found no room, twice, while nothing else was on its
//! way to that volume. The volume's record says so then, with the length of the smallest such shard, and caretakers count
//! on nothing of that length to come there any more. It is taken back when such a shard does come, or when nothing of that
//! length is tried there any more and at least as much has become free as was missing.

use std::collections::BTreeMap;

use safelight_proto::id::VolumeId;
use safelight_proto::record::{Body, VolumeInfo};

use crate::event::Want;
use crate::node::duties::transfer::wants::Wants;
use crate::node::duties::transfer::{Transfer, VOLUME_RETRY_MS};
use crate::node::state::{Context, State};
use crate::time::Now;

/// A shard that found no room is tried once more after this long, milliseconds, before others are told.
const SECOND_TRY_MS: u64 = 5_000;

/// A volume that turned a shard away though it does not look full (it has a quota) is thought well of again after this
/// long.
const FORGET_AFTER_MS: u64 = 3_600_000;

#[derive(Debug)]
pub(crate) struct Refusal {
    /// Shards of so many bytes or more find no room.
    bytes: u64,
    /// Others are told.
    firm: bool,
    /// The wanted shard by which it is found out whether there is room again: the smallest.
    probe: Option<Want>,
    due: u64,
    since: u64,
    /// The least that was free on the volume since then, by its own record.
    least: u64,
    /// When a shard last found no room, steady milliseconds.
    failed_at: u64,
}

pub(crate) type Refusals = BTreeMap<VolumeId, Refusal>;

impl Transfer {
    /// Shards of so many bytes or more find no room on this volume of this node; zero while it takes all.
    pub(crate) fn refuses(&self, volume: &VolumeId) -> u64 {
        self.refusals.get(volume).filter(|refusal| refusal.firm).map_or(0, |refusal| refusal.bytes)
    }

    /// Whether `want` is not worth trying now: its volume had no room for less.
    pub(crate) fn waits_for_room(&mut self, want: &Want, bytes: u64, now: Now) -> bool {
        let Some(refusal) = self.refusals.get_mut(&want.volume).filter(|refusal| refusal.bytes <= bytes)
        else {
            return false;
        };
        let probes = refusal.probe == Some(*want) && refusal.due <= now.steady;
        if probes {
            refusal.due = now.steady + VOLUME_RETRY_MS;
        }
        !probes
    }

    pub(crate) fn found_no_room(&mut self, state: &State, want: Want, bytes: u64) {
        let alone = !self.wants.is_busy(&want.volume);
        let free = state.manifest().volume(&want.volume).map_or(0, |(_, info)| info.free);
        let refusal = self.refusals.entry(want.volume).or_insert(Refusal {
            bytes,
            firm: false,
            probe: None,
            due: state.now().steady + SECOND_TRY_MS,
            since: state.now().steady,
            least: free,
            failed_at: 0,
        });
        refusal.failed_at = state.now().steady;
        // What is still coming takes its room, and whether more is left shows when it is there.
        refusal.firm |= alone && refusal.probe == Some(want);
        if refusal.firm {
            refusal.due = state.now().steady + VOLUME_RETRY_MS;
        }
        if refusal.probe.is_none() || bytes < refusal.bytes {
            refusal.probe = Some(want);
        }
        refusal.bytes = refusal.bytes.min(bytes);
    }

    pub(crate) fn found_room(&mut self, volume: &VolumeId, bytes: u64) {
        if self.refusals.get(volume).is_some_and(|refusal| refusal.bytes <= bytes) {
            self.refusals.remove(volume);
        }
    }

    /// A volume that was opened turns away what it did before.
    pub(crate) fn recall_refusal(&mut self, state: &State, volume: VolumeId) {
        if let Some((host, info)) = state.manifest().volume(&volume)
            && host == state.id()
            && info.refuses != 0
        {
            let (bytes, least, since) = (info.refuses, info.free, state.now().steady);
            let refusal =
                Refusal { bytes, firm: true, probe: None, due: since, since, least, failed_at: since };
            self.refusals.insert(volume, refusal);
        }
    }

    /// Takes back what is not so any more, and tells the others how it is.
    pub(crate) fn tell_refusals(&mut self, cx: &mut Context<Self>) {
        self.refusals.retain(|volume, refusal| {
            let free = cx.manifest().volume(volume).map_or(0, |(_, info)| info.free);
            refusal.least = refusal.least.min(free);
            if !refusal.probe.is_some_and(|probe| self.wants.has(&probe)) {
                refusal.probe = smallest_want(&self.wants, cx, volume, refusal.bytes);
            }
            let freed = free >= refusal.least.saturating_add(refusal.bytes);
            let long_ago = cx.now().steady >= refusal.since + FORGET_AFTER_MS && free >= refusal.bytes;
            // A probe that nobody can supply finds out nothing, and would keep the volume full for ever.
            let is_probed = refusal.probe.is_some() && cx.now().steady < refusal.failed_at + FORGET_AFTER_MS;
            is_probed || !(freed || long_ago)
        });
        let told = |volume: &VolumeId| {
            let (host, info) = cx.manifest().volume(volume)?;
            let refuses = self.refuses(volume);
            let news = host == cx.id() && info.absent == 0 && info.refuses != refuses;
            news.then(|| Body::from(VolumeInfo { refuses, ..info.clone() }))
        };
        let bodies: Vec<Body> = cx.ledger().keys().filter_map(told).collect();
        cx.publish(bodies);
    }
}

/// The smallest shard of so many bytes or more that is wanted on `volume`.
fn smallest_want(wants: &Wants, state: &State, volume: &VolumeId, bytes: u64) -> Option<Want> {
    let wants = wants.iter().filter(|want| want.volume == *volume);
    let sized = wants.filter_map(|want| Some((state.shard_of(want)?.1, *want)));
    sized.filter(|(of, _)| *of >= bytes).min().map(|(_, want)| want)
}
