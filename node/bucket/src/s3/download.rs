//! Reads a range of an object, and goes on behind the last byte when the connection breaks.

use std::ops::Range;

use bytes::Bytes;
use reqwest::{Response, StatusCode};

use super::{Client, Failed, Listed, Method, Request};
use crate::error::{BucketError, Result};

pub(crate) struct Download<'a> {
    client: &'a Client,
    request: Request,
    /// What has not come yet.
    rest: Range<u64>,
    response: Option<Response>,
    chunk: Bytes,
}

impl Client {
    /// Nothing is requested before the first read.
    pub(crate) fn download(&self, key: &str, version: &str, rest: Range<u64>) -> Download<'_> {
        let request = self.versioned("read files", Method::GET, key, version);
        Download { client: self, request, rest, response: None, chunk: Bytes::new() }
    }

    /// The first `bytes` of an object, unverified.
    pub(crate) async fn get(&self, key: &str, version: &str, bytes: u64) -> Result<Vec<u8>> {
        let mut read = Vec::new();
        self.download(key, version, 0..bytes).read(bytes as usize, &mut read).await.map(|()| read)
    }

    /// All of an object if it `is_right`. Wrong bytes are asked for once more: providers have sent some that did not recur.
    pub(crate) async fn get_checked(
        &self,
        object: &Listed,
        is_right: impl Fn(&[u8]) -> bool,
    ) -> Result<Option<Vec<u8>>> {
        for _ in 0..2 {
            match self.get(&object.key, &object.version, object.bytes).await {
                Ok(bytes) if is_right(&bytes) => return Ok(Some(bytes)),
                Err(error) if !error.is_damage() => return Err(error),
                _ => {}
            }
        }
        Ok(None)
    }
}

impl Download<'_> {
    /// Replaces the content of `into` by the next `bytes`.
    pub(crate) async fn read(&mut self, bytes: usize, into: &mut Vec<u8>) -> Result<()> {
        into.clear();
        into.reserve(bytes);
        let mut attempts = 0;
        while into.len() < bytes {
            if self.chunk.is_empty()
                && let Err(failed) = self.fill().await
            {
                failed.pause(&mut attempts).await?;
            }
            into.extend_from_slice(&self.chunk.split_to(self.chunk.len().min(bytes - into.len())));
        }
        Ok(())
    }

    async fn fill(&mut self) -> Result<(), Failed> {
        let mut response = match self.response.take() {
            Some(response) => response,
            None => self.open().await?,
        };
        self.chunk = self.client.chunk(&mut response).await?.ok_or(BucketError::ObjectDamaged)?;
        self.rest.start += self.chunk.len() as u64;
        self.response = Some(response);
        Ok(())
    }

    async fn open(&mut self) -> Result<Response, Failed> {
        self.request.headers.insert("range", format!("bytes={}-{}", self.rest.start, self.rest.end - 1));
        let response = self.client.send(&self.request).await?;
        let is_whole =
            self.rest.start == 0 && response.content_length().is_none_or(|bytes| bytes >= self.rest.end);
        match response.status() == StatusCode::PARTIAL_CONTENT || is_whole {
            true => Ok(response),
            false => Err(BucketError::ProviderBusy {
                said: "it did not send the part of a file that was asked for".into(),
            }
            .into()),
        }
    }
}
