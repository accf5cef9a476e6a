use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::Router;
use futures::FutureExt;
use futures::future::BoxFuture;
use safelight_commands::Command;
use safelight_commands::nodes::Nodes;
use safelight_commands::shoots::Shoots;
use safelight_commands::volumes::Volumes;
use safelight_common::{ApiPaths, Document, Failure, Outcome, Progress, Reporter};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_util::sync::CancellationToken;

use super::{MAX_COMMANDS, ServeError, Server};
use crate::api::Operator;
use crate::http::address::{ApiFile, Loopback, paths_in};
use crate::http::body::MAX_REQUEST;
use crate::http::connections::{Limits, MAX_HEAD};

/// Answers `shoots` at once, refuses `nodes`, breaks on `volumes`, and does not end on `status` until it is told to.
#[derive(Default)]
struct Fake {
    cancelled: AtomicBool,
}

impl Operator for Fake {
    fn perform(
        &self,
        command: Command,
        reporter: Reporter,
    ) -> BoxFuture<'_, Result<Outcome<Document>, Failure>> {
        async move {
            match command {
                Command::Shoots(Shoots {}) => {
                    reporter.notice("counting");
                    for files_done in 0..100_000 {
                        reporter.progress(Progress { files_done, ..Progress::default() });
                    }
                    Ok(Outcome::attention(Document::new(json!({"patience": reporter.patience().as_secs()}))))
                }
                Command::Nodes(Nodes {}) => Err(Failure::new("no").next("yes")),
                Command::Volumes(Volumes {}) => panic!("a bug of ours"),
                _ => {
                    reporter.cancelled().await;
                    self.cancelled.store(true, Ordering::SeqCst);
                    Err(Failure::new("cancelled"))
                }
            }
        }
        .boxed()
    }
}

struct Rig {
    _temp: tempfile::TempDir,
    fake: Arc<Fake>,
    home: ApiPaths,
    api: ApiFile,
    stop: CancellationToken,
    served: tokio::task::JoinHandle<Result<(), ServeError>>,
}

async fn rig() -> Rig {
    rig_within(Limits::default()).await
}

async fn rig_within(limits: Limits) -> Rig {
    let temp = tempfile::tempdir().expect("temp");
    let home = paths_in(temp.path());
    let mut server = Server::bind(Some(Loopback::port(0))).await.expect("a free port");
    server.limits = limits;
    let (fake, stop) = (Arc::new(Fake::default()), CancellationToken::new());
    let (operator, stopped, at) = (Arc::clone(&fake), stop.clone(), home.clone());
    let served = tokio::spawn(async move { server.serve(&at, operator, Router::new(), stopped).await });
    let api = loop {
        match ApiFile::read(&home).expect("readable") {
            Some(api) => break api,
            None => tokio::time::sleep(Duration::from_millis(5)).await,
        }
    };
    Rig { _temp: temp, fake, home, api, stop, served }
}

impl Rig {
    async fn send(&self, text: &str) -> TcpStream {
        let mut stream = TcpStream::connect(self.api.address).await.expect("listening");
        stream.write_all(text.as_bytes()).await.expect("sent");
        stream
    }

    async fn ask(&self, text: &str) -> String {
        let mut answer = Vec::new();
        let mut stream = self.send(text).await;
        tokio::time::timeout(Duration::from_secs(10), stream.read_to_end(&mut answer))
            .await
            .expect("in time")
            .expect("read");
        String::from_utf8(answer).expect("text")
    }

    fn post(&self, extra: &str, body: &str) -> String {
        let length = body.len();
        format!(
            "POST /api/v1/command HTTP/1.1\r\nConnection: close\r\nContent-Length: {length}\r\n{extra}\r\n{body}"
        )
    }

    /// A request as the command line sends it.
    fn good(&self, body: &str) -> String {
        let extra = format!("Host: {}\r\nAuthorization: {}\r\n", self.api.address, self.api.token.bearer());
        self.post(&extra, body)
    }

    /// The head alone of a request that announces a body of so many bytes.
    fn head(&self, length: usize) -> String {
        let mut whole = self.good(&" ".repeat(length));
        whole.truncate(whole.len() - length);
        whole
    }
}

const SHOOTS: &str = r#"{"command":"shoots","timeout_seconds":7}"#;

