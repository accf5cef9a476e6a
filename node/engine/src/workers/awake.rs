//! Keeps a laptop on mains awake while photos are taken in, sent or brought back.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::blocking;
use safelight_platform::host::{StayAwake, may_stay_awake};

use crate::context::Engine;

/// Well below the minute after which the most impatient computers fall asleep.
const LOOK: Duration = Duration::from_secs(10);
/// Between an ingest and its transfers, and between those, nothing may move for so many looks.
const QUIET_LOOKS: u32 = 12;

pub async fn run(engine: Arc<Engine>) {
    let (mut spell, mut awake) = (Spell::default(), None);
    loop {
        let is_wanted = spell.goes_on(engine.scrubs.is_busy());
        if is_wanted || awake.is_some() {
            awake = blocking(move || (is_wanted && may_stay_awake()).then(|| awake.or_else(begin)).flatten())
                .await;
        }
        tokio::time::sleep(LOOK).await;
    }
}

fn begin() -> Option<StayAwake> {
    let begun = StayAwake::begin("Photos are on their way");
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
