//! `send`, `links`, `links end`: links with which clients look at photos and download them.
//!
//! A link names the very versions that were chosen, whatever their shoot is called by now. Nothing that comes later joins it, not even
//! under the same name: the next `001.jpg` may be another client's.

pub mod sent;

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use safelight_common::units::rfc3339;
use safelight_common::{
    Advice, Explain, Failure, Outcome, PhraseText, Reporter, Step, advice, blocking, random, wall_millis,
};
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_engine::rights::studio_only;
use safelight_library::Library;
use safelight_library::browse::{album, index};
use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_library::restore::filter::Pattern;
use safelight_library::shoots::{shoot_called, shoot_of, title};
use safelight_library::store::with_store;
use safelight_store::Store;
use safelight_store::db::links::{Link, SentFile};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization;

use self::sent::{Sent, sent_file};
use crate::accounts::passwords;
use crate::action::Action;
use crate::app::App;
use crate::web_server::Reach;

/// Links that work at one time.
const MAX_LINKS: usize = 1000;
/// Ten years.
const MAX_SECONDS: u64 = 3653 * 24 * 3600;
const MAX_PASSWORD_BYTES: usize = 256;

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
}

/// Lists the links of this computer that work.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LinkList {}

/// Ends a link, and the downloads that are under way with it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LinkEnd {
    /// As `links` lists it.
    pub id: String,
}

/// Has a link show the latest versions of its files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LinkUpdate {
    /// As `links` lists it.
    pub id: String,
}

/// `send`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ClientLinkDoc {
    /// Names it, and opens nothing.
    pub id: String,
    /// The name of its shoot.
    pub shoot: String,
    /// What the client gets.
    pub url: String,
    /// From where that address can be opened.
    pub reach: Reach,
    /// What keeps the way to the client from being secure.
    pub caveat: Option<String>,
    /// Files that it shows now.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Of those files, the ones that have a later version than it shows.
    #[serde(default)]
    pub outdated: u64,
    /// When it ends: RFC 3339, UTC.
    pub expires: String,
    /// How often a browser has taken its photos, as a ZIP or one by one.
    pub downloads: u64,
    /// How often that is allowed.
    pub max_downloads: Option<u64>,
    /// It asks for a password.
    pub has_password: bool,
}

/// `links`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ClientLinksDoc {
    /// The newest first.
    pub links: Vec<ClientLinkDoc>,
}

impl Action for LinkAdd {
    type Document = ClientLinkDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<ClientLinkDoc>, Failure> {
        studio_only(app, "send photos to clients")?;
        let password = self.password.as_ref().map(|typed| normal_password(typed.as_str()));
        self.check(password.as_deref())?;
        if working(app).await?.len() >= MAX_LINKS {
            return Err(LinkError::TooManyLinks.into());
        }
        // The name is not guessed: a wrong guess would show photos to the wrong person.
        let shoot = title(&shoot_of(&app.engine, self.shoot).await?);
        let album = album::open(&app.library, &shoot).await?;
        let measured_at = index::name(&album.shoot);
        let files = blocking(move || choose(&album, &self.files)).await?;
        let size = (
            files.len() as u64,
            files.iter().filter_map(|file| file.version).map(|(_, content)| content.bytes).sum(),
        );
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
            made_ms,
            expires_ms: made_ms + 1000 * self.expires_seconds,
            downloads: 0,
            max_downloads: self.max_downloads,
            counted: Vec::new(),
        };
        let done = document(app, &link);
        with_store(app, move |store| {
            store.remove_links(has_expired)?;
            store.add_link(&link, &files)
        })
        .await?;
        Ok(Outcome::done(done))
    }
}

impl LinkAdd {
    fn check(&self, password: Option<&str>) -> Result<(), Failure> {
        let wrong = if !(1..=MAX_SECONDS).contains(&self.expires_seconds) {
            "a link works for a second at least, and for ten years at most"
        } else if self.max_downloads == Some(0) {
            "a link allows one download at least"
        } else if password.is_some_and(|password| !(1..=MAX_PASSWORD_BYTES).contains(&password.len())) {
            "the password is empty or too long"
        } else {
            return Ok(());
        };
        Err(Failure::usage(format!("{wrong}; no link was made")))
    }
}

impl Action for LinkList {
    type Document = ClientLinksDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<ClientLinksDoc>, Failure> {
        let mut links = Vec::new();
        for link in working(app).await? {
            // A link has to be listed, so that it can be ended, also while its shoot cannot be.
            links.push(document(app, &measured(&app.library, &link).await.unwrap_or(link)));
        }
        Ok(Outcome::done(ClientLinksDoc { links }))
    }
}

impl Action for LinkEnd {
    type Document = ClientLinksDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<ClientLinksDoc>, Failure> {
        if find(app, &self.id).await?.is_none() {
            return Err(LinkError::NoLink { id: self.id }.into());
        }
        with_store(app, move |store| store.remove_links(|link| link.id == self.id || has_expired(link)))
            .await?;
        LinkList {}.perform(app, reporter).await
    }
}

