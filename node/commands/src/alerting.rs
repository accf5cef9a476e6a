//! Looks what people are to be told of, and sends it. Each way has at most one message under way, so a dead server keeps nobody else
//! waiting. While nobody is to be told of anything it does not even look.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{CardContents, Failure, NodeError, Signal, blocking, catch_panic, wall_millis};
use safelight_core::node::Node;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_engine::workers::{drives, housekeeping};
use safelight_library::StoredCard;
use safelight_library::ingest::card::{files_of, judge};
use safelight_platform::fs::reserve::LAST_RESERVE;
use safelight_proto::vocabulary::Role;
use safelight_store::Store;
use tokio::task::JoinSet;

use crate::alerts::cards::Card;
use crate::alerts::concerns::Picture;
use crate::alerts::notifier::{Notifier, Parcel};
use crate::alerts::pace;
use crate::alerts::send::send;
use crate::alerts::turns::Peer;
use crate::app::App;
use crate::status;

/// Tells people what they have to know.
pub struct Alerts {
    app: Arc<App>,
    sending: JoinSet<()>,
}

impl Alerts {
    pub fn new(app: &Arc<App>) -> Self {
        Self { app: Arc::clone(app), sending: JoinSet::new() }
    }
}

impl Worker for Alerts {
    const JOB: Job = Job { name: "alerts", activity: "sending alerts" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.app.notifier.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let app = Arc::clone(&self.app);
        let pace = pace::pace(&app.engine.store);
        while self.sending.try_join_next().is_some() {}
        app.notifier.stay_awake(wall_millis(), &pace);
        // Others are told first what was told, so that they do not tell it again.
        housekeeping::publish_node_record(&app.engine).await?;
        if app.notifier.has_ways() {
            for parcel in look(&app).await? {
                self.sending.spawn(deliver(Arc::clone(&app), parcel));
            }
        }
        let saved = blocking(move || save_notes(&app.notifier, &app.engine.store)).await;
        saved.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
        Ok(Next::Within(pace.look()))
    }
}

async fn deliver(app: Arc<App>, parcel: Parcel) {
    let sent = catch_panic("sending", send(&parcel.way.how, &parcel.message)).await;
    let result = sent.unwrap_or_else(|failure| Err(failure.to_string().into()));
    if let Err(reason) = &result {
        tracing::warn!("a message by {} did not arrive: {reason}", parcel.way.name);
    }
    app.notifier.note(&parcel, result, wall_millis(), &pace::pace(&app.engine.store));
    app.notifier.changed.raise();
}

/// Notes a card that people are to be told of once it may be formatted. Blocks.
pub fn expect_card(notifier: &Notifier, store: &Store, StoredCard { shoot, contents, files }: StoredCard) {
    if let Ok(number) = getrandom::u64() {
        let shoot = shoot.iter().map(|id| id.0).collect();
        notifier.expect(Card {
            number,
            shoot,
            files,
            places: Some(contents.places),
            suspects: contents.suspects,
            sources: contents.sources,
            taken_in: wall_millis(),
            safe_since: None,
        });
        // The worker saves them again, and reports a failure.
        let _ = save_notes(notifier, store);
    }
}

/// Saves what was told and which cards wait. Blocks.
fn save_notes(notifier: &Notifier, store: &Store) -> std::io::Result<()> {
    store.reserve().spend(LAST_RESERVE, || notifier.keep_notes())
}

/// What is to be sent now.
async fn look(app: &Arc<App>) -> Result<Vec<Parcel>, Failure> {
    let now = wall_millis();
    let pace = pace::pace(&app.engine.store);
    let cards = cards(app, now).await?;
    // First what fails, then what that means: else a message would call photos safe that were so a moment ago.
    let (peers, mut failing) = app.engine.core.ask(|node| (peers(node), failing(node))).await?;
    failing.extend(
        app.engine
            .volumes
            .ids()
            .iter()
            .filter(|id| app.engine.volumes.has_failed(id))
            .map(ToString::to_string),
    );
    let status = status::snapshot(app, status::Shoots::All).await?;
    let Some(me) = peers.iter().find(|peer| peer.node == app.engine.me) else { return Ok(Vec::new()) };
    let picture = Picture {
        status: &status,
        marker: &app.notifier.marker,
        me: &app.engine.me.to_string(),
        is_studio: app.engine.has_reading_key(),
        failing: &failing,
        cards: &cards,
        phrase_is_due: status.phrase.as_ref().is_some_and(|phrase| phrase.due),
        now,
    };
    Ok(app.notifier.decide(&picture, me, &app.engine.name, &peers, &pace))
}

/// Cards that may be formatted, and are news.
async fn cards(app: &Arc<App>, now: u64) -> Result<Vec<Card>, Failure> {
    let mut judged = BTreeMap::new();
    for card in app.notifier.untold_cards() {
        let places = match card.places {
            Some(files) => files,
            None => files_of(&app.engine, card.shoot_ids(), card.taken_in).await?,
        };
        // Only complete cards are waited for.
        let contents =
            CardContents { places, is_complete: true, suspects: card.suspects, sources: card.sources };
        // A card is judged again and again until its message arrives, which must not list a bucket each time.
        let verdict = drives::asked_at(card.taken_in, judge(&app.library, contents)).await?;
        judged.insert(card.number, verdict.may_format());
    }
    Ok(app.notifier.settle_cards(&judged, now))
}

/// The computers of the library, and whom they reach.
fn peers(node: &Node) -> Vec<Peer> {
    let manifest = node.manifest();
    let peer = |(id, member): (&safelight_proto::id::NodeId, &safelight_core::members::Member)| Peer {
        node: *id,
        is_studio: member.role == Role::Studio,
        is_near: node.is_near(id),
        ways: manifest.node(id).map(|info| info.ways.clone()).unwrap_or_default(),
    };
    manifest.members().iter().map(peer).collect()
}

/// Drives that do not show what they say they hold.
fn failing(node: &Node) -> Vec<String> {
    let failing: BTreeSet<_> = node.failing().map(|(volume, _)| volume).collect();
    failing.into_iter().filter(|volume| node.is_failing(volume)).map(|volume| volume.to_string()).collect()
}
