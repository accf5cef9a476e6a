//! Sources that failed, and what that means for the rolls that need them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Notice, notice};
use safelight_proto::id::{Hash, VolumeId};
use safelight_proto::message::DOWNLOAD_CAP;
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
    /// The cause is a provider's download cap, which can last for a day.
    pub is_cap: bool,
}

impl Obstacle {
    pub fn new(why: impl Into<Notice>, hope: bool) -> Self {
        Self { why: why.into(), hope, is_outage: false, is_cap: false }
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
    /// Its provider has reached a download cap.
    is_capped: bool,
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
        let capped =
            known.codings.iter().flat_map(|coding| &coding.shards).find(|source| self.is_capped(source));
        let why = match capped {
            Some(bucket) => notice!(
                "the provider of {} has reached its download cap. Your photos are still there. Downloading continues when \
                 the cap is reset, usually within a day, or when you raise it at the provider",
                bucket.name
            ),
            None => known.shortfall(|source| source.within_reach && self.may(source), &self.without),
        };
        let is_outage = known
            .choose(|source| {
                self.may_later(source) && self.patient_since.is_some_and(|since| source.reached_ms >= since)
            })
            .is_some();
        // Nothing waits for a computer that the owner has given up.
        let hope =
            known.choose(|source| self.may_later(source) && (source.within_reach || !source.is_given_up));
        Obstacle { why, hope: hope.is_some(), is_outage, is_cap: capped.is_some() }
    }

    /// A bucket that this computer tends is asked directly, because a cap can also make it look absent.
    fn is_capped(&self, source: &Source) -> bool {
        let tended = self.engine.in_process(&source.node).and_then(|node| node.tended.clone());
        let trouble = self.known.get(&(source.volume, source.hash));
        tended.is_some_and(|tended| tended.is_capped()) || trouble.is_some_and(|trouble| trouble.is_capped)
    }

    /// Notes that a source failed. A damaged shard of ours is looked at as a whole and moved aside; says whether it was.
    pub async fn blame(&mut self, source: &Source, fault: &Fault) -> bool {
        tracing::warn!(shard = %source.hash.short(), node = %source.node.short(), "a shard cannot be read: {fault}");
        let bad = *fault == Fault::Damaged && source.here && self.set_aside(source).await;
        let trouble = self.known.entry((source.volume, source.hash)).or_default();
        trouble.is_capped = matches!(fault, Fault::Refused(why) if why == DOWNLOAD_CAP);
        // A cap says nothing about the shard, so it uses up no retries.
        trouble.times = if trouble.is_capped { 0 } else { trouble.times + 1 };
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
