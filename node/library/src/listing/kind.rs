//! Kinds of files, by their endings.

use safelight_core::files::Rank;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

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
        match Rank::of(path) {
            Rank::Raw => Self::Raw,
            Rank::Photo => Self::Photo,
            Rank::Video => Self::Video,
            Rank::Sidecar => Self::Sidecar,
            Rank::Other => Self::Other,
        }
    }

    /// Whether it is a picture or a film.
    pub fn is_frame(self) -> bool {
        self < Self::Sidecar
    }
}
