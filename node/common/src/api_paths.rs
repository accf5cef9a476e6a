//! The files by which programs find a running node.

use std::path::PathBuf;

/// All that the API needs to know of a home.
#[derive(Debug, Clone)]
pub struct ApiPaths {
    /// The file with the address and the token.
    pub api: PathBuf,
    /// The file with the token alone.
    pub token: PathBuf,
    /// The file whose reserve makes room for them on a full disk.
    pub database: PathBuf,
}
