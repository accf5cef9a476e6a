//! Turns acts into steps on files, and keeps the truth: which job each file is in.

use std::collections::{BTreeMap, BTreeSet};

use super::acts::{Act, Life, Pace};

pub const DRIVES: usize = 2;
const PHOTOS: usize = 7;
/// Five files that leave at once raise a question, so fewer are culled or moved between two scans.
const FILES_AT_A_TIME: usize = 4;
const UNTITLED: &str = "untitled folder";

/// The number of the save that made a file. It is even, since odd contents are noise to the simulator.
pub type Content = u32;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Folder {
    /// The working folder of a computer.
    Pictures(usize),
    Drive(usize),
}

#[derive(Debug, Clone)]
pub struct Job {
    pub folder: Folder,
    pub top: String,
    /// By their paths in `top`.
    pub files: BTreeMap<String, Content>,
    /// The photo by which its shoot is found. It is never culled, renamed or split off.
    pub key: Content,
    /// The name that she typed for its card. Without one, the shoot is named after the folder.
    pub typed_name: Option<String>,
    pub is_put_away: bool,
    /// The working folder that has an outdated copy.
    pub mirror: Option<Folder>,
    /// The job has moved to another folder since, so the mirror counts as made by hand, and a fetch would only add to it.
    has_left_mirror: bool,
    /// The mirror still has these photos in their original job. This job is never moved, so that a fetch can split the mirror, too.
    is_split_off_mirror: bool,
}

#[derive(Debug, Clone)]
pub struct CardPhoto {
    pub hour: i64,
    pub content: Content,
}

#[derive(Debug, Clone)]
pub enum Step {
    Save(Folder, String, Content),
    /// Of a file or a folder.
    Rename(Folder, String, String),
    Copy((Folder, String), (Folder, String)),
    /// Of a file or a folder.
    Remove(Folder, String),
    /// Safelight records this folder before she goes on.
    Scan(Folder),
    /// She accepts the missing files.
    Forget(Folder),
    /// The new photos of the card go to these jobs, in order.
    Ingest(Vec<CardPhoto>, Vec<Job>),
    /// Afterwards the working folder has to have the job.
    Fetch(Job),
    Plug(usize),
    Unplug(usize),
    /// To this computer.
    Travel(usize),
    Fire,
    /// Safelight catches up. Then nothing may be asked, and there has to be one shoot for each of the jobs.
    Rest(Vec<Job>),
}

impl Job {
    pub fn name(&self) -> &str {
        self.top.rsplit('/').next().unwrap_or_default()
    }

    /// Whether a link that is made on `computer` has to have exactly its files. Where that computer has an outdated copy or an
    /// outdated record of the drive, it goes by those.
    pub fn is_known_on(&self, computer: usize, plugged: &BTreeSet<usize>) -> bool {
        let is_here = match self.folder {
            Folder::Pictures(at) => at == computer,
            Folder::Drive(drive) => plugged.contains(&drive),
        };
        is_here && !self.has_left_mirror && self.mirror != Some(Folder::Pictures(computer))
    }

    fn at(&self, path: &str) -> String {
        format!("{}/{path}", self.top)
    }

    /// The stem of a photo that may be culled or renamed.
    fn stem(&self, number: usize) -> Option<String> {
        let photos = self.files.iter().filter(|(_, content)| **content != self.key);
        let stems = Vec::from_iter(photos.filter_map(|(path, _)| path.strip_suffix(".nef")));
        (stems.len() > 1).then(|| stems[number % stems.len()].to_owned())
    }

    /// Takes a photo and its sidecar out of `files`.
    fn take(&mut self, stem: &str) -> Vec<(String, Content)> {
        self.files
            .extract_if(.., |path, _| path.rsplit_once('.').is_some_and(|(own, _)| own == stem))
            .collect()
    }
}

pub fn photo_name(content: Content) -> String {
    format!("IMG_{content:04}.nef")
}

pub fn script(life: Life, acts: &[Act]) -> Vec<Step> {
    let mut script = Script { has_two_computers: life == Life::DeskAndRoad, ..Script::default() };
    for act in acts {
        script.act(*act);
    }
    script.plug_all();
    script.rest();
    script.steps
}

