//! `recover`: the library comes back on a new computer.

use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use safelight_commands::kit::WHAT_MUST_SURVIVE;
use safelight_commands::phrase::parse_phrase;
use safelight_commands::recover::{FromBucket, RecoverDoc, Recovery, recover as bring_back};
use safelight_common::units::moment;
use safelight_common::{Failure, Outcome, wall_millis};
use safelight_core::shown::last_word;
use safelight_library::listing::as_of::AsOf;
use safelight_library::naming::template::Template;

use super::args::GlobalArgs;
use super::bucket::AccessArgs;
use super::here::{attend, block_on};
use super::new_node::NewNodeArgs;
use super::nodes::nodes_table;
use super::output::Shown;
use super::question::{ask_for, say};
use super::restore::{came_back, hand_over, note_owner};
use super::{phrase, takeover, values};

/// What to do when files did not come back and computers did not answer.
const MISSING_PIECES: &str = "\
Photos are rebuilt from pieces at several places, and the missing pieces may be on these computers.
Turn on those that still exist. Once Safelight runs here: safelight restore --all --to DIR
If only their drives are left, bring all drives together: safelight salvage DRIVE... --phrase-file FILE --to DIR
";

/// `recover`
#[derive(Debug, Args)]
#[command(
    after_help = format!("{WHAT_MUST_SURVIVE}\n\n\
                        The page that `safelight kit` made has the words and addresses. Photos come back with --to, a folder for each shoot.\n\
                        If it is interrupted, give the same command again, or start Safelight: it goes on by itself.\n\n\
                        Example: safelight recover --phrase-file phrase.txt --peer nas.example.org \\\n           \
                        --name studio-2 --site studio --volume /photos/safelight --to /photos/back")
)]
pub struct RecoverArgs {
    /// The recovery phrase; - reads standard input
    #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
    phrase_file: Option<PathBuf>,
    /// The name or address of a surviving computer; may be given several times. Without it, computers near by are asked
    #[arg(long = "peer", value_name = "HOST[:PORT]", value_parser = values::peer)]
    peers: Vec<String>,
    /// A bucket of the library, for when no computer is left; may be given several times, each with its --keys-file. This
    /// computer takes it over, unless the one that has it answers
    #[arg(long = "bucket", value_name = "https://HOST/BUCKET")]
    address: Vec<String>,
    #[command(flatten)]
    access: AccessArgs,
    /// Ignore what was written into the bucket after this time, such as a theft: "2026-11-21 14:30" or "2d ago"
    #[arg(long, value_name = "TIME", requires = "address")]
    as_of: Option<AsOf>,
    /// The new node.
    #[command(flatten)]
    node: NewNodeArgs,
    /// Bring every photo back into this folder, too
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    to: Option<PathBuf>,
    /// Name folders and files by this, not as on the card; see `safelight naming --help`
    #[arg(long, value_name = "TEMPLATE", requires = "to")]
    name_template: Option<Template>,
    /// The old studio was stolen: do not take over its links, people, alerts and certificate authority
    #[arg(long)]
    stolen: bool,
}

pub fn recover(args: RecoverArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let RecoverArgs { phrase_file, mut peers, address, access, as_of, node, to, name_template, stolen } =
        args;
    if phrase_file.is_none() && !global.asks() {
        return Err(Failure::usage("this needs the recovery phrase; nothing was made")
            .next("safelight recover --phrase-file FILE --peer HOST"));
    }
    let phrase = match phrase_file {
        Some(file) => phrase::read(&file)?,
        None => {
            say("Type the 24 words of your recovery phrase.")?;
            phrase::ask()?
        }
    };
    let phrase = parse_phrase(&phrase)?;
    let mut buckets = Vec::new();
    for (number, one) in address.iter().enumerate() {
        buckets.push(FromBucket { access: access.read_nth(one, (number, address.len()), global)?, as_of });
    }
    if buckets.is_empty() && peers.is_empty() && global.asks() {
        let address = |typed: &str| if typed.is_empty() { Ok(None) } else { values::peer(typed).map(Some) };
        let question = "What is the name or address of a computer that survived? It is on your recovery kit. \
                        If one is in this home or office, press Enter:";
        peers.extend(ask_for(question, None, address)?);
    }
    let plan = node.plan(global)?;
    let recovery =
        Recovery { home: global.home()?, plan, peers, buckets, to: to.clone(), name_template, stolen };
    let outcome = attend(global.patience(), |reporter| {
        let reporter = &if global.timeout.is_none() {
            reporter.outlasting_outages(wall_millis())
        } else {
            reporter.clone()
        };
        block_on(async {
            let recovered = bring_back(recovery, &phrase, reporter).await?;
            Ok(Outcome::judged(recovered.complete, recovered.document))
        })
    })?;
    let to = to.as_deref().unwrap_or(Path::new(""));
    Ok(Shown::new(outcome.encode(), page).with(|document| note_owner(document, to)))
}

pub(super) fn page(document: &RecoverDoc) -> String {
    let mut text = "This computer is a studio of your library again.\n".to_owned();
    if let Some(as_of) = &document.as_of {
        text.push_str(&format!("It knows the library as it was at {}, or later.\n", moment(as_of)));
    }
    if document.restored.files > 0 || !document.restored.files_failed.is_empty() {
        text.push_str(&came_back(&document.restored));
    }
    if !document.restored.files_failed.is_empty() {
        text.push_str(
            "Once there is room and the other computers are on, the same command brings the rest.\n",
        );
    }
    text.extend(document.takeover.as_ref().map(takeover::page));
    if !document.silent.is_empty() {
        text.push_str(&format!("\nThese computers did not answer:\n{}", nodes_table(&document.silent)));
        if document.restored.lacks_pieces() {
            text.push_str(&format!("\n{MISSING_PIECES}"));
        }
        text.push_str("\nOnce Safelight runs here, say of each that is gone for good:\n");
        for node in &document.silent {
            text.push_str(&format!("  safelight lost {}\n", last_word(&node.name)));
        }
        text.push_str("One that was stolen has to be shut out instead, with `safelight remove`.\n");
    }
    text.push_str("Next: safelight run\n");
    text + &hand_over(&document.restored)
}
