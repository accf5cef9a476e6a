//! Tests through a real child process.

mod formats;
mod mutation;
mod photos;
#[cfg(target_os = "linux")]
mod process;
mod samples;
#[path = "../../../../tests/skip.rs"]
mod skip;
mod support;
mod thumbnails;
