//! Landing folders: to a sync app a folder like any other, here a list of names.
//!
//! A name stays listed when its file has gone into the library, so that it is not sent again. Replacing or deleting it changes the
//! list alone: what was received is taken in all the same.

use std::ffi::OsStr;
use std::fs::File;
use std::sync::Arc;

use safelight_common::clutter::{is_unfinished, litter};
use safelight_common::{Failure, blocking, wall_millis};
use safelight_store::db::landing::{Arrival, Change, Dropped, DroppedFile, Origin, Route, Stage};
use serde::{Deserialize, Serialize};

use super::Landing;
use super::draft::{Draft, LATEST_MS, sync_with_date};
use super::error::{ReceiveError, unwritten};
use crate::listing::kind::Kind;
use crate::naming::template::Template;

/// Longest path below a landing folder, and most names in it.
pub(crate) const MAX_PATH_BYTES: usize = 1024;
const MAX_DEPTH: usize = 32;
/// Most files and folders in all landing folders together.
const MAX_LISTED: u64 = 1_000_000;
/// Names that are read or changed at a time.
const PAGE: usize = 1000;
/// Under which the landing folders stand in the store.
pub const KEY: &str = "landings";

/// A landing folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Folder {
    pub name: String,
    pub shoot: String,
    /// Names its files in the working folder; without it they get no copy there.
    pub naming: Option<Template>,
}

/// A path in a landing folder.
#[derive(Debug, Clone)]
pub struct Spot {
    pub folder: Folder,
    /// Empty for the landing folder itself.
    below: String,
}

impl Spot {
    pub fn of(folder: Folder) -> Self {
        Self { folder, below: String::new() }
    }

    /// The file or folder of a plain name in this one.
    pub fn join(&self, name: &str) -> Result<Self, Failure> {
        let below = if self.is_top() { name.to_owned() } else { format!("{}/{name}", self.below) };
        if below.len() > MAX_PATH_BYTES || below.split('/').count() > MAX_DEPTH {
            return Err(ReceiveError::UnusableName.into());
        }
        Ok(Self { folder: self.folder.clone(), below })
    }

    pub fn is_top(&self) -> bool {
        self.below.is_empty()
    }

    /// Whether `other` is this one, or lies in it.
    pub fn contains(&self, other: &Self) -> bool {
        format!("{}/", other.path()).starts_with(&format!("{}/", self.path()))
    }

    pub fn name(&self) -> &str {
        self.below.rsplit('/').next().unwrap_or_default()
    }

    fn parent(&self) -> Self {
        let below = self.below.rsplit_once('/').unwrap_or_default().0.to_owned();
        Self { folder: self.folder.clone(), below }
    }

    fn path(&self) -> String {
        if self.is_top() { self.folder.name.clone() } else { format!("{}/{}", self.folder.name, self.below) }
    }

    /// What becomes of a whole file that lies here.
    fn stage(&self, may_be_clutter: bool) -> Stage {
        match self.name() {
            name if may_be_clutter && (name.starts_with("._") || litter(OsStr::new(name)).is_some()) => {
                Stage::Clutter
            }
            name if is_unfinished(name)
                || (name.starts_with('.') && !Kind::of(name.as_bytes()).is_frame()) =>
            {
                Stage::Unnamed
            }
            _ => Stage::Whole,
        }
    }
}

/// Precondition on the existing entry, checked before a write.
pub trait Condition: Fn(Option<Dropped>) -> Result<(), Failure> + Send + 'static {}
impl<F: Fn(Option<Dropped>) -> Result<(), Failure> + Send + 'static> Condition for F {}

impl Landing {
    pub fn folders(&self) -> Vec<Folder> {
        self.store.document(KEY)
    }

    /// Changes the landing folders, durably. One that is removed forgets what it listed.
    pub async fn change_folders(
        self: &Arc<Self>,
        change: impl FnOnce(&mut Vec<Folder>) -> Result<(), Failure> + Send + 'static,
    ) -> Result<(), Failure> {
        self.alone(|landing| {
            let mut folders = landing.folders();
            change(&mut folders)?;
            let is_gone = |old: &Folder| folders.iter().all(|folder| folder.name != old.name);
            for gone in landing.folders().into_iter().filter(is_gone) {
                landing.carry_contents(&Spot::of(gone), None)?;
            }
            Ok(landing.store.keep_document(KEY, &folders)?)
        })
        .await
    }

