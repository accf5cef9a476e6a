//! The promises of the program, kept by real processes: every test drives the real binary through its public
//! commands and `--json`, and looks at what lies on the disks. One file for each promise.

#![cfg_attr(
    not(target_os = "linux"),
    allow(dead_code, unused_imports, reason = "helpers of the tests that need Linux")
)]

#[path = "../skip.rs"]
mod skip;
mod support;

// Tests run on every system. `cfg(unix)` marks those with signals, terminals, modes or links; Linux alone has mounts and namespaces.
mod apart;
mod archives;
mod backlog;
mod backlog_elsewhere;
mod badinput;
mod buckets;
#[cfg(target_os = "linux")]
mod cables;
mod cards;
mod carried;
mod catalogs;
mod cli;
mod clients;
mod copies;
mod damage;
mod deletion;
mod drill;
mod drives;
mod elsewhere;
#[cfg(target_os = "linux")]
mod erased;
mod evening;
#[cfg(target_os = "linux")]
mod failing;
mod finding;
mod forgotten;
mod founding;
#[cfg(unix)]
mod hanging;
mod helping;
mod history;
#[cfg(target_os = "linux")]
mod homefull;
mod hours;
mod idle;
mod inbox;
mod ingest;
mod ingested_again;
mod leaving;
mod levelling;
mod lines;
mod meeting;
mod mishaps;
mod model;
mod names;
mod normal_week;
mod notify;
mod omissions;
mod packing;
mod pasted;
mod photos;
mod phrase;
mod places;
mod plan;
mod planning;
mod ransomware;
mod readings;
mod recovery;
mod released;
mod remainder;
mod removal;
mod repair;
mod restart;
mod reused;
#[cfg(unix)]
mod rights;
mod salvage;
mod scrub;
mod secrecy;
mod sees;
#[cfg(target_os = "linux")]
mod service;
mod setup;
mod shoots;
mod silence;
mod sources;
mod story;
mod studios;
mod surplus;
mod systems;
mod thief;
mod tidy;
mod trees;
mod unknown_work;
mod unreadable;
mod verdicts;
mod web;
mod workers;
mod working;
mod years;
