//! The address of a bucket, and what follows from it: region and provider.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use reqwest::Url;
use safelight_proto::limit::ADDRESS_BYTES;

use crate::error::BucketError;

/// Providers whose endpoints are `s3.REGION.DOMAIN`.
const S3_DOMAINS: [&str; 3] = [".amazonaws.com", ".backblazeb2.com", ".wasabisys.com"];
/// Hetzner's are `REGION.DOMAIN`.
const HETZNER: &str = ".your-objectstorage.com";
const R2: &str = ".r2.cloudflarestorage.com";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Address {
    /// Without a path.
    endpoint: Url,
    bucket: String,
    /// Empty, or a folder with a slash at its end.
    prefix: String,
}

impl Address {
    pub fn bucket(&self) -> &str {
        &self.bucket
    }

    pub(crate) fn prefix(&self) -> &str {
        &self.prefix
    }

    /// The path-style URL of an object, or of the bucket for an empty `key`.
    pub(crate) fn url(&self, key: &str) -> Url {
        let mut url = self.endpoint.clone();
        url.set_path(&if key.is_empty() {
            self.bucket.clone()
        } else {
            format!("{}/{}{key}", self.bucket, self.prefix)
        });
        url
    }

    fn host(&self) -> &str {
        self.endpoint.host_str().unwrap_or_default()
    }

    fn ip(&self) -> Option<IpAddr> {
        let host = if self.host() == "localhost" { "127.0.0.1" } else { self.host() };
        host.trim_matches(['[', ']']).parse().ok().map(|ip: IpAddr| ip.to_canonical())
    }

    /// Whether the server is this computer or in a private network. Link-local addresses, where clouds serve metadata, are neither.
    pub fn is_private(&self) -> bool {
        match self.ip() {
            Some(IpAddr::V4(ip)) => ip.is_loopback() || ip.is_private(),
            Some(IpAddr::V6(ip)) => ip.is_loopback() || ip.is_unique_local(),
            None => false,
        }
    }

    pub fn is_loopback(&self) -> bool {
        self.ip().is_some_and(|ip| ip.is_loopback())
    }

    /// The region to sign for, until the server names another.
    pub(crate) fn region(&self) -> &str {
        let host = self.host();
        match host.split('.').collect::<Vec<_>>()[..] {
            _ if host.ends_with(R2) => "auto",
            [region, _, _] if host.ends_with(HETZNER) => region,
            ["s3", "dualstack", region, ..] | ["s3", region, _, _, ..] => region,
            _ => "us-east-1",
        }
    }

    /// The provider's domain or IP address. S3 does not tell which keys belong to one account, so all buckets there are taken to.
    pub fn provider(&self) -> String {
        let host = self.host().trim_end_matches('.');
        let domain = host.rmatch_indices('.').nth(1).map_or(host, |(dot, _)| &host[dot + 1..]);
        self.ip().map_or_else(|| domain.to_owned(), |ip| ip.to_string())
    }
}

/// Splits a known provider's `BUCKET.ENDPOINT`.
fn bucket_in_host(host: &str) -> Option<(&str, &str)> {
    let dot = match host.strip_suffix(HETZNER) {
        Some(front) => front.rfind('.'),
        None => host.rfind(".s3.").filter(|_| S3_DOMAINS.iter().any(|domain| host.ends_with(domain))),
    }?;
    Some((&host[..dot], &host[dot + 1..]))
}

impl FromStr for Address {
    type Err = BucketError;

    fn from_str(text: &str) -> Result<Self, BucketError> {
        let refuse = |reason| BucketError::NotABucketAddress { reason };
        let text = text.trim().replace(safelight_core::shown::is_unseen, "");
        let whole = if text.contains("://") { text } else { format!("https://{text}") };
        let url = Url::parse(&whole).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let url = url.ok_or(refuse("it must have the form https://HOST/BUCKET"))?;
        if !url.username().is_empty()
            || url.password().is_some()
            || url.query().is_some()
            || url.fragment().is_some()
        {
            return Err(refuse("it must not contain keys or options"));
        }
        let mut names: Vec<&str> = url.path().split('/').filter(|name| !name.is_empty()).collect();
        let mut endpoint = url.clone();
        endpoint.set_path("");
        if let Some((bucket, host)) = url.host_str().and_then(bucket_in_host) {
            names.insert(0, bucket);
            endpoint.set_host(Some(host)).map_err(|_| refuse("it has no host"))?;
        }
        let (bucket, folders) =
            names.split_first().ok_or(refuse("the bucket's name is missing at its end"))?;
        let is_plain = |name: &&str| {
            !name.trim_matches('.').is_empty()
                && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte))
        };
        if !names.iter().all(is_plain) {
            return Err(refuse("its names may have only letters, digits, dots, hyphens and underscores"));
        }
        let prefix = folders.iter().flat_map(|folder| [folder, "/"]).collect();
        let address = Self { endpoint, bucket: (*bucket).to_owned(), prefix };
        if url.scheme() == "http" && !address.is_private() {
            return Err(refuse("http:// is only for localhost and private IP addresses; use https://"));
        }
        if address.to_string().len() > ADDRESS_BYTES { Err(refuse("it is too long")) } else { Ok(address) }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(format!("{}{}/{}", self.endpoint, self.bucket, self.prefix).trim_end_matches('/'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_understood_as_providers_show_them() {
        for (typed, address, region, provider) in [
            (
                "s3.eu-central-003.backblazeb2.com/Photos/",
                "https://s3.eu-central-003.backblazeb2.com/Photos",
                "eu-central-003",
                "backblazeb2.com",
            ),
            (
                "https://a.b.s3.eu-west-1.amazonaws.com/c",
                "https://s3.eu-west-1.amazonaws.com/a.b/c",
                "eu-west-1",
                "amazonaws.com",
            ),
            (" https://s3.wasabisys.com/p\n", "https://s3.wasabisys.com/p", "us-east-1", "wasabisys.com"),
            (
                "p.fsn1.your-objectstorage.com",
                "https://fsn1.your-objectstorage.com/p",
                "fsn1",
                "your-objectstorage.com",
            ),
            (
                "0f.eu.r2.cloudflarestorage.com/p",
                "https://0f.eu.r2.cloudflarestorage.com/p",
                "auto",
                "cloudflarestorage.com",
            ),
            ("http://localhost:9000/p", "http://localhost:9000/p", "us-east-1", "127.0.0.1"),
            ("http://[fd00::1]/p", "http://[fd00::1]/p", "us-east-1", "fd00::1"),
        ] {
            let parsed: Address = typed.parse().unwrap();
            assert_eq!(
                (&*parsed.to_string(), parsed.region(), &*parsed.provider()),
                (address, region, provider)
            );
            assert_eq!(address.parse(), Ok(parsed));
        }
    }

    #[test]
    fn other_addresses_are_refused_without_being_repeated() {
        for typed in [
            "",
            "s3://p",
            "https://example.org",
            "http://example.org/p",
            "http://203.0.113.1/p",
            "http://169.254.1.1/p",
            "http://10.0.0.1.example.org/p",
            "https://id:hush@example.org/p",
            "https://example.org/p?hush",
            "https://example.org/a b",
        ] {
            assert!(!typed.parse::<Address>().expect_err(typed).to_string().contains("hush"));
        }
    }
}
