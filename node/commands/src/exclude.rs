//! `watch exclude`: what is not backed up in working and watched folders.

use std::sync::Arc;

use safelight_common::units::quoted;
use safelight_common::{Failure, Notice, Outcome, Reporter, blocking, notice};
use safelight_folders::exclude::{Exclusions, fixed_list, literal, loosely, with_wildcards};
use safelight_folders::tree::is_tombstone;
use safelight_library::checkout::folder::Folder;
use safelight_library::watches::{Excluded, WatchSettings};
use safelight_platform::path::{as_typed, portable};
use safelight_proto::journal::Item;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use walkdir::{DirEntry, WalkDir};

use crate::action::Action;
use crate::app::App;

const MAX_PATTERNS: usize = 1000;
/// The limit of the search for files that match a pattern, and are too new or too deep in a left-out folder to have records.
const MAX_SEARCHED_ENTRIES: usize = 100_000;

/// Leaves files and folders out, or takes that back. Without patterns it only lists.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct WatchExclude {
    /// Each is a whole path in a working or watched folder, or a pattern for all of them in the syntax of gitignore.
    pub patterns: Vec<String>,
    /// They are backed up again.
    pub remove: bool,
}

/// `watch exclude`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ExcludedDoc {
    /// What the owner leaves out.
    pub excluded: Vec<Excluded>,
    /// What is left out unless a pattern with `!` asks for it, kind by kind.
    pub always: Vec<String>,
}

impl Action for WatchExclude {
    type Document = ExcludedDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<ExcludedDoc>, Failure> {
        if self.patterns.len() > MAX_PATTERNS {
            return Err(Failure::usage(format!("{}; nothing was changed", too_many())));
        }
        let folders = Folder::all(&app.library);
        let known = WatchSettings::of(&app.engine.store).excluded;
        let searched = folders.clone();
        let (named, warnings) = blocking(move || {
            let mut named = Vec::new();
            let mut warnings = Vec::new();
            for typed in &self.patterns {
                let meant = interpret(typed, &searched, &known);
                if !self.remove {
                    warnings.extend(warning(typed, &meant, &searched)?);
                }
                named.extend(meant);
            }
            Ok::<_, Failure>((named, warnings))
        })
        .await?;
        if !named.is_empty() {
            let wider = Vec::from_iter(
                named.iter().filter(|one| one.is_inclusion() != self.remove).map(|one| one.folder.clone()),
            );
            WatchSettings::change(&app.library.watches, &app.engine.store, |all| {
                change(&mut all.excluded, named, self.remove)
                    .map_err(|why| Failure::usage(format!("{why}; nothing was changed")))
            })
            .await?;
            for folder in &folders {
                if wider.contains(&None) || wider.contains(&Some(folder.path.display().to_string())) {
                    folder.expect_more().await?;
                }
                folder.shared.rescan();
            }
        }
        warnings.into_iter().for_each(|warning| reporter.notice(warning));
        Ok(Outcome::done(ExcludedDoc {
            excluded: WatchSettings::of(&app.engine.store).excluded,
            always: fixed_list(),
        }))
    }
}

/// A whole path holds for the folders that it lies in, however it was quoted or copied. Anything else is a pattern for all folders.
/// Blocks.
fn interpret(typed: &str, folders: &[Folder], known: &[Excluded]) -> Vec<Excluded> {
    let as_pattern = Excluded { pattern: typed.to_owned(), folder: None };
    if known.contains(&as_pattern) {
        return vec![as_pattern];
    }
    let path = as_typed(typed.into());
    let in_folder = |folder: &Folder| {
        let below = path.strip_prefix(folder.now_at()).ok().filter(|below| below.parent().is_some())?;
        let folder = Some(folder.path.display().to_string());
        let exact = Excluded { pattern: literal(&portable(below)), folder };
        // A name may have a `*` in it.
        Some(if path.exists() || known.contains(&exact) {
            exact
        } else {
            Excluded { pattern: with_wildcards(&portable(below)), ..exact }
        })
    };
    let paths = Vec::from_iter(folders.iter().filter_map(in_folder));
    if paths.is_empty() { vec![as_pattern] } else { paths }
}

/// Whether one of the `patterns` matches anything that its folders have now, or had at their last scan. Blocks.
fn has_match(patterns: &[Excluded], folders: &[Folder]) -> Result<bool, Failure> {
    for folder in folders {
        let settings = WatchSettings { excluded: patterns.to_vec(), ..WatchSettings::default() };
        let own = settings.patterns_of(&folder.path);
        // An invalid pattern is refused later.
        let Some(rules) = Exclusions::new(&own).ok().filter(|_| !own.is_empty()) else { continue };
        let mut is_recorded = false;
        folder.recorded(|key, item| {
            is_recorded =
                is_recorded || (!is_tombstone(key) && rules.matches(key, matches!(item, Item::Folder(_))));
            false
        })?;
        let top = folder.now_at();
        let is_match = |entry: DirEntry| {
            let below = entry.path().strip_prefix(&top).unwrap_or(entry.path());
            rules.matches(&portable(below), entry.file_type().is_dir())
        };
        let entries = WalkDir::new(&top).min_depth(1).into_iter().flatten();
        if is_recorded || (folder.is_here() && entries.take(MAX_SEARCHED_ENTRIES).any(is_match)) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Says if a pattern misses the files that it seems to name. A better one is only proposed, since a guess must not leave files out
/// of the backup. Blocks.
fn warning(typed: &str, meant: &[Excluded], folders: &[Folder]) -> Result<Option<Notice>, Failure> {
    let matches = has_match(meant, folders)?;
    let has_brackets = meant.iter().all(|one| one.folder.is_none()) && typed.contains(['[', '{']);
    if matches && !has_brackets {
        return Ok(None);
    }
    let guess = loosely(typed).map(|pattern| Excluded { pattern, folder: None });
    let is_guess_better = has_match(guess.as_slice(), folders)?;
    let guess = guess.filter(|_| is_guess_better).map(|guess| quoted(guess.pattern.as_ref()));
    let typed = quoted(typed.as_ref());
    Ok(match (matches, guess) {
        (true, None) => None,
        (true, Some(guess)) => Some(notice!(
            "pattern-has-brackets",
            "Square brackets in a pattern match any one of the characters inside, so {} does not match files \
             with exactly that name. To exclude those files, remove this pattern and use: {}",
            typed,
            guess
        )),
        (false, Some(guess)) => Some(notice!(
            "pattern-matches-nothing",
            "The pattern {} matches nothing in your folders now. To leave out that name wherever it occurs, use: {}",
            typed,
            guess
        )),
        (false, None) => Some(notice!(
            "pattern-matches-nothing",
            "The pattern {} matches nothing in your folders now. Check its upper and lower case, or give the whole path of \
             something inside a protected folder.",
            typed
        )),
    })
}

fn too_many() -> String {
    format!("a computer can have up to {MAX_PATTERNS} patterns")
}

fn change(all: &mut Vec<Excluded>, named: Vec<Excluded>, remove: bool) -> Result<(), String> {
    for one in named {
        let is_it = |known: &mut Excluded| {
            *known == one || (remove && one.folder.is_none() && known.pattern == one.pattern)
        };
        if all.extract_if(.., is_it).count() == 0 && remove {
            return Err(format!("'{}' is not among your patterns", one.pattern));
        }
        Exclusions::new(std::slice::from_ref(&one.pattern))
            .map_err(|why| format!("that is not a valid pattern: {why}"))?;
        all.extend((!remove).then_some(one));
    }
    if all.len() > MAX_PATTERNS { Err(too_many()) } else { Ok(()) }
}
