//! An S3 client: signs, sends, retries and counts.

mod body;
mod download;
mod listing;
mod objects;
mod refusal;
mod sign;
pub(crate) mod xml;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use bytes::Bytes;
use chrono::{DateTime, Datelike};
use data_encoding::BASE64;
use md5::{Digest, Md5};
use parking_lot::Mutex;
pub use reqwest::Method;
use reqwest::Response;
use reqwest::header::HeaderMap;
use safelight_common::{blocking, units, wall_millis};
use safelight_net::pace::Pace;
use safelight_proto::record::BucketUsage;
use safelight_proto::vocabulary::Urgency;

use self::body::{Progress, next_chunk, unreachable};
pub use self::listing::Listed;
use crate::access::Access;
use crate::error::{BucketError, Result};

/// A request is sent so often at most. The pause between two attempts doubles.
const ATTEMPTS: u32 = 5;
const FIRST_PAUSE: Duration = Duration::from_millis(250);
/// A longer `Retry-After` is cut to this.
const MAX_PAUSE: Duration = Duration::from_secs(10);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// A page of 1,000 keys of 1,024 bytes fits.
const MAX_REPLY_BYTES: usize = 8 << 20;
/// A refusal is put down to the signature's date if that was off by more than this.
const CLOCK_STEP_MS: u64 = 60_000;
/// The version of an object in a bucket that keeps no versions.
pub(crate) const NO_VERSION: &str = "null";

/// One request, not yet signed.
pub struct Request {
    /// Completes "the provider refuses to …".
    action: &'static str,
    method: Method,
    key: String,
    query: BTreeMap<&'static str, String>,
    headers: BTreeMap<&'static str, String>,
    body: Bytes,
    /// Set for the bytes of a shard, which take their turn on the line.
    urgency: Option<Urgency>,
}

impl Request {
    /// A request for the object `key`, or for the bucket if that is empty.
    pub fn new(action: &'static str, method: Method, key: &str) -> Self {
        Self {
            action,
            method,
            key: key.to_owned(),
            query: BTreeMap::new(),
            headers: BTreeMap::new(),
            body: Bytes::new(),
            urgency: None,
        }
    }

    fn query(mut self, name: &'static str, value: impl ToString) -> Self {
        self.query.insert(name, value.to_string());
        self
    }

    pub fn header(mut self, name: &'static str, value: impl ToString) -> Self {
        self.headers.insert(name, value.to_string());
        self
    }

    /// Adds a body with its MD5: the one checksum that all servers check, and that a locked upload must have.
    async fn body(self, body: Bytes) -> Self {
        let hashed = body.clone();
        let md5 = blocking(move || BASE64.encode(&Md5::digest(&hashed))).await;
        Self { body, ..self }.header("content-md5", md5)
    }
}

/// A successful answer, read to its end.
pub struct Reply {
    headers: HeaderMap,
    text: String,
}

fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

pub struct Client {
    server: Mutex<Server>,
    usage: Mutex<BucketUsage>,
    pace: Arc<Pace>,
}

/// The way to a server, and what its answers have shown.
struct Server {
    access: Access,
    http: reqwest::Client,
    region: String,
    /// Its clock minus ours.
    clock_offset_ms: i64,
    /// Why it does not list versions.
    versions_refusal: Option<BucketError>,
    /// Some object has a version id, so that reading without one may give a newer version.
    has_versions: bool,
}

impl Server {
    fn new(access: Access) -> Result<Self> {
        let tls =
            safelight_net::tls::config(access.certificate.as_deref()).map_err(BucketError::interrupted)?;
        let http = reqwest::Client::builder()
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .user_agent("Safelight");
        let http = http
            .connect_timeout(CONNECT_TIMEOUT)
            .tls_backend_preconfigured(tls)
            .build()
            .map_err(unreachable)?;
        let region = access.region.clone().unwrap_or_else(|| access.address.region().to_owned());
        Ok(Self { access, http, region, clock_offset_ms: 0, versions_refusal: None, has_versions: false })
    }

    fn now(&self) -> u64 {
        wall_millis().saturating_add_signed(self.clock_offset_ms)
    }
}

/// A failed attempt.
struct Failed {
    error: BucketError,
    /// How long to wait at least, if another attempt can help.
    retry: Option<Duration>,
}

impl From<BucketError> for Failed {
    fn from(error: BucketError) -> Self {
        Self { retry: error.is_transient().then_some(Duration::ZERO), error }
    }
}

impl Failed {
    /// Waits for the next attempt, or gives up.
    async fn pause(self, attempts: &mut u32) -> Result<()> {
        *attempts += 1;
        let least = self.retry.filter(|_| *attempts < ATTEMPTS).ok_or(self.error)?;
        tokio::time::sleep(least.clamp(FIRST_PAUSE * (1 << (*attempts - 1)), MAX_PAUSE)).await;
        Ok(())
    }
}

impl Client {
    /// Uploads go no faster than `pace` allows.
    pub fn new(access: Access, pace: Arc<Pace>) -> Result<Self> {
        Ok(Self { server: Mutex::new(Server::new(access)?), usage: Mutex::default(), pace })
    }

    pub fn access(&self) -> Access {
        self.server.lock().access.clone()
    }

    /// Goes on with the access of `other`, and with what it knows of the server.
    pub fn replace(&self, other: Self) {
        *self.server.lock() = other.server.into_inner();
        self.add_usage(other.usage.into_inner());
    }

