//! Why a drive or a computer is not retired yet.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::{Failure, Notice, Step, notice};
use safelight_core::node::Node;
use safelight_core::place::Topology;
use safelight_engine::names::Names;
use safelight_library::Library;
use safelight_library::checkout::folder::Folder;
use safelight_proto::record::Leaver;
use safelight_proto::vocabulary::Role;

use super::local::Local;
use super::nodes::{NodeDoc, NodeState};
use super::volumes::{VolumeDoc, VolumeState, drive_name};
use crate::board::Board;

pub fn warnings(node: &Node, local: &Local) -> impl Iterator<Item = Notice> {
    unconfirmed_leavers(node)
        .chain(kept_for_rule(node, local))
        .chain(kept_for_trash(node, local))
        .chain(kept_for_absent(node, local))
        .chain(kept_for_strays(node, local))
}

/// A folder with work that the library lacks.
pub struct UnstoredWork {
    folder: PathBuf,
    device: String,
}

/// Such folders on this computer, while one of its drives is leaving.
pub async fn unstored_work(library: &Arc<Library>) -> Result<Vec<UnstoredWork>, Failure> {
    let (mut all, own) = (Vec::new(), library.engine.volumes.ids());
    if library.engine.core.ask(move |node| own.iter().any(|id| node.is_leaving(id))).await? {
        for folder in Folder::all(library).into_iter().filter(Folder::has_unstored_work) {
            all.push(UnstoredWork { folder: folder.now_at(), device: folder.with(Folder::device).await? });
        }
    }
    Ok(all)
}

/// The core retires a drive by shards alone, since it knows no folders. This shows it and its computer as leaving while a
/// folder needs it, and returns the warnings that say so.
pub fn keep_for_folders(
    node: &Node,
    names: &Names,
    local: &Local,
    board: &Board,
    judged: &Topology,
    nodes: &mut [NodeDoc],
    volumes: &mut [VolumeDoc],
) -> Vec<Notice> {
    let is_retired = |volume: &VolumeDoc| volume.state == VolumeState::Retired;
    if !node.can_read() || !volumes.iter().any(is_retired) {
        return Vec::new();
    }
    let (stand_ins, mut warnings) = (stand_ins_for_originals(node, names, local, board, judged), Vec::new());
    let beside = drives_with(&local.unstored, node, judged);
    for volume in volumes.iter_mut().filter(|volume| is_retired(volume)) {
        warnings.push(match beside.get(&volume.id) {
            Some(folder) => notice!(
                "kept-for-folder",
                "{} is still needed: it also holds {}, where some work is not backed up. Do not erase it. Close your \
                 editor, and see to the other warnings about that folder",
                public(&volume.name),
                folder
            ),
            None if stand_ins.contains(&volume.id) => notice!(
                "kept-for-originals",
                "{} is still needed: some originals are missing, or share a drive with their backup, so it has a copy \
                 that your rule needs. Do not erase it. Put those originals back, or add another drive: {}",
                public(&volume.name),
                Step::AddVolume
            ),
            None => continue,
        });
        volume.state = VolumeState::Leaving;
        if let Some(host) =
            nodes.iter_mut().find(|host| host.id == volume.node && host.state == NodeState::Retired)
        {
            (host.state, host.leaving) = (NodeState::Online, true);
        }
    }
    warnings
}

/// The ids of the leaving volumes that have the copy which some originals are not.
fn stand_ins_for_originals(
    node: &Node,
    names: &Names,
    local: &Local,
    board: &Board,
    judged: &Topology,
) -> BTreeSet<String> {
    let staying = node.without_leaving(judged);
    let [with, without] = [judged, &staying].map(|drives| (drives, local.originals.beside(node, drives)));
    let needy = board
        .rows()
        .filter(|row| row.lacks_originals(node, names, &without) && !row.lacks_originals(node, names, &with));
    let holders: BTreeSet<_> = needy.flat_map(|row| board.holders(row)).collect();
    holders.iter().filter(|id| node.answers(id)).map(ToString::to_string).collect()
}

