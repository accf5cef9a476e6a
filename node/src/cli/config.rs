//! `config`: this computer's settings.

use clap::Args;
use safelight_commands::config::{ConfigDoc, ConfigGet, ConfigSet, SettingDoc};
use safelight_common::Failure;
use safelight_engine::settings::{self, list};

use super::args::GlobalArgs;
use super::home::absolute;
use super::output::Shown;
use super::table::Align::Left;
use super::table::table;

/// `config`
#[derive(Debug, Args)]
#[command(after_help = settings::help())]
pub struct ConfigArgs {
    /// One setting, such as limit.up
    key: Option<String>,
    /// Its new value, such as 5MB, 30d, 22:00-07:00
    #[arg(allow_hyphen_values = true)]
    value: Option<String>,
}

pub fn config(args: ConfigArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    match (args.key, args.value) {
        (key, None) => global.ask(ConfigGet { key }, page),
        (Some(key), Some(value)) if key == list::WORKING_FOLDER && value != list::NONE => {
            let value = absolute(value.as_ref())?.as_path().display().to_string();
            global.ask(ConfigSet { key, value }, page)
        }
        (Some(key), Some(value)) => global.ask(ConfigSet { key, value }, page),
        (None, Some(_)) => Err(Failure::usage("say which setting to change")),
    }
}

pub(super) fn page(document: &ConfigDoc) -> String {
    let row = |setting: &SettingDoc| {
        let mark = if setting.default { "" } else { "changed" };
        let meaning = setting.meaning.as_ref().map(|meaning| format!(" ({meaning})")).unwrap_or_default();
        vec![setting.key.clone(), setting.value.clone() + &meaning, mark.to_owned(), setting.about.clone()]
    };
    table(&[("setting", Left), ("value", Left), ("", Left), ("", Left)], document.settings.iter().map(row))
}
