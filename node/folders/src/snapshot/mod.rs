//! From the recorded tree and a scan to the next tree, what to store, and what to ask.
//!
//! A file enters the tree only once it is stored. So a round takes a snapshot, stores what that lists, and takes another.

mod change;
mod damage;
mod moves;
mod ready;

use std::collections::BTreeSet;

use safelight_proto::id::Hash;
use safelight_proto::journal::{Doubt, FileItem, Item, Presence, Suspicion};

pub use self::change::has_same_length_and_date;
use self::change::{Change, classify};
pub use self::damage::rotten;
use self::damage::{Damage, counts, find_rot};
use self::moves::Moves;
use crate::disk::Found;
use crate::lineage::Author;
use crate::names::beside;
use crate::scan::Scan;
use crate::settling::{Reading, Settling};
use crate::tree::{
    Edits, Path, bare, files, group, is_frame, is_leaving, is_suspected, last_name, missing, on_disk,
    package, sound, tombstone,
};
use crate::view::new_work;

/// So many files that go at once may be a mishap rather than culling: half of a folder's, within these bounds.
const FEW_GONE: usize = 5;
const MANY_GONE: usize = 50;

pub struct Context<'a> {
    pub author: Author,
    pub now_ms: u64,
    /// Recorded in the whole folder; see [`crate::scan::Count`].
    pub files: usize,
    pub frames: usize,
    /// Recorded contents that were whole files of a known format. Needed only where a reading is flawed.
    pub sound: &'a BTreeSet<Hash>,
    /// Recorded contents that the library has lost.
    pub lost: &'a BTreeSet<Hash>,
    /// A person has said that the present changes are meant.
    pub is_trusted: bool,
}

#[derive(Debug, Default)]
pub struct Snapshot {
    pub edits: Edits,
    /// Files to store, each with the content that it was saved over.
    pub to_store: Vec<(Path, Option<Hash>)>,
    /// Old and new paths.
    pub moved: Vec<(Path, Path)>,
    /// Damaged files, which are not stored until a person answers.
    pub held: BTreeSet<Path>,
    /// The changed paths that the edits deal with.
    pub done: BTreeSet<Path>,
    /// If many files are damaged: their number, and when the first was seen.
    pub alarm: Option<(usize, u64)>,
}

pub fn snapshot(scan: &Scan, settling: &Settling, cx: &Context<'_>) -> Snapshot {
    let moves = Moves::find(scan, settling);
    let rot = if cx.is_trusted { Default::default() } else { find_rot(scan, settling, &moves) };
    let damage = Damage::find(scan, settling, &moves, cx);
    let is_churn =
        |path: &[u8]| package(path).is_some_and(|own| scan.found.contains_key(own)) && !is_frame(path);
    let gone = scan.gone().filter(|(path, file)| {
        !is_leaving(file)
            && !moves.left.contains(&path[..])
            && !moves.unsure.contains(&path[..])
            && !is_churn(path)
    });
    let many_went = !cx.is_trusted && gone.count() >= (cx.files / 2).clamp(FEW_GONE, MANY_GONE);
    let is_asking = many_went || files(&scan.recorded).any(|(_, file)| is_open_question(file));
    let reworked = reworked_packages(scan, settling, &damage);
    let mut next =
        Next { scan, settling, cx, moves, damage, many_went, reworked, result: Snapshot::default() };
    next.result.held.extend(rot.keys().map(|path| path.to_vec()));
    let ready = next.ready();
    next.keep_sound_states();
    for (new, (old, file)) in rot {
        next.set(old, None);
        next.set(new, Some(rotten(file, cx.now_ms)));
    }
    // Files leave before any arrives, since two may have changed places.
    for path in &ready {
        if let Some(&(old, _)) = next.moves.from.get(path) {
            next.vacate(old);
            next.result.moved.push((old.to_vec(), path.to_vec()));
        }
    }
    for &path in &ready {
        match settling.reading(path) {
            Some(now) => next.arrive(path, now),
            None => next.depart(path, is_asking && !is_churn(path)),
        }
    }
    next.keep_files_in_use(&ready);
    let mut result = Snapshot { done: ready.into_iter().map(<[u8]>::to_vec).collect(), ..next.result };
    result.edits.retain(|path, item| scan.recorded.get(path) != item.as_ref());
    if !result.edits.is_empty() {
        result.edits = scan.litter.clone().into_iter().chain(result.edits).collect();
    }
    result
}

