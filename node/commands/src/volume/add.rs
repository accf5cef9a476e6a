//! `volume add`: a new drive, or one of this library that comes from elsewhere.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::units::plain;
use safelight_common::{Failure, Outcome, Progress, Reporter, blocking};
use safelight_drive::arg::VolumeArg;
use safelight_drive::folder::marker::Marker;
use safelight_drive::folder::naming;
use safelight_drive::volumes::is_same_folder;
use safelight_drive::{DriveError, FsVolume, VolumeSpec};
use safelight_engine::Engine;
use safelight_engine::workers::drives::{self, Claim, origin};
use safelight_engine::workers::intake;
use safelight_library::salvage::strays;
use safelight_platform::fs::file::is_mount;
use safelight_platform::path::existing;
use safelight_proto::id::VolumeId;
use safelight_proto::record::Leaver;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::error::VolumeError;
use super::{PAUSE, attach, guests};
use crate::action::Action;
use crate::app::App;
use crate::departure::say_retired;
use crate::retire::chosen;
use crate::volumes::VolumesDoc;

/// Adds a volume to this node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct VolumeAdd {
    /// As it is typed, with an absolute path: `PATH[,media=ssd][,capacity=4TB]`.
    pub volume: String,
}

impl Action for VolumeAdd {
    type Document = VolumesDoc;

    /// Adds a volume: a new one, or one of this library that comes from another node, was ejected or retired here, or is mounted
    /// elsewhere now. What it brings along is read and verified before it counts.
    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<VolumesDoc>, Failure> {
        let arg = parse_volume(&self.volume)?;
        let failed =
            |error: DriveError| Failure::caused(error, |reason| VolumeError::CannotBeAdded { reason });
        let folder = arg.path.clone();
        let known = blocking(move || if folder.exists() { Marker::read(&folder) } else { Ok(None) }).await;
        check_name(&app.engine, &arg).await?;
        // A drive that is missed only after this one was added would not be taken for replaced.
        drives::check_presence(&app.engine).await;
        let id = match known.map_err(|error| failed(error.into()))? {
            Some(marker) if marker.library != app.engine.library_id => {
                return match guests::awaiting(app, &marker) {
                    Some((name, guest)) => {
                        guests::unload(&name, &guest, marker.volume, &arg.path, reporter).await
                    }
                    None => Err(VolumeError::OtherLibrary { path: arg.path.display().to_string() }.into()),
                };
            }
            Some(marker) => {
                refuse_copy(&app.engine, marker.volume, &arg.path, reporter).await?;
                origin::note_added(&app.engine, marker.volume).await?;
                marker.volume
            }
            None => {
                check_predecessor(&app.engine, &arg.path, reporter).await?;
                let (media, capacity) = (arg.media, arg.capacity);
                let spec = VolumeSpec { library: app.engine.library_id, media, capacity, site: None };
                let made = FsVolume::create(&arg.path, spec).await.map_err(failed)?;
                made.shutdown().await;
                guests::report_new_drive(app, reporter).await?;
                made.id()
            }
        };
        let (marked, has_computer) = (arg.clone(), has_computer(&app.engine, &arg, reporter).await?);
        blocking(move || mark(&marked, has_computer)).await.map_err(failed)?;
        arg.limit().into_iter().for_each(|limit| reporter.notice(limit));
        if let Some(open) = app.engine.volumes.get(&id) {
            arg.capacity.into_iter().for_each(|capacity| open.set_capacity(capacity));
            if arg.media.is_some_and(|media| media != open.marker().media) {
                reporter.notice("This drive is in use, so its new type applies after Safelight restarts.");
            }
        }
        attach(&app.engine, id, &arg.path).await?;
        say_retired(&app.engine, Leaver::Volume(id), false).await?;
        stay(&app.engine, id, reporter).await?;
        intake::take_in_shards(&app.engine, id, reporter).await?;
        strays::tell(&app.library, reporter).await;
        chosen(app, &BTreeSet::from([id])).await
    }
}

/// A new volume at the path of a missing one is its replacement, unless it would be made below an empty mount point.
async fn check_predecessor(engine: &Engine, path: &Path, reporter: &Reporter) -> Result<(), Failure> {
    if engine.volumes.all().values().all(|(at, _)| at != path) {
        return Ok(());
    }
    let folder = path.to_owned();
    let is_unmounted = blocking(move || {
        let top = existing(&folder);
        top != folder && !is_mount(top) && top.read_dir().is_ok_and(|mut all| all.next().is_none())
    });
    if is_unmounted.await {
        return Err(VolumeError::NotPluggedIn { path: path.display().to_string() }.into());
    }
    reporter.notice(
        "The drive that used this folder before is not there, so this is added as a new, empty drive.",
    );
    Ok(())
}

