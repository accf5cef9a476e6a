//! An icon in the tray of Windows or the menu bar of macOS.

#[cfg(any(test, not(target_os = "linux")))]
mod picture;
#[cfg(target_os = "macos")]
mod reopen;
#[cfg(not(target_os = "linux"))]
mod shell;

use std::io;

/// How things stand. The marks differ in shape as well as colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    Good,
    Busy,
    Warning,
    Bad,
    Unknown,
}

/// What a person has chosen at the icon.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Choice {
    Open,
    /// A value of the setting `pause`.
    Pause(&'static str),
    Quit,
}

/// Shows the icon until `step` returns nothing. That is called a few times a second with what was chosen, says what to show, and
/// must not block. To be called on the main thread. Fails at once where there is no place for an icon.
#[cfg(not(target_os = "linux"))]
pub fn show(step: impl FnMut(Option<Choice>) -> Option<(Mark, &'static str)>) -> io::Result<()> {
    shell::show(step)
}

#[cfg(target_os = "linux")]
pub fn show(_step: impl FnMut(Option<Choice>) -> Option<(Mark, &'static str)>) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}
