//! The plan as the terminal and the browser show it.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::units::{about, bytes, counted, listed, moment, plain, rfc3339, sample};
use safelight_common::{Failure, Notice, Step, Verdict, notice};
use safelight_core::recovery::{Computer, Fit, Predecessor};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::old_drives;
use crate::app::App;
use crate::overview::document::StatusDoc;
use crate::overview::volumes::VolumeState;
use crate::status::{Shoots, snapshot};
use crate::takeover::survey::{Answers, Located, Survey};
use crate::takeover::{TakeoverDoc, guests};
use crate::withdrawn::Withdrawn;
use crate::working::resume::is_filling;

/// `recovery-plan`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RecoveryDoc {
    /// The studio that this computer replaces; null if there is none, or the owner has to choose.
    pub replaces: Option<ComputerDoc>,
    /// The studios that the owner has to choose among.
    pub candidates: Vec<ComputerDoc>,
    /// The computers that are declared lost, so that repair begins.
    pub gives_up: Vec<ComputerDoc>,
    /// The silent computers that are not given up.
    pub waits_for: Vec<ComputerDoc>,
    /// The replaced studio's folders, in the order in which they get room.
    pub folders: Vec<FolderDoc>,
    /// At most this much comes from other places.
    pub download_bytes: u64,
    /// The time for that at 100 Mbit/s.
    pub download_seconds: u64,
    /// Warnings to read before confirming, such as shoots that cannot be restored now.
    pub cautions: Vec<Notice>,
    /// The result of taking over the studio's settings, without the advice on its folders.
    pub set_up: Option<TakeoverDoc>,
    /// The library's verdict.
    pub verdict: Verdict,
    /// The one thing that the owner has to do, once the plan has been carried out as far as possible.
    pub next: Option<Notice>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ComputerDoc {
    pub id: String,
    pub name: String,
    pub site: String,
    /// When it last stored photos, edits or settings: RFC 3339, UTC.
    pub last_used: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FolderDoc {
    /// Its path on the old computer.
    pub path: String,
    /// Its path here; null while its drive is missing.
    pub to: Option<String>,
    /// True once it is protected at `to`, so that the path can no longer be chosen.
    pub is_protected: bool,
    pub files: u64,
    pub bytes: u64,
    pub missing_files: u64,
    #[serde(default)]
    pub missing_bytes: u64,
    pub state: FolderState,
    /// The free space that its drive lacks.
    pub lacking_bytes: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FolderState {
    /// The restore starts once the plan is confirmed.
    Planned,
    Restoring,
    /// The folder is protected here, and no file is missing.
    Back,
    NoRoom,
    NoDrive,
    /// The owner has left it for later.
    Skipped,
}

impl RecoveryDoc {
    pub(super) async fn of(app: &Arc<App>, survey: &Survey, answers: &Answers) -> Result<Self, Failure> {
        let status = snapshot(app, Shoots::All).await?;
        let computers = |ids: &mut dyn Iterator<Item = &_>| {
            ids.filter_map(|id| survey.computer(*id)).map(ComputerDoc::of).collect()
        };
        let candidates = match &survey.plan.replaces {
            Predecessor::Unclear(ids) => computers(&mut ids.iter()),
            _ => Vec::new(),
        };
        let mut document = Self {
            replaces: survey.predecessor().map(ComputerDoc::of),
            candidates,
            gives_up: computers(&mut survey.plan.gives_up.iter()),
            waits_for: computers(&mut survey.plan.waits_for.iter()),
            folders: FolderDoc::all(app, survey, answers),
            download_bytes: survey.situation.download_bytes,
            download_seconds: survey.plan.download_seconds,
            cautions: Vec::new(),
            set_up: TakeoverDoc::last(&app.engine.store),
            verdict: status.verdict,
            next: None,
        };
        let lacks_shards = app.engine.core.ask(|node| node.lacks_shards_now()).await?;
        let obstacles = obstacles(app, survey, &status, lacks_shards);
        let old_drives = old_drives::plugged_in(app).await?;
        let folder_step = document.folders.iter().find_map(|folder| folder.next_step(survey.predecessor()));
        document.next = obstacles
            .first()
            .cloned()
            .or(folder_step)
            .or_else(|| question_on_silence(survey))
            .or_else(|| remedy(&status))
            .or_else(|| old_drives.first().cloned());
        document.cautions = obstacles;
        document.cautions.extend(old_drives);
        if let Some(old) =
            survey.predecessor().map(|old| old.id).filter(|id| survey.plan.gives_up.contains(id))
        {
            document
                .cautions
                .extend(app.engine.core.ask(move |node| crate::lost::fewer_drives(node, &[old])).await?);
        }
        if let Some(set_up) = &mut document.set_up {
            set_up.to_do.retain(|advice| advice.code() != "folder-unwatched");
        }
        document.cautions.extend(guests::not_hosted(app));
        Ok(document)
    }

    /// Whether a confirmation would change anything.
    pub fn has_work(&self) -> bool {
        !self.gives_up.is_empty()
            || self
                .folders
                .iter()
                .any(|folder| !matches!(folder.state, FolderState::Back | FolderState::Restoring))
    }

    pub fn has_all_folders(&self) -> bool {
        self.folders.iter().all(|folder| folder.state == FolderState::Back)
    }

    /// The plan in sentences, except for its folders and cautions.
    pub fn summary(&self) -> Vec<String> {
        let names = |all: &[ComputerDoc]| listed(&Vec::from_iter(all.iter().map(|one| plain(&one.name))));
        let mut lines = Vec::from_iter(
            self.replaces.iter().map(|old| format!("This computer replaces {}.", old.describe())),
        );
        if !self.gives_up.is_empty() {
            lines.push(format!(
                "Safelight reports {} as lost, and rebuilds the backup from your other places.",
                names(&self.gives_up)
            ));
        }
        if !self.waits_for.is_empty() {
            lines.push(format!("These are offline, and stay in your library: {}.", names(&self.waits_for)));
        }
        if self.download_bytes > 0 {
            lines.push(format!(
                "Up to {} will be downloaded, which takes {} at 100 Mbit/s.",
                bytes(self.download_bytes),
                about(Duration::from_secs(self.download_seconds))
            ));
        }
        if self.folders.iter().any(|folder| folder.state != FolderState::Back) {
            lines.push("Catalogs come back first, then your newest jobs. You can work meanwhile.".into());
        }
        lines
    }
}

impl ComputerDoc {
    fn of(computer: &Computer) -> Self {
        Self {
            id: computer.id.to_string(),
            name: computer.name.clone(),
            site: computer.site.name().to_owned(),
            last_used: computer.last_used_ms.map(rfc3339),
        }
    }

    /// Its name, with the facts that tell it from others of that name.
    pub fn describe(&self) -> String {
        let used =
            self.last_used.as_ref().map_or("never used".into(), |time| format!("last used {}", moment(time)));
        format!("{} (at {}, {used})", plain(&self.name), plain(&self.site))
    }
}

impl FolderDoc {
    pub(super) fn all(app: &App, survey: &Survey, answers: &Answers) -> Vec<Self> {
        let steps = survey.plan.folders.iter();
        steps.map(|step| Self::of(app, &survey.folders[step.folder], step.fit, answers)).collect()
    }

    fn of(app: &App, folder: &Located, fit: Fit, answers: &Answers) -> Self {
        let state = match fit {
            _ if folder.destination.as_ref().is_some_and(|to| is_filling(app, to)) => FolderState::Restoring,
            _ if folder.is_linked && folder.missing_files == 0 => FolderState::Back,
            _ if answers.skipped.contains(&folder.former.path) => FolderState::Skipped,
            Fit::NoDrive => FolderState::NoDrive,
            Fit::Lacks(_) => FolderState::NoRoom,
            Fit::Fits => FolderState::Planned,
        };
        Self {
            path: folder.former.path.clone(),
            to: folder.destination.as_ref().map(|to| to.display().to_string()),
            is_protected: folder.is_linked,
            files: folder.files,
            bytes: folder.bytes,
            missing_files: folder.missing_files,
            missing_bytes: folder.missing_bytes,
            state,
            lacking_bytes: if let Fit::Lacks(lacking) = fit { lacking } else { 0 },
        }
    }

    /// Its size, and what keeps it from coming back.
    pub fn describe(&self) -> String {
        let size = format!("{}, {}", counted(self.files, "file", "files"), bytes(self.bytes));
        match self.state {
            FolderState::Planned if (1..self.files).contains(&self.missing_files) => {
                format!("{size}. {} not back yet.", counted(self.missing_files, "file is", "files are"))
            }
            FolderState::Planned => format!("{size}."),
            FolderState::Restoring => format!("{size}. It is being restored."),
            FolderState::Back if self.files == 0 => {
                "Nothing was restored to it. Your shoots are in your library.".into()
            }
            FolderState::Back => format!("{size}. It is back."),
            FolderState::Skipped => format!("{size}. Left for later."),
            FolderState::NoRoom => {
                format!(
                    "{size}. It does not fit: that drive needs {} more free space.",
                    bytes(self.lacking_bytes)
                )
            }
            FolderState::NoDrive => format!(
                "{size}. Its drive is not plugged in. Plug in a drive with the same name, so that your catalog \
                 finds the photos, and the restore starts."
            ),
        }
    }

    /// The owner's next step for this folder, after the plan was confirmed.
    pub(super) fn next_step(&self, predecessor: Option<&Computer>) -> Option<Notice> {
        let again = Step::Replace { node: predecessor?.id.short() };
        let path = plain(&self.path);
        let to = plain(self.to.as_deref().unwrap_or_default());
        Some(match self.state {
            FolderState::Back | FolderState::Restoring => return None,
            FolderState::NoDrive => notice!(
                "recovery-needs-drive",
                "{} is not back yet. Plug in a drive with the name of the old one, or choose another place for it: {}",
                path,
                again
            ),
            FolderState::NoRoom if self.is_protected => notice!(
                "recovery-needs-room",
                "There is not enough room to restore {}. Free {} on its drive, and the restore starts \
                 automatically. Or make a copy on another drive: {}",
                to,
                public(&bytes(self.lacking_bytes)),
                Step::RestoreAll
            ),
            FolderState::NoRoom => notice!(
                "recovery-needs-room",
                "There is not enough room to restore {}. Free {} on its drive, or choose another place for it: {}",
                to,
                public(&bytes(self.lacking_bytes)),
                again
            ),
            FolderState::Planned if self.is_protected => notice!(
                "recovery-incomplete",
                "{} not been restored to {}. To see why, and to try again: {}",
                public(&counted(self.missing_files, "file has", "files have")),
                to,
                Step::RefillFolder { path: safelight_common::units::quoted(to.as_ref()) }
            ),
            FolderState::Planned | FolderState::Skipped => {
                notice!("recovery-folder-waits", "{} is not back yet. To restore it: {}", path, again)
            }
        })
    }
}

/// The steps that the owner must take before all photos can be read.
fn obstacles(app: &App, survey: &Survey, status: &StatusDoc, lacks_shards: bool) -> Vec<Notice> {
    let mut all = Vec::new();
    let thefts = Withdrawn::here(&app.engine.store).stolen;
    if let Some(old) =
        survey.predecessor().filter(|old| !old.has_left && thefts.contains_key(&old.id.to_string()))
    {
        all.push(notice!(
            "Remove the stolen computer, which also undoes its deletions: {}",
            Step::RemoveStolen { id: old.id.short() }
        ));
    }
    let unread = status.buckets.iter().filter(|bucket| !bucket.tender_answers);
    let bucket_troubles = Vec::from_iter(unread.filter_map(|bucket| bucket.trouble()));
    let awaits_bucket = !bucket_troubles.is_empty();
    all.extend(bucket_troubles);
    let unreadable = Vec::from_iter(status.shoots.iter().filter(|shoot| !shoot.readable_now));
    let is_reading_a_bucket = app.engine.buckets().iter().any(|(_, tended)| tended.is_surveying());
    if is_reading_a_bucket && !unreadable.is_empty() {
        all.push(notice!(
            "Safelight is still reading your bucket. Until it has finished, some shoots appear to be unavailable."
        ));
    } else if !lacks_shards && !unreadable.is_empty() {
        all.push(notice!(
            "Safelight is still checking your other places. Until it has finished, some shoots appear to be \
             unavailable."
        ));
    } else if let Some(first) = unreadable.first() {
        let names = Vec::from_iter(unreadable.iter().filter_map(|shoot| shoot.name.clone()));
        // The verdict's remedy would ask for the computers that the plan gives up.
        let is_a_drive_missing = status.volumes.iter().any(|volume| {
            volume.state == VolumeState::Unavailable
                && survey.plan.gives_up.iter().all(|id| id.to_string() != volume.node)
        });
        let remedy = match first.remedy.clone() {
            _ if awaits_bucket => notice!("Add your bucket again first. Your photos may all be there."),
            Some(remedy) if is_a_drive_missing || !survey.plan.waits_for.is_empty() => remedy,
            _ => notice!(
                "If a backup drive has survived, add it. Otherwise import those photos again from their cards. \
                 Keep all drives, because their damaged data may still be rescued."
            ),
        };
        all.push(notice!(
            "Not all of {} can be restored now, because too many drives are offline or damaged. {}",
            sample(&names),
            remedy
        ));
    }
    all
}

/// Asks about a predecessor that still answered when the plan was confirmed, and has fallen silent since.
pub(super) fn question_on_silence(survey: &Survey) -> Option<Notice> {
    let old = survey.predecessor().filter(|old| old.is_awaited())?;
    Some(notice!(
        "recovery-predecessor-silent",
        "{} is offline. If it is gone for good, rebuild your backup without it: {}",
        public(&plain(&old.name)),
        Step::Replace { node: old.id.short() }
    ))
}

/// The first step towards a safe library.
fn remedy(status: &StatusDoc) -> Option<Notice> {
    let concern = status.concerns.first()?;
    let worst = status.shoots.iter().filter(|shoot| shoot.remedy.is_some()).max_by_key(|shoot| shoot.verdict);
    let of_shoots = worst.and_then(|shoot| shoot.remedy.clone());
    Some(of_shoots.unwrap_or_else(|| notice!("{}. For details: {}", public(&concern.summary), Step::Status)))
}
