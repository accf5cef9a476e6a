//! systemd, asked by its own command.

use std::collections::BTreeMap;

use safelight_platform::service::systemd::systemctl;

use super::{Scope, ServiceError, UNIT};

/// One of the machine's two kinds of service managers.
#[derive(Debug, Clone, Copy)]
pub struct Manager(pub Scope);

/// How the service stands with systemd.
#[derive(Debug, Default)]
pub struct Standing {
    properties: BTreeMap<String, String>,
}

impl Standing {
    /// What systemd says of it; an empty text where it says nothing.
    pub fn get(&self, property: &str) -> &str {
        self.properties.get(property).map_or("", String::as_str)
    }

    /// Whether the service runs, or is just starting.
    pub fn is_running(&self) -> bool {
        ["active", "activating", "reloading"].contains(&self.get("ActiveState"))
    }
}

impl Manager {
    /// How the service stands. Fails where no such systemd answers.
    pub fn look(self) -> Result<Standing, ServiceError> {
        let wanted = "--property=LoadState,ActiveState,UnitFileState,StatusText,FragmentPath";
        let text = self.call(&["show", UNIT, wanted]).map_err(|reason| ServiceError::NoSystemd { reason })?;
        let properties = text.lines().filter_map(|line| line.split_once('='));
        let properties = properties.map(|(key, value)| (key.to_owned(), value.to_owned()));
        Ok(Standing { properties: properties.collect() })
    }

    /// Has systemd do something.
    pub fn perform(self, words: &[&str]) -> Result<(), ServiceError> {
        let done = self.call(words).map(drop);
        let scope = self.0;
        done.map_err(|reason| ServiceError::Refused { command: words.join(" "), reason, scope })
    }

    fn call(self, words: &[&str]) -> Result<String, String> {
        systemctl(self.0 == Scope::Session, words)
    }
}
