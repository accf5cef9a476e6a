//! Reads shard files that may be damaged, few at a time, and counts what was read below each folder.

use std::collections::VecDeque;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use safelight_core::restore::salvage::{ShardBytes, Unreadable};
use safelight_platform::fs::file::PositionedIo;

use crate::restore::document::SourceDoc;

/// Shard files that are open at a time.
const OPEN_FILES: usize = 64;

/// A file that may be a shard. It is opened when it is read.
pub struct ShardFile {
    pub path: PathBuf,
    pub len: u64,
    /// Below which of the folders, by number.
    pub dir: usize,
    pub reads: Arc<Reads>,
}

impl ShardBytes for ShardFile {
    fn len(&self) -> u64 {
        self.len
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> Result<(), Unreadable> {
        let file = self.reads.file(&self.path).ok_or(Unreadable)?;
        file.read_exact_at(into, offset).map_err(|_| Unreadable)?;
        self.reads.count(self.dir, into.len() as u64);
        Ok(())
    }
}

/// The files that are open, and what was read below each folder.
pub struct Reads(Mutex<State>);

struct State {
    /// The one that was used last stands last.
    open: VecDeque<(PathBuf, Arc<File>)>,
    bytes: Vec<(String, u64)>,
}

impl Reads {
    pub fn new(dirs: &[PathBuf]) -> Self {
        let bytes = dirs.iter().map(|dir| (dir.display().to_string(), 0)).collect();
        Self(Mutex::new(State { open: VecDeque::new(), bytes }))
    }

    fn file(&self, path: &Path) -> Option<Arc<File>> {
        let mut state = self.0.lock();
        let known = state.open.iter().position(|(open, _)| open == path);
        let entry = match known.and_then(|at| state.open.remove(at)) {
            Some(entry) => entry,
            None => (path.to_owned(), Arc::new(File::open(path).ok()?)),
        };
        let file = Arc::clone(&entry.1);
        if state.open.len() >= OPEN_FILES {
            state.open.pop_front();
        }
        state.open.push_back(entry);
        Some(file)
    }

    fn count(&self, dir: usize, bytes: u64) {
        if let Some((_, sum)) = self.0.lock().bytes.get_mut(dir) {
            *sum += bytes;
        }
    }

    pub fn forget(&self) {
        self.0.lock().bytes.iter_mut().for_each(|(_, sum)| *sum = 0);
    }

    pub fn take(&self) -> Vec<SourceDoc> {
        let source = |(dir, bytes): (String, u64)| SourceDoc { site: dir, bytes };
        std::mem::take(&mut self.0.lock().bytes)
            .into_iter()
            .filter(|(_, bytes)| *bytes > 0)
            .map(source)
            .collect()
    }
}
