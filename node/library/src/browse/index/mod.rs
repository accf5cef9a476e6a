//! The files of a shoot in a form that is searched as it is read: some 60 bytes each, in the cache rather than in memory.
//!
//! An index is named by the rolls and deletions that it was made from, and is made anew when its files move in folders.
//!
//! ```text
//! length u32 | summary as JSON | a row for each file | the names, one after the other
//! ```

mod builder;

use std::ops::Range;
use std::sync::Arc;

use clap::ValueEnum;
use safelight_common::{Failure, blocking};
use safelight_proto::catalog::{Marks, Position};
use serde::{Deserialize, Serialize};

pub use self::builder::Builder;
use super::old_sidecars;
use crate::catalogs::local_catalogs;
use crate::context::Library;
use crate::layout::Revisions;
use crate::listing::kind::Kind;
use crate::listing::sections::Sections;
use crate::listing::{Listing, Lists};
use crate::shoots::ShootView;

const ROW_BYTES: usize = 37;
/// The latitude of a file that tells none.
const NOWHERE: i32 = i32::MIN;

/// Summary of all files of a shoot.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Summary {
    files: usize,
    /// Of the shoot's files in folders.
    #[serde(default)]
    revision: u64,
    /// When its first and last photo were taken. Guessed dates count only where there are no others.
    pub taken_ms: Option<(i64, i64)>,
    /// When the one in the middle was: a few photos with a wrong clock do not move that.
    pub middle_ms: Option<i64>,
    /// The path of a photo with a thumbnail, from the middle of the shoot.
    pub cover: Option<String>,
    pub cameras: Vec<String>,
    /// The first few files that have two edits which knew nothing of each other.
    pub conflicts: Vec<String>,
}

pub struct Index<'a> {
    pub summary: Summary,
    rows: &'a [[u8; ROW_BYTES]],
    /// Of each file its path, its label and keywords as lines, its path in a folder if that has another name, and the
    /// [`spellings`](crate::spelling::spellings) of any that is not ASCII; each
    /// ends with a zero.
    pub names: &'a [u8],
}

/// One file. A sidecar has the date, camera, position and marks of its photo.
pub struct Row {
    /// Its part of the names.
    pub names: Range<usize>,
    pub bytes: u64,
    pub taken_ms: i64,
    pub position: Option<Position>,
    /// Which of the summary's.
    pub camera: u16,
    pub kind: Kind,
    pub is_guessed: bool,
    /// The first file of its photo. The others follow it.
    pub is_first: bool,
    /// Some file of its photo has a thumbnail.
    pub has_thumbnail: bool,
    pub is_culled: bool,
    pub stars: u8,
}

impl<'a> Index<'a> {
    pub fn read(bytes: &'a [u8]) -> Option<Self> {
        let (length, rest) = bytes.split_first_chunk()?;
        let (summary, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        let summary: Summary = serde_json::from_slice(summary).ok()?;
        let (rows, names) = rest.split_at_checked(summary.files * ROW_BYTES)?;
        Some(Self { summary, rows: rows.as_chunks().0, names })
    }

    /// In the order in which they were taken in and taken.
    pub fn rows(&self) -> impl Iterator<Item = Row> {
        self.rows.iter().map(Row::read)
    }

    pub fn path(&self, row: &Row) -> String {
        path_in(self.names, row)
    }

    pub fn today(&self, row: &Row) -> Option<String> {
        let path = self.names[row.names.clone()].split(|byte| *byte == 0).nth(2)?;
        (!path.is_empty()).then(|| String::from_utf8_lossy(path).into_owned())
    }

    pub fn marks(&self, row: &Row) -> Marks {
        let lines = self.names[row.names.clone()].split(|byte| *byte == 0).nth(1);
        let lines = String::from_utf8_lossy(lines.unwrap_or_default());
        let mut lines = lines.lines().map(str::to_owned);
        Marks { stars: row.stars, label: lines.next().unwrap_or_default(), keywords: lines.collect() }
    }
}

impl Row {
    fn write(&self, into: &mut Vec<u8>) {
        let position = self.position.map_or([NOWHERE; 2], |at| [at.latitude, at.longitude]);
        into.extend([self.names.start as u32, self.names.end as u32].map(u32::to_le_bytes).as_flattened());
        into.extend(self.bytes.to_le_bytes());
        into.extend(self.taken_ms.to_le_bytes());
        into.extend(position.map(i32::to_le_bytes).as_flattened());
        into.extend(self.camera.to_le_bytes());
        let flags = u8::from(self.is_guessed)
            | u8::from(self.is_first) << 1
            | u8::from(self.has_thumbnail) << 2
            | u8::from(self.is_culled) << 3;
        into.extend([self.kind as u8, flags, self.stars]);
    }

