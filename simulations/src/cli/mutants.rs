//! `mutants`: are bugs found? Each is planted by itself, and seeds are played until a checker finds something.

use std::path::Path;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc;
use std::time::Instant;

use serde::Serialize;

use super::output::Output;
use super::progress::Progress;
use super::{Ending, Failure};
use crate::batch::cores;
use crate::checkers::Violation;
use crate::mutant::Mutant;
use crate::scenario::Scenario;
use crate::story::{draw, play};

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Seeds that each bug is to be found within
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..))]
    within: u64,
    /// Only bugs whose names contain this
    #[arg(long, value_name = "NAME")]
    only: Option<String>,
}

/// What `mutants --json` prints.
#[derive(Debug, Serialize)]
struct Document {
    mutants: Vec<Found>,
    /// Seeds that were played, those without any bug included.
    seeds: u64,
    seconds: f64,
}

#[derive(Debug, Clone, Serialize)]
struct Found {
    name: &'static str,
    /// What is wrong.
    about: &'static str,
    found: bool,
    /// Seeds that were played until it was found, from the first; or in vain.
    seeds_needed: u64,
    /// Which checker found it.
    checker: Option<&'static str>,
    /// What it said.
    what: Option<String>,
}

/// Looks for every bug, on all cores.
pub fn run(args: &Args, output: &mut Output) -> Result<Ending, Failure> {
    let wanted =
        |mutant: &Mutant| args.only.as_ref().is_none_or(|part| mutant.name().contains(part.as_str()));
    let mutants: Vec<Mutant> = Mutant::all().filter(wanted).collect();
    if mutants.is_empty() {
        return Err(Failure("no planted bug has such a name".to_owned()));
    }
    let begun = Instant::now();
    let (next, seeds) = (AtomicUsize::new(0), AtomicU64::new(0));
    let (send, results) = mpsc::channel();
    let mut progress = Progress::new(mutants.len() as u64, None);
    let mut found: Vec<Option<Found>> = vec![None; mutants.len()];
    std::thread::scope(|scope| {
        for _ in 0..cores() {
            let (send, next, seeds, mutants) = (send.clone(), &next, &seeds, &mutants);
            scope.spawn(move || {
                while let Some(mutant) = mutants.get(next.fetch_add(1, Ordering::Relaxed)) {
                    if send.send((*mutant, look_for(*mutant, args.within, seeds))).is_err() {
                        return;
                    }
                }
            });
        }
        drop(send);
        for (done, (mutant, result)) in (1..).zip(results) {
            progress.clear();
            output.line(&sentence(&result));
            progress.at(done, 0);
            let at = mutants.iter().position(|other| *other == mutant);
            found[at.expect("it is one of them")] = Some(result);
        }
    });
    progress.clear();
    let mutants: Vec<Found> = found.into_iter().flatten().collect();
    let (all, missed) = (mutants.len(), mutants.iter().filter(|mutant| !mutant.found).count());
    let seconds = begun.elapsed().as_secs_f64();
    output.line(&format!("{} of {all} planted bugs were found, in {seconds:.0} s", all - missed));
    output.document(&Document { mutants, seeds: seeds.into_inner(), seconds });
    Ok(Ending::of(missed == 0))
}

/// Plays seeds until one fails with the bug and ends well without it.
fn look_for(mutant: Mutant, within: u64, seeds: &AtomicU64) -> Found {
    let scenario = mutant.scenario().map(|name| {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("scenarios/{name}.toml"));
        Scenario::load(&path).expect("a committed scenario makes sense")
    });
    let first = |seed: u64, planted: Option<Mutant>| -> Option<Violation> {
        seeds.fetch_add(1, Ordering::Relaxed);
        let story = scenario.as_ref().map_or_else(|| draw(seed), |scenario| scenario.story(seed));
        play(&story, planted, false).violations.into_iter().next()
    };
    let violation = (1..=within).find_map(|seed| {
        let violation = first(seed, Some(mutant))?;
        first(seed, None).is_none().then_some((seed, violation))
    });
    Found {
        name: mutant.name(),
        about: mutant.about(),
        found: violation.is_some(),
        seeds_needed: violation.as_ref().map_or(within, |(seed, _)| *seed),
        checker: violation.as_ref().map(|(_, violation)| violation.checker),
        what: violation.map(|(_, violation)| violation.what),
    }
}

fn sentence(found: &Found) -> String {
    let Found { name, about, seeds_needed, checker, .. } = found;
    match checker {
        Some(checker) => format!("found at seed {seeds_needed:>2} by {checker:<12} {name}: {about}"),
        None => format!("NOT FOUND within {seeds_needed} seeds    {name}: {about}"),
    }
}
