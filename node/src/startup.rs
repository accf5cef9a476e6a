//! Wiring: from a home to a running node, and back to rest in order.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use ed25519_dalek::SigningKey;
use safelight_core::event::Event;
use safelight_core::node::{Identity, Node};
use safelight_core::seal::ReadingKey;
use safelight_proto::message::{JoinRequest, Request, Response};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use crate::backlog::Backlog;
use crate::blobs::blocking;
use crate::browse::cache::Cache;
use crate::catalogs::{CatalogError, Catalogs};
use crate::commands::drill;
use crate::driver::{self, Driver};
use crate::effect::{EffectRunner, Tokens, Waiting};
use crate::hints::Hints;
use crate::home::Home;
use crate::home_disk::{self, HomeDisk};
use crate::hours::Gate;
use crate::landing::{self, Landing};
use crate::meter::Meter;
use crate::names::Names;
use crate::net::{Channel, Endpoint, Net, NetConfig, NetError, NetEvent};
use crate::notify::desk::Desk;
use crate::notify::event::Marker;
use crate::pace::Pace;
use crate::people::People;
use crate::settings;
use crate::shell::Shell;
use crate::store::{Store, StoreError};
use crate::volumes::Volumes;
use crate::workers::scrub::{self, Scrubs};
use crate::workers::watch::{self as watching, Watches};
use crate::workers::{browse, carry, drives, errands, housekeeping, index, lists, notify, pack};

/// How long each part of a node is waited for that is to end.
const STOPPING: Duration = Duration::from_secs(4);

/// Why a node does not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// Its database.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// Its catalogs.
    #[error(transparent)]
    Catalogs(#[from] CatalogError),
    /// Its network.
    #[error(transparent)]
    Net(#[from] NetError),
    /// A thread or the random numbers.
    #[error("the system refused: {0}")]
    System(String),
}

impl From<std::io::Error> for StartError {
    fn from(error: std::io::Error) -> Self {
        Self::System(error.to_string())
    }
}

/// A node that runs.
pub struct Running {
    /// What everyone works with.
    pub shell: Arc<Shell>,
    tasks: JoinSet<()>,
    ended: watch::Receiver<Option<String>>,
    /// Why it is to end by its own decision.
    gives_way: watch::Receiver<Option<String>>,
}

/// Why a node ends that nobody stopped.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum End {
    /// Its core failed.
    Failed(String),
    /// Another process has its key, and was there first.
    GivesWay(String),
}

impl Running {
    /// Starts the node of `home`. When this returns it listens, and its volumes are open, or do not answer, or are many shards long.
    pub async fn start(
        home: &Home,
        listen: Vec<SocketAddr>,
        name: Option<Endpoint>,
    ) -> Result<Self, StartError> {
        let (database, folder) = (home.database(), home.catalogs());
        let (mut kept, desk) = tokio::task::spawn_blocking(move || Kept::load(&database, &folder))
            .await
            .map_err(|error| StartError::System(error.to_string()))??;
        let trust_declared = drives::trust_declared();
        let loopback = listen.iter().all(|address| address.ip().is_loopback());
        let config = NetConfig {
            secret: kept.identity.secret,
            listen,
            called: if loopback { None } else { name },
            library: kept.identity.library,
            mdns: !loopback,
            asks_router: !loopback,
        };
        let (net, events) = Net::start(config).await?;
        let (core, inbox) = driver::channel();
        let name = kept.identity.name.clone();
        let shell = Arc::new(Shell {
            me: net.node(),
            library: kept.identity.library,
            site: kept.identity.site.clone(),
            reading_key: kept.identity.reading_key.as_ref().map(ReadingKey::from_secret),
            core,
            store: Arc::clone(&kept.store),
            home: HomeDisk::new(home.dir().to_owned(), Arc::clone(kept.store.reserve())),
            notice: kept.notice.take(),
            net,
            hints: Hints::new(Arc::clone(&kept.store), &kept.identity.hints),
            volumes: Volumes::default(),
            catalogs: kept.catalogs.clone(),
            names: std::mem::take(&mut kept.names),
            meter: Meter::default(),
            pace: Pace::default(),
            gate: Gate::default(),
            scrubs: Scrubs::default(),
            desk,
            watches: Watches::default(),
            backlog: Backlog::open(kept.identity.reading_key.is_some().then(|| Arc::clone(&kept.store)))
                .await?,
            landing: Landing::open(home.landing(), Arc::clone(&kept.store)).await?,
            people: People::new(Arc::clone(&kept.store)),
            web: Default::default(),
            working: Default::default(),
            cache: Cache::new(home.cache(), kept.identity.reading_key.as_ref()),
        });
        let tokens = Arc::new(Tokens::default());
        let volumes = kept.volumes.clone();
        let (give_way, gives_way) = watch::channel(None);
        let hands = EffectRunner::new(Arc::clone(&shell), Arc::clone(&tokens), Handle::current(), give_way);
        let ended = run_core(kept, hands, inbox)?;
        settings::apply(&shell).await;
        // Before its drives: whoever hears of them knows whose they are. A node that is stopping has nothing to tell.
        let _ = housekeeping::tell_node(&shell, &name).await;
        drives::start(&shell, volumes, trust_declared).await;
        let mut tasks = JoinSet::new();
        tasks.spawn(listen_to(Arc::clone(&shell), tokens, events, name.clone()));
        start_workers(&mut tasks, &shell, name);
        let _ = settings::tell_grace(&shell).await;
        tasks.spawn(drives::keep(Arc::clone(&shell), trust_declared));
        Ok(Self { shell, tasks, ended, gives_way })
    }

