//! Tells the owner when a card still has an earlier job on it, so that one client's photos are not sent to the next.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::notice::terminal;
use safelight_common::units::{plain, sample};
use safelight_common::{Content, Reporter, notice};
use safelight_engine::Engine;

use crate::lookup::locate::shoots_with;

/// Names the shoots other than `own` that have any of the `photos`.
pub(super) async fn report(engine: &Arc<Engine>, own: &str, photos: Vec<Content>, reporter: &Reporter) {
    let mut others = BTreeSet::new();
    for photo in photos {
        // The card is stored by now, and a failed lookup must not fail it.
        let shoots = shoots_with(engine, photo).await.unwrap_or_default();
        others.extend(shoots.into_iter().map(|holder| holder.shoot).filter(|shoot| shoot != own));
    }
    if !others.is_empty() {
        reporter.notice(notice!(
            "photos-of-other-shoots",
            "Some of these photos were already in {}, and are now in '{}' too. If they belong to another client, \
             remove them before you send this shoot{}.",
            sample(&Vec::from_iter(others)),
            plain(own),
            terminal(". Next time, --only-new leaves them out", "")
        ));
    }
}
