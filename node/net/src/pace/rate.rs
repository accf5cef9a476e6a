//! How fast to send so that a line is used and stays quick for everybody else.
//!
//! Whatever is sent faster than the line takes waits in the router, and all that comes after it waits, too: web pages, calls.
//! So small signals go along, and the time until their echo comes back tells how much is waiting. While nothing waits, the
//! rate grows; when something does, it falls below what the line was seen to carry, until the router has caught up.

use std::collections::VecDeque;

/// Between two signals, seconds.
pub const SIGNAL_EVERY: f64 = 0.05;
/// Rate of the first moments, bytes a second.
const FIRST: f64 = 262_144.0;
/// It never falls below this, so that photos get through even when others fill the line all day.
const LEAST: f64 = 16_384.0;
/// Bytes wait in the router when an echo takes so much longer than on an idle line, seconds, beside what varies anyway.
const TOLERATED: f64 = 0.010;
/// An echo that is late by so much, beside a round trip in which a lost packet is sent again, needs no second one to be believed.
const LATE: f64 = 0.100;
/// The rate after that: this part of what the line carried, less what the router has to catch up.
const BACK: f64 = 0.97;
/// The same after a single late echo, of the rate before it.
const BACK_AFTER_LATE: f64 = 0.9;
/// The rate grows by this part with each echo, soon after the line was full,
const GROWTH_SLOW: f64 = 0.005;
/// more and more with each echo after this many,
const SLOW_ECHOES: u32 = 30;
/// and at most this.
const GROWTH_MOST: f64 = 0.1;
/// Echoes whose quickest shows how much waits now: one alone may be late for other reasons.
const JUDGED: usize = 4;
/// Echoes over which the line's speed is measured.
const MEASURED: usize = 8;
/// An idle line's echo time is the least of some spans of this length, seconds: the way may change.
const SPAN: f64 = 10.0;
const SPANS: usize = 4;

/// The rate of one line. All times are seconds, those of moments since any fixed one.
#[derive(Debug)]
pub struct Rate {
    bytes_a_second: f64,
    /// The quickest echo of each span, the present one last.
    quickest: VecDeque<(f64, f64)>,
    echoes: VecDeque<Echo>,
    /// How much echo times vary by themselves.
    spread: f64,
    /// From then on echoes show the effect of the last change.
    settled_at: f64,
    /// Echoes since the line was last full.
    clear: u32,
    /// The rate to go on with once the router has caught up.
    resumed: Option<f64>,
    /// What the line last carried with nothing waiting. It is tried once more after a delay, since Wi-Fi and TCP stall for moments.
    proven: Option<f64>,
}

#[derive(Debug, Clone, Copy)]
struct Echo {
    came: f64,
    took: f64,
    /// Bytes that were sent before its signal: when it comes, they have arrived.
    bytes: u64,
}

impl Default for Rate {
    fn default() -> Self {
        Self {
            bytes_a_second: FIRST,
            quickest: VecDeque::new(),
            echoes: VecDeque::new(),
            spread: 0.002,
            settled_at: 0.0,
            clear: u32::MAX,
            resumed: None,
            proven: None,
        }
    }
}

impl Rate {
    /// The line is used again: it begins near to what was right before, and measures anew what an echo takes.
    pub fn again(&self) -> Self {
        Self { bytes_a_second: (self.bytes_a_second / 2.0).max(FIRST), ..Self::default() }
    }

    pub fn bytes_a_second(&self) -> f64 {
        self.bytes_a_second
    }

    /// The oldest signal without an echo has been on its way for `age`.
    pub fn waits(&mut self, now: f64, age: f64) {
        let late = self.idle().is_some_and(|idle| age > 2.0 * idle + LATE + 2.0 * self.spread);
        if late && now >= self.settled_at {
            self.resumed = Some(self.resumed.unwrap_or(self.bytes_a_second) * BACK_AFTER_LATE);
            self.fall(self.bytes_a_second / 2.0, now + 2.0 * SIGNAL_EVERY);
        }
    }

