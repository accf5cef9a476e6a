//! Handlers of the requests that the library defines: `ingest` and the preview of its names, `restore` and `drill`.

use std::sync::Arc;

use safelight_common::{Exit, Failure, Outcome, Reporter, blocking};
use safelight_engine::resolve::sites;
use safelight_engine::settings;
use safelight_library::drill::document::DrillDoc;
use safelight_library::drill::{Drill, DrillOptions, rehearse};
use safelight_library::folders::everything::RestoreEverything;
use safelight_library::folders::export::{RestoreFolders, restore_folders};
use safelight_library::ingest::document::IngestDoc;
use safelight_library::ingest::error::IngestError;
use safelight_library::ingest::preview::{IngestPreview, IngestPreviewDoc, preview_names};
use safelight_library::ingest::{Ingest, ingest};
use safelight_library::naming::Rules;
use safelight_library::restore::document::RestoreDoc;
use safelight_library::restore::{Restore, Selection, restore};

use crate::action::Action;
use crate::app::App;
use crate::recover::job::{Request, forget_result};
use crate::status;

impl Action for Ingest {
    type Document = IngestDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<IngestDoc>, Failure> {
        self.options.explain(reporter);
        ingest(&app.library, self, reporter).await
    }
}

impl Action for IngestPreview {
    type Document = IngestPreviewDoc;

    async fn perform(
        self,
        app: &Arc<App>,
        reporter: &Reporter,
    ) -> Result<Outcome<IngestPreviewDoc>, Failure> {
        let rules = Rules::of(&app.engine.store, self.ingest.options.name_template.as_ref());
        let reporter = reporter.clone();
        let folder = settings::working_folder(&app.engine.store).map(|folder| folder.display().to_string());
        let files = blocking(move || preview_names(&self.ingest, &rules, &reporter)).await;
        if files.is_empty() {
            return Err(IngestError::NoPhotos { paths: String::new() }.into());
        }
        Ok(Outcome::done(IngestPreviewDoc { folder, files }))
    }
}

impl Action for Restore {
    type Document = RestoreDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<RestoreDoc>, Failure> {
        let is_all = self.what == Selection::All && self.include.is_empty() && self.exclude.is_empty();
        let done = restore(&app.engine, self, reporter).await?;
        if is_all && done.exit == Exit::Done {
            forget_result(&app.engine).await;
        }
        Ok(done)
    }
}

impl Action for RestoreFolders {
    type Document = RestoreDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<RestoreDoc>, Failure> {
        restore_folders(&app.engine, self, reporter).await
    }
}

impl Action for RestoreEverything {
    type Document = RestoreDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<RestoreDoc>, Failure> {
        let document = Request::Everything(self).begin(&app.engine, reporter).await?;
        Ok(Outcome::judged(document.files_failed.is_empty(), document))
    }
}

impl Action for Drill {
    type Document = DrillDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<DrillDoc>, Failure> {
        let _busy = app.engine.scrubs.busy();
        let without = sites(&[self.without])?.remove(0);
        let terms = DrillOptions { without, extent: self.extent, most_bytes: None, polite: false };
        let result = rehearse(&app.engine, terms, reporter).await?;
        Ok(Outcome::judged(result.passed, DrillDoc { result, verdict: status::verdict(app).await? }))
    }
}
