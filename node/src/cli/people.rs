//! `people`: who may sign in to the dashboard.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueHint};
use safelight_commands::accounts::Role;
use safelight_commands::people::{PeopleAdd, PeopleDoc, PeopleList, PeopleRemove};
use safelight_common::Failure;

use super::args::GlobalArgs;
use super::output::Shown;
use super::secret;
use super::table::{Align, table};

/// `people`
#[derive(Debug, Args)]
pub struct PeopleArgs {
    #[command(subcommand)]
    verb: Option<PeopleVerb>,
}

#[derive(Debug, Subcommand)]
enum PeopleVerb {
    /// Let a person sign in, or give one a new password
    Add {
        /// The name to sign in with
        name: String,
        /// What they may do
        #[arg(long)]
        role: Role,
        /// Their password; - asks for it, or reads standard input
        #[arg(long, value_name = "FILE|-", default_value = "-", value_hint = ValueHint::FilePath)]
        password_file: PathBuf,
    },
    /// Sign a person out on all their devices, and remove their access
    Remove {
        /// Their name
        name: String,
    },
}

pub fn people(args: PeopleArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    match args.verb {
        None => global.ask(PeopleList {}, page),
        Some(PeopleVerb::Add { name, role, password_file }) => {
            global.ask(PeopleAdd { name, role, password: secret::password(&password_file)? }, page)
        }
        Some(PeopleVerb::Remove { name }) => global.ask(PeopleRemove { name }, page),
    }
}

fn page(PeopleDoc { people }: &PeopleDoc) -> String {
    if people.is_empty() {
        return "Nobody has a password here. Next: safelight people add NAME --role owner\n".into();
    }
    let rows = people.iter().map(|person| vec![person.name.clone(), person.role.word().into()]);
    table(&[("name", Align::Left), ("role", Align::Left)], rows)
}
