//! Types and helpers that all layers of the node share.
//!
//! - How a command ends: [`outcome`], [`failure`], [`advice`], [`verdict`]. How it reports meanwhile: [`reporter`], [`progress`].
//! - Text for people: [`units`], [`screen`], [`telemetry`]. Input from people: [`typed`], [`hours`], [`container`].
//! - Files: [`content`], [`check`], [`places`], [`clutter`], [`synced`].
//! - The runtime: [`runtime`], [`clock`], [`random`], [`flow`].

pub mod advice;
pub mod check;
pub mod clock;
pub mod clutter;
pub mod container;
pub mod content;
pub mod failure;
pub mod flow;
pub mod hours;
pub mod outcome;
pub mod places;
pub mod progress;
pub mod random;
pub mod reporter;
pub mod runtime;
pub mod screen;
pub mod synced;
pub mod telemetry;
pub mod typed;
pub mod units;
pub mod verdict;
