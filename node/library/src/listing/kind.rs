//! Kinds of files, by their endings.

use safelight_core::restore::names::{is_among, is_film, is_photo, is_raw};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Pictures that editors and scanners write.
const EDITED: &[&str] = &["png", "tif", "tiff", "webp", "gif", "psd", "psb"];
const SIDECARS: &[&str] = &["xmp", "aae", "thm", "wav", "lrv", "dop", "pp3", "cos"];

/// What a file is, the most original first.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    JsonSchema,
    clap::ValueEnum,
)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// RAW files and DNG.
    Raw,
    /// JPEG, HEIC, PNG, TIFF and the like.
    Photo,
    /// Films.
    Video,
    /// Edits and voice memos that belong to a photo.
    Sidecar,
    /// Everything else.
    #[default]
    Other,
}

impl Kind {
    pub fn of(path: &[u8]) -> Self {
        match &path[path.iter().rposition(|byte| *byte == b'.').unwrap_or(path.len())..] {
            ending if is_raw(ending) || is_among(&["dng"], ending) => Self::Raw,
            ending if is_film(ending) => Self::Video,
            ending if is_photo(ending) || is_among(EDITED, ending) => Self::Photo,
            ending if is_among(SIDECARS, ending) => Self::Sidecar,
            _ => Self::Other,
        }
    }

    /// Whether it is a picture or a film.
    pub fn is_frame(self) -> bool {
        self < Self::Sidecar
    }
}
