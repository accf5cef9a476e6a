//! Asks whether leaving drives and computers may be erased, and explains why not.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::notice::public;
use safelight_common::units::{counted, moment, plain, rfc3339};
use safelight_common::{Notice, Step, notice, wall_millis};
use safelight_core::node::{Condition, Node};
use safelight_core::safety::{self, Action, Cause, Evidence, Refusal};
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::Leaver;
use safelight_proto::vocabulary::Role;

use super::evidence::Gathered;
use super::local::Local;
use super::moves::Moves;
use super::volumes::{Erasure, drive_name};

/// The code of the warning that this computer cannot go because of its originals.
pub const KEPT_FOR_OWN_ORIGINALS: &str = "computer-kept-for-originals";
/// The code of the warning that another computer has yet to clear a drive.
pub const KEPT_BY_OTHER_COMPUTER: &str = "kept-by-host";
/// The owner is reminded of a retired studio for three days after its last answer. It is probably wiped by then.
const OUT_OF_TOUCH_MS: u64 = 3 * 24 * 3600 * 1000;

/// The decisions on all drives and computers that are leaving. Only those with a clearance are listed as retired.
pub struct Leavers {
    pub drives: BTreeMap<VolumeId, Erasure>,
    pub wipeable: BTreeSet<NodeId>,
    pub warnings: Vec<Notice>,
}

impl Leavers {
    pub fn decide(
        node: &Node,
        local: &Local,
        gathered: &Gathered,
        evidence: &Evidence,
        moves: &Moves,
    ) -> Self {
        let health = evidence.computer.health;
        let mut all = Self { drives: BTreeMap::new(), wipeable: BTreeSet::new(), warnings: Vec::new() };
        for (_, info) in node.manifest().each_volume() {
            let volume = info.volume;
            if !node.is_leaving(&volume) || node.is_given_up(&volume) {
                continue;
            }
            let decision = safety::clear(node, health, Action::EraseDrive { volume, evidence });
            // An unplugged drive stays in the list while anything on it is needed, be it only a folder or a guest.
            if node.drive_has_left(&volume) && !decision.as_ref().is_err_and(holds_more_than_shards) {
                continue;
            }
            let erasure = match decision {
                Ok(_) => Erasure::Cleared,
                Err(refusal) => Erasure::Refused(explain(node, local, gathered, &refusal)),
            };
            all.warnings.extend(erasure.reasons().iter().filter(|_| node.answers(&volume)).cloned());
            if matches!(erasure, Erasure::Cleared) && node.answers(&volume) {
                all.warnings.extend(one_copy_less(node, local, evidence, volume));
            }
            all.drives.insert(volume, erasure);
        }
        if node.manifest().is_retired(&Leaver::Node(node.id())) {
            let own = Action::WipeComputer { computer: node.id(), evidence, succession: None };
            let refusal = safety::clear(node, health, own).err();
            all.warnings.extend(refusal.and_then(|refusal| kept_for_own_originals(gathered, &refusal)));
        }
        let members = node.manifest().members().iter().map(|(id, _)| *id);
        for computer in members.filter(|id| node.condition(id) == Some(Condition::Retired)) {
            // Only the handover tells the new computer of the old one's guests. The steps of the move explain that refusal.
            let succession =
                moves.finishing.iter().find(|(old, moved)| *old == computer && moved.old_has_guests);
            let succession = succession.map(|(_, moved)| moved);
            match safety::clear(node, health, Action::WipeComputer { computer, evidence, succession }) {
                Ok(_) => {
                    all.wipeable.insert(computer);
                    all.warnings.extend(out_of_touch(node, computer));
                }
                Err(refusal) if succession.is_none() && refusal.has(Cause::HostsGuests) => all.warnings.push(notice!(
                    "kept-for-guest",
                    "This computer is still needed: it keeps backups for others. Do not wipe it until they have moved: {}",
                    Step::Guests
                )),
                Err(_) => {}
            }
        }
        all
    }

