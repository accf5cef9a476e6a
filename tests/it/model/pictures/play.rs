//! Plays such a story with the real program. It goes on after a breach of the law, and names them all at the end.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use super::story::{Act, Heir, draw};
use super::truth::{Truth, content, folder};
use crate::buckets::proxy::{Fault, has};
use crate::buckets::server::Server;
use crate::support::cluster::DEADLINE;
use crate::support::moments::{state, until_moment};
use crate::support::photos::{noise, write};
use crate::support::{Cluster, Seeded, camera, eventually, fs};
use crate::words;

const JOB: &str = "Smith";
const FRAMES: [u64; 2] = [1, 2];
const UPLOAD: &str = "PUT .shard";
/// The chance that the history of the last save gets to reach the bucket. The law holds either way.
const LAST_WORDS: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(500);

pub fn play(seed: u64) {
    let Some(server) = Server::start() else { return };
    let (acts, heir) = draw(seed);
    let mut player = Player::new(seed, server);
    acts.into_iter().for_each(|act| player.act(act));
    player.check_library("studio", Instant::now());
    player.laptop_leaves();
    player.act(Act::Card);
    player.fire_during_an_upload();
    player.go_on(heir);
    assert!(player.breaches.is_empty(), "the law is broken:\n{}", player.breaches.join("\n"));
    eprintln!("seed {seed}: the law of pictures held ({:.0?})", player.begun.elapsed());
}

struct Player {
    seed: u64,
    random: Seeded,
    cluster: Cluster,
    server: Server,
    work: PathBuf,
    tender: &'static str,
    has_thinned: bool,
    truth: Truth,
    begun: Instant,
    /// One line for each step.
    diary: Vec<(Duration, String)>,
    breaches: Vec<String>,
}

impl Player {
    fn new(seed: u64, server: Server) -> Self {
        let mut cluster = Cluster::new();
        let work = cluster.place("work");
        cluster.found("studio", &["ssd", "hdd"]);
        let terms = ["--site", "cloud", "--capacity", "1TB", "--whole"];
        cluster.ask("studio", &server.add_words("photos", &terms)).done();
        cluster.join_studio("laptop", &["ssd", "usb"]);
        cluster.start("laptop");
        for node in ["studio", "laptop"] {
            cluster.until_online(node, 3);
            cluster.ask(node, &words!["config", "quarantine", "2s"]).done();
            cluster.ask(node, &words!["config", "brake", "0%"]).done();
        }
        cluster.ask("studio", &words!["config", "working.folder", work]).done();
        cluster.ask("studio", &words!["naming", "set", "{shoot}/{stem}{ext}"]).done();
        Self {
            seed,
            random: Seeded::new(seed),
            cluster,
            server,
            work,
            tender: "studio",
            has_thinned: false,
            truth: Truth::default(),
            begun: Instant::now(),
            diary: Vec::new(),
            breaches: Vec::new(),
        }
    }

    fn step(&self) -> usize {
        self.diary.len()
    }

    fn begin_step(&mut self, what: &str) {
        self.diary.push((self.begun.elapsed(), format!("step {} ({what})", self.step() + 1)));
    }

    fn breach(&mut self, what: &str, mut files: Vec<String>) {
        files.sort();
        if let Some((_, step)) = self.diary.last().filter(|_| !files.is_empty()) {
            self.breaches.push(format!("seed {}, {step}: {what} {}", self.seed, files.join("; ")));
        }
    }

    /// Asks until it is done: a command may refuse while news is on its way.
    #[track_caller]
    fn insist(&self, node: &str, words: &[OsString]) {
        eventually(|| {
            let reply = self.cluster.ask(node, words);
            if reply.code == Some(0) { Ok(()) } else { Err(format!("{reply:#?}")) }
        });
    }

    fn act(&mut self, act: Act) {
        self.begin_step(&format!("{act:?}"));
        match act {
            Act::Card => self.card(),
            Act::Export { is_sorted } => self.export(is_sorted),
            Act::Scans(films) => (0..films).for_each(|_| self.scan()),
            Act::Edit => self.edit(),
            Act::Thin => {
                self.insist(
                    "studio",
                    &words!["thin", "--all", "0s", "--daily", "0s", "--weekly", "0s", "--apply"],
                );
                self.has_thinned = true;
                self.check_restore("studio", false, Instant::now());
            }
            Act::Free => {
                let before = folder(&self.work).len();
                eventually(|| {
                    let reply = self.cluster.ask("studio", &words!["working", "free", JOB]);
                    if folder(&self.work).len() < before { Ok(()) } else { Err(reply.out) }
                });
                self.insist("studio", &words!["working", "restore", JOB]);
            }
            Act::Handover => {
                self.tender = if self.tender == "studio" { "laptop" } else { "studio" };
                self.cluster.ask(self.tender, &self.server.add_words("photos", &[])).done();
            }
        }
        self.until_safe();
    }

