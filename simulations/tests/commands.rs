//! The real command line: what it prints, and how it exits.

use std::path::PathBuf;
use std::process::{Command, Output};

use serde_json::Value;

/// A small library that nothing befalls.
const QUIET_LIBRARY: &str = "
about = 'calm'
days = 2
looks = 3
[settings]
grace_node = '1h'
grace_site = '2h'
scrub_period = '2d'
[network]
delay = '50ms'
[[place]]
name = 'studio'
site = 'studio'
role = 'studio'
drives = ['ssd 4TB', 'hdd 4TB']
public = true
[[place]]
name = 'friend'
site = 'friend'
role = 'vault'
drives = ['nas 4TB', 'hdd 4TB']
joins = '1m'
[workload]
ingests = 2
[faults]
crash = { count = 2 }
";

fn simulations(args: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_simulations")).args(args).output().expect("it runs")
}

fn json(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|error| panic!("{error}: {}", String::from_utf8_lossy(&output.stdout)))
}

/// A scenario file of this test's own.
struct Scenario(PathBuf);

impl Scenario {
    fn new(test: &str, text: &str) -> Self {
        let path = std::env::temp_dir().join(format!("safelight-{test}-{}.toml", std::process::id()));
        std::fs::write(&path, text).expect("a file");
        Self(path)
    }

    fn path(&self) -> &str {
        self.0.to_str().expect("a path in letters")
    }
}

impl Drop for Scenario {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.0);
    }
}

#[test]
fn run_says_what_it_found_whatever_the_threads_do() {
    let file = Scenario::new("calm", QUIET_LIBRARY);
    let run = |threads| {
        let output = simulations(&[
            "run",
            "--scenario",
            file.path(),
            "--seeds",
            "6",
            "--from",
            "3",
            "--threads",
            threads,
            "--json",
        ]);
        assert_eq!(output.status.code(), Some(0), "{output:?}");
        json(&output)
    };
    let (one, many) = (run("1"), run("3"));
    assert_eq!(one["trace_hash"], many["trace_hash"]);
    assert_eq!(one["seeds"], 6);
    assert_eq!(one["violations"], Value::Array(vec![]));
    assert_eq!(one["faults"]["crash"], 12);
    assert!(one["events"].as_u64().is_some_and(|events| events > 100));
    assert!(one["simulated_years"].as_f64().is_some_and(|years| years > 0.1), "{one}");
    assert_eq!(one["trace_hash"].as_str().map(str::len), Some(32));
    let fewer = simulations(&["run", "--scenario", file.path(), "--seeds", "5", "--from", "3", "--json"]);
    assert_ne!(json(&fewer)["trace_hash"], one["trace_hash"]);
}

#[test]
fn a_violation_is_told_with_the_command_that_plays_it_again() {
    let file = Scenario::new("greedy", &format!("{QUIET_LIBRARY}[expect]\nrolls = 1000\n"));
    let run = ["run", "--scenario", file.path(), "--seeds", "2"];
    let output = simulations(&run);
    assert_eq!(output.status.code(), Some(1));
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let command = format!("cargo run --release -p simulations -- replay --seed 2 --scenario {}", file.path());
    assert!(text.contains(&command) && text.contains("VIOLATIONS"), "{text}");
    let output = simulations(&[&run[..], &["--json"]].concat());
    assert_eq!(output.status.code(), Some(1));
    let document = json(&output);
    let violations = document["violations"].as_array().expect("a list");
    assert_eq!(violations.len(), 2);
    assert_eq!((&violations[0]["seed"], &violations[0]["checker"]), (&1.into(), &"expect".into()));
    assert!(violations[0]["what"].as_str().is_some_and(|what| what.contains("1000 were expected")));
}

#[test]
fn replay_tells_a_timeline_and_plays_twice() {
    let file = Scenario::new("replayed", &format!("{QUIET_LIBRARY}[expect]\nrolls = 1000\n"));
    let output =
        simulations(&["replay", "--seed", "4", "--scenario", file.path(), "--shrink", "--tries", "20"]);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    for part in
        ["machine 1 joins", "takes in roll", "VIOLATION expect", "the same in a second run", "acts are left"]
    {
        assert!(text.contains(part), "{part}: {text}");
    }
    let output = simulations(&["replay", "--seed", "4", "--scenario", file.path(), "--shrink", "--json"]);
    let document = json(&output);
    assert_eq!((&document["seed"], &document["repeatable"]), (&4.into(), &true.into()));
    // Nothing has to happen for too few rolls to be stored.
    assert_eq!(document["shrunk"]["acts"], Value::Array(vec![]));
    assert_eq!(document["shrunk"]["checker"], "expect");
    let calm = Scenario::new("replayed-calm", QUIET_LIBRARY);
    assert_eq!(simulations(&["replay", "--seed", "4", "--scenario", calm.path()]).status.code(), Some(0));
}

