//! A card needs all its copies. So each of its files has to lie in a folder now, unless the owner has culled or edited it there.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{Failure, Notice, Places, Sources, Step, notice};
use safelight_core::files::is_litter;
use safelight_core::place::Topology;
use safelight_engine::Engine;
use safelight_folders::lineage;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::journal::{FileItem, Presence};
use safelight_proto::vocabulary::Rule;
use safelight_store::db::folders::{FolderId, FolderState, Place};
use safelight_store::{Store, StoreError};

use super::evidence::{device_of, found_volumes};
use crate::catalogs::local_catalogs_by_id;
use crate::checkout::drive::{as_path, stat};
use crate::checkout::place::{UNKNOWN_DEVICE, is_at};
use crate::store::with_store;
use crate::watches::WatchSettings;

/// Says why the originals of `files` are no copy beside the shards of `rolls` on `drives`.
pub async fn lack(
    engine: &Arc<Engine>,
    files: &Places,
    sources: &Sources,
    rolls: BTreeSet<RollId>,
    rule: Rule,
    drives: Topology,
) -> Result<Option<Notice>, Failure> {
    let Some(wanted) = contents(engine, files).await? else {
        return Ok(Some(notice!(
            "Keep the card: your originals count as one copy, and this computer cannot find them."
        )));
    };
    let mut folders = with_store(engine, present).await?;
    for FolderPart { place, .. } in &mut folders {
        place.device = device_of(engine, place);
    }
    let present = folders.len();
    let folders = engine
        .core
        .ask(move |node| {
            let rolls = node
                .with_references(&Vec::from_iter(rolls.iter().filter_map(|roll| node.manifest().body(roll))));
            folders.retain(|FolderPart { place, .. }| {
                node.completes_originals(
                    &node.apart_from(
                        &drives,
                        place.device.as_deref().unwrap_or(UNKNOWN_DEVICE),
                        &found_volumes(place),
                    ),
                    &rule,
                    &rolls,
                )
            });
            folders
        })
        .await?;
    let advice = match folders.len() < present {
        true => notice!(
            "Originals do not count as a copy when their backup is on the same drive. Plug in your backup drive, \
             make room on it, or add one"
        )
        .offering(Step::AddVolume),
        false => notice!(
            "If the files are on a photo drive, plug it in. Otherwise choose a working folder with enough space, \
             and import the card again: {}. If you removed the files there, restore the shoot: {}. If one is \
             damaged there: {}",
            Step::WorkingFolder,
            Step::RestoreShoot,
            Step::Status
        ),
    };
    let sources = sources.clone();
    let absent = with_store(engine, move |store| count_absent(store, &folders, &sources, wanted)).await?;
    Ok((absent > 0).then(|| {
        notice!(
            "card-lacks-originals",
            "Keep the card: {} only {} copies. {}",
            public(&counted(absent, "file has", "files have")),
            public(&rule.copies),
            advice
        )
    }))
}

/// The contents of the files, by the id that their edits have in a folder. Nothing where a catalog cannot be read here.
async fn contents(engine: &Arc<Engine>, files: &Places) -> Result<Option<HashMap<u64, Hash>>, Failure> {
    if !engine.has_reading_key() {
        return Ok(None);
    }
    let files = files.clone();
    let carriers = engine
        .core
        .ask(move |node| {
            Vec::from_iter(files.iter().map(|(roll, place)| node.manifest().carriers(&roll, place)))
        })
        .await?;
    let lists =
        local_catalogs_by_id(engine, carriers.iter().flatten().map(|(roll, _)| *roll).collect()).await?;
    let entry = |(roll, place): &(RollId, u32)| lists.get(roll)?.entries.get(*place as usize);
    let entries: Option<Vec<_>> = carriers.iter().map(|carriers| carriers.iter().find_map(entry)).collect();
    let by_id = |hash, name: &[u8]| {
        (lineage::id(&FileItem { hash, name: name.to_vec(), ..FileItem::default() }), hash)
    };
    Ok(entries.map(|all| {
        all.iter()
            .filter(|entry| !is_litter(entry.path_bytes()))
            .map(|entry| by_id(entry.hash, entry.path_bytes()))
            .collect()
    }))
}

/// The part of a protected folder that lies on one drive.
struct FolderPart {
    state: FolderState,
    top: PathBuf,
    /// As in [`FolderState::inner_drive_of`].
    inner_drive: Option<usize>,
    /// Describes that drive.
    place: Place,
}

/// Blocks.
fn present(store: &Store) -> Result<Vec<FolderPart>, StoreError> {
    let mut found = Vec::new();
    for path in WatchSettings::protected(store) {
        let Some(state) = store.folder(FolderId::of(&path))? else { continue };
        let Some(own) = state.place.as_ref().filter(|place| is_at(place)) else { continue };
        let inner = state.inner_drives.iter().enumerate().map(|(at, inner)| (Some(at), &inner.place));
        for (inner_drive, place) in [(None, own)].into_iter().chain(inner.filter(|(_, place)| is_at(place))) {
            let top = own.top.as_path().to_owned();
            found.push(FolderPart { state: state.clone(), top, inner_drive, place: place.clone() });
        }
    }
    Ok(found)
}

/// Blocks.
fn count_absent(
    store: &Store,
    folders: &[FolderPart],
    sources: &Sources,
    wanted: HashMap<u64, Hash>,
) -> Result<u64, StoreError> {
    let mut absent = BTreeSet::from_iter(wanted.values());
    let contents = absent.clone();
    // Who removes all of a job's files has not culled them, also if the card has another job that is still there.
    let mut removed: BTreeMap<String, Vec<&Hash>> = BTreeMap::new();
    let mut remaining_jobs = BTreeSet::new();
    for FolderPart { state, top, inner_drive, .. } in folders {
        store.each_record(FolderId::of(state.path.as_path()), |path, item| {
            let Some(file) = item.file() else { return ControlFlow::Continue(()) };
            let Some(hash) = contents.get(&file.hash).copied().or_else(|| wanted.get(&lineage::id(file)))
            else {
                return ControlFlow::Continue(());
            };
            let at = top.join(as_path(path));
            // A card can be a protected folder, too.
            let is_sound = file.presence == Presence::There && file.doubt.is_none() && !sources.hold(&at);
            let is_on_this_drive = state.inner_drive_of(path) == *inner_drive;
            if file.presence == Presence::Removed {
                removed.entry(file.shoot.clone()).or_default().push(hash);
            } else if is_sound && is_on_this_drive && stat(&at).is_ok_and(|now| now.matches(file)) {
                absent.remove(hash);
                remaining_jobs.insert(file.shoot.clone());
            }
            if absent.is_empty() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
    }
    let culled = remaining_jobs.iter().filter_map(|job| removed.get(job)).flatten();
    culled.for_each(|hash| _ = absent.remove(*hash));
    Ok(absent.len() as u64)
}
