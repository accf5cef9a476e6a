//! The operating system behind one interface. No other crate of the node names it.

pub mod device;
pub mod fs;
pub mod keyring;
pub mod memory;
pub mod path;
pub mod secrets;
