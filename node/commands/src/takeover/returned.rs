//! Finds work in folders that the owner takes for protected, and that nothing watches yet: a photo drive that is plugged in after
//! the takeover, a folder whose restore she has put off, or one that a restored data folder has forgotten.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::clutter::is_clutter;
use safelight_common::{Failure, Notice, Signal, Step, notice, timing};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_library::Library;
use safelight_library::backlog::file_gap;
use safelight_library::checkout::drive::stat;
use safelight_library::checkout::origins::is_plain_copy;
use safelight_library::journal::lineage;
use safelight_library::store::with_store;
use safelight_library::watches::WatchSettings;
use safelight_platform::device::mounted;
use safelight_proto::id::NodeId;
use safelight_store::db::backlog::{Gap, Inlet};
use safelight_store::{Store, StoreError};
use walkdir::{DirEntry, WalkDir};

use super::TakeoverDoc;
use super::destination::Destinations;
use super::folders::{self, FormerFolder};
use crate::withdrawn::change_document;

/// The inlet of the forgotten folders that have not been found. Unlike the others, their gaps end when they turn up at another path.
const ABSENT: &str = "forgotten-folders";
/// A larger folder is assumed to have new work.
const MAX_SEARCHED_ENTRIES: usize = 20_000;
/// The pause after a search is this many times as long as the search.
const PAUSE_FACTOR: u32 = 100;

/// Counts such folders as not backed up, also once their drive has left again.
pub(crate) struct ReturnedFolders(pub Arc<Library>);

impl Worker for ReturnedFolders {
    const JOB: Job = Job { name: "returned-folders", activity: "looking for your old computer's folders" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.engine.store.settings_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let mut gaps = self.0.backlog.gaps(&inlet());
        let system_drive = self.0.engine.home.mount().to_owned();
        let predecessor = lineage(&self.0.engine.store, self.0.engine.me).get(1).copied();
        let (gaps, absent, next) = with_store(&self.0.engine, move |store| {
            let away = unprotected(store)?;
            let protected = WatchSettings::protected(store);
            gaps.retain(|path, _| !protected.iter().any(|top| Path::new(path).starts_with(top)));
            for (former, path) in away.iter().filter_map(|(former, found)| Some((former, found.as_ref()?))) {
                gaps.insert(path.display().to_string(), file_gap(advice(store, former, path), None));
            }
            for (former, _) in away.iter().filter(|(_, found)| found.is_none()) {
                let Some(path) = unprotected_destination(store, former, &system_drive) else { continue };
                let files = count_new_files(store, former, &path);
                if files > 0 {
                    let advice = advice_on_new_work(store, former, &path, predecessor);
                    gaps.insert(path.display().to_string(), Gap { files, ..file_gap(advice, None) });
                }
            }
            let absent = away
                .iter()
                .filter(|(former, found)| {
                    former.was_forgotten && found.is_none() && !gaps.contains_key(&former.path)
                })
                .map(|(former, _)| (former.path.clone(), file_gap(advice_while_absent(former), None)))
                .collect();
            let next = if away.is_empty() {
                Next::OnChange
            } else if TakeoverDoc::last(store).is_some()
                || away.iter().any(|(former, _)| former.was_forgotten)
            {
                Next::soon()
            } else {
                // A photo drive can lie in a drawer for years.
                Next::Within(timing().max_pause)
            };
            Ok((gaps, absent, next))
        })
        .await?;
        self.0.backlog.report(vec![(inlet(), gaps), (Inlet::Drive(ABSENT.into()), absent)]).await;
        Ok(next)
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(timing().debounce, cost * PAUSE_FACTOR)
    }
}

/// The warnings about folders that are not watched again, without those that the backlog tells of.
pub(crate) fn still_away(library: &Library) -> impl Iterator<Item = Notice> + use<> {
    let gaps = library.backlog.gaps(&inlet());
    // The backlog names a folder by its path here, which may differ from the old one.
    let is_same = |one: &Step, other: &Step| match (one, other) {
        (Step::WatchJobs { folder: old }, Step::WatchJobs { folder: new }) => {
            old.rsplit(['/', '\\']).next() == new.rsplit(['/', '\\']).next()
        }
        _ => one == other,
    };
    TakeoverDoc::unwatched(&library.engine.store).filter(move |warning| {
        !gaps
            .values()
            .flat_map(|gap| gap.reason.steps())
            .any(|told| warning.steps().any(|step| is_same(step, told)))
    })
}

