//! `files`: the files of a shoot, as its catalogs list them.

use safelight_library::listing::as_of::AsOf;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use safelight_common::units::rfc3339;
use safelight_common::{Failure, Outcome, Reporter, blocking};
use safelight_engine::Engine;
use safelight_engine::rights::RightsError;
use safelight_library::catalogs::wait_for_catalogs;
use safelight_library::listing::date::{Date, format_clock};
use safelight_library::listing::groups::groups;
use safelight_library::listing::kind::Kind;
use safelight_library::listing::{Listed, Listing, Place, shown};
use safelight_library::restore::error::RestoringError;
use safelight_library::shoots::{ShootView, guess_shoot, list_shoots, report_guess};
use safelight_library::spelling::contains_loosely;
use safelight_proto::catalog::{Entry, Position};
use safelight_proto::id::RollId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

/// Lists the files of a shoot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Files {
    /// The shoot.
    pub shoot: String,
    /// Only the versions of the files with this in their path, the latest first.
    #[serde(default)]
    pub versions_of: Option<String>,
    /// As the shoot was at this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub as_of: Option<AsOf>,
}

impl Action for Files {
    type Document = FilesDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<FilesDoc>, Failure> {
        let (shoot, listing) = listing_of(&app.engine, &self.shoot, self.as_of, reporter).await?;
        let rolls: Vec<RollId> = shoot.rolls.iter().map(|roll| roll.roll).collect();
        let takers = app.engine.core.ask(move |node| {
            let taker = |roll| Some((roll, node.name_of(&node.manifest().taken_in_by(&roll)?)));
            rolls.into_iter().filter_map(taker).collect::<BTreeMap<RollId, String>>()
        });
        let takers = takers.await?;
        let files = blocking(move || {
            let listed: Vec<Listed<'_>> = listing.files(shown(&shoot)).collect();
            let with_photo = |group: Vec<usize>| {
                group.iter().map(|at| (&listed[*at], &listed[group[0]])).collect::<Vec<_>>()
            };
            let mut files: Vec<_> = groups(&listed).into_iter().flat_map(with_photo).collect();
            files.sort_by_key(|(file, _)| &file.name);
            if let Some(part) = self.versions_of {
                files.retain(|(file, _)| contains_loosely(&listing.latest_name(file), &part));
                files.sort_by_cached_key(|(file, _)| {
                    (file.latest_path(), file.is_earlier, Reverse(file.places[0].ingested_ms))
                });
                if files.is_empty() {
                    return Err(RestoringError::NoSuchFile { files: format!("'{part}'"), whole: self.shoot });
                }
            }
            Ok(files.into_iter().map(|(file, photo)| document(&listing, file, photo, &takers)).collect())
        });
        Ok(Outcome::done(FilesDoc { files: files.await? }))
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
    /// The path of its latest version, if this is an earlier one, or the other of two edits.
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
            taken: format_clock(date.clock),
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
        version_of: file.version_of.map(|_| listing.latest_name(file)),
        group: Some(photo.name.clone()),
        details: DetailsDoc::of(entry),
    }
}

/// The shoot that somebody wants to look at, and its files.
pub(crate) async fn listing_of(
    engine: &Arc<Engine>,
    text: &str,
    as_of: Option<AsOf>,
    reporter: &Reporter,
) -> Result<(ShootView, Listing), Failure> {
    if !engine.has_reading_key() {
        return Err(RightsError::VaultCannotRead.into());
    }
    let shoot = guess_shoot(&list_shoots(engine).await?, text)?;
    report_guess(&shoot, text, reporter);
    let catalogs = wait_for_catalogs(engine, &shoot.rolls, reporter).await?;
    let listing = Listing::as_of(engine, &shoot, catalogs, as_of).await?;
    Ok((shoot, listing))
}
