//! `working`: how the working folder stands, and what becomes of files that are missing there.

pub mod all_back;
mod free;
pub(crate) mod resume;

use std::collections::{BTreeSet, HashSet};
use std::path::Path;
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{Failure, Notice, Outcome, Reporter, Step, notice};
use safelight_core::files::is_litter;

use safelight_folders::tree::{files, has_vanished_here, is_leaving, is_missing, is_within, package};
use safelight_library::checkout::account::{CopiedDoc, text};

use safelight_library::checkout::folder::Folder;
use safelight_library::checkout::job::Part;
use safelight_library::checkout::origins::history_path;
use safelight_library::checkout::{Checkout, Manner};
use safelight_library::folders::FolderChoice;
use safelight_library::folders::back::{ChangesDoc, Chosen, Refilled, go_back, make_revived_latest};
use safelight_library::folders::free::FreedDoc;
use safelight_library::folders::refill::{Totals, ask_for, count, forget, refill, tell_of_held_damage};
use safelight_library::folders::removed_catalogs::restore_removed_catalogs;
use safelight_library::folders::sorting::await_sorting;
use safelight_library::folders::succession::{fill_from_former, tell_of_other_studios};
use safelight_library::folders::twins::await_later_saves;
use safelight_library::layout::members_of;
use safelight_library::listing::as_of::AsOf;
use safelight_library::listing::{Listing, shown};
use safelight_library::moments;
use safelight_library::naming::Rules;
use safelight_library::shoots::{guess_shoot, list_shoots, title};
use safelight_library::tally::FileTally;
use safelight_library::watches::WatchState;
use safelight_proto::journal::Presence;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::free::{free_shoots, members};
use crate::action::Action;
use crate::app::App;
use crate::watch::folder_named;

/// Tells how the working folder stands, after doing what is asked.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Working {
    /// A watched folder instead, by its path or last name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<String>,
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
        /// Also where these files are one of the copies that the rule asks for.
        #[serde(default)]
        fewer_copies: bool,
    },
}

/// Without a time or a computer it puts back the missing files, and the good states of damaged ones.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct WorkingRestore {
    /// These shoots come first, in this order.
    pub first: Vec<String>,
    /// The folder becomes as it was at this time.
    pub as_of: Option<AsOf>,
    /// It becomes as the working folder of this computer was.
    pub from: Option<String>,
    /// Only these files or folders, by their paths in the folder.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub only: Vec<String>,
    /// Only says what would change.
    pub dry_run: bool,
}