#[tokio::test]
async fn an_answer_is_few_lines_and_ends() {
    let rig = rig().await;
    let answer = rig.ask(&rig.good(SHOOTS)).await;
    assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    assert!(answer.contains(r#"{"notice":"counting"}"#), "{answer}");
    assert!(answer.contains(r#"{"done":{"exit":3,"document":{"patience":7}}}"#), "{answer}");
    assert!(answer.matches("progress").count() <= 3, "{answer}");
    let answer = rig.ask(&rig.good(r#"{"command":"nodes"}"#)).await;
    assert!(
        answer.contains(r#"{"error":{"message":"no","next":"yes","code":"failed"},"exit":1}"#),
        "{answer}"
    );
}

#[tokio::test]
async fn it_describes_itself_to_programs() {
    let rig = rig().await;
    let (address, bearer) = (rig.api.address, rig.api.token.bearer());
    let get = |extra: &str| {
        format!("GET /api/v1/openapi.json HTTP/1.1\r\nConnection: close\r\nHost: {address}\r\n{extra}\r\n")
    };
    let answer = rig.ask(&get(&format!("Authorization: {bearer}\r\n"))).await;
    let (head, body) = answer.split_once("\r\n\r\n").expect("a head and a body");
    assert!(head.starts_with("HTTP/1.1 200"), "{head}");
    let described: serde_json::Value = serde_json::from_str(body).expect("JSON");
    assert!(described["paths"]["/api/v1/command"]["post"].is_object(), "{body}");
}

#[tokio::test]
async fn strangers_are_refused() {
    let rig = rig().await;
    let (address, bearer) = (rig.api.address, rig.api.token.bearer());
    for (extra, status) in [
        (format!("Host: {address}\r\n"), 401),
        (format!("Host: {address}\r\nAuthorization: Bearer 00\r\n"), 401),
        (format!("Host: evil.example\r\nAuthorization: {bearer}\r\n"), 403),
        (format!("Host: {address}\r\nAuthorization: {bearer}\r\nOrigin: http://evil.example\r\n"), 403),
        (format!("Host: {address}\r\nAuthorization: {bearer}\r\nOrigin: null\r\n"), 403),
        (format!("Host: {address}\r\nAuthorization: {bearer}\r\nOrigin: http://{address}\r\n"), 200),
    ] {
        let answer = rig.ask(&rig.post(&extra, SHOOTS)).await;
        assert!(answer.starts_with(&format!("HTTP/1.1 {status}")), "{extra}: {answer}");
        assert_eq!(answer.contains(r#"{"error":{"message":"#), status != 200, "{answer}");
    }
    let scrape = format!("GET /metrics HTTP/1.1\r\nConnection: close\r\nHost: {address}\r\n\r\n");
    assert!(rig.ask(&scrape).await.starts_with("HTTP/1.1 401"));
    let health = rig.ask("GET /health HTTP/1.1\r\nHost: anything\r\nConnection: close\r\n\r\n").await;
    assert!(health.starts_with("HTTP/1.1 200"), "{health}");
}

#[tokio::test]
async fn nonsense_is_refused_and_the_node_goes_on() {
    let rig = rig().await;
    for (body, status) in [("{", 400), (r#"{"command":"format"}"#, 400), ("", 400)] {
        let answer = rig.ask(&rig.good(body)).await;
        assert!(answer.starts_with(&format!("HTTP/1.1 {status}")), "{answer}");
        assert!(answer.contains(r#""exit":2"#), "{answer}");
    }
    // Only the size is announced: the refusal comes before the body.
    let huge = rig.good(SHOOTS).replace(
        &format!("Content-Length: {}", SHOOTS.len()),
        &format!("Content-Length: {}", MAX_REQUEST + 1),
    );
    let answer = rig.ask(&huge).await;
    assert!(answer.starts_with("HTTP/1.1 413"), "{answer}");
    let broke = rig.ask(&rig.good(r#"{"command":"volumes"}"#)).await;
    assert!(broke.contains("interrupted this command"), "{broke}");
    assert!(rig.ask(&rig.good(SHOOTS)).await.contains("done"));
}

#[tokio::test]
async fn a_client_that_leaves_cancels_its_command() {
    let rig = rig().await;
    let stream = rig.send(&rig.good(r#"{"command":"status"}"#)).await;
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert!(!rig.fake.cancelled.load(Ordering::SeqCst));
    drop(stream);
    let told = async {
        while !rig.fake.cancelled.load(Ordering::SeqCst) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(5), told).await.expect("told in time");
}

#[tokio::test]
async fn commands_at_once_are_bounded() {
    let rig = rig().await;
    let mut held = Vec::new();
    for _ in 0..MAX_COMMANDS {
        let mut stream = rig.send(&rig.good(r#"{"command":"status"}"#)).await;
        let mut start = [0; 12];
        stream.read_exact(&mut start).await.expect("begun");
        held.push(stream);
    }
    let answer = rig.ask(&rig.good(SHOOTS)).await;
    assert!(answer.starts_with("HTTP/1.1 503") && answer.contains("busy"), "{answer}");
    drop(held);
    let again = async {
        while !rig.ask(&rig.good(SHOOTS)).await.contains("done") {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(5), again).await.expect("room again");
}

#[tokio::test]
async fn stopping_ends_commands_and_takes_the_address_back() {
    let rig = rig().await;
    let mut stream = rig.send(&rig.good(r#"{"command":"status"}"#)).await;
    assert_eq!(status(&mut stream).await, "HTTP/1.1 200");
    rig.stop.cancel();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.expect("read");
    assert!(answer.contains("cancelled"), "{answer}");
    rig.served.await.expect("no panic").expect("served");
    assert!(!rig.home.api.exists());
}

#[tokio::test]
async fn a_port_asked_for_is_that_port() {
    let first = Server::bind(Some(Loopback::port(0))).await.expect("free");
    let taken = Loopback::new(first.address).expect("what was asked for");
    assert!(matches!(Server::bind(Some(taken)).await, Err(ServeError::Listen { .. })));
    let (one, two) =
        (Server::bind(None).await.expect("some port"), Server::bind(None).await.expect("another"));
    assert_ne!(one.address, two.address);
}

/// A limit that a test waits for, on what never comes: a slow machine only reaches it later.
const SHORT: Duration = Duration::from_millis(200);

/// A limit for what is sent at once. A test outlasts it, and nothing may end by it.
const ENOUGH: Duration = Duration::from_secs(2);

/// What must happen soon, and hangs if it never does.
async fn soon<T>(what: impl Future<Output = T>) -> T {
    tokio::time::timeout(Duration::from_secs(20), what).await.expect("it hangs")
}

/// The status line of an answer up to its number.
async fn status(answer: &mut (impl AsyncReadExt + Unpin)) -> String {
    let mut start = [0; 12];
    soon(answer.read_exact(&mut start)).await.expect("an answer");
    String::from_utf8_lossy(&start).into_owned()
}

const HEALTH: &str = "GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n";

#[tokio::test]
async fn half_a_head_and_silence_end() {
    let rig = rig_within(Limits { head: SHORT, ..Limits::default() }).await;
    for sent in ["", "POST /api/v1/comm", &HEALTH[..HEALTH.len() - 2]] {
        let mut stream = rig.send(sent).await;
        let read = soon(stream.read(&mut [0; 1])).await;
        assert!(matches!(read, Ok(0) | Err(_)), "an answer to '{sent}'");
    }
}

#[tokio::test]
async fn a_head_that_grows_without_end_is_refused() {
    let rig = rig().await;
    let mut head = "GET /health HTTP/1.1\r\nHost: localhost\r\nCookie: ".to_owned();
    head.push_str(&"a".repeat(MAX_HEAD - head.len()));
    assert_eq!(status(&mut rig.send(&head).await).await, "HTTP/1.1 431");
}

#[tokio::test]
async fn a_connection_kept_for_nothing_ends() {
    let rig = rig_within(Limits { head: ENOUGH, ..Limits::default() }).await;
    let mut stream = rig.send(HEALTH).await;
    let mut answer = String::new();
    soon(stream.read_to_string(&mut answer)).await.expect("read to its end");
    assert!(answer.starts_with("HTTP/1.1 200") && answer.ends_with("up\n"), "{answer}");
}

#[tokio::test]
async fn a_head_without_its_body_ends() {
    let rig = rig_within(Limits { body: SHORT, ..Limits::default() }).await;
    let answer = rig.ask(&rig.head(100)).await;
    assert!(answer.starts_with("HTTP/1.1 408") && answer.contains("nothing was done"), "{answer}");
}

#[tokio::test]
async fn a_body_byte_by_byte_ends_though_it_comes_steadily() {
    let rig = rig_within(Limits { body: SHORT, ..Limits::default() }).await;
    let (mut answer, mut body) = rig.send(&rig.head(MAX_REQUEST)).await.into_split();
    let dripping = tokio::spawn(async move {
        while body.write_all(b" ").await.is_ok() {
            tokio::time::sleep(SHORT / 20).await;
        }
    });
    assert_eq!(status(&mut answer).await, "HTTP/1.1 408");
    soon(dripping).await.expect("nobody takes the rest");
}

#[tokio::test]
async fn a_long_answer_goes_on() {
    let rig = rig_within(Limits { head: ENOUGH, body: ENOUGH, ..Limits::default() }).await;
    let mut stream = rig.send(&rig.good(r#"{"command":"status"}"#)).await;
    assert_eq!(status(&mut stream).await, "HTTP/1.1 200");
    tokio::time::sleep(2 * ENOUGH).await;
    assert!(!rig.fake.cancelled.load(Ordering::SeqCst));
    rig.stop.cancel();
    let mut answer = String::new();
    soon(stream.read_to_string(&mut answer)).await.expect("read");
    assert!(answer.contains("cancelled"), "{answer}");
}

#[tokio::test]
async fn connections_at_once_are_bounded() {
    let rig = rig_within(Limits { connections: 2, ..Limits::default() }).await;
    let held = [rig.send("").await, rig.send("").await];
    let mut third = rig.send(&rig.good(SHOOTS)).await;
    let mut answer = String::new();
    let early = tokio::time::timeout(SHORT, third.read(&mut [0; 1])).await;
    assert!(early.is_err(), "it has to wait until another has ended");
    drop(held);
    soon(third.read_to_string(&mut answer)).await.expect("read");
    assert!(answer.contains("done"), "{answer}");
}
