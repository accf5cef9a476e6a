//! Looks what people are to be told of, and sends it. Each way has at most one message under way, so a dead server keeps nobody else
//! waiting. While nobody is to be told of anything it does not even look.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_core::node::Node;
use safelight_proto::vocabulary::Role;
use tokio::task::JoinSet;

use crate::blobs::blocking;
use crate::commands::failure::Failure;
use crate::commands::ingest::card::{files_of, judge};
use crate::commands::status;
use crate::disk::reserve::LAST;
use crate::driver::wall_millis;
use crate::notify::cards::Card;
use crate::notify::concerns::Picture;
use crate::notify::desk::Parcel;
use crate::notify::send::send;
use crate::notify::turns::Peer;
use crate::settings;
use crate::shell::Shell;
use crate::workers::housekeeping;

/// Tells people what they have to know, until the node stops.
pub async fn keep(shell: Arc<Shell>, name: String) {
    let mut sending: JoinSet<(Parcel, Result<(), String>)> = JoinSet::new();
    loop {
        let pace = settings::pace(&shell.store);
        tokio::select! {
            () = tokio::time::sleep(pace.look()) => {}
            () = shell.desk.bell.notified() => {}
            Some(Ok((parcel, result))) = sending.join_next() => {
                if let Err(reason) = &result {
                    tracing::warn!("a message by {} did not arrive: {reason}", parcel.way.name);
                }
                shell.desk.note(&parcel, result, wall_millis(), &pace);
            }
        }
        shell.desk.stay_awake(wall_millis(), &pace);
        // Others are told first what was told, so that they do not tell it again.
        if housekeeping::tell_node(&shell, &name).await.is_err() {
            return;
        }
        if shell.desk.has_ways() {
            match look(&shell, &name).await {
                Ok(parcels) => parcels.into_iter().for_each(|parcel| {
                    sending.spawn(async move {
                        let (how, message) = (parcel.way.how.clone(), parcel.message.clone());
                        let sent = tokio::spawn(async move { send(&how, &message).await });
                        let broke =
                            |error: tokio::task::JoinError| Err(format!("sending broke off: {error}"));
                        (parcel, sent.await.unwrap_or_else(broke))
                    });
                }),
                Err(error) => tracing::debug!("nobody can be told of anything now: {error}"),
            }
        }
        keep_notes(&shell).await;
    }
}

/// Writes down what was told and which cards wait. A failure is made up for at the next look.
pub async fn keep_notes(shell: &Arc<Shell>) {
    let keeper = Arc::clone(shell);
    let kept = blocking(move || keeper.store.reserve().spend(LAST, || keeper.desk.keep_notes()));
    if let Err(error) = kept.await {
        tracing::debug!("what people were told is not written down yet: {error}");
    }
}

/// What is to be sent now.
async fn look(shell: &Arc<Shell>, name: &str) -> Result<Vec<Parcel>, Failure> {
    let (now, pace) = (wall_millis(), settings::pace(&shell.store));
    let cards = cards(shell, now).await?;
    // First what fails, then what that means: else a message would call photos safe that were so a moment ago.
    let (peers, mut failing) = shell.core.ask(|node| (peers(node), failing(node))).await?;
    failing.extend(
        shell.volumes.ids().iter().filter(|id| shell.volumes.has_failed(id)).map(ToString::to_string),
    );
    let status = status::look(shell, |shoots| Ok(shoots.to_vec())).await?;
    let Some(me) = peers.iter().find(|peer| peer.node == shell.me) else { return Ok(Vec::new()) };
    let picture = Picture {
        status: &status,
        marker: &shell.desk.marker,
        me: &shell.me.to_string(),
        is_studio: shell.reading_key.is_some(),
        failing: &failing,
        cards: &cards,
        phrase_is_due: status.phrase.as_ref().is_some_and(|phrase| phrase.due),
        now,
    };
    Ok(shell.desk.decide(&picture, me, name, &peers, &pace))
}

/// Cards that may be formatted, and are news.
async fn cards(shell: &Arc<Shell>, now: u64) -> Result<Vec<Card>, Failure> {
    let mut safe = Vec::new();
    for card in shell.desk.waiting_cards() {
        let mut files = match card.places {
            Some(files) => files,
            None => files_of(shell, card.shoot_ids(), card.taken_in).await?,
        };
        if judge(shell, &mut files).await?.may_format {
            safe.push(card.number);
        }
    }
    Ok(shell.desk.settle_cards(&safe, now))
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
