//! Timeouts for calls to drives, which may hang.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::blocking;
use tokio::sync::Mutex;
use tokio::time::timeout;

/// Time after which a drive counts as unresponsive. A sleeping drive needs ten seconds to spin up.
pub const DRIVE_TIMEOUT: Duration = Duration::from_secs(20);

/// Serialises blocking calls to one drive, so that a hung drive ties up one thread at most.
#[derive(Debug, Clone, Default)]
pub struct Line(Arc<Mutex<()>>);

impl Line {
    /// Runs a blocking call. Returns `None` on timeout.
    pub async fn ask<T: Send + 'static>(&self, question: impl FnOnce() -> T + Send + 'static) -> Option<T> {
        self.ask_within(DRIVE_TIMEOUT, question).await
    }

    async fn ask_within<T: Send + 'static>(
        &self,
        patience: Duration,
        question: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        let line = Arc::clone(&self.0);
        let asked = async {
            let turn = line.lock_owned().await;
            blocking(move || (question(), drop(turn)).0).await
        };
        timeout(patience, asked).await.ok()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use super::*;

    #[tokio::test]
    async fn a_drive_that_keeps_a_question_is_asked_nothing_more_until_it_answers() {
        let (line, short) = (Line::default(), Duration::from_millis(20));
        let ((answer, kept), (ask, asked)) = (channel::<()>(), channel());
        assert_eq!(line.ask(|| 7).await, Some(7));
        assert!(line.ask_within(short, move || kept.recv().is_ok()).await.is_none());
        for _ in 0..3 {
            let ask = ask.clone();
            assert!(line.ask_within(short, move || ask.send(())).await.is_none());
        }
        assert!(asked.try_recv().is_err());
        drop(answer);
        assert_eq!(line.ask(|| 8).await, Some(8));
    }
}
