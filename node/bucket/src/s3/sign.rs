//! AWS Signature Version 4, in the `Authorization` header. Signed URLs would not do: R2 does not list POST among their methods,
//! and an upload in parts needs it.

use chrono::DateTime;
use data_encoding::HEXLOWER;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::RequestBuilder;
use ring::{digest, hmac};
use zeroize::Zeroizing;

use super::{Request, Server};

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
/// Bodies are covered by their MD5, which is a signed header.
const PAYLOAD: &str = "UNSIGNED-PAYLOAD";
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

impl Server {
    /// The request with all but its body. Our keys and folders have no character that a path would have to escape.
    pub(super) fn sign(&self, request: &Request) -> RequestBuilder {
        let now = DateTime::from_timestamp_millis(self.now() as i64).unwrap_or_default();
        let (time, keys) = (now.format("%Y%m%dT%H%M%SZ").to_string(), &self.access.keys);
        let scope = format!("{}/{}/s3/aws4_request", now.format("%Y%m%d"), self.region);
        let pairs = request
            .query
            .iter()
            .map(|(name, value)| format!("{name}={}", utf8_percent_encode(value, ESCAPED)));
        let (query, mut url) = (Vec::from_iter(pairs).join("&"), self.access.address.url(&request.key));
        url.set_query(Some(query.as_str()).filter(|query| !query.is_empty()));

        let mut headers = request.headers.clone();
        headers.extend([
            ("host", url.authority().to_owned()),
            ("x-amz-content-sha256", PAYLOAD.into()),
            ("x-amz-date", time.clone()),
        ]);
        let lines: String = headers.iter().map(|(name, value)| format!("{name}:{value}\n")).collect();
        let names = Vec::from_iter(headers.keys().copied()).join(";");
        let canonical = [request.method.as_str(), url.path(), &query, &lines, &names, PAYLOAD].join("\n");
        let signed = [
            ALGORITHM,
            &time,
            &scope,
            &HEXLOWER.encode(digest::digest(&digest::SHA256, canonical.as_bytes()).as_ref()),
        ]
        .join("\n");

        let step = |key: Zeroizing<Vec<u8>>, text: &str| {
            hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), text.as_bytes()).as_ref().to_vec().into()
        };
        let signature = scope
            .split('/')
            .chain([signed.as_str()])
            .fold([b"AWS4", keys.secret.as_bytes()].concat().into(), step);
        headers.insert(
            "authorization",
            format!(
                "{ALGORITHM} Credential={}/{scope}, SignedHeaders={names}, Signature={}",
                keys.id,
                HEXLOWER.encode(&signature)
            ),
        );
        headers.into_iter().fold(self.http.request(request.method.clone(), url), |sent, (name, value)| {
            sent.header(name, value)
        })
    }
}
