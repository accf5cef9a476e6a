mod context;
pub mod driver;
mod effect;
pub mod fetch;
mod hints;
pub mod home_disk;
pub mod names;
pub mod phrase_quiz;
pub mod provision;
pub mod resolve;
pub mod rights;
pub mod scrubs;
pub mod settings;
pub mod startup;
mod transfer;
pub mod workers;
pub mod writer;

pub use crate::context::Engine;
