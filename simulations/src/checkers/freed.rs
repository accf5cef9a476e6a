//! What was staged for others goes where the roll is as well off without it, even where it does not meet its rule anyhow.

use std::collections::BTreeMap;

use safelight_core::place::{Holding, RollView, evaluate_roll};
use safelight_core::world::book::{Book, Missing};
use safelight_core::world::drive::Drive;
use safelight_core::world::machine::Machine;
use safelight_proto::id::{Hash, RollId, VolumeId};

use super::{Checkers, observed};

/// What is really so.
type Truth<'a> = (&'a Book, &'a [Machine], &'a BTreeMap<VolumeId, Drive>);

impl Checkers {
    /// The shards of `roll` on which machine `number` may rely, but for one. Among them are those that a fault took from
    /// another machine since `unknown`, until it hears so. When it frees a staged one, those on its drives of which it has no
    /// record are not: a power cut or a restored home has left them.
    pub(super) fn knowable(
        &self,
        (book, machines, drives): Truth,
        number: usize,
        roll: RollId,
        without: Option<(VolumeId, Hash)>,
        was_staged: bool,
        unknown: u64,
    ) -> Option<RollView> {
        let (machine, entry) = (&machines[number], book.rolls.get(&roll)?);
        let claims = machine.node().map(|node| node.manifest().holdings(&roll)).unwrap_or_default();
        let is_freed = |volume, hash| self.staged.get(&(number, volume, hash)) == Some(&machine.life);
        let mut view = book.view(roll, drives.values(), without, Some(unknown))?;
        for (coding, view) in entry.codings.values().zip(&mut view.codings) {
            for (index, hash) in (0u8..).zip(&coding.shards) {
                for (&volume, drive) in drives {
                    let holding = Holding { index: index.into(), volume };
                    let claim = claims.get(&coding.coding).and_then(|held| held.get(&volume));
                    if !claim.is_some_and(|indexes| indexes.contains(&index)) {
                        if was_staged && drive.home == number && !is_freed(volume, *hash) {
                            view.holdings.retain(|held| *held != holding);
                        }
                    } else if drive.home != number
                        && drive.file(hash).is_none()
                        && matches!(book.missing(Some(drive), volume, hash), Some(Missing::Taken(at)) if at >= unknown)
                    {
                        view.holdings.push(holding);
                    }
                }
            }
        }
        Some(view)
    }
}

/// Whether a roll that falls short of its rule survives less without one shard on machine `number`: by what lies where its
/// layout wants it, and by what else that machine has. What others have beside may go in this very moment.
pub(super) fn is_missed(
    (book, machines, drives): Truth,
    number: usize,
    volume: VolumeId,
    (with, without): (RollView, RollView),
) -> bool {
    let (node, roll) = (machines[number].node(), with.roll);
    let laid_out = node.and_then(|node| node.manifest().laid_out(&roll));
    let (Some((layout, _)), Some(entry)) = (laid_out, book.rolls.get(&roll)) else { return false };
    // Nobody relies on a liar's drive, or on one that has only just come back.
    if machines[number].lies || !node.is_some_and(|node| node.volume_counts(&volume)) {
        return false;
    }
    // Nor on one that it has closed after errors.
    let is_open = |volume: &VolumeId| node.is_some_and(|node| node.ledger().contains_key(volume));
    let is_here = |volume: &VolumeId| {
        is_open(volume) && drives.get(volume).is_some_and(|drive| drive.at == Some(number))
    };
    let only = |mut view: RollView| {
        for (coding, view) in entry.codings.keys().zip(&mut view.codings) {
            view.holdings.retain(|held| {
                let wanted = layout.volumes.get(usize::from(held.index)) == Some(&held.volume);
                wanted && layout.coding == *coding || is_here(&held.volume)
            });
        }
        view
    };
    let (before, after) = (only(with), only(without));
    let topology = observed(drives.values(), machines, number);
    let standing = |view: &RollView| evaluate_roll(&topology, &book.floor, view);
    let (before, after) = (standing(&before), standing(&after));
    let survives = |site: usize| (before.sites[site].1, after.sites[site].1);
    let loses_site = (0..before.sites.len()).map(survives).any(|(before, after)| before && !after);
    !before.met() && (loses_site || after.copies.survives_volumes < before.copies.survives_volumes)
}
