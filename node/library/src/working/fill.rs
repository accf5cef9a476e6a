//! Puts files of a shoot into the working folder. Each gets its name only when it is durable and was read back.

use std::collections::{BTreeSet, HashSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use safelight_common::failure::Cause;
use safelight_common::units::bytes;
use safelight_common::{Content, Failure, Notice, Reporter, Wanted, blocking, notice};
use safelight_engine::Engine;
use safelight_engine::settings::working_folder;
use safelight_platform::device::Space;
use safelight_platform::fs::dir::{check_writable, rename_new};
use safelight_platform::fs::direct::read_through;
use safelight_platform::fs::durable::sync_many;
use safelight_platform::fs::times::{Times, set_modified};
use safelight_platform::fs::{file, rights};
use safelight_platform::path::real;
use safelight_proto::id::Hash;
use safelight_store::db::working::WorkingFile;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::plan::{Placing, WorkingCopyOptions, plan};
use super::staging::{PATIENCE, Staging, is_marked};
use super::{WorkingError, as_path};
use crate::catalogs::wait_for_catalogs;
use crate::context::Library;
use crate::listing::{Listing, shown};
use crate::restore::files::{WantedFile, sort_for_reading, system_time};
use crate::restore::tally::Tally;
use crate::restore::target::Target;
use crate::restore::work::Work;
use crate::shoots::{shoot_called, title};
use crate::sqlite;

/// So much of the folder's drive stays free; a fiftieth of a small one.
const LEFT_FREE_BYTES: u64 = 2_000_000_000;
/// Files this small on average are read back by several threads, as each mostly waits. Large ones would make a hard disk seek.
const SMALL_BYTES: u64 = 1 << 20;
const READERS: usize = 8;

/// What came into the working folder.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CopiedDoc {
    /// Files written, and read back.
    pub files: u64,
    /// The folders that they are in.
    pub folders: BTreeSet<String>,
    /// Why some are missing there; the library has them all the same.
    pub problem: Option<Notice>,
    /// Paths that got the newest version that can be read, each with its date.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_versions: Vec<String>,
    /// The files that were wanted at those paths, each with the content that came.
    #[serde(skip)]
    pub stand_ins: Vec<(WorkingFile, Hash)>,
}

impl CopiedDoc {
    pub fn failed(failure: Failure) -> Self {
        Self { problem: Some(failure.message), ..Self::default() }
    }
}

/// Says what the folder lacks, and is asked twice: people go on working while files are fetched. Blocks.
pub type Plan = Box<dyn Fn() -> Result<Vec<Placing>, Failure> + Send + Sync>;

/// A copy in the making, or why there can be none.
pub struct WorkingCopy {
    staging: Result<Arc<Staging>, Failure>,
    /// Nobody waits for it, so it keeps to the limits of the connection.
    pub is_polite: bool,
}

impl WorkingCopy {
    /// Nothing where there is no working folder, or where the `sources` lie in it already.
    pub async fn begin(library: &Library, sources: &[PathBuf]) -> Option<Self> {
        let (folder, sources) = (working_folder(&library.engine.store)?, sources.to_vec());
        let made = blocking(move || {
            if !sources.is_empty() && sources.iter().all(|source| real(source).starts_with(real(&folder))) {
                return None;
            }
            Some(match is_marked(&folder) {
                true => Staging::new(&folder).map(Arc::new).map_err(unwritable),
                false => Err(WorkingError::FolderGone { path: folder.display().to_string() }.into()),
            })
        });
        let staging = tokio::time::timeout(PATIENCE, made)
            .await
            .unwrap_or(Some(Err(WorkingError::FolderHangs.into())))?;
        Some(Self { staging, is_polite: false })
    }

    /// The working folder, or why it cannot be used.
    pub fn folder(&self) -> Result<PathBuf, Failure> {
        Ok(self.staging.clone()?.folder.clone())
    }

    /// Where an ingest may put what it reads.
    pub fn staging(&self) -> Option<Arc<Staging>> {
        self.staging.clone().ok()
    }

