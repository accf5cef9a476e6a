//! Names are used again and pieces go bad. No file is overwritten, thinned, freed or left out of a restore without proof.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value;

use crate::support::moments::{state, until_moment};
use crate::support::{Cluster, tree};
use crate::words;

mod damaged;
mod names;
mod unreadable;

/// Gives a node a working folder, with a folder for each shoot right in it.
pub fn work_in(cluster: &Cluster, node: &str, work: &Path) {
    cluster.ask(node, &words!["config", "working.folder", work]).done();
    cluster.ask(node, &words!["naming", "set", "{shoot}/{stem}{ext}"]).done();
}

/// Waits until the history has the studio's folder as it is now; gives the time of that moment.
#[track_caller]
pub fn recorded(cluster: &Cluster, folder: &Path) -> String {
    until_moment(cluster, "studio", folder, &state(folder))
}

pub fn contents(folder: &Path) -> BTreeSet<[u8; 32]> {
    tree(folder).into_values().map(|(_, hash)| hash).collect()
}

#[track_caller]
fn thin_all(cluster: &Cluster) -> Value {
    cluster.until("studio", "all is safe", |status| status["verdict"] == "safe");
    cluster.ask("studio", &words!["config", "brake", "0%"]).done();
    cluster.ask("studio", &words!["thin", "--all", "0s", "--daily", "0s", "--weekly", "0s", "--apply"]).done()
}
