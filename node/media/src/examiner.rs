//! The parent's side: keeps a child, and replaces it when it fails.

use std::ffi::OsString;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::{Duration, Instant};

use safelight_platform::process;

use crate::{Examined, Marks, PREVIEW_SOURCE_BYTES_MAX, Want, thumbnail, wire};

/// With `EXIT_WAIT`, less than the 8 s that `finish` promises.
const ANSWER_WAIT: Duration = Duration::from_millis(7500);
const EXIT_WAIT: Duration = Duration::from_millis(400);
/// A HEIC of 48 megapixels takes a slow computer many seconds.
const PREVIEW_WAIT: Duration = Duration::from_secs(30);
const FULL_PIPE_PAUSE: Duration = Duration::from_micros(100);

/// Examines files in a child process, one at a time.
pub struct Examiner {
    program: PathBuf,
    args: Vec<OsString>,
    worker: Option<Worker>,
    pending: Option<Pending>,
    /// The last frame of the pending answer, if [`Self::has_thumbnail`] has taken it from the child.
    last_frame: Option<Vec<u8>>,
}

/// What the answer to a request is checked against.
struct Pending {
    file_bytes: u64,
    want: Want,
}

impl Examiner {
    /// `program`, given `args`, has to call [`serve`](crate::serve). It is started when it is first needed.
    pub fn new(program: PathBuf, args: Vec<OsString>) -> Self {
        Self { program, args, worker: None, pending: None, last_frame: None }
    }

    /// Whether a child has been started, and has not been stopped since.
    pub fn is_running(&self) -> bool {
        self.worker.is_some()
    }

    /// Sets the child to work and returns. Discards an earlier `begin` that was not finished.
    pub fn begin(&mut self, path: &Path, want: Want) {
        if self.pending.take().is_some() || self.worker.as_mut().is_some_and(Worker::has_exited) {
            self.stop();
        }
        let Ok(metadata) = path.metadata() else { return };
        if self.worker.is_none() {
            self.worker = Worker::start(&self.program, &self.args);
        }
        match self.worker.as_mut().and_then(|worker| worker.send(&wire::encode_request(path, want))) {
            Some(()) => self.pending = Some(Pending { file_bytes: metadata.len(), want }),
            None => self.stop(),
        }
    }

    /// Waits at most 8 s for the answer to the last `begin`. What could not be found is `None`.
    pub fn finish(&mut self) -> Examined {
        let deadline = Instant::now() + ANSWER_WAIT;
        let facts = self.facts_by(deadline);
        Examined { thumbnail: self.thumbnail_by(deadline), ..facts }
    }

    /// The first half of [`Self::finish`]. The child goes on with the thumbnail meanwhile.
    pub fn facts(&mut self) -> Examined {
        self.facts_by(Instant::now() + ANSWER_WAIT)
    }

    /// The second half of [`Self::finish`].
    pub fn thumbnail(&mut self) -> Option<Vec<u8>> {
        self.thumbnail_by(Instant::now() + ANSWER_WAIT)
    }

    /// Whether the child is done with the thumbnail. Call it after [`Self::facts`].
    pub fn has_thumbnail(&mut self) -> bool {
        if let Some(worker) = self.worker.as_ref().filter(|_| self.last_frame.is_none()) {
            self.last_frame = worker.frames.try_recv().ok();
        }
        self.last_frame.is_some() || self.worker.is_none()
    }

    fn facts_by(&mut self, deadline: Instant) -> Examined {
        let Some((pending, worker)) = self.pending.as_ref().zip(self.worker.as_ref()) else {
            return Examined::default();
        };
        let facts = worker.receive(deadline).and_then(|frame| wire::decode_facts(&frame, pending.file_bytes));
        if facts.is_none() {
            self.stop();
        }
        facts.unwrap_or_default()
    }

    fn thumbnail_by(&mut self, deadline: Instant) -> Option<Vec<u8>> {
        let pending = self.pending.take()?;
        let frame = self.last_frame.take().or_else(|| self.worker.as_ref()?.receive(deadline));
        if frame.is_none() {
            self.stop();
        }
        frame.filter(|_| pending.want == Want::FactsAndThumbnail).and_then(wire::decode_thumbnail)
    }

