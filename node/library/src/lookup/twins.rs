//! Other entries with the same content as a given one, in any shoot.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Content, Failure, blocking};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_proto::id::{Hash, RollId};
use safelight_store::db::files::KnownFile;

/// Of many equal files (the same small sidecar beside each photo) so many are looked at.
const LOOKED_AT: usize = 65_536;

/// Finds for each content the newest entry that a shoot shows, in a roll that `fits`. Parcels in the inbox do not count: they may still
/// be refused.
pub async fn twins(
    engine: &Arc<Engine>,
    contents: Vec<Content>,
    fits: fn(&Node, &RollId) -> bool,
) -> Result<BTreeMap<Hash, (RollId, u32)>, Failure> {
    let contents: BTreeSet<_> = contents.iter().map(|file| (file.bytes, file.head, file.hash)).collect();
    let store = Arc::clone(&engine.store);
    let equal = blocking(move || {
        let first = |(bytes, head, hash)| KnownFile { bytes, head, hash, roll: RollId([0; 32]), place: 0 };
        contents
            .into_iter()
            .map(|content| store.files_equal_to(&first(content), LOOKED_AT))
            .collect::<Result<Vec<_>, _>>()
    })
    .await?;
    let found = engine.core.ask(move |node| {
        let manifest = node.manifest();
        let mut rolls: BTreeSet<RollId> = equal.iter().flatten().map(|file| file.roll).collect();
        rolls.retain(|roll| manifest.unaccepted_from(roll).is_none() && fits(node, roll));
        let counts = |file: &KnownFile| {
            rolls.contains(&file.roll) && manifest.shown_by(&file.roll, file.place).is_some()
        };
        let newest = |files: Vec<KnownFile>| {
            files.into_iter().filter(counts).max_by_key(|file| manifest.roll_timestamp(&file.roll))
        };
        equal.into_iter().filter_map(newest).map(|file| (file.hash, (file.roll, file.place))).collect()
    });
    Ok(found.await?)
}
