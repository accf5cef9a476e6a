//! What the last recovery kit that was made here says.

use std::collections::BTreeMap;

use safelight_common::Failure;
use safelight_library::store::with_store;
use safelight_proto::id::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::app::App;

/// Under which the store has what the last kit says.
pub(crate) const KEY: &str = "recovery-kit";

/// What a kit says.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct KitMadeDoc {
    /// By node id, the addresses of each computer and bucket that work from anywhere.
    pub addresses: BTreeMap<String, Vec<String>>,
}

/// Notes that what the last kit says of a bucket's `node` holds no longer.
pub(crate) async fn outdate(app: &App, node: NodeId) -> Result<(), Failure> {
    let Some(mut made) = app.engine.store.document::<Option<KitMadeDoc>>(KEY) else { return Ok(()) };
    made.addresses.remove(&node.to_string());
    with_store(&app.engine, move |store| store.keep_document(KEY, &made)).await
}