#[derive(Default)]
struct Script {
    steps: Vec<Step>,
    jobs: Vec<Job>,
    has_two_computers: bool,
    computer: usize,
    plugged: BTreeSet<usize>,
    has_unscanned_drive: bool,
    card: Vec<CardPhoto>,
    saves: Content,
    clients: usize,
    smiths: usize,
    is_smith_on_card: bool,
    /// The jobs that were changed since the last rest.
    changed: BTreeSet<usize>,
}

impl Script {
    fn act(&mut self, act: Act) -> Option<()> {
        match act {
            Act::Ingest { clients, formats_card } => self.ingest(clients, formats_card),
            Act::CopyCard { folder, is_untitled, is_smith } => self.copy_card(folder, is_untitled, is_smith),
            Act::Rate(number) => {
                let job = self.open(number)?;
                self.save(job, format!("{}.xmp", self.jobs[job].stem(number)?));
            }
            Act::Export(number) => {
                let job = self.open(number)?;
                self.save(job, format!("Web/{}.jpg", number % 2));
            }
            Act::Cull(number) => self.cull(number)?,
            Act::RenamePhoto(number) => {
                let name = format!("Best {}", self.content());
                self.move_photo(number, |_| name)?
            }
            Act::SortIntoSubfolder(number) => {
                self.move_photo(number, |stem| format!("Selects/{}", stem.trim_start_matches("Selects/")))?
            }
            Act::RenameJob(number) => {
                let job = self.open_at_rest(number)?;
                let top = self.client();
                self.rename_job(job, top);
                // An export that changes both its path and its content between two scans is a new file.
                self.steps.push(Step::Scan(self.jobs[job].folder));
            }
            Act::SplitOff(number) => self.split_off(number)?,
            Act::Move { job, folder, pace, renames, is_source_scanned_first } => {
                self.folder(folder);
                if self.has_unscanned_drive {
                    self.rest();
                }
                // A job that keeps its name is recognised even if it leaves its drive before this computer has scanned that.
                let is_hasty = !renames && pace == Pace::AtOnce && self.changed.is_empty();
                let job = if is_hasty { self.plug_for(job)? } else { self.open_at_rest(job)? };
                let is_unseen = self.has_unscanned_drive;
                self.move_job(job, folder, pace, renames, is_source_scanned_first)?;
                // Until the other computer sees the drive, it goes by its own record of the job there.
                if is_unseen {
                    self.act(Act::Travel);
                    self.plug_all();
                }
            }
            Act::PutAway(number) => {
                let job = self.open_at_rest(number).filter(|job| !self.jobs[*job].is_split_off_mirror)?;
                let Job { folder, top, is_put_away, .. } = &mut self.jobs[job];
                *is_put_away = true;
                // She has formatted its card long before.
                self.card.clear();
                self.steps.extend([
                    Step::Remove(*folder, top.clone()),
                    Step::Scan(*folder),
                    Step::Forget(*folder),
                ]);
            }
            Act::Fetch(number) => self.fetch(number)?,
            Act::Travel if !self.has_two_computers => {}
            Act::Travel => {
                self.unplug_all();
                self.computer = 1 - self.computer;
                self.steps.push(Step::Travel(self.computer));
            }
            Act::Unplug => self.unplug_all(),
            Act::Rest => self.rest(),
            Act::Fire => {
                self.plug_all();
                self.rest();
                self.steps.push(Step::Fire);
                self.rest();
            }
        }
        Some(())
    }

    fn content(&mut self) -> Content {
        self.saves += 2;
        self.saves
    }

    /// A name that differs from all others in its letters.
    fn client(&mut self) -> String {
        self.clients += 1;
        let letter = |number: usize| char::from(b'a' + (number % 26) as u8);
        format!("Client {}{}", letter(self.clients / 26), letter(self.clients))
    }

    fn pictures(&self) -> Folder {
        Folder::Pictures(self.computer)
    }

    fn rest(&mut self) {
        if !matches!(self.steps.last(), Some(Step::Rest(_))) {
            self.steps.push(Step::Rest(self.jobs.clone()));
        }
        self.changed.clear();
        self.has_unscanned_drive = false;
    }

    fn plug(&mut self, folder: Folder) {
        if let Folder::Drive(drive) = folder
            && self.plugged.insert(drive)
        {
            self.steps.push(Step::Plug(drive));
            self.has_unscanned_drive = true;
        }
    }

