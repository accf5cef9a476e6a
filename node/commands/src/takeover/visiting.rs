//! A photo drive of another studio that is plugged in here, or its share that is mounted here. The owner may edit there, but only
//! the other studio watches it, or none once that one has left the library.
//!
//! A share counts also while that studio is on: it sees a save only at its next scan, and may be turned off before that.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Failure, Notice, Signal, notice, timing};
use safelight_core::node::{Condition, Node};
use safelight_drive::volumes::timeout::Line;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_library::Library;
use safelight_library::backlog::file_gap;
use safelight_library::checkout::folder::Folder;
use safelight_library::journal::lineage;
use safelight_library::store::with_store;
use safelight_platform::device::{label, mounted, shares};
use safelight_proto::id::NodeId;
use safelight_proto::vocabulary::Role;
use safelight_store::Store;
use safelight_store::db::backlog::Inlet;

use super::folders::{FormerFolder, drive_name, in_own_folder, names};
use super::others::Other;

/// Notice codes. A gap whose code changes counts anew, even if the owner had left it out.
const OF_OTHER: &str = "folder-of-other-computer";
const OF_FORMER: &str = "folder-of-former-computer";

/// The other studios, and for each whether it is still in use.
type Studios = BTreeMap<NodeId, bool>;

/// Counts such folders as not backed up, also once their drive has left again, until the owner protects them here or leaves them out.
pub(crate) struct VisitingFolders {
    library: Arc<Library>,
    /// The folders of the other studios. Reading their set-ups is costly, so it is repeated only now and then, or for a new drive.
    theirs: Vec<TheirFolder>,
    read_at: Option<Instant>,
    studios: Studios,
    /// Each mount has its own queue, so that a share which hangs does not hide a drive that works.
    mounts: BTreeMap<PathBuf, Line>,
    mount_table: Line,
}

#[derive(Clone)]
struct TheirFolder {
    studio: String,
    is_in_use: bool,
    /// Both studios run on one machine and share its mount table.
    shares_mounts: bool,
    folder: FormerFolder,
}

impl Worker for VisitingFolders {
    const JOB: Job = Job { name: "visiting-folders", activity: "looking for your other computers' folders" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.library.engine.core.changed(), self.library.engine.store.settings_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = Arc::clone(&self.library.engine);
        let mut studios = engine.core.ask(other_studios).await?;
        let replaced = lineage(&engine.store, engine.me);
        studios.retain(|studio, _| !replaced.contains(studio));
        if studios.is_empty() {
            self.end_protected().await;
            return Ok(Next::OnChange);
        }
        self.read_setups(studios).await?;
        self.find_folders().await?;
        self.end_protected().await;
        // No signal reports that a drive was plugged in.
        let may_find = !self.theirs.is_empty() || self.studios.values().any(|is_in_use| *is_in_use);
        Ok(Next::Within(if may_find { timing().drive_check.active } else { timing().max_pause }))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().folder_pause
    }
}

impl VisitingFolders {
    pub fn new(library: &Arc<Library>) -> Self {
        Self {
            library: Arc::clone(library),
            theirs: Vec::new(),
            read_at: None,
            studios: Studios::new(),
            mounts: BTreeMap::new(),
            mount_table: Line::default(),
        }
    }

    async fn read_setups(&mut self, studios: Studios) -> Result<(), Failure> {
        let engine = &self.library.engine;
        let mounts =
            self.mount_table.ask(|| BTreeSet::from_iter(mounted().into_iter().chain(shares()))).await;
        let mounts = mounts.ok_or_else(|| Failure::new("the system did not list its drives in time"))?;
        if mounts.iter().eq(self.mounts.keys())
            && studios == self.studios
            && self.read_at.is_some_and(|at| at.elapsed() < timing().max_pause)
        {
            return Ok(());
        }
        let mut theirs = Vec::new();
        for other in Other::all(engine).await? {
            let id = other.studio;
            let Some(&is_in_use) = studios.get(&id) else { continue };
            let studio = engine.core.ask(move |node| node.name_of(&id)).await?;
            let shares_mounts = engine.trust_declared
                || is_in_use && engine.core.ask(move |node| is_on_this_machine(node, id)).await?;
            let folders = FormerFolder::in_setup(&other.parts).into_iter();
            let external = folders.filter(|folder| {
                folder.on_drive.is_some() || in_own_folder(&folder.path, Path::new("")).is_none()
            });
            theirs.extend(external.map(|folder| TheirFolder {
                studio: studio.clone(),
                is_in_use,
                shares_mounts,
                folder,
            }));
        }
        // If a folder has passed from a former studio to one that is in use, the latter comes first and decides.
        theirs.sort_by_key(|one| !one.is_in_use);
        self.theirs = theirs;
        self.studios = studios;
        self.read_at = Some(Instant::now());
        let mut lines = std::mem::take(&mut self.mounts);
        self.mounts = mounts
            .into_iter()
            .map(|mount| (mount.clone(), lines.remove(&mount).unwrap_or_default()))
            .collect();
        Ok(())
    }

