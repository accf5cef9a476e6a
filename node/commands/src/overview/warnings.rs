//! What makes a verdict weaker than it looks, and what its owner has to know and to do: sentences.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::{Notice, Step, Verdict, notice, units, wall_millis};
use safelight_core::node::{Node, TurnedAway};
use safelight_core::place::Topology;
use safelight_drive::volumes::State;
use safelight_drive::{DriveError, FsVolume};
use safelight_engine::Engine;
use safelight_engine::workers::drives::{origin, unable_to_report};
use safelight_library::shoots::ShootDoc;
use safelight_proto::id::{NodeId, VolumeId};

use super::buckets::BucketDoc;
use super::document::SilentDoc;
use super::local::Local;
use super::nodes::{NodeDoc, NodeState};
use super::volumes::{VolumeDoc, VolumeState, drive_name, drive_problem};
use super::{collisions, consent, leavers, members, newcomers, parcels};

/// Clocks that differ by more than this are worth a word.
const CLOCKS_DIFFER: Duration = Duration::from_secs(3600);

pub fn warnings(node: &Node, topology: &Topology, local: &Local) -> Vec<Notice> {
    let mut warnings: Vec<Notice> = topology
        .collisions()
        .iter()
        .map(|collision| collisions::sentence(node, topology, local, collision))
        .collect();
    warnings.extend(collisions::distant_shares(node, local));
    warnings.extend(removed(node));
    warnings.extend(stranger(node));
    warnings.extend(given_up(node));
    warnings.extend(leavers::warnings(node, local));
    warnings.extend(newcomers::waiting(node));
    warnings.extend(members::twins(node));
    warnings.extend(failing(node).map(|text| text.offering(Step::Volumes)));
    warnings.extend(node.faulty_drives().filter_map(|(id, _)| drive_problem(node, local, &id)));
    warnings.extend(consent::warnings(node));
    warnings.extend(parcels::pressing(node));
    warnings.extend(clocks(node, wall_millis()));
    warnings.extend(scrubs(node, local, wall_millis()));
    warnings.extend(stuck(node).filter(|_| node.belongs()).map(|text| text.offering(Step::Volumes)));
    warnings
}

/// What the owner of a machine has to know that was removed, perhaps by mistake.
fn removed(node: &Node) -> Option<Notice> {
    let members = node.manifest().members();
    let by = members.removed_by(&node.id())?;
    let by = match members.is_authority(&by) {
        true => "with the recovery phrase".to_owned(),
        false => format!("by {}", node.name_of(&by)),
    };
    Some(notice!(
        "removed",
        "This computer was removed from the library, {}. Your other computers no longer connect to it. The \
         backup on its drives is intact, and your recovery phrase can open it: {}. To join again, it needs a \
         new data folder and a new invite",
        public(&by),
        Step::Salvage
    ))
}

/// What the owner of a machine has to know that nobody who counts has let in.
fn stranger(node: &Node) -> Option<Notice> {
    (!node.belongs() && !node.is_removed()).then(|| {
        notice!(
            "stranger",
            "This computer no longer belongs to the library. The computer that invited it was removed. The \
             backup on its drives is intact. To join again, it needs a new data folder and a new invite. Then \
             add its drives: {}",
            Step::AddVolume
        )
    })
}

/// What the owner is told of the settings and history that cannot be read.
pub fn unreadable(unreadable: &[Notice]) -> Option<Notice> {
    (!unreadable.is_empty()).then(|| {
        notice!(
            "unreadable",
            "This computer cannot read some of its settings or history. Stored photos are not harmed. It could not read \
             {}. No old versions are removed for now. Check its disk, review its settings, and set again what is \
             missing. Then confirm that you have checked them: {}",
            unreadable[1..].iter().fold(unreadable[0].clone(), |all, one| notice!("{}; {}", all, one)),
            Step::AcceptChanges
        )
    })
}

/// What the owner of a computer has to know that was given up, and runs.
fn given_up(node: &Node) -> Option<Notice> {
    (node.belongs() && node.manifest().is_lost(&node.id())).then(|| {
        notice!(
            "reported-lost",
            "This computer was reported lost, so its drives do not count as backups. They count again once \
             another of your studios reaches it. If none is left, recover the library into a new data folder, \
             and add these drives"
        )
    })
}

/// Volumes of others that do not prove what they say they hold.
fn failing(node: &Node) -> impl Iterator<Item = Notice> {
    node.failing().map(|(volume, rolls)| {
        let what = match node.is_failing(&volume) {
            true => "Its photos are being copied to other drives",
            false => "The next check may find them again",
        };
        notice!(
            "drive-failing",
            "{} failed a check of {} batches of photos. Those copies no longer count. {}. Check that drive for faults",
            public(&node.drive_name(&volume)),
            public(&rolls),
            public(&what)
        )
    })
}

