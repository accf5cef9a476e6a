//! Finds a folder on the drives of this computer. All of it blocks.

use std::path::{Path, PathBuf};

use safelight_common::wall_millis;
use safelight_drive::volumes::mounts::{drive_of, volumes_on};
use safelight_folders::tree::{Tree, files};
use safelight_folders::whereabouts::{DriveId, Identity, Sameness, Sighting};
use safelight_platform::device::{
    Device, file_system_id, keeps_birth_times, mount_folders, removable, shares,
};
use safelight_platform::fs::file::is_mount;
use safelight_platform::fs::times::nanoseconds;
use safelight_platform::path::{canonical, real};
use safelight_proto::vocabulary::Media;
use safelight_store::db::folders::Place;
use walkdir::WalkDir;

use super::drive::{as_path, stat};
use super::staging::is_marked;

/// May be any drive of this computer.
pub const UNKNOWN_DEVICE: &str = "disk ?";
/// Of a folder in which drives are mounted, so many are tried.
const MAX_DRIVES: usize = 256;
/// The top folder of FAT has no date. Systems then tell 1970, or the first day of 1980.
const NO_DATE_NS: i64 = (10 * 365 + 4) * 86_400 * 1_000_000_000;
/// The number of levels in which a drive is searched for backup folders.
const VOLUME_DEPTH: usize = 3;
/// The limit of a search for files that were renamed.
const MAX_SEARCHED_ENTRIES: usize = 20_000;
const CAMERA_FOLDER: &str = "DCIM";

/// The reason why a folder is not found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Absence {
    /// Its drive is known, and is not mounted.
    Unplugged,
    /// Nothing is mounted in its place, but its drive has no id, so it may be in use under another name.
    Unidentified,
    /// Its drive, or another in that drive's place, is mounted without it.
    Gone,
    /// Others may go on writing to a share that is not mounted here.
    ShareUnavailable,
}

/// Finds and judges the folder that was added as `path`. `probes` are some of its files. If it `was_here` at the last scan, it
/// is known without them.
pub fn find(path: &Path, last: Option<&Place>, probes: &Tree, was_here: bool) -> Option<(PathBuf, Identity)> {
    let judge = |path: &Path| {
        let top = canonical(path).ok().filter(|top| top.is_dir())?;
        let mut seen = probe(&top, probes);
        if let Some(last) = last {
            seen.drive = compare_drive(last, &top);
            seen.birth = compare_birth(last, &top, seen.drive);
            seen.is_beneath = seen.drive != Sameness::Same && lacks_mount(&top, last);
            seen.is_marked |= was_here && top == last.top.as_path() && is_at(last);
            // Without birth times, as on exFAT, only its files tell the folder from a new one. Another studio may have renamed them.
            if seen.identity() == Identity::Stranger && seen.drive == Sameness::Same {
                seen.is_marked = seen.birth == Sameness::Unknown && has_most_at_any_path(&top, probes);
            }
        }
        Some((top, seen.identity()))
    };
    // Safelight may also be watching a card reader, whose cards do take each other's place.
    let holds_cards = probes.keys().any(|path| path.starts_with(CAMERA_FOLDER.as_bytes()));
    let is_card = !holds_cards && last.is_some_and(has_card_at_its_letter);
    let here = judge(path).filter(|(_, identity)| !is_card || *identity == Identity::Replacement);
    let Some(last) = last.filter(|_| !matches!(here, Some((_, Identity::Same)))) else { return here };
    let still = judge(last.top.as_path()).filter(|(top, identity)| {
        *identity == Identity::Same && (was_here || recognize_drive(last, top) == Sameness::Same)
    });
    still.or_else(|| elsewhere(last, probes).map(|top| (top, Identity::Same))).or(here)
}

/// The drive may have another name or letter now, and the folder is at the same path on it.
fn elsewhere(last: &Place, probes: &Tree) -> Option<PathBuf> {
    on_own_drive(last).find(|top| {
        let birth = compare_birth(last, top, Sameness::Same);
        Sighting { drive: Sameness::Same, birth, ..probe(top, probes) }.is_moved()
    })
}

/// Finds the folder by its drive alone, without looking at its files.
pub fn find_by_drive(last: &Place) -> Option<PathBuf> {
    on_own_drive(last).find(|top| compare_birth(last, top, Sameness::Same) != Sameness::Different)
}

/// The directories at the folder's path on each mount of its drive.
fn on_own_drive(last: &Place) -> impl Iterator<Item = PathBuf> {
    let below = last.top.as_path().strip_prefix(last.drive.as_path()).ok();
    drives(last)
        .into_iter()
        .filter_map(move |drive| Some(drive.join(below?).components().collect::<PathBuf>()))
        .filter(|top| top.is_dir() && recognize_drive(last, top) == Sameness::Same)
}

