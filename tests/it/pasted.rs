//! Input as people paste it.

use crate::support::camera::shoot;
use crate::support::{Cluster, assert_same, tree};
use crate::words;

#[test]
fn paths_dates_and_invites_are_understood_with_their_wrapping() {
    let cluster = Cluster::easily_safe();
    let quoted = |name| format!("\"{}\"", cluster.place(name).display());
    shoot(&cluster.place("my card"), "IMG_1", "Z8", "2026:06:07 14:30:00");
    cluster.ask("studio", &words!["ingest", quoted("my card"), "--shoot", "First dance"]).done();
    cluster.ask("studio", &words!["restore", "--all", "--to", quoted("my photos")]).done();
    assert_same(&tree(&cluster.place("my card")), &cluster.place("my photos/First dance"));
    for typed in ["07.06.2026", "6/7/2026", "7th June 2026", "“first dance”"] {
        assert_eq!(cluster.ask("studio", &words!["find", typed]).done()["total"], 3, "{typed}");
    }
    assert!(cluster.ask("studio", &words!["find", "--date", "6/7/2026"]).failed(2).0.contains("7 June 2026"));
    assert!(
        cluster
            .ask("studio", &words!["bucket", "set", "cloud", "--capacity", "500"])
            .failed(2)
            .0
            .contains("500GB")
    );
    cluster
        .join_with("friend", &format!("> Type “safelight join {}”.", cluster.invite("studio")), &["nas"])
        .done();
}
