//! Types and helpers that all layers of the node share.
//!
//! - How a command ends: [`outcome`], [`failure`], [`Notice`], [`Step`], [`verdict`]. How it reports meanwhile: [`reporter`], [`progress`].
//! - Text for people: [`units`], [`screen`], [`telemetry`]. Input from people: [`typed`], [`hours`], [`container`].
//! - Files: [`content`], [`check`], [`places`], [`clutter`], [`synced`].
//! - The runtime: [`runtime`], [`Signal`], [`Timing`], [`clock`], [`random`], [`flow`].

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

mod api_paths;
mod check;
mod clock;

pub mod container;
mod content;
pub mod failure;
mod flow;
mod hours;
pub mod notice;
mod outcome;
mod pause;
mod places;
pub mod progress;
mod random;
mod reporter;
pub mod runtime;
pub mod screen;
mod secret_key;
mod signal;
mod step;
pub mod synced;
pub mod telemetry;
mod timing;
pub mod typed;
pub mod units;
mod verdict;

pub use safelight_core::files::clutter;

pub use crate::api_paths::ApiPaths;
pub use crate::check::{Check, Wanted};
pub use crate::clock::wall_millis;
pub use crate::content::Content;
pub use crate::failure::{Explain, Failure, NodeError, as_display_path};
pub use crate::flow::{Flow, Note};
pub use crate::hours::{Gate, Hours, NotHours};
pub use crate::notice::Notice;
pub use crate::outcome::{Document, Exit, Outcome};
pub use crate::pause::Pause;
pub use crate::places::{CardContents, Places, ReadingId, Sources};
pub use crate::random::{Token, random};
pub use crate::reporter::{DEFAULT_TIMEOUT, Progress, Report, Reporter, Reports};
pub use crate::runtime::{blocking, catch_panic};
pub use crate::secret_key::SecretKey;
pub use crate::signal::Signal;
pub use crate::step::{Step, known_steps};
pub use crate::timing::{Period, QUICK_VARIABLE, Timing, timing};
pub use crate::typed::{PhraseText, RawPath, VolumeName};
pub use crate::verdict::Verdict;
