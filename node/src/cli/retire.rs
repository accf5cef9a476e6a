//! `retire` and `moved`: computers that leave in order, or have arrived.

use clap::Args;
use safelight_commands::moved::{Moved, NotMoved};
use safelight_commands::retire::Retire;
use safelight_common::Failure;

use super::args::GlobalArgs;
use super::output::Shown;
use super::{nodes, values, volumes};

/// `retire`
#[derive(Debug, Args)]
pub struct NodeArg {
    /// The computer, by name or id
    #[arg(value_parser = values::name)]
    node: String,
}

pub fn retire(args: NodeArg, global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(Retire { node: args.node }, volumes::page)
}

/// `moved`
#[derive(Debug, Args)]
pub struct MovedArgs {
    /// The computer, by name or id
    #[arg(value_parser = values::name)]
    node: String,
    /// The computer is used at several places, and counts as lost with any of them
    #[arg(long, group = "instead")]
    travels: bool,
    /// The computer is being filled where it was seen, and moves later
    #[arg(long, group = "instead")]
    not_yet: bool,
    /// The computer only seems to be at another place, because of a VPN
    #[arg(long, group = "instead")]
    vpn: bool,
}

pub fn moved(args: MovedArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let flags =
        [(args.travels, NotMoved::Travels), (args.not_yet, NotMoved::NotYet), (args.vpn, NotMoved::Vpn)];
    let instead = flags.into_iter().find_map(|(is_set, answer)| is_set.then_some(answer));
    global.ask(Moved { node: args.node, instead }, nodes::page)
}
