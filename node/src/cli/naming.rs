//! `naming`: how files are named in the working folder.

use clap::{Args, Subcommand};
use safelight_commands::naming::{NamingSet, NamingShow};
use safelight_common::Failure;
use safelight_library::naming::Rules;
use safelight_library::naming::template::Template;

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::{Align, table};
use super::values;

const HELP: &str = "\
A template consists of text and these placeholders, and ends with {ext}:
  {date} {date:%Y%m%d_%H%M%S}   when the photo was taken, in a format of strftime
  {sub} {sub:3}                 parts of that second
  {seq} {seq:5}                 its number in the shoot
  {shoot} {client} {photographer} {camera} {serial} {card}
  {stem} {ext}                  its name on the card: IMG_0001 and .CR3
Text placeholders accept :lower and :upper. Preview the names with `safelight ingest --dry-run`.

Example: safelight naming set '{date:%Y}/{shoot}/{date:%Y%m%d}_{seq}{ext:lower}'";

/// `naming`
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct NamingArgs {
    #[command(subcommand)]
    verb: Option<NamingVerb>,
    /// For this camera alone: a part of its name, or its serial number
    #[arg(long, global = true, value_parser = values::name)]
    camera: Option<String>,
}

#[derive(Debug, Subcommand)]
enum NamingVerb {
    /// Name files by this template from now on
    #[command(after_help = HELP)]
    Set {
        /// Folders and name
        template: Template,
    },
    /// Return to the default template
    Reset,
}

pub fn naming(NamingArgs { verb, camera }: NamingArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    match verb {
        None => global.ask(NamingShow {}, page),
        Some(NamingVerb::Set { template }) => {
            global.ask(NamingSet { template: Some(template), camera }, page)
        }
        Some(NamingVerb::Reset) => global.ask(NamingSet { template: None, camera }, page),
    }
}

fn page(rules: &Rules) -> String {
    let rest = if rules.cameras.is_empty() { "all" } else { "all others" }.to_owned();
    let all = rules.cameras.iter().chain([(&rest, &rules.template)]);
    let rows = all.map(|(camera, template)| vec![camera.clone(), template.to_string(), template.example()]);
    let head = ["camera", "names in the working folder", "example"];
    table(&head.map(|title| (title, Align::Left)), rows)
}
