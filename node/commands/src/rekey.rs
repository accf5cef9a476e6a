//! `rekey`: a studio goes on under a new key, for somebody else may have the old one.
//!
//! The home is the old key's until one commit, and the new one's from then on. Nobody has to be within reach: the others hear of
//! it from the node itself when it runs again, and let it in by its admission. The old key is not needed for it.

use safelight_library::journal::succeed;
use std::collections::{BTreeMap, BTreeSet};

use ed25519_dalek::SigningKey;
use safelight_common::{Explain, Failure, Notice, Step, notice, random, wall_millis};
use safelight_core::event::{self, Event};
use safelight_core::node::{Identity, Node};
use safelight_core::seal::RecoveryPhrase;
use safelight_core::time::Now;
use safelight_proto::id::NodeId;
use safelight_proto::vocabulary::Role;
use safelight_store::home::{Home, HomeError};
use safelight_store::keys::{Keys, KeysError};
use safelight_store::{Store, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::phrase::PhraseError;

/// `rekey`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RekeyDoc {
    /// Library id.
    pub library: String,
    /// The node's new id.
    pub node: String,
    /// Its old one, which is refused from now on.
    pub former: String,
}

/// Gives the studio of `home`, which must not run, a new key by the word of `phrase`.
pub fn rekey(home: &Home, phrase: &RecoveryPhrase) -> Result<RekeyDoc, Failure> {
    let _lock = home.lock().map_err(|error| match error {
        HomeError::HomeInUse { .. } => Failure::caused(error, |reason| RekeyError::IsRunning { reason }),
        other => other.into(),
    })?;
    let store = Store::open(&home.database())?;
    if store.library()? != phrase.library() {
        return Err(PhraseError::OtherLibrary.into());
    }
    match store.identity() {
        // All that is left of the old keys is known by that, and goes with them.
        Ok(identity) => store.settle(&identity.keys())?,
        Err(StoreError::Keys(KeysError::Missing { .. } | KeysError::Damaged(_) | KeysError::Keyring(_))) => {}
        Err(error) => return Err(error.into()),
    }
    let former = store.node()?;
    let keys = Keys { secret: random()?, reading_key: Some(*phrase.reading_key().to_secret()) };
    let step = succession(&store, former, &keys, phrase)?;
    // Links name the former id, and so does the history of folders.
    succeed(&store, &[former])?;
    store.rekey(&former, &keys, &step)?;
    if let Err(error) = store.settle(&keys) {
        tracing::warn!("the old key is still on this computer, and is removed at the next start: {error}");
    }
    let [library, node, former] = [phrase.library().to_string(), keys.node().to_string(), former.to_string()];
    Ok(RekeyDoc { library, node, former })
}

/// What the node with the new `keys` says when it takes the place of the `former` one.
fn succession(
    store: &Store,
    former: NodeId,
    keys: &Keys,
    phrase: &RecoveryPhrase,
) -> Result<event::Step, Failure> {
    let identity = Identity {
        key: SigningKey::from_bytes(&keys.secret),
        library: phrase.library(),
        reading_key: keys.reading_key,
    };
    let (mut node, _) = Node::new(identity, store.records()?, BTreeMap::new(), BTreeSet::new(), random()?);
    if node.manifest().members().get(&former).is_some_and(|member| member.role == Role::Vault) {
        return Err(RekeyError::IsAVault.into());
    }
    node.remember(store.memory()?);
    let now = Now { wall: wall_millis(), steady: 0 };
    let step = node.handle(Event::Succeed { former, authority: Box::new(phrase.authority()) }, now);
    match node.belongs() {
        true => Ok(step),
        false => Err(RekeyError::WasRemoved.into()),
    }
}

/// Why a studio gets no new key.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
enum RekeyError {
    #[error("{reason}; nothing was changed")]
    IsRunning { reason: String },
    #[error("this computer is a vault, and only a studio can get a new key this way; nothing was changed")]
    IsAVault,
    #[error("this studio was removed from the library, so it cannot get a new key; nothing was changed")]
    WasRemoved,
}

impl Explain for RekeyError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::IsRunning { .. } => "stop it, run this command again, and start it again".into(),
            Self::IsAVault => notice!(
                "remove it on a studio with `{}`. Then invite it again, with a new data folder and its old drives",
                Step::Remove.there()
            ),
            Self::WasRemoved => notice!(
                "set this computer up again with a new data folder: `{}`, or `{}` with a code from a studio",
                Step::Recover,
                Step::Join
            ),
        })
    }
}

#[cfg(test)]
mod tests {
    use safelight_proto::vocabulary::Site;

    use super::*;
    use safelight_engine::provision::init::found_library;
    use safelight_engine::provision::make::NodePlan;

    #[tokio::test]
    async fn a_studio_gets_one_new_key_after_the_other_and_only_with_its_own_phrase() {
        let temp = tempfile::tempdir().expect("temp");
        let (folder, volume) = (temp.path().join("home"), temp.path().join("volume"));
        let site = Site::new("studio").expect("a name");
        let plan = NodePlan::parse("studio", &site, &[volume.display().to_string()]).expect("a plan");
        let phrase = RecoveryPhrase::from_entropy([1; 32]);
        let founded = found_library(&folder, &plan, &phrase).await.expect("founded");
        let home = Home::open(&folder).expect("complete");

        let other = rekey(&home, &RecoveryPhrase::from_entropy([2; 32])).expect_err("another library's");
        assert!(other.message.contains("another library"), "{other}");
        let lock = home.lock().expect("free");
        let running = rekey(&home, &phrase).expect_err("it runs");
        assert!(running.next.is_some_and(|next| next.contains("stop it")));
        drop(lock);

        let mut former = founded.node;
        let file = |node: &str| folder.join("keys").join(node);
        for round in 0..4 {
            // The phrase is enough.
            match round {
                2 => std::fs::write(file(&former), b"damaged").expect("written"),
                3 => std::fs::remove_file(file(&former)).expect("removed"),
                _ => {}
            }
            let done = rekey(&home, &phrase).expect("a new key");
            assert!(done.former == former && done.node != former && done.library == founded.library);
            let store = Store::open(&home.database()).expect("opens");
            let keys = store.identity().expect("there").keys();
            assert_eq!(keys.node().to_string(), done.node);
            let files = std::fs::read_dir(folder.join("keys")).expect("a folder").count();
            assert_eq!(files, 1, "the old key is gone");
            former = done.node;
        }
    }
}
