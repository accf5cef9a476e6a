//! How people are reached: what their owner typed, with the secrets that it takes.

use std::fmt;
use std::num::NonZeroU32;

use lettre::Address;
use reqwest::Url;
use ring::pbkdf2;
use safelight_common::{Notice, notice};
use safelight_proto::id::{LibraryId, NodeId};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use zeroize::Zeroizing;

/// Most ways of one node.
pub(crate) const MAX_WAYS: usize = safelight_proto::limit::WAYS;
/// Longest text of a setting or secret, in bytes; a certificate may be longer.
const MAX_TEXT: usize = 4096;
const MAX_CERTIFICATE: usize = 64 << 10;
/// Longest name of a way, in bytes.
const MAX_NAME: usize = 64;
/// Rounds that make it slow to try addresses on a fingerprint.
const ROUNDS: NonZeroU32 = NonZeroU32::new(100_000).expect("not zero");

/// A password, key or address that is not to be seen: never printed, wiped when dropped.
#[derive(Clone, PartialEq, Eq, JsonSchema)]
#[schemars(with = "String")]
pub struct Secret(Zeroizing<String>);

impl Serialize for Secret {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Secret {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(|text| Self(Zeroizing::new(text)))
    }
}

impl Secret {
    pub fn new(text: &str) -> Self {
        Self(Zeroizing::new(text.to_owned()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(not shown)")
    }
}

/// How a connection to a mail server is encrypted. Without encryption none is made.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Encryption {
    /// From the second line on: mostly port 587.
    #[default]
    Starttls,
    /// From the first byte on: mostly port 465.
    Tls,
}

impl Encryption {
    /// The port on which mail servers usually offer it.
    pub fn port(self) -> u16 {
        match self {
            Self::Starttls => 587,
            Self::Tls => 465,
        }
    }

    /// The encryption that mail servers use on `port`.
    pub fn on_port(port: u16) -> Self {
        if port == Self::Tls.port() { Self::Tls } else { Self::Starttls }
    }
}

/// One way to reach people.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub enum How {
    /// A notice on the screen of this computer.
    Desktop,
    /// An e-mail.
    Mail {
        to: String,
        from: String,
        server: String,
        port: u16,
        encryption: Encryption,
        user: String,
        password: Secret,
        /// A certificate to trust beside those that everybody trusts, as PEM.
        certificate: Option<String>,
    },
    /// A message over an ntfy server.
    Ntfy {
        server: String,
        /// Whoever knows it can read along.
        topic: Secret,
        /// Where the server asks for one.
        token: Option<Secret>,
        certificate: Option<String>,
    },
    /// A signed request to a program.
    Webhook {
        url: String,
        /// Signs what is sent.
        key: Secret,
        certificate: Option<String>,
    },
    /// A sign of life, sent only while all is safe. Whoever gets it raises the alarm when it stays away.
    Ping { url: Secret, every_seconds: u64, certificate: Option<String> },
}

