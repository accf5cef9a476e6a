//! Stories that are played: the committed ones, the kept seeds, one that panics, and one that is shrunk.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_core::world::{Flaw, HOUR};
use simulations::batch::{Job, cores, play_all};
use simulations::mutant::Mutant;
use simulations::scenario::Scenario;
use simulations::shrink::shrink;
use simulations::story::script::Deed;
use simulations::story::{Act, Fault, What, play};
use simulations::{kept, story};

/// Stories that are short enough for a build that is not optimized.
const SHORT: [&str; 16] = [
    "first-upload",
    "wedding",
    "fire",
    "friend",
    "seeding",
    "asleep",
    "waiting",
    "copies",
    "silent-drive",
    "bank-box",
    "tight",
    "editing",
    "bucket",
    "bucket-thief",
    "daily-life",
    "one-laptop",
];

fn load(name: &str) -> (PathBuf, Arc<Scenario>) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("scenarios/{name}.toml"));
    let scenario = Scenario::load(&path).unwrap_or_else(|error| panic!("{error}"));
    (path, Arc::new(scenario))
}

fn parse(text: &str) -> Scenario {
    Scenario::parse(Path::new("test.toml"), text).unwrap_or_else(|error| panic!("{error}"))
}

/// Plays jobs on all cores; what failed, with the commands that play it again.
fn failures(jobs: &[Job]) -> Vec<String> {
    let mut failed = Vec::new();
    play_all(
        |at| jobs[at as usize].clone(),
        jobs.len() as u64,
        cores(),
        None,
        |job, outcome| {
            if !outcome.violations.is_empty() {
                failed.push(format!("{}: {:?}", job.command(), outcome.violations));
            }
        },
    );
    failed
}

#[test]
fn the_short_stories_end_well() {
    let jobs = SHORT.map(|name| Job { seed: 1, scenario: Some(load(name)) });
    let failed = failures(&jobs);
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}

#[test]
fn where_originals_count_the_shards_alone_survive_a_fire() {
    for (name, text) in [
        ("bucket", include_str!("../scenarios/bucket.toml")),
        ("fire", include_str!("../scenarios/fire.toml")),
    ] {
        let scenario =
            parse(&format!("{text}\n[[act]]\nat = '30m'\nwhat = 'rule'\nrule = '3-2-1 originals'"));
        for seed in 1..=3 {
            let violations = play(&scenario.story(seed), None, false).violations;
            assert!(violations.is_empty(), "{name}, seed {seed}: {violations:?}");
        }
    }
}

#[test]
fn recoveries_that_are_interrupted_repeated_and_overlapped_end_well() {
    let (_, scenario) = load("recoveries");
    let mut timelines = Vec::new();
    for seed in 1..=12 {
        let outcome = play(&scenario.story(seed), None, true);
        assert_eq!(outcome.violations, [], "seed {seed}");
        timelines.push(outcome.timeline);
    }
    let count = |timeline: &[String], text| timeline.iter().filter(|line| line.contains(text)).count();
    let exceeds = |more, than| timelines.iter().any(|lines| count(lines, more) > count(lines, than));
    assert!(exceeds("recovers for", "burns down"), "no two recoveries overlap");
    assert!(exceeds("confirms its plan", "recovers for"), "no plan is confirmed twice");
    assert!(timelines.iter().any(|lines| count(lines, "is switched off") > 0), "no recovery is interrupted");
}

/// The first checker that finds something in `bucket-thief.toml` with these changes to its text.
fn bucket_thief_with(changes: &[(&str, &str)]) -> Option<&'static str> {
    let mut text = include_str!("../scenarios/bucket-thief.toml").to_owned();
    for (old, new) in changes {
        assert!(text.contains(old), "{old}");
        text = text.replace(old, new);
    }
    play(&parse(&text).story(1), None, false).violations.first().map(|found| found.checker)
}

#[test]
fn a_thief_erases_a_bucket_without_locks() {
    assert_eq!(bucket_thief_with(&[("lock = true", "lock = false")]), Some("loss"));
}

#[test]
fn a_thief_erases_a_bucket_whose_locks_ran_out() {
    assert_eq!(bucket_thief_with(&[("100d", "122d")]), Some("loss"));
}

#[test]
fn forged_records_spoil_a_recovery_that_reads_them() {
    assert_eq!(bucket_thief_with(&[("as_of = \"45d\"", "")]), Some("theft"));
}

#[test]
fn kept_seeds_do_not_fail_again() {
    let kept = kept::load(&kept::path()).unwrap_or_else(|error| panic!("{error}"));
    let short = kept.into_iter().filter(|kept| !kept.long);
    let jobs: Vec<Job> = short.map(|kept| kept.job).collect();
    let failed = failures(&jobs);
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}

