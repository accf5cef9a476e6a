//! The commands of a node. Each has a module with its request, its document and its errors.
//!
//! A request to a running node implements [`Action`] and is listed in [`Command`], from which the HTTP API follows. Actions
//! get the [`App`]. [`overview`] describes the library for `status` and others, [`alerts`] sends messages to people, and
//! [`accounts`] holds the dashboard's users. [`serving`] has what the web server needs beside commands.

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod accounts;
mod action;
mod alerting;
pub mod alerts;
mod app;
pub mod archive;
mod backlog_report;
mod board;
pub mod bucket;
pub mod cards;
mod command;
pub mod config;
mod departure;
mod departure_check;
pub mod doctor;
pub mod eject;
pub mod exclude;
pub mod files;
pub mod find;
pub mod guests;
pub mod history;
pub mod inbox;
pub mod invite;
pub mod join;
pub mod kit;
pub mod landing;
pub mod last_kit;
mod library_actions;
pub mod links;
pub mod lockout;
pub mod lost;
pub mod moved;
mod moving;
pub mod naming;
pub mod nodes;
pub mod notify;
pub mod open;
pub mod overview;
pub mod people;
pub mod phrase;
pub mod phrase_check;
pub mod plan;
pub mod previews;
pub mod recover;
pub mod recovery_plan;
mod recovery_state;
pub mod rekey;
pub mod remove;
pub mod retire;
pub mod rule;
pub mod runtime;
pub mod serving;
pub mod shoot;
pub mod shoots;
mod startup;
pub mod status;
pub mod support_bundle;
pub mod takeover;
#[cfg(test)]
mod tests;
pub mod thin;
pub mod trash;
mod unreadable;
pub mod verify;
pub mod volume;
pub mod volumes;
pub mod watch;
mod web_server;
mod withdrawn;
pub mod working;

pub use crate::action::Action;
pub use crate::app::App;
pub use crate::command::{Command, Request};
pub use crate::startup::RunningApp;
pub use crate::web_server::{
    CannotLeave, GATEWAY_SEES, GatewayOffer, LeftDoc, Reach, WayDoc, WebDoc, WebServer,
};
