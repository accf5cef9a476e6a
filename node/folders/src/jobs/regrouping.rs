//! Decides how shoots follow their folders after the owner has moved photos: a job that was renamed gives its shoot the new name,
//! and photos in another job's folder join that job's shoot.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};
use serde::{Deserialize, Serialize};

use super::guests::in_other_jobs;
use super::names::{is_named_like, is_year_or_month, names_for};
use super::shoots::{Shoot, Shoots};
use crate::names::{caseless, normal_name};
use crate::scan::Scan;
use crate::snapshot::Snapshot;
use crate::tree::{
    Edits, Path, Tree, ancestors, files, is_frame, is_within, join, last_name, on_disk, parent,
};

/// The shoots that may no longer match a folder, by their recorded names.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disturbed(BTreeMap<String, Disturbance>);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Disturbance {
    /// The folders that its photos lay in, and those above them.
    former_folders: BTreeSet<String>,
    /// Photos have moved within the folder. Otherwise they have only left it.
    has_moved: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Regrouping {
    /// All of the shoot lies in this folder, which no longer has its name.
    Rename { job: Path },
    /// These photos of the shoot lie in the folder of another job, and not in their own.
    Split { job: Path, photos: BTreeSet<Hash> },
}

/// Files go from one shoot to another, as by the `shoot` commands.
#[derive(Debug, Clone)]
pub struct Transfer {
    pub from: String,
    pub into: String,
    pub kind: TransferKind,
}

#[derive(Debug, Clone)]
pub enum TransferKind {
    Rename,
    Merge,
    /// These photos, with their sidecars.
    Split(BTreeSet<Hash>),
}

impl Disturbed {
    /// The shoots whose own photos `next` moves to another subfolder, or whose last photos in a subfolder it removes.
    pub fn by(scan: &Scan, next: &Snapshot) -> Self {
        let with_photos =
            BTreeSet::from_iter(scan.found.keys().filter(|path| is_frame(path)).map(|path| parent(path)));
        let gone = scan
            .gone()
            .filter(|(path, _)| next.edits.contains_key(*path) && !with_photos.contains(parent(path)));
        let mut shoots = Self::by_leaving(gone);
        for (from, _) in next.moved.iter().filter(|(from, to)| is_frame(to) && parent(from) != parent(to)) {
            shoots.note(scan.record(from).and_then(on_disk).map(|file| (from, file)).into_iter(), true);
        }
        shoots
    }