impl How {
    /// Its kind, in a word.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Desktop => "desktop",
            Self::Mail { .. } => "mail",
            Self::Ntfy { .. } => "ntfy",
            Self::Webhook { .. } => "webhook",
            Self::Ping { .. } => "ping",
        }
    }

    /// Where it leads, without anything that is secret.
    pub fn shown(&self) -> String {
        let host = |text: &str| {
            let url = Url::parse(text).ok();
            let port = |url: &Url| url.port().map_or_else(String::new, |port| format!(":{port}"));
            url.and_then(|url| Some(format!("{}{}", url.host_str()?, port(&url)))).unwrap_or_default()
        };
        match self {
            Self::Desktop => "this computer's screen".to_owned(),
            Self::Mail { to, server, .. } => format!("{to} over {server}"),
            Self::Ntfy { server, .. } => host(server),
            Self::Webhook { url, .. } => host(url),
            Self::Ping { url, .. } => host(url.as_str()),
        }
    }

    /// Whether it carries messages. A ping only says that all is safe.
    pub fn carries_messages(&self) -> bool {
        !matches!(self, Self::Ping { .. })
    }

    fn certificate(&self) -> Option<&str> {
        match self {
            Self::Desktop => None,
            Self::Mail { certificate, .. }
            | Self::Ntfy { certificate, .. }
            | Self::Webhook { certificate, .. }
            | Self::Ping { certificate, .. } => certificate.as_deref(),
        }
    }

    /// What is wrong with it, in a sentence.
    pub fn check(&self) -> Result<(), Notice> {
        if let Some(certificate) = self.certificate() {
            let fits = certificate.len() <= MAX_CERTIFICATE;
            let read = safelight_net::tls::certificates(certificate).is_ok_and(|found| !found.is_empty());
            if !(fits && read) {
                return Err(notice!("bad-certificate", "the certificate is not a PEM file"));
            }
        }
        let secret = |what, value: &Secret| text(what, value.as_str()).map_err(|why| why.coded("bad-secret"));
        match self {
            Self::Desktop => Ok(()),
            Self::Mail { to, from, server, user, password, .. } => {
                for address in [to, from] {
                    address
                        .parse::<Address>()
                        .map_err(|_| notice!("'{}' is not a valid e-mail address", address))?;
                }
                text("the mail server", server)?;
                text("the user", user)?;
                secret("the password", password)
            }
            Self::Ntfy { server, topic, token, .. } => {
                url(server)?;
                let plain = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_');
                let topic = topic.as_str();
                if !topic.chars().all(plain) || !(1..=MAX_NAME).contains(&topic.len()) {
                    return Err(notice!(
                        "bad-secret",
                        "the topic may have up to 64 letters without accents, digits, - and _"
                    ));
                }
                token.as_ref().map_or(Ok(()), |token| text("the token", token.as_str()))
            }
            Self::Webhook { url: to, key, .. } => url(to).and(secret("the key", key)),
            Self::Ping { url: to, every_seconds, .. } => {
                // What is wrong with it must not show the address itself.
                url(to.as_str())
                    .map_err(|_| notice!("bad-secret", "the address to ping is not a web address"))?;
                if *every_seconds == 0 {
                    return Err(notice!("bad-interval", "the time between pings must be above zero"));
                }
                Ok(())
            }
        }
    }

    /// A fingerprint of the person it reaches, the same on every computer of the library. Nobody can read the address out of it; who
    /// suspects one can only try it, slowly. Blocks for a moment.
    pub fn target(&self, library: &LibraryId, node: &NodeId) -> u32 {
        let person = Zeroizing::new(match self {
            Self::Desktop => format!("desktop {node}"),
            Self::Mail { to, .. } => format!("mail {}", to.to_lowercase()),
            Self::Ntfy { server, topic, .. } => {
                format!("ntfy {} {}", server.trim_end_matches('/').to_lowercase(), topic.as_str())
            }
            Self::Webhook { url, .. } => format!("webhook {url}"),
            Self::Ping { url, .. } => format!("ping {node} {}", url.as_str()),
        });
        let mut target = [0; 4];
        pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ROUNDS, &library.0, person.as_bytes(), &mut target);
        u32::from_be_bytes(target)
    }

    /// Whether another computer can reach the same person by it.
    pub fn is_shared(&self) -> bool {
        !matches!(self, Self::Desktop | Self::Ping { .. })
    }
}

/// A way as it is kept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Way {
    pub name: String,
    pub target: u32,
    pub how: How,
}

/// The name that was wished for, or the kind, with a number where there is one already.
pub fn name(wished: Option<&str>, how: &How, taken: &[Way]) -> Result<String, String> {
    let is_taken = |name: &str| taken.iter().any(|way| way.name == name);
    match wished.map(str::trim) {
        Some(name) if name.is_empty() || name.len() > MAX_NAME || name.chars().any(char::is_control) => {
            Err("a name must have 1 to 64 characters".to_owned())
        }
        Some(name) if is_taken(name) => Err(format!("there is already an alert called '{name}'")),
        Some(name) => Ok(name.to_owned()),
        None => {
            let word = how.word();
            let numbered = (2..).map(|number| format!("{word}-{number}"));
            let mut names = std::iter::once(word.to_owned()).chain(numbered);
            Ok(names.find(|name| !is_taken(name)).unwrap_or_default())
        }
    }
}

