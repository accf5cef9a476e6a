//! Reads from the journal how a shoot lies in the folders of all studios.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Content, Failure};
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_folders::jobs::layout::{CurrentFiles, Layout};
use safelight_folders::jobs::shoots::Members;
use safelight_store::{Store, StoreError};

use crate::listing::{Listed, Listing, shown};
use crate::lookup::locate::contents_by_shoot;
use crate::shoots::{ShootView, shoot_called, title};
use crate::store::with_store;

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

pub async fn members_of(
    engine: &Arc<Engine>,
    shoot: &ShootView,
    listing: &Listing,
) -> Result<Members, Failure> {
    let mut contents = BTreeMap::new();
    let mut moved = BTreeMap::new();
    for file in listing.files(shown(shoot)) {
        let was_moved = file.places.iter().any(|place| place.entry.details.moved_from.is_some());
        *contents.entry(file.entry().hash).or_default() |= was_moved;
        if was_moved {
            moved.insert(file.entry().hash, Content::of(file.entry()));
        }
    }
    let mut also_in = BTreeMap::<_, BTreeSet<_>>::new();
    for (name, shared) in contents_by_shoot(engine, moved.into_values().collect()).await? {
        let Some(other) = shoot_called(engine, &name).await?.filter(|other| other.ids != shoot.ids) else {
            continue;
        };
        let names = names(engine, &other);
        for content in shared {
            also_in.entry(content).or_default().extend(names.iter().cloned());
        }
    }
    Ok(Members { names: names(engine, shoot), contents, also_in, ids: BTreeSet::new() })
}

/// Blocks.
pub fn read_layout(store: &Store, members: &Members) -> Result<Layout, StoreError> {
    let keys = store.keys_with(&members.contents.keys().copied().collect())?;
    let histories = store.histories(|history| keys.contains_key(&history.id), usize::MAX)?;
    Ok(Layout::new(keys, histories, members))
}

/// A shoot as it is in the folders now.
#[derive(Default)]
pub struct Today {
    /// See [`Revisions`].
    pub revision: u64,
    files: CurrentFiles,
}

impl Today {
    pub async fn of(engine: &Arc<Engine>, shoot: &ShootView, listing: &Listing) -> Result<Self, Failure> {
        let members = members_of(engine, shoot, listing).await?;
        let latest = listing.files(shown(shoot)).filter(|file| !file.is_earlier);
        let listed = latest.map(|file| (file.entry().hash, file.latest_path())).collect();
        let moved =
            members.contents.iter().filter(|(_, was_moved)| **was_moved).map(|(hash, _)| *hash).collect();
        let reader = Arc::clone(engine);
        let shoot = shoot.clone();
        with_store(engine, move |store| {
            let revision = Revisions::read(store)?.of(&reader, &shoot);
            let mut files = CurrentFiles::new(read_layout(store, &members)?, reader.me);
            files.leave_out_doubles(&listed, &moved);
            Ok(Self { revision, files })
        })
        .await
    }

    /// The path of a file in the job's folder.
    pub fn path(&self, file: &Listed<'_>) -> Option<&str> {
        self.files.path(file.entry().hash, &file.latest_path())
    }

    /// Whether it was removed from the job, or something else was saved in its place.
    pub fn is_culled(&self, file: &Listed<'_>) -> bool {
        self.files.is_culled(file.entry().hash, &file.latest_path())
    }
}
