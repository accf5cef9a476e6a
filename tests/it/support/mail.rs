//! A mail server of a test's own, on this machine alone. It speaks only over encrypted connections and knows one user.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use data_encoding::BASE64;
use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair};
use rustls::pki_types::PrivateKeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};

use super::cluster::DEADLINE;

pub const USER: &str = "anna";
pub const PASSWORD: &str = "correct horse";

/// It listens until the test ends.
#[derive(Debug, Clone)]
pub struct MailServer {
    pub address: SocketAddr,
    /// Its certificate, as PEM.
    pub certificate: String,
    tls: Arc<ServerConfig>,
    mails: Arc<Mutex<Vec<String>>>,
}

impl MailServer {
    /// `encrypted`: from the first byte on, else by STARTTLS.
    pub fn start(encrypted: bool) -> Self {
        Self::with_certificate(encrypted, |_| ())
    }

    /// Its certificate is self-signed and marked as an authority, as `openssl req -x509` makes it, then changed by `edit`.
    pub fn with_certificate(encrypted: bool, edit: fn(&mut CertificateParams)) -> Self {
        let mut params = CertificateParams::new(["127.0.0.1".to_owned()]).expect("a name");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        edit(&mut params);
        let signing_key = KeyPair::generate().expect("a key");
        let cert = params.self_signed(&signing_key).expect("a certificate");
        let key = PrivateKeyDer::try_from(signing_key.serialize_der()).expect("a key");
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let tls = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .expect("versions");
        let tls =
            tls.with_no_client_auth().with_single_cert(vec![cert.der().clone()], key).expect("they fit");
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let address = listener.local_addr().expect("an address");
        let server = Self { address, certificate: cert.pem(), tls: Arc::new(tls), mails: Arc::default() };
        let listening = server.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let server = listening.clone();
                thread::spawn(
                    move || if encrypted { server.secure(stream, true) } else { server.plain(stream) },
                );
            }
        });
        server
    }

    /// All mails that were taken, as they came.
    pub fn mails(&self) -> Vec<String> {
        self.mails.lock().expect("no panic").clone()
    }

    /// Waits until a mail has these words, and gives it.
    #[track_caller]
    pub fn until(&self, words: &str) -> String {
        let deadline = Instant::now() + DEADLINE;
        loop {
            if let Some(found) = self.mails().into_iter().find(|mail| mail.contains(words)) {
                return found;
            }
            assert!(Instant::now() < deadline, "no mail says '{words}': {:#?}", self.mails());
            thread::sleep(Duration::from_millis(100));
        }
    }

    fn plain(&self, stream: TcpStream) -> Option<()> {
        let mut reader = BufReader::new(stream.try_clone().ok()?);
        (&stream).write_all(b"220 ready\r\n").ok()?;
        loop {
            let mut line = String::new();
            reader.read_line(&mut line).ok().filter(|read| *read > 0)?;
            if line.starts_with("STARTTLS") {
                (&stream).write_all(b"220 go on\r\n").ok()?;
                return self.secure(stream, false);
            }
            let answer = if line.starts_with("EHLO") {
                "250-here\r\n250 STARTTLS\r\n"
            } else {
                "530 not in the clear\r\n"
            };
            (&stream).write_all(answer.as_bytes()).ok()?;
        }
    }

    fn secure(&self, stream: TcpStream, greets: bool) -> Option<()> {
        let tls = ServerConnection::new(Arc::clone(&self.tls)).ok()?;
        let mut stream = BufReader::new(StreamOwned::new(tls, stream));
        if greets {
            stream.get_mut().write_all(b"220 ready\r\n").ok()?;
        }
        let (mut known, expected) = (false, BASE64.encode(format!("\0{USER}\0{PASSWORD}").as_bytes()));
        loop {
            let mut line = String::new();
            stream.read_line(&mut line).ok().filter(|read| *read > 0)?;
            let answer = match line.split(' ').next()?.trim() {
                "EHLO" if line.contains('[') || line.contains("localhost") || !line.contains('.') => {
                    "550 no name\r\n"
                }
                "EHLO" => "250-here\r\n250 AUTH PLAIN\r\n",
                "AUTH" => {
                    known = line.trim_end().ends_with(&expected);
                    if known { "235 welcome\r\n" } else { "535 who are you\r\n" }
                }
                "QUIT" => return stream.get_mut().write_all(b"221 bye\r\n").ok(),
                _ if !known => "530 who are you\r\n",
                "DATA" => {
                    stream.get_mut().write_all(b"354 go on\r\n").ok()?;
                    let mail = read_mail(&mut stream)?;
                    self.mails.lock().expect("no panic").push(mail);
                    "250 taken\r\n"
                }
                _ => "250 fine\r\n",
            };
            stream.get_mut().write_all(answer.as_bytes()).ok()?;
        }
    }
}

/// A mail up to the line with a full stop, its soft line ends taken out.
fn read_mail(stream: &mut BufReader<impl Read>) -> Option<String> {
    let mut mail = String::new();
    while !mail.ends_with("\r\n.\r\n") {
        stream.read_line(&mut mail).ok().filter(|read| *read > 0)?;
    }
    Some(mail.replace("=\r\n", ""))
}
