//! `shoot`: rename, merge, split.

use clap::Subcommand;
use safelight_commands::shoot::{Move, Part, ShootMove, ShootMoveDoc};
use safelight_common::Failure;
use safelight_common::units::{bytes, counted, plain};
use safelight_library::listing::date::Period;

use super::args::GlobalArgs;
use super::output::Shown;
use super::{complete, values};

/// `shoot`
#[derive(Debug, Subcommand)]
pub enum ShootVerb {
    /// Give a shoot another name
    Rename {
        /// The shoot, by name or id
        #[arg(value_parser = values::shoot, add = complete::shoots())]
        shoot: String,
        /// Its new name
        #[arg(value_parser = values::shoot)]
        name: String,
    },
    /// Move all of a shoot into another
    Merge {
        /// The shoot to merge
        #[arg(value_parser = values::shoot, add = complete::shoots())]
        shoot: String,
        /// The shoot to merge it into
        #[arg(long, value_name = "SHOOT", value_parser = values::shoot, add = complete::shoots())]
        into: String,
    },
    /// Move some photos, with their edits, into another shoot
    #[command(
        after_help = "Example: safelight shoot split Weekend --date 2026-11-22 --into \"Jones christening\""
    )]
    Split {
        /// The shoot that they are in
        #[arg(value_parser = values::shoot, add = complete::shoots())]
        shoot: String,
        /// Names as `files` lists them, or patterns such as 'DCIM/101*'
        #[arg(value_name = "PATH", required_unless_present_any = ["date", "camera"])]
        paths: Vec<String>,
        /// Those taken on this day, or FROM..TO
        #[arg(long)]
        date: Option<Period>,
        /// Those of this camera
        #[arg(long)]
        camera: Option<String>,
        /// The shoot to move them to, new or existing
        #[arg(long, value_name = "SHOOT", value_parser = values::shoot, add = complete::shoots())]
        into: String,
    },
}

pub fn shoot(verb: ShootVerb, global: &GlobalArgs) -> Result<Shown, Failure> {
    let (shoot, into, how) = match verb {
        ShootVerb::Rename { shoot, name } => (shoot, name, Move::Rename),
        ShootVerb::Merge { shoot, into } => (shoot, into, Move::Merge),
        ShootVerb::Split { shoot, paths, date, camera, into } => {
            (shoot, into, Move::Split(Part { paths, date, camera }))
        }
    };
    global.ask(ShootMove { shoot, into, how }, page)
}

fn page(moved: &ShootMoveDoc) -> String {
    let files = counted(moved.files, "file", "files");
    let (size, from, into) = (bytes(moved.bytes), plain(&moved.shoot), plain(&moved.into));
    format!("{files} ({size}) moved from \"{from}\" to \"{into}\".\n")
}
