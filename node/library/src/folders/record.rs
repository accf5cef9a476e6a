//! Writes down a moment of a folder, from a look and the records of its files.

use std::path::Path;
use std::sync::Arc;

use safelight_common::{Content, Failure};
use safelight_core::files::history::{Tree, changes};
use safelight_engine::Engine;
use safelight_platform::fs::times::Times;
use safelight_platform::path::portable;
use safelight_proto::catalog::RIGHTS;
use safelight_proto::journal::{Change, FileItem, Item, Subject};
use safelight_store::db::working::WorkingFile;

use super::TOP;
use super::look::Look;
use crate::journal::Log;

pub fn log_of(subject: Subject, folder: &Path) -> Log {
    Log { subject, folder: key(&folder.components().collect::<std::path::PathBuf>()) }
}

/// Writes a moment unless only caches and litter have changed. A look at a part of the folder has seen no file go.
pub async fn record(
    engine: &Arc<Engine>,
    log: &Log,
    look: &Look,
    records: Vec<WorkingFile>,
) -> Result<(), Failure> {
    let now = tree_of(look, records);
    let keys = look.within.is_some().then(|| now.keys().cloned().collect());
    log.record(engine, keys, |before| worth_a_moment(before, now)).await
}

fn tree_of(look: &Look, records: Vec<WorkingFile>) -> Tree {
    let mut tree: Tree =
        records.into_iter().map(|record| (record.path.clone(), Item::File(item_of(record)))).collect();
    for seen in &look.files {
        // One without a record is not in the library.
        if let Item::File(file) = tree.entry(seen.source.name_bytes().to_vec()).or_insert(Item::LeftOut) {
            file.rights = Some(seen.mode & RIGHTS);
        }
    }
    tree.extend(look.folders.iter().map(|(path, mode)| (key(path), Item::Folder(mode & 0o3777))));
    for path in &look.skipped {
        tree.entry(key(path)).or_insert(Item::LeftOut);
    }
    tree
}

fn worth_a_moment(before: Tree, mut now: Tree) -> Vec<Change> {
    for (path, item) in &mut now {
        if let (Item::File(file), Some(Item::File(earlier))) = (item, before.get(path)) {
            file.rights = file.rights.or(earlier.rights);
        }
    }
    let counts = |(path, item): &(&Vec<u8>, &Item)| **item != Item::LeftOut && *path != TOP;
    if now.iter().filter(counts).eq(before.iter().filter(counts)) { Vec::new() } else { changes(before, now) }
}

fn key(path: &Path) -> Vec<u8> {
    if path.as_os_str().is_empty() { TOP.to_vec() } else { portable(path).into_owned() }
}

pub(super) fn item_of(record: WorkingFile) -> FileItem {
    let WorkingFile {
        content: Content { bytes, head, hash }, times, presence, shoot, name, is_guest, ..
    } = record;
    FileItem {
        bytes,
        head,
        hash,
        modified_ns: times.modified_ns,
        rights: None,
        shoot,
        name,
        presence,
        is_guest,
    }
}

/// The record that a file of a moment had. It matches no file on a disk.
pub(super) fn record_from(path: &[u8], file: &FileItem) -> WorkingFile {
    let FileItem { modified_ns, shoot, name, presence, is_guest, .. } = file.clone();
    let times = Times { modified_ns, changed_ns: i64::MIN };
    WorkingFile {
        path: path.to_vec(),
        content: Content::of_item(file),
        times,
        presence,
        shoot,
        name,
        is_guest,
    }
}
