//! Drives that concern this computer's guests: one that was carried here for them, and one of theirs that is missing.
//!
//! Their libraries would count on a missing drive for weeks, so its loss is reported to them.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use safelight_common::units::{bytes, plain};
use safelight_common::{Failure, Outcome, Progress, Reporter, Step, notice};
use safelight_core::event::{Event, Shard};
use safelight_core::node::Node;
use safelight_drive::folder::marker::Marker;
use safelight_engine::Engine;
use safelight_engine::workers::drives::{self, origin};
use safelight_engine::workers::intake::take_in_shards;
use safelight_proto::id::VolumeId;
use safelight_proto::record::Leaver;

use crate::app::App;
use crate::departure::say_retired;
use crate::volumes::VolumesDoc;

/// The guest for whom the drive with this `marker` was filled.
pub(super) fn awaiting(app: &App, marker: &Marker) -> Option<(String, Arc<Engine>)> {
    let mut running = app.hosting.guests().into_iter().filter_map(|(name, guest)| Some((name, guest.ok()?)));
    running.find(|(_, guest)| guest.library_id == marker.library && marker.carried_to.is_some())
}

/// Copies the shards on a carrier into the guest's room, and lets go of the drive. A host cannot name a guest's drives in other
/// commands, so this does all of it.
pub(super) async fn unload(
    name: &str,
    guest: &Arc<Engine>,
    id: VolumeId,
    path: &Path,
    reporter: &Reporter,
) -> Result<Outcome<VolumesDoc>, Failure> {
    origin::note_added(guest, id).await?;
    super::attach(guest, id, path).await?;
    say_retired(guest, Leaver::Volume(id), false).await?;
    take_in_shards(guest, id, reporter).await?;
    let mut last_change = (u64::MAX, Instant::now());
    while last_change.0 > 0 && last_change.1.elapsed() < reporter.patience() && !reporter.is_cancelled() {
        let left = guest.core.ask(move |node| bytes_to_unload(node, id)).await?;
        if left != last_change.0 {
            last_change = (left, Instant::now());
        }
        let note = Some(format!("{} to go", bytes(left)));
        reporter.progress(Progress { phase: "unloading the drive".into(), note, ..Progress::default() });
        tokio::time::sleep(5 * super::PAUSE).await;
    }
    let has_unknown_work = guest
        .core
        .ask(move |node| node.manifest().volume(&id).is_some_and(|(_, info)| info.has_strays))
        .await?;
    let is_unloaded = last_change.0 == 0 && !has_unknown_work;
    if !is_unloaded {
        reporter.notice(notice!(
            "The drive for {} is not unloaded yet. Leave it plugged in, check that they have room here and that their computer \
             is on, and add it again: {}",
            plain(name),
            Step::Guests
        ));
    } else if let Some(open) = guest.volumes.get(&id) {
        say_retired(guest, Leaver::Volume(id), true).await?;
        drives::eject(guest, open).await;
        reporter.notice(notice!(
            "The drive has been copied into the backup of {}. You can unplug it and give it back.",
            plain(name)
        ));
    }
    Ok(Outcome::judged(is_unloaded, VolumesDoc { volumes: Vec::new() }))
}

/// The bytes that are still to reach this node, of the rolls on the `carrier`.
fn bytes_to_unload(node: &Node, carrier: VolumeId) -> u64 {
    let cargo = node.ledger().get(&carrier).into_iter().flat_map(|shards| shards.values());
    let is_wanted_here = |shard: &&Shard| {
        let layout = node.manifest().layout(&shard.roll).filter(|layout| layout.coding == shard.coding);
        let place = layout.and_then(|layout| layout.volumes.get(usize::from(shard.index)));
        place.and_then(|place| node.ledger().get(place)).is_some_and(|held| !held.contains_key(&shard.hash))
    };
    cargo.filter(is_wanted_here).map(|shard| shard.bytes).sum()
}

/// For the guests whose volumes went missing with the drive of `lost`.
pub(super) async fn report_loss(app: &App, lost: VolumeId, reporter: &Reporter) -> Result<(), Failure> {
    let device =
        app.engine.core.ask(move |node| Some(node.manifest().volume(&lost)?.1.device.clone())).await?;
    for name in give_up_missing(app, move |on| Some(on) == device.as_deref()).await? {
        reporter.notice(notice!(
            "The backup that you keep for {} was on that drive too. Their library no longer counts on it. Next: {}",
            plain(&name),
            Step::Guests
        ));
    }
    Ok(())
}

/// A new drive may replace any that is missing. A guest's library does not see the new one, so it cannot ask its owner.
pub(super) async fn report_new_drive(app: &App, reporter: &Reporter) -> Result<(), Failure> {
    for name in give_up_missing(app, |_| true).await? {
        reporter.notice(notice!(
            "The drive with the backup that you keep for {} is missing, so their library no longer counts on it. If you \
             still have that drive, plug it in. Next: {}",
            plain(&name),
            Step::Guests
        ));
    }
    Ok(())
}

/// Declares the guests' missing volumes dead whose device `is_chosen`, and returns those guests' names. Such a volume counts again
/// if it turns up.
async fn give_up_missing(
    app: &App,
    is_chosen: impl Fn(&str) -> bool + Clone + Send + 'static,
) -> Result<Vec<String>, Failure> {
    let mut names = Vec::new();
    for (name, guest) in app.hosting.guests() {
        let Ok(guest) = guest else { continue };
        drives::check_drives(&guest).await?;
        let is_chosen = is_chosen.clone();
        let dead = guest.core.ask(move |node| {
            let own =
                node.manifest().each_volume().filter(|(host, _)| *host == node.id()).map(|(_, info)| info);
            let missing = own.filter(|info| info.absent != 0 && !node.is_given_up(&info.volume));
            let chosen = missing.filter(|info| is_chosen(&info.device));
            Vec::from_iter(chosen.filter_map(|info| node.dead_volume_record(&info.volume)))
        });
        let dead = dead.await?;
        if !dead.is_empty() {
            guest.core.settle(Event::Say(dead)).await?;
            names.push(name);
        }
    }
    Ok(names)
}
