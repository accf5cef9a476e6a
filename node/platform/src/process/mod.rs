//! This process and its children: users, signals and limits.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod sys;

#[cfg(unix)]
pub use self::sys::Companion;
pub use self::sys::{
    StopSignals, ask_to_stop, confine, detach, is_root, isolate, own_program, restart_as, run_main,
    supervise, user_id,
};