/// The ids of the volumes that may be erased together with some `work`, each with its folder.
fn drives_with<'a>(work: &'a [UnstoredWork], node: &Node, judged: &Topology) -> BTreeMap<String, &'a Path> {
    let mut all = BTreeMap::new();
    for UnstoredWork { folder, device } in work {
        let apart = node.apart_from(judged, device);
        let beside = judged.volumes().iter().filter(|view| apart.volume(view.id).is_none());
        all.extend(beside.map(|view| (view.id.to_string(), folder.as_path())));
    }
    all
}

fn kept_for_rule(node: &Node, local: &Local) -> impl Iterator<Item = Notice> {
    let volumes = node.manifest().each_volume().map(|(_, info)| info.volume);
    volumes.filter(|volume| node.can_read() && node.answers(volume) && node.lacks_a_successor(volume)).map(|volume| {
        notice!(
            "kept-for-rule",
            "{} is still needed: your other drives are not enough for your rule. Do not erase it. Add a drive or a \
             place like it. Start here: {}",
            public(&drive_name(node, local, &volume)),
            Step::PlanRetire { drive: volume.short() }
        )
    })
}

/// Only a computer itself knows which of its files are not backed up.
fn unconfirmed_leavers(node: &Node) -> impl Iterator<Item = Notice> {
    let manifest = node.manifest();
    let others =
        manifest.members().iter().map(|(id, _)| id).filter(|id| **id != node.id() && !manifest.is_lost(id));
    others.filter(|id| manifest.is_retired(&Leaver::Node(**id)) && node.may_have_backlog(id)).map(|id| {
        notice!(
            "leaver-unconfirmed",
            "{} cannot go yet: it may have files that are not backed up, or deliveries to withdraw. Keep \
             it on. If this stays, look on that computer: {}",
            public(&node.name_of(id)),
            Step::Status.there()
        )
    })
}

/// A vault cannot tell whether its strays matter, so they are only told when its drive is to go. A studio lists its own.
fn kept_for_strays(node: &Node, local: &Local) -> impl Iterator<Item = Notice> {
    let kept = node.manifest().each_volume().filter(|(host, info)| {
        let is_vault = node.manifest().members().get(host).is_some_and(|member| member.role == Role::Vault);
        let is_plain = info.bucket.is_none() && info.carried_to.is_none();
        is_vault
            && is_plain
            && info.has_strays
            && node.is_leaving(&info.volume)
            && !node.is_given_up(&info.volume)
    });
    kept.map(|(_, info)| {
        notice!(
            "kept-for-unknown-work",
            "{} is still needed: it has older work that your library has not heard of, and may be its only copy. Do not \
             erase it. Add it on a studio, which can tell whether you still need that: {}",
            public(&drive_name(node, local, &info.volume)),
            Step::AddVolume
        )
    })
}

fn kept_for_trash(node: &Node, local: &Local) -> impl Iterator<Item = Notice> {
    let volumes = node.manifest().each_volume().map(|(_, info)| info.volume);
    volumes.filter(|volume| node.is_kept_for_trash(volume) && !node.drive_has_left(volume)).map(|volume| {
        notice!(
            "kept-for-trash",
            "{} is waiting only for the trash to be erased. Keep it until then: you, or another \
             of your computers, may still take photos back from it. To see how long: {}",
            public(&drive_name(node, local, &volume)),
            Step::Trash
        )
    })
}

fn kept_for_absent(node: &Node, local: &Local) -> impl Iterator<Item = Notice> {
    let volumes = node.manifest().each_volume().map(|(_, info)| info.volume);
    volumes.filter(|volume| node.answers(volume) && node.is_kept_for_absent(volume)).map(|volume| {
        notice!(
            "kept-for-absent",
            "{} is still needed: it stands in for a drive that does not answer. Do not erase it. Turn on \
             your other computers, and plug in their drives",
            public(&drive_name(node, local, &volume))
        )
    })
}
