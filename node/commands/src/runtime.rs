//! The runtime that nodes and commands run on.

use safelight_common::{Failure, NodeError};
use tokio::runtime::{Builder, Runtime};

/// The stack of each thread that polls commands. In an unoptimised build, the nested futures of a recovery need more than
/// Rust's default of 2 MiB. Only the pages in use take memory.
pub const STACK_BYTES: usize = 8 << 20;

pub fn new_runtime() -> Result<Runtime, Failure> {
    let runtime = Builder::new_multi_thread().thread_stack_size(STACK_BYTES).enable_all().build();
    runtime.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))
}
