//! Files to write, and where their bytes lie. Pure.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::ops::Range;
use std::time::{Duration, SystemTime};

use safelight_common::Wanted;
use safelight_core::files::proof::Proof;
use safelight_engine::names::normal_name;
use safelight_proto::catalog::Entry;
use safelight_proto::catalog::{Extent, Inflated};
use safelight_proto::id::RollId;

use super::filter::Filter;
use crate::destination::names::tame_name;
use crate::listing::Listed;
use crate::listing::earlier::{Earlier, Versions};
use crate::naming::Rules;
use crate::naming::template::Template;

/// A run of a file's bytes in the data part of a roll.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Part {
    pub roll: RollId,
    /// Offset in its plaintext.
    pub offset: u64,
    /// Length there, not 0.
    pub len: u64,
    /// See [`Extent::inflated`].
    pub inflated: Option<Inflated>,
}

impl Part {
    /// An extent in the list of `roll`.
    pub fn of(roll: RollId, extent: Extent) -> Self {
        Self {
            roll: extent.roll.unwrap_or(roll),
            offset: extent.offset,
            len: extent.len,
            inflated: extent.inflated,
        }
    }

    pub fn extent(self) -> Extent {
        Extent { roll: Some(self.roll), offset: self.offset, len: self.len, inflated: self.inflated }
    }
}

/// What of a file's `parts` gives a range of it, each with the place in the file where that begins.
pub fn parts_within(parts: &[Part], range: Range<u64>) -> impl Iterator<Item = (u64, Part)> {
    let mut end = 0;
    parts.iter().filter_map(move |part| {
        let start = end;
        end += part.extent().file_bytes();
        let (from, to) = (range.start.max(start), range.end.min(end));
        (from < to).then(|| (from, Part::of(part.roll, part.extent().cut(from - start..to - start))))
    })
}

/// A file to bring back.
#[derive(Debug, Clone)]
pub struct WantedFile {
    /// Its path, for people.
    pub shown: String,
    /// Its path below the target: any bytes with `/` between names.
    pub path: Vec<u8>,
    /// Length, hash, time and rights.
    pub wanted: Wanted,
    /// Where its bytes lie, in order.
    pub parts: Vec<Part>,
    /// Where the same bytes lie too: another ingest took them in without knowing of the first.
    pub elsewhere: Vec<Vec<Part>>,
    /// Which of the names beside its own it gets in the target.
    pub beside: u32,
    /// What can stand in for it, the oldest first.
    pub earlier: Vec<Earlier>,
    /// What people are told, if it stands in for a later version.
    pub stands_in: Option<String>,
}

impl WantedFile {
    /// `places` are where its bytes lie; the first is tried first.
    pub fn new(shown: String, path: Vec<u8>, wanted: Wanted, mut places: Vec<Vec<Part>>) -> Self {
        let parts = if places.is_empty() { Vec::new() } else { places.remove(0) };
        Self {
            shown,
            path,
            wanted,
            parts,
            elsewhere: places,
            beside: 0,
            earlier: Vec::new(),
            stands_in: None,
        }
    }

    /// The version before this one, for the same path.
    pub fn stand_in(mut self) -> Option<Self> {
        let version = self.earlier.pop()?;
        let modified = version.modified_ns.and_then(system_time);
        let wanted =
            Wanted { len: version.content.bytes, hash: version.content.hash, modified, ..self.wanted };
        Some(Self {
            beside: self.beside,
            earlier: self.earlier,
            stands_in: Some(version.told(&self.shown)),
            ..Self::new(self.shown, self.path, wanted, places_of(&version))
        })
    }

    /// Whether it is compressed or goes to and fro between rolls, so that it cannot be written as the rolls are read.
    pub fn is_assembled(&self) -> bool {
        let is_assembled = |parts: &Vec<Part>| {
            parts.iter().any(|part| part.inflated.is_some())
                || BTreeSet::from_iter(parts.iter().map(|part| part.roll)).len() < parts.len()
        };
        self.elsewhere.iter().chain([&self.parts]).any(is_assembled)
    }
}

/// As they lie in their rolls. The order of a list is by chance.
pub(crate) fn sort_for_reading(files: &mut [WantedFile]) {
    files.sort_by_key(|file| file.parts.first().map(|part| (part.roll, part.offset)));
}

