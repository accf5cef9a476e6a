//! Notes which shoots may no longer match a folder, until the `shoot` commands have made them follow it.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use safelight_common::{Content, Failure};
use safelight_engine::names::normal_name;
use safelight_folders::jobs::regrouping::Disturbed;
use safelight_folders::jobs::reunion::LastPhotos;
use safelight_folders::jobs::shoots::{Holder, Members};
use safelight_folders::tree::{Edits, Tree, file_at, is_frame, on_disk};
use safelight_proto::journal::{FileItem, Item};

use crate::checkout::account::Done;
use crate::checkout::folder::Folder;
use crate::checkout::origins::history_path;
use crate::layout::{names, read_layout};
use crate::lookup::locate::shoots_with;
use crate::shoots::shoot_called;

/// After going back: photos that have returned to their former job were split off meanwhile. This records them as if the owner had
/// dragged them back, so that they join their shoot again.
pub(super) async fn follow_returned_photos(folder: &Folder, done: &Done) -> Result<(), Failure> {
    let engine = &folder.library.engine;
    let before =
        done.steps().filter_map(|(path, step)| Some((path, step.before.as_ref()?.file().and_then(on_disk)?)));
    let left = BTreeMap::from_iter(before.map(|(path, file)| (file.hash, (path, file))));
    let mut names_of = BTreeMap::new();
    let mut returned = Vec::new();
    for (path, file) in done.steps().filter_map(|(path, step)| Some((path, step.coming()?))) {
        let from = left.get(&file.hash).filter(|(_, from)| is_frame(path) && from.shoot != file.shoot);
        let Some(&(from_path, from)) = from else { continue };
        let mut is_in_its_shoot = false;
        for Holder { shoot, .. } in shoots_with(engine, Content::of_item(file)).await? {
            if !names_of.contains_key(&shoot) {
                let view = shoot_called(engine, &shoot).await?;
                names_of.insert(shoot.clone(), view.map(|view| names(engine, &view)).unwrap_or_default());
            }
            is_in_its_shoot |= names_of[&shoot].contains(&normal_name(&file.shoot));
        }
        if !is_in_its_shoot {
            returned.push((path.clone(), from_path.clone(), from.clone()));
        }
    }
    if returned.is_empty() || !folder.has_jobs() {
        return Ok(());
    }
    let record = move |folder: &Folder| {
        let _alone = folder.lock();
        let paths = Vec::from_iter(returned.iter().map(|(path, ..)| &path[..]));
        let records = folder.store().recorded_at(folder.id, &paths)?;
        let mut edits = Edits::new();
        for (path, _, from) in &returned {
            let Some(now) = file_at(&records, path).filter(|now| now.hash == from.hash) else { continue };
            let guest = FileItem {
                shoot: from.shoot.clone(),
                name: from.name.clone(),
                is_guest: true,
                ..now.clone()
            };
            edits.insert(path.clone(), Some(Item::File(guest)));
        }
        folder.record_disturbing(
            &edits,
            &Disturbed::by_moving(returned.iter().map(|(_, path, from)| (path, from))),
        )
    };
    folder.with(record).await
}

impl Folder {
    /// Records `edits`, and in the same transaction the shoots that they disturb. Blocks.
    pub(crate) fn record_disturbing(&self, edits: &Edits, disturbed: &Disturbed) -> Result<(), Failure> {
        if disturbed.is_empty() || !self.has_jobs() {
            return self.record(edits);
        }
        self.change(edits, |state| state.disturbed_shoots.add(disturbed))?;
        self.library.watches.regrouped.raise();
        Ok(())
    }

    /// Blocks.
    pub fn disturbed_shoots(&self) -> Result<Disturbed, Failure> {
        Ok(self.store().folder(self.id)?.map(|state| state.disturbed_shoots).unwrap_or_default())
    }

    /// Notes that all shoots match the folder, unless its records have changed since `revision`. Returns whether it did. Blocks.
    pub fn note_regrouped(&self, revision: u64) -> Result<bool, Failure> {
        let _alone = self.lock();
        if self.revision() != revision {
            return Ok(false);
        }
        self.store()
            .change_folder(self.id, &Edits::new(), |state| state.disturbed_shoots = Disturbed::default())?;
        Ok(true)
    }

    /// The records of a shoot, at a cost that grows with that shoot alone. Blocks.
    pub fn part_of(&self, members: &Members) -> Result<Tree, Failure> {
        let mut part = self.recorded_with(&members.contents.keys().copied().collect())?;
        part.retain(|_, item| item.file().is_some_and(|file| members.has(file)));
        Ok(part)
    }

    /// The photos of a shoot that left last, if its job has left the folder. Blocks.
    pub fn last_photos(&self, members: &Members) -> Result<Option<LastPhotos>, Failure> {
        let layout = read_layout(self.store(), members)?;
        Ok(layout.put_away_in(self.library.engine.me, &history_path(&self.path)).and_then(LastPhotos::of))
    }

    /// Whether photos are on their way into, out of or through the folder. Never blocks.
    pub fn has_pending_photos(&self) -> bool {
        self.is_here() && self.shared.has_pending_photos.load(Ordering::Relaxed)
    }
}
