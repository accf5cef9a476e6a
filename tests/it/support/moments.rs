//! A folder with all that has to come back of it, and the moments of its history.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use safelight_platform::fs::rights::mode;
use safelight_platform::fs::times::modified_ns;
use safelight_platform::path::portable;
use serde_json::Value;
use walkdir::WalkDir;

use super::{Cluster, eventually, fs};
use crate::words;

/// Each file and folder with its rights; a file also with its hash and date.
pub type State = BTreeMap<PathBuf, (u32, Option<(String, i64)>)>;

/// Without what Safelight keeps there for itself.
pub fn state(root: &Path) -> State {
    let all = WalkDir::new(root)
        .min_depth(1)
        .into_iter()
        .filter_entry(|entry| !entry.file_name().to_string_lossy().starts_with(".safelight"));
    let line = |entry: walkdir::DirEntry| {
        let meta = entry.metadata().expect("it is there");
        let hash = || blake3::hash(&fs::read(entry.path()).expect("readable")).to_string();
        let file = meta.is_file().then(|| (hash(), modified_ns(&meta)));
        (entry.path().strip_prefix(root).expect("below").to_owned(), (mode(&meta) & 0o777, file))
    };
    all.map(|entry| line(entry.expect("readable"))).collect()
}

/// Waits until the last moment of a folder on `node` has exactly the files of `wanted`, and gives its time.
#[track_caller]
pub fn until_moment(cluster: &Cluster, node: &str, folder: &Path, wanted: &State) -> String {
    let files = wanted.iter().filter_map(|(path, (_, file))| {
        Some((String::from_utf8_lossy(&portable(path)).into_owned(), file.as_ref()?.0.clone()))
    });
    let wanted: BTreeMap<String, String> = files.collect();
    eventually(|| {
        // With a time, missing files do not count.
        let listed = cluster.ask(node, &words!["files", "--folder", folder, "--as-of", "0s ago"]).json();
        let text = |file: &Value, key| file[key].as_str().unwrap_or_default().to_owned();
        let files = listed["files"]
            .as_array()
            .into_iter()
            .flatten()
            .map(|file| (text(file, "path"), text(file, "hash")));
        match listed["moment"].as_str() {
            Some(time) if files.collect::<BTreeMap<_, _>>() == wanted => Ok(time.to_owned()),
            _ => Err(format!("wanted {wanted:?}, and the history has {listed}")),
        }
    })
}

/// A library that survives the loss of its studio by the computer "friend". Gives the studio's working folder, too.
pub fn studio_and_friend() -> (Cluster, PathBuf) {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.join("friend", &["nas"]);
    cluster.until("studio", "both drives are known", |status| {
        status["volumes"].as_array().is_some_and(|all| all.len() == 2)
    });
    cluster.ask("studio", &words!["rule", "set", "2-1-1"]).done();
    let work = cluster.place("work");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    (cluster, work)
}

/// Waits until the friend has all that the studio has, burns the studio, and recovers on "new", which runs. Gives what `recover` said.
pub fn fire(cluster: &mut Cluster, extra: &[&str]) -> Value {
    fire_destroying(cluster, &[], extra)
}

/// The same, and these folders are lost with the studio.
pub fn fire_destroying(cluster: &mut Cluster, folders: &[&Path], extra: &[&str]) -> Value {
    until_friend_has_all(cluster);
    cluster.burn("studio");
    folders.iter().for_each(|folder| fs::remove_dir_all(folder).expect("deleted"));
    let extra = extra.iter().map(Into::into).collect();
    let recover = [
        cluster.recover_words("new", &cluster.address("friend")),
        cluster.volume_words("new", &["ssd"]),
        extra,
    ];
    let recovered = cluster.ask("new", &recover.concat()).done();
    cluster.start("new");
    cluster.until_online("new", 2);
    recovered
}

pub fn until_friend_has_all(cluster: &Cluster) {
    // By the holdings: a power cut can leave files on a drive that belong to no roll. What a repair left over is never sent.
    let used = |status: &Value, media: &str| {
        let volumes = status["volumes"].as_array().expect("a list");
        let volume = volumes.iter().find(|volume| volume["media"] == media)?;
        Some(volume["used_bytes"].as_u64()?.saturating_sub(volume["surplus_bytes"].as_u64().unwrap_or(0)))
    };
    // A change of the set-up is written down within a second or two.
    std::thread::sleep(std::time::Duration::from_secs(3));
    eventually(|| {
        let status = cluster.status("studio");
        let is_there = status["verdict"] == "safe" && used(&status, "nas") >= used(&status, "hdd");
        if is_there { Ok(()) } else { Err(status.to_string()) }
    });
}
