//! Scenarios that cannot be, and what is said about them.

use std::path::{Path, PathBuf};

use safelight_core::world::{DAY, HOUR};

use super::Scenario;
use crate::story::What;
use crate::story::script::Deed;

const STUDIO: &str =
    "[[place]]\nname = 'studio'\nsite = 'studio'\nrole = 'studio'\ndrives = ['ssd 1TB']\npublic = true\n";

const VAULT: &str = "[[place]]\nsite = 'b'\nrole = 'vault'\ndrives = ['hdd 1TB']\n";

/// What is said about a text: with its line.
fn complaint(text: &str) -> String {
    let parsed = Scenario::parse(Path::new("x.toml"), text);
    parsed.err().map_or_else(|| panic!("this should be wrong:\n{text}"), |error| error.to_string())
}

#[test]
fn what_is_wrong_is_said_with_its_line() {
    let studio = |more: &str| format!("{STUDIO}{more}");
    let act = |act: &str| format!("days = 10\n{STUDIO}[[act]]\n{act}");
    let table = [
        ("dyas = 3", "x.toml:1: unknown field `dyas`"),
        ("days = 3\n[network]\nlos = 0.1", "x.toml:3: unknown field `los`"),
        ("days = 0", "x.toml:1: 0 is out of range; say 0.001 to 36525 days"),
        ("\n\ndays = 99999", "x.toml:3: 99999 is out of range"),
        ("days = -1", "x.toml:1: -1 is out of range"),
        ("looks = 60", "x.toml:1: 60 is out of range"),
        ("days = ", "x.toml:1: "),
        ("established = true", "x.toml: an established library needs places"),
        ("[network]\nloss = 1.5", "x.toml:2: 1.5 is no chance"),
        ("[network]\nloss = -0.1", "x.toml:2: -0.1 is no chance"),
        ("[network]\nloss = nan", "x.toml:2: NaN is no chance"),
        ("[network]\ndelay = '0ms'", "x.toml:2: nothing arrives without any delay"),
        ("[network]\ndelay = '5 parsecs'", "x.toml:2: '5 parsecs' is no span of time"),
        ("[settings]\ngrace_node = ''", "x.toml:2: '' is no span of time"),
        (
            "[settings]\nscrub_period = '99999999999999999999d'",
            "x.toml:2: '99999999999999999999d' is no span",
        ),
        (
            "[[place]]\nsite = 'a'\nrole = 'king'\ndrives = []",
            "x.toml:3: 'king' is no role; say one of studio, vault",
        ),
        ("[[place]]\nsite = 'a'\nrole = 'vault'\ndrives = ['hdd 1TB']", "x.toml:1: no studio"),
        ("[[place]]\nsite = 'a'\nrole = 'studio'\ndrives = []", "x.toml:1: a place without a drive"),
        ("[[place]]\nsite = 'a'\nrole = 'studio'\ndrives = ['hdd 0TB']", "x.toml:4: '0TB' is nothing"),
        (
            "[[place]]\nsite = 'a'\nrole = 'studio'\ndrives = ['hdd 4 cats']",
            "x.toml:4: '4 cats' is no number of bytes",
        ),
        ("[[place]]\nsite = 'a'\nrole = 'studio'\ndrives = ['hdd']", "x.toml:4: 'hdd' is no drive"),
        (
            "[[place]]\nsite = 'a'\nrole = 'studio'\ndrives = ['floppy 1MB']",
            "x.toml:4: 'floppy' is no medium",
        ),
        ("[[place]]\nsite = ''\nrole = 'studio'\ndrives = ['hdd 1TB']", "x.toml:2: '' is no name of a site"),
        ("[[place]]\nrole = 'studio'\ndrives = ['hdd 1TB']", "x.toml:1: missing field `site`"),
        (&studio("uplink = '0Mbit/s'"), "x.toml:7: '0Mbit/s' is no speed above 0"),
        (&studio("uplink = '20Mbit'"), "x.toml:7: '20Mbit' is no speed above 0"),
        (&studio("count = 0"), "x.toml:7: 0 is out of range"),
        (&studio("count = 6000"), "x.toml:7: 6000 is out of range; say 1 to 5000"),
        (&studio("count = 4\nsites = 9"), "x.toml:8: 9 is out of range; say 1 to 4"),
        (&studio("joins = '1h'"), "x.toml:7: a time is said, so 'days' must be said too"),
        (&format!("days = 2\n{STUDIO}joins = '1h'"), "x.toml:2: the first place founds the library"),
        (&studio(STUDIO), "x.toml:7: two places are called 'studio'"),
        (&studio("seeding_at = 'moon'"), "x.toml:7: no place before this one is at 'moon'"),
        (&format!("{}{VAULT}", STUDIO.replace("true", "false")), "nobody could ever meet"),
        ("[faults]\nflood = { count = 1 }", "x.toml:2: 'flood' is no fault"),
        ("[faults]\ncrash = { often = 1 }", "x.toml:2: unknown field `often`"),
        ("[faults]\ncrash = { }", "x.toml:2: how often is not said"),
        ("[faults]\n\ncrash = { count = 1, per_year = 2.0 }", "x.toml:3: say one of count"),
        ("[faults]\ncrash = { per_year = -2.0 }", "x.toml:2: a rate must be above 0"),
        ("[faults]\ncrash = { per_year = nan }", "x.toml:2: a rate must be above 0"),
        (
            "[faults]\ncrash = { per_drive_year = 0.1 }",
            "x.toml:2: per_drive_year is for drive-loss and silent-drive alone",
        ),
        ("[faults]\ncrash = { count = 99999999 }", "x.toml:2: that is too often"),
        ("[workload]\nrolls = [4, 1]", "x.toml:2: the least is more than the most"),
        ("[workload]\nfiles = [0, 1]", "x.toml:2: the least must be 1 or more"),
        (
            "[workload]\nfile_bytes = ['1TB', '900TB']\nfiles = [1, 9999]",
            "x.toml:2: a roll of more than a petabyte",
        ),
        ("[workload]\ningests = 900000\nrolls = [1, 9]", "x.toml:3: more than 1000000 rolls"),
        ("[workload]\nmachine = 'nobody'", "x.toml:2: no machine is called 'nobody'"),
        (&act("at = '11d'\nwhat = 'delete'"), "x.toml:9: 11d0h is past the end, which comes after 10d0h"),
        (&act("at = '1d'\nwhat = 'dance'"), "x.toml:10: 'dance' is neither an act nor a fault"),
        (&act("at = '1d'\nwhat = 'delete'\nwho = 'me'"), "x.toml:11: unknown field `who`"),
        (&act("at = '1d'\nwhat = 'vanish'"), "x.toml:8: 'vanish' needs 'machine'"),
        (
            &act("at = '1d'\nwhat = 'vanish'\nmachine = 'ufo'"),
            "x.toml:11: no machine is called 'ufo': studio",
        ),
        (&act("at = '1d'\nwhat = 'burn'\nsite = 'moon'"), "x.toml:11: nothing stands at 'moon'"),
        (&act("at = '1d'\nwhat = 'burn'\nsite = 'studio'\ndrive = 1"), "x.toml:12: 'burn' takes no 'drive'"),
        (&act("at = '1d'\nwhat = 'crash'\nmachine = 'studio'"), "x.toml:11: 'crash' takes no 'machine'"),
        (
            &act("at = '1d'\nwhat = 'drive-dies'\nmachine = 'studio'\ndrive = 7"),
            "x.toml:12: 'studio' has 1 drives",
        ),
        (&act("at = '1d'\nwhat = 'moved'\nmachine = 'studio'"), "x.toml:8: 'studio' has no seeding_at"),
        (&act("at = '1d'\nwhat = 'rule'\nrule = '3-2'"), "x.toml:11: '3-2' is no rule"),
        (&act("at = '1d'\nwhat = 'thief'\nmachine = 'studio'"), "x.toml:8: 'thief' needs 'for'"),
        (
            &format!("{}{VAULT}", act("at = '1d'\nwhat = 'thief'\nmachine = 'b1'\nfor = '5d'\n")),
            "x.toml:11: 'b1' is no studio",
        ),
        (&act("at = '1d'\nwhat = 'recover'\nmachine = 'studio'"), "x.toml:11: 'studio' is no vault"),
        (&act("at = '1d'\nwhat = 'ingest'\nrolls = 0"), "x.toml:11: 0 is out of range"),
        ("[[check]]\nat = '1d'\nsafe = 'all'", "x.toml:2: a time is said, so 'days' must be said too"),
        ("days = 2\n[[check]]\nat = '1d'\nsafe = 'some'", "x.toml:4: unknown variant `some`"),
        ("[expect]\nsafe_within = '1d'", "x.toml:2: a time is said, so 'days' must be said too"),
        ("[expect]\nfaults = { flood = 1 }", "x.toml:2: 'flood' is no fault"),
    ];
    for (text, expected) in table {
        let said = complaint(text);
        assert!(said.contains(expected), "{text}\n  said: {said}\n  expected: {expected}");
    }
}

