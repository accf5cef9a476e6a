//! How a TCP connection proves who is at its other end, and keeps its bytes to itself: TLS 1.3 as libp2p defines it.
//!
//! Most processors compute AES themselves, which takes less than half the work of ChaCha20. It is used where both ends have
//! that. libp2p's own TLS takes ChaCha20 first, always; so only its certificates are used. Nodes of version 0.1.0 speak
//! nothing but Noise.

use std::error::Error;
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;

use futures::future::{BoxFuture, Either};
use futures::io::{BufReader, BufWriter};
use futures::{AsyncRead, AsyncWrite, FutureExt};
use futures_rustls::{TlsAcceptor, TlsConnector, TlsStream};
use libp2p::core::UpgradeInfo;
use libp2p::core::upgrade::{InboundConnectionUpgrade, OutboundConnectionUpgrade};
use libp2p::identity::Keypair;
use libp2p::tls::certificate;
use libp2p::{PeerId, noise};
use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring::cipher_suite::{
    TLS13_AES_128_GCM_SHA256, TLS13_AES_256_GCM_SHA384, TLS13_CHACHA20_POLY1305_SHA256,
};
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{
    ClientConfig, DigitallySignedStruct as Signed, DistinguishedName, ServerConfig, SignatureScheme,
    SupportedCipherSuite,
};

const TLS: &str = "/tls/1.0.0";
const NOISE: &str = "/noise";
const ALPN: &[u8] = b"libp2p";
const VERSIONS: &[&rustls::SupportedProtocolVersion] = &[&rustls::version::TLS13];

/// Bytes that are read from and written to the socket at once. TLS itself asks for 4 KiB at a time.
const BUFFER: usize = 64 * 1024;

/// See the module's documentation.
#[derive(Clone)]
pub(super) struct Security {
    client: TlsConnector,
    server: TlsAcceptor,
    noise: noise::Config,
}

/// The bytes of a connection, sealed in either way.
type Sealed<C> = Either<BufWriter<TlsStream<BufReader<C>>>, noise::Output<C>>;

/// Why a connection is not secure.
#[derive(Debug, thiserror::Error)]
pub(super) enum SecurityError {
    #[error(transparent)]
    Tls(#[from] io::Error),
    #[error(transparent)]
    Noise(#[from] noise::Error),
}

impl Security {
    pub fn new(keypair: &Keypair) -> Result<Self, Box<dyn Error + Send + Sync>> {
        let has_aes = has_aes();
        let provider =
            Arc::new(CryptoProvider { cipher_suites: ciphers(has_aes), ..ring::default_provider() });
        let (certificate, key) = certificate::generate(keypair)?;
        let key = provider.key_provider.load_private_key(key)?;
        let own = Arc::new(SingleCertAndKey::from(CertifiedKey::new(vec![certificate], key)));

        let mut client = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(VERSIONS)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(Certificates))
            .with_client_cert_resolver(Arc::clone(&own) as _);
        client.alpn_protocols = vec![ALPN.to_vec()];
        // All nodes have the same name here, and would be given each other's tickets.
        client.resumption = Resumption::disabled();
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(VERSIONS)?
            .with_client_cert_verifier(Arc::new(Certificates))
            .with_cert_resolver(own);
        server.alpn_protocols = vec![ALPN.to_vec()];
        server.send_tls13_tickets = 0;
        // The other end puts first what it is good at. Where this one is not, its own order counts.
        server.ignore_client_order = !has_aes;
        Ok(Self {
            client: TlsConnector::from(Arc::new(client)),
            server: TlsAcceptor::from(Arc::new(server)),
            noise: noise::Config::new(keypair)?,
        })
    }
}

/// Whether this processor computes AES itself.
fn has_aes() -> bool {
    #[cfg(target_arch = "x86_64")]
    let found = std::arch::is_x86_feature_detected!("aes");
    #[cfg(target_arch = "aarch64")]
    let found = std::arch::is_aarch64_feature_detected!("aes");
    #[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
    let found = false;
    found
}

/// The best first. The photos in it are encrypted already, with longer keys.
fn ciphers(has_aes: bool) -> Vec<SupportedCipherSuite> {
    let mut ciphers =
        vec![TLS13_AES_128_GCM_SHA256, TLS13_AES_256_GCM_SHA384, TLS13_CHACHA20_POLY1305_SHA256];
    if !has_aes {
        ciphers.rotate_right(1);
    }
    ciphers
}

impl UpgradeInfo for Security {
    type Info = &'static str;
    type InfoIter = [&'static str; 2];

    fn protocol_info(&self) -> Self::InfoIter {
        [TLS, NOISE]
    }
}

impl<C: AsyncRead + AsyncWrite + Send + Unpin + 'static> InboundConnectionUpgrade<C> for Security {
    type Output = (PeerId, Sealed<C>);
    type Error = SecurityError;
    type Future = BoxFuture<'static, Result<Self::Output, Self::Error>>;

    fn upgrade_inbound(self, socket: C, info: Self::Info) -> Self::Future {
        async move {
            if info == NOISE {
                let (peer, sealed) = self.noise.upgrade_inbound(socket, info).await?;
                return Ok((peer, Either::Right(sealed)));
            }
            let stream = self.server.accept(BufReader::with_capacity(BUFFER, socket)).await?;
            Ok(sealed(stream.into())?)
        }
        .boxed()
    }
}

impl<C: AsyncRead + AsyncWrite + Send + Unpin + 'static> OutboundConnectionUpgrade<C> for Security {
    type Output = (PeerId, Sealed<C>);
    type Error = SecurityError;
    type Future = BoxFuture<'static, Result<Self::Output, Self::Error>>;

