//! The simulator's months, on the real program without root's rights. Both desks are one here, and the acts that need a second
//! studio, another drive or a clock are left to the simulator and to `trees`.

#[path = "../../../simulations/folders/tests/months/story.rs"]
#[allow(dead_code, reason = "the simulator plays more of it")]
pub(super) mod story;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{io, thread};

use safelight_platform::fs::tags;
use walkdir::WalkDir;

use self::story::{Act, Change, Mishap, draw};
use crate::reused::work_in;
use crate::support::folders::run_unprivileged;
use crate::support::photos::write;
use crate::support::process::Job;
use crate::support::{Cluster, eventually, fs};
use crate::trees::Plugged;
use crate::words;

#[test]
fn a_drawn_month_comes_back_at_every_rest() {
    super::play_all("1", |seed| play(seed, None));
}

#[test]
#[ignore = "long; `.ci/full stories` plays it"]
fn drawn_months_come_back_on_ext4_and_exfat() {
    super::play_all("2..7", |seed| play(seed, Some("ext4")));
    super::play_all("2..7", |seed| play(seed, Some("exfat")));
}

/// Content or target, and tags, of all in a folder.
type Copy = BTreeMap<PathBuf, String>;

fn copy(top: &Path) -> Copy {
    let all = WalkDir::new(top)
        .min_depth(1)
        .into_iter()
        .filter_entry(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."));
    let line = |path: &Path| {
        format!("{:?} {:?} {:?}", fs::read_to_string(path).ok(), fs::read_link(path).ok(), tags::read(path).0)
    };
    all.flatten()
        .map(|entry| (entry.path().strip_prefix(top).expect("below").to_owned(), line(entry.path())))
        .collect()
}

struct Month {
    cluster: Cluster,
    node: Option<Job>,
    work: PathBuf,
    saves: usize,
    moments: Vec<(String, Copy)>,
}

fn play(seed: u64, drive: Option<&str>) {
    let (mut cluster, media) = (Cluster::easily_safe(), tempfile::tempdir().expect("a folder"));
    let plugged =
        drive.map(|kind| Plugged::at(&media.path().join("drive"), &media.path().join("image"), kind));
    if matches!(plugged, Some(None)) {
        return;
    }
    let (node, work) = (Some(run_unprivileged(&mut cluster)), media.path().join("drive/work"));
    work_in(&cluster, "studio", &work);
    write(&work, "first.txt", b"so that there is a moment");
    let mut month = Month { cluster, node, work, saves: 0, moments: Vec::new() };
    month.rest();
    for (_, act) in draw(seed).acts {
        println!("seed {seed}: {act:?}");
        month.act(&act);
    }
    month.rest();
    for (time, truth) in &month.moments {
        assert_eq!(month.restored(time), *truth, "seed {seed} at {time}");
    }
}

impl Month {
    fn act(&mut self, act: &Act) {
        match act {
            // Many cannot be made, since names collide.
            Act::Change(change) => _ = self.change(change),
            Act::Round(mishap) => {
                thread::sleep(Duration::from_millis(400));
                self.command(&words!["working"], mishap)
            }
            Act::Rest(_) => self.rest(),
            Act::Card(mishap) => {
                let card = self.cluster.place(&format!("card {}", self.saves));
                ["a.nef", "a.xmp", "b.nef"]
                    .iter()
                    .for_each(|name| write(&card, name, self.content().as_bytes()));
                self.command(&words!["ingest", card, "--shoot", "Smith"], mishap);
            }
            Act::Fetch(_, mishap) => self.command(&words!["working", "restore", "Smith"], mishap),
            Act::Free(_, mishap) => self.command(&words!["working", "free", "Smith"], mishap),
            Act::Restore(mishap) => self.command(&words!["working", "restore"], mishap),
            Act::Accept => self.command(&words!["working", "forget"], &Mishap::None),
            Act::GoBack(moment, _, mishap) => {
                let (time, truth) = self.moments[moment % self.moments.len()].clone();
                let _ = fs::remove_file(self.work.join("Main.lrcat.lock"));
                self.command(&words!["working", "restore", "--as-of", time], mishap);
                // The mishap may have opened the catalog again.
                let _ = fs::remove_file(self.work.join("Main.lrcat.lock"));
                self.cluster.ask("studio", &words!["working", "restore", "--as-of", time]).done();
                // What was freed then may stay, and so may the spelling of its folder.
                let now = Vec::from_iter(copy(&self.work));
                let is_back = |(path, line): (&PathBuf, &String)| {
                    now.iter().any(|found| found.0.as_os_str().eq_ignore_ascii_case(path) && found.1 == *line)
                };
                assert!(truth.iter().all(is_back), "{truth:#?} came back as {now:#?}");
            }
            _ => {}
        }
    }

    fn command(&mut self, words: &[OsString], mishap: &Mishap) {
        let job = self.cluster.begin("studio", words);
        if let Mishap::Crash(steps) | Mishap::Change(steps, _) = mishap {
            thread::sleep(Duration::from_millis(50) * *steps as u32);
        }
        match mishap {
            Mishap::Crash(_) => {
                self.node = None;
                self.node = Some(run_unprivileged(&mut self.cluster));
            }
            Mishap::Change(_, change) => _ = self.change(change),
            _ => {}
        }
        job.finish();
    }

    fn restored(&self, time: &str) -> Copy {
        let to = tempfile::tempdir().expect("a folder");
        self.cluster.ask(
            "studio",
            &words!["restore", "--folder", self.work, "--as-of", time, "--to", to.path().to_owned()],
        );
        copy(to.path())
    }

    fn rest(&mut self) {
        let _ = fs::remove_file(self.work.join("Main.lrcat.lock"));
        self.moments.push(eventually(|| {
            let time =
                humantime::format_rfc3339_millis(std::time::SystemTime::now() - Duration::from_millis(500))
                    .to_string();
            let (truth, found) = (copy(&self.work), self.restored(&time));
            let listed =
                self.cluster.ask("studio", &words!["files", "--folder", self.work, "--as-of", time]).json();
            let moment =
                listed["moment"].as_str().filter(|moment| truth == found && self.restored(moment) == truth);
            moment
                .map(|moment| (moment.to_owned(), truth.clone()))
                .ok_or_else(|| format!("{truth:#?} is recorded as {found:#?}"))
        }));
    }

    /// Each has a length of its own, as a drive without a time of change needs.
    fn content(&mut self) -> String {
        self.saves += 1;
        format!("save {} {}", self.saves, ".".repeat(self.saves))
    }

    fn change(&mut self, change: &Change) -> io::Result<()> {
        let (new, work) = (self.content(), &self.work);
        let files = Vec::from_iter(
            copy(work)
                .into_keys()
                .filter(|path| !path.to_string_lossy().starts_with("Main"))
                .map(|path| work.join(path))
                .filter(|path| path.is_file()),
        );
        let pick = |number: &usize| files.get(number % files.len().max(1)).ok_or(io::ErrorKind::NotFound);
        let at =
            |path: &str| fs::create_dir_all(work.join(path).with_file_name("")).map(|()| work.join(path));
        match change {
            Change::Save(path) => fs::write(at(path)?, new),
            Change::Edit(file) | Change::EditInPlace(file) => fs::write(pick(file)?, new),
            Change::Move(file, to) => fs::rename(pick(file)?, at(to)?),
            Change::Copy(file, to) => fs::write(at(to)?, fs::read(pick(file)?)?),
            Change::Swap(one, other) => {
                [(pick(one)?, &at("swap")?), (pick(other)?, pick(one)?), (&at("swap")?, pick(other)?)]
                    .into_iter()
                    .try_for_each(|(from, to)| fs::rename(from, to))
            }
            Change::Remove(file) => fs::remove_file(pick(file)?),
            Change::Tag(file) => tags::write(
                &fs::File::open(pick(file)?)?,
                &vec![(b"user.tag".to_vec(), new.into())],
                &Vec::new(),
            ),
            #[cfg(windows)]
            Change::Link(_) => Ok(()),
            #[cfg(unix)]
            Change::Link(path) => std::os::unix::fs::symlink("no/where", at(path)?),
            Change::MakeFolder(path) => fs::create_dir(at(path)?),
            Change::MoveFolder(from, to) => fs::rename(work.join(from), at(to)?),
            Change::RemoveFolder(path) => fs::remove_dir_all(work.join(path)),
            Change::Catalog(part, is_open) => {
                let names = ["Main.lrcat", &format!("Main.lrcat-data/{}.sst", part % 3), "Main.lrcat.lock"];
                names[..2 + usize::from(*is_open)].iter().try_for_each(|name| fs::write(at(name)?, &new))?;
                fs::remove_file(at(&format!("Main.lrcat-data/{}.sst", (part + 1) % 3))?)
            }
        }
    }
}
