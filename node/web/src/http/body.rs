//! The body of a request: the recovery phrase may be in it, so it is wiped after use.
//!
//! What came over the connection also passed through buffers of the HTTP server, which nobody wipes. As long as this program
//! runs no other reads its memory ([`crate::secrets`]).

use std::io::Write;
use std::time::Duration;

use axum::Error;
use axum::body::Body;
use axum::http::StatusCode;
use futures::TryStreamExt;
use safelight_commands::Request;
use safelight_platform::secrets::SecretBytes;

use super::error::ApiError;
use super::guard::Refusal;

/// The command in a body.
pub async fn command(body: Body, time: Duration) -> Result<Request, Refusal> {
    serde_json::from_slice(&read_within(body, MAX_REQUEST, time).await?).map_err(|error| {
        (StatusCode::BAD_REQUEST, ApiError::NotACommand { reason: error.to_string() }.into())
    })
}

/// A whole body, if it comes within `time`.
pub async fn read_within(body: Body, most: usize, time: Duration) -> Result<SecretBytes, Refusal> {
    let read = tokio::time::timeout(time, read(body, most)).await;
    let read = read.map_err(|_| (StatusCode::REQUEST_TIMEOUT, ApiError::TooSlow.into()))?;
    read.map_err(|error| (StatusCode::BAD_REQUEST, ApiError::Unread { reason: error.to_string() }.into()))
}

/// Reads a body to its end, of `most` bytes at most.
async fn read(body: Body, most: usize) -> Result<SecretBytes, Error> {
    let (mut pieces, mut whole) = (body.into_data_stream(), SecretBytes::default());
    while let Some(piece) = pieces.try_next().await? {
        if piece.len() > most - whole.len() {
            return Err(Error::new(format!("it has more than {most} bytes")));
        }
        whole.write_all(&piece).map_err(Error::new)?;
    }
    Ok(whole)
}

/// Largest request, in bytes: an ingest names every path of a shell's longest command line.
pub const MAX_REQUEST: usize = 4 << 20;

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;

    #[tokio::test]
    async fn a_body_comes_whole_or_not_at_all() {
        let body =
            || Body::from_stream(futures::stream::iter(["legal ", "winner", ""].map(Ok::<_, io::Error>)));
        assert_eq!(*read(body(), 12).await.expect("it fits"), *b"legal winner");
        assert!(read(body(), 11).await.is_err_and(|error| error.to_string().contains("11 bytes")));
    }
}
