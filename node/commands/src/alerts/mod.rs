//! Messages to people: the cluster speaks up, unasked.
//!
//! `event` names what can happen, `concerns` finds it in what `status` says, `book` decides what is told when, `turns` which computer
//! does it, `message` writes it. All of these are pure. `ways` is how people are reached, `send` does it, `desk` keeps it all in
//! the home. `workers/notify.rs` turns the wheel.

mod book;
pub(crate) mod cards;
pub(crate) mod concerns;
mod delivery;
pub(crate) mod event;
pub(crate) mod message;
pub(crate) mod notifier;
pub(crate) mod pace;
pub mod send;
pub(crate) mod turns;
pub mod ways;
