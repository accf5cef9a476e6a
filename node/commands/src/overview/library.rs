//! Assesses the library, and renders the assessment as the document of `status`.

use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::{Failure, Notice, Pause, Reporter, Step, Verdict, notice, units, wall_millis};
use safelight_core::node::Node;
use safelight_core::safety::{self, Cause};
use safelight_engine::home_disk;
use safelight_engine::phrase_quiz::PhraseDoc;
use safelight_library::Library;
use safelight_library::shoots::{ShootDoc, all_shoots, guess_shoot, report_guess};
use safelight_library::timetable::Timetable;
use safelight_library::watches::WatchSettings;

use super::buckets::BucketDoc;
use super::document::{HoursDoc, PauseDoc, StatusDoc};
use super::evidence::Gathered;
use super::leavers::Leavers;
use super::local::Local;
use super::moves::Moves;
use super::nodes::assessed_nodes;
use super::transfers::{carriers, carriers_under_way, closed_hours, offers, pauses, transfers};
use super::volumes::volumes;
use super::{
    certificates, concerns, elsewhere, links, members, moves, questions, shoot, silence, versions, warnings,
};
use crate::board::{Board, Row};

/// The parts of the document that are not evidence.
pub struct Extras {
    /// Warnings that the parts of this computer word themselves.
    pub advice: Vec<Notice>,
    pub phrase: Option<PhraseDoc>,
    pub certificate_trouble: Option<Notice>,
    pub moves: Moves,
}

/// The shoots that a status lists. Its verdict covers all of them, unless one is named.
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
    library: &Library,
    board: &mut Board,
    local: &Local,
    gathered: Gathered,
    extras: Extras,
    shoots: Shoots,
) -> Result<StatusDoc, Failure> {
    let engine = &library.engine;
    let names = &engine.names;
    let sight = board.update(node, names);
    #[cfg(debug_assertions)]
    board.assert_current(node, names);

    let evidence = board.evidence(names, &sight, &gathered.computer, &gathered.folders);
    let whole = safety::assess(node, &evidence);
    let leavers = Leavers::decide(node, local, &gathered, &evidence, &extras.moves);
    let moving = moves::steps(node, &evidence, &extras.moves);

    let home = engine.home.look(gathered.computer.health.cannot_write);
    if !matches!(shoots, Shoots::None) {
        board.find_remedies(node, engine, &sight);
        board.render(whole.shoots(), |row, assessed| {
            shoot::document(row, assessed, names, &gathered.folders, home.as_ref())
        });
    }
    let has_risks = !matches!(shoots, Shoots::AllWithoutRisks);
    let (chosen, assessment, not_backed_up): (Vec<(usize, &Row)>, _, _) = match shoots {
        Shoots::All | Shoots::AllWithoutRisks => {
            (board.rows().enumerate().collect(), whole, gathered.backlog.clone())
        }
        Shoots::None => (Vec::new(), whole, gathered.backlog.clone()),
        Shoots::Named(text, reporter) => {
            let shoot = guess_shoot(&all_shoots(node, names), &text)?;
            report_guess(&shoot, &text, &reporter);
            let backlog = library.backlog.document(Some(shoot.name.as_deref().unwrap_or_default()));
            let row = board.row(&shoot);
            let narrowed = row.map(|(position, _)| whole.narrowed_to(position, backlog.unstored()));
            (Vec::from_iter(row), narrowed.unwrap_or(whole), backlog)
        }
    };
    let verdict = Verdict::from(assessment.verdict());
    let were_safe = chosen.iter().filter(|(position, _)| assessment.shoots()[*position].was_safe).count();
    let chosen: Vec<&Row> = chosen.into_iter().map(|(_, row)| row).collect();
    let mut documents = board.documents(node, engine, &sight, &chosen);
    let risk = if has_risks { board.add_risks(node, &sight, &chosen, &mut documents) } else { None };
    tell_of_trash(node, &mut documents);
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
    let nodes = assessed_nodes(node, local, |id| leavers.wipeable.contains(id));
    let volumes = volumes(node, local, &board.used(), &leavers.drives);
    let buckets = gathered.buckets.documents(node, |volume| leavers.may_erase(volume));
    let silent = silence::silent(node, local);
    let notices_given = members::notices_given(node);

    // A full disk comes first, because the rest may follow from it.
    let mut all_warnings = Vec::from_iter(home.as_ref().and_then(home_disk::warning));
    all_warnings.extend(concerns::remedies(node, &gathered, &assessment));
    all_warnings.extend(questions::warnings(node, verdict));
    all_warnings.extend(warnings::warnings(node, &sight.judged, local));
    all_warnings.extend(leavers.warnings);
    all_warnings.extend(warnings::full(node, local, &volumes, verdict));
    all_warnings.extend(warnings::aged(&volumes));
    all_warnings.extend(versions::behind(&nodes));
    all_warnings.extend(notices_given.iter().cloned());
    all_warnings.extend(offers(node, &transfers, &timetable));
    all_warnings.extend(carriers(node));
    if verdict >= Verdict::AtRisk {
        all_warnings.extend(carriers_under_way(node));
    }
    all_warnings.extend(pauses(node));
    all_warnings.extend(closed_hours(node, &transfers));
    all_warnings.extend(buckets.iter().filter_map(BucketDoc::trouble));
    all_warnings.extend(gathered.buckets.ignored_parts(&buckets));
    all_warnings.extend(warnings::unconfirmed(engine, &nodes, &buckets));
    all_warnings
        .extend(warnings::gone_for_good(&nodes, &silent, &documents).filter(|_| node.lacks_shards_now()));
    all_warnings.extend(extras.advice);
    all_warnings.extend(moving);
    all_warnings.extend(gathered.guest_warnings.iter().cloned());

    let causes = || assessment.concerns().iter().map(|concern| concern.cause);
    let other_backlogs = causes().filter_map(|cause| match cause {
        Cause::BacklogElsewhere(studio) => Some(elsewhere::backlog_of(node, &studio)),
        _ => None,
    });
    let exclusions = WatchSettings::of(&engine.store).excluded.into_iter();
    Ok(StatusDoc {
        library: node.manifest().library().to_string(),
        rule: node.manifest().rule(None).to_string(),
        verdict,
        summary: None,
        last_backup: chosen.iter().map(|row| row.standing.newest.millis()).max().map(units::rfc3339),
        concerns: concerns::documents(&assessment),
        relies_on: concerns::reliance(node, local, &gathered, &assessment),
        has_unknown_cargo: causes().any(|cause| matches!(cause, Cause::UnknownWorkOnCarrier(_))),
        has_cut_off_vault: causes().any(|cause| matches!(cause, Cause::CutOffVault(_))),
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
        warnings: all_warnings,
        notices_given,
        nodes,
        volumes,
        risk,
        silent,
        last_answer: silence::last_answer(node, were_safe as u64),
        not_backed_up_elsewhere: other_backlogs.collect(),
        not_backed_up,
        excluded: exclusions.filter(|one| !one.is_inclusion()).map(|one| one.pattern).collect(),
        buckets,
        home,
        phrase: extras.phrase,
        damaged_folders: gathered.alarms,
        unreadable: gathered.unreadable,
        certificate_trouble: extras.certificate_trouble,
        workers: engine.workers.documents(),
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
            "{}{} The trash takes {}, which will be freed later. To see it: {}.",
            *remedy,
            public(&full_stop),
            public(&bytes),
            Step::Trash
        );
    }
}
