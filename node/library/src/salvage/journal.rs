//! The journal on bare drives: names of shoots, and folders as they were. There are no signatures here, so a page is believed as a
//! list of files is.

use std::collections::{BTreeMap, HashSet};

use safelight_common::{Failure, Reporter};
use safelight_engine::names::Renamed;
use safelight_folders::history::Histories;
use safelight_proto::id::{Hash, RollId, ShootId};
use safelight_proto::journal::{Page, Subject};

use super::{Found, cancelled};
use crate::checkout::contents::{MAX_PLACES, Sources};
use crate::destination::RestoreTarget;
use crate::folders::export::{Export, with_names};
use crate::folders::{FolderChoice, Studios};
use crate::listing::Listing;
use crate::restore::document::RestoreDoc;
use crate::restore::files::{WantedFile, parts, sort_for_reading};
use crate::restore::filter::Filter;

#[derive(Default)]
pub struct Journal(Histories);

impl Journal {
    pub fn add(&mut self, page: &[u8], reporter: &Reporter) {
        let Ok(Page { studio, moments }) = Page::decode(page) else {
            return reporter.notice("Part of the history cannot be read, so a folder or a shoot's name may be restored as it was earlier.");
        };
        for moment in moments.into_iter().filter(|moment| moment.subject != Subject::Setup) {
            self.0.add(studio, moment);
        }
    }

    pub fn names(&self) -> BTreeMap<ShootId, Renamed> {
        let histories = self.0.all().filter(|history| history.subject == Subject::Names);
        let items = histories.flat_map(|history| self.0.tree(history.id, u64::MAX));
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
    ) -> Result<(Vec<WantedFile>, Vec<Export>), Failure> {
        let histories = self.journal.0.all().filter(|history| history.subject.is_folder());
        let mut exports = Vec::new();
        for (at, below) in
            with_names(choice.among(&histories.cloned().collect::<Vec<_>>(), &Studios::default())?, choice)
        {
            let export = Export { tree: at.view(self.journal.0.tree(at.history.id, at.mark.id)), at, below };
            export.announce(&Studios::default(), reporter);
            exports.push(export);
        }
        exports.iter().for_each(|export| export.tell_of_exceptions(&Default::default(), reporter));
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
        Ok((files, exports))
    }
}