    #[inline]
    fn read(row: &[u8; ROW_BYTES]) -> Self {
        let (fours, eights) = (row.as_chunks::<4>().0, row.as_chunks::<8>().0);
        let (latitude, longitude) = (i32::from_le_bytes(fours[6]), i32::from_le_bytes(fours[7]));
        Self {
            names: u32::from_le_bytes(fours[0]) as usize..u32::from_le_bytes(fours[1]) as usize,
            bytes: u64::from_le_bytes(eights[1]),
            taken_ms: i64::from_le_bytes(eights[2]),
            position: (latitude != NOWHERE).then_some(Position { latitude, longitude }),
            camera: u16::from_le_bytes([row[32], row[33]]),
            kind: Kind::value_variants().get(usize::from(row[34])).copied().unwrap_or_default(),
            is_guessed: row[35] & 1 != 0,
            is_first: row[35] & 2 != 0,
            has_thumbnail: row[35] & 4 != 0,
            is_culled: row[35] & 8 != 0,
            stars: row[36],
        }
    }
}

fn path_in(names: &[u8], row: &Row) -> String {
    let path = names[row.names.clone()].split(|byte| *byte == 0).next();
    String::from_utf8_lossy(path.unwrap_or_default()).into_owned()
}

/// Cache key of a shoot's index. It changes with the files that the shoot shows.
pub fn name(shoot: &ShootView) -> String {
    let mut hasher = blake3::Hasher::new();
    for roll in &shoot.rolls {
        hasher.update(&roll.catalog_hash.0);
        for place in shoot.hidden.get(&roll.roll).into_iter().flatten() {
            hasher.update(&place.to_le_bytes());
        }
    }
    format!("index5-{}", &hasher.finalize().to_hex()[..32])
}

/// The files of a shoot; nothing while one of its lists is still on its way here.
pub async fn listing(library: &Arc<Library>, shoot: &ShootView) -> Result<Option<Listing>, Failure> {
    let lists = local_catalogs(&library.engine, &shoot.rolls).await?;
    if lists.len() < shoot.rolls.len() {
        return Ok(None);
    }
    Ok(Some(with_old_marks(library, Lists::of(&library.engine, shoot, lists).await?).await))
}

/// Lists the files, with the marks of their [`old_sidecars`].
pub async fn with_old_marks(library: &Arc<Library>, mut lists: Lists) -> Listing {
    let library = Arc::clone(library);
    blocking(move || {
        old_sidecars::apply(&library, &mut lists);
        lists.listing()
    })
    .await
}

/// Makes the index of a shoot, and keeps it where there is room. Returns nothing while one of its lists is still on its way here.
pub async fn make(library: &Arc<Library>, shoot: &ShootView) -> Result<Option<Vec<u8>>, Failure> {
    let mut sections = Sections::of(&library.engine, shoot).await?;
    if !sections.is_complete {
        return Ok(None);
    }
    let mut builder = Builder::default();
    while let Some(lists) = sections.next().await? {
        builder = builder.add(library, shoot, with_old_marks(library, lists).await).await;
    }
    Ok(Some(builder.keep(library, shoot).await))
}

/// Shows `look` the index of each shoot in turn, or that it cannot be made yet. Blocks, on a thread of the runtime.
pub fn for_each_index(
    library: &Arc<Library>,
    shoots: &[ShootView],
    mut look: impl FnMut(&ShootView, Option<Index<'_>>),
) -> Result<(), Failure> {
    let (runtime, mut buffer) = (tokio::runtime::Handle::current(), Vec::new());
    let revisions = Revisions::read(&library.engine.store)?;
    for shoot in shoots {
        if let Some(index) = library.cache.get(&name(shoot), &mut buffer).and_then(Index::read)
            && index.summary.revision == revisions.of(&library.engine, shoot)
        {
            look(shoot, Some(index));
            continue;
        }
        let made = runtime.block_on(make(library, shoot))?;
        look(shoot, made.as_deref().and_then(Index::read));
    }
    Ok(())
}

/// The shoots with their summaries; none on a vault.
pub async fn summaries(
    library: &Arc<Library>,
    shoots: Vec<ShootView>,
) -> Result<Vec<(ShootView, Summary)>, Failure> {
    let (library, mut all) = (Arc::clone(library), Vec::new());
    if !library.engine.has_reading_key() {
        return Ok(all);
    }
    blocking(move || {
        for_each_index(&library, &shoots, |shoot, index| {
            all.extend(index.map(|index| (shoot.clone(), index.summary)))
        })?;
        Ok(all)
    })
    .await
}
