//! A node whose date is days ahead.

use std::path::PathBuf;

use super::Cluster;
use super::process::{Job, command};
use crate::skip::skip;

/// Starts `node`, which is stopped. Reports a skip where its clock cannot be set.
pub fn start_days_ahead(cluster: &Cluster, node: &str, days: u32) -> Option<Job> {
    let shim =
        PathBuf::from(format!("/usr/lib/{}-linux-gnu/faketime/libfaketimeMT.so.1", std::env::consts::ARCH));
    if !shim.exists() {
        skip(&[], "faketime is not installed");
        return None;
    }
    let mut run =
        command(Some(&cluster.home(node)), &["run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"]);
    run.env("LD_PRELOAD", shim).env("FAKETIME", format!("+{days}d")).env("DONT_FAKE_MONOTONIC", "1");
    Some(Job::spawn(&cluster.place("logs"), run))
}
