//! A deleted catalog comes back as any deleted file does.

use super::studio;
use crate::reused::recorded;
use crate::support::photos::write;
use crate::support::{assert_same, fs, tree};
use crate::words;

#[test]
fn a_deleted_catalog_comes_back_as_it_last_was() {
    let (cluster, work) = studio();
    write(&work, "Lightroom/Main.lrcat", b"imported");
    write(&work, "Lightroom/Main.lrcat-data/000001.sst", b"old masks");
    recorded(&cluster, &work);
    write(&work, "Lightroom/Main.lrcat", b"imported and rated");
    write(&work, "Lightroom/Main.lrcat-data/000002.sst", b"new masks");
    fs::remove_file(work.join("Lightroom/Main.lrcat-data/000001.sst")).expect("compacted");
    recorded(&cluster, &work);
    let files = tree(&work);

    let part = words!["working", "restore", "--only", "Lightroom/Main.lrcat-data/000001.sst"];
    assert!(cluster.ask("studio", &part).failed(2).0.contains("--as-of"));

    fs::remove_dir_all(work.join("Lightroom/Main.lrcat-data")).expect("deleted");
    recorded(&cluster, &work);
    fs::remove_file(work.join("Lightroom/Main.lrcat")).expect("deleted");
    recorded(&cluster, &work);
    cluster.ask("studio", &words!["working", "restore", "--only", "Lightroom/Main.lrcat"]).done();
    assert_same(&files, &work);
}
