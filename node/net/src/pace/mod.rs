//! How fast shards go: whoever moves bytes asks first how long to wait.

pub mod lines;
mod rate;
pub mod uplink;

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use self::lines::Lines;
use self::uplink::Uplink;

/// Bytes that may pass in one go after a pause, as time.
const BURST: Duration = Duration::from_millis(250);

/// The limits that are set, and those that come of a busy line.
#[derive(Debug, Default)]
pub struct Pace {
    /// What comes in.
    pub down: Bucket,
    /// What goes out.
    pub up: Bucket,
    /// What goes out to other places, beside others' traffic.
    pub lines: Lines,
    /// The order among all that goes out to other places.
    pub uplink: Uplink,
}

/// A rate, shared by all who move bytes in one direction.
#[derive(Debug, Default)]
pub struct Bucket(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    bytes_a_second: Option<u64>,
    /// When all bytes that were let through so far have had their time.
    paid: Option<Instant>,
}

impl Bucket {
    /// Sets the rate; nothing for no limit. Returns whether that is a change.
    pub fn set(&self, bytes_a_second: Option<u64>) -> bool {
        std::mem::replace(&mut *self.0.lock(), State { bytes_a_second, paid: None }).bytes_a_second
            != bytes_a_second
    }

    /// Takes note of bytes that pass, and says until when to wait before the next.
    pub fn pass(&self, bytes: u64) -> Option<Instant> {
        let mut state = self.0.lock();
        let rate = state.bytes_a_second?;
        let now = Instant::now();
        let from = state.paid.map_or(now, |paid| paid.max(now.checked_sub(BURST).unwrap_or(now)));
        let until = from + Duration::from_secs_f64(bytes as f64 / rate as f64);
        state.paid = Some(until);
        (until > now).then_some(until)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt;

    use super::*;
    use safelight_common::Flow;

    #[tokio::test]
    async fn bytes_take_their_time() {
        let bucket = Bucket::default();
        bucket.set(Some(20_000));
        let begun = Instant::now();
        for _ in 0..2 {
            let mut paced = Flow::new(&[0u8; 5_000][..], |bytes| bucket.pass(bytes));
            paced.read_to_end(&mut Vec::new()).await.expect("memory reads");
        }
        assert!(begun.elapsed() >= Duration::from_millis(240), "half a second's bytes, less the burst");
    }
}
