//! The node and its command line.

// Names of others go out through `screen`, where nothing in them can play tricks on a terminal.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

mod api;
mod backlog;
mod blobs;
mod browse;
mod catalogs;
mod cli;
mod commands;
mod disk;
mod driver;
mod effect;
mod flow;
mod hints;
mod home;
mod home_disk;
mod hours;
mod keys;
mod landing;
mod memory;
mod meter;
mod names;
mod naming;
mod net;
mod notify;
mod pace;
mod passwords;
mod people;
mod screen;
mod secrets;
mod settings;
mod shell;
mod startup;
mod store;
mod telemetry;
mod units;
mod volumes;
mod web;
mod workers;
mod working;

fn main() -> std::process::ExitCode {
    // Before anything else: there is no secret in this process yet.
    if let Err(error) = secrets::close_memory() {
        screen::tell(&format!(
            "safelight: after a crash the system may store the keys that this program works with: {error}"
        ));
    }
    if std::env::args_os().nth(1).is_some_and(|word| word == commands::ingest::describe::CHILD) {
        return u8::from(safelight_media::serve().is_err()).into();
    }
    memory::share_heaps();
    cli::run(std::env::args_os().collect())
}
