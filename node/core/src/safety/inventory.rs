//! Whether a drive may be erased, or a computer wiped: nothing in its inventory may be needed.
//!
//! The inventory of a drive is its shards, the originals and unstored files in its folders, its guests' shards, and what other
//! computers keep on it. A computer's inventory adds its backlog, all its originals and the buckets that it hosts.

use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::Leaver;

use super::concern::{Cause, Concern, Severity};
use super::evidence::{Evidence, Location, SharedDrive, Shoot};
use super::library::{assess, studios_with_open_work};
use super::originals::OriginalsJudge;
use crate::node::Node;
use crate::place::Topology;

/// The progress of a move from an old computer to this one.
#[derive(Debug, Clone, Copy)]
pub struct Succession {
    /// The changes that were saved there after the takeover have been taken over, too.
    pub has_last_changes: bool,
    /// Every folder of the old computer continues in one here, and no file of it is missing.
    pub has_all_folders: bool,
    pub old_has_guests: bool,
}

pub(super) fn of_drive(node: &Node, evidence: &Evidence, volume: VolumeId) -> Vec<Concern> {
    blocking(needed_on(node, evidence, volume, Erased::Drive))
}

pub(super) fn of_computer(
    node: &Node,
    evidence: &Evidence,
    computer: NodeId,
    succession: Option<&Succession>,
) -> Vec<Concern> {
    let manifest = node.manifest();
    let mut causes = Vec::new();
    if !manifest.is_retired(&Leaver::Node(computer)) {
        causes.push(Cause::NotRetired);
    }
    if node.may_have_backlog(&computer) {
        causes.push(Cause::LeaverUnconfirmed);
    }
    for volume in node.volumes_that_depend_on(&computer).filter(|volume| !node.is_given_up(volume)) {
        causes.extend(needed_on(node, evidence, volume, Erased::Computer));
    }
    let hosts_guests = if computer == node.id() {
        evidence.computer.has_unlisted_guest || evidence.computer.guests.iter().any(|guest| guest.is_needed)
    } else {
        succession.is_some_and(|succession| succession.old_has_guests)
    };
    causes.extend(hosts_guests.then_some(Cause::HostsGuests));
    if computer == node.id() && !evidence.computer.is_handed_over {
        let folders = 0..evidence.computer.folders.len();
        let needed =
            folders.filter(|folder| holds_needed_originals(node, evidence, &evidence.drives.lately, *folder));
        causes.extend(needed.map(|folder| Cause::ProtectsOriginals { folder }));
    }

    let Some(succession) = succession else { return blocking(causes) };
    causes.extend((!succession.has_last_changes).then_some(Cause::ChangesNotMoved));
    causes.extend((!succession.has_all_folders).then_some(Cause::FoldersNotMoved));
    // The old computer still has its folders, so it is a way out of any trouble that this one is in.
    [&blocking(causes), assess(node, evidence).concerns()].concat()
}

fn blocking(causes: Vec<Cause>) -> Vec<Concern> {
    causes.into_iter().map(|cause| cause.is(Severity::Minor)).collect()
}

/// The target of the destructive action: a volume's drive, or its host computer.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Erased {
    Drive,
    Computer,
}