    pub fn may_erase(&self, volume: &VolumeId) -> bool {
        matches!(self.drives.get(volume), Some(Erasure::Cleared))
    }
}

/// A retired studio takes in saves for as long as it runs, and can report them only while it is connected.
fn out_of_touch(node: &Node, computer: NodeId) -> Option<Notice> {
    let is_studio = node.manifest().members().get(&computer)?.role == Role::Studio;
    let last_ms =
        node.last_answer(&computer).filter(|last| last.abs_diff(wall_millis()) < OUT_OF_TOUCH_MS)?;
    (is_studio && node.can_read()).then(|| {
        notice!(
            "retired-out-of-touch",
            "{} is no longer in use, and has not answered since {}. Anything saved on it since then is not backed up. If you have worked \
             on it, connect it again before you wipe it",
            public(&plain(&node.name_of(&computer))),
            public(&moment(&rfc3339(last_ms)))
        )
    })
}

/// While a replaced drive is plugged in, shoots without originals have one copy more than they will keep.
fn one_copy_less(node: &Node, local: &Local, evidence: &Evidence, volume: VolumeId) -> Option<Notice> {
    let shoots = safety::shoots_losing_a_copy(node, evidence, volume);
    (shoots > 0).then(|| {
        notice!(
            "one-copy-less",
            "{} no originals on this computer, and will have one copy less once you erase {}. To keep that copy, add the drive again: {}",
            public(&counted(shoots, "shoot has", "shoots have")),
            public(&drive_name(node, local, &volume)),
            Step::AddVolume
        )
    })
}

fn kept_for_own_originals(gathered: &Gathered, refusal: &Refusal) -> Option<Notice> {
    let folder = refusal.causes().find_map(|cause| match cause {
        Cause::ProtectsOriginals { folder } => Some(folder),
        _ => None,
    })?;
    let advice = notice!(
        "This computer is still needed: the originals in {} are one of your copies. Do not wipe it. To move them, run `{}` on your \
         new computer, and then confirm the move here. If you accept one copy less, stop protecting that folder",
        gathered.folders.paths[folder],
        Step::Takeover
    );
    Some(advice.coded(KEPT_FOR_OWN_ORIGINALS))
}

fn holds_more_than_shards(refusal: &Refusal) -> bool {
    refusal.causes().any(|cause| {
        matches!(
            cause,
            Cause::HoldsUnstoredWork { .. } | Cause::HoldsOriginals { .. } | Cause::HoldsGuest { .. }
        )
    })
}