    /// Puts files of a shoot into the folder; those that are not staged are rebuilt from their pieces.
    pub async fn finish(
        self,
        library: &Arc<Library>,
        shoot: &str,
        wish: WorkingCopyOptions,
        reporter: &Reporter,
    ) -> CopiedDoc {
        let planned = async {
            let folder = self.folder()?;
            let Some(shoot) = shoot_called(&library.engine, shoot).await? else { return Ok(None) };
            let listing = Listing::of(
                &library.engine,
                &shoot,
                wait_for_catalogs(&library.engine, &shoot.rolls, reporter).await?,
            )
            .await?;
            let former = shoot
                .ids
                .iter()
                .filter_map(|id| library.engine.names.renamed(*id))
                .flat_map(|renamed| renamed.former);
            let (names, store) = (
                Vec::from_iter([title(&shoot)].into_iter().chain(former)),
                Arc::clone(&library.engine.store),
            );
            Ok(Some(move || {
                Ok(plan(&store, &folder, &names, listing.files(shown(&shoot)).collect(), &wish)?)
            }))
        };
        match planned.await {
            Ok(Some(plan)) => self.put(library, Box::new(plan), reporter).await,
            Ok(None) => CopiedDoc::default(),
            Err(failure) => CopiedDoc::failed(failure),
        }
    }

    /// Puts there what a plan says.
    pub async fn put(&self, library: &Arc<Library>, plan: Plan, reporter: &Reporter) -> CopiedDoc {
        let folder = self.folder().unwrap_or_default();
        let filled = tokio::select! {
            filled = self.fill(library, plan, reporter) => filled,
            () = stops_answering(folder) => Err(WorkingError::FolderHangs.into()),
        };
        filled.unwrap_or_else(CopiedDoc::failed)
    }

    async fn fill(
        &self,
        library: &Arc<Library>,
        plan: Plan,
        reporter: &Reporter,
    ) -> Result<CopiedDoc, Failure> {
        let staging = self.staging.clone()?;
        if staging.hangs() {
            return Err(WorkingError::FolderHangs.into());
        }
        let dir = staging.dir.clone();
        let target = blocking(move || Target::folder(&dir)).await.map_err(unwritable)?;
        let mut work = Work::new(&library.engine, target, Vec::new(), reporter, "fetching the working copy");
        (work.polite, work.urgent) = (self.is_polite, !self.is_polite);
        let engine = Arc::clone(&library.engine);
        let mut job = Job {
            engine,
            staging,
            plan,
            planned: HashSet::new(),
            unreadable: HashSet::new(),
            reporter: reporter.clone(),
        };
        // Each further round fetches the versions before those that could not be read.
        loop {
            let lacking;
            (lacking, job) = blocking(move || (job.unstaged(), job)).await;
            let lacking = lacking?;
            if !lacking.is_empty() {
                work.tally.expect(lacking.len() as u64, lacking.iter().map(|file| file.wanted.len).sum());
                work.files(lacking).await?;
            }
            if job.unreadable == work.unreadable {
                break;
            }
            job.unreadable.clone_from(&work.unreadable);
        }
        let unfetched =
            work.doc.files_failed.first().map(|failed| notice!("{}: {}", failed.path, failed.error));
        let mut fillings = library.working.lock().await;
        *fillings += 1;
        let copied = blocking(move || job.place()).await?;
        Ok(CopiedDoc { problem: unfetched.or(copied.problem), ..copied })
    }
}

/// Returns once the drive of a folder keeps a question for too long.
async fn stops_answering(folder: PathBuf) {
    loop {
        tokio::time::sleep(PATIENCE / 10).await;
        let folder = folder.clone();
        if tokio::time::timeout(PATIENCE, blocking(move || Space::of(&folder))).await.is_err() {
            return;
        }
    }
}

/// Where the copy for a placing lies, if it needs one.
type Staged = Option<io::Result<PathBuf>>;

/// Blocks.
struct Job {
    engine: Arc<Engine>,
    staging: Arc<Staging>,
    plan: Plan,
    /// The contents that the plan had before they were fetched.
    planned: HashSet<Hash>,
    /// Contents whose pieces could not be had.
    unreadable: HashSet<Hash>,
    reporter: Reporter,
}

