//! A computer of the library that survived: where it is, and that it lets this one in.

use safelight_common::notice::public;
use safelight_common::{Failure, Notice, Progress, Reporter, Step, notice, wall_millis};
use safelight_core::members::Members;
use safelight_core::seal::RecoveryPhrase;
use safelight_engine::provision::make::NodePlan;
use safelight_net::{Address, Endpoint};
use safelight_proto::id::NodeId;
use safelight_proto::message::{Comparison, JoinRequest, Proof};
use safelight_proto::record::{Admit, Body, Hlc, Record};
use safelight_proto::vocabulary::Role;

use super::error::RecoverError;
use crate::join::ask::{ask_in, checked, neighbours, who_answers};

/// Where survivors may be found: at the addresses that people typed, or near by.
pub(super) async fn survivors(
    secret: [u8; 32],
    typed: &[String],
    phrase: &RecoveryPhrase,
    reporter: &Reporter,
) -> Result<Vec<Address>, Failure> {
    if typed.is_empty() {
        let phase = "looking for computers of your library in this network".into();
        reporter.progress(Progress { phase, ..Progress::default() });
        return neighbours(secret, phrase.library()).await;
    }
    let mut survivors = Vec::new();
    for text in typed {
        if let Ok(address) = text.parse::<Address>() {
            survivors.push(address);
            continue;
        }
        let endpoint: Endpoint = text.parse().map_err(|reason| RecoverError::BadAddress { reason })?;
        match who_answers(secret, phrase.library(), &endpoint, reporter).await {
            Ok(node) => survivors.extend(endpoint.addresses(node)),
            // Another one may answer.
            Err(failure) if typed.len() > 1 => {
                reporter.notice(notice!("{}: {}", public(&text), failure.message))
            }
            Err(failure) => {
                return Err(Failure::caused(failure.message, |reason| RecoverError::NoWayIn { reason }));
            }
        }
    }
    Ok(survivors)
}

/// Finds a survivor that lets this node in; gives its id and the records that prove it belongs.
pub(super) async fn knock(
    secret: [u8; 32],
    peers: &[Address],
    phrase: &RecoveryPhrase,
    plan: &NodePlan,
    records: &[Record],
    reporter: &Reporter,
) -> Result<(NodeId, Vec<Record>), Failure> {
    let mut request = JoinRequest {
        library: phrase.library(),
        proof: Proof::Admit(records[1].bytes.to_vec()),
        site: plan.site.clone(),
        name: plan.name.clone(),
        comparison: Comparison::Open,
        records: Vec::new(),
    };
    let mut last = Failure::from(RecoverError::NoPeer);
    for (node, peer) in by_node(peers) {
        let mut proofs = match ask_in(secret, &peer, Some(node), &request, reporter).await {
            Ok((proofs, _)) => proofs,
            Err(failure) => {
                last = failure;
                continue;
            }
        };
        let members = checked(phrase.library(), &[records, &proofs].concat())?;
        let was_member = members.members().get(&node).is_some();
        if let Some(admission) = authoritys_admission(members.members(), &proofs, node, phrase) {
            if !was_member {
                reporter.notice(let_in_again(members.members(), node));
                request.records = records.iter().chain([&admission]).map(|r| r.bytes.to_vec()).collect();
                proofs.extend(ask_in(secret, &peer, Some(node), &request, reporter).await?.0);
            }
            proofs.push(admission);
        }
        if checked(phrase.library(), &[records, &proofs].concat())?.members().get(&node).is_some() {
            return Ok((node, proofs));
        }
        last = Failure::from(RecoverError::OtherLibrary);
    }
    Err(Failure::caused(last.message, |reason| RecoverError::NoWayIn { reason }))
}

/// The nodes that may be found at these addresses, with all that lead to each. One of those may lead nowhere.
fn by_node(addresses: &[Address]) -> Vec<(NodeId, Vec<String>)> {
    let mut nodes: Vec<(NodeId, Vec<String>)> = Vec::new();
    for address in addresses {
        match nodes.iter_mut().find(|(node, _)| *node == address.node()) {
            Some((_, found)) => found.push(address.to_string()),
            None => nodes.push((address.node(), vec![address.to_string()])),
        }
    }
    nodes
}

/// The authority's own word that the survivor `node` belongs to the library, unless there is one, or one against it. A thief at
/// a studio may have shut it out, or may do so while the photos come back: that word outdoes every studio's.
fn authoritys_admission(
    members: &Members,
    proofs: &[Record],
    node: NodeId,
    phrase: &RecoveryPhrase,
) -> Option<Record> {
    let by_authority = members.removed_by(&node).is_some_and(|by| members.is_authority(&by));
    if by_authority || members.is_the_authoritys(&node) {
        return None;
    }
    let site = proofs.iter().rev().find_map(|record| match &record.body {
        Body::Admit(admit) if admit.node == node => Some(admit.site.clone()),
        _ => None,
    })?;
    let admit = Body::Admit(Admit { node, role: Role::Vault, site });
    Some(Record::sign(phrase.library(), Hlc::at(wall_millis()), admit, &phrase.authority()))
}

/// What a person has to know whose survivor had been shut out.
fn let_in_again(members: &Members, node: NodeId) -> Notice {
    match members.removed_by(&node) {
        Some(by) => notice!(
            "The studio {} had removed this computer from your library. Your phrase has added it again. If that \
             studio was stolen, remove it next: {}",
            public(&by.short()),
            Step::RemoveStolen { id: by.short() }
        ),
        None => {
            notice!("The computer that invited this one was removed. Your phrase has added this one again.")
        }
    }
}
