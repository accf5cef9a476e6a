//! The simulator's months of jobs, on the real program with real drives. Both computers would see this machine's mounts, so only
//! the one that she is at runs.

#[path = "../../../simulations/folders/tests/months/jobs/acts.rs"]
mod acts;
#[path = "../../../simulations/folders/tests/months/jobs/script.rs"]
mod script;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde_json::Value;

use self::acts::{Act, Life, Pace, draw};
use self::script::{CardPhoto, Content, DRIVES, Folder, Job, Step, photo_name, script};
use super::months::story::Dice;
use crate::support::moments::{state, until_moment};
use crate::support::photos::write;
use crate::support::{Cluster, column, eventually, fs, tree, warns};
use crate::trees::Plugged;
use crate::words;

const SHORT_MONTH: usize = 10;
const MONTH: usize = 40;

#[test]
fn each_job_stays_one_shoot_through_some_drawn_days_and_a_fire() {
    super::play_all("1", |seed| play(Life::DeskAndRoad, seed, &draw(seed, SHORT_MONTH)));
}

#[test]
#[ignore = "long; `.ci/full stories` plays it"]
fn each_job_stays_one_shoot_through_a_drawn_month_and_a_fire() {
    super::play_all("2..6", |seed| {
        play(if seed % 2 == 0 { Life::OneLaptop } else { Life::DeskAndRoad }, seed, &draw(seed, MONTH))
    });
}

#[test]
fn a_job_that_was_moved_in_parts_and_put_away_is_sent_with_each_photo_once() {
    let acts = [
        Act::Ingest { clients: 1, formats_card: false },
        Act::Move { job: 0, folder: 1, pace: Pace::FileByFile, renames: true, is_source_scanned_first: true },
        Act::Travel,
        Act::Cull(4),
        Act::Cull(2),
        Act::PutAway(0),
    ];
    play(Life::DeskAndRoad, 0, &acts);
}

struct Month {
    /// They are unmounted before the cluster's folder is deleted.
    plugged: BTreeMap<usize, Plugged>,
    cluster: Cluster,
    nodes: [&'static str; 2],
    /// The computer that she is at.
    at: usize,
}

fn play(life: Life, seed: u64, acts: &[Act]) {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["ssd", "usb"]);
    cluster.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    cluster.join("friend", &["nas"]);
    cluster.until_online("studio", 2);
    let mut month = Month { plugged: BTreeMap::new(), cluster, nodes: ["studio", "laptop"], at: 0 };
    if !(0..DRIVES).all(|drive| month.plug(drive)) {
        return;
    }
    for folder in (0..DRIVES).map(Folder::Drive) {
        write(&month.top(folder), "Contents.txt", format!("{folder:?}").as_bytes());
    }
    month.protect();
    if life == Life::DeskAndRoad {
        month.cluster.join_studio("laptop", &["ssd"]);
        month.cluster.start("laptop");
        month.cluster.until_online("laptop", 3);
        month.at = 1;
        month.protect();
        month.cluster.stop("laptop");
        month.at = 0;
    }
    month.plugged.clear();
    for step in script(life, acts) {
        println!("seed {seed}: {}", format!("{step:?}").chars().take(120).collect::<String>());
        month.step(&step);
    }
}

/// Each content has a length of its own.
fn bytes_of(content: Content) -> Vec<u8> {
    format!("save {content} ").bytes().cycle().take(2_000 + content as usize).collect()
}

