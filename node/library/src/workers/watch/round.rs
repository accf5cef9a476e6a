//! Takes in the files of a folder that have settled, and records which file of the library each of them is.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::{Content, Failure, Notice, blocking, notice};
use safelight_engine::Engine;
use safelight_proto::id::Hash;
use safelight_store::db::working::WorkingFile;

use crate::context::Library;
use crate::folders::look::{Look, Seen, record_of};
use crate::ingest::ingest_files;
use crate::ingest::listed::Listed;
use crate::ingest::options::Options;
use crate::ingest::survey::Source;
use crate::lookup::custody::Custody;
use crate::walk::why_unreadable;
use crate::watches::{WatchState, WatchedFolder};

pub struct Round<'a> {
    pub library: &'a Arc<Library>,
    pub folder: &'a Path,
    pub look: &'a Look,
    /// What was recorded before, sorted by path.
    pub known: &'a [WorkingFile],
    /// Contents among them that the library no longer has.
    pub lacking: &'a HashMap<Hash, Custody>,
    /// Nothing else is about to change, so what is not there is gone.
    pub is_at_rest: bool,
    /// Records whose paths other files have taken since the folder was last at rest. Their own files may still turn up.
    pub displaced: &'a mut Vec<WorkingFile>,
    /// Why files were not taken in.
    pub failed: HashMap<PathBuf, Notice>,
    pub course: WatchState,
}

impl<'a> Round<'a> {
    /// Takes in what is new in a watched folder.
    pub async fn take_watched(&mut self, watched: &WatchedFolder, settled: &[Seen]) -> Result<(), Failure> {
        let (mut noted, mut new) = (Vec::new(), Vec::new());
        for file in settled {
            match self.unchanged(file).await {
                Some(content) => noted.push(file.record(content, &watched.shoot)),
                None => new.push(file),
            }
        }
        let names = new.iter().map(|file| file.source.name_bytes().to_vec());
        let new_names = names.filter(|name| record_of(self.known, name).is_none()).collect();
        let name_template = watched.name_template.clone();
        let options = Options {
            no_working_copy: name_template.is_none(),
            name_template,
            new_names,
            ..Options::default()
        };
        let taken =
            self.ingest(&watched.shoot, new.iter().map(|file| file.source.clone()).collect(), options).await;
        noted.extend(
            new.iter().filter_map(|file| Some(file.record(*taken.get(&file.source.path)?, &watched.shoot))),
        );
        // A drive that is not mounted looks empty, and its records are needed again.
        let is_whole = self.is_at_rest && self.look.failed.is_empty() && !self.look.files.is_empty();
        let gone: Vec<_> = self.unseen().into_keys().filter(|_| is_whole).map(<[u8]>::to_vec).collect();
        let (store, folder) = (Arc::clone(&self.library.engine.store), self.folder.to_owned());
        Ok(blocking(move || store.note_watched_files(&folder, &noted, &gone)).await?)
    }

    /// The content of a file of which only dates or rights have changed.
    async fn unchanged(&self, file: &Seen) -> Option<Content> {
        let before = record_of(self.known, file.source.name_bytes()).map(|known| known.content);
        let before = before.filter(|content| content.bytes == file.source.len && !self.is_lost(content))?;
        read(&file.source).await.ok().filter(|content| *content == before)
    }

    /// Gives the contents of the files that the library has now, and notes why the others failed.
    pub async fn ingest(
        &mut self,
        shoot: &str,
        sources: Vec<Source>,
        options: Options,
    ) -> HashMap<PathBuf, Content> {
        let mut taken = HashMap::new();
        if sources.is_empty() {
            return taken;
        }
        let options = Options { list_files: true, ..options };
        let done = match ingest_files(self.library, self.folder, shoot, sources.clone(), options).await {
            Ok(done) => done,
            Err(failure) => {
                self.failed.extend(sources.into_iter().map(|source| (source.path, failure.message.clone())));
                return taken;
            }
        };
        self.course.taken += done.files_new + done.files_known;
        self.course.problem = done.working_copy.and_then(|copy| copy.problem).or(self.course.problem.take());
        let failed: HashMap<_, _> =
            done.files_failed.into_iter().map(|file| (file.path, file.error)).collect();
        let contents: HashMap<_, _> =
            done.sources.into_iter().flat_map(|source| source.taken).filter_map(|file| file.exact).collect();
        for source in sources {
            match (contents.get(source.name_bytes()), failed.get(&source.path.display().to_string())) {
                (Some(content), None) => drop(taken.insert(source.path, *content)),
                (_, why) => drop(
                    self.failed
                        .insert(source.path, why.cloned().unwrap_or_else(|| notice!("it was not stored"))),
                ),
            }
        }
        taken
    }

    /// What the library has lost is stored again from the folder. What a person deleted is not.
    pub fn is_lost(&self, content: &Content) -> bool {
        self.lacking.get(&content.hash) == Some(&Custody::Lost)
    }

    /// The recorded files that the look did not find, by path.
    pub fn unseen(&self) -> HashMap<&'a [u8], &'a WorkingFile> {
        let seen: HashSet<_> = self.look.files.iter().map(|file| file.source.name_bytes()).collect();
        let known = self.known.iter().map(|file| (file.path.as_slice(), file));
        known.filter(|(path, _)| !seen.contains(path)).collect()
    }
}

/// Records the files that the shoot has or had by name, size and date, from before the folder had records. Deleted ones stay deleted.
pub async fn adopt(engine: &Arc<Engine>, watched: &WatchedFolder, look: &Look) -> Result<(), Failure> {
    let listed = Listed::of(engine, &watched.shoot).await?;
    let record = |file: &Seen| {
        let like = listed.like_or_deleted(&file.source, file.times.modified_ns)?;
        let mut record = file.record(like.content, &watched.shoot);
        if !like.is_newer_than(file.times) {
            // It no longer matches its record, so it is read and compared.
            record.times.changed_ns = i64::MIN;
        }
        Some(record)
    };
    let records: Vec<_> = look.files.iter().filter_map(record).collect();
    let (store, folder) = (Arc::clone(&engine.store), watched.path.clone());
    Ok(blocking(move || store.note_watched_files(folder.as_path(), &records, &[])).await?)
}

pub async fn read(file: &Source) -> Result<Content, Notice> {
    let path = file.path.clone();
    blocking(move || Content::read(&path).map_err(|error| why_unreadable(&error))).await
}
