//! The files of a shoot under the names that people see: the same for lists, restores and deletions, on every node.

pub mod date;
mod escape;
pub mod groups;
pub mod kind;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_core::manifest::Manifest;
use safelight_core::node::Node;
use safelight_core::restore::names::{FileList, NamedFile, name_files, split};
use safelight_core::seal::ReadingKey;
use safelight_engine::Engine;
use safelight_engine::names::{Names, normal_name};
use safelight_proto::catalog::{Catalog, Entry};
use safelight_proto::id::RollId;
use safelight_proto::record::{Hlc, Roll};

use self::escape::Escape;
use crate::shoots::ShootView;

/// What records tell of a roll that bears on names.
#[derive(Debug, Clone)]
struct Recorded {
    roll: Roll,
    /// See [`FileList::taken_in`].
    taken_in: Hlc,
    /// See [`FileList::deleted`].
    deleted: Option<Hlc>,
}

#[derive(Debug, Default)]
pub struct Listing {
    lists: Vec<(RollId, Catalog)>,
    files: Vec<NamedFile>,
    escape: Escape,
}

/// A file of a shoot.
#[derive(Debug, Clone)]
pub struct Listed<'a> {
    /// Its name, for people. No other file of the shoot has the same.
    pub name: String,
    /// Its path in the shoot: any bytes with `/` between names.
    pub path: &'a [u8],
    /// Where it is listed, the latest first, at least once.
    pub places: Vec<Place<'a>>,
    /// A later version has the name that it came in under.
    pub is_earlier: bool,
}

impl<'a> Listed<'a> {
    /// Its latest line.
    pub fn entry(&self) -> &'a Entry {
        self.places[0].entry
    }

    /// The path of its latest version.
    pub fn latest_path(&self) -> Vec<u8> {
        let (stem, ending) = split(self.path);
        let mark = memchr::memmem::rfind(stem, b" (earlier ").filter(|_| self.is_earlier);
        [&stem[..mark.unwrap_or(stem.len())], ending].concat()
    }
}

/// One line of a list of files.
#[derive(Debug, Clone, Copy)]
pub struct Place<'a> {
    /// The roll whose list it is.
    pub roll: RollId,
    pub number: u32,
    /// The line.
    pub entry: &'a Entry,
    /// When its ingest began, since 1970.
    pub ingested_ms: u64,
}

impl Listing {
    /// The files of a shoot whose rolls have these `lists`, and of those of its rolls that show nothing any more: their
    /// names are theirs as long as their lists are kept.
    pub async fn of(
        engine: &Arc<Engine>,
        shoot: &ShootView,
        mut lists: Vec<(RollId, Catalog)>,
    ) -> Result<Self, Failure> {
        let (asked, of) = (Arc::clone(engine), shoot.clone());
        let recorded = engine
            .core
            .ask(move |node| recorded(node, &asked.names, asked.reading_key.as_ref(), &of))
            .await?;
        let worker = Arc::clone(engine);
        Ok(blocking(move || {
            let there: BTreeSet<RollId> = lists.iter().map(|(roll, _)| *roll).collect();
            for Recorded { roll, .. } in
                recorded.iter().filter(|recorded| !there.contains(&recorded.roll.roll))
            {
                let Some(key) = &worker.reading_key else { break };
                lists.extend(
                    worker.catalogs.catalog(worker.library_id, roll, key).ok().map(|list| (roll.roll, list)),
                );
            }
            let times = recorded.into_iter().map(|r| (r.roll.roll, (r.taken_in, r.deleted))).collect();
            Self::new(lists, &times)
        })
        .await)
    }

    /// The files of lists that are all there is, without records: in the order of the clocks that they were made by.
    pub fn bare(lists: Vec<(RollId, Catalog)>) -> Self {
        Self::new(lists, &BTreeMap::new())
    }

