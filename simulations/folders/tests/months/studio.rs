//! One studio: it calls the deciding code in the order in which the node does, and checks each round and checkout.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;

use folder_simulations::checkout::{Facts, Wanted, Wish, checkout, execute};
use folder_simulations::disk::Stat;
use folder_simulations::exclude::Exclusions;
use folder_simulations::history::{Histories, History, changes};
use folder_simulations::lineage::Author;
use folder_simulations::merge::inherit;
use folder_simulations::names::NameRules;
use folder_simulations::scan::{Keep, Recorded, Scan, Scope, scan};
use folder_simulations::settling::{Reading, Settling};
use folder_simulations::snapshot::{Context, Snapshot, snapshot};
use folder_simulations::tree::{Path, Tree, ancestors, apply, files, is_within, package, parent, published};
use folder_simulations::view::latest;
use folder_simulations::wanted::{on_another_drive, restore};
use folder_simulations::whereabouts::{Identity, Sameness, Sighting};
use safelight_proto::id::NodeId;
use safelight_proto::journal::{FileItem, Item, Presence, Subject};

use crate::drive::{Content, Drive, Truth, content_of};
use crate::jobs::computer::JobState;
use crate::jobs::library::Library;
use crate::merges::packages;
use crate::story::Mishap;
use crate::writer::Hands;
use crate::{Verdict, law};

/// A change is seen in one round and recorded in the next. One that waits for another takes more.
pub const ROUNDS: usize = 4;
const YEAR_MS: i64 = 365 * 86_400_000;
/// Small, so that moments come in parts.
const PAGE_BYTES: usize = 1000;

/// What outlives a studio.
#[derive(Default)]
pub struct World {
    pub truth: Truth,
    pub stored: BTreeSet<Content>,
    pub unreadable: BTreeSet<Content>,
    pub journal: Histories,
    pub library: Library,
    /// Every state that a package has had in a moment.
    pub package_states: BTreeSet<BTreeMap<Path, Content>>,
}

/// The data folder.
#[derive(Clone)]
pub struct Home {
    pub tree: Tree,
    /// The tree of the moment `head`.
    written: Tree,
    pub head: u64,
    merged: Vec<u64>,
    /// As far as this studio has heard of it.
    pub history: History,
    born_ns: i64,
}

#[derive(Clone)]
pub struct Studio {
    pub drive: Drive,
    pub home: Home,
    pub years_ahead: i64,
    pub is_trusted: bool,
    pub held: BTreeSet<Path>,
    pub settling: Settling,
    /// `None` unless its files are given shoots.
    pub jobs: Option<JobState>,
    run: u64,
}

pub struct AtHand<'a>(&'a World, &'a Drive);

impl Facts for AtHand<'_> {
    fn can_give(&self, file: &FileItem) -> bool {
        self.0.stored.contains(&content_of(file)) && !self.0.unreadable.contains(&content_of(file))
    }

    fn is_staged(&self, file: &FileItem) -> bool {
        self.can_give(file)
    }

    fn stand_in(&self, _file: &FileItem) -> Option<FileItem> {
        None
    }

    fn holds(&self, path: &[u8], _stat: Stat, file: &FileItem) -> bool {
        self.1.file(path).is_some_and(|here| here.hash == file.hash)
    }
}

/// The contents of a tree's files that have one of these presences.
pub fn contents(tree: &Tree, presences: &[Presence]) -> BTreeMap<Path, Content> {
    files(tree)
        .filter(|(_, file)| presences.contains(&file.presence))
        .map(|(path, file)| (path.clone(), content_of(file)))
        .collect()
}

/// What a restore of everything gives.
pub fn restorable(tree: &Tree) -> BTreeMap<Path, Content> {
    contents(&latest(tree.clone()), &[Presence::There, Presence::Missing, Presence::Freed])
}

fn of_package(mut all: BTreeMap<Path, Content>) -> BTreeMap<Path, Content> {
    all.retain(|path, _| package(path) == Some(b"Main.lrcat"));
    all
}

impl Studio {
    pub fn new((folds, is_coarse): (bool, bool), world: &mut World) -> Self {
        let run = world.truth.tick();
        let history = History::begin(NodeId([0; 32]), Subject::Working, b"/Photos".to_vec(), run.into());
        Self::protecting(Drive { folds, is_coarse, born_ns: run.into(), ..Drive::default() }, history, world)
    }

