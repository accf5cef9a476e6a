//! Asking a member to be let in, over a network of this command's own.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use bytes::Bytes;
use safelight_common::{Failure, Notice, Progress, Reporter, Step, notice};
use safelight_core::manifest::{Change, Manifest};
use safelight_net::{Address, Channel, Endpoint, Net, NetConfig, NetError, NetEvent, NetHandle, everywhere};
use safelight_proto::id::{LibraryId, NodeId};
use safelight_proto::message::{Comparison, JoinReply, JoinRequest};
use safelight_proto::record::Record;
use tokio::sync::mpsc::Receiver;

use super::error::{JoinError, refused, unexpected};

/// Between two attempts to reach the other node.
pub(super) const PAUSE: Duration = Duration::from_millis(500);

/// What helps where the inviting computer lets nobody in.
pub(super) fn call_me() -> Notice {
    notice!(
        "The other computer has not answered yet. If this one has a public address, run this on the other \
         computer: {}, where HOST is the name or address of this one",
        Step::CallNode
    )
}

/// Nodes near by are listened for so long: until then all have had time to answer.
const NEIGHBOURS: Duration = Duration::from_secs(4);
/// As long as none has answered, it is this: wireless networks lose questions.
const NO_NEIGHBOURS: Duration = Duration::from_secs(15);

/// An answer to a join request is waited for so long.
const ANSWER: Duration = Duration::from_secs(30);

/// One try to reach the other computer has this long at least.
const LEAST_TRY: Duration = Duration::from_secs(3);
/// Between two looks at whether people on the inviting side have compared the short code.
const LOOK: Duration = Duration::from_secs(1);

/// While they do, the inviting node may be silent for so long: it may restart, or lose its network for a while. As long as
/// it answers, the newcomer waits, until the invite expires.
const SILENCE: Duration = Duration::from_secs(600);

/// Asks a member to be let in; gives the records that prove membership of both, and the reading key for a studio.
pub async fn ask_in(
    secret: [u8; 32],
    addresses: &[String],
    expected: Option<NodeId>,
    request: &JoinRequest,
    reporter: &Reporter,
) -> Result<(Vec<Record>, Option<[u8; 32]>), Failure> {
    let addresses = usable(addresses)?;
    let (net, _events) = network(secret, request.library, false).await?;
    let reply = converse(&net, &addresses, expected, request, reporter).await;
    net.shutdown().await;
    welcomed(request.library, reply?)
}

/// What a welcome brings.
pub(super) fn welcomed(
    library: LibraryId,
    reply: JoinReply,
) -> Result<(Vec<Record>, Option<[u8; 32]>), Failure> {
    match reply {
        JoinReply::Refused(reason) => Err(refused(&reason)),
        JoinReply::Confirm { .. } | JoinReply::Library(_) => {
            Err(unexpected("it asks for information that this computer does not have"))
        }
        JoinReply::Welcome { records, reading_key } => {
            let parse = |bytes: &Vec<u8>| Record::parse(library, bytes);
            let records = records.iter().map(parse).collect::<Result<Vec<_>, _>>();
            Ok((records.map_err(|error| unexpected(&error.to_string()))?, reading_key))
        }
    }
}

/// Those of the addresses that can be dialled; an error if none can.
pub(super) fn usable(addresses: &[String]) -> Result<Vec<Address>, Failure> {
    let addresses: Vec<Address> = addresses.iter().filter_map(|text| text.parse().ok()).collect();
    if addresses.is_empty() { Err(JoinError::NoAddress.into()) } else { Ok(addresses) }
}

/// A network for a machine that is no member yet. With `mdns` it finds its neighbours.
pub(super) async fn network(
    secret: [u8; 32],
    library: LibraryId,
    mdns: bool,
) -> Result<(NetHandle, Receiver<NetEvent>), Failure> {
    network_at(everywhere(), secret, library, mdns).await
}

