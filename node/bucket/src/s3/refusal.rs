//! What a server's refusal means.

use safelight_core::shown::plain;

use super::{Reply, header, xml};
use crate::access::Keys;
use crate::error::BucketError;

/// So many characters of a server's own words are passed on.
const MAX_SAID: usize = 160;

pub(super) fn explain(action: &'static str, status: u16, reply: &Reply, keys: &Keys) -> BucketError {
    let error = xml::error(&reply.text).unwrap_or_default();
    let (code, message) = (error.get("Code"), error.get("Message"));
    let shown = |text: &str| plain(&keys.hide_in(text)).chars().take(MAX_SAID).collect::<String>();
    let said = [message, code].into_iter().find(|text| !text.is_empty());
    let said = said.map_or_else(|| format!("error {status}"), |text| shown(text.trim_end_matches('.')));
    let mentions =
        |words: &str| format!("{code} {message}").to_lowercase().replace(['_', ' '], "").contains(words);
    let region = header(&reply.headers, "x-amz-bucket-region").unwrap_or(error.get("Region"));
    match (status, code) {
        (301 | 307, "PermanentRedirect" | "TemporaryRedirect") => wrong_region(shown(region)),
        // Garage does not use the word, and names its region in the scope that it expected.
        (400, _) if mentions("unexpectedscope") => {
            let expected = message.split_once(", expected").and_then(|(_, scope)| scope.split('/').nth(1));
            wrong_region(shown(expected.unwrap_or(region)))
        }
        (400, _) if mentions("region") => wrong_region(shown(region)),
        (401, _) | (_, "InvalidAccessKeyId" | "SignatureDoesNotMatch") => BucketError::WrongKeys,
        (400, _) if mentions("credential") => BucketError::WrongKeys,
        (_, "NoSuchBucket" | "InvalidBucketName") => BucketError::NoSuchBucket,
        (_, "NoSuchKey" | "NoSuchVersion" | "NoSuchUpload" | "InvalidPart") => BucketError::ObjectMissing,
        (416, _) => BucketError::ObjectDamaged,
        (_, "InvalidObjectState") => BucketError::ArchiveClass,
        (501, _) | (_, "NotImplemented") => BucketError::NotOffered { action },
        _ if matches!(status, 402 | 507) || mentions("capexceeded") || mentions("quota") => {
            BucketError::SpendingCap { said }
        }
        (403, _) => BucketError::Denied { action, said },
        (200 | 408 | 429 | 500.., _)
        | (_, "RequestTimeout" | "BadDigest" | "IncompleteBody" | "ClientDisconnect" | "OperationAborted") => {
            BucketError::ProviderBusy { said }
        }
        (_, "") => BucketError::NotS3,
        _ => BucketError::Refused { action, said },
    }
}

fn wrong_region(region: String) -> BucketError {
    BucketError::WrongRegion { region: Some(region).filter(|region| !region.is_empty()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn garage_names_its_region() {
        let keys = Keys::new("ID", "SECRET").unwrap();
        for end in
            [", expected: '20261231/attic/s3/aws4_request'</Message>", "</Message><Region>attic</Region>"]
        {
            let text = format!(
                "<Error><Message>Authorization header malformed, unexpected scope: '20261231/us-east-1/s3/aws4_request'{end}</Error>"
            );
            let reply = Reply { headers: Default::default(), text };
            assert_eq!(explain("list files", 400, &reply, &keys), wrong_region("attic".into()));
        }
    }
}
