//! Looks at a drive that may hang, such as a share whose server is off.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::oneshot;

/// How long a page waits for a drive.
const PATIENCE: Duration = Duration::from_secs(4);
/// Threads that may be left waiting for drives.
const MAX_STUCK: usize = 32;

/// The paths whose probes timed out. Each thread holds its path until it ends.
static STUCK: Mutex<Vec<Weak<PathBuf>>> = Mutex::new(Vec::new());

/// Runs `look` on a thread of its own, which no shutdown waits for. Gives nothing if `path` does not answer in time, and
/// does not ask there again until it has.
pub async fn probe<T: Send + 'static>(
    path: &Path,
    look: impl FnOnce(&Path) -> T + Send + 'static,
) -> Option<T> {
    if is_stuck(path) {
        return None;
    }
    let (path, (sender, answer)) = (Arc::new(path.to_owned()), oneshot::channel());
    let running = Arc::downgrade(&path);
    std::thread::Builder::new().spawn(move || drop(sender.send(look(&path)))).ok()?;
    let answer = tokio::time::timeout(PATIENCE, answer).await;
    answer.inspect_err(|_| STUCK.lock().push(running)).ok()?.ok()
}

fn is_stuck(path: &Path) -> bool {
    let mut stuck = STUCK.lock();
    stuck.retain(|one| one.strong_count() > 0);
    stuck.len() >= MAX_STUCK || stuck.iter().filter_map(Weak::upgrade).any(|one| *one == path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_drive_that_hangs_is_asked_once_and_holds_up_no_other() {
        let (_release, hang) = std::sync::mpsc::channel::<()>();
        assert_eq!(probe(Path::new("hung"), move |_| hang.recv().is_ok()).await, None);
        assert_eq!(probe(Path::new("hung"), |_| true).await, None);
        assert_eq!(probe(Path::new("sound"), |_| true).await, Some(true));
    }
}