    fn new(lists: Vec<(RollId, Catalog)>, times: &BTreeMap<RollId, (Hlc, Option<Hlc>)>) -> Self {
        let list = |(roll, catalog): &'_ (RollId, Catalog)| {
            let by_clock = (Hlc::at(catalog.ingested_ms), None);
            (*roll, times.get(roll).copied().unwrap_or(by_clock))
        };
        let times: Vec<_> = lists.iter().map(list).collect();
        let lists_in_time: Vec<FileList<'_>> = times
            .iter()
            .zip(&lists)
            .map(|((roll, (taken_in, deleted)), (_, catalog))| FileList {
                roll: *roll,
                catalog,
                taken_in: *taken_in,
                deleted: *deleted,
            })
            .collect();
        let files = name_files(&lists_in_time);
        let escape = Escape::for_paths(files.iter().map(|file| file.path.as_slice()));
        Self { lists, files, escape }
    }

    /// The name of a file's latest version.
    pub fn latest_name(&self, file: &Listed<'_>) -> String {
        self.escape.text(&file.latest_path())
    }

    /// The files with a place that is `wanted`, and only these places of theirs.
    pub fn files<'a>(
        &'a self,
        wanted: impl Fn(&RollId, u32) -> bool + 'a,
    ) -> impl Iterator<Item = Listed<'a>> + 'a {
        let place = |(list, number): &(usize, u32)| {
            let (roll, catalog) = self.lists.get(*list)?;
            Some(Place {
                roll: *roll,
                number: *number,
                entry: catalog.entries.get(*number as usize)?,
                ingested_ms: catalog.ingested_ms,
            })
        };
        self.files.iter().filter_map(move |file| {
            let places = file.places.iter().filter_map(place);
            let places: Vec<Place<'_>> = places.filter(|place| wanted(&place.roll, place.number)).collect();
            (!places.is_empty()).then(|| Listed {
                name: self.escape.text(&file.path),
                path: &file.path,
                places,
                is_earlier: file.is_earlier,
            })
        })
    }

    /// All lines of all lists.
    pub fn lines(&self) -> impl Iterator<Item = Place<'_>> {
        self.lists.iter().flat_map(|(roll, list)| {
            (0..).zip(&list.entries).map(|(number, entry)| Place {
                roll: *roll,
                number,
                entry,
                ingested_ms: list.ingested_ms,
            })
        })
    }

    /// The lists, each file under the name that is its own.
    pub fn into_lists(mut self) -> Vec<(RollId, Catalog)> {
        for file in self.files {
            let name = self.escape.text(&file.path);
            for (list, number) in file.places {
                let list = self.lists.get_mut(list).map(|(_, catalog)| &mut catalog.entries);
                if let Some(entry) = list.and_then(|entries| entries.get_mut(number as usize)) {
                    entry.path.clone_from(&name);
                }
            }
        }
        self.lists
    }
}

/// Whether a shoot shows the file at a place of a roll's list.
pub fn shown(shoot: &ShootView) -> impl Fn(&RollId, u32) -> bool + use<> {
    let rolls: BTreeSet<RollId> = shoot.rolls.iter().map(|roll| roll.roll).collect();
    let hidden = shoot.hidden.clone();
    move |roll, place| rolls.contains(roll) && !hidden.get(roll).is_some_and(|places| places.contains(&place))
}

/// All rolls that were ever taken into a shoot, under each of its ids.
fn recorded(node: &Node, names: &Names, key: Option<&ReadingKey>, shoot: &ShootView) -> Vec<Recorded> {
    let manifest = node.manifest();
    let name = shoot.name.as_deref().map(normal_name);
    let belongs = |roll: &&Roll| {
        shoot.ids.contains(&roll.shoot)
            || name.as_ref().is_some_and(|name| names.is_named(manifest.library(), roll, key, name))
    };
    let of = |roll: &Roll| {
        let deleted = manifest.deletion(&roll.roll).filter(|_| manifest.is_trashed(roll));
        Recorded {
            roll: roll.clone(),
            taken_in: taken_in(manifest, &roll.roll),
            deleted: deleted.map(|deletion| deletion.at),
        }
    };
    manifest.rolls().map(|(roll, _)| roll).filter(belongs).map(of).collect()
}

/// See [`FileList::taken_in`].
pub fn taken_in(manifest: &Manifest, roll: &RollId) -> Hlc {
    let root = manifest.relative(roll).and_then(|relative| manifest.roll_timestamp(&relative.root));
    root.or_else(|| manifest.roll_timestamp(roll)).unwrap_or_default()
}
