//! `cards`: the memory cards that are plugged into this computer.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use chrono::{Local, TimeZone};
use safelight_common::{Content, Progress, RawPath, Reporter, blocking};
use safelight_drive::volumes::mounts::find_on;
use safelight_engine::Engine;
use safelight_folders::jobs::shoots::Holder;
use safelight_media::Want;
use safelight_platform::device::removable;
use safelight_platform::fs::times::nanoseconds;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use crate::camera_folders::may_be_card;
use crate::camera_folders::{has_volume, of_cameras, of_cinema_cameras};
use crate::ingest::card_jobs::{CardJob, new_jobs};
use crate::ingest::listed::Listed;
use crate::ingest::survey::{Found, sources};
use crate::listing::date::clock;
use crate::listing::kind::Kind as FileKind;
use crate::lookup::locate::shoots_with;
use crate::media::examiner;
use crate::walk::{Kind, walk};

/// So many photos of a card are asked for their camera.
const MAX_SAMPLES: usize = 32;
/// A longer film is not read just to see whether the card is known.
const MAX_HASHED_BYTES: u64 = 256 << 20;

/// One memory card.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CardDoc {
    /// The folder that it is found in.
    pub path: RawPath,
    /// Its files.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// The day of its newest photo or film, such as `2026-11-21`; null where there is none.
    pub day: Option<String>,
    /// The cameras that wrote to it.
    pub cameras: BTreeSet<String>,
    /// A shoot that seems to have all its photos. Only the newest was read.
    pub looks_like: Option<String>,
    /// Its new photos, where pauses of hours divide them into several jobs; else empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub jobs: Vec<CardJob>,
}

/// Lists the mounted cards, each with a mark that tells it from the next one there. Blocks.
pub fn plugged_in() -> BTreeSet<(PathBuf, String)> {
    removable().into_iter().filter(|(folder, _)| is_card(folder)).collect()
}

/// Blocks.
fn is_card(drive: &Path) -> bool {
    !recordings_on(drive).is_empty() && !has_volume(drive)
}

/// The folders and clips that cameras have written to the drive. Blocks.
fn recordings_on(drive: &Path) -> Vec<PathBuf> {
    [of_cameras(drive), of_cinema_cameras(drive)].concat()
}

/// Whether one of this computer's volumes is on the drive, however deep. Blocks.
fn has_own_volume(engine: &Engine, drive: &Path) -> bool {
    engine.volumes.all().iter().any(|(volume, (folder, _))| find_on(drive, *volume, folder).is_some())
}

/// Describes the card at `folder`, if a camera has written there and it is no backup drive.
pub async fn card_at(engine: &Arc<Engine>, folder: &Path, reporter: &Reporter) -> Option<CardDoc> {
    let (folder, reporter) = (folder.to_owned(), reporter.clone());
    let own = Arc::clone(engine);
    let (card, newest) = blocking(move || {
        if has_own_volume(&own, &folder) {
            return None;
        }
        let mut photos = Vec::new();
        let (mut card, samples) =
            card(&folder, &reporter, |time_ms, path| photos.push((time_ms, path.to_owned())))?;
        card.jobs = new_jobs(&own.store, photos);
        let mut examiner = examiner();
        for sample in &samples[samples.len().saturating_sub(MAX_SAMPLES)..] {
            examiner.begin(sample, Want::Facts);
            let found = examiner.finish();
            card.cameras.extend(found.camera);
            let taken = found.taken.filter(|taken| !taken.is_utc && samples.last() == Some(sample));
            card.day = taken.map(|taken| clock(taken.local_ms).date().to_string()).or(card.day);
        }
        let is_short = |path: &&PathBuf| path.metadata().is_ok_and(|meta| meta.len() <= MAX_HASHED_BYTES);
        Some((card, samples.last().filter(is_short).and_then(|path| Content::read(path).ok())))
    })
    .await?;
    if let Some(newest) = newest {
        for Holder { shoot, .. } in shoots_with(engine, newest).await.unwrap_or_default().into_iter().rev() {
            if has_all_frames(engine, &shoot, card.path.as_path().to_owned()).await {
                return Some(CardDoc { looks_like: Some(shoot), ..card });
            }
        }
    }
    Some(card)
}

/// The newest alone proves nothing: it may be left over from a camera whose clock is ahead.
async fn has_all_frames(engine: &Arc<Engine>, shoot: &str, card: PathBuf) -> bool {
    let listed = Listed::of(engine, shoot).await.unwrap_or_default();
    let is_listed = move |(_, found)| match found {
        Found::File(file) if FileKind::of(file.name_bytes()).is_frame() => listed.recognises(&file),
        _ => true,
    };
    blocking(move || sources(&[card]).all(is_listed)).await
}