impl Job {
    fn placings(&self) -> Result<Vec<Placing>, Failure> {
        Ok((self.plan)()?.into_iter().filter_map(|placing| placing.readable(&self.unreadable)).collect())
    }

    /// What has to be rebuilt.
    fn unstaged(&mut self) -> Result<Vec<WantedFile>, Failure> {
        // Nothing is fetched that could not be placed.
        let (mut placings, mut hashes) = (self.placings()?, HashSet::new());
        self.planned = placings.iter().map(|placing| placing.record.content.hash).collect();
        placings.retain(|placing| placing.needs_copy() && self.make_folders(placing).is_ok());
        let mut files = Vec::new();
        for Placing { record: WorkingFile { name, content, .. }, places, .. } in placings {
            if hashes.insert(content.hash) && !self.staging.path(content.hash).exists() {
                let wanted = Wanted { len: content.bytes, hash: content.hash, modified: None, rights: None };
                files.push(WantedFile::new(
                    String::from_utf8_lossy(&name).into_owned(),
                    content.hash.to_string().into_bytes(),
                    wanted,
                    places,
                ));
            }
        }
        sort_for_reading(&mut files);
        let (needed, space) = (
            files.iter().map(|file| file.wanted.len).sum(),
            Space::of(&self.staging.dir).map_err(unwritable)?,
        );
        if needed > space.free.saturating_sub(LEFT_FREE_BYTES.min(space.total / 50)) {
            return Err(WorkingError::FolderFull { needed: bytes(needed) }.into());
        }
        Ok(files)
    }

    /// Plans once more, since people went on working meanwhile, and does it.
    fn place(&self) -> Result<CopiedDoc, Failure> {
        let (mut placings, mut copied, mut noted) = (self.placings()?, CopiedDoc::default(), Vec::new());
        // What only seems to be lacking now was edited meanwhile.
        placings.retain(|placing| self.planned.contains(&placing.record.content.hash));
        if placings.is_empty() {
            return Ok(copied);
        }
        let top = &self.staging.folder;
        // Whoever may work in the folder may work with what comes into it.
        let mode = rights::mode(&self.staging.folder.metadata().map_err(unwritable)?);
        let mut hashes = HashSet::new();
        let prepare = |(number, placing): (usize, &Placing)| {
            let twin = placing
                .needs_copy()
                .then(|| (!hashes.insert(placing.record.content.hash)).then_some(number))?;
            Some(self.prepare(placing, twin, mode))
        };
        let mut staged: Vec<Staged> = placings.iter().enumerate().map(prepare).collect();
        let tally = Tally::new(self.reporter.clone(), "checking the working copy");
        tally
            .expect(placings.len() as u64, placings.iter().map(|placing| placing.record.content.bytes).sum());
        sync_many(top, staged.iter().flatten().flatten().cloned()).map_err(unwritable)?;
        self.read_back(&placings, &mut staged, &tally);
        for (placing, staged) in placings.iter().zip(staged) {
            let path: PathBuf = top.join(as_path(&placing.record.path)).components().collect();
            let named = staged.map_or(Ok(()), |staged| {
                self.make_folders(placing).and_then(|()| self.name(placing, &staged?))
            });
            match named.and_then(|()| path.metadata()) {
                Ok(written) => {
                    copied.files += u64::from(placing.needs_copy());
                    if let Some((wanted, told)) = placing.stands_in_for.clone() {
                        copied.earlier_versions.push(told);
                        copied.stand_ins.push((wanted, placing.record.content.hash));
                    }
                    copied.folders.extend(path.parent().map(|folder| folder.display().to_string()));
                    noted.push(WorkingFile { times: Times::at(&path, &written), ..placing.record.clone() });
                }
                Err(error) => _ = copied.problem.get_or_insert(notice!("{}: {}", path, error)),
            }
        }
        let filled =
            BTreeSet::from_iter(noted.iter().flat_map(|file| as_path(&file.path).ancestors().skip(1)));
        sync_many(top, filled.into_iter().map(|folder| top.join(folder))).map_err(unwritable)?;
        self.engine.store.note_working_files(&noted, &[])?;
        Ok(copied)
    }

