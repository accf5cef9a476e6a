//! `setup`: a person answers questions, a script gives flags, and both get a computer that belongs to a library.

use std::fs;

use crate::support::Cluster;
#[cfg(unix)]
use crate::support::terminal::Terminal;
use crate::words;

#[test]
fn a_script_names_everything_or_hears_what_is_missing() {
    let cluster = Cluster::new();
    let (message, next) = cluster.ask("new", &words!["setup"]).failed(2);
    for flag in ["--new or --join CODE", "--name NAME", "--site PLACE", "--volume FOLDER", "--start"] {
        assert!(message.contains(flag), "no {flag}: {message}");
    }
    assert!(next.contains("setup --help"), "{next}");
    let phrase = cluster.place("phrase");
    let who = words!["setup", "--new", "--name", "studio", "--place", "studio", "--start", "no"].to_vec();
    let folder = words!["--volume", cluster.place("drive"), "--phrase-out", phrase].to_vec();
    let document = cluster.ask("new", &[who.clone(), folder.clone()].concat()).done();
    assert!(document["library"].is_string() && document["new"] == true, "{document}");
    assert!(document["service"].is_null(), "{document}");
    assert_eq!(fs::read_to_string(&phrase).expect("written").split_whitespace().count(), 24);
    // A computer that is set up is told how to start it, and nothing is made.
    cluster.ask("new", &[who, folder].concat()).refused(&["already belongs to a library", "service install"]);
}

#[cfg(unix)]
#[test]
fn a_person_is_asked_and_joins() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let code = cluster.invite("studio");
    let mut terminal = Terminal::start(&cluster.home("laptop"), &words!["setup", "--start", "no"]);
    terminal.until("1, 2 or 3:");
    terminal.enter("4");
    terminal.until("Type 1, 2 or 3.");
    terminal.enter("2");
    terminal.until("Which code");
    terminal.enter(&code);
    terminal.until("call this computer?");
    terminal.enter("laptop");
    terminal.until("Where is it?");
    terminal.enter("home");
    terminal.until("Which drives should hold the backup?");
    terminal.until("another folder:");
    terminal.enter(&format!("'{}'", cluster.place("my drive").display()));
    terminal.until("This computer belongs to the library now.");
    terminal.until("Next: safelight run");
    assert!(cluster.place("my drive").join("safelight/volume.json").exists());
    // Its name is known once it runs.
    let nodes = cluster.ask("studio", &words!["nodes"]).done();
    assert!(
        nodes["nodes"].as_array().is_some_and(|nodes| nodes.iter().any(|node| node["site"] == "home")),
        "{nodes}"
    );
}
