//! What a removal means: what stays, what is taken back, and what whoever has the machine can do and cannot.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::notice::public;
use safelight_common::{Failure, Notice, Step, Verdict, notice, units};
use safelight_core::event::Confirmed;
use safelight_core::node::Node;
use safelight_engine::resolve::NameError;
use safelight_library::shoots::ShootView;
use safelight_proto::id::{NodeId, Prefix};
use safelight_proto::record::{Body, Record, RuleInfo, Trash};
use safelight_proto::vocabulary::Role;

use super::document::{RemovalDoc, SetRuleDoc};
use super::error::RemoveError;
use crate::overview::local::Local;
use crate::overview::nodes::{self, NodeDoc, NodeState};

/// The nodes that `gone` had let in or removed, and that people say do not belong, by name or id.
pub fn strangers_of(node: &Node, gone: &NodeId, texts: &[String]) -> Result<BTreeSet<NodeId>, Failure> {
    let legacy = node.legacy(gone);
    let concerned: BTreeSet<NodeId> =
        legacy.iter().filter_map(|r| admitted(r).or_else(|| ended(r))).collect();
    let find = |text: &String| {
        let is_it = |id: &&NodeId| {
            [node.name_of(id), named_anyhow(node, id), with_id(node, id)].contains(text)
                || Prefix::parse(text).is_some_and(|prefix| prefix.matches(*id))
        };
        let mut found = concerned.iter().filter(is_it);
        let only = found.next().filter(|_| found.next().is_none());
        only.copied().ok_or_else(|| Failure::from(RemoveError::NotConcerned { name: text.clone() }))
    };
    texts.iter().map(find).collect()
}

pub fn describe(
    node: &Node,
    id: &NodeId,
    role: Role,
    confirmed: &Confirmed,
    shoots: &[ShootView],
    here: &Local,
) -> Result<RemovalDoc, Failure> {
    let manifest = node.manifest();
    let removed = nodes::nodes(node, here).into_iter().find(|doc| doc.id == id.to_string());
    let is_cut_off = removed.is_none();
    let removed =
        removed.or_else(|| cut_off_vault(node, id)).ok_or_else(|| NameError::NoNode { node: id.short() })?;
    let legacy = node.legacy(id);
    let own = || legacy.iter().filter(|record| record.author == *id);
    let let_in: BTreeSet<NodeId> = own().filter_map(admitted).collect();
    let (out, back): (BTreeSet<NodeId>, BTreeSet<NodeId>) =
        own().filter_map(ended).partition(|id| confirmed.strangers.contains(id));
    let latest = own().filter_map(deletion);
    let by_roll: BTreeMap<_, _> =
        latest.chain(manifest.unmerging_trash(id)).map(|trash| (trash.roll, Body::Trash(trash))).collect();
    let (undone, deleted): (Vec<&Body>, Vec<&Body>) = by_roll
        .values()
        .partition(|body| !confirmed.deletions && node.can_be_undone(body, id, &confirmed.strangers));
    let kept: BTreeSet<_> = own().filter_map(rule_set).map(|said| said.shoot).collect();
    let weakened = manifest.rules_set_by(id).filter(|said| !kept.contains(&said.shoot));
    let members = manifest.members();
    let buckets = node.tended_by(id);
    let stay = |id: &&NodeId| {
        members.get(id).is_some() && !buckets.contains(id) && !confirmed.strangers.contains(id)
    };
    let (shards, bytes) = on_volumes_of(node, id);
    let studios =
        members.iter().filter(|(other, member)| member.role == Role::Studio && *other != id).count();
    let holds = match is_cut_off {
        true => "the pieces on its drives".to_owned(),
        false => format!("{} ({})", units::counted(shards, "piece", "pieces"), units::bytes(bytes)),
    };
    let (mut can, cannot) = plainly(role, &holds);
    let names: BTreeSet<String> = buckets.iter().map(|bucket| node.name_of(bucket)).collect();
    can.extend(names.iter().map(|name| {
        notice!(
            "erase unlocked files in the bucket {}, until you delete its keys at the provider. Create new keys, \
             and add the bucket again with them",
            public(&name)
        )
    }));
    // A bucket's node may have been replaced by one that nobody has heard from since.
    let own_claims = manifest.claimed_volumes().filter(|(by, info)| by == id && info.bucket.is_some());
    let hosted = manifest.each_volume().filter(|(host, _)| host == id || buckets.contains(host));
    let mut volumes = hosted.chain(own_claims).map(|(_, info)| info.volume);
    Ok(RemovalDoc {
        removed,
        needs_phrase: false,
        preview: false,
        adopted: legacy.len() as u64,
        shards,
        bytes,
        can,
        cannot,
        let_in: let_in.iter().filter(stay).map(|id| told_apart(node, id)).collect(),
        had_removed: out.iter().map(ToString::to_string).collect(),
        back: back.iter().map(|id| with_id(node, id)).collect(),
        had_lost: own().filter_map(given_up).map(|id| node.name_of(&id)).collect(),
        rules: own().filter_map(rule_set).map(|said| rule_doc(shoots, said)).collect(),
        rules_undone: weakened.map(|said| rule_doc(shoots, said)).collect(),
        deletions: deleted.len() as u64,
        undeleted: undone.len() as u64,
        studios: studios as u64,
        may_hold_unknown_work: is_cut_off || volumes.any(|volume| node.may_hold_unknown_work(&volume)),
        may_miss_changes: role == Role::Studio
            && (!node.has_synced_with_all()
                || node.silent().any(|other| other != *id && !node.tended_by(id).contains(&other))),
        // Not assessed until the removal is done.
        verdict: Verdict::AtRisk,
        shoots: Vec::new(),
    })
}

