//! Brings folders back as they were, into another folder.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Instant;

use safelight_common::units::counted;
use safelight_common::{Failure, Notice, Outcome, RawPath, Reporter, Wanted, blocking, notice};
use safelight_engine::Engine;
use safelight_folders::tree::{Tree, apply, files, is_within, package, path_of};
use safelight_folders::wanted::revive;
use safelight_platform::fs::tags;
use safelight_proto::journal::{FileItem, Item, Presence};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::twins::Twins;
use super::{FolderAt, FolderChoice, Studios, all, left_out};
use crate::checkout::account::{tell_of_damaged, tell_of_untagged, text};
use crate::checkout::contents::{NOT_IN_LIBRARY, Sources};
use crate::checkout::folder::author;
use crate::destination::RestoreTarget;
use crate::restore::document::{FailedFileDoc, RestoreDoc};
use crate::restore::error::RestoringError;
use crate::restore::files::{Folders, WantedFile, sort_for_reading, system_time};
use crate::restore::filter::Filter;
use crate::restore::target::Target;
use crate::restore::work::Work;

/// Brings back working, watched or imported folders: one right below the target, or all, each in a folder of its own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RestoreFolders {
    /// Which.
    #[serde(flatten)]
    pub choice: FolderChoice,
    /// The folder to fill, absolute.
    pub to: RawPath,
    /// Only files whose path matches one of these globs.
    #[serde(default)]
    pub include: Vec<String>,
    /// No file whose path matches one of these globs.
    #[serde(default)]
    pub exclude: Vec<String>,
    /// Only the file or folder at this path. Without a time, also if it was removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub only: Option<String>,
}

pub async fn restore_folders(
    engine: &Arc<Engine>,
    request: RestoreFolders,
    reporter: &Reporter,
) -> Result<Outcome<RestoreDoc>, Failure> {
    let (began, _busy, _reading) = (Instant::now(), engine.scrubs.busy(), engine.volumes.begin("a restore"));
    let (histories, studios) = all(engine).await?;
    let mut exports = Vec::new();
    for (at, below) in with_names(request.choice.among(&histories, &studios)?, &request.choice) {
        let mut export = Export { tree: at.tree(engine).await?, at, below };
        export.announce(&studios, reporter);
        if let FolderChoice { folder: Some(_), from: None, as_of: None } = request.choice {
            let twins = Twins::new(export.at.history.studio, &export.at.history.folder, &histories, &studios);
            export.tree = twins.complete(engine, export.tree, reporter).await?;
        }
        request.only.iter().try_for_each(|path| narrow(&mut export, path))?;
        export.tell_of_exceptions(&export.at.inherited_damage(engine).await?, reporter);
        exports.push(export);
    }
    let sources = Sources::of(engine, exports.iter().flat_map(Export::items).collect()).await?;
    let to = request.to.clone();
    let (target, files, doc, exports, filter) = blocking(move || {
        let (mut filter, mut doc) = (Filter::new(&request.include, &request.exclude), RestoreDoc::default());
        exports
            .iter()
            .flat_map(|export| export.at.files(&export.tree))
            .for_each(|(path, _)| filter.look(&String::from_utf8_lossy(path)));
        let mut files: Vec<_> =
            exports.iter().flat_map(|export| export.wanted(&sources, &mut filter, &mut doc)).collect();
        if let Some(text) = filter.unmatched().next() {
            return Err(RestoringError::NoSuchFile {
                files: format!("'{text}'"),
                whole: "that folder".into(),
            }
            .into());
        }
        sort_for_reading(&mut files);
        let target = open_target(&request.to)?;
        exports
            .iter()
            .filter(|_| filter.is_empty())
            .for_each(|export| export.make_folders(&target, &mut doc));
        Ok::<_, Failure>((target, files, doc, exports, filter))
    })
    .await?;
    let mut work = Work::new(engine, Target::Folder(target.into()), Vec::new(), reporter, "restoring");
    work.doc = doc;
    work.tally.expect(files.len() as u64, files.iter().map(|file| file.wanted.len).sum());
    work.files(files).await?;
    let document = complete(to, exports, filter, work.finish(began).await?, reporter.clone()).await?;
    Ok(Outcome::judged(document.files_failed.is_empty(), document))
}

/// Leaves of an export what lies at `path`, or last lay there.
fn narrow(export: &mut Export, path: &str) -> Result<(), Failure> {
    export
        .tree
        .retain(|key, _| is_within(path_of(key), path.as_bytes()) || package(key) == Some(path.as_bytes()));
    if export.items().next().is_none() {
        let removed = revive(&export.tree, author()?);
        apply(&mut export.tree, removed);
    }
    export.include_freed();
    match export.items().next() {
        Some(_) => Ok(()),
        None => Err(RestoringError::NoSuchFile {
            files: format!("'{path}'"),
            whole: "that folder at that time".into(),
        }
        .into()),
    }
}

/// Adds what comes after the files.
pub(super) async fn complete(
    to: RawPath,
    exports: Vec<Export>,
    mut filter: Filter,
    mut doc: RestoreDoc,
    reporter: Reporter,
) -> Result<RestoreDoc, Failure> {
    blocking(move || {
        let target = open_target(&to)?;
        exports
            .iter()
            .for_each(|export| export.add_links_and_tags(&target, &mut filter, &mut doc, &reporter));
        target
            .finish()
            .map_err(|error| Failure::caused(error, |reason| RestoringError::NotDurable { reason }))?;
        Ok(doc)
    })
    .await
}

/// Blocks.
pub(super) fn open_target(to: &RawPath) -> Result<RestoreTarget, Failure> {
    RestoreTarget::new(to.as_path())
        .map_err(|error| Failure::caused(error, |reason| RestoringError::Target { reason }))
}

