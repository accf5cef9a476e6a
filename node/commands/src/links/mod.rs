//! `send`, `links`, `links end`: links with which clients look at photos and download them.
//!
//! A link names the very versions that were chosen, whatever their shoot is called by now. Nothing that comes later joins it, not even
//! under the same name: the next `001.jpg` may be another client's.

mod add;
pub mod recall;
pub mod sent;

use std::cmp::Reverse;
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::{self, rfc3339};
use safelight_common::{Explain, Failure, Notice, Outcome, PhraseText, Reporter, Step, notice, wall_millis};
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_engine::settings::web::{GATEWAY, GATEWAY_ROOM, WebSettings};
use safelight_library::Library;
use safelight_library::browse::index;
use safelight_library::shoots::{shoot_called, title};
use safelight_library::store::with_store;
use safelight_store::db::links::Link;
use safelight_store::{Store, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization;

pub use self::add::{LinkAdd, MAX_MESSAGE_CHARS};
use self::recall::Recall;
use self::sent::Sent;
use crate::action::Action;
use crate::app::App;
use crate::web_server::CannotLeave;
use crate::web_server::WayDoc;
use crate::withdrawn::{self, Mark, Withdrawn};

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
    /// How the client gets to it.
    #[serde(flatten)]
    pub way: WayDoc,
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
    /// What is still open at a gateway, or known to a thief.
    #[serde(default)]
    pub warnings: Vec<Notice>,
}

impl Action for LinkList {
    type Document = ClientLinksDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<ClientLinksDoc>, Failure> {
        let mut links = Vec::new();
        for link in working(&app.engine).await? {
            // A link has to be listed, so that it can be ended, also while its shoot cannot be.
            links.push(document(app, &measured(&app.library, &link).await.unwrap_or(link)));
        }
        Ok(Outcome::done(ClientLinksDoc { links, warnings: warnings(&app.engine).await }))
    }
}

impl Action for LinkEnd {
    type Document = ClientLinksDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<ClientLinksDoc>, Failure> {
        let recalled = || Recall::all(&app.engine.store).into_iter().find(|recall| recall.link == self.id);
        match find(&app.engine, &self.id).await? {
            Some(link) => with_store(&app.engine, move |store| end(store, &[link])).await?,
            None if recalled().is_some() => {}
            None => return Err(LinkError::NoLink { id: self.id.clone() }.into()),
        }
        withdrawn::tell_if_stuck(&app.engine, reporter).await?;
        recall::tell_gateways(app).await?;
        if let Some(recall) = recalled() {
            return Err(LinkError::StillAtGateway { until: rfc3339(recall.expires_ms) }.into());
        }
        LinkList {}.perform(app, reporter).await
    }
}

impl Action for LinkUpdate {
    type Document = ClientLinkDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<ClientLinkDoc>, Failure> {
        let link = find(&app.engine, &self.id).await?.ok_or(LinkError::NoLink { id: self.id.clone() })?;
        let latest = Sent::of(&app.library, &link).await?.as_ref().map(Sent::latest);
        let renew = |link: &mut Link| {
            link.revision += 1;
            link.measured_at.clear();
            true
        };
        with_store(&app.engine, move |store| store.change_link_with(&self.id, latest.as_deref(), renew))
            .await?;
        recall::follow_change(app, reporter).await?;
        tell_versions_of_deleted(app, &link, reporter).await?;
        Ok(Outcome::done(document(
            app,
            &measured(&app.library, &Link { measured_at: String::new(), ..link }).await?,
        )))
    }
}

/// Says so if a link shows earlier versions of files whose latest version is deleted.
pub(crate) async fn tell_versions_of_deleted(
    app: &App,
    link: &Link,
    reporter: &Reporter,
) -> Result<(), Failure> {
    let Some(sent) = Sent::of(&app.library, link).await? else { return Ok(()) };
    let left = sent.files().filter(|file| file.is_earlier && sent.album.file(&file.file_name).is_none());
    let names: Vec<String> = left.map(|file| file.name.clone()).collect();
    if !names.is_empty() {
        reporter.notice(format!(
            "The client link {} still shows what you sent before the version that you deleted. To withdraw that, also delete {}.",
            link.id,
            units::sample(&names)
        ));
    }
    Ok(())
}

/// Ends links of this computer for good. Blocks.
pub(crate) fn end(store: &Store, links: &[Link]) -> Result<(), StoreError> {
    let gateway = WebSettings::of(store).gateway;
    withdrawn::record(store, links.iter().map(|link| Mark::of(&link.id)))?;
    recall::record(store, links.iter().filter_map(|link| Recall::of(link, gateway)))?;
    store.remove_links(|link| links.iter().any(|ended| ended.id == link.id))
}