/// Drives that are to be replaced, all in one sentence.
pub fn aged(volumes: &[VolumeDoc]) -> Option<Notice> {
    let old: Vec<&VolumeDoc> = volumes.iter().filter(|volume| volume.replace).collect();
    let days = old.iter().filter_map(|volume| volume.age_days).max()?;
    let age = units::age(days);
    let which = match old.as_slice() {
        [one] => format!("{} at {} is {age} old", one.name, one.site),
        several => format!("{} drives are due for replacement, and the oldest is {age} old", several.len()),
    };
    Some(notice!(
        "drive-old",
        "{}. Old drives fail more often, so plan its replacement: {}",
        public(&which),
        Step::Volumes
    ))
}

/// Volumes that count and that nobody has read through for long. Buckets are only sampled.
fn scrubs(node: &Node, local: &Local, now: u64) -> Vec<Notice> {
    let manifest = node.manifest();
    let most = node.settings().scrub_period.saturating_mul(2);
    let counting = manifest
        .volumes()
        .into_iter()
        .filter(|(volume, (_, info))| node.volume_counts(volume) && info.bucket.is_none());
    let old = counting.filter_map(|(volume, (_, info))| {
        let last = manifest.scrubbed(&volume).map(|(at, _)| at.millis());
        let age = now.saturating_sub(last.unwrap_or(info.since).max(info.since));
        (age > most).then(|| {
            let span = humantime::format_duration(Duration::from_secs(age / 1000 / 3600 * 3600));
            notice!(
                "scrub-overdue",
                "{} was last checked {} ago. Check it on its own computer: {}",
                public(&drive_name(node, local, &volume)),
                public(&span),
                Step::Verify.there()
            )
        })
    });
    old.collect()
}

/// Shards that are missing here and cannot be repaired from anything within reach.
fn stuck(node: &Node) -> Option<Notice> {
    let (shards, awaited) = node.stuck();
    let names: Vec<String> = awaited.iter().map(|id| node.name_of(id)).collect();
    let what = if shards == 1 { "1 piece".into() } else { format!("{shards} pieces") };
    // Unreadable shards are wanted again, but no drive is missing.
    let has_fault = names.is_empty() && node.faulty_drives().next().is_some();
    (shards > 0 && !has_fault).then(|| match names.is_empty() {
        false => notice!(
            "repair-waiting",
            "{} of your backup can be copied to this computer only when {} is on",
            public(&what),
            public(&names.join(" or "))
        ),
        true => {
            notice!(
                "pieces-missing",
                "No known drive has {} of your backup. Look for missing drives, and plug them in",
                public(&what)
            )
        }
    })
}

/// Members whose clock is far ahead of this node's. One of the two is wrong; order is kept by hybrid time either way.
pub fn clocks(node: &Node, now: u64) -> Vec<Notice> {
    let mut ahead: BTreeMap<NodeId, u64> = BTreeMap::new();
    for (member, said, _) in node.manifest().heads() {
        let by = said.millis().saturating_sub(now);
        if by > CLOCKS_DIFFER.as_millis() as u64 && member != node.id() {
            ahead.insert(member, by);
        }
    }
    let sentence = |(member, by): (NodeId, u64)| {
        let name = node.manifest().node(&member).map_or_else(|| member.short(), |info| info.name.clone());
        let hours = Duration::from_millis(by).as_secs() / 3600;
        let span =
            if hours >= 48 { format!("{} days", hours / 24) } else { units::counted(hours, "hour", "hours") };
        notice!(
            "clock",
            "The clock of {} is {} ahead of this computer's. No photo is at risk. Correct the clock that is wrong",
            public(&name),
            public(&span)
        )
    };
    ahead.into_iter().map(sentence).collect()
}

/// Volumes with no room for what belongs there, where no other has room for it either: one sentence for each.
/// While a shoot is at risk, also the drives that were known to be full, so that no shard was planned for them.
pub fn full(node: &Node, local: &Local, volumes: &[VolumeDoc], verdict: Verdict) -> Vec<Notice> {
    let sentence = |(id, waits): (VolumeId, TurnedAway)| {
        // A full carrier is ready for its trip, and says so.
        let (host, info) = node.manifest().volume(&id).filter(|(_, info)| info.carried_to.is_none())?;
        if info.fault.is_some() {
            // The fault has its own warning, which names the real cause.
            return None;
        }
        let (name, bytes) = (node.name_of(&host), units::bytes(waits.bytes));
        let shards = units::counted(waits.shards, "piece", "pieces");
        if let Some(bucket) = &info.bucket {
            let grow = Step::GrowBucket { bucket: name.clone() };
            let full = notice!(
                "bucket-full",
                "The bucket {} has reached its storage limit. Nothing is lost, but {} ({}) could not be stored \
                 there. To raise the limit: {}",
                public(&name),
                public(&shards),
                public(&bytes),
                grow
            );
            // It also turns pieces away for a problem, or for its tender's full disk. Those have their own warnings.
            let lacks_room = bucket.usage.stored_bytes.saturating_add(waits.bytes) > info.capacity;
            return (bucket.problem.is_none() && lacks_room).then_some(full);
        }
        Some(notice!(
            "drive-full",
            "{} is full. Nothing is lost, but {} ({}) could not be stored there, so some shoots lack a backup. \
             Free {} on that drive, or add another drive: {}",
            public(&drive_name(node, local, &id)),
            public(&shards),
            public(&bytes),
            public(&bytes),
            Step::PlanAdd
        ))
    };
    let turned_away = node.turned_away();
    let carriers = node.manifest().each_volume().filter(|(_, info)| info.carried_to.is_some());
    let named = Vec::from_iter(
        turned_away.keys().chain(carriers.map(|(_, info)| &info.volume)).map(ToString::to_string),
    );
    let passed_over = volumes
        .iter()
        .filter(|drive| verdict >= Verdict::AtRisk && drive.state == VolumeState::Full)
        .filter(|drive| drive.bucket.is_none() && drive.problem.is_none() && !named.contains(&drive.id))
        .map(|drive| {
            notice!(
                "drive-full",
                "{} is full. Free some space on that drive, or add another",
                public(&drive.name)
            )
            .offering(Step::Volumes)
        });
    turned_away.into_iter().filter_map(sentence).chain(passed_over).collect()
}

