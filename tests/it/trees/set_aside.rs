//! Files that a restore has set aside, and that the owner wants after all.

use std::fs::{File, FileTimes};
use std::time::{Duration, SystemTime};

use super::Plugged;
use crate::reused::recorded;
use crate::support::photos::{noise, write};
use crate::support::{Cluster, fs, tree};
use crate::words;

#[test]
fn an_edit_that_is_taken_back_on_exfat_is_backed_up() {
    let cluster = Cluster::easily_safe();
    let top = cluster.place("media/T7");
    let Some(_drive) = Plugged::at(&top, &cluster.place("image"), "exfat") else { return };
    let photo = top.join("Adams/1.CR3");
    let date = SystemTime::UNIX_EPOCH + Duration::from_secs(1_700_000_000);
    let save = |bytes: &[u8]| {
        write(&top, "Adams/1.CR3", bytes);
        // The FUSE driver ignores a request that sets only one of the times.
        let times = FileTimes::new().set_modified(date).set_accessed(date);
        File::open(&photo).and_then(|file| file.set_times(times)).expect("dated");
    };
    let mut bytes = noise(73, 1, 1_500_000);
    save(&bytes);
    cluster.ask("studio", &words!["watch", "add", top, "--shoot-per-folder"]).done();
    recorded(&cluster, &top);
    bytes[1_400_000] ^= 1;
    save(&bytes);
    cluster.ask("studio", &words!["verify"]).exit(3);
    cluster.until("studio", "the change is held", |status| status["verdict"] == "at-risk");
    assert!(
        cluster.ask("studio", &words!["working", "forget", "--folder", top]).err.contains("watch accept")
    );
    cluster.ask("studio", &words!["working", "restore", "--folder", top]).done();

    let aside = top.join(".safelight-set-aside");
    let edit = tree(&aside).into_keys().next().expect("set aside");
    fs::rename(aside.join(edit), &photo).expect("moved back");
    assert!(
        photo.metadata().and_then(|meta| meta.modified()).expect("dated") > date,
        "a scan can tell it by its date"
    );
    cluster.until("studio", "the edit is stored", |status| status["shoots"][0]["files"] == 2);
}
