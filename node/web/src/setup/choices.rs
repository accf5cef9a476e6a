//! Folders on mounted drives that could keep photos.

use std::path::{Path, PathBuf};

use safelight_library::cards::may_be_card;
use safelight_platform::device::{Device, Space, mounted};
use safelight_platform::fs::dir::check_writable;
use safelight_proto::vocabulary::Media;

/// Less free room is not worth the question, in bytes.
const LEAST_FREE: u64 = 1_000_000_000;

/// A folder that could keep photos.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DriveChoice {
    /// On a drive of its own, as far as that is known.
    pub folder: PathBuf,
    /// The room on that drive.
    pub space: Space,
    /// The kind of drive, where it is known.
    pub media: Option<Media>,
}

/// A folder on each mounted drive that this user may write to, the one with the most room first. On the drive of the `own`
/// folder it is below that one. Camera cards are left out: they get formatted.
pub fn drives(own: &Path) -> Vec<DriveChoice> {
    let mounts = mounted();
    // The drive with the user's own folder is the mount that leads the furthest to it.
    let at_home =
        mounts.iter().filter(|mount| own.starts_with(mount)).max_by_key(|mount| mount.components().count());
    let parents = mounts.iter().map(|mount| if Some(mount) == at_home { own } else { mount });
    let mut choices: Vec<_> =
        parents.filter(|parent| *parent == own || !may_be_card(parent)).filter_map(choice).collect();
    choices.sort_by_key(|choice| std::cmp::Reverse(choice.space.free));
    choices
}

fn choice(parent: &Path) -> Option<DriveChoice> {
    let folder = parent.join("Safelight");
    // A drive is typed with its options after a comma.
    let is_fit =
        folder.to_str().is_some_and(|path| !path.contains(',') && !path.chars().any(char::is_control));
    let is_ours = check_writable(if folder.exists() { &folder } else { parent }).is_ok();
    let space = Space::of(parent).ok().filter(|space| space.free >= LEAST_FREE)?;
    let device = Device::of(parent).ok().filter(|device| !device.volatile)?;
    (is_fit && is_ours).then_some(DriveChoice { folder, space, media: device.media })
}
