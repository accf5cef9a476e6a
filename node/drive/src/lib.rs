//! Shard storage on drives: durable writes, verified reads, and quarantine for damaged shards.
//!
//! [`FsVolume`] is one open volume, a folder on a drive; [`folder`] describes its layout. [`volumes`] tracks all volumes of a
//! node and whether they answer. Shards travel as bao streams, which [`verify_stream`] checks group by group.

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod arg;
mod bao;
mod error;
pub mod folder;
mod groups;
pub mod volumes;

pub use crate::bao::pieces::pieces;
pub use crate::bao::stream::{MAX_PROOF_GROUPS, check_proof, stream_len, verify_stream};
pub use crate::error::{DriveError, Unavailable};
pub use crate::folder::condition::Reconciled;
pub use crate::folder::durable::{LedgerRow, ShardDraft};
pub use crate::folder::failing::DriveAnswer;
pub use crate::folder::read::ShardReader;
pub use crate::folder::receive::Received;
pub use crate::folder::uncounted::Uncounted;
pub use crate::folder::unreadable::Unreadable;
pub use crate::folder::volume::{FsVolume, VolumeSpec};
pub use crate::groups::{GROUP, Groups};

#[cfg(test)]
#[path = "../../../tests/skip.rs"]
mod skip;