/// Whether the drive is meant for another place at which a computer stands. A new name may be a mistyped one, so it is told.
async fn has_computer(engine: &Engine, arg: &VolumeArg, reporter: &Reporter) -> Result<bool, Failure> {
    let Some(site) = &arg.site else { return Ok(false) };
    let sites = engine.core.ask(|node| {
        let others = node.manifest().members().iter().filter(|(id, _)| node.is_off_site(id));
        (node.sites(), BTreeSet::from_iter(others.filter_map(|(id, _)| node.manifest().stands_at(id))))
    });
    let (known, with_computers) = sites.await?;
    if !known.contains(site) && !with_computers.contains(site) && !with_computers.is_empty() {
        reporter.notice(format!(
            "{} is a new place without a computer, such as a safe deposit box. To carry this drive to a computer \
             instead, add it again for one of these places: {}.",
            plain(site.name()),
            Vec::from_iter(with_computers.iter().map(|site| plain(site.name()))).join(", ")
        ));
    }
    Ok(with_computers.contains(site))
}

/// A computer that is being retired stays once it is given a drive. Its other drives go on leaving.
async fn stay(engine: &Arc<Engine>, added: VolumeId, reporter: &Reporter) -> Result<(), Failure> {
    let me = Leaver::Node(engine.me);
    if engine.core.ask(move |node| node.manifest().is_retired(&me)).await? {
        for other in engine.volumes.ids().into_iter().filter(|id| *id != added) {
            say_retired(engine, Leaver::Volume(other), true).await?;
        }
        say_retired(engine, me, false).await?;
        reporter.notice(
            "This computer is no longer being retired. Its other drives are, until you add them again.",
        );
    }
    Ok(())
}

/// A node needs so long to find out that a drive was taken from it, and to say so.
const NOTICE: Duration = Duration::from_secs(12);

/// A volume as it is typed: `PATH[,media=ssd][,capacity=4TB]`.
pub(crate) fn parse_volume(text: &str) -> Result<VolumeArg, Failure> {
    let refused = |reason| VolumeError::NotADrive { typed: text.to_owned(), reason };
    text.parse::<VolumeArg>().map_err(|error| Failure::caused(error, refused))
}

/// Whether the drive may be called as was said, beside those that are open.
async fn check_name(engine: &Arc<Engine>, arg: &VolumeArg) -> Result<(), Failure> {
    let Some(Some(drive)) = arg.drive.clone() else { return Ok(()) };
    let (open, folder) = (engine.volumes.open(), arg.path.clone());
    let checked = blocking(move || {
        naming::check(&folder, &drive, open.iter().map(|volume| naming::as_marked(volume.dir())))
    });
    checked.await.map_err(|error| Failure::caused(error, |reason| VolumeError::NameTaken { reason }))
}

/// Writes down on the drive what was said of it.
fn mark(arg: &VolumeArg, site_has_computer: bool) -> Result<(), DriveError> {
    Marker::set_terms(&arg.path, arg.media, arg.capacity)?;
    if let Some(site) = &arg.site {
        Marker::set_site(&arg.path, site, site_has_computer)?;
    }
    arg.drive.as_ref().map_or(Ok(()), |drive| Marker::set_drive(&arg.path, drive.as_ref()))
}

/// Two drives with one name are copies of each other, and only one of them can be in use.
async fn refuse_copy(
    engine: &Arc<Engine>,
    id: VolumeId,
    path: &Path,
    reporter: &Reporter,
) -> Result<(), Failure> {
    let refused = |original: String| {
        Failure::from(VolumeError::IsACopy {
            path: path.display().to_string(),
            original,
            id: id.short(),
            folder: path.join("safelight").display().to_string(),
        })
    };
    let (open, home, folder) = (engine.volumes.get(&id), engine.volumes.home(&id), path.to_owned());
    let original = blocking(move || {
        let open = open.map(|open| open.dir().to_owned());
        let home = home.filter(|home| FsVolume::identify(home, id).is_ok());
        open.or(home).filter(|original| !is_same_folder(original, &folder))
    });
    if let Some(original) = original.await {
        return Err(refused(format!("the drive at {}", original.display())));
    }
    // A drive that was just unplugged there is missed in a moment.
    let since = Instant::now();
    while let Some(user) = drives::user_elsewhere(engine, id, Claim::Added).await {
        if since.elapsed() > NOTICE.min(reporter.patience()) || reporter.is_cancelled() {
            return Err(refused(user));
        }
        let phase = format!("checking whether this is {user}");
        reporter.progress(Progress { phase, ..Progress::default() });
        tokio::time::sleep(PAUSE).await;
    }
    Ok(())
}
