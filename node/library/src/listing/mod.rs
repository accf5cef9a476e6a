//! The files of a shoot under the names that people see: the same for lists, restores and deletions, on every node.

pub mod as_of;
pub mod date;
pub mod earlier;
mod escape;
pub mod groups;
mod joined;
pub mod kind;
pub mod sections;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_core::files::proof::{Proof, Succession};
use safelight_core::files::{FileList, NamedFile, Shelf};
use safelight_core::manifest::Manifest;
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_engine::names::Names;
use safelight_proto::catalog::{Catalog, Entry};
use safelight_proto::id::{FileId, RollId};
use safelight_proto::record::{Hlc, Roll};

use self::as_of::AsOf;
use self::date::{Date, millis};
use self::escape::Escape;
use self::sections::Excerpt;
use crate::shoots::ShootView;

/// What records tell of a roll that bears on names.
#[derive(Debug, Clone)]
struct Recorded {
    roll: Roll,
    /// See [`FileList::taken_in`].
    taken_in: Hlc,
    /// See [`FileList::deleted`].
    deleted: Option<Hlc>,
    hidden: BTreeSet<u32>,
}

#[derive(Debug, Default)]
pub struct Listing {
    lists: Vec<(RollId, Catalog)>,
    files: Vec<NamedFile>,
    successions: BTreeMap<(usize, u32), Succession>,
    escape: Escape,
    excerpt: Option<Excerpt>,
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
    /// A later version has the name that it came in under. That alone does not make it an edit of this one.
    pub is_earlier: bool,
    /// Nothing for the only version of its file.
    pub succession: Option<Succession>,
    /// The path of its file, if another version has that.
    pub version_of: Option<&'a [u8]>,
    pub file: FileId,
    /// The same for all files that were taken together.
    pub photo: FileId,
    /// The number of that photo in the shoot; 0 for none.
    pub number: u32,
}

impl<'a> Listed<'a> {
    /// Its latest line.
    pub fn entry(&self) -> &'a Entry {
        self.places[0].entry
    }

    /// Whether a later version has taken its place, with this proof at least. The old log of a catalog needs none.
    pub fn is_replaced(&self, least: Proof) -> bool {
        self.is_earlier && self.succession.is_none_or(|succession| succession.proof >= Some(least))
    }

    /// The path of its latest version.
    pub fn latest_path(&self) -> Vec<u8> {
        self.version_of.unwrap_or(self.path).to_vec()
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

/// All lists of a shoot or of one of its [`sections`], with what their records tell.
pub struct Lists {
    pub lists: Vec<(RollId, Catalog)>,
    recorded: BTreeMap<RollId, Recorded>,
    until: Option<AsOf>,
    excerpt: Option<Excerpt>,
}

impl Lists {
    /// These `lists` of a shoot, and those of its other rolls that are here. Rolls that show nothing any more are among them: their
    /// names are theirs as long as their lists are kept.
    pub async fn of(
        engine: &Arc<Engine>,
        shoot: &ShootView,
        mut lists: Vec<(RollId, Catalog)>,
    ) -> Result<Self, Failure> {
        let (asked, of) = (Arc::clone(engine), shoot.clone());
        let recorded = engine.core.ask(move |node| recorded(node, &asked.names, &of)).await?;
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
            Self {
                lists,
                recorded: recorded.into_iter().map(|one| (one.roll.roll, one)).collect(),
                until: None,
                excerpt: None,
            }
        })
        .await)
    }

    /// Those of the shoot of this name, which need not exist.
    pub async fn named(engine: &Arc<Engine>, name: &str) -> Result<Self, Failure> {
        Self::of(engine, &ShootView { name: Some(name.to_owned()), ..ShootView::default() }, Vec::new()).await
    }

    /// Lists that are all there is, without records: they go by the clocks that they were made by.
    pub fn bare(lists: Vec<(RollId, Catalog)>) -> Self {
        Self { lists, recorded: BTreeMap::new(), until: None, excerpt: None }
    }

    /// Without what was taken in after a time.
    pub fn until(mut self, time: Option<AsOf>) -> Self {
        self.lists.retain(|(_, list)| time.is_none_or(|time| list.ingested_ms <= time.0));
        Self { until: time, ..self }
    }

    pub fn file_lists(&self) -> Vec<FileList<'_>> {
        let list = |at: usize| {
            let (roll, catalog) = &self.lists[at];
            let recorded = self.recorded.get(roll);
            FileList {
                roll: *roll,
                catalog,
                taken_in: recorded.map_or(Hlc::at(catalog.ingested_ms), |recorded| recorded.taken_in),
                deleted: recorded.and_then(|recorded| recorded.deleted),
                hidden: recorded.map(|recorded| &recorded.hidden),
            }
        };
        (0..self.lists.len()).map(list).collect()
    }

    /// The entries of each list, with their places in the whole list.
    pub fn entries_mut(&mut self) -> impl Iterator<Item = (RollId, Vec<(u32, &mut Entry)>)> {
        let excerpt = self.excerpt.as_ref();
        self.lists.iter_mut().map(move |(roll, list)| {
            let entries = (0..).zip(&mut list.entries);
            (*roll, entries.map(|(at, entry)| (whole_place(excerpt, roll, at), entry)).collect())
        })
    }

    pub fn shelf(&self) -> Shelf {
        if self.excerpt.is_some() {
            let mut shelf = Shelf::default();
            shelf.add_section(&self.file_lists(), &clock_of);
            return shelf;
        }
        let mut shelf = Shelf::until(&self.file_lists(), AsOf::millis(self.until), &clock_of);
        if self.until.is_some() {
            shelf.skip_hidden_versions();
        }
        shelf
    }

    pub fn listing(self) -> Listing {
        let shelf = self.shelf();
        let files = shelf.named();
        let successions = shelf.successions(&self.file_lists());
        let escape = Escape::for_paths(files.iter().map(|file| file.path.as_slice()));
        Listing { lists: self.lists, files, successions, escape, excerpt: self.excerpt }
    }
}