    /// An echo came. So many bytes had been sent before its signal.
    pub fn echoed(&mut self, now: f64, took: f64, bytes: u64) {
        match self.quickest.back_mut() {
            Some((begun, least)) if now - *begun < SPAN => *least = least.min(took),
            _ => self.quickest.push_back((now, took)),
        }
        self.quickest.drain(..self.quickest.len().saturating_sub(SPANS));
        self.echoes.push_back(Echo { came: now, took, bytes });
        self.echoes.drain(..self.echoes.len().saturating_sub(MEASURED));
        let judged = self.echoes.iter().rev().take(JUDGED).map(|echo| echo.took);
        let (now_takes, idle) = (judged.fold(f64::MAX, f64::min), self.idle().unwrap_or(took));
        self.spread += ((took - now_takes).min(0.04) - self.spread) / 32.0;
        if now < self.settled_at {
            return;
        }
        let (waits, tolerated) = (now_takes - idle, TOLERATED + self.spread);
        let carried = self.carried();
        if let Some(carried) = carried.filter(|_| waits > tolerated && self.echoes.len() >= JUDGED) {
            let full = carried.min(self.resumed.unwrap_or(self.bytes_a_second));
            self.resumed = Some(full * BACK);
            self.fall(full * (BACK - 2.0 * waits).max(0.25), now + idle + waits + 4.0 * SIGNAL_EVERY);
        } else if waits <= tolerated / 2.0 {
            self.grow(idle, carried);
        }
    }

    fn grow(&mut self, idle: f64, carried: Option<f64>) {
        self.clear = self.clear.saturating_add(1);
        let quicker = f64::from(self.clear.saturating_sub(SLOW_ECHOES).min(1000)) / 1000.0;
        // The longer the way, the later a change shows.
        let growth = (GROWTH_SLOW + quicker).min(GROWTH_MOST) * (0.1 / idle.max(0.1));
        let resumed = self.resumed.take().map(|rate| rate.max(self.proven.take().unwrap_or(0.0) * BACK));
        self.bytes_a_second = resumed.unwrap_or(0.0).max(self.bytes_a_second * (1.0 + growth));
        // Where there was less to send than the line takes, nothing is known of what it takes.
        if let Some(carried) =
            carried.filter(|_| self.echoes.len() == MEASURED && self.clear as usize >= MEASURED)
        {
            self.bytes_a_second = self.bytes_a_second.min((2.0 * carried).max(FIRST));
            if self.echoes.back().is_some_and(|echo| echo.took < idle + TOLERATED) {
                self.proven = Some(carried);
            }
        }
    }

    fn fall(&mut self, rate: f64, settled_at: f64) {
        self.bytes_a_second = rate.max(LEAST);
        self.settled_at = settled_at;
        self.clear = 0;
        self.echoes.clear();
    }

    /// What an echo takes on the idle line.
    fn idle(&self) -> Option<f64> {
        self.quickest.iter().map(|(_, took)| *took).reduce(f64::min)
    }

    /// Bytes a second that arrived lately. Of the two echoes at either end the quicker one counts: the other may have waited for a lost packet.
    fn carried(&self) -> Option<f64> {
        let quicker = |one: &&Echo, other: &&Echo| one.took.total_cmp(&other.took);
        let (first, last) =
            (self.echoes.iter().take(2).min_by(quicker)?, self.echoes.iter().rev().take(2).min_by(quicker)?);
        let span = last.came - first.came;
        (span > 2.0 * SIGNAL_EVERY).then(|| (last.bytes - first.bytes) as f64 / span)
    }
}

#[cfg(test)]
mod tests {
    use rand_chacha::ChaCha8Rng;
    use rand_chacha::rand_core::{Rng, SeedableRng};

    use super::*;

    /// A line with a router in front of it that keeps a second's bytes.
    struct Line {
        bytes_a_second: f64,
        /// What an echo takes when nothing waits.
        idle: f64,
        /// How much later echoes may come for other reasons.
        varies: f64,
        /// The part of the echoes that wait for a lost packet.
        resent: f64,
    }

    /// What came of a minute of sending.
    #[derive(Debug)]
    struct Outcome {
        /// The part of the line that was used, of what `others` left.
        used: f64,
        /// How long whatever else is sent had to wait in the router, at least in one of 20 moments.
        wait: f64,
    }

