//! The hours of the day in which shards may go to and from other nodes, by the clock on the wall where the node stands.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use chrono::{Local, Timelike};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::clock::wall_millis;
use crate::pause::Pause;

/// Minutes of a day.
const DAY: u16 = 24 * 60;
/// Most spans of time in one setting.
const MOST: usize = 16;

/// Some spans of the day, each in minutes since midnight: from, and to before; one that ends before it begins goes over
/// midnight.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hours(Vec<(u16, u16)>);

/// A text that names no hours.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is not a range of hours. Write one such as 22:00-07:00, several separated by commas, or none")]
pub struct NotHours(String);

impl Hours {
    /// Whether `minute` of the day is within them.
    pub fn contains(&self, minute: u16) -> bool {
        self.0.iter().any(|(from, to)| match from < to {
            true => (*from..*to).contains(&minute),
            false => minute >= *from || minute < *to,
        })
    }

    /// As other nodes are told of them.
    pub fn to_utc(&self) -> String {
        self.shifted(-minutes_from_utc()).to_string()
    }

    /// Those that another node has told of, by the clock here.
    pub fn from_utc(text: &str) -> Option<Self> {
        Some(text.parse::<Self>().ok()?.shifted(minutes_from_utc()))
    }

    fn shifted(&self, minutes: i32) -> Self {
        let shift = |minute: u16| (i32::from(minute) + minutes).rem_euclid(DAY.into()) as u16;
        Self(self.0.iter().map(|(from, to)| (shift(*from), shift(*to))).collect())
    }

    /// The hours that both have, if there are any.
    pub fn shared_with(&self, other: &Self) -> Option<Self> {
        let minutes: Vec<u16> =
            (0..DAY).filter(|minute| self.contains(*minute) && other.contains(*minute)).collect();
        let spans = minutes.chunk_by(|a, b| a + 1 == *b).map(|run| (run[0], run[0] + run.len() as u16));
        (!minutes.is_empty()).then(|| Self(spans.collect()))
    }

    /// When they begin, as `22:00`; nothing within them.
    pub fn opens_at(&self) -> Option<String> {
        let minute = minute_now();
        (!self.contains(minute)).then(|| self.next_begin(minute))
    }

    /// When they begin next after `minute` of the day, as a clock shows it.
    fn next_begin(&self, minute: u16) -> String {
        let wait = |from: &u16| (from + DAY - minute) % DAY;
        clock(self.0.iter().map(|(from, _)| *from).min_by_key(wait).unwrap_or_default())
    }

    /// How long it takes from `minute` of the day until so much of the time was within them.
    fn time_for(&self, minute: u16, busy: Duration) -> Duration {
        let daily = (self.share() * f64::from(DAY)).round() as u64 * 60;
        let days = busy.as_secs().saturating_sub(1) / daily;
        let rest = busy.as_secs() - days * daily;
        let mut open = (0..DAY).filter(|ahead| self.contains((minute + ahead) % DAY));
        let whole_minutes = rest.saturating_sub(1) / 60;
        let last = u64::from(open.nth(whole_minutes as usize).unwrap_or(DAY));
        Duration::from_secs(days.saturating_mul(86_400).saturating_add((last - whole_minutes) * 60 + rest))
    }

    /// The share of a day that they are, above 0.
    pub fn share(&self) -> f64 {
        let minutes = (0..DAY).filter(|minute| self.contains(*minute)).count();
        minutes as f64 / f64::from(DAY)
    }
}

impl FromStr for Hours {
    type Err = NotHours;

    fn from_str(text: &str) -> Result<Self, NotHours> {
        let wrong = || NotHours(text.to_owned());
        let clock = |text: &str| -> Option<u16> {
            let (hour, minute) = text.trim().split_once(':')?;
            let digits = |text: &str| (text.len() <= 2).then(|| text.parse::<u16>().ok()).flatten();
            let (hour, minute) = (digits(hour)?, digits(minute).filter(|minute| *minute < 60)?);
            Some(hour * 60 + minute).filter(|minutes| *minutes <= DAY)
        };
        let span = |text: &str| {
            let (from, to) = text.split_once('-')?;
            let (from, to) = (clock(from).filter(|from| *from < DAY)?, clock(to)?);
            // All day long is no limit, and no minute is none at all: both are surely meant otherwise.
            (from != to && to - to / DAY * DAY != from).then_some((from, to))
        };
        let spans: Option<Vec<(u16, u16)>> = text.split(',').map(span).collect();
        spans.filter(|spans| spans.len() <= MOST).map(Self).ok_or_else(wrong)
    }
}

impl fmt::Display for Hours {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let spans = self.0.iter().map(|(from, to)| format!("{}-{}", clock(*from), clock(*to)));
        f.write_str(&spans.collect::<Vec<_>>().join(","))
    }
}

fn clock(minutes: u16) -> String {
    format!("{:02}:{:02}", minutes / 60, minutes % 60)
}

/// The minute of the day, by the clock on the wall.
fn minute_now() -> u16 {
    let now = Local::now();
    (now.hour() * 60 + now.minute()) as u16
}

fn minutes_from_utc() -> i32 {
    Local::now().offset().local_minus_utc() / 60
}

/// Whether shards may go now.
#[derive(Debug)]
pub struct Gate {
    hours: Mutex<Option<Hours>>,
    pause: Mutex<Pause>,
    open: watch::Sender<bool>,
}

impl Default for Gate {
    fn default() -> Self {
        Self { hours: Mutex::default(), pause: Mutex::default(), open: watch::channel(true).0 }
    }
}

