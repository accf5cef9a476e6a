//! Keeps the index of the journal up to date, and this computer's histories whole.

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::Failure;
use safelight_engine::Engine;

use crate::journal::{mend, read_new};

/// Between two rounds: this, or so many times as long as the last one took, up to a limit.
const ROUND: Duration = Duration::from_millis(500);
const ROUND_FACTOR: u32 = 20;
const LONGEST_ROUND: Duration = Duration::from_secs(30);

/// Runs until the node stops. A vault cannot read the journal.
pub async fn run(engine: Arc<Engine>) {
    let mut done = None;
    while engine.reading_key.is_some() {
        let Ok(version) = engine.core.ask(|node| node.manifest().version()).await else { return };
        let begun = Instant::now();
        if done != Some(version) && !engine.home.is_full() {
            match round(&engine).await {
                Ok(is_whole) => done = is_whole.then_some(version),
                Err(failure) => tracing::debug!(%failure, "the journal is read again later"),
            }
        }
        tokio::time::sleep((begun.elapsed() * ROUND_FACTOR).clamp(ROUND, LONGEST_ROUND)).await;
    }
}

async fn round(engine: &Arc<Engine>) -> Result<bool, Failure> {
    let is_whole = read_new(engine).await?;
    mend(engine).await.map(|()| is_whole)
}