/// Whether a file vanished or was damaged here, and the owner has not answered yet. Further removals may be part of that mishap.
/// A file that only waits for its restore is no such sign, so the owner can cull while the folder fills.
fn is_open_question(file: &FileItem) -> bool {
    file.presence == Presence::Missing && (file.changed_ns.is_some() || file.doubt.is_some())
}

/// The missing packages at whose paths another state lies. The files that both states have are no part of a restore.
fn reworked_packages<'a>(scan: &'a Scan, settling: &Settling, damage: &Damage<'_>) -> BTreeSet<&'a [u8]> {
    let awaited = files(&scan.recorded)
        .filter(|(path, file)| file.presence == Presence::Missing && package(path).is_some());
    let has_other_work = |(path, file): &(&Path, &FileItem)| {
        let is_new = |now: &Reading| {
            [Some(*file), on_disk(file)].iter().flatten().all(|known| known.hash != now.file.hash)
        };
        new_work(file).is_some()
            || (settling.reading(path).is_some_and(is_new) && !damage.doubted.contains_key(&path[..]))
    };
    awaited.filter(has_other_work).filter_map(|(path, _)| package(path)).collect()
}

/// The next tree in the making.
struct Next<'a> {
    scan: &'a Scan,
    settling: &'a Settling,
    cx: &'a Context<'a>,
    moves: Moves<'a>,
    damage: Damage<'a>,
    many_went: bool,
    reworked: BTreeSet<&'a [u8]>,
    result: Snapshot,
}

impl<'a> Next<'a> {
    /// The record from before a save that paused while its file was blank, if the save has now ended well.
    fn resumed(&self, path: &[u8], now: &Reading) -> Option<FileItem> {
        let has_ended_well = self.settling.0.get(path)?.was_blank
            && !(now.is_blank || now.is_flawed || self.damage.is_alarm)
            && !self.moves.from.contains_key(path);
        let is_held = |file: &&FileItem| {
            file.presence == Presence::Missing
                && file.other.is_none()
                && is_suspected(file, Suspicion::Damaged)
        };
        self.scan
            .record(path)
            .filter(|file| has_ended_well && is_held(file))
            .map(|file| bare(file, Presence::There))
    }

    fn record(&self, path: &[u8]) -> Option<FileItem> {
        self.result.edits.get(path).map_or(self.scan.record(path), |item| item.as_ref()?.file()).cloned()
    }

    fn set(&mut self, path: &[u8], file: Option<FileItem>) {
        self.result.edits.insert(path.to_vec(), file.map(Item::File));
    }

    fn doubt(&self, kind: Suspicion, before: Option<&FileItem>) -> Option<Doubt> {
        let earlier = before.filter(|file| is_suspected(file, kind) && counts(file, self.cx.now_ms));
        earlier.map_or(Some(Doubt { kind, since_ms: self.cx.now_ms }), |file| file.doubt)
    }

