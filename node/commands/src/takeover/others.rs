//! What the set-ups in the journal say of all studios: what they have withdrawn, and what they have left at gateways.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::Failure;
use safelight_engine::Engine;
use safelight_library::journal::{histories, lineage};
use safelight_library::store::with_store;
use safelight_proto::id::{Hash, NodeId};
use safelight_proto::journal::Subject;
use safelight_store::db::links::Link;
use safelight_store::{Store, StoreError};

use super::copy::Parts;
use super::{predecessors, setup_of};
use crate::app::App;
use crate::links::recall::{self, Recall};
use crate::links::sent::Sent;
use crate::withdrawn::{self, Mark, Withdrawn};

/// What any studio has withdrawn, as far as that has arrived. Thefts are also recorded here. Blocks.
pub fn withdrawn_anywhere(store: &Store) -> Result<BTreeSet<Mark>, StoreError> {
    let Withdrawn { marks, stolen } = withdrawn_in_journal(store)?;
    withdrawn::change_document(store, withdrawn::KEY, |own: &mut Withdrawn| own.add_thefts(stolen))?;
    Ok(marks.into_iter().chain(Withdrawn::here(store).marks).collect())
}

/// Blocks.
pub(super) fn withdrawn_in_journal(store: &Store) -> Result<Withdrawn, StoreError> {
    let mut all = Withdrawn::default();
    for history in store.histories(|history| history.subject == Subject::Setup, 1)? {
        let parts = Parts::open(store, store.items(history.id, &[withdrawn::KEY.into()])?)?;
        let theirs: Withdrawn = parts.get(withdrawn::KEY).unwrap_or_default();
        all.marks.extend(theirs.marks);
        all.add_thefts(theirs.stolen);
    }
    Ok(all)
}

/// Takes on the recalls of `ended` links that other studios still owe their gateways: they may never come back. Blocks.
pub fn share_recalls(store: &Store, me: NodeId, ended: &BTreeSet<Mark>) -> Result<(), StoreError> {
    for history in store.histories(|history| history.subject == Subject::Setup && history.studio != me, 1)? {
        let parts = Parts::open(store, store.items(history.id, &[recall::KEY.into()])?)?;
        let mut theirs: Vec<Recall> = parts.get(recall::KEY).unwrap_or_default();
        // Each is taken on once: from then on the link counts as ended here.
        let own = BTreeSet::from_iter(Withdrawn::here(store).marks);
        theirs.retain(|recall| {
            ended.contains(&Mark::of(&recall.link)) && !own.contains(&Mark::of(&recall.link))
        });
        recall::record(store, theirs.iter().cloned())?;
        withdrawn::record(store, theirs.iter().map(|recall| Mark::of(&recall.link)))?;
    }
    Ok(())
}

/// Another studio, with its latest set-up.
pub struct Other {
    pub studio: NodeId,
    pub parts: Parts,
    /// Its links that have not ended, unless another computer has taken them over.
    pub links: Vec<Link>,
}

impl Other {
    pub async fn all(engine: &Arc<Engine>) -> Result<Vec<Self>, Failure> {
        let me = engine.me;
        let all = histories(engine, move |history| history.studio != me && history.subject == Subject::Setup)
            .await?;
        let mut setups = BTreeMap::new();
        for studio in all.iter().map(|history| history.studio).collect::<BTreeSet<_>>() {
            setups.insert(studio, setup_of(engine, &all, studio, None).await?);
        }
        let own = (lineage(&engine.store, me), with_store(engine, Store::links).await?);
        let heirs = setups.values().map(|parts| (predecessors(parts).collect(), parts.links()));
        let mut inherited = BTreeSet::new();
        for (former, links) in heirs.chain([own]) {
            for link in links {
                inherited.extend(former.iter().map(|studio| (*studio, link.id.clone())));
            }
        }
        let ended = with_store(engine, withdrawn_anywhere).await?;
        let other = |(studio, parts): (NodeId, Parts)| {
            let mut links = parts.links();
            links.retain(|link| {
                !ended.contains(&Mark::of(&link.id)) && !inherited.contains(&(studio, link.id.clone()))
            });
            Self { studio, parts, links }
        };
        Ok(setups.into_iter().map(other).collect())
    }

    pub fn recalls(&self) -> impl Iterator<Item = Recall> {
        self.links.iter().filter_map(|link| Recall::of(link, self.parts.gateway()))
    }
}

/// Records that a studio is in other hands, and ends the links that it alone has.
pub async fn give_up(engine: &Arc<Engine>, studio: NodeId) -> Result<(), Failure> {
    let (mut stolen, rest): (Vec<_>, Vec<_>) =
        Other::all(engine).await?.into_iter().partition(|other| other.studio == studio);
    with_store(engine, move |store| {
        withdrawn::record_theft(store, studio)?;
        let Some(mut other) = stolen.pop() else { return Ok(()) };
        let rest = rest.into_iter().flat_map(|other| other.links);
        let shared: BTreeSet<String> = rest.chain(store.links()?).map(|link| link.id).collect();
        other.links.retain(|link| !shared.contains(&link.id));
        recall::record(store, other.recalls())?;
        withdrawn::record(store, other.links.iter().map(|link| Mark::of(&link.id)))
    })
    .await
}

/// Recalls the deliveries that `lost` studios had yet to correct at their gateways.
pub async fn recall_stale(engine: &Arc<Engine>, lost: &[NodeId]) -> Result<(), Failure> {
    let mut recalls = Vec::new();
    for mut other in Other::all(engine).await?.into_iter().filter(|other| lost.contains(&other.studio)) {
        other.links.retain(|link| link.is_stale);
        recalls.extend(other.recalls());
    }
    with_store(engine, move |store| recall::record(store, recalls)).await
}

/// Recalls other studios' deliveries that have files which were just `deleted`, unless those studios can see to it now.
pub async fn recall_deleted(app: &App, deleted: &BTreeSet<Hash>) -> Result<(), Failure> {
    let mut recalls = Vec::new();
    for Other { studio, parts, links } in Other::all(&app.engine).await? {
        let Some(gateway) = parts.gateway() else { continue };
        let answers = |node| {
            node == app.engine.me
                || (app.engine.net.connected().contains_key(&node) && !app.engine.net.is_silent(&node))
        };
        if answers(studio) && answers(gateway) {
            continue;
        }
        for link in links.iter().filter(|link| link.leave) {
            let mut files = parts.link_files(&link.id);
            files.retain(|file| file.version.is_some_and(|(_, content)| deleted.contains(&content.hash)));
            // An equal file may have been deleted from another shoot than the link's.
            if !files.is_empty()
                && Sent::among(&app.library, &link.shoot, files)
                    .await?
                    .is_none_or(|sent| !sent.absent.is_empty())
            {
                recalls.extend(Recall::of(link, Some(gateway)));
            }
        }
    }
    with_store(&app.engine, move |store| recall::record(store, recalls)).await
}
