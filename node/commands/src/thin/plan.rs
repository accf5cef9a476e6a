//! Which versions of each shoot go, and their way into the trash.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::sync::Arc;

use safelight_common::{Content, Failure, Progress, Reporter, blocking};
use safelight_core::event::Event;
use safelight_core::files::thinning::Outdated;
use safelight_core::manifest::trash_whole_roll;
use safelight_core::node::Node;
use safelight_core::safety::{self, Action, Health};
use safelight_library::checkout::contents::rebuildable;
use safelight_library::deletions::CHANGE_LOCK;
use safelight_library::extents::{covered_bytes, extents_of};
use safelight_library::listing::{Lists, shown};
use safelight_library::restore::target::Target;
use safelight_library::restore::work::Work;
use safelight_library::shoots::{ShootView, list_shoots};
use safelight_library::thinning::Keep;
use safelight_proto::catalog::{Entry, Extent};
use safelight_proto::id::{Hash, RollId};
use safelight_proto::record::Body;

use super::needed::Linked;
use super::{ThinError, ages, needed};
use crate::app::App;
use crate::trash::choose::{Chosen, pieces_of_deleted};

/// Shoots that are thinned in one step, since the checks of a step look at the whole library.
const SHOOTS_AT_ONCE: usize = 64;

/// What may go of one shoot.
pub struct Plan {
    shoot: ShootView,
    /// The oldest first.
    going: Vec<Version>,
    /// Of the files that stay, in the rolls that those which may go lie in.
    staying: Vec<Extent>,
}

struct Version {
    hash: Hash,
    ingested_ms: u64,
    /// See [`Outdated::judged_ms`].
    judged_ms: u64,
    last_edit: Content,
    places: Vec<(RollId, u32)>,
    extents: Vec<Extent>,
}

/// Also gives the time for which the moments of folders were judged; nothing where no version was due.
pub async fn plan(
    app: &Arc<App>,
    keep: Keep,
    now_ms: u64,
    reporter: &Reporter,
) -> Result<(Vec<Plan>, Option<u64>), Failure> {
    needed::hear_all(app).await?;
    let linked = Arc::new(Linked::of(app).await?);
    let arrivals = Arc::new(app.arrivals.lock().clone());
    let (shoots, mut plans) = (list_shoots(&app.engine).await?, Vec::new());
    let files_total = Some(shoots.iter().map(ShootView::files).sum());
    let mut progress = Progress { phase: "looking at versions".into(), files_total, ..Progress::default() };
    for shoot in shoots {
        if reporter.is_cancelled() {
            return Err(ThinError::ThinningInterrupted.into());
        }
        progress.files_done += shoot.files();
        let (lists, linked) = (Lists::of(&app.engine, &shoot, Vec::new()).await?, Arc::clone(&linked));
        let rolls: Vec<RollId> = shoot.rolls.iter().map(|roll| roll.roll).collect();
        let arrivals = Arc::clone(&arrivals);
        let asked = app.engine.core.ask(move |node| {
            let trusted = rolls.into_iter().filter(|roll| node.is_trusted(roll));
            trusted.filter_map(|roll| Some((roll, ages::known_for(node, &arrivals, &roll)?))).collect()
        });
        let ages_ms = asked.await?;
        plans.extend(blocking(move || Plan::of(shoot, &lists, (keep, now_ms), &ages_ms, &linked)).await);
        reporter.progress(progress.clone());
    }
    let candidates = plans.iter().flat_map(|plan| &plan.going).map(|version| version.hash).collect();
    let judged_ms = plans.iter().flat_map(|plan| &plan.going).map(|version| version.judged_ms).max();
    let needed = needed::in_folders(app, keep, judged_ms.unwrap_or(0), Arc::new(candidates)).await?;
    plans.iter_mut().for_each(|plan| plan.keep(|version| needed.contains(&version.hash)));
    Ok((plans, judged_ms))
}

impl Plan {
    fn of(
        shoot: ShootView,
        lists: &Lists,
        (keep, now_ms): (Keep, u64),
        ages_ms: &BTreeMap<RollId, u64>,
        linked: &Linked,
    ) -> Option<Self> {
        let file_lists = lists.file_lists();
        let (shelf, lists, is_shown) = (lists.shelf(), &lists.lists, shown(&shoot));
        let entry =
            |(list, place): (usize, u32)| lists[list].1.entries[place as usize].referred_to(lists[list].0);
        let outdated = shelf.outdated(&file_lists, &keep.at(now_ms), |(list, place)| {
            ages_ms.get(&lists[list].0).copied().filter(|_| is_shown(&lists[list].0, place))
        });
        let mut going = Vec::new();
        for Outdated { hash, mut places, judged_ms, last_edit } in outdated {
            places.retain(|(list, place)| is_shown(&lists[*list].0, *place));
            let entries: Vec<Entry> = places.iter().copied().map(entry).collect();
            if !entries.is_empty() && !entries.iter().any(|entry| linked.has(entry)) {
                let (ingested_ms, extents) = (
                    entries[0].ingested_ms(&lists[places[0].0].1),
                    entries.iter().flat_map(extents_of).copied().collect(),
                );
                going.push(Version {
                    hash,
                    ingested_ms,
                    judged_ms,
                    last_edit: Content::of(&entry(last_edit)),
                    extents,
                    places: places.into_iter().map(|(list, place)| (lists[list].0, place)).collect(),
                });
            }
        }
        let mut zeroed = BTreeMap::new();
        going.retain(|version| {
            !*zeroed.entry(version.last_edit.hash).or_insert_with(|| is_zeroed(version.last_edit))
        });
        going.sort_by_key(|version| version.ingested_ms);
        let places: BTreeSet<_> = going.iter().flat_map(|version| &version.places).collect();
        let rolls: BTreeSet<_> =
            going.iter().flat_map(|version| &version.extents).map(|extent| extent.roll).collect();
        let all = lists
            .iter()
            .enumerate()
            .flat_map(|(number, (_, list))| (0..list.entries.len() as u32).map(move |place| (number, place)));
        let others = all.filter(|(list, place)| {
            !rolls.is_empty()
                && is_shown(&lists[*list].0, *place)
                && !places.contains(&(lists[*list].0, *place))
        });
        let staying = others
            .flat_map(|place| Vec::from_iter(extents_of(&entry(place)).copied()))
            .filter(|extent| rolls.contains(&extent.roll))
            .collect();
        (!going.is_empty()).then_some(Self { shoot, going, staying })
    }

