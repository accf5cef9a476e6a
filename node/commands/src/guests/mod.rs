//! `guests`, and `join` on a computer that has a library: room for the backups of others.

pub mod document;
pub(crate) mod evidence;

use std::sync::Arc;

use safelight_common::units::plain;
use safelight_common::{
    Explain, Failure, NodeError, Notice, Outcome, PhraseText, Reporter, Step, blocking, notice, telemetry,
};
use safelight_core::event::Event;
use safelight_drive::folder::marker::Marker;
use safelight_engine::Engine;
use safelight_engine::hosting::MAX_GUESTS;
use safelight_engine::provision::MemberDoc;
use safelight_engine::provision::make::NodePlan;
use safelight_engine::resolve::NameError;
use safelight_engine::workers::drives::check_drives;
use safelight_proto::record::Leaver;
use safelight_proto::vocabulary::{Role, Site};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;

use self::document::GuestsDoc;
use crate::action::Action;
use crate::app::App;
use crate::departure::say_retired;
use crate::join::Joining;

/// The name of a guest's home is twice as long.
const MAX_NAME_BYTES: usize = 48;

/// Makes this computer a vault of one more library.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GuestAdd {
    /// What this computer calls that library.
    pub guest: String,
    /// Its invite for a vault.
    pub code: PhraseText,
    /// What that library calls this computer.
    pub name: String,
    /// What it calls this place.
    pub site: String,
    /// With an absolute path and a limit: `PATH,capacity=2TB`.
    pub volume: String,
}

impl Action for GuestAdd {
    type Document = MemberDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<MemberDoc>, Failure> {
        let site = Site::new(&self.site).ok_or(NameError::NotAPlace { place: self.site })?;
        let (plan, guests) = (NodePlan::parse(&self.name, &site, &[self.volume])?, app.hosting.guests());
        if guests.contains_key(&self.guest) || !(1..=MAX_NAME_BYTES).contains(&self.guest.len()) {
            return Err(GuestError::GuestName { guest: self.guest }.into());
        } else if guests.len() >= MAX_GUESTS {
            return Err(GuestError::TooManyGuests.into());
        } else if plan.volumes.iter().any(|volume| volume.capacity.is_none()) {
            return Err(GuestError::GuestLimitMissing.into());
        }
        let known =
            Vec::from_iter(guests.values().flatten().chain([&app.engine]).map(|engine| engine.library_id));
        let (home, told) = (app.hosting.home_of(&self.guest), reporter.clone());
        let listen = app.hosting.next_addresses();
        telemetry::withhold_details();
        // The compiler cannot show that the async closures of joining are `Send`, so they stay on one thread.
        let joined = blocking(move || {
            Handle::current().block_on(async {
                let joining = Joining::begin_at(listen, home, plan, self.code.as_str().trim(), &told).await?;
                match joining.invited() {
                    (library, Role::Vault) if !known.contains(&library) => joining.finish(&told).await,
                    _ => Err(GuestError::NotAGuest.into()),
                }
            })
        })
        .await?;
        app.hosting.refresh().await;
        // The set-up lists the guests.
        app.engine.store.settings_changed().raise();
        let is_shared = node_of(app, &self.guest)?
            .core
            .ask(move |node| {
                node.manifest().members().iter().any(|(id, other)| *id != node.id() && other.site == site)
            })
            .await?;
        if is_shared {
            reporter.notice(notice!(
                "Their library already has a place with that name, so this computer counts as being there. If it \
                 is in another building, ask them to confirm that: {}",
                Step::Moved { node: self.name }.there()
            ));
        }
        Ok(Outcome::done(joined))
    }
}

/// Lists the guests, after a change for one of them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Guests {
    /// The guest's name, and the change.
    #[serde(default)]
    pub change: Option<(String, GuestChange)>,
}

/// What a host can decide.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum GuestChange {
    /// The most bytes that it may store.
    Limit(u64),
    /// Asks it to move its pieces elsewhere.
    Notice,
    /// Takes that back.
    Keep,
    /// Releases its brake. The host's own release leaves it alone, since a thief may be at that guest's studio.
    Release,
    /// Ends it once it may go. No piece is deleted.
    Remove,
}

