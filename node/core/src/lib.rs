//! The sans-IO core of a node: a deterministic state machine, and the data path. Time and randomness are arguments; nothing here touches a disk, a
//! network, a clock or a thread, so the simulator runs exactly what the daemon runs.
//!
//! Start at [`node::Node`] and [`event`]. Each module depends only on those declared before it.

// Wall, monotonic and hybrid logical time, passed in as arguments.
pub mod time;

// Escaping of untrusted text for display.
pub mod shown;

// Per-node settings.
pub mod settings;

// Key derivation and authenticated encryption.
pub mod seal;

// Reed-Solomon erasure coding and BLAKE3 hash trees.
pub mod code;

// The write path: encrypts and encodes files into shards.
pub mod ingest;

// Compression of what pays.
pub mod frame;

// Files, their versions and names, and folders at any moment.
pub mod files;
// The read path: decodes and decrypts shards into files.
pub mod restore;

// Sampling of files for restore drills.
pub mod drill;

// Membership and permissions.
pub mod members;

// The replicated set of signed records (a CRDT), and queries on it.
pub mod manifest;

// Shard placement, and evaluation of redundancy against a rule.
pub mod place;

// Repair and rebalancing plans.
pub mod repair;

// Anti-entropy: set reconciliation between two manifests.
pub mod sync;

// Events, writes and effects: the interface to the shell.
pub mod event;

pub mod node;

// The plan by which a computer takes the place of a studio.
pub mod recovery;

// The one assessment of what is safe, and the clearance of destructive actions.
pub mod safety;

/// A simulated cluster in virtual time, for tests, benchmarks and simulations.
#[cfg(any(test, feature = "testing"))]
pub mod world;

#[cfg(test)]
mod testing;
