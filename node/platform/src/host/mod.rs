//! Facts about this machine, and its sleep.

#[cfg_attr(target_os = "linux", path = "linux.rs")]
#[cfg_attr(target_os = "macos", path = "macos.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod sys;

use std::io;
use std::path::Path;
use std::process::Command;

use crate::tool::output_of;

/// What people type or click to have this machine set its clock by itself.
pub const HOW_TO_SET_CLOCK: &str = match cfg!(target_os = "linux") {
    true => "timedatectl set-ntp true",
    false => "let the computer set its time automatically, in its settings under Date & Time",
};

/// What keeps computers at home apart on this system, as the beginning of some advice.
pub const HOW_TO_ALLOW_NETWORK: &str = if cfg!(windows) {
    "in Settings, Network & internet, make your own network a private one, and allow Safelight through the firewall. If that is so, "
} else if cfg!(target_os = "macos") {
    "allow Safelight in System Settings, Privacy & Security, Local Network. If that is so, "
} else {
    ""
};

/// Keeps `folder` out of Time Machine, whose drive is often not encrypted.
pub fn exclude_from_backups(folder: &Path) -> Result<(), String> {
    if !cfg!(target_os = "macos") {
        return Ok(());
    }
    output_of(Command::new("/usr/bin/tmutil").arg("addexclusion").arg(folder)).map(drop)
}

/// The machine's name.
pub fn name() -> String {
    sys::name()
}

/// Bytes that identify this machine, at least until it restarts; empty if unknown.
pub fn identity() -> Vec<u8> {
    sys::identity()
}

/// Milliseconds since the machine started, including those in which it was suspended.
pub fn uptime_ms() -> u64 {
    sys::uptime_ms()
}

/// Whether it would fall asleep by itself, and staying awake drains no battery.
pub fn may_stay_awake() -> bool {
    sys::may_stay_awake()
}

/// Whether this machine has a battery of its own. On macOS and Windows a failed check counts as one, so that the owner is asked.
pub fn is_laptop() -> bool {
    sys::is_laptop()
}

/// Keeps the machine from falling asleep until it is dropped, or this process ends. The screen may still go dark.
pub struct StayAwake {
    _request: sys::Request,
}

impl StayAwake {
    /// People see the `reason` where their system lists what keeps it awake.
    pub fn begin(reason: &str) -> io::Result<Self> {
        sys::request(reason).map(|_request| Self { _request })
    }
}
