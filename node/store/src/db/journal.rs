//! An index of the journal, so that no moment needs the pages before it. It can be made again from the catalogs.

use std::collections::BTreeSet;

use redb::{ReadTransaction, ReadableTable, TableDefinition};
use safelight_folders::history::{History, Line, Mark, order};
use safelight_folders::tree::{Tree, last_name};
use safelight_proto::id::Hash;
use safelight_proto::id::{HistoryId, NodeId, RollId};
use safelight_proto::journal::{Item, Moment, Page};

use super::jobs::JobIndex;
use super::{Result, Store, StoreError, collect, optional};

/// Rolls that were read, also those whose page does not count.
const PAGES: TableDefinition<&[u8; 32], ()> = TableDefinition::new("journal pages");
/// For each history a page with its last moment, without the changes.
const HISTORIES: TableDefinition<&[u8; 16], &[u8]> = TableDefinition::new("journal histories");
/// Time, whether it is continued, what it pins, its number of changes, and a roll that has it.
type MomentRow<'a> = (u64, bool, u64, u64, &'a [u8; 32]);
const MOMENTS: TableDefinition<(&[u8; 16], u64), MomentRow> = TableDefinition::new("journal moments");
type ChangeKey<'a> = (&'a [u8; 16], &'a [u8], u64);
/// The item, empty for none, by history, key and moment.
pub(super) const CHANGES: TableDefinition<ChangeKey, &[u8]> = TableDefinition::new("journal changes");

/// The parents of the moments that name one.
const PARENTS: TableDefinition<(&[u8; 16], u64), u64> = TableDefinition::new("journal parents");

pub(super) fn item(row: &[u8]) -> Result<Option<Item>> {
    (!row.is_empty())
        .then(|| Item::decode(row))
        .transpose()
        .map_err(|_| StoreError::Damaged("part of a folder's history"))
}

impl Store {
    /// The tables are made with the first page.
    pub(super) fn read_journal<T: Default>(&self, work: impl Fn(&ReadTransaction) -> Result<T>) -> Result<T> {
        self.db.read(|read| if optional(read, PAGES)?.is_some() { work(read) } else { Ok(T::default()) })
    }

    pub fn indexed_pages(&self) -> Result<BTreeSet<RollId>> {
        self.read_journal(|read| collect(&read.open_table(PAGES)?, |roll, ()| Ok(RollId(*roll))))
    }

    /// The time of a moment, if it is indexed.
    pub(super) fn indexed_time(&self, history: HistoryId, moment: u64) -> Result<Option<u64>> {
        self.read_journal(|read| {
            Ok(read.open_table(MOMENTS)?.get((&history.0, moment))?.map(|row| row.value().0))
        })
    }

    /// Adds pages, durably. They may come in any order.
    pub fn index_pages(&self, pages: &[(RollId, Option<Page>)]) -> Result<()> {
        self.db.write(|write| {
            let (mut jobs, mut parents) = (JobIndex::open(write)?, write.open_table(PARENTS)?);
            let (mut read, mut histories) = (write.open_table(PAGES)?, write.open_table(HISTORIES)?);
            let (mut moments, mut changes) = (write.open_table(MOMENTS)?, write.open_table(CHANGES)?);
            for (roll, page) in pages {
                read.insert(&roll.0, ())?;
                for (studio, moment) in
                    page.iter().flat_map(|page| page.moments.iter().map(|moment| (page.studio, moment)))
                {
                    let (id, Mark { id: number, parent, time_ms, continued, pins, changes: count }) =
                        (moment.history(studio).0, Mark::of(moment));
                    if moments.get((&id, number))?.is_some() {
                        continue;
                    }
                    let bare = Moment { changes: Vec::new(), folder: moment.folder.clone(), ..*moment };
                    if moments.range((&id, number)..=(&id, u64::MAX))?.next().is_none() {
                        histories.insert(&id, Page { studio, moments: vec![bare] }.encode().as_slice())?;
                    }
                    if moment.ancestry.is_some() {
                        parents.insert((&id, number), parent)?;
                    }
                    moments.insert((&id, number), (time_ms, continued, pins, count, &roll.0))?;
                    for (key, item) in &moment.changes {
                        jobs.add(&id, key, item)?;
                        changes.insert(
                            (&id, key.as_slice(), number),
                            item.as_ref().map(Item::encode).unwrap_or_default().as_slice(),
                        )?;
                    }
                }
            }
            Ok(())
        })?;
        if !pages.is_empty() {
            self.journal_changed.raise();
        }
        Ok(())
    }

