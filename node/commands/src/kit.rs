//! `kit`: the recovery kit. The command line and the dashboard print the same text.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter, blocking};
use safelight_net::is_local_network;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::last_kit::{KEY, KitMadeDoc};
use crate::overview::document::StatusDoc;
use crate::overview::nodes::{NodeDoc, NodeState};
use crate::status::{Shoots, snapshot};

/// `kit`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct KitDoc {
    /// Library id.
    pub library: String,
    /// The page; null when it was written to a file.
    pub text: Option<String>,
    /// Where it was written.
    pub out: Option<String>,
}

/// Notes that a kit was made just now, so that the overview asks for another only when its addresses are out of date.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KitMade {}

impl Action for KitMade {
    type Document = KitMadeDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<KitMadeDoc>, Failure> {
        let status = snapshot(app, Shoots::None).await?;
        let store = Arc::clone(&app.engine.store);
        let addresses = status.nodes.iter().map(|node| (node.id.clone(), ways_in(&status, node))).collect();
        let made = KitMadeDoc { addresses };
        Ok(Outcome::done(blocking(move || store.keep_document(KEY, &made).map(|()| made)).await?))
    }
}

/// Whether the last kit that was made here would still lead to the library.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum KitState {
    NeverMade,
    /// The names of the computers and buckets that it does not lead to.
    Lacks(Vec<String>),
    Current,
}

pub fn state_of_kit(app: &App, status: &StatusDoc) -> KitState {
    let Some(made) = app.engine.store.document::<Option<KitMadeDoc>>(KEY) else { return KitState::NeverMade };
    let me = app.engine.me.to_string();
    let others = status
        .nodes
        .iter()
        .filter(|node| node.id != me && matches!(node.state, NodeState::Online | NodeState::Away));
    let lacking =
        others.filter(|node| !made.leads_to(&node.id, node.role == "studio", &ways_in(status, node)));
    let names: Vec<_> = lacking.map(|node| node.name.clone()).collect();
    if names.is_empty() { KitState::Current } else { KitState::Lacks(names) }
}

impl KitMadeDoc {
    /// One address that still holds is enough. Studios are often laptops, whose addresses change wherever they go.
    fn leads_to(&self, node: &str, is_studio: bool, now: &[String]) -> bool {
        let holds = |printed: &Vec<String>| {
            is_studio || now.is_empty() || now.iter().any(|one| printed.contains(one))
        };
        self.addresses.get(node).is_some_and(holds)
    }
}

/// Local addresses are left out: a recovery finds computers on its own network by itself.
fn ways_in(status: &StatusDoc, node: &NodeDoc) -> Vec<String> {
    match status.bucket_of(node) {
        Some(bucket) => vec![bucket.address.clone()],
        None => addresses(node)
            .into_iter()
            .filter(|(_, is_local)| !is_local)
            .map(|(address, _)| address)
            .collect(),
    }
}

/// Explains which computers a recovery needs. Kits, help and pages all say it in these words; the lines fit on paper.
pub const WHAT_MUST_SURVIVE: &str = "\
You need the address of only one computer, but turn on all that survived, because
each may hold part of the backup. By default, your photos survive the loss of any
one place. With three places, you can choose in advance to survive the loss of
two (rule 3-2-2). That needs three times the space of your photos.";

/// Stands above the phrase.
pub const WARNING: &str = "\
Keep this page in another building, such as a friend's home or a bank. Anybody who
has it can read and control your whole library. Nobody can replace it.";