    pub fn versions(&self) -> u64 {
        self.going.len() as u64
    }

    /// Bytes that only the versions which go need.
    pub fn bytes(&self) -> u64 {
        let (staying, going) =
            (self.staying.iter().copied(), self.going.iter().flat_map(|version| &version.extents));
        covered_bytes(staying.clone().chain(going.copied())) - covered_bytes(staying)
    }

    /// The versions that `stay` leave the plan.
    fn keep(&mut self, stay: impl Fn(&Version) -> bool) {
        let kept = self.going.extract_if(.., |version| stay(version));
        self.staying.extend(kept.flat_map(|version| version.extents));
    }

    /// Nothing goes unless the shoot is safe, and shows all that it did when the plan was made: the version that replaces one may
    /// have been deleted meanwhile.
    fn holds(&self, node: &Node, health: Health) -> bool {
        let (manifest, shoot, none) = (node.manifest(), &self.shoot, BTreeSet::new());
        let is_same = shoot.rolls.iter().all(|roll| {
            let hidden = shoot.hidden.get(&roll.roll).unwrap_or(&none);
            manifest
                .body(&roll.roll)
                .is_some_and(|now| manifest.is_shown(now) && manifest.hidden(now) == *hidden)
        });
        is_same && safety::clear(node, health, Action::Thin { ids: &shoot.ids, rule: shoot.rule }).is_ok()
    }

    /// The rolls that die by the plan, and the records that carry it out.
    fn deletion(&self, node: &Node) -> (Vec<RollId>, Vec<Body>) {
        let mut chosen = Chosen::default();
        for (roll, place) in self.going.iter().flat_map(|version| &version.places) {
            chosen.add(*roll, *place, 0);
        }
        let (pieces, places) = (pieces_of_deleted(&self.shoot, &chosen), chosen.only_places());
        let emptied = self.shoot.rolls.iter().filter(|roll| {
            let hidden = self.shoot.hidden.get(&roll.roll).map_or(0, BTreeSet::len);
            places.get(&roll.roll).is_some_and(|places| (places.len() + hidden) as u64 >= roll.files)
        });
        let dying = emptied.map(|roll| roll.roll).chain(pieces.iter().copied()).collect();
        let records = node.manifest().deleting(&places).into_iter().map(Body::Trash);
        (dying, records.chain(pieces.into_iter().map(trash_whole_roll)).collect())
    }
}

/// Deletes as many versions as may go now, and gives the plans with only these.
pub async fn apply(app: &App, mut plans: Vec<Plan>, reporter: &Reporter) -> Result<Vec<Plan>, Failure> {
    let mut done = Vec::new();
    while !plans.is_empty() {
        let mut batch = Vec::from_iter(plans.drain(..plans.len().min(SHOOTS_AT_ONCE)));
        // An earlier version is all that is left if the pieces of its edit have gone bad.
        let mut work =
            Work::new(&app.engine, Target::Nowhere, Vec::new(), reporter, "checking the versions that stay");
        let edits = batch.iter().flat_map(|plan| &plan.going).map(|version| version.last_edit).collect();
        let sound = rebuildable(&app.engine, &mut work, edits).await?;
        batch.iter_mut().for_each(|plan| plan.keep(|version| !sound.contains(&version.last_edit.hash)));
        let _one = CHANGE_LOCK.lock().await;
        let health = app.engine.health();
        let (records, batch) =
            app.engine.core.ask(move |node| (deletions(node, health, &mut batch), batch)).await?;
        app.engine.core.settle(Event::Say(records)).await?;
        done.extend(batch);
    }
    Ok(done)
}

/// Whether a file has nothing but zeros, as a crash during a save leaves it. Entries of 0.4.0 record no flaws. Blocks.
fn is_zeroed(content: Content) -> bool {
    let zeros = io::repeat(0).take(content.bytes);
    blake3::Hasher::new().update_reader(zeros).is_ok_and(|hasher| content.hash == hasher.finalize().into())
}

/// Cuts the plans down to what can go now without setting off a brake, and gives the records that delete that.
fn deletions(node: &Node, health: Health, plans: &mut Vec<Plan>) -> Vec<Body> {
    plans.retain(|plan| !plan.going.is_empty() && plan.holds(node, health));
    let all = Vec::from_iter(plans.iter().flat_map(|plan| plan.deletion(node).0));
    let (is_gentle, mut dying, mut records) = (node.is_gentle(&all), Vec::new(), Vec::new());
    for plan in plans {
        while !plan.going.is_empty() {
            let (rolls, own) = plan.deletion(node);
            if is_gentle || rolls.is_empty() || node.is_gentle(&[&dying[..], &rolls].concat()) {
                dying.extend(rolls);
                records.extend(own);
                break;
            }
            let later = plan.going.split_off(plan.going.len() / 2);
            plan.staying.extend(later.into_iter().flat_map(|version| version.extents));
        }
    }
    records
}
