//! The assessment of the whole library.

use std::cmp::Reverse;

use safelight_proto::id::NodeId;
use safelight_proto::record::Key;
use safelight_proto::vocabulary::Role;

use super::concern::{Cause, Concern, Severity, Verdict};
use super::evidence::{Computer, Evidence, Unstored};
use super::history;
use super::reliance::{Reliance, reliance};
use super::shoot::{ShootAssessment, assess_shoots};
use crate::node::{Condition, Node};

#[derive(Debug, Clone)]
pub struct Assessment {
    concerns: Vec<Concern>,
    shoots: Vec<ShootAssessment>,
    reliance: Vec<Reliance>,
}

impl Assessment {
    pub fn verdict(&self) -> Verdict {
        Verdict::of(&self.concerns)
    }

    /// The worst comes first. All shoots together contribute one concern, that of the shoot which is worst off.
    pub fn concerns(&self) -> &[Concern] {
        &self.concerns
    }

    /// In the order of [`Evidence::shoots`].
    pub fn shoots(&self) -> &[ShootAssessment] {
        &self.shoots
    }

    /// The silent computers and drives that some safe shoot depends on.
    pub fn reliance(&self) -> &[Reliance] {
        &self.reliance
    }

    /// The assessment as it affects the shoot at this position, which has `backlog` of its own. Other shoots and their unstored
    /// files drop out, and all other concerns stay.
    pub fn narrowed_to(&self, shoot: usize, backlog: Unstored) -> Self {
        let shared = self.concerns.iter().copied().filter(|concern| {
            !matches!(
                concern.cause,
                Cause::Shards | Cause::Originals(_) | Cause::Backlog | Cause::BacklogElsewhere(_)
            )
        });
        let own = self.shoots[shoot].concern().into_iter().chain(unstored(Cause::Backlog, backlog));
        Self { concerns: worst_first(own.chain(shared).collect()), ..self.clone() }
    }
}

pub fn assess(node: &Node, evidence: &Evidence) -> Assessment {
    // Destructured without `..`, so that new evidence does not compile until it is considered here.
    let Computer {
        health,
        has_unreadable_settings,
        backlog,
        has_new_files,
        uploads,
        has_damaged_folder,
        history,
        unread_drives,
        unknown_bucket_bytes: _,
        has_orphaned_bucket: _,
        folders: _,
        guests: _,
        shared_drives: _,
        has_unlisted_guest: _,
        is_handed_over: _,
    } = evidence.computer;
    let shoots = assess_shoots(node, evidence);
    let of_shoots = shoots.iter().filter_map(ShootAssessment::concern).max_by_key(|worst| worst.severity);

    let mut concerns = Vec::from_iter(of_shoots);
    concerns.extend(unknown_work(node, evidence.computer));
    concerns.extend(has_unreadable_settings.then_some(Cause::UnreadableSettings.is(Severity::AtRisk)));
    concerns.extend(unstored(Cause::Backlog, *backlog));
    concerns.extend(has_new_files.then_some(Cause::NewFiles.is(Severity::CatchingUp)));
    concerns.extend(backlogs_elsewhere(node));
    concerns.extend(unstored(Cause::Uploads, *uploads));
    // The files that an alarm holds back are in the backlog, where the owner may leave them out.
    concerns.extend(has_damaged_folder.then_some(Cause::DamagedFolder.is(Severity::Minor)));
    concerns.extend(health.concerns(node));
    concerns.extend(unread_drives.iter().map(|volume| Cause::UnreadDrive(*volume).is(Severity::CatchingUp)));
    concerns.extend(lacks_lists(node).then_some(Cause::ListsMissing.is(Severity::CatchingUp)));
    if history.is_unwritable {
        concerns.push(Cause::HistoryUnwritable.is(Severity::AtRisk));
    } else if of_shoots.is_none() {
        concerns.extend(history::concern(node, evidence));
    }
    Assessment { concerns: worst_first(concerns), reliance: reliance(node, evidence, &shoots), shoots }
}