    fn until_safe(&mut self) {
        let left = folder(&self.work);
        until_moment(&self.cluster, "studio", &self.work, &state(&self.work));
        self.cluster.until("studio", "all is safe, and in the bucket", |status| {
            let bucket = &status["buckets"][0];
            status["verdict"] == "safe" && bucket["tender"] == self.tender && bucket["enough_alone"] == true
        });
        self.breach("in the working folder", self.truth.wrong_in(&folder(&self.work)));
        self.truth.all_is_safe(left);
    }

    fn noise(&mut self, bytes: usize) -> Vec<u8> {
        noise(self.seed, self.random.below(u64::MAX), bytes)
    }

    /// Writes a JPEG that shares only its facts with any other.
    fn picture(&mut self, root: &Path, name: &str, camera: &str, time: &str) {
        let pixels: Vec<u8> = self.noise(640 * 480 * 3 / 24).iter().flat_map(|grey| [*grey; 24]).collect();
        write(root, name, &camera::encode(camera, time, &pixels));
        self.truth.made(&root.join(name), self.step(), None);
    }

    fn take_in_and_clear(&self, source: &Path, shoot: &str) {
        self.cluster.ingest("studio", source, shoot);
        self.cluster.until_safe("studio", shoot);
        fs::remove_dir_all(source).expect("cleared");
    }

    fn card(&mut self) {
        let card = self.cluster.place("card");
        for frame in FRAMES {
            let name = format!("DCIM/DSC_{frame}.NEF");
            let mut raw = camera::raw("Z8", &taken(self.step(), frame));
            // All made-up RAWs end alike.
            raw.truncate(raw.len() - 200_000);
            write(&card, &name, &[raw, self.noise(60_000)].concat());
            self.truth.made(&card.join(name), self.step(), None);
        }
        self.take_in_and_clear(&card, JOB);
    }

    fn scan(&mut self) {
        let scans = self.cluster.place("scans");
        for frame in FRAMES {
            self.picture(&scans, &format!("scan{frame}.jpg"), "Scanner", "0000:00:00 00:00:00");
        }
        self.take_in_and_clear(&scans, "Negatives");
    }

    fn export(&mut self, is_sorted: bool) {
        let job = self.work.join(JOB);
        let name = |frame| format!("DSC_{frame}.jpg");
        for frame in FRAMES {
            self.picture(&job, &name(frame), "Z8", &taken(1, frame));
            let before = self.truth.folder.remove(&Path::new(JOB).join(name(frame)));
            self.truth.overwritten.extend(before);
        }
        if is_sorted {
            self.until_safe();
            let subfolder = job.join(format!("Export {}", self.step()));
            fs::create_dir(&subfolder).expect("made");
            for name in FRAMES.map(name) {
                fs::rename(job.join(&name), subfolder.join(&name)).expect("moved");
                self.truth.folder.remove(&Path::new(JOB).join(name));
            }
        }
    }

    fn save(&mut self, path: &Path, change: impl FnOnce(&Path)) {
        let path = self.work.join(path);
        let before = path.exists().then(|| content(&path));
        change(&path);
        self.truth.made(&path, self.step(), before);
    }

    fn edit(&mut self) {
        let keyword = format!("step {}", self.step());
        let row = self.noise(20_000);
        self.save(&Path::new(JOB).join("Studio.lrcat"), |path| {
            let catalog = rusqlite::Connection::open(path).expect("opened");
            catalog.execute("create table if not exists edits (what)", []).expect("a table");
            catalog.execute("insert into edits values (?)", [row]).expect("a row");
        });
        self.save(&Path::new(JOB).join("DSC_1.xmp"), |path| {
            fs::write(path, camera::xmp(3, "Red", &[&keyword])).expect("written");
        });
        let is_export = |path: &&PathBuf| path.starts_with(JOB) && path.extension() == Some("jpg".as_ref());
        let exports: Vec<PathBuf> = self.truth.folder.keys().filter(is_export).cloned().collect();
        if !exports.is_empty() {
            let export = &exports[self.random.below(exports.len() as u64) as usize];
            self.save(export, |path| {
                fs::write(path, [fs::read(path).expect("read"), keyword.into_bytes()].concat())
                    .expect("written");
            });
        }
    }

    fn laptop_leaves(&mut self) {
        if self.tender == "laptop" {
            self.act(Act::Handover);
        }
        self.begin_step("the laptop leaves");
        self.cluster.stop("laptop");
        self.cluster.until_away("studio", "laptop");
        for grace in ["grace.node", "grace.site"] {
            self.cluster.ask("studio", &words!["config", grace, "2s"]).done();
        }
    }

