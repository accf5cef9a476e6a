//! `restore`: brings files back.

use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter};
use safelight_library::restore::document::RestoreDoc;
use safelight_library::restore::{Restore, restore};

use crate::action::Action;
use crate::app::App;

impl Action for Restore {
    type Document = RestoreDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<RestoreDoc>, Failure> {
        restore(&app.engine, self, reporter).await
    }
}
