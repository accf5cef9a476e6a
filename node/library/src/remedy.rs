//! The core's remedies as advice for people.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::Path;
use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::units::about;
use safelight_common::{Notice, Step, notice};
use safelight_core::node::{Node, VisibleDrives};
use safelight_core::place::{Addition, Journey, Remedy, RollView, UnexplainedLaptop, list};
use safelight_engine::Engine;
use safelight_engine::workers::drives::arrived_carriers;
use safelight_proto::record::VolumeFault;
use safelight_proto::vocabulary::{Media, Rule, Site};

/// The code of the remedies that ask for another drive or place.
pub const ADD_STORAGE: &str = "add-storage";
pub const BUILT_IN_DRIVE: &str = "Built-in drive";
const GB: u64 = 1_000_000_000;

/// The cheapest way to make `rolls` meet `rule`, with this computer's drives by the names that their owner knows.
pub fn cheapest(
    node: &Node,
    engine: &Engine,
    sight: &VisibleDrives,
    rule: &Rule,
    rolls: impl IntoIterator<Item = RollView>,
) -> Option<Notice> {
    let headroom = engine.headroom.lock().clone();
    let mut remedy = node.remedy_for(sight, rule, rolls, &headroom)?;
    let own = engine.volumes.all();
    match &mut remedy {
        Remedy::Reconnect { drives, .. } => {
            for (id, (folder, _)) in own {
                drives.entry(id).and_modify(|name| *name = drive_name(&folder));
            }
        }
        Remedy::Raise { volume, limit, .. } if own.contains_key(volume) => {
            let (folder, limit) = (&own[volume].0, gigabytes(*limit));
            let step =
                Step::SetLimit { drive: format!("{},capacity={}", folder.display(), limit.replace(' ', "")) };
            return Some(notice!(
                "raise the limit of {} to {}: {}",
                public(&drive_name(folder)),
                public(&limit),
                step
            ));
        }
        Remedy::Free { .. } | Remedy::Add(_) => {
            if let Some((id, (folder, _))) =
                arrived_carriers(node).iter().find_map(|id| own.get_key_value(id))
                && matches!(&remedy, Remedy::Add(additions) if additions.iter().all(|one| one.site.is_some()))
                && engine.has_reading_key()
            {
                return Some(notice!(
                    "keep {} as a backup drive: {}",
                    public(&drive_name(folder)),
                    Step::KeepVolume { id: id.short() }
                ));
            }
            // A bucket that refuses its keys offers no room, and mending that costs nothing.
            let refusing = node.manifest().each_volume().find_map(|(host, info)| {
                let is_meant = info.free == 0 && node.counts(&host) && !node.is_leaving(&info.volume);
                Some((node.name_of(&host), info.bucket.as_ref()?.problem.as_ref().filter(|_| is_meant)?))
            });
            if let Some((name, problem)) = refusing {
                return Some(
                    notice!("first fix the problem with the bucket {}: {}", public(&name), public(problem))
                        .offering(Step::Buckets),
                );
            }
            if let Remedy::Add(additions) = &remedy
                && additions.iter().all(|one| one.site.as_ref() == Some(&engine.site))
            {
                return Some(add_storage(additions).offering(Step::AddVolume));
            }
        }
        _ => {}
    }
    Some(advise(&remedy))
}

/// The label of the drive that has `folder`, where the path shows it. Reads no disk, because the drive may be unplugged or hang.
pub fn drive_label(folder: &Path) -> Option<String> {
    let home = std::env::home_dir();
    // Pages put the backup into a folder of this name at the top of a drive, or in the user's home.
    let top = folder.parent().filter(|_| folder.ends_with("Safelight"));
    if top.is_some() && top == home.as_deref() {
        return Some(BUILT_IN_DRIVE.into());
    }
    let login = std::env::var_os("USER");
    let users = [home.as_deref().and_then(Path::file_name), login.as_deref()];
    top.and_then(Path::file_name).or(mount_name(folder, &users)).map(|name| name.display().to_string())
}

/// The name under which a desktop has mounted the drive of `folder`. Some Linux desktops put the user's name before it.
fn mount_name<'a>(folder: &'a Path, users: &[Option<&OsStr>]) -> Option<&'a OsStr> {
    if let Ok(rest) = folder.strip_prefix("/Volumes") {
        return rest.iter().next();
    }
    if let Ok(rest) = folder.strip_prefix("/run/media") {
        return rest.iter().nth(1).or(rest.iter().next());
    }
    let mut names = folder.strip_prefix("/media").ok()?.iter();
    let first = names.next()?;
    let is_user = first == "root" || users.contains(&Some(first));
    if is_user { names.next() } else { Some(first) }
}

fn drive_name(folder: &Path) -> String {
    drive_label(folder).unwrap_or_else(|| format!("the drive {}", folder.display()))
}

