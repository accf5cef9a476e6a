//! Plays a story with the real program, and checks the law every evening and after the fire.
//!
//! The pauses here only give things a chance to happen. On a slow machine less is called safe, and the law still holds.

use std::ffi::OsString;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::Value;

use super::cards::{files_in, name, prefix, write_card};
use super::story::{Act, Day, NODES, Node, STUDIOS, Step, draw};
use super::told::{SAVED, Told};
use crate::buckets::server::Server;
use crate::hours::another_hour;
use crate::support::photos::write;
use crate::support::ports::{own_ports, start_at};
use crate::support::process::{Job, PATIENCE};
use crate::support::{Cluster, Reply, eventually, warns};
use crate::words;

const SETTINGS: [(&str, &str); 4] =
    [("quarantine", "2s"), ("brake", "0%"), ("grace.node", "3s"), ("grace.site", "3s")];

/// How long a person watches a command before doing the next thing. The command goes on.
const WATCHING: Duration = Duration::from_secs(4);

/// Long enough for a quarantine, the packing after it, and the quarantine of the old roll.
const NIGHT: Duration = Duration::from_secs(9);

/// Time for news to get around.
const NEWS: Duration = Duration::from_secs(2);

/// A salvage from drives in use can miss a piece that is moving, so it gets several tries.
const SALVAGES: usize = 4;

/// Plays the story of a seed; gives the most files that had to come back at one time.
pub fn play(seed: u64) -> usize {
    let (story, mut player) = (draw(seed), Player::new(seed));
    let mut most = 0;
    for (number, (day, steps)) in story.days.iter().enumerate() {
        player.morning(*day);
        if seed.is_multiple_of(5) {
            player.carry();
        }
        for step in steps {
            player.step(step, if number == 0 { PATIENCE } else { WATCHING });
        }
        let is_long = number > 0 && matches!(day, Day::Together | Day::Without(_));
        thread::sleep(if is_long { NIGHT } else { NEWS });
        player.evening();
        most = most.max(player.told.due().len());
    }
    player.fire(story.fire);
    eprintln!("seed {seed}: the law held for up to {most} files ({:.0?})", player.begun.elapsed());
    most
}

fn media(node: Node) -> &'static [&'static str] {
    match node {
        "studio" => &["ssd", "hdd"],
        "laptop" => &["ssd"],
        "friend" => &["nas"],
        _ => &["cloud"],
    }
}

struct Player {
    seed: u64,
    /// Commands that still run, with their steps.
    waiting: Vec<(usize, Job)>,
    cluster: Cluster,
    /// In every third story the computer in the cloud also looks after a bucket at its place.
    bucket: Option<Server>,
    /// In every fifth story a drive goes back and forth between studio and friend. It burns with the place where it is.
    carrier_at: Option<Node>,
    first_port: usize,
    day: Day,
    told: Told,
    begun: Instant,
    diary: Vec<String>,
}

impl Player {
    fn new(seed: u64) -> Self {
        let (cluster, first_port, begun) = (Cluster::new(), own_ports(), Instant::now());
        let (waiting, told, diary) = Default::default();
        let bucket = seed.is_multiple_of(3).then(Server::start).flatten();
        let bucket = bucket.filter(|bucket| bucket.rclone(&cluster.place("download")).is_some());
        let mut player = Self {
            seed,
            waiting,
            cluster,
            bucket,
            carrier_at: None,
            first_port,
            day: Day::Together,
            told,
            begun,
            diary,
        };
        for node in NODES {
            let cluster = &player.cluster;
            match node {
                "studio" => drop(cluster.init(node, media(node)).done()),
                "laptop" => cluster.join_studio(node, media(node)),
                _ => drop(cluster.join_with(node, &cluster.invite("studio"), media(node)).done()),
            }
            player.start(node);
        }
        for node in NODES {
            player.cluster.until_online(node, NODES.len());
        }
        if let Some(bucket) = &player.bucket {
            let terms =
                ["--site", "cloud", "--capacity", "1TB", "--invite", &player.cluster.invite("studio")];
            player.cluster.ask("cloud", &bucket.add_words("photos", &terms)).done();
        }
        for (key, value) in SETTINGS {
            player.configure(key, value);
        }
        player
    }

    fn note(&mut self, line: String) {
        self.diary.push(format!("{:4} s  {line}", self.begun.elapsed().as_secs()));
    }

    fn start(&mut self, node: Node) {
        let port = self.first_port + NODES.iter().position(|other| *other == node).expect("one of them");
        start_at(&mut self.cluster, node, port);
    }

    fn configure(&self, key: &str, value: &str) {
        for node in NODES.into_iter().filter(|node| self.cluster.runs(node)) {
            self.cluster.ask(node, &words!["config", key, value]).done();
        }
    }

