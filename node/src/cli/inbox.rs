//! `inbox`: what vaults took in, and whether it stays.

use clap::{Args, Subcommand};
use safelight_commands::inbox::{Decided, Decision, Inbox};
use safelight_commands::overview::parcels::{InboxDoc, ParcelDoc};
use safelight_common::Failure;
use safelight_common::units::{bytes, counted, moment, plain, short};
use safelight_library::restore::Selection;

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::Align::{self, Left, Right};
use super::table::table;
use super::{complete, trash, values};

/// `inbox`
#[derive(Debug, Args)]
pub struct InboxArgs {
    /// Without a command, the inbox is listed.
    #[command(subcommand)]
    verb: Option<InboxVerb>,
}

/// What becomes of it.
#[derive(Debug, Subcommand)]
enum InboxVerb {
    /// Accept the photos that vaults imported into a shoot
    Accept {
        /// The shoot, by name or id
        #[arg(required_unless_present = "all", conflicts_with = "all", value_parser = values::shoot, add = complete::shoots())]
        shoot: Option<String>,
        /// Everything that vaults imported
        #[arg(long)]
        all: bool,
        /// Only photos from this vault, by name or id; needed if several vaults imported into the shoot
        #[arg(long, value_name = "VAULT", value_parser = values::name)]
        from: Option<String>,
    },
    /// Move the photos that a vault imported into a shoot to the trash; the rest of the shoot stays
    Refuse {
        /// The shoot, by name or id
        #[arg(value_parser = values::shoot, add = complete::shoots())]
        shoot: String,
        /// The vault, by name or id; needed if several vaults imported into the shoot
        #[arg(long, value_name = "VAULT", value_parser = values::name)]
        from: Option<String>,
    },
}

impl InboxArgs {
    pub fn inbox(self, global: &GlobalArgs) -> Result<Shown, Failure> {
        let decision = self.verb.map(|verb| match verb {
            InboxVerb::Accept { shoot, from, .. } => {
                Decision::Accept { what: shoot.map_or(Selection::All, Selection::Shoot), from }
            }
            InboxVerb::Refuse { shoot, from } => Decision::Refuse { shoot, from },
        });
        global.ask(Inbox { decision }, page)
    }
}

pub(super) fn page(document: &Decided) -> String {
    match document {
        Decided::Listed(document) => listed(document),
        Decided::Refused(document) => trash::deleted(document),
    }
}

fn listed(document: &InboxDoc) -> String {
    let mut text = String::new();
    for line in &document.accepted {
        let files = counted(line.files, "file", "files");
        let (shoot, size, vault) = (name_or_id(line), bytes(line.bytes), plain(&line.taken_in_by));
        text.push_str(&format!("Accepted {files} ({size}) that {vault} imported into {shoot}.\n"));
    }
    if !document.accepted.is_empty() {
        text.push_str("Photos that arrive there in the next 24 hours are accepted too.\n");
    }
    if document.inbox.is_empty() {
        text.push_str("The inbox is empty.\n");
        return text;
    }
    text.push_str(&table(&HEAD, document.inbox.iter().map(row)));
    if document.inbox.iter().any(|line| line.waits) {
        text.push_str("Photos marked WAITS are not protected until you accept them, so keep the cards.\n");
    }
    text.push_str(match document.may_decide {
        true => {
            "If you know these photos: safelight inbox accept SHOOT, or accept --all\n\
             If not: safelight inbox refuse SHOOT\n"
        }
        false => "A studio accepts or refuses them: run `safelight inbox` there.\n",
    });
    text
}

const HEAD: [(&str, Align); 6] =
    [("shoot", Left), ("files", Right), ("size", Right), ("taken in by", Left), ("", Left), ("", Left)];

/// What to call the shoot, also in a command.
fn name_or_id(line: &ParcelDoc) -> String {
    line.shoot.as_deref().map_or_else(|| short(&line.id), plain)
}

fn row(line: &ParcelDoc) -> Vec<String> {
    vec![
        name_or_id(line),
        counted(line.files, "file", "files"),
        bytes(line.bytes),
        line.taken_in_by.clone(),
        moment(&line.taken_in),
        if line.waits { "WAITS".to_owned() } else { String::new() },
    ]
}