    /// Returns when the node has to end by itself, with the reason.
    pub async fn ends(&mut self) -> End {
        // A core that fails lets go of its hands: then only the other of the two has something to tell.
        tokio::select! {
            Some(reason) = told(&mut self.gives_way) => End::GivesWay(reason),
            reason = told(&mut self.ended) => End::Failed(reason.unwrap_or_else(|| "the node's core ended".into())),
        }
    }

    /// Stops the node in order: no more visitors, then no more work, then the volumes are closed.
    pub async fn stop(self) {
        let Self { shell, mut tasks, mut ended, .. } = self;
        in_time("its work", tasks.shutdown()).await;
        // Else what was told in the last moment would be told again after the next start.
        let keeper = Arc::clone(&shell);
        in_time("its notes", blocking(move || drop(keeper.desk.keep_notes()))).await;
        in_time("the network", shell.net.shutdown()).await;
        in_time("the core", async {
            shell.core.stop().await;
            // Its last commit is behind us when its end is told.
            let _ = ended.wait_for(Option::is_some).await;
        })
        .await;
        for volume in shell.volumes.open() {
            in_time("a volume's index", volume.shutdown()).await;
        }
    }
}

fn start_workers(tasks: &mut JoinSet<()>, shell: &Arc<Shell>, name: String) {
    tasks.spawn(housekeeping::tick(Arc::clone(shell)));
    tasks.spawn(home_disk::keep(Arc::clone(shell)));
    tasks.spawn(index::keep(Arc::clone(shell)));
    tasks.spawn(scrub::keep(Arc::clone(shell)));
    tasks.spawn(drill::keep(Arc::clone(shell)));
    tasks.spawn(lists::keep(Arc::clone(shell)));
    tasks.spawn(pack::keep(Arc::clone(shell)));
    tasks.spawn(watching::keep(Arc::clone(shell)));
    tasks.spawn(landing::worker::keep(Arc::clone(shell)));
    tasks.spawn(notify::keep(Arc::clone(shell), name));
    tasks.spawn(browse::keep(Arc::clone(shell)));
}

/// The reason that is given, as soon as it is; nothing when nobody is left to give one.
async fn told(reason: &mut watch::Receiver<Option<String>>) -> Option<String> {
    reason.wait_for(Option::is_some).await.ok()?.clone()
}

/// Waits for a part of the node to end, but not for ever: what was acknowledged is durable, and rests on no orderly end.
async fn in_time(part: &str, ending: impl Future<Output = ()>) {
    if tokio::time::timeout(STOPPING, ending).await.is_err() {
        tracing::warn!("{part} did not end in time; nothing acknowledged is lost by that");
    }
}

/// What a home remembers.
struct Kept {
    identity: crate::store::Identity,
    store: Arc<Store>,
    notice: Option<String>,
    catalogs: Catalogs,
    names: Names,
    volumes: BTreeMap<safelight_proto::id::VolumeId, std::path::PathBuf>,
    node: Node,
    first: safelight_core::event::Step,
}

