//! Takes a folder back to an earlier moment. The present state stays in the history, so that can be undone.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;

use safelight_common::{Content, Failure, blocking};
use safelight_folders::checkout::{Present, Refusal, Wish};
use safelight_folders::jobs::shoots::Holder;
use safelight_folders::scan::{Keep, Scan};
use safelight_folders::tree::{
    Path, Tree, file_at, files, is_tombstone, on_disk, package, parent, published,
};
use safelight_folders::wanted;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::regrouping::follow_returned_photos;
use super::{FolderAt, FolderError, left_out};
use crate::checkout::account::{CopiedDoc, Done, renamings, text};
use crate::checkout::contents::NOT_IN_LIBRARY;
use crate::checkout::folder::{Folder, Within, author};
use crate::checkout::{Checkout, Manner, Want};
use crate::ingest::ingest_files;
use crate::ingest::options::Options;
use crate::ingest::survey::Source;
use crate::listing::as_of::AsOf;
use crate::lookup::locate::shoots_with;

/// Says which records a person means.
pub type Chosen = Arc<dyn Fn(&[u8], &Item) -> bool + Send + Sync>;

/// What going back changes, by paths below the folder.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ChangesDoc {
    /// The time of the moment.
    pub moment: Option<AsOf>,
    /// Files that come back.
    pub added: Vec<String>,
    /// Files that get their earlier content or date.
    pub replaced: Vec<String>,
    /// Files that were not there then. The library keeps them.
    pub removed: Vec<String>,
    /// Files that the library does not have, or cannot read now. They go to `.safelight-set-aside` in the folder.
    pub set_aside: Vec<String>,
    /// Files that cannot come back, since they were deleted from the library. What lies at their paths stays.
    pub unavailable: Vec<String>,
}

/// What came back.
#[derive(Debug, Default)]
pub struct Refilled {
    pub changes: ChangesDoc,
    /// Shoot by shoot.
    pub copied: Vec<CopiedDoc>,
    /// Caches and litter that the folder had.
    pub left_out: Vec<String>,
    /// Files whose names this drive cannot hold, each with its new path.
    pub renamed: Vec<String>,
}

pub async fn go_back(
    checkout: &Checkout,
    at: &FolderAt,
    tree: Tree,
    chosen: Chosen,
) -> Result<Refilled, Failure> {
    let mounted = checkout.mounted.clone();
    let (then, renamed) = blocking(move || mounted.name_rules().fit(tree)).await;
    let mut refilled = Refilled { renamed: renamings(&renamed), ..Refilled::default() };
    refilled.changes.moment = Some(AsOf(at.mark.time_ms));
    refilled
        .note_left_out(
            checkout,
            left_out(&then).filter(|path| chosen(path.as_bytes(), &Item::LeftOut)).collect(),
        )
        .await;
    let mounted = checkout.mounted.clone();
    let scan = blocking(move || mounted.scan(&None, Keep::Undecided)).await?;
    // Its editor would go on with photos that are no longer where it knows them.
    for catalog in scan.locks.iter().filter(|path| chosen(path, &Item::LeftOut)) {
        let within = parent(catalog).to_vec();
        let folder = &checkout.mounted.folder;
        let (now, _) = folder.with(move |folder| Ok(folder.store().recorded_in(folder.id, &within)?)).await?;
        let content = |tree| file_at(tree, catalog).map(|file| file.hash);
        if content(&now) != content(&then) || scan.changed.iter().any(|path| package(path) == Some(catalog)) {
            return Err(FolderError::CatalogIsOpen { path: text(catalog) }.into());
        }
    }
    let author = author()?;
    let narrow = move |folder: &Folder| Ok((changed_folders(folder, scan, &then)?, then));
    let (within, then) = checkout.mounted.folder.with(narrow).await?;
    let changed = within.clone();
    let want: Want = Box::new(move |scan, rules, _| {
        let is_covered = |folder: &[u8]| {
            scan.open.contains(folder) || changed.as_ref().is_none_or(|changed| changed.contains(folder))
        };
        wanted::go_back(
            scan,
            &then,
            &|path, item| is_covered(parent(path)) && chosen(path, item),
            rules,
            author,
        )
    });
    let done = checkout.run(within, want).await?;
    if checkout.manner != Manner::Preview {
        let followed = follow_returned_photos(&checkout.mounted.folder, &done).await;
        refilled.copied.extend(followed.err().map(CopiedDoc::failed));
    }
    refilled.add(checkout, done).await;
    Ok(refilled)
}

/// The subfolders that may not be as they are in `then`: `scan`, a whole one, has found changes in them, or their records differ.
/// Blocks.
fn changed_folders(folder: &Folder, scan: Scan, then: &Tree) -> Result<Within, Failure> {
    // Nothing is known about the contents of a closed subfolder, and each of its files has to be named.
    if !scan.closed.is_empty() {
        return Ok(None);
    }
    let mut changed = scan.open;
    let mut earlier = then.iter().peekable();
    folder.store().each_record(folder.id, |key, record| {
        while let Some((gone, _)) = earlier.next_if(|(other, _)| other.as_slice() < key) {
            changed.insert(parent(gone).to_vec());
        }
        let before = earlier.next_if(|(other, _)| other.as_slice() == key).map(|(_, item)| item);
        let is_there = record.file().is_none_or(|file| file.presence == Presence::There);
        let is_unchanged = is_there && before == Some(&published(record));
        if !is_unchanged && !is_tombstone(key) {
            changed.insert(parent(key).to_vec());
        }
        ControlFlow::Continue(())
    })?;
    changed.extend(earlier.map(|(gone, _)| parent(gone).to_vec()));
    Ok(Some(changed))
}

