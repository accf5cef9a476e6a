//! What people have done in the working folder. New and edited files go into the library; what is gone is only noted.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_proto::id::Hash;
use safelight_store::db::working::{Presence, WorkingFile};

use super::round::{Round, read};
use crate::folders::back::was_saved_after_going_back;
use crate::folders::look::{Seen, record_of};
use crate::ingest::options::Options;
use crate::ingest::survey::Source;
use crate::listing::kind::Kind;
use crate::lookup::locate::shoots_with;
use crate::working::as_path;
use crate::working::origin::{Origins, folders, is_year_or_month, last_name};

/// From so many files on, or half of a small folder, their going may be a mishap rather than culling.
const MANY_FILES: usize = 50;
/// Fewer than these never are.
const FEW_FILES: usize = 5;

/// Takes in the files that have `settled`.
pub async fn take_in(round: &mut Round<'_>, settled: &[Seen]) -> Result<(), Failure> {
    let is_settled = round.is_at_rest;
    let (library, known, unseen) = (round.library, round.known, round.unseen());
    let changed =
        round.look.files.iter().filter_map(|file| {
            record_of(known, file.source.name_bytes()).filter(|record| !file.matches(record))
        });
    let left = changed.chain(unseen.values().copied()).chain(round.displaced.iter()).cloned().collect();
    let mut edits = Edits { round, unseen: &unseen, left, noted: Vec::new() };
    let edited = edits.recognise(settled).await?;
    // Until they are noted, `keep.local` would take them for missing here.
    let _busy = (!edited.is_empty()).then(|| library.engine.scrubs.busy());
    edits.ingest(edited).await?;
    let mut noted = edits.noted;
    let taken_over =
        |file: &WorkingFile| record_of(known, &file.path).filter(|before| before.name != file.name).cloned();
    round.displaced.extend(noted.iter().filter_map(taken_over));
    let unseen: Vec<WorkingFile> = unseen.into_values().cloned().collect();
    let (store, folder) = (Arc::clone(&library.engine.store), round.folder.to_owned());
    let there = known.iter().filter(|file| file.presence == Presence::There).count();
    let _alone = library.working.lock().await;
    let missing = blocking(move || {
        // An ingest may have put them there since the look.
        let gone = unseen
            .into_iter()
            .filter(|file| file.presence != Presence::There || !folder.join(as_path(&file.path)).exists());
        let found: HashSet<_> = noted.iter().map(|file| (&file.name, file.content.hash)).collect();
        let (moved, mut gone): (Vec<_>, Vec<_>) =
            gone.partition(|file| found.contains(&(&file.name, file.content.hash)));
        let mut missing = gone.iter().filter(|file| file.presence == Presence::Missing).count() as u64;
        // What has not settled may be these files under other names.
        gone.retain(|file| file.presence == Presence::There && is_settled);
        let is_mishap = missing > 0 || gone.len() >= (there / 2).clamp(FEW_FILES, MANY_FILES);
        missing += if is_mishap { gone.len() as u64 } else { 0 };
        let presence = if is_mishap { Presence::Missing } else { Presence::Removed };
        noted.extend(gone.into_iter().map(|file| WorkingFile { presence, ..file }));
        store.note_working_files(&noted, &moved.into_iter().map(|file| file.path).collect::<Vec<_>>())?;
        Ok::<_, Failure>(missing)
    });
    round.course.missing = missing.await?;
    Ok(())
}

struct Edits<'r, 'a> {
    round: &'r mut Round<'a>,
    /// The recorded files that are not there.
    unseen: &'r HashMap<&'a [u8], &'a WorkingFile>,
    /// Records whose files are not at their paths as they were. They may have been moved, also onto the path of another.
    left: Vec<WorkingFile>,
    /// Files that the library has as they are now.
    noted: Vec<WorkingFile>,
}

impl<'r, 'a> Edits<'r, 'a> {
    fn present(&self) -> impl Iterator<Item = &'r WorkingFile> + use<'r, 'a> {
        let (known, unseen): (&'r [WorkingFile], _) = (self.round.known, self.unseen);
        known.iter().filter(move |file| !unseen.contains_key(file.path.as_slice()))
    }

    /// Reads the files. Notes those that were only rewritten, or moved, or that the library has from elsewhere; gives the others.
    async fn recognise(&mut self, changed: &[Seen]) -> Result<Vec<(Source, WorkingFile)>, Failure> {
        let left: HashMap<_, _> =
            self.left.iter().map(|file| ((file.content.hash, file.times.modified_ns), file)).collect();
        // A second copy of a photo is a file of its own, with edits of its own.
        let mut here: HashSet<_> = self.present().map(|file| file.content.hash).collect();
        let (mut edited, mut moves) = (Vec::new(), None);
        for seen @ Seen { source, times, .. } in changed {
            let content = match read(source).await {
                Ok(content) => content,
                Err(why) => {
                    self.round.failed.insert(source.path.clone(), why);
                    continue;
                }
            };
            let (before, kind) =
                (record_of(self.round.known, source.name_bytes()), Kind::of(source.name_bytes()));
            // Sidecars go by their photos: many are equal.
            let moved =
                left.get(&(content.hash, times.modified_ns)).copied().filter(|_| kind != Kind::Sidecar);
            let same = before
                .filter(|known| known.content == content)
                .or(moved)
                .filter(|_| !self.round.is_lost(&content));
            let mut file = seen.record(content, "");
            if let Some(same) = same {
                (file.shoot, file.name) = (same.shoot.clone(), same.name.clone());
                let moves = moves.get_or_insert_with(|| Moves::new(self.round.known, &self.round.look.files));
                file.is_guest = same.is_guest || !moves.stays_home(&same.path, source.name_bytes());
            } else if before.is_none()
                && kind.is_frame()
                && content.bytes > 0
                && !here.contains(&content.hash)
            {
                let shoots = shoots_with(&self.round.library.engine, content).await?.into_iter();
                file.shoot = shoots
                    .filter(|(_, is_readable)| *is_readable)
                    .map(|(shoot, _)| shoot)
                    .min()
                    .unwrap_or_default();
                file.is_guest = true;
            }
            here.insert(content.hash);
            if file.shoot.is_empty() { edited.push((source.clone(), file)) } else { self.noted.push(file) }
        }
        Ok(edited)
    }

