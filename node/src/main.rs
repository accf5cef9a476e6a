//! The node and its command line.

// Names of others go out through `screen`, where nothing in them can play tricks on a terminal.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

mod cli;
mod demo;
mod run;
mod service;
mod setup;

use safelight_common::screen;
use safelight_library::media;
use safelight_platform::{desktop, memory, process, secrets};

fn main() -> std::process::ExitCode {
    // Before anything else: there is no secret in this process yet.
    if let Err(error) = secrets::protect_memory() {
        screen::tell(&format!(
            "safelight: after a crash, the system may save this program's keys in a core dump: {error}"
        ));
    }
    if std::env::args_os().nth(1).is_some_and(|word| word == media::CHILD) {
        return u8::from(safelight_media::serve().is_err()).into();
    }
    memory::tune_allocator();
    let mut args: Vec<_> = std::env::args_os().collect();
    if args.len() == 1 && desktop::is_opened_as_app() {
        args.extend(["tray".into(), "--open".into()]);
    }
    process::run_main(|| cli::run(args))
}
