//! The shoots of a library in memory, which every studio sees at once.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::task::{Context, Poll, Waker};

use folder_simulations::history::{History, Keys};
use folder_simulations::jobs::layout::Layout;
use folder_simulations::jobs::regrouping::{Transfer, TransferKind};
use folder_simulations::jobs::shoots::{Fingerprint, Holder, Lookup, Members, Shoot, ShootFile, Shoots};
use folder_simulations::merge::Timeline;
use folder_simulations::tree::Path;
use safelight_core::files::split;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item};

use crate::drive::Drive;
use crate::studio::World;

#[derive(Clone)]
struct Entry {
    file: FileItem,
    is_from_card: bool,
    was_moved: bool,
}

#[derive(Default)]
struct StoredShoot {
    former_names: BTreeSet<String>,
    /// A later entry of a name is a later version.
    entries: Vec<Entry>,
}

#[derive(Default)]
pub struct Library(BTreeMap<String, StoredShoot>);

impl Library {
    /// Adds a file to the shoot that it names, under its `name`.
    pub fn store(&mut self, file: &FileItem, is_from_card: bool) {
        let entries = &mut self.0.entry(file.shoot.clone()).or_default().entries;
        if entries
            .iter()
            .rfind(|entry| entry.file.name == file.name)
            .is_none_or(|last| last.file.hash != file.hash)
        {
            entries.push(Entry { file: file.clone(), is_from_card, was_moved: false });
        }
    }

    pub fn transfer(&mut self, Transfer { from, into, kind }: &Transfer) {
        let mut old = self.0.remove(from).expect("a transfer starts at a shoot");
        let going = match kind {
            TransferKind::Rename => {
                old.former_names.insert(from.clone());
                assert!(self.0.insert(into.clone(), old).is_none(), "the name {into} is taken");
                return;
            }
            TransferKind::Merge => std::mem::take(&mut old.entries),
            TransferKind::Split(photos) => {
                let chosen = old.entries.iter().filter(|entry| photos.contains(&entry.file.hash));
                let stems = BTreeSet::from_iter(chosen.map(|entry| split(&entry.file.name).0.to_vec()));
                old.entries.extract_if(.., |entry| stems.contains(split(&entry.file.name).0)).collect()
            }
        };
        let moved = going.into_iter().map(|entry| Entry { was_moved: true, ..entry });
        self.0.entry(into.clone()).or_default().entries.extend(moved);
        if !old.entries.is_empty() {
            self.0.insert(from.clone(), old);
        }
    }

    pub fn titles(&self) -> Vec<String> {
        self.0.keys().cloned().collect()
    }

    pub fn shoot(&self, title: &str) -> Option<Shoot> {
        let StoredShoot { former_names, entries } = self.0.get(title)?;
        let file = |(at, Entry { file, is_from_card, was_moved }): (usize, &Entry)| ShootFile {
            path: file.name.clone(),
            name: file.name.clone(),
            fingerprint: (file.bytes, file.head),
            hash: file.hash,
            is_earlier: entries[at + 1..].iter().any(|later| later.file.name == file.name),
            is_from_card: *is_from_card && !was_moved,
        };
        let names = former_names.iter().cloned().chain([title.to_owned()]).collect();
        Some(Shoot { title: title.to_owned(), names, files: entries.iter().enumerate().map(file).collect() })
    }

    pub fn members(&self, shoot: &Shoot) -> Members {
        let mut contents = BTreeMap::new();
        for entry in &self.0[&shoot.title].entries {
            *contents.entry(entry.file.hash).or_default() |= entry.was_moved;
        }
        let names_of_others = |content: &Hash| {
            let others = self.holders(*content).into_iter().filter(|holder| holder.shoot != shoot.title);
            others
                .flat_map(|holder| self.0[&holder.shoot].former_names.iter().cloned().chain([holder.shoot]))
                .collect()
        };
        let moved = contents.iter().filter(|(_, was_moved)| **was_moved);
        let also_in = moved.map(|(content, _)| (*content, names_of_others(content))).collect();
        Members { names: shoot.names.clone(), contents, also_in, ids: BTreeSet::new() }
    }

