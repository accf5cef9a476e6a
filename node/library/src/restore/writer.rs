//! The thread that writes files below the target, so that disks are read and written at the same time.
//!
//! A file has its name only once its bytes are durable, and waiting for that takes a disk as long for a sidecar as for a
//! photo. Several wait at once: the file system makes them durable together.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};

use bytes::Bytes;
use parking_lot::Mutex;
use safelight_common::Wanted;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use super::files::WantedFile;
use super::tally::Tally;
use super::target::{Target, TargetFile};
use crate::destination::{RestoreError, Restored};

/// Pieces that wait to be written, of a segment at most.
const WAITING: usize = 8;

/// Files that become durable at the same time.
const FINISHING: usize = 32;

/// What became of a file: where it stands; nothing when it was right and nowhere to be written.
type FileResult = Result<Option<Restored>, RestoreError>;

/// What became of files, by number.
pub type Results = BTreeMap<usize, FileResult>;

/// Name, length and hash of a file to write.
struct Label {
    path: Vec<u8>,
    beside: u32,
    wanted: Wanted,
}

enum Message {
    /// The next bytes of a file; none for one without bytes.
    Bytes(usize, Bytes),
    /// What was written of a file is to be forgotten.
    Forget(usize),
    /// Says when everything before it is done.
    Mark(oneshot::Sender<()>),
}

/// See the module's documentation. Dropped, it removes what is not finished.
#[derive(Clone)]
pub struct Writer {
    messages: SyncSender<Message>,
    results: Arc<Mutex<Results>>,
    /// The target's disk is full: nothing more can be written.
    full: Arc<AtomicBool>,
}

impl Writer {
    /// Starts the thread for these files.
    pub fn start<'a>(
        target: Arc<Target>,
        files: impl Iterator<Item = &'a WantedFile>,
        tally: Arc<Tally>,
    ) -> Self {
        let label =
            |file: &WantedFile| Label { path: file.path.clone(), beside: file.beside, wanted: file.wanted };
        let labels = files.map(label).collect();
        let (messages, waiting) = sync_channel(WAITING);
        let results = Arc::<Mutex<Results>>::default();
        let full = Arc::<AtomicBool>::default();
        let desk = Arc::new(WriterThread {
            target,
            labels,
            tally,
            results: Arc::clone(&results),
            full: Arc::clone(&full),
        });
        let runtime = Handle::current();
        drop(tokio::task::spawn_blocking(move || desk.write(&waiting, &runtime)));
        Self { messages, results, full }
    }

    /// Adds bytes to a file; the first that come for it create it. Blocks. `false` when nothing more
    /// can be written.
    pub fn bytes(&self, number: usize, bytes: Bytes) -> bool {
        !self.is_full() && self.messages.send(Message::Bytes(number, bytes)).is_ok()
    }

    /// Forgets what was written of a file.
    pub fn forget(&self, number: usize) -> bool {
        self.messages.send(Message::Forget(number)).is_ok()
    }

    /// Whether the target's disk turned out to be full.
    pub fn is_full(&self) -> bool {
        self.full.load(Ordering::Relaxed)
    }

    /// Waits until everything before is done, and takes the results that are new; nothing when the thread is gone.
    pub async fn results(&self) -> Option<Results> {
        let (done, marked) = oneshot::channel();
        let messages = self.messages.clone();
        // The queue may be full; waiting for room is no work for an async thread.
        let sent = tokio::task::spawn_blocking(move || messages.send(Message::Mark(done)).is_ok()).await;
        if !sent.unwrap_or(false) {
            return None;
        }
        marked.await.ok()?;
        Some(std::mem::take(&mut *self.results.lock()))
    }
}

/// What the thread works with.
struct WriterThread {
    target: Arc<Target>,
    labels: Vec<Label>,
    tally: Arc<Tally>,
    results: Arc<Mutex<Results>>,
    full: Arc<AtomicBool>,
}

impl WriterThread {
    fn write(self: &Arc<Self>, messages: &Receiver<Message>, runtime: &Handle) {
        let mut open: BTreeMap<usize, (TargetFile, u64)> = BTreeMap::new();
        let mut failed: BTreeSet<usize> = BTreeSet::new();
        let mut finishing: VecDeque<JoinHandle<()>> = VecDeque::new();
        // One that panicked has no result, and its file counts as missing.
        let wait = |one: JoinHandle<()>| drop(runtime.block_on(one));
        for message in messages {
            match message {
                Message::Bytes(number, bytes) if !failed.contains(&number) => {
                    match self.add(number, &bytes, &mut open) {
                        Ok(None) => {}
                        Ok(Some((file, written))) => {
                            if finishing.len() == FINISHING {
                                finishing.pop_front().into_iter().for_each(wait);
                            }
                            let desk = Arc::clone(self);
                            finishing.push_back(
                                runtime.spawn_blocking(move || desk.finish(number, file, written)),
                            );
                        }
                        Err(error) => {
                            failed.insert(number);
                            self.tell(number, Err(error));
                        }
                    }
                }
                Message::Bytes(..) => {}
                Message::Forget(number) => {
                    if let Some((_, written)) = open.remove(&number) {
                        self.tally.unwritten(written);
                    }
                }
                Message::Mark(done) => {
                    finishing.drain(..).for_each(wait);
                    // Whoever asked may have gone.
                    let _ = done.send(());
                }
            }
        }
    }

    /// Adds bytes to a file; gives it back with its length once it has all of them.
    fn add(
        &self,
        number: usize,
        bytes: &[u8],
        open: &mut BTreeMap<usize, (TargetFile, u64)>,
    ) -> Result<Option<(TargetFile, u64)>, RestoreError> {
        let Some(label) = self.labels.get(number) else { return Ok(None) };
        let (mut file, before) = match open.remove(&number) {
            Some(open) => open,
            None => (self.target.create(&label.path, label.beside, label.wanted)?, 0),
        };
        file.write(bytes).inspect_err(|_| self.tally.unwritten(before))?;
        let written = before + bytes.len() as u64;
        self.tally.written(bytes.len() as u64);
        if written >= label.wanted.len {
            return Ok(Some((file, written)));
        }
        open.insert(number, (file, written));
        Ok(None)
    }

    /// Checks a file, makes it durable and names it.
    fn finish(&self, number: usize, file: TargetFile, written: u64) {
        let finished = file.finish();
        match &finished {
            Ok(_) => self.tally.file(),
            Err(_) => self.tally.unwritten(written),
        }
        self.tell(number, finished);
    }

    fn tell(&self, number: usize, result: FileResult) {
        self.full.fetch_or(matches!(result, Err(RestoreError::Full(_))), Ordering::Relaxed);
        self.results.lock().insert(number, result);
    }
}