fn text(what: &str, text: &str) -> Result<(), Notice> {
    match text {
        _ if text.is_empty() => Err(format!("{what} is missing").into()),
        _ if text.len() > MAX_TEXT || text.chars().any(char::is_control) => {
            Err(format!("{what} is too long, or has more than one line").into())
        }
        _ => Ok(()),
    }
}

fn url(text: &str) -> Result<(), Notice> {
    let is_web = |url: &Url| matches!(url.scheme(), "http" | "https") && url.host_str().is_some();
    match Url::parse(text).ok().filter(is_web) {
        None => Err(notice!("'{}' is not a valid web address, such as https://ntfy.example", text)),
        Some(url) if !url.username().is_empty() || url.password().is_some() => {
            Err(notice!("do not put a password into a web address, because others could see it"))
        }
        Some(_) if text.len() > MAX_TEXT => Err(notice!("the web address is too long")),
        Some(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mail(to: &str) -> How {
        How::Mail {
            to: to.into(),
            from: "safelight@example.com".into(),
            server: "smtp.example.com".into(),
            port: 587,
            encryption: Encryption::Starttls,
            user: "anna".into(),
            password: Secret::new("hunter2"),
            certificate: None,
        }
    }

    #[test]
    fn one_person_has_one_fingerprint_on_every_computer() {
        let (library, nodes) = (LibraryId([1; 32]), [NodeId([2; 32]), NodeId([3; 32])]);
        let target = |how: &How, node: usize| how.target(&library, &nodes[node]);
        assert_eq!(target(&mail("anna@example.com"), 0), target(&mail("Anna@Example.com"), 1));
        assert_ne!(target(&mail("anna@example.com"), 0), target(&mail("ben@example.com"), 0));
        assert_ne!(target(&How::Desktop, 0), target(&How::Desktop, 1));
    }

    #[test]
    fn nothing_secret_is_shown() {
        let ntfy = How::Ntfy {
            server: "https://ntfy.example:8443/".into(),
            topic: Secret::new("s3cret"),
            token: Some(Secret::new("tk_s3cret")),
            certificate: None,
        };
        let ping = How::Ping {
            url: Secret::new("https://ping.example/s3cret"),
            every_seconds: 60,
            certificate: None,
        };
        assert_eq!((ntfy.shown().as_str(), ping.shown().as_str()), ("ntfy.example:8443", "ping.example"));
        let shown = format!("{ntfy:?} {ping:?} {:?} {}", mail("a@b.example"), mail("a@b.example").shown());
        assert!(!shown.contains("s3cret") && !shown.contains("hunter2"), "{shown}");
    }

    #[test]
    fn mistakes_are_found_before_anything_is_kept() {
        assert_eq!(mail("anna@example.com").check(), Ok(()));
        assert!(mail("anna").check().is_err_and(|why| why.contains("anna")));
        let webhook = |url: &str, key: &str| {
            How::Webhook { url: url.into(), key: Secret::new(key), certificate: None }.check()
        };
        assert_eq!(webhook("https://a.example/hook", "k"), Ok(()));
        for (url, key) in [
            ("ftp://a.example", "k"),
            ("https://", "k"),
            ("https://u:p@a.example", "k"),
            ("https://a.example", ""),
        ] {
            assert!(webhook(url, key).is_err(), "{url}");
        }
        let ways = [Way { name: "mail".into(), target: 0, how: mail("a@b.example") }];
        assert_eq!(name(None, &mail("c@d.example"), &ways), Ok("mail-2".into()));
        assert!(name(Some("mail"), &mail("c@d.example"), &ways).is_err());
    }
}
