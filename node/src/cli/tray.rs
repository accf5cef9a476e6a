//! `tray`: what Windows and macOS start at login. It keeps the node running, and shows its verdict as an icon.
//!
//! The node is a process of its own, so the icon outlives a crash and says so.

use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use std::{env, fs, io, process, thread};

use clap::Args;
use safelight_commands::config::ConfigSet;
use safelight_commands::status::Status;
use safelight_common::{Exit, Failure, NodeError, Verdict, blocking};
use safelight_engine::settings::list::PAUSE;
use safelight_platform::process::{StopSignals, ask_to_stop, detach};
use safelight_platform::service::STARTS_AT_LOGIN;
use safelight_platform::tray::{Choice, Mark};
use safelight_platform::{desktop, host, tray};
use safelight_store::home::{Home, HomeError};
use safelight_web::setup::Setup;
use serde::Deserialize;
use serde_json::Value;
use tokio::sync::watch;

use super::args::GlobalArgs;
use super::here::block_on;
use super::open::{self, serve_set_up, start_browser};
use super::output::Shown;
use crate::service::login::{Claim, Tray, renew_start, set_start, stop_node};

/// Between two looks at the node. One that has ended is started again after as long.
const LOOK: Duration = Duration::from_secs(15);
/// A longer log begins anew.
const MAX_LOG_BYTES: u64 = 8 << 20;

