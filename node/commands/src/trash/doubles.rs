//! A studio that is out of touch may store files from a folder once more, although their shoot has them. A deletion that it had
//! not heard of holds for those doubles, too. Files from a card are never doubles.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{Failure, Notice, Places, Reporter, Signal, Step, notice, timing, wall_millis};
use safelight_core::node::Node;
use safelight_engine::names::{Names, normal_name};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_library::catalogs::local_catalogs_by_id;
use safelight_library::listing::{Listed, Listing, Place, shown};
use safelight_library::shoots::{ShootView, list_shoots, title};
use safelight_library::store::with_store;
use safelight_proto::id::{RecordId, RollId};
use safelight_proto::vocabulary::Role;
use safelight_store::Store;

use super::choose::is_among;
use super::delete::Delete;
use super::moved::moved;
use super::undelete::can_come_back;
use crate::action::Action;
use crate::app::App;

/// When doubles were last deleted, how many, and in which shoot.
const KEY: &str = "deleted-doubles";
const TOLD_FOR_MS: u64 = 7 * 86_400_000;

/// Rolls from which nothing was ever deleted or taken back, each with the deletions in its shoot.
type Candidates = BTreeMap<RollId, Arc<Vec<RecordId>>>;

/// Reviews the candidates whenever the records have changed.
pub struct Doubles {
    app: Arc<App>,
    /// The manifest's version when all were reviewed.
    done: Option<u64>,
    reviewed: Candidates,
}

impl Doubles {
    pub fn new(app: &Arc<App>) -> Self {
        Self { app: Arc::clone(app), done: None, reviewed: Candidates::new() }
    }
}

impl Worker for Doubles {
    const JOB: Job = Job { name: "doubles", activity: "deleting duplicates of deleted files" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.app.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = Arc::clone(&self.app.engine);
        let done = self.done;
        let asked = self.app.engine.core.ask(move |node| {
            let version = Some(node.manifest().version());
            (version != done && node.has_synced_with_all())
                .then(|| (version, candidates(node, &engine.names)))
        });
        let Some((version, all)) = asked.await? else { return Ok(Next::OnChange) };
        review(&self.app, &all, &mut self.reviewed).await?;
        self.done = version.filter(|_| self.reviewed.len() == all.len());
        Ok(Next::unless(self.done.is_some()))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}

/// For `status`, in the week afterwards.
pub fn notice(store: &Store) -> Option<Notice> {
    let (at_ms, files, shoot) = store.document::<Option<(u64, u64, String)>>(KEY)?;
    let files = counted(files, "deleted file", "deleted files");
    (wall_millis().abs_diff(at_ms) < TOLD_FOR_MS).then(|| {
        notice!(
            "deleted-again",
            "An offline computer imported {} of {} that you had deleted. They were moved to the trash again. If \
             you want to keep them, restore them: {}",
            public(&files),
            shoot,
            Step::Trash
        )
    })
}

fn candidates(node: &Node, names: &Names) -> Candidates {
    let manifest = node.manifest();
    let shoot_of = |roll| names.of(node, roll).map(|name| normal_name(&name));
    let mut deletions: BTreeMap<String, Arc<Vec<RecordId>>> = BTreeMap::new();
    let mut untouched = Vec::new();
    for (roll, _) in manifest.rolls() {
        let Some(deletion) = manifest.deletion(&roll.roll) else {
            untouched.push(roll);
            continue;
        };
        if let Some(shoot) = shoot_of(roll) {
            Arc::make_mut(deletions.entry(shoot).or_default()).push(deletion.record);
        }
    }
    untouched.retain(|roll| !deletions.is_empty() && manifest.is_shown(roll));
    untouched
        .into_iter()
        .filter_map(|roll| Some((roll.roll, Arc::clone(deletions.get(&shoot_of(roll)?)?))))
        .collect()
}

/// Adds to `done` the candidates whose lists are here.
async fn review(app: &Arc<App>, all: &Candidates, done: &mut Candidates) -> Result<(), Failure> {
    done.retain(|roll, deletions| all.get(roll) == Some(deletions));
    let mut read = Candidates::new();
    let mut with_doubles = BTreeSet::new();
    for (roll, deletions) in all.iter().filter(|(roll, _)| !done.contains_key(roll)) {
        let Some(list) = local_catalogs_by_id(&app.engine, [*roll].into()).await?.remove(roll) else {
            continue;
        };
        with_doubles.extend(list.entries.iter().any(|entry| entry.details.is_double).then_some(*roll));
        read.insert(*roll, Arc::clone(deletions));
    }
    if !with_doubles.is_empty() {
        let shoots = list_shoots(&app.engine).await?;
        for shoot in
            shoots.iter().filter(|shoot| shoot.rolls.iter().any(|roll| with_doubles.contains(&roll.roll)))
        {
            delete_doubles(app, shoot, all).await?;
        }
    }
    done.append(&mut read);
    Ok(())
}

/// Deletes the files that a shoot shows only by doubles, while the trash has what a studio first took in.
async fn delete_doubles(app: &Arc<App>, shoot: &ShootView, untouched: &Candidates) -> Result<(), Failure> {
    let listing = Listing::of(&app.engine, shoot, Vec::new()).await?;
    let rolls: BTreeSet<RollId> = listing.lines().map(|line| line.roll).collect();
    let deleted = app.engine.core.ask(move |node| in_trash(node, &rolls)).await?;
    let moved = moved(&app.engine).await?;
    let is_shown = shown(shoot);
    let is_double = |Place { roll, entry, .. }: &Place<'_>| {
        entry.details.is_double && entry.details.moved_from.is_none() && untouched.contains_key(roll)
    };
    let was_deleted = |Place { roll, number, entry, .. }: &Place<'_>| {
        !entry.details.is_double && deleted.has(roll, *number) && !is_among(&moved, roll, *number)
    };
    let is_undone = |file: &Listed<'_>| {
        let (there, gone): (Vec<Place<'_>>, Vec<_>) =
            file.places.iter().partition(|at| is_shown(&at.roll, at.number));
        !there.is_empty() && there.iter().all(is_double) && gone.iter().any(was_deleted)
    };
    let paths: Vec<String> = listing.files(|_, _| true).filter(is_undone).map(|file| file.name).collect();
    if !paths.is_empty() {
        let told = (wall_millis(), paths.len(), title(shoot));
        with_store(&app.engine, move |store| store.keep_document(KEY, &told)).await?;
        let (reporter, _reports) = Reporter::new(Duration::ZERO);
        Delete { shoot: title(shoot), paths, with_copies: false }.perform(app, &reporter).await?;
    }
    Ok(())
}

/// What was deleted of those rolls and can be taken back. To refuse a vault's parcel says nothing of the owner's own card.
fn in_trash(node: &Node, rolls: &BTreeSet<RollId>) -> Places {
    let manifest = node.manifest();
    let joined = manifest.joined_away();
    let mut places = Places::default();
    for (roll, author) in rolls.difference(&joined).filter_map(|id| manifest.roll(id)) {
        let is_studio = manifest.members().get(&author).is_some_and(|member| member.role == Role::Studio);
        if is_studio && can_come_back(node, roll) {
            places.add(roll.roll, manifest.deleted(roll));
        }
    }
    places
}
