//! What proves that a version is an edit of an earlier one. A shared name does not: scanners, recorders and exports use names again.

use std::collections::BTreeMap;
use std::ops::Range;

use safelight_proto::catalog::{Entry, Flaws};
use safelight_proto::id::{Hash, RollId};

use super::decide::is_frame;
use super::endings::{Rank, is_catalog, is_document, is_raw, is_recording, split};
use super::evidence::Evidence;
use super::shelf::{Arrival, File, Shelf, Version};
use super::{FileList, MIN_SHARING_BYTES, Place};

/// An edit is looked for among so many of the following versions.
const MAX_LOOKAHEAD: usize = 16;
/// A file that has this much of another's bytes was made from it. Different pictures share some: borders, a colour profile.
const SHARED_PERCENT: u128 = 90;
/// The same for a catalog, where small edits change pages all over.
const CATALOG_SHARED_PERCENT: u128 = 50;
/// A picture that a save leaves with less than this of its length may be cut short, flattened or a smaller export.
const KEPT_PERCENT: u128 = 75;
/// The same for a picture that has next to no new bytes. Edits of its keywords change its length less.
const UNCUT_PERCENT: u128 = 99;
/// A sidecar that is left with less than this may be cut short or reset, so the state before is not thinned.
const STATE_KEPT_PERCENT: u128 = 50;

/// How well it is known that a later version took the place of an earlier one. The more is at stake, the more it takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Proof {
    /// It followed in a working folder. That allows nothing, but the earlier one is not missing there.
    Followed,
    /// It was saved over that very file. Other working copies of it may be replaced.
    SavedOver,
    /// It is also the same picture, or no picture. A restore of the latest versions may leave the earlier one out.
    Edited,
    /// It has nearly all bytes of the earlier one, or is the next state of a sidecar or catalog. Thinning may take the earlier one.
    Certain,
}

/// What became of a version of a file that has several.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Succession {
    /// Counts the versions of its file, from the oldest.
    pub order: usize,
    /// That a version which is not deleted took its place.
    pub proof: Option<Proof>,
    /// The last content that was saved over it, directly or not.
    pub last_save: Option<Hash>,
}

/// A version among those of its file, with the index of the one that took its place.
pub(super) struct Link<'a> {
    pub version: &'a Version,
    pub next: Option<(usize, Proof)>,
}

