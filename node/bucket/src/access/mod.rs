//! What a person gives to open a bucket. Nothing is ever taken from the environment or from instance metadata.

mod address;
mod keys;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::address::Address;
pub use self::keys::Keys;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Access {
    /// `https://HOST/BUCKET`, perhaps with a folder behind it.
    #[schemars(with = "String")]
    #[serde(with = "safelight_common::typed::as_text")]
    pub address: Address,
    pub keys: Keys,
    /// Only needed where neither the address nor the server tells it.
    #[serde(default)]
    pub region: Option<String>,
    /// The certificate, as PEM, of a server that browsers do not trust.
    #[serde(default)]
    pub certificate: Option<String>,
}
