//! Shards and records in an S3 bucket. `proto/FORMAT.md` describes the objects.
//!
//! [`access`] is what a person gives, and [`s3`] speaks to the server with it. [`probe`] tries a bucket before it is used,
//! [`Bucket`] is one in use, and [`records`] reads a library back from it.

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod access;
mod error;
pub mod fuzzing;
pub mod marker;
mod names;
pub mod probe;
pub mod records;
pub mod s3;
#[cfg(test)]
mod tests;
mod tree;
mod volume;

pub use crate::error::{BucketError, Result};
pub use crate::volume::{Bucket, PART_BYTES, Stray, Upload};
