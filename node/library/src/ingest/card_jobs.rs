//! A card with several jobs on it. Photos that other shoots have stay out of this one, and a gap of hours can begin a new shoot.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::Arc;

use chrono::{Local, TimeZone};
use safelight_common::notice::public;
use safelight_common::units::{counted, plain, sample};
use safelight_common::{Content, Failure, Progress, Reporter, blocking, notice};
use safelight_core::files::split;
use safelight_engine::Engine;
use safelight_folders::jobs::cards::{is_of_another_shoot, sessions};
use safelight_platform::fs::times::modified_ns;
use safelight_store::Store;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::options::Options;
use super::rest_of_card::{Standing, Stored};
use super::survey::{Found, Source, sources};
use super::{Ingest, Settings, Wait, gaps, ingest_with, shoot_name};
use crate::context::Library;
use crate::listing::kind::Kind;
use crate::lookup::locate::shoots_with;

/// A card with more jobs than this is from a journey, and no split is offered.
const MAX_JOBS: usize = 6;

/// New photos on a card that were taken without a pause of hours.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardJob {
    /// The day of the first, such as `2026-11-21`.
    pub day: String,
    /// The times of the first and the last, such as `14:05 to 22:40`.
    pub hours: String,
    /// Photos and films.
    pub photos: u64,
    /// The modification time of the last, milliseconds since 1970.
    pub until_ms: i64,
}

/// The first part of a card, which goes to a shoot of its own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EarlierJob {
    /// The shoot, new or known.
    pub shoot: String,
    /// The modification time of its last photo, milliseconds since 1970.
    pub until_ms: i64,
}

/// The jobs among a card's `photos`, each given with its modification time, if several are new. Blocks.
pub(crate) fn new_jobs(store: &Store, mut photos: Vec<(i64, PathBuf)>) -> Vec<CardJob> {
    photos.sort();
    let is_known = |path: &PathBuf| {
        let like = path.metadata().ok().zip(Content::read_head(path).ok());
        like.is_some_and(|(meta, head)| store.has_file_like(meta.len(), head).unwrap_or(false))
    };
    let job = |photos: &[(i64, PathBuf)]| {
        let (until_ms, newest) = photos.last()?;
        let first = Local.timestamp_millis_opt(photos.first()?.0).single()?;
        let last = Local.timestamp_millis_opt(*until_ms).single()?;
        (!is_known(newest)).then(|| CardJob {
            day: first.date_naive().to_string(),
            hours: format!("{} to {}", first.format("%H:%M"), last.format("%H:%M")),
            photos: photos.len() as u64,
            until_ms: *until_ms,
        })
    };
    let jobs = Vec::from_iter(sessions(&photos).filter_map(job).take(MAX_JOBS + 1));
    if (2..=MAX_JOBS).contains(&jobs.len()) { jobs } else { Vec::new() }
}

/// Takes the earlier jobs of `request` into their shoots. The ingest of the whole card that follows accounts for every file.
pub(super) async fn take_earlier(
    library: &Arc<Library>,
    request: &Ingest,
    reporter: &Reporter,
) -> Result<(), Failure> {
    let mut jobs = request.options.earlier_jobs.clone();
    jobs.sort_by_key(|job| job.until_ms);
    for shoot in jobs.iter().map(|job| &job.shoot).chain([&request.shoot]) {
        shoot_name(shoot)?;
    }
    let paths = request.paths();
    let mut groups = blocking(move || {
        Vec::from_iter(photo_groups(&paths).into_iter().map(|group| (taken_ms(&group), group)))
    })
    .await;
    let files = groups.iter().map(|(_, group)| group.len() as u64).sum();
    let cards = request.paths().into_iter().map(|path| (path, files)).collect();
    let open = gaps::open(library, cards, &request.shoot).await;
    let taken = async {
        for EarlierJob { shoot, until_ms } in jobs {
            let own = groups.extract_if(.., |(taken_ms, _)| taken_ms.is_some_and(|time| time <= until_ms));
            let files = Vec::from_iter(own.flat_map(|(_, group)| group));
            if files.is_empty() {
                continue;
            }
            let options = Options { only_new: true, list_files: false, ..request.options.clone() };
            let part = Ingest { shoot, wait: Wait::Stored, by_listing: true, options, ..request.clone() };
            let settings = Settings { files: Some(files), is_part_of_card: true, ..Settings::default() };
            let done = ingest_with(library, part, reporter, settings).await?.document;
            reporter.notice(notice!(
                "{} stored in {}.",
                public(&counted(done.files_new, "new file", "new files")),
                plain(&done.shoot)
            ));
            done.working_copy.and_then(|copy| copy.problem).into_iter().for_each(|why| reporter.notice(why));
        }
        Ok(())
    };
    let taken = taken.await;
    if taken.is_err() {
        gaps::abandon(library, open).await;
    }
    taken
}

