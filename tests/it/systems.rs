//! What differs between systems gives the same results on each. `tests/systems/run` has several systems in one library.

use std::fs;

use crate::support::folders::tally;
use crate::support::{Cluster, assert_same, column, photos};
use crate::words;

#[test]
fn the_self_test_checks_own_drives_with_or_without_a_library_and_leaves_nothing() {
    let mut cluster = Cluster::new();
    let folders = |cluster: &Cluster| {
        let checks = cluster.ask("studio", &words!["doctor", "--self-test"]).done()["checks"].take();
        assert!(
            ["pictures", "read-back"].iter().all(|code| column(&checks, "code").contains(&code.to_string()))
        );
        let mut folders = column(&checks, "folder");
        folders.dedup();
        folders.split_off(1)
    };
    assert_eq!(folders(&cluster).len(), 1);
    cluster.found("studio", &["hdd"]);
    let own =
        [cluster.home("studio"), cluster.volume("studio", "hdd")].map(|path| path.display().to_string());
    assert_eq!(folders(&cluster), own);
    cluster.stop("studio");
    assert_eq!(folders(&cluster), own);
    assert_eq!(fs::read_dir(&own[1]).expect("there").count(), 1, "only the drive's own folder is left");
    let missing = cluster.homeless(&words!["doctor", "--self-test", cluster.place("unplugged")]).exit(3);
    assert!(column(&missing["checks"], "severity").contains(&"problem".to_owned()), "{missing}");
}

#[test]
fn paths_in_the_library_have_slashes_and_a_placeholder_is_told_and_not_counted() {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    let went = photos::one(&card, "DCIM/100CANON/IMG_1.CR3", 1, 5000);
    photos::write(&card, "DCIM/100CANON/.IMG_2.CR3.icloud", b"bplist00");
    let ingest = cluster.ask("studio", &words!["ingest", card, "--shoot", "Smith"]).exit(3);
    assert_eq!(tally(&ingest), [1, 0, 0, 1]);
    assert!(column(&ingest["files_failed"], "error")[0].contains("only in the cloud"), "{ingest}");
    assert_ne!(cluster.status("studio")["verdict"], "safe");
    let files = cluster.ask("studio", &words!["files", "Smith"]).done();
    assert_eq!(column(&files["files"], "path"), ["DCIM/100CANON/IMG_1.CR3"]);
    cluster.ask("studio", &words!["restore", "Smith", "--to", cluster.place("back")]).done();
    assert_same(&went, &cluster.place("back"));
}