    fn plug_all(&mut self) {
        (0..DRIVES).for_each(|drive| self.plug(Folder::Drive(drive)));
    }

    fn unplug_all(&mut self) {
        self.rest();
        self.steps.extend(std::mem::take(&mut self.plugged).into_iter().map(Step::Unplug));
    }

    /// Picks the working folder or a drive, and plugs that in.
    fn folder(&mut self, number: usize) -> Folder {
        let folder = (number % (DRIVES + 1)).checked_sub(1).map_or(self.pictures(), Folder::Drive);
        self.plug(folder);
        folder
    }

    /// Picks a job that she can work on at this computer, and plugs its drive in.
    fn plug_for(&mut self, number: usize) -> Option<usize> {
        let other = Folder::Pictures(1 - self.computer);
        let job = self.pick(number, |job| job.folder != other)?;
        self.plug(self.jobs[job].folder);
        Some(job)
    }

    /// The same once the drive is scanned.
    fn open(&mut self, number: usize) -> Option<usize> {
        let job = self.plug_for(number)?;
        if self.has_unscanned_drive {
            self.rest();
        }
        self.changed.insert(job);
        Some(job)
    }

    /// The same once this computer has recorded it. Files that are removed before any scan has seen them are in no backup.
    fn open_at_rest(&mut self, number: usize) -> Option<usize> {
        let changed = self.changed.clone();
        let job = self.open(number)?;
        if changed.contains(&job) {
            self.rest();
            self.changed.insert(job);
        }
        Some(job)
    }

    fn pick(&self, number: usize, is_fit: impl Fn(&Job) -> bool) -> Option<usize> {
        let fit = Vec::from_iter(
            (0..self.jobs.len()).filter(|at| !self.jobs[*at].is_put_away && is_fit(&self.jobs[*at])),
        );
        fit.get(number / 7 % fit.len().max(1)).copied()
    }

    fn save(&mut self, job: usize, path: String) {
        let content = self.content();
        let job = &mut self.jobs[job];
        self.steps.push(Step::Save(job.folder, job.at(&path), content));
        job.files.insert(path, content);
    }

    /// Adds a client's photos to the card, and returns their job.
    fn shoot(&mut self, folder: Folder, top: String) -> Job {
        let hour = self.card.last().map_or(0, |last| last.hour + 20);
        let photos = [(); PHOTOS].map(|()| self.content());
        self.card.extend((hour..).zip(photos).map(|(hour, content)| CardPhoto { hour, content }));
        let files = photos.iter().map(|content| (photo_name(*content), *content)).collect();
        Job {
            folder,
            top,
            files,
            key: photos[0],
            typed_name: None,
            is_put_away: false,
            mirror: None,
            has_left_mirror: false,
            is_split_off_mirror: false,
        }
    }

    fn ingest(&mut self, clients: usize, formats_card: bool) {
        self.rest();
        let mut jobs = Vec::new();
        for _ in 0..clients {
            let name = self.client();
            jobs.push(Job { typed_name: Some(name.clone()), ..self.shoot(self.pictures(), name) });
        }
        self.jobs.extend(jobs.clone());
        self.steps.push(Step::Ingest(self.card.clone(), jobs));
        if formats_card {
            self.card.clear();
        }
    }

    fn copy_card(&mut self, folder: usize, is_untitled: bool, is_smith: bool) {
        let folder = self.folder(folder);
        self.rest();
        // Nothing tells a second Smith with the first one's photos from that first job.
        if std::mem::replace(&mut self.is_smith_on_card, is_smith) && is_smith {
            self.card.clear();
        }
        self.smiths += usize::from(is_smith);
        let name = if is_smith { format!("{}/Smith", 2020 + self.smiths) } else { self.client() };
        let strays = Vec::from_iter(self.card.iter().rev().take(2).map(|photo| photo.content));
        let job = self.shoot(folder, if is_untitled { UNTITLED.into() } else { name.clone() });
        for content in strays.iter().chain(job.files.values()) {
            self.steps.push(Step::Save(folder, job.at(&photo_name(*content)), *content));
        }
        self.steps.push(Step::Scan(folder));
        self.steps.extend(strays.iter().map(|content| Step::Remove(folder, job.at(&photo_name(*content)))));
        self.steps.push(Step::Scan(folder));
        self.jobs.push(job);
        if is_untitled {
            self.rename_job(self.jobs.len() - 1, name);
        }
        self.rest();
    }

