//! Changes to this computer's set-up that the library has and this store did not make: the data folder was restored from before them.
//!
//! The journal's index cannot tell. Moments of a set-up have only a number, so a restored data folder reuses numbers, and the index
//! keeps whichever moment it gets first.

use redb::{ReadableTable, TableDefinition};
use safelight_proto::journal::{Moment, Page, Subject};

use super::{Result, Store, StoreError, collect, optional};

/// By a moment's time and number, a page with that moment. Empty if this store made the moment, or has merged it.
const MOMENTS: TableDefinition<(u64, u64), &[u8]> = TableDefinition::new("later set-ups");

fn key(moment: &Moment) -> (u64, u64) {
    (moment.time_ms, moment.number)
}

impl Store {
    /// Records the moments in a page by this computer that the store does not know. Must precede [`Self::index_pages`].
    pub fn note_later_setups(&self, page: &Page) -> Result<()> {
        let mut unknown = Vec::new();
        for moment in page.moments.iter().filter(|moment| moment.subject == Subject::Setup) {
            if self.indexed_time(moment.history(page.studio), moment.id())? != Some(moment.time_ms) {
                unknown.push(moment);
            }
        }
        if unknown.is_empty() {
            return Ok(());
        }
        self.db.write(|write| {
            let mut table = write.open_table(MOMENTS)?;
            for &moment in &unknown {
                if table.get(key(moment))?.is_none() {
                    let single = Page { studio: page.studio, moments: vec![moment.clone()] };
                    table.insert(key(moment), single.encode().as_slice())?;
                }
            }
            Ok(())
        })
    }

    /// The moments that are not merged yet, the oldest first.
    pub fn later_setups(&self) -> Result<Vec<Moment>> {
        self.db.read(|read| {
            let Some(table) = optional(read, MOMENTS)? else { return Ok(Vec::new()) };
            let pages: Vec<Vec<Moment>> = collect(&table, |_, row| match row {
                [] => Ok(Vec::new()),
                _ => Page::decode(row).map(|page| page.moments).map_err(|_| StoreError::Damaged("set-up")),
            })?;
            Ok(pages.concat())
        })
    }

    /// Records that these moments need no merging, also when another page repeats them.
    pub fn mark_setups_known(&self, moments: &[Moment]) -> Result<()> {
        self.db.write(|write| {
            let mut table = write.open_table(MOMENTS)?;
            moments.iter().try_for_each(|moment| table.insert(key(moment), &[][..]).map(drop))?;
            Ok(())
        })
    }
}

#[cfg(test)]
mod tests {
    use safelight_proto::id::{NodeId, RollId};
    use safelight_proto::journal::Item;

    use super::*;
    use crate::db::tests::identity;

    fn page(number: u64, time_ms: u64) -> Page {
        let moment = Moment {
            subject: Subject::Setup,
            folder: Vec::new(),
            began_ms: 1,
            number,
            time_ms,
            continued: false,
            pins: 0,
            ancestry: None,
            changes: vec![(b"key".to_vec(), Some(Item::Value(vec![time_ms as u8])))],
        };
        Page { studio: NodeId([1; 32]), moments: vec![moment] }
    }

    #[test]
    fn a_moment_with_a_reused_number_is_reported_once_and_own_moments_never() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("node.redb");
        Store::create(&path, &identity(), &[], &[]).unwrap();
        let store = Store::open(&path).unwrap();
        let indexed = page(1, 20);
        let being_written = page(2, 30);
        let forgotten = page(1, 10);
        store.index_pages(&[(RollId([1; 32]), Some(indexed.clone()))]).unwrap();
        store.mark_setups_known(&being_written.moments).unwrap();

        for page in [&indexed, &being_written, &forgotten] {
            store.note_later_setups(page).unwrap();
        }
        assert_eq!(store.later_setups().unwrap(), forgotten.moments);

        store.mark_setups_known(&forgotten.moments).unwrap();
        store.note_later_setups(&forgotten).unwrap();
        assert_eq!(store.later_setups().unwrap(), []);
    }
}
