//! `/dav/drop/FOLDER`: a [landing folder](crate::landing::folders).

use std::io::SeekFrom;
use std::sync::Arc;

use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use futures::stream::{self, StreamExt, TryStreamExt};
use safelight_commands::App;
use safelight_commands::landing::LandingError;
use safelight_commands::serving::facts;
use safelight_common::{Failure, notice};
use safelight_engine::names::normal_name;
use safelight_library::browse::album;
use safelight_library::browse::stream::bytes;
use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_library::landing::Landing;
use safelight_library::landing::draft::{Draft, next_piece};
use safelight_library::landing::error::ReceiveError;
use safelight_library::landing::folders::{Condition, Spot};
use safelight_library::landing::{Dropped, DroppedFile};
use safelight_library::workers::landing::account::unlist_lost;
use safelight_proto::id::Hash;
use tokio::io::{AsyncReadExt, AsyncSeekExt};
use tokio_util::io::ReaderStream;

use super::xml::{self, Contents, Facts, all_of};
use super::{WRITING, names};
use crate::files::{Offer, begun, body};
use crate::frame::Refusal;
use crate::upload::{header, refusal};

/// Bytes of a waiting file that are read at a time.
const CHUNK: usize = 64 << 10;

pub async fn answer(app: &Arc<App>, path: &[String], request: Request) -> Result<Response, Refusal> {
    let landing = app.landing();
    let method = request.method().clone();
    let spot = spot_at(landing, path).map_err(refusal)?;
    unlist_lost(app.library()).await.map_err(refusal)?;
    let changed = match method.as_str() {
        "GET" | "HEAD" | "PROPFIND" | "LOCK" | "UNLOCK" => return read(app, spot, request).await,
        "PROPPATCH" => return patch(app, spot, request).await,
        "PUT" | "DELETE" | "MOVE" if spot.is_top() => Err(ReceiveError::ReadOnly.into()),
        "PUT" => put(landing, spot, request).await,
        "MKCOL" => landing.make_folder(spot).await.map(|()| done(true)),
        "DELETE" => landing.unlist(spot).await.map(|()| done(false)),
        "MOVE" => rename(landing, spot, request.into_parts().0.headers).await.map(done),
        _ => Ok((StatusCode::METHOD_NOT_ALLOWED, [("allow", WRITING)]).into_response()),
    };
    changed.map_err(refusal)
}

fn done(is_new: bool) -> Response {
    if is_new { StatusCode::CREATED } else { StatusCode::NO_CONTENT }.into_response()
}

fn spot_at(landing: &Landing, path: &[String]) -> Result<Spot, Failure> {
    let (folder, below) = path.split_first().ok_or(ReceiveError::ReadOnly)?;
    let folder = normal_name(folder);
    let known = landing.folders().into_iter().find(|known| known.name == folder);
    below
        .iter()
        .try_fold(Spot::of(known.ok_or(LandingError::NoLanding { folder })?), |spot, name| spot.join(name))
}

/// What `If-Match` and `If-None-Match` ask of what is there.
fn expecting(wanted: Option<&str>, unwanted: Option<&str>) -> impl Condition + use<> {
    let (wanted, unwanted) = (wanted.map(str::to_owned), unwanted.map(str::to_owned));
    move |there: Option<Dropped>| {
        let is_among = |tags: &str| {
            there.is_some_and(|there| {
                tags == "*" || there.file.is_some_and(|file| tags.contains(&file.hash.to_string()))
            })
        };
        let holds = wanted.as_deref().is_none_or(is_among) && !unwanted.as_deref().is_some_and(is_among);
        if holds { Ok(()) } else { Err(ReceiveError::NotAsExpected.into()) }
    }
}

async fn put(landing: &Arc<Landing>, spot: Spot, request: Request) -> Result<Response, Failure> {
    let (Parts { headers, .. }, body) = request.into_parts();
    if ["content-range", "oc-chunked"].iter().any(|name| headers.contains_key(*name)) {
        return Err(
            Failure::usage("partial uploads are not supported").next("send the whole file in one request")
        );
    }
    let number = |name| header(&headers, name)?.split('.').next()?.parse::<u64>().ok();
    // Finder sends in chunks, and says in a header of its own how long the file is.
    let length = number("content-length").or(number("x-expected-entity-length"));
    let modified_ms = number("x-oc-mtime").map(|seconds| seconds.saturating_mul(1000));
    let (mut draft, mut body) = (Draft::new(landing, length).await?, body.into_data_stream());
    while let Some(piece) = next_piece(&mut body).await? {
        draft = draft.write(&piece).await?;
    }
    let condition = expecting(header(&headers, "if-match"), header(&headers, "if-none-match"));
    let is_new = landing.put(draft, spot, modified_ms, condition).await?;
    Ok((modified_ms.map(|_| [("x-oc-mtime", "accepted")]), done(is_new)).into_response())
}

