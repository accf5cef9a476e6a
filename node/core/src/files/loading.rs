//! Fills a shelf from the lists of a shoot, or of some of its sections.

use super::released::guess;
use super::shelf::{Arrival, Shelf};
use super::{Clock, FileList, Place, ingests};

impl Shelf {
    pub fn of(lists: &[FileList<'_>], clock: Clock<'_>) -> Self {
        Self::until(lists, u64::MAX, clock)
    }

    /// Without the entries that were taken in after a time, in milliseconds since 1970.
    pub fn until(lists: &[FileList<'_>], time_ms: u64, clock: Clock<'_>) -> Self {
        let is_released = |list: &usize| {
            let catalog = lists[*list].catalog;
            catalog
                .entries
                .iter()
                .all(|entry| entry.details.source.is_none() && entry.details.identity.is_none())
                && catalog.repeats.iter().all(|repeat| repeat.source.is_none() && repeat.identity.is_none())
        };
        let ingests = ingests(lists);
        let (released, later) =
            ingests.split_at(ingests.iter().take_while(|ingest| ingest.iter().all(is_released)).count());
        let mut shelf = Self::default();
        shelf.put_guessed(guess(lists, released), &|place| arrival(lists, place, clock));
        shelf.read_ingests(lists, later, time_ms, clock);
        shelf
    }

    /// Adds the files of a further section, which are all that `lists` have.
    pub fn add_section(&mut self, lists: &[FileList<'_>], clock: Clock<'_>) {
        self.is_section = true;
        self.read_ingests(lists, &ingests(lists), u64::MAX, clock);
    }

    /// Drops all sections. New photos still get their reserved numbers, or numbers above `highest_number`.
    pub fn drop_sections(&mut self, highest_number: u32) {
        *self = Self {
            reserved: std::mem::take(&mut self.reserved),
            highest_number: self.highest_number.max(highest_number),
            is_section: true,
            ..Self::default()
        };
    }

    pub fn file_count(&self) -> usize {
        self.files.len()
    }

    fn read_ingests(
        &mut self,
        lists: &[FileList<'_>],
        ingests: &[Vec<usize>],
        time_ms: u64,
        clock: Clock<'_>,
    ) {
        for ingest in ingests {
            let mut arrivals = Vec::new();
            for list in ingest {
                let catalog = lists[*list].catalog;
                arrivals
                    .extend((0..catalog.entries.len() as u32).map(|at| arrival(lists, (*list, at), clock)));
                arrivals.extend(
                    catalog.repeats.iter().map(|repeat| Arrival::of_repeat(repeat, catalog.ingested_ms)),
                );
            }
            arrivals.retain(|arrival| arrival.ingested_ms <= time_ms);
            self.read(&arrivals);
        }
    }
}

fn arrival<'a>(lists: &[FileList<'a>], (list, at): Place, clock: Clock<'_>) -> Arrival<'a> {
    let FileList { catalog, hidden, .. } = lists[list];
    let entry = &catalog.entries[at as usize];
    let arrival = Arrival::of_entry(entry, (list, at), entry.ingested_ms(catalog), clock);
    Arrival { is_hidden: hidden.is_some_and(|hidden| hidden.contains(&at)), ..arrival }
}
