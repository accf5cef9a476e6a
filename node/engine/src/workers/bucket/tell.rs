//! The volume record of a bucket. It also carries the month's counters over restarts and takeovers.

use data_encoding::HEXLOWER;
use safelight_bucket::BucketError;
use safelight_common::{Explain, wall_millis};
use safelight_core::event::Event;
use safelight_proto::limit::PROBLEM_BYTES;
use safelight_proto::record::{Body, BucketInfo, BucketUsage, Key, Leaver, Retired, VolumeInfo};
use safelight_proto::vocabulary::Media;

use crate::context::{Engine, Tended};
use crate::driver::Stopped;
use crate::workers::drives;

/// Counters are published when they have moved by so much. A crash loses no more.
const NEWS_BYTES: u64 = 100_000_000;
const NEWS_REQUESTS: u64 = 200;

/// The bucket as it is this moment.
pub async fn describe(engine: &Engine, tended: &Tended) -> Result<BucketInfo, Stopped> {
    let (bucket, terms) = (&tended.bucket, tended.bucket.terms());
    let budget_bytes = bucket.check_budget(engine.core.ask(|node| node.settings().audit_period).await?);
    let problem = tended.problem().map(|error| {
        let text =
            error.next().map_or_else(|| error.to_string(), |next| format!("{error}. What to do: {next}"));
        text[..text.floor_char_boundary(PROBLEM_BYTES)].to_owned()
    });
    Ok(BucketInfo {
        address: bucket.client.access().address.to_string(),
        tender: tended.tender.me,
        whole: terms.whole,
        lock_ms: terms.lock_ms,
        locked_until: bucket.locked_until(),
        problem,
        unknown_bytes: tended.unmerged().unknown_bytes,
        usage: BucketUsage {
            stored_bytes: bucket.stored_bytes(),
            budget_bytes,
            ..bucket.client.count(|usage| *usage)
        },
    })
}

/// Adds what the record says of this month to the counters. What it says of unknown work holds until the next survey.
pub(crate) async fn recall_usage(engine: &Engine, tended: &Tended) -> Result<(), Stopped> {
    let volume = tended.volume;
    if let Some(said) = engine.core.ask(move |node| node.bucket(&volume).cloned()).await? {
        tended.bucket.client.add_usage(said.usage);
        tended.unmerged.lock().unknown_bytes = said.unknown_bytes;
    }
    Ok(())
}

fn is_news(said: &BucketUsage, now: &BucketUsage) -> bool {
    said.month != now.month
        || said.stored_bytes.abs_diff(now.stored_bytes) > now.stored_bytes / 100
        || said.downloaded_bytes.abs_diff(now.downloaded_bytes) > NEWS_BYTES
        || said.reads.abs_diff(now.reads).max(said.writes.abs_diff(now.writes)) > NEWS_REQUESTS
}

fn identity(text: &str) -> String {
    format!(
        "bucket {}",
        HEXLOWER.encode(&blake3::derive_key("safelight bucket identity v1", text.as_bytes())[..8])
    )
}

/// Publishes the record if it has news; with `exactly`, any change of a counter is.
pub(crate) async fn tell(engine: &Engine, tended: &Tended, exactly: bool) -> Result<(), Stopped> {
    let (volume, mut bucket) = (tended.volume, describe(engine, tended).await?);
    let known = engine.core.ask(move |node| {
        let said = node.manifest().volume(&volume).map(|(host, info)| (host, info.clone()));
        let is_new = node.manifest().get(&Key::Volume(volume, node.id())).is_none();
        let takes_over = is_new && said.is_some();
        let is_open = node.ledger().contains_key(&volume);
        (said, node.reported_present_at(&volume), is_open, takes_over || node.is_given_up(&volume))
    });
    let (said, reported_ms, is_open, is_added_again) = known.await?;
    let (host, said) = said.unzip();
    let problem = tended.read_problem();
    // A bucket is claimed from another member only once it is open here.
    if !is_open && (problem.is_none() || host.is_some_and(|host| host != engine.me)) {
        return Ok(());
    }
    let usage = said.as_ref().and_then(|said| Some(said.bucket.as_ref()?.usage));
    bucket.usage = usage.filter(|usage| !exactly && !is_news(usage, &bucket.usage)).unwrap_or(bucket.usage);
    let absent_since =
        said.as_ref().map(|said| said.absent).filter(|since| *since > 0).unwrap_or_else(wall_millis);
    let last_seen = reported_ms.or(said.as_ref().map(|said| said.last_seen)).unwrap_or(0);
    let info = VolumeInfo {
        volume,
        media: Media::Cloud,
        capacity: tended.bucket.terms().capacity,
        free: if tended.problem().is_some_and(|problem| !problem.is_transient()) {
            0
        } else {
            tended.bucket.room()
        },
        site: None,
        device: identity(&bucket.address),
        // Never the tender's machine, which would make the two one place.
        host: identity(&tended.bucket.client.access().address.provider()),
        trust_declared: false,
        since: said.map_or_else(wall_millis, |said| said.since),
        absent: if is_open { 0 } else { absent_since },
        refuses: 0,
        inbox: 0,
        waits: 0,
        has_strays: problem == Some(BucketError::TakenOver),
        strays_mark: 0,
        has_distant_server: false,
        carried_to: None,
        bucket: Some(bucket),
        fault: None,
        last_seen: if is_open { 0 } else { last_seen },
        same_drive_as: Default::default(),
    };
    drives::publish(engine, info, true).await?;
    let then = match problem {
        Some(problem) if problem.is_total_loss() => {
            engine.core.ask(move |node| node.dead_volume_record(&volume)).await?
        }
        // Whoever adds a bucket again means it to stay.
        None if is_added_again => {
            Some(Body::Retired(Retired { what: Leaver::Volume(volume), retired: false }))
        }
        _ => None,
    };
    if let Some(body) = then {
        engine.core.mention(Event::Say(vec![body])).await?;
    }
    Ok(())
}
