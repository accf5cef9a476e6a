//! `retire` and `moved`: computers that leave in order, or have arrived.

use clap::Args;
use safelight_commands::moved::Moved;
use safelight_commands::retire::Retire;
use safelight_common::Failure;

use super::args::GlobalArgs;
use super::output::Shown;
use super::{nodes, values, volumes};

/// `retire`, `moved`
#[derive(Debug, Args)]
pub struct NodeArg {
    /// The computer, by name or id
    #[arg(value_parser = values::name)]
    node: String,
}

pub fn retire(args: NodeArg, global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(Retire { node: args.node }, volumes::page)
}

pub fn moved(args: NodeArg, global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(Moved { node: args.node }, nodes::page)
}
