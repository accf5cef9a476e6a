//! What `status` answers with.

use std::sync::Arc;

use safelight_common::{Notice, Verdict};
use safelight_engine::home_disk::HomeDoc;
use safelight_engine::phrase_quiz::PhraseDoc;
use safelight_engine::tasks::WorkerDoc;
use safelight_library::backlog::BacklogDoc;
use safelight_library::drill::document::CertificateDoc;
use safelight_library::folders::alarm::Alarm;
use safelight_library::risk::RiskDoc;
use safelight_library::shoots::ShootDoc;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::buckets::BucketDoc;
use super::concerns::{ConcernDoc, RelianceDoc};
use super::elsewhere::OtherBacklogDoc;
use super::links::LinkDoc;
use super::nodes::NodeDoc;
use super::summary::Summary;
use super::volumes::VolumeDoc;

/// `status`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct StatusDoc {
    /// Library id.
    pub library: String,
    /// The library's rule, `C-M-S`.
    pub rule: String,
    /// The worst verdict of `concerns`; `safe` when there are none.
    pub verdict: Verdict,
    /// The headline and the concerns, as people read them. The wording may change with any version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub summary: Option<Summary>,
    /// When files were last stored in these shoots: RFC 3339, UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_backup: Option<String>,
    /// Why the verdict is not `safe`, the worst first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub concerns: Vec<ConcernDoc>,
    /// The silent computers and unplugged drives that safe shoots depend on.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub relies_on: Vec<RelianceDoc>,
    /// What was handed to this computer and is not in the library.
    #[serde(default)]
    pub not_backed_up: BacklogDoc,
    /// The other studios that have such files; none where one shoot was asked for. They are among the warnings, too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_backed_up_elsewhere: Vec<OtherBacklogDoc>,
    /// The owner's patterns for files that this computer does not back up. The verdict does not cover those files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excluded: Vec<String>,
    /// The shoots, newest first.
    pub shoots: Vec<Arc<ShootDoc>>,
    /// The nodes, this one included.
    pub nodes: Vec<NodeDoc>,
    /// The volumes.
    pub volumes: Vec<VolumeDoc>,
    /// The storage buckets among them.
    #[serde(default)]
    pub buckets: Vec<BucketDoc>,
    /// A carried drive holds work that the library does not have.
    #[serde(default)]
    pub has_unknown_cargo: bool,
    /// A vault that only a removed studio had let in may hold work that the library does not have.
    #[serde(default)]
    pub has_cut_off_vault: bool,
    /// The hosts that want to stop keeping photos of this library. They are among the warnings, too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notices_given: Vec<Notice>,
    /// What moves now.
    pub transfers: Vec<TransferDoc>,
    /// What care has to do, on its way or not: what goes where, and why.
    #[serde(default)]
    pub work: Vec<LinkDoc>,
    /// The hours in which shards may go to and from this node; null when they may at any time.
    #[serde(default)]
    pub hours: Option<HoursDoc>,
    /// Copying between computers is paused here; left out while it is not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused: Option<PauseDoc>,
    /// The last drill without each site, where there was one.
    #[serde(default)]
    pub drills: Vec<CertificateDoc>,
    /// Sentences on anything that makes the verdict weaker than it looks (shared drives, a clock that is wrong).
    #[serde(default)]
    pub warnings: Vec<Notice>,
    /// The chance that any of these shoots is lost within a year, if all stays as it is; null without photos, and where
    /// some of them cannot be read now.
    #[serde(default)]
    pub risk: Option<RiskDoc>,
    /// Declarations are taken as they are (`SAFELIGHT_TRUST_DECLARED`): for demonstrations only.
    #[serde(default)]
    pub trust_declared: bool,
    /// Signed records that this node keeps. Its memory goes by these.
    #[serde(default)]
    pub records: u64,
    /// Computers and drives that belong to the library and do not answer now.
    #[serde(default)]
    pub silent: Vec<SilentDoc>,
    /// Where no other computer answers: what was known when one last did. Then no shoot is told to be `safe`.
    #[serde(default)]
    pub last_answer: Option<LastAnswerDoc>,
    /// The background work of this computer. `warnings` says why one fails.
    #[serde(default)]
    pub workers: Vec<WorkerDoc>,
    /// The disk that this node's home is on; null where it does not say.
    #[serde(default)]
    pub home: Option<HomeDoc>,
    /// Whether people still have the recovery phrase; null on a vault.
    #[serde(default)]
    pub phrase: Option<PhraseDoc>,
    /// Folders in which many photos were damaged, and from which nothing is taken in until people decide.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub damaged_folders: Vec<Alarm>,
    /// Settings and parts of the history that this computer could not read, in words. With any, the verdict is `at-risk` at best.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreadable: Vec<Notice>,
    /// What is wrong, or soon will be, with the certificate that clients are shown. It is among the warnings, too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_trouble: Option<Notice>,
}

impl StatusDoc {
    /// Whether any computer has files that are not backed up.
    pub fn has_backlog(&self) -> bool {
        self.not_backed_up.files > 0 || !self.not_backed_up_elsewhere.is_empty()
    }

    /// The bucket that `node` stands for, if it is no computer.
    pub fn bucket_of(&self, node: &NodeDoc) -> Option<&BucketDoc> {
        self.buckets.iter().find(|bucket| bucket.node == node.id)
    }
}

/// A computer or a drive that does not answer.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SilentDoc {
    /// Which of the two.
    pub kind: SilentKind,
    /// Its id.
    pub id: String,
    /// What to call it.
    pub name: String,
    /// Where it is.
    pub site: String,
    /// Since when: RFC 3339, UTC; null where that is not known.
    pub since: Option<String>,
    /// It has answered this computer at some time.
    pub answered_ever: bool,
    /// When it stops counting as a backup, or when it stopped: RFC 3339, UTC. Left out if it holds no backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counts_until: Option<String>,
}

/// What does not answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum SilentKind {
    /// A computer.
    Node,
    /// A drive.
    Volume,
}

/// What a computer that reaches nobody knew last.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LastAnswerDoc {
    /// When another computer last answered: RFC 3339, UTC; null where that is not known.
    pub at: Option<String>,
    /// So many of the shoots were safe then.
    pub safe: u64,
}

/// One peer to or from which shards move now.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct TransferDoc {
    /// Its name.
    pub peer: String,
    /// Bytes moved.
    pub bytes_done: u64,
    /// Bytes to move in all.
    pub bytes_total: u64,
    /// Time to go, by the order on the line, its hours and its speed; null while unknown.
    pub eta_seconds: Option<u64>,
}

/// The hours of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HoursDoc {
    /// As `limit.hours` says: `22:00-07:00`.
    pub limit: String,
    /// It is within them.
    pub within: bool,
    /// When they begin next, while it is not: `22:00`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub begins: Option<String>,
}

/// A pause of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PauseDoc {
    /// Its end: RFC 3339, UTC; null if it lasts until somebody resumes.
    pub until: Option<String>,
    /// The same in words: `until you resume`.
    pub text: String,
}