/// The sort is stable, so the order of collection decides among concerns of one severity.
fn worst_first(mut concerns: Vec<Concern>) -> Vec<Concern> {
    concerns.sort_by_key(|concern| Reverse(concern.severity));
    concerns.dedup();
    concerns
}

fn unstored(cause: Cause, files: Unstored) -> Option<Concern> {
    files.severity().map(|severity| cause.is(severity))
}

/// Whether a studio is still waiting for file lists that can arrive. Until then it may not know of a folder or a file.
fn lacks_lists(node: &Node) -> bool {
    node.can_read()
        && node.missing_catalogs() > 0
        && node.manifest().rolls().any(|(roll, _)| {
            node.lacks_catalog(&roll.catalog_hash)
                && !node.is_dead(&roll.roll)
                && !node.is_beyond_repair(&roll.roll)
        })
}

/// Finds the buckets, carried drives and vaults that may hold the only copy of work which the library has not heard of.
fn unknown_work(node: &Node, computer: &Computer) -> Vec<Concern> {
    let manifest = node.manifest();
    let mut causes = Vec::new();
    for (host, info) in manifest.each_volume() {
        let volume = info.volume;
        if let Some(bucket) = &info.bucket {
            let bytes = computer.unknown_bucket_bytes.get(&host).copied().unwrap_or(bucket.unknown_bytes);
            if bytes > 0 && !manifest.is_lost(&host) && !node.drive_has_left(&volume) {
                causes.push(Cause::UnknownWorkInBucket(volume));
            }
        }
        // A studio can read strays, and lists those that matter in its backlog.
        let is_on_vault = node.role_of(&host) == Some(Role::Vault);
        if is_on_vault && info.carried_to.is_some() && info.has_strays && !node.is_given_up(&volume) {
            causes.push(Cause::UnknownWorkOnCarrier(volume));
        }
    }
    causes.extend(computer.has_orphaned_bucket.then_some(Cause::OrphanedBucket));
    if node.belongs() {
        causes.extend(node.unread_buckets().map(Cause::UnreadBucket));
        causes.extend(manifest.cut_off().into_keys().map(Cause::CutOffVault));
    }
    causes.into_iter().map(|cause| cause.is(Severity::AtRisk)).collect()
}

/// The backlogs that other studios report in their records. Silence alone ends none, however long it lasts.
fn backlogs_elsewhere(node: &Node) -> impl Iterator<Item = Concern> {
    let others = node.manifest().members().iter().map(|(id, _)| *id).filter(|id| *id != node.id());
    others.filter(|id| node.is_studio(id)).filter_map(|id| {
        let backlog = &node.manifest().node(&id)?.backlog;
        let files = Unstored { files: backlog.files, under_way: backlog.under_way };
        unstored(Cause::BacklogElsewhere(id), files).filter(|_| !has_left(node, &id))
    })
}

/// The other studios that report unstored files, or are silent and cannot report any.
pub(super) fn studios_with_open_work(node: &Node) -> impl Iterator<Item = NodeId> {
    let others = node.manifest().members().iter().map(|(id, _)| *id).filter(|id| *id != node.id());
    others.filter(|id| {
        let has_backlog = node.manifest().node(id).is_some_and(|info| info.backlog.files > 0);
        node.is_studio(id) && (has_backlog || !node.is_near(id)) && !has_left(node, id)
    })
}

/// Whether `studio` is lost, retired or replaced.
pub fn has_left(node: &Node, studio: &NodeId) -> bool {
    let manifest = node.manifest();
    if manifest.is_lost(studio) || node.condition(studio) == Some(Condition::Retired) {
        return true;
    }
    // A replaced studio that has published a record since then is still in use, and speaks for itself.
    let last_record_ms = manifest.get(&Key::Node(*studio)).map_or(0, |entry| entry.hlc.millis());
    let studios = manifest.members().iter().filter(|(id, _)| node.is_studio(id));
    let mut replaced = studios.filter_map(|(id, _)| manifest.node(id)).flat_map(|info| &info.predecessors);
    !node.is_near(studio) && replaced.any(|(former, since)| former == studio && last_record_ms <= *since)
}
