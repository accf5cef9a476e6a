//! `service`: Safelight starts by itself. On Linux systemd does that, for a person's session or for the machine; on Windows and
//! macOS an item at [`login`] does.

pub mod login;
mod systemctl;
mod unit;

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use safelight_common::{Exit, Explain, Failure, Notice, Step, notice};
use safelight_platform::fs::access::{Account, account_named, give};
use safelight_platform::fs::durable;
use safelight_platform::fs::rights::set_mode;
use safelight_platform::process::{is_root, own_program};
use safelight_platform::service::STARTS_AT_LOGIN;
use safelight_platform::service::systemd::{
    LOCAL_UNITS, PACKAGED_UNITS, add_system_user, runs_without_login,
};
use safelight_store::Store;
use safelight_store::home::Home;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::systemctl::Manager;
use crate::run::owner::hand_over_drive;

/// What the service is called.
const UNIT: &str = "safelight.service";
/// The user that the machine's service runs as.
const USER: &str = "safelight";
/// A folder for pieces that the machine's service may write to without more ado.
const DRIVE: &str = "/srv/safelight";
/// Where the data folder of the machine's service is.
pub const MACHINE_HOME: &str = unit::HOME;

/// For whom Safelight starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Scope {
    /// For one person: it may read what that person may, such as memory cards that the desktop mounted.
    Session,
    /// For the machine: as a user of its own, from the start of the machine on.
    Machine,
}

/// `service`: how it stands.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ServiceDoc {
    /// For whom it starts.
    pub scope: Scope,
    /// Whether the system knows the service.
    pub installed: bool,
    /// Whether it starts by itself.
    pub enabled: bool,
    /// Whether it runs now.
    pub running: bool,
    /// What it says of itself.
    pub says: Option<String>,
    /// The file that describes it.
    pub unit: Option<String>,
    /// Its data folder.
    pub home: String,
    /// Whether there is a library in that folder, so that there is something to run.
    pub has_library: bool,
    /// Whether it goes on when nobody is logged in.
    pub runs_without_login: bool,
}

/// Safelight as a service, with its data folder.
#[derive(Debug, Clone)]
pub struct Service {
    scope: Scope,
    home: PathBuf,
}

impl Service {
    /// The service of a data folder. The machine's has a place of its own, which its protections know.
    pub fn new(scope: Scope, home: &Path) -> Result<Self, Failure> {
        let home = std::path::absolute(home).map_err(|error| {
            Failure::caused(error, |reason| ServiceError::File { path: home.display().to_string(), reason })
        })?;
        if scope == Scope::Machine && STARTS_AT_LOGIN {
            return Err(ServiceError::OnlyAtLogin.into());
        }
        if scope == Scope::Machine && home != Path::new(MACHINE_HOME) {
            return Err(ServiceError::HomeElsewhere { home: home.display().to_string() }.into());
        }
        Ok(Self { scope, home })
    }

    /// How it stands.
    pub fn status(&self) -> Result<ServiceDoc, Failure> {
        if STARTS_AT_LOGIN {
            return Ok(login::status(&self.home));
        }
        let standing = Manager(self.scope).look()?;
        let said = |property: &str| Some(standing.get(property).to_owned()).filter(|text| !text.is_empty());
        Ok(ServiceDoc {
            scope: self.scope,
            installed: standing.get("LoadState") == "loaded",
            enabled: standing.get("UnitFileState") == "enabled",
            running: standing.is_running(),
            says: said("StatusText").filter(|_| standing.is_running()),
            unit: said("FragmentPath"),
            home: self.home.display().to_string(),
            has_library: Home::open(&self.home).is_ok(),
            runs_without_login: self.scope == Scope::Machine || runs_without_login(),
        })
    }

    /// Whether it could be installed; changes nothing.
    pub fn check(&self) -> Result<(), Failure> {
        self.check_rights()?;
        if STARTS_AT_LOGIN { Ok(()) } else { Ok(Manager(self.scope).look().map(drop)?) }
    }

