//! The library as it stands.

use std::sync::Arc;

use safelight_common::Reporter;
use safelight_common::notice::public;
use safelight_common::{Failure, Pause, Step, Verdict, notice, units, wall_millis};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_library::backlog::BacklogDoc;
use safelight_library::shoots::{ShootDoc, all_shoots};
use safelight_library::shoots::{guess_shoot, report_guess};
use safelight_library::timetable::Timetable;

use super::document::{HoursDoc, PauseDoc, StatusDoc};
use super::local::Local;
use super::nodes::nodes;
use super::transfers::{
    carriers, carriers_under_way, closed_hours, offers, pauses, transfers, unknown_cargo,
};
use super::volumes::volumes;
use super::warnings::{aged, full, warnings};
use super::{certificates, leavers, links, members, silence, versions};

use crate::board::{Board, Row};

/// The shoots that a status tells of.
pub enum Shoots {
    All,
    /// For pages, which show no risks. Every ingest changes those of all shoots, so they cannot be kept.
    AllWithoutRisks,
    None,
    /// The one that a person means by this text. The reporter hears which that is.
    Named(String, Reporter),
}

/// `status`, of all shoots or of one.
pub fn status(
    node: &Node,
    engine: &Engine,
    board: &mut Board,
    local: &Local,
    shoots: Shoots,
) -> Result<StatusDoc, Failure> {
    let names = &engine.names;
    let sight = board.update(node, names);
    #[cfg(debug_assertions)]
    board.assert_current(node, names);
    if !matches!(shoots, Shoots::None) {
        board.find_remedies(node, engine, &sight);
    }
    let has_risks = !matches!(shoots, Shoots::AllWithoutRisks);
    let chosen: Vec<&Row> = match shoots {
        Shoots::All | Shoots::AllWithoutRisks => board.rows().collect(),
        Shoots::None => Vec::new(),
        Shoots::Named(text, reporter) => {
            let shoot = guess_shoot(&all_shoots(node, names), &text)?;
            report_guess(&shoot, &text, &reporter);
            board.row(&shoot).into_iter().collect()
        }
    };
    let mut documents = board.documents(node, engine, &sight, &chosen);
    let originals = [&sight.judged, &sight.answering].map(|drives| local.originals.beside(node, drives));
    let mut were_safe = 0;
    for (row, document) in chosen.iter().zip(&mut documents) {
        were_safe += u64::from(row.add_originals(node, names, &sight, &originals, document));
    }
    let notices_given = members::notices_given(node);
    let risk = if has_risks { board.add_risks(node, &sight, &chosen, &mut documents) } else { None };
    tell_of_trash(node, &mut documents);
    let unknown = unknown_cargo(node);
    let has_unknown_cargo = !unknown.is_empty();
    let cut_off = members::cut_off(node);
    let has_cut_off_vault = !cut_off.is_empty();
    let verdict = documents
        .iter()
        .map(|shoot| shoot.verdict)
        .chain((has_unknown_cargo || has_cut_off_vault).then_some(Verdict::AtRisk))
        .max()
        .unwrap_or(Verdict::Safe);
    // `nodes` and `volumes` ask for no shoot, and show nothing of this.
    let work = if chosen.is_empty() { Default::default() } else { node.work() };
    let (timetable, mut rolls) = (Timetable::new(engine, node, &work), Vec::new());
    for (row, document) in chosen.iter().zip(&mut documents) {
        let own = row.moving_rolls(node);
        let needed =
            own.iter().filter_map(|roll| node.manifest().body(roll)).flat_map(|roll| &roll.references);
        if let Some(time) = timetable.of_rolls(needed.chain(&own).copied()) {
            Arc::make_mut(document).eta_seconds = Some(time.as_secs());
        }
        rolls.extend(own);
    }
    let transfers = transfers(node, &local.sent, &timetable, rolls);
    let under_way = if verdict >= Verdict::AtRisk { carriers_under_way(node) } else { Vec::new() };
    let about_the_line = [
        offers(node, &transfers, &timetable),
        carriers(node),
        under_way,
        unknown,
        pauses(node),
        closed_hours(node, &transfers),
    ]
    .concat();
    let (mut nodes, mut volumes) = (nodes(node, local), volumes(node, local, &board.used()));
    let kept = leavers::keep_for_folders(node, names, local, board, &sight.judged, &mut nodes, &mut volumes);
    let behind = versions::behind(&nodes);
    Ok(StatusDoc {
        library: node.manifest().library().to_string(),
        rule: node.manifest().rule(None).to_string(),
        verdict,
        has_unknown_cargo,
        has_cut_off_vault,
        transfers,
        paused: engine.gate.pause().map(|pause| PauseDoc {
            until: (pause != Pause::UNTIL_RESUMED).then(|| pause.setting()),
            text: pause.in_words(),
        }),
        work: if chosen.is_empty() { Vec::new() } else { links::work(node, &local.speeds, &work) },
        drills: certificates::drills(node, &board.standing(), wall_millis()),
        shoots: documents,
        hours: local.speeds.hours.as_ref().map(|hours| HoursDoc {
            limit: hours.to_string(),
            within: local.opens_at.is_none(),
            begins: local.opens_at.clone(),
        }),
        warnings: warnings(node, &sight.judged, local)
            .into_iter()
            .chain(kept)
            .chain(cut_off)
            .chain(full(node, local, &volumes, verdict))
            .chain(aged(&volumes))
            .chain(behind)
            .chain(notices_given.iter().cloned())
            .chain(about_the_line)
            .collect(),
        notices_given,
        nodes,
        volumes,
        risk,
        silent: silence::silent(node, local),
        last_answer: silence::last_answer(node, were_safe),
        // The shell knows these.
        not_backed_up_elsewhere: Vec::new(),
        not_backed_up: BacklogDoc::default(),
        buckets: Vec::new(),
        home: None,
        phrase: None,
        damaged_folders: Vec::new(),
        unreadable: Vec::new(),
        certificate_trouble: None,
        workers: Vec::new(),
        trust_declared: sight.judged.volumes().iter().any(|volume| volume.trust_declared),
        records: node.manifest().count(),
    })
}

/// What is deleted still takes room; where room is what a remedy asks for, that is worth knowing.
fn tell_of_trash(node: &Node, shoots: &mut [Arc<ShootDoc>]) {
    let bytes = if shoots.iter().any(|shoot| shoot.remedy.is_some()) { node.trash_bytes() } else { 0 };
    let advised = shoots.iter_mut().filter(|shoot| bytes > 0 && shoot.remedy.is_some());
    for remedy in advised.filter_map(|shoot| Arc::make_mut(shoot).remedy.as_mut()) {
        let bytes = units::bytes(bytes);
        let full_stop = if remedy.ends_with('.') { "" } else { "." };
        *remedy = notice!(
            "{}{} The trash takes {}, which are freed in time (`{}`).",
            *remedy,
            public(&full_stop),
            public(&bytes),
            Step::Trash
        );
    }
}
