//! Reads the beginning of a large shard back while its end is still being written, so that a card does not wait for that afterwards.
//!
//! The proof is the same as that of a later read-back: each part is fsynced first, and then read past the page cache.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Weak};
use std::thread::JoinHandle;

use safelight_core::code::TreeHasher;
use safelight_platform::fs::direct::{StillInUse, read_part, wait_for};
use safelight_platform::fs::durable::sync;

/// Reading stays this far behind writing, so that the drive's own cache has moved on.
const LAG_BYTES: u64 = 128 << 20;
/// The bytes of one read-back. Long runs keep a hard disk from seeking.
const STEP_BYTES: u64 = 32 << 20;

#[derive(Debug, Default)]
pub(super) struct EarlyReadBack {
    /// The end of the last step that was asked for.
    asked: u64,
    reader: Option<Reader>,
}

#[derive(Debug)]
struct Reader {
    /// The end of each step. Unbounded, because a slow read-back must not hold up the writer, but only 8 bytes for each step.
    steps: Sender<u64>,
    thread: JoinHandle<io::Result<TreeHasher>>,
    /// Dropping this stops the thread after its present step.
    _is_wanted: Arc<()>,
}

impl EarlyReadBack {
    /// The file at `path` has its first `written` bytes now.
    pub fn follow(&mut self, path: &Path, written: u64) {
        if written >= self.asked + STEP_BYTES + LAG_BYTES {
            self.read_until(path, self.asked + STEP_BYTES);
        }
    }

    fn read_until(&mut self, path: &Path, end: u64) {
        if self.asked == 0 {
            self.reader = Reader::start(path.to_owned()).ok();
        }
        self.asked = end;
        if let Some(reader) = &self.reader {
            // A thread that has failed tells so in `finish`.
            let _ = reader.steps.send(end);
        }
    }

    /// The hash of the part that was read. After a read error that part is empty, and the final read-back finds out what is wrong.
    /// Blocks.
    pub fn finish(self, goes_on: &StillInUse) -> TreeHasher {
        let Some(Reader { steps, thread, _is_wanted }) = self.reader else { return TreeHasher::new() };
        drop(steps);
        let read = wait_for(goes_on, move || thread.join().ok()?.ok());
        read.ok().flatten().unwrap_or_default()
    }
}

impl Reader {
    fn start(path: PathBuf) -> io::Result<Self> {
        let (steps, ends) = channel();
        let is_wanted = Arc::new(());
        let wanted = Arc::downgrade(&is_wanted);
        let thread = std::thread::Builder::new()
            .name("read-back".into())
            .spawn(move || read(&path, &ends, &wanted))?;
        Ok(Self { steps, thread, _is_wanted: is_wanted })
    }
}

fn read(path: &Path, ends: &Receiver<u64>, is_wanted: &Weak<()>) -> io::Result<TreeHasher> {
    // A handle of its own: Linux reports a failed write once to each handle, and the writer's fsync must still get that error.
    let file = File::options().read(true).write(true).open(path)?;
    let mut hasher = TreeHasher::new();
    for end in ends.iter().take_while(|_| is_wanted.strong_count() > 0) {
        sync(&file)?;
        if read_part(&file, hasher.count()..end, |bytes| hasher.update(bytes))? != end {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    Ok(hasher)
}

#[cfg(test)]
mod tests {
    use safelight_platform::fs::direct::BLOCK;
    use safelight_proto::id::Hash;

    use super::*;
    use crate::bao::tree::read_rest_of_tree;

    fn read_early(path: &Path, blocks: &[u64]) -> TreeHasher {
        let mut early = EarlyReadBack::default();
        blocks.iter().for_each(|blocks| early.read_until(path, blocks * BLOCK as u64));
        early.finish(&(Arc::new(|| true) as StillInUse))
    }

    #[test]
    fn the_early_and_the_final_part_give_the_hash_of_the_whole_file() {
        let mut bytes = vec![0; 3 * BLOCK + 5];
        blake3::Hasher::new().finalize_xof().fill(&mut bytes);
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, &bytes).unwrap();
        for (blocks, read) in [(&[1, 2][..], 2 * BLOCK as u64), (&[], 0), (&[1, 4], 0)] {
            let early = read_early(file.path(), blocks);
            assert_eq!(early.count(), read, "steps until {blocks:?}");
            assert_eq!(read_rest_of_tree(file.path(), early).unwrap().hash(), Hash::of(&bytes));
        }
    }
}