/// Names what a drive holds besides the library's shards.
fn explain(node: &Node, local: &Local, gathered: &Gathered, refusal: &Refusal) -> Vec<Notice> {
    let name = |volume| public(&drive_name(node, local, &volume));
    let is_emptied = !refusal.causes().any(|cause| matches!(cause, Cause::ShardsNeeded(_)));
    let sentences = refusal.causes().filter_map(|cause| match cause {
        Cause::HoldsUnstoredWork { volume, folder } => Some(notice!(
            "kept-for-folder",
            "{} is still needed: it also holds {}, where some work is not backed up. Do not erase it. Close your \
             editor, and resolve the other warnings about that folder",
            name(volume),
            gathered.folders.paths[folder]
        )),
        Cause::HoldsOriginals { volume, folder } => Some(notice!(
            "kept-for-originals",
            "{} is still needed: it also holds {}, and those originals are one of your copies. Do not erase the drive or \
             give it away. First move that folder to another drive and protect it there, or add another backup drive: {}",
            name(volume),
            gathered.folders.paths[folder],
            Step::AddVolume
        )),
        Cause::StandsInForOriginals(volume) => Some(notice!(
            "kept-for-originals",
            "{} is still needed. Some originals are missing or may share a drive with their backup, so this \
             drive holds a necessary copy. Do not erase it. Put those originals back, plug in their drive, or \
             add another drive: {}",
            name(volume),
            Step::AddVolume
        )),
        Cause::HoldsGuest { volume, guest } => Some(notice!(
            "kept-for-guest",
            "{} is still needed: it also holds the backup that you keep for {}. Do not erase the drive or give it away \
             until that guest has moved: {}",
            name(volume),
            plain(&gathered.guest_names[guest]),
            Step::Guests
        )),
        Cause::HoldsOtherVolume { volume, other } if node.manifest().host_of(&other).is_none() => Some(notice!(
            "kept-for-guest",
            "{} may still be needed: the same drive also holds the backup of another library, perhaps a former guest's. Ask \
             its owner before you erase it. Once that folder is deleted, the drive can be retired",
            name(volume)
        )),
        Cause::HoldsOtherVolume { volume, other } => Some(notice!(
            "kept-for-other-computer",
            "{} is still needed: the same drive also holds {}. Do not erase it until you have retired that too: {}",
            name(volume),
            name(other),
            Step::Volumes
        )),
        Cause::MayHoldOtherVolume { volume, other } => Some(notice!(
            "kept-for-other-computer",
            "{} may still be needed: it may be on the same drive as {}, which is in use. Do not erase it until \
             you have retired that too. If they are separate drives, give each a name on its computer: {}",
            name(volume),
            name(other),
            Step::NameVolume
        )),
        Cause::HoldsBacklog(volume) => Some(notice!(
            "kept-for-folder",
            "{} is still needed: some files on it are not backed up, or may have been misread. Do not erase it. \
             To see which files: {}",
            name(volume),
            Step::Status
        )),
        Cause::MayHoldWorkOf { volume, studio } => Some(notice!(
            "kept-for-other-computer",
            "{} may still be needed: it has other files on it, and {} may have work there that is not backed up. \
             Do not erase it yet. Turn that computer on, and resolve its warnings",
            name(volume),
            public(&node.name_of(&studio))
        )),
        Cause::InventoryUnknown { volume, computer } if is_emptied => Some(
            notice!(
                "{} may still be needed for a folder or a guest on the same drive. Do not erase it yet. If this \
                 message stays, check {}: {}",
                name(volume),
                public(&node.name_of(&computer)),
                Step::Status.there()
            )
            .coded(KEPT_BY_OTHER_COMPUTER),
        ),
        _ => None,
    });
    sentences.collect()
}

/// Explains why the library's own shards keep a drive or computer from being retired.
pub fn warnings(node: &Node, local: &Local) -> impl Iterator<Item = Notice> {
    unconfirmed_leavers(node)
        .chain(kept_for_rule(node, local))
        .chain(kept_for_trash(node, local))
        .chain(kept_for_absent(node, local))
        .chain(kept_for_strays(node, local))
}

fn kept_for_rule(node: &Node, local: &Local) -> impl Iterator<Item = Notice> {
    let volumes = node.manifest().each_volume().map(|(_, info)| info.volume);
    volumes.filter(|volume| node.can_read() && node.answers(volume) && node.lacks_a_successor(volume)).map(|volume| {
        notice!(
            "kept-for-rule",
            "{} is still needed. Without it, your photos would not have enough backups, so do not erase it. Add \
             a similar drive or place: {}",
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
            "{} cannot be retired yet. It may have files that are not backed up, originals, client deliveries or \
             guests. Keep it on. If this message stays, check that computer: {}",
            public(&node.name_of(id)),
            Step::Status.there()
        )
    })
}

/// A vault cannot tell whether its strays matter, so they keep its drive even if the owner has left them out.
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
            "{} is still needed. It has older work that your library does not know about, and may be the only \
             copy. Do not erase it. To check that work, add the drive on a studio: {}",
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
            "{} is waiting only for the trash to be erased. Keep it until then, in case you restore photos from \
             the trash. To see how long that takes: {}",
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
            "{} is still needed. It covers for a drive that is offline or has failed a check, so do not erase \
             it. Turn on your other computers, and plug in their drives",
            public(&drive_name(node, local, &volume))
        )
    })
}
