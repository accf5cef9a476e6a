//! Shards on volumes: written so that a power cut loses nothing, verified whenever they are read, moved aside
//! when bad.
//!
//! One volume is a directory that the user names; everything of ours is in its `safelight/` folder:
//!
//! ```text
//! volume.json   the marker: format, volume id, library, medium, capacity
//! lock          held while a process uses the volume
//! shards/       <hash>.shard: finished shards, plain self-describing files
//! drafts/       what is being written or received
//! bad/          damaged shards, moved aside, never deleted by us unasked
//! store/data/   <hash>.obao4: the shards' outboards
//! ```
//!
//! The ledger (another crate's) and the shard files are the truth; outboards can be rebuilt. Every shard, written here or
//! received, enters by the same steps: write, fsync, rename, and read back past the page cache. Reading and sending
//! verify each group.
//!
//! In the order of the data: [`marker`] the volume's identity, [`naming`] its drive's name, `volume` and `condition`
//! opening and accounting, `durable`, `early_read_back`, `place` and `outboard` the durable write, `receive` and `send` streams, `read`
//! verified reads, `care` scrub, quarantine and removal, `uncounted` files that the ledger lacks, `closing` releasing a
//! drive, `work` calls that may hang, `failing` dead drives, `unreadable` files that cannot be read.

mod care;
pub(crate) mod closing;
pub(crate) mod condition;
pub(crate) mod durable;
mod early_read_back;
pub(crate) mod failing;
mod lock;
pub mod marker;
pub mod naming;
mod outboard;
mod place;
pub(crate) mod read;
pub(crate) mod receive;
mod send;
#[cfg(test)]
mod tests;
pub(crate) mod uncounted;
pub(crate) mod unreadable;
pub(crate) mod volume;
mod work;