    async fn ingest(&mut self, edited: Vec<(Source, WorkingFile)>) -> Result<(), Failure> {
        if edited.is_empty() {
            return Ok(());
        }
        let renewed: HashSet<&[u8]> = self.noted.iter().map(|file| file.path.as_slice()).collect();
        let is_current = |file: &&WorkingFile| !renewed.contains(file.path.as_slice());
        let mut origins = Origins::new(
            &self.round.library.engine,
            self.round.known.iter().filter(is_current).chain(&self.noted),
        );
        origins.reserve(self.present().filter(is_current).chain(&self.noted));
        let left: HashSet<_> = self
            .left
            .iter()
            .filter(|file| !self.round.is_lost(&file.content))
            .map(|file| (&file.name, file.content.hash, file.times.modified_ns))
            .collect();
        let mut moved = Vec::new();
        let mut by_shoot: BTreeMap<String, Vec<(Source, WorkingFile)>> = BTreeMap::new();
        for (source, mut file) in edited {
            (file.shoot, file.name) = origins.of(&file.path).await?;
            file.is_guest = origins.is_guest(&file.path);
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
            let parent = |(_, file): &(Source, WorkingFile)| {
                Some((file.name.clone(), record_of(self.round.known, &file.path)?.content.hash))
            };
            let options = Options {
                no_working_copy: true,
                are_edits: true,
                parents: files.iter().filter_map(parent).collect(),
                saved_over: self.saved_over(&files),
                ..Options::default()
            };
            let taken = self.round.ingest(&shoot, sources, options).await;
            self.noted.extend(
                files
                    .into_iter()
                    .filter(|(source, _)| taken.contains_key(&source.path))
                    .map(|(_, file)| file),
            );
        }
        Ok(())
    }

    /// See [`Options::saved_over`]. A file that was removed, freed or moved away has left its path to another file.
    fn saved_over(&self, files: &[(Source, WorkingFile)]) -> BTreeMap<(Vec<u8>, Hash), Hash> {
        let elsewhere: HashSet<_> = self.noted.iter().map(|file| (&file.name, file.content.hash)).collect();
        let was_there = |file: &&WorkingFile| {
            file.presence == Presence::There && !elsewhere.contains(&(&file.name, file.content.hash))
        };
        // A sidecar that was edited and moved at once is known by its photo, which gave it its name.
        let sidecars = self.unseen.values().copied().filter(|file| Kind::of(&file.path) == Kind::Sidecar);
        let moved: HashMap<_, _> =
            sidecars.filter(was_there).map(|file| ((&file.shoot, &file.name), file)).collect();
        let before = |(_, file): &(Source, WorkingFile)| {
            let here = record_of(self.round.known, &file.path).filter(was_there);
            let before = here.or_else(|| moved.get(&(&file.shoot, &file.name)).copied())?;
            let saved = (file.name.clone(), file.content.hash);
            (!was_saved_after_going_back(before, file)).then_some((saved, before.content.hash))
        };
        files.iter().filter_map(before).collect()
    }
}

/// The names of the files right in each folder.
type Names<'a> = HashMap<&'a [u8], HashSet<&'a [u8]>>;

/// Tells a folder that was renamed from single photos that were carried to another job.
struct Moves<'a> {
    before: Names<'a>,
    now: Names<'a>,
    renamed: HashMap<(&'a [u8], &'a [u8]), bool>,
}

impl<'a> Moves<'a> {
    fn new(known: &'a [WorkingFile], seen: &'a [Seen]) -> Self {
        let before =
            known.iter().filter(|file| file.presence == Presence::There).map(|file| file.path.as_slice());
        Self {
            before: names(before),
            now: names(seen.iter().map(|file| file.source.name_bytes())),
            renamed: HashMap::new(),
        }
    }

    /// Whether a file was sorted within its folder, or moved along with it.
    fn stays_home(&mut self, from: &'a [u8], to: &'a [u8]) -> bool {
        let (old, new) = (folder_of(from), folder_of(to));
        if old == new || (!is_year_or_month(old) && folders(to).any(|folder| folder == old)) {
            return true;
        }
        *self.renamed.entry((old, new)).or_insert_with(|| {
            let (Some(before), Some(now)) = (self.before.get(old), self.now.get(new)) else { return false };
            let along = before.intersection(now).count();
            !self.now.contains_key(old) && along > 1 && 2 * along > before.len() && 2 * along >= now.len()
        })
    }
}

fn names<'a>(paths: impl Iterator<Item = &'a [u8]>) -> Names<'a> {
    let mut names = Names::new();
    for path in paths {
        names.entry(folder_of(path)).or_default().insert(last_name(path));
    }
    names
}

fn folder_of(path: &[u8]) -> &[u8] {
    folders(path).next().unwrap_or_default()
}
