//! Certificates with their keys, wherever they come from.

use std::fs::File;
use std::io;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;

use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use safelight_common::units::rfc3339;
use safelight_common::{notice, wall_millis};
use safelight_net::tls::certificates;
use safelight_platform::secrets::decode_text;
use zeroize::Zeroizing;

use super::error::Reason;

/// What an authority speaks that checks a name (RFC 8737).
pub const ACME_PROTOCOL: &[u8] = b"acme-tls/1";
/// Bytes that are read of a file with certificates.
const MAX_FILE: u64 = 256 << 10;

const SHORT_LIVED_SECONDS: i64 = 10 * 24 * 3600;
/// People are warned so long before the end, at most.
const WARNING_SECONDS: i64 = 14 * 24 * 3600;

/// A chain of certificates and the key of the first, as text.
pub type Pem = Zeroizing<String>;

/// A certificate that connections can be answered with.
#[derive(Clone)]
pub struct Certificate {
    pub config: Arc<ServerConfig>,
    pub der: CertificateDer<'static>,
    /// When it is valid, in seconds since 1970.
    from: i64,
    until: i64,
}

impl Certificate {
    /// One for browsers.
    pub fn parse(pem: &str) -> Result<Self, Reason> {
        Self::speaking(pem, b"http/1.1")
    }

    pub fn speaking(pem: &str, protocol: &[u8]) -> Result<Self, Reason> {
        // The parser's own words may quote the file.
        let chain = certificates(pem).map_err(|_| "it is not in the PEM format")?;
        let der = chain.first().ok_or("there is no certificate in it")?.clone();
        let key = PrivateKeyDer::from_pem_slice(pem.as_bytes()).map_err(|_| "its key is missing")?;
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let key = CertifiedKey::new(chain, provider.key_provider.load_private_key(key)?);
        let (_, parsed) = x509_parser::parse_x509_certificate(&der)?;
        if key.key.public_key().is_none_or(|public| public.as_ref() != parsed.public_key().raw) {
            return Err("the key belongs to another certificate".into());
        }
        let (from, until) =
            (parsed.validity().not_before.timestamp(), parsed.validity().not_after.timestamp());
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(SingleCertAndKey::from(key)));
        config.alpn_protocols = vec![protocol.to_vec()];
        Ok(Self { config: Arc::new(config), der, from, until })
    }

    /// Whether it is made out to this name or IP address.
    pub fn covers(&self, host: &str) -> bool {
        let both = ParsedCertificate::try_from(&self.der).ok().zip(ServerName::try_from(host).ok());
        both.is_some_and(|(parsed, name)| rustls::client::verify_server_name(&parsed, &name).is_ok())
    }

    /// Whether two thirds of its time are over, half for a short-lived one; or it was made by a clock that was ahead.
    pub fn is_due(&self) -> bool {
        let lifetime = self.until - self.from;
        let spare = if lifetime <= SHORT_LIVED_SECONDS { lifetime / 2 } else { lifetime / 3 };
        !(self.from..self.until - spare).contains(&now())
    }

    /// Whether its end is so near that whoever renews it should have done so.
    pub fn runs_out(&self) -> bool {
        now() > self.until - WARNING_SECONDS.min((self.until - self.from) / 4)
    }

    /// As RFC 3339.
    pub fn end(&self) -> String {
        rfc3339(self.until.max(0) as u64 * 1000)
    }

    pub fn has_expired(&self) -> bool {
        now() > self.until
    }

    /// SHA-256, as browsers show it.
    pub fn fingerprint(&self) -> String {
        let digest = ring::digest::digest(&ring::digest::SHA256, &self.der);
        digest.as_ref().iter().map(|byte| format!("{byte:02X}")).collect::<Vec<_>>().join(" ")
    }
}

fn now() -> i64 {
    (wall_millis() / 1000) as i64
}

/// The text of files that the owner named, one after the other. Blocks.
pub fn read(paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Result<Pem, Reason> {
    let mut text = Pem::default();
    for path in paths {
        let path = path.as_ref();
        let mut bytes = Zeroizing::new(Vec::new());
        // To open a pipe would wait for ever.
        let read = path.metadata().and_then(|found| match found.is_file() {
            true => File::open(path)?.take(MAX_FILE).read_to_end(&mut bytes),
            false => Err(io::Error::other("it is not a file")),
        });
        read.map_err(|error| notice!("{}: {}", path, error))?;
        text.push_str(&decode_text(&bytes));
        text.push('\n');
    }
    Ok(text)
}