/// `working`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct WorkingDoc {
    /// Where it is.
    pub folder: String,
    /// It is a watched folder.
    #[serde(default)]
    pub is_watched: bool,
    /// When it was last seen, while its drive is unplugged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_seen: Option<AsOf>,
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
        let library = &app.library;
        let folder = match &self.folder {
            Some(typed) => folder_named(library, typed)?,
            None => Folder::working(library)?,
        };
        let (mut done, mut changes, mut freed) = (Refilled::default(), None, None);
        // Who asks for a part or for a preview knows that files are missing.
        let mut wants_all = true;
        let writes = self.first.as_ref().is_some_and(WorkingStep::writes_files);
        if let Some(step) = self.first {
            library.watches.send_gathered().await;
            let _in_use = (app.engine.scrubs.busy(), app.engine.volumes.begin("a restore"));
            if matches!(step, WorkingStep::RestoreMissing | WorkingStep::Restore(_)) && writes {
                all_back::link_if_successor(app, &folder).await?;
            }
            match step {
                WorkingStep::ForgetMissing => {
                    resume::call_off(app, &folder).await;
                    // What it takes over from a lost computer is meant, too. One that is away can be answered for all the same.
                    let _ = Checkout::begin(&folder, Manner::Preview, reporter).await;
                    forget(&folder, false).await?;
                    tell_of_held_damage(&folder, reporter);
                }
                WorkingStep::Free { shoots, dry_run, fewer_copies } => {
                    (wants_all, freed) =
                        (false, Some(free_shoots(&folder, &shoots, dry_run, fewer_copies, reporter).await?))
                }
                WorkingStep::Shoot(text) => {
                    (wants_all, done) = (false, restore_shoot(&folder, &text, reporter).await?)
                }
                WorkingStep::RestoreMissing => {
                    done = resume::restore(app, &folder, &WorkingRestore::default(), reporter).await?
                }
                WorkingStep::Restore(restore) => {
                    wants_all = !restore.dry_run && restore.only.is_empty();
                    done = resume::restore(app, &folder, &restore, reporter).await?;
                    changes = restore.dry_run.then(|| done.changes.clone());
                }
            }
            moments::written(library).await;
        }
        let Refilled { changes: made, copied, left_out, renamed } = done;
        let changes = changes.or(Some(made)
            .filter(|made| made.moment.is_some() || !made.set_aside.is_empty() || !made.replaced.is_empty()));
        let Totals { files, bytes, missing } = folder.with(count).await?;
        let WatchState { problem, tally, unplugged_since_ms, .. } = folder.watch_state();
        library.watches.note_missing(folder.target(), missing);
        if writes {
            // Until the next scan these writes look like the owner's, and unplugging the drive would raise an alarm.
            folder.shared.catch_up().await;
        }
        // What was found before going back is out of date.
        let (problem, tally) = if changes.is_none() { (problem, tally) } else { Default::default() };
        let is_whole = changes.as_ref().is_none_or(|changes| changes.unavailable.is_empty())
            && freed.as_ref().is_none_or(|freed| freed.not_rebuilt + freed.failed == 0)
            && copied.iter().all(|copy| copy.problem.is_none());
        let is_well = (missing == 0 || !wants_all) && problem.is_none() && is_whole;
        let (is_watched, folder, last_seen) =
            (!folder.is_working(), folder.now_at().display().to_string(), unplugged_since_ms.map(AsOf));
        Ok(Outcome::judged(
            is_well,
            WorkingDoc {
                folder,
                is_watched,
                last_seen,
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

impl WorkingStep {
    fn writes_files(&self) -> bool {
        match self {
            Self::ForgetMissing => false,
            Self::Free { dry_run, .. } | Self::Restore(WorkingRestore { dry_run, .. }) => !dry_run,
            Self::Shoot(_) | Self::RestoreMissing => true,
        }
    }
}

/// Which of the missing files a restore brings.
#[derive(Clone, Copy, PartialEq)]
enum Scope {
    AllMissing,
    /// Not those that have vanished from this computer's folder: the owner may have removed many at once during the recovery.
    /// Nor those at whose paths a suspect photo lies.
    NeverHere,
}

impl WorkingRestore {
    async fn run(
        &self,
        folder: &Folder,
        manner: Manner,
        scope: Scope,
        reporter: &Reporter,
    ) -> Result<Refilled, Failure> {
        let engine = &folder.library.engine;
        let mut first = Vec::new();
        for text in &self.first {
            first.push(members(&folder.library, &guess_shoot(&list_shoots(engine).await?, text)?).await?);
        }
        let below = |typed: &String| {
            history_path(Path::new(typed).strip_prefix(folder.now_at()).unwrap_or(Path::new(typed)))
        };
        let only: Vec<Vec<u8>> = self.only.iter().map(below).collect();
        let paths = only.clone();
        let is_meant = move |path: &[u8]| {
            only.is_empty() || only.iter().any(|meant| is_within(path, meant) || package(path) == Some(meant))
        };
        if self.as_of.is_some() || self.from.is_some() {
            moments::written(&folder.library).await;
            let choice = FolderChoice { folder: None, from: self.from.clone(), as_of: self.as_of };
            let (at, studios) = choice.of_own(engine, &folder.path, folder.is_working()).await?;
            at.announce(&studios, reporter);
            if studios.names.keys().any(|studio| !studios.own.contains(studio)) {
                reporter.notice(
                    "Restoring an earlier state counts as an edit, so other studios with these files get the \
                     earlier contents too.",
                );
            }
            let then = at.tree(engine).await?;
            if let Some(path) = paths.iter().find(|meant| !then.keys().any(|path| is_within(path, meant))) {
                return Err(Failure::usage(format!(
                    "the folder did not contain '{}' at that time; nothing was changed",
                    text(path)
                ))
                .next(Step::History));
            }
            // A time after a mishap is no answer to it: what was missing then, and still is, stays missing.
            let gaps = at.gaps(engine).await?;
            let open = folder
                .with(move |folder| folder.recorded(|path, item| gaps.contains_key(path) && is_missing(item)))
                .await?;
            return go_back(
                &Checkout::begin(folder, manner, reporter).await?,
                &at,
                then,
                Arc::new(move |path, _| is_meant(path) && !open.contains_key(path)),
            )
            .await;
        }
        let checkout = match begin_refill(folder, manner, reporter).await {
            Ok(checkout) => checkout,
            Err(failed) => return Ok(*failed),
        };
        if folder.is_working() && !self.dry_run {
            folder.with(fill_from_former).await?;
            tell_of_other_studios(folder, reporter).await?;
        }
        if scope == Scope::NeverHere {
            folder.with(all_back::accept_moves_on_former_drive).await?;
        }
        if !self.dry_run {
            await_later_saves(folder, reporter).await?;
        }
        let has_paths = !paths.is_empty();
        let asked = if self.dry_run { Vec::new() } else { paths.clone() };
        let Some(revived) = folder.with(move |folder| ask_for(folder, &asked)).await? else {
            return Err(Failure::usage("the folder has never contained that path").next(Step::History));
        };
        let mut refilled = restore_removed_catalogs(&checkout, paths).await?;
        // Only the owner can say that a photo which has changed in place is damaged, and is to be replaced.
        let suspects = if scope == Scope::NeverHere { folder.suspects() } else { BTreeSet::new() };
        let files = refill(
            &checkout,
            Arc::new(move |path, item| {
                is_meant(path)
                    && (scope == Scope::AllMissing || !has_vanished_here(item))
                    && !suspects.contains(path)
                    // Who names a path wants its files there: freed ones come, and leaving ones stay.
                    && item.file().is_none_or(|file| if has_paths { !is_leaving(file) } else { file.presence != Presence::Freed })
            }),
            &first,
        );
        refilled.append(files.await?);
        refilled.copied.extend(make_revived_latest(&checkout, revived).await.err().map(CopiedDoc::failed));
        Ok(refilled)
    }
}

/// First has the latest changes recorded, since they tell what is missing.
async fn begin_refill(
    folder: &Folder,
    manner: Manner,
    reporter: &Reporter,
) -> Result<Checkout, Box<Refilled>> {
    let failed = |failure| Refilled { copied: vec![CopiedDoc::failed(failure)], ..Refilled::default() };
    let checkout = Checkout::begin(folder, manner, reporter).await.map_err(failed)?;
    folder.shared.catch_up().await;
    Ok(checkout)
}

/// First the missing and freed files, and the renames and culls of other folders; then what other folders and the shoot have besides.
async fn restore_shoot(folder: &Folder, text: &str, reporter: &Reporter) -> Result<Refilled, Failure> {
    let engine = &folder.library.engine;
    let shoot = guess_shoot(&list_shoots(engine).await?, text)?;
    let listing = Listing::of(engine, &shoot, Vec::new()).await?;
    let members = members_of(engine, &shoot, &listing).await?;
    let checkout = match begin_refill(folder, Manner::Asked, reporter).await {
        Ok(checkout) => checkout,
        Err(failed) => return Ok(*failed),
    };
    safelight_library::journal::read_new(engine).await?;
    let members = await_sorting(folder, members).await?;
    let chosen: Chosen = Arc::new(move |_, item| {
        item.file().is_some_and(|file| {
            members.has(file) || (file.presence == Presence::Missing && members.is_named_by(file))
        })
    });
    let mut done = refill(&checkout, Arc::clone(&chosen), &[]).await?;
    if done.copied.iter().all(|copy| copy.problem.is_none()) {
        let rest = checkout.bring(&title(&shoot), Part::All, Rules::of(&engine.store, None)).await;
        done.copied.extend(Some(rest).filter(|rest| *rest != CopiedDoc::default() || done.copied.is_empty()));
    }
    let own = folder.with(move |folder| folder.recorded(|path, item| chosen(path, item))).await?;
    let here: HashSet<_> =
        files(&own).filter(|(_, file)| file.presence == Presence::There).map(|(_, file)| file.hash).collect();
    let absent = listing
        .files(shown(&shoot))
        .filter(|file| !file.is_earlier && !is_litter(file.path) && !here.contains(&file.entry().hash))
        .count();
    if absent > 0 && done.copied.iter().all(|copy| copy.problem.is_none()) {
        reporter.notice(notice!(
            "Skipped {} that you culled or replaced in your folders. To get the complete shoot: {}",
            public(&counted(absent as u64, "file", "files")),
            Step::Restore
        ));
    }
    Ok(done)
}