    /// Reads the marks of a sidecar that is in memory, however it begins. Discards a `begin` that was not finished.
    pub fn marks(&mut self, file: &[u8]) -> Option<Marks> {
        if self.pending.take().is_some() || self.worker.as_mut().is_none_or(Worker::has_exited) {
            self.stop();
            self.worker = Worker::start(&self.program, &self.args);
        }
        let (worker, file_bytes) = (self.worker.as_mut()?, file.len() as u64);
        let sent = worker.send(&wire::encode_marks_request(file_bytes)).and_then(|()| worker.feed(file));
        let frame = sent.and_then(|()| worker.receive(Instant::now() + ANSWER_WAIT));
        if frame.is_none() {
            self.stop();
        }
        wire::decode_facts(&frame?, file_bytes)?.marks
    }

    /// Makes an upright JPEG of at most `longer_side` pixels from a file that comes in `chunks`, so that none of it
    /// touches a disk. `orientation` overrides the file's own. The child is a new one, and ends with the call.
    pub fn preview(
        mut self,
        file_bytes: u64,
        orientation: Option<u8>,
        longer_side: u16,
        chunks: impl Iterator<Item = impl AsRef<[u8]>>,
    ) -> Option<Vec<u8>> {
        if file_bytes > PREVIEW_SOURCE_BYTES_MAX {
            return None;
        }
        self.stop();
        let worker = self.worker.insert(Worker::start(&self.program, &self.args)?);
        worker.send(&wire::encode_preview_request(file_bytes, orientation, longer_side))?;
        let mut fed_bytes = 0;
        for chunk in chunks {
            worker.feed(chunk.as_ref())?;
            fed_bytes += chunk.as_ref().len() as u64;
        }
        let (deadline, mut jpeg) = (Instant::now() + PREVIEW_WAIT, Vec::new());
        while fed_bytes == file_bytes && jpeg.len() <= thumbnail::PREVIEW.bytes_max {
            match worker.receive(deadline)? {
                frame if frame.is_empty() => return wire::decode_thumbnail(jpeg),
                frame => jpeg.extend(frame),
            }
        }
        None
    }

    fn stop(&mut self) {
        self.last_frame = None;
        if let Some(worker) = self.worker.take() {
            worker.kill();
        }
    }
}

impl Drop for Examiner {
    fn drop(&mut self) {
        self.stop();
    }
}

/// A running child, and the frames that a thread reads from it.
struct Worker {
    child: Child,
    frames: Receiver<Vec<u8>>,
}

impl Worker {
    fn start(program: &Path, args: &[OsString]) -> Option<Self> {
        let mut command = Command::new(program);
        process::isolate(command.args(args))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null());
        let (send_child, child) = mpsc::channel();
        let (send_frame, frames) = mpsc::sync_channel(2);
        // Linux kills the child when the thread that started it ends. The caller's may end early; this one stays.
        let listen = move || -> Option<()> {
            let mut child = command.spawn().ok()?;
            let answers = child.stdout.take();
            send_child.send(child).ok()?;
            let mut answers = answers?;
            loop {
                send_frame.send(wire::read_frame(&mut answers).ok()?).ok()?;
            }
        };
        thread::Builder::new().name("examiner".into()).spawn(listen).ok()?;
        let worker = Self { child: child.recv().ok()?, frames };
        // A child that does not read must not hold up its parent.
        if process::supervise(&worker.child).is_err() {
            worker.kill();
            return None;
        }
        Some(worker)
    }

    fn send(&mut self, request: &[u8]) -> Option<()> {
        wire::write_frame(self.child.stdin.as_mut()?, request).ok()
    }

    /// Writes more than the pipe holds. The pipe does not block, so a full one is polled.
    fn feed(&mut self, mut bytes: &[u8]) -> Option<()> {
        let (pipe, deadline) = (self.child.stdin.as_mut()?, Instant::now() + ANSWER_WAIT);
        while !bytes.is_empty() && Instant::now() < deadline {
            match pipe.write(bytes).map_err(|error| error.kind()) {
                Ok(written) => bytes = &bytes[written..],
                Err(ErrorKind::WouldBlock | ErrorKind::Interrupted) => thread::sleep(FULL_PIPE_PAUSE),
                Err(_) => return None,
            }
        }
        bytes.is_empty().then_some(())
    }

    fn receive(&self, deadline: Instant) -> Option<Vec<u8>> {
        self.frames.recv_timeout(deadline.saturating_duration_since(Instant::now())).ok()
    }

    fn has_exited(&mut self) -> bool {
        !matches!(self.child.try_wait(), Ok(None))
    }

    /// A read from a failing card can outlast a kill, so a thread does the reaping and is not awaited for long.
    fn kill(mut self) {
        let _ = self.child.kill();
        let (send_exit, exit) = mpsc::channel();
        let _ = thread::Builder::new().spawn(move || send_exit.send(self.child.wait()));
        let _ = exit.recv_timeout(EXIT_WAIT);
    }
}
