//! Sources that failed, and what that means for the rolls that need them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::Notice;
use safelight_proto::id::{Hash, VolumeId};
use safelight_proto::vocabulary::Site;

use super::feed::Fault;
use super::sources::{RollSources, Source};
use crate::context::Engine;
use crate::transfer;

/// A source that failed is tried again after this long, so many times.
const RETRY: Duration = Duration::from_secs(2);

pub const RETRIES: u32 = 3;
/// The same for an absent drive, and for a stream that breaks off in a restore that outlasts outages, with pauses that double up to
/// the longest. A holder that is out of reach is not asked, so only one that answers uses them up.
const PATIENT_RETRIES: u32 = 40;
const LONGEST_RETRY: Duration = Duration::from_secs(30);

/// Why a roll is not read now.
#[derive(Debug)]
pub struct Obstacle {
    pub why: Notice,
    /// Waiting may help.
    pub hope: bool,
    /// It is enough that those who have answered during the job do so again, and the caller waits for that.
    pub is_outage: bool,
}

impl Obstacle {
    pub fn new(why: impl Into<Notice>, hope: bool) -> Self {
        Self { why: why.into(), hope, is_outage: false }
    }
}

/// A source that failed.
#[derive(Debug, Default)]
struct Trouble {
    times: u32,
    /// Its stream broke off, which says nothing of the shard.
    is_passing: bool,
    /// Its drive was known to be away, so it is tried again as soon as that is back.
    was_absent: bool,
    /// When it may be tried again; never, when nothing.
    until: Option<Instant>,
}

/// The sources that failed during one restore.
pub struct SourceFailures {
    engine: Arc<Engine>,
    without: Vec<Site>,
    patient_since: Option<u64>,
    known: BTreeMap<(VolumeId, Hash), Trouble>,
}

impl SourceFailures {
    pub fn new(engine: Arc<Engine>, without: Vec<Site>, patient_since: Option<u64>) -> Self {
        Self { engine, without, patient_since, known: BTreeMap::new() }
    }

    /// Whether a source may be read, as far as this restore knows.
    pub fn may(&self, source: &Source) -> bool {
        let trouble = self.known.get(&(source.volume, source.hash));
        let well = trouble.is_none_or(|trouble| {
            trouble
                .until
                .is_some_and(|until| until <= Instant::now() || trouble.was_absent && !source.is_absent)
        });
        well && self.answers(source) && !source.is_lost_with(&self.without)
    }

    /// Whether the source's node is not silent. A silent one is asked again as soon as it is heard.
    fn answers(&self, source: &Source) -> bool {
        source.here || !self.engine.net.is_silent(&source.node)
    }

    /// Whether a source may be read some day.
    fn may_later(&self, source: &Source) -> bool {
        let trouble = self.known.get(&(source.volume, source.hash));
        trouble.is_none_or(|trouble| trouble.until.is_some()) && !source.is_lost_with(&self.without)
    }

    /// Why a roll with these sources cannot be read now.
    pub fn obstacle(&self, known: &RollSources) -> Obstacle {
        let mut known = known.clone();
        for source in known.codings.iter_mut().flat_map(|coding| &mut coding.shards) {
            let broke_off =
                self.known.get(&(source.volume, source.hash)).is_some_and(|trouble| trouble.is_passing)
                    && !self.may(source);
            source.within_reach &= self.answers(source) && !broke_off;
        }
        let why = known.shortfall(|source| source.within_reach && self.may(source), &self.without);
        let is_outage = known
            .choose(|source| {
                self.may_later(source) && self.patient_since.is_some_and(|since| source.reached_ms >= since)
            })
            .is_some();
        Obstacle { why, hope: known.choose(|source| self.may_later(source)).is_some(), is_outage }
    }

    /// Notes that a source failed. A damaged shard of ours is looked at as a whole and moved aside; says whether it was.
    pub async fn blame(&mut self, source: &Source, fault: &Fault) -> bool {
        tracing::warn!(shard = %source.hash.short(), node = %source.node.short(), "a shard cannot be read: {fault}");
        let bad = *fault == Fault::Damaged && source.here && self.set_aside(source).await;
        let trouble = self.known.entry((source.volume, source.hash)).or_default();
        trouble.times += 1;
        let again = matches!(fault, Fault::Passing(_) | Fault::Refused(_) | Fault::Damaged);
        trouble.was_absent = source.is_absent;
        trouble.is_passing = matches!(fault, Fault::Passing(_));
        let is_awaited = trouble.was_absent || trouble.is_passing && self.patient_since.is_some();
        let retries = if is_awaited { PATIENT_RETRIES } else { RETRIES };
        let pause = LONGEST_RETRY.min(RETRY * (1 << trouble.times.saturating_sub(RETRIES).min(4)));
        trouble.until = (again && trouble.times <= retries).then(|| Instant::now() + pause);
        bad
    }

    /// Moves a shard aside that is really damaged, and tells the core. Where only its outboard was bad, that is made
    /// again and the shard stays.
    async fn set_aside(&self, source: &Source) -> bool {
        let Some(volume) = self.engine.volumes.get(&source.volume) else { return false };
        transfer::unreadable::recheck(&self.engine, &volume, source.hash).await
    }
}
