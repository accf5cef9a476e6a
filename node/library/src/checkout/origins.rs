//! Where a folder's first tree comes from: the records of an earlier version, or the folder of a lost computer. All of it blocks.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use safelight_folders::history::{History, latest_at};
use safelight_folders::tree::{Edits, Tree, file_at, looks_damaged, missing};
use safelight_folders::view::confined;
use safelight_platform::fs::tags;
use safelight_platform::path::portable;
use safelight_proto::id::{Hash, HistoryId, NodeId};
use safelight_proto::journal::{FileItem, Item, Subject};
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use super::drive::as_path;

/// The working folder's [`Bequest`].
const OF_WORKING: &str = "working-goal";
/// Those of other folders, by path.
const OF_OTHERS: &str = "bequests";

/// The folder into which `recover --to` has copied all shoots.
const PLAIN_COPY: &str = "plain-copy";

/// A moment that a folder is to go on from, once it is there.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Bequest {
    pub history: [u8; 16],
    pub moment: u64,
    /// Versions before 0.7.0 kept it, without this, until all files were back.
    is_bequest: bool,
}

impl Bequest {
    pub fn new(history: HistoryId, moment: u64) -> Self {
        Self { history: history.0, moment, is_bequest: true }
    }

    /// That of the working folder, or of a `watched` one.
    pub fn of(store: &Store, watched: Option<&Path>) -> Option<Self> {
        match watched {
            Some(path) => store
                .document::<BTreeMap<String, Self>>(OF_OTHERS)
                .remove(&*String::from_utf8_lossy(&history_path(path))),
            None => store.document::<Option<Self>>(OF_WORKING).filter(|goal| goal.is_bequest),
        }
    }

    /// Keeps one or none, durably.
    pub fn keep(store: &Store, watched: Option<&Path>, bequest: Option<Self>) -> Result<(), StoreError> {
        static CHANGING: parking_lot::Mutex<()> = parking_lot::Mutex::new(());
        let Some(path) = watched else { return store.keep_document(OF_WORKING, &bequest) };
        let (_alone, mut all) = (CHANGING.lock(), store.document::<BTreeMap<String, Self>>(OF_OTHERS));
        let path = String::from_utf8_lossy(&history_path(path)).into_owned();
        all.remove(&path);
        all.extend(bequest.map(|bequest| (path, bequest)));
        store.keep_document(OF_OTHERS, &all)
    }
}

pub fn note_plain_copy(store: &Store, path: &Path) -> Result<(), StoreError> {
    store.keep_document(PLAIN_COPY, &history_path(path))
}

/// Whether `path` has the library's files under other paths than the old folders. It inherits nothing, or each would be there twice.
pub fn is_plain_copy(store: &Store, path: &Path) -> bool {
    store.document::<Vec<u8>>(PLAIN_COPY) == history_path(path)
}

/// The path of a folder as its history has it.
pub fn history_path(path: &Path) -> Vec<u8> {
    portable(&path.components().collect::<PathBuf>()).into_owned()
}

/// The history that this computer writes of the folder at `path`.
pub fn own_history(store: &Store, me: NodeId, path: &Path) -> Result<Option<History>, StoreError> {
    let path = history_path(path);
    let all = store.histories(
        |history| history.studio == me && history.subject.is_folder() && history.folder == path,
        usize::MAX,
    )?;
    Ok(latest_at(&all, u64::MAX).map(|(history, _)| history.clone()))
}

/// The history of the folder that this computer worked in before the one at `path`.
pub fn former_working(store: &Store, me: NodeId, path: &Path) -> Result<Option<History>, StoreError> {
    let path = history_path(path);
    let others = store.histories(
        |history| history.studio == me && history.subject == Subject::Working && history.folder != path,
        1,
    )?;
    latest_at(&others, u64::MAX)
        .map_or(Ok(None), |(former, _)| own_history(store, me, as_path(&former.folder)))
}

/// The files that looked damaged in the moment that a folder `follows`, or in those that this goes on from.
pub fn inherited_damage(store: &Store, mut follows: Option<(HistoryId, u64)>) -> Result<Tree, StoreError> {
    let (mut unvisited, mut damaged) = (store.histories(|_| true, 0)?, Tree::new());
    while let Some((id, moment)) = follows {
        // This only feeds a notice, so an unreadable older history must not stop the restore.
        let mut earlier = store
            .part_of_tree(id, moment, |_| true, |item| item.file().is_some_and(looks_damaged))
            .inspect_err(
                |error| tracing::warn!(%error, "an earlier history cannot be checked for damaged saves"),
            )
            .unwrap_or_default();
        earlier.retain(|path, _| !damaged.contains_key(path));
        damaged.extend(earlier);
        follows =
            unvisited.extract_if(.., |history| history.id == id).next().and_then(|history| history.follows);
    }
    Ok(damaged)
}

/// The files as an earlier version recorded them, with the rights and folders of their history. An import has only that.
pub fn released_tree(
    store: &Store,
    me: NodeId,
    path: &Path,
    watched: Option<&Path>,
) -> Result<Edits, StoreError> {
    let mut tree = store.released_records(watched)?;
    if let Some(history) = own_history(store, me, path)? {
        let is_all = tree.is_empty() && (watched.is_some() || history.subject != Subject::Working);
        for (key, item) in store.tree(history.id, u64::MAX)? {
            match (tree.get_mut(&key), item) {
                (Some(Item::File(file)), Item::File(then)) => file.rights = then.rights,
                (None, item) if is_all || item.file().is_none() => _ = tree.insert(key, item),
                _ => {}
            }
        }
    }
    for (key, item) in &mut tree {
        // Without a time of change it is read once more, with its tags.
        if let Item::File(file) = item
            && !tags::read(&path.join(as_path(key))).0.is_empty()
        {
            file.changed_ns = None;
        }
    }
    if watched.is_none() {
        add_stand_ins(store, &mut tree);
    }
    Ok(confined(tree).into_iter().map(|(key, item)| (key, Some(item))).collect())
}

/// Paths that got an earlier version, since the newest could not be read.
fn add_stand_ins(store: &Store, tree: &mut Tree) {
    #[derive(Deserialize)]
    struct StandIn {
        path: Vec<u8>,
        hash: [u8; 32],
        newest: (u64, [u8; 16], [u8; 32], i64),
    }
    for StandIn { path, hash, newest: (bytes, head, newest, modified_ns) } in
        store.document::<Vec<StandIn>>("stand-ins")
    {
        if let Some(earlier) =
            file_at(tree, &path).and_then(safelight_folders::tree::on_disk).filter(|file| file.hash.0 == hash)
        {
            let wanted = FileItem { bytes, head, hash: Hash(newest), modified_ns, ..earlier.clone() };
            tree.insert(path, Item::File(missing(&wanted, Some(earlier))));
        }
    }
}
