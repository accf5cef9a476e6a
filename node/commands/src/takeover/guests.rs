//! The guests that a studio hosts. Their keys are lost with it, so its successor names them.

use std::sync::Arc;

use safelight_common::units::plain;
use safelight_common::{Notice, Step, notice};
use safelight_engine::Engine;
use safelight_engine::hosting::Hosting;
use serde::{Deserialize, Serialize};

use super::TakeoverDoc;
use super::copy::Parts;
use crate::app::App;

/// The key of their list in the set-up.
pub(super) const KEY: &str = "guests";

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Guest {
    name: String,
    folder: String,
}

impl Guest {
    pub(super) async fn all(hosting: &Hosting) -> Vec<Self> {
        let describe = |(name, node): (String, Result<Arc<Engine>, String>)| {
            let folder = node.ok().and_then(|node| node.volumes.all().into_values().next());
            Self { name, folder: folder.map(|(path, _)| path.display().to_string()).unwrap_or_default() }
        };
        hosting.started_guests().await.into_iter().map(describe).collect()
    }
}

pub(super) fn left_behind(parts: &Parts) -> impl Iterator<Item = Notice> + use<> {
    parts.get::<Vec<Guest>>(KEY).unwrap_or_default().into_iter().map(|guest| {
        notice!(
            "guest-left-behind",
            "Your old computer kept a backup for your guest {} in {}. Do not delete that folder. Ask them for a \
             new invite, and choose the same folder, so that nothing is sent again: {}",
            plain(&guest.name),
            plain(&guest.folder),
            Step::HostGuest { guest: guest.name.clone() }
        )
    })
}

/// For `status`: the guests of the replaced studio that are not hosted here yet.
pub(crate) fn not_hosted(app: &App) -> impl Iterator<Item = Notice> + use<> {
    let hosted = app.hosting.guests();
    let is_open = move |step: &Step| matches!(step, Step::HostGuest { guest } if !hosted.contains_key(guest));
    let to_do = TakeoverDoc::last(&app.engine.store).into_iter().flat_map(|done| done.to_do);
    to_do.filter(move |advice| advice.steps().any(&is_open))
}