    /// Notes that the moments of a page lie in `roll` from now on, which has joined theirs.
    pub fn move_moments(&self, roll: RollId, page: &Page) -> Result<()> {
        self.db.write(|write| {
            let mut moments = write.open_table(MOMENTS)?;
            for moment in &page.moments {
                let Mark { id, time_ms, continued, pins, changes, .. } = Mark::of(moment);
                let key = (&moment.history(page.studio).0, id);
                if moments.get(key)?.is_some() {
                    moments.insert(key, (time_ms, continued, pins, changes, &roll.0))?;
                }
            }
            Ok(())
        })
    }

    /// Lets go of the ids of pages that the manifest has forgotten. Their moments stay.
    pub fn forget_pages(&self, rolls: &[RollId]) -> Result<()> {
        self.db.write(|write| {
            let mut read = write.open_table(PAGES)?;
            rolls.iter().try_for_each(|roll| read.remove(&roll.0).map(drop))?;
            Ok(())
        })
    }

    /// Those of the `wanted` contents that a history has at any of some `moments` of one line.
    pub fn contents_at(
        &self,
        history: HistoryId,
        line: &Line,
        moments: &BTreeSet<u64>,
        wanted: impl Fn(&Hash) -> bool,
    ) -> Result<BTreeSet<Hash>> {
        self.read_journal(|read| {
            let (mut found, mut last) = (BTreeSet::new(), None::<(Vec<u8>, u64, Vec<Hash>)>);
            let mut end = |(_, since, hashes): (Vec<u8>, u64, Vec<Hash>), until: u64| {
                if moments.range(since..until).any(|id| line.ids.contains(id)) {
                    found.extend(hashes);
                }
            };
            each_change(read, history, &|_| true, |key, number, item| {
                if !line.ids.contains(&number) {
                    return;
                }
                if let Some(before) = last.take() {
                    let until = if before.0 == key { number } else { u64::MAX };
                    end(before, until);
                }
                let states =
                    std::iter::successors(item.as_ref().and_then(Item::file), |file| file.other.as_deref());
                last = Some((key.to_vec(), number, states.map(|file| file.hash).filter(&wanted).collect()));
            })?;
            last.into_iter().for_each(|last| end(last, u64::MAX));
            Ok(found)
        })
    }

    /// The histories that are `wanted`, the oldest first, each with its last `most` moments.
    pub fn histories(&self, wanted: impl Fn(&History) -> bool, most: usize) -> Result<Vec<History>> {
        self.read_journal(|read| {
            let (moments, mut all) = (read.open_table(MOMENTS)?, Vec::new());
            let parents = optional(read, PARENTS)?;
            for row in read.open_table(HISTORIES)?.iter()? {
                let page =
                    Page::decode(row?.1.value()).map_err(|_| StoreError::Damaged("history of a folder"))?;
                for mut history in
                    page.moments.iter().map(|moment| History::of(page.studio, moment)).filter(&wanted)
                {
                    for row in moments.range((&history.id.0, 0)..=(&history.id.0, u64::MAX))?.rev().take(most)
                    {
                        let (key, columns) = row?;
                        let (id, (time_ms, continued, pins, changes, _)) = (key.value().1, columns.value());
                        let named =
                            parents.as_ref().map(|table| table.get(key.value())).transpose()?.flatten();
                        let parent = named.map_or(id - 1, |row| row.value());
                        history.moments.push(Mark { id, parent, time_ms, continued, pins, changes });
                    }
                    history.moments.sort_by_key(|mark| order(mark.id));
                    all.push(history);
                }
            }
            all.sort_by_key(|history| history.began_ms);
            Ok(all)
        })
    }

    /// The rolls that have the last `most` moments of a history, the latest first.
    pub fn pages_of(&self, history: HistoryId, most: usize) -> Result<Vec<RollId>> {
        self.read_journal(|read| {
            let rows = read.open_table(MOMENTS)?.range((&history.0, 0)..=(&history.0, u64::MAX))?;
            rows.rev().take(most).map(|row| Ok(RollId(*row?.1.value().4))).collect()
        })
    }

    /// All that a history has at a moment.
    pub fn tree(&self, history: HistoryId, moment: u64) -> Result<Tree> {
        self.part_of_tree(history, moment, |_| true, |_| true)
    }

