//! Files of a shoot as answers: downloads that can be resumed, thumbnails, larger pictures, films.

use std::ffi::OsStr;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use axum::body::Body;
use axum::http::header::{
    ACCEPT_RANGES, CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, ETAG,
    IF_MATCH, IF_RANGE, RANGE,
};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures::stream::{self, StreamExt, TryStreamExt};
use headers::{HeaderMapExt, LastModified};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use safelight_commands::App;
use safelight_common::Failure;
use safelight_common::units::is_unseen;
use safelight_library::browse::preview::{self, PREVIEW_PIXELS};
use safelight_library::browse::stream::{ByteStream, bytes};
use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_library::destination::names::tame_name;
use safelight_proto::id::Hash;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::WebError;
use crate::frame::Refusal;

/// A browser keeps pictures while somebody looks through them.
const PICTURE: [(HeaderName, &str); 2] =
    [(CONTENT_TYPE, "image/jpeg"), (CACHE_CONTROL, "private, max-age=600")];
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'-').remove(b'_');

/// Something to download.
pub struct Offer<'a> {
    pub name: &'a str,
    pub media_type: &'static str,
    pub bytes: u64,
    /// Changes with any of its bytes.
    pub tag: Hash,
    pub modified_ms: Option<u64>,
}

impl<'a> Offer<'a> {
    pub fn of(file: &'a AlbumFile) -> Self {
        Self {
            name: file.short_name(),
            media_type: download_type(&file.name),
            bytes: file.entry.bytes,
            tag: file.entry.hash,
            modified_ms: Some(modified_ms(file)),
        }
    }

    /// The answer to a request, as yet without a body, and which bytes belong into that; none where it is a refusal.
    pub fn answer(&self, request: &HeaderMap) -> (Response, Option<Range<u64>>) {
        let (tag, len) = (format!("\"{}\"", self.tag), self.bytes);
        let header = |name: HeaderName| request.get(name).map(|value| value.to_str().unwrap_or_default());
        if header(IF_MATCH).is_some_and(|tags| tags != "*" && !tags.split(',').any(|one| one.trim() == tag)) {
            return (StatusCode::PRECONDITION_FAILED.into_response(), None);
        }
        let is_same = header(IF_RANGE).is_none_or(|known| known == tag);
        let part = header(RANGE).filter(|_| is_same).and_then(|text| range_in(text, len));
        if part.as_ref().is_some_and(Range::is_empty) {
            let whole = [(CONTENT_RANGE, format!("bytes */{len}"))];
            return ((StatusCode::RANGE_NOT_SATISFIABLE, whole).into_response(), None);
        }
        let range = part.clone().unwrap_or(0..len);
        let answer = (
            if part.is_some() { StatusCode::PARTIAL_CONTENT } else { StatusCode::OK },
            part.map(|part| [(CONTENT_RANGE, format!("bytes {}-{}/{len}", part.start, part.end - 1))]),
            [(CONTENT_TYPE, self.media_type), (ACCEPT_RANGES, "bytes"), (ETAG, tag.as_str())],
            [
                (CONTENT_DISPOSITION, attachment(self.name)),
                (CONTENT_LENGTH, (range.end - range.start).into()),
            ],
            Body::empty(),
        );
        let mut answer = answer.into_response();
        if let Some(modified_ms) = self.modified_ms {
            answer.headers_mut().typed_insert(LastModified::from(http_time(modified_ms)));
        }
        (answer, Some(range))
    }
}

/// The date of a file: its own, else that of its ingest.
pub fn modified_ms(file: &AlbumFile) -> u64 {
    file.entry.modified_ns.and_then(|ns| u64::try_from(ns / 1_000_000).ok()).unwrap_or(file.ingested_ms)
}

/// A time that HTTP can write: none is later than the year 9999.
pub fn http_time(ms: u64) -> SystemTime {
    UNIX_EPOCH + Duration::from_millis(ms.min(253_402_300_799_000))
}

/// What a `Range` header asks of `len` bytes; nothing where it is not one range, so that all is sent.
fn range_in(header: &str, len: u64) -> Option<Range<u64>> {
    let number = |text: &str| text.parse::<u64>().ok();
    match header.strip_prefix("bytes=")?.trim().split_once('-')? {
        ("", last) => Some(len.saturating_sub(number(last)?)..len),
        (first, "") => Some(number(first)?..len),
        (first, last) => Some(number(first)?..number(last)?.saturating_add(1).min(len)),
    }
}

/// A file to save, or the part of it that is asked for.
pub async fn download(app: &Arc<App>, file: &AlbumFile, headers: &HeaderMap) -> Result<Response, Refusal> {
    let (mut answer, range) = Offer::of(file).answer(headers);
    if let Some(range) = range {
        *answer.body_mut() = body(begun(bytes(app.library(), file, range)).await?);
    }
    Ok(answer)
}

