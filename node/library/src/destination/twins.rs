//! Names that this restore has promised and may not have written yet. On a drive that folds case, `img_1.xmp` must not take its
//! place beside the `IMG_1.NEF` of another photo.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::OnceLock;

use parking_lot::Mutex;

use super::folders::Folders;
use safelight_folders::names::caseless;

#[derive(Debug, Default)]
pub struct Twins {
    hasher: RandomState,
    /// The hash of each path, by that of its folded form and its number beside.
    promised: Mutex<HashMap<u64, u64>>,
    /// Found out at the first twin.
    folds: OnceLock<bool>,
}

impl Twins {
    pub fn promise(&self, path: &[u8], attempt: u32) {
        self.promised.lock().insert(self.key(path, attempt), self.hasher.hash_one(path));
    }

    /// Whether another spelling has been promised this place.
    pub fn is_taken(&self, path: &[u8], attempt: u32, target: &Folders) -> bool {
        let promised = self.promised.lock().get(&self.key(path, attempt)).copied();
        promised.is_some_and(|other| other != self.hasher.hash_one(path))
            && *self.folds.get_or_init(|| target.folds_case())
    }

    fn key(&self, path: &[u8], attempt: u32) -> u64 {
        self.hasher.hash_one((caseless(path), attempt))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_promised_name_keeps_its_twin_away_only_where_case_is_folded() {
        let dir = tempfile::tempdir().expect("a folder");
        let target = Folders::new(dir.path()).expect("opened");
        for folds in [false, true] {
            let twins = Twins { folds: folds.into(), ..Twins::default() };
            twins.promise(b"IMG_2.NEF", 0);
            let taken = [(b"img_2.nef", 0), (b"img_2.nef", 1), (b"IMG_2.NEF", 0)];
            assert_eq!(
                taken.map(|(path, attempt)| twins.is_taken(path, attempt, &target)),
                [folds, false, false]
            );
        }
        let folds = target.folds_case();
        assert_eq!(dir.path().read_dir().expect("there").count(), 0);
        std::fs::write(dir.path().join("a"), "").expect("written");
        assert_eq!(folds, dir.path().join("A").exists());
    }
}