/// A card by its listing, and the newest photo or film of each of its folders; the newest of all last. `on_photo` gets each
/// photo with its modification time in milliseconds.
fn card(
    folder: &Path,
    reporter: &Reporter,
    mut on_photo: impl FnMut(i64, &Path),
) -> Option<(CardDoc, Vec<PathBuf>)> {
    let of_cameras = Some(recordings_on(folder)).filter(|made| !made.is_empty())?;
    reporter.progress(Progress { phase: format!("looking at {}", folder.display()), ..Progress::default() });
    let (mut files, mut bytes, mut newest) = (0, 0, BTreeMap::<_, Option<(SystemTime, PathBuf)>>::new());
    for entry in walk(&[folder.to_owned()]).take_while(|_| !reporter.is_cancelled()) {
        let Kind::File { len } = entry.kind else { continue };
        files += 1;
        bytes += len;
        // Computers write on cards, too, and with today's date.
        let is_frame = len > 0 && FileKind::of(entry.name.as_os_str().as_encoded_bytes()).is_frame();
        if is_frame && of_cameras.iter().any(|made| entry.path.starts_with(made)) {
            let slot = newest.entry(entry.path.parent().map(Path::to_owned)).or_default();
            let time = entry.path.metadata().and_then(|meta| meta.modified());
            time.iter().for_each(|time| on_photo(nanoseconds(*time).div_euclid(1_000_000), &entry.path));
            *slot = slot.take().max(time.ok().map(|time| (time, entry.path)));
        }
    }
    let newest: BTreeSet<_> = newest.into_values().flatten().collect();
    let day =
        newest.last().map(|(time, _)| Local.timestamp_nanos(nanoseconds(*time)).date_naive().to_string());
    let path = folder.to_owned().into();
    let card =
        CardDoc { path, files, bytes, day, cameras: BTreeSet::new(), looks_like: None, jobs: Vec::new() };
    Some((card, newest.into_iter().map(|(_, path)| path).collect()))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::time::{Duration, UNIX_EPOCH};

    use safelight_drive::{FsVolume, VolumeSpec};
    use safelight_proto::id::LibraryId;

    use super::*;

    #[test]
    fn a_card_is_known_by_what_cameras_make() {
        let dir = tempfile::tempdir().unwrap();
        let put = |name: &str, day: u64| {
            let path = dir.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, "photo").unwrap();
            let time = UNIX_EPOCH + Duration::from_secs(day * 86_400);
            fs::File::options().write(true).open(&path).unwrap().set_modified(time).unwrap();
        };
        let (reporter, _reports) = Reporter::new(Duration::from_secs(1));
        put("holiday/IMG_0001.JPG", 5);
        assert_eq!(card(dir.path(), &reporter, |_, _| ()), None, "any folder of photos is no card");
        put("DCIM/101CANON/IMG_0002.CR3", 20_000);
        put("DCIM/100CANON/IMG_0001.CR3", 10_000);
        put(".Spotlight-V100/store.db", 21_000);
        let (found, samples) = card(dir.path(), &reporter, |_, _| ()).expect("a card");
        assert_eq!((found.files, found.bytes), (3, 15));
        assert!(found.day.is_some_and(|day| day.starts_with("2024-10-0")));
        assert!(samples.len() == 2 && samples[1].ends_with("IMG_0002.CR3"));
    }

    #[tokio::test]
    async fn a_backup_drive_with_the_copy_of_a_card_is_no_card() {
        let drive = tempfile::tempdir().unwrap();
        let [photos, backup] = ["DCIM", "Backups"].map(|name| drive.path().join(name));
        fs::create_dir(photos).and_then(|()| fs::create_dir(&backup)).unwrap();
        assert!(is_card(drive.path()));
        let spec = VolumeSpec { library: LibraryId([1; 32]), media: None, capacity: None, site: None };
        FsVolume::create(&backup, spec).await.unwrap().shutdown().await;
        assert!(!is_card(drive.path()));
    }

    #[test]
    fn a_cinema_card_is_one_and_an_editors_drive_with_its_clips_is_none() {
        for clip in [
            "A001_0613XY.RDM/A001_C001_0613AB.RDC/A001_C001_0613AB_001.R3D",
            "A001_06131200_C001.braw",
            "A001_06131200_C002/A001_06131200_C002_000000.dng",
            "CRM/REEL_001/A001C001_260613AB_CANON.CRM",
        ] {
            let drive = tempfile::tempdir().unwrap();
            let path = drive.path().join(clip);
            fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, "film")).unwrap();
            let (reporter, _reports) = Reporter::new(Duration::from_secs(1));
            assert!(
                card(drive.path(), &reporter, |_, _| ()).is_some_and(|(card, _)| card.day.is_some()),
                "{clip}"
            );
            fs::create_dir(drive.path().join("Projects")).unwrap();
            assert!(!is_card(drive.path()), "{clip}");
        }
    }

    #[test]
    fn films_make_a_card_too() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir_all(dir.path().join("PRIVATE/M4ROOT/CLIP")).unwrap();
        let (reporter, _reports) = Reporter::new(Duration::from_secs(1));
        assert_eq!(
            card(dir.path(), &reporter, |_, _| ()).map(|(card, _)| (card.files, card.day)),
            Some((0, None))
        );
    }
}