    /// After a mishap the sound state of each doubted file is the one that counts, and is missing.
    fn keep_sound_states(&mut self) {
        let mut since_ms = self.cx.now_ms;
        for (path, file) in files(&self.scan.recorded).filter(|(_, file)| file.presence != Presence::Freed) {
            let is_held = self.result.held.contains(path) && !self.moves.left.contains(&path[..]);
            let is_mishap = counts(file, self.cx.now_ms)
                && file.doubt.is_some_and(|doubt| self.damage.is_mishap(doubt.kind));
            if is_held || (self.damage.is_alarm && self.damage.victims.contains(&path[..])) {
                // Sound work that was done at the path of a missing file has been damaged, too.
                if let Some(work) =
                    on_disk(file).filter(|work| file.presence == Presence::Missing && work.doubt.is_none())
                {
                    self.put_beside(path, missing(work, None));
                }
                let doubt = self.doubt(Suspicion::Damaged, Some(file));
                self.set(path, Some(FileItem { doubt, ..missing(sound(file), None) }));
            } else if is_mishap && file.presence == Presence::There && !self.moves.left.contains(&path[..]) {
                self.set(path, Some(FileItem { doubt: file.doubt, ..missing(sound(file), Some(file)) }));
            }
            if is_mishap && is_suspected(file, Suspicion::Damaged) {
                since_ms = file.doubt.map_or(since_ms, |doubt| doubt.since_ms.min(since_ms));
            }
        }
        self.result.alarm = self.damage.is_alarm.then_some((self.damage.damaged.len(), since_ms));
    }

    fn put_beside(&mut self, path: &[u8], file: FileItem) {
        let is_free = |other: &[u8]| {
            !self.scan.recorded.contains_key(other)
                && !self.scan.found.contains_key(other)
                && !self.result.edits.contains_key(other)
        };
        self.set(&beside(path, is_free), Some(file));
    }

    /// A leaving photo or package stays after all, once the owner has saved a part of it.
    fn keep_files_in_use(&mut self, ready: &BTreeSet<&[u8]>) {
        let is_saved = |path: &&&[u8]| {
            let before = self.scan.record(path).and_then(on_disk).map(|file| file.hash);
            self.settling.reading(path).is_some_and(|now| Some(now.file.hash) != before)
        };
        let in_use = BTreeSet::from_iter(ready.iter().filter(is_saved).map(|path| group(path)));
        let marked = files(&self.scan.recorded)
            .filter(|(path, file)| is_leaving(file) && in_use.contains(group(path)));
        for (path, _) in marked {
            if let Some(file) = self.record(path).filter(is_leaving) {
                self.set(path, Some(FileItem { doubt: None, ..file }));
            }
        }
    }

    /// Takes what lay at `path` out of the tree. A missing or freed file keeps the path.
    fn vacate(&mut self, path: &[u8]) {
        let absent = self.record(path).filter(|file| file.presence != Presence::There);
        self.set(path, absent.map(|file| FileItem { other: None, ..file }));
    }

    /// Records a file that was read.
    fn arrive(&mut self, path: &[u8], now: &Reading) {
        let record = self.resumed(path, now).or_else(|| self.record(path));
        let here = record.as_ref().and_then(on_disk);
        let moved = self.moves.from.get(path).copied();
        let before = moved.map(|(_, file)| file).or(here);
        let seen_again = |file: FileItem| {
            let FileItem { lineage, saved_in, doubt, other, .. } = file.clone();
            FileItem { lineage, saved_in, doubt, other, ..labelled(now, Some(&file)) }
        };
        if let Some(overwritten) = here.filter(|_| moved.is_some()) {
            self.result.edits.extend([tombstone(path, sound(overwritten))]);
        }
        let is_back = |file: &&FileItem| {
            file.hash == now.file.hash
                && here.is_none_or(|here| here.hash != file.hash)
                && !(file.presence == Presence::Missing && self.reworked.contains(group(path)))
        };
        if let Some(back) = record.as_ref().map(sound).filter(is_back) {
            return self.set(path, Some(seen_again(bare(back, Presence::There))));
        }
        let file = match before.filter(|file| file.hash == now.file.hash) {
            // Renaming a picture is how people keep a look, so a later edit elsewhere is no descendant of it.
            Some(same)
                if is_frame(path) && moved.is_some_and(|(old, _)| last_name(old) != last_name(path)) =>
            {
                self.cx.author.sign(path, seen_again(same.clone()), Some(same))
            }
            Some(same) => seen_again(same.clone()),
            None => self.saved(path, now, before, record.as_ref()),
        };
        let is_mishap = self.damage.doubted.get(path).is_some_and(|kind| self.damage.is_mishap(*kind));
        let next = match record {
            Some(absent) if absent.presence != Presence::There => {
                // A file that was moved here is no outdated state of the absent one.
                let doubt = file.doubt.filter(|_| moved.is_none());
                // A restore replaces a doubted file, so one that only looks damaged is kept as new work: it may be another export.
                let is_same_file = now.is_blank
                    || now.file.bytes == 0
                    || now.file.head == absent.head
                    || now.likeness.is_some();
                let is_certain = is_mishap || is_same_file || is_suspected(&absent, Suspicion::Damaged);
                let doubt = doubt.filter(|doubt| doubt.kind != Suspicion::Damaged || is_certain);
                FileItem { other: Some(FileItem { other: None, doubt, ..file }.into()), ..absent }
            }
            _ if is_mishap => FileItem { doubt: file.doubt, ..missing(sound(&file), Some(&file)) },
            _ if is_leaving(&file) && moved.is_none() => file,
            _ => FileItem { doubt: file.doubt.filter(|_| file.other.is_some()), ..file },
        };
        self.set(path, Some(next));
    }