impl Shelf {
    /// By the first place of each version. `lists` are those that the shelf was made of.
    pub fn successions(&self, lists: &[FileList<'_>]) -> BTreeMap<Place, Succession> {
        let mut all: BTreeMap<Place, Succession> = BTreeMap::new();
        for file in self.files.iter().filter(|file| file.versions.len() > 1) {
            let links = self.links(file, lists);
            for (order, link) in links.iter().enumerate().rev() {
                let mut own = Succession { order, ..Succession::default() };
                if let Some((next, proof)) = link.next {
                    let next = links[next].version;
                    let further = all[&next.places[0]];
                    own.proof = if next.is_hidden { further.proof.min(Some(proof)) } else { Some(proof) };
                    own.last_save =
                        further.last_save.or(Some(next.hash)).filter(|_| proof >= Proof::SavedOver);
                }
                all.insert(link.version.places[0], own);
            }
        }
        all
    }

    /// The versions of a file, the oldest first.
    pub(super) fn links<'a>(&self, file: &'a File, lists: &[FileList<'_>]) -> Vec<Link<'a>> {
        let mut versions: Vec<&Version> = file.versions.iter().collect();
        versions.sort_by_key(|version| (version.counts.total(), version.ingested_ms));
        let is_sidecar = Rank::of(&file.name) == Rank::Sidecar && !is_recording(split(&file.name).1);
        let judge = Judge {
            name: &file.name,
            versions: &file.versions,
            lists,
            is_of_one_photo: is_sidecar && !self.has_several_pictures(file, lists),
            has_namesake: is_sidecar && self.has_namesake(file),
        };
        let link = |(at, version): (usize, &&'a Version)| {
            let mut later = versions.iter().enumerate().skip(at + 1).take(MAX_LOOKAHEAD);
            // Once another file or an older copy has had the name, a version without a line may be an edit of that.
            let mut is_interrupted = false;
            let next = later.find_map(|(at, later)| {
                let is_other_line = later.line() != version.line();
                is_interrupted |=
                    is_other_line && (later.traits.line.is_some() || later.is_dated_before(version));
                if is_interrupted && is_other_line { None } else { Some((at, judge.proof(version, later)?)) }
            });
            Link { version, next }
        };
        versions.iter().enumerate().map(link).collect()
    }

    /// Whether another photo came from the same folder under the same name as a sidecar's own, as from a second camera.
    fn has_namesake(&self, sidecar: &File) -> bool {
        let photo = self.leader(sidecar.photo);
        let is_from_same_folder = |other: &File| {
            let is_shared = |source| sidecar.versions.iter().any(|own| own.traits.source == source);
            other.versions.iter().any(|version| is_shared(version.traits.source))
        };
        self.candidates(&photo.card_stem)
            .filter(|stem| *stem != split(&sidecar.name).0)
            .any(|stem| self.set(stem).any(|other| is_frame(&other.name) && is_from_same_folder(other)))
    }

    /// Whether the name of a sidecar's photo stands for different pictures, so that its versions may describe different ones.
    fn has_several_pictures(&self, sidecar: &File, lists: &[FileList<'_>]) -> bool {
        let stem = split(&sidecar.name).0;
        let picture = |stem: &[u8]| {
            self.set(stem).filter(|file| is_frame(&file.name)).min_by_key(|file| Rank::of(&file.name))
        };
        // Another scan may be saved over one. Another capture would be a file of its own.
        let is_last = |link: &&Link<'_>| {
            link.next.is_none_or(|(_, proof)| proof < Proof::Edited && link.version.traits.taken.is_none())
        };
        let is_several = |picture| self.links(picture, lists).iter().filter(is_last).count() > 1;
        if let Some(beside) = picture(stem) {
            return is_several(beside);
        }
        // Capture One keeps its sidecars in a folder below the photos.
        let names: Vec<&[u8]> = stem.split(|byte| *byte == b'/').collect();
        let last = names.len() - 1;
        let mut above = (0..last).map(|depth| [&names[..depth], &names[last..]].concat().join(&b'/'));
        // Those folders may be in another section.
        (self.is_section && last > 0)
            || above.any(|stem| self.further.contains_key(&stem) || picture(&stem).is_some_and(is_several))
    }
}

impl File {
    /// The line to record for a new version. A file that is known to be saved over nothing begins one.
    pub(super) fn line_for(&self, arrival: &Arrival<'_>, evidence: &dyn Evidence) -> Option<u64> {
        let stump = || {
            let before = self.versions.iter().rfind(|version| version.hash != arrival.hash)?;
            let is_stump = is_frame(&self.name)
                && before.traits.bytes < arrival.traits.bytes
                && evidence.continues(
                    arrival.traits.source,
                    arrival.path,
                    (before.traits.bytes, before.hash),
                );
            (is_stump || self.is_repaired_by(arrival)).then_some(before.hash)
        };
        match evidence.saved_over(arrival.path, arrival.hash).or_else(stump) {
            Some(before) => Some(self.version(&before).map_or(line_from(before), Version::line)),
            None => {
                (arrival.traits.is_edit || evidence.is_new(arrival.path)).then(|| line_from(arrival.hash))
            }
        }
    }
}

impl Version {
    fn is_dated_before(&self, other: &Self) -> bool {
        self.traits.modified_ns.zip(other.traits.modified_ns).is_some_and(|(own, other)| own < other)
    }

    fn line(&self) -> u64 {
        self.traits.line.unwrap_or(line_from(self.hash))
    }
}

fn line_from(first: Hash) -> u64 {
    u64::from_le_bytes(std::array::from_fn(|at| first.0[at]))
}

/// Compares the versions of one file.
struct Judge<'a> {
    name: &'a [u8],
    versions: &'a [Version],
    lists: &'a [FileList<'a>],
    /// It is a sidecar, and all of its versions can describe only one picture.
    is_of_one_photo: bool,
    /// It is a sidecar, and a version that was only put with its photo by name may belong to another.
    has_namesake: bool,
}

