//! Background work. Each worker does one thing that the core asks for or that is due by the clock, and reports back.

/// What a studio keeps at hand for looking through the library.
pub mod browse;
/// Shards between nodes: bringing them here, and sending them there.
pub mod carry;
/// Drives that come and go.
pub mod drives;
/// Catalogs, proofs, records: the small exchanges.
pub mod errands;
/// What a node tells of itself, and what it looks after by the clock.
pub mod housekeeping;
/// Which files the library holds already.
pub mod index;
/// Shards that drives bring along.
pub mod intake;
/// Moves that wait, and lists of files that need mending.
pub mod lists;
/// Messages to people.
pub mod notify;
/// Rolls written anew without what was deleted.
pub mod pack;
/// Shards made out of others.
pub mod remake;
/// Every shard read and verified, again and again.
pub mod scrub;
/// Folders and cards whose new files are taken in.
pub mod watch;
