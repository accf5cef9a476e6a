//! Brings the whole library back after a loss: the folders that the editor knows, and shoot by shoot what lay in none of them.

use std::collections::HashSet;
use std::sync::Arc;

use safelight_common::{Content, Failure, Outcome, RawPath, Reporter, blocking};
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_folders::history::History;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence, Subject};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::export::{Export, complete, open_target};
use super::{FolderChoice, Studios, all};
use crate::checkout::contents::Sources;
use crate::checkout::origins::history_path;
use crate::lookup::custody::{Custody, custody, is_recoverable};
use crate::restore::document::RestoreDoc;
use crate::restore::files::Folders;
use crate::restore::in_folders::InFolders;
use crate::restore::{Restore, restore_with};
use crate::shoots::{list_shoots, title};
use crate::store::with_store;
use crate::watches::WatchSettings;

/// Brings back all folders as they last were, and the latest versions of all other files in a folder for each shoot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RestoreEverything {
    /// The folder to fill, absolute.
    pub to: RawPath,
    /// These shoots come first, in this order.
    #[serde(default)]
    pub first: Vec<String>,
}

pub async fn restore_everything(
    engine: &Arc<Engine>,
    RestoreEverything { to, first }: RestoreEverything,
    reporter: &Reporter,
) -> Result<Outcome<RestoreDoc>, Failure> {
    let _busy = engine.scrubs.busy();
    let mut in_folders = InFolders::default();
    let exports = exports(engine, &mut in_folders.names, reporter).await?;
    let items = || exports.iter().flat_map(Export::items);
    let sources = Sources::of(engine, items().collect()).await?;
    let unlisted = items().filter(|file| !sources.located.contains_key(&file.hash));
    let unlisted = custody(engine, unlisted.map(Content::of_item).collect(), is_recoverable).await?;
    // Only a file that lay there to the last can have been on its way. Any other that the library lacks was deleted from it.
    let was_deleted = |file: &FileItem| {
        unlisted
            .get(&file.hash)
            .is_some_and(|custody| *custody == Custody::Deleted || file.presence != Presence::There)
    };
    let shoots: HashSet<String> = list_shoots(engine).await?.iter().map(title).collect();
    let mut of_folders = RestoreDoc::default();
    for export in &exports {
        for (path, item) in export.at.files(&export.tree).filter(|(_, item)| !was_deleted(item)) {
            let Some(file) = export.file(path, item, &sources, &mut of_folders) else { continue };
            let shoot =
                Some(normal_name(&item.shoot)).filter(|name| shoots.contains(name)).unwrap_or_default();
            in_folders.files.entry((shoot, file.wanted.hash)).or_default().push(file);
        }
    }
    let working = exports.iter().find(|export| export.at.history.subject == Subject::Working);
    let working_copy =
        working.map(|export| to.as_path().join(export.below.trim_end_matches('/')).display().to_string());
    let top = to.clone();
    let made = blocking(move || {
        let target = open_target(&top)?;
        exports.iter().for_each(|export| export.make_folders(&target, &mut of_folders));
        Ok::<_, Failure>((of_folders, exports))
    });
    let (of_folders, exports) = made.await?;
    let request = Restore { first, latest: true, ..Restore::all(to.clone()) };
    let document = restore_with(engine, request, in_folders, reporter).await?;
    let mut document = complete(to, exports, Default::default(), document, reporter.clone()).await?;
    document.working_copy = working_copy;
    document.files_failed.extend(of_folders.files_failed);
    Ok(Outcome::judged(document.files_failed.is_empty(), document))
}

