//! Starting by itself: under [`systemd`] on Linux, and as an item that starts at [`login`] on Windows and macOS.

pub mod login;
pub mod systemd;

/// Whether this system's way is [`login`].
pub const STARTS_AT_LOGIN: bool = cfg!(not(target_os = "linux"));