fn whole_place(excerpt: Option<&Excerpt>, roll: &RollId, at: u32) -> u32 {
    excerpt.map_or(at, |excerpt| excerpt.place(roll, at))
}

/// The time by which photos are numbered.
pub fn clock_of(file: &Entry) -> i64 {
    millis(Date::of(file).clock)
}

impl Listing {
    /// See [`Lists::of`].
    pub async fn of(
        engine: &Arc<Engine>,
        shoot: &ShootView,
        lists: Vec<(RollId, Catalog)>,
    ) -> Result<Self, Failure> {
        Self::as_of(engine, shoot, lists, None).await
    }

    /// The same as it was at a time.
    pub async fn as_of(
        engine: &Arc<Engine>,
        shoot: &ShootView,
        lists: Vec<(RollId, Catalog)>,
        time: Option<AsOf>,
    ) -> Result<Self, Failure> {
        let lists = Lists::of(engine, shoot, lists).await?.until(time);
        Ok(blocking(move || lists.listing()).await)
    }

    /// See [`Lists::bare`].
    pub fn bare(lists: Vec<(RollId, Catalog)>) -> Self {
        Lists::bare(lists).listing()
    }

    /// Whether a file of this name would be in this listing, rather than in another section of its shoot.
    pub fn covers(&self, name: &[u8]) -> bool {
        self.excerpt.as_ref().is_none_or(|excerpt| excerpt.covers(name))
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
                number: whole_place(self.excerpt.as_ref(), roll, *number),
                entry: catalog.entries.get(*number as usize)?,
                ingested_ms: catalog.entries.get(*number as usize)?.ingested_ms(catalog),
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
                succession: self.successions.get(&file.places[0]).copied(),
                version_of: file.version_of.as_deref(),
                file: file.file,
                photo: file.photo,
                number: file.number,
            })
        })
    }

    /// All lines of all lists.
    pub fn lines(&self) -> impl Iterator<Item = Place<'_>> {
        self.lists.iter().flat_map(|(roll, list)| {
            (0..).zip(&list.entries).map(|(at, entry)| Place {
                roll: *roll,
                number: whole_place(self.excerpt.as_ref(), roll, at),
                entry,
                ingested_ms: entry.ingested_ms(list),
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
fn recorded(node: &Node, names: &Names, shoot: &ShootView) -> Vec<Recorded> {
    let manifest = node.manifest();
    let of = |roll: &Roll| {
        let deleted = manifest.deletion(&roll.roll).filter(|_| manifest.is_trashed(roll));
        Recorded {
            roll: roll.clone(),
            taken_in: taken_in(manifest, &roll.roll),
            deleted: deleted.map(|deletion| deletion.at),
            hidden: manifest.hidden(roll),
        }
    };
    all_rolls(node, names, shoot).map(of).collect()
}

/// The rolls of a shoot, also those that show nothing any more.
pub(crate) fn all_rolls<'a>(
    node: &'a Node,
    names: &Names,
    shoot: &ShootView,
) -> impl Iterator<Item = &'a Roll> {
    let named = shoot.name.iter().flat_map(|name| names.rolls(node, name));
    let all = shoot.ids.iter().flat_map(|id| node.manifest().rolls_of(*id)).chain(named);
    BTreeMap::from_iter(all.map(|roll| (roll.roll, roll))).into_values()
}

/// See [`FileList::taken_in`].
pub fn taken_in(manifest: &Manifest, roll: &RollId) -> Hlc {
    let root = manifest.relative(roll).and_then(|relative| manifest.roll_timestamp(&relative.root));
    root.or_else(|| manifest.roll_timestamp(roll)).unwrap_or_default()
}
