//! Where the API is: on this machine alone, and said in `api.json` in the node's home.

use std::fs::File;
use std::io;
use std::io::{Read, Write};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use safelight_common::{ApiPaths, Token};
use safelight_platform::fs::durable::{replace_secret, sync};
use safelight_platform::fs::file;
use serde::{Deserialize, Serialize};

/// Largest `api.json` that is read, in bytes.
const MAX_FILE: u64 = 4096;

/// An address that only this machine reaches.
///
/// Plain HTTP is served nowhere else: no other type is taken for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Loopback(SocketAddr);

impl Loopback {
    /// 127.0.0.1 and this port; 0 stands for any free one.
    pub const fn port(port: u16) -> Self {
        Self(SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), port))
    }

    /// This address, when no other machine reaches it.
    pub fn new(address: SocketAddr) -> Option<Self> {
        address.ip().is_loopback().then_some(Self(address))
    }

    /// The address itself.
    pub fn address(self) -> SocketAddr {
        self.0
    }
}

/// The API address and token that a running node writes into its home.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiFile {
    /// Where it listens, as this machine reaches it.
    pub address: SocketAddr,
    /// Who may ask.
    pub token: Token,
    /// Its process.
    pub pid: u32,
}

impl ApiFile {
    /// The file in `home`; nothing when no node says how to reach it, or said it only in part.
    pub fn read(home: &ApiPaths) -> io::Result<Option<Self>> {
        let file = match File::open(&home.api) {
            Ok(file) => file,
            Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(e) => return Err(e),
        };
        let mut text = String::new();
        file.take(MAX_FILE).read_to_string(&mut text)?;
        Ok(serde_json::from_str(&text).ok())
    }

    /// Puts the file into `home`, whole or not at all, for the owner's eyes only. It goes when the guard does.
    pub fn publish(&self, home: &ApiPaths) -> io::Result<Published> {
        let path = home.api.clone();
        let draft = path.with_extension("json.new");
        remove_if_there(&draft)?;
        let mut file = file::create_private(&draft)?;
        file.write_all(&serde_json::to_vec(self)?)?;
        sync(&file)?;
        file::rename(&draft, &path)?;
        let published = Published { paths: [path, home.token.clone()] };
        replace_secret(&home.token, self.token.as_str().as_bytes())?;
        Ok(published)
    }
}

/// Removes `api.json` and `api.token` when the node stops.
#[derive(Debug)]
pub struct Published {
    paths: [PathBuf; 2],
}

impl Drop for Published {
    fn drop(&mut self) {
        for path in &self.paths {
            if let Err(error) = remove_if_there(path) {
                tracing::warn!(%error, "the node's address stays behind in its home");
            }
        }
    }
}

fn remove_if_there(path: &Path) -> io::Result<()> {
    match file::remove(path) {
        Err(e) if e.kind() != io::ErrorKind::NotFound => Err(e),
        _ => Ok(()),
    }
}

#[cfg(test)]
pub(crate) fn paths_in(dir: &Path) -> ApiPaths {
    ApiPaths { api: dir.join("api.json"), token: dir.join("token"), database: dir.join("database") }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use safelight_platform::fs::rights::mode;

    use super::*;

    #[test]
    fn only_this_machine_is_loopback() {
        let loopback = |text: &str| Loopback::new(text.parse().expect("an address"));
        for text in ["127.0.0.1:3211", "127.8.9.1:0", "[::1]:3211"] {
            assert_eq!(loopback(text).map(|it| it.address().to_string()).as_deref(), Some(text));
        }
        for text in ["0.0.0.0:3211", "[::]:0", "192.168.1.9:3211", "[::ffff:192.168.1.9]:3211", "[fe80::1]:1"]
        {
            assert_eq!(loopback(text), None, "{text}");
        }
    }

    #[test]
    fn published_privately_and_taken_back() {
        let temp = tempfile::tempdir().expect("temp");
        let home = paths_in(temp.path());
        assert_eq!(ApiFile::read(&home).expect("readable"), None);
        let token = Token::random().expect("randomness");
        let api = ApiFile { address: ([127, 0, 0, 1], 3211).into(), token, pid: 7 };
        let published = api.publish(&home).expect("writable");
        assert_eq!(ApiFile::read(&home).expect("readable"), Some(api.clone()));
        assert_eq!(mode(&fs::metadata(&home.api).expect("there")) & 0o777, 0o600);
        assert_eq!(fs::read_to_string(&home.token).expect("there"), api.token.as_str());
        assert_eq!(mode(&fs::metadata(&home.token).expect("there")) & 0o777, 0o600);
        assert!(!format!("{api:?}").contains(api.token.as_str()));
        drop(published);
        assert!(!home.token.exists());
        assert_eq!(ApiFile::read(&home).expect("readable"), None);
    }

    #[test]
    fn half_a_file_is_none() {
        let temp = tempfile::tempdir().expect("temp");
        let home = paths_in(temp.path());
        fs::write(&home.api, b"{\"address\":\"127.0.").expect("writable");
        assert_eq!(ApiFile::read(&home).expect("readable"), None);
    }

    #[test]
    fn only_the_token_itself_is_accepted() {
        let token = Token::random().expect("randomness");
        assert!(token.accepts(token.as_str()));
        assert!(!token.accepts(""));
        assert!(!token.accepts(&token.as_str()[1..]));
        assert_ne!(token, Token::random().expect("randomness"));
    }
}
