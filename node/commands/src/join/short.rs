//! What a code stands for. A short one names only the ways to the inviter, who is asked for the rest.

use std::time::Instant;

use futures::future::select_ok;
use safelight_common::{Failure, Progress, Reporter};
use safelight_net::{Address, Endpoint, NetHandle};
use safelight_proto::id::{LibraryId, NodeId};
use safelight_proto::invite::{Door, Invite, InviteError, ShortInvite};
use safelight_proto::limit;
use safelight_proto::message::{Comparison, JoinReply, JoinRequest, Proof};
use safelight_proto::vocabulary::Site;

use super::ask::{PAUSE, ask, call_me};
use super::error::{JoinError, check_expiry, refused, unexpected};

/// Stands for the library until the inviter has named it.
pub(super) const UNKNOWN_LIBRARY: LibraryId = LibraryId([0; 32]);

/// An invite as it was typed.
pub(super) enum Code {
    Short(ShortInvite),
    Long(Invite),
}

impl Code {
    /// Reads either form, and refuses one that has expired.
    pub fn read(text: &str) -> Result<Self, Failure> {
        if let Ok(short) = text.parse::<ShortInvite>() {
            check_expiry(short.expires)?;
            if short.doors.is_empty() {
                return Err(JoinError::NoAddress.into());
            }
            return Ok(Self::Short(short));
        }
        let bad = |error: InviteError| Failure::caused(error, |reason| JoinError::BadCode { reason });
        let long: Invite = text.parse().map_err(bad)?;
        check_expiry(long.expires)?;
        Ok(Self::Long(long))
    }

    pub fn secret(&self) -> [u8; 16] {
        match self {
            Self::Short(short) => ShortInvite::secret(&short.seed),
            Self::Long(long) => long.secret,
        }
    }

    /// The whole invite. For a short code the inviter is asked.
    pub async fn open(self, net: &NetHandle, reporter: &Reporter) -> Result<Invite, Failure> {
        match self {
            Self::Short(short) => ask_inviter(net, &short, reporter).await,
            Self::Long(long) => Ok(long),
        }
    }
}

/// Asks which library an invite is for. It changes nothing at the inviter.
pub(super) fn which_library(secret: [u8; 16]) -> JoinRequest {
    JoinRequest {
        library: UNKNOWN_LIBRARY,
        proof: Proof::Invite(secret),
        site: Site::new("new").expect("a fine name"),
        name: "new".into(),
        comparison: Comparison::Open,
        records: Vec::new(),
    }
}

/// Finds the inviter through one of its doors, or is called by it, and learns which library it is.
async fn ask_inviter(net: &NetHandle, short: &ShortInvite, reporter: &Reporter) -> Result<Invite, Failure> {
    let secret = ShortInvite::secret(&short.seed);
    let request = which_library(secret);
    let deadline = Instant::now() + reporter.patience();
    let find = async || {
        let (inviter, addresses) = tokio::select! {
            found = find_inviter(net, short, deadline, reporter) => found?,
            found = until_called(net, short) => found,
        };
        Ok((inviter, (inviter, addresses)))
    };
    match ask(net, &request, deadline, reporter, find).await? {
        (JoinReply::Library(library), (inviter, addresses)) => {
            // The door that answered first need not be the best one, or stay open.
            let direct =
                short.doors.iter().filter(|door| !matches!(door, Door::Relay(..))).flat_map(endpoint_of);
            let others = direct.flat_map(|endpoint| endpoint.addresses(inviter));
            let others = others.filter(|other| !addresses.contains(other));
            let all = addresses.iter().cloned().chain(others).take(limit::ADDRESSES);
            let addresses = all.map(|address| address.to_string()).collect();
            Ok(Invite { library, inviter, addresses, secret, role: short.role, expires: short.expires })
        }
        (JoinReply::Refused(reason), _) => Err(refused(&reason)),
        _ => Err(unexpected("it did not identify its library")),
    }
}

/// Waits for `nodes call` at the inviter.
async fn until_called(net: &NetHandle, short: &ShortInvite) -> (NodeId, Vec<Address>) {
    loop {
        tokio::time::sleep(PAUSE).await;
        let inviter = net.connected().into_iter().find(|(node, _)| node.0.starts_with(&short.inviter));
        if let Some((node, connection)) = inviter {
            return (node, vec![connection.address]);
        }
    }
}

async fn find_inviter(
    net: &NetHandle,
    short: &ShortInvite,
    deadline: Instant,
    reporter: &Reporter,
) -> Result<(NodeId, Vec<Address>), Failure> {
    let mut told = false;
    reporter.progress(Progress { phase: "connecting to the other computer".into(), ..Progress::default() });
    loop {
        let tries = short.doors.iter().map(|door| Box::pin(enter(net, door, short.inviter)));
        let reason = match select_ok(tries).await {
            Ok((found, _)) => return Ok(found),
            Err(reason) => reason,
        };
        if Instant::now() >= deadline || reporter.is_cancelled() {
            return Err(JoinError::NotReached { reason }.into());
        }
        if !std::mem::replace(&mut told, true) {
            reporter.notice(call_me());
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Connects through a door to the node whose id begins so; gives all of it, and where it is.
async fn enter(net: &NetHandle, door: &Door, inviter: [u8; 16]) -> Result<(NodeId, Vec<Address>), String> {
    let endpoint = endpoint_of(door)?;
    let node = net.call(endpoint.clone()).await.map_err(|error| error.to_string())?;
    let Door::Relay(.., rest) = door else {
        let found = node.0.starts_with(&inviter).then(|| (node, endpoint.addresses(node).to_vec()));
        return found.ok_or("a different computer answered there".into());
    };
    let target = NodeId([inviter, *rest].concat().try_into().expect("two halves"));
    let through: Vec<_> =
        endpoint.addresses(node).iter().filter_map(|relay| relay.through_to(target)).collect();
    let reached = net.dial(through.clone()).await.map_err(|error| error.to_string())?;
    Ok((reached, through))
}

fn endpoint_of(door: &Door) -> Result<Endpoint, String> {
    match door {
        Door::V4(ip, port) | Door::Relay(ip, port, _) => Ok(Endpoint::at((*ip).into(), *port)),
        Door::V6(ip, port) => Ok(Endpoint::at((*ip).into(), *port)),
        Door::Name(name, port) => format!("{name}:{port}").parse(),
    }
}
