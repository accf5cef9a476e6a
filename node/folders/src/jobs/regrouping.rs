//! Decides how shoots follow their folders after the owner has moved photos: a job that was renamed gives its shoot the new name,
//! and photos in another job's folder join that job's shoot.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::guests::in_other_jobs;
use super::names::{is_named_like, is_year_or_month, names_for};
use super::shoots::{Members, Shoot, Shoots};
use crate::names::{caseless, normal_name};
use crate::scan::Scan;
use crate::snapshot::Snapshot;
use crate::tree::{Edits, Path, Tree, ancestors, files, is_frame, is_within, last_name, on_disk, parent};

/// The recorded names of the shoots that may no longer match a folder, each with whether its photos lay in a job named like it.
pub type Disturbed = BTreeMap<String, bool>;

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

/// The shoots whose own photos have moved to another folder, or have left one without photos. The jobs that photos went to count by
/// their names, because another studio may have made shoots of them already.
pub fn disturbed_by(scan: &Scan, next: &Snapshot) -> Disturbed {
    let moved = next.moved.iter().filter(|(from, to)| parent(from) != parent(to)).map(|(from, _)| from);
    let with_photos =
        BTreeSet::from_iter(scan.found.keys().filter(|path| is_frame(path)).map(|path| parent(path)));
    let gone = scan.gone().map(|(path, _)| path);
    let last = gone.filter(|path| next.edits.contains_key(*path) && !with_photos.contains(parent(path)));
    let mut shoots =
        shoots_of(moved.chain(last).filter_map(|path| Some((path, on_disk(scan.record(path)?)?))));
    for (from, to) in next.moved.iter().filter(|(_, to)| is_frame(to)) {
        if let Some(job) = ancestors(to).rfind(|folder| !is_year_or_month(folder) && !is_within(from, folder))
        {
            shoots.entry(String::from_utf8_lossy(last_name(job)).into_owned()).or_default();
        }
    }
    shoots
}

/// The edits that put guests at home in a job named like `shoot`, after another studio has split them off into it. `part` are that
/// shoot's records in one folder.
pub fn adopt_split_off(part: &Tree, shoot: &Shoot) -> Edits {
    let split_off = files(part).filter(|(path, file)| {
        file.is_guest
            && !shoot.names.contains(&normal_name(&file.shoot))
            && ancestors(path).any(|folder| is_named_like(folder, &shoot.title))
    });
    split_off.map(|(key, file)| (key.clone(), at_home(file, &shoot.title))).collect()
}

fn at_home(file: &FileItem, shoot: &str) -> Option<Item> {
    Some(Item::File(FileItem { shoot: shoot.to_owned(), is_guest: false, ..file.clone() }))
}

/// The shoots of the photos among `records` that are at home there.
pub fn shoots_of<'a>(records: impl Iterator<Item = (&'a Path, &'a FileItem)>) -> Disturbed {
    let mut shoots = Disturbed::new();
    for (path, file) in records.filter(|(path, file)| is_frame(path) && !file.is_guest) {
        let was_named = ancestors(path).any(|folder| is_named_like(folder, &file.shoot));
        *shoots.entry(file.shoot.clone()).or_default() |= was_named;
    }
    shoots
}

/// Whether `shoot` takes the name of its folder. The shoot of a card has the name that the owner typed, and so has one that she has
/// renamed since its files were recorded.
pub fn is_named_by_folder(shoot: &Shoot, disturbed: &Disturbed) -> bool {
    disturbed.iter().any(|(name, was_named)| *was_named && normal_name(name) == shoot.title)
        && shoot.photos().all(|photo| !photo.is_from_card)
}

/// A rename or split that makes a shoot match one of its folders.
pub struct Mismatch(Regrouping);

impl Mismatch {
    /// `part` are the shoot's records in one folder.
    pub fn all(part: &Tree, names: &BTreeSet<String>, is_named_by_folder: bool) -> Vec<Self> {
        decide(part, names, is_named_by_folder).into_iter().map(Self).collect()
    }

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
        let Regrouping::Split { job, photos } = &self.0 else {
            return rename_after(self.job(), shoot, library).await;
        };
        let into = match resident(in_job, shoot, library).await? {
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

/// The edits that put the files of the `former` shoots at home in a job, if `shoot` has them now. `in_job` are the job's records.
pub fn relabel(in_job: &Tree, former: &BTreeSet<String>, shoot: &str, members: &Members) -> Edits {
    let moved = files(in_job)
        .filter(|(_, file)| former.contains(&file.shoot) && members.contents.contains_key(&file.hash));
    moved.map(|(key, file)| (key.clone(), at_home(file, shoot))).collect()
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
