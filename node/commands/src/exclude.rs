//! `watch exclude`: what is not backed up in working and watched folders.

use std::path::Path;
use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter};
use safelight_folders::exclude::{Exclusions, fixed_list, literal};
use safelight_library::checkout::folder::Folder;
use safelight_library::watches::{Excluded, WatchSettings};
use safelight_platform::path::portable;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

const MAX_PATTERNS: usize = 1000;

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

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<ExcludedDoc>, Failure> {
        let folders = Folder::all(&app.library);
        let meant = |typed: &String| {
            let inside = folders.iter().filter_map(|folder| {
                Some((&folder.path, Path::new(typed).strip_prefix(folder.now_at()).ok()?))
            });
            let inside = inside.filter(|(_, below)| below.parent().is_some());
            let paths = inside.map(|(top, below)| Excluded {
                pattern: literal(&portable(below)),
                folder: Some(top.display().to_string()),
            });
            Some(Vec::from_iter(paths))
                .filter(|paths| !paths.is_empty())
                .unwrap_or(vec![Excluded { pattern: typed.clone(), folder: None }])
        };
        let named: Vec<Excluded> = self.patterns.iter().flat_map(meant).collect();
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
        Ok(Outcome::done(ExcludedDoc {
            excluded: WatchSettings::of(&app.engine.store).excluded,
            always: fixed_list(),
        }))
    }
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
            .map_err(|why| format!("that is no pattern: {why}"))?;
        all.extend((!remove).then_some(one));
    }
    if all.len() > MAX_PATTERNS {
        Err(format!("one computer has at most {MAX_PATTERNS} patterns"))
    } else {
        Ok(())
    }
}
