//! The file lists of a shoot's rolls: from the blobs kept here, or from the ends of the rolls themselves.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::Mutex;
use safelight_common::{Failure, Notice, blocking, notice};
use safelight_core::event::Event;
use safelight_engine::fetch::{Obstacle, RETRIES};
use safelight_proto::catalog::Catalog;
use safelight_proto::id::RollId;
use safelight_proto::record::Roll;
use safelight_proto::shard::StreamShape;
use safelight_store::catalogs::CatalogError;

use super::work::{Attempt, Sink, Work};
use crate::shoots::ShootView;

impl Work<'_> {
    /// The catalogs of a shoot, without the files that are deleted.
    pub async fn catalogs(
        &mut self,
        shoot: &ShootView,
        folder: Option<&str>,
    ) -> Result<Vec<(RollId, Catalog)>, Failure> {
        let mut lists = self.lists(shoot, folder).await?;
        lists.iter_mut().for_each(|(roll, catalog)| hide(catalog, shoot.hidden.get(roll)));
        Ok(lists)
    }

    /// The catalogs of a shoot, whole. Those that are not here yet are waited for, and in the end read from shards; what
    /// cannot be had either way is listed as failed.
    pub(super) async fn lists(
        &mut self,
        shoot: &ShootView,
        folder: Option<&str>,
    ) -> Result<Vec<(RollId, Catalog)>, Failure> {
        let mut found = Vec::with_capacity(shoot.rolls.len());
        let mut missing: Vec<Roll> = shoot.rolls.clone();
        loop {
            self.check_cancelled()?;
            let (here, still) = self.catalogs_here(std::mem::take(&mut missing)).await?;
            found.extend(here);
            missing = still;
            // Whatever can be read is worth more than what is waited for.
            let mut unread = Vec::new();
            for roll in missing {
                match self.catalog_from_shards(&roll).await? {
                    Ok((catalog, _)) => found.push((roll.roll, catalog)),
                    Err(obstacle) => unread.push((roll, obstacle)),
                }
            }
            if let Some((_, obstacle)) = unread.first() {
                let note = format!("waiting for {} lists of files: {}", unread.len(), obstacle.why);
                self.tally.note(Some(note));
            }
            if unread.is_empty() || !self.pause(unread.iter().any(|(_, obstacle)| obstacle.is_outage)).await?
            {
                self.tally.note(None);
                for (roll, obstacle) in &unread {
                    let shown = format!("{} files ({})", roll.files, roll.roll.short());
                    let shown = folder.map_or(shown.clone(), |folder| format!("{folder}/{shown}"));
                    self.fail(&shown, notice!("the list of files has not arrived; {}", obstacle.why));
                }
                return Ok(found);
            }
            missing = unread.into_iter().map(|(roll, _)| roll).collect();
        }
    }

    /// The catalogs that are kept here, and the rolls whose are not.
    pub(super) async fn catalogs_here(
        &self,
        rolls: Vec<Roll>,
    ) -> Result<(Vec<(RollId, Catalog)>, Vec<Roll>), Failure> {
        let engine = Arc::clone(self.engine);
        Ok(        blocking(move || {
            let (mut found, mut missing) = (Vec::new(), Vec::new());
            for roll in rolls {
                let key = engine.reading_key.as_ref();
                match key.map(|key| engine.catalogs.catalog(engine.library_id, &roll, key)) {
                    Some(Ok(catalog)) => found.push((roll.roll, catalog)),
                    Some(Err(error)) => {
                        if !matches!(&error, CatalogError::Io(io) if io.kind() == std::io::ErrorKind::NotFound) {
                            tracing::warn!(%error, "a catalog cannot be used");
                        }
                        missing.push(roll);
                    }
                    None => missing.push(roll),
                }
            }
            (found, missing)
        })
        .await)
    }

    /// Makes the missing blobs again, as far as their shards can be read now. A roll is safe by its shards, so its author may be
    /// lost before any other node has its blob.
    pub async fn rebuild_catalogs(&mut self) -> Result<(), Failure> {
        let engine = Arc::clone(self.engine);
        let missing = engine.core.ask(|node| {
            let rolls = node.manifest().rolls().map(|(roll, _)| roll);
            Vec::from_iter(
                rolls
                    .filter(|roll| node.lacks_catalog(&roll.catalog_hash) && node.is_readable_now(&roll.roll))
                    .cloned(),
            )
        });
        for roll in missing.await?.into_iter().take_while(|_| !engine.home.is_full()) {
            let Ok((_, plain)) = self.catalog_from_shards(&roll).await? else { continue };
            let Ok(opener) = self.opener(&roll) else { continue };
            let (catalogs, hash) = (engine.catalogs.clone(), roll.catalog_hash);
            let keep = move || {
                opener
                    .catalog_blob(shape_of(&roll), &plain, hash)
                    .is_some_and(|blob| catalogs.keep(&hash, &blob).is_ok())
            };
            if blocking(keep).await {
                engine.core.tell(Event::Catalog { hash, kept: true }).await;
            }
        }
        Ok(())
    }

    /// A catalog read from the end of its roll, and its plaintext.
    async fn catalog_from_shards(
        &mut self,
        roll: &Roll,
    ) -> Result<Result<(Catalog, Vec<u8>), Obstacle>, Failure> {
        for _ in 0..=RETRIES {
            self.check_cancelled()?;
            let plain = Arc::<Mutex<Vec<u8>>>::default();
            let into = Arc::clone(&plain);
            let attempt = self.read(roll.roll, |reader| {
                let sink: Sink = Box::new(move |_, bytes| {
                    into.lock().extend_from_slice(bytes);
                    true
                });
                (vec![reader.plan_catalog()], sink)
            });
            if let Attempt::Not(obstacle) = attempt.await? {
                return Ok(Err(obstacle));
            }
            let plain = std::mem::take(&mut *plain.lock());
            if let Ok(catalog) = Catalog::from_plain(&plain, shape_of(roll)) {
                return Ok(Ok((catalog, plain)));
            }
        }
        Ok(Err(Obstacle::new("its drives cannot be read", true)))
    }
}

impl Work<'_> {
    /// Whether the list of files of `roll`, read from its shards, is the one that is known; else why not.
    pub async fn prove_catalog(
        &mut self,
        roll: &Roll,
        hidden: Option<&BTreeSet<u32>>,
        known: &Catalog,
    ) -> Result<Result<(), Notice>, Failure> {
        loop {
            match self.catalog_from_shards(roll).await? {
                Ok((mut catalog, _)) => {
                    hide(&mut catalog, hidden);
                    let other = || "it does not match the library's record".into();
                    return Ok(if catalog == *known { Ok(()) } else { Err(other()) });
                }
                Err(obstacle) if obstacle.hope && self.pause(obstacle.is_outage).await? => {}
                Err(obstacle) => return Ok(Err(obstacle.why)),
            }
        }
    }
}

fn shape_of(roll: &Roll) -> StreamShape {
    StreamShape { data_bytes: roll.data_bytes, catalog_bytes: roll.catalog_bytes }
}

/// Takes the deleted files out of a catalog.
fn hide(catalog: &mut Catalog, hidden: Option<&BTreeSet<u32>>) {
    let mut places = 0u32..;
    let is_hidden = |place: Option<u32>| place.is_some_and(|p| hidden.is_some_and(|h| h.contains(&p)));
    catalog.entries.retain(|_| !is_hidden(places.next()));
}
