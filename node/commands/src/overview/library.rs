//! The library as it stands.

use safelight_common::{Advice, Failure, Step, Verdict, advice, units, wall_millis};
use safelight_core::node::{Finding, Node};
use safelight_core::place::{RollView, Topology};
use safelight_core::seal::ReadingKey;
use safelight_engine::names::Names;
use safelight_library::backlog::BacklogDoc;
use safelight_library::risk::{self, RiskDoc};
use safelight_library::shoots::{ShootDoc, ShootView, all_shoots};
use safelight_proto::vocabulary::Rule;

use super::document::{HoursDoc, StatusDoc};
use super::local::Local;
use super::nodes::nodes;
use super::transfers::transfers;
use super::volumes::volumes;
use super::warnings::{aged, warnings};
use super::{certificates, links, silence, versions};

/// `status`, of all shoots or of one.
pub fn status(
    node: &Node,
    names: &Names,
    key: Option<&ReadingKey>,
    local: &Local,
    only: impl Fn(&[ShootView]) -> Result<Vec<ShootView>, Failure>,
) -> Result<StatusDoc, Failure> {
    let sight = node.visible_drives();
    let all = all_shoots(node, names, key);
    let chosen = only(&all)?;
    let rolls: Vec<Vec<RollView>> =
        chosen.iter().map(|shoot| node.rolls_with_references(&shoot.ids)).collect();
    let find = |(shoot, rolls): (&ShootView, &Vec<RollView>)| {
        node.find(&sight, &shoot.rule, shoot.name.as_deref(), rolls)
    };
    let mut found: Vec<Finding> = chosen.iter().zip(&rolls).map(find).collect();
    let rules: Vec<Rule> = chosen.iter().map(|shoot| shoot.rule).collect();
    node.add_remedies(&sight, &rules, &rolls, &mut found);
    let (mut documents, risk) = documents(node, &sight.judged, &chosen, &rolls, &found);
    tell_of_trash(node, &mut documents);
    let verdict = documents.iter().map(|shoot| shoot.verdict).max().unwrap_or(Verdict::Safe);
    let rolls = chosen.iter().flat_map(|shoot| shoot.rolls.iter().map(|roll| roll.roll));
    let (nodes, volumes) = (nodes(node, local), volumes(node, local));
    let behind = versions::behind(&nodes).map(Advice::from);
    Ok(StatusDoc {
        library: node.manifest().library().to_string(),
        rule: node.manifest().rule(None).to_string(),
        verdict,
        transfers: transfers(node, &local.sent, rolls),
        // `nodes` and `volumes` ask for no shoot, and show nothing of this.
        work: if chosen.is_empty() { Vec::new() } else { links::work(node, &local.speeds) },
        drills: certificates::drills(node, wall_millis()),
        shoots: documents,
        hours: local.speeds.hours.as_ref().map(|hours| HoursDoc {
            limit: hours.to_string(),
            within: local.opens_at.is_none(),
            begins: local.opens_at.clone(),
        }),
        warnings: warnings(node, &sight.judged).into_iter().chain(aged(&volumes)).chain(behind).collect(),
        nodes,
        volumes,
        risk,
        silent: silence::silent(node, &local.volumes),
        last_answer: silence::last_answer(node, &found),
        // The shell knows these.
        not_backed_up: BacklogDoc::default(),
        home: None,
        phrase: None,
        damaged_folders: Vec::new(),
        trust_declared: sight.judged.volumes().iter().any(|volume| volume.trust_declared),
    })
}

/// Each of these shoots, and the risk of all of them together.
fn documents(
    node: &Node,
    topology: &Topology,
    shoots: &[ShootView],
    rolls: &[Vec<RollView>],
    found: &[Finding],
) -> (Vec<ShootDoc>, Option<RiskDoc>) {
    if shoots.is_empty() {
        return (Vec::new(), None);
    }
    let mut risks = node.risks(topology, &node.standing_rolls());
    let all = shoots.iter().zip(rolls).zip(found);
    let documents =
        all.map(|((shoot, rolls), found)| shoot.document(node, found, rolls, &mut risks)).collect();
    let together = risks.of(&rolls.concat());
    (documents, together.map(|risk| risk::of_library(risk, &risks)))
}

/// What is deleted still takes room; where room is what a remedy asks for, that is worth knowing.
fn tell_of_trash(node: &Node, shoots: &mut [ShootDoc]) {
    let bytes = if shoots.iter().any(|shoot| shoot.remedy.is_some()) { node.trash_bytes() } else { 0 };
    for remedy in shoots.iter_mut().filter_map(|shoot| shoot.remedy.as_mut()).filter(|_| bytes > 0) {
        let bytes = units::bytes(bytes);
        *remedy = advice!(
            "{} The trash takes {bytes}, which are freed in time (`{}`).",
            remedy.clone(),
            Step::Trash
        );
    }
}
