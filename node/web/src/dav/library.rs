//! `/dav/library`: a folder for each shoot, to read.
//!
//! A name that some system cannot hold, such as `Smith/Jones`, is tamed and marked with its hash: `Smith_Jones ~1a2b3c4d`. So it
//! stays apart from every other, and stays the same whatever else comes or goes.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::sync::Arc;

use axum::extract::Request;
use axum::http::Method;
use axum::response::Response;
use safelight_commands::App;
use safelight_common::{Failure, blocking};
use safelight_library::browse::album;
use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_library::destination::names::tame_name;
use safelight_library::landing::error::ReceiveError;
use safelight_library::shoots::list_shoots;
use safelight_library::spelling::marked_name;
use unicode_normalization::{UnicodeNormalization, is_nfc};

use super::folders;
use super::xml::{self, Facts, all_of};
use crate::files::{Offer, download, modified_ms};
use crate::frame::Refusal;
use crate::upload::refusal;

const MARK: &str = " ~";
const MARK_DIGITS: usize = 8;

enum Found {
    File(Box<AlbumFile>),
    Folder(Vec<(String, Facts)>),
}

/// Files, each with the rest of its path.
type Below<'a> = Vec<(&'a str, &'a AlbumFile)>;

pub async fn answer(app: &Arc<App>, path: &[String], request: Request) -> Result<Response, Refusal> {
    // Macs take accents apart.
    let mut path = path.iter().map(|name| name.nfc().collect::<String>()).collect::<Vec<_>>().into_iter();
    let Some(folder) = path.next() else {
        return folders(request, shoots(app).await?.into_keys().collect()).await;
    };
    let missing = || refusal(ReceiveError::NotListed);
    let shoot =
        if is_marked(&folder) { shoots(app).await?.remove(&folder).ok_or_else(missing)? } else { folder };
    let album = album::find(app.library(), &shoot).await?.ok_or_else(missing)?;
    match blocking(move || find(&album, path.as_slice())).await.ok_or_else(missing)? {
        Found::File(file) if request.method() == Method::HEAD => {
            Ok(Offer::of(&file).answer(request.headers()).0)
        }
        Found::File(file) if request.method() == Method::GET => {
            download(app, &file, &request.into_parts().0.headers).await
        }
        Found::File(file) => xml::answer(request, facts(&file), all_of(Vec::new())).await,
        Found::Folder(contents) => {
            let newest = contents.iter().map(|(_, facts)| facts.modified_ms).max().unwrap_or_default();
            xml::answer(request, Facts::folder(newest), all_of(contents)).await
        }
    }
}

/// The names of all shoots, by those of their folders.
async fn shoots(app: &Arc<App>) -> Result<BTreeMap<String, String>, Failure> {
    let all = list_shoots(app.engine()).await?;
    Ok(blocking(|| all.into_iter().filter_map(|shoot| shoot.name).map(|name| (shown(&name), name)).collect())
        .await)
}

fn find(album: &Album, path: &[String]) -> Option<Found> {
    // Nearly always a file is called what it is called.
    let (whole, inside) = (path.join("/"), path.join("/") + "/");
    let next = album.files.get(album.files.partition_point(|file| file.name < inside));
    let is_plain = !is_marked(&whole) && next.is_none_or(|file| !file.name.starts_with(&inside));
    if let Some(file) = album.file(&whole).filter(|_| is_plain && !path.is_empty()) {
        return Some(Found::File(Box::new(file.clone())));
    }
    let mut below: Below<'_> = album.files.iter().map(|file| (file.name.as_str(), file)).collect();
    for (at, name) in path.iter().enumerate() {
        let (mut folders, files) = contents(below);
        if let Some(file) = files.get(name).filter(|_| at + 1 == path.len()) {
            return Some(Found::File(Box::new((*file).clone())));
        }
        below = folders.remove(name)?;
    }
    let (folders, files) = contents(below);
    let newest = |below: Below<'_>| below.iter().map(|(_, file)| file.ingested_ms).max().unwrap_or_default();
    let folders = folders.into_iter().map(|(name, below)| (name, Facts::folder(newest(below))));
    Some(Found::Folder(folders.chain(files.into_iter().map(|(name, file)| (name, facts(file)))).collect()))
}

/// The folders and files of one folder, no two by the same name.
fn contents(below: Below<'_>) -> (BTreeMap<String, Below<'_>>, BTreeMap<String, &AlbumFile>) {
    let (mut folders, mut here) = (BTreeMap::<&str, Below<'_>>::new(), Vec::new());
    for (path, file) in below {
        match path.split_once('/') {
            Some((folder, rest)) => folders.entry(folder).or_default().push((rest, file)),
            None => here.push((path, file)),
        }
    }
    let folders: BTreeMap<_, _> = folders.into_iter().map(|(name, below)| (shown(name), below)).collect();
    let mut files = BTreeMap::new();
    for (name, file) in here {
        let mut name = shown(name);
        while folders.contains_key(&name) || files.contains_key(&name) {
            name = marked(&name);
        }
        files.insert(name, file);
    }
    (folders, files)
}

fn facts(file: &AlbumFile) -> Facts {
    Facts { modified_ms: modified_ms(file), file: Some((file.entry.bytes, file.entry.hash)) }
}

fn shown(name: &str) -> String {
    let is_text = !name.is_empty() && !name.contains(['/', char::REPLACEMENT_CHARACTER]) && is_nfc(name);
    if is_text && !is_marked(name) && tame_name(OsStr::new(name)) == name {
        name.to_owned()
    } else {
        marked(name)
    }
}

fn marked(name: &str) -> String {
    let tame = tame_name(OsStr::new(&name.replace('/', "_").nfc().collect::<String>()));
    let mark = format!("{MARK}{}", &blake3::hash(name.as_bytes()).to_hex()[..MARK_DIGITS]);
    marked_name(tame.as_encoded_bytes(), &mark)
}

fn is_marked(name: &str) -> bool {
    name.split(MARK).skip(1).any(|rest| rest.bytes().take_while(u8::is_ascii_hexdigit).count() == MARK_DIGITS)
}
