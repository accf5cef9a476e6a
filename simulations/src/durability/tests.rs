//! The three ways to the figure against each other and against the reference; files, report and drawing.

use std::path::Path;

use super::*;
use crate::durability::standard::{anchors, spread};

/// Cycles of a Monte Carlo in tests.
const CYCLES: u32 = 30_000;

fn within(got: f64, expected: f64, part: f64, what: &str) {
    assert!((got / expected - 1.0).abs() <= part, "{what}: {got:e}, expected {expected:e}");
}

/// The reference has two digits.
const ROUNDED: f64 = 0.035;

#[test]
fn the_chain_finds_the_reference_table() {
    for anchor in anchors() {
        for (site, expected) in [0.003, 0.05].into_iter().zip(anchor.expected) {
            let mut case = anchor.case.clone();
            case.assumptions.site = site;
            let found = markov(&case);
            within(found.first_year, expected, ROUNDED, &format!("{} at {site}", case.name));
            assert_eq!(found.at_least, found.per_year, "nothing was left out");
            assert!(
                found.first_year < found.per_year && found.per_year < found.first_year * 1.4,
                "{found:?}"
            );
        }
    }
}

#[test]
fn the_chain_finds_the_effects_of_the_reference() {
    let coded = anchors().swap_remove(1).case;
    let with = |change: &dyn Fn(&mut Assumptions)| {
        let mut case = coded.clone();
        change(&mut case.assumptions);
        markov(&case).first_year
    };
    within(with(&|of| of.uplink_mbit = 100.0), 3.4e-5, ROUNDED, "a fast uplink");
    within(
        with(&|of| (of.notice_drive_days, of.notice_site_days) = (90.0, 90.0)),
        2.3e-4,
        ROUNDED,
        "noticed after 90 days",
    );
    within(with(&|of| (of.drive, of.site) = (0.03, 0.01)), 5.9e-4, ROUNDED, "stress");
    within(with(&|of| of.unreadable = 0.013), 1.2e-4, ROUNDED, "any shoot, monthly scrub");
    within(
        with(&|of| (of.unreadable, of.scrub_days) = (0.013, 365.25)),
        5.5e-4,
        ROUNDED,
        "unscrubbed for a year",
    );
}

#[test]
fn the_quick_check_of_the_reference_is_near() {
    // P = n·C(n-1, m)·λ·(λT)^m·8766, for n independent drives at sites that never fail.
    let mut case =
        Case::alike("RS(2+1)", 2, 3, &[1], Assumptions { unreadable: 0.0, ..Assumptions::default() });
    case.assumptions.site = 0.0;
    let (rate, hours) = (case.drive_rate(), case.drive_repair(&case.places[0].drives[0]));
    let quick = 3.0 * 2.0 * rate * (rate * hours) * 8766.0;
    within(markov(&case).per_year, quick, 0.01, "two of three");
}