/// The local drives, and whatever is mounted at the usual places or beside the folder's drive.
fn drives(last: &Place) -> Vec<PathBuf> {
    let beside = last.drive.as_path().parent().map(|above| (above.to_owned(), 1));
    let mut places = Vec::from_iter(mount_folders().into_iter().chain(beside));
    let mut drives = Vec::from_iter(removable().into_iter().map(|(point, _)| point));
    // A share that hangs must not hold up the search for a local drive.
    let skipped = if last.is_share { Vec::new() } else { shares() };
    while let Some((place, depth)) = places.pop() {
        if skipped.contains(&place) {
            continue;
        }
        let inside = (depth > 0).then(|| place.read_dir()).into_iter().flatten().flatten().flatten();
        places.extend(inside.take(MAX_DRIVES).map(|entry| (entry.path(), depth - 1)));
        if !drives.contains(&place) && is_mount(&place) {
            drives.push(place);
        }
    }
    drives
}

fn probe(top: &Path, probes: &Tree) -> Sighting {
    let found =
        files(probes).filter_map(|(path, file)| Some(stat(&top.join(as_path(path))).ok()?.resembles(file)));
    let found = Vec::from_iter(found);
    let mut names = top.read_dir().into_iter().flatten().flatten();
    Sighting {
        is_marked: is_marked(top),
        is_empty: names.all(|entry| safelight_common::clutter::is_clutter(&entry.file_name())),
        probes: probes.len(),
        hits: found.len(),
        matches: found.iter().filter(|resembles| **resembles).count(),
        ..Sighting::default()
    }
}

/// Whether most of `probes` are somewhere in `top`, by their lengths and dates.
fn has_most_at_any_path(top: &Path, probes: &Tree) -> bool {
    let walk = WalkDir::new(top).same_file_system(true).into_iter().flatten().take(MAX_SEARCHED_ENTRIES);
    let present =
        walk.filter(|entry| entry.file_type().is_file()).filter_map(|entry| stat(entry.path()).ok());
    let present = Vec::from_iter(present.filter(|stat| !stat.has_log));
    let found = files(probes).filter(|(_, file)| present.iter().any(|stat| stat.resembles(file)));
    2 * found.count() > probes.len()
}

/// Compares the drive that holds `path` with the folder's, by their ids.
fn compare_drive(last: &Place, path: &Path) -> Sameness {
    match &last.drive_id {
        Some(id) if id.is_known() => id.compare(&DriveId::new(file_system_id(path))),
        _ => Sameness::Unknown,
    }
}

/// Like [`compare_drive`], but a record from before ids goes by when its drive was formatted, or else by the disk's serial number.
fn recognize_drive(last: &Place, path: &Path) -> Sameness {
    if last.drive_id.is_some() && !last.is_share {
        return compare_drive(last, path);
    }
    // Earlier versions recorded a share without its server's addresses.
    let is_recorded = |device: &Device| Some(device.identity(None)) == last.device;
    let is_same_disk = |device: Device| {
        device.is_known() && (is_recorded(&device) || is_recorded(&device.with_server_addresses()))
    };
    match Sameness::of_births(last.drive_born_ns, born_ns(drive_of(path))) {
        Sameness::Unknown if Device::of(path).is_ok_and(is_same_disk) => Sameness::Same,
        by_birth => by_birth,
    }
}

pub fn born_ns(top: &Path) -> Option<i64> {
    let born = nanoseconds(top.metadata().ok()?.created().ok()?);
    (born > NO_DATE_NS && keeps_birth_times(top)).then_some(born)
}

fn compare_birth(last: &Place, top: &Path, drive: Sameness) -> Sameness {
    let now = born_ns(top);
    match Sameness::of_births(last.born_ns, now) {
        // A drive has only one top folder, and some drivers give it the time of mounting.
        Sameness::Different if drive == Sameness::Same && last.top == last.drive => Sameness::Unknown,
        // Samba gives a folder that was not made through it the oldest of its other dates.
        Sameness::Different if last.is_share && is_mount(last.drive.as_path()) => Sameness::Unknown,
        // The folder's own file system had no birth times.
        Sameness::Unknown if now.is_some() && drive != Sameness::Same && !last.is_share => {
            Sameness::Different
        }
        birth => birth,
    }
}

/// The present identity of the disks below `top`, as volumes have it in their records.
pub fn device_of(top: &Path) -> String {
    Device::of(top)
        .map_or_else(|_| UNKNOWN_DEVICE.into(), |device| device.with_server_addresses().identity(None))
}

/// Searches the external drive or share of `place` for backup folders.
pub fn volumes_beside(place: &Place, system_drive: &Path) -> Vec<[u8; 16]> {
    let drive = place.drive.as_path();
    if drive == system_drive || drive == Path::new("/") {
        return Vec::new();
    }
    let found = volumes_on(drive, VOLUME_DEPTH).into_iter().filter(|(_, path)| drive_of(path) == drive);
    found.map(|(id, _)| id.0).collect()
}