/// Each moment with the start of its paths below the target.
pub(crate) fn with_names(moments: Vec<FolderAt>, choice: &FolderChoice) -> Vec<(FolderAt, String)> {
    let mut names = Folders::default();
    let name = |at: FolderAt| {
        let name = names.name(&at.name());
        (at, if choice.folder.is_some() { String::new() } else { name + "/" })
    };
    moments.into_iter().map(name).collect()
}

/// One moment on its way into a target.
pub(crate) struct Export {
    pub at: FolderAt,
    pub tree: Tree,
    /// Stands before each path.
    pub below: String,
}

impl Export {
    /// Says which moment it is, and where it goes.
    pub(crate) fn announce(&self, studios: &Studios, reporter: &Reporter) {
        self.at.announce(studios, reporter);
        if let Some(name) = self.below.strip_suffix('/') {
            reporter.notice(format!("It is restored as the folder {name}."));
        }
    }

    /// The editor knows freed files by their paths, too.
    pub(super) fn include_freed(&mut self) {
        for item in self.tree.values_mut() {
            if let Item::File(file) = item
                && file.presence == Presence::Freed
            {
                file.presence = Presence::Missing;
            }
        }
    }

    pub fn items(&self) -> impl Iterator<Item = &FileItem> {
        self.at.files(&self.tree).map(|(_, file)| file)
    }

    /// Tells of the files that look damaged, and of those that stay in the library.
    pub fn tell_of_exceptions(&self, inherited: &Tree, reporter: &Reporter) {
        tell_of_damaged(&self.tree, inherited, reporter);
        let freed = files(&self.tree).filter(|(_, file)| file.presence == Presence::Freed).count() as u64;
        if freed > 0 {
            let files = counted(freed, "file that was", "files that were");
            reporter.notice(format!(
                "Skipped {files} that you freed in {}. To get freed files back, restore their shoots.",
                self.at.path()
            ));
        }
    }

    /// The files to write. Notes those that cannot come, and what was never kept.
    pub fn wanted(&self, sources: &Sources, filter: &mut Filter, doc: &mut RestoreDoc) -> Vec<WantedFile> {
        doc.left_out.extend(left_out(&self.tree).map(|path| format!("{}{path}", self.below)));
        let files =
            self.at.files(&self.tree).filter(|(path, _)| filter.wants(&String::from_utf8_lossy(path)));
        files.filter_map(|(path, file)| self.file(path, file, sources, doc)).collect()
    }

    /// What to write at one path. Notes it if the library does not have the file.
    pub fn file(
        &self,
        path: &[u8],
        item: &FileItem,
        sources: &Sources,
        doc: &mut RestoreDoc,
    ) -> Option<WantedFile> {
        let path = [self.below.as_bytes(), path].concat();
        let shown = String::from_utf8_lossy(&path).into_owned();
        let wanted = Wanted {
            len: item.bytes,
            hash: item.hash,
            modified: system_time(item.modified_ns),
            rights: item.rights,
        };
        let earlier = sources.earlier.of(item.hash, &item.name);
        let file = WantedFile { earlier, ..WantedFile::new(shown, path, wanted, sources.places(item.hash)) };
        if sources.located.contains_key(&item.hash) {
            return Some(file);
        }
        doc.files_failed.push(FailedFileDoc { path: file.shown.clone(), error: NOT_IN_LIBRARY.into() });
        file.stand_in()
    }

    /// Tells what the target cannot hold of them. Blocks.
    pub fn add_links_and_tags(
        &self,
        target: &RestoreTarget,
        filter: &mut Filter,
        doc: &mut RestoreDoc,
        reporter: &Reporter,
    ) {
        let renamed: HashMap<_, _> =
            doc.renamed.iter().map(|file| (&file.path, file.written_as.as_bytes())).collect();
        let failed: HashSet<_> = doc.files_failed.iter().map(|file| file.path.clone()).collect();
        let mut untagged = Vec::new();
        for (path, item) in self.tree.iter().filter(|(path, _)| filter.wants(&text(path))) {
            let path = [self.below.as_bytes(), path].concat();
            let tags = match item {
                Item::File(file) if matches!(file.presence, Presence::There | Presence::Missing) => {
                    &file.tags
                }
                Item::Folder(folder) => &folder.tags,
                Item::Link(to) => {
                    let error = target.make_link(&path, to).err().map(|error| {
                        notice!("this symbolic link cannot be made here: {}", Notice::of_error(&error))
                    });
                    doc.files_failed.extend(error.map(|error| FailedFileDoc { path: text(&path), error }));
                    continue;
                }
                _ => continue,
            };
            if !tags.is_empty() && !failed.contains(&text(&path)) {
                let open = target.open(renamed.get(&text(&path)).copied().unwrap_or(&path));
                untagged.extend(
                    open.is_none_or(|open| tags::write(&open, tags, &Vec::new()).is_err())
                        .then(|| text(&path)),
                );
            }
        }
        tell_of_untagged(&untagged, reporter);
    }

    /// Makes its folders, also the empty ones. Blocks.
    pub fn make_folders(&self, target: &RestoreTarget, doc: &mut RestoreDoc) {
        for (path, item) in &self.tree {
            let path = [self.below.as_bytes(), path].concat();
            if let Item::Folder(folder) = item
                && let Err(error) = target.make_folder(&path, folder.mode)
            {
                doc.files_failed.push(FailedFileDoc {
                    path: String::from_utf8_lossy(&path).into_owned(),
                    error: Notice::of_error(&error),
                });
            }
        }
    }
}
