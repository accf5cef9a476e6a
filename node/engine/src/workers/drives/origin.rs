//! A drive that came with a marker may be the drive itself, or a copy of one that another computer still uses.
//!
//! Only that computer can tell. So the drive waits until the library has been heard, and yields whenever that computer turns
//! out to have the original, also to a vault and weeks later.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::quoted;
use safelight_common::{Notice, Step, blocking, notice, timing, wall_millis};
use safelight_core::node::Node;
use safelight_drive::volumes::State;
use safelight_drive::{DriveError, Unavailable};
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::{Body, Key};
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use super::open::copy_of;
use super::strays::Strays;
use crate::context::Engine;

/// A computer that misses its drive so soon had only not noticed yet that it was taken, milliseconds.
const NOTICE_MS: u64 = 120_000;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Origin {
    /// It was made here, or its last computer has missed it.
    Own,
    /// The library has not been heard yet.
    Unknown,
    /// This member had it in use, and has not answered since.
    From([u8; 32]),
    /// It stays closed until somebody adds it again.
    Copy { user: [u8; 32], original: String, since: u64 },
}

fn key(id: VolumeId) -> String {
    format!("origin of {id}")
}

fn origin(engine: &Engine, id: VolumeId) -> Origin {
    let text = engine.store.setting(&key(id));
    text.map_or(Origin::Own, |text| serde_json::from_str(&text).unwrap_or(Origin::Unknown))
}

async fn keep(engine: &Engine, id: VolumeId, origin: Origin) -> Result<(), StoreError> {
    let store = Arc::clone(&engine.store);
    blocking(move || store.keep_document(&key(id), &origin)).await
}

/// Notes a drive that a new node brings along. Blocks.
pub(crate) fn note_brought(store: &Store, id: VolumeId) -> Result<(), StoreError> {
    Strays::note_unread(store, id)?;
    store.keep_document(&key(id), &Origin::Unknown)
}

/// Notes a drive that is added to a running node, and that no computer within reach uses.
pub async fn note_added(engine: &Engine, id: VolumeId) -> Result<(), StoreError> {
    if !engine.core.ask(move |node| node.manifest().host_of(&id) == Some(node.id())).await.unwrap_or(false) {
        let store = Arc::clone(&engine.store);
        blocking(move || Strays::note_unread(&store, id)).await?;
    }
    let user = engine.core.ask(move |node| last_user(node, id)).await.ok().flatten();
    match (user, origin(engine, id)) {
        (Some(user), _) => keep(engine, id, Origin::From(user.0)).await,
        (None, Origin::Own | Origin::From(_)) => Ok(()),
        (None, _) => keep(engine, id, Origin::Own).await,
    }
}

fn last_user(node: &Node, id: VolumeId) -> Option<NodeId> {
    node.manifest().host_of(&id).filter(|host| *host != node.id() && says_it_has(node, *host, id))
}

fn says_it_has(node: &Node, member: NodeId, id: VolumeId) -> bool {
    let said = node.manifest().get(&Key::Volume(id, member)).map(|entry| &entry.body);
    matches!(said, Some(Body::Volume(info)) if info.absent == 0)
}

/// What is known of the origin by now. `has_waited`: the others have had time to answer, and to miss a drive that was taken.
fn review(node: &Node, id: VolumeId, origin: Origin, has_waited: bool, wall: u64) -> Origin {
    let user = match origin {
        Origin::Copy { user, since, .. }
            if wall.abs_diff(since) < NOTICE_MS && !says_it_has(node, NodeId(user), id) =>
        {
            None
        }
        Origin::Own | Origin::Copy { .. } => return origin,
        Origin::From(user) => Some(NodeId(user)).filter(|user| says_it_has(node, *user, id)),
        Origin::Unknown => {
            let others = || node.manifest().members().iter().filter(|(other, _)| **other != node.id());
            let has_heard =
                others().next().is_none() || others().any(|(other, _)| node.has_synced_with(other));
            if !has_heard && node.manifest().volume(&id).is_none() {
                return origin;
            }
            last_user(node, id)
        }
    };
    let Some(user) = user else { return Origin::Own };
    if !has_waited {
        origin
    } else if !node.is_near(&user) {
        Origin::From(user.0)
    } else if node.has_synced_with(&user) && node.has_synced_with_all() && node.can_yield(&id, user) {
        let original = format!("the drive that {} has in use", node.name_of(&user));
        Origin::Copy { user: user.0, original, since: wall }
    } else {
        origin
    }
}

/// Fails if the drive at `path` is a copy, or it is too early to tell.
pub(super) async fn check(engine: &Engine, id: VolumeId, path: &Path) -> Result<(), DriveError> {
    let before = origin(engine, id);
    if before == Origin::Own {
        return Ok(());
    }
    let has_waited = engine.volumes.started.elapsed() >= timing().drive_claim;
    let known = before.clone();
    let now = engine.core.ask(move |node| review(node, id, known, has_waited, wall_millis())).await;
    let now = now.unwrap_or_else(|_| before.clone());
    if now != before
        && let Err(error) = keep(engine, id, now.clone()).await
    {
        tracing::warn!(volume = %id, %error, "where a drive comes from is found out again at the next look");
    }
    match now {
        Origin::Own | Origin::From(_) => Ok(()),
        Origin::Unknown => Err(Unavailable::Unheard(path.to_owned()).into()),
        Origin::Copy { original, .. } => Err(copy_of(path, original)),
    }
}

/// Whether a drive still waits to hear if it is a copy.
pub fn is_any_unknown(engine: &Engine) -> bool {
    engine.volumes.ids().into_iter().any(|id| origin(engine, id) == Origin::Unknown)
}

/// One warning for each drive from another computer that is about to be looked through. One that stays away is missed like any other.
pub fn unread(engine: &Engine) -> BTreeMap<VolumeId, PathBuf> {
    let is_starting = engine.volumes.started.elapsed() < 2 * timing().drive_claim;
    let unread = engine.volumes.all().into_iter().filter(|(id, (_, state))| {
        Strays::on(engine, *id).is_unread
            && !matches!(origin(engine, *id), Origin::Copy { .. })
            && (is_starting || !matches!(state, State::Unavailable(_)))
    });
    unread.map(|(id, (path, _))| (id, path)).collect()
}

/// One warning for each copy that is plugged in.
pub fn copies(engine: &Engine) -> Vec<Notice> {
    let mut warnings = Vec::new();
    for (id, (path, state)) in engine.volumes.all() {
        if let (Origin::Copy { original, .. }, State::Unavailable(why)) = (origin(engine, id), state)
            && why.code() == DriveError::COPY
        {
            warnings.push(notice!(
                "drive-is-a-copy",
                "{} is a copy of {}, so it is not used. The original drive still counts as a backup. Unplug the \
                 copy, or see how you can use it: {}",
                public(&path.display()),
                public(&original),
                Step::AddFolder { path: quoted(&path) }
            ));
        }
    }
    warnings
}
