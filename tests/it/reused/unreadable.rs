//! The records say that a file is there, and its pieces do not give it.

use std::path::{Path, PathBuf};

use serde_json::Value;

use super::{contents, recorded, thin_all, work_in};
use crate::support::photos::{noise, write};
use crate::support::{Cluster, disk, fs};
use crate::words;

const LARGE_BYTES: usize = 300_000;

/// A studio whose "Job/cover.psd" was saved twice, with the time of the first save and the shard that holds the second.
fn saved_twice() -> (Cluster, PathBuf, String, PathBuf) {
    let cluster = Cluster::easily_safe();
    let work = cluster.place("work");
    work_in(&cluster, "studio", &work);
    write(&cluster.place("card"), "cover.psd", b"the first save");
    cluster.ingest("studio", &cluster.place("card"), "Job");
    let first = recorded(&cluster, &work);
    write(&work, "Job/cover.psd", &noise(1, 0, LARGE_BYTES));
    recorded(&cluster, &work);
    let shard = large_shard(&cluster);
    (cluster, work, first, shard)
}

fn large_shard(cluster: &Cluster) -> PathBuf {
    let is_large = |shard: &PathBuf| shard.metadata().is_ok_and(|shard| shard.len() > LARGE_BYTES as u64);
    disk::shards(&cluster.volume("studio", "hdd")).into_iter().find(is_large).expect("stored")
}

#[test]
fn a_version_stays_while_the_pieces_of_its_edit_are_bad() {
    let cluster = Cluster::easily_safe();
    for bytes in [10, 20, LARGE_BYTES] {
        // A sidecar that is no XMP would be read again in the background, which finds the damage too early.
        let filling =
            String::from_iter(noise(2, 0, 2 * bytes).iter().map(|byte| char::from(b'a' + byte % 26)));
        let sidecar = format!("<x:xmpmeta xmlns:x='adobe:ns:meta/' xmp:Rating='3'>{filling}</x:xmpmeta>");
        write(&cluster.place("job"), "IMG_1.xmp", sidecar.as_bytes());
        cluster.ingest("studio", &cluster.place("job"), "Job");
    }
    disk::flip(&large_shard(&cluster));
    let thinned = thin_all(&cluster);
    assert_eq!([&thinned["versions"], &thinned["versions_later"]], [0, 1]);
}

#[test]
fn a_copy_whose_pieces_went_bad_is_not_freed() {
    let (cluster, work, _, shard) = saved_twice();
    disk::flip(&shard);
    let freed = cluster.ask("studio", &words!["working", "free", "Job", "--timeout", "1s"]).exit(3);
    assert_eq!([&freed["freed"]["files"], &freed["freed"]["not_rebuilt"]], [0, 1]);
    assert!(work.join("Job/cover.psd").exists());
}

#[test]
fn going_back_sets_aside_a_copy_whose_pieces_went_bad() {
    let (cluster, work, first, shard) = saved_twice();
    let second = contents(&work.join("Job"));
    disk::flip(&shard);
    cluster.ask("studio", &words!["working", "restore", "--as-of", first, "--timeout", "1s"]).done();
    assert_eq!(contents(&work.join(".safelight-set-aside")), second);
}

#[test]
fn every_restore_gives_the_newest_version_that_can_be_read_and_says_so() {
    let (mut cluster, work, _, shard) = saved_twice();
    let stands_in = |answer: &Value, job: &Path| {
        assert!(
            answer["earlier_versions"][0].to_string().contains("cover.psd, as it was saved on"),
            "{answer}"
        );
        assert_eq!(fs::read(job.join("cover.psd")).expect("back"), b"the first save");
    };
    let second = recorded(&cluster, &work);
    cluster.ask("studio", &words!["working", "free", "Job"]).done();
    cluster.stop("studio");
    fs::rename(&shard, cluster.place("shard")).expect("moved");
    cluster.start("studio");

    let folder = words!["--folder", work, "--as-of", second];
    let salvage = words!["salvage", cluster.volume("studio", "hdd"), "--phrase-file", cluster.phrase()];
    for (name, command) in [
        ("shoots", words!["restore", "--all", "--latest"].to_vec()),
        ("folder", [&words!["restore"][..], &folder].concat()),
        ("salvaged", [&salvage[..], &folder].concat()),
    ] {
        let to = cluster.place(name);
        let answer = cluster.ask("studio", &[&command[..], &words!["--to", to, "--timeout", "1s"]].concat());
        stands_in(&answer.exit(3), &to.join("Job"));
    }
    let answer = cluster.ask("studio", &words!["working", "restore", "Job", "--timeout", "1s"]).exit(3);
    stands_in(&answer["copied"][0], &work.join("Job"));
    cluster.ask("studio", &words!["working", "restore", "--timeout", "1s"]).exit(3);

    cluster.stop("studio");
    fs::rename(cluster.place("shard"), &shard).expect("moved back");
    cluster.start("studio");
    cluster.until("studio", "the shard counts again", |status| status["verdict"] == "safe");
    cluster.ask("studio", &words!["working", "restore"]).done();
    assert!(fs::read(work.join("Job/cover.psd")).expect("there") == noise(1, 0, LARGE_BYTES));
}
