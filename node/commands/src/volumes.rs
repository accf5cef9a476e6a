//! `volumes`: the drives and buckets of the library, and which one people mean.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter, VolumeName};
use safelight_core::node::Node;
use safelight_drive::volumes::State;
use safelight_engine::resolve::NameError;
use safelight_proto::id::{Prefix, VolumeId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::bucket::BucketsDoc;
use crate::overview::volumes::VolumeDoc;
use crate::status;

/// Lists the volumes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Volumes {}

impl Action for Volumes {
    type Document = VolumesDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<VolumesDoc>, Failure> {
        Ok(Outcome::done(VolumesDoc { volumes: status::equipment(app).await?.volumes }))
    }
}

/// `volumes`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct VolumesDoc {
    /// The volumes.
    pub volumes: Vec<VolumeDoc>,
}

/// Lists the library's buckets with what they hold and cost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BucketList {}

impl Action for BucketList {
    type Document = BucketsDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<BucketsDoc>, Failure> {
        Ok(Outcome::done(BucketsDoc { buckets: status::equipment(app).await?.buckets }))
    }
}

/// The volume that a person means: by the folder that it is in on this machine, or by the first digits of its id.
pub(crate) fn find_volume(
    node: &Node,
    here: &BTreeMap<VolumeId, (PathBuf, State)>,
    name: &VolumeName,
) -> Result<VolumeId, Failure> {
    let found = volumes_named(node, here, name);
    let text = &name.text;
    match found.as_slice() {
        [one] => Ok(*one),
        [] => Err(NameError::NoDrive { drive: text.clone() }.into()),
        _ => Err(NameError::SeveralDrives { drive: text.clone() }.into()),
    }
}

/// Every volume that a person may mean by a name that was resolved: the one in that folder on this machine, else all whose id
/// begins so.
pub(crate) fn volumes_named(
    node: &Node,
    here: &BTreeMap<VolumeId, (PathBuf, State)>,
    name: &VolumeName,
) -> Vec<VolumeId> {
    // A replacement often has the path of the drive that it replaces. The path then means the drive that is there.
    let at_path = here.iter().filter(|(_, (path, _))| path == name.path.as_path());
    if let Some((id, _)) = at_path.min_by_key(|(_, (_, state))| matches!(state, State::Unavailable(_))) {
        return vec![*id];
    }
    let prefix = Prefix::parse(&name.text);
    let known = node.manifest().volumes().into_keys().chain(here.keys().copied());
    let found: BTreeSet<VolumeId> =
        known.filter(|id| prefix.as_ref().is_some_and(|prefix| prefix.matches(id))).collect();
    found.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use ed25519_dalek::SigningKey;
    use safelight_core::node::Identity;
    use safelight_proto::id::LibraryId;

    use super::*;

    #[test]
    fn by_folder_or_id_and_never_by_guess() {
        let who = Identity {
            key: SigningKey::from_bytes(&[1; 32]),
            library: LibraryId([2; 32]),
            reading_key: None,
        };
        let (node, _step) = Node::new(who, [], BTreeMap::new(), Default::default(), [3; 32]);
        let folder = tempfile::tempdir().expect("a temporary folder");
        let ids =
            [VolumeId([0xab; 16]), VolumeId([&[0xab; 8][..], &[1; 8]].concat().try_into().expect("16"))];
        let paths = [folder.path().to_owned(), PathBuf::from("/gone")];
        let state = || State::Unavailable("unplugged".into());
        let here = ids.into_iter().zip(paths.map(|path| (path, state()))).collect();
        let find = |text: &str, path: &Path| {
            find_volume(&node, &here, &VolumeName { text: text.into(), path: path.to_owned().into() })
        };
        assert_eq!(find("x", folder.path()), Ok(ids[0]));
        assert_eq!(find("x", Path::new("/gone")), Ok(ids[1]));
        assert_eq!(find(&ids[0].to_string(), Path::new("/x")), Ok(ids[0]));
        assert!(find("abab", Path::new("/x")).is_err_and(|error| error.code == "several-drives"));
        assert!(find("aba", Path::new("/x")).is_err_and(|error| error.code == "no-drive"));

        for [dead, replacement] in [ids, [ids[1], ids[0]]] {
            let path = PathBuf::from("/media/USB");
            let here =
                [(dead, (path.clone(), state())), (replacement, (path.clone(), State::Opening))].into();
            let name = VolumeName { text: "USB".into(), path: path.into() };
            assert_eq!(find_volume(&node, &here, &name), Ok(replacement));
        }
    }
}
