//! One checkout, from its first plan to its last record.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use safelight_common::units::bytes;
use safelight_common::{Content, Failure, Notice, blocking};
use safelight_folders::checkout::{Facts, Plan, Refusal, Wanted, Wish, checkout, execute};
use safelight_folders::disk::Stat;
use safelight_folders::scan::Keep;
use safelight_folders::tree::{Edits, Path, is_missing, package, parent};
use safelight_platform::device::Space;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item};

use super::account::{Done, reason};
use super::contents::{Sources, locate, rebuildable};
use super::error::{WorkingError, unwritable};
use super::folder::{Folder, Mounted, Within};
use super::writer::FolderWriter;
use super::{Checkout, Manner, Needs, Want, room_for_files};
use crate::lookup::custody::{Custody, custody, is_readable};
use crate::restore::files::{WantedFile, sort_for_reading};
use crate::restore::target::Target;
use crate::restore::work::Work;

pub(super) struct Run {
    of: Checkout,
    within: Within,
    needs: Option<Needs>,
    want: Want,
    given: HashMap<Hash, bool>,
    staged: HashMap<Hash, bool>,
    stand_ins: HashMap<Hash, (Content, i64)>,
    /// The contents of unrecorded files.
    read: Mutex<HashMap<(Path, Stat), Option<Hash>>>,
    /// Why contents did not come, by their hashes in hex.
    unfetched: HashMap<String, Notice>,
    /// While planning, unchecked contents count as available. This is false for the plan that is carried out.
    is_hopeful: bool,
}

impl Facts for Run {
    fn can_give(&self, file: &FileItem) -> bool {
        *self.given.get(&file.hash).unwrap_or(&self.is_hopeful)
    }

    fn is_staged(&self, file: &FileItem) -> bool {
        *self.staged.get(&file.hash).unwrap_or(&self.is_hopeful)
    }

    fn stand_in(&self, file: &FileItem) -> Option<FileItem> {
        let (Content { bytes, head, hash }, modified_ns) = *self.stand_ins.get(&file.hash)?;
        Some(FileItem { bytes, head, hash, modified_ns, lineage: Vec::new(), ..file.clone() })
    }

    fn holds(&self, path: &[u8], stat: Stat, file: &FileItem) -> bool {
        let read = || Some(Content::read(&self.of.mounted.drive.at(path)).ok()?.hash);
        stat.bytes == file.bytes
            && *self.read.lock().entry((path.to_vec(), stat)).or_insert_with(read) == Some(file.hash)
    }
}

impl Run {
    pub fn new(of: Checkout, within: Within, needs: Option<Needs>, want: Want) -> Self {
        Self {
            of,
            within,
            needs,
            want,
            given: HashMap::new(),
            staged: HashMap::new(),
            stand_ins: HashMap::new(),
            read: Mutex::default(),
            unfetched: HashMap::new(),
            is_hopeful: true,
        }
    }

    pub async fn finish(mut self) -> Result<Done, Failure> {
        loop {
            let planned;
            (planned, self) = blocking(move || (self.plan(), self)).await;
            let (wanted, plan, _) = planned?;
            if plan.steps.is_empty() && plan.intents.is_empty() {
                return Ok(self.account(wanted, plan));
            }
            if self.rebuild_leaving(&plan).await? && self.stage_coming(&plan).await? {
                break;
            }
        }
        self.is_hopeful = false;
        blocking(move || self.carry_out()).await
    }

    /// Also gives the litter that came or went. Blocks.
    fn plan(&mut self) -> Result<(Wanted, Plan, Edits), Failure> {
        loop {
            let keep = self.needs.as_ref().map_or(Keep::All, |needs| Keep::Needed(needs));
            let scan = self.of.mounted.scan(&self.within, keep)?;
            let wanted = (self.want)(&scan, self.of.mounted.name_rules(), self);
            let needed =
                wanted.wishes.keys().flat_map(|path| package(path).into_iter().chain([parent(path)]));
            let unseen = needed.filter(|folder| !scan.open.contains(*folder));
            if self
                .within
                .as_mut()
                .is_none_or(|within| unseen.filter(|folder| within.insert(folder.to_vec())).count() == 0)
            {
                let plan = checkout(&scan, &wanted, self);
                return Ok((wanted, plan, scan.litter));
            }
        }
    }