    pub fn protecting(drive: Drive, history: History, world: &mut World) -> Self {
        let (tree, written, head, merged, years_ahead, is_trusted, held, settling) = Default::default();
        let home = Home { tree, written, head, merged, history, born_ns: drive.born_ns };
        Self {
            drive,
            home,
            years_ahead,
            is_trusted,
            held,
            settling,
            jobs: None,
            run: world.truth.tick().into(),
        }
    }

    pub fn restart(&mut self, world: &mut World) {
        (self.settling, self.held, self.is_trusted) = Default::default();
        self.run = world.truth.tick().into();
    }

    pub fn rules(&self) -> NameRules {
        NameRules { are_windows: false, folds: self.drive.folds }
    }

    pub fn author(&self, world: &mut World) -> Author {
        Author { run: self.run, nonce: world.truth.tick().into() }
    }

    pub fn now_ms(&self, world: &mut World) -> u64 {
        (i64::from(world.truth.tick()) + (50 + self.years_ahead) * YEAR_MS) as u64
    }

    pub fn recorded_in(&self, folder: &[u8]) -> Result<Recorded, Infallible> {
        let from = self.home.tree.range(folder.to_vec()..).take_while(|(path, _)| path.starts_with(folder));
        let within = || from.clone().filter(|(path, _)| is_within(path, folder));
        let own = within()
            .filter(|(path, _)| parent(path) == folder)
            .map(|(path, item)| (path.clone(), item.clone()));
        let below = within().filter_map(|(path, _)| ancestors(path).find(|above| parent(above) == folder));
        Ok((own.collect(), below.map(<[u8]>::to_vec).collect()))
    }

    fn scan(&self, keep: Keep<'_>, world: &mut World) -> Scan {
        let (none, exclusions) = (&BTreeSet::new(), &Exclusions::default());
        let Ok(scan) = scan(
            &self.drive,
            |folder, wanted| {
                let Ok((mut tree, below)) = self.recorded_in(folder);
                tree.retain(|path, item| wanted(path, item));
                Ok::<_, Infallible>((tree, below))
            },
            &Scope {
                folders: None,
                keep,
                large_folder: 4,
                exclusions,
                lost: none,
                deleted: none,
                now_ms: self.now_ms(world),
            },
        );
        scan
    }

    /// Whether there is a folder to scan.
    fn locate(&mut self, is_marked: bool, world: &mut World) -> bool {
        let probes = contents(&self.home.tree, &[Presence::There]);
        let hits = probes.keys().filter(|path| self.drive.nodes.contains_key(*path)).count();
        let sighting = Sighting {
            birth: Sameness::of_births(Some(self.drive.born_ns), Some(self.home.born_ns)),
            is_marked,
            is_empty: self.drive.nodes.is_empty(),
            probes: probes.len(),
            hits,
            ..Sighting::default()
        };
        let identity = sighting.identity();
        if matches!(identity, Identity::Replacement | Identity::Stranger) {
            let edits = on_another_drive(&self.scan(Keep::Undecided, world));
            apply(&mut self.home.tree, edits);
            self.home.born_ns = self.drive.born_ns;
        }
        identity != Identity::Absent
    }

    /// Returns whether anything was still to do.
    pub fn round(&mut self, is_marked: bool, mishap: &Mishap, world: &mut World) -> Verdict<bool> {
        if !self.locate(is_marked, world) {
            return Ok(false);
        }
        let scan = self.scan(Keep::Undecided, world);
        let package_now = of_package(self.drive.contents());
        self.settling.observe(&scan, world.truth.tick().into(), 1);
        self.settling.try_again();
        let mut hands = Hands::new(&mut self.drive, &mut world.truth, mishap);
        for path in self.settling.due(&scan) {
            let file = hands.step(&path).ok().and_then(|path| hands.drive.file(&path));
            let file = file.filter(|file| scan.stat(&path).is_some_and(|stat| stat.matches(file)));
            let reading = |file| Reading {
                is_flawed: content_of(&file) % 2 == 1,
                is_blank: false,
                is_known: world.stored.contains(&content_of(&file)),
                is_stored: false,
                likeness: None,
                file,
            };
            self.settling.note(&path, file.map(reading));
        }
        let has_crashed = hands.has_crashed();
        let states =
            files(&scan.recorded).flat_map(|(_, file)| file.other.as_deref().into_iter().chain([file]));
        let cx = Context {
            author: self.author(world),
            now_ms: self.now_ms(world),
            files: scan.counts.values().map(|count| count.files).sum(),
            frames: scan.counts.values().map(|count| count.frames).sum(),
            sound: &states.filter(|file| content_of(file).is_multiple_of(2)).map(|file| file.hash).collect(),
            lost: &BTreeSet::new(),
            is_trusted: self.is_trusted,
        };
        if self.jobs.is_some() {
            self.store_by_job(&scan, &cx, world);
        } else {
            self.store(snapshot(&scan, &self.settling, &cx), mishap, world);
        }
        if has_crashed {
            self.restart(world);
            return Ok(true);
        }
        let mut next = snapshot(&scan, &self.settling, &cx);
        if let Some(jobs) = &mut self.jobs {
            jobs.note(&scan, &self.settling, &mut next);
        }
        self.settling.0.retain(|path, _| !next.done.contains(path));
        self.held = next.held;
        self.is_trusted &= !self.settling.0.is_empty();
        if !next.edits.is_empty() {
            let before = self.home.tree.clone();
            apply(&mut self.home.tree, next.edits);
            self.check_snapshot(&before, &package_now, world)?;
        }
        if matches!(mishap, Mishap::Crash(_)) {
            self.restart(world)
        } else {
            self.publish(world)
        }
        Ok(!scan.changed.is_empty())
    }