pub(super) async fn network_at(
    listen: Vec<SocketAddr>,
    secret: [u8; 32],
    library: LibraryId,
    mdns: bool,
) -> Result<(NetHandle, Receiver<NetEvent>), Failure> {
    let config = |listen| NetConfig {
        secret,
        listen,
        called: None,
        library,
        mdns,
        asks_router: false,
        pings_seldom: false,
    };
    // On a known port, so that it can be called. Another node may have it on this machine.
    let started = match Net::start(config(listen)).await {
        Err(NetError::Listen(_)) => Net::start(config(vec![([0, 0, 0, 0], 0).into()])).await,
        started => started,
    };
    started.map_err(|error| Failure::caused(error, |reason| JoinError::NotReached { reason }))
}

/// Who answers at an address. What it is has to be proven.
pub async fn who_answers(
    secret: [u8; 32],
    library: LibraryId,
    endpoint: &Endpoint,
    reporter: &Reporter,
) -> Result<NodeId, Failure> {
    let (net, _events) = network(secret, library, false).await?;
    let deadline = Instant::now() + reporter.patience();
    let found = loop {
        match net.call(endpoint.clone()).await {
            Err(_) if Instant::now() < deadline && !reporter.is_cancelled() => {
                tokio::time::sleep(PAUSE).await
            }
            found => break found,
        }
    };
    net.shutdown().await;
    found.map_err(|error| Failure::caused(error, |reason| JoinError::NotReached { reason }))
}

/// The nodes that make themselves known in this home or office.
pub async fn neighbours(secret: [u8; 32], library: LibraryId) -> Result<Vec<Address>, Failure> {
    let (net, mut events) = network(secret, library, true).await?;
    let begun = Instant::now();
    let mut found = Vec::new();
    loop {
        let patience = if found.is_empty() { NO_NEIGHBOURS } else { NEIGHBOURS };
        match tokio::time::timeout_at((begun + patience).into(), events.recv()).await {
            Ok(Some(NetEvent::Discovered { address, .. })) => found.push(address),
            Ok(Some(_)) => {}
            Ok(None) | Err(_) => break,
        }
    }
    net.shutdown().await;
    Ok(found)
}

