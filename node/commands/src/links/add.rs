//! `send`: makes a link.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use data_encoding::HEXLOWER;
use safelight_common::units::counted;
use safelight_common::{Failure, Outcome, PhraseText, Reporter, blocking, random, wall_millis};
use safelight_engine::rights::studio_only;
use safelight_engine::settings::web::SENDER;
use safelight_library::browse::{album, index};
use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_library::restore::filter::Pattern;
use safelight_library::shoots::{shoot_of, title};
use safelight_library::store::with_store;
use safelight_store::db::links::{Link, SentFile};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::sent::sent_file;
use super::{ClientLinkDoc, LinkError, document, has_expired, normal_password, working};
use crate::accounts::passwords;
use crate::action::Action;
use crate::app::App;

/// Links that work at one time.
const MAX_LINKS: usize = 1000;
/// Ten years.
const MAX_SECONDS: u64 = 3653 * 24 * 3600;
const MAX_PASSWORD_BYTES: usize = 256;
const MAX_FROM_CHARS: usize = 100;
pub const MAX_MESSAGE_CHARS: usize = 2000;

/// Makes a link for a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LinkAdd {
    /// The shoot, by its exact name or its id.
    pub shoot: String,
    /// Paths or globs as `files` lists them; none for all that the shoot has now.
    #[serde(default)]
    pub files: Vec<String>,
    /// What the client has to type.
    pub password: Option<PhraseText>,
    /// How long it works.
    pub expires_seconds: u64,
    /// How many downloads it allows.
    pub max_downloads: Option<u64>,
    /// The studio's name above the gallery: empty for none, null for that of the last link.
    #[serde(default)]
    pub from: Option<String>,
    /// A few words for the client.
    #[serde(default)]
    pub message: Option<String>,
    /// The path of the file whose picture heads the gallery; null for the first.
    #[serde(default)]
    pub cover: Option<String>,
    /// Leaves the files at the gateway, so that the link works while this computer is off.
    #[serde(default)]
    pub leave: bool,
}

impl Action for LinkAdd {
    type Document = ClientLinkDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<ClientLinkDoc>, Failure> {
        studio_only(&app.engine, "send photos to clients")?;
        let password = self.password.as_ref().map(|typed| normal_password(typed.as_str()));
        self.check(password.as_deref())?;
        if working(&app.engine).await?.len() >= MAX_LINKS {
            return Err(LinkError::TooManyLinks.into());
        }
        // The name is not guessed: a wrong guess would show photos to the wrong person.
        let shoot = title(&shoot_of(&app.engine, self.shoot).await?);
        let album = album::open(&app.library, &shoot).await?;
        let replaced = BTreeSet::from_iter(
            album.files.iter().filter(|file| album.stands_in(file)).map(|file| file.file),
        );
        let culled = album
            .files
            .iter()
            .filter(|file| file.is_culled && !file.is_earlier && !replaced.contains(&file.file));
        let culled = culled.count() as u64;
        if culled > 0 {
            reporter.notice(format!(
                "{} no longer in your folders, and will be sent only if you name them.",
                counted(culled, "file of this shoot is", "files of this shoot are")
            ));
        }
        if app.library.watches.has_missing() {
            reporter.notice(
                "Files that are missing from your folders are sent too. If you culled them, confirm that first \
                 and create a new link.",
            );
        }
        let measured_at = index::name(&album.shoot);
        let Sending { files, cover, names } =
            blocking(move || choose(&album, &self.files, self.cover.as_deref())).await?;
        let size = (
            files.len() as u64,
            files.iter().filter_map(|file| file.version).map(|(_, content)| content.bytes).sum(),
        );
        if self.leave {
            check_room(app, size.1).await?;
        }
        let from = self.from.or_else(|| app.engine.store.setting(SENDER)).unwrap_or_default();
        let password_hash = match password {
            Some(password) => Some(passwords::hash(password).await?),
            None => None,
        };
        let made_ms = wall_millis();
        let link = Link {
            id: HEXLOWER.encode(&random::<6>()?),
            secret: bs58::encode(random::<16>()?).into_string(),
            key: random()?,
            password_hash,
            title: shoot.clone(),
            shoot,
            size,
            measured_at,
            outdated: 0,
            revision: 0,
            names,
            made_ms,
            expires_ms: made_ms + 1000 * self.expires_seconds,
            downloads: 0,
            max_downloads: self.max_downloads,
            counted: Vec::new(),
            from: filled(&from),
            message: self.message.as_deref().and_then(filled),
            cover,
            leave: self.leave,
            is_left: false,
            left_as: None,
            is_stale: false,
        };
        let stored = link.clone();
        with_store(&app.engine, move |store| {
            store.remove_links(has_expired)?;
            store.set(SENDER, &from)?;
            store.add_link(&stored, &files)
        })
        .await?;
        tokio::join!(app.web.try_link(&link), app.web.find_gateways());
        Ok(Outcome::done(document(app, &link)))
    }
}

