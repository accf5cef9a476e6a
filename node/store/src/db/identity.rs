//! Who the node is: its id, name and library in the database, its keys in a file of their own ([`crate::keys`]).
//!
//! Up to version 1 the keys were in the database, too. They are written into their file and read back first, and go from
//! the database in one commit then: whatever breaks off, one of the two has them. What the database's file still has of them
//! is overwritten after that. Earlier programs refuse such a home, as one of another version, and change nothing in it.

use std::path::{Path, PathBuf};

use redb::WriteTransaction;
use safelight_core::event::Step;
use safelight_platform::{keyring, path};
use safelight_proto::id::{LibraryId, NodeId};
use safelight_proto::vocabulary::Site;
use zeroize::{Zeroize, Zeroizing};

use super::{META, Result, Store, StoreError, VERSION, keep};
use crate::keys::Keys;
use crate::keys::place::Places;

/// Where the keys were up to version 1.
const SECRET: &str = "secret";
const READING_KEY: &str = "reading key";
/// The node's id, which names the file with its keys.
const NODE: &str = "node";
/// The folder with that file, where it is outside of the home.
const OUTSIDE: &str = "keys outside";
/// Stands there until the keys that were in the database are overwritten in its file, too.
const TRACES: &str = "traces";
/// The node that this one was before it got a new key, until that one's keys are removed.
const FORMER: &str = "former node";

/// This node's stored identity: keys, name and site.
#[derive(Clone, PartialEq, Eq)]
pub struct Identity {
    /// Seed of its ed25519 key.
    pub secret: [u8; 32],
    pub library: LibraryId,
    /// The reading key, on a studio.
    pub reading_key: Option<[u8; 32]>,
    /// What people call it.
    pub name: String,
    /// Where it stands.
    pub site: Site,
    /// Addresses of members that it came in through: tried beside those that members announce.
    pub hints: Vec<String>,
}

impl Drop for Identity {
    fn drop(&mut self) {
        self.secret.zeroize();
        self.reading_key.zeroize();
    }
}

impl Identity {
    /// Its keys alone.
    pub fn keys(&self) -> Keys {
        Keys { secret: self.secret, reading_key: self.reading_key }
    }
}

/// Keeps the keys of a new home, and writes down who it is.
pub(super) fn create(home: &Path, write: &WriteTransaction, identity: &Identity) -> Result<()> {
    let keys = identity.keys();
    let outside = Places::of(home, None).keep_new(&keys)?;
    point_to(write, &keys.node(), outside.as_deref())?;
    let mut meta = write.open_table(META)?;
    meta.insert("library", identity.library.0.as_slice())?;
    meta.insert("name", identity.name.as_bytes())?;
    meta.insert("site", identity.site.name().as_bytes())?;
    meta.insert("hints", identity.hints.join("\n").as_bytes())?;
    Ok(())
}

/// From now on the keys are those in the file of `node`, in the home or in the folder `outside`, and nowhere else.
fn point_to(write: &WriteTransaction, node: &NodeId, outside: Option<&Path>) -> Result<()> {
    let mut meta = write.open_table(META)?;
    for key in [SECRET, READING_KEY] {
        // What lies behind a row moves up when it goes, and would leave a part of it.
        meta.insert(key, [0; 32].as_slice())?;
        meta.remove(key)?;
    }
    meta.insert("version", [VERSION].as_slice())?;
    meta.insert(NODE, node.0.as_slice())?;
    match outside {
        Some(folder) => drop(meta.insert(OUTSIDE, folder.as_os_str().as_encoded_bytes())?),
        None => drop(meta.remove(OUTSIDE)?),
    }
    Ok(())
}

fn mark(write: &WriteTransaction, key: &str, value: &[u8]) -> Result<()> {
    write.open_table(META)?.insert(key, value)?;
    Ok(())
}

fn unmark(write: &WriteTransaction, key: &str) -> Result<()> {
    write.open_table(META)?.remove(key)?;
    Ok(())
}

/// The setting of whether the keyring seals the keys.
pub const KEYRING: &str = "keyring";

impl Store {
    /// Who this node is.
    pub fn identity(&self) -> Result<Identity> {
        let damaged = || StoreError::Damaged("identity");
        let text = |bytes| String::from_utf8(bytes).map_err(|_| damaged());
        let Keys { secret, reading_key } = match self.former_keys()? {
            Some(keys) => keys,
            None => self.places()?.load(&self.node()?)?,
        };
        Ok(Identity {
            secret,
            library: self.library()?,
            reading_key,
            name: text(self.meta("name")?)?,
            site: Site::new(&text(self.meta("site")?)?).ok_or_else(damaged)?,
            hints: self.hints()?,
        })
    }

    /// Remembers where a node is found now, beside what it says itself; `remembered` are all such addresses.
    pub fn set_hints(&self, remembered: &[String]) -> Result<()> {
        self.db.write(|write| mark(write, "hints", remembered.join("\n").as_bytes()))
    }