/// Topologies of every kind: few and many sites, one and several drives at each, with and without departures and bad
/// sectors, laid out by hand and by the planner.
fn mixed() -> Vec<Case> {
    let [two_of_three, coded, _, each_alone, four, ..] =
        <[_; 7]>::try_from(anchors()).unwrap_or_else(|_| unreachable!());
    let planned = "
        rule = \"3-2-1\"
        [[site]]
        name = \"studio\"
        role = \"studio\"
        drives = [\"ssd\", \"hdd\"]
        [[site]]
        name = \"friend\"
        role = \"vault\"
        drives = [\"nas\"]
        [[site]]
        name = \"cloud\"
        role = \"vault\"
        drives = [\"cloud\"]
    ";
    vec![
        two_of_three.case,
        coded.case,
        each_alone.case,
        four.case,
        spread(3, 1, Assumptions::default()),
        spread(4, 2, Assumptions::default()),
        Case::parse("planned", planned).expect("good"),
    ]
}

#[test]
fn chain_and_monte_carlo_agree() {
    for case in mixed() {
        let exact = markov(&case).per_year;
        let to_the_letter = Manner { layouts: Layouts::AsBefore, ..Manner::default() };
        let [played, planned] =
            [to_the_letter, Manner::default()].map(|manner| monte_carlo(&case, 7, CYCLES, manner));
        let said = |of: &Estimate| format!("{:.3e} ({:.3e} to {:.3e})", of.per_year, of.low, of.high);
        println!("{}: chain {exact:.3e}, as before {}, planned {}", case.name, said(&played), said(&planned));
        // The interval holds it 19 times in 20; a half more of it, practically always.
        let half = (played.high - played.low) / 2.0;
        assert!((played.per_year - exact).abs() <= 1.5 * half, "{}: {exact:e}, {played:?}", case.name);
        assert!(played.losses > 1000 && half < 0.15 * played.per_year, "it converged: {played:?}");
        // The planner gives more to the drives that are there while another is down, which can only help a little.
        assert!((0.85..1.1).contains(&(planned.per_year / exact)), "{}: {exact:e}, {planned:?}", case.name);
    }
}

/// How far the formula of the core may be from the chain. It counts drives at a lost site as failing on their own, so it
/// errs on the safe side.
const FORMULA: std::ops::Range<f64> = 0.99..1.06;

#[test]
fn the_formula_of_the_core_agrees_with_the_chain() {
    let mut cases = mixed();
    // The core takes one time of repair for all drives and one for all sites, that of the fullest: here it says too much.
    let unlike = cases.pop().expect("the planned one");
    cases.extend([(2, 1), (5, 2), (6, 2), (6, 5)].map(|(sites, k)| spread(sites, k, Assumptions::default())));
    cases.push(Case::alike("nothing to spare", 1, 1, &[1], Assumptions::default()));
    for (case, factor) in cases.iter().map(|case| (case, FORMULA)).chain([(&unlike, 1.0..1.5)]) {
        let (exact, formula) = (markov(case).per_year, formula(case));
        println!("{}: chain {exact:.3e}, formula {formula:.3e}, {:.3} of it", case.name, formula / exact);
        assert!(factor.contains(&(formula / exact)), "{}: {exact:e}, {formula:e}", case.name);
    }
}

/// The formula and the Monte Carlo, which share nothing but the evaluator's topology.
#[test]
fn the_formula_of_the_core_agrees_with_the_monte_carlo() {
    for case in mixed().into_iter().take(6) {
        let (formula, played) = (formula(&case), monte_carlo(&case, 11, CYCLES, Manner::default()));
        assert!(
            (0.85..1.25).contains(&(formula / played.per_year)),
            "{}: {formula:e}, {played:?}",
            case.name
        );
    }
}

#[test]
fn fixed_times_of_repair_change_little() {
    let case = anchors().swap_remove(1).case;
    let (random, fixed) = (
        monte_carlo(&case, 3, CYCLES, Manner::default()),
        monte_carlo(&case, 3, CYCLES, Manner { repairs: Repairs::Fixed, ..Manner::default() }),
    );
    within(fixed.per_year, random.per_year, 0.15, "fixed");
}

#[test]
fn a_seed_is_a_result() {
    let case = spread(4, 2, Assumptions::default());
    let played = |seed| monte_carlo(&case, seed, 2_000, Manner::default());
    assert_eq!(played(5), played(5));
    assert_ne!(played(5).per_year, played(6).per_year);
}

#[test]
fn states_that_are_left_out_are_accounted_for() {
    let shards = [1, 2, 1, 3];
    let mut case = Case::alike("many", 40, 6, &shards, Assumptions::default());
    for (at, place) in case.places.iter_mut().enumerate() {
        place.drives[0].shards += at as u8;
    }
    let found = markov(&case);
    assert!(found.at_least < found.per_year && found.per_year < found.at_least * 2.0 + 1e-9, "{found:?}");
}

#[test]
fn files_are_read_and_bad_ones_are_refused_by_line() {
    let good = "name = \"mine\"\ncode = \"2+2\"\n[assumptions]\ndrive = 0.03\n\n[[site]]\nname = \"studio\"\nrole = \"studio\"\n\
                drives = [\"ssd\", \"hdd\"]\n[[site]]\nname = \"friend\"\nrole = \"vault\"\ndrives = [\"nas\"]\nshards = [2]\n";
    let case = Case::parse("mine.toml", good).expect("good");
    assert_eq!((case.name.as_str(), case.k, case.n(), case.assumptions.drive), ("mine", 2, 4, 0.03));
    assert!(case.places[1].vanishes && !case.places[0].vanishes);
    for (old, new, line, part) in [
        ("drive = 0.03", "drives = 0.03", 4, "drives"),
        ("drive = 0.03", "drive = 0.9", 4, "out of range"),
        ("drive = 0.03", "drive = nan", 4, "out of range"),
        ("drive = 0.03", "scrub_days = 0", 4, "out of range"),
        ("drive = 0.03", "scrub_days = -1.0", 4, "out of range"),
        ("code = \"2+2\"", "code = \"2-2\"", 2, "data+parity"),
        ("code = \"2+2\"", "code = \"0+4\"", 2, "data+parity"),
        ("code = \"2+2\"", "code = \"2+3\"", 2, "5 shards, and 4 are"),
        ("code = \"2+2\"", "code = \"2+200\"", 2, "at most"),
        ("code = \"2+2\"", "rule = \"3-2-1\"", 14, "rule lays out"),
        ("code = \"2+2\"", "code = \"2+2\"\nrule = \"3-2-1\"", 3, "either"),
        ("code = \"2+2\"", "colour = \"blue\"", 2, "colour"),
        ("role = \"vault\"", "role = \"cellar\"", 12, "cellar"),
        ("\"hdd\"]", "\"floppy\"]", 9, "floppy"),
        ("drives = [\"nas\"]", "drives = []", 13, "drive"),
        ("shards = [2]", "shards = [1, 1]", 14, "for each drive"),
        ("name = \"friend\"", "name = \"Studio\"", 11, "already"),
        ("name = \"friend\"", "name = \"\"", 11, "no name"),
        ("role = \"vault\"\n", "", 10, "role"),
    ] {
        let bad = good.replacen(old, new, 1);
        let error = Case::parse("mine.toml", &bad).expect_err(new).to_string();
        assert!(error.starts_with(&format!("mine.toml:{line}: ")) && error.contains(part), "{new}: {error}");
    }
    let impossible = good.replacen("code = \"2+2\"", "rule = \"5-5-5\"", 1).replace("shards = [2]\n", "");
    let error = Case::parse("mine.toml", &impossible).expect_err("three drives").to_string();
    assert!(error.starts_with("mine.toml:2: Your drives cannot meet"), "{error}");
    assert!(Case::parse("x", "").expect_err("empty").to_string().contains("sites"));
}

#[test]
fn the_report_says_it_in_words_and_as_a_document() {
    let folder = std::env::temp_dir().join(format!("durability-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("made");
    let (topology, svg) = (folder.join("mine.toml"), folder.join("mine.svg"));
    std::fs::write(&topology, "name = \"mine & yours\"\nrule = \"3-1-1\"\n[[site]]\nname = \"studio\"\nrole = \"studio\"\ndrives = [\"ssd\"]\n[[site]]\nname = \"friend\"\nrole = \"vault\"\ndrives = [\"nas\"]\n[[site]]\nname = \"cloud\"\nrole = \"vault\"\ndrives = [\"cloud\"]\n").expect("written");
    let request = Request {
        topology: Some(topology.clone()),
        svg: Some(svg.clone()),
        cycles: 2_000,
        ..Request::default()
    };
    let page = run(&request).expect("good");
    for part in [
        "mine & yours",
        "about 1 in 100,000 per year",
        "any 1 of 3 shards",
        "studio 1",
        "Not covered: software faults",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    assert!(std::fs::read_to_string(&svg).expect("drawn").contains("mine &amp; yours"));
    let document = run(&Request { json: true, svg: None, ..request.clone() }).expect("good");
    let document: serde_json::Value = serde_json::from_str(&document).expect("JSON");
    let case = &document["cases"][0];
    assert_eq!(
        (&case["k"], &case["n"], &document["common_cause_per_year"]),
        (&1.into(), &3.into(), &1e-3.into())
    );
    let sum = case["hardware_and_sites"].as_f64().zip(case["departure"].as_f64()).map(|(h, d)| h + d);
    within(
        sum.expect("numbers"),
        case["total"].as_f64().expect("a number"),
        1e-9,
        "the parts make the whole",
    );
    std::fs::remove_dir_all(&folder).expect("gone");
    assert!(run(&request).expect_err("gone").contains("mine.toml"));
}

/// Written anew with `BLESS=1`.
#[test]
fn the_drawing_in_the_docs_is_this_one() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/risk.svg");
    let drawn = drawing(None);
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(&path, &drawn).expect("written");
    }
    let kept = std::fs::read_to_string(&path).expect("it is there");
    assert!(kept == drawn, "docs/risk.svg is out of date: run this test with BLESS=1 and look at it");
}
