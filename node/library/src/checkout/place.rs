//! Finds a folder on the drives of this computer. All of it blocks.

use std::path::{Path, PathBuf};

use safelight_common::wall_millis;
use safelight_drive::volumes::mounts::drive_of;
use safelight_folders::tree::{Tree, files};
use safelight_folders::whereabouts::{Identity, Sighting};
use safelight_platform::device::{Device, mount_folders};
use safelight_platform::fs::file::is_mount;
use safelight_platform::fs::times::nanoseconds;
use safelight_platform::path::canonical;
use safelight_proto::vocabulary::Media;
use safelight_store::db::folders::Place;

use super::drive::{as_path, stat};
use super::staging::is_marked;

/// May be any drive of this computer.
pub const UNKNOWN_DEVICE: &str = "disk ?";
/// Of a folder in which drives are mounted, so many are tried.
const MAX_DRIVES: usize = 256;
/// The top folder of FAT has no date. Systems then tell 1970, or the first day of 1980.
const NO_DATE_NS: i64 = (10 * 365 + 4) * 86_400 * 1_000_000_000;

/// Where the folder that was added as `path` is now, and what that is. `probes` are some of its files. If it `was_here` at the
/// last scan, it is known without them.
pub fn find(path: &Path, last: Option<&Place>, probes: &Tree, was_here: bool) -> Option<(PathBuf, Identity)> {
    let judge = |path: &Path| {
        let top = canonical(path).ok().filter(|top| top.is_dir())?;
        let mut seen = sight(&top, probes, false);
        let Some(last) = last else { return Some((top, Sighting { born_ns: None, ..seen }.identity(None))) };
        let (before, now) = births(last, seen.born_ns);
        seen.born_ns = now;
        if before.is_none() && top == last.top.as_path() {
            let is_mounted = is_mount(last.drive.as_path());
            seen.is_marked |= is_mounted && was_here;
            seen.probes += usize::from(!is_mounted);
        }
        Some((top, seen.identity(before)))
    };
    let here = judge(path);
    let Some(last) = last.filter(|_| !matches!(here, Some((_, Identity::Same)))) else { return here };
    let still = judge(last.top.as_path())
        .filter(|(_, identity)| *identity == Identity::Same && (was_here || last.born_ns.is_some()));
    still.or_else(|| elsewhere(last, probes).map(|top| (top, Identity::Same))).or(here)
}

/// The drive may have another name or letter now, and the folder is at the same path on it.
fn elsewhere(last: &Place, probes: &Tree) -> Option<PathBuf> {
    candidates(last).find(|top| sight(top, probes, true).is_moved(last.born_ns))
}

/// The same by its date of birth alone.
pub fn born_alike(last: &Place) -> Option<PathBuf> {
    candidates(last).find(|top| last.born_ns.is_some() && born_ns(top) == last.born_ns)
}

fn candidates(last: &Place) -> impl Iterator<Item = PathBuf> {
    let below = last.top.as_path().strip_prefix(last.drive.as_path()).ok();
    drives(last)
        .into_iter()
        .filter_map(move |drive| Some(drive.join(below?).components().collect::<PathBuf>()))
        .filter(|top| top.is_dir())
}

/// The drives at the usual places, and beside where the folder's was.
fn drives(last: &Place) -> Vec<PathBuf> {
    let beside = last.drive.as_path().parent().map(|above| (above.to_owned(), 1));
    let (mut places, mut drives) = (Vec::from_iter(mount_folders().into_iter().chain(beside)), Vec::new());
    while let Some((place, depth)) = places.pop() {
        let inside = (depth > 0).then(|| place.read_dir()).into_iter().flatten().flatten().flatten();
        places.extend(inside.take(MAX_DRIVES).map(|entry| (entry.path(), depth - 1)));
        drives.extend(is_mount(&place).then_some(place));
    }
    drives
}

/// A probe counts by its name alone, since it may have been edited, unless the look `is_strict`.
fn sight(top: &Path, probes: &Tree, is_strict: bool) -> Sighting {
    let hits = files(probes).filter(|(path, file)| {
        stat(&top.join(as_path(path))).is_ok_and(|stat| !is_strict || stat.resembles(file))
    });
    let mut names = top.read_dir().into_iter().flatten().flatten();
    let is_empty = names.all(|entry| safelight_common::clutter::is_clutter(&entry.file_name()));
    Sighting {
        born_ns: born_ns(top),
        is_marked: is_marked(top),
        is_empty,
        probes: probes.len(),
        hits: hits.count(),
    }
}

fn born_ns(top: &Path) -> Option<i64> {
    Some(nanoseconds(top.metadata().ok()?.created().ok()?)).filter(|born| *born > NO_DATE_NS)
}

/// The folder's date of birth as it was `last` seen and as it is `now`. On a share that has changed it, neither tells anything:
/// Samba gives a folder that was not made through it the oldest of its other dates.
fn births(last: &Place, now: Option<i64>) -> (Option<i64>, Option<i64>) {
    let is_made_up = last.is_share && now != last.born_ns && is_mount(last.drive.as_path());
    if is_made_up { (None, None) } else { (last.born_ns, now) }
}

pub fn describe(top: &Path) -> Place {
    let drive = drive_of(top);
    let device = Device::of(top).ok();
    Place {
        top: top.to_owned().into(),
        drive: drive.to_owned().into(),
        is_share: device.as_ref().is_some_and(|device| device.media == Some(Media::Nas)),
        device: Some(device.map_or_else(|| UNKNOWN_DEVICE.into(), |device| device.identity(None))),
        born_ns: born_ns(top),
        drive_born_ns: born_ns(drive),
        seen_ms: wall_millis(),
    }
}

/// Whether the folder is still where it was found.
pub fn is_at(place: &Place) -> bool {
    let (before, now) = births(place, born_ns(place.top.as_path()));
    is_mount(place.drive.as_path()) && place.top.as_path().is_dir() && now == before
}

/// Whether the folder's own drive was taken away, so that nobody writes to it here.
pub fn is_unplugged(place: &Place) -> bool {
    let is_renamed = || {
        place.drive_born_ns.is_some()
            && drives(place).iter().any(|drive| born_ns(drive) == place.drive_born_ns)
    };
    !place.is_share && !is_mount(place.drive.as_path()) && !is_renamed()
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
}
