//! `plan`: what would happen if volumes came, left or were lost. Nothing is said or changed.

pub mod document;
mod forecast;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::notice::terminal;
use safelight_common::units::quoted;
use safelight_common::{
    Exit, Explain, Failure, Notice, Outcome, Reporter, Step, VolumeName, blocking, notice,
};
use safelight_core::node::{Node, WhatIf};
use safelight_core::place::VolumeView;
use safelight_drive::arg::VolumeArg;
use safelight_drive::folder::marker::Marker;
use safelight_drive::volumes::State;
use safelight_engine::resolve::{NameError, nodes_named, unknown_node, unknown_place};
use safelight_library::originals::evidence::Folders;
use safelight_platform::device::{Device, Space};
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::vocabulary::{Media, Role, Site};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::document::PlanDoc;
use crate::action::Action;
use crate::app::App;
use crate::overview::links::Speeds;
use crate::retire::buckets_left;
use crate::volume::add::parse_volume;
use crate::volumes::volumes_named;

/// Says what would happen; changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Plan {
    /// What is supposed.
    pub event: Supposed,
}

impl Action for Plan {
    type Document = PlanDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<PlanDoc>, Failure> {
        let (engine, mut event) = (&app.engine, self.event);
        if let Supposed::Lose(Target::One(name)) | Supposed::Retire(Target::One(name)) = &mut event {
            *name = engine.volumes.resolve(name.clone()).await;
        }
        let (worker, here) = (Arc::clone(engine), engine.volumes.all());
        let speeds = Speeds::measured(engine);
        let originals = Folders::gather(&app.library).await?;
        let wanted: Vec<Newcomer> = match &event {
            Supposed::Add { volumes, .. } => {
                let volumes = volumes.clone();
                blocking(move || volumes.iter().map(|v| newcomer(v)).collect::<Result<_, _>>()).await?
            }
            _ => Vec::new(),
        };
        let answer = engine.core.ask(move |node| {
            let (word, what) = match &event {
                Supposed::Add { site, .. } => {
                    ("add", added(node, wanted, site.as_deref(), worker.trust_declared)?)
                }
                Supposed::Lose(target) => {
                    let mut lost = volumes_of(node, &here, target)?;
                    lost.extend(visitors_of(node, target));
                    ("lose", WhatIf { lost, ..WhatIf::default() })
                }
                Supposed::Retire(target) => {
                    ("retire", WhatIf { leaving: volumes_of(node, &here, target)?, ..WhatIf::default() })
                }
            };
            let names = &worker.names;
            let leavers = BTreeSet::from_iter(what.leaving.iter().filter_map(|volume| node.manifest().host_of(volume)));
            let is_computer = matches!(&event, Supposed::Retire(Target::One(name)) if !nodes_named(node, &name.text).is_empty());
            let to_do = leavers.into_iter().filter(|_| is_computer).flat_map(|id| buckets_left(node, id)).collect();
            Ok::<_, Failure>(PlanDoc { to_do, ..forecast::plan(node, names, &speeds, &originals, word, &what) })
        });
        Ok(Outcome::done(answer.await??))
    }
}

/// What a plan is asked about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Supposed {
    /// Volumes are added.
    Add {
        /// As they are typed, with absolute paths: `PATH[,media=ssd][,capacity=4TB]`.
        volumes: Vec<String>,
        /// Where; at the node's own site when left out.
        #[serde(default)]
        site: Option<String>,
    },
    /// A node, a volume or a site is lost.
    Lose(Target),
    /// A node or a volume leaves in order.
    Retire(Target),
}

/// What it is that goes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Target {
    /// A node by name or id, or a volume by path or id.
    One(VolumeName),
    /// All that is at a site.
    Site(String),
}

/// Most volumes that one question adds.
const MAX_ADDED: usize = 64;

/// A volume that there may be, as far as this machine can tell.
struct Newcomer {
    arg: VolumeArg,
    media: Media,
    free: u64,
    /// Identity of the drive below it, when it is here.
    domain: Option<String>,
}

/// What `text` would come to as a volume.
fn newcomer(text: &str) -> Result<Newcomer, Failure> {
    let arg = parse_volume(text)?;
    let path = arg.path.display().to_string();
    if !arg.path.is_dir() {
        return match (arg.media, arg.capacity) {
            (Some(media), Some(free)) => Ok(Newcomer { arg, media, free, domain: None }),
            _ => {
                Err(PlanError::NoFolder { path, command: Step::PlanDrive { path: quoted(&arg.path) }.into() }
                    .into())
            }
        };
    }
    let failed = |reason| PlanError::Unreadable { path: path.clone(), reason };
    if Marker::read(&arg.path).map_err(|error| Failure::caused(error, failed))?.is_some() {
        return Err(PlanError::IsADriveAlready { path }.into());
    }
    let device = Device::of(&arg.path).map_err(|error| Failure::caused(error, failed))?;
    let space = Space::of(&arg.path).map_err(|error| Failure::caused(error, failed))?;
    Ok(Newcomer {
        media: arg.media.or(device.media).unwrap_or(Media::Hdd),
        free: arg.capacity.map_or(space.free, |capacity| capacity.min(space.free)),
        domain: Some(device.identity(arg.drive.as_ref().and_then(Option::as_ref))),
        arg,
    })
}

