pub mod device;
pub mod fs;
pub mod keyring;
pub mod memory;
pub mod path;
pub mod secrets;
