//! Drives of the library that are named in a recovery: survivors, or copies of drives that are still in use.

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Progress, Reporter};
use safelight_engine::Engine;
use safelight_engine::workers::drives::strays::Strays;
use safelight_engine::workers::drives::{check_drives, origin};
use safelight_engine::workers::intake::take_in_shards;
use safelight_library::Library;
use safelight_library::salvage::adopt::adopt_unknown_rolls;
use safelight_library::salvage::strays;

/// A drive that is still undecided after this is taken up later, by the running node.
const PATIENCE: Duration = Duration::from_secs(60);
const ROUND: Duration = Duration::from_secs(1);

/// Waits until each drive is open or known as a copy, and tells of the copies.
pub(super) async fn take_up(engine: &Arc<Engine>, reporter: &Reporter) -> Result<(), Failure> {
    let begun = Instant::now();
    while origin::is_any_unknown(engine) && begun.elapsed() < PATIENCE && !reporter.is_cancelled() {
        let phase = "asking whether another computer uses these drives".into();
        reporter.progress(Progress { phase, ..Progress::default() });
        tokio::time::sleep(ROUND).await;
        check_drives(engine).await?;
    }
    origin::copies(engine).into_iter().for_each(|copy| reporter.notice(copy));
    Ok(())
}

/// Reads what the drives bring along, since the restore may need it.
pub(super) async fn read(engine: &Arc<Engine>, reporter: &Reporter) -> Result<(), Failure> {
    for volume in engine.volumes.open() {
        take_in_shards(engine, volume.id(), reporter).await?;
    }
    Ok(())
}

/// Takes the work that only these drives have into the library.
pub(super) async fn adopt_their_work(library: &Library, reporter: &Reporter) -> Result<(), Failure> {
    let engine = &library.engine;
    if engine.volumes.open().iter().any(|volume| Strays::on(engine, volume.id()).may_hold_work()) {
        strays::search(library).await;
        adopt_unknown_rolls(library, reporter).await?;
    }
    Ok(())
}
