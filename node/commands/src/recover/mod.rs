//! `recover`: back into a library with the recovery phrase. One surviving node or a bucket is the way in; shards come from all.

mod bucket;
mod drives;
mod error;
pub mod former;
mod home;
pub(crate) mod job;
pub mod notes;
mod remainder;
mod survivor;
mod theft;

use self::former::{advise_on_silent, note_silent_studios};
use crate::accounts::People;
use crate::alerts::event::Marker;
use crate::alerts::notifier::Notifier;
use crate::runtime::new_runtime;
use crate::takeover::{Heir, Takeover, TakeoverDoc};
use safelight_library::journal::read_new;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::units::rfc3339;
use safelight_common::{Failure, NodeError, Progress, Reporter, Step, blocking, notice};
use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_core::seal::RecoveryPhrase;
use safelight_engine::Engine;
use safelight_engine::provision::folders::check_target;
use safelight_engine::provision::init::studio_records;
use safelight_engine::provision::make::NodePlan;
use safelight_engine::provision::node_id;
use safelight_engine::startup::{Loaded, Running, StartError};
use safelight_engine::tending::{BucketNodes, Tending};
use safelight_library::naming::template::Template;
use safelight_library::restore::Restore;
use safelight_library::restore::document::RestoreDoc;
use safelight_library::restore::target::Target;
use safelight_library::restore::work::Work;
use safelight_library::salvage::strays;
use safelight_library::{Library, workers};
use safelight_proto::id::NodeId;
use safelight_store::home::Home;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::bucket::FromBucket;
use self::bucket::Opened;
use self::error::RecoverError;
use self::home::NewHome;
use self::job::Request;
pub(crate) use self::remainder::{is_recent, is_recovered};
use self::survivor::{knock, survivors};
pub use self::theft::much_deleted;
use self::theft::{Readmission, before_the_theft, for_the_rest, has_heard_all_vaults};
use crate::overview::buckets;
use crate::overview::local::Local;
use crate::overview::nodes::{NodeDoc, NodeState, nodes};

/// `recover`: a new studio node, and the files where `--to` was given.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RecoverDoc {
    /// What came back.
    #[serde(flatten)]
    pub restored: RestoreDoc,
    /// Library id.
    pub library: String,
    /// Id of the new node.
    pub node: String,
    /// Members that did not answer; none of them was declared lost.
    #[serde(default)]
    pub silent: Vec<NodeDoc>,
    /// How fresh the picture is: "as of Tuesday 14:02, 3 of 4 members".
    #[serde(default)]
    pub as_of: Option<String>,
    /// What was taken over from the studio that this computer replaces.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub takeover: Option<TakeoverDoc>,
}

/// Between two looks at how far it is.
const LOOK: Duration = Duration::from_millis(200);

/// Catalogs that have not come within this time of the last news are read from shards instead.
const CATALOGS: Duration = Duration::from_secs(10);

/// Members that can be reached are reached within this time of the first.
const GATHER: Duration = Duration::from_secs(5);

/// Only a drive that hangs keeps a task for this long.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(60);

/// Options of a recovery.
pub struct Recovery {
    /// The folder that becomes the home.
    pub home: PathBuf,
    /// The new node.
    pub plan: NodePlan,
    /// Addresses of one surviving node or several: multiaddrs, or `HOST[:PORT]`. Without any, nodes near by are asked.
    pub peers: Vec<String>,
    /// With a bucket, no node has to survive.
    pub buckets: Vec<FromBucket>,
    /// Where the files go, if they are to come back now.
    pub to: Option<PathBuf>,
    /// How they are named there, if not as on their cards.
    pub name_template: Option<Template>,
    /// The old studio was stolen, so its secrets are not taken over.
    pub stolen: bool,
    /// The recovery plan is shown next, so no advice is given on the computers that do not answer.
    pub has_plan: bool,
}

