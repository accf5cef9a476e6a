//! The folders that pages propose to protect.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use futures::future::join_all;
use parking_lot::Mutex;
use safelight_common::container::is_container;
use safelight_common::units::{about, bytes};
use safelight_library::proposals::{Proposal, in_own_folder};

use super::mounts::{mount_of, mounts};
use super::probe::probe;

/// A folder is measured again after so many times as long as that took.
const REST_FACTOR: u32 = 500;
/// 20 Mbit/s, in bytes a second, for as long as no speed was measured.
const USUAL_UPLINK: u64 = 2_500_000;

/// What was found at each path, and until when that holds.
static MEASURED: Mutex<BTreeMap<PathBuf, (Option<Proposal>, Instant)>> = Mutex::new(BTreeMap::new());

/// The folder of the user. A container's is not theirs.
pub fn own_folder() -> Option<PathBuf> {
    std::env::home_dir().filter(|own| own.is_absolute() && own.is_dir() && !is_container())
}

/// Those that are not settled, and have photos outside of the `protected` folders. None lies in another.
pub async fn proposals(is_settled: impl Fn(&Path) -> bool, protected: Vec<PathBuf>) -> Vec<Proposal> {
    let (mut paths, own) = (mounts().await, own_folder());
    let built_in = own.as_ref().and_then(|own| mount_of(&paths, own)).cloned();
    paths.retain(|mount| Some(mount) != built_in.as_ref() && mount != Path::new("/"));
    if let Some(own) = &own {
        paths.splice(..0, probe(own, in_own_folder).await.unwrap_or_default());
    }
    paths.retain(|path| !is_settled(path));
    MEASURED.lock().retain(|path, (_, until)| paths.contains(path) && *until > Instant::now());
    let all = Vec::from_iter(
        join_all(paths.into_iter().map(|path| measure(path, protected.clone()))).await.into_iter().flatten(),
    );
    all.iter()
        .filter(|one| all.iter().all(|other| other == *one || !one.path.starts_with(&other.path)))
        .cloned()
        .collect()
}

async fn measure(path: PathBuf, protected: Vec<PathBuf>) -> Option<Proposal> {
    if let Some((known, _)) = MEASURED.lock().get(&path) {
        return known.clone();
    }
    let begun = Instant::now();
    let found = probe(&path, move |path| Proposal::of(path, &protected)).await?;
    MEASURED.lock().insert(path, (found.clone(), Instant::now() + begun.elapsed() * REST_FACTOR));
    found
}

pub fn size_and_path(one: &Proposal) -> String {
    format!("{}{} in {}", if one.is_exact { "" } else { "More than " }, bytes(one.bytes), one.path.display())
}

pub fn upload_time(size: u64) -> String {
    format!(
        "At 20 Mbit/s, the upload to another place takes {}.",
        about(Duration::from_secs(size / USUAL_UPLINK))
    )
}
