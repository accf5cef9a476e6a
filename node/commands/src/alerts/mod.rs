//! Alerts: messages that the cluster sends to people unasked.
//!
//! `event` names what can happen, `concerns` finds it in the status, `book` decides when to send, `turns` which computer
//! sends, and `message` writes the text. These are pure. `ways` are the channels, `send` uses them, and `notifier` keeps
//! the state in the home. `crate::alerting` is the worker that drives them.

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
