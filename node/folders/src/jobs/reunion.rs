//! Keeps a job one shoot when it arrives in a folder under another name.
//!
//! On arrival it cannot be told from the next client's folder with the photos of a card that was not formatted, so it becomes a new
//! shoot or a set of guests. The two can be told apart once the job has left its old folder.

use std::collections::BTreeSet;

use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Presence};

use super::names::{is_named_like, is_year_or_month, job_of};
use super::regrouping::{Transfer, TransferKind, rename_after, resident};
use super::shoots::{Shoot, Shoots};
use crate::tree::{Path, Tree, files, is_frame, path_of};

/// The photos that left a folder last, when their whole job had left it.
pub struct LastPhotos(pub BTreeSet<Hash>);

/// The next step that makes the job and its shoot one.
pub enum Reunion {
    /// The job has become a new shoot, which joins the old one. In this direction its versions come after the old one's.
    Merge(Transfer),
    /// The shoot has all files of the job. Records that name the `former` shoots get its name, after a `rename` if there is one.
    Relabel { rename: Option<Transfer>, former: BTreeSet<String> },
}

impl LastPhotos {
    /// `put_away` is the job's last state in that folder: see [`super::layout::Layout::put_away_in`].
    pub fn of(put_away: &Tree) -> Option<Self> {
        let last = BTreeSet::from_iter(
            photos(put_away).filter(|(_, file)| !file.is_guest).map(|(_, file)| file.hash),
        );
        (!last.is_empty()).then_some(Self(last))
    }

    /// The job of a folder that has all these photos. `records` are that folder's records of their contents.
    pub fn job_with_all(&self, records: &Tree) -> Option<Path> {
        let present = || photos(records).filter(|(_, file)| file.presence == Presence::There);
        let has_all = |job: &&[u8]| {
            let in_job = present().filter(|(path, _)| job_of(path) == *job);
            self.0.is_subset(&in_job.map(|(_, file)| file.hash).collect())
        };
        let jobs = BTreeSet::from_iter(present().map(|(path, _)| job_of(path)));
        jobs.into_iter().filter(|job| !is_year_or_month(job)).find(has_all).map(<[u8]>::to_vec)
    }

    /// Decides whether `job`, whose records are `in_job`, is the job of `shoot`. A single photo of its own rules that out, because a
    /// wrong merge would send it to this shoot's client.
    pub async fn reunion<E>(
        &self,
        shoot: &Shoot,
        is_named_by_folder: bool,
        job: &[u8],
        in_job: &Tree,
        library: &dyn Shoots<E>,
    ) -> Result<Option<Reunion>, E> {
        let own = shoot.photo_contents();
        let theirs = BTreeSet::from_iter(photos(in_job).map(|(_, file)| file.hash));
        let is_recognised =
            photos(in_job).any(|(_, file)| !file.is_guest && shoot.names.contains(&file.shoot));
        if is_recognised || theirs.len() < 2 || !theirs.is_subset(&own) {
            return Ok(None);
        }
        if let Some(other) = resident(in_job, shoot, library).await? {
            let has_its_own = other.photos().any(|photo| photo.is_from_card || !own.contains(&photo.hash));
            let merge = Transfer { from: other.title, into: shoot.title.clone(), kind: TransferKind::Merge };
            return Ok((!has_its_own).then_some(Reunion::Merge(merge)));
        }
        let mut rename = None;
        if is_named_by_folder && !is_named_like(job, &shoot.title) {
            rename = Some(rename_after(job, shoot, library).await?);
        }
        let labels = files(in_job).filter(|(_, file)| !file.is_guest).map(|(_, file)| file.shoot.clone());
        Ok(Some(Reunion::Relabel { rename, former: labels.chain(shoot.names.clone()).collect() }))
    }
}

fn photos(tree: &Tree) -> impl Iterator<Item = (&Path, &FileItem)> {
    files(tree).filter(|(key, _)| is_frame(path_of(key)))
}