#[test]
fn a_file_that_is_not_there_is_named() {
    let error = Scenario::load(Path::new("no/such.toml")).expect_err("it is not there");
    assert!(error.to_string().starts_with("no/such.toml: "), "{error}");
}

/// All scenario files of the repository.
fn committed() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios");
    let files = std::fs::read_dir(folder).expect("scenarios").map(|entry| entry.expect("an entry").path());
    let mut files: Vec<PathBuf> = files.collect();
    files.sort();
    files
}

#[test]
fn a_bucket_is_a_cloud_drive_that_a_computer_tends() {
    let cloud = VAULT.replace("hdd", "cloud");
    let table = [
        (format!("{VAULT}bucket.tender = 'studio'"), "x.toml:12: a bucket is a vault with one cloud drive"),
        (format!("{cloud}bucket.tender = 'b1'"), "x.toml:12: no computer before this is called 'b1'"),
        (
            format!("{cloud}[[act]]\nat = '2d'\nwhat = 'recover'\nmachine = 'b1'\nas_of = '1d'"),
            "x.toml:16: 'as_of' is for buckets alone",
        ),
    ];
    for (text, expected) in table {
        let said = complaint(&format!("days = 3\n{STUDIO}{text}"));
        assert!(said.contains(expected), "{said}");
    }
}

