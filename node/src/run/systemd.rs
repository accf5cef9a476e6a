//! What systemd wants to know of a service, told over the socket that it names: when the node answers, how it stands, that it is
//! alive, and that it is stopping. Without such a socket nothing is told.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use std::{env, process};

use safelight_commands::App;
use safelight_commands::status::{Shoots, snapshot};
use safelight_common::blocking;
use safelight_platform::service::systemd::notify;
use tokio::time::{MissedTickBehavior, interval, sleep, timeout};

/// How often it is told how the node stands, where it does not want to hear more often that it is alive.
const USUAL: Duration = Duration::from_secs(60);
/// Between two looks whether commands can reach the node.
const LOOK: Duration = Duration::from_millis(20);
/// How long its judgement of the photos may take.
const PATIENCE: Duration = Duration::from_secs(10);

/// Tells that the node is ready once it says in the file `api` how to reach it, and from then on how it stands. That it is alive is
/// told only when its core has just answered: otherwise systemd starts it again.
pub async fn keep_told(app: Arc<App>, api: PathBuf) {
    let Some(socket) = socket() else { return };
    let watched = watchdog(env::var("WATCHDOG_USEC").ok(), env::var("WATCHDOG_PID").ok());
    while !tokio::fs::try_exists(&api).await.unwrap_or_default() {
        sleep(LOOK).await;
    }
    tell(&socket, "READY=1".into()).await;
    // Twice within its time, as systemd advises.
    let mut ticks = interval(watched.map_or(USUAL, |time| (time / 2).min(USUAL)));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        if app.engine().core.ask(|_| ()).await.is_err() {
            return;
        }
        if watched.is_some() {
            tell(&socket, "WATCHDOG=1".into()).await;
        }
        // A drive that hangs keeps nobody waiting for the sign of life.
        if let Ok(Ok(document)) = timeout(PATIENCE, snapshot(&app, Shoots::None)).await {
            tell(&socket, format!("STATUS={}", super::in_words(document.verdict))).await;
        }
    }
}

/// Tells that the node is stopping.
pub async fn stopping() {
    if let Some(socket) = socket() {
        tell(&socket, "STOPPING=1\nSTATUS=Stopping; unfinished work continues after the next start".into())
            .await;
    }
}

fn socket() -> Option<OsString> {
    env::var_os("NOTIFY_SOCKET").filter(|socket| !socket.is_empty())
}

/// Within which time systemd wants to hear that this process is alive.
fn watchdog(micros: Option<String>, pid: Option<String>) -> Option<Duration> {
    let is_for_us = pid.is_none_or(|pid| pid == process::id().to_string());
    let micros = micros?.parse().ok().filter(|micros| *micros > 0)?;
    is_for_us.then_some(Duration::from_micros(micros))
}

/// A socket whose reader is slow must hold up nothing here.
async fn tell(socket: &OsString, text: String) {
    let socket = socket.clone();
    if let Err(error) = blocking(move || notify(&socket, &text)).await {
        tracing::debug!("systemd cannot be told how the node stands: {error}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_process_that_is_watched_answers() {
        let own = process::id().to_string();
        let told = |micros: &str, pid: &str| watchdog(Some(micros.into()), Some(pid.into()));
        assert_eq!(told("180000000", &own), Some(Duration::from_secs(180)));
        assert_eq!((told("180000000", "1"), told("0", &own), told("soon", &own)), (None, None, None));
        assert_eq!(watchdog(Some("1000000".into()), None), Some(Duration::from_secs(1)));
        assert_eq!(watchdog(None, None), None);
    }
}
