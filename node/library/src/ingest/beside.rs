//! What is told of files that the shoot has, beside new ones: an edit belongs to the photo that it came with.

use safelight_core::files::{is_raw, split};
use safelight_proto::catalog::Repeat;
use safelight_proto::id::Hash;

use super::survey::Source;

/// Known files that are remembered until a new one comes: more do not lie beside a photo.
const MOST: usize = 64;

/// The files that came in last and belong together, as their names say. A folder is read in the order of the names, so all of
/// them come one after the other.
#[derive(Debug, Clone, Default)]
pub struct NamedTogether {
    stem: Vec<u8>,
    /// One of them is new, so that all are told of.
    new: bool,
    /// A new one is a RAW: these are another camera's files than those that the shoot has.
    new_raw: bool,
    /// Those that are known, until a new one comes.
    known: Vec<Repeat>,
}

impl NamedTogether {
    /// A file that the shoot has came in. Gives what is to be told of now.
    pub fn known(&mut self, source: &Source, mark: u64, hash: Hash) -> Vec<Repeat> {
        self.turn_to(source);
        if self.known.len() < MOST {
            let (path, raw_path) = (source.name.clone(), source.raw_name.clone());
            self.known.push(Repeat { source: Some(mark), ..Repeat::new(path, raw_path, hash) });
        }
        self.told()
    }

    /// A file came in that changes what the shoot has. Gives what is to be told of before it.
    pub fn fresh(&mut self, source: &Source) -> Vec<Repeat> {
        let ending = self.turn_to(source);
        self.new = true;
        self.new_raw |= is_raw(&ending);
        self.told()
    }

    /// Whether a file belongs to a photo that the shoot did not have. Then it is listed beside it, though the shoot has such a
    /// file under that name: the same settings are often beside several photos.
    pub fn is_anothers(&mut self, source: &Source) -> bool {
        self.turn_to(source);
        self.new_raw
    }

    fn told(&mut self) -> Vec<Repeat> {
        if self.new { std::mem::take(&mut self.known) } else { Vec::new() }
    }

    /// Forgets the files before, if `source` does not belong to them. Gives its ending.
    fn turn_to(&mut self, source: &Source) -> Vec<u8> {
        let (stem, ending) = split(source.name_bytes());
        if self.stem != stem {
            *self = Self { stem: stem.to_vec(), ..Self::default() };
        }
        ending.to_vec()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_beside_a_new_file_is_told_of() {
        let source =
            |name: &str| Source { root: 0, path: name.into(), name: name.into(), raw_name: None, len: 1 };
        let mut beside = NamedTogether::default();
        let names = |told: Vec<Repeat>| told.into_iter().map(|repeat| repeat.path).collect::<Vec<_>>();
        let hash = Hash([1; 32]);
        assert_eq!(names(beside.known(&source("1.CR3"), 0, hash)), [""; 0]);
        assert_eq!(names(beside.known(&source("2.CR3"), 0, hash)), [""; 0]);
        assert_eq!(names(beside.known(&source("2.JPG"), 0, hash)), [""; 0]);
        assert_eq!(names(beside.fresh(&source("2.XMP"))), ["2.CR3", "2.JPG"]);
        assert_eq!(names(beside.known(&source("2.txt"), 0, hash)), ["2.txt"]);
        assert_eq!(names(beside.fresh(&source("3.XMP"))), [""; 0]);
        assert!(!beside.is_anothers(&source("3.txt")));
        assert_eq!(names(beside.fresh(&source("3.NEF"))), [""; 0]);
        assert!(beside.is_anothers(&source("3.txt")) && !beside.is_anothers(&source("4.txt")));
    }
}