impl LinkAdd {
    fn check(&self, password: Option<&str>) -> Result<(), Failure> {
        let wrong = if !(1..=MAX_SECONDS).contains(&self.expires_seconds) {
            "a link must last between one second and ten years"
        } else if self.max_downloads == Some(0) {
            "a link must allow at least one download"
        } else if password.is_some_and(|password| !(1..=MAX_PASSWORD_BYTES).contains(&password.len())) {
            "the password is empty or too long"
        } else if self.from.as_ref().is_some_and(|from| from.chars().count() > MAX_FROM_CHARS) {
            &format!("the studio's name has more than {MAX_FROM_CHARS} characters")
        } else if self.message.as_ref().is_some_and(|message| message.chars().count() > MAX_MESSAGE_CHARS) {
            &format!("the message has more than {MAX_MESSAGE_CHARS} characters")
        } else {
            return Ok(());
        };
        Err(Failure::usage(format!("{wrong}; no link was created")))
    }
}

fn filled(text: &str) -> Option<String> {
    Some(text.trim().to_owned()).filter(|text| !text.is_empty())
}

async fn check_room(app: &App, bytes: u64) -> Result<(), LinkError> {
    // The gateway's last answer may be from before its restart, or before its limit changed.
    Arc::clone(&app.web).reload().await;
    match app.web.gateway_room() {
        Err(cause) => Err(LinkError::NowhereToLeave { cause }),
        Ok(free_bytes) if free_bytes < bytes => Err(LinkError::GatewayFull { bytes, free_bytes }),
        Ok(_) => Ok(()),
    }
}

struct Sending {
    files: Vec<SentFile>,
    cover: Option<[u8; 16]>,
    /// See [`Link::names`].
    names: BTreeMap<String, String>,
}

/// The files that are asked for, as they are in her folders now. One that was culled has to be named.
fn choose(album: &Album, asked: &[String], cover: Option<&str>) -> Result<Sending, LinkError> {
    let latest = || album.files.iter().filter(|file| file.is_current() || album.stands_in(file));
    let (all, mut chosen) = (["*".to_owned()], BTreeMap::new());
    for text in BTreeSet::from_iter(if asked.is_empty() { &all[..] } else { asked }) {
        let meant: Vec<&AlbumFile> = match album.file(text) {
            _ if asked.is_empty() => latest().collect(),
            Some(file) if !file.is_earlier => {
                let stand_in =
                    || album.files.iter().find(|other| other.file == file.file && album.stands_in(other));
                vec![file.is_culled.then(stand_in).flatten().unwrap_or(file)]
            }
            _ => {
                let mut pattern = Pattern::new(text, false);
                let today = Vec::from_iter(
                    latest().filter(|file| pattern.means(file.today.as_ref().unwrap_or(&file.name))),
                );
                let listed = Vec::from_iter(latest().filter(|file| pattern.means(&file.name)));
                if today.iter().any(|file| file.today.is_some()) { today } else { listed }
            }
        };
        if meant.is_empty() {
            return Err(LinkError::NothingToSend { file: text.clone() });
        }
        chosen.extend(meant.into_iter().map(|file| (file.name.as_str(), file)));
    }
    let cover = cover.map(|name| {
        let photo = album.file(name).map(|file| file.photo);
        // The RAW that was named may be left out, and its JPEG sent.
        let sent = chosen.values().find(|file| Some(file.photo) == photo);
        sent.map(|file| file.file.0).ok_or_else(|| LinkError::CoverNotSent { file: name.to_owned() })
    });
    let names = names_today(&Vec::from_iter(chosen.values().copied()));
    Ok(Sending {
        files: chosen.values().map(|file| sent_file(file)).collect(),
        cover: cover.transpose()?,
        names,
    })
}

/// Once any of the files was renamed or sorted, all have their paths in the folder. Two that would have one name keep the shoot's.
fn names_today(files: &[&AlbumFile]) -> BTreeMap<String, String> {
    if files.iter().all(|file| file.today.as_ref().is_none_or(|today| file.name.ends_with(today))) {
        return BTreeMap::new();
    }
    let mut by_name: BTreeMap<&String, Vec<&AlbumFile>> = BTreeMap::new();
    files
        .iter()
        .for_each(|file| by_name.entry(file.today.as_ref().unwrap_or(&file.name)).or_default().push(file));
    let rivals: BTreeSet<_> = files
        .iter()
        .filter(|file| file.name != file.file_name && !file.is_earlier)
        .map(|file| file.file)
        .collect();
    by_name.retain(|_, files| files.len() == 1 && !rivals.contains(&files[0].file));
    by_name.into_iter().map(|(name, files)| (files[0].file.to_string(), name.clone())).collect()
}
