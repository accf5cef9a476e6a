//! `working`: how the working folder stands, and what becomes of files that are missing there.

use std::collections::BTreeMap;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Notice, Outcome, Reporter, blocking};
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_engine::settings::working_folder;
use safelight_engine::workers::drives;
use safelight_library::Library;
use safelight_library::catalogs::local_catalogs;
use safelight_library::folders::alarm::Alarm;
use safelight_library::folders::back::{ChangesDoc, go_back, preview};
use safelight_library::folders::free::{FreedDoc, free};
use safelight_library::folders::refill::{Goal, Refilled, inherit, refill};
use safelight_library::folders::{FolderChoice, stand_ins};
use safelight_library::listing::as_of::AsOf;
use safelight_library::listing::shown;
use safelight_library::naming::Rules;
use safelight_library::shoots::find_shoot;
use safelight_library::shoots::{guess_shoot, list_shoots, title};
use safelight_library::tally::FileTally;
use safelight_library::watches::{WatchState, WatchTarget};
use safelight_library::working::WorkingError;
use safelight_library::working::fill::{CopiedDoc, WorkingCopy};
use safelight_library::working::plan::WorkingCopyOptions;
use safelight_store::db::working::{Presence, WorkingFile};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

/// Tells how the working folder stands, after doing what is asked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Working {
    /// What to do first.
    #[serde(default)]
    pub first: Option<WorkingStep>,
}

/// What can be done about the working folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WorkingStep {
    /// Puts back the files that went many at once.
    RestoreMissing,
    /// Takes their going as meant.
    ForgetMissing,
    /// Puts all of this shoot there.
    Shoot(String),
    /// Puts back the missing files, or takes the folder back to a moment.
    Restore(WorkingRestore),
    /// Removes the files of safe shoots, to free their room.
    Free {
        /// By name or id.
        shoots: Vec<String>,
        /// Only says what would be removed.
        #[serde(default)]
        dry_run: bool,
    },
}

/// Without a time or a computer it puts back the missing files. After an alarm it goes back to the last good moment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct WorkingRestore {
    /// These shoots come first, in this order.
    pub first: Vec<String>,
    /// The folder becomes as it was at this time.
    pub as_of: Option<AsOf>,
    /// It becomes as the working folder of this computer was.
    pub from: Option<String>,
    /// Only says what would change.
    pub dry_run: bool,
}

/// `working`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct WorkingDoc {
    /// Where it is.
    pub folder: String,
    /// Files in it that the library has.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Files that went many at once.
    pub missing: u64,
    /// What keeps edits from being taken in.
    pub problem: Option<Notice>,
    /// All files in it, as of the last look.
    #[serde(default)]
    pub tally: FileTally,
    /// What was put there now, shoot by shoot.
    pub copied: Vec<CopiedDoc>,
    /// What going back has changed, or would change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changes: Option<ChangesDoc>,
    /// Caches and litter that the folder had, and that were never kept.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
    /// Files whose names the folder's drive cannot hold, each with its new path.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub renamed: Vec<String>,
    /// What freeing space has removed, or would.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub freed: Option<FreedDoc>,
}

