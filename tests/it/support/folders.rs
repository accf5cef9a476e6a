//! What the tests of archives, watched folders and the working folder share.

use std::path::Path;
use std::process::Command;
use std::sync::mpsc;
use std::time::{Duration, SystemTime};

use safelight_platform::fs::file::open_to_change_metadata;
use safelight_platform::fs::rights::set_mode;
use safelight_platform::process::is_root;
use serde_json::Value;

use super::cluster::shoot_of;
use super::photos::write;
use super::process::{Job, command};
use super::{Cluster, column, eventually, fs, warns};
use crate::words;

/// Runs the studio so that file permissions bind it, also under root. It is killed when the job is dropped.
pub fn run_unprivileged(cluster: &mut Cluster) -> Job {
    if cluster.runs("studio") {
        cluster.stop("studio");
    }
    let mut run = command(
        Some(&cluster.home("studio")),
        &["run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"],
    );
    if is_root() {
        let mut bound = Command::new("setpriv");
        bound.args(["--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-all"]);
        bound.arg(run.get_program()).args(run.get_args());
        bound.envs(run.get_envs().filter_map(|(key, value)| Some((key, value?))));
        run = bound;
    }
    let job = Job::spawn(&cluster.place("logs"), run);
    eventually(|| {
        if cluster.ask("studio", &words!["nodes"]).code == Some(0) { Ok(()) } else { Err(job.said()) }
    });
    job
}

pub fn chmod(path: &Path, mode: u32) {
    set_mode(path, mode).expect("ours");
}

/// Changes a file as `exiftool -P` does: size and date stay.
pub fn edit_keeping_date(path: &Path, text: &str) {
    let before = path.metadata().expect("there");
    assert_eq!(before.len(), text.len() as u64);
    fs::write(path, text)
        .and_then(|()| open_to_change_metadata(path)?.set_modified(before.modified()?))
        .expect("edited");
}

/// The studio's only drive dies, and it gets a new one.
pub fn lose_the_drive(cluster: &mut Cluster) {
    let dead = column(&cluster.status("studio")["volumes"], "id").remove(0);
    cluster.stop("studio");
    fs::remove_dir_all(cluster.volume("studio", "hdd")).expect("gone");
    cluster.start("studio");
    cluster.ask("studio", &words!["volume", "add", cluster.volume("studio", "new")]).done();
    cluster.ask("studio", &words!["volume", "lost", dead]).json();
}

#[track_caller]
pub fn until_files(cluster: &Cluster, shoot: &str, files: u64) {
    cluster.until("studio", "the files are in", |status| {
        shoot_of(status, shoot).is_some_and(|shoot| shoot["files"] == files)
    });
}

/// The last names of what `status` calls not backed up, sorted.
pub fn not_backed_up(status: &Value) -> Vec<String> {
    let paths = column(&status["not_backed_up"]["named"], "path");
    let mut names: Vec<_> = paths
        .iter()
        .filter_map(|path| Some(path.rsplit(std::path::is_separator).next()?.to_owned()))
        .collect();
    names.sort();
    assert!(names.is_empty() || status["verdict"] != "safe", "{status}");
    names
}

/// Stored, known, left out and failed. With those that wait they have to add up.
#[track_caller]
pub fn tally(document: &Value) -> [u64; 4] {
    let count = |key| document["tally"][key].as_u64().expect("a count");
    let parts = ["stored", "known", "left_out", "failed"].map(count);
    assert_eq!(parts.iter().sum::<u64>() + count("waiting"), count("found"), "{document}");
    parts
}

/// What a person reads.
pub fn text(cluster: &Cluster, args: &[std::ffi::OsString]) -> String {
    let output = command(Some(&cluster.home("studio")), args).output().expect("it runs");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Changes one file until the result is dropped.
pub fn keep_writing(folder: &Path) -> mpsc::Sender<()> {
    keep_saving(folder, || format!("{:?}", SystemTime::now()))
}

/// The same with these contents.
pub fn keep_saving(folder: &Path, contents: fn() -> String) -> mpsc::Sender<()> {
    let folder = folder.to_owned();
    let (recording, ended) = mpsc::channel();
    std::thread::spawn(move || {
        while ended.recv_timeout(Duration::from_millis(100)) == Err(mpsc::RecvTimeoutError::Timeout) {
            write(&folder, "stream.MOV", contents().as_bytes());
        }
    });
    recording
}

/// Waits until the history of the protected folder `top` has a file at `path`.
#[track_caller]
pub fn until_recorded(cluster: &Cluster, node: &str, top: &Path, path: &str) {
    cluster.until(node, path, |_| {
        let listed = cluster.ask(node, &words!["files", "--folder", top, "--from", node]).json();
        listed["files"].as_array().is_some_and(|files| files.iter().any(|file| file["path"] == path))
    });
}

/// Leaves a catalog at `path` in the protected folder `top` with changes that wait for the rest of the test. It is stored, and
/// then opened and made so large that the next copy is not due for a quarter of an hour.
pub fn open_catalog(cluster: &Cluster, node: &str, top: &Path, path: &str) {
    write(top, path, path.as_bytes());
    until_recorded(cluster, node, top, path);
    write(top, &format!("{path}.lock"), b"");
    let catalog = fs::File::options().write(true).open(top.join(path));
    catalog.and_then(|catalog| catalog.set_len(90_000_000)).expect("grown");
    cluster.until(node, "the catalog waits", |status| warns(status, "is open"));
}
