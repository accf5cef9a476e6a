//! From the recorded tree and a scan to the next tree, what to store, and what to ask.
//!
//! A file enters the tree only once it is stored. So a round takes a snapshot, stores what that lists, and takes another.

mod damage;
mod moves;

use std::collections::BTreeSet;

use safelight_proto::id::Hash;
use safelight_proto::journal::{Doubt, FileItem, Item, Presence, Suspicion};

pub use self::damage::rotten;
use self::damage::{Damage, counts, find_rot, has_rotted, has_shrunk};
use self::moves::Moves;
use crate::disk::Found;
use crate::lineage::Author;
use crate::names::beside;
use crate::scan::Scan;
use crate::settling::{Reading, Settling};
use crate::tree::{
    Edits, Path, bare, files, is_frame, is_suspected, last_name, missing, on_disk, package, sound, tombstone,
};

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
    let gone = scan.gone().filter(|(path, _)| {
        !moves.left.contains(&path[..]) && !moves.unsure.contains(&path[..]) && !is_churn(path)
    });
    let many_went = !cx.is_trusted && gone.count() >= (cx.files / 2).clamp(FEW_GONE, MANY_GONE);
    let is_asking = many_went || files(&scan.recorded).any(|(_, file)| is_open_question(file));
    let mut next = Next { scan, settling, cx, moves, damage, many_went, result: Snapshot::default() };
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

/// The next tree in the making.
struct Next<'a> {
    scan: &'a Scan,
    settling: &'a Settling,
    cx: &'a Context<'a>,
    moves: Moves<'a>,
    damage: Damage<'a>,
    many_went: bool,
    result: Snapshot,
}

impl<'a> Next<'a> {
    /// The changed paths that can be recorded now. Notes the files that have to be stored or held.
    fn ready(&mut self) -> BTreeSet<&'a [u8]> {
        let (scan, mut ready) = (self.scan, BTreeSet::new());
        for path in &scan.changed {
            let is_ready = match self.settling.reading(path) {
                _ if self.moves.unsure.contains(&path[..]) => false,
                Some(now) => self.is_kept(path, now),
                None => {
                    scan.stat(path).is_none()
                        && self.settling.0.get(path).is_some_and(|pending| pending.is_settled)
                }
            };
            ready.extend(is_ready.then_some(&path[..]));
        }
        let unreadable = scan
            .found
            .iter()
            .filter(|(_, found)| matches!(found, Found::Unreadable(_)))
            .map(|(path, _)| path);
        let troubled: Vec<&Path> = unreadable.chain(scan.closed.keys()).collect();
        // A package changes as one, and a file leaves its old path only as it gets the new one.
        loop {
            let waiting = scan.changed.iter().filter(|path| !ready.contains(&path[..]));
            let packages: BTreeSet<_> =
                waiting.chain(troubled.iter().copied()).filter_map(|path| package(path)).collect();
            let before = ready.len();
            ready.retain(|path| package(path).is_none_or(|own| !packages.contains(own)));
            for (new, (old, _)) in &self.moves.from {
                if !ready.contains(new) || package(old).is_some_and(|own| packages.contains(own)) {
                    ready.remove(old);
                    ready.remove(new);
                }
            }
            if ready.len() == before {
                return ready;
            }
        }
    }

    /// Whether the library has the content of a file that was read.
    fn is_kept(&mut self, path: &Path, now: &Reading) -> bool {
        let mishap = self.damage.doubted.get(&path[..]).filter(|kind| self.damage.is_mishap(**kind));
        if mishap == Some(&Suspicion::Damaged)
            || self.result.held.contains(path)
            || self.scan.record(path).is_some_and(|file| has_rotted(path, file, &now.file))
        {
            self.result.held.insert(path.clone());
            return false;
        }
        if now.is_blank && !self.cx.is_trusted && !self.moves.from.contains_key(&path[..]) {
            match self
                .scan
                .record(path)
                .filter(|file| file.presence != Presence::Freed && !self.moves.left.contains(&path[..]))
            {
                // Its content is recorded already: from a card, or because the owner accepted it.
                Some(file)
                    if file.hash == now.file.hash
                        || on_disk(file).is_some_and(|file| file.hash == now.file.hash) => {}
                Some(_) => {
                    self.result.held.insert(path.clone());
                    return false;
                }
                // An empty photo has nothing to store, but must not keep the rest of a package waiting.
                None if now.file.bytes == 0 && package(path).is_none() => return false,
                None => {}
            }
        }
        // One damaged file is stored and many are not, so it waits until those that changed with it are read.
        if self.damage.doubted.get(&path[..]) == Some(&Suspicion::Damaged) && self.settling.has_company(path)
        {
            return false;
        }
        let resumed = self.resumed(path, now);
        let record = resumed
            .as_ref()
            .or(self.scan.record(path))
            .filter(|file| file.presence != Presence::There || !self.moves.left.contains(&path[..]));
        let before = self
            .moves
            .from
            .get(&path[..])
            .map(|(_, file)| *file)
            .or(record.and_then(on_disk).filter(|_| !self.moves.left.contains(&path[..])));
        // An old copy at the path of a missing file must not become the latest version in its shoot.
        let is_old_copy = now.is_known
            && (mishap.is_some() || record.is_some_and(|file| file.presence == Presence::Missing));
        let is_same = before.is_some_and(|file| file.hash == now.file.hash)
            || (now.is_known && record.is_some_and(|file| file.hash == now.file.hash));
        let is_kept = now.is_stored || ((is_same || is_old_copy) && !self.cx.lost.contains(&now.file.hash));
        if !is_kept {
            self.result.to_store.push((path.clone(), before.map(|file| file.hash)));
        }
        is_kept
    }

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
        let is_back =
            |file: &&FileItem| file.hash == now.file.hash && here.is_none_or(|here| here.hash != file.hash);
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
                let is_same_file = now.is_blank || now.file.bytes == 0 || now.file.head == absent.head;
                let is_certain = is_mishap || is_same_file || is_suspected(&absent, Suspicion::Damaged);
                let doubt = doubt.filter(|doubt| doubt.kind != Suspicion::Damaged || is_certain);
                FileItem { other: Some(FileItem { other: None, doubt, ..file }.into()), ..absent }
            }
            _ if is_mishap => FileItem { doubt: file.doubt, ..missing(sound(&file), Some(&file)) },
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
        let parent = parent.filter(|parent| !has_shrunk(path, parent, &file));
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
