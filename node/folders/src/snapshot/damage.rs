//! Collects the changes of a scan that may not be meant, and tells when they are so many that they are a mishap.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::journal::{Doubt, FileItem, Presence, Suspicion};

use super::Context;
use super::change::{Change, classify, has_same_length_and_date};
use super::moves::Moves;
use crate::scan::{DOUBT_MS, Scan};
use crate::settling::{Reading, Settling};
use crate::tree::{files, is_frame, is_suspected, last_name, missing, on_disk, package, parent, sound};

/// So many doubted files are a mishap: half of a folder's photos, within these bounds.
const FEW_FILES: usize = 5;
const MANY_FILES: usize = 20;
/// What encryption adds to a file at most: padding, and a sealed key.
const ADDED_BYTES: u64 = 4096;

#[derive(Default)]
pub struct Damage<'a> {
    /// The files that were read and are doubted.
    pub doubted: BTreeMap<&'a [u8], Suspicion>,
    /// Files that are gone, and gave way to noise of their name or size.
    pub victims: BTreeSet<&'a [u8]>,
    /// The paths of all damaged files, also from earlier snapshots.
    pub damaged: BTreeSet<&'a [u8]>,
    /// Many files are damaged.
    pub is_alarm: bool,
    /// Many are back at older contents.
    pub is_rollback: bool,
}

impl<'a> Damage<'a> {
    pub fn find(scan: &'a Scan, settling: &Settling, moves: &Moves<'_>, cx: &Context<'_>) -> Self {
        if cx.is_trusted {
            return Self::default();
        }
        let damage = Self::among(scan, settling, moves, cx, &|file| cx.sound.contains(&file.hash));
        if !damage.is_alarm {
            return damage;
        }
        // A format that Safelight never could read tells nothing, unless many others are damaged around it.
        let mut damage = Self::among(scan, settling, moves, cx, &|_| true);
        // Damage stays damage when its folder is renamed.
        let names: BTreeSet<_> = damage
            .damaged
            .iter()
            .filter(|path| !scan.found.contains_key(**path))
            .map(|path| last_name(path))
            .collect();
        let carried = scan.changed.iter().filter(|path| {
            names.contains(last_name(path))
                && scan.record(path).is_none()
                && !moves.from.contains_key(&path[..])
        });
        let carried = carried.filter(|path| settling.reading(path).is_some_and(|now| now.is_flawed));
        damage.doubted.extend(carried.map(|path| (&path[..], Suspicion::Damaged)));
        // A package is damaged as a whole.
        let flawed = scan
            .changed
            .iter()
            .filter(|path| settling.reading(path).is_some_and(|now| now.is_flawed && !now.is_known));
        let packages: BTreeSet<_> =
            flawed.map(|path| &path[..]).chain(damage.damaged.iter().copied()).filter_map(package).collect();
        for path in scan.changed.iter().filter(|path| package(path).is_some_and(|own| packages.contains(own)))
        {
            match (settling.reading(path), scan.record(path)) {
                (Some(now), record) if record.is_none_or(|file| file.hash != now.file.hash) => {
                    _ = damage.doubted.insert(path, Suspicion::Damaged)
                }
                (None, Some(_)) if !scan.found.contains_key(path) => _ = damage.victims.insert(path),
                _ => {}
            }
        }
        damage
    }

