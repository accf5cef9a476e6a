//! In which shoots the library has a file, whatever it is called outside.

use std::sync::Arc;

use safelight_common::{Content, Failure, blocking};
use safelight_engine::Engine;
use safelight_proto::id::RollId;
use safelight_store::db::files::KnownFile;

/// Of many equal files so many are looked at.
const LOOKED_AT: usize = 32;

/// The names of shoots that show such a file, each with whether it can be relied on: it can be rebuilt now, and is in no
/// parcel that may still be refused.
pub async fn shoots_with(engine: &Arc<Engine>, content: Content) -> Result<Vec<(String, bool)>, Failure> {
    let first = KnownFile {
        bytes: content.bytes,
        head: content.head,
        hash: content.hash,
        roll: RollId([0; 32]),
        place: 0,
    };
    let (store, asked) = (Arc::clone(&engine.store), Arc::clone(engine));
    let equal = blocking(move || store.files_equal_to(&first, LOOKED_AT)).await?;
    let names = engine.core.ask(move |node| {
        let manifest = node.manifest();
        let name = |file: &KnownFile| {
            let (roll, _) = manifest.roll(&file.roll)?;
            let is_shown = manifest.is_shown(roll) && !manifest.hidden(roll).contains(&file.place);
            let name = asked.names.of(node, roll).filter(|_| is_shown)?;
            let is_readable =
                roll.references.iter().chain([&roll.roll]).all(|roll| node.is_readable_now(roll));
            Some((name, is_readable && manifest.unaccepted_from(&roll.roll).is_none()))
        };
        equal.iter().filter_map(name).collect()
    });
    Ok(names.await?)
}
