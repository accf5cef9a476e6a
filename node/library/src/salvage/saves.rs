//! Tells whether the library has a later save of a stray file.

use std::collections::HashMap;
use std::sync::Arc;

use safelight_engine::Engine;
use safelight_proto::catalog::Entry;
use safelight_proto::id::FileId;
use tokio::runtime::Handle;

use crate::listing::Lists;

/// The latest modification time of each file of a shoot. Files are compared by identity, since two photos can have one name.
pub(super) struct LatestSaves(HashMap<FileId, i64>);

impl LatestSaves {
    /// A shoot whose lists cannot be read supersedes nothing. Blocks.
    pub(super) fn of(engine: &Arc<Engine>, shoot: &str) -> Self {
        let lists = Handle::current().block_on(Lists::named(engine, shoot));
        let catalogs = lists.iter().flat_map(|lists| &lists.lists);
        let mut saves = HashMap::new();
        for (file, modified_ns) in catalogs.flat_map(|(_, catalog)| &catalog.entries).filter_map(save) {
            saves.entry(file).and_modify(|latest| *latest = modified_ns.max(*latest)).or_insert(modified_ns);
        }
        Self(saves)
    }

    pub(super) fn supersede(&self, stray: &Entry) -> bool {
        save(stray)
            .is_some_and(|(file, modified_ns)| self.0.get(&file).is_some_and(|latest| *latest > modified_ns))
    }
}

fn save(entry: &Entry) -> Option<(FileId, i64)> {
    Some((entry.details.identity.as_ref()?.file, entry.modified_ns?))
}
