//! A round is recorded only at its end. It notes the new files that it has stored so far, so that none is read again after a restart.

use safelight_common::{Content, Failure};
use safelight_folders::scan::Scan;
use safelight_folders::settling::Reading;
use safelight_folders::tree::{Path, Tree, files};
use safelight_proto::journal::Item;

use super::round::Round;
use super::watcher::Watcher;
use crate::lookup::custody::{Custody, custody, is_recoverable};

impl Round<'_> {
    /// Notes those of `paths` that are new and stored. Edits and damaged files are left out, since their readings decide more.
    pub async fn note_progress(&self, paths: &[Path]) {
        let mut stored = Tree::new();
        for path in
            paths.iter().filter(|path| self.scan.record(path).is_none() && !self.copies.contains_key(*path))
        {
            let is_plain = |read: &&Reading| {
                read.is_stored && !read.is_flawed && !read.is_blank && read.likeness.is_none()
            };
            let read = self.settling.reading(path).filter(is_plain);
            stored.extend(read.map(|read| (path.clone(), Item::File(read.file.clone()))));
        }
        let noted =
            self.folder.with(move |folder| Ok(folder.store().add_unrecorded_files(folder.id, &stored)?));
        if let Err(failure) = noted.await {
            tracing::debug!(%failure, "these files are read again if the round is interrupted");
        }
    }
}

impl Watcher {
    /// Marks the files as stored that an interrupted round has noted, if they are unchanged and the library still has them.
    pub async fn resume_round(&mut self, scan: &Scan) -> Result<(), Failure> {
        let mut stored = self.folder.with(|folder| Ok(folder.store().unrecorded_files(folder.id)?)).await?;
        stored.retain(|path, item| {
            let is_unchanged =
                scan.stat(path).zip(item.file()).is_some_and(|(stat, file)| stat.matches(file));
            is_unchanged && scan.record(path).is_none() && self.settling.reading(path).is_none()
        });
        if stored.is_empty() {
            return Ok(());
        }
        let contents = files(&stored).map(|(_, file)| Content::of_item(file)).collect();
        let custody = custody(&self.folder.library.engine, contents, is_recoverable).await?;
        for (path, file) in files(&stored).filter(|(_, file)| custody[&file.hash] == Custody::Kept) {
            let reading = Reading {
                file: file.clone(),
                is_flawed: false,
                is_blank: false,
                is_known: false,
                is_stored: true,
                likeness: None,
            };
            self.settling.note(path, Some(reading));
        }
        Ok(())
    }

    /// Call it after a round has recorded its files.
    pub async fn forget_progress(&self) {
        let cleared = self.folder.with(|folder| {
            if !folder.store().unrecorded_files(folder.id)?.is_empty() {
                folder.store().clear_unrecorded_files(folder.id)?;
            }
            Ok(())
        });
        if let Err(failure) = cleared.await {
            tracing::debug!(%failure, "the notes of a finished round are cleared after the next one");
        }
    }
}
