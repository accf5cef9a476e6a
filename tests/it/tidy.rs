//! The code's own rules that the compiler cannot check: lengths, cycles among modules, what may be named where.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use crate::support::disk;

/// Lines of a file, its tests not counted.
const MAX_LINES: usize = 400;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize().expect("the workspace")
}

/// The Rust files of the workspace: paths relative to it, and their text.
fn sources() -> Vec<(String, String)> {
    let root = root();
    let mut sources = Vec::new();
    for part in ["proto", "node", "simulations", "tests"] {
        for path in disk::files(&root.join(part)) {
            if path.extension().is_some_and(|ending| ending == "rs") {
                let name = path
                    .strip_prefix(&root)
                    .expect("below the root")
                    .display()
                    .to_string()
                    .replace('\\', "/");
                sources.push((name, fs::read_to_string(path).expect("UTF-8")));
            }
        }
    }
    sources.sort();
    assert!(sources.len() > 50, "the sources were found");
    sources
}

/// Whether a whole file is tests or benchmarks.
fn is_test(name: &str) -> bool {
    let parts = name.split('/').any(|part| matches!(part, "tests" | "benches"));
    parts || name.ends_with("tests.rs") || name.ends_with("testing.rs")
}

/// The lines of a file before its inline tests, which come last.
fn code(text: &str) -> Vec<&str> {
    let lines: Vec<_> = text.lines().collect();
    let test = |at: &usize| {
        let next = lines.get(at + 1..).unwrap_or_default().iter().find(|line| !line.starts_with("#["));
        lines[*at] == "#[cfg(test)]"
            && next.is_some_and(|line| {
                line.trim_start_matches("pub ").starts_with("mod ") && line.ends_with('{')
            })
    };
    let end = (0..lines.len()).find(test).unwrap_or(lines.len());
    lines[..end].to_vec()
}

/// A line without its comment. A `//` inside a text ends it early, which hides at most the rest of that line.
fn bare(line: &str) -> &str {
    line.split("//").next().unwrap_or_default()
}

/// Code lines that have one of `words` in them, as `file:line: text`.
fn lines_with(sources: &[(String, String)], within: &dyn Fn(&str) -> bool, words: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    for (name, text) in sources.iter().filter(|(name, _)| within(name) && !is_test(name)) {
        for (at, line) in code(text).into_iter().enumerate() {
            if words.iter().any(|word| bare(line).contains(word)) {
                found.push(format!("{name}:{}: {}", at + 1, line.trim()));
            }
        }
    }
    found
}

fn assert_none(found: Vec<String>, why: &str) {
    assert!(found.is_empty(), "{why}:\n{}", found.join("\n"));
}

#[test]
fn files_are_short() {
    let long = sources().into_iter().filter(|(name, _)| !is_test(name) || name.starts_with("tests/"));
    let long = long.map(|(name, text)| (name, code(&text).len())).filter(|(_, lines)| *lines > MAX_LINES);
    assert_none(long.map(|(name, lines)| format!("{name}: {lines}")).collect(), "files that are too long");
}

#[test]
fn nothing_is_half_done() {
    // In two pieces, so that this file is no finding.
    let words = ["todo", "unimplemented", "dbg"].map(|word| format!("{word}!("));
    let words: Vec<_> = words.iter().map(String::as_str).collect();
    let mut found = lines_with(&sources(), &|_| true, &words);
    found.extend(lines_with(&sources(), &|name| name.contains("/src/"), &["not available in this build"]));
    assert_none(found, "half done");
}

#[test]
fn the_core_is_pure() {
    let words = [
        "std::fs",
        "std::net",
        "std::process",
        "Instant::now",
        "SystemTime",
        "tokio",
        "HashMap",
        "HashSet",
        "thread_rng",
        "getrandom",
        "std::env",
    ];
    let core = |name: &str| name.starts_with("node/core/src/") || name.starts_with("node/folders/src/");
    assert_none(lines_with(&sources(), &core, &words), "the core does what only the shell may");
}