    /// Adds what was counted elsewhere, if that was in this month.
    pub fn add_usage(&self, more: BucketUsage) {
        self.count(|usage| {
            // It may come from another member, and must leave room to count on.
            let part = |count: u64| if usage.month == more.month { count.min(u64::MAX / 4) } else { 0 };
            usage.downloaded_bytes += part(more.downloaded_bytes);
            usage.checked_bytes += part(more.checked_bytes);
            usage.reads += part(more.reads);
            usage.writes += part(more.writes);
        });
    }

    /// The server's time, in milliseconds since 1970.
    pub fn now(&self) -> u64 {
        self.server.lock().now()
    }

    /// Fails if the two clocks differ by more than `most`.
    pub(crate) fn check_clock(&self, most: Duration) -> Result<()> {
        let by = Duration::from_millis(self.server.lock().clock_offset_ms.unsigned_abs());
        if by > most { Err(BucketError::WrongClock { by: units::about(by) }) } else { Ok(()) }
    }

    /// Reads or changes the counters of this month.
    pub fn count<T>(&self, with: impl FnOnce(&mut BucketUsage) -> T) -> T {
        let today = DateTime::from_timestamp_millis(wall_millis() as i64).unwrap_or_default();
        let (month, mut usage) = ((today.year() as u32 - 1970) * 12 + today.month0(), self.usage.lock());
        if usage.month != month {
            *usage = BucketUsage { month, ..BucketUsage::default() };
        }
        with(&mut usage)
    }

    /// Sends a request whose answer is short, and repeats it while that can help.
    pub async fn call(&self, request: &Request) -> Result<Reply> {
        let mut attempts = 0;
        loop {
            match self.call_once(request).await {
                Ok(reply) => return Ok(reply),
                Err(failed) => failed.pause(&mut attempts).await?,
            }
        }
    }

    async fn call_once(&self, request: &Request) -> Result<Reply, Failed> {
        let reply = self.read(self.send(request).await?).await?;
        // A server that takes long sends 200 first, and may fail afterwards.
        match xml::error(&reply.text) {
            Some(_) => Err(refusal::explain(request.action, 200, &reply, &self.access().keys).into()),
            None => Ok(reply),
        }
    }

    /// One attempt, up to the head of a successful answer.
    async fn send(&self, request: &Request) -> Result<Response, Failed> {
        let (mut sent, offset, region) = {
            let server = self.server.lock();
            (server.sign(request), server.clock_offset_ms, server.region.clone())
        };
        let progress = Progress::new();
        // It lasts until the answer: the last bytes wait in the socket.
        let turn = request.urgency.map(|urgency| Arc::new(self.pace.uplink.begin(urgency)));
        if matches!(request.method, Method::PUT | Method::POST) {
            sent = sent.header("content-length", request.body.len()).body(progress.body(
                request.body.clone(),
                Arc::clone(&self.pace),
                turn.clone(),
            ));
        }
        let is_read = request.method == Method::GET
            && !request.key.is_empty()
            && !request.query.contains_key("uploadId");
        self.count(|usage| if is_read { usage.reads += 1 } else { usage.writes += 1 });
        let response = progress.watch(sent.send()).await?;
        let date = header(response.headers(), "date").and_then(|date| httpdate::parse_http_date(date).ok());
        if let Some(date) = date.and_then(|date| date.duration_since(UNIX_EPOCH).ok()) {
            self.server.lock().clock_offset_ms = date.as_millis() as i64 - wall_millis() as i64;
        }
        let status = response.status();
        if status.is_success() {
            return Ok(response);
        }
        let reply = self.read(response).await?;
        let mut server = self.server.lock();
        let error = refusal::explain(request.action, status.as_u16(), &reply, &server.access.keys);
        if let (BucketError::WrongRegion { region: Some(named) }, None) = (&error, &server.access.region) {
            server.region.clone_from(named);
        }
        let signs_better = server.region != region || server.clock_offset_ms.abs_diff(offset) > CLOCK_STEP_MS;
        let seconds = header(&reply.headers, "retry-after").and_then(|seconds| seconds.parse().ok());
        let retry = (signs_better || error.is_transient()).then(|| Duration::from_secs(seconds.unwrap_or(0)));
        Err(Failed { error, retry })
    }

    async fn read(&self, mut response: Response) -> Result<Reply> {
        let mut bytes = Vec::new();
        while let Some(chunk) = self.chunk(&mut response).await? {
            bytes.extend_from_slice(&chunk);
            if bytes.len() > MAX_REPLY_BYTES {
                return Err(BucketError::NotS3);
            }
        }
        Ok(Reply {
            headers: std::mem::take(response.headers_mut()),
            text: String::from_utf8_lossy(&bytes).into_owned(),
        })
    }

    async fn chunk(&self, response: &mut Response) -> Result<Option<Bytes>> {
        let chunk = next_chunk(response).await?;
        self.count(|usage| usage.downloaded_bytes += chunk.as_ref().map_or(0, Bytes::len) as u64);
        Ok(chunk)
    }

    /// A request for one version of an object.
    fn versioned(&self, action: &'static str, method: Method, key: &str, version: &str) -> Request {
        let request = Request::new(action, method, key);
        if version == NO_VERSION && !self.server.lock().has_versions {
            request
        } else {
            request.query("versionId", version)
        }
    }
}
