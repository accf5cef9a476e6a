//! Brings a stream from the network to a thread that may block.

use std::io::{self, Read};

use bytes::{Buf, Bytes};
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::sync::mpsc;

/// The network gives 16 KiB or less at a time. Pieces of this many bytes wake the thread less often.
const PIECE: usize = 128 * 1024;
/// Pieces that wait between the network and the thread.
const WAITING: usize = 8;

/// The reading end. It ends where the pump has ended, or was dropped.
pub struct Pieces {
    waiting: mpsc::Receiver<io::Result<Bytes>>,
    piece: Bytes,
}

/// The reading end for the next `bytes` of `stream`, and the pump that has to run beside it.
pub fn pieces(mut stream: impl AsyncRead + Unpin, mut bytes: u64) -> (Pieces, impl Future<Output = ()>) {
    let (sender, waiting) = mpsc::channel(WAITING);
    let pump = async move {
        while bytes > 0 {
            let wanted = bytes.min(PIECE as u64) as usize;
            let (piece, filled) = read_piece(&mut stream, wanted).await;
            bytes -= piece.len() as u64;
            // What came before a cut is passed on.
            if sender.send(Ok(piece.into())).await.is_err() {
                return;
            }
            if let Err(error) = filled {
                // The reader may have gone.
                return drop(sender.send(Err(error)).await);
            }
        }
    };
    (Pieces { waiting, piece: Bytes::new() }, pump)
}

/// Gives what has come, and why that is less than `bytes`. `read_buf` would zero the rest of the piece again at each read.
async fn read_piece(mut stream: impl AsyncRead + Unpin, bytes: usize) -> (Vec<u8>, io::Result<()>) {
    let (mut piece, mut len, mut outcome) = (vec![0; bytes], 0, Ok(()));
    while len < bytes && outcome.is_ok() {
        match stream.read(&mut piece[len..]).await {
            Ok(0) => outcome = Err(io::ErrorKind::UnexpectedEof.into()),
            read => outcome = read.map(|read| len += read),
        }
    }
    piece.truncate(len);
    (piece, outcome)
}

impl Read for Pieces {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while self.piece.is_empty() {
            match self.waiting.blocking_recv() {
                Some(piece) => self.piece = piece?,
                None => return Ok(0),
            }
        }
        let length = out.len().min(self.piece.len());
        self.piece.copy_to_slice(&mut out[..length]);
        Ok(length)
    }
}
