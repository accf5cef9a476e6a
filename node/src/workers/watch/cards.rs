//! `watch cards`: each memory card is taken in once for each time that it is plugged in.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::{CardWatch, Course, Subject};
use crate::blobs::blocking;
use crate::commands::DEFAULT_TIMEOUT;
use crate::commands::cards::{card_at, plugged_in};
use crate::commands::ingest::{Ingest, ingest};
use crate::commands::reporter::Reporter;
use crate::shell::Shell;

/// Between two looks at what is mounted.
const ROUND: Duration = Duration::from_secs(2);

pub async fn keep(shell: &Arc<Shell>, watch: &CardWatch) {
    // What went wrong stays told until a card in the same place has gone well.
    let (mut seen, mut problems) = (BTreeSet::new(), BTreeMap::new());
    loop {
        let now = blocking(plugged_in).await;
        for (folder, _) in now.difference(&seen) {
            let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
            let Some(card) = card_at(shell, folder, &reporter).await else { continue };
            let Some(shoot) = watch.shoot.clone().or(card.looks_like).or(card.day).filter(|_| card.files > 0)
            else {
                continue;
            };
            let (request, mut course) =
                (Ingest { paths: vec![card.path], shoot, ..Ingest::default() }, Course::default());
            drop(course.count(ingest(shell, request, &reporter).await.map(|done| done.document)));
            problems.insert(folder.clone(), course.problem);
            course.problem = problems.values().flatten().next().cloned();
            shell.watches.note(Subject::Cards, course);
        }
        seen = now;
        tokio::time::sleep(ROUND).await;
    }
}