    fn work<'a>(of: &'a Checkout, target: Target, phase: &str, contents: &[Content]) -> Work<'a> {
        let mut work = Work::new(&of.mounted.folder.library.engine, target, Vec::new(), &of.reporter, phase);
        (work.polite, work.urgent) = (of.manner == Manner::Background, of.manner != Manner::Background);
        work.tally.expect(contents.len() as u64, contents.iter().map(|content| content.bytes).sum());
        work
    }

    /// Returns whether the library can give back all that the plan discards.
    async fn rebuild_leaving(&mut self, plan: &Plan) -> Result<bool, Failure> {
        let leaving = plan.steps.values().filter_map(|step| step.discarded());
        let contents =
            Vec::from_iter(leaving.filter(|file| !self.given.contains_key(&file.hash)).map(Content::of_item));
        if contents.is_empty() {
            return Ok(true);
        }
        let engine = &self.of.mounted.folder.library.engine;
        let kept = if self.of.manner == Manner::Preview {
            let all = custody(engine, contents.clone(), is_readable).await?.into_iter();
            all.filter(|(_, custody)| *custody == Custody::Kept).map(|(hash, _)| hash).collect()
        } else {
            let mut work = Self::work(
                &self.of,
                Target::Nowhere,
                "verifying the backup before files are removed",
                &contents,
            );
            rebuildable(engine, &mut work, contents.clone()).await?
        };
        self.given.extend(contents.iter().map(|content| (content.hash, kept.contains(&content.hash))));
        Ok(contents.iter().all(|content| kept.contains(&content.hash)))
    }

    /// Returns whether all that the plan writes is at hand.
    async fn stage_coming(&mut self, plan: &Plan) -> Result<bool, Failure> {
        let mut coming = Vec::from_iter(plan.steps.values().filter_map(|step| step.coming()));
        if coming.is_empty() {
            return Ok(true);
        }
        let mut met = plan.recycled();
        coming.retain(|file| !self.staged.contains_key(&file.hash) && met.insert(file.hash));
        self.fetch(coming.iter().copied().map(Content::of_item).collect()).await?;
        coming.retain(|file| !self.is_staged(file));
        if self.of.manner == Manner::Asked && !coming.is_empty() {
            let sources = Sources::of(&self.of.mounted.folder.library.engine, coming.clone()).await?;
            for file in &coming {
                for version in sources.earlier.of(file.hash, &file.name).into_iter().rev() {
                    self.fetch(vec![version.content]).await?;
                    if self.staged[&version.content.hash] {
                        self.stand_ins.insert(file.hash, (version.content, version.modified_ns.unwrap_or(0)));
                        break;
                    }
                }
            }
        }
        Ok(coming.is_empty())
    }

    /// Rebuilds contents in the staging folder, unless they lie there.
    async fn fetch(&mut self, mut contents: Vec<Content>) -> Result<(), Failure> {
        let engine = Arc::clone(&self.of.mounted.folder.library.engine);
        if self.is_dry() {
            let located = locate(&engine, contents.clone()).await?;
            self.staged
                .extend(contents.iter().map(|content| (content.hash, located.contains_key(&content.hash))));
            return Ok(());
        }
        self.staged.extend(contents.iter().map(|content| (content.hash, true)));
        let staging = self.of.staging().await?;
        let (contents, target) = blocking(move || {
            contents.retain(|content| !staging.path(content.hash).exists());
            let needed = contents.iter().map(|content| content.bytes).sum();
            let space = Space::of(&staging.dir).map_err(unwritable)?;
            if needed > room_for_files(space) {
                return Err(Failure::from(WorkingError::FolderFull { needed: bytes(needed) }));
            }
            Ok((contents, Target::folder(&staging.dir).map_err(unwritable)?))
        })
        .await?;
        if contents.is_empty() {
            return Ok(());
        }
        let mut located = locate(&engine, contents.clone()).await?;
        let file = |&Content { bytes, hash, .. }: &Content| {
            let wanted = safelight_common::Wanted { len: bytes, hash, modified: None, rights: None };
            Some(WantedFile::new(
                hash.to_string(),
                hash.to_string().into(),
                wanted,
                located.remove(&hash)?.places,
            ))
        };
        let mut files = Vec::from_iter(contents.iter().filter_map(file));
        sort_for_reading(&mut files);
        let mut work = Self::work(&self.of, target, "fetching the working copy", &contents);
        self.staged.extend(contents.iter().map(|content| (content.hash, false)));
        self.staged.extend(work.files(files).await?.iter().map(|file| (file.wanted.hash, true)));
        self.unfetched.extend(work.doc.files_failed.into_iter().map(|file| (file.path, file.error)));
        Ok(())
    }

    fn is_dry(&self) -> bool {
        matches!(self.of.manner, Manner::Rehearsal | Manner::Preview)
    }

    /// Blocks.
    fn carry_out(mut self) -> Result<Done, Failure> {
        let Checkout { mounted: Mounted { folder, drive, .. }, staging, reporter, .. } = self.of.clone();
        let _alone = folder.lock();
        let (wanted, plan, mut litter) = self.plan()?;
        litter.retain(|path, _| !plan.intents.contains_key(path));
        let mut done = self.account(wanted, plan);
        if self.is_dry() {
            return Ok(done);
        }
        let writer = FolderWriter::new(&drive, staging.as_deref(), &reporter).map_err(unwritable)?;
        let new = done.plan.steps.iter().filter(|(_, step)| !step.before.as_ref().is_some_and(is_missing));
        *folder.shared.coming.lock() = new.map(|(path, _)| path.clone()).collect();
        let written = write(&folder, writer, &mut done, litter);
        folder.shared.coming.lock().clear();
        written.map(|()| done)
    }

    fn account(&self, wanted: Wanted, plan: Plan) -> Done {
        let stood_in = plan
            .steps
            .iter()
            .filter(|(_, step)| step.stand_in.is_some())
            .map(|(path, _)| (path, &Refusal::Unavailable));
        let told = |(path, refusal): (&Path, &Refusal)| {
            let file = if let Some(Wish::Put(Item::File(file))) = wanted.wishes.get(path) {
                Some(file)
            } else {
                None
            };
            let why = file.and_then(|file| self.unfetched.get(&file.hash.to_string()));
            (path.clone(), why.cloned().unwrap_or_else(|| reason(*refusal).into()))
        };
        Done {
            troubles: plan.refused.iter().chain(stood_in).map(told).collect(),
            wanted,
            plan,
            untagged: Vec::new(),
        }
    }
}

/// Carries a plan out, between the record of its intents and that of its outcome. Blocks.
fn write(
    folder: &Folder,
    mut writer: FolderWriter<'_>,
    done: &mut Done,
    litter: Edits,
) -> Result<(), Failure> {
    folder.record(&done.plan.intents)?;
    let outcome = execute(&done.plan, &mut writer);
    done.untagged = writer.finish().map_err(unwritable)?;
    // Litter is worth no moment of its own.
    if !outcome.edits.is_empty() {
        folder.record(&litter.into_iter().chain(outcome.edits).collect())?;
    }
    done.troubles.extend(outcome.failed.into_iter().map(|(path, error)| (path, Notice::of_error(&error))));
    Ok(())
}
