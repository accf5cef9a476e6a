//! The other files on a card of which only a part was named. Formatting erases them, too.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::{Content, Failure, Notice, Places, Progress, Reporter, blocking, notice};
use safelight_engine::Engine;
use safelight_platform::device::{is_on_partial_mount, keeps_change_times};
use safelight_platform::path::real;
use safelight_proto::id::RollId;

use super::batch::Tally;
use super::survey::{Found, sources, sources_except};
use super::suspects::Readings;
use crate::camera_folders::{self, is_housekeeping};
use crate::catalogs::local_catalogs_by_id;
use crate::context::Library;
use crate::lookup::twins::twins;
use crate::walk::Skip;

/// Adds the other files of each card to `files` if the library has them. Otherwise the card's `paths` get a problem.
pub(super) async fn check(
    library: &Library,
    paths: Vec<PathBuf>,
    taken: &mut Tally,
    files: &mut Places,
    reporter: &Reporter,
) -> Result<(), Failure> {
    let has_real_drives = !library.engine.trust_declared;
    let list = move || {
        let named = Vec::from_iter(paths.iter().map(|path| real(path)));
        let cards = camera_folders::around(&named);
        let unchecked = if has_real_drives { unchecked_drives(&named, &cards) } else { Vec::new() };
        // Cards have FAT or exFAT. Elsewhere such a mount is usual, as for a btrfs subvolume.
        let is_hiding_rest =
            |path: &&PathBuf| matches!(keeps_change_times(path), Ok(false)) && is_on_partial_mount(path);
        let partial = BTreeSet::from_iter(named.iter().filter(is_hiding_rest).cloned());
        (named, cards, unchecked, partial)
    };
    let (named, cards, unchecked, partial) = blocking(list).await;
    for (source, path) in taken.sources.iter_mut().zip(&named) {
        if let Some(drive) = unchecked.iter().find(|drive| path.starts_with(drive)) {
            source.problem.get_or_insert_with(|| part_of_drive(drive));
        } else if partial.contains(path) {
            source.problem.get_or_insert_with(|| notice!(
                "card-has-more",
                "only one folder of the card is mounted here, so its other files were not checked. Mount all of it, and add that before you format it"
            ));
        }
    }
    let named = Arc::new(BTreeSet::from_iter(named));
    for card in BTreeSet::from_iter(cards.iter().filter(|card| !card.is_empty())) {
        let Some(problem) = first_problem(library, card, &named, files, reporter).await? else { continue };
        let parts = taken.sources.iter_mut().zip(&cards).filter(|(_, of)| *of == card);
        parts.for_each(|(source, _)| _ = source.problem.get_or_insert_with(|| problem.clone()));
    }
    Ok(())
}

/// Adds the entries of the files that were passed over as known to `files`. A card is kept if any of them has none by now.
pub(super) async fn add_passed_over(
    engine: &Arc<Engine>,
    taken: &mut Tally,
    files: &mut Places,
    is_card: bool,
) -> Result<(), Failure> {
    let contents = std::mem::take(&mut taken.passed_over);
    let distinct = BTreeSet::from_iter(contents.iter().map(|content| content.hash)).len();
    let entries = twins(engine, contents, |_, _| true).await?;
    if is_card && entries.len() < distinct {
        let why =
            notice!("some of its files were deleted from their shoot while it was read. Import it again");
        taken.sources.iter_mut().for_each(|source| _ = source.problem.get_or_insert_with(|| why.clone()));
    }
    entries.into_values().for_each(|(roll, place)| files.add(roll, [place]));
    Ok(())
}

/// The external drives that are no cards, and have files besides the `named` ones. They may hold years of photos, so the rest is
/// not read. Blocks.
fn unchecked_drives(named: &[PathBuf], cards: &[Vec<PathBuf>]) -> Vec<PathBuf> {
    let except = BTreeSet::from_iter(named.iter().cloned());
    let has_other_files = |drive: &PathBuf| {
        sources_except(std::slice::from_ref(drive), &except).any(|(_, found)| match found {
            Found::File(file) => !except.contains(&file.path) && !is_housekeeping(file.name_bytes()),
            Found::LeftOut(_, skip) => matches!(skip, Skip::Volume | Skip::Home),
            Found::Failed(..) | Found::Nothing(_) => true,
        })
    };
    let mut drives = camera_folders::external_drives(named);
    drives.retain(|drive| {
        !named.iter().chain(cards.iter().flatten()).any(|path| path == drive) && has_other_files(drive)
    });
    drives
}

