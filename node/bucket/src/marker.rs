//! `volume.json`: whose bucket it is, who runs it, and on what terms. Whoever has the keys can write one, so no photo depends on it.

use safelight_common::typed::as_text;
use safelight_proto::id::{LibraryId, NodeId, VolumeId};
use safelight_proto::limit::NAME_BYTES;
use safelight_proto::vocabulary::Site;
use serde::{Deserialize, Serialize};

use crate::error::{BucketError, Result};
use crate::names::Name;
use crate::s3::{Client, Listed};

pub const FORMAT: u32 = 1;
/// Nobody can shorten a lock, so a slip must not cost more than a year's storage.
pub const MAX_LOCK_MS: u64 = 366 * 86_400_000;
pub(crate) const MAX_BYTES: u64 = 4096;
/// So many of the newest versions are read, and so many of the oldest.
const VERSIONS_READ: usize = 16;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Marker {
    pub format: u32,
    #[serde(with = "as_text")]
    pub library: LibraryId,
    #[serde(with = "as_text")]
    pub volume: VolumeId,
    /// The member that runs the bucket.
    #[serde(with = "as_text")]
    pub node: NodeId,
    /// The member that it took over from.
    #[serde(with = "as_text")]
    pub replaces: NodeId,
    pub name: String,
    pub site: String,
    /// A recovery left out what was written from the first of these times to the second, by the server's clock. So does every survey.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ignored: Option<(u64, u64)>,
    #[serde(flatten)]
    pub terms: Terms,
}

/// What the owner has agreed to pay for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Terms {
    /// Bytes, with what is deleted and still locked.
    pub capacity: u64,
    /// For how long objects are locked; zero if they are not.
    pub lock_ms: u64,
    /// The bucket alone is to bring everything back.
    pub whole: bool,
    /// The share of the stored bytes that is read back in a month.
    pub checks_percent: u8,
}

impl Terms {
    pub fn new(capacity: u64) -> Self {
        Self { capacity, lock_ms: 0, whole: false, checks_percent: 1 }
    }
}

impl Marker {
    pub(crate) fn text(&self) -> String {
        serde_json::to_string_pretty(self).expect("a marker is plain JSON")
    }

    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let marker: Self = serde_json::from_slice(bytes).ok()?;
        let is_name = |text: &str| {
            !text.trim().is_empty() && text.len() <= NAME_BYTES && !text.contains(char::is_control)
        };
        let has_names = is_name(&marker.name) && Site::new(&marker.site).is_some();
        (has_names && marker.terms.lock_ms <= MAX_LOCK_MS && marker.terms.checks_percent <= 100)
            .then_some(marker)
    }

    /// The newest marker of `library` among `listed`. Fails if there are only those of another library.
    pub async fn find(client: &Client, listed: &[Listed], library: LibraryId) -> Result<Option<Self>> {
        let key = Name::Marker.to_string();
        let mut versions: Vec<&Listed> = listed
            .iter()
            .filter(|object| object.key == key && (1..=MAX_BYTES).contains(&object.bytes))
            .collect();
        if versions.len() > 2 * VERSIONS_READ {
            versions.drain(VERSIONS_READ..versions.len() - VERSIONS_READ);
        }
        let mut found = Ok(None);
        for version in versions.into_iter().rev() {
            // It has no hash to be checked against, so two downloads must agree.
            let first = client.get_checked(version, |bytes| Self::parse(bytes).is_some()).await?;
            let Some(first) = first else { continue };
            let again = client.get_checked(version, |bytes| bytes == first).await?;
            let again =
                again.ok_or(BucketError::ProviderBusy { said: "two downloads of one file differ".into() })?;
            match Self::parse(&again) {
                Some(marker) if marker.library == library => return Ok(Some(marker)),
                _ => found = Err(BucketError::OtherLibrary),
            }
        }
        found
    }
}
