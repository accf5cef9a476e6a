//! What would come of it, shoot by shoot.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::{Notice, Step, Verdict, notice};
use safelight_core::node::{Forecast, Node, WhatIf};
use safelight_core::place::{
    self, LossRates, Risks, RollView, Topology, VolumeView, can_meet, evaluate, judge_at_rest, remedy,
};
use safelight_core::repair::Loss;
use safelight_core::safety::{self, OriginalsFault, OriginalsJudge};
use safelight_engine::names::Names;
use safelight_library::originals::evidence::Folders;
use safelight_library::remedy::advise;
use safelight_library::risk::{self, PlanRiskDoc, RiskDoc};
use safelight_library::shoots::{ShootView, all_shoots};
use safelight_proto::id::RollId;
use safelight_proto::vocabulary::{Role, Rule};

use super::document::{LowestDoc, PlanDoc, PlanShootDoc, PlanVolumeDoc, UnhealableDoc};
use crate::overview::links::{Speeds, days, links};

/// `plan`: what comes of `what`, which is called `event`.
pub fn plan(
    node: &Node,
    names: &Names,
    speeds: &Speeds,
    folders: &Folders,
    event: &str,
    what: &WhatIf,
) -> PlanDoc {
    let (now, forecast) = (node.topology(), node.forecast(what));
    let gone = |view: &&VolumeView| what.lost.contains(&view.id) || what.leaving.contains(&view.id);
    let about = now.volumes().iter().filter(gone).chain(&what.added);
    let all = all_shoots(node, names);
    let (shoots, risk) = shoot_documents(node, names, folders, &all, &now, &forecast);
    let of_no_shoots = Verdict::from(safety::forecast(None));
    let worst = |of: fn(&PlanShootDoc) -> Verdict| shoots.iter().map(of).fold(of_no_shoots, Verdict::max);
    let links = links(node, &what.added, speeds, &forecast.loads);
    let safe = shoots.iter().all(|shoot| shoot.after.is_safe());
    PlanDoc {
        event: event.to_owned(),
        to_do: Vec::new(),
        volumes: about.map(|view| volume(node, view)).collect(),
        before: worst(|shoot| shoot.before),
        after: worst(|shoot| shoot.after),
        rolls: forecast.rolls,
        bytes: forecast.loads.values().map(|load| load.bytes).sum(),
        days: days(&links),
        lowest: forecast.lowest.as_ref().map(|lowest| LowestDoc {
            readable: lowest.readable,
            survives_volumes: lowest.survives_volumes,
            survives_any_site: lowest.readable && lowest.fatal_sites.is_empty(),
            fatal_sites: lowest.fatal_sites.iter().map(|site| site.name().to_owned()).collect(),
            files_lost: lowest.files_lost,
        }),
        heals: safe && forecast.unhealable.is_empty(),
        unhealable: forecast.unhealable.iter().map(|loss| unhealable(&forecast.topology, loss)).collect(),
        shoots,
        links,
        risk,
    }
}

fn rolls_of(shoot: &ShootView) -> BTreeSet<RollId> {
    shoot.rolls.iter().flat_map(|roll| roll.references.iter().copied().chain([roll.roll])).collect()
}

fn volume(node: &Node, view: &VolumeView) -> PlanVolumeDoc {
    let known = node.manifest().volume(&view.id);
    PlanVolumeDoc {
        id: known.map(|_| view.id.to_string()),
        node: node.manifest().members().get(&view.node).map(|_| node.name_of(&view.node)),
        site: view.site.name().to_owned(),
        media: view.media.to_string(),
        capacity_bytes: known.map_or(view.free, |(_, info)| info.capacity),
    }
}

/// Why a shoot's originals are no copy beside `drives`, if its shards there do not make up for that.
fn originals_fault(
    judge: &OriginalsJudge,
    drives: &Topology,
    originals: &[safety::Originals],
    rule: &Rule,
    rolls: &[RollView],
) -> Option<OriginalsFault> {
    let fault = judge.count(originals, rule, || rolls.to_vec()).err()?;
    (rule.originals && !evaluate(drives, &rule.whole(), rolls).met()).then_some(fault)
}

