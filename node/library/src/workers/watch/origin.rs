//! To which shoot a file in a folder of jobs belongs, and under which name.
//!
//! A folder belongs to a shoot by the files that are at home in it: Safelight put them there, or took them in from there. Photos that
//! people bring from other shoots are guests. They speak for a folder only if there are several and it bears their shoot's name, as
//! after a restore. In doubt a folder becomes a shoot of its own, which shows nothing to another client.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use safelight_common::{Content, Failure};
use safelight_core::files::split;
use safelight_engine::Engine;
use safelight_folders::tree::{ancestors, last_name, parent};
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Presence};

use crate::deletions::pending::leaving;
use crate::folders::other_jobs::{is_named_after, is_year_or_month};
use crate::listing::kind::Kind;
use crate::listing::{Listing, shown};
use crate::lookup::locate::shoots_with;

use crate::shoots::shoot_called;

/// The shoot of files that lie in no folder with a name.
const LOOSE: &str = "Working folder";
/// So many of a folder's files are asked what its shoot is called by now.
const VOTERS: usize = 15;

/// A recorded file near the new ones.
pub struct Neighbour {
    pub path: Vec<u8>,
    content: Content,
    pub presence: Presence,
    shoot: String,
    name: Vec<u8>,
    is_guest: bool,
}

impl Neighbour {
    pub fn new(path: &[u8], file: &FileItem) -> Self {
        Self {
            path: path.to_vec(),
            content: Content::of_item(file),
            presence: file.presence,
            shoot: file.shoot.clone(),
            name: file.name.clone(),
            is_guest: file.is_guest,
        }
    }
}

pub struct Origins<'a> {
    /// The shoots that an import would give, by folder. Where there are any, they name new jobs.
    pub jobs: HashMap<Vec<u8>, String>,
    engine: &'a Arc<Engine>,
    /// The most original of the known files, for each stem.
    by_stem: HashMap<&'a [u8], &'a Neighbour>,
    /// The files that speak for each folder.
    by_folder: HashMap<&'a [u8], Vec<&'a Neighbour>>,
    /// The shoots of the folders that were asked for.
    elected: HashMap<Vec<u8>, String>,
    /// Which stem in the folder has a stem of a shoot.
    owners: HashMap<(String, Vec<u8>), Vec<u8>>,
    /// For each shoot that was looked at: what the latest version of each content is called.
    shoots: HashMap<String, HashMap<Hash, Vec<Vec<u8>>>>,
    /// Their paths, by shoot and in lower case.
    spellings: HashMap<(String, Vec<u8>), Vec<u8>>,
}

impl<'a> Origins<'a> {
    pub fn new(engine: &'a Arc<Engine>, known: impl Iterator<Item = &'a Neighbour>) -> Self {
        let mut known: Vec<&Neighbour> =
            known.filter(|file| !file.is_guest || file.presence == Presence::There).collect();
        known.sort_by_cached_key(|file| std::cmp::Reverse((file.presence as u8, Kind::of(&file.path))));
        let mut by_folder: HashMap<_, Vec<&Neighbour>> = HashMap::new();
        for file in &known {
            let speaks_for = |folder: &&[u8]| {
                !file.is_guest || (Kind::of(&file.path).is_frame() && is_named_after(folder, &file.shoot))
            };
            if let Some(folder) = ancestors(&file.path).find(speaks_for) {
                by_folder.entry(folder).or_default().push(file);
            }
        }
        by_folder.retain(|_, files| files.len() > 1 || !files[0].is_guest);
        Self {
            engine,
            by_stem: known.iter().map(|file| (split(&file.path).0, *file)).collect(),
            by_folder,
            elected: HashMap::new(),
            jobs: HashMap::new(),
            owners: HashMap::new(),
            shoots: HashMap::new(),
            spellings: HashMap::new(),
        }
    }

    /// No new file gets a name that one of these has: it would become a version of it.
    pub fn reserve(&mut self, present: impl Iterator<Item = &'a Neighbour>) {
        self.owners.extend(
            present.map(|file| {
                ((file.shoot.clone(), split(&file.name).0.to_vec()), split(&file.path).0.to_vec())
            }),
        );
    }

    /// Shoot and name for the file at `path`: those of its photo, else the shoot of the photos around it, else of its folder.
    pub async fn of(&mut self, path: &[u8]) -> Result<(String, Vec<u8>), Failure> {
        let (stem, ending) = split(path);
        if let Some(photo) = self.by_stem.get(stem).copied() {
            let (shoot, name) = self.now(photo).await?;
            return Ok((shoot.clone(), self.as_spelled(&shoot, [split(&name).0, ending].concat())));
        }
        let (shoot, name) = self.by_its_folder(path).await?;
        let owner =
            self.owners.entry((shoot.clone(), split(&name).0.to_vec())).or_insert_with(|| stem.to_vec());
        Ok((shoot, if owner == stem { name } else { path.to_vec() }))
    }

    /// Whether the file at `path` is a guest, or belongs to one.
    pub fn is_guest(&self, path: &[u8]) -> bool {
        self.by_stem.get(split(path).0).is_some_and(|photo| photo.is_guest)
    }

