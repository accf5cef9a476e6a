//! Whom connections to web servers trust: the certificates that browsers trust, and one that the owner names.

use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring::default_provider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

/// The certificates in a PEM text.
pub fn certificates(pem: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    CertificateDer::pem_slice_iter(pem.as_bytes())
        .collect::<Result<_, _>>()
        .map_err(|error| error.to_string())
}

/// Builds the TLS client configuration. `certificate` is that of the server itself, or of its authority.
pub fn config(certificate: Option<&str>) -> Result<ClientConfig, String> {
    let verifier = Arc::new(Verifier::new(certificate)?);
    let config = ClientConfig::builder_with_provider(Arc::new(default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?;
    Ok(config.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth())
}

/// Checks the DER chain that `host` presented as [`config`] does, for clients that take no configuration.
pub fn verify(certificate: Option<&str>, host: &str, chain: Vec<Vec<u8>>) -> Result<(), String> {
    let chain: Vec<_> = chain.into_iter().map(CertificateDer::from).collect();
    let (leaf, intermediates) = chain.split_first().ok_or("it has no certificate")?;
    let host = ServerName::try_from(host).map_err(|error| error.to_string())?;
    let verified =
        Verifier::new(certificate)?.verify_server_cert(leaf, intermediates, &host, &[], UnixTime::now());
    verified.map(drop).map_err(|error| error.to_string())
}

/// Verifies as browsers do, and also accepts a named certificate itself until it expires. Self-signed ones
/// are often marked as an authority or list no host name, which path validation refuses.
#[derive(Debug)]
struct Verifier {
    named: Vec<CertificateDer<'static>>,
    webpki: Arc<WebPkiServerVerifier>,
}

impl Verifier {
    fn new(certificate: Option<&str>) -> Result<Self, String> {
        let named = certificate.map(certificates).transpose()?.unwrap_or_default();
        let mut roots = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.to_vec() };
        for certificate in &named {
            roots.add(certificate.clone()).map_err(|error| error.to_string())?;
        }
        let webpki =
            WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::new(default_provider()));
        Ok(Self { named, webpki: webpki.build().map_err(|error| error.to_string())? })
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        use CertificateError::{Expired, ExpiredContext, NotValidYet, NotValidYetContext};
        match self.webpki.verify_server_cert(leaf, intermediates, host, ocsp, now) {
            // The dates are checked first, so no other error hides them.
            Err(Error::InvalidCertificate(error))
                if self.named.iter().any(|named| named.as_ref() == leaf.as_ref())
                    && !matches!(
                        error,
                        Expired | ExpiredContext { .. } | NotValidYet | NotValidYetContext { .. }
                    ) =>
            {
                Ok(ServerCertVerified::assertion())
            }
            verdict => verdict,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.webpki.verify_tls12_signature(message, leaf, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.webpki.verify_tls13_signature(message, leaf, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.webpki.supported_verify_schemes()
    }
}
