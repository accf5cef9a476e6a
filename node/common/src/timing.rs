//! Policy delays: how long a node chooses to wait. Timeouts for networks and drives stand beside their use, and are never shortened.

use std::sync::LazyLock;
use std::time::Duration;

/// Where this variable is `1`, a debug build runs with [`Timing::QUICK`]. Other builds ignore it.
pub const QUICK_VARIABLE: &str = "SAFELIGHT_TEST_QUICK";

/// The delays of this process.
pub fn timing() -> &'static Timing {
    static IS_QUICK: LazyLock<bool> = LazyLock::new(|| {
        cfg!(debug_assertions) && std::env::var_os(QUICK_VARIABLE).is_some_and(|value| value == "1")
    });
    if *IS_QUICK { &Timing::QUICK } else { &Timing::REAL }
}

/// The time between two checks of something that sends no signal.
#[derive(Debug, Clone, Copy)]
pub struct Period {
    pub active: Duration,
    pub idle: Duration,
}

/// Defines [`Timing`] from a table of `field: type = real, quick;`.
macro_rules! delays {
    ($($(#[$doc:meta])+ $field:ident: $type:ty = $real:expr, $quick:expr;)+) => {
        #[derive(Debug)]
        pub struct Timing {
            $($(#[$doc])+ pub $field: $type,)+
        }

        impl Timing {
            pub const REAL: Self = Self { $($field: $real,)+ };
            /// For tests of the real program.
            pub const QUICK: Self = Self { $($field: $quick,)+ };
        }
    };
}

delays! {
    /// A node is idle once its core has not changed for so long, and no photos move.
    idle_after: Duration = secs(30), secs(10);
    /// The core hears of time.
    tick: Period = period(millis(250), secs(5)), period(millis(250), secs(1));
    /// Workers ask the core what time has made due.
    due_check: Period = period(secs(1), secs(15)), period(secs(1), secs(2));

    /// A worker's shortest pause between two runs, so that a burst of changes costs one.
    debounce: Duration = millis(250), millis(200);
    /// The same for work that goes through the whole library.
    batch: Duration = secs(3), millis(500);
    /// Pauses that grow with the cost of a run end here.
    max_pause: Duration = secs(60), secs(1);
    /// The backoff after a worker's first failure.
    first_retry: Duration = secs(1), millis(250);
    /// The backoff doubles up to this.
    max_retry: Duration = secs(60), secs(2);
    /// A worker that has failed for so long is reported.
    failing_after: Duration = secs(60), secs(5);

    /// Drives and the data folder's disk are checked. Often enough that the page cache answers, and a drive can sleep.
    drive_check: Period = period(secs(5), secs(60)), period(secs(1), secs(60));
    /// An unused drive is read past the page cache, to notice that it has died. That wakes it.
    drive_probe: Duration = secs(24 * 60 * 60), secs(20);
    /// A check of a drive is reused for a status for so long, but never for a clearance.
    drive_freshness: Duration = secs(2), secs(1);
    /// A dead drive, or a shard whose read failed, is tried again.
    dead_drive_retry: Duration = secs(60), secs(5);
    /// A node that starts waits so long to hear whether another has its drives in use.
    drive_claim: Duration = secs(15), secs(6);
    /// A listing of a bucket is reused for so long while the same question is repeated.
    bucket_freshness: Duration = secs(60), secs(5);
    /// A bucket's node checks its own state. That costs no request.
    bucket_check: Period = period(secs(2), secs(20)), period(millis(500), secs(2));

    /// A file that has stayed the same for so long is finished.
    file_settled: Duration = secs(5), secs(1);
    /// A file is usually in the library so long after it was first seen. From then on it counts in the verdict.
    file_overdue: Duration = secs(30), secs(15);
    /// Other computers hear of files that are under way once there have been some for so long.
    backlog_lasting: Duration = secs(8), secs(5);
    /// They hear so much later of a count that changes no verdict.
    backlog_recount: Duration = secs(300), secs(10);
    /// The shortest pause between two scans of a folder.
    folder_pause: Duration = secs(1), millis(250);
    /// A small folder is scanned although the system has reported no change.
    folder_rescan: Duration = secs(10), secs(2);
    /// A mounted share shows another computer's save after this time at the latest. NFS caches a listing for up to 60 seconds.
    share_cache: Duration = secs(75), secs(3);
    /// Mounts are searched for new memory cards.
    card_check: Duration = secs(2), millis(500);
    /// Uploads are taken in once nobody has sent anything for so long.
    upload_lull: Duration = secs(5), secs(1);

    /// Ports, certificates and the gateway are checked.
    web_check: Period = period(secs(3), secs(15)), period(secs(1), secs(1));
    /// Each computer leaves an alert to the one before it for at least so long.
    alert_turn: Duration = secs(20), secs(5);
    /// A computer that is being retired must have had nothing to back up for so long: a save takes a moment to be noticed.
    departure_lull: Duration = secs(6), secs(2);
}

impl Timing {
    /// A pause of `wanted`, but no shorter than `least` and no longer than [`Self::max_pause`].
    pub fn pause(&self, least: Duration, wanted: Duration) -> Duration {
        wanted.min(self.max_pause).max(least)
    }
}

const fn period(active: Duration, idle: Duration) -> Period {
    Period { active, idle }
}

const fn secs(count: u64) -> Duration {
    Duration::from_secs(count)
}

const fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}
