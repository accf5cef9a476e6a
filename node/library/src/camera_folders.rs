//! The folders and files that cameras make on a card.

use std::path::{Path, PathBuf};

use safelight_common::clutter::is_clutter;
use safelight_core::files::clips::is_sequence_frame;
use safelight_core::files::clutter::is_system_folder;
use safelight_drive::folder::marker::Marker;
use safelight_folders::tree::last_name;
use safelight_platform::device::{label, removable};
use safelight_platform::fs::access::is_closed_for_privacy;
use safelight_platform::path::portable;

/// Where cameras keep photos: every stills camera.
const PHOTOS: &str = "DCIM";
/// Where video cameras keep films: AVCHD, XAVC and XDCAM of Sony, XF of Canon, P2 of Panasonic.
const FILMS: [&str; 7] =
    ["PRIVATE/AVCHD", "PRIVATE/M4ROOT", "M4ROOT", "XDROOT", "BPAV", "CONTENTS/CLIPS001", "CONTENTS/VIDEO"];

/// More signs of a card, too weak by themselves to take it in unasked: other folders of video cameras and sound recorders, the endings of what RED and Blackmagic
/// write at its top, and how the labels begin that cameras give when they format.
const OTHER_FOLDERS: [&str; 8] =
    ["AVCHD", "MP_ROOT", "CRM", "XFVC", "PRIVATE/XDROOT", "PRIVATE/SONY", "PRIVATE/PANA_GRP", "FOLDER01"];
const CLIP_ENDINGS: [&str; 2] = [".RDM", ".BRAW"];
const LABELS: [&str; 4] = ["EOS_DIGITAL", "CANON_DC", "NIKON ", "LUMIX"];
/// The folders at the top of Canon's cinema cards, each with the beginning of the names in it.
const CINEMA_FOLDERS: [(&str, &str); 2] = [("CRM", "REEL_"), ("XFVC", "REEL_")];
/// Other folders that cinema cameras make.
const BESIDE_CLIPS: [&str; 5] = ["PROXY", "STILLS", "MISC", "PRIVATE", "CANONMSC"];
/// So many names in a folder are searched for a frame of a clip.
const MAX_FRAME_SAMPLES: usize = 16;
/// So many names at the top of a drive are searched for these signs.
const MAX_TOP_NAMES: usize = 1000;

/// Name suffixes of the index files that cameras write for their own use, and recreate after formatting.
const INDEXES: [&str; 12] = [
    ".CTG",
    ".DSC",
    ".IND",
    ".BNP",
    ".INP",
    ".INT",
    ".BDM",
    "MEDIAPRO.XML",
    "PRV00001.BIN",
    "STATUS.BIN",
    "DATABASE.BIN",
    "NC_FLLST.DAT",
];

/// A drive that may not be looked into counts as a card, so that taking it in says what to do.
pub fn of_cameras(folder: &Path) -> Vec<PathBuf> {
    let may_be_there = |path: &PathBuf| {
        path.metadata().map_or_else(|error| is_closed_for_privacy(&error), |meta| meta.is_dir())
    };
    FILMS.iter().chain([&PHOTOS]).map(|name| folder.join(name)).filter(may_be_there).collect()
}

/// The clips at the top of a cinema camera's card. Empty if the drive has any other folder there, as an editor's drive does. Blocks.
pub fn of_cinema_cameras(drive: &Path) -> Vec<PathBuf> {
    let mut clips = Vec::new();
    for entry in drive.read_dir().into_iter().flatten().take(MAX_TOP_NAMES).flatten() {
        let path = entry.path();
        let name = label(&path).to_uppercase();
        let is_clip = CLIP_ENDINGS.iter().any(|ending| name.ends_with(ending))
            || CINEMA_FOLDERS.iter().any(|(top, inside)| name == *top && has_entry(&path, inside))
            || is_sequence(&path);
        let is_neutral =
            name.starts_with('.') || BESIDE_CLIPS.contains(&&*name) || is_clutter(&entry.file_name());
        if is_clip {
            clips.push(path);
        } else if path.is_dir() && !is_neutral && !is_system_folder(&entry.file_name()) {
            return Vec::new();
        }
    }
    clips
}

