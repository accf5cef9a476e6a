//! Who and what does not answer, for the first lines of `status`.

use safelight_common::units::rfc3339;
use safelight_core::node::{Condition, Node};
use safelight_drive::volumes::State;
use safelight_proto::id::VolumeId;
use safelight_proto::record::Leaver;
use safelight_proto::vocabulary::Site;

use super::document::{LastAnswerDoc, SilentDoc, SilentKind};
use super::local::Local;
use super::volumes::drive_name;

/// Computers that are expected to answer and do not, and drives that computers within reach do not find. A drive that was
/// taken to a place of its own is where it belongs.
pub fn silent(node: &Node, local: &Local) -> Vec<SilentDoc> {
    let manifest = node.manifest();
    let site = |site: Option<Site>| site.map(|site| site.name().to_owned()).unwrap_or_default();
    let left_early =
        manifest.members().iter().map(|(id, _)| *id).filter(|id| {
            manifest.is_retired(&Leaver::Node(*id)) && node.condition(id) == Some(Condition::Away)
        });
    let computers = node.silent().chain(left_early).map(|id| SilentDoc {
        kind: SilentKind::Node,
        id: id.to_string(),
        name: node.name_of(&id),
        site: site(manifest.stands_at(&id)),
        since: node.last_answer(&id).map(rfc3339),
        answered_ever: node.has_answered(&id),
        counts_until: deadline(
            node,
            manifest.each_volume().filter(|(host, _)| *host == id).map(|(_, info)| info.volume),
        ),
    });
    let drives = manifest.volumes().into_iter().filter(|(id, (host, info))| {
        let missing = match local.volumes.get(id).filter(|_| *host == node.id()) {
            Some((_, state)) => matches!(state, State::Unavailable(_)),
            None => info.absent > 0,
        };
        missing && node.is_near(host) && !node.is_leaving(id) && info.site.is_none()
    });
    let drives = drives.map(|(id, (host, info))| SilentDoc {
        kind: SilentKind::Volume,
        id: id.to_string(),
        name: drive_name(node, local, &id),
        site: site(manifest.site_of(info, &host)),
        since: node.missed_since(&id).map(rfc3339),
        answered_ever: true,
        counts_until: deadline(node, [id].into_iter()),
    });
    computers.chain(drives).collect()
}

/// The time at which the first of these volumes stops counting as a backup.
fn deadline(node: &Node, volumes: impl Iterator<Item = VolumeId>) -> Option<String> {
    let staying = volumes.filter(|volume| !node.is_leaving(volume));
    staying.map(|volume| node.counts_until(&volume)).min().filter(|ms| *ms != u64::MAX).map(rfc3339)
}

/// What was known when the last other computer answered; nothing while one does.
pub fn last_answer(node: &Node, safe: u64) -> Option<LastAnswerDoc> {
    let last = node.manifest().members().iter().filter_map(|(id, _)| node.last_answer(id)).max();
    node.is_alone().then(|| LastAnswerDoc { at: last.map(rfc3339), safe })
}