/// Words a remedy, with the steps that carry it out.
pub fn advise(remedy: &Remedy) -> Notice {
    match remedy {
        Remedy::Reconnect { drives, remote } => {
            let plug = (!drives.is_empty())
                .then(|| format!("plug in {}", list(drives.values().map(String::as_str))));
            let reach = (!remote.is_empty())
                .then(|| format!("go online, so that {} can be reached", named(remote, "")));
            notice!(
                "to finish the backup, {}",
                public(&Vec::from_iter(plug.into_iter().chain(reach)).join(", and "))
            )
        }
        Remedy::Wait { millis } => notice!(
            "leave your computers on. The trash will free enough room in {}",
            public(&about(Duration::from_millis(*millis)))
        ),
        Remedy::Raise { name, limit, .. } => notice!(
            "raise the limit of the bucket {} to {}: {}",
            public(name),
            public(&gigabytes(*limit)),
            Step::GrowBucket { bucket: name.clone() }
        ),
        Remedy::Free { name, bytes, .. } => notice!(
            "free {} on {}, or raise its limit by that much",
            public(&gigabytes(*bytes)),
            public(&name)
        )
        .offering(Step::Volumes),
        Remedy::Add(additions) => {
            let needs_site = additions.iter().any(|addition| addition.site.is_none());
            let step = if needs_site { Step::Invite } else { Step::Nodes };
            add_storage(additions).offering(step)
        }
        Remedy::BringBack => notice!(
            "turn on your computers and plug in all drives, because the missing photos may be on them. If that does \
             not help, you may be able to rescue them from damaged data: {}",
            Step::Salvage
        )
        .offering(Step::Nodes),
        Remedy::TurnOn(names) => {
            let whom = named(names, "any drive of this library that you can find");
            notice!("Turn on or plug in: {}.", public(&whom)).offering(Step::Nodes)
        }
        Remedy::Await(names) if names.is_empty() => notice!(
            "No drive is missing, but a studio needs free space to rebuild the backup. If its drives are nearly full, \
             make room, raise their limit, or add a drive: {}",
            Step::Volumes
        ),
        Remedy::Await(names) => notice!(
            "Turn on or plug in: {}. If a computer is gone for good: {}. If a drive is gone for good: {}",
            public(&named(names, "")),
            Step::Lost,
            Step::LostVolume { id: "ID".into() }
        ),
        Remedy::Accept { vault } => notice!(
            "Photos imported on {} are waiting for your approval. Review them on a studio: {}",
            public(&vault),
            Step::Inbox
        ),
        Remedy::StartStudio => notice!(
            "You have enough drives, but only a studio can rebuild the backup, and no studio with a working drive is \
             online. Turn one on, or add a drive to it: {}",
            Step::AddVolume.there()
        ),
        Remedy::Fix { drive, fault } => explain_fault(drive, *fault),
        Remedy::Carry(journeys) => {
            journeys.iter().map(journey).reduce(|all, next| notice!("{}; {}", all, next)).unwrap_or_default()
        }
        Remedy::Explain(laptops) => {
            let answers = laptops.iter().map(|laptop| laptop_answers(laptop, &laptop.name));
            let answers = answers.reduce(|all, next| notice!("{}; {}", all, next)).unwrap_or_default();
            notice!("{}. Otherwise add a drive at another place", answers)
        }
    }
}

/// The answers that make a laptop count as off-site. `argument` names the laptop in a command.
pub fn laptop_answers(laptop: &UnexplainedLaptop, argument: &str) -> Notice {
    let sites = Vec::from_iter(laptop.sites.iter().map(Site::name)).join(" or ");
    let stays = Step::Moved { node: argument.to_owned() };
    let never =
        notice!("if you never take {} to {}, confirm that: {}", public(&laptop.name), public(&sites), stays);
    if laptop.studios.is_empty() {
        return never;
    }
    let studios = list(laptop.studios.iter().map(Site::name));
    let travels = Step::Travels { node: argument.to_owned() };
    notice!("{}; if you only take it to {}: {}", never, public(&studios), travels)
}

/// Says why a drive cannot be used in full, and how to fix that.
pub fn explain_fault(drive: &str, fault: VolumeFault) -> Notice {
    const GRANT: &str = "On that computer, give the user that runs Safelight read and write access to the drive's \
                         Safelight folder and everything in it.";
    let drive = public(&drive);
    let text = match fault {
        VolumeFault::AccessDenied => {
            notice!(
                "drive-denied",
                "Safelight does not have permission to open {}. {}",
                drive,
                public(&GRANT)
            )
        }
        VolumeFault::WriteDenied => {
            notice!(
                "drive-denied",
                "Safelight does not have permission to write to {}. {}",
                drive,
                public(&GRANT)
            )
        }
        VolumeFault::ReadDenied => notice!(
            "pieces-unreadable",
            "Safelight does not have permission to read some of the backup on {}. {}",
            drive,
            public(&GRANT)
        ),
        VolumeFault::ReadFailed => notice!(
            "pieces-unreadable",
            "Some of the backup on {} cannot be read. Check that drive, and close other programs that use it.",
            drive
        ),
    };
    text.offering(Step::Volumes)
}

