//! `open`: the way into the dashboard.

use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::web_server::WebDoc;

/// Makes a link that signs one browser on this computer in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Open {}

/// `open`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct OpenDoc {
    /// It works once, within five minutes.
    pub url: String,
    /// Where the dashboard is.
    #[serde(flatten)]
    pub web: WebDoc,
}

impl Action for Open {
    type Document = OpenDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<OpenDoc>, Failure> {
        let web = app.web.addresses();
        let url = format!("{}/enter?code={}", web.local, app.people.new_code()?.as_str());
        Ok(Outcome::done(OpenDoc { url, web }))
    }
}
