//! Months in which jobs move between the folders, drives and computers of one library. The truth knows which job each file is in.

pub mod acts;
pub mod computer;
pub mod library;
mod script;

use std::collections::{BTreeMap, BTreeSet};

use folder_simulations::history::History;
use folder_simulations::jobs::cards::{is_of_another_shoot, sessions};
use folder_simulations::jobs::layout::CurrentFiles;
use folder_simulations::jobs::names::is_named_like;
use folder_simulations::jobs::shoots::{Shoot, ShootFile};
use folder_simulations::merge::inherit;
use folder_simulations::tree::{Tree, apply, is_within};
use folder_simulations::wanted::{self, Source, accept};
use safelight_proto::id::NodeId;
use safelight_proto::journal::{FileItem, Item, Presence, Subject};

use self::acts::{Act, Life};
use self::computer::{Computer, JobState};
use self::script::{CardPhoto, Content, DRIVES, Folder, Job, Step, photo_name, script};
use crate::drive::{Drive, content_of, file_of};
use crate::play::bring;
use crate::story::{Dice, Mishap};
use crate::studio::{Studio, World, contents};
use crate::{Verdict, law};

const HOUR_MS: i64 = 3_600_000;

struct Month {
    world: World,
    computers: [Computer; 2],
    /// The one that she is at.
    at: usize,
    /// The photo drives as they were last unplugged.
    drives: [Drive; DRIVES],
}

pub fn play(life: Life, acts: &[Act]) -> Verdict {
    let mut world = World::default();
    let drives = [(); DRIVES].map(|()| Drive {
        is_coarse: true,
        born_ns: world.truth.tick().into(),
        ..Drive::default()
    });
    let computers = [0, 1].map(|at| new_computer(at, &drives, &mut world));
    let mut month = Month { world, computers, at: 0, drives };
    script(life, acts).iter().try_for_each(|step| month.step(step))
}

fn new_computer(at: usize, drives: &[Drive], world: &mut World) -> Computer {
    let tick = world.truth.tick();
    let studio = NodeId(std::array::from_fn(|at| tick.to_le_bytes()[at % 4]));
    let mut protect = |folder: Folder, subject, drive: &Drive| {
        let history = History::begin(studio, subject, format!("{folder:?}").into(), tick.into());
        let mut studio = Studio::protecting(drive.clone(), History { has_jobs: true, ..history }, world);
        studio.jobs = Some(JobState::default());
        (folder, studio)
    };
    let pictures = Drive { born_ns: tick.into(), ..Drive::default() };
    Computer {
        present: [protect(Folder::Pictures(at), Subject::Working, &pictures)].into(),
        unplugged: (0..DRIVES).map(|at| protect(Folder::Drive(at), Subject::Watched, &drives[at])).collect(),
    }
}

impl Month {
    fn step(&mut self, step: &Step) -> Verdict {
        let computer = &mut self.computers[self.at];
        let world = &mut self.world;
        match step {
            Step::Save(folder, path, content) => {
                computer.at(*folder).drive.save(path.as_bytes(), &file_of(*content), &mut world.truth);
            }
            Step::Rename(folder, from, to) => {
                computer.at(*folder).drive.move_folder(from.as_bytes(), to.as_bytes(), &mut world.truth);
            }
            Step::Copy((source, from), (target, to)) => {
                let file = computer.at(*source).drive.file(from.as_bytes()).expect("the truth has it there");
                computer.at(*target).drive.save(to.as_bytes(), &file, &mut world.truth);
            }
            Step::Remove(folder, top) => {
                computer.at(*folder).drive.nodes.retain(|path, _| !is_within(path, top.as_bytes()))
            }
            Step::Scan(folder) => computer.scan(*folder, world)?,
            Step::Forget(folder) => {
                let studio = computer.at(*folder);
                let edits = accept(&studio.home.tree);
                apply(&mut studio.home.tree, edits);
                studio.publish(world);
            }
            Step::Ingest(card, jobs) => self.ingest(card, jobs)?,
            Step::Fetch(job) => self.fetch(job)?,
            Step::Plug(drive) => self.plug(*drive),
            Step::Unplug(drive) => self.unplug(*drive),
            Step::Travel(to) => self.at = *to,
            Step::Fire => self.fire()?,
            Step::Rest(jobs) => {
                computer.rest(world)?;
                self.check(jobs)?;
            }
        }
        Ok(())
    }

    fn plug(&mut self, drive: usize) {
        let computer = &mut self.computers[self.at];
        let mut studio = computer.unplugged.remove(&Folder::Drive(drive)).expect("it was unplugged");
        studio.drive = self.drives[drive].clone();
        computer.present.insert(Folder::Drive(drive), studio);
    }

    fn unplug(&mut self, drive: usize) {
        let computer = &mut self.computers[self.at];
        let mut studio = computer.present.remove(&Folder::Drive(drive)).expect("it was plugged in");
        studio.job_state().last_seen_ms = studio.now_ms(&mut self.world);
        self.drives[drive] = studio.drive.clone();
        computer.unplugged.insert(Folder::Drive(drive), studio);
    }

