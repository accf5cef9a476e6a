//! Thousands of clusters, decades of bad luck, one seed.
//!
//! The simulator runs the very core that the daemon runs, in the world that its tests use, too (`safelight_core::world`).
//! Here are people, every fault that a seed draws, and judges.
//!
//! ```text
//! seed ─▶ story (cluster, deeds, faults) ─▶ world (cores, drives, lines) ─▶ checkers ─▶ outcome
//! ```

// Planted bugs.
pub mod mutant;

// Who judges.
pub mod checkers;

// What a seed draws, and how it is played.
pub mod story;

// Stories that are written down.
pub mod scenario;

// Files that people write.
pub mod textfile;

// Panics, caught.
pub mod caught;

// Many stories on all cores.
pub mod batch;

// Failing stories, made smaller.
pub mod shrink;

// Seeds that once failed.
pub mod kept;

// The command line.
pub mod cli;

// How often photos are lost, in figures.
pub mod durability;
