//! Words of the command line as values: parsed once, here, so that nothing behind them need doubt them.

use std::any::TypeId;
use std::net::{SocketAddr, ToSocketAddrs};
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;
use std::{fmt, io};

use clap::Command;
use clap::builder::{PathBufValueParser, TypedValueParser};
use safelight_common::units::understood::Interpretation;
use safelight_net::{Address, Endpoint};
use safelight_platform::path::as_typed;
use safelight_proto::vocabulary::{Role, Rule, Site};

/// Longest name of a node or a shoot, in bytes.
const MAX_NAME: usize = 255;

/// Longest life of an invite.
const MAX_EXPIRY: Duration = Duration::from_secs(24 * 3600);

/// A host name or address and a port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostPort {
    /// Name or address, an IPv6 one without its brackets.
    pub host: String,
    /// Port; 0 for any free one.
    pub port: u16,
}

impl HostPort {
    /// All addresses that the host name stands for. Asks the system's resolver, and blocks for it.
    pub fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        let mut addresses: Vec<_> = (self.host.as_str(), self.port).to_socket_addrs()?.collect();
        addresses.sort();
        addresses.dedup();
        if addresses.is_empty() {
            let message = format!("{} does not resolve to an address", self.host);
            return Err(io::Error::new(io::ErrorKind::NotFound, message));
        }
        Ok(addresses)
    }
}

impl fmt::Display for HostPort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host.contains(':') {
            true => write!(f, "[{}]:{}", self.host, self.port),
            false => write!(f, "{}:{}", self.host, self.port),
        }
    }
}

/// Has every path of `command` and its subcommands read [`as_typed`].
pub fn with_typed_paths(command: Command) -> Command {
    command.mut_subcommands(with_typed_paths).mut_args(|arg| {
        let is_path = arg.get_value_parser().type_id() == TypeId::of::<PathBuf>();
        if is_path { arg.value_parser(PathBufValueParser::new().map(as_typed)) } else { arg }
    })
}

/// A folder by its path or last name.
pub fn folder(text: &str) -> Result<String, String> {
    Ok(as_typed(text.into()).display().to_string())
}

/// Where another computer is: `HOST[:PORT]`, or a multiaddr. It may come with the remark that a kit has behind it.
pub fn peer(text: &str) -> Result<String, String> {
    let text = text.split_once(" (").map_or(text, |(address, _)| address).trim();
    let text = text.strip_suffix(['.', ',']).filter(|rest| rest.ends_with(char::is_numeric)).unwrap_or(text);
    match text.parse::<Address>() {
        Err(error) if text.starts_with('/') => {
            text.parse::<libp2p::Multiaddr>().map(|_| text.to_owned()).map_err(|_| error.to_string())
        }
        Err(_) => text.parse::<Endpoint>().map(|_| text.to_owned()),
        Ok(_) => Ok(text.to_owned()),
    }
}

/// `HOST:PORT`, `[IPV6]:PORT`.
pub fn host_port(text: &str) -> Result<HostPort, String> {
    let wrong = || format!("'{text}' is not HOST:PORT, such as 127.0.0.1:3210");
    let (host, port) = text.rsplit_once(':').ok_or_else(wrong)?;
    let host = match host.strip_prefix('[') {
        Some(rest) => rest.strip_suffix(']').ok_or_else(wrong)?,
        None if host.contains(':') => return Err(wrong()),
        None => host,
    };
    let fits = !host.is_empty() && !host.contains(char::is_whitespace);
    let port = port.parse().ok().filter(|_| fits).ok_or_else(wrong)?;
    Ok(HostPort { host: host.to_owned(), port })
}

/// `30d`, `24h`, `1s`, and what else humantime reads.
pub fn duration(text: &str) -> Result<Duration, String> {
    humantime::parse_duration(text).map_err(|e| format!("{e}. Write a time such as 60s, 24h or 30d"))
}