/// One part of the instructions. Lines fit on paper.
pub enum Block {
    Heading(&'static str),
    Text(&'static str),
    Command(&'static str),
}

/// Recovery instructions, for the pages and for the command line.
pub const INSTRUCTIONS: [Block; 11] = [
    Block::Heading("If the studio is gone and other computers still run"),
    Block::Text(WHAT_MUST_SURVIVE),
    Block::Text(
        "Install Safelight on a new computer, open it and start a recovery. Enter\n\
         your 24 words and one of the addresses. Or write the 24 words into a file named\n\
         phrase.txt and run the command below. Leave out --peer ADDRESS if a computer is\n\
         in the same home or office.",
    ),
    Block::Command(
        "safelight recover --phrase-file phrase.txt --peer ADDRESS \\\n    \
         --name NAME --site PLACE --volume BACKUP-DRIVE",
    ),
    Block::Text(
        "It shows a plan and asks once. Then it puts your folders back, checks every file,\n\
         and rebuilds the backup. If it is interrupted, run the same command again. For a\n\
         plain copy of all your shoots as well, add --to FOLDER.",
    ),
    Block::Heading("If no computer runs any more, but drives are left"),
    Block::Text(
        "Any set of backup drives that holds enough of a shoot can restore it. You need\n\
         no network and no other computer:",
    ),
    Block::Command("safelight salvage DRIVE-1 DRIVE-2 --phrase-file phrase.txt --to FOLDER"),
    Block::Text("Copies of drives and damaged drives work too: Safelight uses what it can read."),
    Block::Heading("Afterwards"),
    Block::Text("Delete phrase.txt, if you made it."),
];

/// How to come back from the buckets, which stand above it with room for their keys.
pub const BUCKET_INSTRUCTIONS: [Block; 4] = [
    Block::Text(
        "Bucket keys that exist only on your computer are lost with it. Write down keys with\n\
         read access, or how to sign in at the provider and create new ones. Your 24 words,\n\
         a bucket's address and its keys are enough to recover. Start a recovery in Safelight,\n\
         or write the key id and the secret on two lines in keys.txt and run:",
    ),
    Block::Command(
        "safelight recover --phrase-file phrase.txt --bucket ADDRESS --keys-file keys.txt \\\n    \
         --name NAME --site PLACE --volume BACKUP-DRIVE",
    ),
    Block::Text("After a theft, first delete the old keys at the provider. Then add to that command:"),
    Block::Command("--stolen --as-of \"DAY AND TIME JUST BEFORE THE THEFT\""),
];

/// Lines to fill in by hand for each bucket. A kit never holds the keys that this computer uses.
pub const BUCKET_BLANKS: [&str; 2] =
    ["Key id: ______________________________________", "Secret: ______________________________________"];

/// The computers of a library: its nodes without those of buckets.
pub fn computers(status: &StatusDoc) -> Vec<NodeDoc> {
    status.nodes.iter().filter(|node| status.bucket_of(node).is_none()).cloned().collect()
}

/// Marks an address that works only on its own network.
pub const ONLY_LOCAL: &str = "(works only on its local network)";

/// The addresses of `node` as people type them, each with whether it is local only. Those that work anywhere come first.
pub fn addresses(node: &NodeDoc) -> Vec<(String, bool)> {
    typable_addresses(&node.addresses)
}

pub fn typable_addresses(all: &[String]) -> Vec<(String, bool)> {
    let mut typed: Vec<_> = all.iter().filter_map(|address| typable_address(address)).collect();
    typed.sort_by_key(|(_, is_local)| *is_local);
    let mut seen = BTreeSet::new();
    typed.retain(|(address, _)| seen.insert(address.clone()));
    typed
}

/// It need not be typed.
const USUAL_PORT: &str = "3210";

/// An address as people type it, with the port where it is not the usual one, and whether it means something near by only.
pub fn typable_address(address: &str) -> Option<(String, bool)> {
    let parts: Vec<&str> = address.split('/').collect();
    let [_, _, host, "tcp" | "udp", port, ..] = parts[..] else { return None };
    if address.contains("/p2p-circuit") {
        return None;
    }
    let (host, is_near) = match host.parse::<IpAddr>() {
        Ok(ip) if ip.is_ipv6() => (format!("[{ip}]"), is_local_network(ip)),
        Ok(ip) => (ip.to_string(), is_local_network(ip)),
        Err(_) => (host.to_owned(), false),
    };
    Some((if port == USUAL_PORT { host } else { format!("{host}:{port}") }, is_near))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_short_enough_to_be_typed() {
        let typed = |address: &str| typable_address(address);
        assert_eq!(typed("/ip4/203.0.113.7/tcp/3210/p2p/12D3"), Some(("203.0.113.7".into(), false)));
        assert_eq!(
            typed("/ip6/2001:db8::1/udp/99/quic-v1/p2p/12D3"),
            Some(("[2001:db8::1]:99".into(), false))
        );
        assert_eq!(typed("/dns/nas.example.org/tcp/3210/p2p/12D3"), Some(("nas.example.org".into(), false)));
        assert_eq!(typed("/ip4/192.168.1.2/tcp/3210/p2p/12D3"), Some(("192.168.1.2".into(), true)));
        assert_eq!(typed("/ip4/203.0.113.7/tcp/3210/p2p/12D3/p2p-circuit/p2p/12D4"), None);
        assert_eq!(typed("nonsense"), None);
    }

    #[test]
    fn a_kit_is_out_of_date_when_no_printed_address_of_a_vault_holds() {
        let list = |addresses: &[&str]| addresses.iter().map(ToString::to_string).collect::<Vec<_>>();
        let kit = KitMadeDoc { addresses: [("nas".to_owned(), list(&["a:1", "b:1"]))].into() };
        assert!(kit.leads_to("nas", false, &list(&["b:1", "c:1"])) && kit.leads_to("nas", false, &[]));
        assert!(!kit.leads_to("nas", false, &list(&["c:1"])) && kit.leads_to("nas", true, &list(&["c:1"])));
        assert!(!kit.leads_to("new", false, &[]));
    }
}
