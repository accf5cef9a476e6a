//! `recover`: back into a library with the recovery phrase. One surviving node lets this one in; shards come from all.

mod error;
mod survivor;

use crate::accounts::People;
use crate::alerts::event::Marker;
use crate::alerts::notifier::Notifier;
use crate::takeover::{Heir, Takeover, TakeoverDoc};
use safelight_library::journal::read_new;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

use safelight_common::units::counted;
use safelight_common::{Failure, NodeError, Progress, Reporter, Step, blocking, random};
use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_core::seal::RecoveryPhrase;
use safelight_engine::Engine;
use safelight_engine::provision::folders::{Reusable, check, check_target};
use safelight_engine::provision::init::studio_records;
use safelight_engine::provision::make::{Keys, NodePlan, make};
use safelight_engine::provision::node_id;
use safelight_engine::startup::{Loaded, Running, StartError};
use safelight_library::naming::template::Template;
use safelight_library::restore::document::RestoreDoc;
use safelight_library::restore::{self, Restore};
use safelight_library::{Library, workers};
use safelight_proto::id::{NodeId, RollId};
use safelight_proto::record::{Admit, Body};
use safelight_proto::vocabulary::Role;
use safelight_store::home::Home;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::error::RecoverError;
use self::survivor::{knock, survivors};
use crate::overview::local::Local;
use crate::overview::nodes::{NodeDoc, NodeState, nodes};
use crate::trash::moved::moved;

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

/// Who had been shut out and is let in again is waited for so long.
const RETURN: Duration = Duration::from_secs(30);

/// Members that can be reached are reached within this time of the first.
const GATHER: Duration = Duration::from_secs(5);

/// Options of a recovery.
pub struct Recovery {
    /// The folder that becomes the home.
    pub home: PathBuf,
    /// The new node.
    pub plan: NodePlan,
    /// Addresses of one surviving node or several: multiaddrs, or `HOST[:PORT]`. Without any, nodes near by are asked.
    pub peers: Vec<String>,
    /// Where the files go, if they are to come back now.
    pub to: Option<PathBuf>,
    /// How they are named there, if not as on their cards.
    pub name_template: Option<Template>,
    /// The old studio was stolen, so its secrets are not taken over.
    pub stolen: bool,
}

/// What came of it.
pub struct Recovered {
    /// For people and scripts.
    pub document: RecoverDoc,
    /// Whether every file that was asked for came back.
    pub complete: bool,
}

/// Makes this machine a studio of the library of `phrase`, takes in what the survivors know, and brings the files back
/// when asked to.
pub async fn recover(
    recovery: Recovery,
    phrase: &RecoveryPhrase,
    reporter: &Reporter,
) -> Result<Recovered, Failure> {
    let Recovery { home, plan, peers, to, name_template, stolen } = recovery;
    // An attempt that broke off made the home first, then its volumes.
    check(&home, &plan, &Reusable::Joined(phrase.library()))?;
    to.as_deref().map_or(Ok(()), check_target)?;
    let secret = random()?;
    let me = node_id(&secret);
    let mut records = studio_records(phrase, me, &plan.site);
    let peers = survivors(secret, &peers, phrase, reporter).await?;
    let (peer, proofs) = knock(secret, &peers, phrase, &plan, &records, reporter).await?;
    records.extend(proofs);
    let reading_key = *phrase.reading_key().to_secret();
    let keys = Keys { secret, library: phrase.library(), reading_key: Some(reading_key) };
    let made = make(&home, &plan, keys, &records, peers.iter().map(ToString::to_string).collect()).await?;
    let _lock = made.lock()?;
    // A rehearsal on one computer, such as the demo, has nothing to ask of the router or the neighbours.
    let is_rehearsal = peers.iter().all(|peer| peer.is_loopback());
    let listen = vec![(if is_rehearsal { [127, 0, 0, 1] } else { [0, 0, 0, 0] }, 0).into()];
    let started = start(&made, listen).await;
    let (running, opened) =
        started.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
    let outcome = async {
        let gathered =
            gather_and_restore(&running.engine, peer, phrase, to.as_deref(), name_template, reporter).await?;
        Ok::<_, Failure>((gathered, take_over(&opened, &made, stolen, reporter).await))
    };
    let outcome = outcome.await;
    running.stop(move || drop(opened)).await;
    let ((restored, complete, silent, as_of), takeover) = outcome?;
    let (library, node) = (phrase.library().to_string(), me.to_string());
    Ok(Recovered { document: RecoverDoc { restored, library, node, silent, as_of, takeover }, complete })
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
    let (dir, marker) = (home.dir().to_owned(), Marker::new(&library.library_id, None));
    let (people, notifier) = (
        People::new(Arc::clone(&library.store)),
        Arc::new(blocking(move || Notifier::open(&dir, marker)).await),
    );
    let taken = Takeover { stolen, ..Takeover::default() }
        .run(Heir { library, people: &people, notifier: &notifier })
        .await;
    if let Some(failure) = taken.as_ref().err().filter(|failure| failure.code != "no-set-up") {
        reporter.notice(format!("{}. Once Safelight runs here: {}", failure.message, Step::Takeover));
    }
    taken.ok()
}

