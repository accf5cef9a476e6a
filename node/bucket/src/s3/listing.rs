//! Listings of versions, uploads and parts. A listing is complete or an error: what it leaves out counts as lost.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::blocking;

use super::xml::{self, Element};
use super::{Client, Method, NO_VERSION, Request};
use crate::error::{BucketError, Result};

/// A library of ten years has some 40,000 objects.
const MAX_OBJECTS: usize = 2_000_000;
const MAX_PAGES: usize = 20_000;

/// One version of an object.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Listed {
    pub key: String,
    pub version: String,
    pub bytes: u64,
    pub etag: String,
    /// By the server's clock, which no key can set; milliseconds since 1970.
    pub written: u64,
    /// It hides the versions before it.
    pub is_delete_marker: bool,
    pub is_archived: bool,
}

/// The root of a listing's answer, and for each parameter that continues it the field with its value.
struct Kind(&'static str, &'static [(&'static str, &'static str)]);

const VERSIONS: Kind = Kind(
    "ListVersionsResult",
    &[("key-marker", "NextKeyMarker"), ("version-id-marker", "NextVersionIdMarker")],
);
const OBJECTS: Kind = Kind("ListBucketResult", &[("continuation-token", "NextContinuationToken")]);
const UPLOADS: Kind = Kind(
    "ListMultipartUploadsResult",
    &[("key-marker", "NextKeyMarker"), ("upload-id-marker", "NextUploadIdMarker")],
);
const PARTS: Kind = Kind("ListPartsResult", &[("part-number-marker", "NextPartNumberMarker")]);

impl Client {
    /// All versions of the objects whose keys begin with `prefix`, the oldest first.
    pub async fn list(&self, prefix: &str) -> Result<Vec<Listed>> {
        let folder = self.access().address.prefix().to_owned();
        let request =
            || Request::new("list files", Method::GET, "").query("prefix", format!("{folder}{prefix}"));
        let object = |entry: &Element| {
            Some(Listed {
                key: entry.get("Key").strip_prefix(&folder).filter(|key| !key.is_empty())?.to_owned(),
                version: Some(entry.get("VersionId"))
                    .filter(|id| !id.is_empty())
                    .unwrap_or(NO_VERSION)
                    .to_owned(),
                bytes: entry.get("Size").parse().unwrap_or(0),
                etag: entry.get("ETag").to_owned(),
                written: entry.millis("LastModified"),
                is_delete_marker: entry.name == "DeleteMarker",
                is_archived: matches!(entry.get("StorageClass"), "GLACIER" | "DEEP_ARCHIVE"),
            })
        };
        let (mut listed, refusal) = match self.pages(request().query("versions", ""), VERSIONS, object).await
        {
            Err(refusal @ (BucketError::NotOffered { .. } | BucketError::Denied { .. }))
                if !self.server.lock().has_versions =>
            {
                (self.pages(request().query("list-type", 2), OBJECTS, object).await?, Some(refusal))
            }
            listed => (listed?, None),
        };
        // The server's order, newest first, decides within one second.
        listed.reverse();
        listed.sort_by_key(|object| object.written);
        let mut server = self.server.lock();
        server.versions_refusal = refusal;
        server.has_versions |= listed.iter().any(|object| object.version != NO_VERSION);
        Ok(listed)
    }

    /// Whether the last listing lacked versions because these keys may not see them.
    pub fn is_denied_versions(&self) -> bool {
        matches!(self.server.lock().versions_refusal, Some(BucketError::Denied { .. }))
    }

    /// Key and id of every unfinished upload.
    pub async fn uploads(&self) -> Result<Vec<(String, String)>> {
        // MinIO takes a prefix for a whole key, so all are asked for. Keys for one folder may not do that.
        let (folder, request) = (self.access().address.prefix().to_owned(), || {
            Request::new("list uploads", Method::GET, "").query("uploads", "")
        });
        let upload = |entry: &Element| {
            Some((entry.get("Key").strip_prefix(&folder)?.to_owned(), entry.get("UploadId").to_owned()))
        };
        match self.pages(request(), UPLOADS, upload).await {
            Err(BucketError::Denied { .. }) => {
                self.pages(request().query("prefix", &folder), UPLOADS, upload).await
            }
            uploads => uploads,
        }
    }

    /// Length and ETag of the finished parts of an upload, by their index from 0.
    pub(crate) async fn parts(&self, key: &str, upload: &str) -> Result<BTreeMap<u64, (u64, String)>> {
        let request = Request::new("list uploads", Method::GET, key).query("uploadId", upload);
        let part = |entry: &Element| {
            let index = entry.get("PartNumber").parse::<u64>().ok()?.checked_sub(1)?;
            Some((index, (entry.get("Size").parse().ok()?, entry.get("ETag").to_owned())))
        };
        Ok(self.pages(request, PARTS, part).await?.into_iter().collect())
    }

    async fn pages<T>(
        &self,
        mut request: Request,
        Kind(root, markers): Kind,
        item: impl Fn(&Element) -> Option<T>,
    ) -> Result<Vec<T>> {
        let (mut items, mut asked) = (Vec::new(), BTreeSet::new());
        while items.len() <= MAX_OBJECTS && asked.len() < MAX_PAGES {
            if !asked.insert(request.query.clone()) {
                return Err(BucketError::ProviderBusy { said: "its list of files repeats endlessly".into() });
            }
            let text = self.call(&request).await?.text;
            let page = blocking(move || xml::parse(&text)).await?;
            match page.name.as_str() {
                name if name == root => items.extend(page.entries.iter().filter_map(&item)),
                // It ignored the parameter.
                name if name == OBJECTS.0 => return Err(BucketError::NotOffered { action: request.action }),
                _ => return Err(BucketError::NotS3),
            }
            if page.get("IsTruncated") != "true" {
                return Ok(items);
            }
            for (parameter, field) in markers {
                match page.get(field) {
                    "" => request.query.remove(parameter),
                    value => request.query.insert(parameter, value.to_owned()),
                };
            }
        }
        Err(BucketError::TooManyObjects { most: MAX_OBJECTS })
    }
}
