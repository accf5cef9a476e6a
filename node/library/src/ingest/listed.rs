//! Files that a shoot has by the look of them: name, size and date. That is enough to pass a file over, and never to call a card safe.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use safelight_common::{Content, Failure};
use safelight_core::files::Rank;
use safelight_engine::Engine;
use safelight_platform::fs::times::{Times, modified_ns};
use safelight_proto::catalog::{Catalog, Entry};
use safelight_proto::id::{Hash, RollId};

use super::survey::Source;
use crate::catalogs::{local_catalogs, local_catalogs_by_id};
use crate::lookup::custody::{Custody, custody, is_readable, is_recoverable};
use crate::shoots::rolls_named;

/// The rule for files that are in the trash: an import does not undo a delete.
pub const DELETED: &str = "that you deleted from the library";

/// Name in the shoot, length, and modification time in nanoseconds since 1970.
type Looks = (Vec<u8>, u64, Option<i64>);

/// All files that were taken into a shoot, also those that were moved or deleted since.
#[derive(Default)]
pub struct Listed {
    files: HashMap<Looks, ListedFile>,
    /// Those in the trash, by name and length alone.
    deleted: HashMap<(Vec<u8>, u64), Content>,
    /// The length and the hash of the first bytes of each file.
    heads: HashSet<(u64, [u8; 16])>,
}

#[derive(Debug, Clone, Copy)]
pub struct ListedFile {
    pub content: Content,
    pub custody: Custody,
    /// `None` where its date proves nothing.
    ingested_ms: Option<u64>,
}

impl ListedFile {
    /// Whether a file was last written before this one was taken in. An edit can keep size and date, but not this.
    pub fn is_newer_than(&self, file: Times) -> bool {
        self.ingested_ms.is_some_and(|ingested_ms| file.changed_ns / 1_000_000 <= ingested_ms as i64)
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
        if rolls.is_empty() || !engine.has_reading_key() {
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
        let mut custody = custody(engine, contents, is_readable).await?;
        let is_doubted =
            |entry: &Entry| matches!(custody.get(&entry.hash), Some(Custody::Absent | Custody::Lost));
        let deleted = in_trash(engine, &catalogs, is_doubted).await?;
        custody.extend(deleted.into_iter().map(|hash| (hash, Custody::Deleted)));
        let mut listed = Self::default();
        for (_, catalog) in catalogs {
            for entry in &catalog.entries {
                let (content, custody) = (Content::of(entry), custody[&entry.hash]);
                let file = ListedFile { content, custody, ingested_ms: Some(entry.ingested_ms(&catalog)) };
                if custody == Custody::Deleted {
                    listed.deleted.insert((entry.path_bytes().to_vec(), entry.bytes), content);
                }
                listed.heads.insert((entry.bytes, entry.head));
                listed.files.insert((entry.path_bytes().to_vec(), entry.bytes, entry.modified_ns), file);
            }
        }
        Ok(listed)
    }

    /// The file that looked like this one when it was taken in.
    pub fn like(&self, source: &Source, modified_ns: i64) -> Option<ListedFile> {
        self.files.get(&(source.name_bytes().to_vec(), source.len, Some(modified_ns))).copied()
    }

    /// Whether the shoot has had this file. If its date differs, its first bytes decide: FAT and exFAT shift dates by hours when
    /// the time zone changes. Blocks.
    pub fn recognises(&self, source: &Source) -> bool {
        let has_head =
            || Content::read_head(&source.path).is_ok_and(|head| self.heads.contains(&(source.len, head)));
        source.path.metadata().is_ok_and(|meta| self.like(source, modified_ns(&meta)).is_some()) || has_head()
    }

    /// Like [`Self::like`], or else a deleted file of another date, as after copying a folder. That one has to be compared by its content.
    pub fn like_or_deleted(&self, source: &Source, modified_ns: i64) -> Option<ListedFile> {
        self.like(source, modified_ns).or_else(|| {
            let content = *self.deleted.get(&(source.name_bytes().to_vec(), source.len))?;
            Some(ListedFile { content, custody: Custody::Deleted, ingested_ms: None })
        })
    }

    /// The same, if there is nothing to take in: the library can read it, or it is in the trash. Blocks.
    pub fn passes_over(&self, source: &Source) -> Option<ListedFile> {
        // An empty photo is reported by every import.
        if source.len == 0 && Rank::of(source.name_bytes()) < Rank::Sidecar {
            return None;
        }
        let times = Times::at(&source.path, &source.path.metadata().ok()?);
        let file = self
            .like_or_deleted(source, times.modified_ns)
            .filter(|file| matches!(file.custody, Custody::Kept | Custody::Deleted))?;
        let is_equal = || Content::read(&source.path).is_ok_and(|content| content == file.content);
        (file.is_newer_than(times) || is_equal()).then_some(file)
    }
}

/// The doubted contents that the records call deleted from these lists, and that the trash can give back. That holds whichever
/// drives answer now, and also for lists that were deleted before this computer could index them.
async fn in_trash(
    engine: &Arc<Engine>,
    catalogs: &[(RollId, Catalog)],
    is_doubted: impl Fn(&Entry) -> bool,
) -> Result<BTreeSet<Hash>, Failure> {
    let own = lines(catalogs.iter().map(|(roll, list)| (roll, list)), is_doubted);
    if own.is_empty() {
        return Ok(BTreeSet::new());
    }
    let asked = engine.core.ask(move |node| {
        let manifest = node.manifest();
        let (shown, mut gone): (Vec<Line>, Vec<Line>) =
            own.into_iter().partition(|line| manifest.shown_by(&line.roll, line.place).is_some());
        let shown: BTreeSet<Hash> = shown.iter().map(|line| line.hash).collect();
        gone.retain(|line| !shown.contains(&line.hash));
        let mut held: BTreeSet<RollId> = gone.iter().flat_map(|line| line.needs.clone()).collect();
        held.retain(|roll| is_recoverable(node, roll));
        gone.retain(|line| line.needs.iter().all(|roll| held.contains(roll)));
        let referring =
            held.iter().flat_map(|roll| manifest.referring_to(roll)).map(|list| list.roll).collect();
        (gone.iter().map(|line| line.hash).collect::<BTreeSet<_>>(), referring)
    });
    let (mut deleted, referring) = asked.await?;
    // A file that was moved to another shoot leaves its list in the same way.
    let lists = local_catalogs_by_id(engine, referring).await?;
    let moved =
        lines(lists.iter(), |entry| entry.details.moved_from.is_some() && deleted.contains(&entry.hash));
    let asked = engine.core.ask(move |node| {
        for line in moved.iter().filter(|line| node.manifest().shown_by(&line.roll, line.place).is_some()) {
            deleted.remove(&line.hash);
        }
        deleted
    });
    Ok(asked.await?)
}

/// An entry of a list.
struct Line {
    roll: RollId,
    place: u32,
    hash: Hash,
    /// The rolls that have its bytes.
    needs: Vec<RollId>,
}

fn lines<'a>(
    lists: impl Iterator<Item = (&'a RollId, &'a Catalog)>,
    is_wanted: impl Fn(&Entry) -> bool,
) -> Vec<Line> {
    let mut lines = Vec::new();
    for (roll, list) in lists {
        for (place, entry) in (0..).zip(&list.entries).filter(|(_, entry)| is_wanted(entry)) {
            let needs = entry.extents.iter().map(|extent| extent.roll.unwrap_or(*roll)).collect();
            lines.push(Line { roll: *roll, place, hash: entry.hash, needs });
        }
    }
    lines
}
