//! Writes one roll with the files of several small ones of a shoot. The core says which, and gives the new roll its turn.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rand_chacha::rand_core::Rng;
use safelight_common::{Failure, blocking};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_proto::catalog::Catalog;
use safelight_proto::id::{RollId, ShootId};
use safelight_proto::journal::{Page, is_journal};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::Role;

use super::{record, write};
use crate::catalogs::local_catalogs_by_id;
use crate::ingest::new_rng;
use crate::ingest::shuffle::shuffle;
use crate::listing::Lists;

/// Joined rolls that may be on their way at a time: each takes room beside the small ones until it is safe.
const MAX_WAITING: usize = 4;

/// The rolls that may be joined with each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Group {
    Journal(ShootId),
    Shoot(String),
}

#[derive(Default)]
pub struct Joiner {
    /// Rolls whose files would not be the same in a joined list.
    unfit: BTreeSet<RollId>,
}

impl Joiner {
    /// Joins the rolls of one shoot; whether there was anything to do.
    pub async fn join_next(&mut self, engine: &Arc<Engine>) -> Result<bool, Failure> {
        let (asked, unfit) = (Arc::clone(engine), self.unfit.clone());
        for (group, small) in engine.core.ask(move |node| groups(node, &asked, &unfit)).await? {
            let chosen = engine.core.ask(move |node| {
                let chosen =
                    node.to_join(small.iter().filter_map(|roll| node.manifest().body(roll)).collect());
                Some((node.manifest().body(chosen.first()?)?.clone(), chosen))
            });
            let Some((newest, rolls)) = chosen.await? else { continue };
            let list = match group {
                Group::Journal(_) => pages(engine, &rolls).await?.ok_or_else(|| rolls.clone()),
                Group::Shoot(name) => files(engine, &name, rolls.clone()).await?,
            };
            match list {
                Ok(list) => join(engine, &newest, list, rolls).await?,
                Err(unfit) => self.unfit.extend(unfit),
            }
            return Ok(true);
        }
        Ok(false)
    }
}

fn groups(node: &Node, engine: &Engine, unfit: &BTreeSet<RollId>) -> BTreeMap<Group, Vec<RollId>> {
    let (manifest, mut groups) = (node.manifest(), BTreeMap::<Group, Vec<RollId>>::new());
    if node.waiting_joins().filter(|(_, author)| *author == node.id()).count() >= MAX_WAITING {
        return groups;
    }
    // A studio that is away may be deleting files by their places in the small rolls.
    let is_studio = |id| manifest.members().get(&id).is_some_and(|member| member.role == Role::Studio);
    let misses_a_studio = node.silent().any(|id| is_studio(id) && node.counts(&id));
    for roll in node.joinable().into_iter().filter(|roll| !unfit.contains(&roll.roll)) {
        let group = match engine.names.of(node, roll) {
            None if is_journal(roll.shoot) => Group::Journal(roll.shoot),
            Some(name) if !misses_a_studio => Group::Shoot(normal_name(&name)),
            _ => continue,
        };
        groups.entry(group).or_default().push(roll.roll);
    }
    // One studio for each shoot. The others would only write the same once more.
    let is_ours =
        |rolls: &[RollId]| rolls.iter().min().is_some_and(|first| node.packer(first, 0) == Some(node.id()));
    groups.retain(|group, rolls| rolls.len() > 1 && (matches!(group, Group::Journal(_)) || is_ours(rolls)));
    groups
}

/// One page with all moments of these.
async fn pages(engine: &Arc<Engine>, rolls: &[RollId]) -> Result<Option<Catalog>, Failure> {
    let (lists, studio, count) =
        (local_catalogs_by_id(engine, rolls.iter().copied().collect()).await?, engine.me, rolls.len());
    Ok(blocking(move || {
        let mut moments = BTreeMap::new();
        for list in lists.values() {
            let page = Page::decode(&list.journal).ok().filter(|page| page.studio == studio)?;
            moments.extend(
                page.moments.into_iter().map(|moment| ((moment.history(studio), moment.id()), moment)),
            );
        }
        let first = (lists.len() == count).then(|| lists.into_values().next())??;
        Some(Catalog { journal: Page { studio, moments: moments.into_values().collect() }.encode(), ..first })
    })
    .await)
}

/// One list with all files of these rolls, the newest roll first; or the rolls that have to stay as they are.
async fn files(
    engine: &Arc<Engine>,
    shoot: &str,
    rolls: Vec<RollId>,
) -> Result<Result<Catalog, Vec<RollId>>, Failure> {
    let (lists, mut random) = (Lists::named(engine, shoot).await?, new_rng()?);
    Ok(blocking(move || {
        let repeating =
            Vec::from_iter(lists.with_repeated_versions().into_iter().filter(|roll| rolls.contains(roll)));
        if !repeating.is_empty() {
            return Err(repeating);
        }
        let mut joined = lists.joined(&rolls, &rolls[0]).ok_or_else(|| rolls.clone())?;
        // Files of one stem keep their order, which is that of their versions.
        joined.entries.sort_by_key(|entry| entry.details.ingested_ms);
        shuffle(&mut joined, true, &mut |end| random.next_u64() % end);
        if lists.is_same_with(&joined, &rolls) { Ok(joined) } else { Err(rolls) }
    })
    .await)
}

async fn join(
    engine: &Arc<Engine>,
    newest: &Roll,
    list: Catalog,
    mut rolls: Vec<RollId>,
) -> Result<(), Failure> {
    rolls.sort_unstable();
    let (mut written, catalog) = write(engine, newest, list, &rolls).await?;
    written.roll.joins.clone_from(&rolls);
    let count = rolls.len();
    let new =
        record(engine, written, catalog, move |node| rolls.iter().all(|roll| node.shows_all(roll))).await?;
    tracing::info!(%new, count, "small rolls were joined; they go once the new one is safe");
    Ok(())
}
