//! What a command reports on its way, on standard error: a bar for a person who watches, else a line now and then.

use std::io;
use std::io::IsTerminal;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use safelight_common::progress::{Estimate, line};
use safelight_common::screen::tell;
use safelight_common::{Progress, Report};
use safelight_core::shown::plain;

/// Pause between two lines where nobody watches.
const LINE_PAUSE: Duration = Duration::from_secs(5);

/// Shows reports until it is dropped.
#[derive(Debug)]
pub struct Display {
    /// The bar, where standard error is a terminal.
    bar: Option<ProgressBar>,
    estimate: Estimate,
    spoke: Option<Instant>,
}

impl Display {
    /// A display that shows nothing yet.
    pub fn new() -> Self {
        let bar = io::stderr().is_terminal().then(|| {
            let bar = ProgressBar::new_spinner();
            bar.enable_steady_tick(Duration::from_millis(120));
            bar
        });
        Self { bar, estimate: Estimate::default(), spoke: None }
    }

    pub fn show(&mut self, report: Report) {
        match (report, &self.bar) {
            (Report::Notice(text), Some(bar)) => bar.println(plain(&text)),
            (Report::Notice(text), None) => tell(&plain(&text)),
            (Report::Progress(progress), _) => self.advance(&progress),
        }
    }

    fn advance(&mut self, progress: &Progress) {
        let fresh = self.estimate.is_new_phase(progress);
        let text = line(progress, self.estimate.time_left(progress));
        let Some(bar) = &self.bar else {
            let due = self.spoke.is_none_or(|spoke| spoke.elapsed() >= LINE_PAUSE);
            if fresh || due {
                self.spoke = Some(Instant::now());
                tell(&text);
            }
            return;
        };
        if fresh {
            let template = match progress.bytes_total {
                Some(_) => "{spinner} {bar:24} {msg}",
                None => "{spinner} {msg}",
            };
            // The templates are ours and tested; one that does not parse leaves the plain spinner.
            if let Ok(style) = ProgressStyle::with_template(template) {
                bar.set_style(style);
            }
        }
        if let Some(total) = progress.bytes_total {
            bar.set_length(total.max(1));
            bar.set_position(if total == 0 { 1 } else { progress.bytes_done.min(total) });
        }
        bar.set_message(text);
    }
}

impl Drop for Display {
    fn drop(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_templates_parse() {
        assert!(ProgressStyle::with_template("{spinner} {bar:24} {msg}").is_ok());
        assert!(ProgressStyle::with_template("{spinner} {msg}").is_ok());
    }
}
