//! `naming`: how files are named in this computer's working folder.

use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter, blocking};
use safelight_library::naming::Rules;
use safelight_library::naming::template::Template;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::config::SettingError;

/// Most cameras with a template of their own.
const MAX_CAMERAS: usize = 256;

/// Shows the templates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NamingShow {}

impl Action for NamingShow {
    type Document = Rules;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<Rules>, Failure> {
        Ok(Outcome::done(Rules::of(&app.engine.store, None)))
    }
}

/// Changes how files are named from now on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NamingSet {
    /// Null for the usual one.
    pub template: Option<Template>,
    /// For this camera alone: a part of its name, or its serial number.
    pub camera: Option<String>,
}

impl Action for NamingSet {
    type Document = Rules;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<Rules>, Failure> {
        self.template.iter().for_each(|template| reporter.notice(template.explained()));
        let mut rules = Rules::of(&app.engine.store, None);
        let store = Arc::clone(&app.engine.store);
        let refused = |reason: String| Failure::from(SettingError::NotAValue { reason });
        match (self.camera, self.template) {
            (None, template) => rules.template = template.unwrap_or_default(),
            (Some(camera), Some(template)) => drop(rules.cameras.insert(camera, template)),
            (Some(camera), None) => {
                if rules.cameras.remove(&camera).is_none() {
                    return Err(refused(format!("'{camera}' has no template of its own")));
                }
            }
        }
        if rules.cameras.len() > MAX_CAMERAS {
            return Err(refused(format!("at most {MAX_CAMERAS} cameras can have a template of their own")));
        }
        Ok(Outcome::done(blocking(move || rules.keep(&store).map(|()| rules)).await?))
    }
}
