//! Asking the node that runs on a home.

#[cfg(test)]
mod tests;

use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use bytes::Bytes;
use reqwest::blocking::{self, Response};
use safelight_commands::{Command, Request};
use safelight_common::{Failure, NodeError, Outcome, Report};
use safelight_net::tls;
use safelight_platform::secrets::SecretBytes;
use safelight_store::home::{Home, start_it};
use safelight_web::api::server::HEARTBEAT;
use safelight_web::http::address::ApiFile;
use safelight_web::http::line::Line;
use serde::de::DeserializeOwned;

use super::output::not_understood;

/// A node that was launched in the same breath as the command takes its home's lock within this time.
const LAUNCH: Duration = Duration::from_secs(1);
/// Pause between two looks at a node that is just starting.
const START_PAUSE: Duration = Duration::from_millis(100);

/// A connection on the same machine stands at once or never.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Longest silence of a node that is well; it sends a sign of life every few seconds.
const SILENCE: Duration = Duration::from_secs(6 * HEARTBEAT.as_secs());

/// Longest line of an answer, in bytes: the list of a million files.
const MAX_LINE: u64 = 512 << 20;

/// The node that runs on one home.
#[derive(Debug)]
pub struct Client {
    http: blocking::Client,
    api: ApiFile,
    home: Home,
    timeout: Duration,
}

impl Client {
    /// Finds the node that runs on the home in `dir`; waits up to `timeout` for one that is just starting.
    pub fn find(dir: &Path, timeout: Duration) -> Result<Self, Failure> {
        let home = Home::open(dir)?;
        let http = http_client().map_err(|reason| NodeError::System { reason })?;
        let (deadline, launched) = (Instant::now() + timeout, Instant::now() + LAUNCH.min(timeout));
        loop {
            // The lock first: a node that is killed leaves its address behind, but never its lock.
            let locked = home.is_locked()?;
            let api = ApiFile::read(&home.api_paths())
                .map_err(|e| Failure::new(format!("the address in {} cannot be read: {e}", dir.display())))?;
            match api {
                _ if !locked && Instant::now() >= launched => return Err(not_running(dir)),
                _ if !locked => thread::sleep(START_PAUSE),
                Some(api) if is_up(&http, &api) => return Ok(Self { http, api, home, timeout }),
                _ if Instant::now() >= deadline => {
                    let message =
                        format!("Safelight on {} is still starting, or does not answer", dir.display());
                    return Err(Failure::new(message).next("wait a moment, or check the output of `run`"));
                }
                _ => thread::sleep(START_PAUSE),
            }
        }
    }

    /// Has the node perform `command`; reports go to `hear` as they come.
    ///
    /// Leaving early, by Ctrl-C too, tells the node to stop at its next safe point.
    pub fn perform(&self, command: Command, mut hear: impl FnMut(Report)) -> Result<Outcome, Failure> {
        let answer = self.send(command)?;
        let is_rejected = answer.status() == reqwest::StatusCode::BAD_REQUEST;
        let mut lines = BufReader::new(answer);
        let mut text = String::new();
        loop {
            text.clear();
            let read = lines.by_ref().take(MAX_LINE).read_line(&mut text);
            match read {
                Ok(0) => return Err(self.silent("the reply was interrupted")),
                Ok(_) if text.trim().is_empty() => continue,
                Ok(_) => {}
                Err(error) => return Err(self.silent(&error.to_string())),
            }
            let line = match Line::decode(&text) {
                Ok(line) => line,
                // The last line of a node that was killed while it wrote.
                Err(_) if !text.ends_with('\n') => return Err(self.silent("the reply was interrupted")),
                Err(error) => {
                    return Err(not_understood(&error));
                }
            };
            match line {
                Line::Progress { progress } => hear(Report::Progress(progress)),
                Line::Notice { notice } => hear(Report::Notice(notice)),
                Line::Done { done } => return Ok(done),
                Line::Error { error, .. }
                    if is_rejected && matches!(error.code.as_str(), "" | "not-a-command") =>
                {
                    let older = "the running Safelight is older than this command; nothing was changed";
                    return Err(Failure::usage(older).next("restart it with this version"));
                }
                Line::Error { error, exit } => {
                    return Err(error.failure(exit));
                }
            }
        }
    }

    /// Sends `command`; gives the answer as it comes.
    fn send(&self, command: Command) -> Result<Response, Failure> {
        let request = Request { command, timeout_seconds: self.timeout.as_secs().max(1) };
        let mut body = SecretBytes::default();
        serde_json::to_writer(&mut body, &request).expect("a command is plain JSON");
        let url = format!("http://{}/api/v1/command", self.api.address);
        let post = self.http.post(url).header("Authorization", self.api.token.bearer());
        let sent = post.header("Content-Type", "application/json").body(Bytes::from_owner(body)).send();
        sent.map_err(|error| self.silent(&error.to_string()))
    }

    fn silent(&self, why: &str) -> Failure {
        tracing::debug!(why, "the node stopped answering");
        Failure::new("Safelight stopped answering on this computer. Stored photos are not affected")
            .next(start_it(self.home.dir()))
    }
}

fn http_client() -> Result<blocking::Client, String> {
    let client = blocking::Client::builder().no_proxy().redirect(reqwest::redirect::Policy::none());
    // The blocking client's timeout applies to each read, not to the whole answer.
    let client = client.connect_timeout(CONNECT_TIMEOUT).timeout(SILENCE);
    client.tls_backend_preconfigured(tls::config(None)?).build().map_err(|error| error.to_string())
}

fn is_up(http: &blocking::Client, api: &ApiFile) -> bool {
    let health = http.get(format!("http://{}/health", api.address)).send();
    health.is_ok_and(|answer| answer.status().is_success())
}

fn not_running(dir: &Path) -> Failure {
    let message = format!("Safelight is not running on {}. Your photos are not affected", dir.display());
    Failure::new(message).next(start_it(dir))
}

/// The document of what a command came to.
pub fn read<T: DeserializeOwned>(outcome: Outcome) -> Result<T, Failure> {
    serde_json::from_value(outcome.document).map_err(|error| not_understood(&error))
}