async fn rename(landing: &Arc<Landing>, from: Spot, headers: HeaderMap) -> Result<bool, Failure> {
    let to = header(&headers, "destination").and_then(|url| url.parse::<Uri>().ok());
    let to = names(to.ok_or(ReceiveError::UnusableName)?.path())?;
    let to = spot_at(landing, to.strip_prefix(&["drop".to_owned()]).ok_or(ReceiveError::ReadOnly)?)?;
    if to.folder.name != from.folder.name || from.contains(&to) || to.contains(&from) {
        return Err(ReceiveError::ReadOnly.into());
    }
    landing
        .rename(from, to, expecting(None, (header(&headers, "overwrite") == Some("F")).then_some("*")))
        .await
}

/// Of all properties only the date is kept, which Explorer sends after a file.
async fn patch(app: &Arc<App>, spot: Spot, request: Request) -> Result<Response, Refusal> {
    let (head, body) = request.into_parts();
    let xml = xml::read(body).await?;
    let date_ms = xml::date_in(&xml);
    let answer = read(app, spot.clone(), Request::from_parts(head, xml.into())).await?;
    if let Some(date_ms) = date_ms.filter(|_| answer.status() == StatusCode::MULTI_STATUS) {
        app.landing().set_date(spot, date_ms).await.map_err(refusal)?;
    }
    Ok(answer)
}

async fn read(app: &Arc<App>, spot: Spot, request: Request) -> Result<Response, Refusal> {
    let landing = app.landing();
    let method = request.method().clone();
    match (landing.look(&spot).await?, method.as_str()) {
        (Some(Dropped { file: Some(file), modified_ms }), "GET" | "HEAD") => {
            send(app, &spot, file, modified_ms, request.into_parts().0).await
        }
        (Some(listed), _) => xml::answer(request, facts(listed), contents(Arc::clone(landing), spot)).await,
        // Its file was moved or deleted under the lock.
        (None, "UNLOCK") => Ok(done(false)),
        // A lock on a new name makes an empty file.
        (None, "LOCK") => {
            let empty = Facts { modified_ms: 0, file: Some((0, Hash::of(&[]))) };
            let mut answer = xml::answer(request, empty, all_of(Vec::new())).await?;
            if answer.headers().contains_key("lock-token") {
                let draft = Draft::new(landing, Some(0)).await.map_err(refusal)?;
                landing.put(draft, spot, None, expecting(None, Some("*"))).await.map_err(refusal)?;
                *answer.status_mut() = StatusCode::CREATED;
            }
            Ok(answer)
        }
        (None, _) => Err(refusal(ReceiveError::NotListed)),
    }
}

fn facts(Dropped { modified_ms, file }: Dropped) -> Facts {
    Facts { modified_ms, file: file.map(|file| (file.bytes, file.hash)) }
}

fn contents(landing: Arc<Landing>, spot: Spot) -> Contents {
    let pages = stream::try_unfold((landing, spot, String::new()), |(landing, spot, after)| async move {
        let page = landing.page(&spot, after).await?;
        let last = page.last().map(|(name, _)| name.clone());
        let page = all_of(page.into_iter().map(|(name, listed)| (name, facts(listed))).collect());
        Ok::<_, Failure>(last.map(|last| (page, (landing, spot, last))))
    });
    pages.try_flatten().boxed()
}

/// A file from where it waits, else from the library.
async fn send(
    app: &Arc<App>,
    spot: &Spot,
    file: DroppedFile,
    modified_ms: u64,
    request: Parts,
) -> Result<Response, Refusal> {
    let offer = Offer {
        name: spot.name(),
        media_type: "application/octet-stream",
        bytes: file.bytes,
        tag: file.hash,
        modified_ms: Some(modified_ms),
    };
    let (answer, range) = offer.answer(&request.headers);
    let Some(range) = range.filter(|range| !range.is_empty() && request.method == Method::GET) else {
        return Ok(answer);
    };
    let chunks = if let Ok(mut waiting) = tokio::fs::File::open(app.landing().path(file.id)).await {
        let unread = |error: std::io::Error| Failure::new(notice!("the file cannot be read: {}", error));
        waiting.seek(SeekFrom::Start(range.start)).await.map_err(unread)?;
        ReaderStream::with_capacity(waiting.take(range.end - range.start), CHUNK).map_err(unread).boxed()
    } else {
        let gone = || {
            Refusal(
                StatusCode::GONE,
                Failure::new("this file was received, but the library no longer has it"),
            )
        };
        begun(bytes(
            app.library(),
            &in_library(app, &spot.folder.shoot, file).await?.ok_or_else(gone)?,
            range,
        ))
        .await?
    };
    Ok(answer.map(|_| body(chunks)))
}

/// By its content: its shoot may have been renamed since, or the file moved.
async fn in_library(app: &Arc<App>, shoot: &str, file: DroppedFile) -> Result<Option<AlbumFile>, Failure> {
    let look = |album: Arc<Album>| album.files.iter().find(|known| known.entry.hash == file.hash).cloned();
    if let Some(found) = album::find(app.library(), shoot).await?.and_then(look) {
        return Ok(Some(found));
    }
    for shoot in facts::shoots_with(app.engine(), file.bytes, file.hash).await? {
        if let Some(found) = album::find(app.library(), &shoot.to_string()).await?.and_then(look) {
            return Ok(Some(found));
        }
    }
    Ok(None)
}
