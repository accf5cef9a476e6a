//! Types and helpers that all layers of the node share.
//!
//! - How a command ends: [`outcome`], [`failure`], [`advice`], [`verdict`]. How it reports meanwhile: [`reporter`], [`progress`].
//! - Text for people: [`units`], [`screen`], [`telemetry`]. Input from people: [`typed`], [`hours`], [`container`].
//! - Files: [`content`], [`check`], [`places`], [`clutter`], [`synced`].
//! - The runtime: [`runtime`], [`Signal`], [`Timing`], [`clock`], [`random`], [`flow`].

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod advice;
mod check;
mod clock;
pub mod clutter;
pub mod container;
mod content;
pub mod failure;
mod flow;
mod hours;
mod outcome;
mod places;
pub mod progress;
mod random;
mod reporter;
pub mod runtime;
pub mod screen;
mod signal;
pub mod synced;
pub mod telemetry;
mod timing;
pub mod typed;
pub mod units;
mod verdict;

pub use crate::advice::{Advice, Step};
pub use crate::check::{Check, Wanted};
pub use crate::clock::wall_millis;
pub use crate::content::Content;
pub use crate::failure::{Explain, Failure, NodeError, as_display_path};
pub use crate::flow::{Flow, Note};
pub use crate::hours::{Gate, Hours, NotHours};
pub use crate::outcome::{Exit, Outcome};
pub use crate::places::Places;
pub use crate::random::{Token, random};
pub use crate::reporter::{DEFAULT_TIMEOUT, Progress, Report, Reporter, Reports};
pub use crate::runtime::{blocking, catch_panic};
pub use crate::signal::Signal;
pub use crate::timing::{Period, QUICK_VARIABLE, Timing, timing};
pub use crate::typed::{PhraseText, RawPath, VolumeName};
pub use crate::verdict::Verdict;