impl Refilled {
    pub fn append(&mut self, other: Self) {
        let ChangesDoc { moment: _, added, replaced, removed, set_aside, unavailable } = other.changes;
        self.changes.added.extend(added);
        self.changes.replaced.extend(replaced);
        self.changes.removed.extend(removed);
        self.changes.set_aside.extend(set_aside);
        self.changes.unavailable.extend(unavailable);
        self.copied.extend(other.copied);
        self.left_out.extend(other.left_out);
        self.renamed.extend(other.renamed);
    }

    /// Notes those of the paths at which nothing lies.
    pub(super) async fn note_left_out(&mut self, checkout: &Checkout, mut paths: Vec<String>) {
        let top = checkout.mounted.drive.top.clone();
        self.left_out = blocking(move || {
            paths.retain(|path| top.join(path).symlink_metadata().is_err());
            paths
        })
        .await;
    }

    pub(super) async fn add(&mut self, checkout: &Checkout, mut done: Done) {
        let changes = &mut self.changes;
        for (path, step) in done.steps() {
            let is_put = matches!(step.wish, Wish::Put(Item::File(_) | Item::Link(_)));
            changes.set_aside.extend(matches!(step.present, Present::SetAside).then(|| text(path)));
            match (&step.present, is_put) {
                (Present::Equal(_) | Present::Discard(..) | Present::Link, true) => {
                    changes.replaced.push(text(path))
                }
                (Present::Discard(..) | Present::Link, false) => changes.removed.push(text(path)),
                (_, true) => changes.added.push(text(path)),
                _ => {}
            }
        }
        let is_deleted = |path| done.troubles[path].as_str() == NOT_IN_LIBRARY;
        changes.unavailable.extend(
            done.plan
                .refused
                .iter()
                .filter(|(path, refusal)| **refusal == Refusal::Unavailable && is_deleted(*path))
                .map(|(path, _)| text(path)),
        );
        self.renamed.extend(renamings(&std::mem::take(&mut done.wanted.renamed)));
        if checkout.manner != Manner::Preview {
            let copied = done.document(&checkout.mounted.drive, &checkout.reporter);
            self.copied.extend(Some(copied).filter(|copied| *copied != CopiedDoc::default()));
            self.copied.extend(make_latest(checkout, &done).await.err().map(CopiedDoc::failed));
        }
    }
}

/// Files that got another content back become the latest versions in their shoots, too.
async fn make_latest(checkout: &Checkout, done: &Done) -> Result<(), Failure> {
    let leaving: BTreeMap<_, _> = done
        .steps()
        .filter_map(|(_, step)| step.before.as_ref()?.file().and_then(on_disk))
        .map(|file| (&file.name, file.hash))
        .collect();
    let coming = done.steps().filter_map(|(path, step)| Some((path, step.coming()?)));
    let replacing = coming.filter_map(|(path, file)| {
        let undone = leaving.get(&file.name).filter(|undone| **undone != file.hash)?;
        Some((path, file, Some(*undone)))
    });
    store_as_latest(checkout, replacing.collect()).await
}

/// The same for removed files that were brought back. The owner may have removed them because a later save was damaged.
pub async fn make_revived_latest(checkout: &Checkout, revived: BTreeSet<Path>) -> Result<(), Failure> {
    if revived.is_empty() {
        return Ok(());
    }
    let back =
        checkout.mounted.folder.with(move |folder| folder.recorded(|path, _| revived.contains(path))).await?;
    let there = files(&back).filter(|(_, file)| file.presence == Presence::There);
    store_as_latest(checkout, there.map(|(path, file)| (path, file, None)).collect()).await
}

/// Lists each file anew, as an edit of the given content or else of all versions that its shoot has.
async fn store_as_latest(
    checkout: &Checkout,
    files: Vec<(&Path, &FileItem, Option<Hash>)>,
) -> Result<(), Failure> {
    let folder = &checkout.mounted.folder;
    let mut by_shoot = BTreeMap::<_, (Vec<Source>, Options)>::new();
    for (path, file, undone) in files {
        // The shoot may have another name by now.
        let shoots = shoots_with(&folder.library.engine, Content::of_item(file)).await?;
        let Some(Holder { shoot, .. }) = shoots
            .iter()
            .find(|holder| holder.shoot == file.shoot)
            .or(shoots.first().filter(|first| shoots.iter().all(|other| other.shoot == first.shoot)))
        else {
            continue;
        };
        let (sources, options) = by_shoot.entry(shoot.clone()).or_default();
        sources.push(Source::new(checkout.mounted.drive.at(path), &file.name, file.bytes));
        options.parents.extend(undone.map(|undone| (file.name.clone(), undone)));
    }
    for (shoot, (sources, options)) in by_shoot {
        ingest_files(
            &folder.library,
            &checkout.mounted.drive.top,
            &shoot,
            sources,
            Options { no_working_copy: true, are_edits: true, ..options },
        )
        .await?;
    }
    Ok(())
}
