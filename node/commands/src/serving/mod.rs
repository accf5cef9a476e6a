//! What the web server may ask of a node beside commands. It reaches the core, the store and the network only through these.

pub mod deliveries;
pub mod facts;
pub mod folders;
pub mod gateways;
pub mod secrets;
pub mod setup;
