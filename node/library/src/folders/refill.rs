//! The two answers to the question about missing files: put them back, or do without. After a recovery all files are missing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use safelight_common::units::{quoted, sample};
use safelight_common::{Failure, Reporter, Step, notice};
use safelight_core::files::Rank;
use safelight_folders::jobs::shoots::Members;
use safelight_folders::tree::{
    Path, Tree, is_leaving, is_missing, is_within, looks_damaged, on_disk, package, parent, path_of,
};
use safelight_folders::wanted::{accept, doubt_again, restore, revive, undo_damage};
use safelight_proto::id::HistoryId;
use safelight_proto::journal::{Item, Presence, Suspicion};

use super::alarm::Alarm;
use super::back::{Chosen, Refilled};
use super::sorting::{Sorted, tell_of_rival_catalogs};
use crate::checkout::account::{CopiedDoc, tell_of_damaged, text};
use crate::checkout::deferral::Deferral;
use crate::checkout::folder::{Folder, author};
use crate::checkout::origins::{former_working, inherited_damage};
use crate::checkout::{Checkout, Manner};
use crate::listing::as_of::AsOf;

/// Ransomware may work on other files for an hour before it reaches the photos.
const BEFORE_ALARM_MS: u64 = 3600 * 1000;

/// Puts the chosen missing and freed files back, shoot by shoot, beginning with the `first`.
pub async fn refill(checkout: &Checkout, chosen: Chosen, first: &[Members]) -> Result<Refilled, Failure> {
    let folder = &checkout.mounted.folder;
    let held = folder.shared.held.lock().clone();
    let noise = Vec::from_iter(held.iter().filter(|path| chosen(path, &Item::LeftOut)).cloned());
    let damaged = Arc::new(folder.with(inherited).await?);
    let inherited = Arc::clone(&damaged);
    let first = first.to_vec();
    let absent = folder.with(move |folder| Absent::read(folder, &chosen, &first, &inherited)).await?;
    if let Some(alarm) = Alarm::of(folder.store(), &folder.path) {
        tell_of_alarm(checkout, alarm.last_good).await?;
    }
    tell_of_damaged(&absent.remarkable, &damaged, &checkout.reporter);
    tell_of_rival_catalogs(&absent.remarkable, checkout);
    let has_old_copy = absent.remarkable.values().any(is_old_copy);
    let litter = absent.remarkable.iter().filter(|(_, item)| is_litter(item));
    let litter = Vec::from_iter(litter.map(|(path, _)| text(path)));
    let turns = absent.into_turns(noise);
    let mut refilled = Refilled::default();
    let mut sorted = Sorted::default();
    let deferral = Deferral::begin(checkout);
    for paths in turns.into_iter().take_while(|_| !checkout.reporter.is_cancelled()) {
        let paths = BTreeSet::from_iter(paths);
        let (within, held) = (paths.iter().map(|path| parent(path).to_vec()).collect(), &held & &paths);
        match deferral
            .checkout
            .run(
                Some(within),
                Box::new(move |scan, rules, facts| {
                    restore(scan, &|path, _| paths.contains(path), &held, rules, facts)
                }),
            )
            .await
        {
            Ok(done) => {
                sorted.add(&done);
                refilled.add(checkout, done).await;
            }
            Err(failure) => refilled.copied.push(CopiedDoc::failed(failure)),
        }
    }
    drop(deferral);
    if checkout.manner != Manner::Preview {
        sorted.tell(checkout);
        if !damaged.is_empty() {
            folder
                .with(move |folder| {
                    let _alone = folder.lock();
                    folder.record(&doubt_again(
                        &folder.recorded(|key, _| damaged.contains_key(path_of(key)))?,
                        &damaged,
                    ))
                })
                .await?;
        }
        if folder.with(count).await?.missing == 0 {
            Alarm::end(&folder.library.engine, &folder.path).await?;
        }
    }
    if has_old_copy {
        checkout.reporter.notice(notice!(
            "This folder was an older copy, so it may still have files that you renamed or removed since, such \
             as sidecars next to the wrong photos. To remove them, go back to its last good snapshot: {}",
            Step::History
        ));
    }
    refilled.note_left_out(checkout, litter).await;
    Ok(refilled)
}

