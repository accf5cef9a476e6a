//! Tests through a real child process.

mod formats;
mod mutation;
mod photos;
mod process;
mod samples;
mod support;
mod thumbnails;
