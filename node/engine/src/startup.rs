//! Starts the engine from a home, and stops it in order.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use ed25519_dalek::SigningKey;
use safelight_common::{Gate, Notice, blocking};
use safelight_core::event::Event;
use safelight_core::node::{Identity, Node};
use safelight_core::seal::ReadingKey;
use safelight_drive::volumes::Volumes;
use safelight_net::meter::Meter;
use safelight_net::{Channel, Endpoint, Net, NetConfig, NetError, NetEvent, ReplyHandle};
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::message::{JoinRequest, Request};
use safelight_store::catalogs::{CatalogError, Catalogs};
use safelight_store::home::Home;
use safelight_store::{Store, StoreError};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};

use crate::context::{AlertChannels, Engine, Tended};
use crate::driver::{self, Driver};
use crate::effect::{EffectRunner, Tokens, Waiting};
use crate::hints::Hints;
use crate::home_disk::HomeDisk;
use crate::names::Names;
use crate::scrubs::Scrubs;
use crate::tasks::{Job, Tasks};
use crate::workers::{awake, drives, errands, home, housekeeping};
use crate::{settings, transfer};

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
    pub engine: Arc<Engine>,
    /// Background work, which is aborted when the node stops.
    pub tasks: Tasks,
    ended: watch::Receiver<Option<String>>,
    /// Why it is to end by its own decision.
    gives_way: watch::Receiver<Option<String>>,
}

/// Why a node ends that nobody stopped.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum End {
    /// Its core or its network failed.
    Failed(String),
    /// Another process has its key, and was there first.
    GivesWay(String),
}

impl Running {
    /// Starts the node. When this returns it listens, and its volumes are open, or do not answer, or are many shards long.
    pub async fn start(
        mut loaded: Loaded,
        listen: Vec<SocketAddr>,
        name: Option<Endpoint>,
        alert_channels: AlertChannels,
    ) -> Result<Self, StartError> {
        let loopback = listen.iter().all(|address| address.ip().is_loopback());
        let config = NetConfig {
            secret: loaded.identity.secret,
            listen,
            called: if loopback { None } else { name },
            library: loaded.identity.library,
            mdns: !loopback,
            asks_router: !loopback,
            // Nobody waits for a restore at a vault.
            pings_seldom: loaded.identity.reading_key.is_none(),
        };
        let (net, events) = Net::start(config).await?;
        let (core, inbox) = driver::channel();
        let engine = Arc::new(Engine {
            me: net.node(),
            name: loaded.identity.name.clone(),
            library_id: loaded.identity.library,
            site: loaded.identity.site.clone(),
            reading_key: loaded.identity.reading_key.as_ref().map(ReadingKey::from_secret),
            trust_declared: loaded.trust_declared,
            // A guest's node runs on a colleague's computer, and a bucket's on a studio.
            is_laptop: loaded.is_laptop && loaded.reports_erasable,
            core,
            store: Arc::clone(&loaded.store),
            home: HomeDisk::new(loaded.dir.clone(), Arc::clone(loaded.store.reserve())),
            notice: loaded.notice.take(),
            net,
            hints: Hints::new(Arc::clone(&loaded.store), &loaded.identity.hints),
            volumes: Volumes::default(),
            catalogs: loaded.catalogs.clone(),
            names: std::mem::take(&mut loaded.names),
            meter: Meter::default(),
            pace: loaded.tended.as_ref().map(|tended| Arc::clone(&tended.tender.pace)).unwrap_or_default(),
            gate: Gate::default(),
            scrubs: Scrubs::default(),
            workers: loaded.tended.as_ref().map(|tended| tended.tender.workers.clone()).unwrap_or_default(),
            find_originals: Default::default(),
            probes: Default::default(),
            doubts: Default::default(),
            confirmed: Default::default(),
            studio_report: None.into(),
            sightings: None.into(),
            shared_folders: None.into(),
            publishing: ().into(),
            found_beside: Default::default(),
            has_backlog: None.into(),
            erasable: loaded.reports_erasable.then(Default::default).into(),
            headroom: Default::default(),
            last_checked: Default::default(),
            alert_channels,
            tended: loaded.tended.take(),
            bucket_nodes: Default::default(),
            transfers: Default::default(),
        });
        let tokens = Arc::new(Tokens::default());
        let volumes = loaded.volumes.clone();
        let (give_way, gives_way) = watch::channel(None);
        let hands = EffectRunner::new(Arc::clone(&engine), Arc::clone(&tokens), Handle::current(), give_way);
        let ended = run_core(loaded, hands, inbox)?;
        settings::apply(&engine).await;
        // Before its drives: whoever hears of them knows whose they are. A node that is stopping has nothing to tell.
        let _ = housekeeping::publish_node_record(&engine).await;
        drives::start(&engine, volumes).await;
        let mut tasks = Tasks::new(engine.workers.clone());
        let network = Job { name: "network", activity: "connecting to other computers" };
        tasks.spawn(network, listen_to(Arc::clone(&engine), tokens, events));
        tasks.start(housekeeping::Ticker(Arc::clone(&engine)));
        tasks.start(home::HomeCheck::new(&engine));
        tasks.start(awake::KeepAwake::new(&engine));
        let _ = settings::tell_grace(&engine).await;
        tasks.start(drives::Drives::new(&engine));
        tasks.start(drives::sightings::Sightings(Arc::clone(&engine)));
        tasks.start(drives::forgotten::ForgottenDrives(Arc::clone(&engine)));
        Ok(Self { engine, tasks, ended, gives_way })
    }