    /// The record of a new content, which was saved over the file `before` or over nothing.
    fn saved(
        &self,
        path: &[u8],
        now: &Reading,
        before: Option<&FileItem>,
        record: Option<&FileItem>,
    ) -> FileItem {
        let file = labelled(now, before.or(record));
        if let Some(kind) = self.damage.doubted.get(path) {
            let other = before.map(|before| bare(sound(before), Presence::There).into());
            return FileItem {
                doubt: self.doubt(*kind, before),
                other,
                ..self.cx.author.sign(path, file, None)
            };
        }
        // A write that had only paused ends as an edit of the state before it.
        let parent = before
            .map(|before| if is_suspected(before, Suspicion::Damaged) { sound(before) } else { before });
        let parent =
            parent.filter(|parent| classify(path, parent, now, false) == Change::Edit || !is_frame(path));
        self.cx.author.sign(path, file, parent)
    }

    /// Records that no file lies at `path`, and what does.
    fn depart(&mut self, path: &[u8], is_asking: bool) {
        let found = self.scan.found.get(path);
        let is_left_out = matches!(found, Some(Found::LeftOut(_)));
        if let Some(record) = self.record(path)
            && let Some(gone) = on_disk(&record)
        {
            self.vacate(path);
            let is_victim = self.damage.victims.contains(path);
            let doubt = self.doubt(Suspicion::Damaged, Some(gone)).filter(|_| is_victim);
            match record.presence {
                _ if is_left_out => {}
                _ if is_leaving(gone) => self.result.edits.extend([tombstone(path, gone)]),
                Presence::There if is_asking || is_victim => {
                    let changed_ns = (!is_victim).then(|| gone.changed_ns.unwrap_or(0));
                    self.set(path, Some(FileItem { doubt, changed_ns, ..missing(sound(gone), None) }))
                }
                _ if self.many_went && gone.doubt.is_none() && package(path).is_none() => {
                    self.put_beside(path, missing(gone, None))
                }
                _ => self.result.edits.extend([tombstone(path, sound(gone))]),
            }
        }
        let item = match (found, self.scan.recorded.get(path)) {
            (Some(Found::Folder(folder)), _) => Some(Item::Folder(folder.clone())),
            (Some(Found::Link(target)), _) => Some(Item::Link(target.clone())),
            (_, Some(Item::File(_))) => return,
            (_, before) => before
                .filter(|_| self.many_went && !is_left_out)
                .map(|item| Item::Awaited(item.clone().into())),
        };
        if let Some(absent) = self.record(path) {
            self.put_beside(path, absent);
        }
        self.result.edits.insert(path.to_vec(), item);
    }
}

/// A file that was read, with the shoot and name that it was stored under, or else those of the file `before`.
fn labelled(now: &Reading, before: Option<&FileItem>) -> FileItem {
    let label = before.filter(|_| !now.is_stored).unwrap_or(&now.file);
    FileItem {
        shoot: label.shoot.clone(),
        name: label.name.clone(),
        is_guest: label.is_guest,
        ..now.file.clone()
    }
}

#[cfg(test)]
mod tests;