pub fn describe(top: &Path) -> Place {
    let drive = drive_of(top);
    Place {
        top: top.to_owned().into(),
        drive: drive.to_owned().into(),
        drive_id: Some(DriveId::new(file_system_id(top))),
        is_share: Device::of(top).is_ok_and(|device| device.media == Some(Media::Nas)),
        device: Some(device_of(top)),
        born_ns: born_ns(top),
        drive_born_ns: born_ns(drive),
        seen_ms: wall_millis(),
        volumes: Vec::new(),
    }
}

/// Whether the folder is still where it was found.
pub fn is_at(place: &Place) -> bool {
    let top = place.top.as_path();
    if !is_mount(place.drive.as_path()) || !top.is_dir() {
        return false;
    }
    let drive = compare_drive(place, top);
    drive != Sameness::Different && compare_birth(place, top, drive) != Sameness::Different
}

/// Whether nothing is mounted where the folder's drive would have to be for `path` to lead to it.
pub fn lacks_mount(path: &Path, place: &Place) -> bool {
    let depth = place.top.as_path().ancestors().position(|above| above == place.drive.as_path());
    depth.is_some_and(|depth| real(path).ancestors().nth(depth).is_some_and(|point| !is_mount(point)))
}

/// Windows gives the letter of an unplugged drive to the next memory card, which does not replace that drive.
fn has_card_at_its_letter(place: &Place) -> bool {
    let point = place.drive.as_path();
    cfg!(windows)
        && point.parent().is_none()
        && !place.top.as_path().starts_with(point.join(CAMERA_FOLDER))
        && point.join(CAMERA_FOLDER).is_dir()
        && compare_drive(place, point) == Sameness::Different
}

/// Whether the folder's own drive is mounted, under any name.
pub fn is_drive_mounted(place: &Place) -> bool {
    drives(place).iter().any(|drive| recognize_drive(place, drive) == Sameness::Same)
}

/// Explains why the folder that was added as `path` was not found.
pub fn absence(path: &Path, place: &Place) -> Absence {
    if place.is_share {
        return Absence::ShareUnavailable;
    }
    let point = place.drive.as_path();
    // People know a followed folder by its new path, so a copy at that path on another drive would look protected to them.
    // Windows reuses drive letters for any drive, so a match there (a mount point without a parent) means nothing.
    let has_lookalike = point.parent().is_some() && place.top.as_path().is_dir();
    let is_replaced = is_mount(point)
        && !has_card_at_its_letter(place)
        && (place.top.as_path() == real(path)
            || has_lookalike
            || compare_drive(place, point) != Sameness::Different);
    if is_replaced || is_drive_mounted(place) {
        return Absence::Gone;
    }
    let is_known = match &place.drive_id {
        Some(id) => id.is_known(),
        None => {
            place.drive_born_ns.is_some() || place.device.as_ref().is_some_and(|disk| !disk.contains('?'))
        }
    };
    if is_known { Absence::Unplugged } else { Absence::Unidentified }
}

/// Compares the drives of two records.
pub fn compare_places(one: &Place, other: &Place) -> Sameness {
    match one.drive_id.as_ref().zip(other.drive_id.as_ref()).map(|(one, other)| one.compare(other)) {
        None | Some(Sameness::Unknown) => Sameness::of_births(one.drive_born_ns, other.drive_born_ns),
        Some(by_id) => by_id,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_on_a_share_may_a_folder_change_its_date_of_birth() {
        let folder = tempfile::tempdir().unwrap();
        let top = canonical(folder.path()).unwrap();
        for is_share in [false, true] {
            let last = Place { is_share, born_ns: Some(NO_DATE_NS + 1), ..describe(&top) };
            let (_, identity) = find(&top, Some(&last), &Tree::new(), true).unwrap();
            assert_eq!((identity == Identity::Same, is_at(&last)), (is_share, is_share));
        }
    }

    #[test]
    fn a_record_from_before_drive_ids_still_finds_its_folder() {
        let folder = tempfile::tempdir().unwrap();
        let top = canonical(folder.path()).unwrap();
        let mut stored = serde_json::to_value(describe(&top)).unwrap();
        stored.as_object_mut().unwrap().remove("drive_id").unwrap();
        let last: Place = serde_json::from_value(stored).unwrap();
        assert_eq!(find(&top, Some(&last), &Tree::new(), false), Some((top, Identity::Same)));
    }

    #[test]
    fn only_a_known_drive_is_unplugged() {
        let folder = tempfile::tempdir().unwrap();
        let here = describe(&canonical(folder.path()).unwrap());
        let top = here.top.as_path().join("T7");
        let absence_of = |id: Option<&str>| {
            let drive_id = Some(DriveId::new(id.map(Into::into)));
            absence(
                &top,
                &Place { top: top.clone().into(), drive: top.clone().into(), drive_id, ..here.clone() },
            )
        };
        assert_eq!(absence_of(Some("1234abcd")), Absence::Unplugged);
        assert_eq!(absence_of(None), Absence::Unidentified);
        assert_eq!(absence(here.top.as_path(), &here), Absence::Gone);
    }
}
