//! What can go wrong with a bucket, in words for its owner. No error holds a key.

use safelight_common::notice::terminal;
use safelight_common::{Exit, Explain, Notice, notice};
use safelight_store::StoreError;
use schemars::JsonSchema;
use serde::Serialize;

pub type Result<T, E = BucketError> = std::result::Result<T, E>;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum BucketError {
    #[error("that is not the address of a bucket: {reason}")]
    NotABucketAddress { reason: &'static str },
    #[error("these are not the keys of a bucket: {reason}")]
    NotBucketKeys { reason: &'static str },
    #[error("the provider does not accept the keys")]
    WrongKeys,
    #[error("the bucket is in another region{}", region.as_ref().map_or_else(String::new, |region| format!(": {region}")))]
    WrongRegion { region: Option<String> },
    #[error("the clocks of this computer and of the provider differ by {by}")]
    WrongClock { by: String },
    #[error("the provider has no bucket of that name")]
    NoSuchBucket,
    #[error("the provider does not let these keys {action} ({said})")]
    Denied { action: &'static str, said: String },
    #[error("a spending cap or quota at the provider has been reached ({said})")]
    SpendingCap { said: String },
    #[error("the provider is overloaded or has a fault ({said})")]
    ProviderBusy { said: String },
    #[error("the provider cannot be reached ({reason})")]
    Unreachable { reason: String },
    #[error("the provider refuses to {action} ({said})")]
    Refused { action: &'static str, said: String },
    #[error("the provider cannot {action}")]
    NotOffered { action: &'static str },
    #[error("the server at that address is not an S3 bucket")]
    NotS3,
    #[error("the provider has moved the files to archive storage, where they cannot be read immediately")]
    ArchiveClass,
    #[error("the provider returned different data than was stored")]
    WrongBytes,
    #[error("the bucket belongs to another library")]
    OtherLibrary,
    #[error("the bucket has no library for these 24 words")]
    NoLibrary,
    #[error("another computer has taken the bucket over")]
    TakenOver,
    #[error("the bucket cannot lock files: {reason}")]
    CannotLock { reason: String },
    #[error("the bucket has more than {most} files")]
    TooManyObjects { most: usize },
    #[error("the bucket has reached the storage limit that you set")]
    BucketFull,
    #[error("a file is missing from the bucket")]
    ObjectMissing,
    #[error("a file in the bucket is damaged")]
    ObjectDamaged,
    /// This computer or another member failed, and not the bucket.
    #[error("{reason}")]
    Interrupted { reason: String },
}

impl BucketError {
    pub fn interrupted(reason: impl ToString) -> Self {
        Self::Interrupted { reason: reason.to_string() }
    }

    /// Whether the same request may succeed in a moment.
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::ProviderBusy { .. } | Self::Unreachable { .. })
    }

    /// Whether it proves that one object is lost.
    pub fn is_damage(&self) -> bool {
        matches!(self, Self::ObjectMissing | Self::ObjectDamaged)
    }

    /// Whether the provider declined the request, so that repeating it does not help.
    pub(crate) fn is_refusal(&self) -> bool {
        matches!(self, Self::Denied { .. } | Self::Refused { .. })
    }

    /// Whether it proves that the bucket brings no photos back. After any other error they may well be there.
    pub fn is_total_loss(&self) -> bool {
        matches!(self, Self::NoSuchBucket | Self::OtherLibrary | Self::ArchiveClass | Self::WrongBytes)
    }
}

/// The answer to a request that Safelight can do without; nothing if the keys lack the right.
pub(crate) fn if_allowed<T>(answer: Result<T>) -> Result<Option<T>> {
    match answer {
        Err(BucketError::Denied { .. }) => Ok(None),
        answer => answer.map(Some),
    }
}

impl From<StoreError> for BucketError {
    fn from(error: StoreError) -> Self {
        Self::interrupted(error)
    }
}

impl Explain for BucketError {
    fn next(&self) -> Option<Notice> {
        let next = match self {
            Self::NotABucketAddress { .. } | Self::NotS3 => {
                "give the provider's S3 endpoint and the bucket's name, such as https://s3.eu-central-003.backblazeb2.com/my-photos"
            }
            Self::NotBucketKeys { .. } => {
                "give the key id and the secret on two lines, or the file that the provider gave you"
            }
            Self::WrongKeys => {
                return Some(notice!(
                    "check the key id, the secret and the address, or make new keys at the provider{}",
                    terminal(
                        ". To change the keys of a bucket that you have added: `safelight bucket set NAME --keys-file FILE`",
                        ""
                    )
                ));
            }
            Self::WrongRegion { .. } => "use the endpoint and region that the provider shows for this bucket",
            Self::WrongClock { .. } => "set this computer's date, time and time zone",
            Self::NoSuchBucket => "check the name, or create the bucket at the provider",
            Self::Denied { .. } => {
                "check that the account is paid, and that the keys may list, read, write and delete. For a lock they also set retention"
            }
            Self::SpendingCap { .. } => "raise the cap at the provider",
            Self::ProviderBusy { .. } | Self::WrongBytes => "if this continues, contact the provider",
            Self::Unreachable { .. } => "check the address and the internet connection",
            Self::ArchiveClass => {
                "at the provider, remove the rule that archives files, and restore them to the standard class"
            }
            Self::OtherLibrary | Self::TooManyObjects { .. } => {
                "use an empty bucket, or add the name of a new folder to the address"
            }
            Self::NoLibrary => "check the words and the address",
            Self::TakenOver => {
                "to take it back, add the bucket again. If that was not you, replace its keys first"
            }
            Self::CannotLock { .. } => {
                "turn on Object Lock at the provider and let the keys set retention, or do without the lock"
            }
            _ => return None,
        };
        Some(next.into())
    }

    fn exit(&self) -> Exit {
        match self {
            Self::NotABucketAddress { .. } | Self::NotBucketKeys { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