fn shoot_documents(
    node: &Node,
    names: &Names,
    folders: &Folders,
    shoots: &[ShootView],
    now: &Topology,
    forecast: &Forecast,
) -> (Vec<PlanShootDoc>, PlanRiskDoc) {
    let mut short: BTreeMap<Rule, BTreeMap<RollId, RollView>> = BTreeMap::new();
    let mut documents = Vec::with_capacity(shoots.len());
    let mut before_all = Side::new(node, now, &forecast.before);
    let mut after_all = Side::new(node, &forecast.topology, &forecast.after);
    let sight = node.visible_drives();
    let judge_before = OriginalsJudge::new(node, &folders.evidence, now);
    let judge_after = OriginalsJudge::new(node, &folders.evidence, &forecast.topology);
    for shoot in shoots {
        let rolls = rolls_of(shoot);
        let views = forecast.views(&rolls, false);
        let originals = folders.originals_of(names, &shoot.ids, shoot.name.as_deref());
        let before =
            node.find(&sight, &shoot.rule, None, &node.rolls_with_references(&shoot.ids)).judgement.verdict;
        let fault_before = originals_fault(&judge_before, now, &originals, &shoot.rule, &views);
        let risk_before = before_all.of(views);
        let views = forecast.views(&rolls, true);
        let risk = PlanRiskDoc { before: risk_before, after: after_all.of(views.clone()) };
        let after = judge_at_rest(&forecast.topology, &shoot.rule, shoot.name.as_deref(), &views);
        let fault_after = originals_fault(&judge_after, &forecast.topology, &originals, &shoot.rule, &views);
        let (reason, remedy) = match fault_after {
            _ if after.verdict != place::Verdict::Safe => (Some(after.reason), None),
            Some(fault) => {
                let explained = folders.explain(fault, names, &shoot.ids, shoot.name.as_deref());
                (Some(explained.reason), Some(explained.remedy))
            }
            None => (None, None),
        };
        if after.verdict == place::Verdict::AtRisk {
            short.entry(shoot.rule).or_default().extend(views.into_iter().map(|view| (view.roll, view)));
        }
        documents.push(PlanShootDoc {
            id: shoot.ids.first().map(ToString::to_string).unwrap_or_default(),
            name: shoot.name.clone(),
            files: shoot.files(),
            before: safety::forecast([(before, fault_before)]).into(),
            after: safety::forecast([(after.verdict, fault_after)]).into(),
            reason,
            remedy,
            risk,
        });
    }
    let remedies: BTreeMap<Rule, Notice> =
        short.into_iter().map(|(rule, rolls)| (rule, helps(&forecast.topology, &rule, rolls))).collect();
    for (document, shoot) in documents.iter_mut().zip(shoots) {
        if document.after == Verdict::AtRisk && document.remedy.is_none() {
            document.remedy = remedies.get(&shoot.rule).cloned();
        }
    }
    (documents, PlanRiskDoc { before: before_all.together(), after: after_all.together() })
}

/// The risks before, or after: shoot by shoot, then of all of them.
struct Side<'a> {
    risks: Risks<'a>,
    rolls: Vec<RollView>,
}

impl<'a> Side<'a> {
    fn new(node: &Node, topology: &'a Topology, rolls: &BTreeMap<RollId, RollView>) -> Self {
        let rolls: Vec<RollView> = rolls.values().cloned().collect();
        Self { risks: node.risks(topology, &rolls), rolls: Vec::new() }
    }

    fn of(&mut self, rolls: Vec<RollView>) -> Option<RiskDoc> {
        let risk = self.risks.of(&rolls).map(risk::of_shoot);
        self.rolls.extend(rolls);
        risk
    }

    fn together(&mut self) -> Option<RiskDoc> {
        let risk = if self.rolls.is_empty() { None } else { self.risks.of(&self.rolls) };
        risk.map(|risk| risk::of_library(risk, &self.risks))
    }
}

/// What would help all rolls that fall short of `rule`.
fn helps(topology: &Topology, rule: &Rule, rolls: BTreeMap<RollId, RollView>) -> Notice {
    let (rolls, rates): (Vec<RollView>, _) = (rolls.into_values().collect(), LossRates::default());
    let standing = evaluate(topology, rule, &rolls);
    if !standing.readable {
        return "turn on your computers and plug in all drives, because the missing photos are on them"
            .into();
    }
    if can_meet(topology, rule, &rates, &rolls, &standing) {
        return match topology.volumes().iter().any(|view| view.role == Role::Studio) {
            true => "free some room on your drives, or add one".into(),
            false => notice!("turn on a studio, or set one up with the recovery phrase: {}", Step::Recover),
        };
    }
    remedy(topology, rule, &rates, &rolls, &standing)
        .map_or_else(|| "add drives at other places".into(), |remedy| advise(&remedy))
}

fn unhealable(topology: &Topology, loss: &Loss) -> UnhealableDoc {
    let hit = |view: &VolumeView| match loss {
        Loss::Site(site) => view.sites().any(|at| at == site),
        Loss::Volume(id) => view.id == *id,
    };
    let last_studio = !topology.volumes().iter().any(|view| view.role == Role::Studio && !hit(view));
    let view = topology.volumes().iter().find(|view| hit(view));
    let site = view.map(|view| view.site.name().to_owned()).unwrap_or_default();
    let (volume, name) = match (loss, view) {
        (Loss::Volume(id), Some(view)) => (Some(id.to_string()), view.name.clone()),
        _ => (None, site.clone()),
    };
    UnhealableDoc { site, volume, name, last_studio }
}