impl Gate {
    /// Sets the hours, nothing for all day, and the pause. Says whether it is open now.
    pub fn set(&self, hours: Option<Hours>, pause: Pause) -> bool {
        *self.pause.lock() = pause;
        *self.hours.lock() = hours;
        self.look();
        self.is_open()
    }

    /// Looks at the clock; says whether it has opened or closed since the last look.
    pub fn look(&self) -> bool {
        let open = self.delay().is_none();
        self.open.send_if_modified(|was| std::mem::replace(was, open) != open)
    }

    /// The hours that are set.
    pub fn hours(&self) -> Option<Hours> {
        self.hours.lock().clone()
    }

    /// Whether shards may go now.
    pub fn is_open(&self) -> bool {
        *self.open.borrow()
    }

    /// The pause, while it lasts.
    pub fn pause(&self) -> Option<Pause> {
        Some(*self.pause.lock()).filter(|pause| pause.until_ms > wall_millis())
    }

    /// When the hours begin, as `22:00`; nothing within them.
    pub fn opens_at(&self) -> Option<String> {
        self.hours()?.opens_at()
    }

    /// When shards may go again, as `after 22:00`; nothing while they may.
    pub fn delay(&self) -> Option<String> {
        self.pause().map(|_| "the pause".into()).or_else(|| self.opens_at()).map(|end| format!("after {end}"))
    }

    /// How long it takes from now until it has been open for `busy` within the hours of the `receiver`; nothing if that time never comes.
    pub fn time_for(&self, busy: Duration, receiver: Option<&Hours>) -> Option<Duration> {
        let hours = match (self.hours(), receiver) {
            (Some(own), Some(theirs)) => Some(own.shared_with(theirs)?),
            (own, theirs) => own.or(theirs.cloned()),
        };
        let paused = self.pause.lock().left(wall_millis())?;
        let minute = ((u64::from(minute_now()) + paused.as_secs() / 60) % u64::from(DAY)) as u16;
        paused.checked_add(hours.map_or(busy, |hours| hours.time_for(minute, busy)))
    }

    /// Returns when shards may not go any more.
    pub async fn closed(&self) {
        // The sender lives as long as this gate, so the wait ends with a closing.
        let _ = self.open.subscribe().wait_for(|open| !open).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hours_are_compared_across_zones_and_midnight() {
        assert_eq!(hours("22:00-24:00,00:30-07:00").shifted(-90), hours("20:30-22:30,23:00-05:30"));
        assert_eq!(
            hours("22:00-07:00").shared_with(&hours("06:00-23:00")),
            Some(hours("06:00-07:00,22:00-23:00"))
        );
        assert_eq!(hours("22:00-07:00").shared_with(&hours("07:00-22:00")), None);
    }

    fn hours(text: &str) -> Hours {
        text.parse().expect("hours")
    }

    #[test]
    fn over_midnight_and_several() {
        let night = hours("22:00-07:00");
        for (minute, within) in
            [(22 * 60 - 1, false), (22 * 60, true), (DAY - 1, true), (0, true), (419, true), (420, false)]
        {
            assert_eq!(night.contains(minute), within, "{minute}");
        }
        let both = hours(" 9:30-10:00, 18:00-24:00");
        assert!(both.contains(570) && !both.contains(600) && both.contains(DAY - 1) && !both.contains(0));
        assert_eq!(both.to_string(), "09:30-10:00,18:00-24:00");
        assert!((night.share() - 9.0 / 24.0).abs() < 1e-9);
        let begins = |minute| both.next_begin(minute);
        assert_eq!((begins(0), begins(600), begins(1439)), ("09:30".into(), "18:00".into(), "09:30".into()));
    }

    #[test]
    fn work_is_done_within_the_hours_alone() {
        let takes = |from: u16, busy: u64| {
            hours("22:00-07:00").time_for(from * 60, Duration::from_secs(busy * 3600)).as_secs() as f64
                / 3600.0
        };
        assert_eq!(
            [takes(23, 2), takes(12, 2), takes(6, 2), takes(22, 9), takes(22, 19)],
            [2.0, 12.0, 17.0, 9.0, 49.0]
        );
    }

    #[test]
    fn what_are_no_hours() {
        for text in [
            "",
            "night",
            "22:00",
            "22:00-",
            "25:00-07:00",
            "22:60-07:00",
            "24:00-07:00",
            "7-9",
            "08:00-08:00",
            "00:00-24:00",
            "22:00-07:00,",
            "022:00-07:00",
        ] {
            assert!(text.parse::<Hours>().is_err(), "{text}");
        }
        assert!(vec!["1:00-2:00"; MOST + 1].join(",").parse::<Hours>().is_err());
    }

    #[tokio::test]
    async fn a_gate_closes_and_opens() {
        let gate = Gate::default();
        assert!(gate.is_open() && gate.delay().is_none());
        let now = Local::now();
        let minute = now.hour() * 60 + now.minute();
        let clock = |minute: u32| format!("{:02}:{:02}", minute / 60 % 24, minute % 60);
        let other = hours(&format!("{}-{}", clock(minute + 700), clock(minute + 760)));
        assert!(!gate.set(Some(other), Pause::default()));
        assert_eq!(gate.opens_at(), Some(clock(minute + 700)));
        gate.closed().await;
        assert!(!gate.look(), "nothing has changed");
        assert!(
            gate.set(
                Some(hours(&format!("{}-{}", clock(minute + 1430), clock(minute + 30)))),
                Pause::default()
            )
        );
        assert!(!gate.set(None, Pause::UNTIL_RESUMED) && gate.time_for(Duration::ZERO, None).is_none());
        assert!(gate.set(None, Pause { until_ms: 1 }) && gate.delay().is_none());
    }
}
