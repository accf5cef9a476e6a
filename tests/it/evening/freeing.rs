//! Freeing space where originals count as a copy.

use super::{laptop, protect};
use crate::support::tree;
use crate::words;

#[test]
fn no_original_is_freed_while_the_only_off_site_copy_does_not_answer() {
    let mut cluster = laptop();
    let jobs = cluster.place("Jobs");
    protect(&cluster, &jobs);
    cluster.kill("friend");
    cluster.until_away("studio", "friend");
    let free = words!["working", "free", "Adams", "--folder", jobs, "--fewer-copies"];
    cluster.ask("studio", &free).refused(&["is offline", "nothing was removed"]);
    assert_eq!(tree(&jobs).len(), 3);
}
