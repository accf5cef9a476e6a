//! Which earlier versions a policy lets go.
//!
//! A version stays if it was the latest lately, or at the end of a day, week or month that the policy keeps. So every shoot can still
//! be had as it was at each of these times.

use std::ops::Range;

use safelight_proto::id::Hash;

use super::decide::is_frame;
use super::endings::{Rank, is_catalog, is_document};
use super::proof::{Link, Proof};
use super::shelf::{File, Shelf, Version};
use super::traits::Traits;
use super::{FileList, Place, is_film, is_raw, split};

/// For how long each step of thinning applies, in milliseconds. Beyond all three, the end of every month is kept for good.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Policy {
    pub all: u64,
    pub daily: u64,
    pub weekly: u64,
}

/// The numbers of the day, the week and the month that a time lies in. They depend on the time zone, which the core does not know.
pub type Calendar<'a> = &'a dyn Fn(u64) -> [i64; 3];

/// A policy at one moment.
#[derive(Clone, Copy)]
pub struct Thinning<'a> {
    pub policy: Policy,
    pub now_ms: u64,
    pub calendar: Calendar<'a>,
}

impl Thinning<'_> {
    /// Whether what was the latest for this span of time stays.
    pub fn keeps(&self, latest: Range<u64>) -> bool {
        let (age, Policy { all, daily, weekly }) = (self.now_ms.saturating_sub(latest.end), self.policy);
        let (began, ended) = ((self.calendar)(latest.start), (self.calendar)(latest.end));
        let outlasts = |unit: usize| began[unit] < ended[unit];
        age < all || (age < daily && outlasts(0)) || (age < weekly && outlasts(1)) || outlasts(2)
    }
}

/// A version that may go.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outdated {
    pub hash: Hash,
    pub places: Vec<Place>,
    /// The time that it was judged for: now, or earlier where less time is known to have passed.
    pub judged_ms: u64,
    /// A place of the last edit that was made from it.
    pub last_edit: Place,
}

impl Shelf {
    /// The versions that a certain edit has replaced, and that the policy lets go. `known_for` tells for how many milliseconds a
    /// place has been known at least; nothing where it is not trusted to outdate another.
    pub fn outdated(
        &self,
        lists: &[FileList<'_>],
        thinning: &Thinning<'_>,
        known_for: impl Fn(Place) -> Option<u64>,
    ) -> Vec<Outdated> {
        let mut outdated = Vec::new();
        for file in self.files.iter().filter(|file| file.versions.len() > 1) {
            let links = self.links(file, lists);
            for (at, Link { version, .. }) in
                links.iter().enumerate().filter(|(_, link)| !link.version.is_hidden)
            {
                let edit = edits_of(&links, at).find_map(|edit| {
                    Some((edit.ingested_ms, edit.places.iter().filter_map(|place| known_for(*place)).min()?))
                });
                let Some(((edited_ms, age_ms), last_edit)) = edit.zip(edits_of(&links, at).last()) else {
                    continue;
                };
                let latest = version.ingested_ms..edited_ms.max(version.ingested_ms);
                let judged_ms = thinning.now_ms.min(latest.end.saturating_add(age_ms));
                if !(is_original(file, &links, at)
                    || Thinning { now_ms: judged_ms, ..*thinning }.keeps(latest))
                {
                    outdated.push(Outdated {
                        hash: version.hash,
                        places: version.places.clone(),
                        judged_ms,
                        last_edit: last_edit.places[0],
                    });
                }
            }
        }
        outdated
    }

    /// The deleted versions that thinning by names alone, as in release 0.4.0, would have taken, and that have to stay. Records do not
    /// tell thinning from a person's deletion, so all count that it can have taken. `thinning` is its last run; earlier
    /// ones may have had any policy.
    pub fn thinned_without_proof(
        &self,
        lists: &[FileList<'_>],
        thinning: &Thinning<'_>,
        deleted_ms: impl Fn(Place) -> Option<u64>,
    ) -> Vec<Place> {
        let mut places = Vec::new();
        for file in self.files.iter().filter(|file| file.versions.len() > 1 && !file.is_hidden()) {
            let links = self.links(file, lists);
            for (at, Link { version, .. }) in
                links.iter().enumerate().filter(|(_, link)| link.version.is_hidden)
            {
                let next = links[at + 1..].iter().find(|next| next.version.counts.replaces(&version.counts));
                let went_ms = version.places.iter().filter_map(|place| deleted_ms(*place)).max();
                let Some((next, went_ms)) = next.zip(went_ms) else { continue };
                let then = match went_ms < thinning.now_ms {
                    true => Thinning {
                        now_ms: went_ms,
                        policy: Policy { all: 0, daily: 0, weekly: 0 },
                        ..*thinning
                    },
                    false => *thinning,
                };
                let latest = version.ingested_ms..next.version.ingested_ms.max(version.ingested_ms);
                let was_due =
                    latest.end <= then.now_ms && !then.keeps(latest) && !is_first_of_name(file, &links, at);
                if was_due && (is_original(file, &links, at) || edits_of(&links, at).next().is_none()) {
                    places.extend(&version.places);
                }
            }
        }
        places
    }
}

/// The versions that certainly were made from the one at an index and are not deleted, the oldest first.
fn edits_of<'a>(links: &[Link<'a>], at: usize) -> impl Iterator<Item = &'a Version> {
    let next =
        |at: &usize| links[*at].next.filter(|(_, proof)| *proof == Proof::Certain).map(|(next, _)| next);
    std::iter::successors(next(&at), next).map(|at| links[at].version).filter(|edit| !edit.is_hidden)
}

/// Whether the version at an index may be what a camera or scanner wrote. In doubt it is.
fn is_original(file: &File, links: &[Link<'_>], at: usize) -> bool {
    let is_edit = links[..at].iter().rev().any(|link| link.next == Some((at, Proof::Certain)));
    let may_be_picture =
        Rank::of(&file.name) != Rank::Sidecar && !is_catalog(&file.name) && !is_document(&file.name);
    is_first_of_name(file, links, at) || (may_be_picture && !is_edit)
}

/// Whether it is the first picture of its name, the first from its card or folder, or of a kind that only cameras write.
fn is_first_of_name(file: &File, links: &[Link<'_>], at: usize) -> bool {
    let ending = split(&file.name).1;
    let Traits { source, is_edit, .. } = links[at].version.traits;
    let is_first_of_source =
        source.is_none() || links[..at].iter().all(|link| link.version.traits.source != source);
    (at == 0 && is_frame(&file.name))
        || (!is_edit && (is_first_of_source || is_raw(ending) || is_film(ending)))
}

#[cfg(test)]
mod tests;