/// The volumes of other sites that a fire at `target` may take, too.
fn visitors_of(node: &Node, target: &Target) -> Vec<VolumeId> {
    let Target::Site(name) = target else { return Vec::new() };
    let site = Site::new(name);
    let topology = node.topology();
    let visitors = topology
        .volumes()
        .iter()
        .filter(|view| site.as_ref().is_some_and(|site| view.also_at.contains(site)));
    visitors.map(|view| view.id).collect()
}

/// The question what came of `wanted` at `site`: on the node that stands there, else on a new one.
fn added(
    node: &Node,
    wanted: Vec<Newcomer>,
    site: Option<&str>,
    trust_declared: bool,
) -> Result<WhatIf, Failure> {
    if wanted.len() > MAX_ADDED {
        return Err(PlanError::TooMany { most: MAX_ADDED }.into());
    }
    let manifest = node.manifest();
    let own = manifest.stands_at(&node.id());
    let site = match site {
        Some(name) => Site::new(name).ok_or_else(|| NameError::NotAPlace { place: name.to_owned() })?,
        None => own.ok_or(PlanError::NoPlaceYet)?,
    };
    let visited = node.visited_sites();
    let mut volumes = Vec::new();
    for (number, new) in (0u8..).zip(wanted) {
        let site = new.arg.site.clone().unwrap_or_else(|| site.clone());
        let there = |id: &NodeId| manifest.stands_at(id).as_ref() == Some(&site) && node.counts(id);
        let first = [node.id()].into_iter().chain(manifest.members().iter().map(|(id, _)| *id)).find(there);
        let host = first.unwrap_or_else(|| stranger(&site));
        let role = manifest.members().get(&host).map_or(Role::Vault, |member| member.role);
        let known = manifest.volumes().into_values().find(|(on, _)| *on == host);
        let machine = known.map(|(_, info)| info.host.clone()).filter(|machine| !machine.is_empty());
        let name = match first {
            Some(host) => format!("{}'s new {} drive", node.name_of(&host), new.media),
            None => format!("the new {} drive at {}", new.media, site.name()),
        };
        volumes.push(VolumeView {
            id: VolumeId([0xff - number; VolumeId::LEN]),
            name,
            node: host,
            role,
            site,
            also_at: visited.get(&host).cloned().unwrap_or_default(),
            same_drive_as: Default::default(),
            maybe_same_drive_as: Default::default(),
            media: new.media,
            free: new.free,
            used: 0,
            domain: new.domain.filter(|_| host == node.id()),
            host: machine,
            trust_declared,
        });
    }
    Ok(WhatIf { added: volumes, ..WhatIf::default() })
}

/// A node at a site where none stands: no key has its id.
fn stranger(site: &Site) -> NodeId {
    NodeId(blake3::derive_key("safelight node that there may be v1", site.key().as_bytes()))
}

/// The volumes that go with what a person named.
fn volumes_of(
    node: &Node,
    here: &BTreeMap<VolumeId, (PathBuf, State)>,
    target: &Target,
) -> Result<BTreeSet<VolumeId>, Failure> {
    let manifest = node.manifest();
    let all = manifest.volumes();
    match target {
        Target::Site(name) => {
            let site = Site::new(name).filter(|site| node.sites().contains(site));
            let site = site.ok_or_else(|| unknown_place(name, &node.sites()))?;
            let there =
                all.iter().filter(|(_, (host, info))| manifest.site_of(info, host).as_ref() == Some(&site));
            Ok(there.map(|(id, _)| *id).collect())
        }
        Target::One(name) => {
            let text = &name.text;
            match (nodes_named(node, text).as_slice(), volumes_named(node, here, name).as_slice()) {
                ([], []) if Site::new(text).is_some_and(|site| node.sites().contains(&site)) => {
                    Err(unknown_node(node, text))
                }
                ([], []) => Err(NameError::NoNodeOrDrive { name: text.clone() }.into()),
                ([one], []) => {
                    Ok(all.iter().filter(|(_, (host, _))| host == one).map(|(id, _)| *id).collect())
                }
                ([], [one]) => Ok(BTreeSet::from([*one])),
                _ => Err(NameError::SeveralNodesOrDrives { name: text.clone() }.into()),
            }
        }
    }
}

/// Why nothing can be said about what would happen.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum PlanError {
    #[error("there is no folder {path} on this computer")]
    NoFolder { path: String, command: Notice },
    #[error("{path} cannot be read: {reason}")]
    Unreadable { path: String, reason: String },
    #[error("{path} already belongs to a library")]
    IsADriveAlready { path: String },
    #[error("one plan can add up to {most} drives")]
    TooMany { most: usize },
    #[error("this computer has no place yet")]
    NoPlaceYet,
}

impl Explain for PlanError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoFolder { command, .. } => notice!("describe the drive: {}", command),
            Self::Unreadable { .. } => "check that its drive is plugged in".into(),
            Self::IsADriveAlready { .. } => Step::Volumes.into(),
            Self::NoPlaceYet => notice!("name one{}", terminal(" with --site", "")),
            _ => return None,
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::TooMany { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