    fn ingest(&mut self, card: &[CardPhoto], jobs: &[Job]) -> Verdict {
        let world = &mut self.world;
        let last_name = jobs.last().map_or("", Job::name);
        let is_new = |photo: &&CardPhoto| {
            !is_of_another_shoot(&world.library.holders(file_of(photo.content).hash), last_name, true)
        };
        let new =
            Vec::from_iter(card.iter().filter(is_new).map(|photo| (photo.hour * HOUR_MS, photo.content)));
        let parts = Vec::from_iter(
            sessions(&new).map(|part| Vec::from_iter(part.iter().map(|(_, content)| *content))),
        );
        let truth = Vec::from_iter(jobs.iter().map(|job| Vec::from_iter(job.files.values().copied())));
        law(18, parts == truth, || format!("the card gives {parts:?}, and not {truth:?}"))?;
        for job in jobs {
            let mut copies = Tree::new();
            for content in job.files.values() {
                let name = photo_name(*content);
                let file =
                    FileItem { shoot: job.top.clone(), name: name.clone().into(), ..file_of(*content) };
                world.library.store(&file, true);
                world.stored.insert(*content);
                copies.insert(format!("{}/{name}", job.top).into(), Item::File(file));
            }
            let sources = vec![Source { is_folder: false, ..Source::of(copies) }];
            let copy = wanted::Job { own: Tree::new(), sources, is_asked: false };
            bring(self.computers[self.at].at(job.folder), &copy, &Mishap::None, world)?;
        }
        Ok(())
    }

    fn fetch(&mut self, job: &Job) -> Verdict {
        let shoot = self.shoot_of(job)?;
        let studio = self.computers[self.at].at(job.folder);
        studio.fetch_shoot(&shoot, &mut self.world)?;
        let found = files_in(&studio.drive, &job.top);
        law(17, found == job.files, || {
            format!("{} is fetched as {found:?}, and not as {:?}", job.top, job.files)
        })
    }

    fn fire(&mut self) -> Verdict {
        (0..DRIVES).for_each(|drive| self.unplug(drive));
        let new = new_computer(self.at, &self.drives, &mut self.world);
        let burnt = std::mem::replace(&mut self.computers[self.at], new);
        (0..DRIVES).for_each(|drive| self.plug(drive));
        for (folder, old) in burnt.present.iter().chain(&burnt.unplugged) {
            let studio = self.computers[self.at].at(*folder);
            studio.home.history.follows = Some((old.home.history.id, old.home.head));
            studio.drive.held.clone_from(&old.drive.held);
            studio.merge_with(old.home.history.id, old.home.head, inherit, &self.world);
            studio.restore(&Mishap::None, &mut self.world)?;
            law(1, studio.drive.contents() == old.drive.contents(), || {
                format!("{folder:?} did not come back")
            })?;
        }
        Ok(())
    }

    fn shoot_of(&self, job: &Job) -> Verdict<Shoot> {
        let library = &self.world.library;
        let holders = library.holders(file_of(job.key).hash);
        // A stray copy that she deleted from the next client's folder stays in that shoot's history.
        let is_own = |shoot: &Shoot| holders.len() == 1 || self.link(shoot).contains(&job.key);
        let mut shoots =
            Vec::from_iter(holders.iter().filter_map(|holder| library.shoot(&holder.shoot)).filter(is_own));
        law(16, shoots.len() == 1, || format!("{} is in {holders:?}", job.top)).map(|()| shoots.remove(0))
    }

    fn check(&self, jobs: &[Job]) -> Verdict {
        let computer = &self.computers[self.at];
        for (folder, studio) in &computer.present {
            let missing = contents(&studio.home.tree, &[Presence::Missing]);
            law(14, missing.is_empty(), || format!("{} files are missed in {folder:?}", missing.len()))?;
        }
        let titles = self.world.library.titles();
        law(16, titles.len() == jobs.len(), || format!("{} jobs are the shoots {titles:?}", jobs.len()))?;
        let drive_of = |folder: &Folder| if let Folder::Drive(drive) = folder { Some(*drive) } else { None };
        let plugged = computer.present.keys().filter_map(drive_of).collect();
        for job in jobs {
            let shoot = self.shoot_of(job)?;
            let has_its_name = job
                .typed_name
                .as_ref()
                .map_or(is_named_like(job.top.as_bytes(), &shoot.title), |name| *name == shoot.title);
            law(16, has_its_name, || format!("{} is the shoot {}", job.top, shoot.title))?;
            if job.is_known_on(self.at, &plugged) && !(job.is_put_away && job.mirror.is_some()) {
                let link = self.link(&shoot);
                let truth = BTreeSet::from_iter(job.files.values().copied());
                let number = if job.is_put_away { 15 } else { 17 };
                law(number, link == truth, || {
                    format!("the link of {} has {link:?}, and not {truth:?}", job.top)
                })?;
            }
        }
        Ok(())
    }

    /// The contents that a client gets, by a link that is made on this computer.
    fn link(&self, shoot: &Shoot) -> BTreeSet<Content> {
        let studio = self.computers[self.at].present[&Folder::Pictures(self.at)].home.history.studio;
        let current = CurrentFiles::new(self.world.layout(&self.world.library.members(shoot)), studio);
        let is_culled = |file: &ShootFile| current.is_culled(file.hash, &file.name);
        // An earlier version stands in for a culled one, if the job has it.
        let stands_in = |file: &ShootFile| {
            let latest = shoot.files.iter().rfind(|other| other.name == file.name);
            latest.is_some_and(is_culled) && current.path(file.hash, &file.name).is_some()
        };
        let sent = shoot
            .files
            .iter()
            .filter(|file| if file.is_earlier { stands_in(file) } else { !is_culled(file) });
        sent.map(|file| content_of(&FileItem { hash: file.hash, ..FileItem::default() })).collect()
    }
}

fn files_in(drive: &Drive, top: &str) -> BTreeMap<String, Content> {
    let below =
        |path: Vec<u8>| Some(String::from_utf8(path).ok()?.strip_prefix(top)?.strip_prefix('/')?.to_owned());
    drive.contents().into_iter().filter_map(|(path, content)| Some((below(path)?, content))).collect()
}
