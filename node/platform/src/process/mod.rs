//! This process and its children: users, signals and limits.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod sys;

use std::process::{Command, Stdio};

#[cfg(unix)]
pub use self::sys::Companion;
pub use self::sys::{
    StopSignals, ask_to_stop, confine, detach, is_root, isolate, own_program, restart_as, run_main,
    supervise, user_id,
};

/// Runs a tool of the system. Returns its output, or its complaint.
pub(crate) fn output_of(command: &mut Command) -> Result<String, String> {
    let program = command.get_program().to_string_lossy().into_owned();
    let output = command
        .stdin(Stdio::null())
        .output()
        .map_err(|error| format!("{program} cannot be started: {error}"))?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}
