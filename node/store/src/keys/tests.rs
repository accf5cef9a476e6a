#[cfg(target_os = "linux")]
use std::os::unix::fs::{MetadataExt, chown, symlink};

use super::*;
use crate::keys::place::{FOLDER, Places};

fn keys(seed: u8) -> Keys {
    Keys { secret: [seed; 32], reading_key: seed.is_multiple_of(2).then_some([9; 32]) }
}

fn mode(path: &Path) -> u32 {
    safelight_platform::fs::rights::mode(&path.metadata().expect("there")) & 0o777
}

/// The places of `home`, for a user whose own folder for keys is `own`, and lasts.
fn places(home: &Path, noted: Option<&Path>, own: &Path) -> Places {
    Places::among(home, noted.map(Path::to_owned), Some(own.to_owned()), |_| true)
}

fn has(folder: &Path, keys: &Keys) -> bool {
    matches!(read(folder, &keys.node()), Ok(Some(found)) if found == *keys)
}

#[test]
fn there_and_back_and_nobody_else_may_read() {
    let temp = tempfile::tempdir().expect("temp");
    let home = temp.path().join("home");
    let places = places(&home, None, &temp.path().join("own"));
    for keys in [keys(1), keys(2)] {
        assert_eq!(places.keep(&keys).expect("kept"), None);
        assert!(places.load(&keys.node()).expect("there") == keys);
        let file = home.join(FOLDER).join(keys.node().to_string());
        assert_eq!((mode(&file), mode(&home.join(FOLDER))), (0o600, 0o700));
        assert_eq!(fs::metadata(&file).expect("there").len(), 144);
    }
    // A vault's machine joins once more with the same key, as a studio.
    let studio = Keys { reading_key: Some([7; 32]), ..keys(1) };
    places.keep(&studio).expect("kept");
    assert!(places.load(&studio.node()).expect("there") == studio, "with the reading key");
    places.forget(&keys(1).node()).expect("gone");
    places.forget(&keys(1).node()).expect("gone before");
    let missing = places.load(&keys(1).node()).map(drop).expect_err("it is gone").to_string();
    assert!(missing.contains(&keys(1).node().to_string()), "{missing}");
}

#[test]
fn no_byte_can_be_changed_without_notice() {
    let (keys, path) = (keys(2), Path::new("k"));
    let bytes = keys.encode();
    assert!(Keys::decode(path, &bytes, &keys.node()).is_ok_and(|found| found == keys));
    for at in 0..bytes.len() {
        let mut bytes = bytes.clone();
        bytes[at] ^= 1;
        assert!(Keys::decode(path, &bytes, &keys.node()).is_err(), "byte {at}");
        assert!(Keys::decode(path, &bytes[..at], &keys.node()).is_err(), "cut at {at}");
    }
    assert!(matches!(Keys::decode(path, &bytes, &self::keys(4).node()), Err(KeysError::Damaged(_))));
    let mut later = bytes;
    later[MAGIC.len()] = VERSION + 1;
    assert!(matches!(Keys::decode(path, &later, &keys.node()), Err(KeysError::Newer(_))));
}

#[test]
fn the_keys_of_a_synced_home_move_out_and_back_and_are_there_at_every_moment() {
    let temp = tempfile::tempdir().expect("temp");
    let (keys, own, other) = (keys(2), temp.path().join("own"), temp.path().join("other user"));
    let (node, home) = (keys.node(), temp.path().join("Dropbox/home"));
    put(&home, &home.join(FOLDER).join(node.to_string()), &keys.encode()).expect("written");
    let synced = places(&home, None, &own);
    for _ in 0..2 {
        let outside = synced.keep(&keys).expect("moved, or there already");
        assert!(outside.as_ref() == Some(&own) && has(&own, &keys));
        synced.tidy(&node, outside.as_deref()).expect("removed");
        assert!(!has(&home.join(FOLDER), &keys) && synced.load(&node).is_ok());
        assert!(synced.notice(&node).is_some_and(|notice| notice.contains("Dropbox")));
    }
    // Started with another environment, it finds them where they were noted, and leaves them there.
    let elsewhere = places(&home, Some(&own), &other);
    assert!(elsewhere.load(&node).expect("there") == keys);
    assert_eq!(elsewhere.keep(&keys).expect("there"), Some(own.clone()));

    // The home was taken out of the synced folder.
    let apart = temp.path().join("home");
    fs::rename(&home, &apart).expect("moved");
    let apart_places = places(&apart, Some(&own), &other);
    assert_eq!(apart_places.keep(&keys).expect("kept"), None);
    assert!(has(&apart.join(FOLDER), &keys) && has(&own, &keys), "nothing is removed yet");
    apart_places.tidy(&node, None).expect("removed");
    assert!(has(&apart.join(FOLDER), &keys) && !has(&own, &keys));
    assert_eq!(apart_places.notice(&node), None);
}