/// Reads the card's other files until one is not in the library, or is there only as a damaged reading.
async fn first_problem(
    library: &Library,
    card: &[PathBuf],
    named: &Arc<BTreeSet<PathBuf>>,
    files: &mut Places,
    reporter: &Reporter,
) -> Result<Option<Notice>, Failure> {
    let mut stored = Stored::new(library);
    let card = card.to_owned();
    let named = Arc::clone(named);
    for path in blocking(move || other_files(&card, &named)).await {
        reporter.progress(Progress { phase: "checking the rest of the card".into(), ..Progress::default() });
        let file = path.clone();
        let content =
            if reporter.is_cancelled() { None } else { blocking(move || Content::read(&file).ok()).await };
        let Some(content) = content else { return Ok(Some(unknown(&path))) };
        match stored.standing(content).await? {
            Standing::Unknown => return Ok(Some(unknown(&path))),
            Standing::Doubtful => return Ok(Some(damaged(&path))),
            Standing::Sound(roll, place) => files.add(roll, [place]),
        }
    }
    Ok(None)
}

/// How the library has a file of a card.
pub(super) enum Standing {
    Unknown,
    /// Only as a damaged reading.
    Doubtful,
    Sound(RollId, u32),
}

/// Looks up files of a card that are not taken in now.
pub(super) struct Stored<'a> {
    engine: &'a Arc<Engine>,
    suspects: Readings,
    damaged_by_roll: BTreeMap<RollId, Option<BTreeSet<u32>>>,
}

impl<'a> Stored<'a> {
    pub(super) fn new(library: &'a Library) -> Self {
        Self {
            engine: &library.engine,
            suspects: Readings::of(&library.backlog),
            damaged_by_roll: BTreeMap::new(),
        }
    }

    pub(super) async fn standing(&mut self, content: Content) -> Result<Standing, Failure> {
        let found = twins(self.engine, vec![content], |_, _| true).await?;
        let Some((roll, place)) = found.into_values().next() else { return Ok(Standing::Unknown) };
        // Another computer may have taken the file in, so its entry is asked, too.
        let is_doubtful = match self.suspects.is_accepted(content.hash) {
            Some(is_accepted) => !is_accepted,
            None => match self.damaged_by_roll.entry(roll) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => new.insert(damaged_entries(self.engine, roll).await?),
            }
            .as_ref()
            .is_none_or(|damaged| damaged.contains(&place)),
        };
        Ok(if is_doubtful { Standing::Doubtful } else { Standing::Sound(roll, place) })
    }
}

/// `None` if the roll's catalog cannot be read.
async fn damaged_entries(engine: &Arc<Engine>, roll: RollId) -> Result<Option<BTreeSet<u32>>, Failure> {
    let catalogs = local_catalogs_by_id(engine, [roll].into()).await?;
    Ok(catalogs.values().next().map(|catalog| {
        let entries = (0..).zip(&catalog.entries);
        entries.filter(|(_, entry)| entry.details.is_damaged).map(|(place, _)| place).collect()
    }))
}

/// Includes whatever cannot be listed. Blocks.
fn other_files(card: &[PathBuf], named: &BTreeSet<PathBuf>) -> Vec<PathBuf> {
    let files = sources(card).filter_map(|(root, found)| match found {
        Found::File(file) => (!is_housekeeping(file.name_bytes())).then_some(file.path),
        Found::Failed(path, _) => Some(path.into()),
        Found::Nothing(_) => Some(card[root].clone()),
        Found::LeftOut(..) => None,
    });
    files.filter(|path| !path.ancestors().any(|above| named.contains(above))).collect()
}

fn unknown(file: &Path) -> Notice {
    notice!(
        "card-has-more",
        "this is only a part of the card, and your library does not have the rest, such as {}. Add that before you format the card",
        file
    )
}

fn damaged(file: &Path) -> Notice {
    notice!(
        "card-has-more",
        "this is only a part of the card, and {} looks damaged. Import that file again with another reader before you format the card",
        file
    )
}

fn part_of_drive(drive: &Path) -> Notice {
    notice!(
        "card-has-more",
        "this is only a part of {}, and its other files were not checked. If you want to format it, add all of it first",
        drive
    )
}