impl Judge<'_> {
    fn proof(&self, earlier: &Version, later: &Version) -> Option<Proof> {
        let proof = self.proof_at_best(earlier, later)?;
        // An older state that is put back is the latest, but has none of the work since.
        let is_older = later.has_returned || later.is_dated_before(earlier);
        let is_in_doubt =
            is_older || self.may_be_damaged(earlier, later) || self.ends_conflict(earlier, later);
        Some(if is_in_doubt { proof.min(Proof::SavedOver) } else { proof })
    }

    /// Whether the later version also follows a rival of the earlier one. Nothing records which of the two it was made from.
    fn ends_conflict(&self, earlier: &Version, later: &Version) -> bool {
        let is_rival = |other: &Version| {
            other.hash != earlier.hash
                && !other.counts.replaces(&earlier.counts)
                && !earlier.counts.replaces(&other.counts)
        };
        later.counts.total() > earlier.counts.total() + 1
            && self
                .versions
                .iter()
                .any(|other| !other.is_hidden && is_rival(other) && later.counts.replaces(&other.counts))
    }

    fn proof_at_best(&self, earlier: &Version, later: &Version) -> Option<Proof> {
        let is_saved_over = earlier.line() == later.line();
        if !later.counts.replaces(&earlier.counts) {
            return None;
        }
        let (old, new) = (&earlier.traits, &later.traits);
        let is_from_same_folder = !old.is_edit && old.source == new.source && old.card == new.card;
        // Two copies that were edited apart share most of their bytes, too.
        let is_same_copy = is_saved_over || new.is_edit || is_from_same_folder;
        let is_small_catalog = is_catalog(self.name) && old.bytes < MIN_SHARING_BYTES;
        let is_next_sidecar = self.is_of_one_photo && (is_saved_over || !self.has_namesake);
        let is_next_state = is_next_sidecar || (is_saved_over && is_small_catalog);
        if self.may_be_cut_short(earlier, later) {
            (is_saved_over || new.is_edit).then_some(Proof::Followed)
        } else if is_same_copy && (is_next_state || self.shares_bytes(earlier, later)) {
            // A catalog shrinks only when it is optimised, or when an older one is put in its place.
            let least_percent = if is_catalog(self.name) { 100 } else { STATE_KEPT_PERCENT };
            Some(if reaches(new.bytes, least_percent, old.bytes) { Proof::Certain } else { Proof::Edited })
        } else if !is_saved_over {
            new.is_edit.then_some(Proof::Followed)
        } else if is_document(self.name) || self.is_same_picture(earlier, later) {
            Some(Proof::Edited)
        } else {
            Some(Proof::SavedOver)
        }
    }

    fn may_be_cut_short(&self, earlier: &Version, later: &Version) -> bool {
        let is_below = |percent| !reaches(later.traits.bytes, percent, earlier.traits.bytes);
        let least_percent = if is_raw(split(self.name).1) { 100 } else { KEPT_PERCENT };
        let is_part = || is_below(UNCUT_PERCENT) && self.shares_bytes(later, earlier);
        later.traits.bytes == 0 || (is_frame(self.name) && (is_below(least_percent) || is_part()))
    }

    /// Whether the later version has a sign of damage that the earlier one lacks.
    fn may_be_damaged(&self, earlier: &Version, later: &Version) -> bool {
        let [old, new] = [earlier, later].map(|version| self.entry(version.places[0]).details.flaws);
        // The pages of a catalog are full of zeros. SQLite has checked one that was seen being saved.
        let is_checked = is_catalog(self.name)
            && !(new.is_malformed || new.is_cut_short)
            && earlier.line() == later.line();
        let is_zeroed = new.zeroed_bytes.saturating_sub(old.zeroed_bytes) >= Flaws::ZERO_RUN_BYTES;
        let is_broken = (new.is_malformed && !old.is_malformed) || (new.is_cut_short && !old.is_cut_short);
        let lost_end_marker = new.lacks_end && !old.lacks_end;
        let is_cut = if later.traits.bytes < earlier.traits.bytes {
            lost_end_marker || (self.shares_bytes(later, earlier) && !self.keeps_last_byte(earlier, later))
        } else {
            // Programs append to pictures, and people to texts.
            lost_end_marker && is_frame(self.name) && !self.shares_bytes(earlier, later)
        };
        !is_checked && (is_zeroed || is_cut || is_broken)
    }

    fn keeps_last_byte(&self, earlier: &Version, later: &Version) -> bool {
        let end = |place: &Place| self.runs(*place).last().map(|(store, range)| (store, range.end));
        earlier
            .places
            .iter()
            .filter_map(end)
            .any(|old| later.places.iter().filter_map(end).any(|new| new == old))
    }

    fn entry(&self, (list, at): Place) -> &Entry {
        &self.lists[list].catalog.entries[at as usize]
    }

    fn is_same_picture(&self, earlier: &Version, later: &Version) -> bool {
        let [old, new] = [earlier, later].map(|version| {
            let details = &self.entry(version.places[0]).details;
            Some((details.taken?.clock_ms, details.pixels))
        });
        old.is_some() && old == new
    }

    /// A version that is stored as a difference points to the very bytes that it has of an earlier one.
    fn shares_bytes(&self, earlier: &Version, later: &Version) -> bool {
        let kept = distinct(later.places.iter().flat_map(|place| self.runs(*place)).collect());
        let shared = |(store, range): Run| -> u64 {
            let first = kept.partition_point(|(other, kept)| (*other, kept.end) <= (store, range.start));
            let overlapping =
                kept[first..].iter().take_while(|(other, kept)| *other == store && kept.start < range.end);
            overlapping.map(|(_, kept)| kept.end.min(range.end) - kept.start.max(range.start)).sum()
        };
        let least_percent = if is_catalog(self.name) { CATALOG_SHARED_PERCENT } else { SHARED_PERCENT };
        let is_kept = |place: &Place| {
            let runs = distinct(self.runs(*place).collect());
            let bytes = runs.iter().map(|(_, range)| range.end - range.start).sum();
            reaches(runs.into_iter().map(shared).sum(), least_percent, bytes)
        };
        earlier.places.iter().any(is_kept)
    }

    fn runs(&self, place: Place) -> impl Iterator<Item = Run> {
        self.entry(place).extents.iter().map(move |extent| {
            let roll = extent.roll.unwrap_or(self.lists[place.0].roll);
            let start = extent.inflated.map_or(extent.offset, |inflated| inflated.skip.into());
            ((roll, extent.inflated.map(|_| extent.offset)), start..start + extent.file_bytes())
        })
    }
}

/// Bytes of a roll, or of the compressed frame at an offset in it.
type Run = ((RollId, Option<u64>), Range<u64>);

/// Sorted, with each byte once: a plain background repeats few bytes many times, and says little about a picture.
fn distinct(mut runs: Vec<Run>) -> Vec<Run> {
    runs.sort_by_key(|(store, range)| (*store, range.start));
    runs.dedup_by(|(store, range), (last_store, last)| {
        let overlaps = store == last_store && range.start <= last.end;
        last.end = last.end.max(if overlaps { range.end } else { 0 });
        overlaps
    });
    runs
}

fn reaches(part: u64, percent: u128, whole: u64) -> bool {
    u128::from(part) * 100 >= u128::from(whole) * percent
}
