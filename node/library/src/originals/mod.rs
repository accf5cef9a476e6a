//! The files in this computer's folders as one of the copies, under a rule such as `3-2-1 originals`.
//!
//! They count where the shards survive the loss of their drive and one more, and for 180 days after they were read and compared.

pub(crate) mod card;
pub mod check;
pub mod evidence;
pub(crate) mod find;
mod log;
