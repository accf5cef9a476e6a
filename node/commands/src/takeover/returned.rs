//! A photo drive that is plugged in after the takeover. Its owner works on as before, but nothing watches its folders yet.

use std::path::Path;
use std::sync::Arc;

use safelight_common::{Failure, Signal, Step, blocking, notice};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_library::Library;
use safelight_library::backlog::{Gaps, file_gap};
use safelight_library::checkout::origins::Bequest;
use safelight_library::checkout::staging::is_marked;
use safelight_store::Store;
use safelight_store::db::backlog::Inlet;

use super::TakeoverDoc;
use super::folders::{self, FormerFolder};

/// Counts such folders as not backed up, also once their drive has left again.
pub(crate) struct ReturnedFolders(pub Arc<Library>);

impl Worker for ReturnedFolders {
    const JOB: Job = Job { name: "returned-folders", activity: "looking for your old computer's folders" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.engine.store.settings_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let (store, inlet) = (Arc::clone(&self.0.engine.store), Inlet::Drive(folders::KEY.into()));
        let advised = Vec::from_iter(
            TakeoverDoc::unwatched(&store).flat_map(|advice| Vec::from_iter(advice.steps().cloned())),
        );
        let (before, next) = (self.0.backlog.gaps(&inlet), Next::unless(advised.is_empty()));
        let gaps = blocking(move || returned(&store, &advised, &before)).await;
        self.0.backlog.report(vec![(inlet, gaps)]).await;
        Ok(next)
    }
}

/// Blocks.
fn returned(store: &Store, advised: &[Step], before: &Gaps) -> Gaps {
    let mut gaps = Gaps::new();
    for former in FormerFolder::all(store) {
        let (path, step) = (Path::new(&former.path), former.step());
        let watched = former.shoot.as_ref().map(|_| path);
        // A folder uses its bequest up when it is first watched. If it is not watched after that, the owner chose so.
        let is_awaited = former.here(store).is_none() && Bequest::of(store, watched).is_some();
        let is_back = || advised.contains(&step) && watched.map_or_else(|| is_marked(path), Path::is_dir);
        if is_awaited && (before.contains_key(&former.path) || is_back()) {
            let reason = notice!(
                "folder-returned",
                "this folder was away when this computer took over, so new work in it is not backed up. Protect it again: `{}`",
                step
            );
            gaps.insert(former.path, file_gap(reason, None));
        }
    }
    gaps
}
