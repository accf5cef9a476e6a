//! Screen-sized JPEGs. They are made on demand by a child process, from bytes that are streamed out of the pieces.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use futures::StreamExt;
use safelight_common::{Failure, blocking};
pub use safelight_media::PREVIEW_PIXELS;
use safelight_media::{PREVIEW_SOURCE_BYTES_MAX, THUMBNAIL_PIXELS};

use super::stream::bytes;
use crate::cache::albums::AlbumFile;
use crate::context::Library;
use crate::listing::kind::Kind;
use crate::media::examiner;

/// Whether a picture larger than the thumbnail can be made of a file.
pub fn has_preview(file: &AlbumFile) -> bool {
    source(file).is_some()
}

/// The bytes to decode, and their orientation where only the RAW around them states it.
fn source(file: &AlbumFile) -> Option<(Range<u64>, Option<u8>)> {
    let details = &file.entry.details;
    if let Some((start, len)) = details.embedded {
        return Some((start..start + len, details.orientation.or(Some(1))));
    }
    let is_large = match details.pixels {
        Some((width, height)) => file.has_thumbnail() && width.max(height) > THUMBNAIL_PIXELS,
        // The first release recorded no details.
        None => details.sums.is_none(),
    };
    let is_picture = Kind::of(file.name.as_bytes()) == Kind::Photo;
    (is_large && is_picture && file.entry.bytes <= PREVIEW_SOURCE_BYTES_MAX)
        .then_some((0..file.entry.bytes, None))
}

/// Returns `None` if the file has no preview or cannot be decoded, and fails if its pieces cannot be read.
pub async fn preview(
    library: &Arc<Library>,
    file: &AlbumFile,
    longer_side: u16,
) -> Result<Option<Bytes>, Failure> {
    let Some((range, orientation)) = source(file) else { return Ok(None) };
    let (previews, key) = (&library.cache.previews, (file.entry.hash, longer_side));
    let kept = || previews.kept.get(&key).map(|jpeg| Option::clone(&jpeg));
    if let Some(jpeg) = kept() {
        return Ok(jpeg);
    }
    let turn = Arc::clone(&previews.making).acquire_owned().await;
    if let Some(jpeg) = kept() {
        return Ok(jpeg);
    }
    let (file_bytes, mut stream) = (range.end - range.start, bytes(library, file, range));
    let library = Arc::clone(library);
    blocking(move || {
        // The turn ends with the child, even if the browser has left before.
        let (_turn, runtime, mut failure) = (turn, tokio::runtime::Handle::current(), None);
        let next = || runtime.block_on(stream.next())?.map_err(|error| failure = Some(error)).ok();
        let jpeg = examiner()
            .preview(file_bytes, orientation, longer_side, std::iter::from_fn(next))
            .map(Bytes::from);
        failure.map_or(Ok(()), Err)?;
        library.cache.previews.kept.put(key, jpeg.clone(), jpeg.as_ref().map_or(0, Bytes::len));
        Ok(jpeg)
    })
    .await
}
