//! `drill`: rehearses a recovery.

use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter};
use safelight_engine::resolve::sites;
use safelight_library::drill::document::DrillDoc;
use safelight_library::drill::{Drill, DrillOptions, rehearse};

use crate::action::Action;
use crate::app::App;

impl Action for Drill {
    type Document = DrillDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<DrillDoc>, Failure> {
        let _busy = app.scrubs.busy();
        let without = sites(&[self.without])?.remove(0);
        let terms = DrillOptions { without, extent: self.extent, most_bytes: None, polite: false };
        let document = rehearse(&app.engine, terms, reporter).await?;
        Ok(Outcome::judged(document.passed, document))
    }
}
