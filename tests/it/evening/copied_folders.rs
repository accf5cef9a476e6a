//! A hand-made copy of a shared folder is not that folder.

use super::protect;
use crate::support::folders::until_recorded;
use crate::support::photos::write;
use crate::support::{Cluster, fs, tree};
use crate::words;

#[test]
fn a_restore_of_a_shared_folder_leaves_out_the_work_in_the_other_studios_copy() {
    let mut cluster = Cluster::easily_safe();
    let [jobs, road, back] = ["Jobs", "Road", "back"].map(|name| cluster.place(name));
    protect(&cluster, &jobs);
    cluster.join_studio("laptop", &["ssd"]);
    cluster.start("laptop");
    for number in 1..=3 {
        let name = format!("Adams/{number}.CR3");
        write(&road, &name, &fs::read(jobs.join(&name)).expect("readable"));
    }
    for folder in [&jobs, &road] {
        cluster.ask("laptop", &words!["watch", "add", folder, "--shoot-per-folder"]).done();
        until_recorded(&cluster, "laptop", folder, "Adams/3.CR3");
    }
    write(&road, "Private/notes.txt", b"not for the share");
    for (folder, file) in [(&jobs, "3.CR3"), (&road, "notes.txt")] {
        cluster.until("studio", "it has the laptop's history", |_| {
            cluster.ask("studio", &words!["files", "--folder", folder, "--from", "laptop"]).out.contains(file)
        });
    }

    let restored = cluster.ask("studio", &words!["restore", "--folder", jobs, "--to", back]);
    assert!(restored.err.contains("looks like a copy of this folder"), "{restored:#?}");
    restored.done();
    assert_eq!(tree(&back), tree(&jobs));
}
