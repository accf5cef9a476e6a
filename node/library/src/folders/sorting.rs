//! Brings the renames and culls of a job's other folders into this one, and tells the owner what that moved and removed.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::notice::public;
use safelight_common::units::{counted, quoted, sample};
use safelight_common::{Failure, Step, notice};
use safelight_folders::checkout::Wish;
use safelight_folders::jobs::shoots::Members;
use safelight_folders::lineage::id;
use safelight_folders::merge::{Side, sort_like};
use safelight_folders::tree::{Tree, files, is_leaving, package, parent};
use safelight_proto::id::NodeId;
use safelight_proto::journal::Item;

use crate::checkout::Checkout;
use crate::checkout::account::{Done, renamings, text};
use crate::checkout::folder::Folder;
use crate::checkout::origins::history_path;
use crate::checkout::timelines::Timelines;
use crate::layout::read_layout;
use crate::moments;

/// Records the job's files as missing at their new paths, and as leaving at the old ones. A restore then moves them. Returns `members`
/// with the files that were split off elsewhere, which move, too.
pub async fn await_sorting(folder: &Folder, mut members: Members) -> Result<Members, Failure> {
    // The merge compares two histories, so this folder's has to be up to date.
    moments::written(&folder.library).await;
    let trusted = folder.library.engine.core.ask(|node| {
        let members = node.manifest().members();
        BTreeSet::from_iter(members.iter().map(|(id, _)| *id).filter(|id| !members.is_removed(id)))
    });
    let trusted = trusted.await?;
    folder.with(move |folder| sort_like_others(folder, &mut members, &trusted).map(|()| members)).await
}

/// Only the folders of `trusted` studios count: the last changes of a removed one may be a thief's. Blocks.
fn sort_like_others(
    folder: &Folder,
    members: &mut Members,
    trusted: &BTreeSet<NodeId>,
) -> Result<(), Failure> {
    let _alone = folder.lock();
    let mut own = folder.recorded(|_, item| {
        members.has_item(item)
            || item.file().is_some_and(|file| members.is_named_by(file) || members.may_have(file))
    })?;
    let strays = files(&own).filter(|(_, file)| !members.has(file)).map(|(_, file)| file.hash).collect();
    members.add_split_off(&own, &folder.store().keys_with(&strays)?);
    own.retain(|_, item| members.has_item(item));
    if own.is_empty() {
        return Ok(());
    }
    let layout = read_layout(folder.store(), members)?;
    let mut trees = layout.into_merge_sources(folder.library.engine.me, &history_path(&folder.path));
    trees.retain(|(history, _)| trusted.contains(&history.studio));
    let timelines = Timelines::read(folder, &members.contents.keys().copied().collect())?;
    let others =
        Vec::from_iter(trees.into_iter().map(|(history, tree)| (tree, timelines.of(history.id, u64::MAX))));
    let others = Vec::from_iter(others.iter().map(|(tree, timeline)| Side { tree, timeline }));
    let timeline = &timelines.own()?;
    // Files of other jobs may be in the way, so the merge is repeated until it has seen every folder that it changes.
    let mut seen = BTreeSet::new();
    loop {
        let edits = sort_like(Side { tree: &own, timeline }, &others, &|file| members.has(file));
        let unseen = Vec::from_iter(
            edits.keys().map(|key| parent(key).to_vec()).filter(|within| seen.insert(within.clone())),
        );
        if unseen.is_empty() {
            return folder.record(&edits);
        }
        for within in unseen {
            own.extend(folder.store().recorded_in(folder.id, &within)?.0);
        }
    }
}

/// The files that restores have moved or removed because of a merge.
#[derive(Default)]
pub(super) struct Sorted {
    /// Old and new paths.
    moved: Vec<(Vec<u8>, Vec<u8>)>,
    culled: Vec<String>,
    /// Culled files whose paths other files have taken, as after a renumbering. They cannot be restored in place.
    displaced: Vec<String>,
}

impl Sorted {
    pub(super) fn add(&mut self, done: &Done) {
        let mut arrivals = BTreeMap::<u64, Vec<_>>::new();
        for (path, wish) in &done.wanted.wishes {
            if let Wish::Put(Item::File(file)) = wish {
                arrivals.entry(id(file)).or_default().push((path, file.hash));
            }
        }
        for (path, step) in done.steps() {
            let Some(gone) = step.discarded().filter(|file| is_leaving(file)) else { continue };
            // Rival edits share their id.
            let kin = arrivals.get(&id(gone)).into_iter().flatten();
            match kin.max_by_key(|(to, content)| (*content == gone.hash, *to == path)) {
                Some((to, _)) if *to == path => {}
                Some((to, _)) => self.moved.push((path.clone(), (*to).clone())),
                None if package(path).is_some() => {}
                None if matches!(done.wanted.wishes.get(path), Some(Wish::Put(Item::File(_)))) => {
                    self.displaced.push(text(path))
                }
                None => self.culled.push(text(path)),
            }
        }
    }

    pub(super) fn tell(&self, checkout: &Checkout) {
        let files = |count: usize| counted(count as u64, "file", "files");
        if !self.moved.is_empty() {
            checkout.reporter.notice(notice!(
                "Renamed or moved to match your other copy: {} ({}).",
                public(&files(self.moved.len())),
                sample(&renamings(&self.moved))
            ));
        }
        if let Some(first) = self.culled.first() {
            checkout.reporter.notice(notice!(
                "Removed here because you deleted them from your other copy: {} ({}). Your backup still has them. To get one back: `{}`",
                public(&files(self.culled.len())),
                sample(&self.culled),
                Step::RefillFile { path: quoted(&checkout.mounted.folder.path), file: first.clone() }
            ));
        }
        if !self.displaced.is_empty() {
            checkout.reporter.notice(notice!(
                "Removed here because you deleted them from your other copy and gave their names to other files: {} ({}). \
                 Your backup still has them. To get them back, restore their shoot to another folder.",
                public(&files(self.displaced.len())),
                sample(&self.displaced)
            ));
        }
    }
}

/// Names the catalogs that a merge has put beside a different one. Their editor would go on opening that.
pub(super) fn tell_of_rival_catalogs(coming: &Tree, checkout: &Checkout) {
    let catalogs = BTreeSet::from_iter(files(coming).filter_map(|(path, _)| package(path)).map(text));
    let rivals = Vec::from_iter(catalogs.into_iter().filter(|path| path.contains(" (other ")));
    if !rivals.is_empty() {
        checkout.reporter.notice(notice!(
            "Two different catalogs have the same name, so one is restored as {}. Open both to see which has \
             your latest work.",
            sample(&rivals)
        ));
    }
}
