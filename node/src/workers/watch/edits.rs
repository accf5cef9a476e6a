//! What people have done in the working folder. New and edited files go into the library; what is gone is only noted.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::Path;
use std::sync::Arc;

use super::Course;
use super::look::{Seen, Settling};
use crate::blobs::blocking;
use crate::browse::kind::Kind;
use crate::browse::locate::shoots_with;
use crate::commands::failure::Failure;
use crate::commands::ingest::survey::Source;
use crate::commands::ingest::{Options, ingest_files};
use crate::disk::content::Content;
use crate::shell::Shell;
use crate::store::working::{Presence, WorkingFile};
use crate::working::as_path;
use crate::working::origin::Origins;

/// From so many files on, or half of a small folder, their going may be a mishap rather than culling.
const MANY_FILES: usize = 50;
/// Fewer than these never are.
const FEW_FILES: usize = 5;

/// Takes in what has changed among the files that were `seen`, as far as it has settled.
pub async fn take_in(
    shell: &Arc<Shell>,
    folder: &Path,
    mut seen: Vec<Seen>,
    settling: &mut Settling,
) -> Result<Course, Failure> {
    // What was seen of an ingest's copies is noted by now.
    let alone = shell.working.lock().await;
    let store = Arc::clone(&shell.store);
    let known = blocking(move || store.working_files(|_| true)).await?;
    drop(alone);
    let mut unseen: HashMap<&[u8], &WorkingFile> =
        known.iter().map(|file| (file.path.as_slice(), file)).collect();
    seen.retain(|file| {
        let before =
            unseen.remove(file.source.name_bytes()).filter(|known| known.presence == Presence::There);
        before.is_none_or(|known| (known.content.bytes, known.times) != (file.source.len, file.times))
    });
    let mut round =
        Round { shell, known: &known, unseen: &unseen, noted: Vec::new(), course: Course::default() };
    let edited = round.recognise(settling.settled(seen)).await?;
    // Until they are noted, `keep.local` would take them for missing here.
    let _busy = (!edited.is_empty()).then(|| shell.scrubs.busy());
    round.ingest(folder, edited).await?;
    let Round { mut noted, mut course, .. } = round;
    let unseen: Vec<WorkingFile> = unseen.into_values().cloned().collect();
    let (store, folder, is_settled) = (Arc::clone(&shell.store), folder.to_owned(), !settling.waits());
    let there = known.iter().filter(|file| file.presence == Presence::There).count();
    let _alone = shell.working.lock().await;
    blocking(move || {
        // An ingest may have put them there since the look.
        let gone = unseen
            .into_iter()
            .filter(|file| file.presence != Presence::There || !folder.join(as_path(&file.path)).exists());
        let found: HashSet<_> = noted.iter().map(|file| (&file.name, file.content.hash)).collect();
        let (moved, mut gone): (Vec<_>, Vec<_>) =
            gone.partition(|file| found.contains(&(&file.name, file.content.hash)));
        course.missing = gone.iter().filter(|file| file.presence == Presence::Missing).count() as u64;
        // What has not settled may be these files under other names.
        gone.retain(|file| file.presence == Presence::There && is_settled);
        let is_mishap = course.missing > 0 || gone.len() >= (there / 2).clamp(FEW_FILES, MANY_FILES);
        course.missing += if is_mishap { gone.len() as u64 } else { 0 };
        let presence = if is_mishap { Presence::Missing } else { Presence::Removed };
        noted.extend(gone.into_iter().map(|file| WorkingFile { presence, ..file }));
        store.note_working_files(&noted, &moved.into_iter().map(|file| file.path).collect::<Vec<_>>())?;
        Ok(course)
    })
    .await
}

struct Round<'a> {
    shell: &'a Arc<Shell>,
    /// By path.
    known: &'a [WorkingFile],
    /// Those of them that are not there.
    unseen: &'a HashMap<&'a [u8], &'a WorkingFile>,
    /// Files that the library has as they are now.
    noted: Vec<WorkingFile>,
    course: Course,
}

