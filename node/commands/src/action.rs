//! The trait that every command implements.

use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter};
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::app::App;

/// A request to a running node, with its handler.
pub trait Action: Serialize + DeserializeOwned + JsonSchema + Send {
    /// What it answers with.
    type Document: Serialize + JsonSchema + Send + Sync + 'static;

    /// It changes what others rely on, so it is refused on a node that does not belong to the library.
    const MEMBERS_ONLY: bool = true;

    /// Does it. Polled to its end even when the caller went away: `reporter` then says so, and a long command ends at its next
    /// safe point.
    fn perform(
        self,
        app: &Arc<App>,
        reporter: &Reporter,
    ) -> impl Future<Output = Result<Outcome<Self::Document>, Failure>> + Send;
}
