//! Starts the `safelight` beside it without a console, for the Start menu and the login of Windows.

#![windows_subsystem = "windows"]

use std::process::Command;
use std::{env, io};

use safelight_platform::process::detach;

fn main() -> io::Result<()> {
    let program = env::current_exe()?.with_file_name("safelight").with_extension(env::consts::EXE_EXTENSION);
    detach(Command::new(program).args(env::args_os().skip(1))).spawn().map(drop)
}