    fn morning(&mut self, day: Day) {
        self.note(format!("--- {day:?}"));
        let before = std::mem::replace(&mut self.day, day);
        if before == Day::NoCopying && day != before {
            self.configure("limit.hours", "none");
        }
        // First those who leave, so that they do not meet those who come.
        for node in NODES {
            if !day.has(node) && self.cluster.runs(node) {
                self.cluster.kill(node);
            }
        }
        for node in NODES.into_iter().filter(|node| day.has(node) && !before.has(node)) {
            self.start(node);
        }
        if day == Day::NoCopying {
            self.configure("limit.hours", &another_hour());
        }
    }

    /// Takes the carrier from the studio to the friend. It comes back only once it is unloaded, as `status` advises.
    fn carry(&mut self) {
        let (drive, from) = (self.cluster.place("carrier"), self.carrier_at);
        let to = if from == Some("studio") { "friend" } else { "studio" };
        if !self.day.has("studio")
            || !self.day.has("friend")
            || (from == Some("friend") && !warns(&self.cluster.status("friend"), "has been unloaded"))
        {
            return;
        }
        match from {
            Some(from) => drop(self.cluster.ask(from, &words!["volume", "eject", drive]).json()),
            None => std::fs::create_dir(&drive).expect("made"),
        }
        let added = self
            .cluster
            .ask(to, &words!["volume", "add", format!("{},media=usb,site=friend", drive.display())]);
        self.note(format!("the carrier is added at {to}: exit code {:?}", added.code));
        self.carrier_at = Some(to);
    }

    fn step(&mut self, Step { at, act, power_cut }: &Step, watching: Duration) {
        self.told.step += 1;
        let step = self.told.step;
        self.note(format!("step {step} at {at}: {act:?}"));
        let words = self.prepare(at, act);
        let mut job = self.cluster.begin(at, &words);
        let deleted = match act {
            Act::DeleteRejects { card, .. } => vec![prefix(card) + "reject"],
            Act::DeleteShoot { cards, .. } | Act::Refuse { cards, .. } => cards.iter().map(prefix).collect(),
            _ => Vec::new(),
        };
        if let Some((node, millis)) = *power_cut {
            thread::sleep(Duration::from_millis(millis));
            self.note(format!("    kill -9 of {node} after {millis} ms"));
            self.cluster.kill(node);
            self.start(node);
        }
        if deleted.is_empty() {
            let until = Instant::now() + watching;
            while !job.has_ended() && Instant::now() < until {
                thread::sleep(Duration::from_millis(50));
            }
            self.waiting.push((step, job));
        } else {
            // Left running, it could take files that come later.
            let reply = job.finish();
            if reply.code != Some(1) || power_cut.is_some() {
                self.told.deleted(at, &deleted, matches!(act, Act::Refuse { .. }));
            }
            self.read(step, &reply);
        }
        self.read_answers();
    }

    /// Makes the files that an act hands over, and gives its command.
    fn prepare(&mut self, at: Node, act: &Act) -> Vec<OsString> {
        let folder = match act {
            Act::Save => self.cluster.place(&format!("saves at {at}")),
            _ => self.cluster.place(&format!("step-{}", self.told.step)),
        };
        let words = match act {
            Act::Card { card, shoot } => {
                write_card(&folder, card);
                words!["ingest", folder, "--shoot", name(shoot), "--wait", "safe"].to_vec()
            }
            Act::Edit { card, shoot } => {
                let edit = format!("edited in step {}", self.told.step);
                write(&folder, &(prefix(card) + "keep1.xmp"), edit.as_bytes());
                words!["ingest", folder, "--shoot", name(shoot)].to_vec()
            }
            Act::Save => {
                write(&folder, SAVED, format!("saved in step {}", self.told.step).as_bytes());
                words!["ingest", folder, "--shoot", name(&0)].to_vec()
            }
            Act::Thin => {
                self.told.thins = true;
                words!["thin", "--all", "0s", "--daily", "0s", "--weekly", "0s", "--apply"].to_vec()
            }
            Act::Archive(cards) => {
                cards
                    .iter()
                    .for_each(|(card, shoot)| write_card(&folder.join("2019").join(name(shoot)), card));
                words!["ingest", folder, "--shoot-per-folder", "--wait", "safe"].to_vec()
            }
            Act::Rename { shoot, into } => words!["shoot", "rename", name(shoot), name(into)].to_vec(),
            Act::Merge { shoot, into } => {
                words!["shoot", "merge", name(shoot), "--into", name(into)].to_vec()
            }
            Act::Split { card, only_keepers, shoot, into } => {
                let files = prefix(card) + if *only_keepers { "keep*" } else { "*" };
                words!["shoot", "split", name(shoot), files, "--into", name(into)].to_vec()
            }
            Act::DeleteRejects { card, shoot } => {
                words!["delete", name(shoot), prefix(card) + "reject*"].to_vec()
            }
            Act::DeleteShoot { shoot, .. } => words!["delete", name(shoot)].to_vec(),
            Act::Refuse { shoot, .. } => words!["inbox", "refuse", name(shoot)].to_vec(),
            Act::Accept => words!["inbox", "accept", "--all"].to_vec(),
        };
        if folder.exists() {
            self.told.hand_over(at, files_in(&folder));
        }
        [words, words!["--timeout", "5s"].to_vec()].concat()
    }

