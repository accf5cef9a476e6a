//! Clips of cinema cameras. Editing programs find a clip's parts, sound and proxies by the camera's names, so copies keep those.

use std::collections::{BTreeMap, BTreeSet};

use super::endings::{is_among, is_litter, split};
use super::structure::InStructure;

/// The folders in which Canon's cinema cameras keep their reels.
const REEL_PARENTS: [&[u8]; 2] = [b"CRM", b"XFVC"];
/// CinemaDNG numbers its frames with this many digits. Photographers' renaming presets use fewer.
const FRAME_DIGITS: usize = 6;
/// Blackmagic cameras keep proxies in this folder beside the clips.
pub(super) const PROXIES: &[u8] = b"Proxy/";

/// The clips among the files of one shoot.
#[derive(Debug, Default)]
pub struct Clips<'a> {
    /// The folders that hold the frames of a CinemaDNG clip.
    sequences: BTreeSet<&'a [u8]>,
    /// The number of each BRAW file, by its stem.
    braws: BTreeMap<&'a [u8], usize>,
}

impl<'a> Clips<'a> {
    pub fn among(paths: impl Iterator<Item = &'a [u8]>) -> Self {
        let mut clips = Self::default();
        for (number, path) in paths.enumerate().filter(|(_, path)| !is_litter(path)) {
            let (stem, ending) = split(path);
            if is_among(&["braw"], ending) {
                clips.braws.entry(stem).or_insert(number);
            } else if is_sequence_frame(path) {
                clips.sequences.insert(&path[..name_start(path) - 1]);
            }
        }
        clips
    }

    /// Divides `path` at the folder that has to be copied as a whole, if it lies in one.
    pub fn folder_of<'p>(&self, path: &'p [u8]) -> Option<InStructure<'p>> {
        let ends = (0..path.len()).filter(|at| path[*at] == b'/');
        let folder = ends.map(|end| &path[..end]).find(|folder| self.is_clip_folder(folder))?;
        let (above, root) = folder.split_at(name_start(folder));
        (!is_litter(path)).then(|| InStructure { above, root, below: &path[folder.len()..] })
    }

    fn is_clip_folder(&self, folder: &[u8]) -> bool {
        let mut names = folder.rsplit(|byte| *byte == b'/');
        let name = names.next().unwrap_or_default();
        let is_reel =
            name.starts_with(b"REEL_") && names.next().is_some_and(|above| REEL_PARENTS.contains(&above));
        is_reel || is_among(&["rdc"], split(name).1) || self.sequences.contains(folder)
    }

    /// For a BRAW file, its sidecar or its proxy: the number of the BRAW file, and the stem of `path` as seen from that file's folder.
    pub fn braw_of<'p>(&self, path: &'p [u8]) -> Option<(usize, &'p [u8])> {
        let stem = split(path).0;
        let (folder, name) = stem.split_at(name_start(stem));
        let own = self.braws.get(stem).map(|number| (*number, name));
        own.or_else(|| {
            let above = folder.strip_suffix(PROXIES)?;
            Some((*self.braws.get(&[above, name].concat()[..])?, &stem[above.len()..]))
        })
    }
}

/// Whether `path` is a DNG file that is named after its folder, and ends in a frame number.
pub fn is_sequence_frame(path: &[u8]) -> bool {
    let (stem, ending) = split(path);
    let mut names = stem.rsplit(|byte| *byte == b'/');
    let (Some(name), Some(folder)) = (names.next(), names.next()) else { return false };
    let number = name.rsplit(|byte| *byte == b'_').next().unwrap_or_default();
    is_among(&["dng"], ending)
        && name.strip_prefix(folder).is_some_and(|rest| rest.starts_with(b"_"))
        && number.len() == FRAME_DIGITS
        && number.iter().all(u8::is_ascii_digit)
}

fn name_start(path: &[u8]) -> usize {
    path.iter().rposition(|byte| *byte == b'/').map_or(0, |at| at + 1)
}