    impl Line {
        /// Sends for a minute, and looks at what comes after the first five seconds.
        fn send(&self, others: impl Fn(f64) -> f64) -> Outcome {
            const STEP: f64 = 0.001;
            let (mut dice, mut rate) = (ChaCha8Rng::seed_from_u64(1), Rate::default());
            let (mut queue, mut sent, mut next) = (0.0_f64, 0.0, 0.0);
            let mut signals: VecDeque<(f64, f64, f64)> = VecDeque::new();
            let (mut used, mut free, mut waits) = (0.0, 0.0, Vec::new());
            for step in 0..60_000 {
                let now = f64::from(step) * STEP;
                let takes = self.bytes_a_second - others(now);
                let bytes = rate.bytes_a_second() * STEP;
                (sent, queue) = (sent + bytes, queue + bytes);
                let gone = queue.min(takes * STEP);
                queue = (queue - gone).min(self.bytes_a_second);
                if now > 5.0 {
                    (used, free) = (used + gone, free + takes * STEP);
                    waits.push(queue / takes);
                }
                if now >= next {
                    next = now + SIGNAL_EVERY;
                    let mut draw = || f64::from(dice.next_u32()) / f64::from(u32::MAX);
                    let late = draw() * self.varies
                        + if draw() < self.resent { draw().powi(3) * 4.0 * self.idle } else { 0.0 };
                    let mut moments = (step..).map(|step| f64::from(step) * STEP);
                    let moves = moments.find(|at| others(*at) < self.bytes_a_second).expect("a stall ends");
                    let arrives = moves + queue / (self.bytes_a_second - others(moves)) + self.idle + late;
                    let arrives = signals.back().map_or(arrives, |(before, ..)| arrives.max(*before));
                    signals.push_back((arrives, now, sent));
                    rate.waits(now, now - signals[0].1);
                }
                while let Some(&(_, begun, bytes)) = signals.front().filter(|signal| signal.0 <= now) {
                    signals.pop_front();
                    rate.echoed(now, now - begun, bytes as u64);
                }
            }
            waits.sort_by(f64::total_cmp);
            Outcome { used: used / free, wait: waits[waits.len() * 19 / 20] }
        }
    }

    #[test]
    fn lines_are_used_and_stay_quick() {
        for megabits in [1.0, 5.0, 20.0, 100.0, 1000.0] {
            for idle in [0.004, 0.02, 0.04] {
                let line = Line { bytes_a_second: megabits * 125_000.0, idle, varies: 0.003, resent: 0.0 };
                let outcome = line.send(|_| 0.0);
                assert!(
                    outcome.used >= 0.96 && outcome.wait < 0.05,
                    "{megabits} Mbit/s, {idle} s: {outcome:?}"
                );
            }
        }
    }

    #[test]
    fn a_wireless_line_is_not_taken_for_a_full_one() {
        let outcome = Line { bytes_a_second: 2.5e6, idle: 0.02, varies: 0.03, resent: 0.0 }.send(|_| 0.0);
        assert!(outcome.used >= 0.8 && outcome.wait < 0.05, "{outcome:?}");
    }

    #[test]
    fn nor_is_one_that_loses_packets() {
        let outcome = Line { bytes_a_second: 2.5e6, idle: 0.03, varies: 0.003, resent: 0.3 }.send(|_| 0.0);
        assert!(outcome.used >= 0.93 && outcome.wait < 0.06, "{outcome:?}");
    }

    #[test]
    fn nor_one_that_stalls_for_a_moment() {
        let stalls = |now| if now % 10.0 > 9.75 { 2.5e6 } else { 0.0 };
        let outcome = Line { bytes_a_second: 2.5e6, idle: 0.03, varies: 0.003, resent: 0.0 }.send(stalls);
        assert!(outcome.used >= 0.96, "{outcome:?}");
    }

    #[test]
    fn others_have_their_part_at_once() {
        let call = |now| if (20.0..40.0).contains(&now) { 1.5e6 } else { 0.0 };
        let outcome = Line { bytes_a_second: 2.5e6, idle: 0.02, varies: 0.003, resent: 0.0 }.send(call);
        assert!(outcome.used >= 0.75 && outcome.wait < 0.08, "{outcome:?}");
    }
}
