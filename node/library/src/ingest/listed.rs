//! Files that a shoot has by the look of them: name, size and date. That is enough to pass a file over, and never to call a card safe.

use std::collections::HashMap;
use std::sync::Arc;

use safelight_common::{Content, Failure};
use safelight_engine::Engine;
use safelight_platform::fs::times::Times;

use super::survey::Source;
use crate::catalogs::{local_catalogs, local_catalogs_by_id};
use crate::lookup::custody::{Custody, custody, is_readable};
use crate::shoots::rolls_named;

/// The rule for files that are in the trash: an import does not undo a delete.
pub const DELETED: &str = "that you deleted from the library";

/// Name in the shoot, length, and modification time in nanoseconds since 1970.
type Looks = (Vec<u8>, u64, Option<i64>);

/// All files that were taken into a shoot, also those that were moved or deleted since.
#[derive(Default)]
pub struct Listed(HashMap<Looks, ListedFile>);

#[derive(Debug, Clone, Copy)]
pub struct ListedFile {
    pub content: Content,
    pub custody: Custody,
    ingested_ms: u64,
}

impl ListedFile {
    /// Whether a file was last written before this one was taken in. An edit can keep size and date, but not this.
    pub fn is_newer_than(&self, file: Times) -> bool {
        file.changed_ns / 1_000_000 <= self.ingested_ms as i64
    }
}

impl Listed {
    /// Catalogs that are not here name no files.
    pub async fn of(engine: &Arc<Engine>, shoot: &str) -> Result<Self, Failure> {
        let (asked, name) = (Arc::clone(engine), shoot.to_owned());
        let rolls = engine.core.ask(move |node| {
            // A parcel may be refused, or has been: its files are read, which accepts it or stores them anew.
            let rolls = rolls_named(node, &asked, &name);
            rolls
                .filter(|roll| node.manifest().unaccepted_from(&roll.roll).is_none())
                .cloned()
                .collect::<Vec<_>>()
        });
        let rolls = rolls.await?;
        if rolls.is_empty() || engine.reading_key.is_none() {
            return Ok(Self::default());
        }
        let mut catalogs = local_catalogs(engine, &rolls).await?;
        // What was deleted before the shoot got this name is in its old lists alone.
        let moved =
            catalogs.iter().flat_map(|(_, list)| &list.entries).filter_map(|entry| entry.details.moved_from);
        let old = moved.map(|(roll, _)| roll).collect();
        catalogs.extend(local_catalogs_by_id(engine, old).await?);
        catalogs.sort_by_key(|(_, catalog)| catalog.ingested_ms);
        let contents = catalogs.iter().flat_map(|(_, catalog)| &catalog.entries).map(Content::of).collect();
        let (custody, mut files) = (custody(engine, contents, is_readable).await?, HashMap::new());
        for (_, catalog) in catalogs {
            for entry in &catalog.entries {
                let (content, custody) = (Content::of(entry), custody[&entry.hash]);
                let file = ListedFile { content, custody, ingested_ms: entry.ingested_ms(&catalog) };
                files.insert((entry.path_bytes().to_vec(), entry.bytes, entry.modified_ns), file);
            }
        }
        Ok(Self(files))
    }

    /// The file that looked like this one when it was taken in.
    pub fn like(&self, source: &Source, modified_ns: i64) -> Option<ListedFile> {
        self.0.get(&(source.name_bytes().to_vec(), source.len, Some(modified_ns))).copied()
    }

    /// The same, if there is nothing to take in: the library can read it, or it is in the trash. Blocks.
    pub fn passes_over(&self, source: &Source) -> Option<ListedFile> {
        let times = Times::at(&source.path, &source.path.metadata().ok()?);
        let file = self
            .like(source, times.modified_ns)
            .filter(|file| matches!(file.custody, Custody::Kept | Custody::Deleted))?;
        let is_equal = || Content::read(&source.path).is_ok_and(|content| content == file.content);
        (file.is_newer_than(times) || is_equal()).then_some(file)
    }
}