    /// What is listed at a path.
    pub async fn look(self: &Arc<Self>, spot: &Spot) -> Result<Option<Dropped>, Failure> {
        let (landing, spot) = (Arc::clone(self), spot.clone());
        blocking(move || landing.listed(&spot)).await
    }

    /// The next names in a folder behind `after`; none at its end.
    pub async fn page(&self, spot: &Spot, after: String) -> Result<Vec<(String, Dropped)>, Failure> {
        let (store, path) = (Arc::clone(&self.store), spot.path());
        Ok(blocking(move || store.dropped_in(&path, &after, PAGE)).await?)
    }

    pub async fn make_folder(self: &Arc<Self>, spot: Spot) -> Result<(), Failure> {
        self.alone(move |landing| match landing.place_for(&spot)? {
            Some(_) => Err(ReceiveError::NameInUse.into()),
            None => landing.apply(vec![Change::List(spot.path(), folder_now())]),
        })
        .await
    }

    /// Keeps a file that has come to its end. Whether its name is new.
    pub async fn put(
        self: &Arc<Self>,
        draft: Draft,
        spot: Spot,
        modified_ms: Option<u64>,
        condition: impl Condition,
    ) -> Result<bool, Failure> {
        let Folder { name: folder, shoot, naming } = spot.folder.clone();
        let route = Route { origin: Origin::Folder { folder, naming: naming.map(String::from) }, shoot };
        let (draft, arrival) = draft.sync(route, spot.below.clone(), modified_ms).await?;
        if arrival.stage != Stage::Whole {
            return Err(ReceiveError::CutOff.into());
        }
        self.alone(move |landing| {
            let before = landing.place_for(&spot)?;
            if before.is_some_and(|before| before.file.is_none()) {
                return Err(ReceiveError::NameInUse.into());
            }
            condition(before)?;
            let file =
                DroppedFile { id: draft.id, bytes: arrival.bytes, hash: draft.hasher.finalize().into() };
            let mut changes = before.map_or(Ok(Vec::new()), |before| landing.carry(&spot, before, None))?;
            changes.push(Change::List(
                spot.path(),
                Dropped { modified_ms: arrival.modified_ms, file: Some(file) },
            ));
            let stage = spot.stage(!draft.is_media);
            match arrival.bytes {
                // Finder and Explorer make every file empty first.
                0 => landing.apply(changes)?,
                _ => draft.keep(Arrival { stage, ..arrival }, changes)?,
            }
            Ok(before.is_none())
        })
        .await
    }

    /// Gives what is listed a date. A file that is in the library already keeps its own there.
    pub async fn set_date(self: &Arc<Self>, spot: Spot, modified_ms: u64) -> Result<(), Failure> {
        if spot.is_top() || modified_ms >= LATEST_MS {
            return Ok(());
        }
        self.alone(move |landing| {
            let listed = landing.listed(&spot)?.ok_or(ReceiveError::NotListed)?;
            let mut changes = vec![Change::List(spot.path(), Dropped { modified_ms, ..listed })];
            if let Some((id, arrival)) =
                listed.file.and_then(|file| Some((file.id, landing.arrival(file.id)?)))
            {
                let file = File::options().write(true).open(landing.path(id));
                file.and_then(|file| sync_with_date(&file, modified_ms)).map_err(unwritten)?;
                changes.push(Change::Keep(id, Box::new(Arrival { modified_ms, ..arrival })));
            }
            landing.apply(changes)
        })
        .await
    }

    /// Takes a file or folder off the list.
    pub async fn unlist(self: &Arc<Self>, spot: Spot) -> Result<(), Failure> {
        self.alone(move |landing| {
            let listed = landing.listed(&spot)?.ok_or(ReceiveError::NotListed)?;
            landing.apply(landing.carry(&spot, listed, None)?)
        })
        .await
    }