/// What came of it.
pub struct Recovered {
    /// For people and scripts.
    pub document: RecoverDoc,
    /// Whether every file that was asked for came back.
    pub complete: bool,
    /// True if all members that were named are on this computer.
    pub is_rehearsal: bool,
}

/// Makes this machine a studio of the library of `phrase`, takes in what the survivors know, and brings the files back
/// when asked to. Blocks.
///
/// The node runs on a runtime of its own. Transfers outlive a node's stop, and hold its database open until their runtime ends.
pub fn recover(
    recovery: Recovery,
    phrase: &RecoveryPhrase,
    reporter: &Reporter,
) -> Result<Recovered, Failure> {
    let runtime = new_runtime()?;
    let recovered = runtime.block_on(Box::pin(run(recovery, phrase, reporter)));
    runtime.shutdown_timeout(SHUTDOWN_TIMEOUT);
    recovered
}

async fn run(recovery: Recovery, phrase: &RecoveryPhrase, reporter: &Reporter) -> Result<Recovered, Failure> {
    let Recovery { home, plan, peers, buckets, to, name_template, stolen, has_plan } = recovery;
    let new = NewHome::find(&home, plan, phrase, reporter).await?;
    let request = to.map(|to| request(to, name_template, stolen)).transpose()?;
    let reads_all_records = buckets.iter().any(|bucket| bucket.as_of.is_none());
    let goes_back = buckets.iter().any(|bucket| bucket.as_of.is_some());
    let me = node_id(&new.secret);
    let mut records = studio_records(phrase, me, &new.plan.site);
    let peers = if !buckets.is_empty() && peers.is_empty() {
        Vec::new()
    } else {
        survivors(new.secret, &peers, phrase, reporter).await?
    };
    let mut way = WayIn::default();
    if buckets.is_empty() {
        let (peer, proofs) = knock(new.secret, &peers, phrase, &new.plan, &records, reporter).await?;
        way.survivor = Some(peer);
        records.extend(proofs);
    }
    for bucket in buckets {
        let (opened, found) = bucket.open(phrase, &home, reporter).await?;
        way.buckets.push(opened);
        records.extend(found);
    }
    let (made, _lock) =
        new.open(&home, phrase, &mut records, peers.iter().map(ToString::to_string).collect()).await?;
    // A rehearsal on one computer, such as the demo, has nothing to ask of the router or the neighbours.
    let is_rehearsal =
        peers.iter().all(|peer| peer.is_loopback()) && way.buckets.iter().all(Opened::is_loopback);
    let listen = vec![(if is_rehearsal { [127, 0, 0, 1] } else { [0, 0, 0, 0] }, 0).into()];
    let started = start(&made, listen).await;
    let (mut running, opened) =
        started.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
    let tending = Tending::start(&running.engine, &made).await;
    running.tasks.start(BucketNodes(Arc::clone(&tending)));
    let outcome = async {
        running
            .engine
            .core
            .settle(Event::Told(records.into_iter().map(|record| record.bytes.to_vec()).collect()))
            .await?;
        let mut readmission = Readmission::new(&running.engine, phrase, stolen);
        let met = gather(&running.engine, &tending, &way, &mut readmission, stolen, reporter).await?;
        // A thief may have written to the drives, and a recovery to an earlier time leaves later work out on purpose.
        if !stolen && !goes_back {
            drives::adopt_their_work(&opened, reporter).await?;
        }
        let restored = tokio::select! {
            restored = restore_and_tell(&running.engine, &way, met, request, reporter) => restored?,
            failure = readmission.continue_in_background(reporter) => return Err(failure),
        };
        if !has_plan {
            advise_on_silent(&running.engine, &restored.2, stolen, reporter).await?;
        }
        strays::tell(&opened, reporter).await;
        note_silent_studios(&running.engine, &restored.2).await;
        Ok::<_, Failure>((restored, take_over(&opened, &made, stolen, reporter).await))
    };
    let outcome = outcome.await;
    tending.stop().await;
    running.stop(move || drop(opened)).await;
    let ((restored, complete, silent, as_of), takeover) = outcome?;
    if reads_all_records && (stolen || !complete) {
        reporter.notice(before_the_theft());
    }
    let (library, node) = (phrase.library().to_string(), me.to_string());
    Ok(Recovered {
        document: RecoverDoc { restored, library, node, silent, as_of, takeover },
        complete,
        is_rehearsal,
    })
}