fn is_old_copy(item: &Item) -> bool {
    let doubt = item.file().and_then(|file| file.other.as_ref()?.doubt);
    doubt.is_some_and(|doubt| doubt.kind == Suspicion::Older && doubt.since_ms > 0)
}

fn is_litter(item: &Item) -> bool {
    matches!(item, Item::Awaited(awaited) if **awaited == Item::LeftOut)
}

/// What comes back together, in its order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    /// It leaves first. Once its victims are back, the watcher would take it for new work.
    Noise,
    First(usize, String),
    Packages,
    Shoot(String),
    FoldersAndLinks,
}

/// The files that are to come back. Of most only the path is kept, since they may be the whole library.
#[derive(Default)]
struct Absent {
    turns: BTreeMap<Turn, Vec<Path>>,
    /// The date of each shoot's newest file.
    newest: BTreeMap<String, i64>,
    /// The records that the owner may have to be told of.
    remarkable: Tree,
}

impl Absent {
    /// Blocks.
    fn read(folder: &Folder, chosen: &Chosen, first: &[Members], damaged: &Tree) -> Result<Self, Failure> {
        let mut absent = Self::default();
        absent.remarkable = folder.recorded(|path, item| {
            if !((is_absent(item) || item.file().is_some_and(is_leaving)) && chosen(path, item)) {
                return false;
            }
            absent.add(path, item, first);
            item.file().is_some_and(looks_damaged)
                || damaged.contains_key(path)
                || package(path).is_some()
                || is_old_copy(item)
                || is_litter(item)
        })?;
        Ok(absent)
    }

    fn add(&mut self, path: &[u8], item: &Item, first: &[Members]) {
        if let Some(file) = item.file() {
            let date = self.newest.entry(file.shoot.clone()).or_default();
            *date = file.modified_ns.max(*date);
        }
        let turn = match item.file() {
            _ if package(path).is_some() => Turn::Packages,
            None => Turn::FoldersAndLinks,
            Some(file) => match first.iter().position(|shoot| shoot.has(file)) {
                Some(place) => Turn::First(place, file.shoot.clone()),
                None => Turn::Shoot(file.shoot.clone()),
            },
        };
        self.turns.entry(turn).or_default().push(path.to_vec());
    }

    /// The paths of each turn, with the newest shoots first.
    fn into_turns(mut self, noise: Vec<Path>) -> Vec<Vec<Path>> {
        let mut noise = BTreeSet::from_iter(noise);
        for path in self.turns.values().flatten() {
            noise.remove(path);
        }
        for path in noise {
            let turn = if package(&path).is_some() { Turn::Packages } else { Turn::Noise };
            self.turns.entry(turn).or_default().push(path);
        }
        let mut turns = Vec::from_iter(self.turns);
        turns.sort_by(|(one, _), (other, _)| match (one, other) {
            (Turn::Shoot(one), Turn::Shoot(other)) => {
                self.newest[other].cmp(&self.newest[one]).then(one.cmp(other))
            }
            _ => one.cmp(other),
        });
        turns.into_iter().map(|(_, paths)| paths).collect()
    }
}

/// Also names what has changed around that time in formats whose damage cannot be told from an edit.
async fn tell_of_alarm(checkout: &Checkout, last_good: AsOf) -> Result<(), Failure> {
    checkout.reporter.notice(format!(
        "Files in this folder were damaged after {}, perhaps by ransomware. Their last good versions are being \
         restored.",
        last_good.local()
    ));
    let since_ns = (last_good.0.saturating_sub(BEFORE_ALARM_MS) as i64).saturating_mul(1_000_000);
    let is_unsure = move |path: &[u8], item: &Item| {
        Rank::of(path) == Rank::Other
            && item.file().is_some_and(|file| {
                let changed_ns = file.changed_ns.unwrap_or(0).max(file.modified_ns);
                matches!(file.presence, Presence::There | Presence::Missing)
                    && file.doubt.is_none()
                    && changed_ns >= since_ns
            })
    };
    let unsure = checkout.mounted.folder.with(move |folder| folder.recorded(is_unsure)).await?;
    if !unsure.is_empty() {
        checkout.reporter.notice(notice!(
            "These files changed around that time, and Safelight cannot tell whether they are damaged, so it \
             left them alone: {}. Open them to check. If one is damaged, restore it from an earlier time: {}",
            sample(&Vec::from_iter(unsure.keys().map(|path| text(path)))),
            Step::History
        ));
    }
    Ok(())
}