#[test]
fn all_committed_scenarios_make_sense() {
    let files = committed();
    assert!(files.len() >= 9, "{files:?}");
    for file in files {
        let scenario = Scenario::load(&file).unwrap_or_else(|error| panic!("{error}"));
        assert!(!scenario.about.is_empty(), "{} does not say what it is about", file.display());
        assert!(!scenario.story(1).acts.is_empty(), "{}", file.display());
    }
}

#[test]
fn what_is_not_said_is_drawn() {
    let adds = r#"adds = ["bucket", "sleep", "daily-life", "recoveries"]"#;
    let empty = Scenario::parse(Path::new("x.toml"), adds).expect("nothing else has to be said");
    let (drawn, told) = (crate::story::draw(7), empty.story(7));
    assert_eq!(format!("{:?}", drawn.acts), format!("{:?}", told.acts));
    assert_eq!((drawn.end, drawn.delay), (told.end, told.delay));
    let calm = Scenario::parse(Path::new("x.toml"), "days = 30\n[faults]").expect("faults may be none");
    let story = calm.story(7);
    assert!(!story.acts.iter().any(|act| matches!(act.what, What::Fault(_))));
    assert!(
        story.acts.iter().any(|act| matches!(act.what, What::Ingest(_))),
        "what people do is still drawn"
    );
    assert_eq!(story.end, 30 * DAY + 4 * HOUR);
}

#[test]
fn drives_die_as_often_as_is_said() {
    let text = format!("days = 36525\n{STUDIO}[faults]\ndrive-loss = {{ per_drive_year = 0.5 }}\n[workload]");
    let scenario = Scenario::parse(Path::new("x.toml"), &text).expect("it makes sense");
    let dies = |story: crate::story::Story| {
        story.acts.iter().filter(|act| matches!(act.what, What::Deed(Deed::DriveDies { .. }))).count()
    };
    let deaths: usize = (0..20).map(|seed| dies(scenario.story(seed))).sum();
    // A hundred years at one in two years, twenty times over: 1,000, give or take three standard deviations.
    assert!((905..1095).contains(&deaths), "{deaths}");
}
