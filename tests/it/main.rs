//! The promises of the program, kept by real processes: every test drives the real binary through its public
//! commands and `--json`, and looks at what lies on the disks. One file for each promise.

#![cfg_attr(
    not(target_os = "linux"),
    allow(dead_code, unused_imports, reason = "helpers of the tests that need Linux")
)]

#[path = "../skip.rs"]
mod skip;
mod support;

// On every system.
mod catalogs;
mod damage;
mod deletion;
mod drill;
mod pasted;
mod photos;
mod repair;
mod restart;
mod salvage;
mod shoots;
mod story;
mod systems;
mod working;

// These use signals, terminals, modes, mounts or tools of Linux, or were only ever run there.
#[cfg(target_os = "linux")]
mod apart;
#[cfg(target_os = "linux")]
mod archives;
#[cfg(target_os = "linux")]
mod backlog;
#[cfg(target_os = "linux")]
mod backlog_elsewhere;
#[cfg(target_os = "linux")]
mod badinput;
#[cfg(target_os = "linux")]
mod buckets;
#[cfg(target_os = "linux")]
mod cables;
#[cfg(target_os = "linux")]
mod cards;
#[cfg(target_os = "linux")]
mod carried;
#[cfg(target_os = "linux")]
mod cli;
#[cfg(target_os = "linux")]
mod clients;
#[cfg(target_os = "linux")]
mod copies;
#[cfg(target_os = "linux")]
mod drives;
#[cfg(target_os = "linux")]
mod elsewhere;
#[cfg(target_os = "linux")]
mod evening;
#[cfg(target_os = "linux")]
mod failing;
#[cfg(target_os = "linux")]
mod finding;
#[cfg(target_os = "linux")]
mod founding;
#[cfg(target_os = "linux")]
mod hanging;
#[cfg(target_os = "linux")]
mod helping;
#[cfg(target_os = "linux")]
mod history;
#[cfg(target_os = "linux")]
mod homefull;
#[cfg(target_os = "linux")]
mod hours;
#[cfg(target_os = "linux")]
mod idle;
#[cfg(target_os = "linux")]
mod inbox;
#[cfg(target_os = "linux")]
mod ingest;
#[cfg(target_os = "linux")]
mod leaving;
#[cfg(target_os = "linux")]
mod levelling;
#[cfg(target_os = "linux")]
mod lines;
#[cfg(target_os = "linux")]
mod meeting;
#[cfg(target_os = "linux")]
mod model;
#[cfg(target_os = "linux")]
mod names;
#[cfg(target_os = "linux")]
mod notify;
#[cfg(target_os = "linux")]
mod packing;
#[cfg(target_os = "linux")]
mod phrase;
#[cfg(target_os = "linux")]
mod places;
#[cfg(target_os = "linux")]
mod plan;
#[cfg(target_os = "linux")]
mod planning;
#[cfg(target_os = "linux")]
mod ransomware;
#[cfg(target_os = "linux")]
mod released;
#[cfg(target_os = "linux")]
mod remainder;
#[cfg(target_os = "linux")]
mod removal;
#[cfg(target_os = "linux")]
mod reused;
#[cfg(target_os = "linux")]
mod rights;
#[cfg(target_os = "linux")]
mod scrub;
#[cfg(target_os = "linux")]
mod secrecy;
#[cfg(target_os = "linux")]
mod sees;
#[cfg(target_os = "linux")]
mod service;
#[cfg(target_os = "linux")]
mod setup;
#[cfg(target_os = "linux")]
mod silence;
#[cfg(target_os = "linux")]
mod sources;
#[cfg(target_os = "linux")]
mod studios;
#[cfg(target_os = "linux")]
mod surplus;
#[cfg(target_os = "linux")]
mod thief;
#[cfg(target_os = "linux")]
mod tidy;
#[cfg(target_os = "linux")]
mod trees;
#[cfg(target_os = "linux")]
mod unreadable;
#[cfg(target_os = "linux")]
mod verdicts;
#[cfg(target_os = "linux")]
mod web;
#[cfg(target_os = "linux")]
mod workers;
#[cfg(target_os = "linux")]
mod years;
