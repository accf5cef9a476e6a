//! The check of a bucket before a card is formatted.

use std::time::Instant;

use safelight_bucket::BucketError;
use safelight_common::{timing, wall_millis};

use super::{is_in_use, survey};
use crate::archive;
use crate::context::{Engine, Tended};
use crate::probes::{CardSurvey, Doubt};

/// Lists the bucket, and writes the records and catalogs that it lacks. Listings are paid for, so requests that arrive during one
/// share the next.
pub(crate) async fn confirm(engine: &Engine, tended: &Tended) -> Result<(), Doubt> {
    let asked = Instant::now();
    let mut last = tended.card_survey.lock().await;
    if !is_in_use(engine, tended).await {
        return Ok(());
    }
    // Before the listing too: callers repeat a check that fails, and must not pay for a listing each time.
    write_missing(engine, tended).await?;
    let freshness_ms = timing().bucket_freshness.as_millis() as u64;
    let is_usable = |last: CardSurvey| {
        last.begun > asked || !last.was_complete && wall_millis().abs_diff(last.ended_ms) < freshness_ms
    };
    if !last.is_some_and(is_usable) {
        let begun = Instant::now();
        // A failure closes the volume, and its record says so.
        let Ok(lost) = survey(engine, tended).await else { return Ok(()) };
        *last = Some(CardSurvey { begun, ended_ms: wall_millis(), was_complete: lost == 0 });
    }
    // An answer could overtake the records that withdraw the lost shards.
    if last.is_some_and(|last| !last.was_complete) {
        return Err(Doubt::Late);
    }
    write_missing(engine, tended).await
}

async fn write_missing(engine: &Engine, tended: &Tended) -> Result<(), Doubt> {
    let doubt = |error: BucketError| if error.is_transient() { Doubt::Late } else { Doubt::Unable };
    archive::write_records(engine, tended).await.map_err(doubt)?;
    archive::write_catalogs(engine, tended).await.map_err(doubt)
}