fn cut_off_vault(node: &Node, id: &NodeId) -> Option<NodeDoc> {
    Some(NodeDoc {
        id: id.to_string(),
        name: node.manifest().cut_off().remove(id)?.to_owned(),
        site: "an unknown place".into(),
        role: Role::Vault.to_string(),
        state: NodeState::Unseen,
        leaving: false,
        addresses: Vec::new(),
        way: None,
        version: None,
    })
}

/// The name of a member, with its id where another has the same name: a thief may call his machine like a friend's.
fn told_apart(node: &Node, id: &NodeId) -> String {
    let members = node.manifest().members();
    let named_alike = members.iter().filter(|(other, _)| node.name_of(other) == node.name_of(id)).count();
    if named_alike > 1 { with_id(node, id) } else { node.name_of(id) }
}

fn with_id(node: &Node, id: &NodeId) -> String {
    format!("{} ({})", named_anyhow(node, id), id.short())
}

/// A node that is no member now: its name is known to those alone who knew it as one.
fn named_anyhow(node: &Node, id: &NodeId) -> String {
    let former = node.manifest().former_members().find(|(former, _)| former == id);
    let site = node.manifest().members().ever(id).map(|member| format!(" at {}", member.site));
    let name = former.map_or_else(|| node.name_of(id), |(_, name)| name.to_owned());
    format!("{name}{}", site.unwrap_or_default())
}

fn admitted(record: &Record) -> Option<NodeId> {
    match &record.body {
        Body::Admit(admit) => Some(admit.node),
        _ => None,
    }
}

fn ended(record: &Record) -> Option<NodeId> {
    match &record.body {
        Body::Remove(remove) => Some(remove.node),
        _ => None,
    }
}

fn given_up(record: &Record) -> Option<NodeId> {
    match &record.body {
        Body::Lost(lost) if lost.lost => Some(lost.node),
        _ => None,
    }
}

fn rule_set(record: &Record) -> Option<&RuleInfo> {
    match &record.body {
        Body::Rule(said) => Some(said),
        _ => None,
    }
}

fn rule_doc(shoots: &[ShootView], said: &RuleInfo) -> SetRuleDoc {
    let of = |id| shoots.iter().find(|shoot| shoot.ids.contains(&id));
    SetRuleDoc {
        shoot: said.shoot.map(|id| id.to_string()),
        name: said.shoot.and_then(of).and_then(|shoot| shoot.name.clone()),
        rule: said.rule.to_string(),
    }
}

fn deletion(record: &Record) -> Option<Trash> {
    match &record.body {
        Body::Trash(trash) if trash.all || !trash.hidden.is_empty() => Some(trash.clone()),
        _ => None,
    }
}

/// Shards on the volumes of `id` by its own word, and their bytes.
fn on_volumes_of(node: &Node, id: &NodeId) -> (u64, u64) {
    let manifest = node.manifest();
    let (mut shards, mut bytes) = (0, 0);
    for (roll, _) in manifest.rolls() {
        for (coding, held) in manifest.holdings(&roll.roll) {
            let of_it = held.iter().filter(|(volume, _)| manifest.host_of(volume) == Some(*id));
            let count: u64 = of_it.map(|(_, indexes)| indexes.len() as u64).sum();
            shards += count;
            bytes += count * manifest.coding(&roll.roll, &coding).map_or(0, |coding| coding.shard_bytes);
        }
    }
    (shards, bytes)
}

/// What whoever has the machine can still do, and what not.
fn plainly(role: Role, holds: &str) -> (Vec<Notice>, Vec<Notice>) {
    let can = match role {
        Role::Vault => vec![
            notice!("keep {}, but not read them, because it never had the key", public(&holds)),
            "see how large the library is, when files were added, and the names and addresses of your computers"
                .into(),
        ],
        Role::Studio => vec![
            notice!(
                "read the photos on its drives ({}) and all file names, because it has the library's reading key",
                public(&holds)
            ),
            "read any other backup drive of yours that they obtain".into(),
            notice!(
                "use the client links and sign-ins of all your studios, until you end them with `{}`",
                Step::Lockout
            ),
        ],
    };
    let mut cannot = vec![
        "read, change or delete anything on your other computers".into(),
        "rejoin your library, because its key is blocked for good".into(),
    ];
    if role == Role::Studio {
        cannot.push(
            "take over the library or invite other computers, because it does not have the recovery phrase"
                .into(),
        );
    }
    (can, cannot)
}
