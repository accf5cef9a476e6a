//! One computer with several folders of jobs. It calls the deciding code in the order in which the node's workers do.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;

use folder_simulations::history::History;
use folder_simulations::jobs::arrivals::{Arrivals, Label};
use folder_simulations::jobs::departures::{Departures, absent_near, keys_about, seen_leaving};
use folder_simulations::jobs::guests::{labelled_elsewhere, mark_guests};
use folder_simulations::jobs::records::{ReadFolder, in_jobs};
use folder_simulations::jobs::regrouping::{Disturbed, relabel};
use folder_simulations::jobs::reunion::{LastPhotos, Reunion};
use folder_simulations::jobs::shoots::Shoot;
use folder_simulations::merge::{Side, sort_like};
use folder_simulations::scan::Scan;
use folder_simulations::settling::{Reading, Settling};
use folder_simulations::snapshot::{Context, Snapshot, snapshot};
use folder_simulations::tree::{Path, Tree, apply, files, is_within};
use folder_simulations::wanted::Job;
use safelight_proto::journal::{FileItem, Item, Subject};

use super::library::{Lookups, decided};
use super::script::Folder;
use crate::Verdict;
use crate::drive::content_of;
use crate::play::bring;
use crate::story::Mishap;
use crate::studio::{ROUNDS, Studio, World};

/// The node's state for a folder of jobs, besides its tree.
#[derive(Clone, Default)]
pub struct JobState {
    seen_leaving: BTreeSet<Path>,
    disturbed: Disturbed,
    /// When its drive was last unplugged.
    pub last_seen_ms: u64,
}

impl JobState {
    /// Completes the snapshot that a round is about to record.
    pub fn note(&mut self, scan: &Scan, settling: &Settling, next: &mut Snapshot) {
        mark_guests(scan, settling, next);
        self.disturbed.add(&Disturbed::by(scan, next));
        self.seen_leaving.extend(seen_leaving(scan, next));
    }
}

impl Studio {
    /// Stores the files that a snapshot lists, each in its shoot.
    pub fn store_by_job(&mut self, scan: &Scan, cx: &Context<'_>, world: &mut World) {
        let first = snapshot(scan, &self.settling, cx);
        for (path, reading) in
            decided(labelled_elsewhere(scan, &self.settling, &first, &Lookups(world, &self.drive)))
        {
            self.settling.note(&path, Some(reading));
        }
        let mut next = snapshot(scan, &self.settling, cx);
        mark_guests(scan, &self.settling, &mut next);
        let arrivals = Arrivals {
            scan,
            settling: &self.settling,
            next: &next,
            is_working_folder: self.home.history.subject == Subject::Working,
            is_accepted: self.is_trusted,
        };
        let contents = arrivals.known_contents();
        let Ok(mut records) = in_jobs(&arrivals.jobs_with_new_stems(), &|within| self.recorded_in(within));
        records.extend(self.recorded(|_, file| contents.contains(&file.hash)));
        let around = arrivals.surroundings(records);
        let labels = decided(arrivals.label(&around, BTreeMap::new(), &Lookups(world, &self.drive)));
        for (path, reading) in labels.listed {
            self.settling.note(&path, Some(reading));
        }
        for (path, Label { shoot, name, is_guest }) in labels.to_store {
            let read = self.settling.reading(&path).expect("a file is read before it is stored").clone();
            let file = FileItem { shoot, name, is_guest, ..read.file };
            world.library.store(&file, false);
            world.stored.insert(content_of(&file));
            self.settling.note(&path, Some(Reading { file, is_stored: true, ..read }));
        }
    }

    fn recorded(&self, is_wanted: impl Fn(&Path, &FileItem) -> bool) -> Tree {
        let wanted = files(&self.home.tree).filter(|(path, file)| is_wanted(path, file));
        wanted.map(|(path, file)| (path.clone(), Item::File(file.clone()))).collect()
    }

    fn recorded_below(&self, job: &[u8]) -> Tree {
        self.recorded(|path, _| is_within(path, job))
    }

    pub fn job_state(&mut self) -> &mut JobState {
        self.jobs.as_mut().expect("a folder of jobs")
    }

    fn note_shoot(&mut self, job: &[u8], former: &BTreeSet<String>, title: &str, world: &mut World) {
        let members = world.library.members(&world.library.shoot(title).expect("files went to it"));
        let edits =
            relabel(job, &self.recorded(|_, file| members.contents.contains_key(&file.hash)), former, title);
        apply(&mut self.home.tree, edits);
        self.publish(world);
    }

    /// `working restore SHOOT`.
    pub fn fetch_shoot(&mut self, shoot: &Shoot, world: &mut World) -> Verdict {
        let history = self.home.history.clone();
        let own_members = world.library.members(shoot);
        let mut members = own_members.clone();
        let contents = files(&self.home.tree).map(|(_, file)| file.hash).collect();
        members.add_split_off(&self.home.tree, &world.keys_with(&contents));
        if files(&self.home.tree).any(|(_, file)| members.has(file)) {
            let others = world.layout(&members).into_merge_sources(history.studio, &history.folder);
            let timelines = Vec::from_iter(others.iter().map(|(other, _)| world.timeline_since_first(other)));
            let sides = Vec::from_iter(
                others.iter().zip(&timelines).map(|((_, tree), timeline)| Side { tree, timeline }),
            );
            let own = Side { tree: &self.home.tree, timeline: &world.timeline(history.id, self.home.head) };
            let edits = sort_like(own, &sides, &|file| members.has(file));
            apply(&mut self.home.tree, edits);
            self.restore(&Mishap::None, world)?;
        }

        let mut layout = world.layout(&own_members);
        let own = self.recorded(|_, file| own_members.has(file) || own_members.is_named_by(file));
        let others = layout.take_current().into_iter().filter(|(other, _)| other.id != history.id);
        let mut job = Job::new(own, others.map(|(_, tree)| tree).collect(), true);
        let latest = shoot.files.iter().filter(|file| !file.is_earlier).map(|file| file.hash).collect();
        job.add_put_away(layout.take_put_away(), &latest);
        for offer in
            job.sources.iter_mut().flat_map(|source| &mut source.groups).flat_map(|(_, offers)| offers)
        {
            offer.is_wanted &= own_members.contents.contains_key(&offer.file.hash);
        }
        bring(self, &job, &Mishap::None, world).map(drop)
    }
}