    /// Installs it, or puts the service of this program in the place of an older one, and starts it if there is a library.
    pub fn install(&self) -> Result<ServiceDoc, Failure> {
        if STARTS_AT_LOGIN {
            return login::install(&self.home);
        }
        self.check_rights()?;
        let manager = Manager(self.scope);
        let before = manager.look()?;
        let has_library = match (self.scope, Home::open(&self.home)) {
            (_, Ok(home)) if !before.is_running() && home.is_locked()? => {
                return Err(ServiceError::RunsByHand.into());
            }
            (_, Ok(_)) => true,
            (Scope::Machine, Err(_)) => false,
            (Scope::Session, Err(error)) => return Err(error.into()),
        };
        if before.is_running() {
            manager.perform(&["stop", UNIT])?;
        }
        match self.scope {
            Scope::Session => self.write_session_unit()?,
            Scope::Machine => self.prepare_machine(has_library)?,
        }
        manager.perform(&["daemon-reload"])?;
        manager.perform(&["enable", UNIT])?;
        if has_library {
            manager.perform(&["start", UNIT])?;
        }
        self.status()
    }

    /// Removes the service and nothing else.
    pub fn uninstall(&self) -> Result<ServiceDoc, Failure> {
        if STARTS_AT_LOGIN {
            return login::uninstall(&self.home);
        }
        self.check_rights()?;
        let manager = Manager(self.scope);
        if manager.look()?.get("LoadState") != "not-found" {
            manager.perform(&["disable", "--now", UNIT])?;
        }
        for path in [self.unit_file()?, self.drop_in()] {
            remove(&path)?;
        }
        manager.perform(&["daemon-reload"])?;
        self.status()
    }

    fn check_rights(&self) -> Result<(), ServiceError> {
        if self.scope == Scope::Machine && !is_root() { Err(ServiceError::NeedsRoot) } else { Ok(()) }
    }

    fn unit_file(&self) -> Result<PathBuf, ServiceError> {
        if self.scope == Scope::Machine {
            return Ok(Path::new(LOCAL_UNITS).join(UNIT));
        }
        let told = env::var_os("XDG_CONFIG_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
        let folder =
            told.or_else(|| Some(env::home_dir()?.join(".config"))).ok_or(ServiceError::NoHomeFolder)?;
        Ok(folder.join("systemd/user").join(UNIT))
    }

    /// What the machine's service needs for drives in unusual places.
    fn drop_in(&self) -> PathBuf {
        Path::new(LOCAL_UNITS).join("safelight.service.d/drives.conf")
    }

    fn write_session_unit(&self) -> Result<(), Failure> {
        let home = self.home.to_str().filter(|home| unit::is_fit(home));
        let home = home.ok_or_else(|| ServiceError::NotForUnits { path: self.home.display().to_string() })?;
        write(&self.unit_file()?, &unit::of_session(&program()?, home))?;
        Ok(())
    }

    /// The unit, its user, its folders and its drives.
    fn prepare_machine(&self, has_library: bool) -> Result<(), Failure> {
        let program = program()?;
        let is_packaged = program == unit::PROGRAM
            && PACKAGED_UNITS.iter().any(|folder| Path::new(folder).join(UNIT).exists());
        match is_packaged {
            // One of an earlier installation by hand would hide the package's, also after updates.
            true => remove(&self.unit_file()?)?,
            false => write(&self.unit_file()?, &unit::of_machine(&program))?,
        }
        let account = machine_account()?;
        for folder in [&*self.home, Path::new(DRIVE)] {
            let made = fs::create_dir_all(folder).and_then(|()| set_mode(folder, 0o700));
            let made = made.and_then(|()| give(folder, account));
            made.map_err(|error| file_error(folder, &error))?;
        }
        let volumes: Vec<PathBuf> = match has_library {
            true => Store::open(&Home::open(&self.home)?.database())?.volumes()?.into_values().collect(),
            false => Vec::new(),
        };
        for volume in &volumes {
            hand_over_drive(volume, account).map_err(|error| file_error(volume, &error))?;
        }
        match unit::drives(&volumes) {
            Some(text) => write(&self.drop_in(), &text)?,
            None => remove(&self.drop_in())?,
        }
        Ok(())
    }
}

/// This program's own path, as a unit can name it.
fn program() -> Result<String, ServiceError> {
    let path = env::current_exe().map_err(|error| file_error(&own_program(), &error))?;
    let text = path.to_str().filter(|path| unit::is_fit(path)).map(str::to_owned);
    text.ok_or_else(|| ServiceError::NotForUnits { path: path.display().to_string() })
}

/// The user of the machine's service, made if it is not there.
fn machine_account() -> Result<Account, ServiceError> {
    if let Some(account) = account_named(USER) {
        return Ok(account);
    }
    let reason =
        add_system_user(USER, MACHINE_HOME).err().unwrap_or_else(|| "it is still missing".to_owned());
    account_named(USER).ok_or(ServiceError::NoUser { reason })
}

fn write(path: &Path, text: &str) -> Result<(), ServiceError> {
    let folder = path.parent().unwrap_or(Path::new("/"));
    let written = fs::create_dir_all(folder).and_then(|()| durable::replace(path, text.as_bytes()));
    // systemd wants everybody to be able to read it, and no secret is in it.
    let written = written.and_then(|()| set_mode(path, 0o644));
    written.map_err(|error| file_error(path, &error))
}

fn remove(path: &Path) -> Result<(), ServiceError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(file_error(path, &error)),
        _ => Ok(()),
    }
}