/// Lists what is still needed on the drive that holds `volume`.
fn needed_on(node: &Node, evidence: &Evidence, volume: VolumeId, erased: Erased) -> Vec<Cause> {
    if !node.is_leaving(&volume) {
        return vec![Cause::NotRetired];
    }
    let computer = evidence.computer;
    let mut causes = Vec::new();
    if node.is_missed(&volume) {
        causes.push(Cause::ShardsNeeded(volume));
    }
    if computer.unread_drives.contains(&volume) {
        causes.push(Cause::UnreadDrive(volume));
    }
    let drives = &evidence.drives.judged;
    // As when originals are freed, a silent drive cannot make up for a copy that is about to be destroyed.
    let staying = &evidence.drives.lately;
    let is_on_drive = |location: &Location| shares_drive(node, drives, location, volume);
    let is_retired_alone = node.manifest().is_retired(&Leaver::Volume(volume));
    // The drive of a leaving computer is listed as retired by itself, so its originals count here, too. After a handover they are
    // the new computer's concern.
    let loses_originals = is_retired_alone || erased == Erased::Drive && !computer.is_handed_over;
    // Originals stay where they are when only the backup folder on the system drive is retired.
    let goes_with_drive =
        |location: &Location| loses_originals && !location.is_system_drive && is_on_drive(location);

    for (folder, state) in computer.folders.iter().enumerate() {
        if state.has_unstored_work && is_on_drive(&state.location) {
            causes.push(Cause::HoldsUnstoredWork { volume, folder });
        }
        if goes_with_drive(&state.location) && holds_needed_originals(node, evidence, staying, folder) {
            causes.push(Cause::HoldsOriginals { volume, folder });
        }
    }
    for (guest, state) in computer.guests.iter().enumerate() {
        // A guest's shards do not move with a retired computer's work, so they keep its drive in use, too.
        if state.is_needed && !state.location.is_system_drive && is_on_drive(&state.location) {
            causes.push(Cause::HoldsGuest { volume, guest });
        }
    }
    if let Some(drive) = computer.shared_drives.get(&volume) {
        causes.extend(drive.has_backlog.then_some(Cause::HoldsBacklog(volume)));
        causes.extend(of_shared_drive(node, volume, drive));
    }
    // No search of this drive finds a volume on a share: its folder can be anywhere on the server.
    let through_share = node.observations().maybe_same_drive.remove(&volume).unwrap_or_default();
    let in_use = through_share.into_iter().filter(|other| is_in_use(node, other));
    causes.extend(in_use.map(|other| Cause::MayHoldOtherVolume { volume, other }));
    if causes.is_empty() && stands_in_for_originals(node, evidence, staying, volume) {
        causes.push(Cause::StandsInForOriginals(volume));
    }
    // This comes last, so that what this computer reports to the others does not depend on their reports.
    let awaited = awaited_reports(node, volume, is_retired_alone);
    causes.extend(awaited.into_iter().map(|computer| Cause::InventoryUnknown { volume, computer }));
    causes
}

/// One drive can hold several backup folders, and go between two computers, each with a guest or photos on it.
fn of_shared_drive(node: &Node, volume: VolumeId, drive: &SharedDrive) -> Vec<Cause> {
    let others = drive.volumes.iter().filter(|other| **other != volume && is_in_use(node, other));
    let mut causes = Vec::from_iter(others.map(|other| Cause::HoldsOtherVolume { volume, other: *other }));
    if drive.has_other_files {
        causes.extend(studios_with_open_work(node).map(|studio| Cause::MayHoldWorkOf { volume, studio }));
    }
    causes
}

fn is_in_use(node: &Node, volume: &VolumeId) -> bool {
    // Nothing here can tell whether another library still needs its volume.
    let Some(host) = node.manifest().host_of(volume) else { return true };
    !node.manifest().is_lost(&host)
        && !node.is_given_up(volume)
        && (!node.is_leaving(volume) || node.is_missed(volume))
}

/// Each computer knows only its own folders and guests. Returns the other computers that have yet to report that they need nothing
/// on the drive: its host, and every connected studio, because it may have mounted that drive as a share.
fn awaited_reports(node: &Node, volume: VolumeId, is_retired_alone: bool) -> Vec<NodeId> {
    let manifest = node.manifest();
    let Some((host, info)) = manifest.volume(&volume).filter(|(_, info)| info.absent == 0) else {
        return Vec::new();
    };
    let is_awaited = |computer: &NodeId| {
        if *computer == host {
            // A computer that leaves as a whole may be wiped by now, so it is waited for only while it is on.
            return is_retired_alone || node.is_near(&host);
        }
        is_retired_alone && info.bucket.is_none() && node.is_studio(computer) && node.is_near(computer)
    };
    let withholds = |computer: &NodeId| {
        let erasable = manifest.node(computer).and_then(|record| record.erasable.as_ref());
        erasable.is_some_and(|erasable| !erasable.contains(&volume))
    };
    let others = manifest.members().iter().map(|(id, _)| *id).filter(|id| *id != node.id());
    others.filter(is_awaited).filter(withholds).collect()
}

