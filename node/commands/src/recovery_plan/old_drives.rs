//! Finds the backup drives of a lost studio that are plugged in here, and have not been added. They may have work that never left.

use safelight_common::units::{plain, quoted};
use safelight_common::{Failure, Notice, Step, notice};
use safelight_library::journal::lineage;

use crate::app::App;

/// One notice for each such drive.
pub(super) async fn plugged_in(app: &App) -> Result<Vec<Notice>, Failure> {
    let mounted = app.engine.volumes.on_mounted_drives().await.unwrap_or_default();
    let replaced = lineage(&app.engine.store, app.engine.me);
    let asked = app.engine.core.ask(move |node| {
        let is_gone =
            |host| node.manifest().is_lost(&host) || (replaced.contains(&host) && !node.has_answered(&host));
        let old =
            mounted.into_iter().filter(|(volume, _)| node.manifest().host_of(volume).is_some_and(is_gone));
        Vec::from_iter(old.map(|(_, folder)| folder.display().to_string()))
    });
    let advise = |folder: String| {
        notice!(
            "old-backup-drive",
            "{} is a backup drive of your old computer, and may have work that no other place has. Do not erase it. Add it: {}",
            plain(&folder),
            Step::AddFolder { path: quoted(folder.as_ref()) }
        )
    };
    Ok(asked.await?.into_iter().map(advise).collect())
}
