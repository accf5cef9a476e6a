//! The journal: histories of folders, of each studio's set-up, and of shoot names.
//!
//! ```text
//! a tree as it is now ─▶ changes since the last moment ─▶ a page, in a roll of its own ─▶ every studio's index
//! ```
//!
//! A page counts only if the studio that it names has signed its roll. Each page repeats the moment before its own, so the loss of
//! one page costs no later moment.

pub mod mending;
pub mod names;
pub mod unreadable;

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::sync::Arc;

use safelight_common::{Failure, wall_millis};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_folders::history::History;
use safelight_folders::tree::Tree;
use safelight_proto::catalog::Catalog;
use safelight_proto::id::{NodeId, RollId, ShootId};
use safelight_proto::journal::{Change, HISTORY_SHOOT, Moment, Page, SETUP_SHOOT, Subject};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::Role;
use safelight_store::catalogs::CatalogError;
use safelight_store::{Store, StoreError};
use tokio::sync::Mutex;

use crate::catalogs::local_catalogs_by_id;
use crate::ingest::{Shoot, find_or_name, new_rng};
use crate::rewrite::store_list;
use crate::store::with_store;

/// A moment with more changes than this is written in parts, in bytes.
pub(crate) const PAGE_BYTES: usize = 8 << 20;
/// Bytes of pages that are indexed in one transaction.
const INDEXED_AT_ONCE: u64 = 32 << 20;
/// What versions before 0.3.0 call the journal's rolls, which they list as a shoot without files.
const SHOOT_NAME: &str = "Safelight's own records (update Safelight on this computer)";
/// Under which the store has the computers that this one replaces, the latest first.
pub const PREDECESSORS: &str = "predecessors";

/// The store's key for the pages of other studios that this one found on its drives, and signed in their place.
const ADOPTED: &str = "adopted-pages";

/// Held by whoever writes pages.
pub(crate) static WRITING: Mutex<()> = Mutex::const_new(());

/// This computer and those that it replaces, the latest first.
pub fn lineage(store: &Store, me: NodeId) -> Vec<NodeId> {
    [me].into_iter()
        .chain(
            store
                .document::<Vec<[u8; 32]>>(PREDECESSORS)
                .into_iter()
                .map(NodeId)
                .filter(|former| *former != me),
        )
        .collect()
}

/// Notes that this computer replaces these, durably. Blocks.
pub fn succeed(store: &Store, former: &[NodeId]) -> Result<(), StoreError> {
    let mut seen = BTreeSet::new();
    let all = former.iter().map(|node| node.0).chain(store.document::<Vec<[u8; 32]>>(PREDECESSORS));
    store.keep_document(PREDECESSORS, &all.filter(|node| seen.insert(*node)).collect::<Vec<_>>())
}

/// Lets a page count on this computer although its studio has not signed it. Blocks.
pub(crate) fn note_adopted(store: &Store, page: RollId) -> Result<(), StoreError> {
    let mut adopted: BTreeSet<[u8; 32]> = store.document(ADOPTED);
    adopted.insert(page.0);
    store.keep_document(ADOPTED, &adopted)
}

/// The histories that are `wanted`, with all that has arrived of them.
pub async fn histories(
    engine: &Arc<Engine>,
    wanted: impl Fn(&History) -> bool + Send + 'static,
) -> Result<Vec<History>, Failure> {
    Ok(checked_histories(engine, wanted).await?.0)
}

/// The same, and whether they lack no page. A later [`read_new`] cannot tell that: the page may have arrived in between.
pub async fn checked_histories(
    engine: &Arc<Engine>,
    wanted: impl Fn(&History) -> bool + Send + 'static,
) -> Result<(Vec<History>, bool), Failure> {
    let is_whole = read_new(engine).await?;
    Ok((with_store(engine, move |store| store.histories(wanted, usize::MAX)).await?, is_whole))
}

/// The id of each history of a studio, with that of its last moment.
pub type LastMoments = BTreeSet<([u8; 16], u64)>;

/// The state of the folders and the set-up of `studio`. `None` while some lists of files have not arrived.
pub async fn last_moments(engine: &Arc<Engine>, studio: NodeId) -> Result<Option<LastMoments>, Failure> {
    if engine.core.ask(|node| node.missing_catalogs()).await? > 0 {
        return Ok(None);
    }
    read_new(engine).await?;
    let is_wanted = move |history: &History| history.studio == studio && history.subject != Subject::Names;
    let histories = with_store(engine, move |store| store.histories(is_wanted, 1)).await?;
    let last = histories.iter().filter_map(|history| Some((history.id.0, history.moments.last()?.id)));
    Ok(Some(last.collect()))
}

