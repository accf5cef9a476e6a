//! `service`: Safelight starts by itself.

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use safelight_common::units::plain;
use safelight_common::{Failure, Outcome};
use safelight_platform::process::is_root;
use safelight_platform::service::STARTS_AT_LOGIN;

use super::args::GlobalArgs;
use super::output::Shown;
use crate::service::{MACHINE_HOME, Scope, Service, ServiceDoc};

/// `service`
#[derive(Debug, Subcommand)]
pub enum ServiceVerb {
    /// Start Safelight now, and automatically from now on; after an update, restart it
    Install(ScopeArgs),
    /// Show whether Safelight is running, and whether it starts automatically
    Status(ScopeArgs),
    /// Stop starting Safelight automatically. Photos, drives and Safelight's data folder are kept
    Uninstall(ScopeArgs),
}

/// For whom it starts.
#[derive(Debug, Clone, Copy, Default, Args)]
pub struct ScopeArgs {
    /// Start with the computer, as a separate user; needs root, and is the default for root
    #[arg(long, conflicts_with = "session")]
    machine: bool,
    /// Start when you log in, with access to your files and memory cards; the default except for root
    #[arg(long)]
    session: bool,
}

impl ScopeArgs {
    /// For whom: as told, else by who asks.
    pub fn scope(self) -> Scope {
        match self.machine || (is_root() && !self.session) {
            true => Scope::Machine,
            false => Scope::Session,
        }
    }

    /// The data folder that the service has: as told, else the usual one.
    pub fn home(self, global: &GlobalArgs) -> Result<PathBuf, Failure> {
        match (&global.home, self.scope()) {
            (None, Scope::Machine) => Ok(Path::new(MACHINE_HOME).to_owned()),
            _ => global.home(),
        }
    }
}

pub fn service(verb: ServiceVerb, global: &GlobalArgs) -> Result<Shown, Failure> {
    let of = |args: ScopeArgs| Service::new(args.scope(), &args.home(global)?);
    let document = match verb {
        ServiceVerb::Install(args) => of(args)?.install()?,
        ServiceVerb::Status(args) => of(args)?.status()?,
        ServiceVerb::Uninstall(args) => return Ok(Shown::done(of(args)?.uninstall()?, removed)),
    };
    Ok(Shown::new(Outcome::judged(document.running, document).encode(), page))
}

fn removed(_: &ServiceDoc) -> String {
    "Safelight does not start automatically any more. Your photos, drives and its data folder are untouched.\n"
        .to_owned()
}

/// How the service stands.
pub(super) fn page(document: &ServiceDoc) -> String {
    let ServiceDoc { scope, installed, enabled, running, has_library, .. } = document;
    let (flag, when) = match scope {
        Scope::Session => (" --session", "you log in"),
        Scope::Machine => (" --machine", "this computer starts"),
    };
    if !installed {
        return format!("Safelight does NOT start automatically.\nNext: safelight service install{flag}\n");
    }
    let mut text = if *running { "Safelight runs" } else { "Safelight does NOT run" }.to_owned();
    text.push_str(&match enabled {
        true => format!(", and starts automatically when {when}.\n"),
        false => ", and does NOT start automatically.\n".to_owned(),
    });
    if let Some(says) = &document.says {
        text.push_str(&format!("It says: {}.\n", plain(says)));
    }
    if *running && !document.runs_without_login && !STARTS_AT_LOGIN {
        text.push_str("It stops when you log out. To keep it running then too: loginctl enable-linger\n");
    }
    match (running, has_library, scope) {
        (true, ..) => {}
        (false, false, Scope::Machine) => text.push_str(&format!(
            "There is no library in its data folder yet.\n\
             Next: sudo -u safelight safelight --home {MACHINE_HOME} init\n\
             Then: sudo safelight service install --machine\n"
        )),
        (false, false, Scope::Session) => text.push_str("There is no library yet.\nNext: safelight setup\n"),
        (false, true, _) => text.push_str(&format!("Next: safelight service install{flag}\n")),
    }
    text
}
