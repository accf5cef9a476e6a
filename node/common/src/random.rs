//! Random bytes from the system, and secrets made of them.

use std::io;

use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

use crate::failure::NodeError;

/// `N` random bytes.
pub fn random<const N: usize>() -> Result<[u8; N], NodeError> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| NodeError::System { reason: error.to_string() })?;
    Ok(bytes)
}

/// 32 random bytes in hex; whoever can read the home has it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Token(String);

impl std::fmt::Debug for Token {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Token(not shown)")
    }
}

impl Token {
    /// A new one, from the system's randomness.
    pub fn random() -> io::Result<Self> {
        let mut bytes = [0; 32];
        getrandom::fill(&mut bytes).map_err(|e| io::Error::other(e.to_string()))?;
        Ok(Self(HEXLOWER.encode(&bytes)))
    }

    /// Whether `given` is this token; takes the same time wherever they differ.
    pub fn accepts(&self, given: &str) -> bool {
        blake3::hash(self.0.as_bytes()) == blake3::hash(given.as_bytes())
    }

    /// The value of an `Authorization` header.
    pub fn bearer(&self) -> String {
        format!("Bearer {}", self.0)
    }

    /// Its text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}
