//! The studios that this computer could replace, with the evidence from their set-ups.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Progress, Reporter, blocking};
use safelight_core::node::Node;
use safelight_core::recovery::{Computer, Predecessor, find_predecessor};
use safelight_engine::Engine;
use safelight_engine::workers::drives::is_answering;
use safelight_folders::history::History;
use safelight_platform::device::mounted;
use safelight_proto::id::NodeId;
use safelight_proto::journal::Subject;
use safelight_proto::vocabulary::Role;

use super::folders::FormerFolder;
use super::{TakeoverError, predecessors, setup_of};

/// Longer than a connection outlives its other end.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(75);

/// The other computers, and the folders in each studio's latest set-up.
pub(crate) struct Candidates {
    pub computers: Vec<Computer>,
    pub folders: BTreeMap<NodeId, Vec<FormerFolder>>,
}

impl Candidates {
    /// `histories` are those of the other studios.
    pub async fn of(engine: &Arc<Engine>, histories: &[History]) -> Result<Self, Failure> {
        let mut computers = engine.core.ask(|node| node.other_computers()).await?;
        let mut folders = BTreeMap::new();
        for computer in computers.iter_mut().filter(|computer| computer.is_studio) {
            let id = computer.id;
            let parts = setup_of(engine, histories, id, None).await?;
            // A removed studio's own record no longer counts, and a new one may not have published it yet.
            for former in predecessors(&parts) {
                if computer.replaced.iter().all(|(known, _)| *known != former) {
                    computer.replaced.push((former, computer.last_used_ms.unwrap_or(0)));
                }
            }
            let is_protected = |subject| matches!(subject, Subject::Working | Subject::Watched);
            computer.has_folders = histories.iter().any(|one| one.studio == id && is_protected(one.subject));
            let own = FormerFolder::in_setup(&parts);
            let on_drives = Vec::from_iter(own.iter().filter_map(|folder| folder.on_drive.clone()));
            if !on_drives.is_empty() && !computer.answers {
                let is_here =
                    move || mounted().iter().any(|mount| on_drives.iter().any(|on| on.is_at(mount)));
                computer.has_folder_here = blocking(is_here).await;
            }
            folders.insert(id, own);
        }
        Ok(Self { computers, folders })
    }

    /// The studio that was `typed`, by name or id. Without one, the studio that the evidence points to.
    pub fn choose(&self, engine: &Engine, typed: Option<&str>) -> Result<NodeId, TakeoverError> {
        let found = match typed {
            Some(typed) => self.find_named(engine, typed),
            None => find_predecessor(&engine.name, &engine.site, &self.computers),
        };
        match found {
            Predecessor::Known(studio) => Ok(studio),
            Predecessor::None => Err(TakeoverError::NoSetUp),
            Predecessor::Unclear(ids) => {
                let several = self.computers.iter().filter(|computer| ids.contains(&computer.id));
                let studios = several.map(|one| format!("{} ({})", one.name, one.id.short())).collect();
                Err(TakeoverError::WhichStudio { studios })
            }
        }
    }

    fn find_named(&self, engine: &Engine, typed: &str) -> Predecessor {
        let is_meant = |computer: &Computer| {
            computer.name.to_lowercase() == typed.to_lowercase()
                || (typed.len() >= 4 && computer.id.to_string().starts_with(typed))
        };
        let named =
            Vec::from_iter(self.computers.iter().filter(|one| one.is_studio && is_meant(one)).cloned());
        match &named[..] {
            [] => Predecessor::None,
            [one] => Predecessor::Known(one.id),
            several => match find_predecessor(typed, &engine.site, several) {
                Predecessor::Known(studio) => Predecessor::Known(studio),
                _ => {
                    let is_replaced =
                        |id| several.iter().flat_map(|one| &one.replaced).any(|(old, _)| *old == id);
                    match Vec::from_iter(several.iter().map(|one| one.id).filter(|id| !is_replaced(*id)))[..]
                    {
                        [studio] => Predecessor::Known(studio),
                        _ => Predecessor::Unclear(several.iter().map(|one| one.id).collect()),
                    }
                }
            },
        }
    }
}

/// Waits until the studios that are connected but do not answer count as silent. A connection outlives its computer by up to a
/// minute, and meanwhile a burnt studio would pass for one that the owner is moving from.
pub(crate) async fn await_silence(engine: &Arc<Engine>, reporter: &Reporter) -> Result<(), Failure> {
    let connected = |node: &Node| {
        let studios = node.manifest().members().iter().filter(|(_, member)| member.role == Role::Studio);
        Vec::from_iter(studios.map(|(id, _)| *id).filter(|id| *id != node.id() && node.is_near(id)))
    };
    let deadline = Instant::now() + SILENCE_TIMEOUT;
    for studio in engine.core.ask(connected).await? {
        while !is_answering(engine, studio).await
            && engine.core.ask(move |node| node.is_near(&studio)).await?
            && Instant::now() < deadline
            && !reporter.is_cancelled()
        {
            reporter.progress(Progress {
                phase: "checking which computers answer".into(),
                ..Progress::default()
            });
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }
    Ok(())
}
