//! Whether a shoot's originals are the copy that its rule counts on.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::units::{counted, quoted};
use safelight_common::{Failure, Notice, Step, notice};
use safelight_core::node::{Node, TRUST_PERIOD_MS};
use safelight_core::place::{RollView, Topology};
use safelight_engine::names::{Names, normal_name};
use safelight_proto::id::ShootId;
use safelight_proto::record::Key;
use safelight_proto::vocabulary::Rule;

use super::log::CheckLog;
use crate::checkout::account::text;
use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::watches::Share;

/// This computer's folders at one time. There are none unless the rule counts them.
#[derive(Default)]
pub struct Originals {
    folders: Vec<Holder>,
    /// By the normal name of a shoot: the folders that have files of it, and the first that could not be read there.
    shares: BTreeMap<String, Vec<(usize, Share, Option<String>)>>,
}

struct Holder {
    path: PathBuf,
    device: String,
    is_overdue: bool,
    is_gone: bool,
}

/// Why originals are no copy, and what helps.
pub struct Lack {
    pub reason: String,
    pub remedy: Notice,
}

impl Originals {
    pub async fn of(library: &Arc<Library>) -> Result<Self, Failure> {
        let mut all = Self::default();
        if !library.engine.core.ask(|node| node.manifest().rule(None).originals).await? {
            return Ok(all);
        }
        let given_up = library.engine.core.ask(given_up_drives).await?;
        for (at, folder) in Folder::all(library).into_iter().enumerate() {
            let (device, log, census) = folder
                .with(|folder| {
                    Ok((
                        folder.device()?,
                        CheckLog::of(&folder.library.engine, &folder.path)?,
                        folder.census()?,
                    ))
                })
                .await?;
            for (shoot, share) in census.iter() {
                all.shares.entry(normal_name(shoot)).or_default().push((
                    at,
                    share.clone(),
                    log.unread.get(shoot).map(|path| text(path)),
                ));
            }
            let was_given_up =
                |seen_ms| given_up.iter().any(|(drive, at_ms)| *drive == device && seen_ms <= *at_ms);
            let unplugged_ms = library.watches.course(&folder.target()).unplugged_since_ms;
            let is_gone = folder.is_gone() || unplugged_ms.is_some_and(was_given_up);
            all.folders.push(Holder {
                path: folder.now_at(),
                device,
                is_gone,
                is_overdue: log.age_ms() > TRUST_PERIOD_MS,
            });
        }
        Ok(all)
    }

    /// Prepares to judge shoots whose shards meet their rule on `drives`.
    pub fn beside<'a>(&'a self, node: &'a Node, drives: &Topology) -> Judge<'a> {
        let apart = |folder: &Holder| {
            Some(node.apart_from(drives, &folder.device))
                .filter(|apart| apart.volumes().len() < drives.volumes().len())
        };
        Judge { originals: self, node, apart: self.folders.iter().map(apart).collect() }
    }
}

/// The drives under the volumes of this computer that were given up, each with the time of that.
fn given_up_drives(node: &Node) -> Vec<(String, u64)> {
    let own = node.manifest().each_volume().filter(|(host, _)| *host == node.id());
    own.filter(|(_, info)| node.is_given_up(&info.volume))
        .filter_map(|(host, info)| {
            Some((info.device.clone(), node.manifest().get(&Key::Volume(info.volume, host))?.hlc.millis()))
        })
        .collect()
}

pub struct Judge<'a> {
    originals: &'a Originals,
    node: &'a Node,
    /// For each folder that shares its drive with a volume: the other volumes.
    apart: Vec<Option<Topology>>,
}

impl Judge<'_> {
    /// How many originals the shoot has that had these `names`.
    pub fn count(
        &self,
        names: &[String],
        rule: &Rule,
        rolls: impl Fn() -> Vec<RollView>,
    ) -> Result<u64, Box<Lack>> {
        let mut files = 0;
        for (at, share, unread) in names.iter().filter_map(|name| self.originals.shares.get(name)).flatten() {
            let Holder { path, is_overdue, is_gone, .. } = &self.originals.folders[*at];
            let (why, remedy) = if *is_gone {
                (
                    "the folder with its originals is gone".into(),
                    notice!(
                        "plug in the drive with {}, or put its files back from the overview. If you do without that folder, stop protecting it: {}",
                        path,
                        Step::Watches
                    ),
                )
            } else if share.missing > 0 {
                (
                    format!(
                        "{} missing, changed or damaged",
                        counted(share.missing, "of its originals is", "of its originals are")
                    ),
                    notice!(
                        "put the files back into {}: `{}`. If that folder has your newest work, keep it as it is instead: `{}`",
                        path,
                        Step::RefillFolder { path: quoted(path) },
                        Step::ForgetInFolder { path: quoted(path) }
                    ),
                )
            } else if let Some(file) = &share.damaged {
                (
                    "at least one of its originals looks damaged".into(),
                    notice!(
                        "check {} in {}. If it does not open, bring back the save before: `{}`. If it is fine: `{}`",
                        text(file),
                        path,
                        Step::RefillFile { path: quoted(path), file: text(file) },
                        Step::ForgetInFolder { path: quoted(path) }
                    ),
                )
            } else if let Some(file) = unread {
                (
                    "some of its originals cannot be read".into(),
                    notice!(
                        "check {} in {}. If it does not open, delete it there and bring it back. Then have all read again: {}",
                        file,
                        path,
                        Step::Verify
                    ),
                )
            } else if *is_overdue {
                (
                    "its originals have not been checked for half a year".into(),
                    notice!("plug in the drive with {}, and leave it in until it has been read", path),
                )
            } else if self.apart[*at]
                .as_ref()
                .is_some_and(|apart| !self.node.completes_originals(apart, rule, &rolls()))
            {
                (
                    "its originals and a backup of them share a drive".into(),
                    notice!(
                        "plug in your backup drive, make room on it, or add one that does not hold {}",
                        path
                    )
                    .offering(Step::AddVolume),
                )
            } else {
                files += share.files;
                continue;
            };
            return Err(Lack {
                reason: format!("It has {} copies of {}: {why}.", rule.copies, rule.whole().copies),
                remedy,
            }
            .into());
        }
        Ok(files)
    }
}

/// The normal names that records may have for a shoot.
pub fn names_of(names: &Names, ids: impl IntoIterator<Item = ShootId>, name: Option<&str>) -> Vec<String> {
    let former = ids.into_iter().filter_map(|id| names.renamed(id)).flat_map(|renamed| renamed.former);
    Vec::from_iter(BTreeSet::from_iter(former.map(|name| normal_name(&name)).chain(name.map(normal_name))))
}