impl Action for Working {
    type Document = WorkingDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<WorkingDoc>, Failure> {
        let folder = working_folder(&app.engine.store).ok_or(WorkingError::NoWorkingFolder)?;
        inherit(&app.library).await?;
        if self.first.is_some() {
            app.library.watches.send_gathered().await;
        }
        let (mut done, mut changes, mut freed) = (Refilled::default(), None, None);
        // Who asks for one shoot or for a preview knows that files are missing.
        let wants_all = !matches!(
            self.first,
            Some(
                WorkingStep::Shoot(_)
                    | WorkingStep::Free { .. }
                    | WorkingStep::Restore(WorkingRestore { dry_run: true, .. })
            )
        );
        let alarm = Alarm::of(&app.engine.store, &folder).filter(|alarm| !alarm.is_accepted);
        match self.first {
            None => {}
            Some(WorkingStep::Free { shoots, dry_run }) => {
                freed = Some(free_shoots(&app.library, &shoots, dry_run, reporter).await?)
            }
            Some(WorkingStep::ForgetMissing) => forget_missing(&app.library).await?,
            Some(WorkingStep::RestoreMissing) => {
                (changes, done) = WorkingRestore::default().run(&app.library, alarm, reporter).await?
            }
            Some(WorkingStep::Restore(restore)) => {
                (changes, done) = restore.run(&app.library, alarm, reporter).await?
            }
            Some(WorkingStep::Shoot(text)) => {
                (done.copied, done.renamed) = restore_shoot(&app.library, &text, reporter).await?
            }
        }
        let there = files(&app.engine, Presence::There).await?;
        let missing = files(&app.engine, Presence::Missing).await?.len() as u64;
        app.library.watches.note_missing(missing);
        let WatchState { problem, tally, .. } =
            WatchState::of_folder(&app.library.watches, &app.library.backlog, &WatchTarget::Working);
        // What was found before going back is out of date.
        let (problem, tally) = if changes.is_none() { (problem, tally) } else { Default::default() };
        let is_whole = changes.as_ref().is_none_or(|changes| changes.unavailable.is_empty())
            && freed.as_ref().is_none_or(|freed| freed.not_rebuilt == 0)
            && done.copied.iter().all(|copy| copy.problem.is_none());
        let is_well = (missing == 0 || !wants_all) && problem.is_none() && is_whole;
        let (files, bytes) = (there.len() as u64, there.iter().map(|file| file.content.bytes).sum());
        let (folder, Refilled { copied, left_out, renamed }) = (folder.display().to_string(), done);
        Ok(Outcome::judged(
            is_well,
            WorkingDoc {
                folder,
                files,
                bytes,
                missing,
                problem,
                tally,
                copied,
                changes,
                left_out,
                renamed,
                freed,
            },
        ))
    }
}

impl WorkingRestore {
    async fn run(
        self,
        library: &Arc<Library>,
        alarm: Option<Alarm>,
        reporter: &Reporter,
    ) -> Result<(Option<ChangesDoc>, Refilled), Failure> {
        let mut first = Vec::new();
        for shoot in &self.first {
            first.push(Members::of(library, shoot).await?);
        }
        let turn =
            |file: &WorkingFile| Some(first.iter().position(|shoot| shoot.has(file)).unwrap_or(first.len()));
        let as_of = self.as_of.or(alarm.filter(|_| self.from.is_none()).map(|alarm| alarm.last_good));
        if as_of.is_none() && self.from.is_none() {
            if !self.dry_run {
                return Ok((None, refill(library, Vec::new(), &turn, reporter).await?));
            }
            let added = files(&library.engine, Presence::Missing)
                .await?
                .iter()
                .map(|file| String::from_utf8_lossy(&file.path).into_owned())
                .collect();
            return Ok((Some(ChangesDoc { added, ..ChangesDoc::default() }), Refilled::default()));
        }
        let (at, studios) =
            FolderChoice { folder: None, from: self.from, as_of }.of_working_folder(&library.engine).await?;
        at.announce(&studios, reporter);
        match self.dry_run {
            true => Ok((Some(preview(library, &at).await?), Refilled::default())),
            false => {
                go_back(library, &at, &turn, reporter).await.map(|(changes, done)| (Some(changes), done))
            }
        }
    }
}

/// Tells which records are of one shoot.
struct Members {
    name: String,
    /// Of all shoots.
    names: HashSet<String>,
    contents: HashSet<safelight_proto::id::Hash>,
}

impl Members {
    async fn of(library: &Library, text: &str) -> Result<Self, Failure> {
        let all = list_shoots(&library.engine).await?;
        let shoot = guess_shoot(&all, text)?;
        let lists = local_catalogs(&library.engine, &shoot.rolls).await?;
        let contents = lists.iter().flat_map(|(_, list)| &list.entries).map(|entry| entry.hash).collect();
        Ok(Self { name: title(&shoot), names: all.iter().map(title).collect(), contents })
    }

    /// A record keeps the name that its shoot had before a rename or a merge.
    fn has(&self, file: &WorkingFile) -> bool {
        let name = normal_name(&file.shoot);
        name == self.name || (!self.names.contains(&name) && self.contents.contains(&file.content.hash))
    }
}

