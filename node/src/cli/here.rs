//! Commands that this process performs itself, without a node that runs.

use std::thread;
use std::time::Duration;

use safelight_commands::runtime::{STACK_BYTES, new_runtime};
use safelight_common::{Failure, Reporter};
use tokio::runtime::Runtime;

use super::progress::Display;

/// Tasks that still run when a command is over get so long.
const SHUTDOWN: Duration = Duration::from_secs(2);
/// Pause between two looks at what a command reports.
const LOOK_PAUSE: Duration = Duration::from_millis(100);

/// Does `work` and shows what it reports meanwhile.
pub fn attend<T: Send>(patience: Duration, work: impl FnOnce(&Reporter) -> T + Send) -> T {
    let (reporter, reports) = Reporter::new(patience);
    thread::scope(|scope| {
        let worker = thread::Builder::new().stack_size(STACK_BYTES);
        let working = worker.spawn_scoped(scope, move || work(&reporter)).expect("a command gets its thread");
        let mut display = Display::new();
        loop {
            let over = working.is_finished();
            reports.take().into_iter().for_each(|report| display.show(report));
            if over {
                break;
            }
            thread::sleep(LOOK_PAUSE);
        }
        working.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// Does asynchronous work in a runtime of its own.
pub fn block_on<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    with_runtime(|runtime| runtime.block_on(work))
}

/// Lends a runtime to `work`, whose background tasks go on between its steps.
pub fn with_runtime<T>(work: impl FnOnce(&Runtime) -> Result<T, Failure>) -> Result<T, Failure> {
    let runtime = new_runtime()?;
    let done = work(&runtime);
    // What still runs in the background has nothing to say any more.
    runtime.shutdown_timeout(SHUTDOWN);
    done
}
