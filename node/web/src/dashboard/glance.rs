//! How the library stands, for all pages that show it.
//!
//! Judging thousands of shoots takes a while. So a judgement is used again, briefly, as long as no record has come and every
//! computer and drive stands as it did.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::local::local_state;
use safelight_commands::overview::nodes::{NodeState, nodes};
use safelight_commands::overview::volumes::{VolumeState, volumes};
use safelight_commands::{App, status};
use safelight_common::{Failure, blocking, wall_millis};
use safelight_library::browse::index::{self, Index, Summary};
use safelight_library::shoots::{ShootDoc, ShootView, all_shoots};
use safelight_platform::memory;

/// A judgement that was quicker is not kept.
const CHEAP: Duration = Duration::from_millis(50);
/// Others are kept this many times as long as they took, up to a minute.
const KEPT_FACTOR: u32 = 100;
const MAX_AGE_MS: u64 = 60_000;

pub struct Glance {
    /// Without its shoots.
    pub status: StatusDoc,
    /// The latest first.
    pub shoots: Vec<Shoot>,
}

pub struct Shoot {
    pub doc: ShootDoc,
    /// What its index is called in the cache.
    index: String,
    /// When it last got files.
    pub added_ms: u64,
    /// Nothing until its index is made.
    pub summary: Option<Summary>,
}

impl Shoot {
    pub fn name(&self) -> &str {
        self.doc.name.as_deref().unwrap_or("Unnamed shoot")
    }

    /// When it was taken, as far as that is known.
    pub fn date_ms(&self) -> i64 {
        self.summary.as_ref().and_then(|summary| summary.middle_ms).unwrap_or(self.added_ms as i64)
    }
}

/// What verdicts depend on, but for the time.
#[derive(PartialEq)]
struct Basis {
    records: u64,
    backlog: u64,
    nodes: Vec<NodeState>,
    volumes: Vec<VolumeState>,
    is_held_up: bool,
}

struct Kept {
    glance: Arc<Glance>,
    basis: Basis,
    /// By the wall clock, which goes on while a laptop sleeps.
    holds_ms: std::ops::Range<u64>,
}

#[derive(Default)]
pub struct Glances(tokio::sync::Mutex<Option<Kept>>);

impl Glances {
    pub async fn now(&self, app: &Arc<App>) -> Result<Arc<Glance>, Failure> {
        let mut kept = self.0.lock().await;
        let (basis, now_ms, begun) = (basis(app).await?, wall_millis(), Instant::now());
        if let Some(kept) =
            kept.as_ref().filter(|kept| kept.basis == basis && kept.holds_ms.contains(&now_ms))
        {
            return Ok(Arc::clone(&kept.glance));
        }
        let glance = Arc::new(look(app, kept.take().map(|kept| kept.glance)).await?);
        let took = Some(begun.elapsed()).filter(|took| *took > CHEAP).unwrap_or_default();
        let holds_ms = now_ms..now_ms + MAX_AGE_MS.min((took * KEPT_FACTOR).as_millis() as u64);
        if !took.is_zero() {
            tokio::task::spawn_blocking(memory::release_free_memory);
        }
        *kept = Some(Kept { glance: Arc::clone(&glance), basis, holds_ms });
        Ok(glance)
    }
}

async fn basis(app: &Arc<App>) -> Result<Basis, Failure> {
    let (local, is_held_up, backlog) = (local_state(app), app.core.is_held_up(), app.backlog.version());
    let renames = app.names.version();
    let basis = app.core.ask(move |node| Basis {
        records: node.manifest().version() + renames,
        backlog,
        nodes: nodes(node, &local).iter().map(|node| node.state).collect(),
        volumes: volumes(node, &local).iter().map(|volume| volume.state).collect(),
        is_held_up,
    });
    Ok(basis.await?)
}

async fn look(app: &Arc<App>, before: Option<Arc<Glance>>) -> Result<Glance, Failure> {
    let mut status = status::snapshot(app, |shoots| Ok(shoots.to_vec())).await?;
    let asked = Arc::clone(app);
    let facts = app.core.ask(move |node| {
        let dated = |view: ShootView| {
            let added_ms =
                view.rolls.iter().filter_map(|roll| node.manifest().roll_timestamp(&roll.roll)).max();
            Some((view.ids.first()?.to_string(), (index::name(&view), added_ms.unwrap_or_default().millis())))
        };
        all_shoots(node, &asked.names, asked.reading_key.as_ref()).into_iter().filter_map(dated).collect()
    });
    let (mut facts, app): (BTreeMap<_, _>, _) = (facts.await?, Arc::clone(app));
    let glance = blocking(move || {
        let known = before.iter().flat_map(|glance| &glance.shoots);
        let known: BTreeMap<_, _> = known.map(|shoot| (&shoot.index, &shoot.summary)).collect();
        let mut buffer = Vec::new();
        let shoot = |doc: ShootDoc| {
            let (index, added_ms) = facts.remove(&doc.id).unwrap_or_default();
            // No index is made here: after a recovery the verdict would have to wait for all of them.
            let cached = || Some(Index::read(app.cache.get(&index, &mut buffer)?)?.summary);
            let summary = known.get(&index).and_then(|summary| (*summary).clone()).or_else(cached);
            Shoot { doc, index, added_ms, summary }
        };
        let mut shoots: Vec<Shoot> = std::mem::take(&mut status.shoots).into_iter().map(shoot).collect();
        shoots.sort_by_cached_key(|shoot| Reverse(shoot.date_ms()));
        Glance { status, shoots }
    });
    Ok(glance.await)
}
