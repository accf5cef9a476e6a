//! `init`: the folders are looked at; then the phrase is made, shown or written, and checked back before anything of the
//! library exists.

use std::io;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use safelight_commands::phrase::{new_phrase, parse_phrase};
use safelight_common::notice::public;
use safelight_common::{Failure, PhraseText, notice};
use safelight_engine::provision::MemberDoc;
use safelight_engine::provision::init::{check_founding, found_library};

use super::args::GlobalArgs;
use super::here::block_on;
use super::new_node::NewNodeArgs;
use super::output::Shown;
use super::{phrase, question};

/// `init`
#[derive(Debug, Args)]
#[command(after_help = "Example: safelight init --name studio --site studio --volume /photos/safelight\n\
 \n\
 In a terminal, Safelight asks for any options that you leave out.")]
pub struct InitArgs {
    /// The first node.
    #[command(flatten)]
    pub(super) node: NewNodeArgs,
    /// Write the recovery phrase to a new file instead of showing it; needed in scripts
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(super) phrase_out: Option<PathBuf>,
}

pub fn init(args: InitArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    Ok(Shown::done(create(args, global)?, page))
}

/// Creates the library, once its phrase is in safe hands.
pub(super) fn create(args: InitArgs, global: &GlobalArgs) -> Result<MemberDoc, Failure> {
    let InitArgs { node, phrase_out } = args;
    if phrase_out.is_none()
        && let Some(why) = why_unseen(global.json)
    {
        return Err(Failure::usage(why).next("say where to write it: --phrase-out FILE"));
    }
    let (home, plan) = (global.home()?, node.plan(global)?);
    check_founding(&home, &plan)?;
    if let Some(file) = &phrase_out
        && is_below(file, &home)
    {
        let message = format!("{} is inside Safelight's data folder; nothing was created", file.display());
        return Err(Failure::usage(message).next(
            "save the phrase somewhere else, so that somebody who steals this computer does not get it too",
        ));
    }
    let phrase = new_phrase()?;
    match &phrase_out {
        Some(file) => phrase::write(&phrase, file)?,
        None => hand_over(&phrase)?,
    }
    let key = parse_phrase(&phrase)?;
    block_on(found_library(&home, &plan, &key)).map_err(|failure| orphaned(failure, phrase_out.as_deref()))
}

pub(super) fn page(_: &MemberDoc) -> String {
    "Your library is ready, with this computer as its first studio.\nIt is not safe yet, because photos need an \
     off-site copy.\nNext: safelight run\nThen add a second place: safelight invite\n"
        .to_owned()
}

/// Why nobody would get to see a phrase on the screen, or only people who read logs.
fn why_unseen(json: bool) -> Option<&'static str> {
    let at_a_terminal =
        io::stdin().is_terminal() && (io::stdout().is_terminal() || io::stderr().is_terminal());
    match (json, at_a_terminal) {
        (true, _) => Some("with --json the recovery phrase is not shown"),
        (false, false) => Some(
            "there is no terminal to show the recovery phrase on, and a log is not private; nothing was created",
        ),
        (false, true) => None,
    }
}

/// Whether `file`, which is not there yet, would be in the folder `home`.
fn is_below(file: &Path, home: &Path) -> bool {
    let folder = std::path::absolute(file).ok().and_then(|file| file.parent()?.canonicalize().ok());
    folder.zip(home.canonicalize().ok()).is_some_and(|(folder, home)| folder.starts_with(home))
}

/// Gives the phrase to a person at a terminal, who proves to have it.
fn hand_over(phrase: &PhraseText) -> Result<(), Failure> {
    let mut screen = question::screen();
    phrase::show_and_check(phrase, &mut io::stdin().lock(), &mut screen)
}

/// A phrase that was handed over and has no library must not be taken for one that has.
///
/// The file stays: should the failure have come after the library stood, it is all there is.
fn orphaned(failure: Failure, file: Option<&Path>) -> Failure {
    let which = match file {
        Some(file) => format!("the phrase in {}", file.display()),
        None => "the phrase shown above".to_owned(),
    };
    Failure { message: notice!("{}; {} belongs to no library", failure.message, public(&which)), ..failure }
}
