//! The one line that all uploads of a computer share, to other nodes and to buckets.
//!
//! While something more urgent moves, a transfer is slowed down and never stopped. So it keeps its connection and its progress.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use safelight_proto::vocabulary::Urgency;
use tokio::time::Instant;

/// Transfers that yield get this part of what the more urgent ones take, together.
const YIELDED_SHARE: f64 = 1.0 / 16.0;
/// Where the urgent ones are slow for a reason of their own, the others fill the line up to this part.
const FILLED_SHARE: f64 = 0.5;
/// Bytes a second that keep the other end from timing out.
const LEAST_RATE: f64 = 1024.0;
/// A yielding transfer writes the bytes of this time in one go, seconds.
const PIECE_SECONDS: f64 = 0.2;
/// An urgency keeps the line for so long between two shards, seconds,
const BETWEEN_SHARDS: f64 = 0.5;
/// and so long within one: a socket takes bytes in bursts.
const WITHIN_A_SHARD: f64 = 5.0;
/// Time constants of the present rates and of the line's speed, seconds.
const RATE_SECONDS: f64 = 2.0;
const SPEED_SECONDS: f64 = 60.0;
/// A longer silence is no part of the line's speed, seconds.
const IDLE_SECONDS: f64 = 10.0;
/// Less than this measures no speed.
const MEASURED_BYTES: f64 = 262_144.0;

#[derive(Debug, Default)]
pub struct Uplink(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    classes: [Class; Urgency::COUNT],
    /// Bytes that went and the seconds that they took, both fading.
    carried: (f64, f64),
    /// The same bytes without fading, so that a speed which is known stays so.
    measured_bytes: f64,
}

#[derive(Debug, Default)]
struct Class {
    transfers: u32,
    /// When bytes last passed, and the rate then.
    last: Option<(Instant, f64)>,
}

/// One transfer on the line.
#[derive(Debug)]
pub struct Turn {
    state: Arc<Mutex<State>>,
    urgency: Urgency,
}

impl Uplink {
    pub fn begin(&self, urgency: Urgency) -> Turn {
        self.0.lock().begin(urgency, Instant::now());
        Turn { state: Arc::clone(&self.0), urgency }
    }

    /// Bytes a second that went up lately while there was something to send.
    pub fn speed(&self) -> Option<f64> {
        self.0.lock().speed()
    }

    /// Forgets the speed, as when a limit has changed.
    pub fn measure_anew(&self) {
        let mut state = self.0.lock();
        (state.carried, state.measured_bytes) = ((0.0, 0.0), 0.0);
    }
}

impl Turn {
    /// Takes note of bytes that pass, and says until when to wait before the next.
    pub fn pass(&self, bytes: u64) -> Option<Instant> {
        self.state.lock().pass(self.urgency, bytes, Instant::now())
    }

    /// Bytes that may pass in one go.
    pub fn piece(&self) -> usize {
        self.state.lock().piece(self.urgency, Instant::now())
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut state = self.state.lock();
        state.pass(self.urgency, 0, Instant::now());
        state.classes[self.urgency as usize].transfers -= 1;
    }
}

impl Class {
    fn rate(&self, now: Instant) -> f64 {
        self.last.map_or(0.0, |(at, rate)| rate * (-(now - at).as_secs_f64() / RATE_SECONDS).exp())
    }

    fn is_moving(&self, now: Instant) -> bool {
        let patience = if self.transfers > 0 { WITHIN_A_SHARD } else { BETWEEN_SHARDS };
        self.last.is_some_and(|(at, _)| (now - at).as_secs_f64() < patience)
    }
}

impl State {
    fn begin(&mut self, urgency: Urgency, now: Instant) {
        self.pass(urgency, 0, now);
        self.classes[urgency as usize].transfers += 1;
    }

    fn speed(&self) -> Option<f64> {
        let (bytes, seconds) = self.carried;
        (self.measured_bytes >= MEASURED_BYTES && seconds > 0.0).then(|| bytes / seconds)
    }