/// Blocks.
fn inherited(folder: &Folder) -> Result<Tree, Failure> {
    let follows = folder.state()?.follows.map(|(history, moment)| (HistoryId(history), moment));
    let source = match follows {
        None if folder.is_working() => {
            former_working(folder.store(), folder.library.engine.me, &folder.path)?
                .map(|history| (history.id, u64::MAX))
        }
        follows => follows,
    };
    Ok(inherited_damage(folder.store(), source)?)
}

/// Has the files that were removed at these paths come back, unless something there is missing or freed; for a single file whose
/// last save looks damaged, the save before. Returns the paths of the removed files, or `None` if one of `paths` never had any. Blocks.
pub fn ask_for(folder: &Folder, paths: &[Path]) -> Result<Option<BTreeSet<Path>>, Failure> {
    let _alone = folder.lock();
    let mut revived = BTreeSet::new();
    for meant in paths {
        let part = folder.recorded(|key, _| is_within(path_of(key), meant))?;
        if part.is_empty() {
            return Ok(None);
        }
        if !part.values().any(is_absent) {
            let edits = revive(&part, author()?);
            folder.record(&edits)?;
            revived.extend(edits.into_keys());
        }
        folder.record(&undo_damage(&part, meant))?;
    }
    Ok(Some(revived))
}

fn is_absent(item: &Item) -> bool {
    matches!(item, Item::Awaited(_))
        || item.file().is_some_and(|file| matches!(file.presence, Presence::Missing | Presence::Freed))
}

/// Takes the folder as it lies for meant. Damage is meant only where a person `accepts_damage`.
pub async fn forget(folder: &Folder, accepts_damage: bool) -> Result<(), Failure> {
    let has_damage = Alarm::of(folder.store(), &folder.path).is_some() || folder.holds_damage();
    folder
        .with(move |folder| {
            let _alone = folder.lock();
            let is_open = |item: &Item| {
                if item.file().is_some_and(|file| file.doubt.is_some()) {
                    accepts_damage || !has_damage
                } else {
                    is_absent(item)
                }
            };
            let edits = accept(&folder.recorded(|_, item| is_open(item))?);
            folder.shared.is_trusted.fetch_or(accepts_damage, Ordering::Relaxed);
            folder.change(&edits, |_| ())
        })
        .await?;
    if accepts_damage { Alarm::end(&folder.library.engine, &folder.path).await } else { Ok(()) }
}

/// After an answer that did not cover damaged files, says how to accept those.
pub fn tell_of_held_damage(folder: &Folder, reporter: &Reporter) {
    if folder.holds_damage() {
        reporter.notice(notice!(
            "Some files in {} look damaged, and are still not backed up. If they open and you meant their changes: {}",
            &folder.path,
            Step::AcceptInFolder { path: quoted(&folder.path) }
        ));
    }
}

/// The recorded files of a folder.
#[derive(Default)]
pub struct Totals {
    pub files: u64,
    pub bytes: u64,
    pub missing: u64,
}

/// Blocks.
pub fn count(folder: &Folder) -> Result<Totals, Failure> {
    let (mut totals, coming) = (Totals::default(), folder.shared.coming.lock());
    folder.recorded(|path, item| {
        if let Some(here) = item.file().and_then(on_disk) {
            (totals.files, totals.bytes) = (totals.files + 1, totals.bytes + here.bytes);
        }
        totals.missing += u64::from(is_missing(item) && !coming.contains(path));
        false
    })?;
    Ok(totals)
}