fn request(to: PathBuf, name_template: Option<Template>, stolen: bool) -> Result<Request, Failure> {
    check_target(&to)?;
    let unusable = |reason| RecoverError::Target { path: to.display().to_string(), reason };
    let to = std::path::absolute(&to).map_err(|error| Failure::caused(error, unusable))?;
    Ok(Request::Shoots { restore: Box::new(Restore { name_template, ..Restore::all(to.into()) }), stolen })
}

/// A survivor, or else buckets.
#[derive(Default)]
struct WayIn {
    survivor: Option<NodeId>,
    buckets: Vec<Opened>,
}

/// Starts the new node without alerts and pages, of which it has none yet.
async fn start(home: &Home, listen: Vec<SocketAddr>) -> Result<(Running, Arc<Library>), StartError> {
    let mut running = Running::start(Loaded::load(home).await?, listen, None, Box::new(Vec::new)).await?;
    let library = Library::open(&running.engine, home, drop).await?;
    workers::spawn(&mut running.tasks, &library);
    Ok((running, library))
}

/// The photos are back whatever comes of this, so a failure is only told.
async fn take_over(
    library: &Arc<Library>,
    home: &Home,
    stolen: bool,
    reporter: &Reporter,
) -> Option<TakeoverDoc> {
    // A second takeover would undo what was changed here since.
    if let Some(earlier) = TakeoverDoc::last(&library.engine.store) {
        return Some(earlier);
    }
    let dir = home.dir().to_owned();
    let marker = Marker::new(&library.engine.library_id, None);
    let people = People::new(Arc::clone(&library.engine.store));
    let notifier = Arc::new(blocking(move || Notifier::open(&dir, marker)).await);
    let taken = Takeover { stolen, ..Takeover::default() }
        .run(Heir { library, people: &people, notifier: &notifier })
        .await;
    if let Some(failure) = taken.as_ref().err().filter(|failure| failure.code != "no-set-up") {
        reporter.notice(notice!("{}. Once Safelight runs here: {}", failure.message, Step::Takeover));
    }
    remainder::finish(&library.engine).await;
    taken.ok()
}

type Gathered = (RestoreDoc, bool, Vec<NodeDoc>, Option<String>);

/// Learns what the others know. Returns since when they could have been reached.
async fn gather(
    engine: &Arc<Engine>,
    tending: &Tending,
    way: &WayIn,
    readmission: &mut Readmission<'_>,
    stolen: bool,
    reporter: &Reporter,
) -> Result<Instant, Failure> {
    let (mut peers, mut met) = (Vec::from_iter(way.survivor), Instant::now());
    for opened in &way.buckets {
        peers.push(opened.connect(engine, tending, (!stolen).then_some(met + GATHER), reporter).await?);
    }
    hear(engine, &peers, reporter).await?;
    // A vault may be the only one that knows of its own removal.
    engine.core.until(GATHER, has_heard_all_vaults).await?;
    let were_shut_out = readmission.run(reporter).await?;
    if were_shut_out {
        // They are known again, and have things to tell.
        hear(engine, &peers, reporter).await?;
    }
    if were_shut_out || way.survivor.is_some() {
        met = Instant::now();
    }
    if way.survivor.is_none() {
        // Computers that survive may know more than the bucket, and cost nothing to read from.
        silent(engine, met + GATHER).await?;
        let begun = Instant::now();
        while !engine.core.ask(|node| node.has_synced_with_all()).await?
            && begun.elapsed() < reporter.patience()
        {
            tokio::time::sleep(LOOK).await;
        }
    }
    drives::take_up(engine, reporter).await?;
    Ok(met)
}

