//! `rekey`: a studio gets a new key.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use safelight_commands::phrase::parse_phrase;
use safelight_commands::rekey::{RekeyDoc, rekey as renew};
use safelight_common::Failure;
use safelight_common::units::{plain, short};
use safelight_store::home::Home;

use super::args::GlobalArgs;
use super::output::Shown;
use super::phrase;

/// `rekey`
#[derive(Debug, Args)]
#[command(after_help = "Stop Safelight on this computer first.")]
pub struct RekeyArgs {
    /// The recovery phrase; - reads standard input
    #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
    phrase_file: PathBuf,
}

pub fn rekey(args: &RekeyArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let home = Home::open(&global.home()?)?;
    let phrase = parse_phrase(&phrase::read(&args.phrase_file)?)?;
    Ok(Shown::done(renew(&home, &phrase)?, page))
}

pub(super) fn page(document: &RekeyDoc) -> String {
    format!(
        "This studio has a new key. Its name, drives and photos are unchanged.\nYour other computers refuse the \
         old key ({}) as soon as this one runs again.\nAnybody with a copy of the old data folder can still \
         read photos on drives that they have, but can get nothing more from yours.\nUnused codes from \
         `safelight invite` on this computer no longer work.\nClient links and signed-in browsers keep working, \
         also for anybody with that copy. To end them: safelight lockout\nNext: safelight run\nThen check \
         `safelight trash` for files that you did not delete, and print a new kit with `safelight kit`.\n",
        plain(&short(&document.former))
    )
}