    fn fire_during_an_upload(&mut self) {
        self.begin_step("an edit, and the fire during its upload");
        let before = self.server.proxy.asked(UPLOAD);
        self.server.proxy.set(|line| has(line, UPLOAD).then_some(Fault::Stall));
        self.edit();
        until_moment(&self.cluster, "studio", &self.work, &state(&self.work));
        let uploads = || self.server.proxy.asked(UPLOAD) - before;
        eventually(|| (uploads() > 0).then_some(()).ok_or("no upload begins".into()));
        // Records go before their shards, and the second shard is that of the history.
        let end = Instant::now() + LAST_WORDS;
        while uploads() < 2 && Instant::now() < end {
            thread::sleep(PAUSE);
        }
        self.cluster.burn("studio");
        fs::remove_dir_all(&self.work).expect("burnt");
        self.server.proxy.heal();
    }

    fn go_on(&mut self, heir: Heir) {
        self.begin_step(&format!("{heir:?} takes the bucket over"));
        let node = match heir {
            Heir::Laptop => {
                self.cluster.start("laptop");
                self.cluster.ask("laptop", &self.server.add_words("photos", &[])).done();
                "laptop"
            }
            Heir::NewComputer => {
                let mut recover = words!["recover", "--phrase-file", self.cluster.phrase()].to_vec();
                recover.extend(words!["--bucket", self.server.address("photos"), "--name", "new"]);
                recover.extend(words!["--keys-file", self.server.file("keys.txt"), "--site", "studio"]);
                recover.extend(self.cluster.volume_words("new", &["ssd", "hdd"]));
                let reply = self.cluster.ask("new", &recover);
                assert!(matches!(reply.code, Some(0 | 3)), "{reply:#?}");
                self.cluster.start("new");
                "new"
            }
        };
        self.cluster.ask(node, &words!["lost", "studio"]);
        let deadline = Instant::now() + DEADLINE;
        self.check_library(node, deadline);
        self.cluster.ask(node, &words!["takeover", "studio"]).done();
        self.cluster.ask(node, &words!["config", "working.folder", self.work]).done();
        let wrong = until_none(deadline, || {
            self.cluster.ask(node, &words!["working", "restore", "--timeout", "3s"]);
            self.truth.wrong_in(&folder(&self.work))
        });
        self.breach("after `working restore`", wrong);
    }

    fn check_library(&mut self, node: &str, deadline: Instant) {
        self.check_restore(node, false, deadline);
        self.check_restore(node, true, deadline);
    }

    /// Files that were never called safe may fail.
    fn check_restore(&mut self, node: &str, only_latest: bool, deadline: Instant) {
        let command = if only_latest { "restore --all --latest" } else { "restore --all" };
        let lacking = until_none(deadline, || {
            let to = tempfile::tempdir_in(self.cluster.place(".")).expect("a folder");
            let words =
                command.split(' ').map(OsString::from).chain(words!["--timeout", "3s", "--to", to.path()]);
            self.cluster.ask(node, &words.collect::<Vec<_>>());
            let mut back: BTreeSet<_> = folder(to.path()).into_values().collect();
            back.extend(self.truth.overwritten.iter().filter(|_| only_latest));
            self.truth.lacking(&back, only_latest || self.has_thinned)
        });
        let names = lacking.iter().map(|content| self.truth.name(content).to_owned()).collect();
        self.breach(&format!("`{command}` lacks"), names);
        if !only_latest {
            self.truth.write_off(&lacking);
        }
    }
}

/// When a frame on the card of a step was taken.
fn taken(step: usize, frame: u64) -> String {
    format!("2021:11:21 14:{step:02}:{frame:02}")
}

/// The faults that are left at the deadline. There are several tries at least: a restore can miss a piece that is being packed.
fn until_none<T>(deadline: Instant, faults: impl Fn() -> Vec<T>) -> Vec<T> {
    let mut retries = 0..3;
    loop {
        let found = faults();
        if found.is_empty() || (retries.next().is_none() && Instant::now() > deadline) {
            return found;
        }
        thread::sleep(PAUSE);
    }
}

impl Drop for Player {
    fn drop(&mut self) {
        if thread::panicking() {
            let steps = self.diary.iter().map(|(at, step)| format!("{:4} s  {step}", at.as_secs()));
            let lines: Vec<String> = steps.chain(self.breaches.iter().cloned()).collect();
            eprintln!("=== the story of seed {}:\n{}", self.seed, lines.join("\n"));
        }
    }
}
