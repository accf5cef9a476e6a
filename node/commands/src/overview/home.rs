//! The disk that a node's home is on.

use std::sync::Arc;

use safelight_common::Verdict;
use safelight_engine::home_disk::{HomeDoc, HomeState, warning};

use super::document::StatusDoc;

/// Puts how the disk of the home stands into `status`. While something waits to be written down, no shoot is told to be safe.
pub fn tell(mut document: StatusDoc, home: Option<HomeDoc>) -> StatusDoc {
    let Some(home) = home else { return document };
    if home.state == HomeState::HeldUp {
        let shoots = document.shoots.iter_mut().filter(|shoot| shoot.verdict == Verdict::Safe);
        for shoot in shoots.map(Arc::make_mut) {
            shoot.verdict = Verdict::CatchingUp;
            shoot.reason = Some("this computer has no room to write down what it knows of it".into());
            shoot.remedy = Some(format!("Free some room on the disk of {}.", home.path).into());
            document.verdict = document.verdict.max(Verdict::CatchingUp);
        }
    }
    // It comes first: the rest may follow from it.
    document.warnings.splice(0..0, warning(&home));
    document.home = Some(home);
    document
}
