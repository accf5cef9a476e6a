//! Named blobs in an iroh-blobs `FsStore`: a name is a tag, and a blob's first read is verified against its hash.
//!
//! The store is disposable. A damaged blob is a miss; a database that fails is deleted with all its blobs.
//!
//! Properties of iroh-blobs 0.104 that shape this file:
//! - Only `export_bao` verifies what it reads. With the tag's lookup that takes 0.2 ms, and a search reads thousands of
//!   blobs. So later reads go straight to the blob's file; the caller's decryption notices damage there.
//! - A write is acknowledged up to half a second before its commit, so a crash leaves files that the database does not
//!   know. Its garbage collector, the only way to delete a blob, misses those and runs on a timer. It is off, and
//!   [`BlobStore::retain`] deletes untagged files itself. The row of such a blob, its hash and size, stays behind.
//! - Inlined blobs would stay in the database's pages after their removal, so nothing is inlined.
//! - A database whose creation was interrupted never opens, and one whose commit failed answers nothing more.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::TryStreamExt;
use iroh_blobs::Hash;
use iroh_blobs::protocol::ChunkRanges;
use iroh_blobs::store::fs::FsStore;
use iroh_blobs::store::fs::options::{InlineOptions, Options};
use parking_lot::Mutex;
use safelight_common::Signal;
use safelight_platform::fs::file;
use tokio::runtime::Handle;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// A lazily opened store. Its methods block, and belong on the runtime's blocking threads.
pub(super) struct BlobStore {
    folder: PathBuf,
    database: PathBuf,
    options: Options,
    open: Mutex<Option<Arc<FsStore>>>,
    /// Keeps `retain` from deleting a blob that is not tagged yet.
    writing: Mutex<()>,
    /// The blobs that were read before, by name.
    verified: Mutex<HashMap<String, Hash>>,
    /// Raised when the open store is discarded.
    pub(super) discarded: Signal,
}

impl BlobStore {
    pub(super) fn new(folder: PathBuf) -> Self {
        Self {
            database: folder.join("blobs.db"),
            options: Options { inline: InlineOptions::NO_INLINE, ..Options::new(&folder) },
            folder,
            open: Mutex::default(),
            writing: Mutex::default(),
            verified: Mutex::default(),
            discarded: Signal::default(),
        }
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    /// Stores `bytes` under `name`, creating the store if necessary. A replaced blob goes with the next `retain`.
    pub(super) fn put(&self, name: &str, bytes: Vec<u8>) -> bool {
        let _writing = self.writing.lock();
        let added = self.run(true, async |store| Ok(store.add_bytes(bytes).with_named_tag(name).await?));
        self.verified.lock().remove(name);
        added.is_some()
    }

    /// Returns the blob that is tagged `name`.
    pub(super) fn get(&self, name: &str) -> Option<Vec<u8>> {
        let known = self.verified.lock().get(name).copied();
        if let Some(bytes) = known.and_then(|hash| fs::read(self.options.path.data_path(&hash)).ok()) {
            return Some(bytes);
        }
        self.run(false, async |store| {
            let Some(tag) = store.tags().get(name).await? else { return Ok(None) };
            let bytes = store.export_bao(tag.hash, ChunkRanges::all()).data_to_vec().await.ok();
            Ok(bytes.inspect(|_| _ = self.verified.lock().insert(name.to_owned(), tag.hash)))
        })?
    }

    /// Deletes every blob whose name is not `wanted`, and every stray file. Returns the remaining names.
    pub(super) fn retain(&self, wanted: impl Fn(&str) -> bool) -> BTreeSet<String> {
        let (_writing, paths) = (self.writing.lock(), &self.options.path);
        let names = self.run(false, async |store| {
            let (mut names, mut files) = (BTreeSet::new(), HashSet::from([self.database.clone()]));
            for tag in store.tags().list().await?.try_collect::<Vec<_>>().await? {
                let (name, data) = (String::from_utf8_lossy(tag.name.as_ref()), paths.data_path(&tag.hash));
                if wanted(&name) && data.exists() {
                    names.insert(name.into_owned());
                    files.extend([data, paths.outboard_path(&tag.hash)]);
                } else {
                    store.tags().delete(&tag.name).await?;
                }
            }
            self.remove_files_except(&files);
            Ok(names)
        });
        let names = names.unwrap_or_default();
        self.verified.lock().retain(|name, _| names.contains(name));
        names
    }

    /// Runs `operation` on the store, and discards the store if it fails.
    fn run<T>(&self, create: bool, operation: impl AsyncFnOnce(&FsStore) -> Result<T>) -> Option<T> {
        let store = self.open(create)?;
        let failed = |error: &_| {
            tracing::debug!(%error, "the cache failed and starts anew");
            let mut open = self.open.lock();
            // Another thread may have replaced it already.
            if open.as_ref().is_some_and(|open| Arc::ptr_eq(open, &store)) {
                self.discard(&mut open);
            }
        };
        Handle::current().block_on(operation(&store)).inspect_err(failed).ok()
    }

    /// Returns the open store, opening it if necessary. Files without a usable database are deleted.
    fn open(&self, create: bool) -> Option<Arc<FsStore>> {
        let load = || {
            let load = FsStore::load_with_opts(self.database.clone(), self.options.clone());
            let loaded = Handle::current().block_on(load).map(Arc::new);
            loaded.inspect_err(|error| tracing::debug!(%error, "the cache does not open")).ok()
        };
        let (mut open, exists) = (self.open.lock(), self.database.exists());
        if exists && open.is_none() {
            *open = load();
        }
        if !exists || open.is_none() {
            self.discard(&mut open);
            *open = create.then(load).flatten();
        }
        open.clone()
    }

    /// Closes the store and deletes its files.
    fn discard(&self, open: &mut Option<Arc<FsStore>>) {
        if let Some(store) = open.take() {
            // An error means that the database has stopped already.
            let _ = Handle::current().block_on(store.shutdown());
            self.discarded.raise();
        }
        self.remove_files_except(&HashSet::new());
    }

    /// Also removes the loose files that versions up to 0.2 keep in the folder. Failures are retried by the next call.
    fn remove_files_except(&self, kept: &HashSet<PathBuf>) {
        let folders = [&self.folder, &self.options.path.data_path, &self.options.path.temp_path];
        let entries = folders.into_iter().flat_map(fs::read_dir).flatten().flatten();
        for path in entries.map(|entry| entry.path()).filter(|path| !kept.contains(path)) {
            let _ = file::remove(path);
        }
    }

    /// Commits and closes the database, as if the process had ended.
    #[cfg(test)]
    pub(super) fn close(&self) {
        self.verified.lock().clear();
        Handle::current().block_on(self.open.lock().take().unwrap().shutdown()).unwrap();
    }
}