#[test]
fn the_web_server_reaches_no_part_of_the_engine() {
    let parts = ["core", "store", "net", "volumes", "catalogs", "home", "workers", "reading_key"];
    let words = parts.map(|part| [format!("engine.{part}"), format!("engine().{part}")]);
    let words: Vec<_> = words.iter().flatten().map(String::as_str).collect();
    let web = |name: &str| name.starts_with("node/web/");
    assert_none(lines_with(&sources(), &web, &words), "add an operation to commands/serving for these");
}

#[test]
fn only_the_platform_crate_names_the_operating_system() {
    let words = [
        "rustix",
        "libc::",
        "std::os::",
        "::unix",
        "target_os",
        "\"/proc",
        "\"/sys",
        "\"/etc/",
        "Command::new(\"",
    ];
    let outside = |name: &str| name.starts_with("node/") && !name.starts_with("node/platform/");
    assert_none(
        lines_with(&sources(), &outside, &words),
        "the operating system is named outside node/platform",
    );
}

/// The top modules of each crate, such as `node/net/src/dialer`, with those that their code names.
fn module_graph() -> BTreeMap<String, BTreeSet<String>> {
    let mut graph: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (name, text) in sources().iter().filter(|(name, _)| !is_test(name)) {
        let Some((package, path)) = name.split_once("/src/") else { continue };
        let top = path.split(['/', '.']).next().unwrap_or_default();
        let depth = path.trim_end_matches("/mod.rs").split('/').count();
        let code: String = code(text).into_iter().map(bare).collect();
        let to_root = ["crate::".to_owned(), "super::".repeat(depth)];
        let paths = to_root.iter().flat_map(|prefix| code.split(prefix).skip(1));
        let named = paths.flat_map(first_segments).filter(|other| *other != top);
        let module = |top: &str| format!("{package}/src/{top}");
        graph.entry(module(top)).or_default().extend(named.map(module));
    }
    graph
}

/// `a` of `a::b`; `a` and `c` of `{a::b, c}`.
fn first_segments(path: &str) -> Vec<&str> {
    let list = path
        .strip_prefix('{')
        .map_or(vec![path], |list| list.split(';').take(1).flat_map(|list| list.split(',')).collect());
    list.iter()
        .filter_map(|path| path.trim().split(|c: char| !c.is_alphanumeric() && c != '_').next())
        .collect()
}

#[test]
fn the_top_modules_of_a_crate_form_no_cycle() {
    let mut graph = module_graph();
    assert!(graph["node/library/src/ingest"].contains("node/library/src/shoots"), "imports were found");
    // What is left after taking away, again and again, the modules that need no other has a cycle.
    while let Some(leaf) =
        graph.iter().find(|(_, named)| !named.iter().any(|other| graph.contains_key(other)))
    {
        let leaf = leaf.0.clone();
        graph.remove(&leaf);
    }
    assert_none(graph.into_keys().collect(), "these modules are in a cycle, or depend on one");
}

#[test]
fn only_the_safety_module_turns_shards_into_a_verdict() {
    // The compiler keeps other crates from constructing a safe verdict. This covers the two crates that define one, and `forecast`,
    // which makes a verdict without any evidence.
    let outside = |name: &str| {
        name.starts_with("node/")
            && !name.starts_with("node/core/src/safety/")
            && name != "node/common/src/verdict.rs"
    };
    let sources = sources();
    let in_common = |name: &str| outside(name) && name.starts_with("node/common/");
    assert_none(lines_with(&sources, &in_common, &["Verdict::Safe"]), "only an assessment may be safe");
    let not_plan = |name: &str| outside(name) && !name.starts_with("node/commands/src/plan/");
    assert_none(lines_with(&sources, &not_plan, &["safety::forecast"]), "only `plan` supposes a verdict");
}