/// Indexes the pages that have arrived. Returns whether none is missing or [`unreadable`].
pub async fn read_new(engine: &Arc<Engine>) -> Result<bool, Failure> {
    if !engine.has_reading_key() {
        return Ok(true);
    }
    let known = with_store(engine, Store::indexed_pages).await?;
    let asked = engine.core.ask(move |node| {
        (
            unread(node, &known),
            Vec::from_iter(known.into_iter().filter(|roll| node.manifest().body(roll).is_none())),
        )
    });
    let (mut new, forgotten) = asked.await?;
    if !forgotten.is_empty() && !engine.home.is_full() {
        with_store(engine, move |store| store.forget_pages(&forgotten)).await?;
    }
    let (mut is_whole, mut has_names) = (true, false);
    let mut damaged = Vec::new();
    while !new.is_empty() {
        let mut bytes = 0;
        let count = new
            .iter()
            .take_while(|(roll, _)| {
                bytes += roll.catalog_bytes;
                bytes <= INDEXED_AT_ONCE
            })
            .count();
        let batch = read_pages(engine, new.drain(..count.max(1)).collect()).await?;
        is_whole &= !batch.has_missing;
        has_names |= batch.has_names;
        damaged.extend(batch.unreadable);
    }
    unreadable::note(engine, &damaged).await?;
    if has_names {
        names::follow(engine).await?;
    }
    Ok(is_whole && unreadable::are_accepted(&engine.store, &damaged))
}

/// What came of reading some pages.
#[derive(Default)]
struct Batch {
    /// Some have not arrived yet.
    has_missing: bool,
    has_names: bool,
    unreadable: Vec<RollId>,
}

/// Indexes the pages of these rolls by these authors, as far as they can be read.
async fn read_pages(engine: &Arc<Engine>, rolls: Vec<(Roll, NodeId)>) -> Result<Batch, Failure> {
    let worker = Arc::clone(engine);
    with_store(engine, move |store| {
        let mut batch = Batch::default();
        let mut pages = Vec::new();
        let adopted: BTreeSet<[u8; 32]> = store.document(ADOPTED);
        let Some(key) = &worker.reading_key else { return Ok(batch) };
        for (roll, author) in rolls {
            match worker
                .catalogs
                .catalog(worker.library_id, &roll, key)
                .map(|list| Page::decode(&list.journal))
            {
                Ok(Ok(page)) if page.studio == author || adopted.contains(&roll.roll.0) => {
                    if page.studio == worker.me {
                        store.note_later_setups(&page)?;
                    }
                    if !roll.joins.is_empty() {
                        store.move_moments(roll.roll, &page)?;
                    }
                    batch.has_names |= page.moments.iter().any(|moment| moment.subject == Subject::Names);
                    pages.push((roll.roll, Some(page)));
                }
                Ok(Ok(_)) => {
                    tracing::warn!(
                        "the page {} does not count: it is in another studio's name",
                        roll.roll.short()
                    );
                    pages.push((roll.roll, None));
                }
                Err(CatalogError::Io(error)) if error.kind() == ErrorKind::NotFound => {
                    batch.has_missing = true
                }
                Ok(Err(_)) | Err(_) => batch.unreadable.push(roll.roll),
            }
        }
        if !pages.is_empty() {
            store.index_pages(&pages)?;
        }
        Ok(batch)
    })
    .await
}

/// The rolls of the journal that studios have signed and that are not `known`, with their authors.
fn unread(node: &Node, known: &BTreeSet<RollId>) -> Vec<(Roll, NodeId)> {
    let manifest = node.manifest();
    let rolls = [HISTORY_SHOOT, SETUP_SHOOT].into_iter().flat_map(|shoot| manifest.rolls_of(shoot));
    let new = rolls.filter(|roll| !known.contains(&roll.roll) && manifest.is_shown(roll));
    let signed = new.filter_map(|roll| Some((roll.clone(), manifest.taken_in_by(&roll.roll)?)));
    signed
        .filter(|(_, author)| {
            manifest.members().ever(author).is_some_and(|member| member.role == Role::Studio)
        })
        .collect()
}

/// One of this computer's histories of values, to be written to.
#[derive(Debug, Clone)]
pub struct Log {
    subject: Subject,
}

impl Log {
    pub const SETUP: Self = Self { subject: Subject::Setup };
    pub const NAMES: Self = Self { subject: Subject::Names };