impl Kept {
    /// All of it, and whom the node tells what.
    fn load(database: &std::path::Path, catalogs: &std::path::Path) -> Result<(Self, Desk), StartError> {
        let store = Arc::new(Store::open(database)?);
        if let Err(error) = store.shrink() {
            tracing::debug!(%error, "the database stays as large as it is");
        }
        let identity = store.identity()?;
        if let Err(error) = store.settle(&identity.keys()) {
            tracing::warn!(
                "the key of this computer is not yet where it belongs, which is tried again at the next start: {error}"
            );
        }
        let notice = store.places()?.notice(&identity.keys().node());
        let catalogs = Catalogs::open(catalogs)?;
        let mut seed = [0; 32];
        getrandom::fill(&mut seed).map_err(|error| StartError::System(error.to_string()))?;
        let who = Identity {
            key: SigningKey::from_bytes(&identity.secret),
            library: identity.library,
            reading_key: identity.reading_key,
        };
        let (mut node, first) = Node::new(who, store.records()?, store.invites()?, catalogs.all()?, seed);
        node.remember(store.memory()?);
        let (names, volumes) = (Names::new(store.sizes()?), store.volumes()?);
        let marker = Marker::new(&identity.library, identity.reading_key.as_ref());
        let desk = Desk::open(database.parent().unwrap_or(std::path::Path::new(".")), marker);
        Ok((Self { identity, store, notice, catalogs, names, volumes, node, first }, desk))
    }
}

/// Runs the core on its thread. The receiver hears why, should it end by itself.
fn run_core(
    kept: Kept,
    hands: EffectRunner,
    inbox: driver::Inbox,
) -> Result<watch::Receiver<Option<String>>, StartError> {
    let (tell, ended) = watch::channel(None);
    let driver = Driver::new(kept.node, kept.first, kept.store, hands, inbox)?;
    std::thread::Builder::new().name("core".into()).spawn(move || {
        let reason = match driver.run() {
            Ok(()) => "the node is stopping".to_owned(),
            Err(error) => error.to_string(),
        };
        tell.send_replace(Some(reason));
    })?;
    Ok(ended)
}

/// Carries what the network tells to the core and the workers.
async fn listen_to(
    shell: Arc<Shell>,
    tokens: Arc<Tokens>,
    mut events: mpsc::Receiver<NetEvent>,
    name: String,
) {
    while let Some(event) = events.recv().await {
        match event {
            NetEvent::Connected { node, address, member: true, relayed } => {
                tracing::info!(%node, ?address, relayed, "connected");
                shell.core.tell(Event::Connected(node)).await;
            }
            NetEvent::Disconnected { node } => shell.core.tell(Event::Disconnected(node)).await,
            NetEvent::Gossip { from, bytes, verdict } => {
                tracing::debug!(%from, bytes = bytes.len(), "gossip");
                let token = tokens.issue(Waiting::Verdict(verdict));
                shell.core.tell(Event::Gossip { bytes: bytes.to_vec(), token }).await;
            }
            NetEvent::Request { from, channel: Channel::Join, bytes, reply } => {
                match JoinRequest::decode(&bytes) {
                    Ok(request) => {
                        let token = tokens.issue(Waiting::Reply(from, reply));
                        shell.core.tell(Event::Join { from, request, token }).await;
                    }
                    Err(error) => shell.net.disconnect(from, error.to_string()),
                }
            }
            NetEvent::Request { from, channel: Channel::Member, bytes, reply } => {
                match Request::decode(&bytes) {
                    Ok(request) => drop(tokio::spawn(asked(
                        Arc::clone(&shell),
                        Arc::clone(&tokens),
                        from,
                        request,
                        reply,
                    ))),
                    Err(error) => shell.net.disconnect(from, error.to_string()),
                }
            }
            NetEvent::Stream { from, stream } => {
                drop(tokio::spawn(carry::serve(Arc::clone(&shell), from, stream)))
            }
            NetEvent::AddressesChanged => {
                let _ = housekeeping::tell_node(&shell, &name).await;
            }
            NetEvent::Dropped { node, reason } => tracing::warn!(%node, "a connection was dropped: {reason}"),
            NetEvent::Connected { node, address, member: false, .. } => {
                tracing::debug!(%node, ?address, "a stranger connected");
            }
            NetEvent::Listening { address } => tracing::debug!(?address, "listening"),
            // The network dials members that it discovers by itself.
            NetEvent::Discovered { node, address } => tracing::debug!(%node, ?address, "discovered"),
        }
    }
}

async fn asked(
    shell: Arc<Shell>,
    tokens: Arc<Tokens>,
    from: safelight_proto::id::NodeId,
    request: Request,
    reply: crate::net::ReplyHandle,
) {
    match errands::answer(&shell, &request).await {
        Some(answer) => reply.send(Response::encode(answer).into()),
        None => {
            let token = tokens.issue(Waiting::Reply(from, reply));
            shell.core.tell(Event::Asked { from, request, token }).await;
        }
    }
}