    /// All that is remembered of where other nodes are found.
    pub fn hints(&self) -> Result<Vec<String>> {
        let text = String::from_utf8(self.meta("hints")?).map_err(|_| StoreError::Damaged("identity"))?;
        Ok(text.lines().map(str::to_owned).collect())
    }

    /// Its id. No key is needed to know it, once [`Store::settle`] was done.
    pub fn node(&self) -> Result<NodeId> {
        Ok(NodeId::from_slice(&self.meta(NODE)?)?)
    }

    /// Its library. No key is needed to know it.
    pub fn library(&self) -> Result<LibraryId> {
        Ok(LibraryId::from_slice(&self.meta("library")?)?)
    }

    /// Brings the keys to where they belong: out of the database of an earlier version, out of a home that is synced, and back
    /// into one that no longer is. Then it removes them everywhere else. What breaks off or fails is done at another start.
    pub fn settle(&self, keys: &Keys) -> Result<()> {
        self.settle_as(keys, self.setting(KEYRING).map_or(keyring::IS_USUAL, |value| value == "on"))
    }

    /// The same, `sealed` by the keyring or not, whatever is set.
    pub fn settle_as(&self, keys: &Keys, sealed: bool) -> Result<()> {
        let (node, places) = (keys.node(), self.places()?);
        let outside = if sealed { places.keep_sealed(keys)? } else { places.keep(keys)? };
        let in_database = self.former_keys()?.is_some();
        if in_database || outside != self.outside()? {
            self.db.write(|write| {
                point_to(write, &node, outside.as_deref())?;
                if in_database { mark(write, TRACES, &[1]) } else { Ok(()) }
            })?;
        }
        if self.maybe_meta(TRACES)?.is_some() {
            // After this commit the database goes back to none that had them.
            self.db.write(|write| mark(write, TRACES, &[2]))?;
            let secrets: Vec<[u8; 32]> = [keys.secret].into_iter().chain(keys.reading_key).collect();
            self.db.wipe(&secrets)?;
            self.db.write(|write| unmark(write, TRACES))?;
        }
        places.tidy(&node, outside.as_deref())?;
        if let Some(former) = self.maybe_meta(FORMER)? {
            places.forget(&NodeId::from_slice(&former)?)?;
            self.db.write(|write| unmark(write, FORMER))?;
        }
        Ok(())
    }

    /// Makes the node `former` another, with `keys`, and takes in what `step` says of it, in one commit. Before it the home is
    /// the old node's, and after it the new one's.
    pub fn rekey(&self, former: &NodeId, keys: &Keys, step: &Step) -> Result<()> {
        let outside = self.places()?.keep_new(keys)?;
        self.db.write(|write| {
            keep(write, std::slice::from_ref(step))?;
            point_to(write, &keys.node(), outside.as_deref())?;
            mark(write, FORMER, &former.0)
        })
    }

    /// Where its keys may lie.
    pub fn places(&self) -> Result<Places> {
        Ok(Places::of(&self.home, self.outside()?))
    }

    fn outside(&self) -> Result<Option<PathBuf>> {
        Ok(self.maybe_meta(OUTSIDE)?.map(|folder| path::from_vec(folder).into()))
    }

    fn meta(&self, key: &str) -> Result<Vec<u8>> {
        self.maybe_meta(key)?.ok_or(StoreError::Damaged("identity"))
    }

    fn maybe_meta(&self, key: &str) -> Result<Option<Vec<u8>>> {
        self.db.read(|read| Ok(read.open_table(META)?.get(key)?.map(|value| value.value().to_vec())))
    }

    /// The keys in the database of an earlier version.
    fn former_keys(&self) -> Result<Option<Keys>> {
        let damaged = |_: std::array::TryFromSliceError| StoreError::Damaged("identity");
        let Some(secret) = self.maybe_meta(SECRET)? else { return Ok(None) };
        let key = |bytes: Vec<u8>| <[u8; 32]>::try_from(Zeroizing::new(bytes).as_slice()).map_err(damaged);
        let reading_key = self.maybe_meta(READING_KEY)?.map(key).transpose()?;
        Ok(Some(Keys { secret: key(secret)?, reading_key }))
    }

    /// The version of its tables.
    pub(super) fn version(&self) -> Result<u8> {
        match self.maybe_meta("version")?.as_deref() {
            Some([version]) => Ok(*version),
            _ => Err(StoreError::Damaged("version")),
        }
    }
}

#[cfg(test)]
mod tests {
    use redb::{ReadableDatabase, ReadableTable};

    use super::super::tests::identity;
    use super::*;
    use crate::keys::place;

    /// Puts the keys back into the database, as version 1 had them.
    fn as_before(store: &Store) {
        let identity = identity();
        let done = store.db.write(|write| {
            let mut meta = write.open_table(META)?;
            meta.insert("version", [1].as_slice())?;
            meta.insert(SECRET, identity.secret.as_slice())?;
            meta.insert(READING_KEY, identity.reading_key.expect("a studio").as_slice())?;
            meta.remove(NODE)?;
            Ok(())
        });
        done.expect("written");
    }