    pub fn by_leaving<'a>(records: impl Iterator<Item = (&'a Path, &'a FileItem)>) -> Self {
        let mut shoots = Self::default();
        shoots.note(records, false);
        shoots
    }

    /// The shoots of photos that have moved from these `records` to other subfolders.
    pub fn by_moving<'a>(records: impl Iterator<Item = (&'a Path, &'a FileItem)>) -> Self {
        let mut shoots = Self::default();
        shoots.note(records, true);
        shoots
    }

    fn note<'a>(&mut self, records: impl Iterator<Item = (&'a Path, &'a FileItem)>, has_moved: bool) {
        for (path, file) in records.filter(|(path, file)| is_frame(path) && !file.is_guest) {
            let known = self.0.entry(file.shoot.clone()).or_default();
            known
                .former_folders
                .extend(ancestors(path).map(|folder| String::from_utf8_lossy(folder).into_owned()));
            known.has_moved |= has_moved;
        }
    }

    pub fn add(&mut self, more: &Self) {
        for (shoot, new) in &more.0 {
            let known = self.0.entry(shoot.clone()).or_default();
            known.former_folders.extend(new.former_folders.iter().cloned());
            known.has_moved |= new.has_moved;
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the shoot with these present and former `names` is one of them.
    pub fn includes(&self, names: &BTreeSet<String>) -> bool {
        self.0.keys().any(|name| names.contains(&normal_name(name)))
    }

    fn of<'a>(&'a self, shoot: &'a Shoot) -> impl Iterator<Item = &'a Disturbance> {
        self.0.iter().filter(|(name, _)| shoot.names.contains(&normal_name(name))).map(|(_, how)| how)
    }

    /// Whether `shoot` takes the name of its folder. The shoot of a card has the name that the owner typed, and so has one that is
    /// not named like the folder which its photos came from.
    pub fn is_named_by_folder(&self, shoot: &Shoot) -> bool {
        let mut folders = self.of(shoot).flat_map(|how| &how.former_folders);
        folders.any(|folder| is_named_like(folder.as_bytes(), &shoot.title))
            && shoot.photos().all(|photo| !photo.is_from_card)
    }

    /// `part` are the records of `shoot` in the folder. A job that has only left causes none: the copies that stay behind, as in a
    /// portfolio, must not take its name or its photos.
    pub fn mismatches(&self, shoot: &Shoot, part: &Tree) -> Vec<Mismatch> {
        if !self.of(shoot).any(|how| how.has_moved) {
            return Vec::new();
        }
        decide(part, &shoot.names, self.is_named_by_folder(shoot)).into_iter().map(Mismatch).collect()
    }
}

/// A rename or split that makes a shoot match one of its folders.
pub struct Mismatch(Regrouping);

impl Mismatch {
    /// The folder that the photos lie in now.
    pub fn job(&self) -> &Path {
        let (Regrouping::Rename { job } | Regrouping::Split { job, .. }) = &self.0;
        job
    }

    /// Chooses the shoot that the photos go to. `in_job` are the records in [`Self::job`].
    pub async fn transfer<E>(
        &self,
        shoot: &Shoot,
        in_job: &Tree,
        library: &dyn Shoots<E>,
    ) -> Result<Transfer, E> {
        let resident = resident(in_job, shoot, library).await?;
        let Regrouping::Split { job, photos } = &self.0 else {
            // All of the shoot was dragged into the folder of another.
            if let Some(other) = resident.filter(|other| is_named_like(self.job(), &other.title)) {
                return Ok(Transfer {
                    from: shoot.title.clone(),
                    into: other.title,
                    kind: TransferKind::Merge,
                });
            }
            return rename_after(self.job(), shoot, library).await;
        };
        let into = match resident {
            Some(resident) => resident.title,
            None => name_for(job, shoot, library).await?.0,
        };
        Ok(Transfer { from: shoot.title.clone(), into, kind: TransferKind::Split(photos.clone()) })
    }
}

fn decide(part: &Tree, names: &BTreeSet<String>, has_folders_name: bool) -> Vec<Regrouping> {
    let photos = || files(part).filter(|(path, file)| is_frame(path) && file.presence != Presence::Removed);
    let guests = BTreeSet::from_iter(in_other_jobs(part, names).into_iter().map(|guest| guest.path));
    let at_home = || photos().filter(|(path, _)| !guests.contains(*path));
    let homes = BTreeSet::from_iter(at_home().flat_map(|(path, _)| ancestors(path)));
    let kept = BTreeSet::from_iter(at_home().map(|(_, file)| file.hash));

    let mut away = BTreeMap::<&[u8], BTreeSet<Hash>>::new();
    for (path, file) in photos().filter(|(path, file)| guests.contains(*path) && !kept.contains(&file.hash)) {
        // "Smith selects" beside "Smith" is a part of that job.
        let is_of_own_job = |job: &[u8]| {
            names.iter().any(|name| caseless(last_name(job)).contains(&caseless(name.as_bytes())))
        };
        let job = ancestors(path).rfind(|folder| !is_year_or_month(folder) && !homes.contains(folder));
        if let Some(job) = job.filter(|job| !is_of_own_job(job)) {
            away.entry(job).or_default().insert(file.hash);
        }
    }
    if away.len() > 1 || (away.len() == 1 && !kept.is_empty()) {
        return away
            .into_iter()
            .map(|(job, photos)| Regrouping::Split { job: job.to_vec(), photos })
            .collect();
    }

    // The job has moved as a whole.
    let named_from = |(path, file): (&Path, &FileItem)| {
        Some(path.strip_suffix(file.name.as_slice())?.strip_suffix(b"/")?.to_vec())
    };
    let job = photos().find_map(named_from).or_else(|| Some(away.keys().next()?.to_vec()));
    let is_renamed = |job: &Path| {
        let is_named = |folder: &[u8]| names.iter().any(|name| is_named_like(folder, name));
        !is_year_or_month(job)
            && !ancestors(job).chain([&job[..]]).any(is_named)
            && photos().all(|(path, _)| is_within(path, job))
    };
    Vec::from_iter(
        job.filter(|job| has_folders_name && is_renamed(job)).map(|job| Regrouping::Rename { job }),
    )
}

pub(super) async fn rename_after<E>(
    job: &[u8],
    shoot: &Shoot,
    library: &dyn Shoots<E>,
) -> Result<Transfer, E> {
    let (into, exists) = name_for(job, shoot, library).await?;
    let kind = if exists { TransferKind::Merge } else { TransferKind::Rename };
    Ok(Transfer { from: shoot.title.clone(), into, kind })
}

/// The shoot other than `own` that most files at home in a job belong to.
pub(super) async fn resident<E>(
    in_job: &Tree,
    own: &Shoot,
    library: &dyn Shoots<E>,
) -> Result<Option<Shoot>, E> {
    for file in one_file_of_each_shoot(in_job) {
        // The record may have a former name of its shoot.
        let mut candidates = vec![file.shoot.clone()];
        candidates.extend(library.holding(file).await?.into_iter().map(|holder| holder.shoot));
        for name in candidates {
            if let Some(other) = library.named(&name).await?
                && other.title != own.title
                && other.names.contains(&normal_name(&file.shoot))
            {
                return Ok(Some(other));
            }
        }
    }
    Ok(None)
}

/// The shoot with the most files comes first.
fn one_file_of_each_shoot(tree: &Tree) -> Vec<&FileItem> {
    let mut counts = BTreeMap::new();
    for (_, file) in files(tree).filter(|(_, file)| !file.is_guest && file.presence != Presence::Removed) {
        counts.entry(&file.shoot).or_insert((0, file)).0 += 1;
    }
    let mut counts = Vec::from_iter(counts.into_values());
    counts.sort_by_key(|(count, _)| std::cmp::Reverse(*count));
    counts.into_iter().map(|(_, file)| file).collect()
}

/// The first name for `job` that is free or whose shoot is the same job, and whether that shoot exists. Another studio may have found
/// the job under its new name first.
async fn name_for<E>(job: &[u8], shoot: &Shoot, library: &dyn Shoots<E>) -> Result<(String, bool), E> {
    let own = shoot.photo_contents();
    let mut names = names_for(job, String::from_utf8_lossy(last_name(job)).into_owned());
    loop {
        let name = names.next().unwrap_or_default();
        let Some(other) = library.named(&name).await? else { return Ok((name, false)) };
        let theirs = other.photo_contents();
        if other.title != shoot.title && 2 * own.intersection(&theirs).count() > own.len().max(theirs.len()) {
            return Ok((other.title, true));
        }
    }
}

/// The edits that give `shoot` the files of the `former` shoots and the guests in `job`, as far as it has them now. `records` are the
/// folder's records of its contents. Tombstones get the new name wherever they are, because a merge knows a cull by its shoot.
pub fn relabel(job: &[u8], records: &Tree, former: &BTreeSet<String>, shoot: &str) -> Edits {
    let mut edits = Edits::new();
    for (key, file) in files(records) {
        let mut new = FileItem { shoot: shoot.to_owned(), ..file.clone() };
        let is_meant = if file.presence == Presence::Removed {
            former.contains(&file.shoot)
        } else {
            new.is_guest = false;
            // A copy from another folder has its whole path for a name.
            if let Some(name) = file.name.strip_prefix(&join(job, b"")[..]).filter(|_| file.is_guest) {
                new.name = name.to_vec();
            }
            is_within(key, job) && (file.is_guest || former.contains(&file.shoot))
        };
        if is_meant && new != *file {
            edits.insert(key.clone(), Some(Item::File(new)));
        }
    }
    edits
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each photo is given by its path, and whether it was carried there.
    fn decided(photos: &[(&str, bool)], shoot: &str) -> Vec<String> {
        let record = |&(path, is_guest): &(&str, bool)| {
            let name = last_name(path.as_bytes()).to_vec();
            let file = FileItem {
                hash: Hash::of(&name),
                shoot: shoot.into(),
                name,
                is_guest,
                ..FileItem::default()
            };
            (path.into(), Item::File(file))
        };
        let told = |regrouping| match regrouping {
            Regrouping::Rename { job } => format!("rename to {}", job.escape_ascii()),
            Regrouping::Split { job, photos } => format!("{} to {}", photos.len(), job.escape_ascii()),
        };
        decide(&photos.iter().map(record).collect(), &[shoot.to_owned()].into(), true)
            .into_iter()
            .map(told)
            .collect()
    }

    #[test]
    fn dragged_photos_split_off_and_copies_or_selects_do_not() {
        let home = ("Clients/Smith/1.NEF", false);
        assert_eq!(decided(&[home, ("Clients/Jones/RAW/2.NEF", true)], "Smith"), ["1 to Clients/Jones"]);
        assert!(decided(&[home, ("Portfolio/1.NEF", true)], "Smith").is_empty());
        assert!(decided(&[home, ("Clients/Smith selects/2.NEF", true)], "Smith").is_empty());
        assert_eq!(decided(&[("A/1.NEF", true), ("B/2.NEF", true)], "Weekend"), ["1 to A", "1 to B"]);
    }

    #[test]
    fn a_shoot_is_renamed_with_its_folder_but_not_when_that_moves() {
        assert_eq!(decided(&[("2026/Smith/1.NEF", false)], "2026 untitled folder"), ["rename to 2026/Smith"]);
        assert!(decided(&[("Done/Smith/1.NEF", false)], "2026 Smith").is_empty());
        assert!(decided(&[("Smith/Selects/1.NEF", false)], "Smith").is_empty());
    }
}