    /// Returns when the node has to end by itself, with the reason.
    pub async fn ends(&mut self) -> End {
        // A core that fails lets go of its hands: then only the other of the two has something to tell.
        tokio::select! {
            Some(reason) = told(&mut self.gives_way) => End::GivesWay(reason),
            () = self.engine.net.ended() => End::Failed("its network stopped working".into()),
            reason = told(&mut self.ended) => End::Failed(reason.unwrap_or_else(|| "Safelight stopped unexpectedly".into())),
        }
    }

    /// Stops the node in order: no more visitors, then no more work, then the volumes are closed. `save` runs once the work has ended.
    pub async fn stop(self, save: impl FnOnce() + Send + 'static) {
        let Self { engine, mut tasks, mut ended, .. } = self;
        in_time("its work", tasks.shutdown()).await;
        in_time("its notes", blocking(save)).await;
        // The core would otherwise save these members as having answered just now.
        let connected = engine.net.connected().into_keys();
        let silent =
            Vec::from_iter(connected.filter_map(|node| Some(timed_out(node, engine.net.silent_for(&node)?))));
        in_time("the network", engine.net.shutdown()).await;
        in_time("the core", async {
            for event in silent {
                engine.core.tell(event).await;
            }
            engine.core.stop().await;
            // Its last commit is behind us when its end is told.
            let _ = ended.wait_for(Option::is_some).await;
        })
        .await;
        for volume in engine.volumes.open() {
            in_time("a volume", volume.shutdown()).await;
        }
    }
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

/// A node as it is loaded from its data folder, not yet started.
pub struct Loaded {
    pub identity: safelight_store::Identity,
    /// As the environment says; see [`Engine::trust_declared`].
    pub trust_declared: bool,
    /// The node is a computer that may have folders and guests, and will report which of its drives are free of them.
    pub reports_erasable: bool,
    is_laptop: bool,
    dir: PathBuf,
    pub(crate) store: Arc<Store>,
    pub(crate) tended: Option<Arc<Tended>>,
    notice: Option<Notice>,
    catalogs: Catalogs,
    names: Names,
    volumes: BTreeMap<VolumeId, PathBuf>,
    node: Node,
    first: safelight_core::event::Step,
}

impl Loaded {
    pub async fn load(home: &Home) -> Result<Self, StartError> {
        let (dir, database, catalogs) = (home.dir().to_owned(), home.database(), home.catalogs());
        blocking(move || Self::read(dir, &database, &catalogs)).await
    }