fn inlet() -> Inlet {
    Inlet::Drive(folders::KEY.into())
}

/// The folders that were away, each with the path at which it is now. One that is protected now is struck off, so that its owner can
/// stop watching it later. Blocks.
fn unprotected(store: &Store) -> Result<Vec<(FormerFolder, Option<PathBuf>)>, StoreError> {
    let protected = WatchSettings::protected(store);
    let is_protected = |path: &Path| protected.iter().any(|top| path.starts_with(top));
    let away = FormerFolder::all(store).into_iter().filter(|one| one.was_away).map(|one| {
        let found = one.find(&mounted());
        (one, found)
    });
    let (settled, open): (Vec<_>, Vec<_>) = away.partition(|(one, found)| {
        is_protected(Path::new(&one.path)) || found.as_deref().is_some_and(is_protected)
    });
    if !settled.is_empty() {
        change_document(store, folders::KEY, |all: &mut Vec<FormerFolder>| {
            let is_settled = |one: &FormerFolder| settled.iter().any(|(other, _)| other.path == one.path);
            all.iter_mut().filter(|one| is_settled(one)).for_each(|one| one.was_away = false);
        })?;
    }
    Ok(open)
}

/// The path that a recovery plan would restore `former` to, unless the folder or that path is protected. Blocks.
fn unprotected_destination(store: &Store, former: &FormerFolder, system_drive: &Path) -> Option<PathBuf> {
    let protected = WatchSettings::protected(store);
    let path = Destinations::find(system_drive.to_owned()).propose(former)?;
    (former.here(store).is_none() && !protected.iter().any(|top| path.starts_with(top))).then_some(path)
}

/// Counts the files that were put into `path`, or saved there, since the takeover. Blocks.
fn count_new_files(store: &Store, former: &FormerFolder, path: &Path) -> u64 {
    let Some(since_ms) = former.taken_over_ms else { return 0 };
    let since_ns = (since_ms as i64).saturating_mul(1_000_000);
    // `recover --to` writes its copy after the takeover, and gives each file its old modification time.
    let is_copy = is_plain_copy(store, path);
    let is_new = |entry: &DirEntry| {
        entry.file_type().is_file()
            && stat(entry.path())
                .is_ok_and(|stat| stat.modified_ns > since_ns || (!is_copy && stat.changed_ns > since_ns))
    };
    let is_visible = |entry: &DirEntry| {
        !entry.file_name().as_encoded_bytes().starts_with(b".") && !is_clutter(entry.file_name())
    };
    let mut entries = WalkDir::new(path).min_depth(1).into_iter().filter_entry(is_visible).flatten();
    let found = entries.by_ref().take(MAX_SEARCHED_ENTRIES).filter(is_new).count() as u64;
    found.max(u64::from(!is_copy && entries.next().is_some()))
}

fn advice_on_new_work(
    store: &Store,
    former: &FormerFolder,
    path: &Path,
    predecessor: Option<NodeId>,
) -> Notice {
    notice!(
        "folder-returned",
        "this folder has new work, but is not protected on this computer yet. To restore its old files and protect it: `{}`. To \
         protect it as it is: `{}`",
        predecessor.map_or(Step::Takeover, |old| Step::Replace { node: old.short() }),
        former.step_at(store, path)
    )
}

fn advice(store: &Store, former: &FormerFolder, path: &Path) -> Notice {
    if former.was_forgotten {
        return notice!(
            "folder-forgotten",
            "Safelight's data folder was restored from before you protected this folder, so new work in it is \
             not backed up. Protect it again: `{}`",
            former.step_at(store, path)
        );
    }
    notice!(
        "folder-returned",
        "this folder was unplugged when this computer took over, so new work in it is not backed up. Protect it \
         again: `{}`",
        former.step_at(store, path)
    )
}

fn advice_while_absent(former: &FormerFolder) -> Notice {
    notice!(
        "folder-forgotten",
        "Safelight's data folder was restored from before you protected this folder, so it cannot tell whether \
         the latest work in it is backed up. Plug in its drive, and protect it again: `{}`",
        former.step()
    )
}