    /// The part of [`Self::tree`] whose keys and items are wanted. Items at other keys are not even decoded.
    pub fn part_of_tree(
        &self,
        history: HistoryId,
        moment: u64,
        wants_key: impl Fn(&[u8]) -> bool,
        wants_item: impl Fn(&Item) -> bool,
    ) -> Result<Tree> {
        let Some(found) = self.histories(|one| one.id == history, usize::MAX)?.pop() else {
            return Ok(Tree::new());
        };
        let line = found.line(moment);
        self.read_journal(|read| {
            // The last row may still be replaced by a later change of its key.
            let mut rows: Vec<(Vec<u8>, u64, Option<Item>)> = Vec::new();
            each_change(read, history, &wants_key, |key, id, item| {
                if !line.ids.contains(&id) {
                    return;
                }
                let item = item.filter(&wants_item);
                rows.pop_if(|last| last.0 != key && last.2.is_none());
                match rows.last_mut().filter(|last| last.0 == key) {
                    Some(last) if order(last.1) < order(id) => (last.1, last.2) = (id, item),
                    Some(_) => {}
                    None => rows.push((key.to_vec(), id, item)),
                }
            })?;
            Ok(rows.into_iter().filter_map(|(key, _, item)| Some((key, item?))).collect())
        })
    }

    /// What some keys have at the last moment of a history without branches.
    pub fn items(&self, history: HistoryId, keys: &[Vec<u8>]) -> Result<Tree> {
        self.read_journal(|read| {
            let (table, mut tree) = (read.open_table(CHANGES)?, Tree::new());
            for key in keys {
                let last = table
                    .range((&history.0, key.as_slice(), 0)..=(&history.0, key.as_slice(), u64::MAX))?
                    .next_back();
                if let Some((_, row)) = last.transpose()? {
                    tree.extend(item(row.value())?.map(|item| (key.clone(), item)));
                }
            }
            Ok(tree)
        })
    }

    /// Whether a history has ever had a `wanted` item at `key`.
    pub fn has_ever_had(
        &self,
        history: HistoryId,
        key: &[u8],
        wanted: impl Fn(&Item) -> bool,
    ) -> Result<bool> {
        self.read_journal(|read| {
            for row in
                read.open_table(CHANGES)?.range((&history.0, key, 0)..=(&history.0, key, u64::MAX))?.rev()
            {
                if item(row?.1.value())?.is_some_and(|item| wanted(&item)) {
                    return Ok(true);
                }
            }
            Ok(false)
        })
    }

    /// Whether any history has ever had a file called `name`, in any folder. Reads every key of the journal.
    pub fn has_ever_had_name(&self, name: &[u8]) -> Result<bool> {
        self.read_journal(|read| {
            for row in read.open_table(CHANGES)?.iter()? {
                if last_name(row?.0.value().1) == name {
                    return Ok(true);
                }
            }
            Ok(false)
        })
    }

    /// The studios that have written a page.
    pub fn journal_writers(&self) -> Result<BTreeSet<NodeId>> {
        Ok(self.histories(|_| true, 0)?.into_iter().map(|history| history.studio).collect())
    }
}

fn each_change(
    read: &ReadTransaction,
    history: HistoryId,
    wants_key: &dyn Fn(&[u8]) -> bool,
    mut each: impl FnMut(&[u8], u64, Option<Item>),
) -> Result<()> {
    for row in read.open_table(CHANGES)?.range((&history.0, &[][..], 0)..)? {
        let (key, value) = row?;
        let (id, key, number) = key.value();
        if *id != history.0 {
            break;
        }
        if wants_key(key) {
            each(key, number, item(value.value())?);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use safelight_proto::journal::Subject;

    use super::*;
    use crate::db::tests::identity;

    #[test]
    fn one_lost_page_costs_no_moment_and_two_in_a_row_are_told() {
        let moment = |number: u64| {
            let (changes, folder) = (vec![(vec![number as u8], Some(Item::folder(0o755)))], b"/p".to_vec());
            Moment {
                subject: Subject::Working,
                folder,
                began_ms: 1,
                number,
                time_ms: number,
                continued: false,
                pins: 0,
                ancestry: None,
                changes,
            }
        };
        let page = |number: u64| {
            let moments = (number.max(2) - 1..=number).map(moment).collect();
            (RollId([number as u8; 32]), Some(Page { studio: NodeId([1; 32]), moments }))
        };
        for (arrived, items) in [(&[4, 1, 3][..], 4), (&[4, 1], 3)] {
            let folder = tempfile::tempdir().unwrap();
            let path = folder.path().join("node.redb");
            Store::create(&path, &identity(), &[], &[]).unwrap();
            let store = Store::open(&path).unwrap();
            store.index_pages(&arrived.iter().copied().map(page).collect::<Vec<_>>()).unwrap();
            let history = store.histories(|_| true, usize::MAX).unwrap().remove(0);
            assert_eq!(store.tree(history.id, 4).unwrap().len(), items);
            assert_eq!(
                [1, 4].map(|time| history.line(history.at(time).unwrap().id).has_gaps),
                [false, items < 4]
            );
        }
    }
}