    /// Lists a file or folder elsewhere in its landing folder; neither path contains the other. Whether that name is new.
    pub async fn rename(
        self: &Arc<Self>,
        from: Spot,
        to: Spot,
        condition: impl Condition,
    ) -> Result<bool, Failure> {
        self.alone(move |landing| {
            let listed = landing.listed(&from)?.ok_or(ReceiveError::NotListed)?;
            let before = landing.place_for(&to)?;
            condition(before)?;
            let mut changes = before.map_or(Ok(Vec::new()), |before| landing.carry(&to, before, None))?;
            changes.extend(landing.carry(&from, listed, Some(&to))?);
            landing.apply(changes)?;
            Ok(before.is_none())
        })
        .await
    }

    fn listed(&self, spot: &Spot) -> Result<Option<Dropped>, Failure> {
        match spot.is_top() {
            true => Ok(self.folders().iter().any(|folder| folder.name == spot.folder.name).then(folder_now)),
            false => Ok(self.store.dropped(&spot.path())?),
        }
    }

    /// What stands where something is to be listed, if anything may be.
    fn place_for(&self, spot: &Spot) -> Result<Option<Dropped>, Failure> {
        self.room.check(1)?;
        self.listed(&spot.parent())?
            .filter(|above| above.file.is_none())
            .ok_or(ReceiveError::NoFolderAbove)?;
        let before = self.listed(spot)?;
        if before.is_none() && self.store.dropped_count()? >= MAX_LISTED {
            let failure = Failure::from(ReceiveError::TooManyListed { most: MAX_LISTED });
            self.note_mishap(failure.message.clone());
            return Err(failure);
        }
        Ok(before)
    }

    /// The changes that carry what is `listed` to another path, or off the list. What is in a folder is carried at once.
    fn carry(&self, from: &Spot, listed: Dropped, to: Option<&Spot>) -> Result<Vec<Change>, Failure> {
        let list = || to.map(|to| Change::List(to.path(), listed));
        let mut changes: Vec<Change> = list().into_iter().chain([Change::Unlist(from.path())]).collect();
        let Some(DroppedFile { id, .. }) = listed.file else {
            self.apply(list().into_iter().collect())?;
            self.carry_contents(from, to)?;
            return Ok(changes);
        };
        changes.extend(self.arrival(id).map(|arrival| match (to, arrival.stage == Stage::Clutter) {
            (Some(to), is_clutter) => Change::Keep(
                id,
                Box::new(Arrival { name: to.below.clone(), stage: to.stage(is_clutter), ..arrival }),
            ),
            (None, true) => Change::Forget(id),
            (None, false) => Change::Keep(id, Box::new(Arrival { stage: Stage::Whole, ..arrival })),
        }));
        Ok(changes)
    }

    fn carry_contents(&self, from: &Spot, to: Option<&Spot>) -> Result<(), Failure> {
        loop {
            let mut changes = Vec::new();
            for (name, listed) in self.store.dropped_in(&from.path(), "", PAGE)? {
                let to = to.map(|to| to.join(&name)).transpose()?;
                changes.extend(self.carry(&from.join(&name)?, listed, to.as_ref())?);
            }
            if changes.is_empty() {
                return Ok(());
            }
            self.apply(changes)?;
        }
    }

    /// The changes that forget a file which does not go into the library, and its name, so that a sync app sends it again.
    pub(crate) fn discard(&self, id: u128) -> Result<Vec<Change>, Failure> {
        let mut changes = vec![Change::Forget(id)];
        if let Some(Arrival { route: Route { origin: Origin::Folder { folder, .. }, .. }, name, .. }) =
            self.arrival(id)
        {
            let path = format!("{folder}/{name}");
            let file = self.store.dropped(&path)?.and_then(|listed| listed.file);
            changes.extend(file.filter(|file| file.id == id).map(|_| Change::Unlist(path)));
        }
        Ok(changes)
    }
}

fn folder_now() -> Dropped {
    Dropped { modified_ms: wall_millis(), file: None }
}