    fn store(&mut self, next: Snapshot, mishap: &Mishap, world: &mut World) {
        for (number, (path, _)) in next.to_store.into_iter().enumerate() {
            let read = self
                .settling
                .reading(&path)
                .cloned()
                .filter(|_| !matches!(mishap, Mishap::FullDisk(after) if number >= *after));
            world.stored.extend(read.iter().map(|read| content_of(&read.file)));
            self.settling.note(
                &path,
                read.map(|read| Reading {
                    is_stored: true,
                    file: FileItem { name: path.clone(), ..read.file },
                    ..read
                }),
            );
        }
    }

    fn check_snapshot(&self, before: &Tree, package_now: &BTreeMap<Path, Content>, world: &World) -> Verdict {
        let after = BTreeSet::from_iter(restorable(&self.home.tree).into_values());
        law(4, after.is_subset(&world.stored), || "a file is recorded, and not stored".into())?;
        for (path, content) in contents(before, &[Presence::Missing, Presence::Freed]) {
            law(8, after.contains(&content), || format!("{} was forgotten", path.escape_ascii()))?;
        }
        let [old, new] = [before, &self.home.tree].map(|tree| of_package(contents(tree, &[Presence::There])));
        let is_asking =
            !of_package(contents(&self.home.tree, &[Presence::Missing, Presence::Freed])).is_empty();
        law(10, is_asking || new == old || new == *package_now, || {
            "the package is recorded in a state that it never had".into()
        })
    }

    /// Hears of moments that this data folder did not know, and takes in what they have.
    pub fn catch_up(&mut self, world: &World) {
        let Some(history) = world.journal.all().find(|history| history.id == self.home.history.id) else {
            return;
        };
        for tip in history.tips_beside(&[&self.home.merged[..], &[self.home.head]].concat()) {
            self.merge_with(history.id, tip, inherit, world);
            self.home.merged.push(tip);
        }
        self.home.history.moments.clone_from(&history.moments);
    }

    /// Spoils a sound file in a way that its format does not show, and records that. Returns its path and good content.
    pub fn rot(&mut self, number: usize, world: &mut World) -> Option<(Path, Content)> {
        let (path, _) = self.drive.pick(number).filter(|(path, _)| package(path).is_none())?;
        let file = self
            .home
            .tree
            .get(&path)?
            .file()
            .filter(|file| file.presence == Presence::There && file.doubt.is_none())?;
        let record = folder_simulations::snapshot::rotten(file, self.now_ms(world));
        let crate::drive::Node::File { content, .. } = self.drive.nodes.get_mut(&path)? else { return None };
        let good = std::mem::replace(content, world.truth.tick());
        self.home.tree.insert(path.clone(), Item::File(record));
        Some((path, good))
    }

    pub fn restore(&mut self, mishap: &Mishap, world: &mut World) -> Verdict<bool> {
        let (held, rules) = (self.held.clone(), self.rules());
        let absent = contents(&self.home.tree, &[Presence::Missing, Presence::Freed]);
        let is_open = self.drive.closed.is_empty();
        let is_done = self.check_out(
            |scan, facts| restore(scan, &|_, _| true, &held, rules, facts),
            true,
            mishap,
            world,
        )?;
        let there = BTreeSet::from_iter(self.drive.contents().into_values());
        law(11, !(is_done && is_open) || absent.values().all(|content| there.contains(content)), || {
            "not all came back".into()
        })
        .map(|()| is_done)
    }

