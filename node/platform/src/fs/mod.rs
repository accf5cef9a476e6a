//! Files and folders: durable writes, uncached reads, permissions, and writes confined to a folder.

pub mod access;
pub mod dir;
pub mod direct;
pub mod durable;
pub mod file;
pub mod reserve;
pub mod rights;
pub mod tags;
pub mod times;

mod sys;
