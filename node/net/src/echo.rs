//! Signals that a member sends right back: they tell how busy the way there is.
//!
//! Each byte on such a stream is a signal. Whoever sends many photos asks this way whether others on the line have to wait.

use std::time::Duration;

use futures::{AsyncReadExt, AsyncWriteExt, StreamExt};
use libp2p::swarm::Stream;
use libp2p_stream::IncomingStreams;
use tokio::task::JoinSet;

use crate::limits;

/// Signals that are sent back at once.
const TOGETHER: usize = 64;

/// Sends back whatever members signal.
pub(super) async fn answer(mut incoming: IncomingStreams) {
    let mut streams = JoinSet::new();
    while let Some((_, stream)) = incoming.next().await {
        while streams.try_join_next().is_some() {}
        if streams.len() < limits::ECHO_STREAMS {
            streams.spawn(send_back(stream));
        }
    }
}

/// Ends with the stream, or when nothing comes for a while.
async fn send_back(mut stream: Stream) {
    let mut signals = [0; TOGETHER];
    loop {
        let read = tokio::time::timeout(limits::ECHO_IDLE, stream.read(&mut signals)).await;
        let Ok(Ok(count @ 1..)) = read else { return };
        let written = async {
            stream.write_all(&signals[..count]).await?;
            stream.flush().await
        };
        if !matches!(tokio::time::timeout(limits::ECHO_IDLE, written).await, Ok(Ok(()))) {
            return;
        }
    }
}

/// The asking end of such a stream.
pub struct Echo(pub(super) Stream);

impl Echo {
    /// Sends a signal.
    pub async fn signal(&mut self) -> std::io::Result<()> {
        self.0.write_all(&[0]).await?;
        self.0.flush().await
    }

    /// Waits for signals that come back, for so long at most, and says how many did. Giving up loses none.
    pub async fn back(&mut self, most: Duration) -> std::io::Result<usize> {
        let mut signals = [0; TOGETHER];
        match tokio::time::timeout(most, self.0.read(&mut signals)).await {
            Ok(Ok(0)) => Err(std::io::ErrorKind::UnexpectedEof.into()),
            Ok(read) => read,
            Err(_) => Ok(0),
        }
    }
}