    pub fn publish(&mut self, world: &mut World) {
        let (now_ms, home) = (self.now_ms(world), &mut self.home);
        if home.tree == home.written && home.history.moments.last().is_none_or(|last| last.id == home.head) {
            return;
        }
        world.package_states.extend(packages(&restorable(&home.tree)));
        let changes = changes(std::mem::replace(&mut home.written, home.tree.clone()), home.tree.clone());
        let changes = changes.into_iter().map(|(key, item)| (key, item.map(published))).collect();
        for moment in home.history.next(home.head, changes, now_ms, 0, PAGE_BYTES) {
            home.head = moment.id();
            home.history.moments.push(folder_simulations::history::Mark::of(&moment));
            world.journal.add(home.history.studio, moment);
        }
    }

    /// Returns whether all was done, with no mishap. Only a command that `may_undo` replaces a file by one that does not know it.
    pub fn check_out(
        &mut self,
        want: impl Fn(&Scan, &dyn Facts) -> Wanted,
        may_undo: bool,
        mishap: &Mishap,
        world: &mut World,
    ) -> Verdict<bool> {
        self.check_out_keeping(Keep::All, want, may_undo, mishap, world)
    }

    pub fn check_out_keeping(
        &mut self,
        keep: Keep<'_>,
        want: impl Fn(&Scan, &dyn Facts) -> Wanted,
        may_undo: bool,
        mishap: &Mishap,
        world: &mut World,
    ) -> Verdict<bool> {
        self.locate(true, world);
        let scan = self.scan(keep, world);
        let wanted = want(&scan, &AtHand(world, &self.drive));
        let plan = checkout(&scan, &wanted, &AtHand(world, &self.drive));
        let coming = |path: &[u8]| plan.steps.get(path).and_then(|step| step.coming()).map(content_of);
        for (path, content) in plan.steps.keys().filter_map(|path| Some((path, coming(path)?))) {
            let is_reserved = scan
                .record(path)
                .is_some_and(|file| file.presence != Presence::There && content_of(file) != content);
            law(8, may_undo || !is_reserved, || {
                format!("{} is taken from an absent file", path.escape_ascii())
            })?;
        }
        for wish in wanted.wishes.values().filter(|_| may_undo) {
            if let Wish::Put(Item::File(file)) = wish {
                world.truth.knows.entry(content_of(file)).or_default().extend(&self.drive.held);
            }
        }
        apply(&mut self.home.tree, plan.intents.clone());
        let kept = &world.stored - &world.unreadable;
        let mut hands = Hands::new(&mut self.drive, &mut world.truth, mishap);
        hands.staged =
            &kept - &plan.steps.values().filter_map(|step| step.discarded()).map(content_of).collect();
        let outcome = execute(&plan, &mut hands);
        for (path, old) in hands.destroyed {
            law(2, kept.contains(&old), || format!("the only copy of {} is gone", path.escape_ascii()))?;
            let knows = |new| world.truth.knows.get(&new).is_some_and(|known| known.contains(&old));
            let step = plan.steps.keys().find(|own| self.drive.spelled(own) == path).unwrap_or(&path);
            let is_descendant = coming(step).map_or(package(&path).is_some(), knows);
            law(2, may_undo || is_descendant, || {
                format!("{} gave way to what is no edit of it", path.escape_ascii())
            })?;
        }
        if matches!(mishap, Mishap::Crash(_)) {
            self.restart(world);
            return Ok(false);
        }
        apply(&mut self.home.tree, outcome.edits);
        self.publish(world);
        for (path, wish) in wanted.wishes.iter().filter(|_| !matches!(mishap, Mishap::Change(..))) {
            let is_done = match wish {
                Wish::Put(Item::File(file)) => {
                    self.drive.file(path).is_some_and(|here| here.hash == file.hash)
                }
                Wish::Put(_) => self.drive.nodes.contains_key(&self.drive.spelled(path)),
                _ => {
                    !self.drive.contents().contains_key(path)
                        || plan.steps.keys().any(|other| other != path && self.drive.spelled(other) == *path)
                }
            };
            let is_told = plan.refused.contains_key(path) || outcome.failed.contains_key(path);
            law(11, is_done || is_told, || format!("{} is not accounted for", path.escape_ascii()))?;
        }
        Ok(matches!(mishap, Mishap::None) && plan.refused.is_empty() && outcome.failed.is_empty())
    }
}
