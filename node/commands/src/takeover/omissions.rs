//! Exclusions and the thinning of versions omit work, so they must not outlive the owner's choice or spread beyond it.
//!
//! Both can come from a restored data folder or from another studio's set-up. Wherever the owner's choice is in doubt, less is omitted.

use std::sync::Arc;

use safelight_common::units::plain;
use safelight_common::{Failure, Notice, Step, notice};
use safelight_folders::tree::Tree;
use safelight_library::Library;
use safelight_library::checkout::folder::Folder;
use safelight_library::store::with_store;
use safelight_library::thinning::{self, Chosen, Keep};
use safelight_library::watches::{self, Excluded, WatchSettings};
use safelight_proto::journal::Moment;
use serde::Deserialize;

use super::TakeoverDoc;
use super::copy::Parts;
use super::taken::Taken;

/// Kinds of parts in [`Taken`].
const EXCLUSION: &str = "excluded";
const THINNING: &str = "thinning";
const THINNING_POLICY: &str = "thinning policy";

/// Reads only the patterns, since the folders beside them may have paths of another system.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Patterns {
    excluded: Vec<Excluded>,
}

/// Ends the omissions that were changed in `moment`, which a restored data folder has forgotten.
pub(super) async fn merge_later(library: &Arc<Library>, moment: &Moment) -> Result<(), Failure> {
    let has_changed = |key: &str| moment.changes.iter().any(|(changed, _)| changed == key.as_bytes());
    let values: Tree = moment.changes.iter().cloned().filter_map(|(key, item)| Some((key, item?))).collect();
    let later = with_store(&library.engine, move |store| Parts::open(store, values)).await?;
    if has_changed(watches::KEY) {
        let Patterns { excluded } = later.get(watches::KEY).unwrap_or_default();
        if change_patterns(library, |own| *own = widest(own, &excluded)).await? {
            tracing::warn!(
                "the data folder was restored, and exclusions that were removed since are removed again"
            );
        }
    }
    let own = Chosen::of(&library.engine.store).keep;
    if has_changed(thinning::KEY) && own.is_some() && own != later.get(thinning::KEY) {
        tracing::warn!(
            "the data folder was restored, and thinning is off because its policy has changed since"
        );
        set_thinning(library, None).await?;
    }
    Ok(())
}

/// Takes over another studio's patterns, and removes those that were taken over earlier and that it no longer has.
///
/// Must run before its folders are protected here. If this computer has folders already, a new exclusion would stop the backup of
/// their files, so it is only reported.
pub(super) async fn take_patterns(
    library: &Arc<Library>,
    parts: &Parts,
    taken: &mut Taken,
    done: &mut TakeoverDoc,
) -> Result<(), Failure> {
    let Some(Patterns { excluded: theirs }) = parts.get(watches::KEY) else { return Ok(()) };
    let has_folders = !WatchSettings::protected(&library.engine.store).is_empty();
    let name = |one: &Excluded| format!("{one:?}");
    change_patterns(library, |own| {
        let was_removed_there = |one: &mut Excluded| {
            !one.is_inclusion() && !theirs.contains(one) && taken.forget((EXCLUSION, &name(one)))
        };
        for one in own.extract_if(.., was_removed_there) {
            done.taken.push(format!("backing up {} again", plain(&one.pattern)));
        }
        for one in &theirs {
            if own.contains(one) {
                continue;
            }
            let told = format!("leaving out {}", plain(&one.pattern));
            if has_folders && !one.is_inclusion() && !taken.has((EXCLUSION, &name(one))) {
                done.to_do.push(not_taken(one));
            } else if taken.admit((EXCLUSION, &name(one)), false, told, done) {
                own.push(one.clone());
            }
        }
    })
    .await
    .map(drop)
}

fn not_taken(one: &Excluded) -> Notice {
    notice!(
        "{} was excluded there. It is backed up here, because this computer already protects folders. To exclude \
         it here too: {}",
        plain(&one.pattern),
        Step::Exclude
    )
}

/// Takes over another studio's thinning, unless this computer has its own.
pub(super) async fn take_thinning(
    library: &Arc<Library>,
    parts: &Parts,
    taken: &mut Taken,
    done: &mut TakeoverDoc,
) -> Result<(), Failure> {
    let Some(theirs) = parts.get::<Keep>(thinning::KEY) else { return Ok(()) };
    if Chosen::of(&library.engine.store).keep.is_none()
        && taken.admit((THINNING, ""), false, "thinning out old versions".into(), done)
    {
        taken.note((THINNING_POLICY, &policy_name(theirs)));
        set_thinning(library, Some(theirs)).await?;
    }
    Ok(())
}

/// Turns off thinning that was taken over from a studio which has changed or ended it since.
pub(super) async fn end_outdated_thinning(
    library: &Arc<Library>,
    parts: &Parts,
    taken: &mut Taken,
    done: &mut TakeoverDoc,
) -> Result<(), Failure> {
    let Some(own) = Chosen::of(&library.engine.store).keep else { return Ok(()) };
    if parts.get(thinning::KEY) != Some(own) && taken.forget((THINNING_POLICY, &policy_name(own))) {
        taken.forget((THINNING, ""));
        set_thinning(library, None).await?;
        done.taken.push("the end of the earlier thinning of old versions".into());
    }
    Ok(())
}

fn policy_name(keep: Keep) -> String {
    format!("{} {} {}", keep.all_seconds, keep.daily_seconds, keep.weekly_seconds)
}

async fn set_thinning(library: &Arc<Library>, keep: Option<Keep>) -> Result<(), Failure> {
    with_store(&library.engine, move |store| {
        store.keep_document(thinning::KEY, &Chosen { keep, ..Chosen::of(store) })
    })
    .await
}

/// Returns whether the patterns have changed. Each folder then counts as not backed up until it has been scanned again.
async fn change_patterns(
    library: &Arc<Library>,
    change: impl FnOnce(&mut Vec<Excluded>),
) -> Result<bool, Failure> {
    let mut has_changed = false;
    WatchSettings::change(&library.watches, &library.engine.store, |settings| {
        let before = settings.excluded.clone();
        change(&mut settings.excluded);
        has_changed = settings.excluded != before;
        Ok(())
    })
    .await?;
    if has_changed {
        for folder in Folder::all(library) {
            library.backlog.add_unscanned(&folder.path);
            folder.expect_more().await?;
            folder.shared.rescan();
        }
    }
    Ok(has_changed)
}

/// Patterns that leave out only what both lists leave out. The last match wins, so those that ask for files go last.
fn widest(own: &[Excluded], other: &[Excluded]) -> Vec<Excluded> {
    if own == other {
        return own.to_vec();
    }
    let shared = own.iter().filter(|one| !one.is_inclusion() && other.contains(one));
    let new = other.iter().filter(|one| !own.contains(one));
    shared.chain(own.iter().chain(new).filter(|one| one.is_inclusion())).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(patterns: &[&str]) -> Vec<Excluded> {
        patterns.iter().map(|pattern| Excluded { pattern: (*pattern).into(), folder: None }).collect()
    }

    #[test]
    fn a_merge_keeps_shared_exclusions_and_every_inclusion() {
        let own = list(&["!keep.tif", "*.tif", "Exports"]);
        let other = list(&["*.tif", "Private", "!*.lrdata", "!keep.tif"]);
        assert_eq!(widest(&own, &other), list(&["*.tif", "!keep.tif", "!*.lrdata"]));
        assert_eq!(widest(&own, &own), own);
    }
}
