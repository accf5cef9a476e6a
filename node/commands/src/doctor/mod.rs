//! `doctor`: how this computer and the others are connected, what keeps them apart, and what to do about it.

pub mod document;
mod findings;

use std::sync::Arc;

use safelight_common::{Failure, Notice, Outcome, Reporter, wall_millis};
use safelight_drive::volumes::State;
use safelight_engine::Engine;
use safelight_engine::settings::announced;
use safelight_net::{Endpoint, OwnPlace};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::document::{DoctorDoc, Finding, OwnAddress, Reached, Severity, Source};
use self::findings::{Facts, absent, findings};
use crate::action::Action;
use crate::app::App;
use crate::overview::local::local_state;
use crate::overview::nodes::{NodeDoc, nodes};
use crate::overview::warnings::clocks;

/// Finds out what keeps computers apart.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Doctor {}

impl Action for Doctor {
    type Document = DoctorDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<DoctorDoc>, Failure> {
        let local = local_state(&app.engine);
        let drives = local.volumes.values().filter_map(|(folder, state)| match state {
            State::Unavailable(reason) => Some((folder.display().to_string(), reason.clone())),
            State::Open(_) | State::Opening => None,
        });
        let drives = drives.collect();
        let known = app.engine.core.ask(move |node| (nodes(node, &local), clocks(node, wall_millis())));
        let (nodes, clocks) = known.await?;
        let missed = missed(&app.engine, &nodes).await;
        let own: Vec<OwnAddress> = app.engine.net.own_places().iter().map(own_address).collect();
        let names_without_address = unresolved(announced(&app.engine.store)).await;
        let is_alone = app.engine.core.ask(|node| {
            !node.has_invited()
                && node
                    .manifest()
                    .members()
                    .iter()
                    .all(|(id, _)| node.computer_of(*id) == node.id() || node.manifest().is_lost(id))
        });
        let facts =
            Facts { is_alone: is_alone.await?, nodes, own, names_without_address, missed, clocks, drives };
        let problem = |code: &str, trouble: Notice| Finding {
            code: code.into(),
            severity: Severity::Problem,
            text: trouble,
            next: None,
            steps: Vec::new(),
        };
        let certificate = app.web.certificate_trouble().map(|trouble| problem("certificate", trouble));
        let workers = app.engine.workers.warnings().into_iter().map(|trouble| problem("worker", trouble));
        let findings = workers.chain(certificate).chain(findings(&facts)).collect();
        Ok(Outcome::done(DoctorDoc { findings, addresses: facts.own, nodes: facts.nodes }))
    }
}

/// Why those who are away were not reached.
async fn missed(engine: &Engine, nodes: &[NodeDoc]) -> Vec<(String, String)> {
    let reasons = engine.net.missed().await;
    let reason = |node: &NodeDoc| {
        let found = reasons.iter().find(|(id, _)| id.to_string() == node.id);
        found.map_or_else(|| "Safelight does not know its address".to_owned(), |(_, reason)| reason.clone())
    };
    absent(nodes).map(|node| (node.name.clone(), reason(node))).collect()
}

/// The names among these that stand for no address.
async fn unresolved(endpoints: Vec<Endpoint>) -> Vec<String> {
    let mut unresolved = Vec::new();
    for name in endpoints.iter().filter_map(Endpoint::name) {
        if tokio::net::lookup_host((name.as_str(), 0)).await.is_err() {
            unresolved.push(name);
        }
    }
    unresolved
}

fn own_address(own: &OwnPlace) -> OwnAddress {
    let (reached, reason) = match &own.reached {
        safelight_net::Reached::Unknown => (Reached::Unknown, None),
        safelight_net::Reached::Yes => (Reached::Yes, None),
        safelight_net::Reached::No(reason) => (Reached::No, Some(reason.clone())),
    };
    OwnAddress {
        address: own.place.to_string(),
        source: match own.source {
            safelight_net::Source::Machine => Source::Machine,
            safelight_net::Source::Owner => Source::Owner,
            safelight_net::Source::Router => Source::Router,
            safelight_net::Source::Seen => Source::Seen,
            safelight_net::Source::Relay => Source::Relay,
        },
        public: own.is_public(),
        reached,
        reason,
        seconds: own.since.elapsed().as_secs(),
    }
}
