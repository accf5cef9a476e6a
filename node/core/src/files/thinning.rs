//! Which earlier versions a policy lets go.
//!
//! A version stays if it was the latest lately, or at the end of a day, week or month that the policy keeps. So every shoot can still
//! be had as it was at each of these times.

use std::ops::Range;

use safelight_proto::id::Hash;

use super::decide::is_frame;
use super::shelf::{File, Shelf, Version};
use super::{Place, is_film, is_raw, split};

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

impl Shelf {
    /// The versions that may go, with their places. Only a version with a place that is `trusted` can outdate another.
    pub fn outdated(
        &self,
        thinning: &Thinning<'_>,
        trusted: impl Fn(Place) -> bool,
    ) -> Vec<(Hash, Vec<Place>)> {
        let mut outdated = Vec::new();
        for file in self.files.iter().filter(|file| file.versions.len() > 1) {
            let mut versions: Vec<&Version> =
                file.versions.iter().filter(|version| !version.is_hidden).collect();
            versions.sort_by_key(|version| (version.counts.total(), version.ingested_ms));
            for (at, version) in versions.iter().enumerate() {
                let outdates = |next: &&&Version| {
                    next.counts.replaces(&version.counts) && next.places.iter().any(|place| trusted(*place))
                };
                let Some(next) = versions[at + 1..].iter().find(outdates) else { continue };
                if !is_original(file, version, &versions[..at])
                    && !thinning.keeps(version.ingested_ms..next.ingested_ms.max(version.ingested_ms))
                {
                    outdated.push((version.hash, version.places.clone()));
                }
            }
        }
        outdated
    }
}

/// Whether a version may be what a camera wrote. In doubt it is.
fn is_original(file: &File, version: &Version, before: &[&Version]) -> bool {
    let (ending, source) = (split(&file.name).1, version.traits.source);
    let is_first_of_source = source.is_none() || before.iter().all(|earlier| earlier.traits.source != source);
    let is_first_picture = before.is_empty() && is_frame(&file.name);
    is_first_picture || (!version.traits.is_edit && (is_first_of_source || is_raw(ending) || is_film(ending)))
}

#[cfg(test)]
mod tests {
    use safelight_proto::catalog::{Catalog, Details, Entry};
    use safelight_proto::id::{RollId, ShootId};
    use safelight_proto::record::Hlc;

    use super::*;
    use crate::files::FileList;

    /// Which of the versions of a file go on day 1000. Each comes at an hour, and is an edit or not.
    fn outdated(name: &str, versions: &[(u64, bool)], trusted: impl Fn(Place) -> bool) -> Vec<usize> {
        let catalog = |(hour, is_edit): &(u64, bool)| {
            let details = Details { source: Some(1), is_edit: *is_edit, ..Details::default() };
            let hash = Hash::of(&hour.to_le_bytes());
            let entry = Entry { details, ..Entry::new(name, 0, hash) };
            Catalog {
                shoot: ShootId([1; 16]),
                shoot_name: String::new(),
                ingested_ms: *hour,
                entries: vec![entry],
                repeats: Vec::new(),
                journal: Vec::new(),
            }
        };
        let catalogs: Vec<Catalog> = versions.iter().map(catalog).collect();
        let list = |catalog| FileList {
            roll: RollId([0; 32]),
            catalog,
            taken_in: Hlc::at(catalog.ingested_ms),
            deleted: None,
            hidden: None,
        };
        let shelf = Shelf::of(&catalogs.iter().map(list).collect::<Vec<_>>(), &|_| 0);
        let calendar = |hour: u64| [1, 7, 28].map(|days| (hour / 24 / days) as i64);
        let policy = Policy { all: 30 * 24, daily: 90 * 24, weekly: 365 * 24 };
        let thinning = Thinning { policy, now_ms: 1000 * 24, calendar: &calendar };
        shelf.outdated(&thinning, trusted).into_iter().map(|(_, places)| places[0].0).collect()
    }

    #[test]
    fn the_last_version_of_each_month_week_and_day_stays_and_all_of_late() {
        let days = [0, 8, 29, 700, 701, 708, 950, 950, 951, 990, 990];
        let versions: Vec<_> = (0..).zip(days).map(|(hour, day)| (day * 24 + hour, true)).collect();
        assert_eq!(outdated("a.xmp", &versions, |_| true), [0, 3, 6]);
    }

    #[test]
    fn what_a_camera_wrote_stays_and_a_strangers_version_outdates_nothing() {
        let versions = [(0, false), (1, true), (2, true)];
        assert_eq!(outdated("a.jpg", &versions, |_| true), [1]);
        assert_eq!(outdated("a.xmp", &versions, |_| true), [1]);
        assert_eq!(outdated("a.xmp", &versions, |(list, _)| list < 2), [0_usize; 0]);
    }
}
