//! Withdrawals that only this computer knows. They travel with the set-up, which needs a drive here that takes it.

use std::collections::BTreeSet;

use safelight_common::{Failure, Notice};
use safelight_library::backlog::{Gaps, file_gap};
use safelight_library::store::with_store;
use safelight_store::db::backlog::Inlet;
use safelight_store::{Store, StoreError};

use super::others::withdrawn_in_journal;
use crate::app::App;
use crate::withdrawn::{UNSENT, Withdrawn, is_stuck_here};

const NAME: &str = "The list of ended links and sign-ins";

/// Has them count in the verdict while the set-up cannot be written. That also keeps this computer from being retired.
pub(super) async fn account(app: &App, is_written: bool) {
    let count = if is_written { 0 } else { with_store(&app.engine, count).await.unwrap_or(1) };
    let mut gap = file_gap(UNSENT, None);
    gap.mark = Some(count as u64);
    let gaps = Gaps::from_iter((count > 0).then(|| (NAME.to_owned(), gap)));
    app.library.backlog.report(vec![(Inlet::Withdrawals, gaps)]).await;
}

/// For a command that may have withdrawn something.
pub(crate) async fn warning(app: &App) -> Result<Option<Notice>, Failure> {
    let is_unsent = is_stuck_here(&app.engine).await? && with_store(&app.engine, count).await? > 0;
    Ok(is_unsent.then(|| UNSENT.into()))
}

/// Blocks.
fn count(store: &Store) -> Result<usize, StoreError> {
    let sent = BTreeSet::from_iter(withdrawn_in_journal(store)?.marks);
    Ok(Withdrawn::here(store).marks.iter().filter(|mark| !sent.contains(mark)).count())
}
