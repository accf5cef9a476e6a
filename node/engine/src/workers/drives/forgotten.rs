//! Handles the drives that a data folder has forgotten, because it was restored from a backup made before they were added.
//!
//! Their records come back from other members, and may say that they are plugged in. Only this computer can correct that, so it
//! reports them as absent until it finds them.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Signal, blocking, timing};
use safelight_drive::volumes::mounts::is_put_aside;
use safelight_proto::id::VolumeId;

use super::strays::Strays;
use super::tell;
use crate::context::Engine;
use crate::driver::Stopped;
use crate::tasks::{Job, Next, Worker};

pub(crate) struct ForgottenDrives(pub Arc<Engine>);

impl Worker for ForgottenDrives {
    const JOB: Job = Job { name: "forgotten-drives", activity: "looking for drives that you added earlier" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.0;
        report_absent(engine).await?;
        let forgotten = list(engine).await?;
        if forgotten.is_empty() {
            return Ok(Next::OnChange);
        }
        for (id, folder) in engine.volumes.on_mounted_drives().await.unwrap_or_default() {
            if forgotten.contains(&id) {
                add_again(engine, id, folder).await?;
            }
        }
        // No signal reports that a drive was plugged in.
        Ok(Next::Within(timing().drive_check.active))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().drive_check.active
    }
}

/// The drives that the records give to this computer, and that its store does not list. Those that have left for good are omitted.
pub async fn list(engine: &Engine) -> Result<BTreeSet<VolumeId>, Stopped> {
    let recorded = engine.core.ask(|node| {
        let own = node.manifest().each_volume().filter(|(host, info)| {
            *host == node.id() && info.bucket.is_none() && !node.drive_has_left(&info.volume)
        });
        BTreeSet::from_iter(own.map(|(_, info)| info.volume))
    });
    let mut forgotten = recorded.await?;
    // `volume add` registers a drive before it publishes the record, so reading in this order never takes a new drive for forgotten.
    forgotten.retain(|id| engine.volumes.home(id).is_none());
    Ok(forgotten)
}

/// Publishes the forgotten drives as absent.
pub(super) async fn report_absent(engine: &Arc<Engine>) -> Result<(), Stopped> {
    for id in list(engine).await? {
        // The drive may still be plugged in here at an unusual path, so it must not count as kept off-site.
        tell::absent(engine, id, false, false).await;
    }
    Ok(())
}

async fn add_again(engine: &Arc<Engine>, id: VolumeId, folder: PathBuf) -> Result<(), Failure> {
    let found = folder.clone();
    if engine.volumes.mounts.ask(move || is_put_aside(&found)).await != Some(false) {
        return Ok(());
    }
    let store = Arc::clone(&engine.store);
    let path = folder.clone();
    // The drive may hold work that was recorded only in the lost data folder.
    blocking(move || Strays::note_unread(&store, id).and_then(|()| store.add_volume(id, &path))).await?;
    if engine.volumes.home(&id).is_none() {
        engine.volumes.expect(id, folder);
    }
    Ok(super::check(Arc::clone(engine), id).await?)
}
