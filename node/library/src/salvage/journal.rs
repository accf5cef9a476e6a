//! The journal on bare drives: names of shoots, and folders as they were. There are no signatures here, so a page is believed as a
//! list of files is.

use std::collections::{BTreeMap, HashSet};

use safelight_common::{Failure, Reporter};
use safelight_core::files::history::{History, Mark, Replay, Tree};
use safelight_engine::names::Renamed;
use safelight_proto::id::{Hash, HistoryId, RollId, ShootId};
use safelight_proto::journal::{Change, Page, Subject};

use super::{Found, cancelled};
use crate::destination::RestoreTarget;
use crate::folders::contents::{MAX_PLACES, Sources};
use crate::folders::export::{Export, with_names};
use crate::folders::{FolderChoice, Studios, confined};
use crate::listing::Listing;
use crate::restore::document::RestoreDoc;
use crate::restore::files::{WantedFile, parts, sort_for_reading};
use crate::restore::filter::Filter;

/// Each history, with the changes of its moments by their numbers.
#[derive(Default)]
pub struct Journal(BTreeMap<HistoryId, (History, BTreeMap<u64, Vec<Change>>)>);

impl Journal {
    pub fn add(&mut self, page: &[u8], reporter: &Reporter) {
        let Ok(Page { studio, moments }) = Page::decode(page) else {
            return reporter.notice("A part of the history cannot be read, so a folder or a shoot's name may come back as it was earlier.");
        };
        for moment in moments.into_iter().filter(|moment| moment.subject != Subject::Setup) {
            let (history, changes) = self
                .0
                .entry(moment.history(studio))
                .or_insert_with(|| (History::of(studio, &moment), BTreeMap::new()));
            if let Err(at) = history.moments.binary_search_by_key(&moment.number, |mark| mark.number) {
                history.moments.insert(at, Mark::of(&moment));
                changes.insert(moment.number, moment.changes);
            }
        }
    }

    fn tree(&self, history: HistoryId, moment: u64) -> Tree {
        let mut replay = Replay::until(moment);
        for (number, changes) in &self.0[&history].1 {
            changes.iter().for_each(|change| replay.apply(*number, change.clone()));
        }
        replay.finish()
    }

    pub fn names(&self) -> BTreeMap<ShootId, Renamed> {
        let histories = self.0.values().filter(|(history, _)| history.subject == Subject::Names);
        let items = histories.flat_map(|(history, _)| self.tree(history.id, u64::MAX));
        let mut all: Vec<_> = items.filter_map(|(key, item)| Renamed::read(&key, &item)).collect();
        all.sort();
        all.into_iter().collect()
    }
}

impl Found {
    /// Makes the chosen folders, and gives their files. `shoots` have all rolls with files.
    pub(super) fn folders(
        &mut self,
        choice: &FolderChoice,
        shoots: BTreeMap<String, Vec<RollId>>,
        target: &RestoreTarget,
        doc: &mut RestoreDoc,
        reporter: &Reporter,
    ) -> Result<Vec<WantedFile>, Failure> {
        let histories =
            self.journal.0.values().map(|(history, _)| history).filter(|history| history.subject.is_folder());
        let mut exports = Vec::new();
        for (at, below) in
            with_names(choice.among(&histories.cloned().collect::<Vec<_>>(), &Studios::default())?, choice)
        {
            at.announce(&Studios::default(), reporter);
            exports.push(Export {
                tree: confined(self.journal.tree(at.history.id, at.mark.number)),
                at,
                below,
            });
        }
        exports.iter().for_each(|export| export.tell_of_freed(reporter));
        let wanted: HashSet<Hash> = exports.iter().flat_map(Export::items).map(|file| file.hash).collect();
        let mut sources = Sources::default();
        for &roll in shoots.values().flatten() {
            cancelled(reporter)?;
            for entry in self
                .lists(vec![roll], doc)
                .iter()
                .flat_map(|(_, list)| &list.entries)
                .filter(|entry| wanted.contains(&entry.hash))
            {
                let (places, place) =
                    (&mut sources.located.entry(entry.hash).or_default().places, parts(roll, entry));
                if places.len() < MAX_PLACES && !places.contains(&place) {
                    places.push(place);
                }
            }
        }
        for file in exports.iter().flat_map(Export::items) {
            sources.earlier.want(file, sources.located.contains_key(&file.hash));
        }
        for (name, rolls) in shoots {
            cancelled(reporter)?;
            sources.earlier.look(&name, &Listing::bare(self.lists(rolls, doc)), |_, _| true);
        }
        let mut files: Vec<_> =
            exports.iter().flat_map(|export| export.wanted(&sources, &mut Filter::default(), doc)).collect();
        sort_for_reading(&mut files);
        exports.iter().for_each(|export| export.make_folders(target, doc));
        Ok(files)
    }
}
