//! `previews`: a shoot as small JPEGs.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use safelight_commands::previews::{Previews, PreviewsDoc};
use safelight_common::Failure;
use safelight_common::units::{bytes, counted};

use super::args::GlobalArgs;
use super::home::absolute;
use super::output::Shown;
use super::{complete, values};

/// `previews`
#[derive(Debug, Args)]
#[command(after_help = "Example: safelight previews Smith --to ~/look")]
pub struct PreviewsArgs {
    /// The shoot, by name or id
    #[arg(value_parser = values::shoot, add = complete::shoots())]
    shoot: String,
    /// The destination folder; existing files are never overwritten
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    to: PathBuf,
    /// For RAW files, use the camera's large preview, which may have to be downloaded
    #[arg(long)]
    large: bool,
}

pub fn previews(args: PreviewsArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(Previews { shoot: args.shoot, to: absolute(&args.to)?, large: args.large }, page)
}

fn page(done: &PreviewsDoc) -> String {
    let without = match done.without {
        0 => String::new(),
        files => format!(" {} none, such as films and sidecars.", counted(files, "file has", "files have")),
    };
    format!("{} written ({}).{without}\n", counted(done.files, "preview", "previews"), bytes(done.bytes))
}