/// The files of a shoot that are to come back, in the order in which they lie in their rolls. They are named by a template where one
/// was asked for; else `folder` stands before every name. The filter goes by the library's names.
pub(crate) fn named_files(
    all: &[Listed<'_>],
    only_latest: bool,
    (shoot, template): (&str, Option<&Template>),
    folder: Option<&str>,
    filter: &mut Filter,
) -> Vec<WantedFile> {
    let versions = Versions::of(all);
    let files: Vec<_> =
        all.iter().filter(|file| !(only_latest && file.is_replaced(Proof::Edited))).cloned().collect();
    let paths = template.map(|template| Rules::only(template.clone()).paths(shoot, &files));
    let folder = folder.filter(|_| template.is_none());
    let mut wanted = Vec::new();
    for (at, file) in files.iter().enumerate().filter(|(_, file)| filter.wants(&file.name)) {
        let Some((first, others)) = file.places.split_first() else { continue };
        let path = paths.as_ref().map_or(file.path, |paths| &paths[at]);
        let is_newest = !file.is_earlier || (only_latest && !file.is_replaced(Proof::Followed));
        wanted.push(WantedFile {
            elsewhere: others.iter().map(|place| parts(place.roll, place.entry)).collect(),
            earlier: if is_newest { versions.before(file) } else { Vec::new() },
            ..wanted_file(first.roll, first.entry, (&file.name, path), folder)
        });
    }
    sort_for_reading(&mut wanted);
    wanted
}

/// A file that is rebuilt for its own sake: from where its catalog says, and from nowhere else.
pub(crate) fn whole_file(roll: RollId, entry: &Entry, folder: &str) -> WantedFile {
    wanted_file(roll, entry, (&entry.path, entry.path_bytes()), Some(folder))
}

fn wanted_file(roll: RollId, entry: &Entry, (name, path): (&str, &[u8]), folder: Option<&str>) -> WantedFile {
    let (shown, path) = match folder {
        Some(folder) => (format!("{folder}/{name}"), [folder.as_bytes(), b"/", path].concat()),
        None => (name.to_owned(), path.to_vec()),
    };
    let wanted = Wanted {
        len: entry.bytes,
        hash: entry.hash,
        modified: entry.modified_ns.and_then(system_time),
        rights: entry.rights,
    };
    WantedFile::new(shown, path, wanted, vec![parts(roll, entry)])
}

/// Where the bytes of a file in the list of `roll` lie.
pub fn parts(roll: RollId, entry: &Entry) -> Vec<Part> {
    entry.extents.iter().map(|extent| Part::of(roll, *extent)).collect()
}

pub(crate) fn places_of(version: &Earlier) -> Vec<Vec<Part>> {
    let part = |extent: &Extent| Some(Part::of(extent.roll?, *extent));
    version.places.iter().map(|extents| extents.iter().filter_map(part).collect()).collect()
}

pub(crate) fn system_time(nanos: i64) -> Option<SystemTime> {
    let distance = Duration::from_nanos(nanos.unsigned_abs());
    match nanos < 0 {
        true => SystemTime::UNIX_EPOCH.checked_sub(distance),
        false => SystemTime::UNIX_EPOCH.checked_add(distance),
    }
}

/// Folders for shoots, each named after its shoot, made safe for any file system, no two alike.
#[derive(Debug, Default)]
pub struct Folders(BTreeSet<String>);

impl Folders {
    /// The folder for the next shoot.
    pub fn name(&mut self, shoot: &str) -> String {
        let plain = normal_name(shoot).replace('/', "_");
        let safe = match tame_name(OsStr::new(&plain)).to_string_lossy().into_owned() {
            empty if empty.is_empty() => "unnamed".to_owned(),
            safe => safe,
        };
        let mut numbered = (2..).map(|number| format!("{safe} ({number})"));
        let mut name = safe.clone();
        while !self.0.insert(name.to_lowercase()) {
            name = numbered.next().unwrap_or_default();
        }
        name
    }
}

#[cfg(test)]
mod tests {
    use safelight_proto::catalog::{Catalog, Extent};
    use safelight_proto::id::{Hash, ShootId};

    use super::*;
    use crate::listing::Listing;

    fn catalog(roll: u8, ingested_ms: u64, files: &[(&str, u8)]) -> (RollId, Catalog) {
        let entry = |(number, (path, content)): (usize, &(&str, u8))| Entry {
            modified_ns: Some(-1),
            extents: vec![Extent::plain(None, number as u64 * 10, 10)],
            ..Entry::new(*path, 10, Hash([*content; 32]))
        };
        let entries = files.iter().enumerate().map(entry).collect();
        let catalog = Catalog {
            shoot: ShootId([1; 16]),
            shoot_name: "Smith".into(),
            ingested_ms,
            entries,
            repeats: vec![],
            journal: Vec::new(),
        };
        (RollId([roll; 32]), catalog)
    }

    #[test]
    fn files_are_read_as_they_lie_and_are_known_to_lie_elsewhere_too() {
        let listing = Listing::bare(vec![
            catalog(9, 5, &[("a.xmp", 1), ("b", 2)]),
            catalog(3, 6, &[("b", 2), ("a.xmp", 7)]),
        ]);
        let filter = &mut Filter::default();
        let files = named_files(
            &Vec::from_iter(listing.files(|_, _| true)),
            false,
            ("Smith", None),
            Some("Smith"),
            filter,
        );
        let told: Vec<_> = files.iter().map(|f| (f.shown.as_str(), f.parts[0].roll.0[0])).collect();
        assert_eq!(told, [("Smith/b", 3), ("Smith/a.xmp", 3), ("Smith/a (earlier 1).xmp", 9)]);
        assert_eq!(
            files[0].elsewhere,
            [vec![Part { roll: RollId([9; 32]), offset: 10, len: 10, inflated: None }]]
        );
        assert_eq!(files[2].path, b"Smith/a (earlier 1).xmp");
    }

    #[test]
    fn folders_are_safe_and_differ() {
        let mut folders = Folders::default();
        let names = ["Smith", "smith", "a/b", "..", "", "Smith (2)", "CON"].map(|name| folders.name(name));
        assert_eq!(names, ["Smith", "smith (2)", "a_b", "._", "unnamed", "Smith (2) (2)", "_CON"]);
    }
}
