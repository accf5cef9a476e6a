//! The durable write: fsync, rename, fsync of the directory, read-back past the page cache, outboard; only then
//! [`Durable`].

use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use safelight_core::code::TreeHasher;
use safelight_platform::fs::durable::{sync_dir, sync_file};
use safelight_platform::fs::file;
use safelight_proto::id::Hash;

use super::condition::{aside, size_of};
use super::durable::{Durable, Sealed, ShardDraft};
use super::volume::{FsVolume, Inner};
use crate::bao::tree::read_rest_of_tree;
use crate::error::{Damage, DriveError, Result};
use crate::groups::Groups;

/// A shard file that has its name, and has yet to be proven.
struct Named {
    hash: Hash,
    len: u64,
    /// See [`Sealed::read_back`].
    read_back: TreeHasher,
}

impl FsVolume {
    /// Makes written shards durable, each under the hash it is to have. Many at once share the fsyncs of
    /// directories. One that reads back as something else is moved aside; the others are not
    /// affected.
    pub async fn finish(&self, drafts: Vec<(ShardDraft, Hash)>) -> Vec<Result<Durable>> {
        let count = drafts.len();
        let seal = move || drafts.into_iter().map(|(draft, hash)| (hash, draft.seal())).collect::<Vec<_>>();
        match self.0.work(move |_| Ok(seal())).await {
            Ok(sealed) => self.place(sealed).await,
            // The drafts went along with the volume.
            Err(_) => (0..count).map(|_| Err(Inner::closing())).collect(),
        }
    }

    /// Takes a shard file that the ledger does not know into account: makes it durable and verifies all of
    /// it. One that is not what its name says is moved aside.
    pub async fn adopt(&self, hash: Hash) -> Result<Durable> {
        let _one = self.0.placing.lock().await;
        match self.try_adopt(hash).await {
            Err(error) if error.is_failed_read() => {
                let note = move |inner: &Arc<Inner>| {
                    inner.note_failed_read(hash, &error);
                    Err(error)
                };
                self.0.work(note).await
            }
            adopted => adopted,
        }
    }

    async fn try_adopt(&self, hash: Hash) -> Result<Durable> {
        let sync = move |inner: &Arc<Inner>| {
            let path = inner.folders.shard(hash);
            match fs::metadata(&path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Err(DriveError::NotHere(hash)),
                Err(error) => Err(inner.fail(hash, error)),
                Ok(meta) => {
                    let synced = sync_file(&path).and_then(|()| sync_dir(&inner.folders.shards()));
                    synced.map(|()| meta.len()).map_err(|error| inner.fail(hash, error))
                }
            }
        };
        let len = self.0.work(sync).await?;
        let placed = self.read_back(hash, len).await.map(|()| (hash, len));
        self.settle(vec![placed]).await.pop().unwrap_or(Err(DriveError::NotHere(hash)))
    }

    /// Gives sealed files their names and proves them.
    pub(super) async fn place(&self, sealed: Vec<(Hash, Result<Sealed>)>) -> Vec<Result<Durable>> {
        let _one = self.0.placing.lock().await;
        let mut named = Vec::with_capacity(sealed.len());
        for (hash, sealed) in sealed {
            named.push(match sealed {
                Ok(sealed) => self.name(hash, sealed).await,
                Err(error) => Err(self.explain(error).await),
            });
        }
        let synced = self.0.work(|inner| Ok(sync_dir(&inner.folders.shards()))).await;
        let mut placed = Vec::with_capacity(named.len());
        for named in named {
            placed.push(match named {
                Ok(named) => self.prove_named(named, &synced).await,
                Err(error) => Err(error),
            });
        }
        let settled = self.settle(placed).await;
        self.0.state().unproven.clear();
        settled
    }

    /// Checks that a shard's name is durable and that its file reads back correctly. Returns its hash and length.
    async fn prove_named(&self, named: Named, synced: &Result<io::Result<()>>) -> Result<(Hash, u64)> {
        let Named { hash, len, read_back } = named;
        if let Ok(Err(error)) = synced {
            return Err(self.fail(hash, error).await);
        }
        self.read_rest_back(hash, len, read_back).await.map(|()| (hash, len))
    }

    /// Moves a sealed file to its name. A file that has the name already is kept if it is good: it was
    /// durable, and the new one is not yet.
    async fn name(&self, hash: Hash, mut sealed: Sealed) -> Result<Named> {
        let is_there = self.0.work(move |inner| Ok(inner.folders.shard(hash).exists())).await?;
        let stands = match is_there {
            false => false,
            true => match self.read_back(hash, sealed.len).await {
                Ok(()) => true,
                // Moved aside by the reading.
                Err(DriveError::ReadBack { .. }) => false,
                Err(DriveError::Io { .. }) => {
                    let copy = sealed.path.clone();
                    self.0.work(move |inner| inner.make_way(hash, &copy)).await?;
                    false
                }
                Err(error) => return Err(error),
            },
        };
        let len = sealed.len;
        // The part that was read of the new file proves nothing about one that stays in its place.
        let read_back = if stands { TreeHasher::new() } else { std::mem::take(&mut sealed.read_back) };
        let name = move |inner: &Arc<Inner>| match stands {
            // A second copy of it among the drafts goes with `sealed`, or when the volume is opened next.
            true => {
                let _ = file::remove(&sealed.path);
                Ok(())
            }
            false => {
                // Its room must not look free in between.
                let _alone = inner.reserving.lock();
                let named = file::rename(&sealed.path, inner.folders.shard(hash));
                inner.state().unproven.insert(hash, len);
                drop(sealed);
                named.map_err(|error| inner.fail(hash, error))
            }
        };
        self.0.work(name).await.map(|()| Named { hash, len, read_back })
    }

