//! Puts each part of another studio's set-up to work here, and says what came of it.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Failure, Step, blocking, notice, wall_millis};
use safelight_engine::settings::list::{KEEP_LOCAL, Kind, NONE, SETTINGS, WORKING_FOLDER};
use safelight_engine::settings::{check, web, working_folder};
use safelight_library::checkout::staging::is_marked;
use safelight_library::landing::folders::{self, Folder};
use safelight_library::store::with_store;
use safelight_library::watches::{self, CardWatch, WatchSettings, WatchedFolder};
use safelight_library::{Library, naming};
use serde::Deserialize;
use serde_json::Value;

use super::copy::{Parts, WAYS};
use super::folders::FormerFolder;
use super::taken::Taken;
use super::{Heir, TakeoverDoc, omissions};
use crate::alerts::ways::Way;

/// All that holds no secret.
pub async fn settings(
    library: &Arc<Library>,
    parts: &Parts,
    taken: &mut Taken,
    done: &mut TakeoverDoc,
) -> Result<(), Failure> {
    if set_unless_set(library, naming::KEY, parts.text(naming::KEY)).await? {
        done.taken.push("your naming rules".into());
    }
    omissions::take_patterns(library, parts, taken, done).await?;
    omissions::end_outdated_thinning(library, parts, taken, done).await?;
    let former = FormerFolder::in_setup(parts);
    with_store(&library.engine, |store| {
        let taken_over_ms = Some(wall_millis());
        former.into_iter().try_for_each(|folder| {
            FormerFolder { was_away: !folder.is_there(), taken_over_ms, ..folder }.keep(store)
        })
    })
    .await?;
    working(library, parts, done).await?;
    watched(library, parts, taken, done).await?;
    landings(library, parts, taken, done).await?;
    pages(library, parts, done).await
}

/// Whether the setting has this value now.
async fn set_unless_set(library: &Library, key: &'static str, value: Option<&str>) -> Result<bool, Failure> {
    let Some(value) = value.map(str::to_owned) else { return Ok(false) };
    match library.engine.store.setting(key) {
        Some(own) => Ok(own == value),
        None => with_store(&library.engine, move |store| store.set(key, &value)).await.map(|()| true),
    }
}

async fn exists(path: &Path, is_there: fn(&Path) -> bool) -> bool {
    let path = path.to_owned();
    blocking(move || is_there(&path)).await
}

async fn working(library: &Library, parts: &Parts, done: &mut TakeoverDoc) -> Result<(), Failure> {
    let Some(path) = parts.text(WORKING_FOLDER).filter(|path| *path != NONE) else { return Ok(()) };
    done.working_folder = Some(path.to_owned());
    // Only its mark tells the folder from another of this name, or from a drive that is not mounted.
    if exists(Path::new(path), is_marked).await && set_unless_set(library, WORKING_FOLDER, Some(path)).await?
    {
        done.taken.push(format!("the working folder {}", plain(path)));
    } else if working_folder(&library.engine.store).is_none() {
        let advice = notice!(
            "folder-unwatched",
            "the working folder was {}. Choose its location on this computer: {}. Then restore its files: {}",
            plain(path),
            Step::WorkingFolder,
            Step::RestoreWorking
        );
        done.to_do.push(advice);
    }
    match parts.text(KEEP_LOCAL) {
        span if working_folder(&library.engine.store).is_some() => {
            set_unless_set(library, KEEP_LOCAL, span).await.map(drop)?
        }
        span => done.to_do.extend(span.map(|span| {
            notice!(
                "recent shoots were kept in the working folder for {}. Once you have a working folder: {}",
                public(&span),
                Step::Setting { key: KEEP_LOCAL.into() }
            )
        })),
    }
    Ok(())
}

