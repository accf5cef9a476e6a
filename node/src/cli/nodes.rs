//! `nodes`: the computers of the library.

use clap::{Args, Subcommand};
use safelight_commands::nodes::address::{NodeAddress, NodeAddressDoc};
use safelight_commands::nodes::call::{NodeCall, NodeCallDoc};
use safelight_commands::nodes::{Nodes, NodesDoc};
use safelight_commands::overview::nodes::{NodeDoc, NodeState, WayDoc};
use safelight_common::Failure;
use safelight_common::units::{plain, short};

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::Align::Left;
use super::table::table;

/// `nodes`
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct NodesArgs {
    #[command(subcommand)]
    verb: Option<NodesVerb>,
}

#[derive(Debug, Subcommand)]
enum NodesVerb {
    /// Set the new address of another computer that this one can no longer find
    Address {
        /// Its name or the first digits of its id
        node: String,
        /// Its host name or IP address, with the port if that is not 3210
        #[arg(value_name = "HOST[:PORT]")]
        at: String,
    },
    /// Connect to a new computer that is waiting in `join` and cannot reach this one
    Call {
        /// Its host name or IP address, with the port if that is not 3210
        #[arg(value_name = "HOST[:PORT]")]
        at: String,
    },
}

pub fn nodes(args: NodesArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    match args.verb {
        None => global.ask(Nodes {}, page),
        Some(NodesVerb::Address { node, at }) => global.ask(NodeAddress { node, at }, addressed),
        Some(NodesVerb::Call { at }) => global.ask(NodeCall { at }, called),
    }
}

fn called(_: &NodeCallDoc) -> String {
    "Connected. `join` now continues on that computer.\n".to_owned()
}

fn addressed(_: &NodeAddressDoc) -> String {
    "Safelight has saved that address, and is trying it now.\nNext: safelight nodes\n".to_owned()
}

pub(super) fn page(document: &NodesDoc) -> String {
    let mut text = nodes_table(&document.nodes);
    if document.nodes.iter().any(|node| node.state == NodeState::Retired && node.role == "studio") {
        text.push_str(
            "\nYour backup no longer needs a retired computer. Work that is saved on it from now on is not backed up. \
             Before you wipe it, run `safelight status` on it, and look for files outside its protected folders.\n",
        );
    }
    for node in document.nodes.iter().filter(|node| !node.addresses.is_empty()) {
        text.push_str(&format!("\n{} answers at\n", plain(&node.name)));
        node.addresses.iter().for_each(|address| text.push_str(&format!("  {}\n", plain(address))));
    }
    text
}

pub(super) fn nodes_table(nodes: &[NodeDoc]) -> String {
    let row = |node: &NodeDoc| {
        let state = match node.state {
            NodeState::Online if node.leaving => "leaving",
            NodeState::Away if node.leaving => "away, still needed",
            NodeState::Online => "online",
            NodeState::Away => "away",
            NodeState::Unseen => "never answered",
            NodeState::Lost => "LOST",
            NodeState::Retired => "retired",
            NodeState::Removed => "REMOVED",
        };
        let way = match node.way {
            Some(WayDoc::Near) => "same network",
            Some(WayDoc::Direct | WayDoc::Punched) => "direct",
            Some(WayDoc::Relayed) => "through another computer",
            None => "",
        };
        let version = node.version.clone().unwrap_or_default();
        let words = [&node.name, &node.site, &node.role, state, way, &version, &short(&node.id)];
        words.map(str::to_owned).to_vec()
    };
    let columns = ["computer", "place", "role", "", "connection", "version", "id"];
    table(&columns.map(|column| (column, Left)), nodes.iter().map(row))
}
