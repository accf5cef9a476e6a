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
        "This studio has a new key. Its name, its drives and all photos stay as they are.\n\
         The other computers refuse the old key ({}) as soon as this one runs again.\n\
         Whoever has a copy of the old data folder can still read photos on drives that they have, and gets nothing more from \
         yours.\n\
         Codes from `safelight invite` that were made here and not used yet are void.\n\
         Client links and signed-in browsers go on working, also for whoever has that copy. To end them: safelight lockout\n\
         Next: safelight run\n\
         Then look through `safelight trash` for what you did not delete, and print a new page with `safelight kit`.\n",
        plain(&short(&document.former))
    )
}
