//! Reports a test that cannot run on this machine. Test crates include this file with `#[path]`.

use std::fmt::Display;
use std::io::{self, Write};
use std::thread;

/// Reports that the calling test, or a part of it, is skipped.
///
/// `needs` lists the rights and data that the test depends on, as `machine_has` in `.ci/lib.sh` names them. The gate
/// fails if the machine has them all. Tools are not listed, because the gate installs them.
#[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "most tests that skip need Linux"))]
pub fn skip(needs: &[&str], why: impl Display) {
    let (test, why) = (thread::current(), why.to_string().replace('\n', " "));
    // Nothing installs tools under Wine.
    let needs = if cfg!(windows) { &["windows"] } else { needs };
    let needs = if needs.is_empty() { String::new() } else { format!(" [needs {}]", needs.join(" ")) };
    let line = format!("!!! SKIPPED: {}: {why}{needs}\n", test.name().unwrap_or("a test"));
    // Not `eprintln!`, which the harness hides when the test passes. One write keeps the line whole.
    io::stderr().write_all(line.as_bytes()).expect("standard error is open");
}
