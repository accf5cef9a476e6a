//! `watch cards`: each memory card is taken in once for each time that it is plugged in.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::{CardWatch, Course, Subject};
use crate::blobs::blocking;
use crate::commands::DEFAULT_TIMEOUT;
use crate::commands::cards::{CardDoc, card_at, plugged_in};
use crate::commands::ingest::gaps;
use crate::commands::ingest::survey::{Found, sources};
use crate::commands::ingest::{Ingest, ingest};
use crate::commands::reporter::Reporter;
use crate::shell::Shell;

/// Between two looks at what is mounted.
const ROUND: Duration = Duration::from_secs(2);
/// The shoot of a card on which no photo tells a day.
const UNDATED: &str = "Memory cards";

pub async fn keep(shell: &Arc<Shell>, watch: &CardWatch) {
    let mut seen = BTreeSet::new();
    loop {
        let now = blocking(plugged_in).await;
        for (folder, _) in now.difference(&seen) {
            let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
            let Some(card) = card_at(shell, folder, &reporter).await else { continue };
            take_in(shell, watch, card, &reporter).await;
        }
        seen = now;
        tokio::time::sleep(ROUND).await;
    }
}

/// Nobody reads the answer of this ingest, so the card is in the backlog even if the ingest is refused at once.
async fn take_in(shell: &Arc<Shell>, watch: &CardWatch, card: CardDoc, reporter: &Reporter) {
    let folder = card.path.as_path().to_owned();
    // A card that was just formatted is no failure.
    let is_anything = |(_, found)| !matches!(found, Found::LeftOut(..));
    if !blocking(move || sources(&[folder]).any(is_anything)).await {
        return;
    }
    let shoot = watch.shoot.clone().or(card.looks_like).or(card.day).unwrap_or_else(|| UNDATED.into());
    let open = gaps::open(shell, vec![(card.path.as_path().to_owned(), card.files.max(1))], &shoot).await;
    let request = Ingest { paths: vec![card.path], shoot, ..Ingest::default() };
    let problem = match ingest(shell, request, reporter).await {
        Ok(done) => done.document.working_copy.and_then(|copy| copy.problem),
        Err(failure) => Some(failure.message),
    };
    gaps::abandon(shell, open).await;
    shell.watches.note(Subject::Cards, Course { problem, ..Course::default() });
}
