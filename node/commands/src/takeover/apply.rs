//! Puts each part of another studio's set-up to work here, and says what came of it.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::units::{counted, plain};
use safelight_common::{Failure, Step, advice, blocking, wall_millis};
use safelight_engine::settings::list::{KEEP_LOCAL, Kind, NONE, SETTINGS, WORKING_FOLDER};
use safelight_engine::settings::{check, web, working_folder};
use safelight_library::landing::folders::{self, Folder};
use safelight_library::store::with_store;
use safelight_library::watches::{self, CardWatch, WatchSettings, WatchedFolder};
use safelight_library::working::staging::is_marked;
use safelight_library::{Library, naming};
use safelight_store::db::links::{Link, SentFile};
use safelight_store::sealed::{AUTHORITY, AUTHORITY_FOUNDER, Sealed};
use serde::Deserialize;
use serde_json::Value;
use zeroize::Zeroizing;

use super::copy::{CERTIFICATE_AUTHORITY, LINK, LINK_FILES, PEOPLE, Parts, WAYS};
use super::{Heir, TakeoverDoc};
use crate::accounts::Roster;
use crate::alerts::ways::Way;

pub async fn all(
    heir: Heir<'_>,
    parts: Parts,
    is_stolen: bool,
    done: &mut TakeoverDoc,
) -> Result<(), Failure> {
    let library = heir.library;
    if set_unless_set(library, naming::KEY, parts.text(naming::KEY)).await? {
        done.taken.push("your naming rules".into());
    }
    working(library, &parts, done).await?;
    watched(library, &parts, done).await?;
    landings(library, &parts, done).await?;
    pages(library, &parts, done).await?;
    let links = parts.0.keys().filter(|key| key.starts_with(LINK)).filter_map(|key| parts.get::<Link>(key));
    let links: Vec<Link> = links.filter(|link| link.expires_ms > wall_millis()).collect();
    let (roster, ways): (Roster, Vec<Way>) =
        (parts.get(PEOPLE).unwrap_or_default(), parts.get(WAYS).unwrap_or_default());
    if is_stolen {
        let ended = [
            (
                links.len(),
                advice!(
                    "{} ended, since a thief may know them. Send new ones",
                    counted(links.len() as u64, "client link has", "client links have")
                ),
            ),
            (
                roster.people.len(),
                advice!(
                    "{} cannot sign in any more. Give them new passwords: `{}`",
                    names(&roster),
                    Step::People
                ),
            ),
            (
                ways.len(),
                advice!(
                    "alerts are off. Change the passwords and topics that they used, then set them up again: `{}`",
                    Step::AddAlert
                ),
            ),
            (
                usize::from(parts.0.contains_key(CERTIFICATE_AUTHORITY)),
                "remove the old Safelight certificate from every phone, and install this computer's".into(),
            ),
        ];
        done.to_do.extend(ended.into_iter().filter(|(count, _)| *count > 0).map(|(_, advice)| advice));
        return Ok(());
    }
    if !roster.people.is_empty() {
        done.taken.push(format!("people who can sign in: {}", names(&roster)));
        heir.people
            .change(|own| {
                own.adopt(roster);
                Ok(())
            })
            .await?;
    }
    alerts(heir, ways, done).await;
    secrets(library, parts, links, done).await
}

fn names(roster: &Roster) -> String {
    plain(&roster.people.iter().map(|person| person.name.as_str()).collect::<Vec<_>>().join(", "))
}

/// Whether the setting has this value now.
async fn set_unless_set(library: &Library, key: &'static str, value: Option<&str>) -> Result<bool, Failure> {
    let Some(value) = value.map(str::to_owned) else { return Ok(false) };
    match library.store.setting(key) {
        Some(own) => Ok(own == value),
        None => with_store(library, move |store| store.set(key, &value)).await.map(|()| true),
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
    } else if working_folder(&library.store).is_none() {
        let advice = advice!(
            "the working folder was {}. Say where it is to be here with `{}`; then `{}` puts every file back at its path",
            plain(path),
            Step::WorkingFolder,
            Step::RestoreWorking
        );
        done.to_do.push(advice);
    }
    match parts.text(KEEP_LOCAL) {
        span if working_folder(&library.store).is_some() => {
            set_unless_set(library, KEEP_LOCAL, span).await.map(drop)?
        }
        span => done.to_do.extend(span.map(|span| {
            advice!(
                "recent shoots were kept in the working folder for {}. Once there is one: `{}`",
                span,
                Step::Setting { key: KEEP_LOCAL.into() }
            )
        })),
    }
    Ok(())
}