    fn cull(&mut self, number: usize) -> Option<()> {
        let job = self.open_at_rest(number)?;
        let job = &mut self.jobs[job];
        for (path, _) in job.take(&job.stem(number)?) {
            self.steps.push(Step::Remove(job.folder, job.at(&path)));
        }
        self.steps.push(Step::Scan(job.folder));
        Some(())
    }

    fn move_photo(&mut self, number: usize, new_stem: impl FnOnce(&str) -> String) -> Option<()> {
        let job = self.open(number)?;
        let job = &mut self.jobs[job];
        let stem = job.stem(number)?;
        let new_stem = new_stem(&stem);
        for (path, content) in job.take(&stem) {
            let new = format!("{new_stem}{}", &path[stem.len()..]);
            self.steps.push(Step::Rename(job.folder, job.at(&path), job.at(&new)));
            job.files.insert(new, content);
        }
        Some(())
    }

    fn rename_job(&mut self, job: usize, top: String) {
        let job = &mut self.jobs[job];
        self.steps.push(Step::Rename(job.folder, std::mem::replace(&mut job.top, top.clone()), top));
    }

    fn split_off(&mut self, number: usize) -> Option<()> {
        let job = self.open_at_rest(number)?;
        let top = self.client();
        let mut old = self.jobs[job].clone();
        let mut files = BTreeMap::new();
        for _ in 0..2 {
            // A subfolder that is dragged as a whole counts as renamed.
            files.extend(old.take(&old.stem(number).filter(|stem| !stem.contains('/'))?));
        }
        let key = files.iter().find(|(path, content)| **path == photo_name(**content))?.1;
        let new = Job {
            top,
            key: *key,
            files: files.clone(),
            typed_name: None,
            is_split_off_mirror: old.mirror.is_some(),
            ..old.clone()
        };
        self.steps.extend(files.keys().map(|path| Step::Rename(old.folder, old.at(path), new.at(path))));
        self.jobs[job] = old;
        self.jobs.push(new);
        self.rest();
        Some(())
    }

    fn move_job(
        &mut self,
        at: usize,
        folder: usize,
        pace: Pace,
        renames: bool,
        is_source_first: bool,
    ) -> Option<()> {
        let mut old = Some(self.jobs[at].clone()).filter(|job| !job.is_split_off_mirror)?;
        old.has_left_mirror |= old.mirror.is_some();
        let folder = Some(self.folder(folder))
            .filter(|folder| old.folder != *folder && old.mirror != Some(*folder))?;
        let new = Job { folder, top: if renames { self.client() } else { old.top.clone() }, ..old.clone() };
        let scans = if is_source_first { [old.folder, folder] } else { [folder, old.folder] }.map(Step::Scan);
        let paths = Vec::from_iter(old.files.keys());
        for part in paths.chunks(if pace == Pace::FileByFile { FILES_AT_A_TIME } else { paths.len() }) {
            let copies =
                part.iter().map(|path| Step::Copy((old.folder, old.at(path)), (folder, new.at(path))));
            self.steps.extend(copies);
            if pace == Pace::FileByFile {
                self.steps.extend(part.iter().map(|path| Step::Remove(old.folder, old.at(path))));
                self.steps.extend(scans.clone());
            }
        }
        if pace == Pace::CopyThenDelete {
            self.steps.push(Step::Scan(folder));
        }
        self.steps.push(Step::Remove(old.folder, old.top));
        self.steps.extend(scans);
        self.jobs[at] = new;
        self.rest();
        Some(())
    }

    fn fetch(&mut self, number: usize) -> Option<()> {
        let other = Folder::Pictures(1 - self.computer);
        let job = self.pick(number, |job| job.folder == other && !job.has_left_mirror)?;
        self.rest();
        self.jobs[job].folder = self.pictures();
        self.jobs[job].mirror = Some(other);
        self.steps.push(Step::Fetch(self.jobs[job].clone()));
        Some(())
    }
}