type Gathered = (RestoreDoc, bool, Vec<NodeDoc>, Option<String>);

async fn gather_and_restore(
    engine: &Arc<Engine>,
    peer: NodeId,
    phrase: &RecoveryPhrase,
    to: Option<&Path>,
    name_template: Option<Template>,
    reporter: &Reporter,
) -> Result<Gathered, Failure> {
    hear(engine, peer, reporter).await?;
    if bring_back(engine, phrase, reporter).await? {
        // They are known again, and have things to tell.
        hear(engine, peer, reporter).await?;
    }
    let met = Instant::now();
    // It has the names of shoots.
    read_new(engine).await?;
    let as_of = as_of(engine).await?;
    let (restored, complete) = match to {
        Some(to) => {
            let restored = restore_all(engine, to, name_template, reporter).await?;
            let deleted = much_deleted(engine).await?;
            let complete = restored.files_failed.is_empty() && deleted.is_none();
            if !complete {
                reporter.notice(after_a_thief(deleted));
            }
            (restored, complete)
        }
        None => (RestoreDoc::default(), true),
    };
    let silent = silent(engine, met + GATHER).await?;
    for node in &silent {
        reporter.notice(format!(
            "{} at {} does not answer. If it is gone for good, run next: {}",
            node.name,
            node.site,
            Step::LostNode { node: node.name.clone() }
        ));
    }
    Ok((restored, complete, silent, as_of))
}

/// Counts the deleted files that can still be rebuilt, if they are a large part of the library.
pub async fn much_deleted(engine: &Arc<Engine>) -> Result<Option<u64>, Failure> {
    let moved = moved(engine).await?;
    let count = move |roll: &RollId| moved.get(roll).map_or(0, |places| places.len() as u64);
    Ok(engine.core.ask(move |node| deleted(node, count)).await?)
}

/// Files that were deleted and can still be rebuilt, where that is much of the library. Those `moved` to another shoot are not.
fn deleted(node: &Node, moved: impl Fn(&RollId) -> u64) -> Option<u64> {
    let manifest = node.manifest();
    let (mut all, mut deleted) = (0u64, 0u64);
    for (roll, _) in manifest.rolls().filter(|(roll, _)| manifest.is_held(&roll.roll)) {
        let files = roll.files.saturating_sub(moved(&roll.roll));
        all = all.saturating_add(files);
        deleted = deleted.saturating_add(if manifest.is_trashed(roll) { files } else { 0 });
    }
    (deleted > 0 && deleted.saturating_mul(3) >= all).then_some(deleted)
}

/// What brings back the rest, where somebody else has deleted or changed it.
fn after_a_thief(deleted: Option<u64>) -> String {
    let what = match deleted {
        Some(files) => format!("{} had been deleted, and did not come back", counted(files, "file", "files")),
        None => "Not all files came back".to_owned(),
    };
    format!(
        "{what}. If a thief may have been at one of your studios: start this computer with `{}`, shut that studio out with \
         `{}`, which undoes what was deleted and changed there, and then bring back the rest with \
         `{}`",
        Step::Run,
        Step::RemoveStudio,
        Step::RestoreAll
    )
}