/// The same stream once its first bytes are here: until then there is time to say why they do not come.
pub async fn begun(mut chunks: ByteStream) -> Result<ByteStream, Refusal> {
    Ok(match chunks.try_next().await.map_err(unavailable)? {
        Some(first) => stream::iter([Ok(first)]).chain(chunks).boxed(),
        None => stream::empty().boxed(),
    })
}

/// A body that gives a chunk only when the last is sent. Left alone, the server would queue 400 kB for each slow client.
pub fn body(chunks: ByteStream) -> Body {
    struct Lent {
        chunk: Bytes,
        _turn: OwnedSemaphorePermit,
    }
    impl AsRef<[u8]> for Lent {
        fn as_ref(&self) -> &[u8] {
            &self.chunk
        }
    }
    Body::from_stream(stream::unfold(
        (chunks, Arc::new(Semaphore::new(1))),
        |(mut chunks, turns)| async move {
            let _turn = Arc::clone(&turns).acquire_owned().await.ok()?;
            let chunk = chunks.next().await?.map(|chunk| Bytes::from_owner(Lent { chunk, _turn }));
            Some((chunk, (chunks, turns)))
        },
    ))
}

/// The `Content-Disposition` that has a browser save something under this name, as far as every system allows it.
pub fn attachment(name: &str) -> HeaderValue {
    let name = tame_name(OsStr::new(&name.replace(|c| c == '/' || is_unseen(c), "_")));
    let name = name.to_string_lossy();
    let ascii = name.replace(|c: char| !c.is_ascii_alphanumeric() && !" .-()".contains(c), "_");
    let value =
        format!("attachment; filename=\"{ascii}\"; filename*=UTF-8''{}", utf8_percent_encode(&name, ENCODED));
    HeaderValue::try_from(value).expect("it is visible ASCII")
}

/// A film for a `<video>`, or the part of it that is asked for. No other file is served inline.
pub async fn film(app: &Arc<App>, file: &AlbumFile, headers: &HeaderMap) -> Result<Response, Refusal> {
    let media_type = film_type(&file.name).ok_or(WebError::NoSuchPage)?;
    Ok(play(download(app, file, headers).await?, media_type))
}

/// Turns the download of a film into an answer that a `<video>` plays.
pub fn play(mut answer: Response, media_type: &'static str) -> Response {
    if answer.status().is_success() {
        answer.headers_mut().remove(CONTENT_DISPOSITION);
        answer.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    }
    answer
}

/// The media type of a film that browsers may play. Whether one does depends on the codec.
pub fn film_type(name: &str) -> Option<&'static str> {
    match name.rsplit_once('.')?.1.to_ascii_lowercase().as_str() {
        // Chromium plays a MOV, but declines the type `video/quicktime`.
        "mp4" | "m4v" | "mov" => Some("video/mp4"),
        "webm" => Some("video/webm"),
        _ => None,
    }
}

/// The file's own small picture.
pub async fn thumbnail(app: &Arc<App>, album: &Album, file: &AlbumFile) -> Result<Response, Refusal> {
    picture(album.thumbnail(app.library(), file).await)
}

/// The screen-sized picture of a file. The thumbnail stands in while the file's pieces are out of reach.
pub async fn preview(app: &Arc<App>, album: &Album, file: &AlbumFile) -> Result<Response, Refusal> {
    match preview_jpeg(app, album, file, PREVIEW_PIXELS).await {
        Err(_) if file.has_thumbnail() => {
            Ok(([(CACHE_CONTROL, "no-store")], thumbnail(app, album, file).await?).into_response())
        }
        made => picture(made),
    }
}

/// A JPEG of a file with so many pixels on its longer side, else its thumbnail. It is encoded anew, so it is never the file itself.
pub async fn preview_jpeg(
    app: &Arc<App>,
    album: &Album,
    file: &AlbumFile,
    longer_side: u16,
) -> Result<Option<Bytes>, Failure> {
    match preview::preview(app.library(), file, longer_side).await? {
        Some(jpeg) => Ok(Some(jpeg)),
        None => album.thumbnail(app.library(), file).await,
    }
}

/// A JPEG as an answer.
pub fn picture(jpeg: Result<Option<Bytes>, Failure>) -> Result<Response, Refusal> {
    match jpeg.map_err(unavailable)? {
        Some(jpeg) => Ok((PICTURE, jpeg).into_response()),
        None => Err(Refusal(StatusCode::NOT_FOUND, Failure::new("there is no picture of this file"))),
    }
}

/// Whatever a file is, no browser shows or runs it under this type.
pub fn download_type(name: &str) -> &'static str {
    if is_jpeg(name) { "image/jpeg" } else { "application/octet-stream" }
}

pub fn is_jpeg(name: &str) -> bool {
    let ending = name.rsplit_once('.').map_or("", |(_, ending)| ending);
    ["jpg", "jpeg"].iter().any(|known| ending.eq_ignore_ascii_case(known))
}

fn unavailable(failure: Failure) -> Refusal {
    Refusal(StatusCode::SERVICE_UNAVAILABLE, failure)
}
