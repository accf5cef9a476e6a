//! Drills: recoveries that are rehearsed. Files are really rebuilt while the shards of one site are not touched, every
//! unit verified and every file compared with its hash; nothing is written. What came of it is a record for everyone.
//!
//! ```text
//! shoots ─▶ a sample of their files, or all ─▶ restore machinery, without a site, into nothing but hashes ─▶ certificate
//!                                              once from the data, once more from parity
//! ```
//!
//! A command ([`Drill`]), and once in a while by itself ([`schedule`]).

mod course;
pub mod document;
pub mod error;
pub(crate) mod schedule;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use safelight_common::notice::public;
use safelight_common::{Failure, NodeError, Reporter, notice};
use safelight_core::drill::{Candidate, shares};
use safelight_core::event::Event;
use safelight_core::manifest::Standing;
use safelight_engine::Engine;
use safelight_engine::archive::rehearse_recovery;
use safelight_engine::resolve::unknown_place;
use safelight_engine::rights::RightsError;
use safelight_proto::id::RollId;
use safelight_proto::record::{self, Body};
use safelight_proto::shard::padded;
use safelight_proto::vocabulary::Site;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::course::DrillRun;
use self::document::{DrillFailureDoc, DrillResult};
use self::error::DrillError;
use crate::shoots::{ShootView, all_shoots};

/// Rehearses the loss of a site: rebuilds files from the others.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Drill {
    /// The site to do without.
    pub without: String,
    /// How many files.
    #[serde(default)]
    pub extent: Extent,
}

/// How many files a drill rebuilds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Extent {
    /// So many, by chance, or all when there are fewer.
    Sample(u64),
    /// All.
    All,
}

impl Default for Extent {
    fn default() -> Self {
        Self::Sample(100)
    }
}

/// Scope and limits of a drill.
#[derive(Debug, Clone)]
pub struct DrillOptions {
    /// The site that is to be done without.
    pub without: Site,
    /// How many files.
    pub extent: Extent,
    /// Bytes of the files at most, where there is a bound.
    pub most_bytes: Option<u64>,
    /// Others' work comes first.
    pub polite: bool,
}

/// What a drill is about: the library as it stood when it began.
struct Scope {
    shoots: Vec<ShootView>,
    standing: Standing,
}

/// Holds a drill, records what came of it and says so.
pub async fn rehearse(
    engine: &Arc<Engine>,
    request: DrillOptions,
    reporter: &Reporter,
) -> Result<DrillResult, Failure> {
    let began = Instant::now();
    if !engine.has_reading_key() {
        return Err(RightsError::VaultCannotRead.into());
    }
    let without = known_site(engine, &request.without).await?;
    let _reading = engine.volumes.begin("a drill");
    let scope = scope(engine).await?;
    if scope.standing.files == 0 {
        return Err(DrillError::NoPhotos.into());
    }
    let request = DrillOptions { without, ..request };
    let shares = match request.extent {
        Extent::All => None,
        // A drill that tests nothing must not pass.
        Extent::Sample(most) => Some(sample(&scope, most.max(1))?),
    };
    let held = hold(engine, &request, &scope, shares, reporter).await;
    let mut document = held.map_err(|failure| match reporter.is_cancelled() {
        true => Failure::from(DrillError::Interrupted),
        false => failure,
    })?;
    document.seconds = began.elapsed().as_secs_f64();
    let certificate = certificate(&request, &scope.standing, &document);
    engine.core.settle(Event::Say(vec![Body::Drill(certificate)])).await?;
    Ok(document)
}

/// The site as the library spells it.
async fn known_site(engine: &Arc<Engine>, asked: &Site) -> Result<Site, Failure> {
    let sites = engine.core.ask(|node| node.sites()).await?;
    let known = sites.iter().find(|site| *site == asked).cloned();
    known.ok_or_else(|| unknown_place(asked.name(), &sites).into())
}

async fn scope(engine: &Arc<Engine>) -> Result<Scope, Failure> {
    let worker = Arc::clone(engine);
    let scope = engine.core.ask(move |node| Scope {
        shoots: all_shoots(node, &worker.names),
        standing: node.manifest().standing(),
    });
    Ok(scope.await?)
}

/// How many files of each roll.
fn sample(scope: &Scope, most: u64) -> Result<BTreeMap<RollId, u64>, Failure> {
    let mut draw = chance()?;
    let mut candidates = Vec::new();
    for shoot in &scope.shoots {
        candidates.extend(shoot.rolls.iter().map(|roll| Candidate {
            roll: roll.roll,
            shoot: roll.shoot,
            files: files_of(shoot, roll),
        }));
    }
    Ok(shares(&candidates, most, &mut draw))
}

/// Files of a roll that are not deleted.
fn files_of(shoot: &ShootView, roll: &record::Roll) -> u64 {
    roll.files.saturating_sub(shoot.hidden.get(&roll.roll).map_or(0, BTreeSet::len) as u64)
}

/// Numbers by chance, below what is given.
pub fn chance() -> Result<impl FnMut(u64) -> u64 + Send, Failure> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed)
        .map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
    let mut rng = ChaCha20Rng::from_seed(seed);
    // The bias of a remainder is of no matter here.
    Ok(move |end: u64| rng.next_u64() % end.max(1))
}

/// Rebuilds what is to be rebuilt.
async fn hold(
    engine: &Arc<Engine>,
    request: &DrillOptions,
    scope: &Scope,
    shares: Option<BTreeMap<RollId, u64>>,
    reporter: &Reporter,
) -> Result<DrillResult, Failure> {
    let mut course = DrillRun::new(engine, request, shares, reporter)?;
    course.foresee(&scope.shoots);
    for turn in course.turns(scope.shoots.len()) {
        course.shoot(&scope.shoots[turn]).await?;
    }
    let mut document = course.finish().await?;
    for (node, tended) in engine
        .buckets()
        .into_iter()
        .filter(|(node, _)| node.site != request.without && engine.site == request.without)
    {
        if let Err(error) = rehearse_recovery(&node, &tended, reporter).await {
            let error = notice!(
                "you could not recover the library from the bucket {}: {}",
                public(&node.name),
                public(&error)
            );
            document.failed.push(DrillFailureDoc { error, ..DrillFailureDoc::default() });
            document.passed = false;
        }
    }
    document.files = scope.standing.files;
    document.all |= document.files_tested >= document.files;
    Ok(document)
}

fn certificate(request: &DrillOptions, standing: &Standing, document: &DrillResult) -> record::Drill {
    record::Drill {
        without: request.without.clone(),
        passed: document.passed,
        all: document.all,
        files: document.files_tested,
        of_files: standing.files,
        // Everybody gets to see it.
        bytes: padded(document.bytes),
        failed: document.failed.len() as u64,
        rolls: standing.rolls,
        newest: standing.newest,
    }
}
