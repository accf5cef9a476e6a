//! What a host sees of its guests: no shoot, and no file.

use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::{bytes, moment, plain, rfc3339};
use safelight_common::{Notice, Step, Verdict, notice, wall_millis};
use safelight_core::node::{Condition, Node};
use safelight_core::safety::{self, Action, Computer, Evidence, Shards, Shoot};
use safelight_engine::Engine;
use safelight_engine::hosting::Hosting;
use safelight_engine::hosting::NOTICE_MS;
use safelight_library::shoots::all_shoots;
use safelight_proto::record::Leaver;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// `guests`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct GuestsDoc {
    /// By name.
    pub guests: Vec<GuestDoc>,
}

/// Another library that this computer gives room to.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct GuestDoc {
    /// What the host calls it.
    pub name: String,
    /// The folder with its pieces.
    pub folder: String,
    /// Bytes of those.
    pub used_bytes: u64,
    /// The most that it may store.
    pub limit_bytes: u64,
    /// Bytes that it has deleted or moved, and that stay until the host releases them.
    #[serde(default)]
    pub held_bytes: u64,
    /// Where a recovery of that library reaches this computer.
    pub addresses: Vec<String>,
    /// What is going on, in a sentence.
    pub state: String,
    /// Its pieces are to move elsewhere.
    pub is_leaving: bool,
    /// They are needed no longer, or the notice has run out.
    pub may_go: bool,
    /// Nothing can be stored or read for it.
    pub is_broken: bool,
    /// Its drive has to be kept. A guest whose node does not run may be removed, but nobody knows whether it needs its pieces.
    #[serde(skip)]
    pub is_needed: bool,
}

impl GuestsDoc {
    pub async fn of(hosting: &Hosting) -> Self {
        let mut guests = Vec::new();
        for (name, node) in hosting.guests() {
            let described = match node {
                Ok(engine) => Arc::clone(&engine)
                    .core
                    .ask(move |node| describe(node, &engine))
                    .await
                    .map_err(|stopped| stopped.to_string()),
                Err(why) => Err(why),
            };
            let broken = |why| GuestDoc {
                state: format!("It is not running: {why}."),
                is_broken: true,
                may_go: true,
                is_needed: true,
                ..GuestDoc::default()
            };
            guests.push(GuestDoc { name, ..described.unwrap_or_else(broken) });
        }
        Self { guests }
    }

    pub fn warnings(&self) -> impl Iterator<Item = Notice> {
        let troubled =
            self.guests.iter().filter(|guest| guest.is_broken || guest.may_go || guest.held_bytes > 0);
        troubled.map(|guest| {
            notice!("guest", "The backup that you keep for {}: {}", plain(&guest.name), public(&guest.state))
                .offering(Step::Guests)
        })
    }
}

/// Returns the verdict of the guest's library if its vault here is cleared for wiping.
fn assess_leaver(node: &Node, engine: &Engine) -> Option<Verdict> {
    if node.condition(&node.id()) != Some(Condition::Retired) {
        return None;
    }
    let computer = Computer::with_shards_only(engine.health());
    let drives = node.visible_drives();
    let views = all_shoots(node, &engine.names);
    let shards = Vec::from_iter(views.iter().map(|view| {
        Shards::evaluate(node, &drives, &view.rule, None, &node.rolls_with_references(&view.ids))
    }));
    let shoots = views.iter().zip(&shards).map(|(view, shards)| Shoot {
        ids: &view.ids,
        rule: view.rule,
        shards,
        originals: Vec::new(),
    });
    let evidence = Evidence { computer: &computer, drives: &drives, shoots: shoots.collect() };
    let action = Action::WipeComputer { computer: node.id(), evidence: &evidence, succession: None };
    safety::clear(node, computer.health, action).ok()?;
    Some(safety::assess(node, &evidence).verdict().into())
}

fn describe(node: &Node, engine: &Engine) -> GuestDoc {
    let (manifest, me) = (node.manifest(), node.id());
    let ends_ms = manifest.retired_at(&Leaver::Node(me)).map(|at| at.millis().saturating_add(NOTICE_MS));
    let last_answer = manifest.members().iter().filter_map(|(id, _)| node.last_answer(id)).max();
    let is_alone = node.connected().is_empty();
    let (is_broken, is_over) = (node.ledger().is_empty(), ends_ms.is_some_and(|end| end < wall_millis()));
    let of_leaver = (!is_alone && ends_ms.is_some()).then(|| assess_leaver(node, engine)).flatten();
    let is_spare = of_leaver.is_some();
    let is_given_up = engine.volumes.all().is_empty();
    // A guest who is leaving needs all of it until `may_go`.
    let staying = node.ledger().keys().filter(|_| ends_ms.is_none());
    let held_bytes = staying.map(|volume| node.bytes_awaiting_consent(volume)).sum();
    let may_go = is_spare || is_over || is_given_up || !node.belongs();
    let state = match ends_ms {
        _ if !node.belongs() => {
            "They have removed this computer from their library. Ask them before you delete anything.".into()
        }
        _ if of_leaver >= Some(Verdict::AtRisk) && is_broken => {
            "Its folder is gone, and their photos are at risk. If you still have that folder anywhere, do not delete it: \
             put it back, and tell them."
                .into()
        }
        _ if of_leaver >= Some(Verdict::AtRisk) => {
            "The backup here no longer counts for them, and their photos are at risk. Ask them whether you \
             should keep it."
                .into()
        }
        _ if is_spare => "They no longer need it, so you can remove it.".into(),
        Some(_) if is_over => {
            "Your notice has run out, but they may still need it. Tell them before you remove it.".into()
        }
        _ if is_given_up => {
            "They have reported its drive as lost. Remove this guest. To keep hosting, ask them for a new invite.".into()
        }
        _ if is_broken => "Its folder is missing. Plug in its drive, or move the folder back. If the drive is dead or was erased, ask them to report it as lost.".into(),
        Some(end) if is_alone => format!(
            "Their computers are offline, so tell them about your notice yourself. It ends on {}.",
            moment(&rfc3339(end))
        ),
        Some(end) => {
            format!("Their new work is no longer backed up here. Please keep the rest until they have moved it, or until {}.", moment(&rfc3339(end)))
        }
        None if held_bytes > 0 => format!(
            "Their library asks to erase {} here. Check with them before you confirm that.",
            bytes(held_bytes)
        ),
        None if is_alone => last_answer.map_or("Their computers have not connected yet.".into(), |at| {
            format!("Their computers have been offline since {}.", moment(&rfc3339(at)))
        }),
        None if node.ledger().keys().any(|volume| node.refuses(volume) > 0) => "It has no room left.".into(),
        None if node.wants().next().is_some() => "More is arriving.".into(),
        None => "Connected, and nothing is waiting.".into(),
    };
    GuestDoc {
        name: String::new(),
        folder: engine
            .volumes
            .all()
            .values()
            .map(|(path, _)| path.display().to_string())
            .next()
            .unwrap_or_default(),
        used_bytes: node.ledger().values().flat_map(|shards| shards.values()).map(|shard| shard.bytes).sum(),
        limit_bytes: manifest
            .each_volume()
            .filter(|(host, _)| *host == me)
            .map(|(_, info)| info.capacity)
            .sum(),
        held_bytes,
        addresses: engine.net.addresses().iter().map(ToString::to_string).collect(),
        state,
        is_leaving: ends_ms.is_some(),
        may_go,
        is_needed: !may_go,
        is_broken,
    }
}
