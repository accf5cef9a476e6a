//! Tells whether a shoot may be the jobs of several clients. Cards of one name go into one shoot, and so do job folders of studios
//! that were out of touch. Deleting it for one client would take the other's photos, too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::Failure;
use safelight_folders::jobs::names::is_named_after;
use safelight_folders::jobs::shoots::Members;
use safelight_folders::tree::{Tree, ancestors, files, is_frame, join, parent, path_of};
use safelight_proto::id::{Hash, NodeId};
use safelight_proto::journal::Presence;

use super::other_jobs::part_in;
use crate::checkout::account::text;
use crate::checkout::folder::Folder;
use crate::checkout::origins::history_path;
use crate::context::Library;
use crate::layout::read_layout;
use crate::listing::Listed;
use crate::store::with_store;

/// A name template makes a folder for each day of a job. Folders whose first photos are within a week count as such days.
const MAX_SPAN_NS: u64 = 7 * 86_400 * 1_000_000_000;

/// Names the photos that were taken in without a working copy.
const IN_NO_FOLDER: &str = "photos that were imported without a working copy";

/// The photos of a shoot in one job folder.
struct Part {
    /// The studio and the path of the protected folder that it is in. `None` for the photos that never lay in a folder of jobs.
    top: Option<(NodeId, Vec<u8>)>,
    /// `None` for photos that were culled or moved away. They can still link other parts, but not by their dates.
    shown: Option<String>,
    hashes: BTreeSet<Hash>,
    first_ns: i64,
}

impl Part {
    fn is_same_job(&self, other: &Self) -> bool {
        let lie_apart = self.top.as_ref().zip(other.top.as_ref()).is_some_and(|(one, other)| one != other);
        let are_there = self.shown.is_some() && other.shown.is_some();
        !self.hashes.is_disjoint(&other.hashes)
            || are_there && !lie_apart && self.first_ns.abs_diff(other.first_ns) <= MAX_SPAN_NS
    }
}

/// Returns one folder for each job in `shoot`, as far as photos and dates tell jobs apart.
pub async fn job_folders(
    library: &Arc<Library>,
    shoot: &Members,
    listed: &[Listed<'_>],
) -> Result<Vec<String>, Failure> {
    let members = shoot.clone();
    let layout = with_store(&library.engine, move |store| read_layout(store, &members)).await?;
    let mut all = Vec::new();
    for (history, tree) in &layout.trees {
        all.extend(parts(history.studio, &history.folder, tree, &shoot.names));
    }
    // The journal lags behind this computer's own records.
    for folder in Folder::all(library) {
        let members = shoot.clone();
        let tree = folder.with(move |folder| part_in(folder, &members)).await?;
        all.extend(parts(library.engine.me, &history_path(&folder.path), &tree, &shoot.names));
    }
    let never_in_folder = listed
        .iter()
        .filter(|file| is_frame(file.path) && !layout.has_had(file.entry().hash, &file.latest_path()));
    let mut loose = Vec::from_iter(never_in_folder.map(Listed::entry));
    loose.retain(|entry| all.iter().all(|part| !part.hashes.contains(&entry.hash)));
    let first_ns = loose.iter().filter_map(|entry| entry.modified_ns).min();
    all.extend(first_ns.map(|first_ns| Part {
        top: None,
        shown: Some(IN_NO_FOLDER.into()),
        hashes: BTreeSet::new(),
        first_ns,
    }));
    Ok(one_for_each_job(all))
}

/// Divides a shoot's `tree` by the folders that have one of its `names`. The photos outside such folders are one more part.
fn parts(studio: NodeId, top: &[u8], tree: &Tree, names: &BTreeSet<String>) -> Vec<Part> {
    let mut parts = BTreeMap::new();
    for (key, file) in files(tree).filter(|(key, _)| is_frame(path_of(key))) {
        let path = path_of(key);
        let job = ancestors(path).rev().find(|folder| names.iter().any(|name| is_named_after(folder, name)));
        let is_removed = file.presence == Presence::Removed;
        let part = parts.entry((job, is_removed)).or_insert_with(|| Part {
            top: Some((studio, top.to_vec())),
            shown: None,
            hashes: BTreeSet::new(),
            first_ns: i64::MAX,
        });
        part.hashes.insert(file.hash);
        part.first_ns = part.first_ns.min(file.modified_ns);
        if part.shown.is_none() && !is_removed && !file.is_guest {
            part.shown = Some(text(&join(top, job.unwrap_or(parent(path)))));
        }
    }
    parts.into_values().collect()
}

fn one_for_each_job(parts: Vec<Part>) -> Vec<String> {
    let mut jobs: Vec<Vec<Part>> = Vec::new();
    for part in parts {
        let linked = jobs.extract_if(.., |job| job.iter().any(|other| other.is_same_job(&part)));
        let mut job = Vec::from_iter(linked.flatten());
        job.push(part);
        jobs.push(job);
    }
    jobs.into_iter().filter_map(|job| job.into_iter().find_map(|part| part.shown)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn part(top: &str, photos: &[u8], day: i64) -> Part {
        Part {
            top: Some((NodeId([1; 32]), top.into())),
            shown: Some(format!("{top}, day {day}")),
            hashes: photos.iter().map(|photo| Hash::of(&[*photo])).collect(),
            first_ns: day * 86_400 * 1_000_000_000,
        }
    }

    #[test]
    fn folders_on_two_drives_are_one_job_only_if_photos_link_them() {
        assert_eq!(one_for_each_job(vec![part("Red", &[1], 0), part("Blue", &[2], 0)]).len(), 2);
        let former_home = Part { shown: None, ..part("Pictures", &[1, 2], 0) };
        assert_eq!(one_for_each_job(vec![part("Red", &[1], 0), part("Blue", &[2], 0), former_home]).len(), 1);
    }

    #[test]
    fn the_days_of_a_wedding_are_one_job_and_next_years_is_another() {
        let days = [(1, 0), (2, 1), (3, 500)].map(|(photo, day)| part("Pictures", &[photo], day));
        assert_eq!(one_for_each_job(days.into()), ["Pictures, day 0", "Pictures, day 500"]);
    }
}
