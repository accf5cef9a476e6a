//! The fingerprints by which studios name a folder to each other. All of this blocks, but touches only the store.
//!
//! A folder on a drive is identified by the drive's id and its path there. A share has no id, and each computer mounts it in its
//! own way, so a folder on it is identified by a studio and that studio's path. Other studios recognise it by its files.

use std::collections::BTreeSet;

use safelight_common::Failure;
use safelight_folders::tree::{Edits, Tree, file_at, files};
use safelight_platform::path::portable;
use safelight_proto::id::{Hash, NodeId};
use safelight_store::db::folders::Place;

use crate::checkout::folder::Folder;
use crate::checkout::origins::history_path;
use crate::watches::WatchSettings;

/// Two folders on shares are the same if they have this percentage of the sample files in common.
const MIN_MATCH_PERCENT: usize = 75;

#[derive(Default)]
pub struct Fingerprints {
    /// This studio's name for the folder. `None` if its drive has no id, or is the system's.
    pub own: Option<u64>,
    /// The names under which another studio would back up all that this one does.
    pub others: BTreeSet<u64>,
    pub is_share: bool,
}

impl Fingerprints {
    pub fn of(folder: &Folder) -> Result<Self, Failure> {
        let state = folder.state()?;
        let Some(place) = state.place else { return Ok(Self::default()) };
        let own;
        let others;
        if place.is_share {
            own = Some(on_share(folder.library.engine.me, &history_path(&folder.path)));
            others = Vec::from_iter(state.same_on_share.into_iter().map(Hash));
        } else {
            own = on_drive(&place).filter(|_| place.drive.as_path() != folder.library.engine.home.mount());
            others = Vec::from_iter(own);
        }

        // The exclusions are part of the name, since a studio that leaves out more may skip the very files that are missing.
        let patterns = WatchSettings::of(folder.store()).patterns_of(&folder.path);
        let key = folder.store().studio_key()?;
        let name = |location: Hash, patterns: &[String]| {
            key.fingerprint(b"shared folder", &[&location.0, patterns.join("\0").as_bytes()].concat())
        };
        let mut names = BTreeSet::from_iter(others.iter().map(|location| name(*location, &patterns)));
        if !patterns.iter().any(|pattern| pattern.starts_with('!')) {
            names.extend(others.iter().map(|location| name(*location, &[])));
        }
        let own = own.map(|location| name(location, &patterns));
        Ok(Self { own, others: names, is_share: place.is_share })
    }
}

/// A number that is the same on every studio which protects this folder of this drive. `None` for a share, and for a drive without an id.
pub fn drive_mark(folder: &Folder) -> Result<Option<u64>, Failure> {
    let names = Fingerprints::of(folder)?;
    Ok(names.own.filter(|_| !names.is_share))
}

fn on_drive(place: &Place) -> Option<Hash> {
    let id = place.drive_id.as_ref()?.as_text()?;
    let below = place.top.as_path().strip_prefix(place.drive.as_path()).ok()?;
    Some(Hash::of(&[id.as_bytes(), b"\0", &portable(below)].concat()))
}

fn on_share(studio: NodeId, path: &[u8]) -> Hash {
    Hash::of(&[&studio.0, path].concat())
}

/// Records which folders of other studios are the same as `folder`, if that is on a share.
///
/// A match is dropped only while the share `is_mounted` and the folder has files. Without the share the records here go stale, as the others rename and cull.
pub fn match_on_share(folder: &Folder, is_mounted: bool) -> Result<(), Failure> {
    let state = folder.state()?;
    if !state.place.is_some_and(|place| place.is_share) {
        return Ok(());
    }
    let store = folder.store();
    let me = folder.library.engine.me;
    let sample = folder.probes()?;
    let paths = Vec::from_iter(sample.keys().cloned());
    let mut same =
        if is_mounted && !sample.is_empty() { BTreeSet::new() } else { state.same_on_share.clone() };
    for history in store.histories(|history| history.studio != me && history.subject.is_folder(), 0)? {
        if has_most_of(&store.items(history.id, &paths)?, &sample) {
            same.insert(on_share(history.studio, &history.folder).0);
        }
    }
    if same != state.same_on_share {
        store.change_folder(folder.id, &Edits::new(), |state| state.same_on_share.clone_from(&same))?;
    }
    Ok(())
}

fn has_most_of(theirs: &Tree, sample: &Tree) -> bool {
    let common =
        files(sample).filter(|(path, own)| file_at(theirs, path).is_some_and(|file| file.hash == own.hash));
    !sample.is_empty() && common.count() * 100 >= sample.len() * MIN_MATCH_PERCENT
}
