//! `PUID` and `PGID`, by which people on a NAS say whose files a container writes. It starts as root, hands that user what is
//! Safelight's, and goes on as that user, with no more rights than that.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use safelight_common::clutter::is_clutter;
use safelight_common::container::{self, is_container};
use safelight_common::{Exit, Explain, Failure, Notice};
use safelight_platform::fs::access::{Account, give};
use safelight_platform::process::{is_root, restart_as};
use safelight_store::home::Home;
use schemars::JsonSchema;
use serde::Serialize;

/// In a container that runs as root and names a user: begins this program anew as that user. Else it changes nothing.
pub fn become_owner(home: &Path) -> Result<(), Failure> {
    if !is_container() || !is_root() {
        return Ok(());
    }
    let Some(user) = number("PUID")?.filter(|user| *user != 0) else { return Ok(()) };
    let account = Account { user, group: number("PGID")?.unwrap_or(user) };
    let failed = |error: io::Error| OwnerError::Refused { user, reason: error.to_string() };
    if Home::open(home).is_ok() || Home::check_vacant(home).is_ok() {
        fs::create_dir_all(home).and_then(|()| give(home, account)).map_err(failed)?;
    }
    for drive in drives() {
        hand_over_drive(&drive, account).map_err(failed)?;
    }
    Err(failed(restart_as(account)).into())
}

/// The folders that the variables name.
fn drives() -> Vec<PathBuf> {
    let folder = |drive: &String| drive.split(',').next().map(|path| path.trim().into());
    let drives = container::drives(env::vars_os());
    drives.iter().filter_map(folder).filter(|path: &PathBuf| path.is_absolute()).collect()
}

/// Gives away what is ours on a drive, and the folder itself if nothing else is in it: the rest belongs to others.
pub fn hand_over_drive(drive: &Path, account: Account) -> io::Result<()> {
    if !drive.exists() {
        if !drive.parent().is_some_and(Path::is_dir) {
            // Whoever joins is told that it is missing.
            return Ok(());
        }
        fs::create_dir(drive)?;
    }
    let ours = drive.join("safelight");
    if ours.is_dir() {
        give(&ours, account)?;
    }
    let others = fs::read_dir(drive)?.flatten().map(|entry| entry.file_name());
    match others.into_iter().all(|name| name == "safelight" || is_clutter(&name)) {
        true => account.own(drive),
        false => Ok(()),
    }
}

fn number(name: &'static str) -> Result<Option<u32>, Failure> {
    let Some(text) = env::var_os(name).filter(|text| !text.is_empty()) else { return Ok(None) };
    let number = text.to_str().and_then(|text| text.trim().parse().ok());
    number.map(Some).ok_or_else(|| {
        OwnerError::NotANumber { name: name.to_owned(), value: text.to_string_lossy().into_owned() }.into()
    })
}

/// Why a container does not run as the user whom it is told.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
enum OwnerError {
    #[error("{name}={value} is not a user or group number; nothing was changed")]
    NotANumber { name: String, value: String },
    #[error("this container cannot run as user {user}: {reason}. Your photos are not affected")]
    Refused { user: u32, reason: String },
}

impl Explain for OwnerError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NotANumber { .. } => "write the number that `id` prints on the NAS, such as PUID=1026 and PGID=100".into(),
            Self::Refused { .. } => {
                "give the container the rights CHOWN, DAC_OVERRIDE, SETGID and SETUID, as deploy/nas/compose.yaml does, or leave PUID out"
                    .into()
            }
        })
    }

    fn exit(&self) -> Exit {
        if matches!(self, Self::NotANumber { .. }) { Exit::Usage } else { Exit::Failed }
    }
}