/// Whether erasing the drive with `volume` may destroy what lies at `location`. Drives that cannot be told apart count as one.
fn shares_drive(node: &Node, drives: &Topology, location: &Location, volume: VolumeId) -> bool {
    location.volumes.contains(&volume)
        || location.found_volumes.contains(&volume)
        || !location.is_system_drive && location.absent_volumes(node).any(|info| info.volume == volume)
        || drives.volume(volume).is_some()
            && node.apart_from(drives, &location.device, &location.found_volumes).volume(volume).is_none()
}

fn holds_needed_originals(node: &Node, evidence: &Evidence, staying: &Topology, folder: usize) -> bool {
    evidence.shoots.iter().any(|shoot| {
        shoot.originals.iter().any(|part| part.folder == folder && part.files > 0)
            && !shards_suffice(node, staying, shoot)
    })
}

/// Whether a shoot on `volume` has all its copies with the leaving drives, and one too few without them.
fn stands_in_for_originals(node: &Node, evidence: &Evidence, staying: &Topology, volume: VolumeId) -> bool {
    if !node.can_read() || !node.answers(&volume) {
        return false;
    }
    let drives = &evidence.drives.judged;
    let with = OriginalsJudge::new(node, &evidence.computer.folders, drives);
    let without = OriginalsJudge::new(node, &evidence.computer.folders, staying);
    // When a computer is replaced, the notice to wipe it names the shoots without any originals.
    let is_retired_alone = node.manifest().is_retired(&Leaver::Volume(volume));
    let has_all_copies = |shoot: &Shoot, judge: &OriginalsJudge, topology: &Topology| {
        let counted = judge.count(&shoot.originals, &shoot.rule, || node.rolls_with_references(shoot.ids));
        let may_lack_originals = || !is_retired_alone || !had_all_copies_as_shards(node, drives, shoot);
        counted.is_ok_and(|files| files > 0 || may_lack_originals()) || shards_suffice(node, topology, shoot)
    };
    evidence.shoots.iter().any(|shoot| {
        shoot.rule.originals
            && shoot.shards.holders.contains(&volume)
            && !has_all_copies(shoot, &without, staying)
            && has_all_copies(shoot, &with, drives)
    })
}

/// Counts the shoots without originals that have all their copies only for as long as the retired `volume` is there.
pub fn shoots_losing_a_copy(node: &Node, evidence: &Evidence, volume: VolumeId) -> u64 {
    if !node.can_read() || !node.manifest().is_retired(&Leaver::Volume(volume)) {
        return 0;
    }
    let with = &evidence.drives.judged;
    let without = Topology::new(with.volumes().iter().filter(|view| view.id != volume).cloned());
    let affected = evidence.shoots.iter().filter(|shoot| {
        shoot.rule.originals
            && shoot.originals.iter().all(|part| part.files == 0)
            && shards_suffice(node, with, shoot)
            && !shards_suffice(node, &without, shoot)
    });
    affected.count() as u64
}

/// Whether the drives that existed when `shoot` was stored hold all its copies. If not, the shoot has had one copy less since
/// its originals were removed. Adding a replacement drive must not turn the leaving drive into a third copy that blocks retirement.
fn had_all_copies_as_shards(node: &Node, drives: &Topology, shoot: &Shoot) -> bool {
    let manifest = node.manifest();
    let rolls = node.rolls_with_references(shoot.ids);
    let stored_ms =
        rolls.iter().filter_map(|view| manifest.roll_timestamp(&view.roll)).map(|at| at.millis()).max();
    let existed = |volume: &VolumeId| {
        manifest.volume(volume).zip(stored_ms).is_none_or(|((_, info), stored_ms)| info.since <= stored_ms)
    };
    let earlier = Topology::new(drives.volumes().iter().filter(|view| existed(&view.id)).cloned());
    shards_suffice(node, &earlier, shoot)
}

/// Whether the shards on `drives` make up all copies of the rule, without any originals.
fn shards_suffice(node: &Node, drives: &Topology, shoot: &Shoot) -> bool {
    node.completes_originals(drives, &shoot.rule.whole(), &node.rolls_with_references(shoot.ids))
}
