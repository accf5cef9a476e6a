//! Lists every version on a shelf under a name of its own.

use safelight_proto::id::FileId;

use super::Place;
use super::endings::database_of;
use super::shelf::{File, Shelf};

/// A version of a file with the name that is its own in the shoot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamedFile {
    /// Path in the shoot, parts divided by `/`. Any bytes.
    pub path: Vec<u8>,
    /// Where it is listed, with the same bytes each time.
    pub places: Vec<Place>,
    /// The name of its file, if another version has that.
    pub version_of: Option<Vec<u8>>,
    /// A later version replaces it. One that neither has the name nor is replaced is the other of two edits.
    pub is_earlier: bool,
    pub file: FileId,
    /// The same for all files that were taken together.
    pub photo: FileId,
    /// The number of that photo in the shoot; 0 for none.
    pub number: u32,
}

impl Shelf {
    /// Sorted by path.
    pub fn named(&self) -> Vec<NamedFile> {
        let mut named = Vec::with_capacity(self.files.len());
        for file in &self.files {
            let (heads, latest, photo) = (file.heads(), file.latest().hash, &self.photos[file.photo]);
            for (at, version) in file.versions.iter().enumerate() {
                let other = |what: &str| {
                    let mark = |number| format!(" ({what} {number})");
                    self.free_name(&file.name, at as u64 + 1, mark)
                };
                let (path, is_earlier) = match &version.earlier_name {
                    Some(name) if !heads.contains(&at) => (name.clone(), true),
                    _ if !heads.contains(&at) => (other("earlier"), true),
                    _ if self.is_old_log(file) => (other("old log"), true),
                    _ if version.hash != latest => (other("other edit"), false),
                    _ => (file.name.clone(), false),
                };
                let version_of = (path != file.name).then(|| file.name.clone());
                let places = version.places.clone();
                named.push(NamedFile {
                    path,
                    places,
                    version_of,
                    is_earlier,
                    file: file.id,
                    photo: photo.id,
                    number: photo.number,
                });
            }
        }
        named.sort_by(|a, b| a.path.cmp(&b.path));
        named
    }

    /// Whether this is the log of a database that was taken in again without it. SQLite would apply it, and ruin the database.
    fn is_old_log(&self, file: &File) -> bool {
        let database = database_of(&file.name).and_then(|name| self.by_name.get(name));
        database
            .is_some_and(|database| self.files[*database].latest().ingested_ms > file.latest().ingested_ms)
    }

    /// Whether the shoot has this content under this name, in any version.
    pub fn has_version(&self, name: &[u8], hash: &safelight_proto::id::Hash) -> bool {
        self.by_name.get(name).is_some_and(|file| self.files[*file].version(hash).is_some())
    }

    /// Whether the shoot shows a file that came in under this path with this length.
    pub fn has_like(&self, path: &[u8], bytes: u64) -> bool {
        let mut files = self.candidates(super::split(path).0).filter_map(|stem| self.holder(stem, path));
        files.any(|file| {
            file.versions.iter().any(|version| version.traits.bytes == bytes && !version.is_hidden)
        })
    }
}