    /// Verifies a shard file from the medium and writes its outboard. A file with other content is quarantined.
    pub(super) async fn read_back(&self, hash: Hash, len: u64) -> Result<()> {
        self.read_rest_back(hash, len, TreeHasher::new()).await
    }

    async fn read_rest_back(&self, hash: Hash, len: u64, so_far: TreeHasher) -> Result<()> {
        let read = move |inner: &Arc<Inner>| {
            let read = read_rest_of_tree(&inner.folders.shard(hash), so_far);
            let read = read.map_err(|error| inner.fail(hash, error))?;
            if read.hash() == hash && read.len() == len {
                return inner.write_outboard(&read);
            }
            inner.move_aside(hash)?;
            Err(DriveError::ReadBack { expected: hash, got: read.hash() })
        };
        self.0.work(read).await
    }

    /// Fsyncs the outboards, and only then marks the shards as durable and held.
    async fn settle(&self, placed: Vec<Result<(Hash, u64)>>) -> Vec<Result<Durable>> {
        let good: Vec<Hash> = placed.iter().flatten().map(|(hash, _)| *hash).collect();
        let sync = move |inner: &Arc<Inner>| {
            let modified = inner.folders.shards_modified();
            inner.state().modified = modified;
            Ok(inner.sync_outboards(&good))
        };
        let synced = self.0.work(sync).await;
        let mut settled = Vec::with_capacity(placed.len());
        for one in placed {
            settled.push(match (one, &synced) {
                (Err(error), _) => Err(error),
                (Ok((hash, _)), Ok(Err(error))) => Err(self.fail(hash, error).await),
                (Ok(_), Err(_)) => Err(Inner::closing()),
                (Ok((hash, len)), Ok(Ok(()))) => {
                    let mut state = self.0.state();
                    state.held.insert(hash, len);
                    state.unproven.remove(&hash);
                    state.unreadable.remove(&hash);
                    state.released.remove(&hash);
                    Ok(Durable::new(hash, len))
                }
            });
        }
        settled
    }

    /// One I/O error for each of the shards that it concerns.
    async fn fail(&self, hash: Hash, error: &io::Error) -> DriveError {
        let again = io::Error::new(error.kind(), error.to_string());
        self.explain(DriveError::io(&self.0.folders.shard(hash), again)).await
    }
}

impl Inner {
    /// Moves an unreadable shard file aside for a new `copy`, unless that cannot be opened either.
    fn make_way(&self, hash: Hash, copy: &Path) -> Result<()> {
        self.state().replaced.insert(hash);
        fs::File::open(copy).map_err(|error| self.judge(DriveError::io(copy, error)))?;
        self.move_aside(hash)
    }

    /// Moves a shard file to `bad/` under a name of its own and forgets that it is held. Its outboard goes.
    pub(super) fn move_aside(&self, hash: Hash) -> Result<()> {
        let (from, bad) = (self.folders.shard(hash), self.folders.bad());
        let fail = |e| self.judge(DriveError::io(&from, e));
        let mut number = 0_u32;
        let to = loop {
            let to = bad.join(format!("{hash}.{number}.shard"));
            if !to.try_exists().map_err(fail)? {
                break to;
            }
            number += 1;
        };
        match file::rename(&from, &to) {
            // Nothing there to move: it is not held either, if the volume is there at all.
            Err(error) if error.kind() == io::ErrorKind::NotFound => self.check()?,
            other => other.map_err(fail)?,
        }
        // An outboard alone is never trusted: whoever brings the shard again makes it anew.
        let _ = file::remove(self.folders.outboard(hash));
        // The drive may take its time, and others need the state.
        let left = size_of(&bad, ".shard");
        {
            let mut state = self.state();
            state.held.remove(&hash);
            // Should its file turn up again, it is another matter.
            state.released.remove(&hash);
            state.unreadable.remove(&hash);
            state.bad = left;
        }
        sync_dir(&self.folders.shards()).and_then(|()| sync_dir(&bad)).map_err(fail)
    }

    /// Deletes damaged copies of a shard that were moved aside, and says whether there were any. One that a power cut brings
    /// back is found when the volume is opened next.
    pub(super) fn forget_aside(&self, hash: Hash) -> Result<bool> {
        let bad = self.folders.bad();
        let fail = |e| self.judge(DriveError::io(&bad, e));
        let mut copies = aside(&self.folders).map_err(fail)?;
        copies.retain(|(_, of)| *of == hash);
        for (path, _) in &copies {
            file::remove(path).map_err(fail)?;
        }
        if !copies.is_empty() {
            let left = size_of(&bad, ".shard");
            self.state().bad = left;
        }
        Ok(!copies.is_empty())
    }

    /// A shard whose file cannot be there at all: every group is bad.
    pub(super) fn all_bad(&self, hash: Hash, len: u64) -> DriveError {
        self.suspect();
        Damage { hash, bad: Groups::all(len) }.into()
    }
}