    fn has(file: &Path, what: &[u8; 32]) -> bool {
        let bytes = std::fs::read(file).expect("readable");
        bytes.windows(32).any(|part| part == what)
    }

    #[test]
    fn the_keys_of_an_earlier_version_move_out_whatever_breaks_off() {
        let folder = tempfile::tempdir().expect("a folder");
        let (path, keys) = (folder.path().join("node.redb"), identity().keys());
        let reading_key = keys.reading_key.expect("a studio");
        Store::create(&path, &identity(), &[], &[]).expect("made");
        // With nothing done; broken off when the file was there; and when the rows were gone, but not yet overwritten.
        for done in 0..3 {
            let store = Store::open(&path).expect("opens");
            as_before(&store);
            match done {
                0 => store.places().expect("known").forget(&keys.node()).expect("gone"),
                1 => {}
                _ => {
                    let moved = store.db.write(|write| {
                        point_to(write, &keys.node(), None)?;
                        mark(write, TRACES, &[1])
                    });
                    moved.expect("written");
                }
            }
            drop(store);
            assert!(
                done == 2 || has(&path, &keys.secret) && has(&path, &reading_key),
                "where {done} was done"
            );
            let store = Store::open(&path).expect("an earlier version's home opens");
            assert!(store.identity().expect("there") == identity(), "before it moved");
            store.settle(&keys).expect("moved");
            store.settle(&keys).expect("there is nothing left to do");
            assert!(store.identity().expect("there") == identity());
            assert!(store.former_keys().expect("readable").is_none());
            assert!(store.places().expect("known").load(&keys.node()).is_ok());
            assert_eq!(store.version().expect("there"), VERSION);
            drop(store);
            assert!(!has(&path, &keys.secret) && !has(&path, &reading_key), "where {done} was done");
        }
        let store = Store::open(&path).expect("it is whole");
        assert!(store.identity().expect("there") == identity());
    }

    #[test]
    fn keys_outside_are_found_where_the_database_says_and_come_back_into_a_home_that_is_not_synced() {
        let folder = tempfile::tempdir().expect("a folder");
        let (path, keys) = (folder.path().join("node.redb"), identity().keys());
        Store::create(&path, &identity(), &[], &[]).expect("made");
        let (inside, outside) = (folder.path().join(place::FOLDER), folder.path().join("outside"));
        std::fs::rename(&inside, &outside).expect("moved");
        let store = Store::open(&path).expect("opens");
        assert!(store.identity().is_err(), "nothing says where they are");
        store.db.write(|write| point_to(write, &keys.node(), Some(&outside))).expect("noted");
        assert!(store.identity().expect("found") == identity());
        store.settle(&keys).expect("moved");
        assert_eq!(store.outside().expect("readable"), None);
        let count = |folder: &Path| std::fs::read_dir(folder).expect("a folder").count();
        assert_eq!((count(&inside), count(&outside)), (1, 0));
        drop(store);
        assert!(Store::open(&path).expect("opens").identity().expect("found") == identity());
    }

    #[test]
    fn a_new_key_takes_the_old_ones_place_and_that_one_goes() {
        let folder = tempfile::tempdir().expect("a folder");
        let (path, old) = (folder.path().join("node.redb"), identity().keys());
        Store::create(&path, &identity(), &[], &[]).expect("made");
        let new = Keys { secret: [4; 32], reading_key: old.reading_key };
        let store = Store::open(&path).expect("opens");
        store.rekey(&old.node(), &new, &Step::default()).expect("durable");
        drop(store);
        let store = Store::open(&path).expect("opens");
        assert!(store.identity().expect("there").keys() == new);
        assert!(store.places().expect("known").load(&old.node()).is_ok(), "it broke off there");
        store.settle(&new).expect("done");
        assert!(
            store.places().expect("known").load(&old.node()).is_err()
                && store.places().expect("known").load(&new.node()).is_ok()
        );
    }

    #[test]
    fn a_new_home_never_had_its_keys_in_the_database() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("node.redb");
        Store::create(&path, &identity(), &[], &[]).expect("made");
        assert!(!has(&path, &identity().secret) && has(&path, &identity().library.0));
        let database = redb::Database::open(&path).expect("opens");
        let read = database.begin_read().expect("readable");
        let meta = read.open_table(META).expect("there");
        let rows = meta.iter().expect("readable").map(|row| row.expect("a row").0.value().to_owned());
        assert_eq!(rows.collect::<Vec<_>>(), ["hints", "library", "name", NODE, "site", "version"]);
    }

    #[test]
    fn without_its_keys_a_home_says_what_is_missing() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("node.redb");
        Store::create(&path, &identity(), &[], &[]).expect("made");
        let store = Store::open(&path).expect("opens");
        store.places().expect("known").forget(&identity().keys().node()).expect("gone");
        let missing = store.identity().map(drop).expect_err("there is no key").to_string();
        assert!(missing.contains("key of this computer is missing"), "{missing}");
        assert_eq!(store.library().expect("no secret"), identity().library);
    }
}
