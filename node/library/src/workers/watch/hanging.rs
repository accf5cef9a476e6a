//! Accounts for a folder while a call to its drive does not return.

use std::time::{Duration, Instant};

use safelight_common::{blocking, timing};
use safelight_platform::device::marked_shares;

use super::watcher::Watcher;

const HANGS: &str = "its drive is busy, or does not answer";

impl Watcher {
    /// Waits for `work` on the drive, and reports the folder as out of reach once that has taken longer than `timeout`.
    pub async fn report_if_stuck<T>(&self, timeout: Duration, work: impl Future<Output = T>) -> T {
        let begun = Instant::now();
        let shares = blocking(marked_shares).await;
        let was_away = !self.folder.is_here();
        let mut has_come_back = false;
        let mut work = std::pin::pin!(work);
        loop {
            if let Ok(done) = tokio::time::timeout(timing().drive_check.active, &mut work).await {
                return done;
            }
            // Saves go unnoticed during the first scan of a folder, and on a new mount while the call is stuck on the old one.
            has_come_back |= was_away && self.folder.is_here();
            has_come_back |= blocking(marked_shares).await.iter().any(|share| !shares.contains(share));
            if has_come_back {
                self.keep_pending(1).await;
            }
            if begun.elapsed() < timeout {
                continue;
            }
            if has_come_back {
                self.report_stuck(HANGS.into()).await;
            } else {
                self.report_unreachable(HANGS.into()).await;
            }
        }
    }
}
