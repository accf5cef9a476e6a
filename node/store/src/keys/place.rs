//! Where the keys of a home lie.
//!
//! They are in the home, unless a service syncs it. Then they are outside, in a folder that the database notes: another user or
//! service may not find it by its own environment.

use std::path::{Path, PathBuf};

use safelight_common::notice::{public, terminal};
use safelight_common::synced::{Synced, synced};
use safelight_common::{Notice, Step, notice};
use safelight_platform::fs::access::owner;
use safelight_platform::fs::file::FileId;
use safelight_platform::path::{real, state_folder};
use safelight_platform::{device, keyring};
use safelight_proto::id::NodeId;
use zeroize::Zeroizing;

use super::{Keys, KeysError, put, read, remove};

/// The folder of keys in a home.
pub const FOLDER: &str = "keys";

/// The folders that may hold the keys of one home.
#[derive(Debug, Clone)]
pub struct Places {
    home: PathBuf,
    inside: PathBuf,
    /// All of them, in the order in which they are looked into.
    folders: Vec<PathBuf>,
    /// Outside of a synced home, where something there lasts.
    refuge: Option<PathBuf>,
    synced: Option<Synced>,
}

impl Places {
    /// Those of `home`, whose database notes the folder `noted` outside of it.
    pub fn of(home: &Path, noted: Option<PathBuf>) -> Self {
        Self::among(home, noted, own_folder(), device::is_persistent)
    }

    /// The same, where this user's own folder for keys is `own`.
    pub(super) fn among(
        home: &Path,
        noted: Option<PathBuf>,
        own: Option<PathBuf>,
        lasts: fn(&Path) -> bool,
    ) -> Self {
        let (home, cloud) = (real(home), synced(home));
        let own = own.filter(|own| noted.as_ref() != Some(own));
        let inside = home.join(FOLDER);
        let is_refuge = |folder: &&PathBuf| {
            // In a folder of another user the node would not find them when it runs as the home's owner again.
            cloud.is_some() && synced(folder).is_none() && lasts(folder) && owner(folder) == owner(&home)
        };
        let refuge = noted.iter().chain(&own).find(is_refuge).cloned();
        let folders = noted.into_iter().chain([inside.clone()]).chain(own).collect();
        Self { home, inside, folders, refuge, synced: cloud }
    }

    /// The keys of `node`, wherever they are.
    pub fn load(&self, node: &NodeId) -> Result<Keys, KeysError> {
        let mut fault = None;
        for folder in &self.folders {
            match read(folder, node) {
                Ok(Some(keys)) => return Ok(keys),
                Ok(None) => {}
                Err(error) => fault = fault.or(Some(error)),
            }
        }
        Err(fault.unwrap_or_else(|| KeysError::Missing { node: *node, looked: self.folders.clone() }))
    }

    /// Keeps `keys` durably where they belong, and removes none anywhere. Gives the folder, if it is outside of the home, once they
    /// are found by it as the next start will find them.
    pub fn keep(&self, keys: &Keys) -> Result<Option<PathBuf>, KeysError> {
        self.keep_as(keys, &keys.encode())
    }

    /// The same for new keys: sealed where that is usual on this system, unless that fails.
    pub fn keep_new(&self, keys: &Keys) -> Result<Option<PathBuf>, KeysError> {
        match keyring::IS_USUAL.then(|| self.keep_sealed(keys)) {
            // The start tries again, and warns.
            None | Some(Err(KeysError::Keyring(_))) => self.keep(keys),
            Some(kept) => kept,
        }
    }

    /// The same, sealed by the keyring.
    pub fn keep_sealed(&self, keys: &Keys) -> Result<Option<PathBuf>, KeysError> {
        let plain = keys.encode();
        let name = keys.node().to_string();
        let mut files = self.folders.iter().flat_map(|at| std::fs::read(at.join(&name)).map(Zeroizing::new));
        let sealed = files.find(|file| keyring::open(file).is_ok_and(|opened| opened == plain));
        self.keep_as(keys, &sealed.map_or_else(|| keyring::seal(&plain), Ok).map_err(KeysError::Keyring)?)
    }

    fn keep_as(&self, keys: &Keys, file: &[u8]) -> Result<Option<PathBuf>, KeysError> {
        let kept = |folder: &Path| {
            let path = folder.join(keys.node().to_string());
            put(&self.home, &path, file).map_err(|error| KeysError::Io { path, error })
        };
        let outside = self.refuge.clone().filter(|refuge| match kept(refuge) {
            Ok(()) => !is_one(refuge, &self.inside),
            Err(error) => {
                tracing::warn!("the key of this computer cannot be kept outside of its home: {error}");
                false
            }
        });
        if outside.is_none() {
            kept(&self.inside)?;
        }
        match Self::of(&self.home, outside.clone()).load(&keys.node())? == *keys {
            true => Ok(outside),
            false => Err(KeysError::Damaged(outside.unwrap_or_else(|| self.inside.clone()))),
        }
    }

    /// Removes the keys of `node` from everywhere but the folder that [`Places::keep`] gave.
    pub fn tidy(&self, node: &NodeId, outside: Option<&Path>) -> Result<(), KeysError> {
        let kept = outside.unwrap_or(&self.inside);
        let mut others = self.folders.iter().filter(|folder| !is_one(folder, kept));
        others.try_for_each(|folder| remove(folder, node))
    }

    /// Removes the keys of a node that is no more.
    pub fn forget(&self, node: &NodeId) -> Result<(), KeysError> {
        self.folders.iter().try_for_each(|folder| remove(folder, node))
    }

    /// Where secrets of a synced home belong; nothing where the home is not synced, or nothing outside of it lasts.
    pub fn refuge(&self) -> Option<&Path> {
        self.refuge.as_deref()
    }

    /// What the owner of `node` has to know about a home that is synced.
    pub fn notice(&self, node: &NodeId) -> Option<Notice> {
        let Synced { service, folder } = self.synced.as_ref()?;
        let about = format!(
            "This computer's data folder is in {}, which {service} syncs. That can reveal your computers and \
             drives to others, and the folder breaks if two computers write to it",
            folder.display()
        );
        let kept = self.folders.iter().find(|folder| matches!(read(folder, node), Ok(Some(_))));
        let keys = match kept.filter(|folder| **folder != self.inside) {
            Some(outside) => notice!(
                "Its key is stored separately, in {}, so a copy or backup of the data folder cannot be started \
                 without that file. If the folder was synced while it still held the key, give a studio a new \
                 key with `{}`",
                public(&outside.display()),
                Step::Rekey
            ),
            None => notice!(
                "Its key is in that folder too, because this computer has no other place for it. Anybody with a \
                 copy of the folder can read what this computer can read"
            ),
        };
        Some(notice!(
            "home-synced",
            "{}. {}. Stop Safelight, move that folder to a place that is not synced, and give its new location with {}",
            public(&about),
            keys,
            terminal("--home", "the option under Details")
        ))
    }
}

/// Whether two paths lead to the same folder, by whatever links and mounts.
fn is_one(one: &Path, other: &Path) -> bool {
    let id = |path: &Path| FileId::at(path).ok();
    one == other || id(one).is_some_and(|one| Some(one) == id(other))
}

/// This user's own folder for keys.
fn own_folder() -> Option<PathBuf> {
    Some(state_folder()?.join("safelight").join(FOLDER))
}
