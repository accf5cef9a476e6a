//! The files of a shoot in memory, for whoever asks for them one by one: pages, links, WebDAV.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use bytes::Bytes;
use safelight_common::{Failure, blocking};
use safelight_core::files::is_litter;
use safelight_engine::Engine;
use safelight_engine::resolve::NameError;
use safelight_engine::rights::RightsError;
use safelight_proto::id::ShootId;
use safelight_proto::record::Roll;

use super::{index, thumbnails};
use crate::cache::albums::{Album, AlbumFile};
use crate::catalogs::{ListsError, local_catalogs};
use crate::context::Library;
use crate::layout::{Revisions, Today};
use crate::listing::groups::groups;
use crate::listing::{Listed, Listing, all_rolls, shown};
use crate::restore::files::parts;
use crate::shoots::{ShootView, shoot_called, shoots_of};
use crate::store::with_store;

/// How long a list of files that is on its way here is waited for, and how often it is looked for.
const LIST_PATIENCE: Duration = Duration::from_secs(5);
const LIST_PAUSE: Duration = Duration::from_millis(500);

/// Opens the shoot with this full id or exact name.
pub async fn open(library: &Arc<Library>, shoot: &str) -> Result<Arc<Album>, Failure> {
    find(library, shoot).await?.ok_or_else(|| NameError::NoShoot { shoot: shoot.to_owned() }.into())
}

/// Like [`open`], but returns `None` if there is no such shoot.
pub async fn find(library: &Arc<Library>, shoot: &str) -> Result<Option<Arc<Album>>, Failure> {
    if !library.engine.has_reading_key() {
        return Err(RightsError::VaultCannotRead.into());
    }
    let (albums, key, began) = (&library.cache.albums, shoot.to_owned(), Instant::now());
    while began.elapsed() < LIST_PATIENCE {
        let version =
            library.engine.core.ask(|node| node.manifest().version()).await? + library.engine.names.version();
        let revisions = with_store(&library.engine, Revisions::read).await?;
        let lies_so = |album: &Arc<Album>| album.revision == revisions.of(&library.engine, &album.shoot);
        let is_fresh = |album: &Arc<Album>| album.version.load(Ordering::Relaxed) == version;
        if let Some(album) = albums.kept.get(&key).filter(is_fresh).filter(lies_so) {
            return Ok(Some(album));
        }
        let Some(shoot) = view(&library.engine, &key).await? else { return Ok(None) };
        let engine = Arc::clone(&library.engine);
        let counted = shoot.clone();
        let roll_count =
            library.engine.core.ask(move |node| all_rolls(node, &engine.names, &counted).count()).await?;
        let making = albums.making.lock().await;
        if let Some(album) = albums
            .kept
            .get(&key)
            .filter(|album| album.is_of(&shoot) && lies_so(album) && album.roll_count == roll_count)
        {
            album.version.store(version, Ordering::Relaxed);
            return Ok(Some(album));
        }
        if let Some(listing) = index::listing(library, &shoot).await? {
            let today = Today::of(&library.engine, &shoot, &listing).await?;
            let album =
                blocking(move || Album { roll_count, ..Album::new(shoot, &listing, &today, version) }).await;
            let weight = album.files.len();
            return Ok(Some(albums.kept.put(key, album, weight)));
        }
        drop(making);
        tokio::time::sleep(LIST_PAUSE).await;
    }
    Err(ListsError::Incomplete { reason: "part of it is still being copied to this computer".into() }.into())
}

/// The deleted files of a shoot, as far as their lists are here.
pub async fn deleted(library: &Arc<Library>, id: ShootId) -> Result<Option<Arc<Album>>, Failure> {
    // No shoot is asked for by such a name.
    let (albums, key) = (&library.cache.albums, format!("\0deleted {id}"));
    let _making = albums.making.lock().await;
    let version = library.engine.core.ask(|node| node.manifest().version()).await?;
    if let Some(album) =
        albums.kept.get(&key).filter(|album| album.version.load(Ordering::Relaxed) == version)
    {
        return Ok(Some(album));
    }
    let engine = Arc::clone(&library.engine);
    let shoot = library.engine.core.ask(move |node| {
        let (manifest, joined) = (node.manifest(), node.manifest().joined_away());
        let wanted = |roll: &Roll| !joined.contains(&roll.roll) && node.stored_bytes(&roll.roll) > 0;
        let mut shoot =
            shoots_of(node, &engine.names, wanted).into_iter().find(|shoot| shoot.ids.contains(&id))?;
        let others = |roll: &Roll| {
            let is_packed = manifest.relative(&roll.roll).is_some_and(|kin| !kin.elsewhere.is_empty());
            let (is_whole, deleted) = (manifest.is_trashed(roll) && !is_packed, manifest.deleted(roll));
            (
                roll.roll,
                (0..roll.files as u32).filter(|place| !is_whole && !deleted.contains(place)).collect(),
            )
        };
        shoot.hidden = shoot.rolls.iter().map(others).collect();
        Some(shoot)
    });
    let Some(shoot) = shoot.await? else { return Ok(None) };
    let lists = local_catalogs(&library.engine, &shoot.rolls).await?;
    let listing = Listing::of(&library.engine, &shoot, lists).await?;
    let album = blocking(move || Album::new(shoot, &listing, &Today::default(), version)).await;
    let weight = album.files.len();
    Ok(Some(albums.kept.put(key, album, weight)))
}

