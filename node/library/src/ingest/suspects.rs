//! Files that are stored as they were read, although the reading looks wrong. The reader may be at fault, so their card has to be
//! kept until they are read whole or the owner accepts them.
//!
//! The backlog remembers each under an [`Inlet::Suspect`] of its own. They are backed up, so they do not lower the library's verdict.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use safelight_common::notice::public;
use safelight_common::units::{counted, quoted};
use safelight_common::{Notice, ReadingId, Step, notice};
use safelight_proto::catalog::Entry;
use safelight_proto::id::Hash;
use safelight_store::db::backlog::{Gap, Inlet};

use super::batch::Tally;
use super::damage::Damage;
use super::survey::Source;
use crate::backlog::{Backlog, Gaps, file_gap, mark_of};
use crate::context::Library;

/// The notice code of an empty photo or film.
pub const EMPTY: &str = "file-empty";

/// A file of a card is known by its name and date, since the card may be mounted elsewhere next time. Others are known by their path.
pub(super) fn reading_id(source: &Source, file: &Entry, is_card: bool) -> ReadingId {
    let key = if is_card {
        let name = source.path.file_name().unwrap_or_default().as_encoded_bytes();
        Hash::of(&[name, &file.modified_ns.unwrap_or(0).to_le_bytes()].concat())
    } else {
        Hash::of(source.path.as_os_str().as_encoded_bytes())
    };
    ReadingId { file: mark_of(key), content: mark_of(file.hash) }
}

/// The suspect readings by their content.
pub(super) struct Readings(BTreeMap<u64, bool>);

impl Readings {
    pub fn of(backlog: &Backlog) -> Self {
        let inlets = backlog.inlets().into_iter().filter(|inlet| matches!(inlet, Inlet::Suspect(_)));
        let mut all = BTreeMap::new();
        for gap in inlets.flat_map(|inlet| backlog.gaps(&inlet).into_values()) {
            if let Some(content) = gap.mark {
                *all.entry(content).or_insert(true) &= gap.is_left_out;
            }
        }
        Self(all)
    }

    /// Whether the owner has accepted this content. `None` if this computer never suspected it.
    pub fn is_accepted(&self, hash: Hash) -> Option<bool> {
        self.0.get(&mark_of(hash)).copied()
    }
}

pub(super) fn is_accepted(id: ReadingId, backlog: &Backlog) -> bool {
    let gaps = backlog.gaps(&Inlet::Suspect(id.file));
    gaps.values().any(|gap| gap.is_left_out && gap.mark == Some(id.content))
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Suspicion {
    Damaged(Damage),
    /// The card gave other bytes for this file before.
    Differs,
}

impl Suspicion {
    pub fn reason(self) -> Notice {
        match self {
            Self::Damaged(Damage::Empty) => notice!("it is empty").coded(EMPTY),
            Self::Damaged(Damage::CutShort) => notice!("file-cut-short", "it is cut short"),
            Self::Damaged(Damage::Zeroed) => notice!("file-zeroed", "part or all of it is zeros"),
            Self::Differs => notice!(
                "file-differs",
                "it differs from an earlier import of the same file. Both are kept, and the earlier one keeps its name"
            ),
        }
    }
}

#[derive(Debug, Clone)]
pub struct Suspect {
    /// The index of the named path that the file belongs to.
    pub root: usize,
    pub path: String,
    pub id: ReadingId,
    pub suspicion: Suspicion,
    pub is_on_card: bool,
}

/// Records the suspects of an ingest, and forgets earlier suspicions of the files that it read whole.
pub(super) async fn report(library: &Library, taken: &Tally, shoot: &str) {
    let known: BTreeSet<Inlet> = library.backlog.inlets().into_iter().collect();
    let cleared = taken.whole.iter().map(|file| Inlet::Suspect(*file)).filter(|inlet| known.contains(inlet));
    let mut news: BTreeMap<Inlet, Gaps> = cleared.map(|inlet| (inlet, Gaps::new())).collect();
    let import = library.backlog.last_card_import(|_, _| true).map_or(0, |last| last + 1);
    for Suspect { path, id, suspicion, is_on_card, .. } in &taken.suspects {
        let gap = Gap {
            mark: Some(id.content),
            card_import: is_on_card.then_some(import),
            is_left_out: is_accepted(*id, &library.backlog),
            ..file_gap(suspicion.reason(), Some(shoot))
        };
        news.entry(Inlet::Suspect(id.file)).or_default().insert(path.clone(), gap);
    }
    if !news.is_empty() {
        library.backlog.report(news.into_iter().collect()).await;
    }
}

/// Why a card with so many suspect files has to be kept, and what to do about it.
pub(super) fn advice(files: u64, card: &str) -> Notice {
    notice!(
        "card-damaged",
        "{} damaged, and the card reader may be at fault. Import the card again with another reader. If that gives the same \
         result, accept the files as they are: `{}`",
        public(&counted(files, "file looks", "files look")),
        Step::AcceptDamaged { path: quoted(Path::new(card)) }
    )
}

pub(super) fn other_copies(files: u64) -> Notice {
    notice!(
        "other-copies",
        "{} from an earlier import with the same name, date and size. Both are kept, and the earlier one keeps its name.",
        public(&counted(files, "file differs", "files differ"))
    )
}

/// The warning for `status`, while there are suspect files that the owner has not accepted.
pub fn warning(backlog: &Backlog) -> Option<Notice> {
    let paths = backlog.suspects();
    let first = Path::new(paths.first()?);
    // A folder further out could reach other cards, and files that are not backed up.
    let folder = first.parent().filter(|_| paths.len() > 1).unwrap_or(first);
    Some(notice!(
        "damaged-files",
        "{} damaged when imported, starting with {}. If you still have the card, keep it and import it again with another \
         reader. If there is no better copy, accept the files as they are: `{}`",
        public(&counted(paths.len() as u64, "file looked", "files looked")),
        first,
        Step::AcceptDamaged { path: quoted(folder) }
    ))
}
