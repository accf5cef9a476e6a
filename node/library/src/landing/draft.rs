//! A file while its bytes come in.

use std::fs::File;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

use bytes::Bytes;
use futures::{Stream, TryStreamExt};
use safelight_common::{Failure, blocking, random, wall_millis};
use safelight_platform::fs::dir;
use safelight_platform::fs::durable::{sync, sync_dir};
use safelight_platform::fs::file::PositionedIo;
use safelight_platform::fs::times::set_modified;
use safelight_store::db::landing::{Arrival, Change, Route, Stage};
use tokio::runtime::Handle;
use tokio::sync::OwnedSemaphorePermit;

use super::Landing;
use super::error::{ReceiveError, unwritten};
use super::room::Claim;

/// Bytes that are gathered for one write.
const BUFFER: usize = 256 << 10;
/// A sender who is silent for so long is gone.
const SILENCE: Duration = Duration::from_secs(60);
/// Longest wait for one of the other files to be written.
const QUEUEING: Duration = Duration::from_secs(20);
/// A later date, in the year 2200, is nonsense.
pub(super) const LATEST_MS: u64 = 7_258_118_400_000;

/// The next bytes of a body; nothing at its proper end.
pub async fn next_piece<E>(
    body: &mut (impl Stream<Item = Result<Bytes, E>> + Unpin),
) -> Result<Option<Bytes>, Failure> {
    let piece = tokio::time::timeout(SILENCE, body.try_next()).await;
    piece.ok().and_then(Result::ok).ok_or_else(|| ReceiveError::CutOff.into())
}

/// A new one that is dropped before it is kept leaves nothing behind.
pub struct Draft {
    pub(super) landing: Arc<Landing>,
    pub(super) id: u128,
    /// Bytes in the file, without those in the buffer.
    pub(super) written: u64,
    pub(super) hasher: Box<blake3::Hasher>,
    /// It begins like a photo or a film.
    pub(super) is_media: bool,
    file: File,
    buffer: Vec<u8>,
    /// The length that its sender announced.
    length: Option<u64>,
    /// Until the store knows of it.
    claim: Option<Claim>,
    _writing: OwnedSemaphorePermit,
}

impl Draft {
    /// An empty one, if there is room for its `length`.
    pub async fn new(landing: &Arc<Landing>, length: Option<u64>) -> Result<Self, Failure> {
        let id = u128::from_le_bytes(random()?);
        Self::open(landing, id, length, move |landing| {
            let claim = landing.room.admit(length.unwrap_or(0))?;
            let made = dir::create_all_private(&landing.dir);
            Ok((made.and_then(|()| File::create_new(landing.path(id))).map_err(unwritten)?, Some(claim)))
        })
        .await
    }

    /// One that has `offset` durable bytes. Whatever lies behind them is written anew.
    pub(super) async fn resume(
        landing: &Arc<Landing>,
        id: u128,
        offset: u64,
        length: u64,
    ) -> Result<Self, Failure> {
        let mut draft = Self::open(landing, id, Some(length), move |landing| {
            let file = File::options().write(true).open(landing.path(id));
            match file.and_then(|file| Ok((file.metadata()?.len(), file))) {
                Ok((there, file)) if there >= offset => Ok((file, None)),
                Err(error) if error.kind() != io::ErrorKind::NotFound => Err(unwritten(error)),
                _ => Err(ReceiveError::NoUpload.into()),
            }
        })
        .await?;
        draft.written = offset;
        Ok(draft)
    }

    async fn open(
        landing: &Arc<Landing>,
        id: u128,
        length: Option<u64>,
        open: impl FnOnce(&Landing) -> Result<(File, Option<Claim>), Failure> + Send + 'static,
    ) -> Result<Self, Failure> {
        let turn = tokio::time::timeout(QUEUEING, Arc::clone(&landing.receiving).acquire_owned()).await;
        let _writing = turn.ok().and_then(Result::ok).ok_or(ReceiveError::TooManyArrivals)?;
        let (landing, hasher, buffer) = (Arc::clone(landing), Box::default(), Vec::new());
        blocking(move || {
            let (file, claim) = open(&landing)?;
            Ok(Self {
                landing,
                id,
                written: 0,
                hasher,
                is_media: false,
                file,
                buffer,
                length,
                claim,
                _writing,
            })
        })
        .await
    }

    /// Adds bytes.
    pub async fn write(mut self, piece: &[u8]) -> Result<Self, Failure> {
        self.landing.state.lock().last_heard = Some(Instant::now());
        self.buffer.extend_from_slice(piece);
        if self.length.is_some_and(|length| self.written + self.buffer.len() as u64 > length) {
            return Err(ReceiveError::LongerThanSaid.into());
        }
        if self.buffer.len() < BUFFER {
            return Ok(self);
        }
        blocking(move || self.flush().map(|()| self)).await
    }

    fn flush(&mut self) -> Result<(), Failure> {
        let more = self.buffer.len() as u64;
        if let Some(claim) = &mut self.claim {
            claim.grow_to(self.written + more)?;
        }
        self.landing.room.check(more)?;
        self.file.write_all_at(&self.buffer, self.written).map_err(unwritten)?;
        self.is_media |= self.written == 0 && safelight_media::is_media(&self.buffer);
        self.hasher.update(&self.buffer);
        self.written += more;
        self.buffer.clear();
        Ok(())
    }

    /// Makes all that came durable, and says what it amounts to.
    pub(super) async fn sync(
        mut self,
        route: Route,
        name: String,
        modified_ms: Option<u64>,
    ) -> Result<(Self, Arrival), Failure> {
        let modified_ms = modified_ms.filter(|date| *date < LATEST_MS).unwrap_or_else(wall_millis);
        blocking(move || {
            self.flush()?;
            self.make_durable(modified_ms).map_err(unwritten)?;
            let bytes = self.length.unwrap_or(self.written);
            let hash = (self.hasher.count() == bytes).then(|| self.hasher.finalize().into());
            let stage = if self.written == bytes { Stage::Whole } else { Stage::Partial(self.written) };
            Ok((self, Arrival { route, name, bytes, hash, modified_ms, received_ms: wall_millis(), stage }))
        })
        .await
    }

    fn make_durable(&self, modified_ms: u64) -> io::Result<()> {
        sync_with_date(&self.file, modified_ms)?;
        // A new file's name, and that of its folder.
        self.landing.dir.ancestors().take(2).filter(|_| self.claim.is_some()).try_for_each(sync_dir)
    }

    /// Notes it in the store, together with `changes`. From then on it may be acknowledged. Blocks.
    pub(super) fn keep(mut self, arrival: Arrival, mut changes: Vec<Change>) -> Result<(), Failure> {
        changes.push(Change::Keep(self.id, Box::new(arrival)));
        self.landing.apply(changes)?;
        self.claim = None;
        Ok(())
    }
}

pub(super) fn sync_with_date(file: &File, modified_ms: u64) -> io::Result<()> {
    set_modified(file, UNIX_EPOCH + Duration::from_millis(modified_ms))?;
    sync(file)
}

impl Drop for Draft {
    fn drop(&mut self) {
        if let (Some(_), Ok(runtime)) = (&self.claim, Handle::try_current()) {
            let (landing, id) = (Arc::clone(&self.landing), self.id);
            runtime.spawn_blocking(move || landing.unlink(id));
        }
    }
}
