//! Tells the engine where originals lie, for its repairs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use safelight_folders::tree::files;
use safelight_proto::id::Hash;
use safelight_proto::journal::{Item, Presence};

use super::check::present;
use crate::context::Library;

pub fn offer(library: &Arc<Library>) {
    // The library owns the engine.
    let weak = Arc::downgrade(library);
    library.engine.find_originals.get_or_init(|| {
        Box::new(move |wanted| weak.upgrade().map(|library| find(&library, wanted)).unwrap_or_default())
    });
}

fn find(library: &Arc<Library>, wanted: &BTreeSet<Hash>) -> BTreeMap<Hash, PathBuf> {
    let is_wanted = |_: &[u8], item: &Item| {
        item.file().is_some_and(|file| file.presence == Presence::There && wanted.contains(&file.hash))
    };
    let mut found = BTreeMap::new();
    for folder in present(library) {
        if let (Ok(mounted), Ok(tree)) = (folder.as_last_found(), folder.recorded(is_wanted)) {
            found.extend(files(&tree).map(|(path, file)| (file.hash, mounted.drive.at(path))));
        }
    }
    found
}
