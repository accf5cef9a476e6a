//! `files`: the files of a shoot, as its catalogs list them.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use safelight_proto::catalog::{Catalog, Entry, Position};
use safelight_proto::id::RollId;
use safelight_proto::record::Roll;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::blobs::blocking;
use crate::browse::date::{Date, written};
use crate::browse::groups::groups;
use crate::browse::kind::Kind;
use crate::browse::listing::{Listed, Listing, Place, shown};
use crate::browse::spelling::has;
use crate::catalogs::CatalogError;
use crate::commands::Action;
use crate::commands::failure::{Explain, Failure, NodeError};
use crate::commands::outcome::Outcome;
use crate::commands::reporter::Reporter;
use crate::commands::restore::error::RestoringError;
use crate::commands::rights::RightsError;
use crate::commands::shoots::{ShootView, guess_shoot, shoots_now};
use crate::shell::Shell;
use crate::units::rfc3339;

/// Lists the files of a shoot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Files {
    /// The shoot.
    pub shoot: String,
    /// Only the versions of the files with this in their path, the latest first.
    #[serde(default)]
    pub versions_of: Option<String>,
}

impl Action for Files {
    type Document = FilesDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, shell: &Arc<Shell>, reporter: &Reporter) -> Result<Outcome<FilesDoc>, Failure> {
        files(shell, self, reporter).await
    }
}

/// `files`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FilesDoc {
    /// The files, by path.
    pub files: Vec<FileDoc>,
}

/// One file of a shoot.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FileDoc {
    /// Its path, relative to what was ingested.
    pub path: String,
    /// Its size.
    pub bytes: u64,
    /// BLAKE3, in hex.
    pub hash: String,
    /// Name of the node that took it in; null where that is not known.
    #[serde(default)]
    pub taken_in_by: Option<String>,
    /// When: RFC 3339, UTC.
    pub taken_in: Option<String>,
    /// The path of its latest version, if this is an earlier one.
    pub version_of: Option<String>,
    /// The path of the photo that it belongs to; its own where it is that photo.
    pub group: Option<String>,
    /// What it tells of itself.
    #[serde(flatten)]
    pub details: DetailsDoc,
}

/// What a file tells of itself; null where it does not, or where version 0.1.0 took it in.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct DetailsDoc {
    /// What it is.
    pub kind: Kind,
    /// What the camera's clock showed, corrected by `--clock`.
    pub taken: String,
    /// The time zone of that clock: `+02:00`.
    pub zone: Option<String>,
    /// It tells no date, so that is when it was last changed.
    pub guessed: bool,
    /// Make and model.
    pub camera: Option<String>,
    /// Of the camera.
    pub serial: Option<String>,
    /// The lens.
    pub lens: Option<String>,
    /// Width and height, as stored.
    pub pixels: Option<(u32, u32)>,
    /// As in EXIF, 1 to 8.
    pub orientation: Option<u8>,
    /// Latitude and longitude, in degrees.
    pub position: Option<[f64; 2]>,
    /// `previews` has a picture of it.
    pub thumbnail: bool,
    /// In hex.
    pub crc32: Option<String>,
    /// In hex.
    pub xxh64: Option<String>,
}

impl DetailsDoc {
    fn of(file: &Entry) -> Self {
        let (date, details) = (Date::of(file), &file.details);
        let known = |text: &String| (!text.is_empty()).then(|| text.clone());
        Self {
            kind: Kind::of(file.path_bytes()),
            taken: written(date.clock),
            zone: date.zone.map(|zone| zone.to_string()),
            guessed: date.is_guessed,
            camera: known(&details.camera),
            serial: known(&details.serial),
            lens: known(&details.lens),
            pixels: details.pixels,
            orientation: details.orientation,
            position: details.position.map(Position::degrees),
            thumbnail: details.thumbnail.is_some(),
            crc32: details.sums.map(|sums| format!("{:08x}", sums.crc32)),
            xxh64: details.sums.map(|sums| format!("{:016x}", sums.xxh64)),
        }
    }
}

/// Between two looks for a catalog that is on its way.
const CATALOG_PAUSE: Duration = Duration::from_secs(1);

/// The command `files`.
pub(super) async fn files(
    shell: &Arc<Shell>,
    request: Files,
    reporter: &Reporter,
) -> Result<Outcome<FilesDoc>, Failure> {
    let (shoot, listing) = listing_of(shell, &request.shoot, reporter).await?;
    let rolls: Vec<RollId> = shoot.rolls.iter().map(|roll| roll.roll).collect();
    let takers = shell.core.ask(move |node| {
        let taker = |roll| Some((roll, node.name_of(&node.manifest().taken_in_by(&roll)?)));
        rolls.into_iter().filter_map(taker).collect::<BTreeMap<RollId, String>>()
    });
    let takers = takers.await?;
    let files = blocking(move || {
        let listed: Vec<Listed<'_>> = listing.files(shown(&shoot)).collect();
        let with_photo =
            |group: Vec<usize>| group.iter().map(|at| (&listed[*at], &listed[group[0]])).collect::<Vec<_>>();
        let mut files: Vec<_> = groups(&listed).into_iter().flat_map(with_photo).collect();
        files.sort_by_key(|(file, _)| &file.name);
        if let Some(part) = request.versions_of {
            files.retain(|(file, _)| has(&listing.latest_name(file), &part));
            files.sort_by_cached_key(|(file, _)| {
                (file.latest_path(), file.is_earlier, Reverse(file.places[0].ingested_ms))
            });
            if files.is_empty() {
                return Err(RestoringError::NoSuchFile { files: format!("'{part}'"), whole: request.shoot });
            }
        }
        Ok(files.into_iter().map(|(file, photo)| document(&listing, file, photo, &takers)).collect())
    });
    Ok(Outcome::done(FilesDoc { files: files.await? }))
}