/// Whether `folder` has an entry whose name begins with `start`.
fn has_entry(folder: &Path, start: &str) -> bool {
    let mut entries = folder.read_dir().into_iter().flatten().take(MAX_TOP_NAMES).flatten();
    entries.any(|entry| entry.file_name().as_encoded_bytes().starts_with(start.as_bytes()))
}

/// Whether `folder` holds the frames of a CinemaDNG clip.
fn is_sequence(folder: &Path) -> bool {
    let mut entries = folder.read_dir().into_iter().flatten().take(MAX_FRAME_SAMPLES).flatten();
    entries.any(|entry| is_sequence_frame(&portable(&entry.path())))
}

/// Whether the drive mounted at `folder` shows any sign of being a camera's card. Blocks.
pub fn may_be_card(folder: &Path) -> bool {
    let name = label(folder).to_uppercase();
    LABELS.iter().any(|label| name.starts_with(label)) || !made_by_cameras(folder).is_empty()
}

/// The folders and clips at the top of `drive` that a camera may have made. Blocks.
pub fn made_by_cameras(drive: &Path) -> Vec<PathBuf> {
    let top = drive.read_dir().into_iter().flatten().take(MAX_TOP_NAMES).flatten().map(|entry| entry.path());
    let signs = top.filter(|path| is_sign(&label(path).to_uppercase()));
    let others = OTHER_FOLDERS.iter().map(|name| drive.join(name)).filter(|folder| folder.is_dir());
    let sequences = of_cinema_cameras(drive).into_iter().filter(|clip| is_sequence(clip));
    of_cameras(drive).into_iter().chain(others).chain(signs).chain(sequences).collect()
}

fn is_sign(name: &str) -> bool {
    name == PHOTOS || CLIP_ENDINGS.iter().any(|ending| name.ends_with(ending))
}

/// Whether a backup lies at the top of the drive or in a folder there. A backup drive may also hold the copy of a card. Blocks.
pub fn has_volume(drive: &Path) -> bool {
    let inside =
        drive.read_dir().into_iter().flatten().take(MAX_TOP_NAMES).flatten().map(|entry| entry.path());
    inside.chain([drive.to_owned()]).any(|folder| matches!(Marker::read(&folder), Ok(Some(_))))
}

/// Whether a file on a card is known to hold none of the owner's work. An unknown format may be a film or a recording.
pub fn is_housekeeping(name: &[u8]) -> bool {
    let upper = name.to_ascii_uppercase();
    let is_mac_note = last_name(name).starts_with(b"._");
    is_mac_note || INDEXES.iter().any(|ending| upper.ends_with(ending.as_bytes()))
}

/// For each of `paths`, the folders that make up the card that it is a part of. Empty for a whole card, and for any other folder.
/// Blocks.
pub fn around(paths: &[PathBuf]) -> Vec<Vec<PathBuf>> {
    let mut cards = external_drives(paths);
    cards.retain(|drive| may_be_card(drive) && !has_volume(drive));
    let of_path = |path: &PathBuf| match cards.iter().find(|card| path.starts_with(card)) {
        Some(card) if card == path => Vec::new(),
        Some(card) => vec![card.clone()],
        None => in_camera_folders(path),
    };
    paths.iter().map(of_path).collect()
}

/// The external drives that `paths` are on. Blocks.
pub fn external_drives(paths: &[PathBuf]) -> Vec<PathBuf> {
    // On Windows the system drive is among the removable ones.
    let own = std::env::home_dir().unwrap_or_default();
    let drives = removable().into_iter().map(|(drive, _)| drive);
    drives
        .filter(|drive| !own.starts_with(drive) && paths.iter().any(|path| path.starts_with(drive)))
        .collect()
}

/// For a card that is not a drive, such as a copy or a phone, only the camera folders count: unrelated folders may be beside them.
fn in_camera_folders(path: &Path) -> Vec<PathBuf> {
    let all_of = |top: &Path| {
        let mut all = of_cameras(top);
        if !all.is_empty() {
            all.extend(OTHER_FOLDERS.iter().map(|name| top.join(name)).filter(|folder| folder.is_dir()));
        }
        all
    };
    let has_path =
        |all: &Vec<PathBuf>| all.iter().any(|made| path.starts_with(made) || made.starts_with(path));
    // The outermost is the card: `PRIVATE` has a camera folder, too.
    path.ancestors().skip(1).map(all_of).filter(has_path).last().unwrap_or_default()
}