async fn restore_and_tell(
    engine: &Arc<Engine>,
    way: &WayIn,
    met: Instant,
    request: Option<Request>,
    reporter: &Reporter,
) -> Result<Gathered, Failure> {
    if engine.core.ask(|node| node.missing_catalogs()).await? > 0 {
        Work::new(engine, Target::Nowhere, Vec::new(), reporter, "reading lists of files")
            .rebuild_catalogs()
            .await?;
    }
    // It has the names of shoots.
    read_new(engine).await?;
    let as_of = match way.buckets.iter().map(|opened| opened.written).max() {
        Some(written) => Some(rfc3339(written)),
        None => as_of(engine).await?,
    };
    let (restored, complete) = match request {
        Some(request) => {
            drives::read(engine, reporter).await?;
            let restored = request.begin(engine, reporter).await?;
            let deleted = much_deleted(engine).await?;
            let complete = restored.files_failed.is_empty() && deleted.is_none();
            if deleted.is_some() || restored.lacks_pieces() {
                reporter.notice(for_the_rest(deleted));
            }
            (restored, complete)
        }
        None => (RestoreDoc::default(), true),
    };
    let mut silent = silent(engine, met + GATHER).await?;
    // A bucket is not lost with the computer that looked after it.
    for bucket in buckets::all(engine).await?.into_iter().filter(|bucket| !bucket.tender_answers) {
        silent.retain(|node| node.id != bucket.node);
        bucket.trouble().inspect(|trouble| reporter.notice(trouble));
    }
    Ok((restored, complete && way.buckets.iter().all(|opened| opened.is_complete), silent, as_of))
}

/// When the others last said how much they know: the picture is no older than that.
async fn as_of(engine: &Arc<Engine>) -> Result<Option<String>, Failure> {
    let said = engine.core.ask(|node| {
        let others = node.manifest().heads().filter(|(member, ..)| *member != node.id());
        others.map(|(_, hlc, _)| hlc.millis()).max()
    });
    Ok(said.await?.map(rfc3339))
}

/// Waits until the survivor's manifest is here, and the catalogs it names as far as they come. What does not come is
/// no reason to give up: a list of files stands in the shards, too.
async fn hear(engine: &Arc<Engine>, peers: &[NodeId], reporter: &Reporter) -> Result<(), Failure> {
    let mut deadline = Instant::now() + reporter.patience();
    let (mut before, mut quiet) = ((0, usize::MAX), Instant::now());
    loop {
        let peers = peers.to_vec();
        let look = move |node: &Node| {
            (
                peers.iter().all(|peer| node.has_synced_with(peer)),
                node.manifest().count(),
                node.missing_catalogs(),
            )
        };
        let (heard, records, missing) = engine.core.ask(look).await?;
        if heard && (missing == 0 || quiet.elapsed() >= CATALOGS.min(reporter.patience())) {
            return Ok(());
        }
        // As long as something comes in there is no reason to give up.
        if (records, missing) != before {
            before = (records, missing);
            quiet = Instant::now();
            deadline = quiet + reporter.patience();
        }
        reporter.progress(Progress {
            phase: "reading the list of your photos".into(),
            note: Some(format!("{records} entries; {missing} lists of files to come")),
            ..Progress::default()
        });
        if Instant::now() >= deadline || reporter.is_cancelled() {
            return Err(RecoverError::FellSilent.into());
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// The members that do not answer; until `deadline` they have time to.
async fn silent(engine: &Arc<Engine>, deadline: Instant) -> Result<Vec<NodeDoc>, Failure> {
    loop {
        let mut away = engine.core.ask(|node| nodes(node, &Local::default())).await?;
        away.retain(|node| matches!(node.state, NodeState::Away | NodeState::Unseen));
        if away.is_empty() || Instant::now() >= deadline {
            return Ok(away);
        }
        tokio::time::sleep(LOOK).await;
    }
}
