//! `std::fs` for tests that move or delete folders beside a running node.
//!
//! Windows refuses both at the moment when another program lists the folder, so they are tried again, as a person would.

pub use std::fs::*;
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

/// A node that holds a folder for longer is in its owner's way, and fails the test.
const MAX_IN_USE: Duration = Duration::from_secs(3);
const ERROR_SHARING_VIOLATION: i32 = 32;

pub fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    retry_while_in_use(|| std::fs::rename(&from, &to))
}

pub fn remove_dir(folder: impl AsRef<Path>) -> io::Result<()> {
    retry_while_in_use(|| std::fs::remove_dir(&folder))
}

pub fn remove_dir_all(folder: impl AsRef<Path>) -> io::Result<()> {
    retry_while_in_use(|| std::fs::remove_dir_all(&folder))
}

fn retry_while_in_use(change: impl Fn() -> io::Result<()>) -> io::Result<()> {
    let is_in_use =
        |error: &io::Error| cfg!(windows) && error.raw_os_error() == Some(ERROR_SHARING_VIOLATION);
    let begun = Instant::now();
    loop {
        match change() {
            Err(error) if is_in_use(&error) && begun.elapsed() < MAX_IN_USE => {
                super::pause(begun, super::RETRY_PAUSE)
            }
            result => return result,
        }
    }
}
