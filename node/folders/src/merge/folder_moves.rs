//! Tells from the moves of single files which folders have moved, so that the other files in them can follow.

use std::collections::{BTreeMap, BTreeSet};

use super::timeline::whole;
use crate::tree::{Path, ancestors, join, last_name};

/// New paths of folders, by shoot and old path. Several jobs can share a folder, and only one of them may have left it.
pub struct FolderMoves<'a>(BTreeMap<(&'a str, &'a [u8]), Path>);

impl<'a> FolderMoves<'a> {
    /// From the shoot, old path and new path of each file that both sides have. `before` and `after` are the paths of all files of
    /// the two sides.
    pub fn new<'b>(
        moves: impl Iterator<Item = (&'a str, &'a Path, &'b Path)>,
        before: impl Iterator<Item = &'b Path>,
        after: impl Iterator<Item = &'b Path>,
    ) -> Self {
        let old_folders = BTreeSet::from_iter(before.flat_map(|path| ancestors(path)));
        let new_folders = BTreeSet::from_iter(after.flat_map(|path| ancestors(path)));
        let mut votes = BTreeMap::<_, BTreeMap<&[u8], usize>>::new();
        for (shoot, from, to) in moves {
            for (old, new) in ancestors(whole(from)).zip(ancestors(whole(to))) {
                if old == new || new_folders.contains(old) {
                    break;
                }
                // The file may also have been sorted into a subfolder of its folder's new place.
                let above = ancestors(new)
                    .take_while(|above| !old_folders.contains(above) && last_name(old) != last_name(new));
                for candidate in above.chain([new]) {
                    *votes.entry((shoot, old)).or_default().entry(candidate).or_default() += 1;
                }
                if last_name(old) != last_name(new) {
                    break;
                }
            }
        }
        let elected = |(folder, votes): (_, BTreeMap<&[u8], usize>)| {
            let (new, _) = votes.into_iter().max_by_key(|(new, count)| (*count, new.len()))?;
            Some((folder, new.to_vec()))
        };
        Self(votes.into_iter().filter_map(elected).collect())
    }

    /// The path that a file of `shoot` gets with its folder.
    pub fn follow(&self, shoot: &'a str, path: &'a [u8]) -> Option<Path> {
        ancestors(whole(path))
            .find_map(|folder| Some(join(self.0.get(&(shoot, folder))?, &path[folder.len() + 1..])))
    }
}
