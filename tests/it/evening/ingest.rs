//! An ingest judges its shoot as `status` does.

use super::{laptop, protect};
use crate::reused::work_in;
use crate::support::fs;
use crate::support::photos::one;
use crate::words;

#[test]
fn a_safe_card_does_not_make_a_shoot_safe_whose_earlier_originals_are_gone() {
    let cluster = laptop();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    work_in(&cluster, "studio", &cluster.place("work"));
    fs::remove_dir_all(&jobs).unwrap();
    cluster.until("studio", "they are missed", |status| status["shoots"][0]["verdict"] == "at-risk");
    one(&cluster.place("card"), "DCIM/B.CR3", 9, 300_000);
    let ingest = words!["ingest", cluster.place("card"), "--shoot", "Adams", "--wait", "safe"];
    let done = cluster.ask("studio", &ingest).done();
    assert!(done["verdict"] == "at-risk" && done["safe_to_format"] == true, "{done:#}");
}