/// Asks for drives at known places first, then for new places.
fn add_storage(additions: &[Addition]) -> Notice {
    let (local, off_site): (Vec<_>, Vec<_>) = additions.iter().partition(|addition| addition.site.is_some());
    let mut wanted = Vec::from_iter(local.into_iter().map(describe_drive));
    if let Some(largest) = off_site.iter().max_by_key(|addition| addition.bytes) {
        let copies = match off_site.len() {
            1 => "an off-site copy".to_owned(),
            count => format!("{count} off-site copies"),
        };
        let choices = if largest.not.contains(&Media::Cloud) {
            "a friend's computer, or a drive in another building"
        } else {
            "cloud storage, or a friend's computer"
        };
        wanted.push(format!("{copies}{}: {choices}", free_space(largest)));
    }
    notice!("add {}", public(&wanted.join(", and "))).coded(ADD_STORAGE)
}

fn describe_drive(addition: &Addition) -> String {
    let site = addition.site.as_ref().map_or("", Site::name);
    let drive = format!("a backup drive{} at {site}", free_space(addition));
    if addition.not.is_empty() {
        return drive;
    }
    let types = Vec::from_iter(addition.not.iter().map(|media| media_name(*media)));
    format!("{drive} (not another {})", types.join(" or "))
}

/// Any drive has a gigabyte, so less is not worth mentioning.
fn free_space(addition: &Addition) -> String {
    if addition.bytes < GB { String::new() } else { format!(" with {} free", gigabytes(addition.bytes)) }
}

fn media_name(media: Media) -> &'static str {
    match media {
        Media::Ssd => "SSD",
        Media::Hdd => "hard disk",
        Media::Usb => "USB drive",
        Media::Nas => "NAS",
        Media::Cloud => "cloud disk",
        other => other.word(),
    }
}

fn journey(journey: &Journey) -> Notice {
    match journey {
        Journey::Computer { name, to } => {
            notice!(
                "take {} to {}, then confirm that it has arrived: {}",
                public(&name),
                public(&to),
                Step::Moved { node: name.clone() }
            )
        }
        Journey::Drive { name, to } => {
            notice!("unplug {} and take it to {}", public(&name), public(&to)).offering(Step::Volumes)
        }
    }
}

fn named(names: &BTreeSet<String>, if_none: &str) -> String {
    if names.is_empty() { if_none.to_owned() } else { list(names.iter().map(String::as_str)) }
}

/// Decimal gigabytes, rounded up: "180 GB", "0.4 GB".
fn gigabytes(bytes: u64) -> String {
    if bytes >= 10 * GB {
        return format!("{} GB", bytes.div_ceil(GB));
    }
    let tenths = bytes.div_ceil(GB / 10);
    format!("{}.{} GB", tenths / 10, tenths % 10)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_step_follows_from_the_remedy_whatever_a_site_is_called() {
        let at =
            |site: Option<&str>, not| Addition { site: site.and_then(Site::new), not, bytes: 4_210_000_000 };
        let known = advise(&Remedy::Add(vec![at(Some("another place"), vec![])]));
        assert!(known.steps().eq([&Step::Nodes]));
        assert_eq!(known.as_str(), "add a backup drive with 4.3 GB free at another place");
        let two = advise(&Remedy::Add(vec![at(Some("studio"), vec![]), at(None, vec![Media::Ssd])]));
        let text = "add a backup drive with 4.3 GB free at studio, and an off-site copy with 4.3 GB free: cloud storage, \
                    or a friend's computer";
        assert_eq!(two.as_str(), text);
        assert!(two.steps().eq([&Step::Invite]));
    }

    #[test]
    fn a_stuck_shoot_is_told_to_give_up_a_drive_only_if_one_is_missing() {
        let missing = advise(&Remedy::Await(["usb".to_owned()].into()));
        assert!(missing.as_str().starts_with("Turn on or plug in: usb."));
        assert!(missing.steps().eq([&Step::Lost, &Step::LostVolume { id: "ID".into() }]));
        assert!(advise(&Remedy::Await(BTreeSet::new())).steps().eq([&Step::Volumes]));
    }

    #[test]
    fn a_drive_is_called_by_the_label_in_its_path() {
        for path in [
            "/media/anna/My Passport/Safelight",
            "/Volumes/My Passport/Backups/photos",
            "/run/media/ben/My Passport/photos",
            "/media/root/My Passport/photos",
            "/media/My Passport/photos",
        ] {
            assert_eq!(drive_label(Path::new(path)).as_deref(), Some("My Passport"));
        }
        assert_eq!(drive_label(Path::new("/srv/backup")), None);
    }

    #[test]
    fn journeys_are_one_sentence() {
        let to = Site::new("bank").unwrap();
        let journeys = [
            Journey::Drive { name: "usb".into(), to: to.clone() },
            Journey::Computer { name: "my nas".into(), to },
        ];
        let advice = advise(&Remedy::Carry(journeys.into()));
        assert_eq!(
            advice.as_str(),
            "take my nas to bank, then confirm that it has arrived: safelight moved 'my nas'; unplug usb and take it to bank"
        );
        assert_eq!(
            Vec::from_iter(advice.steps().cloned()),
            [Step::Moved { node: "my nas".into() }, Step::Volumes]
        );
    }
}
