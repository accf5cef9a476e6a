//! Listings, properties and locks, by dav-server. It is shown the one file or folder that a request is about.

use std::future::ready;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, SystemTime};

use axum::BoxError;
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::Request;
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use chrono::DateTime;
use dav_server::DavHandler;
use dav_server::davpath::DavPath;
use dav_server::fakels::FakeLs;
use dav_server::fs::{
    DavDirEntry, DavFile, DavFileSystem, DavMetaData, FsError, FsFuture, FsResult, FsStream, OpenOptions,
    ReadDirMeta,
};
use futures::stream::{self, BoxStream, StreamExt, TryStreamExt};
use safelight_common::Failure;
use safelight_proto::id::Hash;

use crate::files::http_time;
use crate::frame::Refusal;

/// Of a request's XML. Its parser recurses with every tag, and would run out of stack.
const MAX_XML_BYTES: usize = 16 << 10;
const MAX_TAGS: usize = 128;
const XML_TIME: Duration = Duration::from_secs(30);

/// What a listing says of a file or folder.
#[derive(Debug, Clone, Copy)]
pub struct Facts {
    pub modified_ms: u64,
    /// Length and hash; nothing for a folder.
    pub file: Option<(u64, Hash)>,
}

impl Facts {
    pub fn folder(modified_ms: u64) -> Self {
        Self { modified_ms, file: None }
    }
}

/// What is in a folder, by name.
pub type Contents = BoxStream<'static, Result<(String, Facts), Failure>>;

pub fn all_of(contents: Vec<(String, Facts)>) -> Contents {
    stream::iter(contents).map(Ok).boxed()
}

/// Answers a request about something that exists, unless it is for the bytes of a file.
pub async fn answer(request: Request, facts: Facts, contents: Contents) -> Result<Response, Refusal> {
    let (mut head, body) = request.into_parts();
    if matches!(head.method, Method::GET | Method::HEAD) {
        return Ok(
            "This is a WebDAV folder. Open its address in Finder, Explorer or a sync app.\n".into_response()
        );
    }
    let depth = head.headers.get("depth").cloned();
    if head.method == "PROPFIND" && depth.as_ref().is_none_or(|depth| depth != "0" && depth != "1") {
        if depth.is_some_and(|depth| depth == "infinity") {
            let error = r#"<D:error xmlns:D="DAV:"><D:propfind-finite-depth/></D:error>"#;
            return Ok((StatusCode::FORBIDDEN, [("content-type", "application/xml")], error).into_response());
        }
        head.headers.insert("depth", HeaderValue::from_static("1"));
    }
    let xml = read(body).await?;
    let failed = Arc::<OnceLock<Failure>>::default();
    let subject =
        Subject { facts, contents: Arc::new(Mutex::new(Some(contents))), failed: Arc::clone(&failed) };
    // Locks are granted and keep nobody out: whoever writes second replaces nothing in the library.
    let handler =
        DavHandler::builder().filesystem(Box::new(subject)).locksystem(FakeLs::new()).build_handler();
    let response = handler.handle(Request::from_parts(head, Body::from(xml))).await;
    if response.status() != StatusCode::MULTI_STATUS {
        return Ok(response.map(Body::new));
    }
    // dav-server passes over what it cannot list, and a sync app would take that for deleted.
    let unless_failed = move |piece: Result<_, std::io::Error>| match failed.get() {
        Some(failure) => Err(BoxError::from(failure.clone())),
        None => piece.map_err(BoxError::from),
    };
    Ok(response.map(|body| Body::from_stream(body.map(unless_failed))))
}

/// The XML of a request.
pub async fn read(body: Body) -> Result<Bytes, Failure> {
    let xml = tokio::time::timeout(XML_TIME, to_bytes(body, MAX_XML_BYTES)).await.ok().and_then(Result::ok);
    xml.filter(|xml| is_modest(xml))
        .ok_or_else(|| Failure::usage("this request's XML is too large or too complex"))
}

/// The date that Windows sets in a `PROPPATCH`, in milliseconds since 1970.
pub fn date_in(xml: &[u8]) -> Option<u64> {
    let (_, rest) = str::from_utf8(xml).ok()?.split_once("Win32LastModifiedTime")?;
    let (date, _) = rest.split_once('>')?.1.split_once('<')?;
    DateTime::parse_from_rfc2822(date.trim()).ok()?.timestamp_millis().try_into().ok()
}

/// Few tags, and no entities that would make more; in UTF-8 or UTF-16.
fn is_modest(xml: &[u8]) -> bool {
    let text: Vec<u8> = xml.iter().copied().filter(|byte| *byte != 0).collect();
    memchr::memchr_iter(b'<', &text).count() <= MAX_TAGS
        && memchr::memmem::find(&text, b"<!DOCTYPE").is_none()
}

#[derive(Clone)]
struct Subject {
    facts: Facts,
    contents: Arc<Mutex<Option<Contents>>>,
    failed: Arc<OnceLock<Failure>>,
}

impl DavFileSystem for Subject {
    fn open<'a>(&'a self, _: &'a DavPath, _: OpenOptions) -> FsFuture<'a, Box<dyn DavFile>> {
        Box::pin(ready(Err(FsError::Forbidden)))
    }

    fn read_dir<'a>(
        &'a self,
        _: &'a DavPath,
        _: ReadDirMeta,
    ) -> FsFuture<'a, FsStream<Box<dyn DavDirEntry>>> {
        let (contents, failed) =
            (self.contents.lock().ok().and_then(|mut all| all.take()), Arc::clone(&self.failed));
        let entries = contents.ok_or(FsError::GeneralFailure).map(|contents| {
            let entries =
                contents.map_ok(|(name, facts)| Box::new(Entry { name, facts }) as Box<dyn DavDirEntry>);
            let note = move |failure| {
                failed.get_or_init(|| failure);
                FsError::GeneralFailure
            };
            entries.map_err(note).boxed()
        });
        Box::pin(ready(entries))
    }

    fn metadata<'a>(&'a self, _: &'a DavPath) -> FsFuture<'a, Box<dyn DavMetaData>> {
        Box::pin(ready(Ok(Box::new(self.facts) as _)))
    }
}

struct Entry {
    name: String,
    facts: Facts,
}

impl DavDirEntry for Entry {
    fn name(&self) -> Vec<u8> {
        self.name.clone().into_bytes()
    }

    fn metadata(&self) -> FsFuture<'_, Box<dyn DavMetaData>> {
        Box::pin(ready(Ok(Box::new(self.facts) as _)))
    }
}

impl DavMetaData for Facts {
    fn len(&self) -> u64 {
        self.file.map_or(0, |(bytes, _)| bytes)
    }

    fn modified(&self) -> FsResult<SystemTime> {
        Ok(http_time(self.modified_ms))
    }

    fn created(&self) -> FsResult<SystemTime> {
        self.modified()
    }

    fn is_dir(&self) -> bool {
        self.file.is_none()
    }

    fn etag(&self) -> Option<String> {
        self.file.map(|(_, hash)| hash.to_string())
    }
}
