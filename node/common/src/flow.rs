//! Streams whose bytes are looked at as they pass: counted, or held back.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep_until};

/// Observer of the bytes that pass through a [`Flow`].
pub trait Note {
    /// So many bytes have passed; the next wait until the moment that this returns.
    fn passed(&mut self, bytes: u64) -> Option<Instant>;

    /// Bytes that may be written in one go.
    fn piece(&self) -> usize {
        usize::MAX
    }

    /// Whether reading is to fail from now on.
    fn is_stopped(&self) -> bool {
        false
    }
}

impl<N: FnMut(u64) -> Option<Instant>> Note for N {
    fn passed(&mut self, bytes: u64) -> Option<Instant> {
        self(bytes)
    }
}

/// A reader or writer whose bytes are noted, and wait if the note says so.
pub struct Flow<S, N> {
    inner: S,
    note: N,
    pause: Option<Pin<Box<Sleep>>>,
}

impl<S, N: Note> Flow<S, N> {
    /// `inner`, watched by `note`.
    pub fn new(inner: S, note: N) -> Self {
        Self { inner, note, pause: None }
    }

    fn poll_pause(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if let Some(pause) = &mut self.pause {
            ready!(pause.as_mut().poll(cx));
            self.pause = None;
        }
        Poll::Ready(())
    }

    fn passed(&mut self, bytes: usize) {
        self.pause = self.note.passed(bytes as u64).map(|until| Box::pin(sleep_until(until)));
    }
}

impl<S: AsyncRead + Unpin, N: Note + Unpin> AsyncRead for Flow<S, N> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.poll_pause(cx));
        if self.note.is_stopped() {
            return Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()));
        }
        let before = buf.filled().len();
        ready!(Pin::new(&mut self.inner).poll_read(cx, buf))?;
        self.passed(buf.filled().len() - before);
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin, N: Note + Unpin> AsyncWrite for Flow<S, N> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.poll_pause(cx));
        let piece = &bytes[..bytes.len().min(self.note.piece())];
        let written = ready!(Pin::new(&mut self.inner).poll_write(cx, piece))?;
        self.passed(written);
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}
