//! One attempt to read a roll: sources chosen, feeds opened, stretches decoded, and what failed on the way.

use std::ops::Range;

use futures::future::join_all;
use safelight_common::notice::public;
use safelight_common::{Failure, NodeError, blocking, notice};
use safelight_core::restore::{ReadPlan, RollReader};
use safelight_core::seal::{Opener, WrappedKey};
use safelight_engine::fetch::{
    Fault, Feed, Obstacle, Order, Proof, ReadPriority, Source, Spans, open, roll_sources,
};
use safelight_proto::id::RollId;
use safelight_proto::record::Roll;
use safelight_proto::shard::Geometry;

use super::stretch::{self, Ended};
use super::work::{Attempt, Sink, Work};

/// A shard that is read, and which units of it.
#[derive(Debug, Clone)]
pub struct Reading {
    pub(super) source: Source,
    pub(super) spans: Spans,
    /// Bytes of the shard.
    pub(super) bytes: u64,
}

/// Why a reading broke off.
#[derive(Debug, Clone)]
pub struct ReadFailure {
    pub(super) fault: Fault,
    /// The source had begun to give.
    pub(super) begun: bool,
    /// It was looked at already, and is bad.
    pub(super) bad: bool,
}

impl Work<'_> {
    /// Reads of `roll` what `ask` wants, into the sink that it gives.
    pub async fn read(
        &mut self,
        roll: RollId,
        ask: impl FnOnce(&RollReader) -> (Vec<ReadPlan>, Sink),
    ) -> Result<Attempt, Failure> {
        let known = self.engine.core.ask(move |node| roll_sources(node, &roll)).await?;
        let Some(mut known) = known else {
            let why = notice!("its records have not arrived yet ({})", public(&roll.short()));
            return Ok(Attempt::Not(Obstacle::new(why, true)));
        };
        known.codings.retain(|coding| !self.wrong_codings.contains(&coding.coding));
        let order = self.rehearsal.as_ref().map_or(Order::Cheapest, |rehearsal| rehearsal.order(&roll));
        let may = |source: &Source| source.within_reach && self.troubles.may(source);
        let Some((coding, chosen)) = known.choose_by(may, &order) else {
            return Ok(Attempt::Not(self.troubles.obstacle(&known)));
        };
        let (coding, geometry) = (coding.coding, coding.geometry);
        let opener = match self.opener(&known.roll) {
            Ok(opener) => opener,
            Err(why) => return Ok(Attempt::Not(Obstacle::new(why, false))),
        };
        let reader = RollReader::new(geometry, opener)
            .map_err(|error| NodeError::broke_off("reading photos", error))?;
        let (runs, sink) = ask(&reader);
        let direct = chosen.iter().enumerate().all(|(row, source)| row == usize::from(source.index));
        let reading = |source: &&Source| Reading {
            source: (*source).clone(),
            spans: stretch::spans(&reader, &runs, source.index, direct),
            bytes: geometry.shard_len(),
        };
        let indexes: Vec<u8> = chosen.iter().map(|source| source.index).collect();
        let readings = chosen.iter().map(reading).filter(|reading| !reading.spans.groups().is_empty());
        let readings: Vec<Reading> = readings.collect();
        // Drills and freeing write no files, and want to know of any damage.
        let proof = if self.target.dir().is_none() || self.suspect_codings.contains(&coding) {
            Proof::Hash
        } else {
            Proof::Seal
        };
        let (feeds, mut faults) = self.open_all(&readings, geometry, proof).await;
        if faults.is_empty() {
            let (ended, feeds) = self.stretch(reader, runs, feeds, direct, sink).await?;
            let taken: Vec<u64> = feeds.iter().map(|feed| feed.taken).collect();
            drop(feeds);
            if !self.inherited.contains(&roll) {
                readings
                    .iter()
                    .zip(taken)
                    .for_each(|(reading, bytes)| self.note_taken(&reading.source, bytes));
            }
            match ended {
                Ended::Done => {
                    self.note_used(roll, coding, &indexes);
                    return Ok(Attempt::Read);
                }
                Ended::Stopped => {}
                Ended::Feed(number, fault) => {
                    faults.push((number, ReadFailure { fault, begun: true, bad: false }))
                }
                Ended::Coding(_) if proof == Proof::Seal => _ = self.suspect_codings.insert(coding),
                Ended::Coding(error) => {
                    tracing::error!(roll = %roll.short(), %error, "the coding of a roll is wrong");
                    self.wrong_codings.insert(coding);
                    self.note_wrong_coding(roll, &error.to_string());
                }
            }
        }
        for (number, mut mishap) in faults {
            let Some(reading) = readings.get(number) else { continue };
            mishap.bad = self.troubles.blame(&reading.source, &mishap.fault).await;
            self.inspect((roll, coding), reading, &mishap).await?;
        }
        Ok(Attempt::Moved)
    }

    /// A short stretch of a roll's data. Waits for it as long as the caller has patience.
    pub async fn bytes(&mut self, roll: RollId, wanted: Range<u64>) -> Result<Vec<u8>, Failure> {
        loop {
            self.check_cancelled()?;
            let (into, came) = std::sync::mpsc::channel();
            let sink: Sink = Box::new(move |_, bytes| into.send(bytes.to_vec()).is_ok());
            let reason = match self
                .read(roll, |reader| (vec![reader.plan_data(wanted.clone())], sink))
                .await?
            {
                Attempt::Read => match came.try_iter().collect::<Vec<_>>().concat() {
                    bytes if bytes.len() as u64 == wanted.end - wanted.start => return Ok(bytes),
                    _ => notice!("the list of files does not match the stored data"),
                },
                Attempt::Moved => continue,
                Attempt::Not(obstacle) if obstacle.hope && self.pause(obstacle.is_outage).await? => continue,
                Attempt::Not(obstacle) => obstacle.why,
            };
            return Err(Failure::new(reason));
        }
    }

    /// A feed for each of the readings, in their order; and which of them failed.
    async fn open_all(
        &self,
        readings: &[Reading],
        geometry: Geometry,
        proof: Proof,
    ) -> (Vec<Feed>, Vec<(usize, ReadFailure)>) {
        let manners = self.manners();
        let opened = readings.iter().map(|reading| {
            open(self.engine, &reading.source, reading.spans.clone(), geometry.shard_len(), manners, proof)
        });
        let (mut feeds, mut faults) = (Vec::with_capacity(readings.len()), Vec::new());
        for (number, feed) in join_all(opened).await.into_iter().enumerate() {
            match feed {
                Ok(feed) => feeds.push(feed),
                Err(fault) => faults.push((number, ReadFailure { fault, begun: false, bad: false })),
            }
        }
        (feeds, faults)
    }

    /// What a person waits for is not held back; what goes by the clock keeps to the limit.
    pub(super) fn manners(&self) -> ReadPriority {
        ReadPriority { urgent: self.urgent, paced: self.polite }
    }

    /// Counts what came from where.
    pub(super) fn note_taken(&mut self, source: &Source, bytes: u64) {
        *self.taken.entry(source.site.name().to_owned()).or_default() += bytes;
    }

    /// Reads on a thread that may block.
    async fn stretch(
        &self,
        reader: RollReader,
        runs: Vec<ReadPlan>,
        mut feeds: Vec<Feed>,
        direct: bool,
        mut sink: Sink,
    ) -> Result<(Ended, Vec<Feed>), Failure> {
        let reporter = self.reporter.clone();
        Ok(blocking(move || {
            let stop = || reporter.is_cancelled();
            let ended = stretch::read(&reader, runs, &mut feeds, direct, &stop, &mut sink);
            (ended, feeds)
        })
        .await)
    }

    pub(super) fn opener(&self, roll: &Roll) -> Result<Opener, String> {
        let sealed = || format!("its key ({}) cannot be decrypted", roll.roll.short());
        let key = self.engine.reading_key.as_ref().ok_or_else(sealed)?;
        let opened = WrappedKey(roll.wrapped_key).open(key, self.engine.library_id, roll.roll);
        Ok(Opener::new(&opened.map_err(|_| sealed())?, self.engine.library_id, roll.roll))
    }
}
