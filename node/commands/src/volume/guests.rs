//! Ends the guests' trust in a missing drive of this computer. Otherwise their libraries would count on it for weeks.

use safelight_common::units::plain;
use safelight_common::{Failure, Reporter, Step, notice};
use safelight_core::event::Event;
use safelight_engine::workers::drives;
use safelight_proto::id::VolumeId;

use crate::app::App;

/// For the guests whose volumes went missing with the drive of `lost`.
pub(super) async fn report_loss(app: &App, lost: VolumeId, reporter: &Reporter) -> Result<(), Failure> {
    let device =
        app.engine.core.ask(move |node| Some(node.manifest().volume(&lost)?.1.device.clone())).await?;
    for name in give_up_missing(app, move |on| Some(on) == device.as_deref()).await? {
        reporter.notice(notice!(
            "The backup that you keep for {} was on that drive, too. Their library no longer counts on it. Next: {}",
            plain(&name),
            Step::Guests
        ));
    }
    Ok(())
}

/// A new drive may replace any that is missing. A guest's library does not see the new one, so it cannot ask its owner.
pub(super) async fn report_new_drive(app: &App, reporter: &Reporter) -> Result<(), Failure> {
    for name in give_up_missing(app, |_| true).await? {
        reporter.notice(notice!(
            "The drive with the backup that you keep for {} is missing, so their library no longer counts on it. If you \
             still have that drive, plug it in. Next: {}",
            plain(&name),
            Step::Guests
        ));
    }
    Ok(())
}

/// Declares the guests' missing volumes dead whose device `is_chosen`, and returns those guests' names. Such a volume counts again
/// if it turns up.
async fn give_up_missing(
    app: &App,
    is_chosen: impl Fn(&str) -> bool + Clone + Send + 'static,
) -> Result<Vec<String>, Failure> {
    let mut names = Vec::new();
    for (name, guest) in app.hosting.guests() {
        let Ok(guest) = guest else { continue };
        drives::check_drives(&guest).await?;
        let is_chosen = is_chosen.clone();
        let dead = guest.core.ask(move |node| {
            let own =
                node.manifest().each_volume().filter(|(host, _)| *host == node.id()).map(|(_, info)| info);
            let missing = own.filter(|info| info.absent != 0 && !node.is_given_up(&info.volume));
            let chosen = missing.filter(|info| is_chosen(&info.device));
            Vec::from_iter(chosen.filter_map(|info| node.dead_volume_record(&info.volume)))
        });
        let dead = dead.await?;
        if !dead.is_empty() {
            guest.core.settle(Event::Say(dead)).await?;
            names.push(name);
        }
    }
    Ok(names)
}