    async fn find_folders(&self) -> Result<(), Failure> {
        if self.theirs.is_empty() {
            return Ok(());
        }
        let engine = &self.library.engine;
        let searches = self.mounts.iter().map(|(mount, line)| {
            let theirs = self.theirs.clone();
            let mount = mount.clone();
            line.ask(move || {
                let label = label(&mount);
                let found = theirs.into_iter().filter_map(|one| Some((one.find(&mount, &label)?, one)));
                Vec::from_iter(found)
            })
        });
        // Nobody can edit on a mount that does not answer.
        let all = join_all(searches).await.into_iter().flatten().flatten();
        let mut gaps = self.library.backlog.gaps(&inlet());
        let mut found = Vec::new();
        let mut watched_elsewhere = BTreeSet::new();
        for (path, one) in all {
            let key = path.display().to_string();
            if one.is_in_use {
                watched_elsewhere.insert(key.clone());
            } else if watched_elsewhere.contains(&key) {
                continue;
            }
            let is_known = gaps.get(&key).is_some_and(|gap| gap.reason.code() == one.code());
            if !is_known && !self.is_protected(&path) {
                found.push((path, one));
            }
        }
        *self.library.watches.of_other_studios.lock() = watched_elsewhere.iter().map(PathBuf::from).collect();
        if found.is_empty() {
            return Ok(());
        }
        let gaps = with_store(engine, move |store| {
            for (path, one) in found {
                gaps.insert(path.display().to_string(), file_gap(one.advice(store, &path), None));
            }
            Ok(gaps)
        });
        self.library.backlog.report(vec![(inlet(), gaps.await?)]).await;
        Ok(())
    }

    async fn end_protected(&self) {
        let mut gaps = self.library.backlog.gaps(&inlet());
        if gaps.keys().any(|path| self.is_protected(Path::new(path))) {
            gaps.retain(|path, _| !self.is_protected(Path::new(path)));
            self.library.backlog.report(vec![(inlet(), gaps)]).await;
        }
    }

    fn is_protected(&self, path: &Path) -> bool {
        Folder::all(&self.library)
            .iter()
            .any(|own| path.starts_with(&own.path) || path.starts_with(own.now_at()))
    }
}

impl TheirFolder {
    fn code(&self) -> &'static str {
        if self.is_in_use { OF_OTHER } else { OF_FORMER }
    }

    fn advice(&self, store: &Store, path: &Path) -> Notice {
        let studio = plain(&self.studio);
        let step = self.folder.step_at(store, path);
        let text = if self.is_in_use {
            notice!(
                "only {} backs up this folder, so your changes on this computer are not backed up until it finds \
                 them. Protect it here too: `{}`",
                public(&studio),
                step
            )
        } else {
            notice!(
                "{} no longer backs up this folder, so new work in it is not backed up. Protect it here: `{}`",
                public(&studio),
                step
            )
        };
        text.coded(self.code())
    }

    /// Looks for it on the drive at `mount`. Blocks.
    fn find(&self, mount: &Path, label: &str) -> Option<PathBuf> {
        let is_watched_there = |path: &Path| self.shares_mounts && path == Path::new(&self.folder.path);
        // Ids differ between operating systems, so a folder below the top is looked for on every drive.
        let on_drive = self.folder.on_drive.as_ref();
        let recorded = on_drive.filter(|on_drive| !on_drive.below.is_empty() || on_drive.is_at(mount));
        let paths =
            [recorded.map(|on_drive| on_drive.below(mount)), path_on(&self.folder.path, mount, label)];
        paths.into_iter().flatten().find(|path| !is_watched_there(path) && self.folder.is_at(path))
    }
}

fn inlet() -> Inlet {
    Inlet::Drive("visiting-folders".into())
}

fn other_studios(node: &Node) -> Studios {
    let members = node.manifest().members();
    let is_in_use =
        |id: &NodeId| !node.manifest().is_lost(id) && node.condition(id) != Some(Condition::Retired);
    let studios = members.iter().filter(|(_, member)| member.role == Role::Studio);
    let studios = studios.map(|(id, _)| (*id, is_in_use(id)));
    // A removed computer has no role any more. If it was a vault, it has no set-up either.
    let removed = members.removed().map(|id| (*id, false));
    studios.chain(removed).filter(|(id, _)| *id != node.id()).collect()
}

fn is_on_this_machine(node: &Node, studio: NodeId) -> bool {
    let machine = |id: NodeId| {
        let mut volumes = node.manifest().each_volume().filter(|(_, info)| !info.host.is_empty());
        volumes.find(|(host, _)| *host == id).map(|(_, info)| &info.host)
    };
    machine(studio).is_some() && machine(studio) == machine(node.id())
}

/// Guesses from its path alone where a folder of another computer would be on the drive at `mount`. A whole drive is known only by
/// its name: every memory card would match otherwise.
fn path_on(theirs: &str, mount: &Path, label: &str) -> Option<PathBuf> {
    let names = names(theirs);
    let letter = names.first().copied().filter(|first| first.ends_with(':') && *first != "C:");
    let below = |drive: &str| Some(&names[names.iter().position(|name| *name == drive)? + 1..]);
    let on_any_drive = || below(letter.or(drive_name(theirs))?).filter(|names| !names.is_empty());
    let below = below(label).or_else(on_any_drive)?;
    Some(below.iter().fold(mount.to_owned(), |above, name| above.join(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_looked_for_on_every_drive_and_a_whole_drive_by_its_name() {
        let mount = Path::new("/Volumes/T7");
        assert_eq!(path_on("/media/anna/T7/Jobs", mount, "T7"), Some(mount.join("Jobs")));
        assert_eq!(path_on(r"E:\Jobs\2027", mount, "T7"), Some(mount.join("Jobs").join("2027")));
        assert_eq!(path_on("/media/anna/T71/Jobs", mount, "T7"), Some(mount.join("Jobs")));
        assert_eq!(path_on("/media/anna/T7", mount, "T7"), Some(mount.to_owned()));
        assert_eq!(path_on("/media/anna/Red", mount, "T7"), None);
        assert_eq!(path_on(r"E:\", mount, "T7"), None, "every memory card would match");
        assert_eq!(path_on(r"C:\Jobs", mount, "T7"), None);
    }
}
