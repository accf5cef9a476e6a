//! Disks as the machine shows them: durable file operations, devices, the photographer's files in and out.
//!
//! - [`durable`]: fsync of files and directories, dropping the page cache, creating without replacing.
//! - [`direct`]: new files written past the page cache.
//! - [`device`]: what kind of medium lies under a path, which drive it is, how much room it has.
//! - [`access`]: who may not read what, in words that help.
//! - [`clutter`]: what systems put into every folder by themselves.
//! - [`walk`]: the files under an ingested path, in order, with what was skipped and why.
//! - [`names`]: any path from a catalog made into one that is safe below a folder.
//! - [`paths`]: what a path leads to, though not all of it is there yet.
//! - [`check`]: whether the bytes of a file are the file.
//! - [`content`]: a file by what is in it.
//! - [`reserve`]: room that is kept for the day on which the disk of the home is full.
//! - [`rights`]: who may read a file, kept with it.
//! - [`restore`]: files written back below a target folder, and never outside it.
//! - [`times`]: when a file was last written.
//! - [`synced`]: whether a cloud copies a folder to other computers.

pub mod access;
pub mod check;
pub mod clutter;
pub mod content;
pub mod device;
pub mod direct;
pub mod durable;
pub mod names;
pub mod paths;
pub mod reserve;
pub mod restore;
pub mod rights;
pub mod synced;
pub mod times;
pub mod walk;
