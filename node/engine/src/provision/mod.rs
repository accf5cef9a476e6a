//! What `init`, `join` and `recover` have in common: a machine becomes a node.
//!
//! The three end alike: keys, volumes and first records are made, and the home is complete once its database stands in it. Broken off
//! before, the command is simply given again. All folders are looked at first: nobody writes down a phrase, and no invite is used up,
//! for a node that cannot be made.

mod error;
pub mod folders;
pub mod init;
pub mod key;
pub mod make;

use ed25519_dalek::SigningKey;
use safelight_proto::id::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// `init` and `join`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct MemberDoc {
    /// Library id.
    pub library: String,
    /// Node id.
    pub node: String,
}

pub fn node_id(secret: &[u8; 32]) -> NodeId {
    NodeId(SigningKey::from_bytes(secret).verifying_key().to_bytes())
}
