//! Shares one check of a drive or a peer among all who need a fresh result.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use safelight_common::timing;
use safelight_proto::id::{NodeId, VolumeId};
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Target {
    Drive(VolumeId, Depth),
    Peer(NodeId, Depth),
}

/// What a check of drives finds out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Depth {
    /// That they are there. The page cache can answer.
    Presence,
    /// Also that they have the file of each shard, at its full length.
    Files,
}

/// Why a node did not confirm what its records say of its drives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// It has no result yet. Asking again may help.
    Late,
    /// It cannot record a result before somebody helps it.
    Unable,
}

/// A survey of a bucket that a card asked for.
#[derive(Clone, Copy)]
pub(crate) struct CardSurvey {
    pub begun: std::time::Instant,
    /// By the wall clock, which also runs while the computer sleeps.
    pub ended_ms: u64,
    /// No shard was missing.
    pub was_complete: bool,
}

/// A check that has run for so long is shared even with callers who came after its start. Otherwise a drive whose listing takes
/// longer than a request may last could never be confirmed.
const SLOW_CHECK: Duration = Duration::from_secs(20);

#[derive(Default)]
pub(crate) struct Probes(Mutex<BTreeMap<Target, Probe>>);

#[derive(Clone)]
struct Probe {
    /// Counts the checks of one target.
    number: u64,
    begun: Instant,
    ended: CancellationToken,
    is_expired: bool,
}

impl Probes {
    /// Starts `check`, unless another of this target is recent or under way, and waits for it. The timeout counts from the start
    /// of the check, so a target that hangs does not delay every caller anew. Returns whether it has ended.
    pub(crate) async fn run(&self, target: Target, timeout: Duration, check: BoxFuture<'static, ()>) -> bool {
        let is_recent = |probe: &Probe| probe.begun.elapsed() < timing().drive_freshness;
        let probe = self.join_or_start(target, is_recent, check);
        timeout_at(probe.begun + timeout, probe.ended.cancelled()).await.is_ok()
    }

    /// Like [`Self::run`], but waits for a check that begins after this call. Callers who arrive during one check share the next.
    pub(crate) async fn run_anew(
        &self,
        target: Target,
        timeout: Duration,
        check: BoxFuture<'static, ()>,
    ) -> bool {
        let earlier = self.0.lock().get(&target).cloned();
        if let Some(earlier) = &earlier {
            let _ = timeout_at(earlier.begun + SLOW_CHECK, earlier.ended.cancelled()).await;
        }
        // Compared by identity: a coarse clock can give two checks the same start.
        let is_later = |probe: &Probe| earlier.as_ref().is_none_or(|earlier| earlier.number != probe.number);
        let probe = self.join_or_start(target, is_later, check);
        tokio::time::timeout(timeout, probe.ended.cancelled()).await.is_ok()
    }

    /// Makes the next caller start a new check, unless one is under way.
    pub(crate) fn expire(&self, target: Target) {
        if let Some(probe) = self.0.lock().get_mut(&target) {
            probe.is_expired = true;
        }
    }

    fn join_or_start(
        &self,
        target: Target,
        is_usable: impl Fn(&Probe) -> bool,
        check: BoxFuture<'static, ()>,
    ) -> Probe {
        let mut probes = self.0.lock();
        let last = probes.get(&target);
        if let Some(probe) =
            last.filter(|probe| !probe.ended.is_cancelled() || !probe.is_expired && is_usable(probe))
        {
            return probe.clone();
        }
        let number = last.map_or(0, |probe| probe.number + 1);
        let probe =
            Probe { number, begun: Instant::now(), ended: CancellationToken::new(), is_expired: false };
        let ending = probe.ended.clone().drop_guard();
        tokio::spawn(async move {
            check.await;
            drop(ending);
        });
        probes.insert(target, probe.clone());
        probe
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn callers_share_a_check_until_it_is_stale() {
        let probes = Probes::default();
        let waited = async |takes, timeout| {
            let begun = Instant::now();
            let check = Box::pin(async move { tokio::time::sleep(Duration::from_secs(takes)).await });
            probes
                .run(Target::Peer(NodeId([1; 32]), Depth::Presence), Duration::from_secs(timeout), check)
                .await;
            begun.elapsed().as_secs()
        };
        assert_eq!(waited(20, 2).await, 2, "it hangs");
        assert_eq!(waited(20, 2).await, 0, "the next caller knows that");
        assert_eq!(waited(20, 30).await, 18, "a patient one gets its result");
        assert_eq!(waited(1, 30).await, 1, "which is stale afterwards");
        assert_eq!(waited(1, 30).await, 0, "a fresh one is used");
    }

    #[tokio::test(start_paused = true)]
    async fn a_clearance_waits_for_a_check_that_begins_after_it_was_asked_for() {
        let probes = Probes::default();
        let start = Instant::now();
        // Returns the second at which the caller has its result.
        let answered = async |asks_at, takes| {
            tokio::time::sleep_until(start + Duration::from_secs(asks_at)).await;
            let check = Box::pin(async move { tokio::time::sleep(Duration::from_secs(takes)).await });
            let target = Target::Peer(NodeId([1; 32]), Depth::Files);
            assert!(probes.run_anew(target, Duration::from_secs(100), check).await);
            start.elapsed().as_secs()
        };
        assert_eq!(tokio::join!(answered(0, 4), answered(1, 4), answered(2, 4)), (4, 8, 8));
        assert_eq!(answered(8, 1).await, 9);
        assert_eq!(answered(9, 1).await, 10, "a result that is one second old is not used");
        assert_eq!(tokio::join!(answered(10, 60), answered(40, 60)), (70, 70), "a slow check is shared");
    }
}
