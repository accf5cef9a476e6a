//! Decides which changes can be recorded now, and which files have to be stored or held first.

use std::collections::BTreeSet;

use safelight_proto::journal::{FileItem, Presence, Suspicion};

use super::Next;
use super::damage::has_rotted;
use crate::disk::Found;
use crate::settling::Reading;
use crate::tree::{Path, on_disk, package, path_of};

impl<'a> Next<'a> {
    /// The changed paths that can be recorded now. Notes the files that have to be stored or held.
    pub(super) fn ready(&mut self) -> BTreeSet<&'a [u8]> {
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
            || self.scan.record(path).is_some_and(|file| has_rotted(path, file, now))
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
        let undone = self.undone_version(path);
        let is_kept = now.is_stored
            || ((is_same || is_old_copy) && undone.is_none() && !self.cx.lost.contains(&now.file.hash));
        if !is_kept {
            self.result.to_store.push((path.clone(), undone.or(before).map(|file| file.hash)));
        }
        is_kept
    }

    /// The other version of the same file of a shoot whose place a moved file has taken, as when the owner puts `1.JPG_original`
    /// back. The moved file is stored again, and so becomes the latest.
    fn undone_version(&self, path: &Path) -> Option<&'a FileItem> {
        let (_, moved) = self.moves.from.get(&path[..]).filter(|_| !self.moves.left.contains(&path[..]))?;
        let at_path =
            self.scan.recorded.range(path.clone()..).take_while(|(key, _)| path_of(key) == &path[..]);
        let mut former = at_path.filter_map(|(_, item)| {
            item.file().filter(|file| matches!(file.presence, Presence::There | Presence::Removed))
        });
        former.find(|file| {
            file.hash != moved.hash
                && !file.name.is_empty()
                && (&file.shoot, &file.name) == (&moved.shoot, &moved.name)
        })
    }
}