/// A time, and how it is understood in a place where `usual` is the default.
pub fn explained_duration(text: &str, usual: Duration) -> Result<(Duration, Interpretation), String> {
    duration(text).map(|span| (span, Interpretation::span(text, span, usual)))
}

/// The life of an invite.
pub fn expiry(text: &str) -> Result<Duration, String> {
    match duration(text)? {
        time if time < Duration::from_secs(1) => {
            Err("the code would expire before anybody could use it".into())
        }
        time if time > MAX_EXPIRY => Err("an invite can last up to 24h".into()),
        time => Ok(time),
    }
}

/// The name of a node, with its spaces tidied.
pub fn name(text: &str) -> Result<String, String> {
    shoot(&text.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// The name of a shoot, as it was typed but for spaces around it.
pub fn shoot(text: &str) -> Result<String, String> {
    let name = text.trim();
    match name.is_empty() || name.len() > MAX_NAME || name.chars().any(char::is_control) {
        true => Err(format!("a name must have 1 to {MAX_NAME} bytes and no control characters")),
        false => Ok(name.to_owned()),
    }
}

pub fn site(text: &str) -> Result<Site, String> {
    Site::new(text).ok_or_else(|| {
        format!("the name of a place must have 1 to {} bytes and no control characters", Site::MAX)
    })
}

pub fn role(text: &str) -> Result<Role, String> {
    text.parse().map_err(|e| format!("{e}"))
}

pub fn rule(text: &str) -> Result<Rule, String> {
    Rule::from_str(text).map_err(|e| e.to_string())
}

/// `2.0x` or `2`: a factor of at least one, as percent.
pub fn spend_percent(text: &str) -> Result<u32, String> {
    const MOST: f64 = 12.0;
    let wrong = || format!("'{text}' is not a storage factor. Write 1.5x to {MOST}x");
    let factor: f64 = text.strip_suffix('x').unwrap_or(text).parse().map_err(|_| wrong())?;
    match (1.0..=MOST).contains(&factor) {
        true => Ok((factor * 100.0).round() as u32),
        false => Err(wrong()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pasted_peer_loses_its_wrapping() {
        for text in [" nas:3210 ", "nas:3210.", "nas:3210   (only in its own home or office)"] {
            assert_eq!(peer(text).as_deref(), Ok("nas:3210"));
        }
    }

    #[test]
    fn hosts_and_ports() {
        for text in ["127.0.0.1:3210", "0.0.0.0:0", "[::1]:3210", "nas.local:65535"] {
            assert_eq!(host_port(text).map(|h| h.to_string()).as_deref(), Ok(text));
        }
        for text in
            ["", "3210", "host", "host:", ":1", "host:65536", "::1:3210", "[::1:3210", "a b:1", "host:-1"]
        {
            assert!(host_port(text).is_err(), "{text}");
        }
        let resolved = host_port("127.0.0.1:9").expect("valid").resolve().expect("a literal")[0];
        assert_eq!(resolved, SocketAddr::from(([127, 0, 0, 1], 9)));
    }

    #[test]
    fn times() {
        assert_eq!(duration("30d"), Ok(Duration::from_secs(30 * 86400)));
        assert_eq!(duration("1s"), Ok(Duration::from_secs(1)));
        assert!(duration("soon").is_err());
        assert!(expiry("25h").is_err() && expiry("0s").is_err() && expiry("24h").is_ok());
    }

    #[test]
    fn factors() {
        assert_eq!(spend_percent("2.0x"), Ok(200));
        assert_eq!(spend_percent("1.67"), Ok(167));
        for text in ["0.5x", "13x", "x", "NaN", "-2x", "inf"] {
            assert!(spend_percent(text).is_err(), "{text}");
        }
    }

    #[test]
    fn names() {
        assert_eq!(name("  Smith   wedding "), Ok("Smith wedding".into()));
        assert_eq!(shoot(" Smith  wedding "), Ok("Smith  wedding".into()));
        for text in ["", "  ", "a\u{7}b", &"x".repeat(256)] {
            assert!(name(text).is_err() && shoot(text).is_err(), "{text}");
        }
    }
}