    fn upgrade_outbound(self, socket: C, info: Self::Info) -> Self::Future {
        async move {
            if info == NOISE {
                let (peer, sealed) = self.noise.upgrade_outbound(socket, info).await?;
                return Ok((peer, Either::Right(sealed)));
            }
            // Nodes are known by their keys. An address as the name is not sent.
            let name = ServerName::from(std::net::IpAddr::from(Ipv4Addr::UNSPECIFIED));
            let stream = self.client.connect(name, BufReader::with_capacity(BUFFER, socket)).await?;
            Ok(sealed(stream.into())?)
        }
        .boxed()
    }
}

/// Who is at the other end of a connection that was made, and its bytes.
fn sealed<C>(stream: TlsStream<BufReader<C>>) -> io::Result<(PeerId, Sealed<C>)>
where
    C: AsyncRead + AsyncWrite + Unpin,
{
    let certificates = stream.get_ref().1.peer_certificates().unwrap_or_default();
    let peer = proven(certificates).map_err(io::Error::other)?;
    Ok((peer, Either::Left(BufWriter::with_capacity(BUFFER, stream))))
}

/// Whom the certificates prove. libp2p asks for exactly one, signed by itself and by the node's key.
fn proven(certificates: &[CertificateDer<'_>]) -> Result<PeerId, rustls::Error> {
    let [one] = certificates else {
        return Err(rustls::Error::General("there must be exactly one certificate".into()));
    };
    Ok(certificate::parse(one).map_err(refused)?.peer_id())
}

fn refused(error: impl ToString) -> rustls::Error {
    rustls::Error::General(error.to_string())
}

/// Checks certificates as libp2p's specification of TLS asks. Whether it is the right node is checked afterwards.
#[derive(Debug)]
struct Certificates;

/// Whether the signature of a handshake is right.
type Verified = Result<HandshakeSignatureValid, rustls::Error>;

impl Certificates {
    fn check(&self, first: &CertificateDer<'_>, others: &[CertificateDer<'_>]) -> Result<(), rustls::Error> {
        match others {
            [] => proven(std::slice::from_ref(first)).map(drop),
            _ => Err(refused("there must be exactly one certificate")),
        }
    }

    fn check_signature(&self, message: &[u8], by: &CertificateDer<'_>, signed: &Signed) -> Verified {
        let certificate = certificate::parse(by).map_err(refused)?;
        certificate.verify_signature(signed.scheme, message, signed.signature()).map_err(refused)?;
        Ok(HandshakeSignatureValid::assertion())
    }
}

/// What a certificate of libp2p may be signed with. Nodes use the first.
const SCHEMES: [SignatureScheme; 2] = [SignatureScheme::ECDSA_NISTP256_SHA256, SignatureScheme::ED25519];

impl ServerCertVerifier for Certificates {
    fn verify_server_cert(
        &self,
        first: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        self.check(first, others).map(|()| ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(&self, _: &[u8], _: &CertificateDer<'_>, _: &Signed) -> Verified {
        Err(refused("TLS 1.2 is too old"))
    }

    fn verify_tls13_signature(&self, message: &[u8], by: &CertificateDer<'_>, signed: &Signed) -> Verified {
        self.check_signature(message, by, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        SCHEMES.to_vec()
    }
}

impl ClientCertVerifier for Certificates {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        first: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        _now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        self.check(first, others).map(|()| ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(&self, _: &[u8], _: &CertificateDer<'_>, _: &Signed) -> Verified {
        Err(refused("TLS 1.2 is too old"))
    }

    fn verify_tls13_signature(&self, message: &[u8], by: &CertificateDer<'_>, signed: &Signed) -> Verified {
        self.check_signature(message, by, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        SCHEMES.to_vec()
    }
}

#[cfg(test)]
mod tests {
    use futures::{AsyncReadExt, AsyncWriteExt};
    use tokio_util::compat::TokioAsyncReadCompatExt;

    use super::*;

    #[tokio::test]
    async fn both_ends_are_proven_whichever_way_they_speak() {
        for way in [TLS, NOISE] {
            let [one, other] = [Keypair::generate_ed25519(), Keypair::generate_ed25519()];
            let (near, far) = tokio::io::duplex(1 << 16);
            let dials = Security::new(&one).unwrap().upgrade_outbound(near.compat(), way);
            let answers = Security::new(&other).unwrap().upgrade_inbound(far.compat(), way);
            let (dialled, answered) = futures::try_join!(dials, answers).unwrap();
            let ((found, mut near), (caller, mut far)) = (dialled, answered);
            assert_eq!([found, caller], [other.public().to_peer_id(), one.public().to_peer_id()]);
            near.write_all(b"IMG_0001").await.unwrap();
            near.flush().await.unwrap();
            let mut came = [0; 8];
            far.read_exact(&mut came).await.unwrap();
            assert_eq!(&came, b"IMG_0001");
            if let Either::Left(tls) = near {
                let chosen = tls.get_ref().get_ref().1.negotiated_cipher_suite().unwrap();
                assert_eq!(chosen.suite(), ciphers(has_aes())[0].suite());
            }
        }
        assert_eq!(ciphers(false)[0].suite(), TLS13_CHACHA20_POLY1305_SHA256.suite());
    }
}