#[cfg(target_os = "linux")]
#[test]
fn one_folder_by_two_names_keeps_its_keys() {
    let temp = tempfile::tempdir().expect("temp");
    let keys = keys(2);
    // The home is a link into a synced folder, and just where this user's keys would be kept outside.
    let home = temp.path().join("state/safelight");
    fs::create_dir_all(temp.path().join("Dropbox/safelight")).expect("made");
    fs::create_dir(temp.path().join("state")).expect("made");
    symlink(temp.path().join("Dropbox/safelight"), &home).expect("a link");
    // A link from the noted folder into the home.
    let (other, noted) = (temp.path().join("home"), temp.path().join("noted"));
    symlink(other.join(FOLDER), &noted).expect("a link");
    for places in [places(&home, None, &home.join(FOLDER)), places(&other, Some(&noted), &noted)] {
        for _ in 0..2 {
            let outside = places.keep(&keys).expect("kept");
            assert_eq!(outside, None, "it is in the home by either name");
            places.tidy(&keys.node(), None).expect("nothing to remove");
            assert!(places.load(&keys.node()).expect("still there") == keys);
        }
    }
}

#[test]
fn keys_that_cannot_be_kept_outside_stay_in_the_home() {
    let temp = tempfile::tempdir().expect("temp");
    let (keys, own) = (keys(2), temp.path().join("own"));
    let home = temp.path().join("Dropbox/home");
    let synced = places(&home, None, &own);
    fs::write(&own, b"a file is in the way").expect("written");
    assert_eq!(synced.keep(&keys).expect("kept in the home"), None);
    assert!(has(&home.join(FOLDER), &keys));
    let notice = synced.notice(&keys.node()).expect("it is synced");
    assert!(notice.contains("Its key is in that folder too"), "{notice}");
}

#[cfg(target_os = "linux")]
#[test]
fn what_root_keeps_is_for_the_owner_of_the_home() {
    let temp = tempfile::tempdir().expect("temp");
    let (keys, home) = (keys(2), temp.path().join("Dropbox/home"));
    let (roots, theirs) = (temp.path().join("root"), temp.path().join("theirs"));
    for folder in [&home, &theirs] {
        fs::create_dir_all(folder).expect("made");
        if chown(folder, Some(1234), Some(1235)).is_err() {
            crate::skip::skip(&["root"], "files cannot be given away");
            return;
        }
    }
    let belongs = |path: &Path| {
        let meta = fs::metadata(path).expect("there");
        assert_eq!((meta.uid(), meta.gid()), (1234, 1235), "{}", path.display());
    };
    let name = keys.node().to_string();
    assert_eq!(places(&home, None, &roots).keep(&keys).expect("kept"), None, "not in root's own folder");
    let file = home.join(FOLDER).join(&name);
    // As an earlier version left it.
    chown(&file, Some(0), Some(0)).expect("root may");
    places(&home, None, &roots).keep(&keys).expect("there");
    [&home.join(FOLDER), &file].into_iter().for_each(|path| belongs(path));
    let own = theirs.join("safelight/keys");
    assert_eq!(places(&home, None, &own).keep(&keys).expect("kept"), Some(own.clone()));
    [&theirs.join("safelight"), &own, &own.join(&name)].into_iter().for_each(|path| belongs(path));

    let refused = KeysError::Io { path: file, error: io::ErrorKind::PermissionDenied.into() }.to_string();
    assert!(refused.contains("start it as user number 1234"), "{refused}");
}
