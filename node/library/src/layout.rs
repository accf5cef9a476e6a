//! How a shoot lies in the folders of all studios.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use safelight_common::Failure;
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_folders::history::{History, folders_at};
use safelight_folders::tree::{Tree, ancestors, bare, is_frame, is_within, last_name, path_of};
use safelight_folders::view::confined;
use safelight_folders::wanted::{Job, Source};
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};
use safelight_store::{Store, StoreError};

use crate::listing::{Listed, Listing, shown};
use crate::shoots::{ShootView, title};
use crate::store::with_store;

/// Tells which records are of one shoot. A record keeps the name that its shoot had before a rename, a merge or a split.
#[derive(Clone)]
pub struct Members {
    /// Its name, and those that it had.
    pub names: BTreeSet<String>,
    /// The contents that the shoot shows, each with whether it came from another shoot.
    pub contents: HashMap<Hash, bool>,
}

/// The name of a shoot, and those that it had.
pub fn names(engine: &Engine, shoot: &ShootView) -> BTreeSet<String> {
    let former =
        shoot.ids.iter().filter_map(|id| engine.names.renamed(*id)).flat_map(|renamed| renamed.former);
    former.chain([title(shoot)]).collect()
}

/// For each shoot, a number that grows with each change of its files in any folder.
pub struct Revisions(BTreeMap<String, u64>);

impl Revisions {
    /// Blocks.
    pub fn read(store: &Store) -> Result<Self, StoreError> {
        let mut all = BTreeMap::new();
        store
            .shoot_changes()?
            .iter()
            .for_each(|(name, count)| *all.entry(normal_name(name)).or_default() += count);
        Ok(Self(all))
    }

    pub fn total(&self) -> u64 {
        self.0.values().sum()
    }

    pub fn of(&self, engine: &Engine, shoot: &ShootView) -> u64 {
        names(engine, shoot).iter().filter_map(|name| self.0.get(name)).sum()
    }
}

impl Members {
    pub fn of(engine: &Engine, shoot: &ShootView, listing: &Listing) -> Self {
        let was_moved =
            |file: &Listed<'_>| file.places.iter().any(|place| place.entry.details.moved_from.is_some());
        Self {
            names: names(engine, shoot),
            contents: listing.files(shown(shoot)).map(|file| (file.entry().hash, was_moved(&file))).collect(),
        }
    }

    /// Whether a record names the shoot, even if that does not have its content.
    pub fn is_named_by(&self, file: &FileItem) -> bool {
        self.names.contains(&normal_name(&file.shoot))
    }

    pub fn has(&self, file: &FileItem) -> bool {
        self.contents.get(&file.hash).is_some_and(|was_moved| *was_moved || self.is_named_by(file))
    }

    pub fn has_item(&self, item: &Item) -> bool {
        item.file()
            .is_some_and(|file| self.has(file) || file.other.as_ref().is_some_and(|other| self.has(other)))
    }
}

/// A file of a shoot. Only a photo is known by its content alone: many sidecars are equal.
type Key = (Hash, Vec<u8>);

fn key(hash: Hash, name: &[u8]) -> Key {
    (hash, if is_frame(name) { Vec::new() } else { last_name(name).to_vec() })
}

#[derive(Default)]
pub struct Layout {
    /// The shoot's part of each folder, the largest first.
    pub trees: Vec<(History, Tree)>,
    /// What lies in any of them, was culled there, or was saved over.
    ever: HashSet<Key>,
    /// For each folder that the whole job has left, the files of the last removal there, at their paths.
    pub put_away: Vec<Tree>,
}

