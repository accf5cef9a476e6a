//! Counts the bytes that one node receives from the network. This takes root and `nft`.

use std::io;
use std::os::unix::process::CommandExt;

use serde_json::Value;

use super::drive::system;
use super::process::{Job, command};
use super::{Cluster, eventually};
use crate::words;

/// The firewall knows the node's sockets by this group id.
const GROUP: u32 = 4242;

pub struct Traffic(());

impl Traffic {
    /// Gives the test's thread, and all that it starts from now on, a network of its own.
    #[expect(unsafe_code, reason = "the standard library has no call for namespaces")]
    pub fn isolate() -> Result<Self, String> {
        // SAFETY: the call takes no pointer, and changes only the calling thread.
        if unsafe { libc::unshare(libc::CLONE_NEWNET) } != 0 {
            return Err(io::Error::last_os_error().to_string());
        }
        system("ip", &["link", "set", "lo", "up"])?;
        // The node's own packets mark a connection. All others in a marked connection go to the node.
        let rules = format!(
            "add table ip line; add counter ip line received; add chain ip line out {{ type filter hook output priority 0; }}; \
             add rule ip line out meta skgid {GROUP} ct mark set 1 accept; add rule ip line out ct mark 1 counter name received"
        );
        system("nft", &[&rules]).map(|_| Self(()))
    }

    /// Starts the node whose traffic is counted, and waits until it answers.
    pub fn start(&self, cluster: &Cluster, node: &str) -> Job {
        let args = ["run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"];
        let mut run = command(Some(&cluster.home(node)), &args);
        run.gid(GROUP);
        let job = Job::spawn(&cluster.place("logs"), run);
        eventually(|| {
            (cluster.ask(node, &words!["nodes"]).code == Some(0)).then_some(()).ok_or_else(|| job.said())
        });
        job
    }

    pub fn received_bytes(&self) -> u64 {
        let listed = system("nft", &["-j", "list", "counter", "ip", "line", "received"]).expect("listed");
        let listed: Value = serde_json::from_str(&listed).expect("JSON");
        listed["nftables"][1]["counter"]["bytes"].as_u64().expect("a number")
    }
}
