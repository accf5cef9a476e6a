//! Choosing another working folder.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use safelight_common::units::sample;
use safelight_common::{Failure, Notice, Reporter, Step, notice};
use safelight_engine::settings::list::{NONE, WORKING_FOLDER};
use safelight_platform::path::real;
use safelight_proto::journal::Subject;

use super::alarm::Alarm;
use super::refill::{Totals, count};
use crate::checkout::error::unwritable;
use crate::checkout::folder::Folder;
use crate::checkout::origins::{Bequest, former_working, history_path, own_history};
use crate::checkout::staging::mark;
use crate::context::Library;
use crate::moments;
use crate::store::with_store;
use crate::watches::{WatchSettings, WatchedFolder};

/// Makes `value` the working folder. The one before stays protected, and that is told. If it is gone, the new one goes on from it.
pub async fn choose(library: &Arc<Library>, value: &str) -> Result<Vec<Notice>, Failure> {
    let new = Some(Folder::at(library, Path::new(value))).filter(|_| value != NONE);
    let old = Folder::working(library).ok().filter(|old| old.path != Path::new(value));
    let mut told = Vec::new();
    if let Some(new) = &new {
        told.extend(new.with(create).await?);
    }
    // An earlier version's records become those of the folder that they are of.
    for folder in old.iter().chain(&new) {
        folder.with(Folder::state).await?;
    }
    library.watches.send_gathered().await;
    moments::written(library).await;
    let mut stays = None;
    if let Some((old, new)) = old.zip(new) {
        let fate = old.with(move |old| hand_over(old, &new.path)).await?;
        stays = (fate == Former::Watched).then(|| WatchedFolder::of_jobs(&old.path));
        told.extend(fate.told(&old.path));
    }
    // In this order a crash leaves no folder unwatched.
    let store = &library.engine.store;
    if let Some(old) = stays {
        WatchSettings::change(&library.watches, store, |all| {
            all.folders.retain(|one| one.path != old.path);
            all.folders.push(old);
            Ok(())
        })
        .await?;
    }
    let text = value.to_owned();
    with_store(&library.engine, move |store| store.set(WORKING_FOLDER, &text)).await?;
    let is_new = |one: &WatchedFolder| one.path.as_path() == Path::new(value);
    if WatchSettings::of(store).folders.iter().any(is_new) {
        WatchSettings::change(&library.watches, store, |all| {
            all.folders.retain(|one| !is_new(one));
            Ok(())
        })
        .await?;
    }
    library.watches.recorded.raise();
    if let Ok(new) = Folder::working(library) {
        // Beneath an unplugged drive the marker alone proves nothing. The watcher reports it if this fails.
        let _ = new
            .with(|new| if new.is_beneath_its_drive()? { new.mount(true).map(drop) } else { Ok(()) })
            .await;
        new.expect_scan();
    }
    Ok(told)
}

/// Creates the folder, and warns if its parent was missing, too: that may be a drive that is not plugged in. Blocks.
fn create(folder: &Folder) -> Result<Option<Notice>, Failure> {
    let missing = folder.path.parent().filter(|parent| !parent.exists());
    mark(&folder.path).map_err(unwritable)?;
    Ok(missing.map(|parent| {
        notice!(
            "{} did not exist, so it was created. If you meant a drive that is not plugged in, plug it in \
             and choose the working folder again.",
            parent
        )
    }))
}

/// What becomes of the former working folder.
#[derive(Clone, Copy, PartialEq)]
enum Former {
    Watched,
    NotFound,
    /// It has nothing, or lies in the new one.
    NotNeeded,
}

impl Former {
    fn told(self, path: &Path) -> Option<Notice> {
        match self {
            Self::Watched => Some(notice!(
                "Your former working folder {} is watched from now on, so edits there are still backed up.",
                path
            )),
            Self::NotFound => Some(notice!(
                "Your former working folder {} was not found, and is no longer backed up. If you find it, watch \
                 it, because it may have newer work: {}",
                path,
                Step::WatchJobs { folder: path.display().to_string() }
            )),
            Self::NotNeeded => None,
        }
    }
}

/// Blocks.
fn hand_over(old: &Folder, new: &Path) -> Result<Former, Failure> {
    let (top, has_files) = (old.mount(false).ok().map(|mounted| mounted.drive.top), count(old)?.files > 0);
    let is_same = top.as_ref() == Some(&real(new));
    // The new one may be a copy of the damage.
    let is_damaged = Alarm::of(old.store(), &old.path).is_some();
    if (is_damaged || top.is_none() || is_same || !has_files)
        && let Some(history) = own_history(old.store(), old.library.engine.me, &old.path)?
        && let Some(last) = history.at(u64::MAX)
    {
        Bequest::keep(old.store(), Some(new), Some(Bequest::new(history.id, last.id)))?;
    }
    Ok(match top {
        _ if !(has_files || is_damaged || old.library.backlog.is_open(&old.inlet())) => Former::NotNeeded,
        Some(top) if top.starts_with(real(new)) => Former::NotNeeded,
        None if old.away()?.is_none() => Former::NotFound,
        _ => Former::Watched,
    })
}

/// Who asks to restore a working folder that never had anything means the one before. Blocks.
pub fn fill_from_former(folder: &Folder) -> Result<(), Failure> {
    let (me, path, _alone) = (folder.library.engine.me, history_path(&folder.path), folder.lock());
    let own =
        folder.store().histories(|history| history.studio == me && history.subject == Subject::Working, 1)?;
    if own.iter().all(|history| history.folder != path)
        && let Some(history) = former_working(folder.store(), me, &folder.path)?
    {
        folder.inherit(history.id, u64::MAX, |_| ())?;
    }
    Ok(())
}

/// A recovery cannot tell which of several silent studios this one replaces, and then leaves its folder without records.
pub async fn tell_of_other_studios(folder: &Folder, reporter: &Reporter) -> Result<(), Failure> {
    let (all, studios) = super::all(&folder.library.engine).await?;
    let others =
        all.iter().filter(|one| one.subject == Subject::Working && !studios.own.contains(&one.studio));
    let names = BTreeSet::from_iter(others.map(|one| studios.name(one.studio)));
    if !names.is_empty() && matches!(folder.with(count).await?, Totals { files: 0, missing: 0, .. }) {
        reporter.notice(notice!(
            "Nothing is missing from this empty folder. The library has the working folders of {}. If this \
             computer replaces one of them, take it over: {}. Then restore again.",
            sample(&Vec::from_iter(names)),
            Step::Takeover
        ));
    }
    Ok(())
}
