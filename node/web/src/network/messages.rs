//! What studio and gateway say to each other when a passage begins, as JSON.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use futures::StreamExt;
use safelight_commands::serving::gateways;
use safelight_net::limits::PASSAGES_PER_PEER;
use safelight_net::{OpenError, Passage};
use safelight_proto::id::NodeId;
use serde::{Deserialize, Serialize};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;

use super::room::Room;
use super::state::Welcome;
use super::{Network, deposits, gateway, studio};
use crate::deposit;

/// Passages whose question is not answered yet. A further one is dropped, and opened again.
const MAX_UNANSWERED: usize = 64;

#[derive(Serialize, Deserialize)]
#[serde(tag = "ask", rename_all = "kebab-case")]
pub enum Question {
    /// A studio, every few seconds: pass me the clients that ask for this name, or for none.
    Offer {
        name: Option<String>,
        /// What links call the studios that it replaces.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        former: Vec<String>,
    },
    /// A studio: no more.
    Leave,
    /// A gateway: this client's connection follows.
    Client { ip: IpAddr },
    /// A studio: are you a gateway?
    Describe,
    /// A studio, of what it leaves at the gateway. Bytes may follow the answer, and then comes a reply.
    Deposit { request: deposit::Request },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "answer", rename_all = "kebab-case")]
pub enum Answer {
    Yes,
    Welcome(Welcome),
    NameTaken,
    NoAddress,
    /// Also what is not understood.
    No,
}

pub async fn ask(
    network: &Network,
    node: NodeId,
    question: Question,
) -> Result<(Answer, Passage), OpenError> {
    let question = serde_json::to_vec(&question).expect("plain JSON");
    let (answer, passage) = gateways::open_passage(&network.engine, node, &question).await?;
    Ok((serde_json::from_slice(&answer).unwrap_or(Answer::No), passage))
}

/// Answers members for as long as it is polled.
pub async fn answer(network: &Arc<Network>) {
    let mut passages = gateways::passages(&network.engine);
    let mut tasks = JoinSet::new();
    let unanswered = Arc::new(Semaphore::new(MAX_UNANSWERED));
    let clients = Arc::new(Room::new(PASSAGES_PER_PEER));
    while let Some((from, passage)) = passages.next().await {
        while tasks.try_join_next().is_some() {}
        if let Ok(permit) = Arc::clone(&unanswered).try_acquire_owned() {
            tasks.spawn(answer_one(Arc::clone(network), from, passage, permit, Arc::clone(&clients)));
        }
    }
}

async fn answer_one(
    network: Arc<Network>,
    from: NodeId,
    mut passage: Passage,
    unanswered: OwnedSemaphorePermit,
    clients: Arc<Room>,
) -> io::Result<()> {
    let state = network.state();
    let behind = state.behind.as_ref().filter(|behind| behind.gateway == from);
    let mut client = None;
    let answer = match serde_json::from_slice(&passage.hear().await?) {
        Ok(Question::Offer { name, former }) => gateway::take_on(&network, from, name, former).await,
        Ok(Question::Leave) => {
            network.studios.forget(from);
            deposits::clear(&network, from).await;
            Answer::Yes
        }
        Ok(Question::Describe) => gateway::welcome(&network, None).map_or(Answer::No, Answer::Welcome),
        Ok(Question::Deposit { request }) if gateway::is_studio(&network, from).await => {
            return deposits::answer(&network, from, request, passage).await;
        }
        Ok(Question::Client { ip }) if behind.is_some() => {
            client = clients.enter(ip, PASSAGES_PER_PEER).await.map(|seat| (ip, seat));
            if client.is_some() { Answer::Yes } else { Answer::No }
        }
        _ => Answer::No,
    };
    passage.say(&serde_json::to_vec(&answer)?).await?;
    drop(unanswered);
    match client.zip(behind) {
        Some(((ip, seat), behind)) => studio::receive(&network, behind, passage, ip, seat).await,
        // The asking side ends it, so that the answer is not cut off.
        None => drop(passage.hear().await),
    }
    Ok(())
}
