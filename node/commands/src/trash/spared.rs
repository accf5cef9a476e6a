//! Files that `delete` leaves in their shoot, because another job's folder has them.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::units::{counted, sample};
use safelight_common::{Failure, Notice, notice};
use safelight_folders::jobs::guests::Guest;
use safelight_folders::tree::parent;
use safelight_library::checkout::account::text;
use safelight_library::checkout::folder::Folder;
use safelight_library::folders::namesakes::job_folders;
use safelight_library::folders::other_jobs::{folders_of_two_shoots, guests_elsewhere, guests_in};
use safelight_library::layout::members_of;
use safelight_library::listing::{Listing, shown};
use safelight_library::shoots::{ShootView, title};

use super::choose::{Chosen, is_among};
use super::error::TrashError;
use crate::app::App;

/// Finds the files of `shoot` in the folders of other jobs. For files that are deleted by name, only this computer's folders count:
/// the folders of a lost studio never change, and would keep a file for good. Fails for a whole shoot that may be several jobs.
pub(super) async fn guests(
    app: &App,
    shoot: &ShootView,
    is_whole_shoot: bool,
) -> Result<Vec<Guest>, Failure> {
    let listing = Listing::of(&app.engine, shoot, Vec::new()).await?;
    let members = members_of(&app.engine, shoot, &listing).await?;
    let mut guests = Vec::new();
    for folder in Folder::all(&app.library) {
        // Photos may have been dragged a moment ago.
        if is_whole_shoot && folder.is_here() {
            folder.shared.catch_up().await;
        }
        guests.extend(guests_in(&folder, &members).await?);
    }
    if is_whole_shoot {
        let folders =
            job_folders(&app.library, &members, &Vec::from_iter(listing.files(shown(shoot)))).await?;
        if folders.len() > 1 {
            return Err(TrashError::SeveralJobs { shoot: title(shoot), folders: sample(&folders) }.into());
        }
        let shared = Vec::from_iter(folders_of_two_shoots(&app.library, &members).await?);
        if !shared.is_empty() {
            return Err(TrashError::TwoShoots { shoot: title(shoot), folders: sample(&shared) }.into());
        }
        guests.extend(guests_elsewhere(&app.library, &members).await?);
    }
    guests.retain(|guest| members.has(&guest.file));
    Ok(guests)
}

/// Removes the `guests` and their other versions from `chosen`, or from the whole shoot without it. Also returns a notice if any stay.
pub(super) fn spare(
    shoot: &ShootView,
    listing: &Listing,
    chosen: Option<Chosen>,
    guests: &[Guest],
) -> Result<(Chosen, Option<Notice>), Failure> {
    let files: Vec<_> = listing.files(shown(shoot)).collect();
    let mut paths_by_content: BTreeMap<_, BTreeSet<Vec<u8>>> = BTreeMap::new();
    for file in &files {
        paths_by_content.entry(file.entry().hash).or_default().insert(file.latest_path());
    }
    let mut spared_paths = BTreeSet::new();
    for Guest { file, .. } in guests {
        let Some(paths) = paths_by_content.get(&file.hash) else { continue };
        // Sidecars often have equal bytes. Unless the name identifies the guest, every file with its content stays.
        if paths.contains(&file.name) {
            spared_paths.insert(file.name.clone());
        } else {
            spared_paths.extend(paths.iter().cloned());
        }
    }
    let meant = chosen.map(|chosen| chosen.only_places());
    let mut going = Chosen::default();
    let mut spared = 0;
    for file in &files {
        let is_meant = |places| file.places.iter().any(|place| is_among(places, &place.roll, place.number));
        if !meant.as_ref().is_none_or(is_meant) {
            continue;
        }
        if spared_paths.contains(&file.latest_path()) {
            spared += 1;
        } else {
            file.places.iter().for_each(|place| going.add(place.roll, place.number, place.entry.bytes));
        }
    }
    if spared == 0 {
        return Ok((going, None));
    }
    let folders: BTreeSet<String> = guests.iter().map(|guest| text(parent(&guest.path))).collect();
    let folders = sample(&Vec::from_iter(folders));
    if going.files == 0 {
        return Err(TrashError::InOtherJob { folders }.into());
    }
    let notice = notice!(
        "{} not deleted from {}, because another job uses them: {}. To keep them, split them off into a shoot of their own. \
         To delete them, remove them from that folder first.",
        counted(spared, "file was", "files were"),
        title(shoot),
        folders
    );
    Ok((going, Some(notice)))
}
