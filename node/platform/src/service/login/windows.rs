//! The user's `Run` key.

use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use windows_registry::CURRENT_USER;

use crate::process::detach;

const KEY: &str = r"Software\Microsoft\Windows\CurrentVersion\Run";
const VALUE: &str = "Safelight";
/// Starts the program beside it without a console. The installer brings it.
const LAUNCHER: &str = "safelightw.exe";

pub fn find() -> Option<String> {
    CURRENT_USER
        .open(KEY)
        .and_then(|key| key.get_string(VALUE))
        .ok()
        .map(|_| format!(r"HKEY_CURRENT_USER\{KEY}"))
}

fn without_console(program: &Path) -> PathBuf {
    Some(program.with_file_name(LAUNCHER))
        .filter(|launcher| launcher.is_file())
        .unwrap_or_else(|| program.to_owned())
}

pub fn add(program: &Path, args: &[&str]) -> io::Result<()> {
    // No path has a quote in it. A backslash before the closing one would escape it.
    let quoted = |word: &str| format!("\"{word}{}\"", if word.ends_with('\\') { r"\" } else { "" });
    let program = without_console(program);
    let words =
        [program.to_str().ok_or(io::ErrorKind::InvalidFilename)?].into_iter().chain(args.iter().copied());
    Ok(CURRENT_USER.create(KEY)?.set_string(VALUE, words.map(quoted).collect::<Vec<_>>().join(" "))?)
}

pub fn start(program: &Path, args: &[&str]) -> io::Result<()> {
    crate::terminal::keep_to_itself();
    let mut command = Command::new(program);
    detach(command.args(args).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()))
        .spawn()
        .map(drop)
}

pub fn remove() -> io::Result<()> {
    find().map_or(Ok(()), |_| Ok(CURRENT_USER.create(KEY)?.remove_value(VALUE)?))
}
