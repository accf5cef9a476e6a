//! Whether the library still has files that it once took in. Files are known by their content, whatever shoot they are in by now.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use safelight_common::{Content, Failure, blocking};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::record::Roll;
use safelight_store::StoreError;
use safelight_store::db::files::KnownFile;

use crate::catalogs::local_catalogs;

/// Of several entries with one content the last in this order counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Custody {
    /// No shoot lists it, and the trash cannot give it back.
    Absent,
    /// It is in the trash.
    Deleted,
    /// A shoot lists it, but its pieces cannot be had.
    Lost,
    Kept,
}

/// Says whether the pieces of a roll can be had.
pub type Availability = fn(&Node, &RollId) -> bool;

/// Enough pieces are on drives that answer now, and it is no parcel that may still be refused.
pub(crate) fn is_readable(node: &Node, roll: &RollId) -> bool {
    node.is_readable_now(roll) && node.manifest().unaccepted_from(roll).is_none()
}

/// Enough pieces are on drives that nobody has given up.
pub(crate) fn is_recoverable(node: &Node, roll: &RollId) -> bool {
    !node.is_beyond_repair(roll)
}

/// The custody of each of these contents.
pub async fn custody(
    engine: &Arc<Engine>,
    contents: Vec<Content>,
    is_available: Availability,
) -> Result<HashMap<Hash, Custody>, Failure> {
    let store = Arc::clone(&engine.store);
    let indexed = blocking(move || {
        let (mut found, mut by_roll) = (HashMap::new(), BTreeMap::<RollId, Vec<KnownFile>>::new());
        for Content { bytes, head, hash } in contents {
            if found.insert(hash, Custody::Absent).is_none() {
                let first = KnownFile { bytes, head, hash, roll: RollId([0; 32]), place: 0 };
                for file in store.files_equal_to(&first, usize::MAX)? {
                    by_roll.entry(file.roll).or_default().push(file);
                }
            }
        }
        Ok::<_, StoreError>((found, by_roll))
    });
    let (mut found, by_roll) = indexed.await?;
    let ids: Vec<RollId> = by_roll.keys().copied().collect();
    let rolls = engine.core.ask(move |node| {
        ids.iter().filter_map(|id| RollState::of(node, id, is_available)).collect::<Vec<_>>()
    });
    for roll in rolls.await? {
        let intact = roll.intact_places(engine).await?;
        for file in &by_roll[&roll.record.roll] {
            let is_shown = roll.is_shown && !roll.hidden.contains(&file.place);
            let custody = match (is_shown, intact.as_ref().is_none_or(|intact| intact.contains(&file.place)))
            {
                (true, true) => Custody::Kept,
                (true, false) => Custody::Lost,
                (false, true) => Custody::Deleted,
                (false, false) => Custody::Absent,
            };
            found.entry(file.hash).and_modify(|best| *best = custody.max(*best));
        }
    }
    Ok(found)
}

struct RollState {
    record: Roll,
    is_shown: bool,
    hidden: BTreeSet<u32>,
    /// Of the roll itself and those that it refers to.
    unavailable: BTreeSet<RollId>,
}

impl RollState {
    fn of(node: &Node, id: &RollId, is_available: Availability) -> Option<Self> {
        let manifest = node.manifest();
        let (roll, _) = manifest.roll(id)?;
        let needed = roll.references.iter().chain([id]);
        Some(Self {
            record: roll.clone(),
            is_shown: manifest.is_shown(roll),
            hidden: manifest.hidden(roll),
            unavailable: needed.filter(|roll| !is_available(node, roll)).copied().collect(),
        })
    }

    /// The places in its catalog whose bytes can be had; `None` for all of them.
    async fn intact_places(&self, engine: &Arc<Engine>) -> Result<Option<BTreeSet<u32>>, Failure> {
        if self.unavailable.is_empty() {
            return Ok(None);
        }
        let catalog = local_catalogs(engine, std::slice::from_ref(&self.record)).await?;
        let entries = (0..).zip(catalog.iter().flat_map(|(_, catalog)| &catalog.entries));
        let is_missing = |roll: Option<RollId>| self.unavailable.contains(&roll.unwrap_or(self.record.roll));
        let intact = entries.filter(|(_, entry)| !entry.extents.iter().any(|extent| is_missing(extent.roll)));
        Ok(Some(intact.map(|(place, _)| place).collect()))
    }
}
