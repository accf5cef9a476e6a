//! Keeps a laptop on mains awake while photos are taken in, sent or brought back.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Signal, blocking};
use safelight_platform::host::{StayAwake, may_stay_awake};

use crate::context::Engine;
use crate::tasks::{Job, Next, Worker};

/// Well below the minute after which the most impatient computers fall asleep.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// Between an ingest and its transfers, and between those, nothing may move for so many looks.
const QUIET_LOOKS: u32 = 12;

/// Holds off sleep during a spell of work.
pub struct KeepAwake {
    engine: Arc<Engine>,
    spell: Spell,
    awake: Option<StayAwake>,
}

impl KeepAwake {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self { engine: Arc::clone(engine), spell: Spell::default(), awake: None }
    }
}

impl Worker for KeepAwake {
    const JOB: Job = Job { name: "awake", activity: "staying awake while photos move" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.engine.scrubs.busy_changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let is_wanted = self.spell.goes_on(self.engine.scrubs.is_busy());
        if is_wanted || self.awake.is_some() {
            let awake = self.awake.take();
            self.awake =
                blocking(move || (is_wanted && may_stay_awake()).then(|| awake.or_else(begin)).flatten())
                    .await;
        }
        Ok(if is_wanted { Next::After(CHECK_INTERVAL) } else { Next::OnChange })
    }

    fn pause(_cost: Duration) -> Duration {
        CHECK_INTERVAL
    }
}

fn begin() -> Option<StayAwake> {
    let begun = StayAwake::begin("Photos are being copied");
    begun
        .inspect_err(
            |error| tracing::debug!(%error, "this computer may fall asleep while photos are on their way"),
        )
        .ok()
}

/// A time of work, with its short pauses. A place that is switched off keeps nobody awake, since nothing moves.
#[derive(Default)]
struct Spell {
    looks_left: u32,
}

impl Spell {
    fn goes_on(&mut self, is_busy: bool) -> bool {
        self.looks_left = if is_busy { QUIET_LOOKS } else { self.looks_left.saturating_sub(1) };
        self.looks_left > 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_between_transfers_is_bridged_and_rest_is_not() {
        let mut spell = Spell::default();
        assert!(!spell.goes_on(false) && spell.goes_on(true));
        assert!((1..QUIET_LOOKS).all(|_| spell.goes_on(false)) && !spell.goes_on(false));
    }
}