impl Action for LinkUpdate {
    type Document = ClientLinkDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<ClientLinkDoc>, Failure> {
        let link = find(app, &self.id).await?.ok_or(LinkError::NoLink { id: self.id.clone() })?;
        let latest = Sent::of(&app.library, &link).await?.as_ref().map(Sent::latest);
        let renew = |link: &mut Link| {
            link.revision += 1;
            link.measured_at.clear();
            true
        };
        with_store(app, move |store| store.change_link_with(&self.id, latest.as_deref(), renew)).await?;
        Ok(Outcome::done(document(
            app,
            &measured(&app.library, &Link { measured_at: String::new(), ..link }).await?,
        )))
    }
}

/// The link of this id, if it works.
pub async fn find(engine: &Engine, id: &str) -> Result<Option<Link>, Failure> {
    let id = id.to_owned();
    Ok(with_store(engine, move |store| store.link(&id)).await?.filter(|link| !has_expired(link)))
}

/// The links that work, the newest first.
pub(crate) async fn working(engine: &Engine) -> Result<Vec<Link>, Failure> {
    let mut links = with_store(engine, Store::links).await?;
    links.retain(|link| !has_expired(link));
    links.sort_by_key(|link| Reverse(link.made_ms));
    Ok(links)
}

/// The links of a shoot go along when all its files move to another.
pub async fn follow(engine: &Engine, from: &str, into: &str) -> Result<(), Failure> {
    for link in working(engine).await? {
        if normal_name(&link.shoot) == normal_name(from) {
            let into = into.to_owned();
            let rename = move |link: &mut Link| {
                link.shoot.clone_from(&into);
                true
            };
            with_store(engine, move |store| store.change_link(&link.id, rename)).await?;
        }
    }
    Ok(())
}

fn has_expired(link: &Link) -> bool {
    wall_millis() >= link.expires_ms
}

fn choose(album: &Album, asked: &[String]) -> Result<Vec<SentFile>, LinkError> {
    let latest = || album.files.iter().filter(|file| !file.is_earlier);
    let (all, mut chosen) = (["*".to_owned()], std::collections::BTreeMap::new());
    for text in BTreeSet::from_iter(if asked.is_empty() { &all[..] } else { asked }) {
        let meant: Vec<&AlbumFile> = match album.file(text) {
            _ if asked.is_empty() => latest().collect(),
            Some(file) if !file.is_earlier => vec![file],
            _ => {
                let mut pattern = Pattern::new(text, false);
                latest().filter(|file| pattern.means(&file.name)).collect()
            }
        };
        if meant.is_empty() {
            return Err(LinkError::NothingToSend { file: text.clone() });
        }
        chosen.extend(meant.into_iter().map(|file| (&file.name, sent_file(file))));
    }
    Ok(chosen.into_values().collect())
}

/// The link with its shoot and size as they are now.
async fn measured(library: &Arc<Library>, link: &Link) -> Result<Link, Failure> {
    if shoot_called(&library.engine, &link.shoot)
        .await?
        .is_some_and(|shoot| index::name(&shoot) == link.measured_at)
    {
        return Ok(link.clone());
    }
    let Some(sent) = Sent::of(library, link).await? else {
        return Ok(Link { size: (0, 0), outdated: 0, ..link.clone() });
    };
    let size = sent.files().fold((0, 0), |(files, bytes), file| (files + 1, bytes + file.entry.bytes));
    let shoot = title(&sent.album.shoot);
    Ok(Link {
        shoot,
        size,
        outdated: sent.files().filter(|file| file.is_earlier).count() as u64,
        ..link.clone()
    })
}

fn document(app: &App, link: &Link) -> ClientLinkDoc {
    let (url, reach) = app.web.client_link(&format!("/g/{}#{}", link.id, link.secret));
    ClientLinkDoc {
        id: link.id.clone(),
        shoot: link.shoot.clone(),
        caveat: app.web.caveat(&url, reach),
        url,
        reach,
        files: link.size.0,
        bytes: link.size.1,
        outdated: link.outdated,
        expires: rfc3339(link.expires_ms),
        downloads: link.downloads,
        max_downloads: link.max_downloads,
        has_password: link.password_hash.is_some(),
    }
}

/// A password as it is compared: phones add spaces, and keyboards differ in how they write é.
pub fn normal_password(typed: &str) -> String {
    PhraseText::new(typed).as_str().nfc().collect()
}

/// Why a link is not made or ended.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum LinkError {
    #[error("no file of the shoot fits '{file}', leaving earlier versions aside; no link was made")]
    NothingToSend { file: String },
    #[error("this computer has as many links as it can have; no link was made")]
    TooManyLinks,
    #[error("this computer has no link '{id}' that still works; nothing was changed")]
    NoLink { id: String },
}

impl Explain for LinkError {
    fn next(&self) -> Option<Advice> {
        Some(match self {
            Self::NothingToSend { .. } => advice!("`{}` lists the names", Step::FilesOfShoot),
            Self::TooManyLinks => advice!("end one that is not needed any more: {}", Step::EndLink),
            Self::NoLink { .. } => advice!("run `{}` on the computer that made it", Step::Links.there()),
        })
    }
}
