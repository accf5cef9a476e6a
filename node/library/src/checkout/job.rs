//! Puts a shoot into the working folder: as other folders have it, and what none has had by the naming rules.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_core::files::is_litter;
use safelight_core::files::proof::Proof;
use safelight_folders::jobs::layout::Layout;
use safelight_folders::jobs::shoots::Members;
use safelight_folders::tree::{files, parent};
use safelight_folders::wanted::{Job, Offer, Source, follow};
use safelight_platform::path::real;
use safelight_proto::id::Hash;
use safelight_proto::journal::FileItem;

use super::account::CopiedDoc;
use super::error::WorkingError;
use super::folder::Folder;
use super::origins::history_path;
use super::staging::HANG_TIMEOUT;
use super::{Checkout, Manner, Want};
use crate::catalogs::wait_for_catalogs;
use crate::context::Library;
use crate::layout::{members_of, read_layout};
use crate::listing::kind::Kind;
use crate::listing::sections::Sections;
use crate::listing::{Listed, Listing, shown};
use crate::naming::Rules;
use crate::shoots::{ShootView, shoot_called, title};

/// A checkout takes about 10 kB of memory for each file.
const CARD_FILES_AT_A_TIME: usize = 10_000;

/// Which files of a shoot are to come.
pub enum Part {
    /// Those of these contents, which were just taken in.
    Card(HashSet<Hash>),
    /// What is new, while nobody has asked.
    News,
    /// A person has asked for it.
    All,
}

impl Checkout {
    /// For the copy of an ingest. Nothing where there is no working folder, or where the `sources` lie in it already.
    pub async fn of_card(
        library: &Arc<Library>,
        sources: Vec<PathBuf>,
        reporter: &safelight_common::Reporter,
    ) -> Option<Result<Self, Failure>> {
        let folder = Folder::working(library).ok()?;
        let begin = async {
            // Without the lock, which a long checkout may hold: that must not keep a card waiting.
            let mounted = folder.with(|folder| folder.as_last_found()).await?;
            let top = mounted.drive.top.clone();
            if blocking(move || sources.iter().all(|source| real(source).starts_with(&top))).await {
                return Ok(None);
            }
            let mut checkout =
                Self { mounted, staging: None, manner: Manner::Asked, reporter: reporter.clone() };
            checkout.staging().await.map(|_| Some(checkout))
        };
        tokio::time::timeout(HANG_TIMEOUT, begin)
            .await
            .unwrap_or(Err(WorkingError::FolderHangs.into()))
            .transpose()
    }

    pub async fn bring(&self, shoot: &str, part: Part, rules: Rules) -> CopiedDoc {
        let engine = &self.mounted.folder.library.engine;
        let brought = async {
            let Some(shoot) = shoot_called(engine, shoot).await? else { return Ok(CopiedDoc::default()) };
            let mut copied = CopiedDoc::default();
            let Part::Card(contents) = part else {
                let lists = wait_for_catalogs(engine, &shoot.rolls, &self.reporter).await?;
                let listing = Listing::of(engine, &shoot, lists).await?;
                return self.follow(self.job(&shoot, listing, part, &rules).await?).await;
            };
            let mut sections = Sections::of(engine, &shoot).await?;
            if !sections.is_complete {
                wait_for_catalogs(engine, &shoot.rolls, &self.reporter).await?;
                sections = Sections::of(engine, &shoot).await?;
            }
            while let Some(lists) = sections.next().await? {
                let hashes = lists.lists.iter().flat_map(|(_, list)| &list.entries).map(|entry| entry.hash);
                let of_card = HashSet::from_iter(hashes.filter(|hash| contents.contains(hash)));
                if self.reporter.is_cancelled() && copied.problem.is_some() {
                    break;
                }
                if of_card.is_empty() {
                    continue;
                }
                let listing = blocking(move || lists.listing()).await;
                let mut job = self.job(&shoot, listing, Part::Card(of_card), &rules).await?;
                while let Some(first) = split_off_first_files(&mut job) {
                    copied.append(self.follow(first).await?);
                }
                copied.append(self.follow(job).await?);
            }
            Ok(copied)
        };
        brought.await.unwrap_or_else(CopiedDoc::failed)
    }

    async fn job(
        &self,
        shoot: &ShootView,
        listing: Listing,
        part: Part,
        rules: &Rules,
    ) -> Result<Job, Failure> {
        let folder = &self.mounted.folder;
        let members = members_of(&folder.library.engine, shoot, &listing).await?;
        let shoot = shoot.clone();
        let rules = rules.clone();
        folder.with(move |folder| job_of(folder, &shoot, &listing, members, &part, &rules)).await
    }

    async fn follow(&self, job: Job) -> Result<CopiedDoc, Failure> {
        let stems = job.sources.iter().flat_map(|source| &source.groups).map(|(stem, _)| stem);
        let within: BTreeSet<_> = job.own.keys().chain(stems).map(|path| parent(path).to_vec()).collect();
        let needs = Box::new(job.needs());
        let want: Want = Box::new(move |scan, rules, facts| follow(scan, &job, rules, facts));
        let done = self.run_with(Some(within), Some(needs), want).await?;
        Ok(done.document(&self.mounted.drive, &self.reporter))
    }
}

