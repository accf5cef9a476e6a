//! Finds files in the library by their content.

pub mod custody;
pub(crate) mod locate;
pub(crate) mod twins;