type Look = (Mark, &'static str);

const STARTING: Look = (Mark::Unknown, "Starting");
const NOT_SET_UP: Look = (Mark::Unknown, "Not set up yet");
const NO_PHOTOS: Look = (Mark::Unknown, "No photos in the library yet");
const PAUSED: Look = (Mark::Warning, "Paused: new photos are not copied off-site");
const NOT_RUNNING: Look = (Mark::Bad, "Not running: nothing is being backed up");

/// `tray`
#[derive(Debug, Args)]
pub struct TrayArgs {
    /// Also open the dashboard
    #[arg(long)]
    open: bool,
    /// Stop the icon and Safelight, as before an update
    #[arg(long, conflicts_with = "open")]
    quit: bool,
}

pub fn tray(args: &TrayArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let home = std::path::absolute(global.home()?).map_err(system)?;
    let global = &GlobalArgs { home: Some(home.clone()), ..global.clone() };
    let tray = Tray::of(&home)?;
    if args.quit {
        tray.stop()?;
    } else if let Some(claim) = tray.claim()? {
        let (look, shown) = watch::channel(STARTING);
        let keeper = Keeper { global: global.clone(), home, log: tray.log(), claim, look, node: None };
        thread::scope(|scope| {
            let keeping = scope.spawn(|| block_on(keeper.run(args.open)));
            show_icon(global, || (!keeping.is_finished()).then(|| *shown.borrow()));
            keeping.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })?;
    } else if args.open {
        open_page(global, "");
    }
    Ok(Shown::same(String::new()))
}

fn show_icon(global: &GlobalArgs, look: impl Fn() -> Option<Look>) {
    let shown = tray::show(|choice| {
        match choice {
            Some(Choice::Open) => open_page_soon(global, String::new()),
            Some(Choice::Pause(time)) => pause(global.clone(), time),
            Some(Choice::Quit) => drop(ask_to_stop(process::id())),
            None => {}
        }
        look()
    });
    if let Err(error) = shown {
        tracing::warn!(%error, "Safelight runs without an icon");
    }
}

fn pause(global: GlobalArgs, time: &'static str) {
    thread::spawn(move || {
        let set = ConfigSet { key: PAUSE.into(), value: time.into() };
        if let Err(failure) = global.client().and_then(|client| client.perform(set.into(), drop)) {
            tell_desktop_now(&failure.told());
        }
    });
}

fn open_page_soon(global: &GlobalArgs, already: String) {
    let global = global.clone();
    thread::spawn(move || open_page(&global, &already));
}

/// Opens the set-up pages or the dashboard, unless a browser is there `already`. Else says why not: nobody sees a terminal.
fn open_page(global: &GlobalArgs, already: &str) {
    let tray = global.home().ok().and_then(|home| Tray::of(&home).ok());
    if let Some(url) = tray.as_ref().and_then(|tray| tray.running()?.set_up_url) {
        return start_browser(&url);
    }
    // The node may be about to be started.
    let Err(failure) = open::show(false, global, already).or_else(|_| {
        thread::sleep(LOOK / 3);
        open::show(false, global, already)
    }) else {
        return;
    };
    let log = tray.map_or_else(String::new, |tray| format!(". The reason is in {}", tray.log().display()));
    tell_desktop_now(&format!("{}{log}", failure.message));
}

fn tell_desktop_now(text: &str) {
    // Without a runtime there is no way left to tell anybody.
    let _ = block_on(async {
        tell_desktop(text).await;
        Ok(())
    });
}

async fn tell_desktop(text: &str) {
    if let Err(why) = desktop::notify("Safelight needs you", text, true).await {
        tracing::warn!("{text} ({why})");
    }
}

fn system(error: io::Error) -> Failure {
    Failure::caused(error, |reason| NodeError::System { reason })
}

struct Keeper {
    global: GlobalArgs,
    home: PathBuf,
    log: PathBuf,
    claim: Claim,
    look: watch::Sender<Look>,
    node: Option<Child>,
}

impl Keeper {
    /// Works until it is asked to stop, and then stops the node.
    async fn run(mut self, opens: bool) -> Result<(), Failure> {
        let mut signals = StopSignals::new().map_err(system)?;
        let ended = tokio::select! {
            () = signals.next() => Ok(()),
            failed = self.keep(opens) => failed,
        };
        if let Err(failure) = &ended {
            tell_desktop(&failure.told()).await;
        }
        self.look.send_replace((Mark::Unknown, "Stopping"));
        blocking(move || {
            let stopped = stop_node(&self.home);
            // One that has not taken its home yet has nothing to finish.
            self.node.iter_mut().for_each(|node| drop(node.kill().and_then(|()| node.wait())));
            stopped
        })
        .await?;
        ended
    }

    async fn keep(&mut self, opens: bool) -> Result<(), Failure> {
        let mut to_open = match Home::open(&self.home) {
            Err(HomeError::HomeMissing { .. }) => self.set_up(opens).await?,
            _ => {
                if let Err(error) = renew_start(&self.home) {
                    tell_desktop(&Failure::from(error).told()).await;
                }
                opens.then(String::new)
            }
        };
        let home = self.home.clone();
        thread::spawn(move || {
            host::exclude_from_backups(&home)
                .inspect_err(|why| tracing::warn!("Time Machine may copy the keys: {why}"))
        });
        // At login the node may take a while to answer. After that, silence means that it has ended or hangs.
        let mut if_silent = STARTING;
        loop {
            if let Err(error) = self.start_node() {
                tracing::warn!(%error, "Safelight cannot be started");
            }
            to_open.take().into_iter().for_each(|already| open_page_soon(&self.global, already));
            let global = self.global.clone();
            self.look.send_replace(blocking(move || ask_node(&global)).await.unwrap_or(if_silent));
            if_silent = NOT_RUNNING;
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Serves the first pages. Gives the address that a browser waits at, if one was opened.
    async fn set_up(&self, opens: bool) -> Result<Option<String>, Failure> {
        self.look.send_replace(NOT_SET_UP);
        let setup = Setup::new(&self.home, STARTS_AT_LOGIN)?;
        let announce = |url: &str| {
            if self.claim.say(Some(url)).is_ok() && opens {
                open_page_soon(&self.global, String::new());
            }
        };
        let (address, starts_by_itself) = serve_set_up(setup.clone(), None, announce).await?;
        self.claim.say(None)?;
        self.look.send_replace(STARTING);
        // A library that was made by commands meanwhile has said nothing of this.
        let is_by_browser = setup.has_made_home();
        if let Some(Err(error)) =
            (is_by_browser && STARTS_AT_LOGIN).then(|| set_start(&self.home, starts_by_itself))
        {
            tell_desktop(&Failure::from(error).told()).await;
        }
        Ok(is_by_browser.then(|| format!("http://{address}")))
    }

    /// Starts the node unless one runs. One that has given way to its twin would only disturb that again.
    fn start_node(&mut self) -> io::Result<()> {
        if fs::metadata(&self.log).is_ok_and(|log| log.len() > MAX_LOG_BYTES) {
            fs::write(&self.log, "")?;
        }
        let gave_way = Some(u8::from(Exit::Elsewhere).into());
        let may_start = match &mut self.node {
            Some(node) => node.try_wait()?.is_some_and(|ended| ended.code() != gave_way),
            None => true,
        };
        if may_start && !Home::open(&self.home).is_ok_and(|home| home.is_locked().unwrap_or(false)) {
            let log = fs::File::options().append(true).create(true).open(&self.log)?;
            let mut run = Command::new(env::current_exe()?);
            run.arg("run")
                .arg("--home")
                .arg(&self.home)
                .stdin(Stdio::null())
                .stdout(Stdio::null())
                .stderr(log);
            self.node = Some(detach(&mut run).spawn()?);
        }
        Ok(())
    }
}

fn ask_node(global: &GlobalArgs) -> Option<Look> {
    look_of(&global.client().ok()?.perform(Status { shoot: None }.into(), drop).ok()?.document)
}

fn look_of(status: &Value) -> Option<Look> {
    let verdict = Verdict::deserialize(&status["verdict"]).ok()?;
    let mark = match verdict {
        Verdict::Safe { .. } | Verdict::CatchingUp if !status["paused"].is_null() => return Some(PAUSED),
        // Right after the set-up, a green tick would pass for a backup of all photos on this computer.
        Verdict::Safe { .. } if status["shoots"][0].is_null() => return Some(NO_PHOTOS),
        Verdict::Safe { .. } => Mark::Good,
        Verdict::CatchingUp => Mark::Busy,
        Verdict::AtRisk => Mark::Warning,
        Verdict::Lost => Mark::Bad,
    };
    Some((mark, crate::run::in_words(verdict)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_tick_is_only_for_photos_that_are_safe() {
        let mark =
            |verdict, shoots| look_of(&json!({"verdict": verdict, "shoots": shoots})).map(|(mark, _)| mark);
        assert_eq!(mark("safe", json!([{"name": "Smith"}])), Some(Mark::Good));
        assert_eq!(mark("safe", json!([])), Some(Mark::Unknown));
        assert_eq!(mark("at-risk", json!([])), Some(Mark::Warning), "files that could not be taken in");
        assert_eq!(look_of(&json!({"verdict": "safe", "shoots": [{}], "paused": {}})), Some(PAUSED));
    }
}
