//! Runs a vault for each guest: another library that this computer gives room to.
//!
//! Each has its own home, key, port and drive folder. Of the host it gets only the limits of the line.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use data_encoding::HEXLOWER;
use futures::FutureExt;
use parking_lot::Mutex;
use safelight_common::{Failure, Signal, blocking, telemetry, timing};
use safelight_store::StoreError;
use safelight_store::home::Home;

use crate::context::Engine;
use crate::settings;
use crate::startup::{End, Loaded, Running};
use crate::tasks::{Job, Next, Worker};
use crate::workers::housekeeping::publish_node_record;

/// Each has its library's manifest in memory.
pub const MAX_GUESTS: usize = 8;
/// A guest has 30 days to find another place.
pub const NOTICE_MS: u64 = 30 * 24 * 3600 * 1000;
/// The first guest listens so many ports above the host, past those of the pages.
const PORT_OFFSET: u16 = 10;
/// Under which a guest's store has its port. Recovery kits name it.
const PORT: &str = "guest-port";
const SHARED_SETTINGS: [&str; 5] = ["limit.down", "limit.hours", "limit.up", "limit.yield", "pause"];

pub struct Hosting {
    host: Arc<Engine>,
    homes: PathBuf,
    listen: Vec<SocketAddr>,
    running: tokio::sync::Mutex<BTreeMap<String, Running>>,
    guests: Mutex<BTreeMap<String, Result<Arc<Engine>, String>>>,
}

impl Hosting {
    pub fn new(host: &Arc<Engine>, home: &Home, listen: Vec<SocketAddr>) -> Arc<Self> {
        let (running, guests) = Default::default();
        Arc::new(Self { host: Arc::clone(host), homes: home.guests(), listen, running, guests })
    }

    /// By the host's name for each: its node, or why that does not run.
    pub fn guests(&self) -> BTreeMap<String, Result<Arc<Engine>, String>> {
        self.guests.lock().clone()
    }

    /// The same, but complete also right after this computer's start.
    pub async fn started_guests(&self) -> BTreeMap<String, Result<Arc<Engine>, String>> {
        if self.guests.lock().is_empty() {
            self.refresh().await;
        }
        drop(self.running.lock().await);
        self.guests()
    }

    pub fn home_of(&self, name: &str) -> PathBuf {
        self.homes.join(HEXLOWER.encode(name.as_bytes()))
    }

    /// Where the next guest would listen. It joins from there, so that its library can call it.
    pub fn next_addresses(&self) -> Vec<SocketAddr> {
        let port = self.listen.first().and_then(|host| free_port(*host, None)).unwrap_or(0);
        self.listen.iter().map(|address| SocketAddr::new(address.ip(), port)).collect()
    }

    /// Starts the node of every home that has none, and passes the host's limits on. One that fails stops no other.
    pub async fn refresh(&self) {
        let (mut running, homes) = (self.running.lock().await, self.homes.clone());
        for name in blocking(move || names_in(&homes)).await {
            let node = match running.remove(&name) {
                Some(node) => still_running(node).await,
                None => self.start(&name).await.map_err(|failure| failure.message.to_string()),
            };
            if let Ok(node) = &node
                && let Err(failure) = self.share_limits(&node.engine).await
            {
                tracing::warn!(%failure, "a guest gets this computer's limits later");
            }
            self.guests.lock().insert(
                name.clone(),
                node.as_ref().map(|node| Arc::clone(&node.engine)).map_err(String::clone),
            );
            running.extend(node.map(|node| (name, node)));
        }
    }

    async fn start(&self, name: &str) -> Result<Running, Failure> {
        telemetry::withhold_details();
        let failed = |error| Failure::new(format!("{error}"));
        let loaded = Loaded::load(&Home::open(&self.home_of(name))?).await.map_err(failed)?;
        let (store, mut listen) = (Arc::clone(&loaded.store), self.listen.clone());
        let listen = blocking(move || {
            let kept = store.document::<Option<u16>>(PORT);
            let port = listen.first().and_then(|host| free_port(*host, kept));
            if kept.is_none() {
                store.keep_document(PORT, &port)?;
            }
            listen.iter_mut().for_each(|address| address.set_port(port.unwrap_or(0)));
            Ok::<_, StoreError>(listen)
        });
        Running::start(loaded, listen.await?, None, Box::new(Vec::new)).await.map_err(failed)
    }

    async fn share_limits(&self, guest: &Arc<Engine>) -> Result<(), Failure> {
        for key in SHARED_SETTINGS {
            let store = Arc::clone(&guest.store);
            if let Some(value) =
                self.host.store.setting(key).filter(|value| store.setting(key).as_ref() != Some(value))
            {
                blocking(move || store.set(key, &value)).await?;
                settings::apply(guest).await;
                publish_node_record(guest).await?;
            }
        }
        Ok(())
    }

    /// Stops a guest's node for good. Its shards stay on the drive.
    pub async fn remove(&self, name: &str) -> std::io::Result<()> {
        let (mut running, home) = (self.running.lock().await, self.home_of(name));
        self.guests.lock().remove(name);
        if let Some(node) = running.remove(name) {
            node.stop(|| ()).await;
        }
        blocking(move || std::fs::remove_dir_all(home)).await
    }

    pub async fn stop(&self) {
        let all = std::mem::take(&mut *self.running.lock().await);
        futures::future::join_all(all.into_values().map(|node| node.stop(|| ()))).await;
    }
}

async fn still_running(mut node: Running) -> Result<Running, String> {
    let Some(End::Failed(why) | End::GivesWay(why)) = node.ends().now_or_never() else { return Ok(node) };
    node.stop(|| ()).await;
    Err(why)
}

/// Blocks.
fn names_in(homes: &Path) -> Vec<String> {
    let complete =
        homes.read_dir().into_iter().flatten().flatten().filter(|entry| Home::open(&entry.path()).is_ok());
    complete
        .filter_map(|entry| {
            String::from_utf8(HEXLOWER.decode(entry.file_name().as_encoded_bytes()).ok()?).ok()
        })
        .collect()
}

/// The ports that the guests of a host at `port` usually have.
pub fn guest_ports(port: u16) -> impl Iterator<Item = u16> {
    (PORT_OFFSET..).take(MAX_GUESTS).filter_map(move |offset| port.checked_add(offset))
}

/// The port that a guest has `kept`, else one near the host's, else any.
fn free_port(host: SocketAddr, kept: Option<u16>) -> Option<u16> {
    let near = guest_ports(host.port()).filter(|_| host.port() != 0 && kept.is_none());
    kept.into_iter().chain(near).chain([0]).find_map(|port| {
        let address = std::net::TcpListener::bind((host.ip(), port)).ok()?.local_addr().ok()?;
        std::net::UdpSocket::bind(address).is_ok().then_some(address.port())
    })
}

pub struct GuestNodes(pub Arc<Hosting>);

impl Worker for GuestNodes {
    const JOB: Job = Job { name: "guests", activity: "keeping the backups of your guests" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.host.store.settings_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        self.0.refresh().await;
        Ok(Next::Within(timing().max_retry))
    }
}
