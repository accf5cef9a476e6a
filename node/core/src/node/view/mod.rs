//! Queries on [`State`](super::State) that the shell or several duties need. They see its read-only accessors alone.

pub(crate) mod brake;
pub(crate) mod buckets;
pub(crate) mod caretaker;
pub(crate) mod consent;
pub(crate) mod departure;
pub(crate) mod drill;
pub(crate) mod forecast;
pub(crate) mod handover;
pub(crate) mod health;
pub(crate) mod inbox;
pub(crate) mod joining;
pub(crate) mod levels;
pub(crate) mod literal;
pub(crate) mod members;
pub(crate) mod packing;
pub(crate) mod plan;
pub(crate) mod reach;
pub(crate) mod records;
pub(crate) mod repairs;
pub(crate) mod rolls;
pub(crate) mod survey;
pub(crate) mod verdict;
pub(crate) mod volumes;
