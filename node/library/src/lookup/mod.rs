//! Finds files in the library by their content.

pub mod custody;
pub mod locate;
pub(crate) mod twins;
