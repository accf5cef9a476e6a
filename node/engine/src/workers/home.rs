//! Watches the disk of the data folder.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::blocking;

use crate::context::Engine;
use crate::home_disk::{self, HomeState, LOW, LOW_PART};

/// The disk is looked at this often.
const ROUND: Duration = Duration::from_secs(5);

/// Keeps the reserve whole, and notes in the log how the disk stands, until the node stops.
pub async fn run(engine: Arc<Engine>) {
    let mut before = HomeState::Ok;
    loop {
        let (held_up, looker) = (engine.core.is_held_up(), Arc::clone(&engine));
        let looked = blocking(move || {
            let home = looker.home.look(held_up)?;
            if let Err(error) = looker.home.reserve.fill(LOW.min(home.total_bytes / LOW_PART)) {
                tracing::warn!("no room can be kept on the disk of the node's home: {error}");
            }
            Some(home)
        });
        if let Some(home) = looked.await
            && home.state != before
        {
            before = home.state;
            match home_disk::warning(&home) {
                Some(warning) => tracing::warn!("{}", warning.text),
                None => tracing::info!("the disk of the node's home has room again"),
            }
        }
        tokio::time::sleep(ROUND).await;
    }
}