#[derive(Default)]
pub struct Computer {
    pub present: BTreeMap<Folder, Studio>,
    pub unplugged: BTreeMap<Folder, Studio>,
}

impl Computer {
    pub fn at(&mut self, folder: Folder) -> &mut Studio {
        self.present.get_mut(&folder).expect("it is plugged in")
    }

    pub fn scan(&mut self, folder: Folder, world: &mut World) -> Verdict {
        for _ in 0..ROUNDS {
            if !self.at(folder).round(true, &Mishap::None, world)? {
                break;
            }
        }
        for folder in self.folders() {
            self.accept_moves(folder, world);
        }
        Ok(())
    }

    pub fn rest(&mut self, world: &mut World) -> Verdict {
        self.folders().into_iter().try_for_each(|folder| self.scan(folder, world))?;
        for folder in self.folders() {
            self.regroup(folder, world);
        }
        Ok(())
    }

    fn folders(&self) -> Vec<Folder> {
        self.present.keys().copied().collect()
    }

    fn accept_moves(&mut self, folder: Folder, world: &mut World) {
        let state = self.at(folder).job_state().clone();
        if state.seen_leaving.is_empty() {
            return;
        }
        let studio = &self.present[&folder];
        let read = |within: &[u8]| studio.recorded_in(within);
        let Ok(absent) = absent_near(&state.seen_leaving, &read);
        let neighbours = self.present.iter().filter(|(other, _)| **other != folder);
        let readers = Vec::from_iter(
            neighbours
                .map(|(_, other)| (other.home.history.id, move |within: &[u8]| other.recorded_in(within))),
        );
        let mut other_studios = world.histories();
        other_studios
            .retain(|other| matches!(folder, Folder::Drive(_)) && other.studio != studio.home.history.studio);
        let Ok(keys) = keys_about(&absent, |contents| Ok::<_, Infallible>(world.keys_with(contents)));
        let departures = Departures {
            seen: &state.seen_leaving,
            absent: &absent,
            keys: &keys,
            read: &read,
            neighbours: readers.iter().map(|(id, read)| (*id, read as ReadFolder<'_, Infallible>)).collect(),
            other_studios: &other_studios,
            last_seen_ms: state.last_seen_ms,
        };
        let Ok(edits) = departures.accept();
        let studio = self.at(folder);
        studio
            .job_state()
            .disturbed
            .add(&Disturbed::by_leaving(files(&absent).filter(|(path, _)| edits.contains_key(*path))));
        studio.job_state().seen_leaving.retain(|path| absent.contains_key(path) && !edits.contains_key(path));
        apply(&mut studio.home.tree, edits);
        studio.publish(world);
    }

    fn regroup(&mut self, folder: Folder, world: &mut World) {
        let disturbed = std::mem::take(&mut self.at(folder).job_state().disturbed);
        for title in world.library.titles() {
            let is_disturbed = |shoot: &Shoot| disturbed.includes(&shoot.names);
            let Some(shoot) = world.library.shoot(&title).filter(is_disturbed) else { continue };
            let members = world.library.members(&shoot);
            let studio = self.at(folder);
            let part = studio.recorded(|_, file| members.has(file));
            let History { studio: id, folder: path, .. } = &studio.home.history;
            let last = world.layout(&members).put_away_in(*id, path).and_then(LastPhotos::of);
            let is_named_by_folder = disturbed.is_named_by_folder(&shoot);
            let mismatches = disturbed.mismatches(&shoot, &part);
            for mismatch in &mismatches {
                let in_job = studio.recorded_below(mismatch.job());
                let transfer = decided(mismatch.transfer(&shoot, &in_job, &Lookups(world, &studio.drive)));
                world.library.transfer(&transfer);
                studio.note_shoot(mismatch.job(), &shoot.names, &transfer.into, world);
            }
            if let Some(last) = last.filter(|_| mismatches.is_empty()) {
                self.reunite(&shoot, is_named_by_folder, &last, world);
            }
        }
    }

    fn reunite(&mut self, shoot: &Shoot, is_named_by_folder: bool, last: &LastPhotos, world: &mut World) {
        for studio in self.present.values_mut() {
            let Some(job) = last.job_with_all(&studio.home.tree) else { continue };
            let in_job = studio.recorded_below(&job);
            let next_step = |world: &World| {
                decided(last.reunion(
                    shoot,
                    is_named_by_folder,
                    &job,
                    &in_job,
                    &Lookups(world, &studio.drive),
                ))
            };
            if let Some(Reunion::Merge(merge)) = next_step(world) {
                world.library.transfer(&merge);
            }
            if let Some(Reunion::Relabel { rename, former }) = next_step(world) {
                rename.iter().for_each(|rename| world.library.transfer(rename));
                let into = rename.map_or(shoot.title.clone(), |rename| rename.into);
                return studio.note_shoot(&job, &former, &into, world);
            }
        }
    }
}
