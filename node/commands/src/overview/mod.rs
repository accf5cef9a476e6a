//! The state of the library as documents: shoots, computers, drives, transfers and warnings. `status` and other commands show them.

pub mod buckets;
mod certificates;
mod collisions;
pub mod concerns;
mod consent;
pub mod document;
pub mod elsewhere;
pub(crate) mod evidence;
pub(crate) mod forgotten;
pub(crate) mod journal;
pub(crate) mod leavers;
pub(crate) mod library;
pub mod links;
pub mod local;
mod members;
pub(crate) mod moves;
pub mod newcomers;
pub mod nodes;
pub(crate) mod orphans;
pub mod parcels;
pub mod questions;
mod shoot;
mod silence;
mod transfers;
pub(crate) mod versions;
pub mod volumes;
pub(crate) mod warnings;
