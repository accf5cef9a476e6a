//! Drawn months in the folders of two studios, held to the laws of `node/docs/folders.md`.
//!
//! `SAFELIGHT_MONTHS=0..100000 cargo test --release -p folder-simulations` plays more of them.

mod drive;
mod jobs;
mod merges;
mod play;
mod story;
mod studio;
mod writer;

use folder_simulations::planted::{BUGS, awake};

use crate::jobs::acts::{self, Act, Life};
use crate::merges::play_trip;
use crate::play::play;
use crate::story::{Story, draw, draw_trip};

const MONTHS: u64 = 1000;
const JOB_MONTHS: u64 = 200;
const JOB_ACTS: usize = 40;
/// The laws after these are about jobs.
const FOLDER_LAWS: usize = 13;

/// The number of a law, and how it was broken.
type Verdict<T = ()> = Result<T, (u8, String)>;

fn law(number: u8, holds: bool, how: impl FnOnce() -> String) -> Verdict {
    if holds { Ok(()) } else { Err((number, how())) }
}

fn breaks(story: &Story, number: u8) -> bool {
    play(story).is_err_and(|(broken, _)| broken == number)
}

/// Leaves out acts while the same law is broken.
fn shrink(mut story: Story, number: u8) -> Story {
    loop {
        let before = story.acts.len();
        for at in (0..before).rev() {
            let act = story.acts.remove(at);
            if !breaks(&story, number) {
                story.acts.insert(at, act);
            }
        }
        if story.acts.len() == before {
            return story;
        }
    }
}

fn seeds(count: u64) -> std::ops::Range<u64> {
    let seeds = std::env::var("SAFELIGHT_MONTHS").unwrap_or(format!("0..{count}"));
    let (first, end) = seeds.split_once("..").expect("a range of seeds");
    first.parse().expect("a seed")..end.parse().expect("a seed")
}

#[test]
fn every_trip_comes_home_as_it_was_sorted() {
    let failures = seeds(MONTHS).filter_map(|seed| {
        let mut trip = draw_trip(seed);
        play_trip(&trip).err()?;
        for at in (0..trip.changes.len()).rev() {
            let change = trip.changes.remove(at);
            if play_trip(&trip).is_ok() {
                trip.changes.insert(at, change);
            }
        }
        Some(format!("seed {seed}: {:?}\n  {trip:?}", play_trip(&trip)))
    });
    let failures: Vec<String> = failures.take(12).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn every_month_keeps_the_laws() {
    let failures = seeds(MONTHS).filter_map(|seed| {
        let story = shrink(draw(seed), play(&draw(seed)).err()?.0);
        Some(format!("seed {seed}: {:?}\n  {story:?}", play(&story)))
    });
    let failures: Vec<String> = failures.take(12).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn a_planted_bug_breaks_each_law_and_its_story_shrinks() {
    for (at, bug) in BUGS.iter().enumerate().take(FOLDER_LAWS) {
        let number = at as u8 + 1;
        let found = awake(Some(at), || {
            (0..MONTHS).map(draw).find(|story| breaks(story, number)).map(|story| shrink(story, number))
        });
        let story = found.unwrap_or_else(|| panic!("{} was not found: {}", bug.name, bug.about));
        assert!(story.acts.len() < 20 && play(&story).is_ok(), "{}: {story:?}", bug.name);
    }
}

/// Three of four months have two computers.
fn life_of(seed: u64) -> Life {
    if seed.is_multiple_of(4) { Life::OneLaptop } else { Life::DeskAndRoad }
}

/// The fewest acts of a month of jobs that break the same law as all of them, if they break one.
fn broken_job_law(seed: u64) -> Option<(u8, Vec<Act>)> {
    let broken = |acts: &[Act]| jobs::play(life_of(seed), acts).err().map(|(number, _)| number);
    let mut acts = acts::draw(seed, JOB_ACTS);
    let number = broken(&acts)?;
    // Two trips cancel each other, so acts are left out in pairs, too.
    for count in [1, 2, 1] {
        for at in (0..acts.len()).rev() {
            let fewer = [&acts[..at.min(acts.len())], acts.get(at + count..).unwrap_or_default()].concat();
            if broken(&fewer) == Some(number) {
                acts = fewer;
            }
        }
    }
    Some((number, acts))
}

#[test]
fn every_job_stays_one_shoot_wherever_it_goes() {
    let regressions = [
        5073, // A sidecar's photo is in two shoots.
        6023, // A recovered computer moves a job with a newer export off a shared drive.
        6166, // A job is moved, edited and put away.
        7327, // A job is put away after its photos have also strayed into another.
        8047, // A job is moved before this computer has seen the other one's newer export.
        9256, // A job is moved in parts, loses a photo with its sidecar, and is put away.
    ];
    let failures = seeds(JOB_MONTHS).chain(regressions).filter_map(|seed| {
        let (_, acts) = broken_job_law(seed)?;
        Some(format!("seed {seed}: {:?}\n  {acts:?}", jobs::play(life_of(seed), &acts)))
    });
    let failures: Vec<String> = failures.take(12).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn a_planted_bug_breaks_each_law_of_jobs() {
    assert_eq!(BUGS.len(), 18);
    for (at, bug) in BUGS.iter().enumerate().skip(FOLDER_LAWS) {
        let breaks = |seed: &u64| {
            jobs::play(life_of(*seed), &acts::draw(*seed, JOB_ACTS))
                .is_err_and(|(number, _)| usize::from(number) == at + 1)
        };
        assert!(
            awake(Some(at), || (0..JOB_MONTHS).find(breaks)).is_some(),
            "{} was not found: {}",
            bug.name,
            bug.about
        );
    }
}
