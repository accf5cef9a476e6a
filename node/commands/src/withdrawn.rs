//! What the owner has withdrawn on this computer: links, passwords, sessions, certificate authorities, and trust in a studio.
//!
//! The record is written before the thing itself is removed, and travels with the set-up. So no copy of an earlier set-up brings it back.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;
use safelight_common::{Failure, Reporter, wall_millis};
use safelight_engine::Engine;
use safelight_proto::id::NodeId;
use safelight_store::{Store, StoreError};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub const KEY: &str = "withdrawn";
/// Beyond so many marks the oldest are forgotten.
const MAX_MARKS: usize = 20_000;
/// With less room on every drive, a page of the journal may not fit.
const MIN_ROOM_BYTES: u64 = 1 << 20;
pub(crate) const UNSENT: &str = "Your other computers do not know yet which links and sign-ins you ended. This \
 computer needs a backup drive with free space to tell them, so plug one in or add one";

/// Held from reading a document until it is written.
static CHANGING: Mutex<()> = Mutex::new(());

/// Stands for something that lets somebody in, and tells nothing of it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Mark(String);

impl Mark {
    /// `unique` is a link's id, the salted hash of a password, the hash of a cookie, or an authority's PEM.
    pub fn of(unique: &str) -> Self {
        Self(blake3::hash(unique.as_bytes()).to_hex()[..16].to_owned())
    }
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Withdrawn {
    /// The oldest first.
    pub marks: Vec<Mark>,
    /// The ids of studios that were stolen or removed, each with when that was said.
    pub stolen: BTreeMap<String, u64>,
}

impl Withdrawn {
    pub fn here(store: &Store) -> Self {
        store.document(KEY)
    }

    pub fn add_thefts(&mut self, stolen: BTreeMap<String, u64>) {
        for (studio, at_ms) in stolen {
            self.stolen.entry(studio).or_insert(at_ms);
        }
    }

    /// Whether an `earlier` record of this computer has more, as after its data folder was put back from a backup.
    pub fn has_forgotten(&self, earlier: &Self) -> bool {
        let own = BTreeSet::from_iter(&self.marks);
        (self.marks.len() < MAX_MARKS && earlier.marks.iter().any(|mark| !own.contains(mark)))
            || earlier.stolen.keys().any(|studio| !self.stolen.contains_key(studio))
    }
}

/// Records marks durably. Blocks.
pub fn record(store: &Store, marks: impl IntoIterator<Item = Mark>) -> Result<(), StoreError> {
    change_document(store, KEY, |all: &mut Withdrawn| {
        let mut known: BTreeSet<Mark> = all.marks.iter().cloned().collect();
        all.marks.extend(marks.into_iter().filter(|mark| known.insert(mark.clone())));
        all.marks.drain(..all.marks.len().saturating_sub(MAX_MARKS));
    })
}

/// Records durably that somebody else may have a studio. Blocks.
pub fn record_theft(store: &Store, studio: NodeId) -> Result<(), StoreError> {
    change_document(store, KEY, |all: &mut Withdrawn| {
        all.stolen.entry(studio.to_string()).or_insert_with(wall_millis);
    })
}

/// Records all of an `earlier` record again, durably. Blocks.
pub fn record_again(store: &Store, earlier: Withdrawn) -> Result<(), StoreError> {
    record(store, earlier.marks)?;
    change_document(store, KEY, |all: &mut Withdrawn| all.add_thefts(earlier.stolen))
}

/// Whether this is a studio whose withdrawals cannot travel, since none of its drives takes its set-up.
pub(crate) async fn is_stuck_here(engine: &Engine) -> Result<bool, Failure> {
    Ok(engine.has_reading_key() && engine.rooms().await?.values().all(|(_, room)| *room < MIN_ROOM_BYTES))
}

/// For a command that has just withdrawn something.
pub(crate) async fn tell_if_stuck(engine: &Engine, reporter: &Reporter) -> Result<(), Failure> {
    if is_stuck_here(engine).await? {
        reporter.notice(format!("Note that {UNSENT}."));
    }
    Ok(())
}

/// Changes a document durably, and writes nothing if it stays the same. Blocks.
pub fn change_document<T: Clone + Default + PartialEq + Serialize + DeserializeOwned>(
    store: &Store,
    key: &str,
    change: impl FnOnce(&mut T),
) -> Result<(), StoreError> {
    let _alone = CHANGING.lock();
    let before: T = store.document(key);
    let mut after = before.clone();
    change(&mut after);
    if after == before { Ok(()) } else { store.keep_document(key, &after) }
}
