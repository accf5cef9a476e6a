//! The key that a machine joins with. It waits where the node's keys are to be, for an invite is good for one node: a second
//! attempt must come as the same one.

use std::io;
use std::path::{Path, PathBuf};

use safelight_common::{Failure, random};
use safelight_platform::fs::file;
use safelight_platform::path::real;
use safelight_proto::id::{Hash, NodeId};
use safelight_store::home::Home;
use safelight_store::keys;
use safelight_store::keys::place::Places;
use zeroize::Zeroizing;

use super::error::NewNodeError;
use super::node_id;

/// Its file in the home, beside the database that is to come: a mark, and the seed of the key.
const FILE: &str = "node.redb.joining";

/// The mark of a key whose id was asked for: it is good for every invite, because one may name it already.
const ASKED_FOR: [u8; 32] = [0; 32];

/// The id of the node that the next joining on this home makes.
pub fn joining_id(home: &Path) -> Result<NodeId, Failure> {
    let secret = match kept(home) {
        Some((_, secret)) => secret,
        None => random()?,
    };
    keep(home, ASKED_FOR, secret)?;
    Ok(node_id(&secret))
}

/// The key to join with: one whose id was asked for, that of an attempt with the same invite that broke off, or a new one.
/// `invite` is the invite's secret. Nothing is written yet.
pub fn joining_key(home: &Path, invite: &[u8; 16]) -> Result<[u8; 32], Failure> {
    Ok(kept_for(home, invite).map_or_else(random, Ok)?)
}

/// Saves the key that [`joining_key`] gave, for a second attempt.
pub fn save(home: &Path, invite: &[u8; 16], secret: [u8; 32]) -> Result<(), Failure> {
    if kept_for(home, invite) == Some(secret) { Ok(()) } else { keep(home, mark_of(invite), secret) }
}

fn mark_of(invite: &[u8; 16]) -> [u8; 32] {
    blake3::derive_key("safelight joining mark v1", invite)
}

fn kept_for(home: &Path, invite: &[u8; 16]) -> Option<[u8; 32]> {
    kept(home).filter(|(mark, _)| [mark_of(invite), ASKED_FOR].contains(mark)).map(|(_, secret)| secret)
}

/// Forgets the key. One that cannot be removed is that of a node that does not exist, or has it among its keys.
pub fn forget(home: &Path) {
    for file in files(home) {
        let _ = file::remove(file);
    }
}

/// Where it may wait, the best place first: outside of a home that is synced, if something there lasts, and else in the home.
fn files(home: &Path) -> Vec<PathBuf> {
    files_beside(home, Places::of(home, None).refuge())
}

fn files_beside(home: &Path, refuge: Option<&Path>) -> Vec<PathBuf> {
    let name = || format!("joining-{}", Hash::of(real(home).as_os_str().as_encoded_bytes()));
    let outside = refuge.map(|folder| folder.join(name()));
    outside.into_iter().chain([home.join(FILE)]).collect()
}

fn kept(home: &Path) -> Option<([u8; 32], [u8; 32])> {
    let bytes = Zeroizing::new(files(home).iter().find_map(|file| std::fs::read(file).ok())?);
    let (mark, secret) = bytes.split_at_checked(32)?;
    Some((mark.try_into().ok()?, secret.try_into().ok()?))
}

fn keep(home: &Path, mark: [u8; 32], secret: [u8; 32]) -> Result<(), Failure> {
    Home::create(home)?;
    let bytes = Zeroizing::new([mark, secret].concat());
    let mut written = Err(io::ErrorKind::NotFound.into());
    for file in files(home) {
        written = written.or_else(|_| keys::put(home, &file, &bytes));
    }
    written.map_err(|error| {
        Failure::caused(error, |reason| NewNodeError::Home { path: home.display().to_string(), reason })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn attempt(home: &Path, invite: u8) -> [u8; 32] {
        let secret = joining_key(home, &[invite; 16]).expect("a key");
        save(home, &[invite; 16], secret).expect("saved");
        secret
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn beside_a_synced_home_each_joining_waits_outside() {
        let temp = tempfile::tempdir().expect("temp");
        let (one, other) = (temp.path().join("one"), temp.path().join("other"));
        let first = |home: &Path| files_beside(home, Some(Path::new("/refuge"))).remove(0);
        let file = first(&one);
        assert!(file.starts_with("/refuge") && file != first(&other), "{}", file.display());
        std::fs::create_dir(&one).expect("made");
        std::os::unix::fs::symlink(&one, &other).expect("a link");
        assert_eq!((first(&one), first(&other)), (file.clone(), file), "it is found again");
        assert_eq!(files_beside(&one, None), [one.join(FILE)]);
    }

    #[test]
    fn an_id_that_was_told_is_the_one_that_comes() {
        let temp = tempfile::tempdir().expect("temp");
        let home = temp.path().join("home");
        let first = attempt(&home, 1);
        assert_eq!(attempt(&home, 1), first, "a second attempt is the same node");
        let other = attempt(&home, 2);
        assert_ne!(other, first);
        let id = joining_id(&home).expect("an id");
        assert_eq!((id, joining_id(&home).expect("an id")), (node_id(&other), id), "what was begun goes on");
        for secret in [2, 3, 4] {
            assert_eq!(attempt(&home, secret), other);
        }
        forget(&home);
        assert_ne!(joining_id(&home).expect("an id"), id);
    }
}