    /// The staged copy of a file, with its time and rights. One more of the same content is a `twin`, by its number.
    fn prepare(&self, placing: &Placing, twin: Option<usize>, mode: u32) -> io::Result<PathBuf> {
        let first = self.staging.path(placing.record.content.hash);
        let path = twin.map_or(first.clone(), |number| first.with_extension(number.to_string()));
        if twin.is_some() {
            fs::copy(first, &path)?;
        }
        let copy = file::open_to_change_metadata(&path)?;
        rights::give(&copy, placing.rights.or(Some(mode & 0o666)));
        if let Some(Err(error)) = system_time(placing.record.times.modified_ns)
            .filter(|_| placing.has_date)
            .map(|time| set_modified(&copy, time))
        {
            tracing::debug!(%error, "the time of a working copy was not set");
        }
        Ok(path)
    }

    /// Reads the staged copies back from their drive. One that is not what it should be becomes an error.
    fn read_back(&self, placings: &[Placing], staged: &mut [Staged], tally: &Tally) {
        let bytes: u64 = placings.iter().map(|placing| placing.record.content.bytes).sum();
        let each =
            placings.len().div_ceil(if bytes < SMALL_BYTES * placings.len() as u64 { READERS } else { 1 });
        std::thread::scope(|threads| {
            for (placings, staged) in placings.chunks(each).zip(staged.chunks_mut(each)) {
                threads.spawn(move || {
                    for (file, staged) in placings.iter().map(|placing| placing.record.content).zip(staged) {
                        *staged = staged.take().map(|path| self.checked(path?, file));
                        tally.written(file.bytes);
                        tally.file();
                    }
                });
            }
        });
    }

    fn checked(&self, path: PathBuf, file: Content) -> io::Result<PathBuf> {
        if self.reporter.is_cancelled() {
            return Err(io::ErrorKind::Interrupted.into());
        }
        let mut hasher = blake3::Hasher::new();
        read_through(&File::open(&path)?, |bytes| {
            hasher.update(bytes);
        })?;
        match file.hash == hasher.finalize().into() {
            true => Ok(path),
            false => {
                Err(io::Error::other("it does not read back as it was written; that drive may be failing"))
            }
        }
    }

    fn name(&self, placing: &Placing, staged: &Path) -> io::Result<()> {
        let path = self.staging.folder.join(as_path(&placing.record.path));
        if sqlite::is_database(staged) && !sqlite::logs(&path).is_empty() {
            return Err(io::Error::other(
                "the log of another state of this catalog lies beside it. Close its program",
            ));
        }
        if placing.found.is_some() {
            sqlite::check_closed(&path)?;
        }
        match placing.found {
            Some(earlier) if Content::read(&path)?.hash == earlier => file::rename(staged, &path)?,
            _ => rename_new(staged, &path)?,
        }
        Ok(())
    }

    /// Makes the folders of a file. Links are not followed: edits behind them would not be found.
    fn make_folders(&self, placing: &Placing) -> io::Result<()> {
        let mut folder = self.staging.folder.clone();
        for name in as_path(&placing.record.path).parent().into_iter().flatten() {
            folder.push(name);
            if !folder.symlink_metadata().is_ok_and(|found| found.is_dir()) {
                if folder.is_symlink() {
                    return Err(io::Error::other("one of its folders is a link, and links are not followed"));
                }
                fs::create_dir(&folder)?;
                let mode = rights::mode(&self.staging.folder.metadata()?);
                if let Err(error) = rights::set_mode(&folder, mode & 0o2777) {
                    tracing::debug!(%error, "the rights of a working folder were not set");
                }
            }
        }
        check_writable(&folder)
    }
}

pub fn unwritable(error: impl Into<Cause>) -> Failure {
    Failure::caused(error, |reason| WorkingError::FolderUnwritable { reason })
}
