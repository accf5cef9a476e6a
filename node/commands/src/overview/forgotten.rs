//! Warnings about the drives and buckets that were added after the backup from which the data folder was restored.

use std::collections::BTreeSet;

use safelight_common::notice::public;
use safelight_common::{Notice, Step, notice};
use safelight_engine::Engine;
use safelight_engine::tending::Tending;
use safelight_engine::workers::drives::forgotten;

pub(crate) async fn warnings(engine: &Engine, tending: &Tending) -> Vec<Notice> {
    // These fail only while the node is stopping.
    let drives = forgotten::list(engine).await.unwrap_or_default();
    let running = BTreeSet::from_iter(engine.buckets().into_iter().map(|(_, tended)| tended.volume));
    let failures = tending.failures();
    let asked = engine.core.ask(move |node| {
        let buckets = node.manifest().each_volume().filter_map(|(host, info)| {
            let bucket = info.bucket.as_ref().filter(|bucket| bucket.tender == node.id())?;
            let is_known = running.contains(&info.volume) || failures.contains_key(&bucket.address);
            let is_wanted = !node.is_leaving(&info.volume) && !node.manifest().is_lost(&host);
            (is_wanted && !is_known && !node.is_near(&host)).then(|| about_bucket(&bucket.address))
        });
        Vec::from_iter(drives.iter().map(|id| about_drive(&node.drive_name(id))).chain(buckets))
    });
    asked.await.unwrap_or_default()
}

fn about_drive(name: &str) -> Notice {
    notice!(
        "drive-forgotten",
        "Safelight's data folder was restored from before you added {}, so that drive counts as unplugged. Plug it in. If it \
         is plugged in already, add it again: {}",
        public(&name),
        Step::AddVolume
    )
}

fn about_bucket(address: &str) -> Notice {
    notice!(
        "bucket-forgotten",
        "Safelight's data folder was restored from before you added the bucket {}, so nothing new is copied to it. Add it again: {}",
        public(&address),
        Step::TakeBucket { address: address.to_owned() }
    )
}