/// The files under `paths` that other shoots than `shoot` have, whole and readable: photos, with those of their sidecars that the
/// library has.
pub(super) async fn of_other_shoots(
    library: &Arc<Library>,
    paths: Vec<PathBuf>,
    only: Option<&[Source]>,
    shoot: &str,
    reporter: &Reporter,
) -> Result<HashMap<PathBuf, Content>, Failure> {
    let engine = &library.engine;
    let only = only.map(|files| BTreeSet::from_iter(files.iter().map(|file| &file.path)));
    let mut stored = Stored::new(library);
    let mut others = HashMap::new();
    let mut shoots = BTreeSet::new();
    for group in blocking(move || photo_groups(&paths)).await {
        if reporter.is_cancelled() || only.as_ref().is_some_and(|only| !only.contains(&group[0].path)) {
            continue;
        }
        // The photo comes first, and decides for the rest.
        for (at, source) in group.into_iter().enumerate() {
            let is_photo = Kind::of(source.name_bytes()).is_frame();
            let content = known_content(engine, &source).await.filter(|_| is_photo || at > 0);
            let holders = match content {
                Some(content) => shoots_with(engine, content).await?,
                None => Vec::new(),
            };
            match content.filter(|_| is_of_another_shoot(&holders, shoot, is_photo)) {
                Some(content) if matches!(stored.standing(content).await?, Standing::Sound(..)) => {
                    shoots.extend(holders.into_iter().map(|holder| holder.shoot).filter(|_| is_photo));
                    others.insert(source.path, content);
                }
                _ if at == 0 => break,
                _ => {}
            }
        }
        let files_done = others.len() as u64;
        reporter.progress(Progress {
            phase: "looking for photos of other shoots".into(),
            files_done,
            ..Progress::default()
        });
    }
    if !others.is_empty() {
        reporter.notice(notice!(
            "photos-of-other-shoots",
            "{} already in {}, and so not added to '{}'.",
            public(&counted(others.len() as u64, "file is", "files are")),
            sample(&Vec::from_iter(shoots)),
            plain(shoot)
        ));
    }
    Ok(others)
}

/// The content of a file, if the library has one of its length that begins like it. Other files are not read.
async fn known_content(engine: &Engine, source: &Source) -> Option<Content> {
    let store = Arc::clone(&engine.store);
    let Source { path, len, .. } = source.clone();
    blocking(move || {
        let may_be_known = len > 0
            && store.has_file_of_length(len).ok()?
            && store.has_file_like(len, Content::read_head(&path).ok()?).ok()?;
        may_be_known.then(|| Content::read(&path).ok())?
    })
    .await
}

/// The files of each stem, the most original first. Blocks.
fn photo_groups(paths: &[PathBuf]) -> Vec<Vec<Source>> {
    let mut groups = BTreeMap::<_, Vec<Source>>::new();
    for (root, found) in sources(paths) {
        if let Found::File(file) = found {
            groups.entry((root, split(file.name_bytes()).0.to_vec())).or_default().push(file);
        }
    }
    let mut groups = Vec::from_iter(groups.into_values());
    groups.iter_mut().for_each(|group| group.sort_by_key(|file| Kind::of(file.name_bytes())));
    groups
}

/// The modification time of a group's photo. Blocks.
fn taken_ms(group: &[Source]) -> Option<i64> {
    let photo = group.first().filter(|file| Kind::of(file.name_bytes()).is_frame())?;
    Some(modified_ns(&photo.path.metadata().ok()?).div_euclid(1_000_000))
}