    fn read(dir: PathBuf, database: &Path, catalogs: &Path) -> Result<Self, StartError> {
        let store = Arc::new(Store::open(database)?);
        if let Err(error) = store.shrink_if_changed() {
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
        let trust_declared = std::env::var_os("SAFELIGHT_TRUST_DECLARED").is_some_and(|value| value == "1");
        let is_laptop = !trust_declared && safelight_platform::host::is_laptop();
        Ok(Self {
            identity,
            trust_declared,
            is_laptop,
            dir,
            store,
            tended: None,
            notice,
            reports_erasable: false,
            catalogs,
            names,
            volumes,
            node,
            first,
        })
    }
}

/// Runs the core on its thread. The receiver hears why, should it end by itself.
fn run_core(
    loaded: Loaded,
    hands: EffectRunner,
    inbox: driver::Inbox,
) -> Result<watch::Receiver<Option<String>>, StartError> {
    let (tell, ended) = watch::channel(None);
    let driver = Driver::new(loaded.node, loaded.first, loaded.store, hands, inbox)?;
    std::thread::Builder::new().name("core".into()).spawn(move || {
        let reason = match driver.run() {
            Ok(()) => "Safelight is stopping".to_owned(),
            Err(error) => error.to_string(),
        };
        tell.send_replace(Some(reason));
    })?;
    Ok(ended)
}

/// Carries what the network tells to the core and the workers.
async fn listen_to(engine: Arc<Engine>, tokens: Arc<Tokens>, mut events: mpsc::Receiver<NetEvent>) {
    while let Some(event) = events.recv().await {
        match event {
            NetEvent::Connected { node, address, member: true, relayed } => {
                tracing::info!(%node, ?address, relayed, "connected");
                engine.core.tell(Event::Connected(node)).await;
            }
            NetEvent::Disconnected { node, silent_for: None } => {
                engine.core.tell(Event::Disconnected(node)).await
            }
            NetEvent::Disconnected { node, silent_for: Some(silence) } => {
                engine.core.tell(timed_out(node, silence)).await
            }
            // A rehearsal has all its "places" on one network.
            NetEvent::Neighbour { .. } if engine.trust_declared => {}
            NetEvent::Neighbour { node, present } => {
                engine.core.tell(Event::Neighbour { peer: node, present }).await;
            }
            NetEvent::Gossip { from, bytes, verdict } => {
                tracing::debug!(%from, bytes = bytes.len(), "gossip");
                let token = tokens.issue(Waiting::Verdict(verdict));
                engine.core.tell(Event::Gossip { bytes: bytes.to_vec(), token }).await;
            }
            NetEvent::Request { from, channel: Channel::Join, bytes, reply } => {
                match JoinRequest::decode(&bytes) {
                    Ok(request) => {
                        let token = tokens.issue(Waiting::Reply(from, reply));
                        engine.core.tell(Event::Join { from, request, token }).await;
                    }
                    Err(error) => engine.net.disconnect(from, error.to_string()),
                }
            }
            NetEvent::Request { from, channel: Channel::Member, bytes, reply } => {
                match Request::decode(&bytes) {
                    Ok(request) => {
                        let (engine, tokens) = (Arc::clone(&engine), Arc::clone(&tokens));
                        tokio::spawn(asked(engine, tokens, from, request, reply));
                    }
                    Err(error) => engine.net.disconnect(from, error.to_string()),
                }
            }
            NetEvent::Stream { from, stream } => {
                drop(tokio::spawn(transfer::serve(Arc::clone(&engine), from, stream.with_progress_timeout())))
            }
            NetEvent::AddressesChanged => {
                let _ = housekeeping::publish_node_record(&engine).await;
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

async fn asked(engine: Arc<Engine>, tokens: Arc<Tokens>, from: NodeId, request: Request, reply: ReplyHandle) {
    // The peer gives up its own shard for this promise.
    if matches!(request, Request::Promise(_)) {
        drives::check_presence(&engine).await;
    }
    let answer = match request {
        Request::Fetch(ids) => errands::records(&engine, ids).await,
        Request::GetCatalog { hash, offset } => Some(errands::catalog(&engine, hash, offset).await),
        Request::Prove { volume, hash, groups } => errands::proof(&engine, volume, hash, &groups).await,
        Request::Reconcile(_) | Request::Push(_) | Request::Promise(_) => {
            let token = tokens.issue(Waiting::Reply(from, reply));
            return engine.core.tell(Event::Asked { from, request, token }).await;
        }
    };
    if let Some(answer) = answer {
        reply.send(answer.encode().into());
    }
}

fn timed_out(peer: NodeId, silence: Duration) -> Event {
    Event::TimedOut { peer, silent_ms: silence.as_millis() as u64 }
}
