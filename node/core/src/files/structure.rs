//! Video cards. Editing programs read their folders as a whole, so no file in them may be renamed or moved.

use super::endings::is_litter;

/// Folders that cameras make, and for those with an everyday name, a folder that they have inside.
const ROOTS: [(&str, &str); 12] = [
    ("PRIVATE", "AVCHD"),
    ("PRIVATE", "M4ROOT"),
    ("PRIVATE", "XDROOT"),
    ("PRIVATE", "PANA_GRP"),
    ("PRIVATE", "SONY"),
    ("CONTENTS", ""),
    ("AVCHD", "BDMV"),
    ("BDMV", ""),
    ("M4ROOT", ""),
    ("XDROOT", ""),
    ("PXROOT", ""),
    ("BPAV", ""),
];
/// Before the number of the folder that a further card of a shoot lies in.
const FURTHER: &str = "Card ";

/// A path on a video card, in three parts that follow each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InStructure<'a> {
    /// The folders above the card, with their last `/`.
    pub above: &'a [u8],
    /// `PRIVATE`, or `Card 2/PRIVATE` for the second card of a shoot.
    pub root: &'a [u8],
    /// The rest, which begins with `/`.
    pub below: &'a [u8],
}

impl<'a> InStructure<'a> {
    pub fn of(path: &'a [u8]) -> Option<Self> {
        let (mut start, mut parent) = (0, None);
        for name in path.split(|byte| *byte == b'/') {
            let end = start + name.len();
            let rest = path.get(end + 1..)?;
            if ROOTS
                .iter()
                .any(|(root, inside)| root.as_bytes() == name && rest.starts_with(inside.as_bytes()))
            {
                let start = parent.unwrap_or(start);
                let found = Self { above: &path[..start], root: &path[start..end], below: &path[end..] };
                return Some(found).filter(|_| !is_litter(path));
            }
            let number = name.strip_prefix(FURTHER.as_bytes());
            parent = number.filter(|number| number.iter().all(u8::is_ascii_digit)).map(|_| start);
            start = end + 1;
        }
        None
    }

    /// The path of the card's root in a shoot where it is card `number`, from 1.
    pub fn home(&self, number: usize) -> Vec<u8> {
        let name = self.root.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
        match number {
            1 => [self.above, self.root].concat(),
            _ => [self.above, format!("{FURTHER}{number}/").as_bytes(), name].concat(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_root_is_the_outermost_folder_that_a_camera_made() {
        let root = |path: &'static str| InStructure::of(path.as_bytes()).map(|found| found.root);
        assert_eq!(root("day 1/PRIVATE/AVCHD/BDMV/STREAM/00001.MTS"), Some(&b"PRIVATE"[..]));
        assert_eq!(root("Card 2/XDROOT/Clip/Clip0001.MXF"), Some(&b"Card 2/XDROOT"[..]));
        for path in ["PRIVATE/a.jpg", "M4ROOT", "DCIM/100/a.MP4", "PRIVATE/M4ROOT/CLIP/._C0001.MP4"] {
            assert_eq!(root(path), None, "{path}");
        }
        assert_eq!(
            InStructure::of(b"a/M4ROOT/b").map(|found| found.home(3)),
            Some(b"a/Card 3/M4ROOT".to_vec())
        );
    }
}