impl Month {
    fn node(&self) -> &'static str {
        self.nodes[self.at]
    }

    fn top(&self, folder: Folder) -> PathBuf {
        self.cluster.place(&match folder {
            Folder::Pictures(at) => format!("Pictures {at}"),
            Folder::Drive(drive) => format!("media/Drive {drive}/Jobs"),
        })
    }

    /// The path of a file or folder, whose parent is made.
    fn at(&self, folder: Folder, path: &str) -> PathBuf {
        let path = self.top(folder).join(path);
        fs::create_dir_all(path.parent().expect("a parent")).expect("made");
        path
    }

    fn plug(&mut self, drive: usize) -> bool {
        let point = self.cluster.place(&format!("media/Drive {drive}"));
        let plugged = Plugged::at(&point, &self.cluster.place(&format!("image {drive}")), "exfat");
        plugged.map(|plugged| self.plugged.insert(drive, plugged)).is_some()
    }

    fn protect(&self) {
        let ask = |words: &[_]| self.cluster.ask(self.node(), words).done();
        ask(&words!["config", "working.folder", self.top(Folder::Pictures(self.at))]);
        ask(&words!["naming", "set", "{shoot}/{stem}{ext}"]);
        for folder in (0..DRIVES).map(Folder::Drive) {
            let top = self.top(folder);
            ask(&words!["watch", "add", top, "--shoot-per-folder"]);
            self.until_recorded(folder);
        }
        self.cluster.until(self.node(), "all is safe", |status| status["verdict"] == "safe");
    }

    fn until_recorded(&self, folder: Folder) {
        let top = self.top(folder);
        until_moment(&self.cluster, self.node(), &top, &state(&top));
    }

    fn step(&mut self, step: &Step) {
        match step {
            Step::Save(folder, path, content) => write(&self.top(*folder), path, &bytes_of(*content)),
            Step::Rename(folder, from, to) => {
                fs::rename(self.at(*folder, from), self.at(*folder, to)).expect("renamed")
            }
            Step::Copy((source, from), (target, to)) => {
                write(&self.top(*target), to, &fs::read(self.at(*source, from)).expect("readable"))
            }
            Step::Remove(folder, path) => remove(&self.at(*folder, path)),
            Step::Scan(folder) => self.until_recorded(*folder),
            Step::Forget(folder) => {
                self.cluster
                    .ask(self.node(), &words!["working", "forget", "--folder", self.top(*folder)])
                    .done();
            }
            Step::Ingest(card, jobs) => self.ingest(card, jobs),
            Step::Fetch(job) => self.fetch(job),
            Step::Plug(drive) => assert!(self.plug(*drive), "it was mounted before"),
            Step::Unplug(drive) => drop(self.plugged.remove(drive)),
            Step::Travel(to) => {
                // A renamed or merged shoot is written to the folder's history a second or two later. If this computer left with the
                // only copy of that, the other one would rightly report a risk.
                std::thread::sleep(std::time::Duration::from_secs(3));
                self.cluster.until(self.node(), "all is safe", |status| status["verdict"] == "safe");
                self.cluster.stop(self.node());
                self.at = *to;
                self.start(self.node());
            }
            Step::Fire => self.fire(),
            Step::Rest(jobs) => self.rest(jobs),
        }
    }

    /// Only a person can be asked for a split, so the card comes in after each client.
    fn ingest(&self, card: &[CardPhoto], jobs: &[Job]) {
        let top = self.cluster.place("card");
        let _ = fs::remove_dir_all(&top);
        for job in jobs {
            let last = job.files.values().max().expect("a job has photos");
            for photo in card.iter().filter(|photo| photo.content <= *last) {
                write(&top, &format!("DCIM/{}", photo_name(photo.content)), &bytes_of(photo.content));
            }
            self.cluster.ask(self.node(), &words!["ingest", top, "--shoot", job.name(), "--only-new"]).done();
        }
    }

    fn fetch(&self, job: &Job) {
        let shoot = self.shoot_of(job).expect("it was found at the last rest");
        self.cluster.ask(self.node(), &words!["working", "restore", shoot]).done();
        let digest = |content: &Content| *blake3::hash(&bytes_of(*content)).as_bytes();
        let truth =
            BTreeMap::from_iter(job.files.iter().map(|(path, content)| (path.into(), digest(content))));
        let found = tree(&self.top(job.folder).join(&job.top));
        assert_eq!(
            BTreeMap::from_iter(found.into_iter().map(|(path, (_, hash))| (path, hash))),
            truth,
            "{job:?}"
        );
    }

    fn fire(&mut self) {
        let pictures = self.top(Folder::Pictures(self.at));
        let files = || state(&pictures).into_iter().filter(|(_, (_, file))| file.is_some());
        let before = Vec::from_iter(files());
        let burnt = self.node();
        self.cluster.burn(burnt);
        fs::remove_dir_all(&pictures).expect("burnt");
        // The other computer has pieces that the recovery needs, and must not find the drives.
        let drives = Vec::from_iter(std::mem::take(&mut self.plugged).into_keys());
        let other = Some(self.nodes[1 - self.at]).filter(|other| self.cluster.home(other).exists());
        other.into_iter().for_each(|other| self.start(other));
        self.nodes[self.at] = "new";
        let mut recover = self.cluster.recover_words("new", &self.cluster.address("friend"));
        recover.extend(self.cluster.volume_words("new", &["ssd", "usb"]));
        self.cluster.ask("new", &recover).done();
        self.cluster.start("new");
        other.into_iter().for_each(|other| self.cluster.introduce(other, "new"));
        // It ends with 3 while the photo drives are unplugged.
        self.cluster.ask("new", &words!["takeover", burnt, "--yes"]);
        eventually(
            || if files().eq(before.clone()) { Ok(()) } else { Err(format!("{before:?} are not back")) },
        );
        other.into_iter().for_each(|other| self.cluster.stop(other));
        assert!(drives.into_iter().all(|drive| self.plug(drive)), "they were mounted before");
    }

    fn start(&mut self, node: &str) {
        self.cluster.start(node);
        self.cluster.introduce(node, "friend");
    }

    fn shoot_of(&self, job: &Job) -> Result<String, String> {
        let found = self.cluster.ask(self.node(), &words!["find", photo_name(job.key)]).json();
        let copies = found["files"].as_array().into_iter().flatten().filter(|file| file["culled"] != true);
        match &Vec::from_iter(copies.filter_map(|file| file["shoot"].as_str()))[..] {
            [shoot] => Ok((*shoot).to_owned()),
            _ => Err(format!("{} is not one shoot: {found:#}", job.top)),
        }
    }

    fn rest(&self, jobs: &[Job]) {
        let folders =
            self.plugged.keys().map(|drive| Folder::Drive(*drive)).chain([Folder::Pictures(self.at)]);
        folders
            .filter(|folder| !state(&self.top(*folder)).is_empty())
            .for_each(|folder| self.until_recorded(folder));
        // The note on each drive is a shoot, too.
        self.cluster.until(self.node(), "nothing is asked, and each job is a shoot", |status| {
            let shoots = column(&status["shoots"], "name");
            let of_jobs = shoots.iter().filter(|name| *name != "Jobs");
            status["verdict"] == "safe" && !warns(status, "missing") && of_jobs.count() == jobs.len()
        });
        for job in jobs {
            eventually(|| self.check(job));
        }
    }

    fn check(&self, job: &Job) -> Result<(), String> {
        let shoot = self.shoot_of(job)?;
        if !shoot.contains(job.typed_name.as_deref().unwrap_or(job.name())) {
            return Err(format!("{} is the shoot {shoot}", job.top));
        }
        if !job.is_known_on(self.at, &self.plugged.keys().copied().collect()) {
            return Ok(());
        }
        let sent: Value = self.cluster.ask(self.node(), &words!["send", shoot]).json();
        let bytes: usize = job.files.values().map(|content| bytes_of(*content).len()).sum();
        let is_whole = sent["files"] == job.files.len() && sent["bytes"] == bytes;
        if is_whole { Ok(()) } else { Err(format!("{job:?} is sent as {sent:#}")) }
    }
}

fn remove(path: &Path) {
    if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }.expect("removed")
}
