//! One law, tried on drawn stories: what was called safe and nobody deleted comes back after the loss of any one place.
//!
//! A seed draws some days of two studios and two vaults (`story`): cards, archives, edits, moves, deletes, the inbox and
//! power cuts, while computers are out of touch and quarantines last seconds. The real program plays them (`play`). The
//! model knows only what a person did and was told (`told`), so any command may refuse or take its time.
//!
//! ```sh
//! SAFELIGHT_MODEL_SEEDS=100..160 cargo test --workspace --test it -- model:: --nocapture    # long; or a list: 7,12
//! ```
//!
//! `SAFELIGHT_TEST_PROGRAM` names another program to play them, such as a release. A seed fixes the story but not the
//! timing, so a fault may take several runs to show again.

mod cards;
mod folder;
#[cfg(target_os = "linux")]
mod jobs;
mod months;
mod pictures;
mod play;
mod story;
mod told;

use std::sync::Mutex;
use std::{env, panic, thread};

/// The seeds of every test run. Seed 5 has saves that are joined, thinned out and forgotten, and a carried drive. Seed 3 has a bucket.
const KEPT_SEEDS: &str = "5,3";

/// Release b70e840 fails these: by a refusal in the inbox, by a move on a studio that was away, and by a split while a card waits.
const REGRESSION_SEEDS: &str = "11,76,218";

/// Stories that are played side by side; they mostly wait.
const AT_ONCE: usize = 5;

fn seeds(kept: &str) -> Vec<u64> {
    let text = env::var("SAFELIGHT_MODEL_SEEDS").unwrap_or_else(|_| kept.into());
    let number = |text: &str| text.trim().parse::<u64>().expect("seeds such as 7,12 or 100..160");
    let range = |part: &str| match part.split_once("..") {
        Some((first, end)) => number(first)..number(end),
        None => number(part)..number(part) + 1,
    };
    text.split(',').flat_map(range).collect()
}

#[test]
fn what_was_called_safe_and_nobody_deleted_survives_the_loss_of_any_place() {
    play_days(KEPT_SEEDS);
}

#[test]
#[ignore = "long; `.ci/full stories` plays it"]
fn the_stories_in_which_a_release_lost_files_end_well() {
    play_days(REGRESSION_SEEDS);
}

fn play_days(kept: &str) {
    let due = play_all(kept, play::play);
    assert!(due.iter().any(|files| *files > 0), "no file had to come back, so nothing was tested");
}

/// Plays the seeds that were asked for, or else the `kept` ones. None may fail.
fn play_all<T: Send>(kept: &str, story: fn(u64) -> T) -> Vec<T> {
    // Each kind of story has a dozen nodes or more, and other tests need their share of the processor.
    static ONE_KIND: Mutex<()> = Mutex::new(());
    let _alone = ONE_KIND.lock();
    let left = Mutex::new(seeds(kept).into_iter());
    let next = || left.lock().expect("no panic").next();
    let play = |seed| (seed, panic::catch_unwind(|| story(seed)).ok());
    let played: Vec<_> = thread::scope(|scope| {
        let players =
            [(); AT_ONCE].map(|()| scope.spawn(|| std::iter::from_fn(next).map(play).collect::<Vec<_>>()));
        players.into_iter().flat_map(|player| player.join().expect("panics are caught")).collect()
    });
    let failed: Vec<_> =
        played.iter().filter(|(_, outcome)| outcome.is_none()).map(|(seed, _)| seed.to_string()).collect();
    assert!(
        failed.is_empty(),
        "the stories stand above; play them again with SAFELIGHT_MODEL_SEEDS={}",
        failed.join(",")
    );
    played.into_iter().filter_map(|(_, outcome)| outcome).collect()
}
