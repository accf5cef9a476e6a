//! Questions about what a node knows. Nothing here changes it.

pub(crate) mod caretaker;
pub(crate) mod claims;
pub(crate) mod consent;
pub(crate) mod departure;
pub(crate) mod drill;
pub(crate) mod forecast;
pub(crate) mod handover;
pub(crate) mod health;
pub(crate) mod levels;
pub(crate) mod literal;
pub(crate) mod members;
pub(crate) mod packing;
pub(crate) mod plan;
pub(crate) mod reach;
pub(crate) mod repairs;
pub(crate) mod rolls;
pub(crate) mod shards;
pub(crate) mod surplus;
pub(crate) mod survey;
pub(crate) mod verdict;
pub(crate) mod volumes;