async fn files(engine: &Engine, presence: Presence) -> Result<Vec<WorkingFile>, Failure> {
    let store = Arc::clone(&engine.store);
    Ok(blocking(move || store.working_files(|file| file.presence == presence)).await?)
}

async fn forget_missing(library: &Library) -> Result<(), Failure> {
    let mut fillings = library.working.lock().await;
    *fillings += 1;
    let mut missing = files(&library.engine, Presence::Missing).await?;
    let store = Arc::clone(&library.engine.store);
    missing.iter_mut().for_each(|file| file.presence = Presence::Removed);
    blocking(move || store.note_working_files(&missing, &[])).await?;
    stand_ins::forget(library).await?;
    Goal::keep(library, None).await
}

const CATCHING_UP: Duration = Duration::from_secs(10);

/// Frees nothing unless every one of the shoots is safe on drives that answered lately.
async fn free_shoots(
    library: &Arc<Library>,
    shoots: &[String],
    dry_run: bool,
    reporter: &Reporter,
) -> Result<FreedDoc, Failure> {
    let all = list_shoots(&library.engine).await?;
    let there = files(&library.engine, Presence::There).await?;
    let mut chosen = BTreeMap::new();
    let mut kept = Vec::new();
    // A computer that has just come back has not told yet what it knows.
    let patience = Instant::now() + CATCHING_UP;
    while Instant::now() < patience && library.engine.core.ask(|node| node.is_behind()).await? {
        tokio::time::sleep(CATCHING_UP / 50).await;
    }
    drives::refresh_fully(&library.engine).await;
    for text in shoots {
        let (shoot, members) = (find_shoot(&all, text)?, Members::of(library, text).await?);
        let (lists, is_shown) = (local_catalogs(&library.engine, &shoot.rolls).await?, shown(&shoot));
        if !library
            .engine
            .core
            .ask(move |node| !node.is_behind() && shoot.find(node, &node.visible_drives()).may_format)
            .await?
        {
            return Err(WorkingError::NotSafeYet { shoot: members.name }.into());
        }
        let entries = lists.iter().flat_map(|(roll, list)| {
            (0..).zip(&list.entries).map(move |(place, entry)| (roll, place, entry))
        });
        let safe: HashSet<_> =
            entries.filter(|(roll, place, _)| is_shown(roll, *place)).map(|(.., entry)| entry.hash).collect();
        for file in there.iter().filter(|file| members.has(file)) {
            match safe.contains(&file.content.hash) {
                true => drop(chosen.insert(&file.path, file.clone())),
                false => {
                    kept.push(format!("{}: the shoot does not have it", String::from_utf8_lossy(&file.path)))
                }
            }
        }
    }
    let mut freed = free(library, chosen.into_values().collect(), dry_run, reporter).await?;
    freed.kept.extend(kept);
    Ok(freed)
}

/// First the missing files, to their paths; then all that the shoot has besides.
async fn restore_shoot(
    library: &Arc<Library>,
    text: &str,
    reporter: &Reporter,
) -> Result<(Vec<CopiedDoc>, Vec<String>), Failure> {
    let shoot = Members::of(library, text).await?;
    let freed =
        files(&library.engine, Presence::Freed).await?.into_iter().filter(|file| shoot.has(file)).collect();
    let Refilled { mut copied, renamed, .. } =
        refill(library, freed, &|file| shoot.has(file).then_some(0), reporter).await?;
    if copied.iter().all(|copy| copy.problem.is_none()) {
        let _busy = library.engine.scrubs.busy();
        let _reading = library.engine.volumes.begin("a restore");
        let copy = WorkingCopy::begin(library, &[]).await.ok_or(WorkingError::NoWorkingFolder)?;
        let options =
            WorkingCopyOptions { rules: Rules::of(&library.engine.store, None), only: None, again: true };
        let rest = copy.finish(library, &shoot.name, options, reporter).await;
        copied
            .extend(Some(rest).filter(|rest| rest.files > 0 || rest.problem.is_some() || copied.is_empty()));
    }
    Ok((copied, renamed))
}