    /// Its present history, with its last moment alone.
    pub async fn history(&self, engine: &Engine) -> Result<Option<History>, Failure> {
        let own = (engine.me, self.subject);
        let is_it = move |history: &History| (history.studio, history.subject) == own;
        with_store(engine, move |store| Ok(store.histories(is_it, 1)?.pop())).await
    }

    /// Writes a moment if anything has changed. `decide` gets what the history has, or only what some `keys` have, and gives the changes.
    pub async fn record(
        &self,
        engine: &Arc<Engine>,
        keys: Option<Vec<Vec<u8>>>,
        decide: impl FnOnce(Tree) -> Vec<Change> + Send + 'static,
    ) -> Result<(), Failure> {
        let _alone = WRITING.lock().await;
        read_own(engine).await?;
        let history = self.history(engine).await?;
        let id = history.as_ref().map(|history| history.id);
        let changes = with_store(engine, move |store| {
            Ok(decide(match (id, keys) {
                (None, _) => Tree::new(),
                (Some(id), Some(keys)) => store.items(id, &keys)?,
                (Some(id), None) => store.tree(id, u64::MAX)?,
            }))
        })
        .await?;
        let is_unfinished = history.iter().flat_map(|history| &history.moments).any(|last| last.continued);
        if changes.is_empty() && !is_unfinished {
            return Ok(());
        }
        let history =
            history.unwrap_or_else(|| History::begin(engine.me, self.subject, Vec::new(), wall_millis()));
        write(engine, &history, history.next(0, changes, time_after(&history), 0, PAGE_BYTES)).await
    }
}

/// Now, or right after the last moment of a history whose clock was ahead.
pub(crate) fn time_after(history: &History) -> u64 {
    wall_millis()
        .max(history.moments.last().map_or(history.began_ms, |last| last.time_ms.max(history.began_ms) + 1))
}

/// A crash may have come between a page and the index, and no number may be used twice.
pub(crate) async fn read_own(engine: &Arc<Engine>) -> Result<(), Failure> {
    let known = with_store(engine, Store::indexed_pages).await?;
    let mut own = engine.core.ask(move |node| unread(node, &known)).await?;
    own.retain(|(_, author)| *author == engine.me);
    read_pages(engine, own).await.map(drop)
}

/// Writes a page for each of the next `moments` of a history. The caller holds [`WRITING`].
pub(crate) async fn write(
    engine: &Arc<Engine>,
    history: &History,
    moments: Vec<Moment>,
) -> Result<(), Failure> {
    engine.home.take_photos()?;
    let id = if history.subject == Subject::Setup { SETUP_SHOOT } else { HISTORY_SHOOT };
    let (shoot, mut before) = (journal_shoot(engine, id).await?, last_moment(engine, history).await?);
    if history.subject == Subject::Setup {
        // Another task may read a page before it is indexed below, and must not take it for one that a restore has forgotten.
        let own = moments.clone();
        with_store(engine, move |store| store.mark_setups_known(&own)).await?;
    }
    for moment in moments {
        let time_ms = moment.time_ms;
        let mut page = Page { studio: engine.me, moments: before.into_iter().chain([moment]).collect() };
        let list = Catalog {
            shoot: id,
            shoot_name: shoot.name.clone(),
            ingested_ms: time_ms,
            entries: Vec::new(),
            repeats: Vec::new(),
            journal: page.encode(),
        };
        let roll = store_list(engine, &shoot, list, None).await?;
        before = page.moments.last().cloned();
        page.moments.drain(..page.moments.len() - 1);
        with_store(engine, move |store| store.index_pages(&[(roll, Some(page))])).await?;
    }
    Ok(())
}

async fn last_moment(engine: &Arc<Engine>, history: &History) -> Result<Option<Moment>, Failure> {
    let (id, number) = (history.id, history.moments.last().map(|last| last.id));
    let rolls = with_store(engine, move |store| store.pages_of(id, 1)).await?;
    let lists = local_catalogs_by_id(engine, rolls.into_iter().collect()).await?;
    let pages = lists.into_values().filter_map(|list| Page::decode(&list.journal).ok());
    let studio = history.studio;
    Ok(pages
        .flat_map(|page| page.moments)
        .find(|moment| (moment.history(studio), Some(moment.id())) == (id, number)))
}

async fn journal_shoot(engine: &Arc<Engine>, id: ShootId) -> Result<Shoot, Failure> {
    Ok(Shoot { id, ..find_or_name(engine, SHOOT_NAME, &mut new_rng()?).await? })
}
