//! `shoots`: each with its rolls and its verdict.

use std::collections::BTreeMap;
use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter};
use safelight_library::browse::index::{Summary, summaries};
use safelight_library::listing::date::{clock, format_clock};
use safelight_library::shoots::{ShootDoc, list_shoots};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::status;

/// Lists the shoots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Shoots {}

impl Action for Shoots {
    type Document = ShootsDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<ShootsDoc>, Failure> {
        let status = status::snapshot(app, status::Shoots::All).await?;
        let summaries = summaries(&app.library, list_shoots(&app.engine).await?).await?;
        let mut summaries: BTreeMap<_, _> =
            summaries.into_iter().map(|(shoot, summary)| (shoot.name, summary)).collect();
        let dated = |shoot: ShootDoc| {
            let Summary { taken_ms, cover, mut cameras, .. } =
                summaries.remove(&shoot.name).unwrap_or_default();
            let (first_taken, last_taken) =
                taken_ms.map(|(first, last)| (format_clock(clock(first)), format_clock(clock(last)))).unzip();
            cameras.retain(|camera| !camera.is_empty());
            DatedShootDoc { shoot, first_taken, last_taken, cover, cameras }
        };
        Ok(Outcome::done(ShootsDoc {
            shoots: status.shoots.into_iter().map(Arc::unwrap_or_clone).map(dated).collect(),
        }))
    }
}

/// `shoots`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ShootsDoc {
    /// The shoots.
    pub shoots: Vec<DatedShootDoc>,
}

/// One shoot with what its photos tell; on a vault they tell nothing.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DatedShootDoc {
    /// As in `status`.
    #[serde(flatten)]
    pub shoot: ShootDoc,
    /// What the camera's clock showed at its first photo.
    pub first_taken: Option<String>,
    /// The same at its last.
    pub last_taken: Option<String>,
    /// The path of a photo whose thumbnail stands for it.
    pub cover: Option<String>,
    /// The cameras that took it.
    #[serde(default)]
    pub cameras: Vec<String>,
}
