//! Extracts metadata and thumbnails from photos and videos.
//!
//! Input is untrusted, so all parsing runs in a child process with resource limits: [`serve`] is its entry point, and
//! [`Examiner`] is the parent's handle to it.

mod child;
mod date;
mod examiner;
mod formats;
#[doc(hidden)]
pub mod fuzzing;
mod span;
mod thumbnail;
mod wire;

pub use child::serve;
pub use examiner::Examiner;

/// Maximum size of an encoded thumbnail.
pub const THUMBNAIL_BYTES_MAX: usize = 64 * 1024;
/// Longer side of a thumbnail.
pub const THUMBNAIL_PIXELS: u32 = 320;
/// Longer side of a preview that fills a screen.
pub const PREVIEW_PIXELS: u16 = 2048;
/// Largest file that a preview is made of. The child holds it in memory.
pub const PREVIEW_SOURCE_BYTES_MAX: u64 = 320 << 20;

/// Metadata extracted from a file. Strings are trimmed, have no control characters and take at most 128 bytes.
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
    /// Present for every XMP sidecar, and for a photo or film whose own XMP has any.
    pub marks: Option<Marks>,
    /// The file is shorter than its own structure says.
    pub is_cut_short: bool,
    /// The file is a JPEG that lacks its end marker, and at most its last 16 by 16 pixels.
    pub is_whole_without_end: bool,
    /// Offset and length of the image data of a RAW, HEIF or film.
    pub payload: Option<(u64, u64)>,
}

/// Rating, colour label and keywords, from XMP.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Marks {
    /// 0 to 5. A rejected photo has 0.
    pub stars: u8,
    pub label: Option<String>,
    pub keywords: Vec<String>,
}

/// Capture time of a photo.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Taken {
    /// The camera's wall clock, counted from 1970 as if it were UTC.
    pub local_ms: i64,
    /// The offset of that clock from UTC.
    pub offset_minutes: Option<i16>,
    /// Only UTC is known, as in a plain MP4, and `local_ms` is that.
    pub is_utc: bool,
}

/// Selects whether to extract a thumbnail along with the metadata.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Want {
    Facts,
    FactsAndThumbnail,
}

/// Checks the magic bytes for a supported format. Pass the first 512 bytes or more.
pub fn is_media(first_bytes: &[u8]) -> bool {
    formats::reader_for(first_bytes).is_some()
}

/// Checks whether a file begins like an XMP sidecar, of which only the [`Marks`] are read.
pub fn is_sidecar(first_bytes: &[u8]) -> bool {
    formats::xmp::is_sidecar(first_bytes)
}

/// Checks whether a file is of a format for which [`Examined::is_cut_short`] is found out.
pub fn declares_length(first_bytes: &[u8]) -> bool {
    formats::length::check_for(first_bytes).is_some()
}