#[test]
fn a_kept_seed_says_what_was_wrong() {
    let folder = std::env::temp_dir().join(format!("safelight-kept-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a folder");
    let path = folder.join("seeds.toml");
    let whole = "[[seed]]\nseed = 3\nchecker = 'loss'\nwhat = 'a'\nfixed = 'b'\n";
    let table = [
        ("[[seed]]\nseed = 3\n", "seeds.toml:1: missing field `checker`"),
        ("[[seed]]\nseed = -3\n", "seeds.toml:2: invalid value"),
        (&whole.replace("'a'", "' '"), "seeds.toml:4: is empty; say it"),
        (&format!("{whole}who = 1"), "seeds.toml:6: unknown field `who`"),
        (&format!("{whole}scenario = 'none.toml'"), "seeds.toml:6: "),
    ];
    for (text, expected) in table {
        std::fs::write(&path, text).expect("a file");
        let said = kept::load(&path).expect_err(text).to_string();
        assert!(said.contains(expected), "{text}: {said}");
    }
    std::fs::write(&path, whole).expect("a file");
    assert_eq!(kept::load(&path).expect("it is right").len(), 1);
    std::fs::remove_dir_all(&folder).expect("the folder");
}

#[test]
fn a_panic_fails_its_own_seed_alone() {
    let mut story = parse(QUICK).story(1);
    // Nobody is machine 99: the simulator panics over it.
    story.acts.push(Act { at: 30 * HOUR, what: What::Join(99), salt: 0 });
    let outcome = play(&story, None, true);
    let [violation] = &outcome.violations[..] else { panic!("{:?}", outcome.violations) };
    assert_eq!(violation.checker, "panic");
    assert!(
        violation.what.contains("index out of bounds") && violation.what.contains(".rs:"),
        "{violation:?}"
    );
    assert!(!outcome.timeline.is_empty() && outcome.events > 0, "what came before it is still told");
    assert_eq!(play(&story, None, false).trace_hash, outcome.trace_hash);
}

#[test]
fn a_planted_bug_is_found_and_its_story_shrinks() {
    let text = format!(
        "{QUICK}\n[workload]\ningests = 12\n[faults]\npower-cut = {{ count = 8 }}\ncrash = {{ count = 6 }}\n"
    );
    let scenario = parse(&text);
    let planted = Some(Mutant::Shell(Flaw::SkippedSync));
    let (story, violation) = (1..40)
        .map(|seed| scenario.story(seed))
        .find_map(|story| {
            let found =
                play(&story, planted, false).violations.into_iter().find(|v| v.checker == "durability");
            found.map(|found| (story, found))
        })
        .expect("the checkers find a skipped sync");
    assert!(play(&story, None, false).violations.is_empty(), "without the bug the story ends well");
    let shrunk = shrink(&story, &violation, planted, 120);
    let (left, before) = (shrunk.story.acts.len(), story.acts.len());
    assert!(
        3 * left <= before && shrunk.tries <= 120,
        "{left} of {before} acts are left after {} tries: {:?}",
        shrunk.tries,
        shrunk.story.acts
    );
    assert!(play(&shrunk.story, planted, false).violations.iter().any(|v| v.checker == "durability"));
    let again = shrink(&story, &violation, planted, 120);
    assert_eq!(format!("{:?}", again.story.acts), format!("{:?}", shrunk.story.acts));
    assert_eq!(shrink(&story, &violation, planted, 1).tries, 1, "tries are bounded");
}

#[test]
fn the_same_seed_has_the_same_trace() {
    let scenario = parse(QUICK);
    let hash = |seed| play(&scenario.story(seed), None, false).trace_hash;
    assert_eq!(hash(5), hash(5));
    assert_ne!(hash(5), hash(6));
    assert_eq!(format!("{:?}", story::draw(5)), format!("{:?}", story::draw(5)));
}

#[test]
fn seeds_only_add_to_the_stories_that_were_kept() {
    let (_, plain) = load("plain");
    let (_, declared) = load("declared");
    let (_, lived) = load("lived");
    let mut buckets = 0;
    let mut sleepers = 0;
    for seed in 1..=60 {
        let mut drawn = story::draw(seed);
        drawn.acts.retain(|act| !matches!(act.what, What::Recovery(_)));
        assert_eq!(format!("{drawn:?}"), format!("{:?}", lived.story(seed)));
        drawn.acts.retain(|act| !matches!(act.what, What::Life(_) | What::Deed(Deed::Rule(_))));
        assert_eq!(format!("{drawn:?}"), format!("{:?}", declared.story(seed)));
        buckets += usize::from(drawn.places.pop_if(|place| place.bucket.is_some()).is_some());
        let sleep = What::Fault(Fault::Sleep);
        sleepers += usize::from(drawn.acts.iter().any(|act| act.what == sleep));
        drawn.acts.retain(|act| act.what != sleep && act.what != What::Join(drawn.places.len()));
        assert_eq!(format!("{drawn:?}"), format!("{:?}", plain.story(seed)));
    }
    assert!((10..30).contains(&buckets) && (20..40).contains(&sleepers), "{buckets}, {sleepers}");
}

#[test]
fn a_laptop_that_trusts_answers_from_before_its_sleep_is_found() {
    let text = format!("{QUICK}[workload]\ningests = 6\n[faults]\nsleep = {{ count = 4 }}\n");
    let scenario = parse(&text);
    let planted = Mutant::all().find(|mutant| mutant.name() == "sleep-unnoticed");
    let is_found = |story: &story::Story| {
        play(story, planted, false).violations.iter().any(|v| v.what.contains("wakes up"))
    };
    let story = (1..10).map(|seed| scenario.story(seed)).find(is_found).expect("the checkers find it");
    assert_eq!(play(&story, None, false).violations, []);
}

const QUICK: &str = "
days = 3
looks = 5
[settings]
grace_node = '1h'
grace_site = '2h'
scrub_period = '2d'
audit_period = '2d'
[network]
delay = '50ms'
[[place]]
name = 'studio'
site = 'studio'
role = 'studio'
drives = ['ssd 4TB', 'hdd 4TB']
uplink = '100Mbit/s'
public = true
[[place]]
name = 'friend'
site = 'friend'
role = 'vault'
drives = ['nas 4TB', 'hdd 4TB']
uplink = '100Mbit/s'
joins = '1m'
";
