//! Copies the sources of a crate and plants the bugs of `bugs.toml` in the copy. Each sleeps until it is woken, and
//! must fit exactly one place: who changes that place is told here, and adapts the bug.

use std::fs;
use std::path::{Path, PathBuf};

use serde::Deserialize;

#[derive(Deserialize)]
struct File {
    /// The folder of the sources.
    sources: String,
    bug: Vec<Bug>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Bug {
    name: String,
    about: String,
    /// The scenario that it shows in, where it seldom does in the stories that seeds draw.
    scenario: Option<String>,
    /// Where it is planted, among the sources.
    file: PathBuf,
    /// The text that it takes the place of.
    find: String,
    /// What stands there instead; `{planted}` is true while the bug is awake.
    instead: String,
}

fn main() {
    println!("cargo::rerun-if-changed=bugs.toml");
    let file: File = toml::from_str(&fs::read_to_string("bugs.toml").expect("the bugs")).expect("bugs.toml");
    println!("cargo::rerun-if-changed={}", file.sources);
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo says where to"));
    let planted = out.join("planted");
    if planted.exists() {
        fs::remove_dir_all(&planted).expect("what an earlier build left can be removed");
    }
    copy(Path::new(&file.sources), &planted);
    for (number, bug) in file.bug.iter().enumerate() {
        plant(&planted, number, bug);
    }
    // An included file has no inner documentation.
    let lib = fs::read_to_string(planted.join("lib.rs")).expect("the crate's root");
    let items: Vec<&str> = lib.lines().filter(|line| !line.starts_with("//!")).collect();
    fs::write(planted.join("lib.rs"), items.join("\n")).expect("written");
    let row = |Bug { name, about, scenario, .. }: &Bug| {
        format!("Bug {{ name: {name:?}, about: {about:?}, scenario: {scenario:?} }},")
    };
    let table: String = file.bug.iter().map(row).collect();
    fs::write(out.join("bugs.rs"), format!("&[{table}]")).expect("written");
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder");
    for entry in fs::read_dir(from).expect("the crate's sources") {
        let path = entry.expect("the crate's sources").path();
        let to = to.join(path.file_name().expect("it was listed"));
        if path.is_dir() {
            copy(&path, &to);
        } else {
            fs::copy(&path, &to).expect("copied");
        }
    }
}

fn plant(planted: &Path, number: usize, bug: &Bug) {
    let path = planted.join(&bug.file);
    let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", bug.file.display()));
    let found = text.matches(&bug.find).count();
    assert!(
        found == 1,
        "the bug '{}' fits {found} places in {}, not one: adapt bugs.toml",
        bug.name,
        bug.file.display()
    );
    let instead = bug.instead.replace("{planted}", &format!("crate::planted::is_awake({number})"));
    fs::write(&path, text.replace(&bug.find, &instead)).expect("written");
}
