//! The item that starts a program when this user logs in: a value of the `Run` key on Windows, a LaunchAgent on macOS.

#[cfg_attr(unix, path = "launchd.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod sys;

use std::io;
use std::path::Path;

/// Where the item is noted, if it is.
pub fn find() -> Option<String> {
    sys::find()
}

/// Has `program` started with `args` at every login, in place of what was before.
pub fn add(program: &Path, args: &[&str]) -> io::Result<()> {
    sys::add(program, args)
}

/// Starts what [`add`] was given now, so that it outlives this process.
pub fn start(program: &Path, args: &[&str]) -> io::Result<()> {
    sys::start(program, args)
}

pub fn remove() -> io::Result<()> {
    sys::remove()
}
