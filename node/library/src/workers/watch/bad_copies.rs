//! Finds photos that were damaged on their way into this folder, as by a bad cable while a job was moved to a photo drive.
//!
//! Such a file has no record here to be compared with, and would become the latest version in its shoot. So the shoot's photo is
//! recorded at its path first. The next round then judges it like any change of a recorded photo.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_core::files::{is_photo, split};
use safelight_engine::Engine;
use safelight_folders::tree::{Edits, Path, last_name, parent};
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item};

use super::likeness::capture_of;
use super::round::{Round, examine};
use crate::checkout::contents::Capture;
use crate::listing::{Listed, Listing, shown};
use crate::shoots::shoot_called;

impl Round<'_> {
    /// Returns those of the `new` photos of `shoot` that may be bad copies, and records their originals. The contents that are `here`
    /// already are not considered: their copies become files of their own.
    pub(super) async fn record_originals(
        &mut self,
        shoot: &str,
        new: Vec<Path>,
        here: &BTreeSet<Hash>,
    ) -> Result<HashSet<Path>, Failure> {
        if new.is_empty() {
            return Ok(HashSet::new());
        }
        let (photos, captures) = latest_files(&self.folder.library.engine, shoot).await?;
        let mut by_length = HashMap::<_, Vec<_>>::new();
        let mut by_name = HashMap::<_, Vec<_>>::new();
        for photo in photos.iter().filter(|photo| !here.contains(&photo.hash)) {
            by_length.entry(photo.bytes).or_default().push(photo);
            by_name.entry(last_name(&photo.name)).or_default().push(photo);
        }
        let mut edits = Edits::new();
        for path in new {
            let Some(stat) = self.scan.stat(&path) else { continue };
            let head = self.settling.reading(&path).map(|reading| reading.file.head);
            let is_namesake =
                |photo: &&FileItem| last_name(&photo.name) == last_name(&path) || Some(photo.head) == head;
            let mut namesakes = by_length.get(&stat.bytes).into_iter().flatten().copied().filter(is_namesake);
            let mut twin = namesakes.clone().find(|photo| stat.resembles(photo));
            // A plain copy has a new date. No editor changes the picture of a camera's file and keeps its length.
            if let Some(photo) = namesakes.next().filter(|_| twin.is_none() && is_photo(split(&path).1)) {
                let at = self.drive.at(&path);
                let capture = blocking(move || capture_of(&at)).await;
                twin = (capture.is_some() && capture.as_ref() == captures.get(&photo.hash)).then_some(photo);
            }
            let longer = match by_name.get(last_name(&path)).map(Vec::as_slice) {
                Some([only]) if only.bytes > stat.bytes && twin.is_none() => Some(only),
                _ => None,
            };
            let original = match (twin, longer) {
                // With the file's date, so that other image data counts as rot.
                (Some(twin), _) => FileItem { modified_ns: stat.modified_ns, ..twin.clone() },
                (None, Some(longer)) if self.is_stump_of(&path, longer).await => (*longer).clone(),
                _ => continue,
            };
            edits.insert(path, Some(Item::File(original)));
        }
        let paths = HashSet::from_iter(edits.keys().cloned());
        for path in &paths {
            self.settling.0.entry(path.clone()).and_modify(|pending| pending.reading = None);
        }
        let record = self.folder.with(move |folder| {
            let _alone = folder.lock();
            // A checkout may have come between.
            for within in BTreeSet::from_iter(edits.keys().map(|path| parent(path).to_vec())) {
                let (recorded, _) = folder.store().recorded_in(folder.id, &within)?;
                edits.retain(|path, _| !recorded.contains_key(path));
            }
            folder.record(&edits)
        });
        record.await.map(|()| paths)
    }

    async fn is_stump_of(&self, path: &Path, original: &FileItem) -> bool {
        let at = self.drive.at(path);
        let name = path.clone();
        let examined = blocking(move || examine(&at, &name)).await;
        examined.is_ok_and(|(content, is_flawed, _)| is_flawed || content.head == original.head)
    }
}

/// The latest versions of a shoot's files, as records without a time of change, and their captures. A scan reads the file at such
/// a record again.
async fn latest_files(
    engine: &Arc<Engine>,
    shoot: &str,
) -> Result<(Vec<FileItem>, HashMap<Hash, Capture>), Failure> {
    let Some(view) = shoot_called(engine, shoot).await? else { return Ok(Default::default()) };
    let listing = Listing::of(engine, &view, Vec::new()).await?;
    let sound =
        listing.files(shown(&view)).filter(|file| !file.is_earlier && !file.entry().details.is_damaged);
    let record = |file: Listed<'_>| {
        let entry = file.entry();
        FileItem {
            bytes: entry.bytes,
            head: entry.head,
            hash: entry.hash,
            modified_ns: entry.modified_ns.unwrap_or(0),
            shoot: shoot.to_owned(),
            name: file.latest_path(),
            ..FileItem::default()
        }
    };
    let captures = listing
        .files(shown(&view))
        .filter_map(|file| Some((file.entry().hash, Capture::of(&file.entry().details)?)));
    Ok((sound.map(record).collect(), captures.collect()))
}
