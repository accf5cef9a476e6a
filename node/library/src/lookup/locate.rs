//! In which shoots the library has a file, whatever it is called outside.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Content, Failure, blocking};
use safelight_engine::Engine;
use safelight_folders::jobs::shoots::Holder;
use safelight_proto::id::{Hash, RollId};
use safelight_store::db::files::KnownFile;

use crate::deletions::pending::leaving;
use crate::store::with_store;

/// Of many equal files so many are looked at.
const LOOKED_AT: usize = 32;
/// The same for a question that needs all of them. Only sidecars come near it.
const MAX_EQUAL: usize = 10_000;

/// The shoots that show such a file.
pub async fn shoots_with(engine: &Arc<Engine>, content: Content) -> Result<Vec<Holder>, Failure> {
    let store = Arc::clone(&engine.store);
    let equal = blocking(move || store.files_equal_to(&first_of(content), LOOKED_AT)).await?;
    Ok(holders(engine, equal).await?.into_iter().map(|(_, holder)| holder).collect())
}

/// The shoots that show any of these contents, each with those that it shows. Files that are moving out of a shoot do not count.
pub(crate) async fn contents_by_shoot(
    engine: &Arc<Engine>,
    contents: Vec<Content>,
) -> Result<BTreeMap<String, BTreeSet<Hash>>, Failure> {
    let mut shoots = BTreeMap::<_, BTreeSet<_>>::new();
    if contents.is_empty() {
        return Ok(shoots);
    }
    let equal = with_store(engine, move |store| {
        let leaving = leaving(store);
        let mut equal = Vec::new();
        for content in contents {
            equal.extend(store.files_equal_to(&first_of(content), MAX_EQUAL)?);
        }
        equal.retain(|file| !leaving.has(&file.roll, file.place));
        Ok(equal)
    });
    for (content, holder) in holders(engine, equal.await?).await? {
        shoots.entry(holder.shoot).or_default().insert(content);
    }
    Ok(shoots)
}

/// Sorts before all files with this content.
fn first_of(Content { bytes, head, hash }: Content) -> KnownFile {
    KnownFile { bytes, head, hash, roll: RollId([0; 32]), place: 0 }
}

async fn holders(engine: &Arc<Engine>, files: Vec<KnownFile>) -> Result<Vec<(Hash, Holder)>, Failure> {
    let asked = Arc::clone(engine);
    let holders = engine.core.ask(move |node| {
        let manifest = node.manifest();
        let holder = |file: &KnownFile| {
            let (roll, _) = manifest.roll(&file.roll)?;
            let is_shown = manifest.is_shown(roll) && !manifest.hidden(roll).contains(&file.place);
            let shoot = asked.names.of(node, roll).filter(|_| is_shown)?;
            let is_readable =
                roll.references.iter().chain([&roll.roll]).all(|roll| node.is_readable_now(roll))
                    && manifest.unaccepted_from(&roll.roll).is_none();
            Some((file.hash, Holder { shoot, is_readable }))
        };
        files.iter().filter_map(holder).collect()
    });
    Ok(holders.await?)
}
