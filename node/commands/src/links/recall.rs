//! Deliveries that a gateway may still serve although the owner has withdrawn them, or some of their photos.

use std::collections::BTreeSet;

use safelight_common::notice::public;
use safelight_common::units::{counted, moment, rfc3339};
use safelight_common::{Failure, Notice, Reporter, Step, notice, wall_millis};
use safelight_engine::Engine;
use safelight_engine::settings::web::WebSettings;
use safelight_library::store::with_store;
use safelight_proto::id::NodeId;
use safelight_store::db::links::Link;
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use super::sent::Sent;
use super::working;
use crate::app::App;
use crate::withdrawn::change_document;

pub(crate) const KEY: &str = "recalls";

/// A delivery that a gateway has to remove. It stands until the gateway confirms that, or leaves the library.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Recall {
    pub link: String,
    pub gateway: [u8; 32],
    pub expires_ms: u64,
}

impl Recall {
    /// Also for a link that is not known to be there: that news may have been lost in a fire.
    pub fn of(link: &Link, gateway: Option<NodeId>) -> Option<Self> {
        let gateway = gateway.filter(|_| link.leave)?.0;
        Some(Self { link: link.id.clone(), gateway, expires_ms: link.expires_ms })
    }

    pub fn all(store: &Store) -> BTreeSet<Self> {
        store.document(KEY)
    }
}

/// Records recalls durably. Blocks.
pub(crate) fn record(store: &Store, recalls: impl IntoIterator<Item = Recall>) -> Result<(), StoreError> {
    change_document(store, KEY, |all: &mut BTreeSet<Recall>| all.extend(recalls))
}

/// Recalls all deliveries from a gateway that this studio no longer uses. Blocks.
pub(crate) fn record_all(store: &Store, gateway: NodeId) -> Result<(), StoreError> {
    let links = store.links()?;
    record(store, links.iter().filter_map(|link| Recall::of(link, Some(gateway))))?;
    for link in links.iter().filter(|link| link.leave) {
        store.change_link(&link.id, |link| {
            link.set_left(None);
            true
        })?;
    }
    Ok(())
}

/// Tells the gateways once, and forgets what they confirm.
pub async fn tell_gateways(app: &App) -> Result<(), Failure> {
    let mut silent = BTreeSet::new();
    for recall in Recall::all(&app.engine.store) {
        let gateway = NodeId(recall.gateway);
        if silent.contains(&gateway) {
            continue;
        }
        if app.web.withdraw(gateway, &recall.link).await || is_removed(&app.engine, gateway).await? {
            let forget = move |all: &mut BTreeSet<Recall>| all.retain(|other| *other != recall);
            with_store(&app.engine, move |store| change_document(store, KEY, forget)).await?;
        } else {
            silent.insert(gateway);
        }
    }
    Ok(())
}

async fn is_removed(engine: &Engine, gateway: NodeId) -> Result<bool, Failure> {
    Ok(engine.core.ask(move |node| node.manifest().members().is_removed(&gateway)).await?)
}

/// Marks the links that show other files now than their gateway has.
pub async fn mark_stale(app: &App) -> Result<(), Failure> {
    for link in working(&app.engine).await?.into_iter().filter(|link| link.is_left || link.left_as.is_some())
    {
        // Nothing new is known while the shoot cannot be listed.
        let Ok(sent) = Sent::of(&app.library, &link).await else { continue };
        let is_stale = sent.is_none_or(|sent| match link.left_as {
            Some(left) => left != sent.fingerprint(),
            None => !sent.absent.is_empty(),
        });
        if is_stale != link.is_stale {
            let mark = move |now: &mut Link| {
                now.is_stale = is_stale;
                (now.is_left, now.left_as) == (link.is_left, link.left_as)
            };
            with_store(&app.engine, move |store| store.change_link(&link.id, mark)).await?;
        }
    }
    Ok(())
}

/// After a command that may have withdrawn something: tells the gateways, and the owner what is still open there.
pub(crate) async fn follow_change(app: &App, reporter: &Reporter) -> Result<(), Failure> {
    mark_stale(app).await?;
    tell_gateways(app).await?;
    still_open(&app.engine).await?.into_iter().for_each(|advice| reporter.notice(advice));
    Ok(())
}

/// What the owner reads until the gateways have confirmed.
pub(crate) async fn still_open(engine: &Engine) -> Result<Vec<Notice>, Failure> {
    let mut told = Vec::new();
    let mut recalls = Recall::all(&engine.store);
    recalls.retain(|recall| wall_millis() < recall.expires_ms);
    if let Some(until_ms) = recalls.iter().map(|recall| recall.expires_ms).max() {
        told.push(notice!(
            "delivery-still-open",
            "{} still open at the gateway, at most until {}. Keep this computer online until the gateway \
             confirms the change. If this message stays, check the connection: {}",
            public(&counted(
                recalls.len() as u64,
                "delivery that you withdrew is",
                "deliveries that you withdrew are"
            )),
            public(&moment(&rfc3339(until_ms))),
            Step::Doctor
        ));
    }
    let Some(gateway) = WebSettings::of(&engine.store).gateway else { return Ok(told) };
    let stale = working(engine).await?.iter().filter(|link| link.is_stale).count();
    if stale > 0 && !is_removed(engine, gateway).await? {
        told.push(notice!(
            "delivery-outdated",
            "{} still open at the gateway with photos that you may have deleted or replaced since. Keep this \
             computer online until `{}` no longer shows this",
            public(&counted(stale as u64, "client link is", "client links are")),
            Step::Links
        ));
    }
    Ok(told)
}