#[test]
fn what_cannot_be_done_exits_with_two() {
    let bad = Scenario::new("bad", "days = 3\nweather = 'fine'\n");
    let output = simulations(&["run", "--scenario", bad.path(), "--json"]);
    assert_eq!(output.status.code(), Some(2));
    let expected = format!("{}:2: unknown field `weather`", bad.path());
    assert!(String::from_utf8_lossy(&output.stderr).contains(&expected), "{output:?}");
    assert!(json(&output)["error"].as_str().is_some_and(|error| error.contains(&expected)));
    for args in [
        &["run", "--scenario", "/no/such.toml"][..],
        &["replay", "--seed", "1", "--scenario", "/no/such.toml"],
        &["run", "--seeds", "0"],
        &["run", "--seeds", "many"],
        &["run", "--seeds", "2", "--from", "18446744073709551615"],
        &["run", "--hours", "0"],
        &["run", "--hours", "nan"],
        &["run", "--hours", "-1"],
        &["run", "--kept", "--seeds", "3"],
        &["run", "--threads", "0"],
        &["replay"],
        &["replay", "--seed", "1", "--tries", "3"],
        &["dance"],
        &[],
    ] {
        let output = simulations(args);
        assert_eq!(output.status.code(), Some(2), "{args:?}: {output:?}");
        assert!(!output.stderr.is_empty(), "{args:?} says why");
    }
    assert_eq!(simulations(&["--help"]).status.code(), Some(0));
}

#[test]
fn the_time_that_is_given_is_kept() {
    let file = Scenario::new("timed", QUIET_LIBRARY);
    let args = ["run", "--scenario", file.path(), "--seeds", "1000000", "--hours", "0.0003", "--json"];
    let output = simulations(&args);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let document = json(&output);
    assert_eq!(document["stopped_early"], true);
    assert!(document["seeds"].as_u64().is_some_and(|seeds| (1..1_000_000).contains(&seeds)), "{document}");
}

#[test]
fn scale_measures_each_size() {
    let output = simulations(&["scale", "--nodes", "10", "--rolls", "100", "--json"]);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let document = json(&output);
    let rows = document["rows"].as_array().expect("a list");
    let names: Vec<&str> = rows.iter().filter_map(|row| row["name"].as_str()).collect();
    assert_eq!(names, ["10 nodes agree", "100 rolls agree", "uplinks"]);
    assert_eq!((&rows[0]["nodes"], &rows[1]["rolls"]), (&10.into(), &100.into()));
    for row in rows {
        assert!(row["events"].as_u64().is_some_and(|events| events > 1_000), "{row}");
        assert!(row["rounds"].as_u64().is_some_and(|rounds| (1..=10).contains(&rounds)), "{row}");
        assert!(row["seconds"].as_f64().is_some_and(|seconds| seconds > 0.0), "{row}");
    }
    assert_eq!(simulations(&["scale", "--nodes", "3"]).status.code(), Some(2));
}

#[test]
fn durability_is_a_command() {
    let output = simulations(&["durability", "--cycles", "100", "--json"]);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    assert!(json(&output)["cases"].as_array().is_some_and(|cases| !cases.is_empty()));
    let topology = Scenario::new("topology", "name = 'x'\nrule = 'none'\n");
    let output = simulations(&["durability", "--topology", topology.path()]);
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains(topology.path()), "{output:?}");
}

#[test]
fn kept_seeds_are_played_alone() {
    let output = simulations(&["run", "--kept", "--hours", "0.0001", "--threads", "1", "--json"]);
    assert!(matches!(output.status.code(), Some(0 | 1)), "{output:?}");
    assert_eq!(json(&output)["from"], Value::Null);
}

#[test]
fn planted_bugs_are_looked_for_by_name() {
    let found = simulations(&["mutants", "--only", "orphans-left-outside", "--within", "3", "--json"]);
    let document = json(&found);
    let [mutant] = &document["mutants"].as_array().expect("a list")[..] else { panic!("{document:#}") };
    assert_eq!(
        (&mutant["name"], &mutant["found"]),
        (&"orphans-left-outside".into(), &true.into()),
        "{document:#}"
    );
    assert!(mutant["seeds_needed"].as_u64().is_some_and(|seeds| (1..=3).contains(&seeds)), "{document:#}");
    assert_eq!(found.status.code(), Some(0));
    assert_eq!(simulations(&["mutants", "--only", "no such bug"]).status.code(), Some(2));
}

/// The topology that DURABILITY.md shows is the README's, so the figures of both pages come from that very text.
#[test]
fn the_readme_quotes_the_risk_of_its_three_places() {
    let read = |page: &str| {
        std::fs::read_to_string(format!("{}/{page}", env!("CARGO_MANIFEST_DIR"))).expect("a page")
    };
    let (readme, details) = (read("../README.md"), read("DURABILITY.md"));
    let topology = details.split("```").find_map(|block| block.strip_prefix("toml")).expect("a topology");
    let file = std::env::temp_dir().join(format!("three-places-{}.toml", std::process::id()));
    for rule in ["3-2-1", "3-2-2"] {
        std::fs::write(&file, topology.replace("3-2-1", rule)).expect("written");
        let said = simulations(&["durability", "--topology", file.to_str().expect("UTF-8")]).stdout;
        let said = String::from_utf8(said).expect("text");
        let odds =
            said.split("about 1 in ").nth(1).and_then(|rest| rest.split(' ').next()).expect("a figure");
        let quoted = format!("1 in {odds} under {rule}");
        assert!(readme.contains(&quoted) && details.contains(&quoted), "{quoted}:\n{said}");
    }
    std::fs::remove_file(file).expect("removed");
}