async fn view(engine: &Arc<Engine>, text: &str) -> Result<Option<ShootView>, Failure> {
    let Ok(id) = text.parse::<ShootId>() else { return shoot_called(engine, text).await };
    let asked = Arc::clone(engine);
    let name = engine.core.ask(move |node| {
        let mut rolls = node.manifest().rolls_of(id);
        rolls.find_map(|roll| asked.names.of(node, roll))
    });
    let name = name.await?;
    shoot_called(engine, name.as_deref().unwrap_or(text)).await
}

impl Album {
    fn new(shoot: ShootView, listing: &Listing, today: &Today, version: u64) -> Self {
        let mut listed: Vec<Listed<'_>> =
            listing.files(shown(&shoot)).filter(|file| !is_litter(file.path)).collect();
        listed.sort_by(|a, b| (&a.name, a.path).cmp(&(&b.name, b.path)));
        let file = |file: &Listed<'_>| AlbumFile {
            name: file.name.clone(),
            entry: file.entry().clone(),
            is_earlier: file.is_earlier,
            file_name: listing.latest_name(file),
            today: today.path(file).map(str::to_owned),
            is_culled: today.is_culled(file),
            file: file.file,
            ingested_ms: file.places[0].ingested_ms,
            photo: 0,
            places: file.places.iter().map(|place| parts(place.roll, place.entry)).collect(),
            thumbnail: thumbnails::place_of(file).map(|(roll, at)| (roll, at.start)),
        };
        let mut files: Vec<AlbumFile> = listed.iter().map(file).collect();
        for group in groups(&listed) {
            group.iter().for_each(|at| files[*at].photo = group[0]);
        }
        for (at, file) in listed.iter().enumerate().filter(|(_, file)| file.version_of.is_some()) {
            let name = listing.latest_name(file);
            if let Ok(latest) = files.binary_search_by(|file| file.name.cmp(&name)) {
                files[at].photo = files[latest].photo;
            }
        }
        Self {
            roll_count: shoot.rolls.len(),
            revision: today.revision,
            shoot,
            files,
            sheets: thumbnails::sheets(listed.into_iter()),
            version: version.into(),
        }
    }

    fn is_of(&self, shoot: &ShootView) -> bool {
        let own = &self.shoot;
        (&own.name, &own.rolls, &own.hidden, &own.deleted, own.hidden_bytes, own.rule)
            == (&shoot.name, &shoot.rolls, &shoot.hidden, &shoot.deleted, shoot.hidden_bytes, shoot.rule)
    }

    /// An album of some of its files, sorted by name. Each gets the name that is `given` for its id, or else that of its file,
    /// unless another has that.
    pub fn of_versions(&self, chosen: &[usize], given: &BTreeMap<String, String>) -> Self {
        let (mut unused, mut names) = (given.clone(), HashSet::new());
        let mut renamed: HashMap<_, _> = chosen
            .iter()
            .map(|at| &self.files[*at])
            .filter_map(|file| Some((file.name.clone(), unused.remove(&file.file.to_string())?)))
            .collect();
        let distinct = chosen
            .iter()
            .map(|at| &self.files[*at].name)
            .all(|name| names.insert(renamed.get(name).unwrap_or(name).clone()));
        if !distinct && !given.is_empty() {
            return self.of_versions(chosen, &BTreeMap::new());
        }
        let named = |file: &AlbumFile| {
            let name = renamed.remove(&file.name).unwrap_or_else(|| {
                if names.insert(file.file_name.clone()) { &file.file_name } else { &file.name }.clone()
            });
            AlbumFile { name, today: None, ..file.clone() }
        };
        let mut all: Vec<AlbumFile> = chosen.iter().map(|at| &self.files[*at]).map(named).collect();
        all.sort_by(|a, b| a.name.cmp(&b.name));
        let mut photos = HashMap::new();
        let files = all
            .into_iter()
            .enumerate()
            .map(|(at, file)| AlbumFile { photo: *photos.entry(file.photo).or_insert(at), ..file });
        let sheets = self.sheets.iter().map(|sheet| ((sheet.roll, sheet.number), sheet.thumbnails.clone()));
        Self {
            shoot: self.shoot.clone(),
            files: files.collect(),
            sheets: thumbnails::sheets_of(sheets.collect()),
            roll_count: self.roll_count,
            revision: self.revision,
            version: 0.into(),
        }
    }

    pub fn file(&self, name: &str) -> Option<&AlbumFile> {
        self.files.binary_search_by(|file| file.name.as_str().cmp(name)).ok().map(|at| &self.files[at])
    }

    /// The small JPEG of one of its files, if that has one.
    pub async fn thumbnail(
        &self,
        library: &Arc<Library>,
        file: &AlbumFile,
    ) -> Result<Option<Bytes>, Failure> {
        let Some((roll, offset)) = file.thumbnail else { return Ok(None) };
        match self.sheets.iter().find(|sheet| sheet.holds(roll, offset)) {
            Some(sheet) => sheet.one(library, offset).await,
            None => Ok(None),
        }
    }
}