    /// The bytes a second of a transfer that has to yield.
    fn allowance(&self, urgency: Urgency, now: Instant) -> Option<f64> {
        let ahead = &self.classes[..urgency as usize];
        let first = ahead.iter().position(|class| class.is_moving(now))?;
        let taken: f64 = ahead.iter().map(|class| class.rate(now)).sum();
        let yielding: u32 = self.classes[first + 1..].iter().map(|class| class.transfers).sum();
        let left = (taken * YIELDED_SHARE).max(self.speed().unwrap_or(0.0) * FILLED_SHARE - taken);
        Some((left / f64::from(yielding.max(1))).max(LEAST_RATE))
    }

    fn piece(&self, urgency: Urgency, now: Instant) -> usize {
        self.allowance(urgency, now).map_or(usize::MAX, |rate| (rate * PIECE_SECONDS) as usize)
    }

    fn pass(&mut self, urgency: Urgency, bytes: u64, now: Instant) -> Option<Instant> {
        self.measure(bytes as f64, now);
        let class = &mut self.classes[urgency as usize];
        class.last = Some((now, class.rate(now) + bytes as f64 / RATE_SECONDS));
        // A piece that was cut before the others began may be large.
        self.allowance(urgency, now).map(|rate| now + Duration::from_secs_f64((bytes as f64 / rate).min(1.0)))
    }

    fn measure(&mut self, bytes: f64, now: Instant) {
        let last = self.classes.iter().filter_map(|class| Some(class.last?.0)).max();
        let open = self.classes.iter().filter(|class| class.transfers > 0).count();
        let patience = if open > 0 { IDLE_SECONDS } else { BETWEEN_SHARDS };
        let Some(gap) = last.map(|last| (now - last).as_secs_f64()).filter(|gap| *gap < patience) else {
            return;
        };
        // A line that is only filled up on purpose shows nothing of its speed.
        let rate: f64 = self.classes.iter().map(|class| class.rate(now)).sum();
        if open < 2 || self.speed().is_none_or(|speed| (rate / speed - FILLED_SHARE).abs() > 0.1) {
            self.measured_bytes += bytes;
            let fade = (-gap / SPEED_SECONDS).exp();
            self.carried = (self.carried.0 * fade + bytes, self.carried.1 * fade + gap);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINE: f64 = 2.5e6;

    /// The archive has the line for a minute. Then a card joins it for five, whose receiver takes `card_rate` at most. Returns
    /// the parts of the line that card and archive get then, and the measured speed.
    fn share(card_rate: f64) -> ([f64; 2], f64) {
        let (mut state, begun) = (State::default(), Instant::now());
        let (mut now, joins) = (begun, begun + Duration::from_secs(60));
        let mut streams = [(joins, Urgency::New, card_rate, 0.0), (begun, Urgency::Archive, LINE, 0.0)];
        while now < joins + Duration::from_secs(300) {
            let (due, urgency, most, sent) = streams.iter_mut().min_by_key(|stream| stream.0).expect("two");
            now = now.max(*due);
            if state.classes[*urgency as usize].transfers == 0 {
                state.begin(*urgency, now);
            }
            let bytes = state.piece(*urgency, now).min(8192) as f64;
            let taken = now + Duration::from_secs_f64(bytes / *most);
            *due = state.pass(*urgency, bytes as u64, now).map_or(taken, |until| until.max(taken));
            *sent += if now >= joins { bytes } else { 0.0 };
            now += Duration::from_secs_f64(bytes / LINE);
        }
        (streams.map(|stream| stream.3 / 300.0 / LINE), state.speed().expect("measured") / LINE)
    }

    #[test]
    fn a_card_takes_the_line_and_the_archive_still_moves() {
        let ([card, archive], speed) = share(LINE);
        assert!(card > 0.9 && archive > 0.04 && (0.95..1.05).contains(&speed), "{card} {archive} {speed}");
    }

    #[test]
    fn a_speed_that_is_known_stays_so() {
        let (mut state, now) = (State::default(), Instant::now());
        state.begin(Urgency::Archive, now);
        state.pass(Urgency::Archive, MEASURED_BYTES as u64, now + Duration::from_secs(1));
        state.pass(Urgency::Archive, 0, now + Duration::from_secs(2));
        assert!(state.speed().is_some());
    }

    #[test]
    fn a_slow_receiver_of_a_card_does_not_hold_up_the_archive() {
        let ([card, archive], _) = share(LINE / 50.0);
        assert!(card > 0.018 && archive > 0.35, "{card} {archive}");
    }
}