fn file_error(path: &Path, error: &io::Error) -> ServiceError {
    ServiceError::File { path: path.display().to_string(), reason: error.to_string() }
}

/// Why Safelight does not start by itself, or still does.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum ServiceError {
    #[error(
        "systemd is not available, so Safelight cannot start automatically: {reason}. Nothing was changed"
    )]
    NoSystemd { reason: String },
    #[error("only root can change services of the whole computer; nothing was changed")]
    NeedsRoot,
    #[error(
        "the service of the whole computer keeps its data in {MACHINE_HOME}, not in {home}; nothing was changed"
    )]
    HomeElsewhere { home: String },
    #[error("Safelight is already running, started by hand; nothing was changed")]
    RunsByHand,
    #[error("this user has no home folder for the service file; nothing was changed")]
    NoHomeFolder,
    #[error("a service cannot use {path}, because systemd does not allow some of its characters")]
    NotForUnits { path: String },
    #[error("the user {USER} cannot be made: {reason}")]
    NoUser { reason: String },
    #[error("{path} cannot be changed: {reason}")]
    File { path: String, reason: String },
    #[error("systemd refused `{command}`: {reason}. Your photos are not affected")]
    Refused { command: String, reason: String, scope: Scope },
    #[error("on this system, Safelight can start only when you log in; nothing was changed")]
    OnlyAtLogin,
    #[error("Safelight's start at login cannot be changed: {reason}. Your photos are not affected")]
    LoginItem { reason: String },
    #[error("Safelight was asked to stop, but is still running. Your photos are not affected")]
    StillRuns,
}

impl Explain for ServiceError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoSystemd { .. } => {
                notice!(
                    "start it with `{}`, and add that command to this system's startup. If the system has \
                     systemd, log in directly instead of using su, and try again",
                    Step::Run
                )
            }
            Self::NeedsRoot => {
                "sudo safelight service install --machine; or without --machine, for yourself alone".into()
            }
            Self::HomeElsewhere { .. } => {
                "leave --home out, or install it for yourself with --session".into()
            }
            Self::RunsByHand => "stop it with Ctrl-C where it was started, then try again".into(),
            Self::NoHomeFolder => {
                "install it for the whole computer: sudo safelight service install --machine".into()
            }
            Self::NotForUnits { .. } => "move it to a folder with a plain name".into(),
            Self::NoUser { .. } => format!("create a system user called {USER}, then try again").into(),
            Self::File { .. } => "check that you may write there, then try again".into(),
            Self::Refused { scope: Scope::Session, .. } => {
                "see why: journalctl --user --unit safelight".into()
            }
            Self::Refused { scope: Scope::Machine, .. } => "see why: sudo journalctl --unit safelight".into(),
            Self::OnlyAtLogin => "as the person who uses it: safelight service install --session".into(),
            Self::LoginItem { .. } => notice!("meanwhile start it with `{}`", Step::Run),
            Self::StillRuns => "wait a minute, then try again".into(),
        })
    }

    fn exit(&self) -> Exit {
        if matches!(self, Self::HomeElsewhere { .. }) { Exit::Usage } else { Exit::Failed }
    }
}
