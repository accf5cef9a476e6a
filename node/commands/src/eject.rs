//! `eject`: a memory card is unmounted. That works for the user who mounted it, so the command line does it without the node.

use std::path::Path;
use std::sync::Arc;

use safelight_common::{Failure, Outcome, RawPath, Reporter, blocking};
use safelight_library::cards::plugged_in;
use safelight_platform::device;
use safelight_platform::path::real;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

/// Unmounts a memory card.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardEject {
    /// As `cards` lists it.
    pub path: RawPath,
}

/// What came of it.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct Ejected {
    pub path: String,
    /// Why it is still mounted.
    pub problem: Option<String>,
}

impl Action for CardEject {
    type Document = Ejected;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, _app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<Ejected>, Failure> {
        let ejected = blocking(move || unmount(self.path.as_path())).await;
        Ok(Outcome::judged(ejected.problem.is_none(), ejected))
    }
}

/// Unmounts a card, and nothing that is none.
pub fn unmount(card: &Path) -> Ejected {
    let folder = real(card);
    let problem = match plugged_in().iter().any(|(at, _)| *at == folder) {
        true => device::unmount(&folder).err(),
        false => Some("no memory card is mounted there".into()),
    };
    Ejected { path: card.display().to_string(), problem }
}
