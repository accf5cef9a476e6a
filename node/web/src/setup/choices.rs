//! Folders on mounted drives that could keep photos.

use std::path::{Path, PathBuf};

use futures::future::join_all;
use safelight_library::cards::may_be_card;
use safelight_library::remedy::BUILT_IN_DRIVE;
use safelight_platform::device::{Device, Space, mounted};
use safelight_platform::fs::dir::check_writable;
use safelight_proto::vocabulary::Media;

use crate::picker::mounts::{mount_of, mounts, name_of};
use crate::picker::probe::probe;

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

impl DriveChoice {
    pub fn is_built_in(&self) -> bool {
        std::env::home_dir().is_some_and(|own| Some(own.as_path()) == self.folder.parent())
    }

    /// What people call its drive.
    pub fn name(&self) -> String {
        if self.is_built_in() {
            BUILT_IN_DRIVE.into()
        } else {
            name_of(self.folder.parent().unwrap_or(&self.folder))
        }
    }
}

/// A folder on each mounted drive that this user may write to, the one with the most room first. On the drive of the `own`
/// folder it is below that one. Camera cards are left out: they get formatted.
pub fn drives(own: &Path) -> Vec<DriveChoice> {
    by_room(parents(&mounted(), own, &[]).iter().filter_map(|parent| choice(parent, own)))
}

/// The same for pages, without drives that hang or that have one of the folders `in_use`.
pub(crate) async fn offered(in_use: &[PathBuf]) -> Vec<DriveChoice> {
    let own = std::env::home_dir().unwrap_or_default();
    let parents = parents(&mounts().await, &own, in_use);
    let looks = parents.iter().map(|parent| {
        let own = own.clone();
        probe(parent, move |parent| choice(parent, &own))
    });
    by_room(join_all(looks).await.into_iter().flatten().flatten())
}

/// Where Safelight's folder would be made on each drive.
fn parents(mounts: &[PathBuf], own: &Path, in_use: &[PathBuf]) -> Vec<PathBuf> {
    let has = |mount: &PathBuf, path: &Path| mount_of(mounts, path) == Some(mount);
    let unused = mounts.iter().filter(|mount| !in_use.iter().any(|folder| has(mount, folder)));
    unused.map(|mount| if has(mount, own) { own.to_owned() } else { mount.clone() }).collect()
}

fn by_room(choices: impl Iterator<Item = DriveChoice>) -> Vec<DriveChoice> {
    let mut choices: Vec<_> = choices.collect();
    choices.sort_by_key(|choice| std::cmp::Reverse(choice.space.free));
    choices
}

fn choice(parent: &Path, own: &Path) -> Option<DriveChoice> {
    if parent != own && may_be_card(parent) {
        return None;
    }
    let folder = parent.join("Safelight");
    let is_fit = folder.to_str().is_some_and(|path| !path.chars().any(char::is_control));
    let is_ours = check_writable(if folder.exists() { &folder } else { parent }).is_ok();
    let space = Space::of(parent).ok().filter(|space| space.free >= LEAST_FREE)?;
    let device = Device::of(parent).ok().filter(|device| !device.volatile)?;
    (is_fit && is_ours).then_some(DriveChoice { folder, space, media: device.media })
}
