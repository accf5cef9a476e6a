//! Folders that can be no home and no volume are found out before a phrase is shown, an invite used or a node let in.

use std::ffi::OsString;
use std::fs;

use crate::support::Cluster;
use crate::support::photos::tree;
use crate::words;

/// Far beyond any drive that the tests run on.
const TOO_MUCH: &str = "9000TB";

/// `--volume` words that cannot be, each with what is said of it.
fn impossible(cluster: &Cluster, node: &str) -> Vec<(Vec<OsString>, &'static str)> {
    let (file, folder) = (cluster.place("a file"), cluster.place("a folder"));
    fs::write(&file, "x").expect("written");
    fs::create_dir_all(&folder).expect("made");
    fs::create_dir_all(cluster.home(node)).expect("made");
    let too_large = format!("{},capacity={TOO_MUCH}", folder.display());
    vec![
        (words!["--volume", file].to_vec(), "not a folder"),
        (words!["--volume", cluster.place("not/mounted")].to_vec(), "does not exist"),
        (words!["--volume", folder, "--volume", folder].to_vec(), "named twice"),
        (words!["--volume", cluster.home(node).join("volume")].to_vec(), "home"),
        (words!["--volume", cluster.volume("studio", "hdd")].to_vec(), "already"),
        (words!["--volume", too_large].to_vec(), "9.0 PB"),
        // Nobody can write there, not even root.
        #[cfg(target_os = "linux")]
        (words!["--volume", "/proc/safelight"].to_vec(), "/proc"),
    ]
}

#[test]
fn no_phrase_is_written_for_a_library_that_cannot_be() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let phrase = cluster.place("new phrase");
    let init = words!["init", "--name", "new", "--site", "new", "--phrase-out", phrase].to_vec();
    for (volumes, said) in impossible(&cluster, "new") {
        let before = tree(&cluster.volume("studio", "hdd")).len();
        cluster.ask("new", &[init.clone(), volumes].concat()).refused(&[said, "nothing was created"]);
        assert!(!phrase.exists(), "{said}: a phrase for nothing");
        assert_eq!(fs::read_dir(cluster.home("new")).expect("there").count(), 0, "{said}");
        assert_eq!(tree(&cluster.volume("studio", "hdd")).len(), before, "{said}");
    }
    // A phrase beside the keys would be found with them.
    let inside = cluster.home("new").join("phrase.txt");
    let mut args = words!["init", "--name", "new", "--site", "new", "--phrase-out", inside].to_vec();
    args.extend(cluster.volume_words("new", &["ssd"]));
    cluster.ask("new", &args).failed(2);
    assert!(!inside.exists());
    cluster.ask("new", &[init, cluster.volume_words("new", &["ssd"])].concat()).done();
}

#[test]
fn no_invite_is_used_and_nobody_is_let_in_for_a_node_that_cannot_be() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let (code, peer) = (cluster.invite("studio"), cluster.address("studio"));
    let join = words!["join", code, "--name", "new", "--site", "new"].to_vec();
    let recover = cluster.recover_words("new", &peer);
    for (volumes, said) in impossible(&cluster, "new") {
        for command in [&join, &recover] {
            cluster
                .ask("new", &[command.clone(), volumes.clone()].concat())
                .refused(&[said, "nothing was created"]);
        }
    }
    let to = words!["--to", cluster.place("a file").join("back")].to_vec();
    let volume = cluster.volume_words("new", &["ssd"]);
    cluster.ask("new", &[recover, volume.clone(), to].concat()).refused(&["not a folder"]);
    let nodes = cluster.ask("studio", &words!["nodes"]).done();
    assert_eq!(nodes["nodes"].as_array().map(Vec::len), Some(1), "{nodes}");
    // The code is as good as new.
    cluster.ask("new", &[join, volume].concat()).done();
}
