//! Background work of a node. Each duty owns its private state and timers, imports no other duty, and reaches the node through a
//! [`Context`](super::state::Context) alone.

use crate::node::state::grant;

pub(super) mod admission;
pub(super) mod audit;
pub(super) mod catalogs;
pub(super) mod exchange;
pub(super) mod forget;
pub(super) mod join;
pub(super) mod level;
pub(super) mod pack;
pub(super) mod repair;
pub(super) mod surplus;
pub(super) mod transfer;
pub(super) mod trash;
pub(super) mod twin;

// The changes that each duty may make beyond publishing records and emitting effects.
impl grant::Admission for admission::Invites {}
impl grant::Records for admission::Invites {}
impl grant::Records for exchange::Exchange {}
impl grant::Sessions for exchange::Exchange {}
impl grant::Forgetting for forget::Forgetting {}
impl grant::Planning for level::Levelling {}
impl grant::Planning for repair::Repairs {}
impl grant::Shards for repair::Repairs {}
impl grant::Retention for surplus::Surplus {}
impl grant::Shards for surplus::Surplus {}
impl grant::Shards for transfer::Transfer {}
impl grant::Retention for trash::Trash {}
impl grant::Shards for trash::Trash {}
impl grant::Process for twin::Twin {}
