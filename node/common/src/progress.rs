//! Progress as people are told it, with the time that is left.

use std::time::{Duration, Instant};

use crate::reporter::Progress;
use crate::units::{about, bytes, counted, number, plain};

/// The present phase, when it began, and the bytes that were done by then: they say nothing of its pace.
#[derive(Debug, Default)]
pub struct Estimate(Option<(String, Instant, u64)>);

impl Estimate {
    pub fn is_new_phase(&self, progress: &Progress) -> bool {
        self.0.as_ref().is_none_or(|(phase, ..)| *phase != progress.phase)
    }

    pub fn time_left(&mut self, progress: &Progress) -> Option<Duration> {
        if self.is_new_phase(progress) {
            self.0 = Some((progress.phase.clone(), Instant::now(), progress.bytes_done));
        }
        let (_, begun, bytes_before) = self.0.as_ref()?;
        progress
            .seconds_left
            .map(Duration::from_secs)
            .or_else(|| eta(progress, progress.bytes_done.saturating_sub(*bytes_before), begun.elapsed()))
    }
}

fn eta(progress: &Progress, moved: u64, time: Duration) -> Option<Duration> {
    let left = progress.bytes_total?.saturating_sub(progress.bytes_done);
    let pace = moved as f64 / time.as_secs_f64();
    (left > 0 && moved > 0 && time > Duration::from_secs(2))
        .then(|| Duration::from_secs_f64(left as f64 / pace))
}

/// Formats progress as one line.
pub fn line(progress: &Progress, eta: Option<Duration>) -> String {
    let mut parts = vec![plain(&progress.phase)];
    match (progress.files_done, progress.files_total) {
        (done, Some(total)) => parts.push(format!("{} of {}", number(done), counted(total, "file", "files"))),
        (0, None) => {}
        (done, None) => parts.push(counted(done, "file", "files")),
    }
    match (progress.bytes_done, progress.bytes_total) {
        (done, Some(total)) if total > 0 => {
            let percent = done.min(total) as f64 * 100.0 / total as f64;
            parts.push(format!("{} of {} ({percent:.0} %)", bytes(done), bytes(total)));
        }
        (0, _) | (_, Some(_)) => {}
        (done, None) => parts.push(bytes(done)),
    }
    parts.extend(eta.map(|time| format!("{} left", about(time))));
    parts.extend(progress.note.as_deref().map(plain));
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_line_says_it_all() {
        let mut progress = Progress {
            phase: "copying".into(),
            bytes_done: 500_000_000,
            bytes_total: Some(2_000_000_000),
            files_done: 20,
            files_total: Some(1_204),
            seconds_left: None,
            note: Some("1 file retried".into()),
        };
        let eta = eta(&progress, 250_000_000, Duration::from_secs(10));
        assert_eq!(
            line(&progress, eta),
            "copying, 20 of 1,204 files, 500 MB of 2.0 GB (25 %), about 60 s left, 1 file retried"
        );
        progress = Progress { phase: "waiting for friend".into(), ..Progress::default() };
        assert_eq!(line(&progress, None), "waiting for friend");
        progress = Progress { phase: "waiting for to\u{202e}m\n".into(), ..Progress::default() };
        assert_eq!(line(&progress, None), "waiting for to\u{fffd}m\u{fffd}");
    }

    #[test]
    fn no_guess_without_a_pace() {
        let progress = Progress { bytes_total: Some(10), ..Progress::default() };
        assert_eq!(eta(&progress, 0, Duration::from_secs(10)), None);
        assert_eq!(eta(&progress, 5, Duration::from_millis(10)), None);
        assert_eq!(eta(&Progress::default(), 5, Duration::from_secs(10)), None);
    }
}
