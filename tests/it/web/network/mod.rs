//! The pages from other devices. Whatever name a URL has, the connection goes to its port on this machine.

pub mod acme;
#[cfg(target_os = "linux")]
mod bounds;
mod certificates;
mod deposits;
mod expiry;
mod gateway;
mod proxy;
mod recalls;
mod setup;
mod takeover;
mod withdrawals;

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring::default_provider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{
    ClientConfig, ClientConnection, DigitallySignedStruct, RootCertStore, SignatureScheme, StreamOwned,
};
use serde_json::Value;

use crate::support::Cluster;
use crate::support::cluster::{DEADLINE, Word};
use crate::support::http::Http;
use crate::words;

const PAGE: &str = "/assets/style.css";

type Secure = StreamOwned<ClientConnection, TcpStream>;
type Root = CertificateDer<'static>;

/// Changes a setting, and says where the node is found then.
#[track_caller]
pub fn set(cluster: &Cluster, node: &str, key: &str, value: impl Word) -> Value {
    cluster.ask(node, &words!["config", key, value]).done();
    web(cluster, node)
}

pub fn web(cluster: &Cluster, node: &str) -> Value {
    cluster.ask(node, &words!["open", "--print"]).done()
}

fn troubled(web: &Value, words: &str) -> bool {
    web["trouble"].as_str().is_some_and(|trouble| trouble.contains(words))
}

#[track_caller]
pub fn until<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + DEADLINE;
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(Instant::now() < deadline, "not within {DEADLINE:?}: {what}");
        std::thread::sleep(Duration::from_millis(200));
    }
}

/// A studio with its dashboard on a port.
fn listening() -> (Cluster, Port) {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let port = Port::of(&set(&cluster, "studio", "web.listen", "127.0.0.1:0")["network"]);
    (cluster, port)
}

/// A studio behind the gateway "cloud"; the gateway's port, and the path of a link.
fn behind_gateway() -> (Cluster, Port, String) {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.join("cloud", &["cloud"]);
    cluster.until_online("studio", 2);
    let front = set(&cluster, "cloud", "gateway.listen", "127.0.0.1:0")["gateway"].clone();
    set(&cluster, "studio", "web.gateway", "cloud");
    until("the studio is taken on", || (web(&cluster, "studio")["gateway"] == front).then_some(()));
    let status = cluster.status("studio");
    let studio = status["nodes"].as_array().expect("nodes").iter().find(|node| node["name"] == "studio");
    let link = format!("/g/abc?at={:.8}", studio.expect("itself")["id"].as_str().expect("an id"));
    (cluster, Port::of(&front), link)
}

/// Writes a certificate and its key into the files NAME.pem and NAME.key.
fn certify(cluster: &Cluster, name: &str) -> Root {
    let made = rcgen::generate_simple_self_signed([name.to_owned()]).expect("made");
    std::fs::write(cluster.place(&format!("{name}.pem")), made.cert.pem()).expect("written");
    std::fs::write(cluster.place(&format!("{name}.key")), made.signing_key.serialize_pem()).expect("written");
    made.cert.der().clone()
}

/// Gives a node a name and a certificate for it.
fn name(cluster: &Cluster, node: &str, name: &str) -> Root {
    let root = certify(cluster, name);
    set(cluster, node, "web.name", name);
    set(cluster, node, "web.key", cluster.place(&format!("{name}.key")));
    set(cluster, node, "web.certificate", cluster.place(&format!("{name}.pem")));
    root
}

#[derive(Debug, Clone, Copy)]
pub struct Port(pub SocketAddr);

impl Port {
    #[track_caller]
    fn of(url: &Value) -> Self {
        let (_, port) = url.as_str().expect("a URL").rsplit_once(':').expect("a port");
        Self(([127, 0, 0, 1], port.parse().expect("a number")).into())
    }

    fn plain(self) -> Http {
        Http::at(&format!("http://{}", self.0))
    }

    fn authority(self) -> Root {
        self.plain().get("/certificate/safelight.crt").body.into()
    }

    fn connect(self) -> io::Result<TcpStream> {
        let stream = TcpStream::connect(self.0)?;
        stream.set_read_timeout(Some(DEADLINE))?;
        stream.set_write_timeout(Some(DEADLINE))?;
        Ok(stream)
    }

    /// A browser that trusts `root` alone; without one, somebody who clicks through the warning.
    fn secure(self, host: &str, root: Option<&Root>) -> io::Result<Secure> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(root.cloned());
        let config = ClientConfig::builder_with_provider(default_provider().into())
            .with_safe_default_protocol_versions();
        let mut config = config.expect("versions").with_root_certificates(roots).with_no_client_auth();
        if root.is_none() {
            config.dangerous().set_certificate_verifier(Arc::new(ClicksThrough));
        }
        let name = host.to_owned().try_into().expect("a name");
        let mut secure =
            StreamOwned::new(ClientConnection::new(config.into(), name).expect("a client"), self.connect()?);
        secure.conn.complete_io(&mut secure.sock)?;
        Ok(secure)
    }

    /// Head and body of the answer.
    fn get(self, host: &str, root: Option<&Root>, path: &str) -> io::Result<String> {
        ask(self.secure(host, root)?, host, path)
    }

    fn serves(self, host: &str, root: Option<&Root>) -> bool {
        self.get(host, root, PAGE).is_ok_and(|answer| status(&answer) == "200")
    }
}

fn ask(mut secure: Secure, host: &str, path: &str) -> io::Result<String> {
    secure
        .write_all(format!("GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").as_bytes())?;
    let mut answer = String::new();
    secure.read_to_string(&mut answer).map(|_| answer)
}

fn status(answer: &str) -> &str {
    answer.split(' ').nth(1).unwrap_or_default()
}

#[derive(Debug)]
struct ClicksThrough;

type Signed = Result<HandshakeSignatureValid, rustls::Error>;

impl ServerCertVerifier for ClicksThrough {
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