/// Asks, and asks again while the people on the inviting side have not answered yet.
pub(super) async fn converse(
    net: &NetHandle,
    addresses: &[Address],
    expected: Option<NodeId>,
    request: &JoinRequest,
    reporter: &Reporter,
) -> Result<JoinReply, Failure> {
    reporter.progress(Progress { phase: "connecting to the other computer".into(), ..Progress::default() });
    let mut patience = reporter.patience();
    let mut is_waiting = false;
    loop {
        let deadline = Instant::now() + patience;
        let find = async || match reach(net, addresses, deadline, reporter).await? {
            peer if expected.is_some_and(|expected| expected != peer) => {
                Err(JoinError::AnotherAnswers.into())
            }
            peer => Ok((peer, ())),
        };
        let site = match ask(net, request, deadline, reporter, find).await? {
            (JoinReply::Confirm { site, .. }, ()) if request.comparison == Comparison::Equal => site,
            (reply, ()) => return Ok(reply),
        };
        if !std::mem::replace(&mut is_waiting, true) {
            patience = SILENCE.max(patience);
            let phase = format!("waiting for the people at {site} to compare the short code");
            reporter.progress(Progress { phase, ..Progress::default() });
        }
        if reporter.is_cancelled() {
            return Err(JoinError::NotComparedYet { place: site.to_string() }.into());
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// What the member that `find` connects to answers, and what else `find` gives. A connection may end just when it is needed,
/// as when this computer has the address of a lost one, and the member has called that; then it is asked anew.
pub(super) async fn ask<T>(
    net: &NetHandle,
    request: &JoinRequest,
    deadline: Instant,
    reporter: &Reporter,
    find: impl AsyncFn() -> Result<(NodeId, T), Failure>,
) -> Result<(JoinReply, T), Failure> {
    let question = Bytes::from(request.encode());
    loop {
        let (member, found) = find().await?;
        match net.request(member, Channel::Join, question.clone(), ANSWER).await {
            Ok(answer) => {
                let reply = JoinReply::decode(&answer);
                let reply =
                    reply.map_err(|error| Failure::caused(error, |what| JoinError::Unexpected { what }))?;
                return Ok((reply, found));
            }
            Err(error) if error.may_pass() && Instant::now() < deadline && !reporter.is_cancelled() => {
                tracing::debug!(%error, "asking again");
                tokio::time::sleep(PAUSE).await;
            }
            Err(error) => return Err(Failure::caused(error, |reason| JoinError::NoAnswer { reason })),
        }
    }
}

/// The node at these addresses, connected.
async fn reach(
    net: &NetHandle,
    addresses: &[Address],
    deadline: Instant,
    reporter: &Reporter,
) -> Result<NodeId, Failure> {
    let mut missed = None;
    loop {
        // One try has its time, also at the end.
        let until = deadline.max(Instant::now() + LEAST_TRY);
        match tokio::time::timeout_at(until.into(), net.dial(addresses.to_vec())).await {
            Ok(Ok(peer)) => return Ok(peer),
            Ok(Err(error)) => {
                let is_first = missed.replace(error.to_string()).is_none();
                if is_first && Instant::now() < deadline {
                    reporter.notice(call_me());
                }
            }
            Err(_) => {}
        }
        if Instant::now() >= deadline || reporter.is_cancelled() {
            let reason = missed.unwrap_or_else(|| "nothing answered in time".into());
            return Err(JoinError::NotReached { reason }.into());
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// The membership that records prove.
pub fn checked(library: LibraryId, records: &[Record]) -> Result<Manifest, Failure> {
    let mut manifest = Manifest::new(library);
    for record in records {
        manifest.merge(record.clone(), &mut Change::default());
    }
    match manifest.members().reading_public() {
        Some(_) => Ok(manifest),
        None => Err(unexpected("it cannot prove that it belongs to the library")),
    }
}

#[cfg(test)]
mod tests {
    use safelight_proto::message::Proof;
    use safelight_proto::vocabulary::Site;

    use super::*;

    async fn start(seed: u8) -> (NetHandle, Receiver<NetEvent>) {
        let config = NetConfig {
            secret: [seed; 32],
            listen: vec![([127, 0, 0, 1], 0).into()],
            called: None,
            library: LibraryId([7; 32]),
            mdns: false,
            asks_router: false,
            pings_seldom: false,
        };
        Net::start(config).await.expect("a network on loopback")
    }

    #[tokio::test]
    async fn a_question_that_was_lost_is_asked_again() {
        let (member, mut events) = start(1).await;
        let (newcomer, _events) = start(2).await;
        let request = JoinRequest {
            library: LibraryId([7; 32]),
            proof: Proof::Invite([3; 16]),
            site: Site::new("attic").unwrap(),
            name: "nas".into(),
            comparison: Comparison::Open,
            records: Vec::new(),
        };
        let mut questions = 0;
        let answers = async {
            while let Some(event) = events.recv().await {
                let NetEvent::Request { reply, .. } = event else { continue };
                questions += 1;
                if questions > 1 {
                    reply.send(JoinReply::Refused("enough of you".into()).encode().into());
                }
            }
        };
        let (reporter, _reports) = Reporter::new(Duration::from_secs(60));
        let addresses = member.addresses();
        let asked = tokio::select! {
            () = answers => unreachable!("the member's network stays"),
            asked = converse(&newcomer, &addresses, Some(member.node()), &request, &reporter) => asked.unwrap(),
        };
        assert_eq!((asked, questions), (JoinReply::Refused("enough of you".into()), 2));
    }
}