/// Drives of this node that cannot be read or written any more: one sentence for each.
pub fn failed(engine: &Engine) -> Vec<Notice> {
    let sentence = |(id, (path, state)): (VolumeId, (PathBuf, State))| match state {
        State::Unavailable(why) if why.code() == DriveError::ERASED => Some(notice!(
            "drive-erased",
            "{}: {}. If you can, put that folder back. Otherwise add the drive again, and report its old backup \
             as lost: {}",
            public(&path.display()),
            why.disclosed(),
            Step::LostVolume { id: id.short() }
        )),
        State::Unavailable(why) if engine.volumes.has_failed(&id) => Some(notice!(
            "drive-failed",
            "{}: {}. Its backup is being rebuilt on your other drives. If it is gone for good: {}",
            public(&path.display()),
            why.disclosed(),
            Step::LostVolume { id: id.short() }
        )),
        State::Unavailable(why) if why.code() == DriveError::DISPLACED => Some(notice!(
            "drive-displaced",
            "{}: {}, so your drive counts as unplugged. If you have erased or replaced it, report it as lost: {}",
            public(&path.display()),
            why.disclosed(),
            Step::LostVolume { id: id.short() }
        )),
        State::Open(open) if open.is_read_only() && !open.is_write_denied() => Some(notice!(
            "drive-read-only",
            "The drive with {} is read-only. Its backup can still be read, but nothing can be added. Unless you \
             made it read-only, it may be failing, so check it with your system's disk tool",
            public(&path.display())
        )),
        _ => None,
    };
    engine.volumes.all().into_iter().filter_map(sentence).chain(origin::copies(engine)).collect()
}

/// What drives brought along and is still to be read: one sentence for each.
pub fn coming(engine: &Engine) -> Vec<Notice> {
    let sentence = |open: Arc<FsVolume>| {
        let course = engine.volumes.intake(&open.id())?.course()?;
        let left = units::counted(course.shards - course.shards_done, "piece", "pieces");
        let bytes = units::bytes(course.bytes - course.bytes_done);
        let place = open.dir().display();
        let text = notice!(
            "drive-being-read",
            "Safelight is still checking {} ({}) on the drive at {}. They count as a backup once that is done",
            public(&left),
            public(&bytes),
            public(&place)
        );
        Some(text)
    };
    engine.volumes.open().into_iter().filter_map(sentence).collect()
}

/// Names the computers whose drives count for no card.
pub fn unconfirmed(engine: &Engine, nodes: &[NodeDoc], buckets: &[BucketDoc]) -> Vec<Notice> {
    let unable: Vec<String> = unable_to_report(engine).iter().map(ToString::to_string).collect();
    let computers = nodes.iter().filter(|node| buckets.iter().all(|bucket| bucket.node != node.id));
    computers
        .filter(|node| node.state == NodeState::Online && unable.contains(&node.id))
        .map(|node| {
            notice!(
                "drives-unconfirmed",
                "{} cannot report on its drives. Until it can, they do not make a card safe to format. The disk \
                 with its data folder may be full. Check that computer: {}",
                public(&units::plain(&node.name)),
                Step::Status.there()
            )
        })
        .collect()
}

/// The way out where files cannot be read, and no computer is expected back.
pub fn gone_for_good(nodes: &[NodeDoc], silent: &[SilentDoc], shoots: &[Arc<ShootDoc>]) -> Option<Notice> {
    let is_any_lost = nodes.iter().any(|node| node.state == NodeState::Lost);
    let is_stuck = is_any_lost && silent.is_empty() && shoots.iter().any(|shoot| !shoot.readable_now);
    is_stuck.then(|| {
        notice!(
            "files-lost",
            "Some files cannot be read without a lost computer. To see which, and to get the others back, \
             restore their shoot: {}. If none of that computer's drives survived, import those files again from \
             their cards. Before you delete any from the shoot, try to rescue them from all remaining backup \
             drives: {}. That also reads damaged pieces, and may save most of the files",
            Step::Restore,
            Step::SalvageDrives
        )
    })
}
