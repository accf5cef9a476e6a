//! The runner, in virtual time.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use super::*;

type Script = fn(run: usize, &Signal) -> Result<Next, Failure>;

#[derive(Clone)]
struct Scripted {
    script: Script,
    signal: Signal,
    started: Instant,
    runs_ms: Arc<Mutex<Vec<u128>>>,
}

impl Worker for Scripted {
    const JOB: Job = Job { name: "drives", activity: "checking its drives" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.signal]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let mut runs = self.runs_ms.lock();
        runs.push(self.started.elapsed().as_millis());
        (self.script)(runs.len(), &self.signal)
    }
}

fn start(script: Script) -> (Tasks, Scripted) {
    let worker =
        Scripted { script, signal: Signal::default(), started: Instant::now(), runs_ms: Arc::default() };
    let mut tasks = Tasks::new(Health::default());
    tasks.start(worker.clone());
    (tasks, worker)
}

async fn pass(seconds: u64) {
    sleep(Duration::from_secs(seconds)).await;
}

fn states(tasks: &Tasks) -> Vec<WorkerState> {
    tasks.health.documents().iter().map(|worker| worker.state).collect()
}

#[tokio::test(start_paused = true)]
async fn a_worker_sleeps_until_a_change_and_a_burst_costs_one_more_run() {
    let (_tasks, worker) = start(|_, _| Ok(Next::OnChange));
    pass(3600).await;
    for _ in 0..100 {
        worker.signal.raise();
        sleep(Duration::from_millis(1)).await;
    }
    pass(3600).await;
    assert_eq!(*worker.runs_ms.lock(), [0, 3_600_000, 3_600_250]);
}

#[tokio::test(start_paused = true)]
async fn a_change_during_a_run_is_not_lost_and_each_answer_is_followed() {
    let (tasks, worker) = start(|run, signal| {
        if run <= 3 {
            signal.raise();
        }
        let ten = Duration::from_secs(10);
        Ok([Next::OnChange, Next::Within(ten), Next::After(ten), Next::Within(ten), Next::Now, Next::Never]
            [run - 1])
    });
    pass(3600).await;
    assert_eq!(*worker.runs_ms.lock(), [0, 250, 500, 10_500, 20_500, 20_500]);
    assert_eq!(states(&tasks), []);
}

#[tokio::test(start_paused = true)]
async fn failures_back_off_and_are_reported_while_they_last() {
    let (tasks, worker) =
        start(|run, _| if run < 9 { Err(Failure::new("no disk")) } else { Ok(Next::OnChange) });
    pass(50).await;
    assert_eq!(states(&tasks), [WorkerState::Ok]);
    pass(50).await;
    assert_eq!(states(&tasks), [WorkerState::Failing]);
    let warning = tasks.health.warnings()[0].to_string();
    assert!(warning.contains("trouble checking its drives") && warning.contains("no disk"), "{warning}");
    pass(100).await;
    assert_eq!(*worker.runs_ms.lock(), [0, 1, 3, 7, 15, 31, 63, 123, 183].map(|seconds| seconds * 1000));
    assert!(tasks.health.warnings().is_empty());
}

#[tokio::test(start_paused = true)]
async fn changes_shorten_a_backoff_but_do_not_end_it() {
    let (_tasks, worker) = start(|_, signal| {
        signal.raise();
        Err(Failure::new("no disk"))
    });
    pass(600).await;
    let [.., before, last] = worker.runs_ms.lock()[..] else { panic!("too few runs") };
    assert_eq!(last - before, 7500);
}

#[tokio::test(start_paused = true)]
async fn only_a_panic_weakens_the_verdict() {
    let (mut tasks, _) = start(|run, _| if run == 1 { Ok(Next::soon()) } else { panic!("a bug") });
    tasks.spawn(Job { name: "once", activity: "ending by itself" }, async {});
    tasks.spawn(Job { name: "events", activity: "waiting" }, std::future::pending());
    pass(1).await;
    assert!(!tasks.health.has_stopped());
    pass(10).await;
    tasks.shutdown().await;
    assert!(tasks.health.has_stopped());
    assert_eq!(states(&tasks), [WorkerState::Stopped]);
    assert!(
        tasks.health.warnings()[0].to_string().contains("has stopped this computer from checking its drives")
    );
}
