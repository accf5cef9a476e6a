//! Writes, locks and deletes objects. Dates are milliseconds since 1970, and zero is no lock.

use bytes::Bytes;
use safelight_common::units::rfc3339;
use safelight_proto::vocabulary::Urgency;

use super::{Client, Method, NO_VERSION, Reply, Request, header, xml};
use crate::error::{BucketError, Result};

const WRITE: &str = "write files";
const LOCK: &str = "lock files";
const DELETE: &str = "delete files";
/// Governance mode yields to the owner's keys, and so to a thief.
const MODE: &str = "COMPLIANCE";
const NAMESPACE: &str = "http://s3.amazonaws.com/doc/2006-03-01/";

impl Request {
    fn locked(self, until: u64) -> Self {
        match until {
            0 => self,
            _ => self
                .header("x-amz-object-lock-mode", MODE)
                .header("x-amz-object-lock-retain-until-date", rfc3339(until)),
        }
    }
}

impl Client {
    /// Writes an object, and returns its version.
    pub async fn put(
        &self,
        key: &str,
        body: Bytes,
        locked_until: u64,
        urgency: Option<Urgency>,
    ) -> Result<String> {
        let request = Request { urgency, ..Request::new(WRITE, Method::PUT, key).locked(locked_until) };
        let reply = self.call(&request.body(body).await).await?;
        header(&reply.headers, "etag").ok_or(BucketError::NotS3)?;
        Ok(self.version_in(&reply))
    }

    /// An id that no listing will show is of no use.
    fn version_in(&self, reply: &Reply) -> String {
        let version = header(&reply.headers, "x-amz-version-id")
            .filter(|id| !id.is_empty() && self.server.lock().versions_refusal.is_none());
        version.unwrap_or(NO_VERSION).to_owned()
    }

    /// The text of the newest version of a small object.
    pub(crate) async fn latest(&self, key: &str, most_bytes: u64) -> Result<Option<String>> {
        match self
            .call(
                &Request::new("read files", Method::GET, key)
                    .header("range", format!("bytes=0-{most_bytes}")),
            )
            .await
        {
            Err(error) if error.is_damage() => Ok(None),
            reply => Ok(Some(reply?.text)),
        }
    }

    pub async fn delete(&self, key: &str, version: &str) -> Result<()> {
        self.remove(self.versioned(DELETE, Method::DELETE, key, version)).await
    }

    async fn remove(&self, request: Request) -> Result<()> {
        match self.call(&request).await {
            Ok(_) | Err(BucketError::ObjectMissing) => Ok(()),
            Err(error) => Err(error),
        }
    }

    pub(crate) async fn lock(&self, key: &str, version: &str, until: u64) -> Result<()> {
        let date = rfc3339(until);
        let body = format!(
            r#"<Retention xmlns="{NAMESPACE}"><Mode>{MODE}</Mode><RetainUntilDate>{date}</RetainUntilDate></Retention>"#
        );
        self.call(
            &self.versioned(LOCK, Method::PUT, key, version).query("retention", "").body(body.into()).await,
        )
        .await
        .map(drop)
    }

    pub async fn locked_until(&self, key: &str, version: &str) -> Result<u64> {
        let retention = xml::parse(
            &self.call(&self.versioned(LOCK, Method::GET, key, version).query("retention", "")).await?.text,
        )?;
        Ok(if retention.get("Mode").eq_ignore_ascii_case(MODE) {
            retention.millis("RetainUntilDate")
        } else {
            0
        })
    }

    /// Begins an upload in parts, and returns its id.
    pub async fn begin_upload(&self, key: &str, locked_until: u64) -> Result<String> {
        let reply = self
            .call(&Request::new(WRITE, Method::POST, key).query("uploads", "").locked(locked_until))
            .await?;
        Some(xml::parse(&reply.text)?.get("UploadId").to_owned())
            .filter(|id| !id.is_empty())
            .ok_or(BucketError::NotS3)
    }

    /// Writes the part with this index from 0, and returns its ETag.
    pub(crate) async fn put_part(
        &self,
        key: &str,
        upload: &str,
        index: u64,
        body: Bytes,
        urgency: Option<Urgency>,
    ) -> Result<String> {
        let request =
            Request::new(WRITE, Method::PUT, key).query("uploadId", upload).query("partNumber", index + 1);
        let reply = self.call(&Request { urgency, ..request }.body(body).await).await?;
        header(&reply.headers, "etag").map(str::to_owned).ok_or(BucketError::NotS3)
    }

    /// Joins the parts, and returns the version of the object.
    pub(crate) async fn finish_upload(&self, key: &str, upload: &str, etags: &[String]) -> Result<String> {
        let part = |(number, etag): (u64, &String)| {
            format!("<Part><PartNumber>{number}</PartNumber><ETag>{}</ETag></Part>", xml::escape(etag))
        };
        let parts: String = (1..).zip(etags).map(part).collect();
        let body =
            format!(r#"<CompleteMultipartUpload xmlns="{NAMESPACE}">{parts}</CompleteMultipartUpload>"#)
                .into();
        let request = Request::new(WRITE, Method::POST, key)
            .query("uploadId", upload)
            .header("content-type", "application/xml");
        let reply = self.call(&Request { body, ..request }).await?;
        match xml::parse(&reply.text) {
            Ok(result) if result.name == "CompleteMultipartUploadResult" => Ok(self.version_in(&reply)),
            _ => Err(BucketError::ProviderBusy { said: "it did not confirm an upload".into() }),
        }
    }

    pub(crate) async fn abort_upload(&self, key: &str, upload: &str) -> Result<()> {
        self.remove(Request::new(DELETE, Method::DELETE, key).query("uploadId", upload)).await
    }
}
