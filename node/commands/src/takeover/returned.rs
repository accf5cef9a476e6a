//! A photo drive that is plugged in after the takeover. Its owner works on as before, but nothing watches its folders yet.

use std::path::Path;
use std::sync::Arc;

use safelight_common::{Failure, Notice, Signal, Step, notice};
use safelight_engine::settings::working_folder;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_library::Library;
use safelight_library::backlog::{Gaps, file_gap};
use safelight_library::store::with_store;
use safelight_library::watches::WatchSettings;
use safelight_store::db::backlog::Inlet;
use safelight_store::{Store, StoreError};

use super::TakeoverDoc;
use super::folders::{self, FormerFolder};
use crate::withdrawn::change_document;

/// Counts such folders as not backed up, also once their drive has left again.
pub(crate) struct ReturnedFolders(pub Arc<Library>);

impl Worker for ReturnedFolders {
    const JOB: Job = Job { name: "returned-folders", activity: "looking for your old computer's folders" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.engine.store.settings_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let before = self.0.backlog.gaps(&inlet());
        let (gaps, is_looking) = with_store(&self.0.engine, move |store| {
            let away = unprotected(store)?;
            let is_looking = !away.is_empty() && TakeoverDoc::last(store).is_some();
            let back =
                away.iter().filter(|one| before.contains_key(&one.path) || (is_looking && one.is_there()));
            Ok((
                Gaps::from_iter(back.map(|one| (one.path.clone(), file_gap(advice(store, one), None)))),
                is_looking,
            ))
        })
        .await?;
        self.0.backlog.report(vec![(inlet(), gaps)]).await;
        Ok(Next::unless(!is_looking))
    }
}

/// The warnings about folders that are not watched again, without those that the backlog tells of.
pub(crate) fn still_away(library: &Library) -> impl Iterator<Item = Notice> + use<> {
    let gaps = library.backlog.gaps(&inlet());
    TakeoverDoc::unwatched(&library.engine.store).filter(move |warning| {
        !gaps.values().flat_map(|gap| gap.reason.steps()).any(|told| warning.steps().any(|step| step == told))
    })
}

fn inlet() -> Inlet {
    Inlet::Drive(folders::KEY.into())
}

/// The folders that were away. One that is protected now is struck off, so that its owner can stop watching it later. Blocks.
fn unprotected(store: &Store) -> Result<Vec<FormerFolder>, StoreError> {
    let protected = WatchSettings::protected(store);
    let is_protected = |one: &FormerFolder| protected.iter().any(|top| Path::new(&one.path).starts_with(top));
    let (settled, open): (Vec<_>, Vec<_>) =
        FormerFolder::all(store).into_iter().filter(|one| one.was_away).partition(is_protected);
    if !settled.is_empty() {
        change_document(store, folders::KEY, |all: &mut Vec<FormerFolder>| {
            all.iter_mut().filter(|one| is_protected(one)).for_each(|one| one.was_away = false);
        })?;
    }
    Ok(open)
}

fn advice(store: &Store, former: &FormerFolder) -> Notice {
    let step = match former.step() {
        Step::WorkingFolder if working_folder(store).is_some() => {
            Step::WatchJobs { folder: former.path.clone() }
        }
        step => step,
    };
    notice!(
        "folder-returned",
        "this whole folder was away when this computer took over, so new work in it is not backed up. Protect it where it is: `{}`",
        step
    )
}