/// Lets in again the vaults that studios had removed, by the authority's word: photos may lie there alone, and a thief may have
/// removed them. Whether there were any.
async fn bring_back(
    engine: &Arc<Engine>,
    phrase: &RecoveryPhrase,
    reporter: &Reporter,
) -> Result<bool, Failure> {
    let removed = engine.core.ask(|node| {
        let members = node.manifest().members();
        let by_studio =
            |node: &&NodeId| members.removed_by(node).is_some_and(|by| !members.is_authority(&by));
        let removed = members.removed().filter(by_studio);
        removed.filter_map(|node| Some((*node, members.ever(node)?.site.clone()))).collect::<Vec<_>>()
    });
    let removed = removed.await?;
    for (node, site) in &removed {
        reporter.notice(format!(
            "A studio had removed the computer {0} at {site}. It belongs to your library again, because some \
             photos may be there alone. If it was stolen, shut it out next: {1}",
            node.short(),
            Step::RemoveStolen { id: node.short() }
        ));
    }
    if removed.is_empty() {
        return Ok(false);
    }
    let nodes: Vec<NodeId> = removed.iter().map(|(node, _)| *node).collect();
    let admit = |(node, site)| Body::Admit(Admit { node, role: Role::Vault, site });
    let admissions = removed.into_iter().map(admit).collect();
    engine.core.settle(Event::SayAs(Box::new(phrase.authority()), admissions)).await?;
    let deadline = Instant::now() + RETURN.min(reporter.patience());
    while Instant::now() < deadline && !reporter.is_cancelled() {
        let nodes = nodes.clone();
        if engine.core.ask(move |node| nodes.iter().all(|id| node.has_synced_with(id))).await? {
            break;
        }
        let phase = "calling the computers that had been shut out".into();
        reporter.progress(Progress { phase, ..Progress::default() });
        tokio::time::sleep(LOOK).await;
    }
    Ok(true)
}

/// When the others last said how much they know: the picture is no older than that.
async fn as_of(engine: &Arc<Engine>) -> Result<Option<String>, Failure> {
    let said = engine.core.ask(|node| {
        let others = node.manifest().heads().filter(|(member, ..)| *member != node.id());
        others.map(|(_, hlc, _)| hlc.millis()).max()
    });
    let text =
        |millis| humantime::format_rfc3339_seconds(UNIX_EPOCH + Duration::from_millis(millis)).to_string();
    Ok(said.await?.map(text))
}

async fn restore_all(
    engine: &Arc<Engine>,
    to: &Path,
    name_template: Option<Template>,
    reporter: &Reporter,
) -> Result<RestoreDoc, Failure> {
    let unusable = |reason| RecoverError::Target { path: to.display().to_string(), reason };
    let to = std::path::absolute(to).map_err(|error| Failure::caused(error, unusable))?;
    let request = Restore { name_template, ..Restore::all(to.into()) };
    restore::restore_files(engine, request, reporter).await
}

/// Waits until the survivor's manifest is here, and the catalogs it names as far as they come. What does not come is
/// no reason to give up: a list of files stands in the shards, too.
async fn hear(engine: &Arc<Engine>, peer: NodeId, reporter: &Reporter) -> Result<(), Failure> {
    let mut deadline = Instant::now() + reporter.patience();
    let (mut before, mut quiet) = ((0, usize::MAX), Instant::now());
    loop {
        let look = move |node: &Node| {
            (node.has_synced_with(&peer), node.manifest().count(), node.missing_catalogs())
        };
        let (heard, records, missing) = engine.core.ask(look).await?;
        if heard && (missing == 0 || quiet.elapsed() >= CATALOGS) {
            return Ok(());
        }
        // As long as something comes in there is no reason to give up.
        if (records, missing) != before {
            before = (records, missing);
            quiet = Instant::now();
            deadline = quiet + reporter.patience();
        }
        reporter.progress(Progress {
            phase: "reading what the others know".into(),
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
