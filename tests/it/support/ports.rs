//! Fixed ports, for nodes that have to find each other after both were off.

use std::net::{TcpListener, UdpSocket};
use std::process;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::{Cluster, eventually};

/// Below the ports that the system hands out.
const FIRST_PORT: usize = 23_210;
const PORTS_PER_STORY: usize = 4;

/// The first port of one story alone: nodes have to find each other again after all of them were off.
pub fn own_ports() -> usize {
    static STORIES: AtomicUsize = AtomicUsize::new(0);
    FIRST_PORT
        + (process::id() as usize % 8 * 250 + STORIES.fetch_add(1, Ordering::Relaxed) % 250) * PORTS_PER_STORY
}

pub fn start_at(cluster: &mut Cluster, node: &str, port: usize) {
    let address = format!("127.0.0.1:{port}");
    // Under Wine, a killed node's port can still be in use.
    if cfg!(windows) {
        eventually(|| {
            TcpListener::bind(&address).and(UdpSocket::bind(&address)).map_err(|error| error.to_string())
        });
    }
    cluster.start_with(node, &["--listen", &address]);
}