/// Where somebody can get photos against the owner's will.
pub(crate) async fn warnings(engine: &Engine) -> Vec<Notice> {
    let found = async {
        let mut warnings = recall::still_open(engine).await?;
        let Some(theft_ms) = Withdrawn::here(&engine.store).stolen.into_values().max() else {
            return Ok(warnings);
        };
        let known = working(engine).await?.iter().filter(|link| link.made_ms < theft_ms).count();
        warnings.extend((known > 0).then(|| {
            notice!(
                "links-known-to-thief",
                "A removed or stolen studio may know {}. If somebody else has that computer, end all links and \
                 sign-ins: {}",
                public(&units::counted(
                    known as u64,
                    "client link that still works",
                    "client links that still work"
                )),
                Step::Lockout
            )
        }));
        Ok::<_, Failure>(warnings)
    };
    found.await.unwrap_or_else(|failure| {
        vec![notice!("links-unchecked", "Your client links cannot be checked: {}", failure.message)]
    })
}

/// The link of this id, if it works.
pub async fn find(engine: &Engine, id: &str) -> Result<Option<Link>, Failure> {
    let id = id.to_owned();
    Ok(with_store(engine, move |store| store.link(&id)).await?.filter(|link| !has_expired(link)))
}

/// The links that work, the newest first.
pub async fn working(engine: &Engine) -> Result<Vec<Link>, Failure> {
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

pub(crate) fn has_expired(link: &Link) -> bool {
    wall_millis() >= link.expires_ms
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
        outdated: sent.files().filter(|file| sent.is_outdated(file)).count() as u64,
        ..link.clone()
    })
}

fn document(app: &App, link: &Link) -> ClientLinkDoc {
    ClientLinkDoc {
        id: link.id.clone(),
        shoot: link.shoot.clone(),
        way: app.web.way_to(link),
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
    #[error("no current file of the shoot matches '{file}'; no link was created")]
    NothingToSend { file: String },
    #[error("this computer has the maximum number of links; no link was created")]
    TooManyLinks,
    #[error("this computer has no active link '{id}'; nothing was changed")]
    NoLink { id: String },
    #[error("the cover '{file}' is not among the files that are sent; no link was created")]
    CoverNotSent { file: String },
    #[error("{cause}; no link was created")]
    NowhereToLeave { cause: CannotLeave },
    #[error("these files take {}, and the gateway has room for {}; no link was created", units::bytes(*bytes), units::bytes(*free_bytes))]
    GatewayFull { bytes: u64, free_bytes: u64 },
    #[error(
        "the link has ended here, but is still open at the gateway, which does not answer. Your client can open it there \
         until this computer reaches the gateway again, and at most until {}",
        units::moment(until)
    )]
    StillAtGateway { until: String },
}

impl Explain for LinkError {
    fn next(&self) -> Option<Notice> {
        let limit = || Step::Setting { key: GATEWAY_ROOM.into() }.there();
        Some(match self {
            Self::NothingToSend { .. } | Self::CoverNotSent { .. } => {
                notice!("`{}` lists the names", Step::FilesOfShoot)
            }
            Self::NowhereToLeave { cause } => match cause {
                CannotLeave::NoGateway => {
                    notice!("choose one with `{}`", Step::Setting { key: GATEWAY.into() })
                }
                CannotLeave::Silent => notice!("check that it is online: {}", Step::Nodes),
                CannotLeave::Refused => notice!("`{}` says why", Step::Open),
                CannotLeave::Untrusted => {
                    "send the link without storing it on the gateway. The gateway's dashboard explains what its \
                     certificate needs"
                        .into()
                }
                CannotLeave::KeepsNone => {
                    notice!(
                        "send the link without storing it on the gateway, or ask the gateway's owner to allow \
                         more space: {}",
                        limit()
                    )
                }
            },
            // The gateway does not say whether its disk or its limit is the smaller.
            Self::GatewayFull { .. } => notice!(
                "send the link without storing it on the gateway, or end a link that is stored there. For more \
                 space, the gateway needs free disk space and a higher limit: {}",
                limit()
            ),
            Self::StillAtGateway { .. } => {
                notice!("keep this computer on, and check the connection: {}", Step::Doctor)
            }
            Self::TooManyLinks => notice!("end a link that you no longer need: {}", Step::EndLink),
            Self::NoLink { .. } => notice!("run `{}` on the computer that made it", Step::Links.there()),
        })
    }
}
