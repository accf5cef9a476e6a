//! What is in the trash, as people see it.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::units::format_time;
use safelight_common::{Step, notice};
use safelight_core::node::{Node, Sparse};
use safelight_engine::names::Names;
use safelight_library::shoots::{ShootView, shoots_of};
use safelight_proto::catalog::Catalog;
use safelight_proto::id::RollId;
use safelight_proto::record::{Hlc, Roll};

use super::document::DeletedDoc;
use crate::overview::links::reason;

/// What was deleted whole, and what needs catalogs to be told.
pub struct TrashContents {
    /// Rolls that were deleted whole, by shoot.
    pub whole: Vec<DeletedDoc>,
    /// Rolls of which some files were deleted by themselves.
    pub partly: Vec<PartlyDeleted>,
}

/// A roll of which some files were deleted by themselves. Others are there, or are carried on by another roll.
#[derive(Debug, Clone)]
pub struct PartlyDeleted {
    pub roll: Roll,
    /// The deleted files' places in its catalog.
    pub deleted: BTreeSet<u32>,
    /// What is told of all of them together.
    pub like: DeletedDoc,
}

/// Lists the trash that still takes room anywhere, without the files that were only `moved`.
pub fn contents(node: &Node, names: &Names, moved: &BTreeMap<RollId, BTreeSet<u32>>) -> TrashContents {
    let manifest = node.manifest();
    let packed = |roll: &Roll| manifest.relative(&roll.roll).is_some_and(|r| !r.elsewhere.is_empty());
    let joined = manifest.joined_away();
    let gone = |roll: &Roll| {
        manifest.is_trashed(roll) && !joined.contains(&roll.roll) && node.stored_bytes(&roll.roll) > 0
    };
    let was_moved =
        |roll: &Roll| moved.get(&roll.roll).is_some_and(|places| !places.is_empty() || roll.files == 0);
    let places = |roll: &Roll| &manifest.deleted(roll) - moved.get(&roll.roll).unwrap_or(&BTreeSet::new());
    let whole = |dead: bool| {
        let wanted = move |roll: &Roll| {
            gone(roll) && !packed(roll) && !was_moved(roll) && node.is_dead(&roll.roll) == dead
        };
        shoots_of(node, names, wanted).into_iter().map(|shoot| deleted(node, &shoot))
    };
    let hidden = manifest.partly_hidden();
    let partly = |roll: &Roll| {
        let some =
            (hidden.contains_key(&roll.roll) || was_moved(roll) && gone(roll)) && !places(roll).is_empty();
        some || (packed(roll) && gone(roll))
    };
    let (sparse, referred) = (node.sparse(), manifest.referred());
    let partly = shoots_of(node, names, partly).into_iter().flat_map(|shoot| {
        let of = |roll: &Roll| {
            let alone = ShootView { rolls: vec![roll.clone()], ..shoot.clone() };
            let mut like = deleted(node, &alone);
            if manifest.is_shown(roll) || was_moved(roll) {
                like.stored_bytes = 0;
                like.stays = Some(match referred.contains(&roll.roll) {
                    true => "other photos share its space".into(),
                    false => stays(sparse.iter().find(|sparse| sparse.roll == roll.roll)).into(),
                });
            }
            PartlyDeleted { roll: roll.clone(), deleted: places(roll), like }
        };
        shoot.rolls.iter().map(of).collect::<Vec<_>>()
    });
    let partly = partly.collect();
    TrashContents { whole: whole(true).chain(whole(false)).collect(), partly }
}

/// Why deleted files of a roll that shows others are still there.
fn stays(sparse: Option<&Sparse>) -> String {
    match sparse {
        None => "it shares its space with other photos, and is erased when more of them are deleted".into(),
        Some(sparse) => format!("it shares its space with other photos; {}", reason(sparse)),
    }
}

fn deleted(node: &Node, shoot: &ShootView) -> DeletedDoc {
    let manifest = node.manifest();
    let rolls = || shoot.rolls.iter();
    let said = rolls().filter_map(|roll| manifest.deletion(&roll.roll)).map(|deletion| deletion.at).max();
    // One that gave way to another was deleted by nobody.
    let at = said.or_else(|| rolls().filter_map(|roll| manifest.roll_timestamp(&roll.roll)).max());
    let left = rolls().filter_map(|roll| node.time_left(&roll.roll)).min();
    DeletedDoc {
        shoot: shoot.name.clone(),
        id: shoot.ids.first().map(ToString::to_string).unwrap_or_default(),
        path: None,
        files: rolls().map(|roll| roll.files).sum(),
        bytes: Some(rolls().map(|roll| roll.bytes).sum()),
        stored_bytes: shoot.stored_bytes(node),
        deleted: format_time(at.unwrap_or(Hlc(0))),
        running_seconds_left: left.map(|millis| millis.div_ceil(1000)),
        stays: match (left, node.braked()) {
            (None, _) => Some("another shoot has the same files".into()),
            (Some(_), Some(_)) => Some(notice!("you have to confirm it: {}", Step::ReleaseBrake)),
            (Some(_), None) => None,
        },
    }
}

impl PartlyDeleted {
    /// One line for each deleted file where the catalog can be read, else one for all of them. The room that the roll takes
    /// is told in shares.
    pub fn told(&self, catalog: Option<&Catalog>) -> Vec<DeletedDoc> {
        let files = self.deleted.len() as u64;
        let Some(catalog) = catalog.filter(|_| files > 0) else {
            let bytes = (files == 0).then_some(0);
            return vec![DeletedDoc { files, bytes, ..self.like.clone() }];
        };
        let entries = || self.deleted.iter().filter_map(|place| catalog.entries.get(*place as usize));
        let all = entries().map(|entry| entry.bytes).sum::<u64>().max(1);
        let share = |bytes: u64| u128::from(self.like.stored_bytes) * u128::from(bytes) / u128::from(all);
        let line = |entry: &safelight_proto::catalog::Entry| DeletedDoc {
            path: Some(entry.path.clone()),
            files: 1,
            bytes: Some(entry.bytes),
            stored_bytes: share(entry.bytes) as u64,
            ..self.like.clone()
        };
        // Their places are by chance.
        let mut lines: Vec<DeletedDoc> = entries().map(line).collect();
        lines.sort_by(|a, b| a.path.cmp(&b.path));
        lines
    }
}
