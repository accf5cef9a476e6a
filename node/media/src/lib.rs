//! Reads dates, cameras and thumbnails from photos and videos.
//!
//! Any file may be damaged, so all parsing happens in a child process with limits: [`serve`] is its main, and
//! [`Examiner`] is the parent's side.

mod child;
mod date;
mod examiner;
mod findings;
mod formats;
#[doc(hidden)]
pub mod fuzzing;
mod span;
mod thumbnail;
mod wire;

pub use child::serve;
pub use examiner::Examiner;

/// No thumbnail is larger.
pub const THUMBNAIL_BYTES_MAX: usize = 64 * 1024;

/// What a file says about itself. Strings are trimmed, have no control characters and take at most 128 bytes.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Examined {
    pub taken: Option<Taken>,
    /// Make and model, the make not repeated: "Canon EOS R6".
    pub camera: Option<String>,
    pub serial: Option<String>,
    pub lens: Option<String>,
    pub artist: Option<String>,
    /// Width and height as stored, before the orientation is applied.
    pub pixels: Option<(u32, u32)>,
    /// As in EXIF, 1 to 8.
    pub orientation: Option<u8>,
    /// Latitude and longitude in degrees.
    pub position: Option<(f64, f64)>,
    /// Offset and length of the largest complete, viewable JPEG inside a RAW.
    pub embedded: Option<(u64, u64)>,
    /// An upright JPEG whose longer side has 320 pixels, or fewer if the source is smaller.
    pub thumbnail: Option<Vec<u8>>,
}

/// When a photo was taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Taken {
    /// The camera's wall clock, counted from 1970 as if it were UTC.
    pub local_ms: i64,
    /// How far that clock was ahead of UTC.
    pub offset_minutes: Option<i16>,
    /// Only UTC is known, as in a plain MP4, and `local_ms` is that.
    pub is_utc: bool,
}

/// How much to find out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Want {
    Facts,
    FactsAndThumbnail,
}

/// Whether a file is worth examining. Only compares magic bytes; give it the first 512 or more.
pub fn is_media(first_bytes: &[u8]) -> bool {
    formats::reader_for(first_bytes).is_some()
}
