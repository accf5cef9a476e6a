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
    /// By the wall clock, which also runs while the computer sleeps.
    pub ended_ms: u64,
    /// No shard was missing.
    pub was_complete: bool,
}

#[derive(Default)]
pub(crate) struct Probes(Mutex<BTreeMap<Target, Probe>>);

#[derive(Clone)]
struct Probe {
    begun: Instant,
    ended: CancellationToken,
}

impl Probes {
    /// Starts `check`, unless another of this target is fresh or under way, and waits for it. The timeout counts from the start
    /// of the check, so a target that hangs does not delay every caller anew. Returns whether it has ended.
    pub(crate) async fn run(&self, target: Target, timeout: Duration, check: BoxFuture<'static, ()>) -> bool {
        let probe = self.join_or_start(target, check);
        timeout_at(probe.begun + timeout, probe.ended.cancelled()).await.is_ok()
    }

    fn join_or_start(&self, target: Target, check: BoxFuture<'static, ()>) -> Probe {
        let mut probes = self.0.lock();
        let is_usable =
            |probe: &&Probe| !probe.ended.is_cancelled() || probe.begun.elapsed() < timing().drive_freshness;
        if let Some(probe) = probes.get(&target).filter(is_usable) {
            return probe.clone();
        }
        let probe = Probe { begun: Instant::now(), ended: CancellationToken::new() };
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
            let check = Box::pin(tokio::time::sleep(Duration::from_secs(takes)));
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
}