async fn watched(
    library: &Library,
    parts: &Parts,
    taken: &mut Taken,
    done: &mut TakeoverDoc,
) -> Result<(), Failure> {
    /// A path of another system is none here, and must not cost the rest.
    #[derive(Deserialize)]
    struct Theirs {
        folders: Vec<Value>,
        cards: Option<CardWatch>,
    }
    let Some(Theirs { folders, cards }) = parts.get(watches::KEY) else { return Ok(()) };
    let own: WatchSettings = library.engine.store.document(watches::KEY);
    let mut found = Vec::new();
    for folder in folders {
        let text = |key: &str| folder[key].as_str().unwrap_or_default().to_owned();
        let former = FormerFolder {
            path: text("path"),
            shoot: Some(text("shoot")),
            shoot_per_folder: folder["shoot_per_folder"] == true,
            ..FormerFolder::default()
        };
        match WatchedFolder::deserialize(&folder) {
            Ok(folder) if exists(folder.path.as_path(), Path::is_dir).await => {
                let path = folder.path.as_path().display().to_string();
                let is_here = own.folders.iter().any(|known| known.path == folder.path);
                if taken.admit(
                    ("watched", &path),
                    is_here,
                    format!("the watched folder {}", plain(&path)),
                    done,
                ) {
                    found.push(folder);
                }
            }
            _ => done.to_do.push(notice!(
                "folder-unwatched",
                "the watched folder {} was not found here. Restore it from its history: {}. Then watch it again: {}",
                plain(&former.path),
                Step::History,
                former.step()
            )),
        }
    }
    let told = "importing cards when they are plugged in";
    let cards = cards.filter(|_| taken.admit(("cards", ""), own.cards.is_some(), told.into(), done));
    WatchSettings::change(&library.watches, &library.engine.store, |own| {
        found.retain(|folder| own.folders.iter().all(|known| known.path != folder.path));
        own.folders.append(&mut found);
        own.cards = own.cards.take().or(cards);
        Ok(())
    })
    .await
}

async fn landings(
    library: &Library,
    parts: &Parts,
    taken: &mut Taken,
    done: &mut TakeoverDoc,
) -> Result<(), Failure> {
    let Some(mut theirs) = parts.get::<Vec<Folder>>(folders::KEY) else { return Ok(()) };
    let own: Vec<Folder> = library.engine.store.document(folders::KEY);
    theirs.retain(|Folder { name, .. }| {
        let is_here = own.iter().any(|known| known.name == *name);
        taken.admit(
            ("landing", name),
            is_here,
            format!("the landing folder {} for phones", plain(name)),
            done,
        )
    });
    library
        .landing
        .change_folders(move |own| {
            theirs.retain(|folder| own.iter().all(|known| known.name != folder.name));
            own.append(&mut theirs);
            own.sort_by(|a, b| a.name.cmp(&b.name));
            Ok(())
        })
        .await
}

/// How the pages are reached from the network, and through a gateway.
async fn pages(library: &Library, parts: &Parts, done: &mut TakeoverDoc) -> Result<(), Failure> {
    let mut taken = Vec::new();
    for setting in SETTINGS.iter().filter(|setting| web::has(setting.key)) {
        let Some(value) = parts.text(setting.key).filter(|value| *value != setting.default) else { continue };
        let is_file = matches!(setting.kind, Kind::File);
        if check(setting.kind, value).is_err()
            || (is_file && !exists(&PathBuf::from(value), Path::is_file).await)
        {
            done.to_do.push(notice!(
                "{} is not on this computer. Copy it here, and set its path: {}",
                public(&plain(value)),
                Step::Setting { key: setting.key.into() }
            ));
        } else if set_unless_set(library, setting.key, Some(value)).await? {
            taken.push(setting.key);
        }
    }
    for key in [web::WELCOME, web::SENDER] {
        set_unless_set(library, key, parts.text(key)).await?;
    }
    done.taken.extend(taken.contains(&web::GATEWAY).then(|| "the gateway for clients".to_owned()));
    done.taken.extend(taken.iter().any(|key| *key != web::GATEWAY).then(|| {
        "access from other devices. Give this computer the name or address that the old one had".to_owned()
    }));
    Ok(())
}

/// Without `taken` it is not known which of them the owner has removed here, so none is added.
pub async fn alerts(heir: Heir<'_>, parts: &Parts, mut taken: Option<&mut Taken>, done: &mut TakeoverDoc) {
    for Way { name, how, .. } in parts.get::<Vec<Way>>(WAYS).unwrap_or_default() {
        let shown = plain(&name);
        let key = name.clone();
        let is_new = taken.as_ref().is_some_and(|taken| !taken.has(("alerts", &key)));
        let notifier = Arc::clone(heir.notifier);
        let target = how.target(&heir.library.engine.library_id, &heir.library.engine.me);
        let works = blocking(move || {
            notifier.ways().iter().any(|way| way.how == how)
                || (is_new && notifier.add(Some(&name), how, target).is_ok())
        });
        if works.await {
            done.taken.push(format!("alerts by {shown}"));
            if let Some(taken) = &mut taken {
                taken.note(("alerts", &key));
            }
        } else if is_new {
            done.to_do.push(notice!(
                "alerts by {} could not be added here: `{}`",
                public(&shown),
                Step::AddAlert
            ));
        } else {
            done.to_do.push(notice!(
                "alerts by {} are off. To turn them on again: {}",
                public(&shown),
                Step::AddAlert
            ));
        }
    }
}