    fn read_answers(&mut self) {
        let ended: Vec<_> = self.waiting.extract_if(.., |(_, job)| job.has_ended()).collect();
        for (step, job) in ended {
            self.read(step, &job.finish());
        }
    }

    fn read(&mut self, step: usize, reply: &Reply) {
        assert!(matches!(reply.code, Some(0 | 1 | 3)), "neither done nor refused: {reply:#?}");
        let document = reply.json();
        // An archive answers for each of its shoots.
        let says = |key: &str| match document["shoots"].as_array() {
            Some(shoots) => reply.code == Some(0) && shoots.iter().all(|shoot| shoot[key] == true),
            None => document[key] == true,
        };
        let is_stored = says("stored") && document["files_failed"][0].is_null();
        self.told.answered(step, is_stored, says("safe_to_format"));
        let answer = match &document["error"]["message"] {
            Value::String(message) => message.clone(),
            _ if says("safe_to_format") => "SAFE TO FORMAT".into(),
            _ if is_stored => "stored".into(),
            _ => document.to_string(),
        };
        self.note(format!("    step {step} answers: {answer}"));
    }

    /// The drives of any three places have everything right now, whoever is on. When all are in touch, so has the library.
    fn evening(&mut self) {
        self.read_answers();
        for studio in STUDIOS {
            if self.day.has(studio) && self.cluster.ask(studio, &words!["status"]).code == Some(0) {
                self.note(format!("{studio} says that all is safe"));
                self.told.all_is_safe(studio);
            }
        }
        for lost in NODES {
            let mut salvage = words!["salvage", "--phrase-file", self.cluster.phrase()].to_vec();
            for node in NODES.into_iter().filter(|node| *node != lost) {
                salvage.extend(media(node).iter().map(|medium| self.cluster.volume(node, medium).into()));
            }
            salvage.extend(
                self.carrier_at.filter(|at| *at != lost).map(|_| self.cluster.place("carrier").into()),
            );
            let (bucket, download) =
                (self.bucket.as_ref().filter(|_| lost != "cloud"), self.cluster.place("download"));
            salvage.extend(bucket.map(|_| download.clone().into()));
            let attempt = || {
                bucket.and_then(|bucket| bucket.rclone(&download));
                self.brings_all("studio", &salvage, &format!("salvage without {lost}"))
            };
            if let Err(lack) = (1..SALVAGES).fold(attempt(), |before, _| before.or_else(|_| attempt())) {
                panic!("{lack}");
            }
        }
        if self.day == Day::Together {
            self.restores_all();
        }
    }

    fn fire(&mut self, place: Node) {
        self.note(format!("{place} burns down"));
        self.cluster.burn(place);
        self.read_answers();
        self.morning(Day::Without(place));
        // A restore must not pass only because a studio has not heard yet what the other one did.
        for node in NODES.into_iter().filter(|node| *node != place) {
            self.cluster
                .until_online(node, NODES.len() - 1 + usize::from(self.bucket.is_some() && place != "cloud"));
        }
        thread::sleep(NEWS);
        self.restores_all();
    }

    fn restores_all(&self) {
        let restore = words!["restore", "--all", "--timeout", "3s"];
        for studio in STUDIOS.into_iter().filter(|studio| self.day.has(studio)) {
            eventually(|| {
                self.brings_all(studio, &restore, &format!("restore at {studio}"))
                    .inspect_err(|_| thread::sleep(NEWS))
            });
        }
    }

    /// Whether a command brings back all that is due. Other files may fail.
    fn brings_all(&self, at: Node, words: &[OsString], what: &str) -> Result<(), String> {
        let to = tempfile::tempdir_in(self.cluster.place(".")).expect("a folder");
        let reply = self.cluster.ask(at, &[words, &words!["--to", to.path()]].concat());
        let back = files_in(to.path());
        let lacking = self.told.due().into_iter().filter(|(content, _)| !back.contains_key(content));
        let mut names: Vec<_> = lacking.map(|(_, name)| name).collect();
        names.sort();
        match names.is_empty() {
            true => Ok(()),
            false => Err(format!("seed {}: {what} lacks {}\n{}", self.seed, names.join(", "), reply.out)),
        }
    }
}

impl Drop for Player {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("=== the story of seed {}:\n{}", self.seed, self.diary.join("\n"));
        }
    }
}
