//! Work that only a vault's drive has: the vault's data folder was restored from a backup, or the drive came from a lost computer.
//!
//! A vault cannot read its strays, and a studio cannot fetch shards that no record names. So each such drive is one gap in a studio's
//! backlog, until the library hears of those rolls or the owner leaves it out.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::units::plain;
use safelight_common::{Failure, Signal, Step, notice, timing};
use safelight_core::node::Node;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_proto::vocabulary::Role;
use safelight_store::db::backlog::{Gap, Inlet};

use crate::backlog::{Gaps, file_gap};
use crate::context::Library;

const INLET: &str = "strays on vaults";

pub(crate) struct VaultStrays(pub Arc<Library>);

impl Worker for VaultStrays {
    const JOB: Job = Job { name: "vault-strays", activity: "looking for unknown work at other places" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let gaps = self.0.engine.core.ask(gaps).await?;
        self.0.backlog.report(vec![(Inlet::Drive(INLET.into()), gaps)]).await;
        Ok(Next::OnChange)
    }

    fn pause(_cost: Duration) -> Duration {
        timing().debounce
    }
}

/// Buckets and carried drives are concerns of their own.
fn gaps(node: &Node) -> Gaps {
    let manifest = node.manifest();
    let drives = manifest.each_volume().filter(|(host, info)| {
        info.has_strays
            && info.bucket.is_none()
            && info.carried_to.is_none()
            && manifest.members().get(host).is_some_and(|member| member.role == Role::Vault)
            && !manifest.is_lost(host)
            && !node.is_given_up(&info.volume)
    });
    let reason = notice!(
        "vault-strays",
        "this drive holds work that your library does not know, and may be its only copy. Import your latest \
         cards again, or extract that work from the drive's backup folder: {}. Once you have it back, or if you \
         do not need it, exclude this entry to end the warning",
        Step::SalvageDrives
    );
    let gap = |mark| Gap { mark: Some(mark), ..file_gap(reason.clone(), None) };
    drives
        .map(|(_, info)| (plain(&node.drive_name(&info.volume)).to_string(), gap(info.strays_mark)))
        .collect()
}
