//! When a drive's shards are listed to find deleted ones. Only a changed folder is listed, so an idle drive can sleep.

use std::time::{Duration, Instant, SystemTime};

/// A changed folder is listed once it has been quiet for so long: a transfer changes it with every shard.
const QUIET: Duration = Duration::from_secs(30);
/// A folder that is never quiet is listed this often.
const MAX_DELAY: Duration = Duration::from_secs(600);

#[derive(Default)]
pub(super) struct Listing {
    modified: Option<SystemTime>,
    /// When the first and the latest change since the last listing were seen.
    changes: Option<(Instant, Instant)>,
}

impl Listing {
    /// Notes the folder's modification time, and returns whether to list it now. A folder that is gone has none, and is due.
    pub(super) fn take_due(&mut self, modified: Option<SystemTime>, now: Instant) -> bool {
        if modified.is_none() {
            return true;
        }
        if std::mem::replace(&mut self.modified, modified) != modified {
            self.changes = Some((self.changes.map_or(now, |(first, _)| first), now));
        }
        self.changes.take_if(|(first, latest)| now >= (*latest + QUIET).min(*first + MAX_DELAY)).is_some()
    }

    /// The longest wait until the next look at the folder.
    pub(super) fn max_wait(&self) -> Duration {
        if self.changes.is_some() { QUIET } else { Duration::MAX }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds of half an hour in which a folder is listed.
    fn listed(modified: fn(u64) -> Option<u64>) -> Vec<u64> {
        let (mut listing, start, secs) = (Listing::default(), Instant::now(), Duration::from_secs);
        let stamp = |at| modified(at).map(|at| SystemTime::UNIX_EPOCH + secs(at));
        (0..1800).filter(|at| listing.take_due(stamp(*at), start + secs(*at))).collect()
    }

    #[test]
    fn every_change_is_followed_by_a_listing() {
        assert_eq!(listed(|at| Some(at.min(100))), [130], "a transfer, then rest");
        assert_eq!(listed(|at| (at != 500).then_some(0)), [30, 500], "the folder is deleted");
        assert_eq!(listed(Some), [600, 1201], "never quiet");
    }
}
