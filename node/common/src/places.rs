//! A set of files, each named by a roll and its place in that roll's catalog. It holds no names, so it may be stored in plain.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use safelight_proto::id::{Hash, RollId};
use safelight_proto::limit::ENTRIES_MAX;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Runs", into = "Runs")]
pub struct Places(pub BTreeMap<RollId, BTreeSet<u32>>);

/// The evidence that an ingest leaves about its cards.
#[derive(Debug, Clone, Default)]
pub struct CardContents {
    pub places: Places,
    /// Every file was read and stored, and the cards hold nothing else of value.
    pub is_complete: bool,
    /// The readings that looked damaged. The owner may accept them later.
    pub suspects: Vec<ReadingId>,
    pub sources: Sources,
}

/// The cards and folders that an ingest has read, by digests of their paths.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sources(BTreeSet<[u8; 32]>);

impl Sources {
    pub fn new(paths: impl IntoIterator<Item = PathBuf>) -> Self {
        Self(paths.into_iter().map(|path| digest(&path)).collect())
    }

    /// Whether formatting them would destroy the file at `path`.
    pub fn hold(&self, path: &Path) -> bool {
        path.ancestors().any(|above| self.0.contains(&digest(above)))
    }
}

fn digest(path: &Path) -> [u8; 32] {
    Hash::of(path.components().collect::<PathBuf>().as_os_str().as_encoded_bytes()).0
}

/// Identifies one reading of one file, without revealing its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadingId {
    /// The same for every reading of the file.
    pub file: u64,
    pub content: u64,
}

/// The stored form: first and last place of each run. Most sets are whole rolls.
type Runs = Vec<([u8; 32], Vec<(u32, u32)>)>;

impl Places {
    pub fn add(&mut self, roll: RollId, places: impl IntoIterator<Item = u32>) {
        self.0.entry(roll).or_default().extend(places);
    }

    pub fn has(&self, roll: &RollId, place: u32) -> bool {
        self.0.get(roll).is_some_and(|places| places.contains(&place))
    }

    pub fn iter(&self) -> impl Iterator<Item = (RollId, u32)> {
        self.0.iter().flat_map(|(roll, places)| places.iter().map(|place| (*roll, *place)))
    }
}

impl FromIterator<(RollId, u32)> for Places {
    fn from_iter<I: IntoIterator<Item = (RollId, u32)>>(files: I) -> Self {
        let mut all = Self::default();
        files.into_iter().for_each(|(roll, place)| all.add(roll, [place]));
        all
    }
}

impl From<Runs> for Places {
    fn from(stored: Runs) -> Self {
        let run = |(first, last): (u32, u32)| first..=last.min(ENTRIES_MAX as u32);
        Self(
            stored
                .into_iter()
                .map(|(roll, runs)| (RollId(roll), runs.into_iter().flat_map(run).collect()))
                .collect(),
        )
    }
}

impl From<Places> for Runs {
    fn from(places: Places) -> Self {
        let runs = |places: Vec<u32>| {
            places.chunk_by(|a, b| a + 1 == *b).map(|run| (run[0], run[run.len() - 1])).collect()
        };
        places.0.into_iter().map(|(roll, places)| (roll.0, runs(Vec::from_iter(places)))).collect()
    }
}
