//! Scrub: every shard on this node's volumes is read from its medium and verified, again and again, out of everybody's
//! way; and all of them at once when somebody asks for it (`verify`).
//!
//! ```text
//! rounds (by the clock, paced) ─┐
//!                               ├─▶ examine one shard ─▶ bad: moved aside, its holding withdrawn ─▶ repaired by the core
//! verify (a command)           ─┘
//! ```
//!
//! A volume is read by one of the two at a time, shard after shard in the order of their hashes, which is how a round
//! goes on after a restart where it stopped.

mod examine;
mod pace;
mod rounds;

pub(crate) use self::examine::read_unconfirmed;
pub use self::examine::{Finding, examine};
pub(crate) use self::rounds::Scrubber;
pub use self::rounds::finish;
