//! `config`: this node's settings.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::commands::Action;
use crate::commands::failure::{Explain, Failure};
use crate::commands::outcome::{Exit, Outcome};
use crate::commands::reporter::Reporter;
use crate::settings;
use crate::shell::Shell;

/// Shows the node's settings, or one of them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConfigGet {
    /// One key only.
    pub key: Option<String>,
}

impl Action for ConfigGet {
    type Document = ConfigDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, shell: &Arc<Shell>, _reporter: &Reporter) -> Result<Outcome<ConfigDoc>, Failure> {
        settings::get(shell, self.key.as_deref()).await
    }
}

/// Changes a setting of the node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConfigSet {
    /// The key.
    pub key: String,
    /// Its new value.
    pub value: String,
}

impl Action for ConfigSet {
    type Document = ConfigDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, shell: &Arc<Shell>, reporter: &Reporter) -> Result<Outcome<ConfigDoc>, Failure> {
        let done = settings::set(shell, &self.key, &self.value).await?;
        settings::explained(&self.key, &self.value).into_iter().for_each(|text| reporter.notice(text));
        Ok(done)
    }
}

/// `config`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ConfigDoc {
    /// The settings asked for, by key.
    pub settings: Vec<SettingDoc>,
}

/// One setting of a node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SettingDoc {
    /// Its key, such as `limit.up`.
    pub key: String,
    /// Its value as it would be typed.
    pub value: String,
    /// A time, size, rate or share in words, such as `6 minutes`; null for other values.
    #[serde(default)]
    pub meaning: Option<String>,
    /// Why the value is probably a mistake.
    #[serde(default)]
    pub warning: Option<String>,
    /// It was never changed.
    pub default: bool,
    /// What it does, in a few words.
    pub about: String,
}

/// Why a setting is not changed.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum SettingError {
    #[error("there is no setting '{key}'; there are {known}")]
    NoSuchSetting { key: String, known: String },
    #[error("{reason}")]
    NotAValue { reason: String },
}

impl Explain for SettingError {
    fn next(&self) -> Option<String> {
        Some(match self {
            Self::NoSuchSetting { .. } => "safelight config".into(),
            _ => return None,
        })
    }

    fn exit(&self) -> Exit {
        Exit::Usage
    }
}
