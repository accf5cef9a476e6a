//! The calls on files that each system has its own form of.

#[cfg_attr(target_os = "linux", path = "linux.rs")]
#[cfg_attr(target_os = "macos", path = "macos.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;
#[cfg(unix)]
mod unix;

#[cfg(windows)]
pub mod owner_only;

pub use self::system::*;
#[cfg(unix)]
pub use self::unix::*;
