//! When rounds begin, and how much they read in one sitting a day: every shard within the period, and in between a drive may
//! sleep.

use std::time::Duration;

use safelight_store::db::scrubs::Round;

/// A round begins this part of the period after the last one began, in percent.
const EVERY: u32 = 60;
/// And reads everything in this part of it. So no shard waits longer than the two together: 95 % of the period.
const LENGTH: u32 = 35;
/// A round that is late, for the machine was off, still takes its time: this part of the period, in percent.
const CATCH_UP: u32 = 10;
/// Two sittings are so far apart, in percent of a day: when somebody asks for proofs, which wakes the drive anyway,
const APART_ASKED: u32 = 75;
/// and when nobody does.
const APART: u32 = 100;
/// Proofs are asked for at the same time every day: one that lately was is waited for until then, in percent of a day.
const ASKED_AGAIN: u32 = 125;
/// Whoever asks wakes a drive for so long, in percent of a day.
const AWAKE: u32 = 2;
/// Short periods have shorter days: at least so many.
const LEAST_DAYS: u32 = 30;
/// A drive that others work with is read for a fifth of the time, however late it is.
const REST_BUSY: u32 = 4;
/// And one that nobody else works with for four fifths.
const REST_IDLE: f64 = 0.25;
/// Longest rest.
const REST_MOST: Duration = Duration::from_secs(60);

/// When the round after `round` is to begin, milliseconds since 1970.
pub fn next_start(round: &Round, period: Duration) -> u64 {
    round.started.saturating_add(part(period, EVERY).as_millis() as u64)
}

/// How long what is left of a round that began at `started` may take from `now` on, both milliseconds since 1970.
pub fn time_left(started: u64, now: u64, period: Duration) -> Duration {
    let over = Duration::from_millis(now.saturating_sub(started));
    match part(period, LENGTH).saturating_sub(over) {
        Duration::ZERO => part(period, CATCH_UP),
        left => left,
    }
}

fn part(period: Duration, percent: u32) -> Duration {
    period / 100 * percent
}

/// The time in which a drive is read once.
fn day(period: Duration) -> Duration {
    Duration::from_secs(24 * 3600).min(period / LEAST_DAYS)
}

/// How long until the next sitting, when the last one began at `last` and somebody asked for a proof at `asked`; milliseconds,
/// both since 1970.
pub fn until_sitting(last: u64, asked: u64, now: u64, period: Duration) -> u64 {
    let percent = |percent| (day(period) / 100 * percent).as_millis() as u64;
    let since = |moment: u64| now.saturating_sub(moment);
    let (soon, later) = (percent(APART_ASKED), percent(APART));
    match () {
        () if last > now => 0,
        () if since(last) < soon => soon - since(last),
        () if since(asked) < percent(AWAKE) => 0,
        () if since(asked) < percent(ASKED_AGAIN) => percent(ASKED_AGAIN) - since(asked),
        () => later.saturating_sub(since(last)),
    }
}

/// Bytes to read in one sitting, of so many that are to be read within `time`.
pub fn portion(left: u64, time: Duration, period: Duration) -> u64 {
    let sittings = time.as_secs_f64() / (day(period).as_secs_f64() * f64::from(ASKED_AGAIN) / 100.0);
    (left as f64 / sittings.max(1.0)).ceil() as u64
}

/// How long to rest after a step that took `took`.
pub fn rest(took: Duration, busy: bool) -> Duration {
    let rest = if busy { took * REST_BUSY } else { took.mul_f64(REST_IDLE) };
    rest.min(REST_MOST)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: Duration = Duration::from_secs(24 * 3600);
    const MONTH: Duration = Duration::from_secs(30 * 24 * 3600);

    fn millis(span: Duration) -> u64 {
        span.as_millis() as u64
    }

    /// The longest time between two readings of one shard, and the most sittings that began within a day, over a few rounds of a
    /// volume. Somebody asks for proofs daily at this hour, or nobody does.
    fn play(bytes: u64, disk: f64, busy: bool, asked_at: Option<u64>) -> (Duration, usize) {
        const SHARD: u64 = 1 << 30;
        let start = 1_000 * millis(DAY);
        let (mut now, mut longest, mut last) = (start, 0_u64, 0);
        let mut read = vec![start; (bytes / SHARD) as usize];
        let mut sittings = Vec::new();
        for _ in 0..4 {
            let round = Round { started: now, ..Round::default() };
            let mut at = 0;
            while at < read.len() {
                let asked = asked_at.map_or(0, |hour| {
                    let today = now / millis(DAY) * millis(DAY) + hour * 3_600_000;
                    if today <= now { today } else { today - millis(DAY) }
                });
                let wait = until_sitting(last, asked, now, MONTH);
                if wait > 0 {
                    now += wait.min(60_000);
                    continue;
                }
                last = now;
                sittings.push(now);
                let left = bytes - at as u64 * SHARD;
                let end = left - portion(left, time_left(round.started, now, MONTH), MONTH);
                while at < read.len() && bytes - at as u64 * SHARD > end {
                    let took = Duration::from_secs_f64(SHARD as f64 / disk);
                    // Read in steps of a MiB: the same by the thousand.
                    now += millis(took + 1024 * rest(took / 1024, busy));
                    longest = longest.max(now - read[at]);
                    read[at] = now;
                    at += 1;
                }
            }
            now = now.max(next_start(&round, MONTH));
        }
        let in_a_day =
            |at: &u64| sittings.iter().filter(|other| (*at..at + 17 * 3_600_000).contains(other)).count();
        (Duration::from_millis(longest), sittings.iter().map(in_a_day).max().unwrap_or_default())
    }

    #[test]
    fn every_shard_is_read_within_the_period_in_one_sitting_a_day() {
        for asked_at in [None, Some(0), Some(13)] {
            for (bytes, disk) in [(8 << 30, 5e8), (1 << 40, 1.5e8), (8 << 40, 1.5e8)] {
                let (waited, sittings) = play(bytes, disk, false, asked_at);
                assert!(waited <= MONTH && waited > DAY, "{bytes} bytes: {waited:?}");
                assert_eq!(sittings, 1);
            }
            assert!(play(1 << 40, 1.5e8, true, asked_at).0 <= MONTH, "and beside others' work");
        }
    }

    #[test]
    fn a_drive_is_read_when_proofs_have_woken_it() {
        // The first sitting was at noon, and proofs are asked for at midnight.
        let (hour, mut last) = (3_600_000, 1_000 * millis(DAY) + 12 * 3_600_000);
        for now in (0..10 * 24 * 60).map(|minute| last + minute * 60_000).collect::<Vec<u64>>() {
            let asked = now / millis(DAY) * millis(DAY);
            if until_sitting(last, asked, now, MONTH) == 0 {
                last = now;
            }
        }
        assert!(last % millis(DAY) < hour, "{} hours after midnight", last % millis(DAY) / hour);
    }

    #[test]
    fn it_stays_out_of_the_way_even_when_it_is_late() {
        let took = Duration::from_millis(100);
        assert_eq!((rest(took, true), rest(took, false)), (took * 4, took / 4));
        assert_eq!(rest(Duration::from_secs(900), true), REST_MOST, "a drive that hardly answers");
    }

    #[test]
    fn who_was_off_for_long_does_not_hurry() {
        let left = time_left(0, millis(MONTH * 12), MONTH);
        assert_eq!(left, MONTH / 10);
        assert_eq!(time_left(10, 5, MONTH), part(MONTH, LENGTH), "a clock that was set back");
        assert_eq!(portion(240, left, MONTH), 100);
    }
}
