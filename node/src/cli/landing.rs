//! `landing`: folders that phones fill over WebDAV.

use clap::{Args, Subcommand};
use safelight_commands::landing::{LandingAdd, LandingDoc, LandingList, LandingRemove, LandingsDoc};
use safelight_common::Failure;
use safelight_common::units::{counted, plain};
use safelight_library::naming::template::Template;

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::Align::Left;
use super::table::table;
use super::{complete, values};

const EXAMPLE: &str = "Example: safelight landing add anna-phone --shoot \"Anna's phone\"";

/// `landing`
#[derive(Debug, Args)]
#[command(after_help = EXAMPLE)]
pub struct LandingArgs {
    #[command(subcommand)]
    verb: Option<LandingVerb>,
}

#[derive(Debug, Subcommand)]
enum LandingVerb {
    /// Create a folder that a sync app on a phone can upload to, or change the shoot for its new files
    #[command(after_help = EXAMPLE)]
    Add {
        /// Its name below /dav/drop/
        folder: String,
        /// The shoot that the files go to [default: the folder's name]
        #[arg(long, value_name = "NAME", value_parser = values::shoot, add = complete::shoots())]
        shoot: Option<String>,
        /// Also copy them into the working folder, named by this; see `safelight naming --help`
        #[arg(long, value_name = "TEMPLATE")]
        name_template: Option<Template>,
    },
    /// Remove a landing folder; its files stay in the library
    Remove {
        /// Its name
        folder: String,
    },
}

pub fn landing(args: LandingArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    match args.verb {
        None => global.ask(LandingList {}, page),
        Some(LandingVerb::Add { folder, shoot, name_template }) => {
            let shoot = shoot.unwrap_or_else(|| folder.clone());
            global.ask(LandingAdd { folder, shoot, naming: name_template.map(String::from) }, page)
        }
        Some(LandingVerb::Remove { folder }) => global.ask(LandingRemove { folder }, page),
    }
}

fn page(document: &LandingsDoc) -> String {
    let row = |LandingDoc { folder, shoot, naming }: &LandingDoc| {
        vec![format!("/dav/drop/{}", plain(folder)), plain(shoot), plain(naming.as_deref().unwrap_or("none"))]
    };
    let rows = document.landings.iter().map(row);
    let mut text = match document.landings.is_empty() {
        true => "There is no landing folder. Next: safelight landing add FOLDER --shoot NAME\n".to_owned(),
        false => table(&[("WebDAV folder", Left), ("shoot", Left), ("working copy", Left)], rows),
    };
    text.extend((document.tally.found > 0).then(|| format!("{}\n", document.tally)));
    if document.waiting_files > 0 {
        let files = counted(document.waiting_files, "file is", "files are");
        text += &format!("{files} received, but not in the library yet.\n");
    }
    text.extend(document.trouble.as_deref().map(|trouble| format!("Warning: {}\n", plain(trouble))));
    text
}
