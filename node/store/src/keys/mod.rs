//! The keys of a node, in a file of their own: the seed of its own key and, on a studio, the library's reading key.
//!
//! The file has the node's id as its name. It lies in the folder `keys` of the home, for on a NAS and in a container the
//! home is all that lasts. Where a cloud syncs the home, it lies outside ([`place`]), so that no copy of the home is this node.
//! Nothing is removed anywhere before the keys were written elsewhere, read back and pointed to.
//!
//! | bytes | what |
//! |---|---|
//! | 14 | `SAFELIGHT KEYS` |
//! | 1 | version: 1 |
//! | 32 | node id |
//! | 32 | seed of the node's ed25519 key |
//! | 1 | whether there is a reading key |
//! | 32 | the reading key, or zeros |
//! | 32 | BLAKE3 of all that |
//!
//! [`Keys::encode`] and [`Keys::decode`] are all that knows these bytes. Where the owner wants it, the [`keyring`] seals them.

pub mod place;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::{fs, io};

use ed25519_dalek::SigningKey;
use safelight_platform::fs::{access, dir, direct, durable, file};
use safelight_platform::keyring;
use safelight_proto::id::NodeId;
use zeroize::{ZeroizeOnDrop, Zeroizing};

const MAGIC: &[u8; 14] = b"SAFELIGHT KEYS";
const VERSION: u8 = 1;
/// Bytes before the checksum.
const BODY: usize = 112;
/// So many folders above the keys may have been made for them: `~/.local/state/safelight`.
const MADE: usize = 4;

/// Why there are no keys.
#[derive(Debug, thiserror::Error)]
pub enum KeysError {
    /// There is no such file.
    #[error(
        "the key of this computer is missing: the file {node} is not in {}. Without it, your other computers do \
         not recognise this one. The photos on its drives are not affected",
        listed(.looked)
    )]
    Missing {
        node: NodeId,
        /// Folders where it would be.
        looked: Vec<PathBuf>,
    },
    /// It is not what was written.
    #[error("the key file of this computer, {}, is damaged or belongs to another computer", .0.display())]
    Damaged(PathBuf),
    /// A later version wrote it.
    #[error("the file with the key of this computer, {}, was written by a later version of Safelight", .0.display())]
    Newer(PathBuf),
    /// They are sealed, or are to be.
    #[error(
        "the keyring cannot be used for the key of this computer: {0}. Log in to your desktop and unlock it; \
         your photos are not affected"
    )]
    Keyring(#[source] io::Error),
    /// The system refused.
    #[error("{}", refusal(path, error))]
    Io {
        path: PathBuf,
        /// What went wrong.
        #[source]
        error: io::Error,
    },
}

fn listed(folders: &[PathBuf]) -> String {
    folders.iter().map(|folder| folder.display().to_string()).collect::<Vec<_>>().join(", ")
}

fn refusal(path: &Path, error: &io::Error) -> String {
    let denied = error.kind() == io::ErrorKind::PermissionDenied;
    match access::other_owner(path).filter(|_| denied) {
        Some(owner) => format!(
            "the key of this computer, {}, belongs to user {owner}, and this program runs as user {}; start it as user {owner}",
            path.display(),
            access::user()
        ),
        None => format!("{}: {error}", path.display()),
    }
}

#[derive(Clone, PartialEq, Eq, ZeroizeOnDrop)]
pub struct Keys {
    /// Seed of the node's own key.
    pub secret: [u8; 32],
    /// The library's reading key, on a studio.
    pub reading_key: Option<[u8; 32]>,
}

impl Keys {
    pub fn node(&self) -> NodeId {
        NodeId(SigningKey::from_bytes(&self.secret).verifying_key().to_bytes())
    }

    fn encode(&self) -> Zeroizing<Vec<u8>> {
        let mut bytes = Zeroizing::new(Vec::with_capacity(BODY + blake3::OUT_LEN));
        bytes.extend(MAGIC);
        bytes.push(VERSION);
        bytes.extend(self.node().0);
        bytes.extend(self.secret);
        bytes.push(self.reading_key.is_some().into());
        bytes.extend(self.reading_key.unwrap_or_default());
        let sum = blake3::hash(&bytes);
        bytes.extend(sum.as_bytes());
        bytes
    }

    /// The keys in the bytes of the file at `path`, which are to be those of `node`.
    fn decode(path: &Path, bytes: &[u8], node: &NodeId) -> Result<Self, KeysError> {
        let damaged = || KeysError::Damaged(path.to_owned());
        let versioned = bytes.strip_prefix(MAGIC).and_then(<[u8]>::first);
        if versioned.is_some_and(|version| *version > VERSION) {
            return Err(KeysError::Newer(path.to_owned()));
        }
        let part = |at: usize| bytes.get(at..at + 32).and_then(|part| <[u8; 32]>::try_from(part).ok());
        let has_reading_key = bytes.get(79) == Some(&1);
        let keys =
            Self { secret: part(47).ok_or_else(damaged)?, reading_key: part(80).filter(|_| has_reading_key) };
        // Whatever is not as it would be written is not ours: magic, version, id, length and checksum at once.
        if keys.node() == *node && *keys.encode() == *bytes { Ok(keys) } else { Err(damaged()) }
    }
}

/// The keys of `node` in `folder`; nothing where there is no such file.
fn read(folder: &Path, node: &NodeId) -> Result<Option<Keys>, KeysError> {
    let path = folder.join(node.to_string());
    match fs::read(&path).map(Zeroizing::new) {
        Ok(bytes) if keyring::is_sealed(&bytes) => {
            Keys::decode(&path, &keyring::open(&bytes).map_err(KeysError::Keyring)?, node).map(Some)
        }
        Ok(bytes) => Keys::decode(&path, &bytes, node).map(Some),
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
            Ok(None)
        }
        Err(error) => Err(KeysError::Io { path, error }),
    }
}

/// Writes a secret of `home` to `path`, durably, and reads it back; nothing is written where it is there already. What root makes
/// belongs to the owner of the home.
pub fn put(home: &Path, path: &Path, secret: &[u8]) -> io::Result<()> {
    let folder = path.parent().ok_or(io::ErrorKind::InvalidInput)?;
    let new: Vec<&Path> = folder.ancestors().take_while(|above| !above.exists()).collect();
    let is_there = || direct::has_secret(path, secret).unwrap_or(false);
    if !is_there() {
        dir::create_all_private(folder)?;
        durable::replace_secret(path, secret)?;
        // The names of new folders, too. Those further up mostly are not, and may be closed to this user.
        for above in folder.ancestors().skip(1).take(MADE) {
            let _ = durable::sync_dir(above);
        }
    }
    new.into_iter().chain([folder, path]).for_each(|made| access::hand_over(made, home));
    if is_there() { Ok(()) } else { Err(io::Error::other("it is not what was written")) }
}

/// Removes the keys of `node` from `folder`, if they are there.
fn remove(folder: &Path, node: &NodeId) -> Result<(), KeysError> {
    let path = folder.join(node.to_string());
    match file::remove(&path).and_then(|()| durable::sync_dir(folder)) {
        Err(error) if !matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
            Err(KeysError::Io { path, error })
        }
        _ => Ok(()),
    }
}
