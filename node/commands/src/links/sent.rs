//! Finds the versions that a link names, in whichever shoots they are now.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use safelight_common::{Content, Failure, blocking};
use safelight_library::browse::album;
use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_library::journal::with_store;
use safelight_library::lookup::locate::shoots_with;
use safelight_library::{Library, catch_up};
use safelight_store::db::links::{Link, SentFile};

pub fn sent_file(file: &AlbumFile) -> SentFile {
    let hash = blake3::keyed_hash(&file.entry.hash.0, file.entry.path_bytes());
    SentFile {
        mark: std::array::from_fn(|at| hash.as_bytes()[at]),
        version: Some((file.file, Content::of(&file.entry))),
    }
}

#[derive(Default)]
pub struct Sent {
    /// Each with the numbers of the link's files in it.
    pub albums: Vec<(Arc<Album>, Vec<usize>)>,
    /// Files that no shoot shows now. They may come back from the trash.
    absent: Vec<SentFile>,
}

impl Sent {
    pub async fn of(library: &Arc<Library>, link: &Link) -> Result<Self, Failure> {
        let id = link.id.clone();
        let mut sent = Self {
            albums: Vec::new(),
            absent: with_store(library, move |store| store.link_files(&id)).await?,
        };
        let has_bare_marks = sent.absent.iter().any(|file| file.version.is_none());
        let mut asked = HashSet::from([link.shoot.clone()]);
        sent = sent.look_in(library, &link.shoot, true).await?;
        if !sent.absent.is_empty() {
            catch_up(&library.engine).await?;
        }
        let mut tried = 0;
        while let Some(file) = sent.absent.get(tried).copied() {
            let shoots = if let Some((_, content)) = file.version {
                shoots_with(&library.engine, content).await?
            } else {
                Vec::new()
            };
            for (shoot, _) in shoots.into_iter().filter(|(shoot, _)| asked.insert(shoot.clone())) {
                sent = sent.look_in(library, &shoot, false).await?;
            }
            tried += usize::from(sent.absent.get(tried) == Some(&file));
        }
        if has_bare_marks && !sent.albums.is_empty() && sent.absent.iter().all(|file| file.version.is_some())
        {
            let (id, files): (_, Vec<_>) =
                (link.id.clone(), sent.files().map(sent_file).chain(sent.absent.iter().copied()).collect());
            let revision = link.revision;
            if let Err(failure) = with_store(library, move |store| {
                store.change_link_with(&id, Some(&files), |now| now.revision == revision)
            })
            .await
            {
                tracing::debug!(%failure, "a link of an earlier version gets the ids of its files later");
            }
        }
        Ok(sent)
    }

    /// In another shoot than its own, an equal file counts only if it was moved there.
    async fn look_in(mut self, library: &Arc<Library>, shoot: &str, is_own: bool) -> Result<Self, Failure> {
        let Some(album) = album::find(library, shoot).await? else { return Ok(self) };
        Ok(blocking(move || {
            let (mut by_id, mut by_mark) = (HashMap::new(), HashMap::new());
            for (at, file) in album.files.iter().enumerate() {
                by_id.insert((file.file, file.entry.hash), at);
                by_mark.extend(
                    (is_own || file.entry.details.moved_from.is_some()).then(|| (sent_file(file).mark, at)),
                );
            }
            let mut found = Vec::new();
            self.absent.retain(|file| {
                let at = file
                    .version
                    .and_then(|(id, content)| by_id.get(&(id, content.hash)))
                    .or_else(|| by_mark.get(&file.mark));
                found.extend(at);
                at.is_none()
            });
            found.sort_unstable();
            found.dedup();
            self.albums.extend((!found.is_empty()).then_some((album, found)));
            self
        })
        .await)
    }

    pub fn files(&self) -> impl Iterator<Item = &AlbumFile> {
        self.albums.iter().flat_map(|(album, files)| files.iter().map(|at| &album.files[*at]))
    }

    /// The same files in their latest versions.
    pub fn latest(&self) -> Vec<SentFile> {
        let mut all = self.absent.clone();
        for (album, files) in &self.albums {
            let files = files.iter().map(|at| &album.files[*at]);
            all.extend(files.map(|file| {
                sent_file(album.file(&file.file_name).filter(|_| file.is_earlier).unwrap_or(file))
            }));
        }
        all
    }

    pub fn is_same(&self, other: &Self) -> bool {
        self.albums.len() == other.albums.len()
            && self.albums.iter().zip(&other.albums).all(|(a, b)| Arc::ptr_eq(&a.0, &b.0) && a.1 == b.1)
    }
}
