//! `open`: the way into the dashboard.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::commands::Action;
use crate::commands::failure::Failure;
use crate::commands::outcome::Outcome;
use crate::commands::reporter::Reporter;
use crate::shell::Shell;
use crate::web::addresses::WebDoc;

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

    async fn perform(self, shell: &Arc<Shell>, _reporter: &Reporter) -> Result<Outcome<OpenDoc>, Failure> {
        let web = shell.web.now();
        let url = format!("{}/enter?code={}", web.local, shell.people.new_code()?.as_str());
        Ok(Outcome::done(OpenDoc { url, web }))
    }
}
