//! One connection from another device, from its first byte to its last answer, and how long each step may take.

use std::io;
use std::io::Cursor;
use std::net::IpAddr;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::response::Response;
use futures::StreamExt;
use hyper::body::Incoming;
use hyper::service::service_fn;
use rustls::server::Acceptor;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;
use tokio_io_timeout::TimeoutWriter;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;

use super::certificate::{ACME_PROTOCOL, Certificate};
use crate::http::connections::{self, Limits};

/// Time for a client's first message, and again for the rest of the handshake.
const HANDSHAKE_TIME: Duration = Duration::from_secs(15);
/// How long a client may send nothing of a body, or take nothing of an answer. What moves may take any time.
const STALL_TIME: Duration = Duration::from_secs(60);
/// Longest first message, in bytes. Those of browsers have about 2,000.
const MAX_HELLO: usize = 16 << 10;
/// What is held of a request or an answer, in bytes.
const MAX_BUFFER: usize = 96 << 10;
/// The first byte of TLS, which no request of HTTP begins with.
const TLS_HANDSHAKE: u8 = 22;

pub trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}

/// A connection, whichever way it came.
pub type Wire = Box<dyn Duplex>;

/// What a client says before anything is encrypted.
pub struct Hello {
    /// Whom it wants; nothing where it was given an IP address.
    pub name: Option<String>,
    /// It is an authority that checks whose name this is.
    pub is_challenge: bool,
}

impl Hello {
    /// Whether the client asks for this name or IP address. A browser names no IP address; an authority names its
    /// reverse form (RFC 8738).
    pub fn is_for(&self, host: &str) -> bool {
        match &self.name {
            name if host.parse::<IpAddr>().is_err() => name.as_deref() == Some(host),
            Some(name) => {
                self.is_challenge && [".in-addr.arpa", ".ip6.arpa"].iter().any(|zone| name.ends_with(zone))
            }
            None => true,
        }
    }
}

/// A connection that fails when the other side takes nothing any more.
pub fn watched(stream: impl Duplex + 'static) -> Wire {
    let mut stream = TimeoutWriter::new(stream);
    stream.set_timeout(Some(STALL_TIME));
    Box::new(Box::pin(stream))
}

/// How a connection begins, nothing for plain HTTP; and the connection as if nobody had looked.
pub async fn peek(mut wire: Wire) -> io::Result<(Option<Hello>, Wire)> {
    let mut seen = Vec::new();
    let hello = timeout(HANDSHAKE_TIME, read_hello(&mut wire, &mut seen)).await??;
    let (read, write) = tokio::io::split(wire);
    Ok((hello, Box::new(tokio::io::join(Cursor::new(seen).chain(read), write))))
}

async fn read_hello(wire: &mut Wire, seen: &mut Vec<u8>) -> io::Result<Option<Hello>> {
    let (mut acceptor, mut buffer) = (Acceptor::default(), vec![0; 2048]);
    while seen.len() < MAX_HELLO {
        let count @ 1.. = wire.read(&mut buffer).await? else { break };
        let mut fresh = &buffer[..count];
        seen.extend(fresh);
        if seen[0] != TLS_HANDSHAKE {
            return Ok(None);
        }
        while !fresh.is_empty() && acceptor.read_tls(&mut fresh)? > 0 {}
        if let Some(accepted) = acceptor.accept().map_err(|(error, _)| io::Error::other(error))? {
            let hello = accepted.client_hello();
            let is_challenge = hello.alpn().is_some_and(|mut all| all.any(|one| one == ACME_PROTOCOL));
            return Ok(Some(Hello { name: hello.server_name().map(str::to_ascii_lowercase), is_challenge }));
        }
    }
    Err(io::ErrorKind::InvalidData.into())
}

/// Answers requests over TLS. Without a certificate there is nothing to say.
pub async fn answer_securely<F: Future<Output = Response> + Send + 'static>(
    wire: Wire,
    certificate: Option<Certificate>,
    stop: &CancellationToken,
    page: impl Fn(Request) -> F + Send,
) -> io::Result<()> {
    let Some(certificate) = certificate else { return Ok(()) };
    let mut secure = timeout(HANDSHAKE_TIME, TlsAcceptor::from(certificate.config).accept(wire)).await??;
    if secure.get_ref().1.alpn_protocol() == Some(ACME_PROTOCOL) {
        return secure.shutdown().await;
    }
    answer(Box::new(secure), stop, page).await
}

/// Answers each request with its `page`.
pub async fn answer<F: Future<Output = Response> + Send + 'static>(
    wire: Wire,
    stop: &CancellationToken,
    page: impl Fn(Request) -> F + Send,
) -> io::Result<()> {
    let service = service_fn(move |request: Request<Incoming>| {
        let page = page(request.map(moving));
        async { Ok(page.await) }
    });
    let mut http = Limits::default().http();
    http.max_buf_size(MAX_BUFFER);
    connections::converse(http, wire, service, stop).await.map_err(io::Error::other)
}

/// A body that fails when it is waited for and nothing comes.
fn moving(body: Incoming) -> Body {
    if body.is_end_stream() {
        return Body::empty();
    }
    let parts = futures::stream::try_unfold(Body::new(body).into_data_stream(), |mut parts| async {
        let part = timeout(STALL_TIME, parts.next()).await?.transpose().map_err(io::Error::other)?;
        io::Result::Ok(part.map(|part| (part, parts)))
    });
    Body::from_stream(parts)
}
