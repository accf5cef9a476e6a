//! `watch cards`: each memory card is taken in once for each time that it is plugged in.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::{DEFAULT_TIMEOUT, Failure, Notice, Reporter, Signal, Step, blocking, notice, timing};
use safelight_engine::tasks::{Job, Next, Worker};

use crate::cards::{CardDoc, card_at, plugged_in};
use crate::context::Library;
use crate::ingest::card_jobs::CardJob;
use crate::ingest::options::Options;
use crate::ingest::survey::{Found, sources};
use crate::ingest::{Ingest, gaps, ingest};
use crate::watches::{CardWatch, WatchState, WatchTarget};

/// The shoot of a card on which no photo tells a day.
const UNDATED: &str = "Memory cards";

pub struct CardReader {
    library: Arc<Library>,
    watch: CardWatch,
    seen: BTreeSet<(PathBuf, String)>,
}

impl CardReader {
    pub fn new(library: Arc<Library>, watch: CardWatch) -> Self {
        Self { library, watch, seen: BTreeSet::new() }
    }
}

impl Worker for CardReader {
    const JOB: Job = Job { name: "cards", activity: "watching for memory cards" };

    fn signals(&self) -> Vec<&Signal> {
        Vec::new()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let mounted = blocking(plugged_in).await;
        for (folder, _) in mounted.difference(&self.seen) {
            let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
            let Some(card) = card_at(&self.library.engine, folder, &reporter).await else { continue };
            take_in(&self.library, &self.watch, card, &reporter).await;
        }
        self.seen = mounted;
        Ok(Next::After(timing().card_check))
    }
}

/// Nobody reads the answer of this ingest, so the card is in the backlog even if the ingest is refused at once.
async fn take_in(library: &Arc<Library>, watch: &CardWatch, card: CardDoc, reporter: &Reporter) {
    let folder = card.path.as_path().to_owned();
    // A card that was just formatted is no failure.
    let is_anything = |(_, found)| !matches!(found, Found::LeftOut(..));
    if !blocking(move || sources(&[folder]).any(is_anything)).await {
        return;
    }
    let shoot = watch.shoot.clone().or(card.looks_like).or(card.day).unwrap_or_else(|| UNDATED.into());
    let open = gaps::open(library, vec![(card.path.as_path().to_owned(), card.files.max(1))], &shoot).await;
    let notes = Vec::from_iter(offer_to_split(&card.jobs, &shoot));
    let options = Options { only_new: true, ..Options::default() };
    let request = Ingest { paths: vec![card.path], shoot, options, ..Ingest::default() };
    let problem = match ingest(library, request, reporter).await {
        Ok(done) => done.document.working_copy.and_then(|copy| copy.problem),
        Err(failure) => Some(failure.message),
    };
    gaps::abandon(library, open).await;
    library.watches.note(WatchTarget::Cards, WatchState { problem, notes, ..WatchState::default() });
}

fn offer_to_split(jobs: &[CardJob], shoot: &str) -> Option<Notice> {
    let [first, second, ..] = jobs else { return None };
    Some(notice!(
        "card-has-jobs",
        "Your last card may hold two jobs. It has photos from {}, {}, and from {}, {}. All of them went into \
         '{}'. If they are different jobs, drag one job's photos into their own folder in your working folder, \
         or split the shoot: {}",
        &first.day,
        &first.hours,
        &second.day,
        &second.hours,
        shoot,
        Step::SplitShoot
    ))
}
