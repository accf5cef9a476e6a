//! Passes requests that the gateway has decrypted on to a studio.
//!
//! The gateway comes to the studio like any client behind it, with TLS, so that studios of earlier releases understand it.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring::default_provider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, SignatureScheme};
use tokio::sync::Mutex;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use super::error::Reason;
use super::gateway::Studio;
use super::studio::BUFFER;
use super::{Network, pages};

/// Time until the head of the studio's answer. It may have to fetch pieces from other places first.
const ANSWER_TIME: Duration = Duration::from_secs(90);

/// The connection to the studio that goes with one connection of a client.
#[derive(Default)]
pub struct Relay(Mutex<Option<SendRequest<Body>>>);

impl Relay {
    pub async fn pass(
        &self,
        network: &Arc<Network>,
        studio: Studio,
        ip: IpAddr,
        request: Request,
    ) -> Response {
        let passed = timeout(ANSWER_TIME, self.send(network, studio, ip, request)).await;
        passed.map_err(Reason::from).flatten().unwrap_or_else(|reason| {
            tracing::debug!(%reason, "a client's request did not reach the studio");
            pages::studio_is_off()
        })
    }

    async fn send(
        &self,
        network: &Arc<Network>,
        studio: Studio,
        ip: IpAddr,
        mut request: Request,
    ) -> Result<Response, Reason> {
        let mut kept = self.0.lock().await;
        // The studio may have closed it meanwhile.
        if let Some(sender) = kept.as_mut()
            && sender.ready().await.is_ok()
        {
            match sender.try_send_request(request).await {
                Ok(answer) => return Ok(answer.map(Body::new)),
                Err(mut error) => request = error.take_message().ok_or_else(|| error.into_error())?,
            }
        }
        let sender = kept.insert(connect(Arc::clone(network), studio, ip).await?);
        Ok(sender.send_request(request).await?.map(Body::new))
    }
}

/// Both tasks end with the connection, and that ends when its sender and the last answer are dropped.
async fn connect(network: Arc<Network>, studio: Studio, ip: IpAddr) -> Result<SendRequest<Body>, Reason> {
    let name = ServerName::try_from(studio.through.host.clone())?;
    let (near, far) = tokio::io::duplex(BUFFER);
    tokio::spawn(async move { studio.pass_on(&network, Box::new(far), ip).await });
    let config = ClientConfig::builder_with_provider(Arc::new(default_provider()))
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(ProvenByPassage))
        .with_no_client_auth();
    let secure = TlsConnector::from(Arc::new(config)).connect(name, near).await?;
    let (sender, connection) = handshake(TokioIo::new(secure)).await?;
    tokio::spawn(connection);
    Ok(sender)
}

/// Accepts any certificate: the passage is encrypted, and has proven by the studio's own key who is at its end.
#[derive(Debug)]
struct ProvenByPassage;

type Signed = Result<HandshakeSignatureValid, rustls::Error>;

impl ServerCertVerifier for ProvenByPassage {
    fn verify_server_cert(
        &self,
        _: &CertificateDer,
        _: &[CertificateDer],
        _: &ServerName,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(&self, _: &[u8], _: &CertificateDer, _: &DigitallySignedStruct) -> Signed {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(&self, _: &[u8], _: &CertificateDer, _: &DigitallySignedStruct) -> Signed {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        default_provider().signature_verification_algorithms.supported_schemes()
    }
}