impl Layout {
    /// Folders that send all to one shoot do not count: people clear those. Blocks.
    pub fn read(store: &Store, members: &Members) -> Result<Self, StoreError> {
        let mut keys = store.keys_with(&members.contents.keys().copied().collect())?;
        let histories =
            store.histories(|history| history.has_jobs && keys.contains_key(&history.id), usize::MAX)?;
        // A key ends when its file moves on or becomes a tombstone, and also when the owner leaves it out.
        let past = histories.iter().flat_map(|history| keys[&history.id].values());
        let past = past
            .filter(|past| past.last().is_some_and(|(_, item)| item.as_ref().and_then(Item::file).is_some()))
            .flatten();
        let ever = past.filter_map(|(_, item)| item.as_ref()?.file()).filter(|file| members.has(file));
        let mut layout = Self {
            trees: Vec::new(),
            put_away: Vec::new(),
            ever: ever.map(|file| key(file.hash, &file.name)).collect(),
        };
        for (history, mark) in folders_at(&histories, u64::MAX) {
            let line = history.line(mark.id);
            let keys = keys.remove(&history.id).into_iter().flatten();
            let now = Vec::from_iter(keys.filter_map(|(key, past)| {
                let (id, item) = past.into_iter().rfind(|(id, _)| line.ids.contains(id))?;
                Some((id, key, item?))
            }));
            let removed = now.iter().filter_map(|(id, key, item)| {
                Some((
                    *id,
                    key,
                    item.file().filter(|file| file.presence == Presence::Removed && members.has(file))?,
                ))
            });
            let last = removed.clone().map(|(id, ..)| id).max();
            let as_it_lay = |(_, key, file): (u64, &Vec<u8>, _)| {
                (path_of(key).to_vec(), Item::File(bare(file, Presence::There)))
            };
            let last_removed = removed.filter(|(id, ..)| Some(*id) == last).map(as_it_lay).collect();
            // The moment may be here before the list that has its newest contents.
            let own = now.into_iter().map(|(_, key, item)| (key, item)).filter(|(_, item)| {
                members.has_item(item) || item.file().is_some_and(|file| members.is_named_by(file))
            });
            let tree = confined(own.collect());
            if !Source::of(tree.clone()).has_the_job() {
                layout.put_away.push(last_removed);
            }
            layout.trees.push((history.clone(), tree));
        }
        layout.trees.sort_by_key(|(_, tree)| std::cmp::Reverse(tree.len()));
        Ok(layout)
    }

    pub fn has_had(&self, file: &Listed<'_>) -> bool {
        self.ever.contains(&key(file.entry().hash, &file.latest_path()))
    }
}

/// A shoot as it is in the folders now.
#[derive(Default)]
pub struct Today {
    /// See [`Revisions`].
    pub revision: u64,
    layout: Layout,
    /// The name in the shoot, and the path in the job's folder.
    paths: HashMap<Key, Vec<(Vec<u8>, String)>>,
}

impl Today {
    pub async fn of(engine: &Arc<Engine>, shoot: &ShootView, listing: &Listing) -> Result<Self, Failure> {
        let (members, reader, shoot) =
            (Members::of(engine, shoot, listing), Arc::clone(engine), shoot.clone());
        with_store(engine, move |store| {
            let revision = Revisions::read(store)?.of(&reader, &shoot);
            let mut today = Self { revision, layout: Layout::read(store, &members)?, paths: HashMap::new() };
            let trees = std::mem::take(&mut today.layout.trees);
            let own = trees
                .iter()
                .filter(|(history, _)| history.studio == reader.me)
                .map(|(_, tree)| tree.clone())
                .collect();
            let [anywhere, here, last] = [
                trees.into_iter().map(|(_, tree)| tree).collect(),
                own,
                std::mem::take(&mut today.layout.put_away),
            ]
            .map(|trees| Job::new(Tree::new(), trees, false));
            // A job that has left all folders is shown as it last lay.
            let mut files = Some(anywhere.seen_from(&here))
                .filter(|files| !files.is_empty())
                .unwrap_or_else(|| last.today());
            files.sort_by_key(|(_, file)| file.is_guest);
            let holds_all =
                |folder: &&[u8]| files.iter().all(|(path, file)| file.is_guest || is_within(path, folder));
            let top = [
                files.first().and_then(|(path, _)| ancestors(path).find(holds_all)).unwrap_or_default(),
                b"/",
            ]
            .concat();
            for (path, file) in &files {
                // The folder of a guest may bear another client's name.
                let below =
                    String::from_utf8_lossy(path.strip_prefix(&top[..]).unwrap_or(if file.is_guest {
                        last_name(path)
                    } else {
                        path
                    }))
                    .into_owned();
                today.paths.entry(key(file.hash, &file.name)).or_default().push((file.name.clone(), below));
            }
            Ok(today)
        })
        .await
    }

    /// The path of a file in the job's folder.
    pub fn path(&self, file: &Listed<'_>) -> Option<&str> {
        let name = file.latest_path();
        let copies = self.paths.get(&key(file.entry().hash, &name))?;
        copies.iter().find(|(own, _)| *own == name).or(copies.first()).map(|(_, path)| path.as_str())
    }

    /// Whether it was removed from the job, or something else was saved in its place.
    pub fn is_culled(&self, file: &Listed<'_>) -> bool {
        !self.paths.is_empty() && self.layout.has_had(file) && self.path(file).is_none()
    }
}