    pub fn holders(&self, content: Hash) -> Vec<Holder> {
        let holding =
            self.0.iter().filter(|(_, shoot)| shoot.entries.iter().any(|entry| entry.file.hash == content));
        holding.map(|(title, _)| Holder { shoot: title.clone(), is_readable: true }).collect()
    }
}

impl World {
    pub fn keys_with(&self, contents: &BTreeSet<Hash>) -> Keys {
        let mut all = Keys::new();
        for history in self.journal.all() {
            let changes = || {
                let moments = history.moments.iter().zip(self.journal.moments(history.id, u64::MAX));
                moments.flat_map(|(mark, changes)| changes.iter().map(|change| (mark.id, change)))
            };
            let has_content = |item: &Option<Item>| {
                item.as_ref().and_then(Item::file).is_some_and(|file| contents.contains(&file.hash))
            };
            let keys = BTreeSet::from_iter(
                changes().filter(|(_, (_, item))| has_content(item)).map(|(_, (key, _))| key),
            );
            for (moment, (key, item)) in changes().filter(|(_, (key, _))| keys.contains(key)) {
                all.entry(history.id)
                    .or_default()
                    .entry(key.clone())
                    .or_default()
                    .push((moment, item.clone()));
            }
        }
        all
    }

    /// The timeline of a folder, through those of the lost computers that it goes on from.
    pub fn timeline_since_first(&self, history: &History) -> Timeline {
        let earlier = |later: &&History| {
            self.journal.all().find(|other| later.follows.is_some_and(|(id, _)| id == other.id))
        };
        let chain = Vec::from_iter(std::iter::successors(Some(history), earlier));
        let moments =
            chain.iter().rev().flat_map(|history| self.journal.moments(history.id, u64::MAX)).enumerate();
        Timeline::new(
            moments.flat_map(|(step, changes)| {
                changes.iter().map(move |(key, item)| (step, key, item.as_ref()))
            }),
        )
    }

    pub fn histories(&self) -> Vec<History> {
        self.journal.all().cloned().collect()
    }

    pub fn layout(&self, members: &Members) -> Layout {
        Layout::new(self.keys_with(&members.contents.keys().copied().collect()), self.histories(), members)
    }
}

/// The library as a decision about one drive sees it.
pub struct Lookups<'a>(pub &'a World, pub &'a Drive);

fn known<'a, T: Send + 'a>(answer: T) -> Lookup<'a, T, Infallible> {
    Box::pin(std::future::ready(Ok(answer)))
}

impl Shoots<Infallible> for Lookups<'_> {
    fn named<'a>(&'a self, name: &'a str) -> Lookup<'a, Option<Shoot>, Infallible> {
        known(self.0.library.shoot(name))
    }

    fn holding<'a>(&'a self, file: &'a FileItem) -> Lookup<'a, Vec<Holder>, Infallible> {
        known(self.0.library.holders(file.hash))
    }

    fn keys_with(&self, contents: BTreeSet<Hash>) -> Lookup<'_, Keys, Infallible> {
        known(self.0.keys_with(&contents))
    }

    fn catch_up(&self) -> Lookup<'_, (), Infallible> {
        known(())
    }

    fn fingerprints(&self, paths: Vec<Path>) -> Lookup<'_, Vec<Fingerprint>, Infallible> {
        known(paths.iter().filter_map(|path| self.1.file(path)).map(|file| (file.bytes, file.head)).collect())
    }
}

/// The result of a decision, which never has to wait for [`Lookups`].
pub fn decided<T>(decision: impl Future<Output = Result<T, Infallible>>) -> T {
    match std::pin::pin!(decision).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(Ok(result)) => result,
        Poll::Pending => panic!("a decision waits for something other than the library"),
    }
}
