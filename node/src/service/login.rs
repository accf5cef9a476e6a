//! Windows and macOS: `safelight tray` starts at login, and keeps the node running.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{env, fs, io, thread};

use safelight_common::Failure;
use safelight_platform::fs::file::PositionedIo;
use safelight_platform::fs::{dir, durable, file};
use safelight_platform::path::{real, state_folder};
use safelight_platform::process::ask_to_stop;
use safelight_platform::service::login;
use safelight_proto::id::Hash;
use safelight_store::home::Home;

use super::{Scope, ServiceDoc, ServiceError};

/// A start or a stop may take this long.
const PATIENCE: Duration = Duration::from_secs(60);
const LOOK: Duration = Duration::from_millis(100);
/// Somebody who only looks takes a lock for a moment.
const CLAIM_TRIES: usize = 5;

pub fn status(home: &Path) -> ServiceDoc {
    let item = login::find();
    ServiceDoc {
        scope: Scope::Session,
        installed: item.is_some(),
        enabled: item.is_some(),
        running: node_of(home).is_some(),
        says: None,
        unit: item,
        home: home.display().to_string(),
        has_library: Home::open(home).is_ok(),
        runs_without_login: false,
    }
}

pub fn install(home: &Path) -> Result<ServiceDoc, Failure> {
    let tray = Tray::of(home)?;
    if Home::open(home)?.is_locked()? && tray.running().is_none() {
        return Err(ServiceError::RunsByHand.into());
    }
    set_start(home, true)?;
    tray.stop()?;
    with_command(home, login::start)?;
    comes_true(|| node_of(home).is_some());
    Ok(status(home))
}

pub fn uninstall(home: &Path) -> Result<ServiceDoc, Failure> {
    set_start(home, false)?;
    Tray::of(home)?.stop()?;
    Ok(status(home))
}

/// Says whether Safelight is to start at the next logins.
pub fn set_start(home: &Path, starts: bool) -> Result<(), ServiceError> {
    let wish = if starts { home.as_os_str().as_encoded_bytes() } else { b"" };
    durable::replace(&Tray::of(home)?.wish(), wish).map_err(refused)?;
    if starts { with_command(home, login::add) } else { login::remove().map_err(refused) }
}

/// Writes the login item again if one was asked for. It may have been refused then, and the program may have moved since.
pub fn renew_start(home: &Path) -> Result<(), ServiceError> {
    let is_wanted =
        fs::read(Tray::of(home)?.wish()).is_ok_and(|wish| wish == home.as_os_str().as_encoded_bytes());
    if is_wanted { with_command(home, login::add) } else { Ok(()) }
}

fn with_command(home: &Path, take: fn(&Path, &[&str]) -> io::Result<()>) -> Result<(), ServiceError> {
    let home = home.to_str().ok_or_else(|| ServiceError::NotForUnits { path: home.display().to_string() })?;
    env::current_exe().and_then(|program| take(&program, &["tray", "--home", home])).map_err(refused)
}

fn refused(error: io::Error) -> ServiceError {
    ServiceError::LoginItem { reason: error.to_string() }
}

/// The process of the node that runs on `home`.
fn node_of(home: &Path) -> Option<u32> {
    Home::open(home).ok()?.holder()
}

/// Stops the node that runs on `home`, whoever started it.
pub fn stop_node(home: &Path) -> Result<(), ServiceError> {
    stop(|| node_of(home))
}

fn stop(process: impl Fn() -> Option<u32>) -> Result<(), ServiceError> {
    // One that is just starting does not hear yet, so it is asked again.
    comes_true(|| process().map(ask_to_stop).is_none()).then_some(()).ok_or(ServiceError::StillRuns)
}

fn comes_true(is_true: impl Fn() -> bool) -> bool {
    let deadline = Instant::now() + PATIENCE;
    while !is_true() {
        if Instant::now() >= deadline {
            return false;
        }
        thread::sleep(LOOK);
    }
    true
}

/// The one tray program of a home. It is known by a locked file outside of that home, which may not be there yet.
pub struct Tray {
    home: PathBuf,
    lock: PathBuf,
}

/// What a tray program says of itself.
pub struct Running {
    process: u32,
    /// Where it serves the set-up pages, if it does.
    pub set_up_url: Option<String>,
}

/// The right to be the tray program, until it is dropped.
pub struct Claim(File);

impl Tray {
    pub fn of(home: &Path) -> Result<Self, ServiceError> {
        let folder = state_folder().ok_or(ServiceError::NoHomeFolder)?.join("safelight");
        dir::create_all_private(&folder).map_err(refused)?;
        let name = Hash::of(real(home).as_os_str().as_encoded_bytes()).short();
        Ok(Self { home: home.to_owned(), lock: folder.join(format!("{name}.lock")) })
    }

    /// Where the node writes what it does.
    pub fn log(&self) -> PathBuf {
        self.lock.with_extension("log")
    }

    /// Names the one home that is to be started at login.
    fn wish(&self) -> PathBuf {
        self.lock.with_file_name("starts-at-login")
    }

    /// Nothing if another program has it.
    pub fn claim(&self) -> Result<Option<Claim>, ServiceError> {
        let claim = Claim(file::open_private(&self.lock).map_err(refused)?);
        let is_ours =
            (0..CLAIM_TRIES).any(|_| file::try_lock(&claim.0).inspect_err(|_| thread::sleep(LOOK)).is_ok());
        is_ours.then(|| claim.say(None).map(|()| claim)).transpose()
    }

    pub fn running(&self) -> Option<Running> {
        let (mut lock, mut text) = (File::open(&self.lock).ok()?, String::new());
        lock.read_to_string(&mut text).ok().filter(|_| file::is_locked(&lock).unwrap_or(false))?;
        let mut lines = text.lines();
        Some(Running { process: lines.next()?.parse().ok()?, set_up_url: lines.next().map(str::to_owned) })
    }

    /// Stops it and the node.
    pub fn stop(&self) -> Result<(), ServiceError> {
        stop(|| self.running().map(|tray| tray.process))?;
        stop_node(&self.home)
    }
}

impl Claim {
    pub fn say(&self, set_up_url: Option<&str>) -> Result<(), ServiceError> {
        let text = format!("{}\n{}", std::process::id(), set_up_url.unwrap_or_default());
        self.0
            .write_all_at(text.as_bytes(), 0)
            .and_then(|()| self.0.set_len(text.len() as u64))
            .map_err(refused)
    }
}