async fn watched(library: &Library, parts: &Parts, done: &mut TakeoverDoc) -> Result<(), Failure> {
    /// A path of another system is none here, and must not cost the rest.
    #[derive(Deserialize)]
    struct Theirs {
        folders: Vec<Value>,
        cards: Option<CardWatch>,
    }
    let Some(Theirs { folders, cards }) = parts.get(watches::KEY) else { return Ok(()) };
    let mut found = Vec::new();
    for folder in folders {
        let text = |key: &str| folder[key].as_str().unwrap_or_default().to_owned();
        match WatchedFolder::deserialize(&folder) {
            Ok(folder) if exists(folder.path.as_path(), Path::is_dir).await => {
                done.taken.push(format!("the watched folder {}", plain(&folder.path.as_path().display().to_string())));
                found.push(folder);
            }
            _ => done.to_do.push(advice!("the watched folder {} is not on this computer. `{}` lists it among the folders that can come back; then watch it again with `{}`", plain(&text("path")), Step::History, Step::WatchFolder { shoot: text("shoot") })),
        }
    }
    done.taken.extend(cards.as_ref().map(|_| "taking in cards when they are plugged in".to_owned()));
    WatchSettings::change(&library.watches, &library.store, |own| {
        found.retain(|folder| own.folders.iter().all(|known| known.path != folder.path));
        own.folders.append(&mut found);
        own.cards = own.cards.take().or(cards);
        Ok(())
    })
    .await
}

async fn landings(library: &Library, parts: &Parts, done: &mut TakeoverDoc) -> Result<(), Failure> {
    let Some(mut theirs) = parts.get::<Vec<Folder>>(folders::KEY) else { return Ok(()) };
    done.taken
        .extend(theirs.iter().map(|folder| format!("the landing folder {} for phones", plain(&folder.name))));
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
            done.to_do.push(advice!(
                "{} is not on this computer. Bring it here and name it with `{}`",
                plain(value),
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
    done.taken.extend(taken.iter().any(|key| *key != web::GATEWAY).then(|| "how the pages are reached from other devices. Give this computer the name or address that the old one had".to_owned()));
    Ok(())
}

async fn alerts(heir: Heir<'_>, ways: Vec<Way>, done: &mut TakeoverDoc) {
    for Way { name, how, .. } in ways {
        let (notifier, engine, shown) =
            (Arc::clone(heir.notifier), Arc::clone(&heir.library.engine), plain(&name));
        let added = blocking(move || {
            let target = how.target(&engine.library_id, &engine.me);
            notifier.ways().iter().any(|way| way.how == how) || notifier.add(Some(&name), how, target).is_ok()
        });
        match added.await {
            true => done.taken.push(format!("alerts by {shown}")),
            false => {
                done.to_do.push(advice!("alerts by {} could not be added here: `{}`", shown, Step::AddAlert))
            }
        }
    }
}

async fn secrets(
    library: &Library,
    parts: Parts,
    links: Vec<Link>,
    done: &mut TakeoverDoc,
) -> Result<(), Failure> {
    done.taken
        .extend((!links.is_empty()).then(|| counted(links.len() as u64, "client link", "client links")));
    let authority = parts
        .get::<(String, String)>(CERTIFICATE_AUTHORITY)
        .map(|(founder, pem)| (founder, Zeroizing::new(pem)));
    done.taken.extend(authority.as_ref().map(|_| "the certificate that your phones trust".to_owned()));
    let store = Arc::clone(&library.store);
    with_store(library, move |_| {
        for link in links {
            let files = parts
                .0
                .get(&format!("{LINK_FILES}{}", link.id))
                .map(|bytes| SentFile::decode(bytes))
                .unwrap_or_default();
            if store.link(&link.id)?.is_none() {
                store.add_link(&link, &files)?;
            }
        }
        let Some((founder, pem)) = authority else { return Ok(()) };
        store.set(AUTHORITY_FOUNDER, &founder)?;
        Sealed::open(&store)?.put(AUTHORITY, "", &pem)
    })
    .await
}
