//! Finds the drive of each guest's shards, for the inventories of drives that are to be erased.

use safelight_common::Failure;
use safelight_core::safety::{Guest, Location};
use safelight_drive::volumes::mounts::drive_of;
use safelight_engine::Engine;
use safelight_engine::hosting::Hosting;
use safelight_library::originals::evidence::locate;

use super::document::GuestsDoc;

/// Returns one entry for each of `guests`, in their order.
pub async fn guests_as_evidence(
    host: &Engine,
    hosting: &Hosting,
    guests: &GuestsDoc,
) -> Result<Vec<Guest>, Failure> {
    if guests.guests.is_empty() {
        return Ok(Vec::new());
    }
    // Locating a guest touches its drive, which may sleep or hang. Only a leaving drive needs the answer.
    let own = host.volumes.ids();
    let is_any_leaving = host.core.ask(move |node| own.iter().any(|id| node.is_leaving(id))).await?;
    let nodes = hosting.guests();
    let mut all = Vec::new();
    for guest in &guests.guests {
        let location = match nodes.get(&guest.name) {
            Some(Ok(engine)) if is_any_leaving => locate_guest(host, engine).await,
            _ => locate(host, None, None),
        };
        all.push(Guest { location, is_needed: guest.is_needed });
    }
    Ok(all)
}

async fn locate_guest(host: &Engine, guest: &Engine) -> Location {
    let Some((id, (folder, _))) = guest.volumes.all().pop_first() else { return locate(host, None, None) };
    let device = guest.core.ask(move |node| Some(node.manifest().volume(&id)?.1.device.clone())).await;
    // The folder of an unplugged drive would resolve to the drive with its mount point.
    let mount = if guest.volumes.get(&id).is_some() {
        guest.volumes.ask(&id, move || drive_of(&folder).to_owned()).await
    } else {
        None
    };
    locate(host, device.ok().flatten(), mount.as_deref())
}