/// Splits the beginning off the job of a card that has too many files for one checkout.
fn split_off_first_files(job: &mut Job) -> Option<Job> {
    let groups = &mut job.sources.last_mut()?.groups;
    let mut files = 0;
    let count = groups.iter().position(|(_, offers)| {
        let is_full = files >= CARD_FILES_AT_A_TIME;
        files += offers.iter().filter(|offer| offer.is_wanted).count();
        is_full
    })?;
    let first = Source { groups: groups.drain(..count).collect(), ..Source::default() };
    Some(Job { own: job.own.clone(), sources: vec![first], is_asked: job.is_asked })
}

/// Blocks.
fn job_of(
    folder: &Folder,
    shoot: &ShootView,
    listing: &Listing,
    members: Members,
    part: &Part,
    rules: &Rules,
) -> Result<Job, Failure> {
    let engine = &folder.library.engine;
    let listed = Vec::from_iter(listing.files(shown(shoot)));
    let own = folder.recorded(|_, item| {
        // An equal photo of another section is a file of its own, and must not pass for this one's copy.
        let file = item.file().filter(|file| listing.covers(&file.name));
        file.is_some_and(|file| members.has_item(item) || members.is_named_by(file))
    })?;
    let mut layout = if matches!(part, Part::Card(_)) {
        Layout::default()
    } else {
        read_layout(folder.store(), &members)?
    };
    let is_in_folders = files(&own).next().is_some() || layout.trees.iter().any(|(_, tree)| !tree.is_empty());
    let others = layout
        .take_current()
        .into_iter()
        .filter(|(history, _)| (history.studio, &history.folder) != (engine.me, &history_path(&folder.path)));
    let mut job = Job::new(own, others.map(|(_, tree)| tree).collect(), matches!(part, Part::All));
    if job.is_asked {
        let latest = listed.iter().filter(|file| !file.is_earlier).map(|file| file.entry().hash);
        job.add_put_away(layout.take_put_away(), &latest.collect());
    }

    let mut saved_over: HashMap<(Vec<u8>, Hash), Vec<Hash>> = HashMap::new();
    for (file, last) in listed.iter().filter_map(|file| Some((file, file.succession?.last_save?))) {
        saved_over.entry((file.latest_path(), last)).or_default().push(file.entry().hash);
    }
    let is_wished = |file: &Listed<'_>| {
        let is_new = !(is_in_folders && layout.has_had(file.entry().hash, &file.latest_path()));
        let is_edit = file.entry().details.is_edit;
        match part {
            Part::Card(contents) => file.version_of.is_none() && contents.contains(&file.entry().hash),
            // An edit comes by the moment of its folder, which says where it lies.
            Part::News => file.version_of.is_none() && is_new && !is_edit,
            // Also the files that lost their name to another without being replaced by it.
            Part::All => {
                is_new
                    && !file.is_replaced(Proof::Followed)
                    && !(file.is_earlier && is_edit && Kind::of(file.path) == Kind::Sidecar)
            }
        }
    };
    job.sources.push(by_rules(&title(shoot), &listed, rules, is_wished));
    // A file without a lineage has only its shoot's record of what was saved over what.
    let replaced: HashSet<_> = saved_over
        .iter()
        .flat_map(|((name, _), earlier)| earlier.iter().map(move |hash| (name, hash)))
        .collect();
    let known = job
        .sources
        .iter()
        .flat_map(Source::offers)
        .filter(|offer| offer.is_wanted)
        .map(|offer| &offer.file)
        .chain(files(&job.own).map(|(_, file)| file));
    let at_hand: HashSet<_> = known
        .filter(|file| !replaced.contains(&(&file.name, &file.hash)))
        .map(|file| file.name.clone())
        .collect();
    for offer in job.sources.iter_mut().flat_map(|source| &mut source.groups).flat_map(|(_, offers)| offers) {
        let FileItem { name, hash, lineage, .. } = &offer.file;
        offer.is_wanted &= members.contents.contains_key(hash)
            && !(lineage.is_empty() && replaced.contains(&(name, hash)) && at_hand.contains(name));
        offer.replaces = saved_over.get(&(name.clone(), *hash)).cloned().unwrap_or_default();
        // Whoever may work in this folder may work with what comes into it.
        offer.file.rights = None;
    }
    Ok(job)
}

fn by_rules(
    shoot: &str,
    listed: &[Listed<'_>],
    rules: &Rules,
    is_wished: impl Fn(&Listed<'_>) -> bool,
) -> Source {
    let offer = |(at, ending): (usize, Vec<u8>)| {
        let entry = listed[at].entry();
        let file = FileItem {
            bytes: entry.bytes,
            head: entry.head,
            hash: entry.hash,
            modified_ns: entry.modified_ns.unwrap_or(0),
            shoot: shoot.to_owned(),
            name: listed[at].latest_path(),
            ..FileItem::default()
        };
        Offer { ending, file, is_wanted: is_wished(&listed[at]), replaces: Vec::new() }
    };
    let groups =
        rules.groups(shoot, listed).into_iter().filter(|group| !is_litter(listed[group.files[0].0].path));
    Source {
        groups: groups.map(|group| (group.stem, group.files.into_iter().map(offer).collect())).collect(),
        ..Source::default()
    }
}