    fn among(
        scan: &'a Scan,
        settling: &Settling,
        moves: &Moves<'_>,
        cx: &Context<'_>,
        was_sound: &dyn Fn(&FileItem) -> bool,
    ) -> Self {
        let is_gone = |path: &[u8], file: &FileItem| {
            matches!(file.presence, Presence::There | Presence::Missing)
                && !scan.found.contains_key(path)
                && !moves.left.contains(path)
                && !moves.unsure.contains(path)
                && was_sound(sound(file))
        };
        let gone = files(&scan.recorded).filter(|(path, file)| is_gone(path, file));
        let mut gone: BTreeSet<_> = gone.map(|(path, file)| (parent(path), file.bytes, &path[..])).collect();
        let mut damage = Self::default();
        for path in &scan.changed {
            let Some(now) = settling.reading(path).filter(|_| !moves.from.contains_key(&path[..])) else {
                continue;
            };
            let record = scan.record(path).filter(|_| !moves.left.contains(&path[..]));
            let before = record.and_then(|file| {
                if file.presence == Presence::Freed { on_disk(file) } else { Some(sound(file)) }
            });
            if let Some(before) = before {
                let is_new = before.hash != now.file.hash
                    && record.and_then(on_disk).is_none_or(|file| file.hash != now.file.hash);
                let doubt = match classify(path, before, now, was_sound(before)) {
                    Change::Damaged | Change::Rot => Some(Suspicion::Damaged),
                    Change::Older => Some(Suspicion::Older),
                    Change::Edit | Change::Shrunk => None,
                };
                damage.doubted.extend(doubt.filter(|_| is_new).map(|kind| (&path[..], kind)));
            } else if now.is_flawed && !gone.is_empty() && package(path).is_none() {
                let (folder, bytes) = (parent(path), now.file.bytes);
                let begins = (1..path.len())
                    .rev()
                    .filter_map(|end| Some((folder, scan.record(&path[..end])?.bytes, &path[..end])));
                let mut named = begins.filter(|victim| gone.contains(victim) && 2 * bytes >= victim.1);
                let mut sized = gone.range(
                    (folder, bytes.saturating_sub(ADDED_BYTES), &[][..])..(folder, bytes + 1, &[][..]),
                );
                if let Some(victim) = named.next().or(sized.next_back().copied()) {
                    gone.remove(&victim);
                    damage.victims.insert(victim.2);
                    damage.doubted.insert(path, Suspicion::Damaged);
                }
            }
        }
        let all = |kind| -> BTreeSet<&'a [u8]> {
            let earlier =
                files(&scan.recorded).filter(|(_, file)| is_suspected(file, kind) && counts(file, cx.now_ms));
            let new =
                damage.doubted.iter().filter(|(path, own)| **own == kind && scan.record(path).is_some());
            earlier.map(|(path, _)| &path[..]).chain(new.map(|(path, _)| *path)).collect()
        };
        let (many, damaged) =
            ((cx.frames / 2).clamp(FEW_FILES, MANY_FILES), &all(Suspicion::Damaged) | &damage.victims);
        Self {
            is_alarm: damaged.len() >= many,
            is_rollback: all(Suspicion::Older).len() >= many,
            damaged,
            ..damage
        }
    }

    /// Whether saves that are doubted like this are too many to be meant.
    pub fn is_mishap(&self, kind: Suspicion) -> bool {
        if kind == Suspicion::Damaged { self.is_alarm } else { self.is_rollback }
    }
}

/// The record of a file whose bytes have changed although nobody saved it. Snapshots then hold what lies at its path.
pub fn rotten(file: &FileItem, now_ms: u64) -> FileItem {
    FileItem { doubt: Some(Doubt { kind: Suspicion::Damaged, since_ms: now_ms }), ..missing(file, None) }
}

/// Whether `now` is the file that was found [`rotten`], or an awaited photo that has rotted, as on a drive from another computer.
pub fn has_rotted(path: &[u8], record: &FileItem, now: &Reading) -> bool {
    let is_known_rot = is_suspected(record, Suspicion::Damaged)
        && has_same_length_and_date(record, &now.file)
        && record.hash != now.file.hash;
    record.presence == Presence::Missing
        && (is_known_rot || classify(path, record, now, false) == Change::Rot)
}

/// The photos that have rotted, wherever they lie now: old path and record, by the present path.
pub fn find_rot<'a>(
    scan: &'a Scan,
    settling: &Settling,
    moves: &Moves<'_>,
) -> BTreeMap<&'a [u8], (&'a [u8], &'a FileItem)> {
    let mut gone = BTreeMap::<_, Vec<_>>::new();
    for (path, file) in files(&scan.recorded).filter(|(path, file)| is_frame(path) && file.other.is_none()) {
        if !scan.found.contains_key(path) && !moves.left.contains(&path[..]) {
            gone.entry((file.bytes, file.modified_ns)).or_default().push((&path[..], file));
        }
    }
    let new = scan.changed.iter().filter(|path| !moves.from.contains_key(&path[..]));
    new.filter_map(|path| {
        let now = settling.reading(path).filter(|now| !now.is_known)?;
        let is_rot = |file: &FileItem| {
            file.presence == Presence::There && classify(path, file, now, false) == Change::Rot
        };
        if let Some(file) = scan.record(path) {
            let is_in_place = file.other.is_none() && !moves.left.contains(&path[..]);
            return (is_in_place && is_rot(file)).then_some((&path[..], (&path[..], file)));
        }
        let is_it = |(old, file): &mut (&[u8], &FileItem)| {
            let is_same_photo = file.head == now.file.head
                || last_name(old) == last_name(path)
                || now.likeness.is_some_and(|like| like.content() == file.hash);
            is_same_photo && (is_rot(file) || has_rotted(old, file, now))
        };
        Some((
            &path[..],
            gone.get_mut(&(now.file.bytes, now.file.modified_ns))?.extract_if(.., is_it).next()?,
        ))
    })
    .collect()
}

/// Whether the doubt about a file is recent, or waits for an answer.
pub fn counts(file: &FileItem, now_ms: u64) -> bool {
    file.doubt
        .is_some_and(|doubt| file.presence == Presence::Missing || doubt.since_ms.abs_diff(now_ms) < DOUBT_MS)
}
