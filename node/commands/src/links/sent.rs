//! Finds the versions that a link names, also after their shoot was renamed or merged.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use safelight_common::{Content, Failure, blocking};
use safelight_library::browse::album;
use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_library::lookup::locate::shoots_with;
use safelight_library::store::with_store;
use safelight_library::{Library, catch_up};
use safelight_proto::catalog::Entry;
use safelight_store::db::links::{Link, SentFile};

pub fn sent_file(file: &AlbumFile) -> SentFile {
    SentFile { mark: mark_of(&file.entry), version: Some((file.file, Content::of(&file.entry))) }
}

/// By which links of earlier releases name a file.
pub(crate) fn mark_of(entry: &Entry) -> [u8; 16] {
    let hash = blake3::keyed_hash(&entry.hash.0, entry.path_bytes());
    std::array::from_fn(|at| hash.as_bytes()[at])
}

/// Of a link's files, so many are asked for where their shoot has gone.
const MAX_TRACED: usize = 16;

/// What a link shows.
pub struct Sent {
    pub album: Arc<Album>,
    /// The numbers of the link's files in it.
    pub numbers: Vec<usize>,
    /// The other files. They may come back from the trash.
    pub(crate) absent: Vec<SentFile>,
}

impl Sent {
    /// Nothing where none of its files is left. A link shows one shoot: its own, else the one that has most of its files after a
    /// rename or merge. So what is split off for another client leaves it.
    pub async fn of(library: &Arc<Library>, link: &Link) -> Result<Option<Self>, Failure> {
        let id = link.id.clone();
        let files = with_store(&library.engine, move |store| store.link_files(&id)).await?;
        let sent = Self::among(library, &link.shoot, files.clone()).await?;
        if let Some(sent) = sent.as_ref().filter(|_| files.iter().any(|file| file.version.is_none())) {
            sent.note_ids(library, link, &files).await;
        }
        Ok(sent)
    }

    /// The same for these `files` of a link to `shoot`.
    pub(crate) async fn among(
        library: &Arc<Library>,
        shoot: &str,
        files: Vec<SentFile>,
    ) -> Result<Option<Self>, Failure> {
        if let Some(sent) = Self::within(library, shoot, files.clone(), true).await? {
            return Ok(Some(sent));
        }
        catch_up(&library.engine).await?;
        let (mut shoots, mut found) = (BTreeSet::new(), Vec::new());
        for (_, content) in files.iter().step_by(files.len() / MAX_TRACED + 1).filter_map(|file| file.version)
        {
            shoots
                .extend(shoots_with(&library.engine, content).await?.into_iter().map(|holder| holder.shoot));
        }
        for shoot in shoots {
            found.extend(Self::within(library, &shoot, files.clone(), false).await?);
        }
        Ok(found.into_iter().max_by_key(|sent| sent.numbers.len()))
    }

    /// In another shoot than the link's own, an equal file counts only if it was moved there.
    async fn within(
        library: &Arc<Library>,
        shoot: &str,
        mut absent: Vec<SentFile>,
        is_own: bool,
    ) -> Result<Option<Self>, Failure> {
        let Some(album) = album::find(library, shoot).await? else { return Ok(None) };
        Ok(blocking(move || {
            let (mut by_id, mut by_mark, mut found) = (HashMap::new(), HashMap::new(), BTreeSet::new());
            for (at, file) in album.files.iter().enumerate() {
                by_id.insert((file.file, file.entry.hash), at);
                by_mark.extend(
                    (is_own || file.entry.details.moved_from.is_some()).then(|| (sent_file(file).mark, at)),
                );
            }
            absent.retain(|file| {
                let at = file
                    .version
                    .and_then(|(id, content)| by_id.get(&(id, content.hash)))
                    .or_else(|| by_mark.get(&file.mark));
                found.extend(at.copied());
                at.is_none()
            });
            (!found.is_empty()).then(|| Self { album, numbers: found.into_iter().collect(), absent })
        })
        .await)
    }

    /// Gives a link of an earlier version the ids of its files, as far as they were found.
    async fn note_ids(&self, library: &Library, link: &Link, before: &[SentFile]) {
        let files: Vec<_> = self.files().map(sent_file).chain(self.absent.iter().copied()).collect();
        let (id, revision, is_news) = (link.id.clone(), link.revision, files != before);
        let noted = with_store(&library.engine, move |store| {
            store.change_link_with(&id, Some(&files), |now| now.revision == revision)
        });
        if is_news && let Err(failure) = noted.await {
            tracing::debug!(%failure, "a link of an earlier version gets the ids of its files later");
        }
    }

    pub fn files(&self) -> impl Iterator<Item = &AlbumFile> {
        self.numbers.iter().map(|at| &self.album.files[*at])
    }

    /// Whether a later version has taken the place of `file`, in her folders, too.
    pub fn is_outdated(&self, file: &AlbumFile) -> bool {
        file.is_earlier && !self.album.stands_in(file)
    }

    /// The same files in their latest versions.
    pub fn latest(&self) -> Vec<SentFile> {
        let latest = |file: &AlbumFile| {
            sent_file(self.album.file(&file.file_name).filter(|_| self.is_outdated(file)).unwrap_or(file))
        };
        self.files().map(latest).chain(self.absent.iter().copied()).collect()
    }

    /// Changes when a file leaves or joins, and not with names.
    pub fn fingerprint(&self) -> [u8; 16] {
        let mut hashes: Vec<_> = self.files().map(|file| file.entry.hash.0).collect();
        hashes.sort_unstable();
        let hash = blake3::hash(hashes.as_flattened());
        std::array::from_fn(|at| hash.as_bytes()[at])
    }

    pub fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.album, &other.album) && self.numbers == other.numbers
    }
}