impl<'a> Round<'a> {
    fn present(&self) -> impl Iterator<Item = &'a WorkingFile> + use<'a> {
        let unseen = self.unseen;
        self.known.iter().filter(move |file| !unseen.contains_key(file.path.as_slice()))
    }

    /// Reads the files. Notes those that were only rewritten, or moved, or that the library has from elsewhere; gives the others.
    async fn recognise(&mut self, changed: Vec<Seen>) -> Result<Vec<(Source, WorkingFile)>, Failure> {
        let left: HashMap<_, _> =
            self.unseen.values().map(|file| ((file.content.hash, file.times.modified_ns), *file)).collect();
        // A second copy of a photo is a file of its own, with edits of its own.
        let mut here: HashSet<_> = self.present().map(|file| file.content.hash).collect();
        let mut edited = Vec::new();
        for Seen { source, times, .. } in changed {
            let (full, path) = (source.path.clone(), source.name_bytes().to_vec());
            let content = match blocking(move || Content::read(&full)).await {
                Ok(content) => content,
                Err(error) => {
                    self.course.problem = Some(format!("{}: {error}", source.name));
                    continue;
                }
            };
            let before =
                self.known.binary_search_by(|known| known.path.cmp(&path)).ok().map(|at| &self.known[at]);
            let kind = Kind::of(&path);
            // Sidecars go by their photos: many are equal.
            let moved =
                left.get(&(content.hash, times.modified_ns)).copied().filter(|_| kind != Kind::Sidecar);
            let same = before.or(moved).filter(|known| known.content == content);
            let mut file = WorkingFile {
                name: path.clone(),
                path,
                content,
                times,
                presence: Presence::There,
                shoot: String::new(),
            };
            if let Some(same) = same {
                (file.shoot, file.name) = (same.shoot.clone(), same.name.clone());
            } else if before.is_none()
                && kind.is_frame()
                && content.bytes > 0
                && !here.contains(&content.hash)
            {
                let shoots = shoots_with(self.shell, content).await?.into_iter();
                file.shoot = shoots
                    .filter(|(_, is_readable)| *is_readable)
                    .map(|(shoot, _)| shoot)
                    .min()
                    .unwrap_or_default();
            }
            here.insert(content.hash);
            if file.shoot.is_empty() { edited.push((source, file)) } else { self.noted.push(file) }
        }
        Ok(edited)
    }

    async fn ingest(&mut self, folder: &Path, edited: Vec<(Source, WorkingFile)>) -> Result<(), Failure> {
        if edited.is_empty() {
            return Ok(());
        }
        let mut origins = Origins::new(self.shell, self.known.iter().chain(&self.noted));
        origins.reserve(self.present().chain(&self.noted));
        let left: HashSet<_> = self
            .unseen
            .values()
            .map(|file| (&file.name, file.content.hash, file.times.modified_ns))
            .collect();
        let mut moved = Vec::new();
        let mut by_shoot: BTreeMap<String, Vec<(Source, WorkingFile)>> = BTreeMap::new();
        for (source, mut file) in edited {
            (file.shoot, file.name) = origins.of(&file.path).await?;
            match left.contains(&(&file.name, file.content.hash, file.times.modified_ns)) {
                true => moved.push(file),
                false => by_shoot
                    .entry(file.shoot.clone())
                    .or_default()
                    .push((source.called(as_path(&file.name)), file)),
            }
        }
        self.noted.extend(moved);
        for (shoot, mut files) in by_shoot {
            files.sort_by(|a, b| a.1.name.cmp(&b.1.name));
            let sources = files.iter().map(|(source, _)| source.clone()).collect();
            let options = Options { no_working_copy: true, are_edits: true, ..Options::default() };
            let is_in = self.course.count(ingest_files(self.shell, folder, &shoot, sources, options).await);
            self.noted.extend(files.into_iter().filter(|(source, _)| is_in(source)).map(|(_, file)| file));
        }
        Ok(())
    }
}
