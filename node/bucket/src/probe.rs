//! Tries a bucket with one small object before any photo depends on it.

use std::time::Duration;

use bytes::Bytes;
use safelight_common::random;
use safelight_proto::id::{Hash, LibraryId};

use crate::error::{BucketError, Result, if_allowed};
use crate::marker::Marker;
use crate::names::Name;
use crate::s3::Client;

/// What S3 itself tolerates.
const MAX_CLOCK_DIFFERENCE: Duration = Duration::from_secs(15 * 60);
/// The test object is locked for this long, and then for twice as long.
const LOCK_MS: u64 = 60_000;

const NO_VERSIONS: &str = "These keys may not list earlier versions (s3:ListBucketVersions). If the bucket keeps those, they stay on your bill, and Safelight can neither lock them nor fall back on them.";
const NO_DELETING: &str = "These keys may not delete (s3:DeleteObject, s3:DeleteObjectVersion), so photos that you erase stay on your bill.";
const NO_RESUMING: &str = "With the permission s3:ListMultipartUploadParts, interrupted uploads would resume instead of starting over.";
const NO_TIDYING: &str = "With the rights s3:ListBucketMultipartUploads and s3:AbortMultipartUpload, Safelight would remove unfinished uploads, which you pay for.";

pub struct Probed {
    /// Set if the bucket belongs to the library already.
    pub marker: Option<Marker>,
    /// Whether a locked object withstood these keys.
    pub lock: Result<()>,
    /// What more rights would give, a sentence each.
    pub advice: Vec<&'static str>,
}

/// Lists, writes, reads and locks. Nothing is written into the bucket of another library.
pub async fn probe(client: &Client, library: LibraryId) -> Result<Probed> {
    let listed = client.list(&Name::Marker.to_string()).await;
    client.check_clock(MAX_CLOCK_DIFFERENCE)?;
    let marker = Marker::find(client, &listed?, library).await?;
    let content = Hash(random().map_err(BucketError::interrupted)?);
    let (key, content) = (Name::Probe(content).to_string(), Bytes::copy_from_slice(&content.0));
    let version = client.put(&key, content.clone(), 0, None).await?;
    let read = read_back(client, &key, &version, &content).await;
    // Keys that may not delete are a protection, and no fault.
    let deleted = if_allowed(client.delete(&key, &version).await);
    read?;
    let upload = client.begin_upload(&key, 0).await?;
    let parts = if_allowed(client.parts(&key, &upload).await);
    let may_tidy = if_allowed(client.abort_upload(&key, &upload).await)?.is_some()
        && if_allowed(client.uploads().await) != Ok(None);
    let lacking = [
        (client.is_denied_versions(), NO_VERSIONS),
        (deleted == Ok(None), NO_DELETING),
        (parts?.is_none(), NO_RESUMING),
        (!may_tidy, NO_TIDYING),
    ];
    let advice = lacking.into_iter().filter_map(|(lacks, sentence)| lacks.then_some(sentence)).collect();
    if client.is_denied_versions() {
        let lock = Err(BucketError::CannotLock {
            reason: "these keys may not list versions (s3:ListBucketVersions)".into(),
        });
        return Ok(Probed { marker, lock, advice });
    }
    let lock = match try_lock(client, &key, content).await {
        Err(error) if error.is_transient() => return Err(error),
        Err(error) => Err(BucketError::CannotLock { reason: error.to_string() }),
        Ok(false) => Err(BucketError::CannotLock {
            reason: "the provider accepts a lock but does not enforce it".into(),
        }),
        Ok(true) => Ok(()),
    };
    Ok(Probed { marker, lock, advice })
}

async fn read_back(client: &Client, key: &str, version: &str, content: &[u8]) -> Result<()> {
    let listed = client.list(key).await?;
    let object = listed.iter().find(|object| object.version == version);
    let object = object.ok_or(BucketError::NotOffered { action: "list a file that was just written" })?;
    if object.is_archived {
        return Err(BucketError::ArchiveClass);
    }
    client.get_checked(object, |bytes| bytes == content).await?.map(drop).ok_or(BucketError::WrongBytes)
}

/// Whether a lock can be set and extended, and stops these keys. The object goes up in parts, as large shards do.
async fn try_lock(client: &Client, key: &str, content: Bytes) -> Result<bool> {
    let until = client.now() / 1000 * 1000 + LOCK_MS;
    let upload = client.begin_upload(key, until).await?;
    let etag = client.put_part(key, &upload, 0, content, None).await?;
    let version = client.finish_upload(key, &upload, &[etag]).await?;
    match client.delete(key, &version).await {
        Err(error) if error.is_transient() => return Err(error),
        Err(_) if client.locked_until(key, &version).await? >= until => {}
        _ => return Ok(false),
    }
    client.lock(key, &version, until + LOCK_MS).await?;
    Ok(client.locked_until(key, &version).await? > until)
}
