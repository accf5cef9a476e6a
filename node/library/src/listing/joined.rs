//! One list in place of several, such that nobody sees a difference.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::{FileList, NamedFile, Shelf};
use safelight_proto::catalog::{Catalog, Entry};
use safelight_proto::id::{Hash, RollId};
use safelight_proto::record::Hlc;

use super::{Lists, clock_of};

impl Lists {
    /// The rolls that tell of a known file which has several versions. When that was decides which is the latest, and a joined list
    /// could not say it.
    pub fn with_repeated_versions(&self) -> BTreeSet<RollId> {
        let (lists, named) = (self.file_lists(), self.shelf().named());
        let versioned: BTreeSet<_> =
            named.iter().filter(|file| file.version_of.is_some()).map(|file| file.file).collect();
        let hashes: BTreeSet<Hash> = named
            .iter()
            .filter(|file| versioned.contains(&file.file))
            .map(|file| entry(&lists, file).hash)
            .collect();
        let repeats =
            |list: &&FileList<'_>| list.catalog.repeats.iter().any(|repeat| hashes.contains(&repeat.hash));
        lists.iter().filter(repeats).map(|list| list.roll).collect()
    }

    /// The entries of `rolls` in one list that is `like` another, each with its time and identity, and still with its bytes where
    /// they are.
    pub fn joined(&self, rolls: &[RollId], like: &RollId) -> Option<Catalog> {
        let (lists, mut identities) = (self.file_lists(), self.shelf().identities());
        let like = lists.iter().find(|list| list.roll == *like)?.catalog;
        let mut joined = Catalog { entries: Vec::new(), repeats: Vec::new(), ..like.clone() };
        for (number, list) in lists.iter().enumerate().filter(|(_, list)| rolls.contains(&list.roll)) {
            joined.ingested_ms = joined.ingested_ms.min(list.catalog.ingested_ms);
            for (place, entry) in (0..).zip(&list.catalog.entries) {
                let mut new = entry.referred_to(list.roll);
                new.details.ingested_ms = Some(entry.ingested_ms(list.catalog));
                new.details.identity =
                    Some(new.details.identity.or_else(|| identities.remove(&(number, place)))?);
                joined.entries.push(new);
            }
        }
        let is_complete = lists.iter().filter(|list| rolls.contains(&list.roll)).count() == rolls.len();
        is_complete.then_some(joined)
    }

    /// Whether every file keeps its name, number and date while `joined` waits, when it has taken the place of `rolls`, and when
    /// those are gone.
    pub fn is_same_with(&self, joined: &Catalog, rolls: &[RollId]) -> bool {
        let lists = self.file_lists();
        let all: BTreeMap<usize, BTreeSet<u32>> = lists
            .iter()
            .map(|list| list.catalog)
            .chain([joined])
            .map(|list| (list.entries.len(), (0..list.entries.len() as u32).collect()))
            .collect();
        let last = Hlc(u64::MAX);
        let hidden = |list: FileList<'_>| all.get(&list.catalog.entries.len());
        let new = FileList {
            roll: RollId([0xff; 32]),
            catalog: joined,
            taken_in: last,
            deleted: None,
            hidden: None,
        };
        let (old, others): (Vec<_>, Vec<_>) =
            lists.iter().copied().partition(|list| rolls.contains(&list.roll));
        let deleted = old
            .iter()
            .map(|list| FileList { deleted: Some(last), hidden: hidden(*list), ..*list })
            .collect::<Vec<_>>();
        let waiting = [FileList { hidden: hidden(new), ..new }];
        let steps = [
            [&others[..], &old, &waiting].concat(),
            [&others[..], &deleted, &[new]].concat(),
            [&others[..], &[new]].concat(),
        ];
        let before = seen(&lists);
        steps.iter().all(|lists| seen(lists) == before)
    }
}

fn entry<'a>(lists: &[FileList<'a>], file: &NamedFile) -> &'a Entry {
    let (list, place) = file.places[0];
    &lists[list].catalog.entries[place as usize]
}

/// What people see of the files that are shown.
fn seen(lists: &[FileList<'_>]) -> Vec<(NamedFile, Hash, Option<i64>)> {
    let shown = |mut file: NamedFile| {
        file.places.retain(|(list, place)| lists[*list].hidden.is_none_or(|hidden| !hidden.contains(place)));
        let entry = (!file.places.is_empty()).then(|| entry(lists, &file))?;
        Some((NamedFile { places: Vec::new(), ..file }, entry.hash, entry.modified_ns))
    };
    Shelf::of(lists, &clock_of).named().into_iter().filter_map(shown).collect()
}