    async fn by_its_folder(&mut self, path: &[u8]) -> Result<(String, Vec<u8>), Failure> {
        let mut named = ancestors(path).filter(|folder| !is_year_or_month(folder));
        if let Some(folder) = named.clone().find(|folder| self.by_folder.contains_key(folder)) {
            let name = path[self.name_offset(folder)..].to_vec();
            return Ok((self.shoot_of(folder).await?, name));
        }
        if let Some((job, shoot)) =
            ancestors(path).chain([&b""[..]]).find_map(|folder| self.jobs.get_key_value(folder))
        {
            return Ok((shoot.clone(), path[job.len() + usize::from(!job.is_empty())..].to_vec()));
        }
        Ok(match named.next_back() {
            Some(folder) => {
                // There is a "Wedding" in every year.
                let name =
                    Some(last_name(folder)).filter(|name| name.first().is_some_and(u8::is_ascii_digit));
                (
                    String::from_utf8_lossy(name.unwrap_or(folder)).replace('/', " "),
                    path[folder.len() + 1..].to_vec(),
                )
            }
            None => (LOOSE.to_owned(), path.to_vec()),
        })
    }

    /// Where the name begins in the path of a new file in `folder`. Beside `Web/a.jpg` it is `Web/b.jpg`, however much later it comes.
    fn name_offset(&self, folder: &[u8]) -> usize {
        let neighbour = self.by_folder[folder].last().filter(|file| !file.is_guest);
        let top = neighbour.and_then(|file| file.path.strip_suffix(file.name.as_slice()));
        top.filter(|top| top.ends_with(b"/")).map_or(folder.len() + 1, <[u8]>::len)
    }

    /// The shoot that most of a folder's files are in now. One of them may have been split off, or be a logo that many shoots have.
    async fn shoot_of(&mut self, folder: &[u8]) -> Result<String, Failure> {
        if let Some(shoot) = self.elected.get(folder) {
            return Ok(shoot.clone());
        }
        let mut files = self.by_folder[folder].clone();
        let best = files[files.len() - 1];
        files.retain(|file| {
            file.presence == best.presence
                && Kind::of(&file.path).is_frame() == Kind::of(&best.path).is_frame()
        });
        let (mut votes, mut voters) = (HashMap::<String, usize>::new(), 0);
        for file in files.iter().step_by(files.len().div_ceil(VOTERS)) {
            *votes.entry(self.now(file).await?.0).or_default() += 1;
            voters += 1;
        }
        let majority = votes.into_iter().find(|(_, votes)| 2 * votes > voters);
        let shoot = majority.map_or_else(|| best.shoot.clone(), |(shoot, _)| shoot);
        self.elected.insert(folder.to_vec(), shoot.clone());
        Ok(shoot)
    }

    /// Where the library has a known file now: shoots are renamed, merged and split, on any studio.
    async fn now(&mut self, file: &Neighbour) -> Result<(String, Vec<u8>), Failure> {
        if let Some(name) = self.name_in(&file.shoot, file).await? {
            return Ok((file.shoot.clone(), name));
        }
        for (shoot, _) in shoots_with(self.engine, file.content).await? {
            if let Some(name) = self.name_in(&shoot, file).await? {
                return Ok((shoot, name));
            }
        }
        Ok((file.shoot.clone(), file.name.clone()))
    }

    async fn name_in(&mut self, shoot: &str, file: &Neighbour) -> Result<Option<Vec<u8>>, Failure> {
        if let Entry::Vacant(slot) = self.shoots.entry(shoot.to_owned()) {
            let names = slot.insert(HashMap::new());
            let Some(view) = shoot_called(self.engine, shoot).await? else { return Ok(None) };
            let (shown, leaving) = (shown(&view), leaving(&self.engine.store));
            let listing = Listing::of(self.engine, &view, Vec::new()).await?;
            for listed in listing.files(|roll, place| shown(roll, place) && !leaving.has(roll, place)) {
                names.entry(listed.entry().hash).or_default().push(listed.latest_path());
                self.spellings
                    .insert((shoot.to_owned(), listed.path.to_ascii_lowercase()), listed.path.to_vec());
            }
        }
        let names = self.shoots[shoot].get(&file.content.hash);
        Ok(names.and_then(|names| names.iter().find(|name| **name == file.name).or(names.first())).cloned())
    }

    /// A template may have changed the case of an ending.
    fn as_spelled(&self, shoot: &str, name: Vec<u8>) -> Vec<u8> {
        let known = self.spellings.get(&(shoot.to_owned(), name.to_ascii_lowercase()));
        known.filter(|known| split(known).0 == split(&name).0).cloned().unwrap_or(name)
    }
}

/// The names of the files right in each folder.
type Names<'a> = HashMap<&'a [u8], HashSet<&'a [u8]>>;

/// Tells a folder that was renamed from single photos that were carried to another job.
pub struct Moves<'a> {
    before: Names<'a>,
    now: Names<'a>,
    renamed: HashMap<(&'a [u8], &'a [u8]), bool>,
}

impl<'a> Moves<'a> {
    /// From the paths of the files before and now.
    pub fn new(before: impl Iterator<Item = &'a [u8]>, now: impl Iterator<Item = &'a [u8]>) -> Self {
        Self { before: names(before), now: names(now), renamed: HashMap::new() }
    }

    /// Whether a file was sorted within its folder, or moved along with it.
    pub fn stays_home(&mut self, from: &'a [u8], to: &'a [u8]) -> bool {
        let (old, new) = (parent(from), parent(to));
        if old == new || (!is_year_or_month(old) && ancestors(to).any(|folder| folder == old)) {
            return true;
        }
        *self.renamed.entry((old, new)).or_insert_with(|| {
            let (Some(before), Some(now)) = (self.before.get(old), self.now.get(new)) else { return false };
            let along = before.intersection(now).count();
            !self.now.contains_key(old) && along > 1 && 2 * along > before.len() && 2 * along >= now.len()
        })
    }
}

fn names<'a>(paths: impl Iterator<Item = &'a [u8]>) -> Names<'a> {
    let mut names = Names::new();
    for path in paths {
        names.entry(parent(path)).or_default().insert(last_name(path));
    }
    names
}
