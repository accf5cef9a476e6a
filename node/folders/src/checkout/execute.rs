//! Carries a plan out. A step that fails holds up no other, and every step is accounted for.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use safelight_proto::journal::{FileItem, Item, Presence};

use super::{Plan, Present, Step, Wish};
use crate::disk::{Stat, Writer};
use crate::lineage::id;
use crate::tree::{Edits, Path, ancestors, bare, missing, on_disk, package, tombstone};

#[derive(Debug, Default)]
pub struct Outcome {
    /// To be recorded once the writes are durable.
    pub edits: Edits,
    /// The steps that were not done.
    pub failed: BTreeMap<Path, io::Error>,
}

/// The plan's intents have to be recorded.
pub fn execute(plan: &Plan, disk: &mut dyn Writer) -> Outcome {
    let mut run =
        Run { disk, outcome: Outcome::default(), cleared: BTreeSet::new(), folders: BTreeSet::new() };
    let mut needed: BTreeSet<_> = plan.steps.values().filter_map(|step| Some(step.coming()?.hash)).collect();
    // Backwards, so that a folder comes after what is in it.
    for (path, step) in plan.steps.iter().rev() {
        let is_needed = step.discarded().is_some_and(|file| needed.remove(&file.hash));
        if let Err(error) = run.clear(path, step, is_needed) {
            run.fail(path, step, error);
        }
    }
    let open: Vec<_> =
        plan.steps.iter().filter(|(path, _)| !run.outcome.failed.contains_key(*path)).collect();
    run.disk
        .prepare(&Vec::from_iter(open.iter().filter_map(|(path, step)| Some((&path[..], step.coming()?)))));
    for (path, step) in open {
        if let Wish::Put(item) = &step.wish
            && let Err(error) = run.put(path, step, item)
        {
            run.fail(path, step, error);
        }
    }
    run.outcome
}

struct Run<'a> {
    disk: &'a mut dyn Writer,
    outcome: Outcome,
    /// The paths from which something was taken.
    cleared: BTreeSet<&'a [u8]>,
    /// The folders that are known to be there.
    folders: BTreeSet<&'a [u8]>,
}

impl<'a> Run<'a> {
    /// Takes away what lies at `path`, unless one rename can replace it. A file that `is_needed` elsewhere is staged.
    fn clear(&mut self, path: &'a [u8], step: &Step, is_needed: bool) -> io::Result<()> {
        match &step.present {
            Present::Nothing if matches!(step.wish, Wish::Remove) => {}
            Present::Nothing | Present::Equal(_) => return Ok(()),
            Present::Discard(..) if step.coming().is_some() && !is_needed => return Ok(()),
            Present::Discard(file, seen) => {
                self.disk.verify(path, file, *seen)?;
                if is_needed { self.disk.recycle(path, file)? } else { self.disk.remove(path)? }
            }
            Present::SetAside => self.disk.set_aside(path)?,
            Present::Link => self.disk.remove_link(path)?,
            Present::Folder => match self.disk.remove_folder(path) {
                // One with caches or litter in it stays.
                Err(_) if matches!(step.wish, Wish::Remove) => return Ok(()),
                removed => removed?,
            },
        }
        self.cleared.insert(path);
        if step.coming().is_none() && !matches!(step.wish, Wish::Free) {
            let record = step.before.as_ref().and_then(Item::file);
            let absent = record.filter(|file| file.presence != Presence::There);
            self.outcome.edits.insert(
                path.to_vec(),
                absent.map(|file| Item::File(FileItem { other: None, ..file.clone() })),
            );
            self.outcome
                .edits
                .extend(record.and_then(on_disk).filter(|_| !is_needed).map(|file| tombstone(path, file)));
        }
        Ok(())
    }

    fn put(&mut self, path: &'a [u8], step: &Step, item: &Item) -> io::Result<()> {
        for folder in ancestors(path).rev() {
            if !self.folders.contains(folder) {
                let made = self.disk.make_folder(folder, None)?;
                self.outcome.edits.insert(folder.to_vec(), Some(Item::Folder(made)));
                self.folders.insert(folder);
            }
        }
        let record = match item {
            Item::File(file) => Item::File(self.put_file(path, step, file)?),
            Item::Folder(like) => Item::Folder(self.disk.make_folder(path, Some(like))?),
            Item::Link(target) => self.disk.make_link(path, target).map(|()| item.clone())?,
            _ => return Ok(()),
        };
        self.outcome.edits.insert(path.to_vec(), Some(record));
        Ok(())
    }

    fn put_file(&mut self, path: &[u8], step: &Step, file: &FileItem) -> io::Result<FileItem> {
        let stat = match &step.present {
            Present::Equal(seen) if step.is_forced => {
                self.disk.verify(path, file, *seen)?;
                self.disk.touch(path, file)?
            }
            // The next scan reads its tags.
            Present::Equal(seen) => Stat { changed_ns: i64::MIN, ..*seen },
            Present::Discard(old, seen) if !self.cleared.contains(path) => {
                self.disk.verify(path, old, *seen)?;
                let stat = self.disk.put(path, true)?;
                self.outcome
                    .edits
                    .extend((id(old) != id(file) && old.doubt.is_none()).then(|| tombstone(path, old)));
                stat
            }
            _ => self.disk.put(path, false)?,
        };
        self.outcome.edits.insert(tombstone(path, file).0, None);
        let written = |file| stat.stamp(bare(file, Presence::There));
        Ok(step
            .stand_in
            .as_deref()
            .map_or_else(|| written(file), |earlier| missing(file, Some(&written(earlier)))))
    }

    /// A path that was not touched gets its record back. In a package the file stays missing, so that a restore completes it.
    fn fail(&mut self, path: &[u8], step: &Step, error: io::Error) {
        let stays_missing =
            step.coming().is_some() && (package(path).is_some() || (step.is_forced && step.before.is_none()));
        if !self.cleared.contains(path) && !stays_missing {
            let mut before = step.before.clone();
            // The next scan reads it: on FAT it may have changed without a trace in its listing.
            if let Some(Item::File(file)) = &mut before
                && error.kind() == io::ErrorKind::InvalidData
            {
                file.changed_ns = None;
            }
            self.outcome.edits.insert(path.to_vec(), before);
        }
        self.outcome.failed.insert(path.to_vec(), error);
    }
}