impl Action for Guests {
    type Document = GuestsDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<GuestsDoc>, Failure> {
        match self.change {
            None => {}
            Some((guest, GuestChange::Limit(bytes))) => set_limit(&node_of(app, &guest)?, bytes).await?,
            Some((guest, GuestChange::Remove)) => remove(app, guest, reporter).await?,
            Some((guest, GuestChange::Release)) => {
                node_of(app, &guest)?.core.settle(Event::ReleaseBrake).await?;
            }
            Some((guest, change)) => {
                let node = node_of(app, &guest)?;
                say_retired(&node, Leaver::Node(node.me), change == GuestChange::Notice).await?
            }
        }
        Ok(Outcome::done(GuestsDoc::of(&app.hosting).await))
    }
}

fn node_of(app: &App, guest: &str) -> Result<Arc<Engine>, Failure> {
    app.hosting
        .guests()
        .remove(guest)
        .ok_or(GuestError::NoGuest { guest: guest.into() })?
        .map_err(Failure::new)
}

async fn set_limit(node: &Arc<Engine>, bytes: u64) -> Result<(), Failure> {
    let volume = node
        .volumes
        .open()
        .into_iter()
        .find(|volume| volume.marker().carried_to.is_none())
        .ok_or(GuestError::GuestDriveAway)?;
    blocking(move || Marker::set_terms(volume.dir(), None, Some(bytes)).map(|()| volume.set_capacity(bytes)))
        .await
        .map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
    Ok(check_drives(node).await?)
}

async fn remove(app: &App, guest: String, reporter: &Reporter) -> Result<(), Failure> {
    let found = GuestsDoc::of(&app.hosting).await.guests.into_iter().find(|one| one.name == guest);
    let found = found.ok_or(GuestError::NoGuest { guest })?;
    if !found.may_go {
        return Err(GuestError::GuestStillNeeds { guest: found.name }.into());
    }
    let advice = match node_of(app, &found.name) {
        Ok(engine) => advice_on_folder(&engine).await?,
        Err(_) => None,
    };
    app.hosting
        .remove(&found.name)
        .await
        .map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
    app.engine.store.settings_changed().raise();
    if let Some(advice) = advice {
        reporter.notice(advice);
    }
    Ok(())
}

/// Whether a guest's folder may be deleted. Its drive may have moved to a new computer that hosts the same guest.
async fn advice_on_folder(guest: &Engine) -> Result<Option<String>, Failure> {
    let Some((id, (folder, _))) = guest.volumes.all().pop_first() else { return Ok(None) };
    let folder = plain(&folder.display().to_string());
    let new_host = guest.core.ask(move |node| {
        let host = node.manifest().host_of(&id).filter(|host| *host != node.id())?;
        Some(node.name_of(&host))
    });
    Ok(Some(match new_host.await? {
        Some(host) => format!("Do not delete {folder}: {} now keeps their backup in it.", plain(&host)),
        None if guest.volumes.get(&id).is_none() => format!(
            "{folder} is not on this computer now, so their backup may be in use elsewhere. Ask them before you delete it."
        ),
        None => format!("To get the room back, delete the folder called safelight in {folder}."),
    }))
}

/// Why nothing has changed for a guest.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum GuestError {
    #[error("the name '{guest}' is too long, or another guest has it; nothing was created")]
    GuestName { guest: String },
    #[error("a computer can have up to {MAX_GUESTS} guests; nothing was created")]
    TooManyGuests,
    #[error(
        "this computer already belongs to a library. To also keep somebody else's backup, choose one folder with \
         a limit; nothing was created"
    )]
    GuestLimitMissing,
    #[error(
        "this computer belongs to that library already, or the invite would let it see their photos; nothing was \
         created"
    )]
    NotAGuest,
    #[error("no guest is called {guest}")]
    NoGuest { guest: String },
    #[error("the drive of that guest is not there; nothing was changed")]
    GuestDriveAway,
    #[error("{guest} may still need this backup; nothing was changed")]
    GuestStillNeeds { guest: String },
}

const HOST_AGAIN: &str = "To replace a guest's lost folder, first give that guest notice and remove it";

impl Explain for GuestError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::GuestLimitMissing => "add the limit after the folder, as in FOLDER,capacity=2TB".into(),
            Self::GuestName { .. } => notice!("choose another folder name. {}: {}", HOST_AGAIN, Step::Guests),
            Self::NotAGuest => {
                notice!(
                    "ask your guest for an invite for a friend's computer. {}: {}",
                    HOST_AGAIN,
                    Step::Guests
                )
            }
            Self::GuestStillNeeds { .. } => {
                notice!("give notice, and wait until `{}` says that you can remove it", Step::Guests)
            }
            _ => Step::Guests.into(),
        })
    }
}