fn document(
    listing: &Listing,
    file: &Listed<'_>,
    photo: &Listed<'_>,
    takers: &BTreeMap<RollId, String>,
) -> FileDoc {
    let Place { roll, entry, ingested_ms, .. } = file.places[0];
    FileDoc {
        path: file.name.clone(),
        bytes: entry.bytes,
        hash: entry.hash.to_string(),
        taken_in_by: takers.get(&roll).cloned(),
        taken_in: Some(rfc3339(ingested_ms)),
        version_of: file.is_earlier.then(|| listing.latest_name(file)),
        group: Some(photo.name.clone()),
        details: DetailsDoc::of(entry),
    }
}

/// The shoot that somebody wants to look at, and its files.
pub async fn listing_of(
    shell: &Arc<Shell>,
    text: &str,
    reporter: &Reporter,
) -> Result<(ShootView, Listing), Failure> {
    if shell.reading_key.is_none() {
        return Err(RightsError::VaultCannotRead.into());
    }
    let shoot = guess_shoot(&shoots_now(shell).await?, text)?;
    tell_guess(&shoot, text, reporter);
    let listing = Listing::of(shell, &shoot, catalogs(shell, &shoot.rolls, reporter).await?).await?;
    Ok((shoot, listing))
}

/// Says which shoot was taken for a name that is not quite its own.
pub fn tell_guess(shoot: &ShootView, typed: &str, reporter: &Reporter) {
    if let Some(name) = shoot.name.as_ref().filter(|name| *name != typed) {
        reporter.notice(format!("The shoot is \"{name}\"."));
    }
}

/// The catalogs of `rolls`; those that are on their way are waited for as long as the caller has patience.
pub async fn catalogs(
    shell: &Arc<Shell>,
    rolls: &[Roll],
    reporter: &Reporter,
) -> Result<Vec<(RollId, Catalog)>, Failure> {
    let deadline = tokio::time::Instant::now() + reporter.patience();
    loop {
        let (worker, rolls) = (Arc::clone(shell), rolls.to_vec());
        let read = tokio::task::spawn_blocking(move || read(&worker, rolls)).await;
        match read.map_err(|error| Failure::from(NodeError::broke_off("listing files", error)))? {
            Ok(catalogs) => return Ok(catalogs),
            // The list may still be on its way from the node that took the files in.
            Err(_) if tokio::time::Instant::now() < deadline && !reporter.is_cancelled() => {
                reporter.notice("waiting for a list of files that is still on its way here");
                tokio::time::sleep(CATALOG_PAUSE).await;
            }
            Err(error) => {
                return Err(ListsError::Incomplete { reason: error.to_string() }.into());
            }
        }
    }
}

fn read(shell: &Shell, rolls: Vec<Roll>) -> Result<Vec<(RollId, Catalog)>, CatalogError> {
    let mut catalogs = Vec::with_capacity(rolls.len());
    for roll in rolls {
        let Some(key) = &shell.reading_key else { break };
        let catalog = shell.catalogs.catalog(shell.library, &roll, key)?;
        catalogs.push((roll.roll, catalog));
    }
    Ok(catalogs)
}

/// Reads how large the files are that rolls do not show, so that shoots can be told without them. What cannot
/// be read yet is counted in, and read the next time.
pub async fn measure_deleted(shell: &Arc<Shell>) -> Result<(), Failure> {
    if shell.reading_key.is_none() {
        return Ok(());
    }
    let asked = Arc::clone(shell);
    let unread = shell.core.ask(move |node| {
        let manifest = node.manifest();
        let unread = asked.names.unread(manifest).into_iter();
        let with_roll = unread.filter_map(|(id, mark)| {
            let (roll, _) = manifest.roll(&id)?;
            Some((roll.clone(), mark, manifest.hidden(roll)))
        });
        with_roll.collect::<Vec<_>>()
    });
    let unread = unread.await?;
    if unread.is_empty() {
        return Ok(());
    }
    let worker = Arc::clone(shell);
    let work = move || {
        for (roll, mark, hidden) in unread {
            let Some(key) = &worker.reading_key else { return };
            let Ok(catalog) = worker.catalogs.catalog(worker.library, &roll, key) else { continue };
            let entries = hidden.iter().filter_map(|place| catalog.entries.get(*place as usize));
            worker.names.read(roll.roll, mark, entries.map(|entry| entry.bytes).sum());
        }
    };
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|error| Failure::from(NodeError::broke_off("listing files", error)))
}

/// Why the files of a shoot cannot be listed.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum ListsError {
    #[error("the list of files is not complete on this computer: {reason}")]
    Incomplete { reason: String },
}

impl Explain for ListsError {
    fn next(&self) -> Option<String> {
        Some(match self {
            Self::Incomplete { .. } => {
                "`safelight status` says who does not answer; `restore` works without the list".into()
            }
        })
    }
}