/// The last moment of each folder that has anything of its own. A computer that replaces another has the same folders once more.
async fn exports(
    engine: &Arc<Engine>,
    names: &mut Folders,
    reporter: &Reporter,
) -> Result<Vec<Export>, Failure> {
    let (histories, studios) = all(engine).await?;
    let mut found = Vec::new();
    // The latest come first. It only fails where no folder has a history.
    let mut moments = FolderChoice::default().among(&histories, &studios).unwrap_or_default();
    moments.sort_by_key(|at| at.history.subject != Subject::Working);
    for at in moments {
        let is_its_past =
            |history: &&History| (history.studio, &history.folder) == (at.history.studio, &at.history.folder);
        let was_working =
            histories.iter().filter(is_its_past).any(|history| history.subject == Subject::Working);
        let mut export = Export { tree: at.tree(engine).await?, at, below: String::new() };
        export.include_freed();
        if leave_files_of_renamed(engine, &mut export, &found).await? {
            if export.items().next().is_some() {
                reporter.notice(format!(
                    "{} was later renamed. Only files that the renamed folder never had are restored under this name.",
                    export.at.path()
                ));
            }
        } else if was_working
            && leave_moved_files(&mut export, &found, &studios)
            && export.items().next().is_some()
        {
            reporter.notice(format!(
                "From your former working folder {}, only files that the later one lacks are restored.",
                export.at.path()
            ));
        }
        found.push(export);
    }
    let mut exports: Vec<Export> = Vec::new();
    found.sort_by_cached_key(|export| std::cmp::Reverse(export.items().count()));
    for export in found {
        let is_same = |other: &Export| other.at.name() == export.at.name() && has_all(other, &export);
        if export.items().next().is_some() && !exports.iter().any(is_same) {
            let export = Export { below: names.name(&export.at.name()) + "/", ..export };
            export.announce(&studios, reporter);
            export.tell_of_exceptions(&export.at.inherited_damage(engine).await?, reporter);
            exports.push(export);
        }
    }
    Ok(exports)
}

/// If most of a working folder went on in a `later` one, on a new disk or computer, takes those files out of it; whether it did.
fn leave_moved_files(former: &mut Export, later: &[Export], studios: &Studios) -> bool {
    let old = &former.at.history;
    let follows = |later: &&Export| {
        let new = &later.at.history;
        new.subject == Subject::Working
            && (old.studio == new.studio
                || [old, new].iter().all(|history| studios.own.contains(&history.studio)))
    };
    let moved: HashSet<_> =
        later.iter().filter(follows).flat_map(Export::items).map(|file| file.hash).collect();
    let has_moved =
        2 * former.items().filter(|file| moved.contains(&file.hash)).count() > former.items().count();
    if has_moved {
        former.tree.retain(|_, item| matches!(item, Item::File(file) if !moved.contains(&file.hash)));
    }
    has_moved
}

/// If a folder is no longer protected, and a `later` one of its studio began with most of its files at their paths, takes those
/// files out of it; whether it did. The later one has them, or what the owner has made of them.
async fn leave_files_of_renamed(
    engine: &Engine,
    former: &mut Export,
    later: &[Export],
) -> Result<bool, Failure> {
    let old = &former.at.history;
    let is_protected = old.studio == engine.me
        && WatchSettings::protected(&engine.store).iter().any(|path| history_path(path) == old.folder);
    let successors = later.iter().map(|export| &export.at.history);
    let successors =
        successors.filter(|new| new.studio == old.studio && new.began_ms > former.at.mark.time_ms);
    let successors = Vec::from_iter(successors.map(|new| new.id));
    if is_protected || old.subject != Subject::Watched || successors.is_empty() {
        return Ok(false);
    }
    let own = Vec::from_iter(former.at.files(&former.tree).map(|(path, file)| (path.clone(), file.hash)));
    let count = own.len();
    let went_on = with_store(engine, move |store| {
        let keys = store.keys_with(&own.iter().map(|(_, content)| *content).collect())?;
        let found_in = |history| {
            let has_had = |(path, content): &&(Vec<u8>, Hash)| {
                let past = keys.get(history).and_then(|keys| keys.get(path)).into_iter().flatten();
                past.filter_map(|(_, item)| item.as_ref()?.file()).any(|file| file.hash == *content)
            };
            HashSet::<_>::from_iter(own.iter().filter(has_had).map(|(path, _)| path.clone()))
        };
        Ok(successors.iter().map(found_in).find(|paths| 2 * paths.len() > count))
    });
    let Some(went_on) = went_on.await? else { return Ok(false) };
    former.tree.retain(|path, item| item.file().is_some() && !went_on.contains(path));
    Ok(true)
}

fn has_all(whole: &Export, part: &Export) -> bool {
    let files: HashSet<_> = whole.at.files(&whole.tree).map(|(path, file)| (path, file.hash)).collect();
    part.at.files(&part.tree).all(|(path, file)| files.contains(&(path, file.hash)))
}
