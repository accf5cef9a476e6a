//! Background work. Each worker does one thing that the core asks for or that is due by the clock, and reports back.

pub(crate) mod awake;
pub mod bucket;
pub mod drives;
pub(crate) mod errands;
pub(crate) mod home;
pub mod housekeeping;
pub mod intake;
pub mod remake;
pub mod scrub;
